"""The leader's request processor: it turns requests into transactions (Hunt, Konar, Junqueira, Reed 2010, 4.1).

"Set /a if its version is 4" is a request; "/a now has this data and version 5" is a transaction. Only the leader
decides whether the condition holds. All servers then apply the same result, and applying it twice does no harm.

The leader proposes many transactions before the first of them is applied. So a condition must be checked against the
tree as it will be once everything already proposed has been applied. For each znode that an outstanding transaction
changes, the processor therefore keeps its expected state (ZooKeeper's `outstandingChangesForPath`).

A request that fails becomes an `ErrorTxn`, so that its reply, too, comes in order.
"""

from __future__ import annotations

from collections import deque
from typing import NamedTuple

from algorithms.binary import size_in_bytes
from algorithms.keeper.commands import Acl, Check, Create, Delete, Mode, Multi, SetAcl, SetData, Write
from algorithms.keeper.errors import Error
from algorithms.keeper.tree.acl import Credentials, allows, fixed
from algorithms.keeper.tree.data_tree import DataTree
from algorithms.keeper.tree.paths import ROOT, numbered, parent_of, why_not
from algorithms.keeper.txns import (
    Body,
    CloseSessionTxn,
    CreateTxn,
    DeleteTxn,
    ErrorTxn,
    MultiTxn,
    SetAclTxn,
    SetDataTxn,
)
from algorithms.keeper.zxid import Zxid

KINDS = {
    Mode.CONTAINER: "container",
    Mode.PERSISTENT_WITH_TTL: "ttl",
    Mode.PERSISTENT_SEQUENTIAL_WITH_TTL: "ttl",
    Mode.EPHEMERAL: "ephemeral",
    Mode.EPHEMERAL_SEQUENTIAL: "ephemeral",
}
"""`ZnodeView.kind` by mode; the kind of all other modes is `persistent`."""


class Expected(NamedTuple):
    """The state of a znode once all outstanding transactions are applied (ZooKeeper's ChangeRecord)."""

    exists: bool
    version: int = 0
    aversion: int = 0
    created: int = 0
    children: int = 0
    owner: int = 0
    acl: tuple[Acl, ...] = ()


class Requester(NamedTuple):
    """The session that a request comes from. `max_data` in bytes."""

    session_id: int
    credentials: Credentials
    max_data: int


class Refused(Exception):
    """The operation fails, and nothing of it is done."""

    def __init__(self, error: Error) -> None:
        super().__init__(error.name)
        self.error = error


