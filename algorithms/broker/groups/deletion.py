"""An administrator deletes a group (KIP-229), or some of its offsets (KIP-496).

Nothing is deleted that a member may still use, and the answer leaves when the deletion is committed.
"""

from __future__ import annotations

from algorithms.broker import rules
from algorithms.broker.errors import Error
from algorithms.broker.groups.group import EMPTY, Group, GroupDeleted
from algorithms.broker.groups.offsets import drop
from algorithms.broker.messages import DeleteGroupsRequest, GroupDeletionResponse, OffsetDeleteRequest
from algorithms.broker.messages.external import CONSUMER
from algorithms.broker.messages.group import PartitionError
from algorithms.broker.records import KeyValue, RecordBatch
from algorithms.broker.replica import GroupWritten, Replica
from algorithms.broker.replication.leader import append_as_leader
from algorithms.broker.state import State
from algorithms.machine import Record


class DeletionWritten(Record, frozen=True):
    """A deletion is being written. `source` gets the `response` when it is committed."""

    source: str
    response: GroupDeletionResponse


def delete_group(state: State, replica: Replica, group: Group, source: str, request: DeleteGroupsRequest) -> None:
    """Delete a group that has no members, with all its offsets."""
    error = _why_not(state, replica, group, is_in_use=group.state != EMPTY)
    response = GroupDeletionResponse(request.client_id, request.correlation_id, error)
    if error is not Error.NONE:
        state.send(source, response)
        return
    state.explain(rules.DELETE_GROUP, group=group.name)
    group.deleted_in = group.generation
    group.consumer = None
    pending = (partition for offsets in group.pending.values() for partition in offsets)
    tombstones = drop(state, group, tuple(dict.fromkeys((*group.offsets, *pending))))
    last = KeyValue(f"group {group.name}", GroupDeleted(group.name, group.generation, "", "", ()), state.clock)
    then = GroupWritten(group.name, DeletionWritten(source, response))
    append_as_leader(state, replica, RecordBatch((*tombstones, last)), then, state.commit_deadline)


def delete_offsets(state: State, replica: Replica, group: Group, source: str, request: OffsetDeleteRequest) -> None:
    """Delete the offsets for topics that no member subscribes to. Only consumers say what they subscribe to."""
    header = request.client_id, request.correlation_id
    error = _why_not(state, replica, group, is_in_use=group.state != EMPTY and group.protocol_type != CONSUMER)
    if error is not Error.NONE:
        state.send(source, GroupDeletionResponse(*header, error))
        return
    protocols = (protocol for member in group.members.values() for protocol in member.protocols)
    subscribed = dict.fromkeys(topic for protocol in protocols for topic in protocol.subscription.topics)
    refused = {
        partition: Error.GROUP_SUBSCRIBED_TO_TOPIC for partition in request.partitions if partition.topic in subscribed
    }
    refused |= {it: Error.UNKNOWN_TOPIC_OR_PARTITION for it in request.partitions if it not in state.image.partitions}
    response = GroupDeletionResponse(
        *header, partitions=tuple(PartitionError(*rejection) for rejection in refused.items())
    )
    tombstones = drop(state, group, tuple(partition for partition in request.partitions if partition not in refused))
    if not tombstones:
        state.send(source, response)
        return
    state.explain(rules.DELETE_OFFSETS, count=len(tombstones), group=group.name)
    then = GroupWritten(group.name, DeletionWritten(source, response))
    append_as_leader(state, replica, RecordBatch(tombstones), then, state.commit_deadline)


def _why_not(state: State, replica: Replica, group: Group, is_in_use: bool) -> Error:
    if not group.exists:
        return Error.GROUP_ID_NOT_FOUND
    if is_in_use:
        return Error.NON_EMPTY_GROUP
    return Error.NONE if state.enough_in_sync(replica) else Error.COORDINATOR_NOT_AVAILABLE


def deletion_written(state: State, what: DeletionWritten, error: Error) -> None:
    """The deletion is committed, or `error` says why that is unknown."""
    response = what.response
    if error is not Error.NONE:
        response = GroupDeletionResponse(response.client_id, response.correlation_id, error)
    state.send(what.source, response)
