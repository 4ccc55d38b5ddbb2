"""The metadata image: what the records of the metadata log add up to (KIP-631).

An image depends on the records and their order alone, so it is the same on every node that has applied them.
`changed` and `deleted` list what the node has not acted on yet. Only `may_have_left` knows less after a snapshot.
"""

from __future__ import annotations

from typing import assert_never

import msgspec

from algorithms.broker.metadata import (
    BrokerConfigRecord,
    BrokerRegistrationChangeRecord,
    MetadataRecord,
    PartitionRecord,
    ProducerIdsRecord,
    RegisterBrokerRecord,
    RemoveTopicRecord,
    TopicRecord,
)
from algorithms.broker.topics import NO_TOPIC_ID, TopicPartition
from algorithms.machine import Record


class RegisteredBroker(Record, frozen=True):
    """A broker as the metadata describe it."""

    name: str
    broker_epoch: int
    incarnation: int
    rack: str
    is_fenced: bool = True
    is_shutting_down: bool = False

    @property
    def is_active(self) -> bool:
        """Whether it may lead and be in sync."""
        return not (self.is_fenced or self.is_shutting_down)


class Contents(Record, frozen=True, omit_defaults=True):
    """An image as a value, for snapshots."""

    offset: int
    brokers: tuple[RegisteredBroker, ...]
    topics: tuple[TopicRecord, ...]
    partitions: tuple[PartitionRecord, ...]
    next_producer_id: int
    next_topic_id: int
    broker_configs: tuple[BrokerConfigRecord, ...] = ()


