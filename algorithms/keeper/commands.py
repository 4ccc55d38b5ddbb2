"""The commands of a client: ZooKeeper's operations, and the recipes built from them.

Each docstring says what the command returns. Paths begin with "/" and, except for the root, do not end with one.
`version` -1 matches any version.
"""

from __future__ import annotations

from enum import Enum

from algorithms.machine import Microseconds, Record


class Mode(Enum):
    """ZooKeeper's CreateMode."""

    PERSISTENT = "persistent"
    PERSISTENT_SEQUENTIAL = "persistent_sequential"
    EPHEMERAL = "ephemeral"
    EPHEMERAL_SEQUENTIAL = "ephemeral_sequential"
    CONTAINER = "container"
    PERSISTENT_WITH_TTL = "persistent_with_ttl"
    PERSISTENT_SEQUENTIAL_WITH_TTL = "persistent_sequential_with_ttl"

    @property
    def sequential(self) -> bool:
        """Whether the name gets a ten-digit number, larger than all that its parent has given out before."""
        return "sequential" in self.value

    @property
    def ephemeral(self) -> bool:
        """Whether the znode is deleted when the session that created it ends."""
        return self.value.startswith("ephemeral")

    def allows(self, ttl: Microseconds) -> bool:
        """Whether this mode permits this TTL (EphemeralType.validateTTL)."""
        return 0 < ttl <= LONGEST_TTL if self.value.endswith("ttl") else ttl == 0


LONGEST_TTL: Microseconds = 0xFF_FFFF_FFFF * 1_000
"""Almost 35 years: ZooKeeper stores a TTL as milliseconds in 40 bits (EphemeralType.TTL)."""


class WatchMode(Enum):
    """A `STANDARD` watch fires once; the others fire until they are removed (ZooKeeper 3.6, addWatch)."""

    STANDARD = "standard"
    PERSISTENT = "persistent"
    PERSISTENT_RECURSIVE = "persistent_recursive"


class Acl(Record, frozen=True):
    """Grants `perms`, some of the letters `cdrwa`, to `world:anyone`, `digest:user:hash` or `auth:`."""

    scheme: str
    id: str
    perms: str


OPEN_ACL = (Acl("world", "anyone", "cdrwa"),)


# ---------------------------------------------------------------- writes


class Create(Record, frozen=True):
    """Returns the path, with its number if the mode is sequential."""

    path: str
    data: str = ""
    mode: Mode = Mode.PERSISTENT
    acl: tuple[Acl, ...] = OPEN_ACL
    ttl: Microseconds = 0
    """How long a TTL znode may stay unchanged and without children."""


class Delete(Record, frozen=True):
    """Returns nothing. Fails if the znode has children."""

    path: str
    version: int = -1


class SetData(Record, frozen=True):
    """Returns the new version."""

    path: str
    data: str
    version: int = -1


class SetAcl(Record, frozen=True):
    """Returns the new aversion, the version of the ACL."""

    path: str
    acl: tuple[Acl, ...]
    version: int = -1


class Check(Record, frozen=True):
    """Only within a multi, which fails unless the znode has this version."""

    path: str
    version: int = -1


class Multi(Record, frozen=True):
    """Does all of the operations or none. Returns their results, joined by spaces."""

    operations: tuple[Create | Delete | SetData | Check, ...]


# ---------------------------------------------------------------- reads, answered by the client's own server


class GetData(Record, frozen=True):
    """Returns the data."""

    path: str
    watch: bool = False


class Exists(Record, frozen=True):
    """Returns whether the znode exists. `watch` may also wait for one that does not exist yet."""

    path: str
    watch: bool = False


class GetStat(Record, frozen=True):
    """Returns the stat in words."""

    path: str


class GetChildren(Record, frozen=True):
    """Returns the names of the children, sorted and joined by spaces."""

    path: str
    watch: bool = False


class GetAcl(Record, frozen=True):
    """Returns the ACL in words."""

    path: str


class Sync(Record, frozen=True):
    """Returns nothing. Later reads of this client see at least what the leader had proposed when it received this."""

    path: str


class MultiRead(Record, frozen=True):
    """Reads several znodes at one zxid, and sets no watch. Each read may fail on its own. Returns how many did not."""

    operations: tuple[GetData | GetChildren, ...]


class GetAllChildrenNumber(Record, frozen=True):
    """Returns the number of znodes below `path`, at any depth."""

    path: str


