"""Which reader has taken a partition over from which."""

from __future__ import annotations

from algorithms.broker.errors import Error
from algorithms.broker.messages import SyncGroupRequest, SyncGroupResponse
from algorithms.broker.topics import TopicPartition
from algorithms.machine import TimerFired
from nodes.observation import Turn
from playground.systems.broker.narration.event_log import BrokerLog, HandOver

ORDERS = TopicPartition("orders", 0)


def assign(log: BrokerLog, at: int, client: str, group: str, error: Error = Error.NONE) -> None:
    request = SyncGroupRequest("", 1, group, generation=1, member_id="", instance_id="")
    log.seeks_assignment(Turn(at, client, "broker", TimerFired("any"), ()), "n1", request)
    response = SyncGroupResponse("", 1, error, partitions=(ORDERS,))
    log.assigned(Turn(at, "n1", "broker", TimerFired("any"), ()), client, response)


def test_a_partition_changes_hands_only_when_another_member_of_its_group_gets_it() -> None:
    log = BrokerLog()
    assign(log, 1, "c1", "billing")
    assign(log, 2, "c1", "billing")
    assign(log, 3, "c2", "billing", Error.REBALANCE_IN_PROGRESS)
    assign(log, 4, "c3", "audit")
    assert log.hand_overs == {("billing", ORDERS): HandOver("", "c1", 1), ("audit", ORDERS): HandOver("", "c3", 4)}


def test_a_member_that_was_expelled_takes_its_partition_back_from_its_successor() -> None:
    log = BrokerLog()
    for at, client in enumerate(("c1", "c2", "c1")):
        assign(log, at, client, "billing")
    assert log.hand_overs["billing", ORDERS] == HandOver("c2", "c1", 2)
