"""Requests for single partitions, from their leaders and from administrators (KIP-455, KIP-460, KIP-497, KIP-841).

A leader names the epochs that it knows. If they are outdated, nothing changes.
"""

from __future__ import annotations

import msgspec

from algorithms.broker import rules
from algorithms.broker.controller.brokers import why_stale
from algorithms.broker.controller.draft import Draft
from algorithms.broker.controller.elections import elect, with_isr
from algorithms.broker.errors import Error
from algorithms.broker.messages import (
    AdministrationResponse,
    AlterPartitionReassignmentsRequest,
    AlterPartitionRequest,
    AlterPartitionResponse,
    ElectLeadersRequest,
)
from algorithms.broker.messages.administration import PartitionAlteration, PartitionAltered
from algorithms.broker.metadata import PartitionRecord


def alter_partition(draft: Draft, request: AlterPartitionRequest) -> AlterPartitionResponse:
    """Change the in-sync replicas of partitions, at the request of their leader."""
    header = request.client_id, request.correlation_id
    stale = why_stale(draft.image, request.broker, request.broker_epoch)
    if stale is not Error.NONE:
        refused = tuple(PartitionAltered(alteration.partition, stale) for alteration in request.partitions)
        return AlterPartitionResponse(*header, stale, partitions=refused)
    altered = tuple(
        PartitionAltered(alteration.partition, _alter(draft, request.broker, alteration))
        for alteration in request.partitions
    )
    return AlterPartitionResponse(*header, partitions=altered)


def _alter(draft: Draft, broker: str, asked: PartitionAlteration) -> Error:
    record = draft.image.partitions.get(asked.partition)
    if record is None:
        return Error.UNKNOWN_TOPIC_OR_PARTITION
    if draft.image.topic_id(asked.partition.topic) != asked.topic_id:
        return Error.UNKNOWN_TOPIC_ID
    if record.leader_epoch != asked.leader_epoch:
        return Error.FENCED_LEADER_EPOCH if asked.leader_epoch < record.leader_epoch else Error.INVALID_REQUEST
    if record.leader != broker:
        return Error.NEW_LEADER_ELECTED
    if record.partition_epoch != asked.partition_epoch:
        return Error.INVALID_UPDATE_VERSION
    if broker not in asked.in_sync_replicas or any(
        replica not in record.replicas for replica in asked.in_sync_replicas
    ):
        return Error.INVALID_REQUEST
    added = [replica for replica in asked.in_sync_replicas if replica not in record.in_sync_replicas]
    if not all(_is_eligible(draft, replica, asked.joining_epoch) for replica in added):
        # The new epoch makes the refusal final: no late copy is accepted, so the leader may stop waiting for it.
        draft.put(msgspec.structs.replace(record, partition_epoch=record.partition_epoch + 1))
        return Error.INELIGIBLE_REPLICA
    ordered = tuple(replica for replica in record.replicas if replica in asked.in_sync_replicas)
    draft.change(record, finished(draft, with_isr(draft, record, ordered)))
    return Error.NONE


def _is_eligible(draft: Draft, name: str, broker_epoch: int) -> bool:
    """Whether the broker is up, in the life in which it has caught up. A later one may have lost records (KIP-903)."""
    return draft.image.is_active(name) and broker_epoch in (-1, draft.image.brokers[name].broker_epoch)


# ---------------------------------------------------------------- reassignment


def reassign(draft: Draft, request: AlterPartitionReassignmentsRequest) -> AdministrationResponse:
    """Move the partition to other replicas (KIP-455).

    If another move is under way, the replicas that it added are removed again, but not before the new ones are in sync:
    one of them may be the only replica that is.
    """
    header = request.client_id, request.correlation_id
    record = draft.image.partitions.get(request.partition)
    if record is None:
        return AdministrationResponse(*header, Error.UNKNOWN_TOPIC_OR_PARTITION)
    if not request.replicas:
        return _cancel(draft, record, header)
    strangers = [replica for replica in request.replicas if replica not in draft.image.brokers]
    if strangers or len(dict.fromkeys(request.replicas)) < len(request.replicas):
        what = f"{strangers[0]} is not a broker" if strangers else "a broker can hold only one replica of a partition"
        return AdministrationResponse(*header, Error.INVALID_REPLICA_ASSIGNMENT, what)
    target = request.replicas
    before = record.replicas
    adding = tuple(replica for replica in target if replica not in _held(record))
    removing = tuple(replica for replica in before if replica not in target)
    moving = msgspec.structs.replace(
        record, replicas=(*target, *removing), adding=adding, removing=removing, throttle=request.throttle
    )
    draft.explain(rules.REASSIGN, partition=record.partition, old=tuple(before), replicas=tuple(target))
    draft.change(record, finished(draft, moving))
    if request.throttle:
        _throttle_all(draft, request.throttle)
    return AdministrationResponse(*header)


