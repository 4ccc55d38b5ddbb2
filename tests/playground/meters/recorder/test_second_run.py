"""`--verify-determinism` repeats a run in another process, and names the first event that differs."""

import pytest

from algorithms.kv import Put
from algorithms.machine import Note, Send, TimerFired
from nodes.observation import Turn
from playground.debugger.determinism import FirstRun, first_difference
from playground.runner.run import played
from playground.scripts.files.scenario import load

PROGRAM = """
import trio

async def main():
    with trio.socket.socket(type=trio.socket.SOCK_DGRAM) as sender:
        await trio.sleep(0.25)
        await sender.sendto(open("counter").read().encode(), ("n1", 9))

trio.run(main)
"""
SCENARIO = """
title = "A program that reads a real file"
steps = "wait 1s"
[cluster]
nodes = 2
services = ["app"]
[cluster.app]
kind = "trio_program"
program = "main.py"
"""


def turn(at, *effects):
    return Turn(at, "n1", "app", TimerFired("tick"), effects)


def test_runs_that_differ_only_in_their_notes_are_equal():
    assert first_difference(iter([turn(1, Note("a"))]), iter([turn(1, Note("b"))])) == ()


def test_a_difference_comes_with_the_first_output_that_differed():
    first, second = ([turn(1, Note(each)), turn(2, Send("n2", Put("x", each)))] for each in "ab")
    assert first_difference(iter(first), iter(second)) == (
        "The first difference comes after 1 identical event:",
        '  first run:  0.000002 s  n1 (app) handles the timer "tick" → sends Put to n2 with value "a"',
        '  second run: 0.000002 s  n1 (app) handles the timer "tick" → sends Put to n2 with value "b"',
        "Before that, the runs differ only in what was printed, first here:",
        '  first run:  0.000001 s  n1 (app) handles the timer "tick" → a',
        '  second run: 0.000001 s  n1 (app) handles the timer "tick" → b',
    )


def test_a_run_that_ends_early_differs():
    assert first_difference(iter([turn(1)]), iter([]))[2] == "  second run: has ended"


@pytest.mark.slow
def test_a_program_that_depends_on_a_real_file_is_found_out(tmp_path, monkeypatch):
    for name, text in (("main.py", PROGRAM), ("s.toml", SCENARIO), ("counter", "first")):
        (tmp_path / name).write_text(text)
    monkeypatch.chdir(tmp_path)
    first, scenario = FirstRun(), load("s.toml")
    digest = played(scenario, (first.observe,)).digest
    assert first.repeat(scenario, None) == (digest, ())
    (tmp_path / "counter").write_text("second")
    _, one, other = first.repeat(scenario, None).difference
    assert one.endswith('sends Datagram to n1 with data "first"')
    assert other.endswith('sends Datagram to n1 with data "second"')
