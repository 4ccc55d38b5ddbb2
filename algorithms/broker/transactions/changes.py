"""Changes of a transactional id: written to the coordinator's log, and answered when they are committed (KIP-98).

A producer learns of a change only when the next coordinator would find it in the log as well.
"""

from __future__ import annotations

from typing import assert_never

from algorithms.broker import rules
from algorithms.broker.discovery import TRANSACTION, partition_of
from algorithms.broker.errors import Error
from algorithms.broker.messages import (
    AddOffsetsToTxnRequest,
    AddOffsetsToTxnResponse,
    AddPartitionsToTxnRequest,
    AddPartitionsToTxnResponse,
    EndTxnRequest,
    EndTxnResponse,
    InitProducerIdRequest,
    InitProducerIdResponse,
    TransactionRequest,
)
from algorithms.broker.records import KeyValue, RecordBatch
from algorithms.broker.replica import TransactionWritten
from algorithms.broker.replication.leader import append_as_leader
from algorithms.broker.state import State
from algorithms.broker.transactions.transaction import Asker, Changed, Coordinated, Transaction, TransactionState


def coordinated_by(state: State, transactional_id: str) -> Coordinated | None:
    """The partition that holds this transactional id, if this broker coordinates it."""
    partition = partition_of(state, TRANSACTION, transactional_id)
    return state.transactions.coordinated.get(partition) if partition is not None else None


def change(state: State, transaction: Transaction, what: Changed) -> None:
    """Write the change. It counts once it is committed."""
    after = what.after
    partition = partition_of(state, TRANSACTION, after.transactional_id)
    replica = state.leading(partition) if partition is not None else None
    if replica is None or not state.enough_in_sync(replica):
        answer_change(state, what, Error.COORDINATOR_NOT_AVAILABLE)
        return
    transaction.is_pending = True
    key = f"transaction {after.transactional_id}"
    batch = RecordBatch((KeyValue(key, after, state.clock),))
    append_as_leader(state, replica, batch, TransactionWritten(after.transactional_id, what))


def answer_change(state: State, what: Changed, error: Error) -> None:
    """Answer the request that the change came from, if there was one."""
    if what.asker is not None:
        answer(state, what.request, what.asker, what.after, error)


def answer(state: State, asked: str, asker: Asker, now: TransactionState, error: Error) -> None:
    """Send the response that belongs to the request; `asked` is `Changed.request`."""
    header = asker.client_id, asker.correlation_id, error
    ids = now.given if error is Error.NONE else (-1, -1)
    match asked:
        case "init":
            state.send(asker.source, InitProducerIdResponse(*header, producer_id=ids[0], producer_epoch=ids[1]))
        case "partitions":
            state.send(asker.source, AddPartitionsToTxnResponse(*header))
        case "offsets":
            state.send(asker.source, AddOffsetsToTxnResponse(*header))
        case "end":
            state.send(asker.source, EndTxnResponse(*header, producer_id=ids[0], producer_epoch=ids[1]))
        case _:
            raise AssertionError(f"a transaction coordinator has no request {asked}")


def refuse(state: State, source: str, request: TransactionRequest, error: Error) -> None:
    """Respond with an error; nothing has changed."""
    if error in (Error.PRODUCER_FENCED, Error.INVALID_PRODUCER_ID_MAPPING):
        state.explain(
            rules.FENCE_PRODUCER,
            client=source,
            producer_id=request.producer_id,
            epoch=request.producer_epoch,
            transactional_id=request.transactional_id,
            error=error,
        )
    header = request.client_id, request.correlation_id, error
    match request:
        case InitProducerIdRequest():
            state.send(source, InitProducerIdResponse(*header))
        case AddPartitionsToTxnRequest():
            state.send(source, AddPartitionsToTxnResponse(*header))
        case AddOffsetsToTxnRequest():
            state.send(source, AddOffsetsToTxnResponse(*header))
        case EndTxnRequest():
            state.send(source, EndTxnResponse(*header))
        case _:
            assert_never(request)
