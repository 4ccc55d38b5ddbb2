"""The tree of znodes, with the sessions that own its ephemerals: the state that all servers replicate.

It changes only by transactions, in the order of their zxids, and on every server alike; the leader has checked all
conditions before (Hunt, Konar, Junqueira, Reed 2010, 4.1). A transaction that was applied already changes nothing. Nor
does one that does not fit the tree, as when this server's history differs from the leader's (`truncate_on_sync` off).
"""

from __future__ import annotations

from collections.abc import Iterator
from hashlib import blake2b
from typing import NamedTuple

import msgspec

from algorithms.keeper.commands import OPEN_ACL, Acl
from algorithms.keeper.messages import Created, EventType, Nothing, StatIs
from algorithms.keeper.tree.paths import ROOT, child_of, name_of, parent_of
from algorithms.keeper.tree.znode import StoredZnode, Znode, created_by, restored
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
from algorithms.keeper.zxid import ZERO, Zxid
from algorithms.machine import Record

REMOVABLE = ("container", "ttl")
"""The kinds of znode that the keeper itself removes."""

SYSTEM_ZNODES = {
    "/zookeeper": OPEN_ACL,
    "/zookeeper/config": (Acl("world", "anyone", "r"),),
    "/zookeeper/quota": OPEN_ACL,
}
"""The znodes that ZooKeeper's tree has from the start, with their ACLs (DataTree.isSpecialPath)."""

Part = CreateTxn | DeleteTxn | SetDataTxn | SetAclTxn


class StoredSession(Record, frozen=True):
    """A session. `timeout` in us."""

    session_id: int
    timeout: int
    client: str
    password: str


class Contents(Record, frozen=True):
    """A whole tree as a value."""

    zxid: Zxid
    znodes: tuple[StoredZnode, ...]
    sessions: tuple[StoredSession, ...]


class Change(NamedTuple):
    """A change that watches may wait for."""

    event: EventType
    path: str
    acl: tuple[Acl, ...] = OPEN_ACL
    """The ACL of the znode, or the last one of a deleted znode."""


Done = Created | StatIs | Nothing
"""The result of one operation."""


