"""Which partitions are new to a consumer."""

from __future__ import annotations

from algorithms.broker.errors import Error
from algorithms.broker.messages import SyncGroupResponse
from algorithms.broker.topics import OFFSETS_TOPIC, TopicPartition
from algorithms.machine import TimerFired
from nodes.observation import Turn
from playground.systems.broker.narration.event_log import BrokerLog

ORDERS, OFFSETS = TopicPartition("orders", 0), TopicPartition(OFFSETS_TOPIC, 0)


def turn(at: int) -> Turn:
    return Turn(at, "n1", "broker", TimerFired("any"), ())


def test_what_a_member_already_had_is_not_gained_again() -> None:
    log = BrokerLog()
    log.assigned(turn(1_000_000), "c1", SyncGroupResponse("c1.1", 1, partitions=(ORDERS,)))
    log.assigned(turn(2_000_000), "c1", SyncGroupResponse("c1.1", 2, partitions=(ORDERS, OFFSETS)))
    log.assigned(turn(3_000_000), "c1", SyncGroupResponse("c1.1", 3, Error.REBALANCE_IN_PROGRESS))
    assert log.gained == {("c1", ORDERS): 1_000_000, ("c1", OFFSETS): 2_000_000}
