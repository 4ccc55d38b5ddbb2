"""The messages between a client of the keeper and its server, which a channel carries (`algorithms/channels`).

A channel is FIFO. So replies arrive in the order of the requests, and a watch event arrives before the reply to any
read that shows the change. `xid` counts a client's requests from 1.
"""

from __future__ import annotations

from enum import Enum

from algorithms.keeper.commands import (
    Acl,
    AddAuth,
    AddWatch,
    CloseSession,
    OfRealClients,
    Read,
    RemoveWatches,
    WatchMode,
    Write,
)
from algorithms.keeper.errors import Error
from algorithms.keeper.zxid import Zxid
from algorithms.machine import Record

# ---------------------------------------------------------------- client to server


class ConnectRequest(Record, frozen=True):
    """The first message on a connection. `session_id` 0 asks for a new session.

    A server that has not applied `last_zxid_seen` yet must refuse: the client would go back in time.
    """

    client: str
    session_id: int
    password: str
    timeout: int
    last_zxid_seen: Zxid
    can_be_read_only: bool = False
    connect_timeout: int = 0
    """Over TCP: how long the client tries to open the connection (us)."""


class ClientRequest(Record, frozen=True):
    """One operation."""

    xid: int
    operation: Write | Read | AddWatch | RemoveWatches | AddAuth | CloseSession | OfRealClients


class Ping(Record, frozen=True):
    """Keeps the session alive. The server answers with a `Pong`."""


class SetWatch(Record, frozen=True):
    """One watch to set again. `kind` as in `WatchView`."""

    kind: str
    path: str


class SetWatches(Record, frozen=True):
    """After a reconnect: the client's watches, as of `relative_zxid`. Those whose znode has changed since fire at
    once."""

    relative_zxid: Zxid
    watches: tuple[SetWatch, ...]


FromClient = ClientRequest | Ping | SetWatches
"""After its first message, which is a `ConnectRequest`."""

# ---------------------------------------------------------------- server to client


class ConnectResponse(Record, frozen=True):
    """The answer to a `ConnectRequest`.

    `session_id` 0: the session has expired, or belongs to another client. `refused` is a sentence if this server cannot
    serve the client now; the connection then ends.
    """

    session_id: int
    password: str = ""
    timeout: int = 0
    read_only: bool = False
    refused: str = ""


class Stat(Record, frozen=True):
    """ZooKeeper's Stat. Times are the leader's clock, us."""

    czxid: Zxid
    mzxid: Zxid
    pzxid: Zxid
    ctime: int
    mtime: int
    version: int
    cversion: int
    aversion: int
    ephemeral_owner: int
    """The session that owns the znode; 0 if it is not ephemeral."""
    data_length: int
    num_children: int


class Nothing(Record, frozen=True):
    """An empty result."""


class Created(Record, frozen=True):
    """The path of the new znode, with its number if it is sequential."""

    path: str
    stat: Stat


class DataIs(Record, frozen=True):
    """The result of a GetData."""

    data: str
    stat: Stat


class StatIs(Record, frozen=True):
    """The result of a SetData, a SetAcl, a GetStat, or an Exists that has found the znode."""

    stat: Stat


class ChildrenAre(Record, frozen=True):
    """The names of the children, sorted."""

    children: tuple[str, ...]
    stat: Stat


class AclIs(Record, frozen=True):
    """The result of a GetAcl."""

    acl: tuple[Acl, ...]
    stat: Stat


class MultiResult(Record, frozen=True):
    """One result for each operation of a multi; or, if it failed, one error for each.

    That is the actual error for the operation that failed, `OK` for those before it and `RUNTIMEINCONSISTENCY` for
    those after it.
    """

    results: tuple[Created | StatIs | Nothing, ...] = ()
    errors: tuple[Error, ...] = ()


class ReadFailed(Record, frozen=True):
    """The result of one read of a MultiRead that has failed."""

    error: Error


class ReadsAre(Record, frozen=True):
    """One result for each read of a MultiRead."""

    results: tuple[DataIs | ChildrenAre | ReadFailed, ...]


class NumberIs(Record, frozen=True):
    """The result of a GetAllChildrenNumber."""

    number: int


class PathsAre(Record, frozen=True):
    """The result of a GetEphemerals, sorted."""

    paths: tuple[str, ...]


class IdentitiesAre(Record, frozen=True):
    """The result of a WhoAmI: scheme and user of each identity, without the hashes of passwords."""

    identities: tuple[tuple[str, str], ...]


Result = (
    Nothing | Created | DataIs | StatIs | ChildrenAre | AclIs | MultiResult | ReadsAre | NumberIs | PathsAre
    | IdentitiesAre
)  # fmt: skip


class Reply(Record, frozen=True):
    """The reply to request `xid`.

    `zxid` is that of the write itself, or for a read the last one that the server had applied. `is_missing` is set if
    an Exists found nothing, which is not an error.
    """

    xid: int
    zxid: Zxid
    error: Error = Error.OK
    result: Result = Nothing()
    is_missing: bool = False


class EventType(Enum):
    """ZooKeeper's Watcher.Event.EventType."""

    NODE_CREATED = "created"
    NODE_DELETED = "deleted"
    NODE_DATA_CHANGED = "data changed"
    NODE_CHILDREN_CHANGED = "children changed"


class WatchEvent(Record, frozen=True):
    """`path` has changed at `zxid`. `mode` is that of the watch that fired."""

    event: EventType
    path: str
    zxid: Zxid
    mode: WatchMode = WatchMode.STANDARD


class Pong(Record, frozen=True):
    """The answer to a `Ping`. `zxid` is the last one that the server has applied."""

    zxid: Zxid


class Gone(Record, frozen=True):
    """The server closes the connection. `why` is `expired` or `moved` (the session), `quorum` (the server has lost it)
    or `quorum is back` (a read-only session can become a full one)."""

    why: str


ToClient = ConnectResponse | Reply | WatchEvent | Pong | Gone

# ---------------------------------------------------------------- resources outside of the keeper (no channel)


class WriteResource(Record, frozen=True):
    """Write to a resource that a lock protects, with the lock's fencing token (Kleppmann 2016)."""

    client_id: str
    sequence: int
    name: str
    value: str
    token: int


class ReadResource(Record, frozen=True):
    """Read a resource."""

    client_id: str
    sequence: int
    name: str


class ResourceResponse(Record, frozen=True):
    """The answer to either. `rejected`: the resource has seen the newer `token`."""

    client_id: str
    sequence: int
    rejected: bool
    value: str
    token: int
