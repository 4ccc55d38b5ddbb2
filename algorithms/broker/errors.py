"""Error codes, under Kafka's own names (org.apache.kafka.common.protocol.Errors).

After a retriable error the same request may succeed later, or on another broker; every other error is final
for its request.
"""

from __future__ import annotations

from enum import Enum


class Error(Enum):
    """An error code. Its value is the sentence that people read."""

    NONE = ""
    UNKNOWN_SERVER_ERROR = "the broker failed in a way that no other error describes"
    OFFSET_OUT_OF_RANGE = "the offset is outside the log's range"
    UNKNOWN_TOPIC_OR_PARTITION = "this broker hosts no such topic or partition"
    LEADER_NOT_AVAILABLE = "the partition has no leader at the moment"
    NOT_LEADER_OR_FOLLOWER = "this broker does not lead the partition"
    REQUEST_TIMED_OUT = "the replicas did not answer in time; the records may have been written"
    REPLICA_NOT_AVAILABLE = "this broker has no replica of the partition"
    MESSAGE_TOO_LARGE = "a record is larger than max.message.bytes"
    OFFSET_METADATA_TOO_LARGE = "the metadata committed with the offset is too long"
    COORDINATOR_LOAD_IN_PROGRESS = "the coordinator is still loading its partition"
    COORDINATOR_NOT_AVAILABLE = "no coordinator is available at the moment"
    NOT_COORDINATOR = "this broker is not the coordinator"
    INVALID_TOPIC_EXCEPTION = "the topic name is invalid, or reserved for an internal topic"
    NOT_ENOUGH_REPLICAS = "fewer replicas are in sync than min.insync.replicas requires; nothing was written"
    NOT_ENOUGH_REPLICAS_AFTER_APPEND = "written, but then fewer replicas were in sync than min.insync.replicas requires"
    INVALID_REQUIRED_ACKS = "acks must be 0, 1 or all"
    ILLEGAL_GENERATION = "the group is in a different generation"
    INCONSISTENT_GROUP_PROTOCOL = "the members of the group have no assignor in common"
    INVALID_GROUP_ID = "the group name is invalid"
    UNKNOWN_MEMBER_ID = "the group has no such member"
    INVALID_SESSION_TIMEOUT = "the session timeout is outside the range that the broker allows"
    REBALANCE_IN_PROGRESS = "the group is rebalancing; join again"
    INVALID_COMMIT_OFFSET_SIZE = "the offsets are too large for one commit"
    TOPIC_ALREADY_EXISTS = "a topic with this name already exists"
    INVALID_PARTITIONS = "a topic needs at least one partition, and can gain partitions but not lose them"
    INVALID_REPLICATION_FACTOR = "more replicas were requested than there are brokers"
    INVALID_REPLICA_ASSIGNMENT = "the replicas cannot be placed on these brokers"
    INVALID_CONFIG = "the value is not valid for this setting"
    NOT_CONTROLLER = "this broker is not the active controller"
    INVALID_REQUEST = "the request contradicts itself"
    OUT_OF_ORDER_SEQUENCE_NUMBER = "an earlier batch of this producer is missing"
    DUPLICATE_SEQUENCE_NUMBER = "the batch was already appended, too long ago for the broker to know its offset"
    INVALID_PRODUCER_EPOCH = "a newer epoch of this producer has already written to the partition"
    INVALID_TXN_STATE = "the transaction's state does not allow this"
    INVALID_PRODUCER_ID_MAPPING = "the transactional id now belongs to a different producer id"
    INVALID_TRANSACTION_TIMEOUT = "the transaction timeout is longer than the broker allows"
    CONCURRENT_TRANSACTIONS = "the producer's previous transaction is still being completed"
    TRANSACTION_COORDINATOR_FENCED = "a newer transaction coordinator has already written to the partition"
    UNKNOWN_PRODUCER_ID = "the partition no longer remembers this producer"
    FENCED_LEADER_EPOCH = "the request names an outdated leader epoch"
    UNKNOWN_LEADER_EPOCH = "the request names a newer leader epoch than this broker knows"
    STALE_BROKER_EPOCH = "the broker has restarted since, and registered under a newer epoch"
    BROKER_ID_NOT_REGISTERED = "no broker of this name is registered"
    BROKER_NOT_AVAILABLE = "the broker is fenced or is shutting down"
    POLICY_VIOLATION = "the topic's cleanup policy does not allow records to be deleted"
    FENCED_INSTANCE_ID = "another member has taken over this group.instance.id"
    ELIGIBLE_LEADERS_NOT_AVAILABLE = "no replica that is allowed to lead is up"
    ELECTION_NOT_NEEDED = "the partition already has the leader it should have"
    PREFERRED_LEADER_NOT_AVAILABLE = "the preferred leader is down or not in sync"
    NO_REASSIGNMENT_IN_PROGRESS = "no reassignment of this partition is under way"
    UNSTABLE_OFFSET_COMMIT = "a transaction that commits offsets for the group is not completed yet"
    PRODUCER_FENCED = "a newer producer with the same transactional.id has taken over"
    INVALID_UPDATE_VERSION = "the partition has changed since the request was made"
    NEW_LEADER_ELECTED = "another broker leads the partition now"
    UNKNOWN_TOPIC_ID = "no topic has this id"
    INCONSISTENT_TOPIC_ID = "this broker's log belongs to another topic with the same name"
    INELIGIBLE_REPLICA = "a replica whose broker is fenced or shutting down cannot be in sync"
    TRANSACTION_ABORTABLE = "the transaction must be aborted"
    CORRUPT_MESSAGE = "the batch is damaged"
    INVALID_RECORD = "the batch breaks a rule of its format or of the topic"
    UNSUPPORTED_VERSION = "the broker does not know this version of the request"
    MEMBER_ID_REQUIRED = "a new member must join again, with the member id in this response"
    NON_EMPTY_GROUP = "the group still has members"
    GROUP_ID_NOT_FOUND = "there is no such group"
    GROUP_SUBSCRIBED_TO_TOPIC = "a member of the group still subscribes to the topic"
    OFFSET_NOT_AVAILABLE = "the new leader's high watermark has not caught up yet"
    FETCH_SESSION_ID_NOT_FOUND = "the broker has no such fetch session"
    MISMATCHED_ENDPOINT_TYPE = "this port belongs to a broker, not to a controller"
    INVALID_TIMESTAMP = "a record's timestamp is further from the broker's clock than the topic allows"
    OPERATION_NOT_ATTEMPTED = "nothing was done, because another part of the request was refused"
    LOG_DIR_NOT_FOUND = "the broker has no such log directory"
    FENCED_MEMBER_EPOCH = "the member epoch is not the current one; give up all partitions and join again"
    STALE_MEMBER_EPOCH = "the member epoch is out of date; try again after the next heartbeat"
    UNRELEASED_INSTANCE_ID = "another member still uses this group.instance.id; it must leave or time out first"
    UNSUPPORTED_ASSIGNOR = "the coordinator has no such assignor"
    DUPLICATE_BROKER_REGISTRATION = "the session of the broker's last life is still valid"

    @property
    def is_retriable(self) -> bool:
        """Whether the same request may succeed later or elsewhere."""
        return self in _RETRIABLE

    def words(self, what: str = "") -> str:
        """`NAME: sentence`, or with `what` in place of the general sentence."""
        return f"{self.name}: {what or self.value}"


