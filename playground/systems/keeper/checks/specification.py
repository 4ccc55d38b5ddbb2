"""What a write must do to the tree, according to ZooKeeper's programmer's guide.

It shares no code with the leader's request processor, the servers' trees or their ACLs. A mistake in those is the same
on every server, so no comparison of servers would show it.
"""

from ipaddress import ip_address, ip_network
from typing import assert_never

from msgspec.structs import replace

from algorithms.binary import size_in_bytes
from algorithms.keeper.commands import Acl, Check, Create, Delete, Mode, SetAcl, SetData
from algorithms.keeper.errors import Error
from algorithms.keeper.messages import EventType, Stat
from algorithms.keeper.tree.acl import Credentials
from algorithms.keeper.zxid import zxid_of
from playground.systems.keeper.checks.sequence import Sequence, ZnodeVersion, name_hash

Part = Create | Delete | SetData | SetAcl | Check
KINDS = {
    Mode.PERSISTENT: "persistent", Mode.PERSISTENT_SEQUENTIAL: "persistent", Mode.CONTAINER: "container",
    Mode.EPHEMERAL: "ephemeral", Mode.EPHEMERAL_SEQUENTIAL: "ephemeral",
    Mode.PERSISTENT_WITH_TTL: "ttl", Mode.PERSISTENT_SEQUENTIAL_WITH_TTL: "ttl",
}  # fmt: skip
NUMBERED = (Mode.PERSISTENT_SEQUENTIAL, Mode.EPHEMERAL_SEQUENTIAL, Mode.PERSISTENT_SEQUENTIAL_WITH_TTL)


def permits(acl: tuple[Acl, ...], letter: str, credentials: Credentials) -> bool:
    """Whether the ACL gives this permission to a client with these credentials. An empty one is unknown, and does."""
    for entry in acl:
        if letter in entry.perms and (entry.scheme == "world" or _names(entry, credentials)):
            return True
    return not acl


def _names(acl: Acl, credentials: Credentials) -> bool:
    if acl.scheme != "ip":
        return (acl.scheme, acl.id) in credentials
    return any(scheme == "ip" and ip_address(name) in ip_network(acl.id, False) for scheme, name in credentials)


def children_ever(znode: ZnodeVersion) -> int:
    """How many children were created. `cversion` counts each creation and each deletion."""
    return (znode.stat.cversion + znode.stat.num_children) // 2


def is_unused(znode: ZnodeVersion, clock: int) -> bool:
    """Whether the keeper itself may remove the znode at this time of the leader's wall clock (us)."""
    if znode.stat.num_children:
        return False
    return znode.stat.cversion > 0 if znode.kind == "container" else 0 < znode.ttl < clock - znode.stat.mtime


