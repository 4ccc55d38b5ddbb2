"""A server and its clients' connections (Hunt, Konar, Junqueira, Reed 2010, 4.4).

A client keeps its session when it changes servers, and must not go back in time: a server that has applied less than
the client has already seen refuses it, and the client tries another one. Sessions are the leader's, so a server asks it
before it accepts a client. The leader's answers come in order with its proposals and commits, so whatever they refer to
has been applied here.
"""

from __future__ import annotations

from algorithms.channels.channels import Broken, Happened
from algorithms.keeper import requests, rules
from algorithms.keeper.forwarding import MovedAway, OpenSession, Revalidate, Revalidated, Synced
from algorithms.keeper.messages import ClientRequest, ConnectRequest, ConnectResponse, Ping, Pong, Reply, SetWatches
from algorithms.keeper.settings import granted_timeout
from algorithms.keeper.state import Connection, State
from algorithms.keeper.status import StatusRequest, status_of
from algorithms.machine import Record

# ---------------------------------------------------------------- from a client


def happened(state: State, what: Happened) -> None:
    """Something has arrived from a client, or its connection has ended."""
    peer = what.peer
    handle = what.connection
    connection = state.connections.get((peer, handle))
    if type(what) is Broken:
        if connection is not None:
            state.forget(connection)
    elif type(what.payload) is ConnectRequest:
        _connect(state, peer, handle, what.payload)
    elif type(what.payload) is StatusRequest:
        state.channels.send(peer, handle, status_of(state), at_once=True)
    elif connection is not None:
        from_client(state, connection, what.payload)
    else:
        state.channels.close(peer, handle)


def from_client(state: State, connection: Connection, message: Record) -> None:
    """Which rule takes which message of a client; it needs a session first."""
    if connection.session_id == 0:
        return
    _touch(state, connection)
    match message:
        case ClientRequest():
            requests.take(state, connection, message)
        case Ping() if connection.waiting and state.zab.state.as_zookeeper:
            pass  # It waits behind the session's requests, whose replies then do its job (`CommitProcessor`).
        case Ping():
            state.send(connection, Pong(state.tree.last_zxid))
        case SetWatches():
            requests.set_watches(state, connection, message)
        case _:
            raise AssertionError(f"{connection.peer} sent a keeper {message}")


def _touch(state: State, connection: Connection) -> None:
    """The session is alive. The leader hears of it, from other servers by a report every half tick."""
    if connection.session_id <= 0 or connection.read_only:
        return
    if state.leadership is not None:
        state.leadership.tracker.touch(connection.session_id, state.now)
        return
    if not state.touched and not state.zab.state.as_zookeeper:
        state.set_timer("touch", state.settings.tick_time // 2)
    state.touched[connection.session_id] = None


# ---------------------------------------------------------------- accepting clients


def _connect(state: State, peer: str, handle: int, request: ConnectRequest) -> None:
    if (peer, handle) in state.connections:
        return
    connection = Connection(peer, handle, request.client)
    state.connections[peer, handle] = connection
    if not state.zab.serves:
        _connect_without_quorum(state, connection, request)
    elif request.last_zxid_seen > state.tree.last_zxid:
        why = f"{state.name} has applied {state.tree.last_zxid}, and the client has seen {request.last_zxid_seen}"
        state.explain(
            rules.LAST_ZXID_SEEN,
            client=peer,
            server=state.name,
            applied=state.tree.last_zxid,
            zxid=request.last_zxid_seen,
        )
        _refuse(state, connection, why)
    else:
        _ask_leader(state, connection, request)


def _refuse(state: State, connection: Connection, why: str) -> None:
    state.send(connection, ConnectResponse(0, refused=why))
    state.forget(connection)


def _ask_leader(state: State, connection: Connection, request: ConnectRequest) -> None:
    """Have the leader open a session, or confirm the one that the client had elsewhere."""
    state.attempts += 1
    connection.attempt = state.attempts
    if request.session_id > 0:
        question: Record = Revalidate(connection.attempt, request.session_id, request.password)
    else:
        question = OpenSession(connection.attempt, request.client, granted_timeout(state.settings, request.timeout))
    if not state.zab.send_to_leader(question):
        _refuse(state, connection, f"{state.name} has no leader")


def _connect_without_quorum(state: State, connection: Connection, request: ConnectRequest) -> None:
    """Read-only mode: open a session that only this server knows (readonlymode.enabled)."""
    if not (state.serves_reads and request.can_be_read_only and _may_read(state, request)):
        _refuse(state, connection, f"{state.name} has no quorum")
        return
    state.local_sessions += 1
    timeout = granted_timeout(state.settings, request.timeout)
    accept(state, connection, request.session_id if request.session_id > 0 else -state.local_sessions, timeout, True)
    password = request.password if request.session_id > 0 else ""
    state.send(connection, ConnectResponse(connection.session_id, password, timeout, read_only=True))


def _may_read(state: State, request: ConnectRequest) -> bool:
    """Whether this tree is as new as what the client has seen, and its session, if it names one, is its own."""
    session = state.tree.sessions.get(request.session_id)
    is_own = session is not None and session.password == request.password
    return request.last_zxid_seen <= state.tree.last_zxid and (request.session_id <= 0 or is_own)


def accept(state: State, connection: Connection, session_id: int, timeout: int, read_only: bool = False) -> None:
    """Give a connection its session, and close an older connection of the same session."""
    older = state.by_session.get(session_id)
    if older is not None and older is not connection:
        state.channels.close(older.peer, older.handle)
        state.forget(older)
    connection.session_id = session_id
    connection.timeout = timeout
    connection.read_only = read_only
    connection.attempt = 0
    state.by_session[session_id] = connection


# ---------------------------------------------------------------- from the leader


def from_leader(state: State, message: Record) -> None:
    """Which rule takes which message of the leader to one of its servers, perhaps to itself."""
    match message:
        case Revalidated(attempt, session_id, timeout):
            connection = state.asking(attempt)
            if connection is not None:
                _revalidated(state, connection, session_id, timeout)
        case MovedAway(session_id):
            connection = state.by_session.get(session_id)
            if connection is not None:
                state.dismiss(connection, "moved")
        case Synced(session_id, xid):
            connection = state.by_session.get(session_id)
            if connection is not None and connection.waiting and connection.waiting[0].request.xid == xid:
                requests.reply(state, connection, Reply(xid, state.tree.last_zxid))
        case _:
            raise AssertionError(f"the leader sent {state.name} {message}")


def _revalidated(state: State, connection: Connection, session_id: int, timeout: int) -> None:
    """The leader knows the session, or (`timeout` 0) does not."""
    if not timeout:
        state.send(connection, ConnectResponse(0))
        state.forget(connection)
        return
    accept(state, connection, session_id, timeout)
    session = state.tree.sessions.get(session_id)
    state.send(connection, ConnectResponse(session_id, session.password if session else "", timeout))
