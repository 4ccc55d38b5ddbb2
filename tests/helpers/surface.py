"""What a release offers to other programs, as sorted lists of texts.

At a release, save them: `python -P tests/helpers/surface.py > tests/surface/VERSION.json`. `test_released_surface.py`
then requires every later version to offer at least as much.
"""

from __future__ import annotations

import io
import json
import os
import tempfile
from contextlib import chdir, redirect_stderr, redirect_stdout
from pathlib import Path
from xml.etree import ElementTree

import click
import msgspec

from playground.checks.models.catalogue import ALIASES, MODELS
from playground.cli.main import _main, app
from playground.runs.chaos.profiles import PROFILES
from playground.runs.chaos.schedule import Chaos
from playground.runs.scenarios.scenario import Expectations, built_in
from playground.session.language import COMMANDS, QUESTIONS, STEPS
from playground.session.planted_bugs.catalogue import planted_bugs
from playground.session.plugin.catalogue import BUILT_IN, HOSTS
from playground.session.plugin.registry import system_of
from playground.session.spec import Spec
from playground.session.workload import WorkloadSpec
from playground.teaching.lessons import library
from tui.config import DEFAULTS
from tui.input.keys import KEYS

REPORTS = {
    "run": "run raft-deposed-leader-read --json - --history h.jsonl --events-to e.jsonl --junit j.xml --save r.json",
    "run: ring": "run ring-old-hint --json -",
    "run: paxos": "run paxos-leader-crash --json -",
    "run: synod": "run paxos-value-adoption --json -",
    "run: broker": "run broker-acks-1-loss --json -",
    "run: keeper": "run keeper-leader-crash --json -",
    "list": "list --json",
    "check": "check h.jsonl --json",
    "why": "why r.json --json",
    "sweep": "sweep raft-leader-crash --seeds 2 --jobs 1 --store s.sqlite --json -",
    "history": "history --store s.sqlite --json",
    "history show": "history show --store s.sqlite --json",
    "history flaky": "history flaky --store s.sqlite --json",
    "placement": "placement --nodes 3 --keys 100 --json -",
    "explore": "explore synod --states 50 --json",
    "learn": "learn --progress --json",
    "museum": "museum run vote-not-saved --seeds 1 --jobs 1 --json -",
}
"""Commands that print JSON, in an order in which each finds its input."""


def command_line(command=app, name="playground"):
    yield name
    for each in command.params:
        if isinstance(each, click.Option):
            yield from (f"{name} {flag}" for flag in each.opts)
    for word, below in getattr(command, "commands", {}).items():
        yield from command_line(below, f"{name} {word}")


def fields(value, path):
    """The path of each field in a JSON value, with the kind of what it holds unless that is null."""
    if isinstance(value, dict):
        for key, each in value.items():
            yield from fields(each, f"{path}.{'*' if key[:1].isupper() else key}")  # Types of messages are data.
    elif isinstance(value, list):
        for each in value:
            yield from fields(each, f"{path}[]")
    elif value is not None:
        yield f"{path}: {'number' if type(value) in (int, float) else type(value).__name__}"
    yield path


def reports():
    with tempfile.TemporaryDirectory() as folder, chdir(folder):
        for name, line in REPORTS.items():
            with redirect_stdout(io.StringIO()) as printed, redirect_stderr(io.StringIO()):
                code = _main(line.split())
            yield f"{name} exits with {code}"
            for each in printed.getvalue().splitlines():
                yield from fields(json.loads(each), f"{name.partition(':')[0]} ")
        for name in ("h.jsonl", "e.jsonl"):
            for each in Path(name).read_text(encoding="utf-8").splitlines():
                yield from fields(json.loads(each), f"{name} ")
        yield from (f"j.xml {each.tag} {key}" for each in ElementTree.parse("j.xml").iter() for key in each.attrib)


def settings():
    records = {"cluster": Spec, "workload": type(WorkloadSpec()), "chaos": Chaos, "expect": Expectations}
    for name in (*BUILT_IN, *HOSTS):
        records |= {name: system_of(name).machines.settings, f"{name}.client": system_of(name).machines.client_settings}
    yield from (f"{table}.{each.name}" for table, record in records.items() for each in msgspec.structs.fields(record))
    yield from (f"screen.{name}" for name in DEFAULTS)


PARTS = {
    "command line": command_line,
    "reports": reports,
    "settings": settings,
    "keys": lambda: (f"{key.action} {name}" for key in KEYS for name in key.keys.split(",")),
    "scenarios": built_in,
    "lessons": library.names,
    "planted bugs": planted_bugs,
    "profiles": lambda: PROFILES,
    "models": lambda: (*MODELS, *ALIASES),
    "questions": lambda: (each.name for each in QUESTIONS),
}
"""Each of these lists may only grow."""

OTHERS = {
    "checks": lambda: (f"{name} {check}" for name in (*BUILT_IN, *HOSTS) for check in system_of(name).checking.names),
    "lines": lambda: (each.example for each in (*COMMANDS, *STEPS)),
}
"""The entries of these lists must stay usable, perhaps under another name."""

if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as home:
        os.environ.update(XDG_STATE_HOME=home, XDG_DATA_HOME=home)
        print(json.dumps({name: sorted(set(part())) for name, part in (PARTS | OTHERS).items()}, indent=0))