class GetEphemerals(Record, frozen=True):
    """Returns the paths of the session's ephemerals that begin with the text `prefix`, sorted and joined by spaces."""

    prefix: str = "/"


# ---------------------------------------------------------------- watches, the session


class AddWatch(Record, frozen=True):
    """Set a persistent watch."""

    path: str
    mode: WatchMode = WatchMode.PERSISTENT


class RemoveWatches(Record, frozen=True):
    """Remove the client's watches of this path."""

    path: str


class RemoveWatchesOfKinds(Record, frozen=True):
    """Remove the client's watches of this path that are of one of these `kinds`, as in `WatchView`."""

    path: str
    kinds: tuple[str, ...]


class CheckWatches(Record, frozen=True):
    """Returns nothing. Fails unless the client has a watch of this path that is of one of these `kinds`."""

    path: str
    kinds: tuple[str, ...]


class WhoAmI(Record, frozen=True):
    """Returns the connection's identities as `scheme:user`, joined by spaces."""


class AddAuth(Record, frozen=True):
    """Add credentials to the session: the scheme `digest` and `user:password`."""

    scheme: str
    auth: str


class Reconnect(Record, frozen=True):
    """Connect to `server` (empty: the next one) and keep the session."""

    server: str = ""


class CloseSession(Record, frozen=True):
    """End the session, which deletes its ephemerals at once. The next command opens a new one."""


Write = Create | Delete | SetData | SetAcl | Multi
Read = GetData | Exists | GetStat | GetChildren | GetAcl | Sync
Operation = Write | Read | AddWatch | RemoveWatches | AddAuth | Reconnect | CloseSession
OfRealClients = MultiRead | GetAllChildrenNumber | GetEphemerals | RemoveWatchesOfKinds | CheckWatches | WhoAmI
"""The operations that only real clients send. The command language has no words for them."""


# ---------------------------------------------------------------- recipes


class Lock(Record, frozen=True):
    """Wait for the lock at `path`. Returns its fencing token, the number of the lock znode's czxid.

    With `herd`, every waiting client watches the directory instead of its predecessor; only a lesson uses this. `guid`
    puts a unique prefix into the znode's name, so that the client finds it again if the reply to its creation is lost.
    """

    path: str
    shared: bool = False
    """Take a read lock, which others may share (the read-write lock recipe)."""
    herd: bool = False
    guid: bool = True
    permits: int = 1
    """How many clients may hold it at once; above 1 it is a semaphore. If contenders differ, the least counts."""
    timeout: int = 0
    """How long to wait (us); 0 for the client's `lock_wait`."""


class Unlock(Record, frozen=True):
    """Release the lock, or stop waiting for it."""

    path: str


class Elect(Record, frozen=True):
    """Become a candidate at `path` (the leader election recipe). Returns the fencing token once the client leads."""

    path: str


class Resign(Record, frozen=True):
    """Stop leading, or being a candidate."""

    path: str


class EnterBarrier(Record, frozen=True):
    """Wait until `size` clients have entered (the double barrier recipe)."""

    path: str
    size: int


class LeaveBarrier(Record, frozen=True):
    """Wait until all clients have left."""

    path: str


class Enqueue(Record, frozen=True):
    """Add an item to the queue at `path`. Returns the name of its znode."""

    path: str
    item: str


class Dequeue(Record, frozen=True):
    """Take the first item of the queue, waiting for one if it is empty. Returns the item."""

    path: str


class Join(Record, frozen=True):
    """Become a member of the group at `path`, until the session ends."""

    path: str


class Leave(Record, frozen=True):
    """Leave the group."""

    path: str


class Members(Record, frozen=True):
    """Returns the names of the members, sorted and joined by spaces."""

    path: str


class Guarded(Record, frozen=True):
    """Write `value` to the resource `name` outside of the keeper, under the lock at `path`.

    The client must hold the lock as far as it knows, and sends its token along. Returns the token. Fails if the
    resource has seen a newer one.
    """

    path: str
    name: str
    value: str


class Look(Record, frozen=True):
    """Returns the value of the resource `name`."""

    name: str


Recipe = (
    Lock | Unlock | Elect | Resign | EnterBarrier | LeaveBarrier | Enqueue | Dequeue | Join | Leave | Members
    | Guarded | Look
)  # fmt: skip
Command = Operation | Recipe
