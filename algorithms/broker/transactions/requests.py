"""What producers ask of a transaction coordinator: a producer id, more partitions, the end (KIP-98, KIP-360, KIP-890).

Each InitProducerId raises the epoch of the transactional id. So when a program restarts while its earlier process is
still running somewhere, that process is fenced: coordinator and partitions refuse its older epoch (KIP-98).

A transaction that was left open is aborted before its producer receives a new epoch.
"""

from __future__ import annotations

from typing import Any

import msgspec

from algorithms.broker import rules
from algorithms.broker.discovery import GROUP, partition_of
from algorithms.broker.errors import Error
from algorithms.broker.messages import (
    AddOffsetsToTxnRequest,
    AddPartitionsToTxnRequest,
    AllocateProducerIdsRequest,
    EndTxnRequest,
    InitProducerIdRequest,
    InitProducerIdResponse,
    TransactionRequest,
)
from algorithms.broker.state import State
from algorithms.broker.transactions.changes import answer, change, refuse
from algorithms.broker.transactions.transaction import (
    COMPLETE_ABORT,
    COMPLETE_COMMIT,
    EMPTY,
    LAST_EPOCH,
    ONGOING,
    PREPARE_ABORT,
    PREPARE_COMMIT,
    Asker,
    Changed,
    Coordinated,
    SequencedState,
    Transaction,
    TransactionState,
    marker_sequence,
)

# ---------------------------------------------------------------- producer ids


def next_producer_id(state: State, source: str, request: InitProducerIdRequest | EndTxnRequest) -> int | None:
    """The next id of this broker's block. None: the block is used up, and `request` is handled when a new one has come.

    The controller hands out the blocks, so no id is ever used twice; what is left of one is lost when the broker stops
    (KIP-730).
    """
    ids = state.transactions
    if ids.next_producer_id < ids.end_of_block:
        ids.next_producer_id += 1
        return ids.next_producer_id - 1
    if not ids.waiting_for_ids:
        state.ask_controller(AllocateProducerIdsRequest("", 0, state.name, state.broker_epoch))
    ids.waiting_for_ids.append((source, request))
    return None


def init_idempotent(state: State, source: str, request: InitProducerIdRequest) -> None:
    """A producer without a transactional id: any broker gives it a new producer id."""
    producer_id = next_producer_id(state, source, request)
    if producer_id is not None:
        header = request.client_id, request.correlation_id
        state.send(source, InitProducerIdResponse(*header, producer_id=producer_id, producer_epoch=0))


def init_transactional(state: State, coordinated: Coordinated, source: str, request: InitProducerIdRequest) -> None:
    """Give the producer its id and a new epoch, which fences every earlier producer with the same transactional id."""
    name = request.transactional_id
    transaction = coordinated.transactions.get(name)
    error = _why_no_init(state, transaction, request)
    if error is not Error.NONE:
        refuse(state, source, request, error)
    elif transaction is None:
        _first_epoch(state, coordinated, source, request)
    elif _is_repeated_init(transaction, request):
        answer(state, "init", _asker(source, request), transaction.now, Error.NONE)
    elif transaction.now.state == ONGOING:
        state.explain(rules.TAKE_OVER, transactional_id=name, client=source)
        abort(state, transaction)
        refuse(state, source, request, Error.CONCURRENT_TRANSACTIONS)
    else:
        _next_epoch(state, transaction, source, request)


def _why_no_init(state: State, transaction: Transaction | None, request: InitProducerIdRequest) -> Error:
    if not 0 < request.transaction_timeout <= state.settings.transaction_max_timeout:
        return Error.INVALID_TRANSACTION_TIMEOUT
    if transaction is None:
        return Error.NONE
    now = transaction.now
    who = request.producer_id, request.producer_epoch
    if request.producer_id >= 0 and who not in (now.given, now.last):
        return Error.PRODUCER_FENCED
    if transaction.is_pending or now.state in (PREPARE_COMMIT, PREPARE_ABORT):
        return Error.CONCURRENT_TRANSACTIONS
    return Error.PRODUCER_FENCED if now.state == ONGOING and _is_repeated_init(transaction, request) else Error.NONE


def _is_repeated_init(transaction: Transaction, request: InitProducerIdRequest) -> bool:
    """Whether the producer names the epoch it had before its last request: the answer to that was lost (KIP-360)."""
    return request.producer_id >= 0 and (request.producer_id, request.producer_epoch) == transaction.now.last


def _first_epoch(state: State, coordinated: Coordinated, source: str, request: InitProducerIdRequest) -> None:
    producer_id = next_producer_id(state, source, request)
    if producer_id is None:
        return
    name = request.transactional_id
    after = TransactionState(
        name, producer_id, state.settings.initial_producer_epoch, EMPTY, request.transaction_timeout
    )
    transaction = coordinated.transactions[name] = Transaction(after, state.now)
    change(state, transaction, Changed(after, "init", _asker(source, request)))


