"""What only the leader does: turn requests into transactions, open and end sessions, remove unused znodes.

Every decision becomes a transaction, so all servers apply it in the same order. What the leader merely observes (when a
session was last heard, and by which server) stays in its memory and is lost when it steps down.
"""

from __future__ import annotations

from hashlib import blake2b

from algorithms.keeper import connections, rules
from algorithms.keeper.commands import Sync
from algorithms.keeper.errors import Error
from algorithms.keeper.forwarding import (
    CloseSessionRequest,
    ForwardedRequest,
    MovedAway,
    OpenSession,
    Revalidate,
    Revalidated,
    Synced,
    Touched,
)
from algorithms.keeper.request_processor import Requester
from algorithms.keeper.state import Leadership, State
from algorithms.keeper.txns import CreateSessionTxn, ErrorTxn, SyncTxn
from algorithms.keeper.zxid import Zxid
from algorithms.machine import Record

SHORTEST = 1_000
"""The shortest time for which a timer is set, us."""


def begin(state: State) -> None:
    """This server leads now. Every session in the tree gets its whole timeout."""
    leadership = state.leadership = Leadership(state.tree, state.zab.state.current_epoch)
    state.touched.clear()
    for session in state.tree.sessions.values():
        leadership.tracker.begin(session.session_id, session.timeout, state.now)
    for connection in state.by_session.values():
        leadership.tracker.owner[connection.session_id] = state.name
    expire_sessions(state)
    schedule_cleaning(state, leadership)


def from_server(state: State, leadership: Leadership, source: str, message: Record) -> None:
    """Which rule takes which message of a server to its leader, perhaps of this very server."""
    match message:
        case ForwardedRequest():
            _request(state, leadership, source, message)
        case OpenSession():
            _open_session(state, leadership, source, message)
        case Revalidate():
            _revalidate(state, leadership, source, message)
        case CloseSessionRequest(session_id, xid):
            _close_session(state, leadership, source, session_id, xid)
        case Touched(session_ids):
            for touched in session_ids:
                if leadership.tracker.owner.get(touched, source) == source:
                    leadership.tracker.touch(touched, state.now)
        case _:
            raise AssertionError(f"{source} sent the leader {message}")


def _send(state: State, server: str, message: Record) -> None:
    """Send to one of the servers, perhaps to ourselves."""
    if server == state.name:
        connections.from_leader(state, message)
    else:
        state.zab.send_to_learner(server, message)


# ---------------------------------------------------------------- requests


def _request(state: State, leadership: Leadership, source: str, message: ForwardedRequest) -> None:
    session_id = message.session_id
    xid = message.xid
    if _has_moved(state, leadership, source, session_id):
        state.broadcast(session_id, xid, source, ErrorTxn(Error.SESSIONMOVED))
        return
    if not state.zab.state.as_zookeeper:  # There, only the answer to a ping counts.
        leadership.tracker.touch(session_id, state.now)
    if isinstance(message.operation, Sync):
        _sync(state, leadership, source, message)
    else:
        requester = Requester(session_id, message.known_as, state.settings.max_data)
        state.broadcast(session_id, xid, source, leadership.processor.prepare(message.operation, requester))


def _has_moved(state: State, leadership: Leadership, source: str, session_id: int) -> bool:
    """Whether the session's client has changed servers, so that this is a late request.

    A new leader does not know where the clients are, and believes the first server that forwards a request.
    """
    return session_id in state.tree.sessions and leadership.tracker.owner.setdefault(session_id, source) != source


def _has_ended(state: State, leadership: Leadership, session_id: int) -> bool:
    """Whether the end of the session is proposed or committed."""
    return session_id in leadership.processor.closing or session_id not in state.tree.sessions


def _sync(state: State, leadership: Leadership, source: str, message: ForwardedRequest) -> None:
    """Answer once everything proposed so far is committed.

    As in ZooKeeper, this does not ask a quorum whether we still lead. So a leader that was replaced and has not noticed
    yet may answer with an old state, unless `sync_is_quorum` sends the sync through the log.

    A session that has ended is refused, as it is for a write. The leader no longer knows its server, so `_has_moved`
    lets a late sync pass, which would take effect after the session's later requests.
    """
    if _has_ended(state, leadership, message.session_id):
        state.broadcast(message.session_id, message.xid, source, ErrorTxn(Error.SESSIONEXPIRED))
        return
    if state.settings.sync_is_quorum:
        state.broadcast(message.session_id, message.xid, source, SyncTxn())
        return
    zxid = state.zab.state.last_logged
    if zxid <= state.tree.last_zxid:
        _send(state, source, Synced(message.session_id, message.xid))
    else:
        leadership.syncs.append((zxid, source, message.session_id, message.xid))


