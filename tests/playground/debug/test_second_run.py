"""`--verify-determinism` repeats a run in another process, and names the first event that differs."""

import pytest

from algorithms.kv import Put
from algorithms.machine import Note, Send, TimerFired
from nodes.observation import Turn
from playground.cli.main import _main
from playground.debug.determinism import first_difference

PROGRAM = """
import os, trio

async def main():
    with trio.socket.socket(type=trio.socket.SOCK_DGRAM) as sender:
        await trio.sleep(0.25)
        await sender.sendto(open("counter").read().encode(), ("n1", 9))

trio.run(main)
open("counter", "w").write("second")
"""
SCENARIO = """
title = "A program that remembers its last run"
steps = "wait 1s"
[cluster]
nodes = 1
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
        "The first difference comes after 1 equal turn:",
        '  first run:  0.000002 s  n1 (app) times out ("tick") → sends Put to n2 with value "a"',
        '  second run: 0.000002 s  n1 (app) times out ("tick") → sends Put to n2 with value "b"',
        "Before that, the runs differ only in what was printed, first here:",
        '  first run:  0.000001 s  n1 (app) times out ("tick") → a',
        '  second run: 0.000001 s  n1 (app) times out ("tick") → b',
    )


def test_a_run_that_ends_early_differs():
    assert first_difference(iter([turn(1)]), iter([]))[2] == "  second run: has ended"


@pytest.mark.long
def test_a_program_that_depends_on_a_real_file_is_found_out(tmp_path, monkeypatch, capsys):
    for name, text in (("main.py", PROGRAM), ("s.toml", SCENARIO), ("counter", "first")):
        (tmp_path / name).write_text(text)
    monkeypatch.chdir(tmp_path)
    assert _main(["run", "s.toml", "--verify-determinism"]) == 1
    told = capsys.readouterr().err
    assert "first run:  0.25" in told
    assert "b'first'" in told
    assert "b'second'" in told
