"""The APIs of groups: their coordinators, their members and their offsets.

What members say to each other passes through as bytes. For consumers it is read as well, so that the screen can show
who owns what, and real and simulated consumers can share a group.
"""

from collections.abc import Sequence
from types import SimpleNamespace
from typing import Any

from kio.schema.consumer_protocol_assignment.v0.data import ConsumerProtocolAssignment
from kio.schema.consumer_protocol_subscription.v0.data import ConsumerProtocolSubscription as SubscriptionV0
from kio.schema.consumer_protocol_subscription.v1.data import ConsumerProtocolSubscription as SubscriptionV1

from algorithms.broker import messages
from algorithms.broker.discovery import GROUP, TRANSACTION
from algorithms.broker.errors import Error
from algorithms.broker.messages import Request, Response
from algorithms.broker.messages.external import CONSUMER, ExternalOffset, ExternalSubscription
from algorithms.broker.messages.group import (
    NO_GENERATION,
    UNKNOWN_MEMBER,
    CommittedOffset,
    GroupProtocol,
    MemberAssignment,
    Subscription,
)
from algorithms.broker.topics import TopicPartition
from playground.protocols.kafka.call import (
    BLANK,
    NO_BROKER,
    USUAL,
    Call,
    by_partition,
    by_topic,
    microseconds,
)
from playground.protocols.kafka.codec import Fields, Reader, encode
from playground.serve import ProtocolError

ASSIGNORS = {"roundrobin": "round_robin", "cooperative-sticky": "cooperative_sticky"}
"""Kafka's names for the assignors that the simulated client spells differently."""
SWAPPED = ASSIGNORS | {simulated: real for real, simulated in ASSIGNORS.items()}
SPACE = "␣"
"""Stands for a space in the name of a group, which is one word in the simulation."""
LONGEST_METADATA = 4_096
"""Characters that can be committed with an offset (offset.metadata.max.bytes)."""
MOST_PROTOCOLS = 32
"""How many of a member's protocols count, in its order of preference. The vote compares each with each."""
LONGEST_REBALANCE = 300_000_000
"""How long a member waits for its assignment (us): the default of max.poll.interval.ms."""

# A subscription or assignment begins with its version. Later versions only add fields at the end.
VERSION_0 = b"\0\0"
VERSION_1 = b"\0\1"

MEMBER_ERRORS = Error.NONE, Error.UNKNOWN_MEMBER_ID, Error.FENCED_INSTANCE_ID
"""The results that concern one member of a LeaveGroup, and not the whole request."""
BEFORE_VERSION_9 = {
    Error.GROUP_ID_NOT_FOUND: Error.ILLEGAL_GENERATION,
    Error.STALE_MEMBER_EPOCH: Error.UNSUPPORTED_VERSION,
}
"""What takes the place of errors that OffsetCommit has only since version 9."""
NAMELESS_GROUP = "∅"
"""What the brokers call the group with the empty id, which may have offsets but no members."""


def group_name(group_id: str) -> str:
    """What the brokers call a client's group."""
    return group_id.replace(" ", SPACE)


def any_group_name(group_id: str) -> str:
    """Like `group_name`, for the requests in which Kafka allows the empty id."""
    return group_name(group_id) or NAMELESS_GROUP


def assignor_name(name: str) -> str:
    """Translate the name of an assignor, in either direction."""
    return SWAPPED.get(name, name)


# ---------------------------------------------------------------- what consumers say to each other


def _consumers(data: bytes, schema: Any, newest: Any = None) -> SimpleNamespace | None:
    """A structure of the consumers' protocol; None if the bytes are something else, which is the members' affair."""
    try:
        return Reader(data[len(VERSION_0) :]).read(schema, newest)
    except ProtocolError:
        return None


def _read_subscription(protocol_type: str, data: bytes) -> Subscription:
    schema = SubscriptionV0 if data.startswith(VERSION_0) else SubscriptionV1
    found = _consumers(data, schema, SubscriptionV1) if protocol_type == CONSUMER else None
    topics = tuple(dict.fromkeys(found.topics)) if found else ()
    owned = tuple(by_partition(found.owned_partitions, "topic", "partitions")) if found else ()
    return ExternalSubscription(topics, owned, protocol_type=protocol_type, data=data)


def write_subscription(subscription: Subscription) -> bytes:
    """A real member's own bytes, or those that a simulated one would have sent."""
    if isinstance(subscription, ExternalSubscription):
        return subscription.data
    owned = by_topic(dict.fromkeys(subscription.owned_partitions), "topic", "partitions")
    return VERSION_1 + encode(SubscriptionV1, {"topics": subscription.topics, "owned_partitions": owned})


