"""Plain programs show what their lines about leading and their messages reveal."""

from __future__ import annotations

import pytest
from textual.geometry import Size

from playground.scripts.files.scenario import load
from playground.usercode.hosts.program.packets import Datagram
from tui.dashboard.board import Board
from tui.dashboard.picture import Viewpoint
from tui.dashboard.regions import paint_board
from tui.drawing.style import Look
from tui.filming.replay import Replay
from tui.systems.program.display import beginning

SCENARIO = """
title = "Two terms"
steps = "wait 1s"
[cluster]
nodes = 2
services = ["program"]
[cluster.program]
on = ["n1: lead.py 9", "n2: lead.py 10"]
leader = 'leads (\\d+)'
"""


@pytest.mark.slow
def test_the_program_with_the_newest_term_wears_the_crown(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "lead.py").write_text("import sys, time\nprint('leads', sys.argv[1])\ntime.sleep(9)\n")
    (tmp_path / "two.toml").write_text(SCENARIO)
    run = Replay(load("two.toml").spec, 1)
    run.session.run_until(500_000)
    text = paint_board(Board().take(run, Viewpoint(("program",), service="program")), Size(120, 34), Look()).plain()
    assert ("♛n2" in text, "♛n1" in text, "led term 9" in text) == (True, False, True)
    assert "╭ lead.py" in text
    assert "n2 says that it leads term 10." in text


@pytest.mark.parametrize(
    ("data", "words"),
    [(b'{"term": 1, "type": "vote"}', "vote"), (b'PUT /x\n{"type": "a"}', "PUT /x"), (b"\x80\x04", "2 B")],
)
def test_a_message_is_called_by_its_type_its_first_line_or_its_size(data, words):
    assert beginning(Datagram(source_port=1, target_port=2, data=data)) == words


@pytest.mark.slow
def test_a_raft_is_drawn_from_its_variables(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "lead.py").write_text(
        "import sys, time\nrole = 'leader' if sys.argv[1] == '9' else 'follower'\n"
        "term, log, commit_index = 4, [None, (4, 'x=1'), (4, 'y=2')], 1\ntime.sleep(9)\n"
    )
    (tmp_path / "two.toml").write_text(f"{SCENARIO}consensus = true\ncommit_index = 'position'")
    run = Replay(load("two.toml").spec, 1)
    run.session.run_until(500_000)
    text = paint_board(Board().take(run, Viewpoint(("program",), service="program")), Size(120, 34), Look()).plain()
    assert all(words in text for words in ("♛n1  term 4", "follower", "n1 leads term 4", "4 x=1 ┃[4 y=2]")), text
