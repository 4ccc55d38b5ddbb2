"""ZooKeeper's requests as the keeper's messages, and the keeper's answers as ZooKeeper's (zookeeper.jute, 3.8)."""

import struct
from collections.abc import Callable, Sequence
from enum import IntEnum
from typing import NamedTuple

from algorithms.keeper import commands, messages
from algorithms.keeper.client.state import Sendable
from algorithms.keeper.commands import Mode, WatchMode
from algorithms.keeper.errors import Error
from algorithms.keeper.messages import EventType
from algorithms.keeper.tree.paths import ROOT, why_not
from algorithms.keeper.zxid import zxid_of
from algorithms.units import MS
from playground.protocols.zookeeper import jute
from playground.protocols.zookeeper.jute import Reader
from playground.serve import framed

LONGEST_FRAME = 0xFFFFF
"""Bytes (jute.maxbuffer)."""


class Op(IntEnum):
    """ZooDefs.OpCode."""

    CREATE = 1
    DELETE = 2
    EXISTS = 3
    GET_DATA = 4
    SET_DATA = 5
    GET_ACL = 6
    SET_ACL = 7
    GET_CHILDREN = 8
    SYNC = 9
    PING = 11
    GET_CHILDREN_2 = 12
    CHECK = 13
    MULTI = 14
    CREATE_2 = 15
    RECONFIG = 16
    CHECK_WATCHES = 17
    REMOVE_WATCHES = 18
    CREATE_CONTAINER = 19
    CREATE_TTL = 21
    MULTI_READ = 22
    AUTH = 100
    SET_WATCHES = 101
    SASL = 102
    GET_EPHEMERALS = 103
    GET_ALL_CHILDREN_NUMBER = 104
    SET_WATCHES_2 = 105
    ADD_WATCH = 106
    WHO_AM_I = 107
    CLOSE_SESSION = -11
    ERROR = -1


CODES = {
    Error.OK: 0, Error.RUNTIMEINCONSISTENCY: -2, Error.CONNECTIONLOSS: -4, Error.UNIMPLEMENTED: -6,
    Error.OPERATIONTIMEOUT: -7, Error.BADARGUMENTS: -8, Error.NONODE: -101, Error.NOAUTH: -102, Error.BADVERSION: -103,
    Error.NOCHILDRENFOREPHEMERALS: -108, Error.NODEEXISTS: -110, Error.NOTEMPTY: -111, Error.SESSIONEXPIRED: -112,
    Error.INVALIDACL: -114, Error.AUTHFAILED: -115, Error.SESSIONMOVED: -118, Error.NOTREADONLY: -119,
    Error.NOWATCHER: -121,
}  # fmt: skip
MODES = (
    Mode.PERSISTENT, Mode.EPHEMERAL, Mode.PERSISTENT_SEQUENTIAL, Mode.EPHEMERAL_SEQUENTIAL, Mode.CONTAINER,
    Mode.PERSISTENT_WITH_TTL, Mode.PERSISTENT_SEQUENTIAL_WITH_TTL,
)  # fmt: skip
EVENTS = {
    EventType.NODE_CREATED: 1, EventType.NODE_DELETED: 2, EventType.NODE_DATA_CHANGED: 3,
    EventType.NODE_CHILDREN_CHANGED: 4,
}  # fmt: skip
WATCH_KINDS = ("data", "exists", "child", "persistent", "persistent_recursive")
"""In the order of SetWatches2. SetWatches has the first three."""
ANY_WATCHER = 3
WATCHER_TYPES = {
    1: ("child",), 2: ("data", "exists"), ANY_WATCHER: WATCH_KINDS, 4: ("persistent",), 5: ("persistent_recursive",),
}  # fmt: skip
"""The kinds of watch that each Watcher.WatcherType means. The last two came with ZooKeeper 3.9."""
SYNC_CONNECTED = 3
NOTIFICATION_XID = -1
MULTI_HEADER = struct.Struct(">i?i")
END_OF_MULTI = MULTI_HEADER.pack(-1, True, -1)


Operation = Sendable | commands.OfRealClients


class Declined(Exception):
    """Raised for a well-formed request that ends with this error without reaching a server."""

    def __init__(self, error: Error) -> None:
        super().__init__(error.name)
        self.error = error


class Request(NamedTuple):
    """An operation with the client's own `xid`. `codes` decide the form of the reply: one for each part of a multi."""

    xid: int
    codes: tuple[int, ...]
    operation: Operation


# ---------------------------------------------------------------- from a client


def read_connect(read: Reader, client: str) -> messages.ConnectRequest:
    """The first frame of a connection. Clients before 3.4 do not say whether they accept a read-only server."""
    _version = read.integer()
    zxid = read.long()
    timeout = read.integer()
    session_id = read.long()
    password = read.text()
    read_only = read.has_more and read.flag()
    return messages.ConnectRequest(client, session_id, password, timeout * MS, zxid_of(zxid), read_only)


