"""A tile is quiet while all is well. Otherwise it says what is wrong, for how long, and which key mends it."""

from contextlib import closing

import pytest
from helpers.screen.boards import LOOK, Watched
from helpers.screen.hunting import MS, spec_of

from tui.input.keys import KEYS

WIDE = (60, 20)


@pytest.fixture
def board():
    with closing(Watched(spec_of("raft", ()))) as watched:
        watched.view.keys, watched.view.node = {key.action: key.shown for key in KEYS}, "n1"
        watched.do(then=300 * MS)
        yield watched


def test_a_healthy_tile_has_no_colour_of_a_state_and_no_status(board):
    for part, size in (("raft", WIDE), ("lanes", (60, 1))):
        inks = {style.color.name for row in board.canvas(part, size).page.styles for style in row}
        assert not inks & {LOOK.palette.mint, LOOK.palette.gold, LOOK.palette.vermilion}
    assert set(board.text("raft", WIDE).splitlines()[-1]) == set("╰─╯")


@pytest.mark.parametrize(
    ("faults", "hint", "repair"),
    [
        (["kill n1"], "x: restart n1", "restart n1"),
        (["pause n1"], "z: resume n1", "resume n1"),
        (["kill n1 n2"], "C: end all faults", "calm"),
        (["isolate n2"], "H: heal the network", "heal"),
        (["kill n1", "isolate n2"], "C: end all faults", "calm"),
    ],
)
def test_the_status_has_the_time_since_the_fault_and_the_key_that_ends_it(board, faults, hint, repair):
    board.do(*faults, then=500 * MS)
    canvas = board.canvas("raft", WIDE)
    assert all(words in canvas.page.plain().splitlines()[-1] for words in ("! degraded for 500 ms", hint))
    assert canvas.marks.at(WIDE[0] - 3, WIDE[1] - 1)[3:] == ("key", hint[0])
    assert all(words in board.text("raft", (27, 13)).splitlines()[-1] for words in ("!", "500 ms", hint[:2]))
    board.do(repair, then=600 * MS)
    assert "!" not in board.text("raft", WIDE)


def test_a_page_without_keys_names_none(board):
    board.view.keys = {}
    board.do("kill n1", then=200 * MS)
    assert board.text("raft", WIDE).splitlines()[-1].strip("╰─╯ ") == "! degraded for 200 ms"
