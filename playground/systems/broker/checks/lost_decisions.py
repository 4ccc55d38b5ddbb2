"""Finds the transactions whose records have survived a power loss, while what decides about them has not.

Markers and the coordinator's log are as unsynced as any record. A transaction that has lost either is open again. The
next marker of its producer then ends it, whichever way that one goes, and without another marker it hangs (KIP-664).
"""

from collections.abc import Iterable, Iterator
from typing import NamedTuple

from algorithms.broker.records import RecordBatch
from algorithms.broker.transactions.transaction import ONGOING, TransactionState
from playground.checks import Excuse
from playground.systems.broker.checks.power_losses import LostBatch, PowerLosses
from playground.systems.broker.lookup import Log


class StoredTransaction(NamedTuple):
    """What one log has of a transaction."""

    batches: list[RecordBatch]
    marker: RecordBatch | None
    """None while it is open."""
    previous_marker: RecordBatch | None
    """The one that ended its producer's transaction before."""


def transactions_in(batches: Iterable[RecordBatch]) -> Iterator[StoredTransaction]:
    """The transactions of which these batches of a log have records."""
    undecided: dict[int, list[RecordBatch]] = {}
    markers: dict[int, RecordBatch] = {}
    for batch in batches:
        if batch.control:
            if own := undecided.pop(batch.producer_id, None):
                yield StoredTransaction(own, batch, markers.get(batch.producer_id))
            markers[batch.producer_id] = batch
        elif batch.is_transactional:
            undecided.setdefault(batch.producer_id, []).append(batch)
    for producer_id, own in undecided.items():
        yield StoredTransaction(own, None, markers.get(producer_id))


def lost_decision(losses: PowerLosses, log: Log, transaction: StoredTransaction, batch: RecordBatch) -> Excuse | None:
    """The power loss that explains why this batch of a transaction hangs or was decided wrongly, if there is one."""
    markers = (lost for lost in losses.batches if lost.log == log and _was_its_marker(lost, transaction, batch))
    first = min(markers, key=lambda lost: (lost.epoch, lost.batch.base_offset), default=None)
    if first and (transaction.marker is None or transaction.marker.control != first.batch.control):
        return first.excuse
    return next((lost.excuse for lost in losses.batches if _was_its_state(lost, log, transaction, batch)), None)


def lost_epoch(losses: PowerLosses, batch: RecordBatch) -> Excuse | None:
    """The power loss after which a coordinator could give out the producer epoch of this batch again, if there is one.

    Sequence numbers begin anew with each epoch, so the leader then takes another batch for a retry of this one.
    """
    writer = batch.producer_id, batch.producer_epoch
    raised = ((lost, state) for lost in losses.batches for state in _states(lost) if state.state != ONGOING)
    return next((lost.excuse for lost, state in raised if state.given == writer), None)


def _was_its_marker(lost: LostBatch, transaction: StoredTransaction, batch: RecordBatch) -> bool:
    """Whether a marker of the batch's producer was lost that came after the batch, with no surviving one between."""
    if not lost.batch.control or lost.batch.producer_id != batch.producer_id:
        return False
    was_open = transaction.marker is None or transaction.marker.partition_leader_epoch >= lost.epoch
    return was_open and batch.partition_leader_epoch < lost.epoch


def _was_its_state(lost: LostBatch, log: Log, transaction: StoredTransaction, batch: RecordBatch) -> bool:
    """Whether the coordinator has forgotten that the transaction wrote to this log, or how it was to end."""
    if transaction.marker and transaction.marker.coordinator_epoch < lost.epoch:
        return False
    if transaction.previous_marker and transaction.previous_marker.coordinator_epoch >= lost.epoch:
        return False  # It began after the loss. A producer may keep its epoch, so that alone does not tell.
    writer = batch.producer_id, batch.producer_epoch
    return any(state.is_open_in(log[0]) and writer in _writers(state) for state in _states(lost))


def _states(lost: LostBatch) -> Iterator[TransactionState]:
    return (record.value for record in lost.batch.records if isinstance(record.value, TransactionState))


def _writers(state: TransactionState) -> tuple[tuple[int, int], ...]:
    """The producer id and epoch that the transaction's records can have. A decision may have raised the epoch."""
    own = state.producer_id, state.producer_epoch
    return (own,) if state.state == ONGOING else (own, (state.producer_id, state.producer_epoch - 1))
