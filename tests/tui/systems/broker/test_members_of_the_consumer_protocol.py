"""The picture and the unread times of a group that uses the consumer protocol."""

from __future__ import annotations

import re

import pytest
from helpers.screen.pictures import LESSON, SMALL_TILE, SMALL_ZOOM, TILE, ZOOM, played, step_until, text_of

from playground.language import parse_step
from playground.scripts.conditions.evaluation import look_up
from playground.systems.broker import lookup


@pytest.mark.slow
def test_a_partition_that_changes_hands_shows_both_owners_and_counts_as_unread_meanwhile() -> None:
    with played("broker-partition-changes-hands") as board:
        session = board.run.session

        def is_revoking() -> bool:
            client = lookup.client_of(session.world, "c1", "broker")
            return client.consumer.partition_count == 4 and len(client.consumer.reading()) == 2

        step_until(board, lambda: is_revoking() and len(lookup.groups(session.world, "broker")["g"].members) == 2)
        for size in (TILE, SMALL_ZOOM, ZOOM):
            text = text_of(board, "broker", size)
            assert re.search(r"p3 .*c1 → c2", text), text
            assert re.search(r"c2 .*has none +target p2 p3", text), text
        assert re.search(r"c1 +epoch 1 +has p0 p1 p2 p3 +target p0 p1 +revoking p2 p3", text_of(board, "broker"))
        assert re.search("c1 ?→ ?c2", text_of(board, "broker", SMALL_TILE))
        session.do("pause c2")  # Otherwise its next heartbeat could end the handover at any moment.
        since = session.world.now
        step_until(board, lambda: session.world.now > since + 100_000)
        unread = [*session.ledgers["broker"].unread("g").values()]
        assert unread[:2] == [0, 0]
        assert unread[2] == unread[3] >= 100_000
        assert look_up(parse_step("show unread-each(g, 50ms)").what, session) == "0 0 50 50 ms"


@pytest.mark.slow
def test_the_earlier_life_of_a_restarted_member_is_shown_until_its_session_ends() -> None:
    with played("broker-partition-changes-hands") as board:
        session = board.run.session
        step_until(board, lambda: lookup.client_of(session.world, "c2", "broker").consumer.partition_count == 2)
        session.run_until(session.world.now + 50_000)
        session.do("restart c2")
        session.do("group g add c2 orders")
        session.run_until(session.world.now + 1_000_000)
        text = text_of(board, "broker")
        assert re.search(r"p3 .* old c2 → c2", text), text
        assert re.search(r"old c2 +epoch 2 +has p2 p3 +target p2 +must revoke p3", text), text


@pytest.mark.slow
def test_the_other_groups_say_how_many_partitions_they_have_stopped() -> None:
    with played("broker-rebalance-three-protocols") as board:
        session = board.run.session
        step_until(board, lambda: session.world.now > 2_400_000)
        session.do("pause c3")
        session.do("group eager add c1 orders")
        session.run_until(session.world.now + 500_000)
        text = text_of(board, "broker", LESSON)
        assert "group eager: rebalancing, 3 partitions unassigned" in text, text
