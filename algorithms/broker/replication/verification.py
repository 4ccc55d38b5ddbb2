"""A leader asks the transaction coordinator about a producer that it may have forgotten (KIP-890).

The marker of an aborted transaction fences its late batches. A replica forgets that marker when the producer has been
silent for too long, or when it rebuilds its producers from a log whose old records are deleted. A late batch would then
open a transaction that no coordinator ends.

A producer that may have been forgotten opens a transaction only with its coordinator's consent.
"""

from __future__ import annotations

from algorithms.broker.discovery import TRANSACTION, partition_of
from algorithms.broker.errors import Error
from algorithms.broker.messages import AddPartitionsToTxnRequest, AddPartitionsToTxnResponse
from algorithms.broker.records import ExternalBatch, RecordBatch
from algorithms.broker.replica import Replica, Verification
from algorithms.broker.state import State


def verify(state: State, replica: Replica, transactional_id: str, batch: RecordBatch) -> Error:
    """Why the batch must not be appended. Until the coordinator has answered, the error is retriable.

    The batch does not wait here, because its producer's retries also repeat the question if that was lost.
    """
    if replica.leading is None or not _needs_verification(state, replica, batch):
        return Error.NONE
    verifications = replica.leading.verifications
    who = (batch.producer_id, batch.producer_epoch)
    if who not in verifications:
        verifications[who] = Verification(state.correlation(), Error.COORDINATOR_NOT_AVAILABLE)
    number, error = verifications[who]
    partition = partition_of(state, TRANSACTION, transactional_id)
    if error.is_retriable and partition is not None and (coordinator := state.image.partitions[partition].leader):
        request = AddPartitionsToTxnRequest(state.client_id, number, transactional_id, *who, (replica.partition,))
        state.send(coordinator, request)
    return error


def _needs_verification(state: State, replica: Replica, batch: RecordBatch) -> bool:
    """With version 1, and for some real producers, an epoch has several transactions. The question could begin one."""
    if not batch.is_transactional or state.settings.transaction_version != 2 or type(batch) is ExternalBatch:
        return False
    may_be_forgotten = replica.log.start_offset > 0 or replica.producers.may_have_expired(batch.producer_id)
    return may_be_forgotten and replica.producers.epoch_of(batch.producer_id) < 0


def verified(state: State, source: str, response: AddPartitionsToTxnResponse) -> None:
    """A consent holds for this leader epoch: a later marker passes through this leader, which remembers it."""
    if response.client_id != state.client_id or response.error.is_retriable:
        return
    error = Error.NONE if response.error is Error.NONE else Error.INVALID_TXN_STATE
    for verifications in (
        replica.leading.verifications for replica in state.replicas.values() if replica.leading is not None
    ):
        for who, verification in verifications.items():
            if verification.correlation_id == response.correlation_id:
                verifications[who] = verification._replace(error=error)


def expire_producers(state: State) -> None:
    """Timer `retention`: forget silent producers. Their consents go too, because a marker may have ended them."""
    for replica in state.replicas.values():
        expired = replica.producers.expire(state.now, state.settings.producer_id_expiration)
        if expired and (leading := replica.leading) is not None:
            leading.verifications = {who: it for who, it in leading.verifications.items() if who[0] not in expired}
