"""One znode with its Stat (ZooKeeper programmer's guide, "ZooKeeper Stat structure")."""

from __future__ import annotations

from algorithms.binary import size_in_bytes
from algorithms.keeper.commands import Acl
from algorithms.keeper.messages import Stat
from algorithms.keeper.txns import CreateTxn
from algorithms.keeper.zxid import ZERO, Zxid
from algorithms.machine import Record


class StoredZnode(Record, frozen=True):
    """A znode in a snapshot. Its children follow from the paths."""

    path: str
    data: str
    acl: tuple[Acl, ...]
    kind: str
    ephemeral_owner: int
    ttl: int
    czxid: Zxid
    mzxid: Zxid
    pzxid: Zxid
    ctime: int
    mtime: int
    version: int
    aversion: int
    created: int
    """How many children it has had in all, which is the number of the next sequential one."""


class Znode:
    """A znode in a tree."""

    __slots__ = (
        "acl", "aversion", "children", "created", "ctime", "czxid", "data", "ephemeral_owner", "kind", "mtime",
        "mzxid", "path", "pzxid", "ttl", "version",
    )  # fmt: skip

    def __init__(self, path: str, kind: str = "persistent") -> None:
        self.path = path
        self.kind = kind
        self.data = ""
        self.acl: tuple[Acl, ...] = ()
        self.ephemeral_owner = 0
        self.ttl = 0
        self.czxid = self.mzxid = self.pzxid = ZERO
        self.ctime = self.mtime = 0
        self.version = self.aversion = self.created = 0
        self.children: dict[str, None] = {}
        """The names of its children."""

    @property
    def stat(self) -> Stat:
        """What clients see. `cversion` counts the creations and deletions of children."""
        count = len(self.children)
        return Stat(
            self.czxid, self.mzxid, self.pzxid, self.ctime, self.mtime, self.version, 2 * self.created - count,
            self.aversion, self.ephemeral_owner, size_in_bytes(self.data), count,
        )  # fmt: skip

    def stored(self) -> StoredZnode:
        """The znode as a value."""
        return StoredZnode(
            self.path, self.data, self.acl, self.kind, self.ephemeral_owner, self.ttl, self.czxid, self.mzxid,
            self.pzxid, self.ctime, self.mtime, self.version, self.aversion, self.created,
        )  # fmt: skip


def created_by(txn: CreateTxn, zxid: Zxid, time: int) -> Znode:
    """The znode that a transaction creates."""
    znode = Znode(txn.path, txn.kind)
    znode.data = txn.data
    znode.acl = txn.acl
    znode.ttl = txn.ttl
    znode.ephemeral_owner = txn.ephemeral_owner
    znode.czxid = znode.mzxid = znode.pzxid = zxid
    znode.ctime = znode.mtime = time
    return znode


def restored(stored: StoredZnode) -> Znode:
    """The inverse of `Znode.stored`, without children."""
    znode = Znode(stored.path, stored.kind)
    znode.data = stored.data
    znode.acl = stored.acl
    znode.ttl = stored.ttl
    znode.ephemeral_owner = stored.ephemeral_owner
    znode.created = stored.created
    znode.czxid = stored.czxid
    znode.mzxid = stored.mzxid
    znode.pzxid = stored.pzxid
    znode.ctime = stored.ctime
    znode.mtime = stored.mtime
    znode.version = stored.version
    znode.aversion = stored.aversion
    return znode
