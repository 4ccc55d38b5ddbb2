"""The pictures of the broker, Raft and Paxos in a small tile among others."""

import re
from contextlib import closing

import pytest
from helpers.screen.boards import Watched, alone
from helpers.screen.hunting import spec_of
from helpers.screen.pictures import drawn, step_until, text_of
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


def marks(text, kind="n"):
    """By partition: the former and the present leader, or with the `kind` c the readers."""
    found = re.findall(rf"\bp(\d+)[^p\n]*?({kind}\d+) ?▸ +({kind}\d+)", text)
    return {int(number): (former, present) for number, former, present in found}


def changes(before, after):
    return {number: (before[number], after[number]) for number in before if before[number] != after[number]}


def leaders(board):
    return {each.partition.partition: each.leader for each in board.run.session.state("broker").partitions}


def readers(board):
    views = {name: board.run.session.world.view(name, "broker") for name in board.run.session.spec.clients}
    return {each.partition.partition: name for name, view in views.items() for each in getattr(view, "consumed", ())}


# ---------------------------------------------------------------- the broker


def test_the_lanes_have_headed_columns_and_records_move_along_them():
    with alone("broker") as board:
        pictures = []
        for _ in range(5):
            board.do(then=40 * MS)
            pictures.append(calm(board))
        assert re.search("partition +leader +followers +reader", pictures[0])
        assert re.search(r"p0 .* n1 +n2 +n3 .* c1", pictures[0])
        assert "app1" in pictures[0]
        assert "▸" not in pictures[0]
        assert len(set(pictures)) > 2


@pytest.mark.parametrize(
    "fault", cases(quick=["kill n3"], slow=["kill n2 n4", "cut n1 -- n3"], long=["partition n1 n2 | n3 n4 n5"])
)
def test_a_new_leader_is_marked_with_the_old_one_while_the_fault_lasts(fault):
    with alone("broker") as board:
        before = leaders(board)
        board.do(fault, then=1_200 * MS)
        expected = changes(before, leaders(board))
        assert expected
        for size in (USUAL, SMALL, LOW):
            assert marks(calm(board, size)) == expected, size
        assert marks(text_of(board, "broker", (62, 39)).partition("new leader:")[2]) == expected
        board.do("slow n4 -- n5 1ms")
        assert marks(calm(board)) == expected


@pytest.mark.slow
def test_a_new_reader_is_marked_with_the_old_one():
    with alone("broker") as board:
        before = readers(board)
        board.do("add consumer", then=600 * MS)
        assert re.search("c3 waiting for partitions", calm(board))
        board.do(then=900 * MS)
        expected = changes(before, readers(board))
        assert "c3" in [present for _, present in expected.values()]
        assert marks(calm(board), "c") == marks(calm(board, SMALL), "c") == expected


@pytest.mark.slow
def test_the_lanes_that_are_down_are_those_that_the_outcome_counts_in_every_frame():
    with alone("broker") as board:
        board.view.tiles = ("broker", "broker", "broker")
        board.do("kill n3")
        counts = set()
        for _ in range(60):
            board.do(then=15 * MS)
            screen = board.frame((120, 35), seconds=0.01)
            tile = "\n".join(line[:40] for line in screen.splitlines())
            down = re.findall(r"✕p\d.*", tile)
            assert len(down) == sum(map(int, re.findall(r"… (\d) of 6 partitions", tile))), tile
            assert not any("▮" in lane for lane in down), tile
            counts.add(len(down))
        assert {0, 4} <= counts, "Three replicas of six partitions on five nodes put n3 into four."


@pytest.mark.slow
def test_long_names_leave_room_for_a_mark_and_a_low_picture_keeps_the_lanes_with_news():
    with twelve("broker") as board:
        board.do("topic alter orders --partitions 12", then=1_500 * MS)
        before = leaders(board)
        board.do("kill n10 n8", then=1_000 * MS)
        expected = changes(before, leaders(board))
        assert len(expected) == 2
        for size in (USUAL, SMALL, LOW):
            assert marks(calm(board, size)) == expected, size


# ---------------------------------------------------------------- Raft and Paxos


@pytest.mark.parametrize("kind", ["raft", "paxos"])
def test_only_a_server_that_misses_its_leader_counts_down(kind):
    with alone(kind) as board:
        session = board.run.session
        text = calm(board)
        assert (text.count("follower"), text.count("vote in")) == (4, 0)
        assert not re.search(r"term|ballot|timer|index|slot|\b[tb]\d", text)
        assert "client" in text
        leader = session.leader(kind)
        lonely = next(name for name in session.spec.nodes if name != leader)
        board.do(f"cut {leader} -- {lonely}", then=10 * MS)
        left = session.world.node(lonely).timers[kind, "election"].due - session.world.now
        assert re.findall(r"vote in (\d+) ms", calm(board)) == [str(-(-left // MS))]
        assert "╳ cut" in calm(board)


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
