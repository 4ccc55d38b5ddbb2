"""Reads from a broker service's metadata what has become of an administrative request."""

from algorithms.broker.commands import AlterTopic, CreateTopic, DeleteTopic, ElectLeader
from algorithms.broker.metadata import PartitionRecord
from algorithms.broker.topics import TopicConfig, write_partition
from algorithms.machine import Record
from playground.health import ChangeStage, ChangeStatus
from playground.model import names_in
from playground.systems.broker.language.verbs import Reassign
from playground.systems.broker.state.partitions import PartitionState


def status_of(state: PartitionState, request: Record) -> ChangeStatus | None:
    """Return how far a resolved request has come; None if the metadata do not show that."""
    image = state.image
    match request:
        case CreateTopic(topic):
            return _done_if(topic in image.topics)
        case DeleteTopic(topic):
            return _done_if(topic not in image.topics)
        case AlterTopic(topic, config, count) if config == TopicConfig():
            return _done_if(sum(key.topic == topic for key in image.partitions) >= count)
        case ElectLeader(partition, unclean) if record := image.partitions.get(partition):
            return _done_if(bool(record.leader) if unclean else record.leader == record.replicas[0])
        case Reassign(partition, replicas) if record := image.partitions.get(partition):
            return _reassignment_status(state, record, names_in(replicas))
    return None


def _reassignment_status(state: PartitionState, record: PartitionRecord, wanted: tuple[str, ...]) -> ChangeStatus:
    """Return the status of a move to the `wanted` replicas, or of a cancellation if there are none (KIP-455)."""
    is_moving = bool(record.adding or record.removing)
    if not wanted:
        return _done_if(not is_moving)
    if set(wanted) != set(record.replicas) - set(record.removing):
        return ChangeStatus(ChangeStage.ABSENT)
    if not is_moving:
        return ChangeStatus(ChangeStage.DONE)

    subject = f"the reassignment of {write_partition(record.partition)}"
    lagging = [name for name in record.adding if name not in record.in_sync_replicas]
    if gone := [name for name in lagging if name in state.gone]:
        return ChangeStatus(ChangeStage.BLOCKED, f"{subject} is waiting for {state.servers.awaited(gone)}")
    if lagging and not record.leader:
        return ChangeStatus(ChangeStage.BLOCKED, f"{subject} is waiting for the partition to have a leader")
    for name in lagging:
        if not state.servers.talk(record.leader, name):
            return ChangeStatus(ChangeStage.BLOCKED, f"{subject} is blocked: {state.servers.gap(name, record.leader)}")
    return ChangeStatus(ChangeStage.MOVING)


def _done_if(has_happened: bool) -> ChangeStatus:
    return ChangeStatus(ChangeStage.DONE if has_happened else ChangeStage.ABSENT)