def read_watches(code: int, read: Reader) -> messages.SetWatches:
    """The watches that a client sets again on a new connection."""
    zxid = zxid_of(read.long())
    kinds = WATCH_KINDS[: 3 if code == Op.SET_WATCHES else None]
    watches = (messages.SetWatch(kind, path) for kind in kinds for path in read.vector(read.text))
    return messages.SetWatches(zxid, tuple(watch for watch in watches if not why_not(watch.path)))


def read_request(xid: int, code: int, read: Reader) -> Request:
    """What follows a request's header. Raises Declined and ProtocolError."""
    if code == Op.MULTI:
        codes, changes = _parts(read, _change)
        return Request(xid, codes, commands.Multi(changes))
    if code == Op.MULTI_READ:
        codes, reads = _parts(read, _part_of_multi_read)
        return Request(xid, codes, commands.MultiRead(reads))
    if code == Op.SASL:
        raise Declined(Error.AUTHFAILED)  # As does a ZooKeeper that has no accounts for it.
    operation = _OPERATIONS[code](read) if code in _OPERATIONS else _change(code, read)
    if isinstance(operation, commands.Check):
        raise Declined(Error.UNIMPLEMENTED)
    if why_not(getattr(operation, "path", ROOT), isinstance(operation, commands.Create) and operation.mode.sequential):
        raise Declined(Error.BADARGUMENTS)
    return Request(xid, (code,), operation)


def _parts[T](read: Reader, part: Callable[[int, Reader], T]) -> tuple[tuple[int, ...], tuple[T, ...]]:
    """The codes and the operations of a multi."""
    codes: list[int] = []
    parts: list[T] = []
    while True:
        code = read.integer()
        is_done = read.flag()
        _error = read.integer()
        if is_done:
            return tuple(codes), tuple(parts)
        codes.append(code)
        parts.append(part(code, read))


def _part_of_multi_read(code: int, read: Reader) -> commands.GetData | commands.GetChildren:
    """ZooKeeper ignores the flag that asks for a watch here (MultiOperationRecord.deserialize)."""
    if code not in (Op.GET_DATA, Op.GET_CHILDREN):
        raise Declined(Error.UNIMPLEMENTED)
    path = read.text()
    _watch = read.flag()
    return commands.GetData(path) if code == Op.GET_DATA else commands.GetChildren(path)


_Change = commands.Create | commands.Delete | commands.SetData | commands.Check


def _change(code: int, read: Reader) -> _Change:
    match code:
        case Op.CREATE | Op.CREATE_2 | Op.CREATE_CONTAINER | Op.CREATE_TTL:
            path = read.text()
            data = read.data()
            acl = read.vector(read.acl)
            flags = read.integer()
            ttl = read.long() * MS if code == Op.CREATE_TTL else 0
            if flags not in range(len(MODES)) or not MODES[flags].allows(ttl):
                raise Declined(Error.BADARGUMENTS)
            return commands.Create(path, data, MODES[flags], acl, ttl)
        case Op.DELETE:
            return commands.Delete(read.text(), read.integer())
        case Op.SET_DATA:
            return commands.SetData(read.text(), read.data(), read.integer())
        case Op.CHECK:
            return commands.Check(read.text(), read.integer())
    raise Declined(Error.UNIMPLEMENTED)


def _auth(read: Reader) -> Sendable:
    _kind = read.integer()
    scheme = read.text()
    credentials = read.text()
    return commands.AddAuth(scheme, credentials)


def _add_watch(read: Reader) -> Sendable:
    return commands.AddWatch(read.text(), WatchMode.PERSISTENT_RECURSIVE if read.integer() else WatchMode.PERSISTENT)


def _watcher_type(read: Reader) -> tuple[str, ...]:
    kinds = WATCHER_TYPES.get(read.integer())
    if kinds is None:
        raise Declined(Error.UNIMPLEMENTED)
    return kinds


def _remove_watches(read: Reader) -> Operation:
    path = read.text()
    kinds = _watcher_type(read)
    if kinds == WATCH_KINDS:
        return commands.RemoveWatches(path)
    return commands.RemoveWatchesOfKinds(path, kinds)


def _get_ephemerals(read: Reader) -> Operation:
    prefix = read.text()
    return commands.GetEphemerals(ROOT if prefix.strip() in ("", ROOT) else prefix)


