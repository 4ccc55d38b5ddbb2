"""The APIs of Kafka 4's consumer protocol (KIP-848). Its members name partitions by the ids of their topics."""

from collections.abc import Sequence
from types import SimpleNamespace

from algorithms.broker import messages
from algorithms.broker.errors import Error
from algorithms.broker.messages import ConsumerGroupDescription, ConsumerGroupHeartbeatResponse, Request
from algorithms.broker.messages.consumer_group import JOINING, Assignment, ConsumerMember, Owned
from algorithms.broker.topics import NO_TOPIC_ID
from algorithms.units import MS
from playground.io import brief
from playground.protocols.kafka.call import BLANK, Call, microseconds, topic_id_of, uuid_of
from playground.protocols.kafka.codec import Fields
from playground.protocols.kafka.groups import group_name

UNCHANGED = -1
"""In place of a rebalance timeout."""
LAST_TOPIC_ID = 1 << 31
CLASSIC_MEMBER = 0
CONSUMER_MEMBER = 1


class ConsumerGroupHeartbeat(Call[ConsumerGroupHeartbeatResponse]):
    """A member joins, stays or leaves, and learns its partitions.

    From version 1 on it makes up its own member id (KIP-1082). Before, a new one is named after its connection.
    """

    key = 68
    versions = (0, 1)

    def ask(self) -> Sequence[Request | ConsumerGroupHeartbeatResponse]:
        body = self.body
        if body.subscribed_topic_regex:
            self.refusal = "subscribing by pattern is not served with group.protocol=consumer; name the topics"
            self.gap = "a subscription by pattern with group.protocol=consumer", "name the topics"
        if wrong := self.refusal or _empty_field(body):
            return [ConsumerGroupHeartbeatResponse(*BLANK, Error.INVALID_REQUEST, wrong)]
        is_joining = body.member_epoch == JOINING
        topics = body.subscribed_topic_names
        if topics is None and is_joining and body.subscribed_topic_regex is not None:
            topics = ()
        request = messages.ConsumerGroupHeartbeatRequest(
            *BLANK,
            group_name(body.group_id),
            body.member_id or (self.context.client_id if is_joining and self.version == 0 else ""),
            body.member_epoch,
            body.instance_id or "",
            rebalance_timeout=None if body.rebalance_timeout == UNCHANGED else microseconds(body.rebalance_timeout),
            topics=None if topics is None else tuple(topics),
            owned=None if body.topic_partitions is None else _owned(body.topic_partitions),
            assignor=body.server_assignor,
            rack=body.rack_id,
            is_external=True,
        )
        return [request]

    def answer(self, responses: Sequence[ConsumerGroupHeartbeatResponse]) -> Fields:
        (response,) = responses
        if response.error is not Error.NONE:
            return {"error_code": response.error, "error_message": response.message or response.error.value}
        return {
            "member_id": response.member_id,
            "member_epoch": response.member_epoch,
            "heartbeat_interval": -(-response.heartbeat_interval // MS),
            "assignment": None if response.assignment is None else _written(response.assignment),
        }


def _empty_field(body: SimpleNamespace) -> str:
    """Kafka tells an empty text from one that is left out."""
    names = {"group id": body.group_id, "instance id": body.instance_id, "rack": body.rack_id}
    return next((f"the {name} is empty" for name, text in names.items() if text is not None and not text.strip()), "")


def _owned(topics: list[SimpleNamespace]) -> Owned:
    """An id that the client has invented becomes one that no topic has."""
    ids = ((topic_id_of(topic.topic_id), topic.partitions) for topic in topics)
    return tuple((it if 0 < it < LAST_TOPIC_ID else NO_TOPIC_ID, number) for it, numbers in ids for number in numbers)


def _written(assignment: Assignment) -> Fields:
    numbers: dict[tuple[int, str], list[int]] = {}
    for each in assignment:
        numbers.setdefault((each.topic_id, each.partition.topic), []).append(each.partition.partition)
    topics = [{"topic_id": uuid_of(it), "topic_name": name, "partitions": of} for (it, name), of in numbers.items()]
    return {"topic_partitions": topics}


class ConsumerGroupDescribe(Call[messages.DescribeGroupsResponse]):
    """The epochs of groups, and each member's current and target assignment. A client that hears GROUP_ID_NOT_FOUND
    asks again with DescribeGroups, in case the group is a classic one."""

    key = 69
    versions = (0, 1)

    def ask(self) -> Sequence[Request | messages.DescribeGroupsResponse]:
        self.groups = tuple(dict.fromkeys(self.body.group_ids))
        invalid = messages.DescribeGroupsResponse(*BLANK, Error.INVALID_GROUP_ID)
        return [
            messages.DescribeGroupsRequest(*BLANK, group_name(group)) if group else invalid for group in self.groups
        ]

    def answer(self, responses: Sequence[messages.DescribeGroupsResponse]) -> Fields:
        results = zip(self.groups, responses, strict=True)
        return {"groups": [{"group_id": name, **self._group(name, response)} for name, response in results]}

    def _group(self, name: str, response: messages.DescribeGroupsResponse) -> Fields:
        if response.error is not Error.NONE:
            return {"error_code": response.error, "error_message": response.error.value}
        if not isinstance(response, ConsumerGroupDescription):
            # Kafka's Java client keeps this sentence for its user if DescribeGroups finds nothing either.
            why = "does not exist" if response.state == "Dead" else "uses the classic protocol"
            return {"error_code": Error.GROUP_ID_NOT_FOUND, "error_message": f"the group {brief(name)} {why}"}
        return {
            "group_state": response.state,
            "group_epoch": response.found.epoch,
            "assignment_epoch": response.found.assignment_epoch,
            "assignor_name": response.found.assignor,
            "members": [_described(member) for member in response.found.members],
            **self.context.authorized("group", self.body.include_authorized_operations),
        }


def _described(member: ConsumerMember) -> Fields:
    return {
        "member_id": member.member_id,
        "instance_id": member.instance_id or None,
        "rack_id": member.rack or None,
        "member_epoch": member.epoch,
        "client_id": member.client_id.rpartition("-")[0] if member.is_external else member.client,
        "client_host": f"/{member.client}",
        "subscribed_topic_names": member.topics,
        "assignment": _written(member.assigned),
        "target_assignment": _written(member.target),
        "member_type": CLASSIC_MEMBER if member.protocols else CONSUMER_MEMBER,
    }
