"""Runs and meters for the tests of the figures."""

from functools import cache
from io import StringIO
from pathlib import Path
from tempfile import TemporaryDirectory

from rich.console import Console

from algorithms.kv import Get
from algorithms.machine import Answer, Invoke, TimerFired
from nodes.observation import Turn
from playground.figures.meter import ServiceMeter
from playground.runs.playing.run import Run
from playground.runs.reports.terminal import print_report
from playground.runs.scenarios.scenario import load, read_scenario
from playground.runs.scenarios.what_if import edited
from playground.session.session import Session
from playground.session.spec import Spec, service_of

MS, SECOND = 1_000, 1_000_000


def scenario_of(text, *settings):
    with TemporaryDirectory() as folder:
        path = Path(folder, "t.chaos")
        path.write_text(text, encoding="utf-8")
        return edited(load(str(path)), settings)


@cache
def script(text, *settings, seed=1):
    """A chaos script's run and result."""
    run = Run(scenario_of(text, *settings), seed).play()
    return run, run.result()


def toml(steps, rest):
    return Run(read_scenario(f'title = "T"\nsteps = """\n{steps}"""\n{rest}', "t", "t.toml")).play().result()


def report(result, verbose=False):
    console = Console(file=StringIO(), width=80)
    print_report(result, 1.0, console, verbose)
    return console.file.getvalue()


def flowing(result):
    """The report as one line, so that a test need not know where sentences are wrapped."""
    return " ".join(report(result).split())


def healthy_meter(kind="raft"):
    """The meter of a service whose servers work, for requests that a test makes up."""
    session = Session(Spec(services=(service_of(kind),)), 1)
    session.run_until(SECOND)
    return ServiceMeter(session.timelines[kind], None)


def feed(meter, requests):
    """Each request is (client, began, ended, result), in ms; `ended` is None for one that stays open."""
    turns = [(began, client, Invoke(began, Get("x"))) for client, began, _, _ in requests]
    turns += [(ended, client, Answer(began, result)) for client, began, ended, result in requests if ended is not None]
    in_order = sorted(turns, key=lambda turn: turn[0])
    return [
        request
        for at, client, effect in in_order
        for request in meter.observe(Turn(at * MS, client, "raft", TimerFired("work"), (effect,)))
    ]
