"""The words on one screen agree with each other, and a small screen keeps those that matter."""

from __future__ import annotations

import re
from contextlib import closing

import pytest
from helpers.screen.boards import Watched, alone

from algorithms.units import MS, SECOND
from playground.cluster.commands.given_commands import given_commands
from playground.record.fault_spans import fault_spans_of
from tui.dashboard.layout import EVENTS, NODE, TABS, TILE
from tui.dashboard.short_names import ShortNames
from tui.dashboard.sides import partition_command


@pytest.mark.slow
def test_the_event_log_and_the_inspector_call_a_partition_what_its_tile_does():
    with alone("broker") as board:
        board.do("kill n3", then=SECOND)
        names = ShortNames(board.run, "broker")
        board.view.events.shown = board.run.log.log_excerpt(names.undone("p2"))
        board.view.node = "n4"
        for text in (board.text(part, (120, 30)).partition("\n")[2] for part in (EVENTS, NODE)):
            assert "p2" in text
            assert not re.search(r"orders[-/]\d", text)
        others = '`consume orders/2` "orders-2" old-orders-2 orders/22'
        assert names.in_text(others) == others


@pytest.mark.slow
def test_after_a_partition_narrow_tabs_keep_the_system_that_is_down_and_no_idle_client_is_named():
    with closing(Watched()) as board:
        session = board.run.session
        board.do(partition_command(session, {"n4", "n5"}), then=SECOND)
        board.view.zoom = TILE
        assert all("broker" in board.text(TABS, (width, 1)) for width in (64, 80))
        assert [span.command for span in fault_spans_of(given_commands(session.interventions, ()), board.run.now)] == [
            "partition n4 n5 | *"
        ]


def test_the_keepers_log_has_plain_numbers_and_whole_words():
    with alone("keeper") as board:
        board.do(then=1_500 * MS)
        text = board.text("keeper", (80, 20))
        assert "like ZooKeeper" in text
        assert re.search(r"entry +\d", text)
        assert not re.search(r"\d_\d|\w:?…", text), text
