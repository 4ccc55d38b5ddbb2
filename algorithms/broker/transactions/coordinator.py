"""The transaction coordinator: the leader of a transactional id's partition of `__transaction_state` (KIP-98, KIP-890).

A request that names another producer id or epoch than the one on record is refused. A transaction is decided
when its Prepare record is committed; from then on only the same decision can be requested, and it completes when every
partition has its marker. A new coordinator answers nobody until all that it found in its log is committed.
"""

from __future__ import annotations

from typing import assert_never

from algorithms.broker import rules
from algorithms.broker.errors import Error
from algorithms.broker.messages import (
    AddOffsetsToTxnRequest,
    AddPartitionsToTxnRequest,
    AllocateProducerIdsResponse,
    EndTxnRequest,
    InitProducerIdRequest,
    TransactionRequest,
)
from algorithms.broker.replica import TransactionWritten
from algorithms.broker.replication.leader import delay
from algorithms.broker.state import State
from algorithms.broker.topics import TopicPartition
from algorithms.broker.transactions import markers, requests
from algorithms.broker.transactions.changes import answer_change, coordinated_by, refuse
from algorithms.broker.transactions.transaction import (
    ONGOING,
    Changed,
    Coordinated,
    Loaded,
    Transaction,
    TransactionState,
)

# ---------------------------------------------------------------- elections


def elected(state: State, partition: TopicPartition, leader_epoch: int) -> None:
    """This broker leads the partition now: read its log, and serve once all of it is committed."""
    coordinated = Coordinated(leader_epoch)
    state.transactions.coordinated[partition] = coordinated
    replica = state.replicas[partition]
    for batch in replica.log.batches:
        for record in batch.records:
            if isinstance(record.value, TransactionState):
                transaction = Transaction(record.value, state.now)
                coordinated.transactions[record.value.transactional_id] = transaction
    _check_later(state)
    if replica.high_watermark >= replica.log.end_offset:
        _serve(state, coordinated)
    else:
        delay(state, replica, replica.log.end_offset, -1, TransactionWritten("", Loaded(partition, leader_epoch)))


def _serve(state: State, coordinated: Coordinated) -> None:
    """Answer requests from now on, and complete what the last coordinator has decided."""
    coordinated.is_loading = False
    for transaction in tuple(coordinated.transactions.values()):
        if transaction.is_decided:
            markers.begin_markers(state, coordinated.epoch, transaction)


def resigned(state: State, partition: TopicPartition) -> None:
    """Another broker coordinates these transactional ids now."""
    coordinated = state.transactions.coordinated.pop(partition, None)
    if coordinated is not None:
        for transaction in coordinated.transactions.values():
            markers.forget_requests(state, transaction)


# ---------------------------------------------------------------- requests


def transaction_request(state: State, source: str, request: TransactionRequest) -> None:
    """Handle the request if this broker coordinates the transactional id, and the producer is the one on record."""
    if isinstance(request, InitProducerIdRequest) and not request.transactional_id:
        requests.init_idempotent(state, source, request)
        return
    coordinated = coordinated_by(state, request.transactional_id)
    if coordinated is None:
        refuse(state, source, request, Error.NOT_COORDINATOR)
    elif coordinated.is_loading:
        refuse(state, source, request, Error.COORDINATOR_LOAD_IN_PROGRESS)
    elif isinstance(request, InitProducerIdRequest):
        requests.init_transactional(state, coordinated, source, request)
    else:
        transaction = coordinated.transactions.get(request.transactional_id)
        error = _why_not(transaction, request)
        if transaction is None or error is not Error.NONE:
            refuse(state, source, request, error)
            return
        match request:
            case EndTxnRequest():
                requests.end(state, transaction, source, request)
            case AddPartitionsToTxnRequest() | AddOffsetsToTxnRequest():
                requests.add(state, transaction, source, request)
            case _:
                assert_never(request)


def _why_not(transaction: Transaction | None, request: TransactionRequest) -> Error:
    """The error for a producer other than the one on record. A repeated EndTxn may name the epoch before."""
    if transaction is None:
        return Error.INVALID_PRODUCER_ID_MAPPING
    producer_id, epoch = transaction.now.given
    is_it = (request.producer_id, request.producer_epoch) == (producer_id, epoch)
    if not is_it and not requests.is_repeated_end(transaction, request):
        known = producer_id, transaction.now.producer_id
        return Error.PRODUCER_FENCED if request.producer_id in known else Error.INVALID_PRODUCER_ID_MAPPING
    return Error.CONCURRENT_TRANSACTIONS if transaction.is_pending else Error.NONE


def producer_ids_allocated(state: State, response: AllocateProducerIdsResponse) -> None:
    """A new block of producer ids has come: handle the requests that wait for one."""
    ids = state.transactions
    waiting = ids.waiting_for_ids
    ids.waiting_for_ids = []
    if response.error is Error.NONE:
        ids.next_producer_id = response.first
        ids.end_of_block = response.first + response.count
    for source, request in waiting:
        if response.error is Error.NONE:
            transaction_request(state, source, request)
        else:
            refuse(state, source, request, Error.COORDINATOR_NOT_AVAILABLE)


# ---------------------------------------------------------------- what the log confirms


def transaction_written(state: State, then: TransactionWritten, error: Error) -> None:
    """A record of the coordinator is committed; or it is unknown whether it will be, as another broker leads now."""
    what = then.what
    lost = error not in (Error.NONE, Error.NOT_ENOUGH_REPLICAS_AFTER_APPEND)
    if isinstance(what, Loaded):
        loaded = state.transactions.coordinated.get(what.partition)
        if not lost and loaded is not None and loaded.epoch == what.coordinator_epoch:
            _serve(state, loaded)
        return
    assert isinstance(what, Changed), f"a transaction is changed by Changed, not by {what}"
    coordinated = coordinated_by(state, then.transactional_id)
    transaction = coordinated.transactions.get(then.transactional_id) if coordinated is not None else None
    if lost or coordinated is None or transaction is None:
        answer_change(state, what, Error.NOT_COORDINATOR)
        return
    transaction.is_pending = False
    transaction.now = what.after
    answer_change(state, what, Error.NONE)
    if transaction.is_decided:
        markers.begin_markers(state, coordinated.epoch, transaction)


# ---------------------------------------------------------------- time


def _check_later(state: State) -> None:
    if not state.transactions.is_checking:
        state.transactions.is_checking = True
        state.timer("transaction check", state.settings.transaction_check_interval)


def on_timer(state: State, timer: str) -> None:
    """Timer `transaction check` aborts what takes too long; `transaction markers` repeats requests for markers."""
    served = [partition for partition in state.transactions.coordinated.values() if not partition.is_loading]
    if timer == "transaction markers":
        state.transactions.is_retrying = False
        for coordinated in served:
            markers.repeat_requests(state, coordinated)
        return
    state.transactions.is_checking = False
    for coordinated in served:
        for transaction in coordinated.transactions.values():
            _abort_if_late(state, transaction)
    if state.transactions.coordinated:
        _check_later(state)


def _abort_if_late(state: State, transaction: Transaction) -> None:
    now = transaction.now
    if now.state == ONGOING and not transaction.is_pending and state.now - transaction.began > now.timeout:
        state.explain(rules.TRANSACTION_TIMEOUT, transactional_id=now.transactional_id)
        requests.abort(state, transaction)
