"""A tile's lower border charts the whole run, and counts the requests that are overdue."""

import re
from contextlib import closing

import pytest
from helpers.screen.boards import Watched, alone
from helpers.screen.hunting import MS

from playground.scripts.files.scenario import load
from tui.dashboard.request_strip import ACTION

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


def test_an_outage_stays_visible_as_a_dip_with_the_time_span_and_the_last_action_at_any_width():
    with alone("raft") as board:
        board.do("kill leader", then=1_000 * MS)
        for _ in range(12):
            board.do(then=300 * MS)
            seconds = max(4, board.run.now // (1_000 * MS) + 1)
            for text in (border(board, width) for width in WIDTHS):
                assert "▂" in text
                assert text.count(ACTION) == 1
                has_room_for_one = len(text) in WIDTHS[:2]
                has_count = bool(re.search(r"\d (pending|failed)", text))
                assert (f"0–{seconds} s" in text) != (has_room_for_one and has_count)


def test_a_count_in_the_label_does_not_change_the_scale_of_the_chart():
    def label_column(text):
        return re.search(r"\d", text).start()

    with alone("raft") as board:
        before = [label_column(border(board, width)) for width in WIDTHS[:3]]
        board.do("kill n1 n2 n3", then=1_000 * MS)
        assert "pending" in border(board, WIDTHS[0])
        assert [label_column(border(board, width)) for width in WIDTHS[:3]] == before


def test_an_outage_without_failed_requests_is_named_beside_its_bars():
    with alone("raft") as board:
        board.do("kill leader", then=2_000 * MS)
        assert not board.run.monitor.services["raft"].totals().failed
        for text in (border(board, 40), border(board, 67)):
            assert "▂" in text
            assert re.search(r"(unavailable for|down) [\d.]+ m?s|[\d.]+ m?s outage", text)


def test_no_failures_are_not_claimed_during_an_outage():
    with alone("raft") as board:
        assert ": 0 failed" in border(board, 67)
        board.do("kill n1 n2 n3")
        for _ in range(10):
            board.do(then=100 * MS)
            assert not any(" 0 failed" in border(board, width) for width in WIDTHS)


def test_the_strip_dips_while_consumers_are_stalled():
    with alone("broker") as board:
        board.do("pause c1 c2", then=1_500 * MS)
        assert re.findall("[▂▄▆]", board.text("broker", (67, 20)).splitlines()[-1])[-1] != "▆"


@pytest.mark.slow
def test_failed_requests_are_no_warning_once_the_clients_have_stopped():
    with closing(Watched(load("slow-worker").spec)) as board:
        watched = board.run.monitor.services["balancer"]
        board.run.run_to(3_000 * MS)
        assert watched.outcome().is_unserved
        board.run.run_to(4_200 * MS)
        assert not watched.outcome().is_unserved
