"""The pictures of the broker, Raft and Paxos in a small tile among others."""

import re
from contextlib import closing

import pytest
from helpers.screen.boards import Watched, alone
from helpers.screen.hunting import spec_of
from helpers.screen.pictures import drawn, step_until
from helpers.tiers import cases
from msgspec.structs import replace

from tui.drawing.glyphs import ASCII, in_ascii
from tui.drawing.style import Look

MS = 1_000
USUAL, SMALL, LOW = (36, 18), (24, 10), (36, 5)
"""The canvases at 120x36, at 80x24, and beside a scenario's result."""


def calm(board, size=USUAL):
    return drawn(board, board.view.service, size, is_calm=True).page.plain()


def twelve(kind):
    return closing(Watched(replace(spec_of(kind, ()), nodes=tuple(f"n{number}" for number in range(1, 13)))))


# ---------------------------------------------------------------- Raft and Paxos


def test_an_election_shows_its_votes_and_the_dead_leaders_log_falls_behind():
    with alone("raft") as board:
        session = board.run.session
        old = session.leader("raft")
        length = session.world.machine(old, "raft").state.log.last_index
        board.do(f"kill {old}")
        others = [session.world.machine(name, "raft").state for name in session.spec.nodes if name != old]
        step_until(board, lambda: any(each.role == "pre_candidate" for each in others))
        assert "wants to lead" in calm(board)
        step_until(board, lambda: any(each.role == "candidate" and sum(each.votes.values()) == 2 for each in others))
        assert "2 of 5 votes" in calm(board)
        assert "votes for n" in calm(board)
        board.do(then=600 * MS)
        lag = max(each.log.last_index for each in others) - length
        for size in (USUAL, SMALL, LOW):
            assert re.search(rf"{old} .* {lag} behind", calm(board, size)), size


# ---------------------------------------------------------------- any size


@pytest.mark.parametrize("kind", cases(quick=["raft"], slow=["broker"]))
def test_a_leader_is_in_sight_at_any_size_and_ascii_has_every_sign(kind):
    with twelve(kind) as board:
        if kind == "raft":
            board.do("transfer n12", then=200 * MS)
        board.do("kill n3", then=200 * MS)
        leader = "♛n12|n12 ♛" if kind == "raft" else r"p\d.* ✕?n\d"
        for size in ((width, height) for width in (16, 24, 33, 36, 70) for height in (3, 5, 8, 13, 18, 27)):
            assert re.search(leader, calm(board, size)), size
        text = drawn(board, kind, USUAL, look=Look(glyphs=ASCII), is_calm=True).page.plain()
        assert {char for char in text if in_ascii(char) == "?" != char} == set()
