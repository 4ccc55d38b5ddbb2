"""What only external clients say and hear: real programs, whose requests a gateway translates from Kafka's protocol.

Most of these extend a value that the simulated client uses as well, so a rule that needs no more than that treats both
kinds of client alike, and one group can have members of both.

Brokers store a client's bytes and pass them on. They never look inside.
"""

from __future__ import annotations

from algorithms.broker.image import RegisteredBroker
from algorithms.broker.messages.administration import AlterTopicRequest, CreateTopicsRequest
from algorithms.broker.messages.data import FetchedPartition, FetchPartition, MetadataResponse, OffsetAsked
from algorithms.broker.messages.group import CommittedOffset, PartitionError, Subscription, SyncGroupResponse
from algorithms.broker.messages.header import Request, Response
from algorithms.broker.metadata import BrokerConfigRecord, PartitionRecord, TopicRecord
from algorithms.broker.topics import TopicConfig, TopicPartition
from algorithms.machine import Record

CONSUMER = "consumer"
"""The protocol type of consumer groups. Kafka Connect and others use groups for purposes of their own."""
MAX_TIMESTAMP = -3
"""In place of a time: the record with the largest timestamp (KIP-734)."""


class ExternalFetchPartition(FetchPartition, frozen=True, kw_only=True):
    """Read at most `max_bytes` of this partition, but at least one batch."""

    max_bytes: int


class ExternalFetchedPartition(FetchedPartition, frozen=True, kw_only=True):
    """The reader knows topics by name only. `topic_id` says which topic of that name the records are from."""

    topic_id: int


class ExternalOffsetAsked(OffsetAsked, frozen=True):
    """The leader checks the leader epoch (KIP-320), and names only offsets that the client may read (KIP-207)."""


class ExternalSubscription(Subscription, frozen=True, kw_only=True):
    """`data` is what the member has to say to its leader, which may be more than its topics."""

    protocol_type: str
    data: bytes


def protocol_type(subscription: Subscription) -> str:
    """What a member uses its group for."""
    return subscription.protocol_type if isinstance(subscription, ExternalSubscription) else CONSUMER


class ExternalSyncGroupResponse(SyncGroupResponse, frozen=True, kw_only=True):
    """`data` is the assignment as the group's leader has encoded it."""

    data: bytes


class ExternalOffset(CommittedOffset, frozen=True, kw_only=True):
    """An offset with the application's own `metadata`. The coordinator fills in the topic's id."""

    metadata: str


class ExternalCreateTopicsRequest(CreateTopicsRequest, frozen=True, kw_only=True):
    """`assignments`, if any, are the replicas of each partition. With `validate_only` nothing is created."""

    assignments: tuple[tuple[str, ...], ...]
    validate_only: bool


class ExternalAlterTopicRequest(AlterTopicRequest, frozen=True, kw_only=True):
    """`reset` names the settings that return to their defaults, before those in `config` are set. `assignments`, if
    any, are the replicas of each new partition. With `validate_only` nothing changes."""

    reset: tuple[str, ...] = ()
    assignments: tuple[tuple[str, ...], ...] = ()
    validate_only: bool = False


class AlterBrokerRequest(Request, frozen=True):
    """Change settings in a `BrokerConfigRecord`. The value None removes one."""

    broker_id: str
    changes: tuple[tuple[str, str | None], ...]


class DescribeClusterRequest(Request, frozen=True):
    """Ask any broker for all that an administrator may know of the metadata."""


class DescribeSettingsRequest(DescribeClusterRequest, frozen=True):
    """The same, with the settings of the consumer protocol."""


class DescribeClusterResponse(MetadataResponse, frozen=True):
    """`topics` include the internal ones. `moving` are the partitions that are being reassigned. `defaults` are the
    settings of a topic that has none of its own, and `settings` are some of the broker's others, by name."""

    registered: tuple[RegisteredBroker, ...] = ()
    configured: tuple[TopicRecord, ...] = ()
    moving: tuple[PartitionRecord, ...] = ()
    defaults: TopicConfig = TopicConfig()
    settings: tuple[tuple[str, int | bool], ...] = ()
    broker_configs: tuple[BrokerConfigRecord, ...] = ()


class DescribeLogDirsRequest(Request, frozen=True):
    """Ask a broker for the replicas on its disk (KIP-113)."""


class StoredReplica(Record, frozen=True):
    """A replica with the bytes of its log."""

    partition: TopicPartition
    size: int


class DescribeLogDirsResponse(Response, frozen=True):
    """A broker has one log directory."""

    replicas: tuple[StoredReplica, ...] = ()


class DescribeGroupsRequest(Request, frozen=True):
    """Ask the coordinator about one group."""

    group: str


class DescribedMember(Record, frozen=True):
    """A member on the node `client`. `data` is its assignment as an external leader has encoded it."""

    member_id: str
    instance_id: str
    client: str
    subscription: Subscription | None = None
    """None while the group rebalances; it has no assignment then either."""
    partitions: tuple[TopicPartition, ...] = ()
    data: bytes | None = None


class DescribeGroupsResponse(Response, frozen=True):
    """The `state` of a group that does not exist is `Dead`."""

    state: str = ""
    protocol_type: str = ""
    protocol: str = ""
    members: tuple[DescribedMember, ...] = ()


class ListGroupsRequest(Request, frozen=True):
    """Ask a broker for the groups that it coordinates."""


class ListGroupsResponse(Response, frozen=True):
    """The name and the protocol type of each group."""

    groups: tuple[tuple[str, str], ...] = ()


class DeleteGroupsRequest(Request, frozen=True):
    """Ask the coordinator to delete a group without members, and its offsets (KIP-229)."""

    group: str


class OffsetDeleteRequest(Request, frozen=True):
    """Ask the coordinator to delete a group's offsets for some partitions (KIP-496)."""

    group: str
    partitions: tuple[TopicPartition, ...]


class GroupDeletionResponse(Response, frozen=True):
    """Answers both kinds of deletion. `error` applies to all partitions but those in `partitions`."""

    partitions: tuple[PartitionError, ...] = ()