def _read_assignment(member_id: str, data: bytes) -> MemberAssignment:
    found = _consumers(data, ConsumerProtocolAssignment)
    partitions = sorted(by_partition(found.assigned_partitions, "topic", "partitions")) if found else ()
    return MemberAssignment(member_id, tuple(partitions), data)


def write_assignment(partitions: tuple[TopicPartition, ...], data: bytes | None) -> bytes:
    """A real leader's own bytes, or those that a simulated one would have sent."""
    if data is not None:
        return data
    assigned = by_topic(dict.fromkeys(partitions), "topic", "partitions")
    return VERSION_0 + encode(ConsumerProtocolAssignment, {"assigned_partitions": assigned})


# ---------------------------------------------------------------- membership


class FindCoordinator(Call[messages.FindCoordinatorResponse]):
    """The addresses of the coordinators of groups, or of transactional ids."""

    key = 10
    versions = (0, 6)
    newest_of_2_3 = 1

    def ask(self) -> Sequence[Request | messages.FindCoordinatorResponse]:
        self.keys = self.body.coordinator_keys if self.version >= 4 else [self.body.key]
        match self.body.key_type:
            case 0:
                names = (any_group_name(key) for key in self.keys)
                return [messages.FindCoordinatorRequest(*BLANK, name, GROUP) for name in names]
            case 1:
                return [messages.FindCoordinatorRequest(*BLANK, key, TRANSACTION) for key in self.keys]
            case _:
                return [messages.FindCoordinatorResponse(*BLANK, Error.INVALID_REQUEST) for _ in self.keys]

    def answer(self, responses: Sequence[messages.FindCoordinatorResponse]) -> Fields:
        found = [{"key": key, **self._coordinator(each)} for key, each in zip(self.keys, responses, strict=True)]
        return {"coordinators": found} if self.version >= 4 else found[0]

    def _coordinator(self, response: messages.FindCoordinatorResponse) -> Fields:
        if response.hint in self.context.brokers.ports:
            return self.context.address(response.hint)
        error = Error.COORDINATOR_NOT_AVAILABLE if response.error is Error.NONE else response.error
        return {"error_code": error, "error_message": error.value, "node_id": NO_BROKER, "port": -1}


class JoinGroup(Call[messages.JoinGroupResponse]):
    """The first phase of a rebalance. A new member is named after its connection.

    From version 4 on it is told that name first, and joins again with it. If it then loses a reply and its connection,
    it is still one member and not two (KIP-394).
    """

    key = 11
    versions = (0, 9)
    newest_of_2_3 = 5

    def ask(self) -> Sequence[Request | messages.JoinGroupResponse]:
        return [self._join(self.body.member_id)]

    @property
    def needs_member_id(self) -> bool:
        """Whether this is the request after which a new member joins again."""
        body = self.body
        return self.version >= 4 and not (
            body.member_id or body.group_instance_id or self.context.kafka_version == "2.3"
        )

    def follow_up(self, responses: Sequence[messages.JoinGroupResponse]) -> Sequence[Request]:
        """The coordinator does not know the id that a new member was promised, and admits it as one without an id."""
        promised = self.context.memory.promised
        member = (self.body.group_id, self.body.member_id)
        error = responses[0].error
        if member not in promised or error not in (Error.NONE, Error.UNKNOWN_MEMBER_ID):
            return ()
        if error is Error.UNKNOWN_MEMBER_ID and self.named != UNKNOWN_MEMBER:
            return [self._join(UNKNOWN_MEMBER)]
        del promised[member]
        return ()

    def _join(self, member_id: str) -> Request:
        body = self.body
        self.named = member_id
        protocols = tuple(
            GroupProtocol(assignor_name(each.name), _read_subscription(body.protocol_type, each.metadata))
            for each in body.protocols[:MOST_PROTOCOLS]
            if each.name and body.protocol_type
        )
        session = microseconds(body.session_timeout)
        rebalance = microseconds(body.rebalance_timeout) or session
        self.longest_wait = max(rebalance, LONGEST_REBALANCE)
        member = group_name(body.group_id), member_id, body.group_instance_id or ""
        return messages.JoinGroupRequest(*BLANK, *member, session, rebalance, protocols, self.needs_member_id)

    def answer(self, responses: Sequence[messages.JoinGroupResponse]) -> Fields:
        (response,) = responses
        if response.error is Error.NONE:
            self.session_timeout = microseconds(self.body.session_timeout)
        member_id = response.member_id or self.body.member_id
        if response.error is Error.MEMBER_ID_REQUIRED:
            member_id = self.context.client_id
            self.context.memory.promise(self.body.group_id, member_id)
        members = [
            {
                "member_id": member.member_id,
                "group_instance_id": member.instance_id or None,
                "metadata": write_subscription(member.subscription),
            }
            for member in response.members
        ]
        return {
            "error_code": response.error,
            "generation_id": response.generation,
            "protocol_type": self.body.protocol_type if response.error is Error.NONE else None,
            "protocol_name": assignor_name(response.protocol) or (None if self.version >= 7 else ""),
            "skip_assignment": response.skip_assignment,
            "leader": response.leader,
            "member_id": member_id,
            "members": members,
        }


