"""The sequence of committed transactions, and the state of the tree at each of their zxids.

This is a model with a single copy. A transaction is appended when the first server delivers it, and every znode keeps
its past states. Zxids are plain numbers here because those are faster to compare.
"""

from bisect import bisect_right
from collections import Counter
from functools import lru_cache
from hashlib import blake2b
from typing import NamedTuple

from algorithms.keeper.commands import Acl
from algorithms.keeper.messages import EventType, Stat
from algorithms.keeper.tree.data_tree import DataTree
from algorithms.keeper.tree.paths import ROOT, name_of, parent_of
from algorithms.keeper.tree.znode import Znode
from algorithms.keeper.txns import (
    CloseSessionTxn,
    CreateSessionTxn,
    CreateTxn,
    DeleteTxn,
    ErrorTxn,
    MultiTxn,
    SetAclTxn,
    SetDataTxn,
    Txn,
)
from algorithms.keeper.zxid import zxid_of
from playground.checks import Findings
from playground.systems.keeper.checks.names import FIFO, PRIMARY_ORDER

KEPT = 5_000
"""Without `histories`: the newest transactions that are kept at least. Servers are far closer to each other."""


class ZnodeVersion(NamedTuple):
    """The state of a znode from one zxid on."""

    data: str
    stat: Stat
    acl: tuple[Acl, ...]
    children: int
    """The sum of `name_hash` of their names. To keep every list of a long queue would take quadratic memory."""
    kind: str = "persistent"
    ttl: int = 0


@lru_cache(maxsize=KEPT)
def name_hash(name: str) -> int:
    """64 bits that stand for a znode's name."""
    return int.from_bytes(blake2b(name.encode(), digest_size=8).digest())


class History:
    """All states of one path: from `zxids[i]` on it was `states[i]`, which is None if there was no znode."""

    __slots__ = ("states", "zxids")

    def __init__(self) -> None:
        self.zxids: list[int] = []
        self.states: list[ZnodeVersion | None] = []

    def at(self, zxid: int) -> ZnodeVersion | None:
        """The state after the transaction `zxid`."""
        place = bisect_right(self.zxids, zxid)
        return self.states[place - 1] if place else None


class Changes:
    """The events that watches of one path may wait for, in order."""

    __slots__ = ("events", "paths", "zxids")

    def __init__(self) -> None:
        self.zxids: list[int] = []
        self.events: list[EventType] = []
        self.paths: list[str] = []

    def add(self, zxid: int, event: EventType, path: str) -> None:
        self.zxids.append(zxid)
        self.events.append(event)
        self.paths.append(path)


