"""A user's Raft gets the parts of the built-in one, and they say what its servers hold."""

from __future__ import annotations

import re

import pytest
from helpers.screen.own_raft import own_raft
from helpers.screen.pictures import grid_of
from textual.geometry import Size

from playground.cli.handlers.screen import _cluster_to_watch
from playground.config.own_code import NodeOptions, node_options
from playground.scripts.files.scenario import load
from tui.dashboard.board import Board
from tui.dashboard.picture import Viewpoint
from tui.dashboard.regions import paint_board
from tui.drawing.style import Look
from tui.filming.replay import Replay

SERVICE = "maelstrom"


@pytest.fixture
def run():
    found = Replay(own_raft(), 1)
    found.session.run_until(800_000)
    return found


def screen(run: Replay, size: tuple[int, int] = (120, 34)) -> str:
    return paint_board(Board().take(run, Viewpoint((SERVICE,), service=SERVICE)), Size(*size), Look()).plain()


@pytest.mark.slow
@pytest.mark.parametrize("size", [(80, 22), (120, 34), (200, 58)])
def test_the_tile_is_called_after_the_file_and_shows_the_leader_the_timers_and_the_logs(run, size):
    text, leader = screen(run, size), run.session.leader(SERVICE)
    assert re.search(rf"♛{leader}\s+term 1", text)
    assert len(re.findall(r"n\d .*┃", text)) == 5
    assert text.count("━━") >= 4
    assert ("my_raft.py" in text, SERVICE in text) == (True, False)


@pytest.mark.slow
def test_the_bar_in_each_log_stands_behind_the_entry_that_its_server_has_committed(run):
    run.do(f"isolate {(leader := run.session.leader(SERVICE))}")
    run.session.run_until(900_000)
    node = run.session.world.machine(leader, SERVICE).guest.subject()
    row = grid_of(screen(run, (80, 22)))[leader]
    assert ([index for index, cell in row.items() if "┃" in cell], max(row)) == ([node.last_applied], len(node.log))


def test_an_election_is_told_and_slows_time_down(run):
    run.do(f"kill {run.session.leader(SERVICE)}")
    reasons = set()
    while not run.session.leader(SERVICE):
        reasons.add(run.tempo(0.03).words)
        run.play(0.03)
    winner, story = run.session.leader(SERVICE), [line.text for line in run.monitor.story]
    assert "slowed down for my_raft.py's election" in reasons
    assert f"{winner} times out (election) and becomes a candidate in term 2." in story
    assert any(re.fullmatch(rf"{winner} gets \w+ from n\d and becomes the leader in term 2\.", line) for line in story)


def test_a_bare_file_has_no_script_unless_faults_are_asked_for(tmp_path):
    (path := tmp_path / "mine.py").write_text("from playground import Node\nclass A(Node): workload = 'echo'")
    for changes, is_bare in (("nodes=2", True), ("faults=kill", False)):
        with node_options(NodeOptions(changes=changes)):
            assert (_cluster_to_watch(str(path), load(str(path))) is not None) == is_bare