class Image:
    """One image. Brokers, topics and partitions are in the order of their first records."""

    def __init__(self) -> None:
        self.offset = 0
        """The metadata offset of the last record applied (Raft's index, from 1)."""
        self.brokers: dict[str, RegisteredBroker] = {}
        self.topics: dict[str, TopicRecord] = {}
        self.partitions: dict[TopicPartition, PartitionRecord] = {}
        self.next_producer_id = 0
        self.next_topic_id = 1
        self.broker_configs: dict[str, BrokerConfigRecord] = {}
        self.changed: dict[TopicPartition, None] = {}
        self.deleted: dict[str, None] = {}
        """Names of deleted topics, which new topics may already have."""
        self._of_topic: dict[str, list[TopicPartition]] = {}
        self._left: dict[TopicPartition, tuple[str, ...]] = {}

    def copy(self) -> Image:
        other = Image()
        other.offset = self.offset
        other.next_producer_id = self.next_producer_id
        other.next_topic_id = self.next_topic_id
        other.broker_configs = dict(self.broker_configs)
        other.brokers = dict(self.brokers)
        other.topics = dict(self.topics)
        other.partitions = dict(self.partitions)
        other._of_topic = {topic: list(partitions) for topic, partitions in self._of_topic.items()}
        other._left = dict(self._left)
        return other

    # ------------------------------------------------------------ looking

    def of_topic(self, topic: str) -> tuple[PartitionRecord, ...]:
        """The partitions of a topic, in order; none if there is no such topic."""
        return tuple([self.partitions[partition] for partition in self._of_topic.get(topic, ())])

    def topic_id(self, topic: str) -> int:
        """The id of the topic that has this name now; `NO_TOPIC_ID` if there is none."""
        found = self.topics.get(topic)
        return found.topic_id if found is not None else NO_TOPIC_ID

    @property
    def has_had_topics(self) -> bool:
        """Whether a topic was ever created."""
        return self.next_topic_id > 1

    def is_deleted(self, topic: str, topic_id: int) -> bool:
        """Whether the topic with this id was deleted, even if a new one has its name."""
        return NO_TOPIC_ID < topic_id < self.next_topic_id and topic_id != self.topic_id(topic)

    def is_active(self, broker: str) -> bool:
        """Whether the broker may lead and be in sync."""
        found = self.brokers.get(broker)
        return found is not None and found.is_active

    def active_brokers(self) -> tuple[str, ...]:
        """The brokers that are neither fenced nor shutting down, sorted."""
        return tuple(sorted(name for name, broker in self.brokers.items() if broker.is_active))

    def may_have_left(self, partition: TopicPartition, broker: str) -> bool:
        """Whether the broker may have lost its replica of the partition in the present leader epoch."""
        return broker in self._left.get(partition, ())

    # ------------------------------------------------------------ changing

    def apply(self, record: MetadataRecord, offset: int) -> None:
        self.offset = offset
        match record:
            case PartitionRecord(partition):
                self._put(record)
                self.changed[partition] = None
            case RegisterBrokerRecord(broker, incarnation, rack):
                self.brokers[broker] = RegisteredBroker(broker, offset, incarnation, rack)
            case BrokerRegistrationChangeRecord(broker, _, fenced, shutting_down):
                self.brokers[broker] = msgspec.structs.replace(
                    self.brokers[broker], is_fenced=fenced, is_shutting_down=shutting_down
                )
            case TopicRecord(topic):
                self.topics[topic] = record
                self.next_topic_id = max(self.next_topic_id, record.topic_id + 1)
                self.changed.update(dict.fromkeys(self._of_topic.get(topic, ())))
            case RemoveTopicRecord(topic):
                self._remove(topic)
            case ProducerIdsRecord(_, next_producer_id):
                self.next_producer_id = next_producer_id
            case BrokerConfigRecord(broker_id):
                self.broker_configs[broker_id] = record
            case _:
                assert_never(record)

    def _put(self, record: PartitionRecord) -> None:
        partition = record.partition
        before = self.partitions.get(partition)
        if before is None:
            self._of_topic.setdefault(partition.topic, []).append(partition)
        if before is None or before.leader_epoch != record.leader_epoch:
            self._left.pop(partition, None)
        elif left := [replica for replica in before.replicas if replica not in record.replicas]:
            self._left[partition] = (*self._left.get(partition, ()), *left)
        self.partitions[partition] = record

    def _remove(self, topic: str) -> None:
        self.topics.pop(topic, None)
        self.deleted[topic] = None
        for partition in self._of_topic.pop(topic, ()):
            self.partitions.pop(partition, None)
            self._left.pop(partition, None)
            self.changed[partition] = None

    def take_changed(self) -> tuple[TopicPartition, ...]:
        """The partitions that have changed since the last call."""
        changed = tuple(self.changed)
        self.changed.clear()
        return changed

    def take_deleted(self) -> tuple[str, ...]:
        """The names of topics that were deleted since the last call."""
        deleted = tuple(self.deleted)
        self.deleted.clear()
        return deleted

    # ------------------------------------------------------------ snapshots

    def contents(self) -> Contents:
        """The image as a value."""
        parts = tuple(self.brokers.values()), tuple(self.topics.values()), tuple(self.partitions.values())
        return Contents(
            self.offset, *parts, self.next_producer_id, self.next_topic_id, (*self.broker_configs.values(),)
        )

    def restore(self, contents: Contents) -> None:
        """Become the image that `contents` describes."""
        self.changed.update(dict.fromkeys(self.partitions))
        before = {topic: record.topic_id for topic, record in self.topics.items()}
        self.offset = contents.offset
        self.next_producer_id = contents.next_producer_id
        self.next_topic_id = contents.next_topic_id
        self.broker_configs = {config.broker_id: config for config in contents.broker_configs}
        self.brokers = {broker.name: broker for broker in contents.brokers}
        self.topics = {record.topic: record for record in contents.topics}
        self.deleted.update(dict.fromkeys(topic for topic, known in before.items() if self.topic_id(topic) != known))
        self.partitions = {}
        self._of_topic = {}
        self._left = {}
        for record in contents.partitions:
            self._put(record)
            self.changed[record.partition] = None
            if (
                record.partition_epoch > record.leader_epoch
            ):  # Some change has kept the leader, and may have been a move.
                self._left[record.partition] = tuple(self.brokers)
