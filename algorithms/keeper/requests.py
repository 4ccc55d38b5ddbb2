"""A client's requests at its server (Hunt, Konar, Junqueira, Reed 2010, 4.4).

Reads are answered here, from this server's own tree, so they are fast, scale with the number of servers, and may be out
of date. Writes and syncs go to the leader. Replies leave in the order of the requests: a read waits for the writes
before it, so a client always sees its own writes.
"""

from __future__ import annotations

from typing import get_args

from algorithms.binary import size_in_bytes
from algorithms.keeper.commands import (
    AddAuth,
    AddWatch,
    CheckWatches,
    CloseSession,
    Create,
    Delete,
    Exists,
    GetAcl,
    GetAllChildrenNumber,
    GetChildren,
    GetData,
    GetEphemerals,
    GetStat,
    Multi,
    MultiRead,
    RemoveWatches,
    RemoveWatchesOfKinds,
    SetAcl,
    SetData,
    Sync,
    WatchMode,
    WhoAmI,
)
from algorithms.keeper.errors import Error
from algorithms.keeper.forwarding import CloseSessionRequest, Credential, ForwardedRequest
from algorithms.keeper.messages import (
    AclIs,
    ChildrenAre,
    ClientRequest,
    DataIs,
    EventType,
    IdentitiesAre,
    NumberIs,
    PathsAre,
    ReadFailed,
    ReadsAre,
    Reply,
    SetWatch,
    SetWatches,
    StatIs,
    WatchEvent,
)
from algorithms.keeper.state import Connection, Late, State, Waiting
from algorithms.keeper.tree.acl import allows, digest_of, without_passwords
from algorithms.keeper.tree.paths import why_not
from algorithms.keeper.tree.znode import Znode
from algorithms.machine import Record

ForLeader = SetData | Create | Delete | SetAcl | Multi | Sync
FORWARDED = frozenset((*get_args(ForLeader), CloseSession))
"""The operations that need the leader."""

LARGEST_MULTI_READ = 4 << 20
"""Bytes of its results. Without a limit, one request that names a large znode many times could ask for gigabytes."""
RESULT_OVERHEAD = 80
"""Roughly the bytes of one result's header and stat."""

# ---------------------------------------------------------------- in order


def take(state: State, connection: Connection, request: ClientRequest) -> None:
    """Carry out a request, or hold it back while too many are under way."""
    if state.late or state.in_flight >= state.settings.max_in_flight:
        state.late.append(Late(connection, request))
    else:
        _request(state, connection, request)


def take_late(state: State) -> None:
    """At the end of a turn, carry out what was held back, as far as there is room now."""
    while state.late and state.in_flight < state.settings.max_in_flight:
        late = state.late.pop(0)
        _request(state, late.connection, late.request)


def _request(state: State, connection: Connection, request: ClientRequest) -> None:
    """Forward a request, answer it, or let it wait for those before it."""
    operation = request.operation
    forwarded = type(operation) in FORWARDED and not connection.read_only
    if isinstance(operation, AddAuth) and _is_digest(operation):
        # Takes effect now, so that the writes after it are forwarded with it. Only the reply waits.
        connection.credentials[Credential("digest", digest_of(operation.auth))] = None
    if forwarded:
        connection.waiting.append(Waiting(request, True))
        state.in_flight += 1
        _forward(state, connection, request)
    elif connection.waiting:
        connection.waiting.append(Waiting(request, False))
    else:
        _answer_here(state, connection, request)


def _forward(state: State, connection: Connection, request: ClientRequest) -> None:
    session_id = connection.session_id
    xid = request.xid
    operation = request.operation
    if isinstance(operation, CloseSession):
        message: Record = CloseSessionRequest(session_id, xid)
    else:
        assert isinstance(operation, ForLeader), f"{operation} is not for the leader"
        message = ForwardedRequest(session_id, xid, operation, tuple(connection.credentials))
    if not state.zab.send_to_leader(message):
        state.dismiss(connection, "quorum")