class Sequence:
    """`order` has the zxids in order of delivery. Without `histories` only the present tree is kept."""

    def __init__(self, findings: Findings, histories: bool = True, system_znodes: bool = False) -> None:
        self._findings = findings
        self._keeps = histories
        self.order: list[int] = []
        self.txns: list[Txn] = []
        self.place: dict[int, int] = {}
        self.floor = 0
        """The newest zxid that was forgotten. What is older is not checked."""
        self.tree = DataTree(system_znodes)
        self.histories: dict[str, History] = {}
        self.changes: dict[str, Changes] = {}
        self.all_changes = Changes()
        self._last_xid: dict[int, int] = {}
        self._children: Counter[str] = Counter()
        """`ZnodeVersion.children` by path, as of now."""
        self._below: dict[str, list[str]] = {}
        """By path: the paths of all children that it has ever had."""
        self._owned: dict[int, dict[str, None]] = {}
        """By session: the paths of all ephemerals that it has ever had."""
        self._take_tree()

    def begin_after(self, tree: DataTree) -> None:
        """Take a server's word for what was delivered before the checking began."""
        self.tree.restore(tree.contents())
        self.floor = tree.last_zxid.number
        self._take_tree()

    def _take_tree(self) -> None:
        for znode in self.tree.walk():
            self._children[znode.path] = sum(map(name_hash, znode.children))
            self._keep(self.floor, znode.path)

    @property
    def last(self) -> int:
        """The last zxid; 0 if there is none."""
        return self.order[-1] if self.order else self.floor

    def txn(self, zxid: int) -> Txn | None:
        """The transaction with this zxid; None if there is none."""
        place = self.place.get(zxid)
        return self.txns[place] if place is not None else None

    def held(self, path: str, zxid: int) -> ZnodeVersion | None:
        """The znode after the transaction `zxid`; None if it did not exist."""
        history = self.histories.get(path)
        return history.at(zxid) if history is not None else None

    def children(self, path: str, zxid: int) -> list[str]:
        """The names of the znode's children after the transaction `zxid`."""
        return sorted(name_of(child) for child in self._below.get(path, ()) if self.held(child, zxid))

    def count_below(self, path: str, zxid: int) -> int:
        """The number of the znode's descendants after the transaction `zxid`."""
        found = [path]
        for above in found:
            found += [child for child in self._below.get(above, ()) if self.held(child, zxid)]
        return len(found) - 1

    def ephemerals(self, session_id: int, zxid: int) -> list[str]:
        """The paths of the session's ephemerals after the transaction `zxid`, sorted."""
        states = ((path, self.held(path, zxid)) for path in self._owned.get(session_id, ()))
        return sorted(path for path, held in states if held and held.stat.ephemeral_owner == session_id)

    # ------------------------------------------------------------ growing

    def append(self, zxid: int, txn: Txn) -> None:
        """Take a transaction that a server is the first to deliver."""
        self.place[zxid] = len(self.order)
        self.order.append(zxid)
        self.txns.append(txn)
        self._in_order_of_session(zxid, txn)
        misfit = self._misfit(txn)
        if misfit:
            self._findings.add(PRIMARY_ORDER, f"the transaction {zxid_of(zxid)} does not fit the tree", cause=misfit)
        try:
            changes = self.tree.apply(txn, zxid_of(zxid))
        except KeyError as error:
            self._findings.add(PRIMARY_ORDER, f"{zxid_of(zxid)} changes {error}, which does not exist")
            return
        if not self._keeps:
            if len(self.order) >= 2 * KEPT:
                self._forget_oldest()
            return
        for event, path, _ in changes:
            self.changes.setdefault(path, Changes()).add(zxid, event, path)
            self.all_changes.add(zxid, event, path)
            if event in (EventType.NODE_CREATED, EventType.NODE_DELETED):
                sign = 1 if event is EventType.NODE_CREATED else -1
                self._children[parent_of(path)] += sign * name_hash(name_of(path))
        touched = [txn.body.path] if isinstance(txn.body, SetAclTxn) else [change.path for change in changes]
        for path in dict.fromkeys(touched):
            self._keep(zxid, path)

    def _forget_oldest(self) -> None:
        """Memory must not grow for as long as a live session runs."""
        self.floor = self.order[-KEPT - 1]
        del self.order[:-KEPT], self.txns[:-KEPT]
        self.place = {zxid: place for place, zxid in enumerate(self.order)}

    def _keep(self, zxid: int, path: str) -> None:
        """Record the present state of the znode."""
        history = self.histories.get(path)
        if history is None:
            history = self.histories[path] = History()
            if path != ROOT:
                self._below.setdefault(parent_of(path), []).append(path)
        znode = self.tree.get(path)
        held = None
        if znode is not None:
            held = ZnodeVersion(znode.data, znode.stat, znode.acl, self._children[path], znode.kind, znode.ttl)
        if znode is not None and znode.ephemeral_owner:
            self._owned.setdefault(znode.ephemeral_owner, {})[path] = None
        history.zxids.append(zxid)
        history.states.append(held)

    def _in_order_of_session(self, zxid: int, txn: Txn) -> None:
        if not txn.xid or isinstance(txn.body, CreateSessionTxn | ErrorTxn):
            return  # An error changes nothing: SESSIONMOVED rejects requests that arrive late through another server.
        last = self._last_xid.get(txn.session_id, 0)
        if txn.xid <= last:
            what = f"request {txn.xid} of session {txn.session_id:#x} took effect at {zxid_of(zxid)}"
            self._findings.add(FIFO, f"{what}, after request {last} of that session")
        self._last_xid[txn.session_id] = max(last, txn.xid)

    # ------------------------------------------------------------ validity

    def _misfit(self, txn: Txn) -> str:
        """Why the transaction does not fit the tree; empty if it does. The leader should have rejected it."""
        tree = self.tree
        match txn.body:
            case CreateTxn() | DeleteTxn() | SetDataTxn() as body:
                return self._misfit_of_one(body, txn)
            case MultiTxn(txns):
                return self._misfit_of_many(txns, txn)
            case SetAclTxn(path, _, version):
                znode = tree.get(path)
                return "" if znode and znode.aversion + 1 == version else f"{path} has a different ACL version"
            case CreateSessionTxn():
                return f"session {txn.session_id:#x} exists already" if txn.session_id in tree.sessions else ""
            case CloseSessionTxn(paths):
                mine = tree.paths_of(txn.session_id)
                if paths == mine:
                    return ""
                deleted, owned = (" ".join(group) or "nothing" for group in (paths, mine))
                return f"it ends session {txn.session_id:#x} and deletes {deleted}, but that session owns {owned}"
            case _:
                return ""

    def _misfit_of_one(self, body: CreateTxn | DeleteTxn | SetDataTxn, txn: Txn) -> str:
        znode = self.tree.get(body.path)
        if isinstance(body, CreateTxn):
            return self._misfit_of_creation(body, znode, txn)
        if znode is None:
            return f"{body.path} does not exist"
        if isinstance(body, DeleteTxn):
            return f"{body.path} has children" if znode.children else ""
        return "" if znode.version + 1 == body.version else f"{body.path} has version {znode.version}"

    def _misfit_of_many(self, txns: tuple[CreateTxn | DeleteTxn | SetDataTxn, ...], txn: Txn) -> str:
        """Check each part against the tree that the parts before it produce."""
        version: dict[str, int | None] = {}
        """The version of each path so far; None if there is no znode."""
        for body in txns:
            znode = self.tree.get(body.path)
            now = version.get(body.path, znode.version if znode is not None else None)
            if isinstance(body, CreateTxn) == (now is not None):
                return f"{body.path} {'exists already' if now is not None else 'does not exist'}"
            if isinstance(body, SetDataTxn) and now is not None and now + 1 != body.version:
                return f"{body.path} has version {now}"
            version[body.path] = body.version if isinstance(body, SetDataTxn) else 0
            if isinstance(body, DeleteTxn):
                version[body.path] = None
        return self._misfit_of_one(txns[0], txn) if txns else ""

    def _misfit_of_creation(self, body: CreateTxn, znode: Znode | None, txn: Txn) -> str:
        parent = self.tree.get(parent_of(body.path))
        if znode is not None:
            return f"{body.path} exists already"
        if parent is None:
            return f"{body.path} has no parent"
        if parent.ephemeral_owner:
            return f"the parent of {body.path} is ephemeral"
        if body.ephemeral_owner and body.ephemeral_owner not in self.tree.sessions:
            return f"{body.path} belongs to session {txn.session_id:#x}, which has ended"
        return "" if parent.created + 1 == body.parent_cversion else f"the number of {body.path} was used before"
