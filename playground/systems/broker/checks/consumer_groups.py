"""The invariants of the coordinator's side of the consumer protocol (KIP-848).

Each record of a group must follow from the one before, and each answer to a heartbeat from a committed record.
"""

from collections.abc import Iterator

from algorithms.broker.discovery import GROUP
from algorithms.broker.errors import Error
from algorithms.broker.messages import (
    ConsumerGroupHeartbeatRequest,
    ConsumerGroupHeartbeatResponse,
    JoinGroupRequest,
    Response,
)
from algorithms.broker.messages.consumer_group import (
    AWAY,
    JOINING,
    AssignedPartition,
    ConsumerGroup,
    ConsumerMember,
    partitions_of,
)
from algorithms.broker.replica import Replica
from algorithms.broker.state import State
from algorithms.broker.topics import TopicPartition, write_partition
from nodes.observation import Turn
from playground.systems.broker.checks.coordinator_logs import committed_when_sent, last_record, replica_for


def wrong_record(last: object, now: ConsumerGroup, request: object) -> str:
    """What is wrong with the record that follows `last` because of `request`, as words after the coordinator's name."""
    found = [*_two_owners(now), *_wrong_target(now)]
    if isinstance(last, ConsumerGroup):
        found += _wrong_step(last, now, request)
    return next(iter(found), "")


def _two_owners(group: ConsumerGroup) -> Iterator[str]:
    owners: dict[TopicPartition, ConsumerMember] = {}
    for member in group.members:
        for assignment in (*member.assigned, *member.revoking):
            if (other := owners.setdefault(assignment.partition, member)) is not member:
                where = write_partition(assignment.partition)
                yield f"lets both {other.client} and {member.client} own {where} in group {group.group}"


def _wrong_target(group: ConsumerGroup) -> Iterator[str]:
    """An up-to-date target gives each partition of the subscribed topics to one subscriber."""
    if group.assignment_epoch != group.epoch:
        return
    targets = [
        assignment
        for member in group.members
        for assignment in member.target
        if assignment.partition.topic in member.topics
    ]
    wanted = [
        AssignedPartition(TopicPartition(entry.topic, number), entry.topic_id)
        for entry in group.topics
        for number in range(entry.partitions)
    ]
    if sorted(targets) != wanted:
        yield f"computes a target for group {group.group} that does not give each partition to one subscriber"


def _wrong_step(last: ConsumerGroup, now: ConsumerGroup, request: object) -> Iterator[str]:
    if now.epoch < last.epoch or not last.assignment_epoch <= now.assignment_epoch <= now.epoch:
        yield f"moves the epochs of group {now.group} out of their order"
    if now.epoch == last.epoch and _subscriptions(now) != _subscriptions(last):
        yield f"changes the members of group {now.group} or their topics without raising its epoch"
    before = {member.member_id: member for member in last.members}
    for member in now.members:
        earlier = before.get(member.member_id, member)
        if member.epoch != AWAY and not earlier.epoch <= member.epoch <= now.assignment_epoch:
            yield f"moves {member.client} from member epoch {earlier.epoch} to {member.epoch} in group {now.group}"
        for assignment in earlier.held:
            if assignment not in member.held and not _gives_up(request, member, assignment):
                where = write_partition(assignment.partition)
                yield f"frees {where} in group {now.group} before {member.client} has given it up"
        if member.revoking and member.epoch == now.assignment_epoch:
            where = write_partition(member.revoking[0].partition)
            yield f"moves {member.client} to epoch {member.epoch} before it has given up {where}"


def _subscriptions(group: ConsumerGroup) -> list[tuple[str, tuple[str, ...]]]:
    return [(member.instance_id or member.member_id, member.topics) for member in group.members]


def _gives_up(request: object, member: ConsumerMember, partition: AssignedPartition) -> bool:
    if isinstance(request, JoinGroupRequest):
        is_its_own = member.written_by == (request.client_id, request.correlation_id)
        return is_its_own and partition.partition not in request.protocols[0].subscription.owned_partitions
    if not isinstance(request, ConsumerGroupHeartbeatRequest) or request.member_id != member.member_id:
        return False
    return request.member_epoch == AWAY or (request.owned is not None and partition.key not in request.owned)


def answers_heartbeat(
    turn: Turn, state: State, request: ConsumerGroupHeartbeatRequest, response: ConsumerGroupHeartbeatResponse
) -> str | None:
    """A member that joins has nothing to be fenced from. One that stays must find the same at the next coordinator."""
    where = f"group {request.group}"
    replica = replica_for(state, GROUP, request.group)
    if response.error is Error.FENCED_MEMBER_EPOCH and request.member_epoch == JOINING:
        return f"to join {where} again with epoch 0, although it has just done so"
    if response.error is not Error.NONE or request.member_epoch < JOINING or replica is None:
        return None
    if request.is_full and response.assignment is None and response.member_epoch != AWAY:
        return f"nothing of its partitions in {where}, although it has asked for everything"
    partitions = None if response.assignment is None else partitions_of(response.assignment)
    if is_committed(turn, replica, response, request.group, response.member_id, response.member_epoch, partitions):
        return None
    return f"its partitions in member epoch {response.member_epoch} of {where}, but no committed record has them"


def is_committed(
    turn: Turn, replica: Replica, response: Response, group: str, member_id: str, epoch: int,
    partitions: tuple[TopicPartition, ...] | None = None,
) -> bool:  # fmt: skip
    """Whether a record that was committed when the response left has the member in this epoch, with these partitions.

    It need not be the last one: several records can be committed at once, each with an answer that waits for it.
    """
    offset = committed_when_sent(turn, replica, response)
    while offset > 0:
        stored, end = last_record(replica, f"group {group}", offset)
        for member in stored.members if isinstance(stored, ConsumerGroup) else ():
            if (member.member_id, member.epoch) == (member_id, epoch) and partitions in (
                None,
                partitions_of(member.assigned),
            ):
                return True
        offset = end - 1
    return False
