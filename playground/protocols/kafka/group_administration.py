"""The APIs with which administrators list, describe and delete groups."""

from collections.abc import Sequence

from algorithms.broker import messages
from algorithms.broker.errors import Error
from algorithms.broker.messages import (
    ConsumerGroupDescription,
    DescribeGroupsResponse,
    GroupDeletionResponse,
    Request,
    Response,
)
from algorithms.broker.messages.external import DescribedMember
from playground.protocols.kafka.call import BLANK, USUAL, Call, by_partition, by_topic
from playground.protocols.kafka.codec import Fields
from playground.protocols.kafka.groups import (
    NAMELESS_GROUP,
    SPACE,
    any_group_name,
    assignor_name,
    group_name,
    write_assignment,
    write_subscription,
)


class DescribeGroups(Call[DescribeGroupsResponse]):
    """The states and members of groups. A member's host is its node."""

    key = 15
    versions = (0, 6)
    newest_of_2_3 = 4

    def ask(self) -> Sequence[Request]:
        self.groups = tuple(dict.fromkeys(self.body.groups))
        return [messages.DescribeGroupsRequest(*BLANK, any_group_name(group)) for group in self.groups]

    def answer(self, responses: Sequence[DescribeGroupsResponse]) -> Fields:
        return {"groups": [self._group(name, each) for name, each in zip(self.groups, responses, strict=True)]}

    def _group(self, name: str, found: DescribeGroupsResponse) -> Fields:
        if isinstance(found, ConsumerGroupDescription):  # This request knows only classic groups.
            found = DescribeGroupsResponse(*BLANK, state="Dead")
        error = Error.GROUP_ID_NOT_FOUND if found.state == "Dead" and self.version >= 6 else found.error
        return {
            "error_code": error,
            "error_message": error.value or None,
            "group_id": name,
            "group_state": found.state,
            "protocol_type": found.protocol_type,
            "protocol_data": assignor_name(found.protocol),
            "members": [_described(member) for member in found.members],
            **self.context.authorized("group", self.body.include_authorized_operations and error is Error.NONE),
        }


def _described(member: DescribedMember) -> Fields:
    connection = member.member_id.removeprefix(f"{member.instance_id}-") if member.instance_id else member.member_id
    subscription = member.subscription
    return {
        "member_id": member.member_id,
        "group_instance_id": member.instance_id or None,
        "client_id": connection.rpartition("-")[0] or member.client,
        "client_host": f"/{member.client}",
        "member_metadata": write_subscription(subscription) if subscription else b"",
        "member_assignment": write_assignment(member.partitions, member.data) if subscription else b"",
    }


class ListGroups(Call[Response]):
    """The groups that one broker coordinates. From version 4 on, a second round finds their states and types."""

    key = 16
    versions = (0, 5)
    newest_of_2_3 = 2

    def ask(self) -> Sequence[Request]:
        return [messages.ListGroupsRequest(*BLANK)]

    def follow_up(self, responses: Sequence[Response]) -> Sequence[Request]:
        if not isinstance(responses[0], messages.ListGroupsResponse):
            return ()
        self.groups = responses[0].groups
        return [messages.DescribeGroupsRequest(*BLANK, name) for name, _ in self.groups if self.version >= 4]

    def answer(self, responses: Sequence[Response]) -> Fields:
        described = [
            (response.state, _type_of(response))
            for response in responses
            if isinstance(response, DescribeGroupsResponse)
        ]
        groups = [
            {"group_id": self._id_of(name), "protocol_type": kind, "group_state": state, "group_type": type_}
            for (name, kind), (state, type_) in zip(
                self.groups, described or [("", "")] * len(self.groups), strict=True
            )
            if _passes(state, self.body.states_filter) and _passes(type_, self.body.types_filter)
        ]
        return {"groups": groups}

    def _id_of(self, name: str) -> str:
        return "" if name == NAMELESS_GROUP else name.replace(SPACE, " ")


def _type_of(group: DescribeGroupsResponse) -> str:
    return "consumer" if isinstance(group, ConsumerGroupDescription) else "classic"


def _passes(word: str, wanted: Sequence[str]) -> bool:
    return not wanted or word.lower() in (each.strip().lower() for each in wanted)


class DeleteGroups(Call[GroupDeletionResponse]):
    """The end of groups without members, and of their offsets."""

    key = 42
    versions = (0, 2)
    is_repeatable = False

    def ask(self) -> Sequence[Request]:
        self.groups = tuple(dict.fromkeys(self.body.groups_names))
        return [messages.DeleteGroupsRequest(*BLANK, any_group_name(group)) for group in self.groups]

    def answer(self, responses: Sequence[GroupDeletionResponse]) -> Fields:
        results = zip(self.groups, responses, strict=True)
        return {"results": [{"group_id": name, "error_code": response.error} for name, response in results]}


class OffsetDelete(Call[GroupDeletionResponse]):
    """The end of a group's offsets for partitions that it no longer reads."""

    key = 47
    versions = (0, 0)
    is_repeatable = False

    def ask(self) -> Sequence[Request]:
        self.partitions = tuple(by_partition(self.body.topics, *USUAL))
        return [messages.OffsetDeleteRequest(*BLANK, group_name(self.body.group_id), self.partitions)]

    def answer(self, responses: Sequence[GroupDeletionResponse]) -> Fields:
        (response,) = responses
        if response.error is not Error.NONE:
            return {"error_code": response.error}
        errors = dict.fromkeys(self.partitions, Error.NONE) | {
            result.partition: result.error for result in response.partitions
        }
        return {"topics": by_topic({partition: {"error_code": error} for partition, error in errors.items()}, *USUAL)}


CALLS = DescribeGroups, ListGroups, DeleteGroups, OffsetDelete
