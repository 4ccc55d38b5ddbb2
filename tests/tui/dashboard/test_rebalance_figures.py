"""After a rebalance, the table says what has moved, and the overview has each node's share."""

import re

import pytest
from helpers.screen.boards import alone
from helpers.screen.costs import latest_cell

from algorithms.units import SECOND
from tui.dashboard.layout import CHARTS


def test_the_table_and_the_bars_count_the_copies_that_a_new_node_has():
    with alone("ring") as board:
        board.do("ring: add node n6", then=2 * SECOND)
        held = len(board.run.session.world.machine("n6", "ring").state.storage.keys)
        assert latest_cell(board, "ring") == f"{held} replicas moved to n6; no impact"
        assert re.search(rf"n6 \S+ +0→{held}", board.text(CHARTS, (80, 20)))


@pytest.mark.slow
def test_a_cell_leads_with_the_harm_once_clients_have_suffered():
    with alone("broker") as board:
        board.do("add consumer", then=SECOND // 2)
        assert re.match(r"(all|\d of) 6 partitions unread", latest_cell(board, "broker"))
        board.do(then=3 * SECOND // 2)
        assert re.search("3( partitions)? reassigned", latest_cell(board, "broker"))
        board.do("add consumer")
        board.do("kill n1", then=3 * SECOND)
        assert re.match(r"\d partitions were unavailable", latest_cell(board, "broker"))
