"""The records of the metadata log, which hold the controller's decisions (KRaft, KIP-631).

The log is the truth, and each node's picture of the cluster is what these records add up to. A PartitionRecord
describes a partition completely, where KRaft's PartitionChangeRecord holds only the changes.
"""

from __future__ import annotations

from algorithms.broker.topics import NO_TOPIC_ID, ExternalTopicConfig, TopicConfig, TopicPartition
from algorithms.machine import Record


class RegisterBrokerRecord(Record, frozen=True):
    """A broker has booted. Its broker epoch is the offset of this record, and it starts fenced."""

    broker: str
    incarnation: int
    rack: str


class BrokerRegistrationChangeRecord(Record, frozen=True):
    """The new status of a broker."""

    broker: str
    broker_epoch: int
    is_fenced: bool
    is_shutting_down: bool


class TopicRecord(Record, frozen=True):
    """A topic was created, or has new settings."""

    topic: str
    config: TopicConfig | ExternalTopicConfig = TopicConfig()
    """A snapshot is decoded by these types, so they must name each subclass."""
    internal: bool = False
    topic_id: int = NO_TOPIC_ID


class RemoveTopicRecord(Record, frozen=True):
    """A topic was deleted with its partitions."""

    topic: str


class PartitionRecord(Record, frozen=True):
    """A partition. `leader` is empty while no replica can lead; `replicas` begins with the preferred leader.

    A reassignment adds the replicas in `adding`, and removes those in `removing` (KIP-455). Its `throttle` is in bytes
    per second, and 0 means no limit.
    """

    partition: TopicPartition
    replicas: tuple[str, ...]
    in_sync_replicas: tuple[str, ...]
    leader: str
    leader_epoch: int = 0
    partition_epoch: int = 0
    adding: tuple[str, ...] = ()
    removing: tuple[str, ...] = ()
    eligible_leader_replicas: tuple[str, ...] = ()
    throttle: int = 0
    last_known_leader: str = ""
    """The last leader, while no in-sync or eligible replica is left (KIP-966)."""


class ProducerIdsRecord(Record, frozen=True):
    """Producer ids below `next_producer_id` are assigned (KIP-730)."""

    broker: str
    next_producer_id: int


class BrokerConfigRecord(Record, frozen=True):
    """All that real clients have set for a broker, by Kafka's names (KIP-226). An empty id stands for all brokers."""

    broker_id: str
    settings: tuple[tuple[str, str], ...]


MetadataRecord = (
    RegisterBrokerRecord
    | BrokerRegistrationChangeRecord
    | TopicRecord
    | RemoveTopicRecord
    | PartitionRecord
    | ProducerIdsRecord
    | BrokerConfigRecord
)


class MetadataRecords(Record, frozen=True):
    """The records of one decision, which take effect together or not at all (KIP-868)."""

    records: tuple[MetadataRecord, ...]
