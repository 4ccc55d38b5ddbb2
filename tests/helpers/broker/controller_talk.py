"""The metadata of a cluster of five brokers, and drafts of changes to them; and an active controller under test."""

from __future__ import annotations

from algorithms.broker.controller.draft import Draft
from algorithms.broker.image import Image
from algorithms.broker.messages import AlterPartitionRequest, MetadataQuorum
from algorithms.broker.messages.administration import PartitionAlteration
from algorithms.broker.metadata import (
    BrokerRegistrationChangeRecord,
    PartitionRecord,
    RegisterBrokerRecord,
    TopicRecord,
)
from algorithms.broker.settings import BrokerSettings
from algorithms.broker.topics import TopicPartition
from algorithms.machine import Effect
from algorithms.raft.messages import AppendEntriesResponse, LogSaved, RequestVoteResponse, TimeoutNow
from helpers.broker.talk import Talk

NODES = ("n1", "n2", "n3", "n4", "n5")
ORDERS = TopicPartition("orders", 0)


def cluster(record: PartitionRecord | None = None, racks: tuple[str, ...] = ("",) * 5) -> Image:
    """Five registered brokers, and optionally a partition."""
    image = Image()
    for offset, (name, rack) in enumerate(zip(NODES, racks, strict=True), 1):
        image.apply(RegisterBrokerRecord(name, 1, rack), offset)
        image.apply(BrokerRegistrationChangeRecord(name, offset, False, False), offset)
        # A broker's epoch is the offset of its registration; the change after it does not alter it.
    if record is not None:
        image.apply(TopicRecord("orders"), 9)
        image.apply(record, 10)
    return image


def orders(isr: tuple[str, ...] = ("n1", "n2", "n3"), leader: str = "n1", **fields: object) -> PartitionRecord:
    """`orders-0` on n1, n2, n3."""
    return PartitionRecord(ORDERS, ("n1", "n2", "n3"), isr, leader, 5, 7, **fields)  # type: ignore[arg-type]


def draft(image: Image, **settings: object) -> Draft:
    """A draft with these settings."""
    return Draft(image, 100, BrokerSettings(**settings), NODES)  # type: ignore[arg-type]


def state_of(plan: Draft) -> tuple[str, tuple[str, ...], int, int]:
    """The leader, in-sync replicas, leader epoch and partition epoch of `orders-0`."""
    record = plan.image.partitions[ORDERS]
    return record.leader, record.in_sync_replicas, record.leader_epoch, record.partition_epoch


def alteration(
    broker: str, isr: tuple[str, ...], epoch: int = 5, partition_epoch: int = 7, broker_epoch: int | None = None
) -> AlterPartitionRequest:
    """A leader's request for another ISR."""
    number = NODES.index(broker) + 1 if broker_epoch is None else broker_epoch
    return AlterPartitionRequest(
        f"{broker}.1", 1, broker, number, (PartitionAlteration(ORDERS, epoch, partition_epoch, isr),)
    )


class Active(Talk):
    """n1 has won term 1 of the metadata quorum. With `is_settled` it has committed its first entry, and is active."""

    def __init__(self, is_settled: bool = True, **settings: object) -> None:
        super().__init__(BrokerSettings(**settings))  # type: ignore[arg-type]
        self.hear("n2", MetadataQuorum(TimeoutNow(0)))
        for name in ("n1", "n2"):
            self.hear(name, MetadataQuorum(RequestVoteResponse(1, True)))
        if is_settled:
            self.commit()

    def commit(self) -> list[Effect]:
        """All voters have the whole metadata log."""
        term, last = self.state.raft.current_term, self.state.raft.log.last_index
        effects = self.hear("n1", MetadataQuorum(LogSaved(term, last)))
        for name in ("n2", "n3"):
            effects += self.hear(name, MetadataQuorum(AppendEntriesResponse(term, True, last, 1)))
        return effects
