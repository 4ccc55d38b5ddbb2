"""A tile's lower border explains its strip, and counts the requests that are overdue."""

import re
from contextlib import closing

import pytest
from helpers.screen.boards import Watched, alone
from helpers.screen.hunting import MS

from playground.runs.scenarios.scenario import load

WIDTHS = (26, 33, 40, 67)


def border(board, width):
    return board.text("raft", (width, 20)).splitlines()[-1]


def test_requests_that_wait_are_counted_before_any_has_failed():
    with alone("raft") as board:
        assert not any("pending" in border(board, width) for width in WIDTHS)
        board.do("kill n1 n2 n3", then=1_000 * MS)
        watched = board.run.monitor.services["raft"]
        overdue = len(watched.meter.overdue(board.run.now))
        assert overdue
        assert not watched.totals().failed
        assert all(f"{overdue} pending" in border(board, width) for width in WIDTHS)


def test_the_worst_sign_is_explained_once_wherever_the_strip_ends():
    with alone("raft") as board:
        board.do("kill leader", then=1_000 * MS)
        for _ in range(12):
            board.do(then=300 * MS)
            assert [border(board, width).count("⊠ down") for width in WIDTHS] == [1] * len(WIDTHS)


def test_no_sign_reaches_the_row_below():
    with alone("raft") as board:
        board.do("kill leader", then=1_000 * MS)
        assert not re.search("[▁-█░_]", border(board, 67))


@pytest.mark.slow
def test_failed_requests_are_no_warning_once_the_clients_have_stopped():
    with closing(Watched(load("slow-worker").spec)) as board:
        watched = board.run.monitor.services["balancer"]
        board.run.run_to(3_000 * MS)
        assert watched.outcome().is_unserved
        board.run.run_to(4_200 * MS)
        assert not watched.outcome().is_unserved