def reply(state: State, connection: Connection, reply: Reply) -> None:
    """Answer the oldest forwarded request, and then the reads that have waited for it."""
    first = connection.waiting.popleft()
    assert first.request.xid == reply.xid, f"{connection.peer} waits for {first.request.xid}, not for {reply.xid}"
    state.in_flight -= 1
    state.send(connection, reply)
    while connection.waiting and not connection.waiting[0].forwarded:
        _answer_here(state, connection, connection.waiting.popleft().request)


def _answer_here(state: State, connection: Connection, request: ClientRequest) -> None:
    """Answer a request that needs no leader. On a read-only server that is every one, and writes fail."""
    xid = request.xid
    zxid = state.tree.last_zxid
    operation = request.operation
    match operation:
        case GetData() | Exists() | GetChildren():
            answer = _read(state, connection, xid, operation)
        case AddAuth():
            answer = Reply(xid, zxid, Error.OK if _is_digest(operation) else Error.AUTHFAILED)
        case AddWatch(path, mode) if why_not(path) or mode is WatchMode.STANDARD:
            answer = Reply(xid, zxid, Error.BADARGUMENTS)
        case AddWatch(path, mode):
            state.watches.add("persistent" if mode is WatchMode.PERSISTENT else mode.value, path, connection.session_id)
            answer = Reply(xid, zxid)
        case RemoveWatches() | RemoveWatchesOfKinds() | CheckWatches():
            found = _find_watches(state, connection.session_id, operation)
            answer = Reply(xid, zxid, Error.OK if found else Error.NOWATCHER)
        case MultiRead():
            answer = _read_all(state, connection, xid, operation)
        case GetEphemerals() | WhoAmI():
            answer = Reply(xid, zxid, result=_about_session(state, connection, operation))
        case Create() | Delete() | SetData() | SetAcl() | Multi() | Sync():
            answer = Reply(xid, zxid, Error.NOTREADONLY)
        case CloseSession() if connection.session_id > 0:  # Only the leader can end a session that it has opened.
            answer = Reply(xid, zxid, Error.NOTREADONLY)
        case CloseSession():
            answer = Reply(xid, zxid)
        case _:
            answer = _read(state, connection, xid, operation)
    state.send(connection, answer)
    if isinstance(operation, CloseSession) and answer.error is Error.OK:
        state.forget(connection)


def _about_session(state: State, connection: Connection, operation: GetEphemerals | WhoAmI) -> PathsAre | IdentitiesAre:
    if isinstance(operation, WhoAmI):
        return IdentitiesAre(tuple((scheme, name.partition(":")[0]) for scheme, name in connection.known_as))
    paths = state.tree.paths_of(connection.session_id)
    return PathsAre(tuple(path for path in paths if path.startswith(operation.prefix)))


def _find_watches(
    state: State, session_id: int, operation: RemoveWatches | RemoveWatchesOfKinds | CheckWatches
) -> bool:
    """Whether the session has such watches. Unless the operation only checks, they are removed."""
    match operation:
        case CheckWatches(path, kinds):
            return state.watches.has(path, session_id, kinds)
        case RemoveWatchesOfKinds(path, kinds):
            return state.watches.remove(path, session_id, kinds)
        case RemoveWatches(path):
            return state.watches.remove(path, session_id)


def _is_digest(operation: AddAuth) -> bool:
    return operation.scheme == "digest" and ":" in operation.auth


# ---------------------------------------------------------------- reads


def _read(state: State, connection: Connection, xid: int, operation: Record) -> Reply:
    """Read this server's tree, and set the watch in the same turn, so that no change can fall between the two."""
    zxid = state.tree.last_zxid
    path: str = getattr(operation, "path", "")
    if why_not(path):
        return Reply(xid, zxid, Error.BADARGUMENTS)
    znode = state.tree.get(path)
    if isinstance(operation, Exists):
        return _exists(state, connection, xid, operation, znode)
    if znode is None:
        return Reply(xid, zxid, Error.NONODE)
    needed = "ra" if isinstance(operation, GetAcl) else "r"
    if not isinstance(operation, GetStat) and not allows(znode.acl, needed, connection.known_as):
        return Reply(xid, zxid, Error.NOAUTH)
    match operation:
        case GetData(_, watch):
            _watch(state, connection, "data", path, watch)
            return Reply(xid, zxid, result=DataIs(znode.data, znode.stat))
        case GetChildren(_, watch):
            _watch(state, connection, "child", path, watch)
            return Reply(xid, zxid, result=ChildrenAre(state.tree.children_of(znode), znode.stat))
        case GetAllChildrenNumber():
            return Reply(xid, zxid, result=NumberIs(state.tree.count_below(znode)))
        case GetStat():
            return Reply(xid, zxid, result=StatIs(znode.stat))
        case GetAcl():
            acl = znode.acl if allows(znode.acl, "a", connection.known_as) else without_passwords(znode.acl)
            return Reply(xid, zxid, result=AclIs(acl, znode.stat))
        case _:
            return Reply(xid, zxid, Error.UNIMPLEMENTED)


