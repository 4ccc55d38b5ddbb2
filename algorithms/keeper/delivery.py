"""What every server does with a committed transaction: apply it, fire watches, answer the client that waits here.

The order matters. A watch event leaves before any reply that shows the change, so a client that watches a znode never
reads its new state before it has been notified.
"""

from __future__ import annotations

from algorithms.keeper import leader
from algorithms.keeper.commands import Check, Multi
from algorithms.keeper.connections import accept
from algorithms.keeper.messages import ConnectResponse, MultiResult, Nothing, Reply, WatchEvent
from algorithms.keeper.requests import held_back_logins, reply
from algorithms.keeper.state import State
from algorithms.keeper.tree.acl import allows
from algorithms.keeper.tree.data_tree import Change, Done
from algorithms.keeper.txns import (
    CloseSessionTxn,
    CreateSessionTxn,
    CreateTxn,
    DeleteTxn,
    ErrorTxn,
    MultiTxn,
    SetAclTxn,
    SetDataTxn,
    SyncTxn,
    Txn,
)
from algorithms.keeper.zxid import Zxid
from algorithms.machine import Record


def deliver(state: State, zxid: Zxid, txn: Txn) -> None:
    """Apply a committed transaction, with all that follows from it here."""
    done: list[Done] | None = [] if txn.server == state.name and txn.xid else None
    changes = state.tree.apply(txn, zxid, done)
    if state.leadership is not None:
        state.leadership.processor.delivered(zxid)
    for change in changes:
        _fire(state, zxid, change)
    if type(txn.body) is CreateSessionTxn:
        _opened(state, txn, txn.body)
    elif type(txn.body) is CloseSessionTxn:
        _closed(state, zxid, txn)
    elif done is not None:
        _answer(state, zxid, txn, done)
    if state.leadership is not None:
        leader.answer_syncs(state, state.leadership, zxid)
        leader.schedule_cleaning(state, state.leadership)


def _fire(state: State, zxid: Zxid, change: Change) -> None:
    """Notify the clients that watch for a change and may read the znode.

    A client that may not read it must not learn of the change either; its watch is used up in silence
    (ZOOKEEPER-4799, CVE-2024-23944).
    """
    for session_id, event, path, mode in state.watches.fire(change):
        connection = state.by_session.get(session_id)
        if connection is not None and allows(change.acl, "r", connection.known_as):
            state.send(connection, WatchEvent(event, path, zxid, mode))
        elif connection is not None and allows(change.acl, "r", held_back_logins(state, connection)):
            # A login that a busy server holds back counts too, or its client would miss the event for good.
            state.send(connection, WatchEvent(event, path, zxid, mode))


# ---------------------------------------------------------------- sessions


def _opened(state: State, txn: Txn, body: CreateSessionTxn) -> None:
    if state.leadership is not None:
        leader.session_opened(state, state.leadership, txn.session_id, body.timeout, txn.server)
    connection = state.asking(txn.xid) if txn.server == state.name else None
    if connection is not None:
        accept(state, connection, txn.session_id, body.timeout)
        state.send(connection, ConnectResponse(txn.session_id, body.password, body.timeout))


def _closed(state: State, zxid: Zxid, txn: Txn) -> None:
    if state.leadership is not None:
        state.leadership.processor.closing.pop(txn.session_id, None)
        state.leadership.tracker.end(txn.session_id)
    connection = state.by_session.get(txn.session_id)
    if connection is None:
        return
    waiting = connection.waiting[0].request if connection.waiting else None
    if txn.server == state.name and waiting is not None and waiting.xid == txn.xid:
        _answer(state, zxid, txn, [])
        state.forget(connection)
    else:
        # The session has expired, or its client asked for its end and connected again before that was committed.
        state.dismiss(connection, "expired")


# ---------------------------------------------------------------- answers


def _answer(state: State, zxid: Zxid, txn: Txn, done: list[Done]) -> None:
    """Reply to the client, if it is still connected here and waits for this transaction."""
    connection = state.by_session.get(txn.session_id)
    if connection is None or not connection.waiting:
        return
    request = connection.waiting[0].request
    if request.xid != txn.xid:
        return
    reply(state, connection, _reply(zxid, txn, request.operation, done))


def _reply(zxid: Zxid, txn: Txn, operation: Record, done: list[Done]) -> Reply:
    match txn.body:
        case ErrorTxn(error, errors):
            return Reply(txn.xid, zxid, error, MultiResult(errors=errors) if errors else Nothing())
        case MultiTxn():
            assert isinstance(operation, Multi), f"a multi answers {operation}"
            return Reply(txn.xid, zxid, result=MultiResult(_with_checks(operation, done)))
        case CreateTxn() | SetDataTxn() | SetAclTxn() | DeleteTxn():
            return Reply(txn.xid, zxid, result=done[0] if done else Nothing())
        case CloseSessionTxn() | SyncTxn() | CreateSessionTxn():
            return Reply(txn.xid, zxid)


def _with_checks(operation: Multi, done: list[Done]) -> tuple[Done, ...]:
    """One result for each operation. Checks change nothing, so the transaction does not contain them."""
    rest = iter(done)
    return tuple(Nothing() if isinstance(step, Check) else next(rest, Nothing()) for step in operation.operations)
