"""A service is down or recovering, and a server a candidate, only if it is so."""

from contextlib import closing

import pytest
from helpers.screen.boards import Watched, alone

from playground.health.values import Health


def statuses(service, command, milliseconds):
    with alone(service) as board:
        board.do(command)
        seen = []
        for _ in range(milliseconds // 20):
            board.do(then=20_000)
            seen.append(board.run.monitor.status(service))
    return seen


def test_the_ring_is_not_down_while_requests_wait_for_one_dead_node():
    assert {each.health for each in statuses("ring", "kill n3", 1_000)} == {Health.DEGRADED}


@pytest.mark.slow
def test_a_ring_that_stays_split_from_its_clients_is_down_and_not_recovering():
    seen = statuses("ring", "partition n1 app1 | n2 app2 | n3 n4 n5", 2_600)
    assert seen[-1].health is Health.DOWN
    assert "recovering" not in {each.headline for each in seen}


@pytest.mark.slow
def test_a_server_that_votes_for_another_is_no_candidate():
    seen = statuses("keeper", "partition n1 n2 | n2 n3 n4 | n4 n5", 1_200)
    assert not any("needs 3 more votes" in each.sentence for each in seen)


def test_a_machine_with_a_service_that_runs_is_not_called_stopped():
    with closing(Watched()) as board:
        board.do("stop paxos on n1", "stop keeper on n1")
        assert "partly stopped" in board.whole((120, 36))


def test_beside_a_slow_link_neither_useful_voters_nor_held_partitions_are_counted():
    with closing(Watched()) as board:
        board.do("slow n3 -- n1 n2 5s", "kill n4", then=20_000)
        assert "The leader n3 has lost contact with n4." in [each.text for each in board.run.monitor.story]
        assert board.run.monitor.status("broker").headline == "some writes blocked"