class SyncGroup(Call[messages.SyncGroupResponse]):
    """The second phase of a rebalance."""

    key = 14
    versions = (0, 5)
    newest_of_2_3 = 3
    longest_wait = LONGEST_REBALANCE

    def ask(self) -> Sequence[Request | messages.SyncGroupResponse]:
        if self.version >= 5 and None in (self.body.protocol_type, self.body.protocol_name):
            return [messages.SyncGroupResponse(*BLANK, Error.INCONSISTENT_GROUP_PROTOCOL)]  # KIP-559
        body = self.body
        member = body.member_id, body.group_instance_id or ""
        assignments = tuple(_read_assignment(entry.member_id, entry.assignment) for entry in body.assignments)
        return [messages.SyncGroupRequest(*BLANK, group_name(body.group_id), body.generation_id, *member, assignments)]

    def answer(self, responses: Sequence[messages.SyncGroupResponse]) -> Fields:
        (response,) = responses
        if response.error is Error.COORDINATOR_LOAD_IN_PROGRESS:
            # Kafka never sends this error here either: it tells the member to join again.
            return {"error_code": Error.REBALANCE_IN_PROGRESS}
        if response.error is not Error.NONE:
            return {"error_code": response.error}
        protocol = {"protocol_type": self.body.protocol_type, "protocol_name": assignor_name(response.protocol)}
        if self.body.protocol_name not in (None, protocol["protocol_name"]):
            return {"error_code": Error.INCONSISTENT_GROUP_PROTOCOL}
        data = response.data if isinstance(response, messages.ExternalSyncGroupResponse) else None
        return {**protocol, "assignment": write_assignment(response.partitions, data)}


class Heartbeat(Call[Response]):
    """A member's sign of life."""

    key = 12
    versions = (0, 4)
    newest_of_2_3 = 1

    def ask(self) -> Sequence[Request]:
        body = self.body
        member = body.member_id, body.group_instance_id or ""
        return [messages.HeartbeatRequest(*BLANK, group_name(body.group_id), body.generation_id, *member)]

    def answer(self, responses: Sequence[Response]) -> Fields:
        if responses[0].error is Error.COORDINATOR_LOAD_IN_PROGRESS:
            # No session runs meanwhile. Kafka never sends this error here, and some clients take it for fatal.
            return {}
        return {"error_code": responses[0].error}


class LeaveGroup(Call[Response]):
    """Members leave, or an administrator removes them, so that the others need not wait for their sessions to end."""

    key = 13
    versions = (0, 5)
    newest_of_2_3 = 1

    def ask(self) -> Sequence[Request]:
        body = self.body
        group = group_name(self.body.group_id)
        if self.version < 3:
            return [messages.LeaveGroupRequest(*BLANK, group, body.member_id, "")]
        return [
            messages.LeaveGroupRequest(*BLANK, group, it.member_id, it.group_instance_id or "") for it in body.members
        ]

    def answer(self, responses: Sequence[Response]) -> Fields:
        for each in responses:
            if self.version < 3 or each.error not in MEMBER_ERRORS:
                return {"error_code": each.error}
        results = zip(self.body.members, responses, strict=True)
        return {"members": [{**vars(member), "error_code": response.error} for member, response in results]}


# ---------------------------------------------------------------- offsets


def offsets_of(body: SimpleNamespace) -> tuple[ExternalOffset, ...]:
    """The offsets in a request to commit, except those with too much metadata."""
    return tuple(
        ExternalOffset(
            partition, each.committed_offset, each.committed_leader_epoch, metadata=each.committed_metadata or ""
        )
        for partition, each in by_partition(body.topics, *USUAL).items()
        if len(each.committed_metadata or "") <= LONGEST_METADATA
    )


def commit_reply(body: SimpleNamespace, error: Error, unknown: Sequence[TopicPartition] = ()) -> Fields:
    """The reply to a request to commit. `error` applies to all that `offsets_of` has passed on."""
    errors = dict.fromkeys(by_partition(body.topics, *USUAL), Error.OFFSET_METADATA_TOO_LARGE)
    errors |= {each.partition: error for each in offsets_of(body)}
    errors |= dict.fromkeys(unknown, Error.UNKNOWN_TOPIC_OR_PARTITION)
    return {"topics": by_topic({partition: {"error_code": each} for partition, each in errors.items()}, *USUAL)}


