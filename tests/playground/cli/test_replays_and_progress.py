"""A command replays a stored run no more often than it must, and shows its progress only on a terminal."""

import math
import sys

import pytest
from helpers.counted_work import counted_calls

from playground.cli.main import _main
from playground.cluster import Session
from playground.debugger.why import Graph
from playground.io import checkpoint, outlets, progress, say, showing_progress, terminal


@pytest.fixture(scope="module")
def saved(tmp_path_factory):
    """A saved run in which the check `linearizable` fails, and the leader changes."""
    path = str(tmp_path_factory.mktemp("saved") / "run.json")
    assert _main(["run", "raft-deposed-leader-read", "--save", path]) == 0
    return path


@pytest.fixture
def on_a_terminal(monkeypatch, capsys):
    """Standard error claims to be a terminal, and progress appears without delay."""
    monkeypatch.setattr(terminal.Outlet, "isatty", lambda outlet: outlet is sys.stderr)
    monkeypatch.setattr(progress, "QUIET", -math.inf)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("arguments", "sessions", "graphs"),
    [
        (["why", "linearizable"], 2, 1),  # One verifies and checks the run, and one builds the graph.
        (["why", "leader(raft)"], 3, 1),  # The two others verify the run and sample the subject, without checkers.
        (["export", "--html", "page.html"], 2, 0),  # One verifies and checks the run, and one draws it.
    ],
)
def test_no_replay_repeats_the_work_of_another(saved, arguments, sessions, graphs, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    command, *options = arguments
    with counted_calls(Session.__init__, Graph.__init__) as calls:
        assert _main([command, saved, *options]) == 0
    assert (calls[Session.__init__], calls[Graph.__init__]) == (sessions, graphs)


@pytest.mark.slow
@pytest.mark.parametrize(
    "command", ["replay", "why linearizable", "trace --format text", "share --at 1s", "export --force --html page.html"]
)
def test_progress_goes_only_to_a_terminal_and_changes_no_output(saved, command, request, capsys, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(progress, "QUIET", -math.inf)
    name, *options = command.split()
    capsys.readouterr()
    assert _main([name, saved, *options]) == 0
    piped = capsys.readouterr()
    assert piped.err == ""

    request.getfixturevalue("on_a_terminal")
    assert _main([name, saved, *options]) == 0
    shown = capsys.readouterr()
    assert shown.out == piped.out
    *lines, last = filter(None, shown.err.split("\r"))
    assert any(map(str.strip, lines))
    assert last.isspace(), "The line is erased at the end."


def test_other_output_erases_the_line_first(on_a_terminal, capsys):
    with outlets(), showing_progress("Replaying", until=2_000_000):
        checkpoint(1_000_000)
        line = capsys.readouterr().err.strip("\r")
        assert progress.bar(0.5) in line
        say("done")
        assert capsys.readouterr() == ("done\n", f"\r{' ' * len(line)}\r")


def test_no_line_is_drawn_over_a_prompt(on_a_terminal, capsys, monkeypatch):
    monkeypatch.setattr(progress, "QUIET", 0)
    with outlets(), showing_progress("Replaying"):
        print("Allow that? ", end="")
        checkpoint(1_000_000)
        print()
    assert capsys.readouterr().err == ""