def _next_epoch(state: State, transaction: Transaction, source: str, request: InitProducerIdRequest) -> None:
    now = transaction.now
    producer_id = now.producer_id
    epoch = now.producer_epoch + 1
    if now.producer_epoch >= LAST_EPOCH:
        fresh = next_producer_id(state, source, request)
        if fresh is None:
            return
        producer_id = fresh
        epoch = 0
    after = msgspec.structs.replace(
        now,
        producer_id=producer_id,
        producer_epoch=epoch,
        state=EMPTY,
        partitions=(),
        timeout=request.transaction_timeout,
        last_producer_epoch=request.producer_epoch,
        last_producer_id=request.producer_id,
    )
    state.explain(
        rules.INIT_PRODUCER,
        client=source,
        transactional_id=request.transactional_id,
        producer_id=producer_id,
        epoch=epoch,
    )
    change(state, transaction, Changed(after, "init", _asker(source, request)))


def _asker(source: str, request: TransactionRequest) -> Asker:
    return Asker(source, request.client_id, request.correlation_id)


# ---------------------------------------------------------------- partitions


def add(
    state: State, transaction: Transaction, source: str, request: AddPartitionsToTxnRequest | AddOffsetsToTxnRequest
) -> None:
    """Make partitions part of the transaction, which begins with the first ones.

    They are on record before the producer writes to them, so a coordinator always knows where markers are needed.
    """
    if isinstance(request, AddPartitionsToTxnRequest):
        asked = "partitions"
        partitions = request.partitions
    else:
        asked = "offsets"
        group_partition = partition_of(state, GROUP, request.group)
        if group_partition is None:
            refuse(state, source, request, Error.COORDINATOR_NOT_AVAILABLE)
            return
        partitions = (group_partition,)
    now = transaction.now
    if now.state in (PREPARE_COMMIT, PREPARE_ABORT):
        refuse(state, source, request, Error.CONCURRENT_TRANSACTIONS)
        return
    if any(partition not in state.image.partitions for partition in partitions):
        # Perhaps it is too new for this broker's metadata. A marker could not be sent to it.
        refuse(state, source, request, Error.UNKNOWN_TOPIC_OR_PARTITION)
        return
    before = now.partitions if now.state == ONGOING else ()
    after = tuple(dict.fromkeys((*before, *partitions)))
    if now.state == ONGOING and after == before:
        answer(state, asked, _asker(source, request), now, Error.NONE)
        return
    if now.state != ONGOING:
        transaction.began = state.now
    ongoing = msgspec.structs.replace(now, state=ONGOING, partitions=after)
    change(state, transaction, Changed(ongoing, asked, _asker(source, request)))


# ---------------------------------------------------------------- the end


def end(state: State, transaction: Transaction, source: str, request: EndTxnRequest) -> None:
    """Decide to commit or abort. A repeated request receives the answer of the first one."""
    now = transaction.now
    prepared = PREPARE_COMMIT if request.committed else PREPARE_ABORT
    completed = COMPLETE_COMMIT if request.committed else COMPLETE_ABORT
    raises_epoch = state.settings.transaction_version == 2 and not request.keeps_epoch
    again = is_repeated_end(transaction, request)
    if now.state in (prepared, completed) and (again or not raises_epoch):
        answer(state, "end", _asker(source, request), now, Error.NONE)
    elif now.state != ONGOING:
        error = Error.CONCURRENT_TRANSACTIONS if transaction.is_decided and not again else Error.INVALID_TXN_STATE
        refuse(state, source, request, error)
    else:
        needs_id = raises_epoch and now.producer_epoch >= LAST_EPOCH
        fresh = next_producer_id(state, source, request) if needs_id else -1
        if fresh is not None:
            rule = rules.DECIDE if request.committed else rules.DECIDE_TO_ABORT
            state.explain(rule, transactional_id=now.transactional_id, partitions=now.partitions)
            after = _prepared(now, prepared, raises_epoch, fresh)
            if request.keeps_epoch:
                fields: dict[str, Any] = msgspec.structs.asdict(after) | {"sequence": marker_sequence(now) + 1}
                after = SequencedState(**fields)
            change(state, transaction, Changed(after, "end", _asker(source, request)))


def is_repeated_end(transaction: Transaction, request: TransactionRequest) -> bool:
    """Whether the request repeats the end that gave the producer its current epoch."""
    now = transaction.now
    return (
        isinstance(request, EndTxnRequest)
        and request.producer_id >= 0
        and (request.producer_id, request.producer_epoch) == now.last
        and now.state in (PREPARE_COMMIT, PREPARE_ABORT, COMPLETE_COMMIT, COMPLETE_ABORT)
    )


def abort(state: State, transaction: Transaction) -> None:
    """Abort a transaction without its producer, which is fenced by the new epoch."""
    after = _prepared(transaction.now, PREPARE_ABORT, raises_epoch=True)
    after = msgspec.structs.replace(after, last_producer_epoch=-1, last_producer_id=-1)
    change(state, transaction, Changed(after))


def _prepared(now: TransactionState, prepared: str, raises_epoch: bool, next_producer_id: int = -1) -> TransactionState:
    """The decision. The epoch after `LAST_EPOCH` is for markers only: the producer continues with `next_producer_id`,
    or receives a new id with its next InitProducerId."""
    assert now.producer_epoch <= LAST_EPOCH, f"no producer may use epoch {now.producer_epoch}"
    return msgspec.structs.replace(
        now,
        state=prepared,
        producer_epoch=now.producer_epoch + 1 if raises_epoch else now.producer_epoch,
        next_producer_id=next_producer_id,
        last_producer_epoch=now.producer_epoch if raises_epoch else -1,
        last_producer_id=now.producer_id if raises_epoch else -1,
    )