def _throttle_all(draft: Draft, throttle: int) -> None:
    """Give every reassignment in progress the latest rate, as kafka-reassign-partitions.sh does."""
    for record in tuple(draft.image.partitions.values()):
        if record.adding:
            draft.change(record, msgspec.structs.replace(record, throttle=throttle))


def _held(record: PartitionRecord) -> tuple[str, ...]:
    """The replicas, without those that a move is still adding."""
    return tuple(replica for replica in record.replicas if replica not in record.adding)


def _cancel(draft: Draft, record: PartitionRecord, header: tuple[str, int]) -> AdministrationResponse:
    if not record.adding and not record.removing:
        return AdministrationResponse(*header, Error.NO_REASSIGNMENT_IN_PROGRESS)
    held = _held(record)
    if not any(replica in record.in_sync_replicas for replica in held):
        what = f"no replica that would remain ({' '.join(held)}) is in sync"
        return AdministrationResponse(*header, Error.INVALID_REPLICA_ASSIGNMENT, what)
    stays = msgspec.structs.replace(record, replicas=held, adding=(), removing=(), throttle=0)
    draft.explain(rules.CANCEL_REASSIGNMENT, partition=record.partition)
    draft.change(record, _within(draft, stays))
    return AdministrationResponse(*header)


def finished(draft: Draft, record: PartitionRecord) -> PartitionRecord:
    """End the move if every replica that is to stay is in sync. Until then none is removed."""
    target = tuple(replica for replica in record.replicas if replica not in record.removing)
    if not (record.adding or record.removing) or any(replica not in record.in_sync_replicas for replica in target):
        return record
    draft.explain(rules.FINISH_REASSIGNMENT, partition=record.partition, replicas=tuple(target))
    return _within(draft, msgspec.structs.replace(record, replicas=target, adding=(), removing=(), throttle=0))


def _within(draft: Draft, record: PartitionRecord) -> PartitionRecord:
    """Drop in-sync and eligible replicas that are no longer replicas, and elect a leader."""
    among = record.replicas
    in_sync = tuple(replica for replica in record.in_sync_replicas if replica in among)
    eligible = tuple(replica for replica in record.eligible_leader_replicas if replica in among)
    return elect(draft, msgspec.structs.replace(record, in_sync_replicas=in_sync, eligible_leader_replicas=eligible))


# ---------------------------------------------------------------- elections on demand


def elect_leader(draft: Draft, request: ElectLeadersRequest) -> AdministrationResponse:
    """Elect the preferred leader, or with `unclean` any replica that is up, if the partition has no leader
    (KIP-460)."""
    header = request.client_id, request.correlation_id
    record = draft.image.partitions.get(request.partition)
    if record is None:
        return AdministrationResponse(*header, Error.UNKNOWN_TOPIC_OR_PARTITION)
    if request.unclean:
        return _elect_unclean(draft, record, header)
    preferred = record.replicas[0]
    if record.leader == preferred:
        return AdministrationResponse(*header, Error.ELECTION_NOT_NEEDED)
    if preferred not in record.in_sync_replicas or not draft.image.is_active(preferred):
        what = f"{preferred} is down or not in sync"
        return AdministrationResponse(*header, Error.PREFERRED_LEADER_NOT_AVAILABLE, what)
    draft.change(record, msgspec.structs.replace(record, leader=preferred))
    return AdministrationResponse(*header)


def _elect_unclean(draft: Draft, record: PartitionRecord, header: tuple[str, int]) -> AdministrationResponse:
    if record.leader:
        return AdministrationResponse(*header, Error.ELECTION_NOT_NEEDED)
    after = elect(draft, record, unclean=True)
    if not after.leader:
        return AdministrationResponse(*header, Error.ELIGIBLE_LEADERS_NOT_AVAILABLE)
    draft.change(record, after)
    return AdministrationResponse(*header)
