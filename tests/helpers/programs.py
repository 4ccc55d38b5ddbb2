"""Runs a few lines of Python as the programs of a small cluster, in the current folder."""

from __future__ import annotations

import compileall
from functools import cache
from importlib.util import find_spec
from pathlib import Path
from textwrap import dedent

from algorithms.machine import Note
from nodes.observation import Turn
from playground.runner.run import Run
from playground.scripts.files.scenario import read_scenario
from playground.usercode.hosts.maelstrom.search import searching


def scenario(server="", client="", steps="wait 10s", settings="", services='"program"', nodes=1):
    """`server` runs on every server, and `client` on c1."""
    for name, key, source in (("server.py", "program", server), ("client.py", "client.program", client)):
        if source:
            Path(name).write_text(dedent(source), encoding="utf-8")
            settings += f"\n{key} = '{name}'"
    cluster = f"[cluster]\nnodes = {nodes}\nservices = [{services}]\n[cluster.program]\n{settings}"
    return read_scenario(f"title = 'T'\nsteps = '''{steps}'''\n{cluster}", "test", "test.toml")


def played(story, seed=1):
    """The result of a run, and the notes of its programs as (node, text)."""
    notes = []

    def listen(seen):
        if type(seen) is Turn and seen.service == "program":
            notes.extend((seen.node, each.text) for each in seen.effects if type(each) is Note)

    run = Run(story, seed, observers=(listen,))
    list(run.go_on())
    return run.result(), notes


def printed(*arguments, seed=1, **options):
    """What the programs of such a `scenario` print."""
    notes = played(scenario(*arguments, **options), seed)[1]
    return [text for _, text in notes if not text.startswith(("the program has ended", "thread switch "))]


def failures(story, seed=1):
    """The details of the checks that do not pass."""
    return [each.detail for each in played(story, seed)[0].checks if each.verdict != "pass"]


@cache
def compile_grpc():
    """A program writes no bytecode, and nothing else imports these packages. So each life would compile them anew."""
    for package in ("google.protobuf", "playground.usercode.hosts.program.runtime.grpc"):
        compileall.compile_dir(Path(find_spec(package).origin).parent, quiet=2)


def skip_shrinking(monkeypatch):
    """`playground test` reports a failing seed as it was played. Shrinking would take most of a test's time."""
    monkeypatch.setattr("playground.usercode.testing.sweep.SeedSweep._smallest", lambda self, failure, seconds: failure)


def skip_shortening(monkeypatch):
    """The schedule search reports the steps of a failure as it took them, and does not tell which faults they need."""
    for name in ("OF_A_CLASS", "OF_A_PROGRAM"):
        monkeypatch.setattr(searching, name, getattr(searching, name)._replace(shrinking_turns=0))