class Draft:
    """The tree before the transaction `zxid`, with the changes that this transaction should make."""

    def __init__(self, sequence: Sequence, zxid: int, time: int, session_id: int, credentials: Credentials) -> None:
        self._sequence = sequence
        self._before = zxid - 1
        self._zxid = zxid_of(zxid)
        self._time = time
        self._session_id = session_id
        self._credentials = credentials
        self.changed: dict[str, ZnodeVersion | None] = {}
        self.events: list[tuple[EventType, str]] = []

    def get(self, path: str) -> ZnodeVersion | None:
        """The znode with the changes so far."""
        return self.changed[path] if path in self.changed else self._sequence.held(path, self._before)

    # ------------------------------------------------------------ conditions

    def errors(self, part: Part) -> list[Error]:
        """Every reason to refuse a well-formed operation. A server may give any of them."""
        above = None if type(part) is SetData or type(part) is Check else self.get(_parent(part.path))
        if isinstance(part, Create):
            if above is None:
                return [Error.NONODE]
            reasons = {
                Error.NOAUTH: not permits(above.acl, "c", self._credentials),
                Error.NOCHILDRENFOREPHEMERALS: above.kind == "ephemeral",
                Error.NODEEXISTS: self.get(_name_given(part, above)) is not None,
            }
        else:
            znode = self.get(part.path)
            guard, letter = (above, "d") if isinstance(part, Delete) else (znode, _LETTERS[type(part)])
            version = znode and (znode.stat.aversion if isinstance(part, SetAcl) else znode.stat.version)
            reasons = {
                Error.NONODE: znode is None,
                Error.NOAUTH: guard is not None and not permits(guard.acl, letter, self._credentials),
                Error.BADVERSION: znode is not None and part.version not in (-1, version),
                Error.NOTEMPTY: znode is not None and isinstance(part, Delete) and znode.stat.num_children > 0,
            }
        return [error for error, applies in reasons.items() if applies]

    # ------------------------------------------------------------ changes

    def do(self, part: Part) -> None:
        """Carry out an operation that has no `errors`."""
        match part:
            case SetData(path, data):
                znode = self._existing(path)
                stat = replace(
                    znode.stat, version=znode.stat.version + 1, mzxid=self._zxid, mtime=self._time,
                    data_length=size_in_bytes(data),
                )  # fmt: skip
                self.changed[path] = ZnodeVersion(data, stat, *znode[2:])
                self.events.append((EventType.NODE_DATA_CHANGED, path))
            case Create():
                self._create(part)
            case Delete(path):
                self.changed[path] = None
                self._count_child(EventType.NODE_DELETED, path, -1)
            case SetAcl(path, acl):
                znode = self._existing(path)
                stat = replace(znode.stat, aversion=znode.stat.aversion + 1)
                self.changed[path] = znode._replace(acl=self._stored(acl), stat=stat)
            case Check():
                pass
            case _:
                assert_never(part)

    def _create(self, part: Create) -> None:
        path = _name_given(part, self._existing(_parent(part.path)))
        kind = KINDS[part.mode]
        zxid = self._zxid
        time = self._time
        owner = self._session_id if kind == "ephemeral" else 0
        stat = Stat(zxid, zxid, zxid, time, time, 0, 0, 0, owner, size_in_bytes(part.data), 0)
        self.changed[path] = ZnodeVersion(part.data, stat, self._stored(part.acl), 0, kind, part.ttl)
        self._count_child(EventType.NODE_CREATED, path, 1)

    def _count_child(self, event: EventType, path: str, more: int) -> None:
        parent = _parent(path)
        data, old, acl, children, kind, ttl = self._existing(parent)
        stat = replace(old, pzxid=self._zxid, cversion=old.cversion + 1, num_children=old.num_children + more)
        children += more * name_hash(path.rpartition("/")[2])
        self.changed[parent] = ZnodeVersion(data, stat, acl, children, kind, ttl)
        self.events += (event, path), (EventType.NODE_CHILDREN_CHANGED, parent)

    def _existing(self, path: str) -> ZnodeVersion:
        znode = self.get(path)
        assert znode is not None, f"Only an operation without errors is carried out, and {path} is missing."
        return znode

    def _stored(self, acl: tuple[Acl, ...]) -> tuple[Acl, ...]:
        """The scheme `auth` stands for the client's logins."""
        if len(acl) == 1 and acl[0].scheme != "auth":
            return acl
        logins = [credential for credential in self._credentials if credential[0] != "ip"]
        named = ((entry, logins if entry.scheme == "auth" else [(entry.scheme, entry.id)]) for entry in acl)
        return tuple(dict.fromkeys(Acl(*who, entry.perms) for entry, whom in named for who in whom))


_LETTERS: dict[type, str] = {SetData: "w", SetAcl: "a", Check: "r"}


def _parent(path: str) -> str:
    return path.rpartition("/")[0] or "/"


def _name_given(part: Create, above: ZnodeVersion) -> str:
    return f"{part.path}{children_ever(above):010}" if part.mode in NUMBERED else part.path