_RETRIABLE = frozenset(
    {
        Error.UNKNOWN_TOPIC_OR_PARTITION,
        Error.LEADER_NOT_AVAILABLE,
        Error.NOT_LEADER_OR_FOLLOWER,
        Error.REQUEST_TIMED_OUT,
        Error.REPLICA_NOT_AVAILABLE,
        Error.COORDINATOR_LOAD_IN_PROGRESS,
        Error.COORDINATOR_NOT_AVAILABLE,
        Error.NOT_COORDINATOR,
        Error.NOT_ENOUGH_REPLICAS,
        Error.NOT_ENOUGH_REPLICAS_AFTER_APPEND,
        Error.NOT_CONTROLLER,
        Error.CONCURRENT_TRANSACTIONS,
        Error.FENCED_LEADER_EPOCH,
        Error.UNKNOWN_LEADER_EPOCH,
        Error.BROKER_NOT_AVAILABLE,
        Error.UNSTABLE_OFFSET_COMMIT,
        Error.REBALANCE_IN_PROGRESS,
        Error.UNKNOWN_TOPIC_ID,
        Error.INCONSISTENT_TOPIC_ID,
        Error.OFFSET_NOT_AVAILABLE,
        Error.FETCH_SESSION_ID_NOT_FOUND,
    }
)