def _read_all(state: State, connection: Connection, xid: int, operation: MultiRead) -> Reply:
    """All reads happen in one turn, so they see one state of the tree."""
    zxid = state.tree.last_zxid
    size = 0
    results: list[DataIs | ChildrenAre | ReadFailed] = []
    for step in operation.operations:
        read = _read(state, connection, xid, step)
        result = read.result if isinstance(read.result, DataIs | ChildrenAre) else ReadFailed(read.error)
        size += RESULT_OVERHEAD + _size_of(result)
        if size > LARGEST_MULTI_READ:
            return Reply(xid, zxid, Error.BADARGUMENTS)
        results.append(result)
    return Reply(xid, zxid, result=ReadsAre(tuple(results)))


def _size_of(result: DataIs | ChildrenAre | ReadFailed) -> int:
    if isinstance(result, ChildrenAre):
        return sum(4 + len(name) for name in result.children)
    return size_in_bytes(result.data) if isinstance(result, DataIs) else 0


def _exists(state: State, connection: Connection, xid: int, operation: Exists, znode: Znode | None) -> Reply:
    """Exists may also watch for a znode that is not there yet."""
    zxid = state.tree.last_zxid
    _watch(state, connection, "exists" if znode is None else "data", operation.path, operation.watch)
    if znode is None:
        return Reply(xid, zxid, is_missing=True)
    return Reply(xid, zxid, result=StatIs(znode.stat))


def _watch(state: State, connection: Connection, kind: str, path: str, wanted: bool) -> None:
    if wanted:
        state.watches.add(kind, path, connection.session_id)


# ---------------------------------------------------------------- watches of a client that has changed servers


def set_watches(state: State, connection: Connection, message: SetWatches) -> None:
    """Set a client's watches again, and fire those whose change it has missed in between."""
    for watch in message.watches:
        event = _missed(state, watch, message)
        znode = state.tree.get(watch.path)
        if event is None:
            state.watches.add(watch.kind, watch.path, connection.session_id)
        elif znode is None or allows(znode.acl, "r", connection.known_as):
            state.send(connection, WatchEvent(event, watch.path, state.tree.last_zxid))
        elif allows(znode.acl, "r", held_back_logins(state, connection)):
            # A login that a busy server holds back counts too, or its client would miss the event for good.
            state.send(connection, WatchEvent(event, watch.path, state.tree.last_zxid))


def held_back_logins(state: State, connection: Connection) -> tuple[tuple[str, str], ...]:
    """SetWatches does not wait for room, so it can overtake the logins that the client has sent before it."""
    held = (entry.request.operation for entry in state.late if entry.connection is connection)
    return tuple(
        ("digest", digest_of(operation.auth))
        for operation in held
        if isinstance(operation, AddAuth) and _is_digest(operation)
    )


def _missed(state: State, watch: SetWatch, message: SetWatches) -> EventType | None:
    znode = state.tree.get(watch.path)
    seen = message.relative_zxid
    match watch.kind:
        case "exists":
            return EventType.NODE_CREATED if znode is not None else None
        case "data" | "child" if znode is None:
            return EventType.NODE_DELETED
        case "data" if znode is not None and znode.mzxid > seen:
            return EventType.NODE_DATA_CHANGED
        case "child" if znode is not None and znode.pzxid > seen:
            return EventType.NODE_CHILDREN_CHANGED
        case _:
            return None
