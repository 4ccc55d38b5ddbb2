"""Messages of brokers and administrators to the active controller (KIP-500, KIP-631, KIP-455, KIP-460, KIP-966).

The controller answers when its decision is committed. A broker names its epoch, an alteration the partition's,
and outdated ones are refused.
"""

from __future__ import annotations

from algorithms.broker.errors import Error
from algorithms.broker.messages.header import Request, Response
from algorithms.broker.topics import NO_TOPIC_ID, TopicConfig, TopicPartition
from algorithms.machine import Record


class MetadataQuorum(Record, frozen=True):
    """A message between the Raft machines that hold the metadata."""

    message: Record


class BrokerRegistrationRequest(Request, frozen=True):
    """A broker has booted. `incarnation` numbers its lives. `is_clean`: the last one ended with a controlled shutdown,
    so the logs are complete (KIP-966)."""

    broker: str
    incarnation: int
    rack: str
    is_clean: bool = False


class BrokerRegistrationResponse(Response, frozen=True):
    """`broker_epoch` is the metadata offset of the registration; the broker is fenced until it has caught up."""

    broker_epoch: int = -1


class BrokerHeartbeatRequest(Request, frozen=True):
    """The broker is up, and has applied the metadata up to this offset."""

    broker: str
    broker_epoch: int
    current_metadata_offset: int
    want_shut_down: bool = False


class BrokerHeartbeatResponse(Response, frozen=True):
    """The broker's status, as the controller sees it."""

    is_caught_up: bool = False
    is_fenced: bool = True
    should_shut_down: bool = False


class PartitionAlteration(Record, frozen=True):
    """The in-sync replicas that a leader requests for a partition (KIP-497)."""

    partition: TopicPartition
    leader_epoch: int
    partition_epoch: int
    in_sync_replicas: tuple[str, ...]
    topic_id: int = NO_TOPIC_ID
    joining_epoch: int = -1
    """The broker epoch in which the replica that joins has caught up (KIP-903); -1: none is named."""


class AlterPartitionRequest(Request, frozen=True):
    """The ISR changes that one leader requests."""

    broker: str
    broker_epoch: int
    partitions: tuple[PartitionAlteration, ...]


class PartitionAltered(Record, frozen=True):
    """Whether the change was accepted. The new ISR arrives with the metadata."""

    partition: TopicPartition
    error: Error


class AlterPartitionResponse(Response, frozen=True):
    """One result for each partition."""

    partitions: tuple[PartitionAltered, ...] = ()


class AllocateProducerIdsRequest(Request, frozen=True):
    """A broker needs a block of producer ids (KIP-730)."""

    broker: str
    broker_epoch: int


class AllocateProducerIdsResponse(Response, frozen=True):
    """The broker alone may assign the `count` ids from `first` on."""

    first: int = -1
    count: int = 0


class CreateTopicsRequest(Request, frozen=True):
    """Create one topic. 0 partitions or replicas: the cluster's default."""

    topic: str
    partitions: int
    replication_factor: int
    config: TopicConfig = TopicConfig()
    internal: bool = False
    """Whether a broker requests one of the internal topics."""


class DeleteTopicsRequest(Request, frozen=True):
    """Delete one topic."""

    topic: str


class AlterTopicRequest(Request, frozen=True):
    """Kafka's IncrementalAlterConfigs and CreatePartitions in one."""

    topic: str
    config: TopicConfig
    partitions: int = 0


class AlterPartitionReassignmentsRequest(Request, frozen=True):
    """Move a partition to other replicas; none: cancel the move under way (KIP-455)."""

    partition: TopicPartition
    replicas: tuple[str, ...]
    throttle: int = 0


class ElectLeadersRequest(Request, frozen=True):
    """Elect the leader of a partition (KIP-460)."""

    partition: TopicPartition
    unclean: bool = False


class DeleteRecordsRequest(Request, frozen=True):
    """To a partition's leader: let the log begin at `offset` (KIP-107)."""

    partition: TopicPartition
    offset: int


class ShutDownRequest(Request, frozen=True):
    """Sent to a broker: hand over every leadership, then stop."""


class AdministrationResponse(Response, frozen=True):
    """The outcome of an administrator's request."""