def answer_syncs(state: State, leadership: Leadership, zxid: Zxid) -> None:
    """Answer the syncs that waited for transactions up to `zxid`."""
    while leadership.syncs and leadership.syncs[0][0] <= zxid:
        _, server, session_id, xid = leadership.syncs.pop(0)
        _send(state, server, Synced(session_id, xid))


# ---------------------------------------------------------------- sessions


def _open_session(state: State, leadership: Leadership, source: str, message: OpenSession) -> None:
    session_id = leadership.tracker.new_id()
    password = blake2b(f"{session_id} {message.client}".encode(), digest_size=8).hexdigest()
    state.broadcast(session_id, message.attempt, source, CreateSessionTxn(message.timeout, message.client, password))


def session_opened(state: State, leadership: Leadership, session_id: int, timeout: int, server: str) -> None:
    """A new session is committed: its timeout starts."""
    leadership.tracker.begin(session_id, timeout, state.now, server)
    if leadership.tracker.next_expiry() == leadership.tracker.expires_at[session_id]:
        _schedule_expiry(state, leadership)


def _revalidate(state: State, leadership: Leadership, source: str, message: Revalidate) -> None:
    """A client comes to `source` with an old session: is it alive, and is it this client's?"""
    found = state.tree.sessions.get(message.session_id)
    alive = found is not None and message.session_id not in leadership.processor.closing
    if found is None or not alive or found.password != message.password:
        _send(state, source, Revalidated(message.attempt, message.session_id, 0))
        return
    before = leadership.tracker.owner.get(message.session_id, source)
    leadership.tracker.begin(message.session_id, found.timeout, state.now, source)
    if before != source:
        state.explain(rules.SESSION_MOVED, session=message.session_id, previous=before, server=source)
        _send(state, before, MovedAway(message.session_id))
    _send(state, source, Revalidated(message.attempt, message.session_id, found.timeout))


def _close_session(state: State, leadership: Leadership, source: str, session_id: int, xid: int) -> None:
    if _has_ended(state, leadership, session_id):
        state.broadcast(session_id, xid, source, ErrorTxn(Error.SESSIONEXPIRED))
        return
    if _has_moved(state, leadership, source, session_id):
        state.broadcast(session_id, xid, source, ErrorTxn(Error.SESSIONMOVED))
        return
    leadership.tracker.end(session_id)
    state.broadcast(session_id, xid, source, leadership.processor.close_session(session_id, expired=False))


def expire_sessions(state: State) -> None:
    """End the sessions that were not heard for their timeout, and set the timer for the next ones."""
    leadership = state.leadership
    if leadership is None:
        return
    for session_id in leadership.tracker.due(state.now):
        if state.expiry_after(leadership.tracker.expires_at[session_id]) > state.now:
            continue
        leadership.tracker.end(session_id)
        if session_id in state.tree.sessions:
            client = state.tree.sessions[session_id].client
            state.explain(rules.SESSION_EXPIRED, session=session_id, client=client)
            state.broadcast(session_id, 0, "", leadership.processor.close_session(session_id, expired=True))
            if state.leadership is not leadership:
                return
    _schedule_expiry(state, leadership)


def _schedule_expiry(state: State, leadership: Leadership) -> None:
    expiry = leadership.tracker.next_expiry()
    if expiry is not None:
        wait = max(SHORTEST, state.expiry_after(expiry) - state.now)
        state.set_timer("expire", min(wait, state.settings.max_session_timeout))


# ---------------------------------------------------------------- containers and TTL znodes


def remove_unused(state: State) -> None:
    """Delete containers without children and TTL znodes whose time is over (ZooKeeper's ContainerManager)."""
    leadership = state.leadership
    if leadership is None:
        return
    for path in state.tree.unused(state.clock):
        body = leadership.processor.remove_unused(path)
        if body is not None:
            state.explain(rules.REMOVE_UNUSED, path=path)
            state.broadcast(0, 0, "", body)
            if state.leadership is not leadership:
                return
    leadership.cleaning = False
    schedule_cleaning(state, leadership)


def schedule_cleaning(state: State, leadership: Leadership) -> None:
    """Set the timer for `remove_unused`, if the tree has containers or TTL znodes."""
    if state.tree.has_removable and not leadership.cleaning:
        leadership.cleaning = True
        state.set_timer("clean", state.settings.container_interval)