class RequestProcessor:
    """The outstanding changes of one leader."""

    def __init__(self, tree: DataTree) -> None:
        self._tree = tree
        self._expected: dict[str, Expected] = {}
        self._changed_by: dict[str, Zxid] = {}
        """The last outstanding transaction that changes each path."""
        self._outstanding: deque[tuple[Zxid, tuple[str, ...]]] = deque()
        """The outstanding transactions in order, with the paths that each changes."""
        self._before: dict[str, Expected | None] = {}
        """What was expected before the transaction under construction, for each path that it changes."""
        self.closing: dict[int, None] = {}
        """Sessions whose end is proposed. No further request of theirs is carried out."""

    # ------------------------------------------------------------ what is outstanding

    def proposed(self, zxid: Zxid) -> None:
        """The transaction made last was proposed as `zxid`."""
        if self._before:
            self._outstanding.append((zxid, tuple(self._before)))
            self._changed_by.update(dict.fromkeys(self._before, zxid))
            self._before = {}

    def delivered(self, zxid: Zxid) -> None:
        """The tree has everything up to `zxid`, so its own state counts again."""
        while self._outstanding and self._outstanding[0][0] <= zxid:
            by, paths = self._outstanding.popleft()
            for path in paths:
                if self._changed_by[path] == by:
                    del self._changed_by[path], self._expected[path]

    def expected(self, path: str) -> Expected:
        """The state of a znode once everything proposed is applied."""
        found = self._expected.get(path)
        if found is not None:
            return found
        znode = self._tree.get(path)
        if znode is None:
            return Expected(False)
        return Expected(
            True, znode.version, znode.aversion, znode.created, len(znode.children), znode.ephemeral_owner, znode.acl
        )

    def _expect(self, path: str, expected: Expected) -> None:
        self._before.setdefault(path, self._expected.get(path))
        self._expected[path] = expected

    def _roll_back(self) -> None:
        """Drop the transaction under construction."""
        for path, expected in self._before.items():
            if expected is None:
                del self._expected[path]
            else:
                self._expected[path] = expected
        self._before = {}

    # ------------------------------------------------------------ one request

    def prepare(self, operation: Write, requester: Requester) -> Body:
        """The transaction that carries out `operation`, or an `ErrorTxn` that says why it fails."""
        if requester.session_id in self.closing or requester.session_id not in self._tree.sessions:
            return ErrorTxn(Error.SESSIONEXPIRED)
        try:
            match operation:
                case Multi(operations):
                    return self._multi(operations, requester)
                case SetAcl():
                    return self._set_acl(operation, requester)
                case _:
                    body = self._one(operation, requester)
                    assert body is not None, "a check belongs into a multi"
                    return body
        except Refused as refusal:
            self._roll_back()
            return ErrorTxn(refusal.error)

    def close_session(self, session_id: int, expired: bool) -> CloseSessionTxn:
        """End a session with all its ephemerals, including those whose creation is still outstanding."""
        mine = [path for path in self._tree.paths_of(session_id) if path not in self._expected]
        mine += [path for path, znode in self._expected.items() if znode.exists and znode.owner == session_id]
        paths = tuple(sorted(mine))
        for path in paths:
            self._expect_deleted(path)
        self.closing[session_id] = None
        return CloseSessionTxn(paths, expired)

    def remove_unused(self, path: str) -> DeleteTxn | None:
        """Delete a container or TTL znode; None if an outstanding transaction changes it."""
        if path in self._expected:
            return None
        self._expect_deleted(path)
        return DeleteTxn(path)

    def _expect_deleted(self, path: str) -> None:
        parent = parent_of(path)
        above = self.expected(parent)
        self._expect(path, Expected(False))
        self._expect(parent, above._replace(children=above.children - 1))

    def _multi(self, operations: tuple[Create | Delete | SetData | Check, ...], requester: Requester) -> Body:
        done: list[CreateTxn | DeleteTxn | SetDataTxn] = []
        for place, operation in enumerate(operations):
            try:
                body = self._one(operation, requester)
            except Refused as refusal:
                self._roll_back()
                rest = len(operations) - place - 1
                errors = (Error.OK,) * place + (refusal.error,) + (Error.RUNTIMEINCONSISTENCY,) * rest
                return ErrorTxn(refusal.error, errors)
            if body is not None:
                done.append(body)
        return MultiTxn(tuple(done))

    def _one(
        self, operation: Create | Delete | SetData | Check, requester: Requester
    ) -> CreateTxn | DeleteTxn | SetDataTxn | None:
        match operation:
            case Create():
                return self._create(operation, requester)
            case Delete():
                return self._delete(operation, requester)
            case SetData():
                return self._set_data(operation, requester)
            case Check(path, version):
                self._existing(path, version, "r", requester)
                return None

    # ------------------------------------------------------------ the operations

    def _create(self, operation: Create, requester: Requester) -> CreateTxn:
        mode = operation.mode
        path = operation.path
        _check_path(path, mode.sequential)
        if path == ROOT and not mode.sequential:
            raise Refused(Error.NODEEXISTS)
        _check_size(operation.data, requester)
        if not mode.allows(operation.ttl):
            raise Refused(Error.BADARGUMENTS)
        parent = parent_of(numbered(path, 0) if mode.sequential else path)
        acl = _checked_acl(operation.acl, requester)
        above = self._existing(parent, -1, "c", requester)
        if above.owner:
            raise Refused(Error.NOCHILDRENFOREPHEMERALS)
        if mode.sequential:
            path = numbered(path, above.created)
        if self.expected(path).exists:
            raise Refused(Error.NODEEXISTS)
        owner = requester.session_id if mode.ephemeral else 0
        created = above.created + 1
        self._expect(parent, above._replace(created=created, children=above.children + 1))
        self._expect(path, Expected(True, owner=owner, acl=acl))
        return CreateTxn(path, operation.data, acl, KINDS.get(mode, "persistent"), owner, created, operation.ttl)

    def _delete(self, operation: Delete, requester: Requester) -> DeleteTxn:
        _check_path(operation.path)
        if operation.path in self._tree.built_in:
            raise Refused(Error.BADARGUMENTS)
        parent = parent_of(operation.path)
        if self.expected(parent).exists:
            self._existing(parent, -1, "d", requester)
        found = self._existing(operation.path, operation.version, "", requester)
        if found.children:
            raise Refused(Error.NOTEMPTY)
        self._expect_deleted(operation.path)
        return DeleteTxn(operation.path)

    def _set_data(self, operation: SetData, requester: Requester) -> SetDataTxn:
        _check_size(operation.data, requester)
        found = self._existing(operation.path, operation.version, "w", requester)
        self._expect(operation.path, found._replace(version=found.version + 1))
        return SetDataTxn(operation.path, operation.data, found.version + 1)

    def _set_acl(self, operation: SetAcl, requester: Requester) -> SetAclTxn:
        _check_path(operation.path)
        acl = _checked_acl(operation.acl, requester)
        found = self._existing(operation.path, -1, "a", requester)
        if operation.version not in (-1, found.aversion):
            raise Refused(Error.BADVERSION)
        self._expect(operation.path, found._replace(aversion=found.aversion + 1, acl=acl))
        return SetAclTxn(operation.path, acl, found.aversion + 1)

    def _existing(self, path: str, version: int, permission: str, requester: Requester) -> Expected:
        """The expected state of a znode, which must exist, permit the operation and have this version."""
        _check_path(path)
        found = self.expected(path)
        if not found.exists:
            raise Refused(Error.NONODE)
        if permission and not allows(found.acl, permission, requester.credentials):
            raise Refused(Error.NOAUTH)
        if version not in (-1, found.version):
            raise Refused(Error.BADVERSION)
        return found


def _check_path(path: str, sequential: bool = False) -> None:
    if why_not(path, sequential):
        raise Refused(Error.BADARGUMENTS)


def _checked_acl(acl: tuple[Acl, ...], requester: Requester) -> tuple[Acl, ...]:
    """The ACL as it is stored. Raises Refused if it is not valid."""
    found = fixed(acl, requester.credentials)
    if isinstance(found, Error):
        raise Refused(found)
    return found


def _check_size(data: str, requester: Requester) -> None:
    if size_in_bytes(data) > requester.max_data:
        raise Refused(Error.BADARGUMENTS)