class DataTree:
    """One server's copy of the tree."""

    def __init__(self, system_znodes: bool = False) -> None:
        self.built_in = {ROOT: OPEN_ACL} | (SYSTEM_ZNODES if system_znodes else {})
        """The znodes that no transaction has created and none may delete, with their first ACLs."""
        self.last_zxid = ZERO
        self.sessions: dict[int, StoredSession] = {}
        self.ephemerals: dict[int, dict[str, None]] = {}
        """The paths of each session's ephemerals."""
        self._znodes: dict[str, Znode] = {}
        self._removable: dict[str, None] = {}
        """The paths of containers and TTL znodes."""
        self._digest: tuple[Zxid, str] = (ZERO, "")
        self._begin()

    def _begin(self) -> None:
        self._znodes = {path: Znode(path) for path in self.built_in}
        for path, acl in self.built_in.items():
            self._znodes[path].acl = acl
            if path != ROOT:
                self._znodes[parent_of(path)].children[name_of(path)] = None

    # ------------------------------------------------------------ reading

    def get(self, path: str) -> Znode | None:
        """The znode at `path`, if there is one."""
        return self._znodes.get(path)

    def children_of(self, znode: Znode) -> tuple[str, ...]:
        """The names of a znode's children, sorted."""
        return tuple(sorted(znode.children))

    def count_below(self, znode: Znode) -> int:
        """The number of a znode's descendants."""
        found = [znode]
        for parent in found:
            found += [self._znodes[child_of(parent.path, name)] for name in parent.children]
        return len(found) - 1

    def walk(self) -> Iterator[Znode]:
        """All znodes, in the order of paths."""
        return map(self._znodes.__getitem__, sorted(self._znodes))

    def paths_of(self, session_id: int) -> tuple[str, ...]:
        """The paths of a session's ephemerals, sorted."""
        return tuple(sorted(self.ephemerals.get(session_id, {})))

    def __len__(self) -> int:
        return len(self._znodes)

    @property
    def digest(self) -> str:
        """Equal for equal trees with equal sessions."""
        if self._digest[0] != self.last_zxid or not self._digest[1]:
            contents = self.contents()
            encoded = msgspec.msgpack.encode((contents.znodes, contents.sessions))
            self._digest = self.last_zxid, blake2b(encoded, digest_size=8).hexdigest()
        return self._digest[1]

    # ------------------------------------------------------------ snapshots

    def contents(self) -> Contents:
        """The whole tree as a value."""
        sessions = tuple(map(self.sessions.__getitem__, sorted(self.sessions)))
        return Contents(self.last_zxid, tuple(map(Znode.stored, self.walk())), sessions)

    def restore(self, contents: Contents | None) -> None:
        """Replace the tree by what `contents` returned; None is the state before all transactions."""
        self._digest = (ZERO, "")
        self.sessions = {}
        self.ephemerals = {}
        self._removable = {}
        self._begin()
        self.last_zxid = contents.zxid if contents is not None else ZERO
        if contents is None:
            return
        self.sessions = {session.session_id: session for session in contents.sessions}
        for stored in contents.znodes:
            znode = self._znodes[stored.path] = restored(stored)
            if stored.path != ROOT:
                self._znodes[parent_of(stored.path)].children[name_of(stored.path)] = None
            if znode.ephemeral_owner:
                self.ephemerals.setdefault(znode.ephemeral_owner, {})[stored.path] = None
            if znode.kind in REMOVABLE:
                self._removable[stored.path] = None

    # ------------------------------------------------------------ changing

    def apply(self, txn: Txn, zxid: Zxid, done: list[Done] | None = None) -> list[Change]:
        """Apply a transaction. Returns the changes that watches may wait for, in order; the result of each operation is
        appended to `done`, if given."""
        if zxid <= self.last_zxid:
            return []
        self.last_zxid = zxid
        match txn.body:
            case SetDataTxn() | CreateTxn() | DeleteTxn() | SetAclTxn() as body:
                return self._change(body, zxid, txn.time, done)
            case MultiTxn(txns):
                return [change for step in txns for change in self._change(step, zxid, txn.time, done)]
            case CreateSessionTxn(timeout, client, password):
                self.sessions[txn.session_id] = StoredSession(txn.session_id, timeout, client, password)
                return []
            case CloseSessionTxn(paths):
                return self._close(txn.session_id, paths, zxid)
            case ErrorTxn() | SyncTxn():
                return []

    def _change(self, body: Part, zxid: Zxid, time: int, done: list[Done] | None) -> list[Change]:
        changes = self._do(body, zxid, time)
        if done is not None:
            done.append(self._done(body))
        return changes

    def _done(self, body: Part) -> Done:
        znode = self._znodes.get(body.path)
        if znode is None or isinstance(body, DeleteTxn):
            return Nothing()
        return Created(body.path, znode.stat) if isinstance(body, CreateTxn) else StatIs(znode.stat)

    def _do(self, body: Part, zxid: Zxid, time: int) -> list[Change]:
        znode = self._znodes.get(body.path)
        if type(body) is CreateTxn:
            return self._create(body, zxid, time) if znode is None and parent_of(body.path) in self._znodes else []
        if znode is None:
            return []
        if type(body) is DeleteTxn:
            return [] if znode.children else self._delete(body.path, zxid)
        if type(body) is SetDataTxn:
            znode.data = body.data
            znode.version = body.version
            znode.mzxid = zxid
            znode.mtime = time
            return [Change(EventType.NODE_DATA_CHANGED, body.path, znode.acl)]
        if type(body) is SetAclTxn:
            znode.acl = body.acl
            znode.aversion = body.version
        return []

    def _create(self, txn: CreateTxn, zxid: Zxid, time: int) -> list[Change]:
        above = parent_of(txn.path)
        parent = self._znodes[above]
        parent.children[name_of(txn.path)] = None
        parent.created = txn.parent_cversion
        parent.pzxid = zxid
        self._znodes[txn.path] = created_by(txn, zxid, time)
        if txn.ephemeral_owner:
            self.ephemerals.setdefault(txn.ephemeral_owner, {})[txn.path] = None
        if txn.kind in REMOVABLE:
            self._removable[txn.path] = None
        return [
            Change(EventType.NODE_CREATED, txn.path, txn.acl),
            Change(EventType.NODE_CHILDREN_CHANGED, above, parent.acl),
        ]

    def _delete(self, path: str, zxid: Zxid) -> list[Change]:
        znode = self._znodes.pop(path)
        above = parent_of(path)
        parent = self._znodes[above]
        del parent.children[name_of(path)]
        parent.pzxid = zxid
        self._removable.pop(path, None)
        if znode.ephemeral_owner:
            mine = self.ephemerals[znode.ephemeral_owner]
            del mine[path]
            if not mine:
                del self.ephemerals[znode.ephemeral_owner]
        return [
            Change(EventType.NODE_DELETED, path, znode.acl),
            Change(EventType.NODE_CHILDREN_CHANGED, above, parent.acl),
        ]

    def _close(self, session_id: int, paths: tuple[str, ...], zxid: Zxid) -> list[Change]:
        self.sessions.pop(session_id, None)
        return [change for path in paths if path in self._znodes for change in self._delete(path, zxid)]

    # ------------------------------------------------------------ containers and TTL znodes

    @property
    def has_removable(self) -> bool:
        """Whether the tree has containers or TTL znodes."""
        return bool(self._removable)

    def unused(self, now: int) -> tuple[str, ...]:
        """The paths of containers that have lost all their children and of TTL znodes whose time is over, sorted.

        `now` is the leader's clock, us.
        """
        return tuple(path for path in sorted(self._removable) if self._is_unused(self._znodes[path], now))

    def _is_unused(self, znode: Znode, now: int) -> bool:
        if znode.children:
            return False
        if znode.kind == "container":
            return znode.created > 0
        return znode.kind == "ttl" and now - znode.mtime > znode.ttl
