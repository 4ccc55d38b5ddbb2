"""After a rebalance, a tile says what has moved, and the overview has each node's share."""

import re

import pytest
from helpers.screen.boards import alone

from algorithms.units import SECOND
from tui.dashboard.layout import CHARTS

TILE = (40, 24)


def test_a_tile_and_the_bars_count_the_copies_that_a_new_node_has():
    with alone("ring") as board:
        board.do("ring: add node n6", then=2 * SECOND)
        held = len(board.run.session.world.machine("n6", "ring").state.storage.keys)
        assert re.search(rf"{held} of 720 copies +\d+% of the mean", board.text("ring", TILE))
        assert re.search(rf"n6 \S+ +0→{held}", board.text(CHARTS, (80, 20)))


@pytest.mark.slow
def test_a_tile_gives_the_harm_instead_once_clients_have_suffered():
    with alone("broker") as board:
        board.do("add consumer", then=2 * SECOND)
        assert re.search(r"3 of 6 partitions +reads 2", board.text("broker", TILE))
        board.do("add consumer")
        board.do("kill n1", then=3 * SECOND)
        assert re.search(r"down +failed", board.text("broker", TILE))
