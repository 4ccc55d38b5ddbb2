"""A coordinator under test whose group uses the consumer protocol (KIP-848)."""

from __future__ import annotations

from algorithms.broker.errors import Error
from algorithms.broker.messages import (
    ConsumerGroupHeartbeatRequest,
)
from algorithms.broker.metadata import PartitionRecord, TopicRecord
from algorithms.broker.topics import TopicConfig, TopicPartition
from helpers.broker.group_talk import GroupTalk, responses
from helpers.broker.talk import SECOND

ID = 1
SESSION, REBALANCE = 4_500_000, 2 * SECOND
JOINS = {"rebalance_timeout": REBALANCE, "topics": ("t",), "owned": ()}


def t(*numbers: int) -> tuple[TopicPartition, ...]:
    return tuple(TopicPartition("t", each) for each in numbers)


class Coordinator(GroupTalk):
    """The topic `t` has four partitions."""

    def __init__(self, **given) -> None:
        super().__init__(**given)
        self.decide(TopicRecord("t", TopicConfig(), topic_id=ID))
        self.grow(range(4))

    def grow(self, numbers) -> None:
        self.decide(*(PartitionRecord(each, ("n3",), ("n3",), "n3", 0, 0) for each in t(*numbers)))

    def request(self, client: str, epoch: int, owns=None, life: int = 1, **fields):
        fields |= {} if owns is None else {"owned": tuple((ID, each) for each in owns)}
        fields = JOINS | fields if epoch == 0 else fields
        return ConsumerGroupHeartbeatRequest(*self._header(client, life), "g", f"{client}.{life}", epoch, **fields)

    def says(self, client: str, *given, **fields):
        """The answer to a heartbeat: an error, or the epoch and the partitions, if it names any."""
        return told(self.hear(client, self.request(client, *given, **fields)), client)

    def halved(self, **fields) -> Coordinator:
        """In epoch 2, c1 has the partitions 0 and 1, and c2 the others."""
        self.revoking(**fields).says("c1", 1, owns=(0, 1))
        assert self.says("c2", 2) == (2, [2, 3])
        return self

    def revoking(self, **fields) -> Coordinator:
        """c1 has been asked to give up the partitions 2 and 3, for c2."""
        assert self.says("c1", 0, **fields) == (1, [0, 1, 2, 3])
        assert self.says("c2", 0) == (2, [])
        assert self.says("c1", 1) == (1, [0, 1])
        return self


def told(effects, client: str):
    (response,) = responses(effects, client)
    if response.error is not Error.NONE:
        return response.error
    numbers = None if response.assignment is None else [each.partition.partition for each in response.assignment]
    return response.member_epoch, numbers