_OPERATIONS: dict[int, Callable[[Reader], Operation]] = {
    Op.EXISTS: lambda read: commands.Exists(read.text(), read.flag()),
    Op.GET_DATA: lambda read: commands.GetData(read.text(), read.flag()),
    Op.GET_ACL: lambda read: commands.GetAcl(read.text()),
    Op.SET_ACL: lambda read: commands.SetAcl(read.text(), read.vector(read.acl), read.integer()),
    Op.GET_CHILDREN: lambda read: commands.GetChildren(read.text(), read.flag()),
    Op.GET_CHILDREN_2: lambda read: commands.GetChildren(read.text(), read.flag()),
    Op.SYNC: lambda read: commands.Sync(read.text()),
    Op.CLOSE_SESSION: lambda read: commands.CloseSession(),
    Op.AUTH: _auth,
    Op.ADD_WATCH: _add_watch,
    Op.REMOVE_WATCHES: _remove_watches,
    Op.CHECK_WATCHES: lambda read: commands.CheckWatches(read.text(), _watcher_type(read)),
    Op.GET_EPHEMERALS: _get_ephemerals,
    Op.GET_ALL_CHILDREN_NUMBER: lambda read: commands.GetAllChildrenNumber(read.text()),
    Op.WHO_AM_I: lambda read: commands.WhoAmI(),
}


# ---------------------------------------------------------------- to a client


def connect_frame(response: messages.ConnectResponse) -> bytes:
    """A timeout of 0 says that the session has expired."""
    head = struct.pack(">iiq", 0, -(-response.timeout // MS), response.session_id)
    return framed(head + jute.data(response.password.ljust(16, "\0")) + bytes([response.read_only]))


def frame(xid: int, zxid: int, error: Error = Error.OK, body: bytes = b"") -> bytes:
    """Any other frame. Clients ignore a `zxid` that is not positive."""
    return framed(struct.pack(">iqi", xid, zxid, CODES[error]) + body)


def event_frame(event: messages.WatchEvent) -> bytes:
    body = struct.pack(">ii", EVENTS[event.event], SYNC_CONNECTED) + jute.data(event.path)
    return frame(NOTIFICATION_XID, -1, body=body)


def reply_frame(request: Request, reply: messages.Reply, epoch: int = 0) -> bytes:
    """A multi that has failed has no error in its header, but one for each of its parts. `epoch` as in `jute.stat`."""
    xid = request.xid
    zxid = reply.zxid.number
    if isinstance(reply.result, messages.MultiResult):
        return frame(xid, zxid, body=_multi_result(request.codes, reply.result, epoch))
    if isinstance(reply.result, messages.ReadsAre):
        return frame(xid, zxid, body=_results(request.codes, reply.result.results, epoch))
    if reply.error is not Error.OK or reply.is_missing:
        return frame(xid, zxid, Error.NONODE if reply.is_missing else reply.error)
    if isinstance(request.operation, commands.Sync):
        return frame(xid, zxid, body=jute.data(request.operation.path))
    return frame(xid, zxid, body=_result(request.codes[0], reply.result, epoch))


def _multi_result(codes: tuple[int, ...], result: messages.MultiResult, epoch: int) -> bytes:
    if result.errors:
        return b"".join(map(_failed_part, result.errors)) + END_OF_MULTI
    return _results(codes, result.results, epoch)


def _results(codes: tuple[int, ...], results: Sequence[messages.Result | messages.ReadFailed], epoch: int) -> bytes:
    parts = []
    for code, each in zip(codes, results, strict=False):
        if isinstance(each, messages.ReadFailed):
            parts.append(_failed_part(each.error))
        else:
            told = Op.CREATE_2 if code in (Op.CREATE_CONTAINER, Op.CREATE_TTL) else code
            parts.append(MULTI_HEADER.pack(told, False, 0) + _result(code, each, epoch))
    return b"".join(parts) + END_OF_MULTI


def _failed_part(error: Error) -> bytes:
    return MULTI_HEADER.pack(Op.ERROR, False, CODES[error]) + jute.integer(CODES[error])


def _result(code: int, result: messages.Result, epoch: int) -> bytes:
    match result:
        case messages.Created(path, stat):
            return jute.data(path) + (b"" if code == Op.CREATE else jute.stat(stat, epoch))
        case messages.DataIs(data, stat):
            return jute.data(data) + jute.stat(stat, epoch)
        case messages.StatIs(stat):
            return jute.stat(stat, epoch)
        case messages.ChildrenAre(children, stat):
            return jute.vector(children, jute.data) + (b"" if code == Op.GET_CHILDREN else jute.stat(stat, epoch))
        case messages.AclIs(acl, stat):
            return jute.vector(acl, jute.acl) + jute.stat(stat, epoch)
        case messages.NumberIs(number):
            return jute.integer(number)
        case messages.PathsAre(paths):
            return jute.vector(paths, jute.data)
        case messages.IdentitiesAre(identities):
            return jute.vector(identities, lambda each: b"".join(map(jute.data, each)))
    return jute.integer(0) if code == Op.ADD_WATCH else b""