class OffsetCommit(Call[messages.OffsetCommitResponse]):
    """Where a group is to continue."""

    key = 8
    versions = (2, 9)
    newest_of_2_3 = 3

    def ask(self) -> Sequence[Request]:
        body = self.body
        group = any_group_name(body.group_id)
        generation = body.generation_id_or_member_epoch
        member = body.member_id, body.group_instance_id or ""
        request = messages.OffsetCommitRequest(
            *BLANK,
            group,
            generation,
            *member,
            offsets_of(body),
            reports_missing=True,
            is_before_version_9=self.version < 9,
        )
        return [request]

    def answer(self, responses: Sequence[messages.OffsetCommitResponse]) -> Fields:
        (response,) = responses
        error = BEFORE_VERSION_9.get(response.error, response.error) if self.version < 9 else response.error
        return commit_reply(self.body, error, [result.partition for result in response.partitions])


class OffsetFetch(Call[messages.OffsetFetchResponse]):
    """What groups have committed for some partitions, or for all.

    With `require_stable` a partition is refused while a transaction may still change its offset, so that its next
    owner does not process the same records again (KIP-447). The broker then refuses the whole message, and the gateway
    asks for each partition alone.
    """

    key = 9
    versions = (1, 9)
    newest_of_2_3 = 3

    def ask(self) -> Sequence[Request]:
        parts = self.body.groups if self.version >= 8 else [self.body]
        self.groups = {group.group_id: group.topics for group in parts}
        self.members = {group.group_id: self.member(group) for group in parts}
        self.errors = dict.fromkeys(self.groups, Error.NONE)
        self.found: dict[str, dict[TopicPartition, Fields]] = {group: {} for group in self.groups}
        self.asked = [
            (group, tuple(by_partition(topics or (), "name", "partition_indexes")), self.body.require_stable)
            for group, topics in self.groups.items()
        ]
        return self._requests()

    def member(self, part: SimpleNamespace) -> tuple[str, int]:
        """The id and the epoch with which a member of the consumer protocol asks (KIP-848)."""
        if self.version < 9 or part.member_epoch < 0:
            return UNKNOWN_MEMBER, NO_GENERATION
        return part.member_id or UNKNOWN_MEMBER, part.member_epoch

    def _requests(self) -> list[Request]:
        return [
            messages.OffsetFetchRequest(*BLANK, any_group_name(group), partitions, stable, *self.members[group])
            for group, partitions, stable in self.asked
        ]

    def follow_up(self, responses: Sequence[messages.OffsetFetchResponse]) -> Sequence[Request]:
        asked = self.asked
        self.asked = []
        for (group, partitions, is_stable), response in zip(asked, responses, strict=True):
            is_unstable = response.error is Error.UNSTABLE_OFFSET_COMMIT
            if is_unstable and not partitions:
                self.asked.append((group, (), False))  # To learn which partitions the group has.
            elif is_unstable and len(partitions) > 1:
                self.asked += [(group, (partition,), True) for partition in partitions]
            elif self.body.require_stable and not is_stable and response.error is Error.NONE:
                self.asked += [(group, (offset.partition,), True) for offset in response.offsets]
            else:
                self._take(group, partitions, response)
        return self._requests()

    def _take(self, group: str, partitions: tuple[TopicPartition, ...], response: messages.OffsetFetchResponse) -> None:
        if response.error not in (Error.NONE, Error.UNSTABLE_OFFSET_COMMIT):
            self.errors[group] = response.error
        nothing = {"committed_offset": -1, "metadata": "", "error_code": response.error}
        self.found[group] |= dict.fromkeys(partitions, nothing)
        if self.groups[group] is None or any(each.partition_indexes for each in self.groups[group]):
            self.found[group] |= {offset.partition: _committed(offset) for offset in response.offsets}

    def answer(self, responses: Sequence[messages.OffsetFetchResponse]) -> Fields:
        groups = [
            {"group_id": group, "error_code": self.errors[group], "topics": by_topic(found, *USUAL)}
            for group, found in self.found.items()
        ]
        return {"groups": groups} if self.version >= 8 else groups[0]


def _committed(offset: CommittedOffset) -> Fields:
    metadata = offset.metadata if isinstance(offset, ExternalOffset) else ""
    return {"committed_offset": offset.offset, "committed_leader_epoch": offset.leader_epoch, "metadata": metadata}


CALLS = JoinGroup, SyncGroup, Heartbeat, LeaveGroup, OffsetCommit, OffsetFetch
