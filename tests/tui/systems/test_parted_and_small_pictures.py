"""A partition moves few machines of a graph, and a small picture keeps its worst news legible."""

import re
from contextlib import closing
from itertools import combinations, product

import pytest
from helpers.screen.boards import Watched, alone
from helpers.screen.hunting import spec_of
from helpers.screen.pictures import SMALL_TILE, drawn

from playground.cluster.commands.topology import arrange as topology
from playground.config.variation import varied
from tui.drawing.style import Look
from tui.tiles.arrangement import CARD, arrange, arrange_partitioned

SERVERS = ("n1", "n2", "n3", "n4", "n5")
CLIENTS = ("c1", "c2")


def split(servers, side):
    others = [name for name in (*servers, *CLIENTS) if name not in side]
    return topology(servers, CLIENTS, frozenset((*product(side, others), *product(others, side))))


@pytest.mark.parametrize("size", [(76, 15), (116, 26)])
@pytest.mark.parametrize(("side", "count"), [(("n2", "c2"), 0), (("n3", "c1"), 0), (("n1", "c1"), 1)])
def test_a_wall_cuts_a_corner_off_a_triangle_without_a_move_and_its_top_with_one(size, side, count):
    before = arrange(*size, split(SERVERS[:3], ()), CLIENTS).points
    after = arrange_partitioned(*size, split(SERVERS[:3], side), CLIENTS, may_swap=True).points
    assert sum(after[name] != before[name] for name in before) == count


@pytest.mark.parametrize("size", [(36, 12), (55, 14), (116, 26)])
def test_each_machine_stands_on_its_side_and_covers_no_other(size):
    for minority in combinations(SERVERS, 2):
        places = arrange_partitioned(*size, split(SERVERS, (*minority, "c2")), CLIENTS, may_swap=False)
        (wall,) = places.walls
        assert {name for name, (x, _) in places.points.items() if x > wall} == {*minority, "c2"}
        for (x, y), (a, b) in combinations((places.points[name] for name in SERVERS), 2):
            assert abs(x - a) > CARD or abs(y - b) >= places.rows


def test_a_small_tile_keeps_the_log_that_lags_most():
    with alone("raft") as board:
        first, *_, last = (name for name in SERVERS if name != board.run.session.timelines["raft"].leader)
        board.do(f"kill {last}", then=600_000)
        board.do(f"kill {first}", then=600_000)
        assert re.search(rf"{last} .* \d+ behind", drawn(board, "raft", SMALL_TILE, is_calm=True).page.plain())


def test_a_list_without_room_for_all_servers_keeps_the_one_that_is_down():
    with closing(Watched(varied(spec_of("raft", ()), ["nodes=11"]))) as board:
        board.do("kill n11")
        assert re.search("n11 +down", drawn(board, "raft", SMALL_TILE, is_calm=True).page.plain())


def test_a_crowded_ring_without_colours_runs_no_names_together():
    with closing(Watched(varied(spec_of("ring", ()), ["nodes=11"]))) as board:
        text = drawn(board, "ring", SMALL_TILE, look=Look(monochrome=True), is_calm=True).page.plain()
        names = re.findall(r"\w*n\d\w*", text)
        assert names
        assert {*names} <= {*board.run.session.spec.nodes}


def test_a_server_that_has_not_learnt_of_its_removal_is_drawn_as_removed():
    with alone("raft") as board:
        gone = next(name for name in SERVERS if name != board.run.session.timelines["raft"].leader)
        board.do(f"isolate {gone}", f"members {' '.join(name for name in SERVERS if name != gone)}", then=1_000_000)
        assert "removed" in drawn(board, "raft", (60, 20), is_calm=True).page.plain()
