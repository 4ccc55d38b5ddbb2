"""The requests of the workload's shares `recipes` and `unusual`, which reach what its other operations leave out.

The choices follow from an operation's key and value. So they stay the same when a failure is shrunk, and need no random
numbers.
"""

from collections.abc import Sequence
from zlib import crc32

from msgspec.structs import replace

from algorithms.keeper import commands as c
from algorithms.keeper.commands import OPEN_ACL, Acl, Mode, WatchMode
from algorithms.keeper.errors import Error
from algorithms.keeper.tree.acl import digest_of
from algorithms.machine import Failed, Ok, Record
from algorithms.units import MS

SHARED = "/shared"
SEMAPHORE = "/semaphore"
ELECTION = "/vote"
BARRIER = "/barrier"
GROUP = "/team"
QUEUE = "/jobs"
RESOURCE = "report"
"""The holders of all locks write to it, so many tokens are outdated and must be rejected."""
LEAVING: dict[type, type] = {c.Lock: c.Unlock, c.Elect: c.Resign, c.EnterBarrier: c.LeaveBarrier, c.Join: c.Leave}
OPERATIONS_BEFORE_CANCEL = 4
"""How many other operations a client makes while a recipe waits, before it cancels the recipe."""

LOGIN = "ann:secret"
ACLS = (
    (Acl("auth", "", "cdrwa"),),
    (Acl("digest", digest_of(LOGIN), "cdrwa"), Acl("world", "anyone", "r")),
    (Acl("ip", "10.0.0.2/31", "cdrw"), Acl("world", "anyone", "a")),
    *((Acl("world", "anyone", perms),) for perms in ("cdwa", "cdra", "drwa", "crwa")),
)
PARENTS = "/box", "/box2"
"""One name begins with the other, although neither znode is below the other."""


class Choices:
    """A few choices for one operation."""

    def __init__(self, key: str, value: str) -> None:
        self._left = crc32(f"{value} {key}".encode()) * 0x9E3779B97F4A7C15 >> 24

    def of[T](self, among: Sequence[T]) -> T:
        """One of these."""
        self._left, place = divmod(self._left, len(among))
        return among[place]


class RecipeRequests:
    """One client's way through all recipes. A second loop of the workload interrupts what the first one waits for."""

    def __init__(self) -> None:
        self._open: Record | None = None
        self._waited = 0
        self._has_begun = False
        self._held: Record | None = None
        """The command for the lock, the election or the barrier that the client has."""

    def next(self, choices: Choices, value: str) -> Record:
        """The next step."""
        if self._open is not None:
            self._waited += 1
            return self._interruption(self._open, choices, value)
        self._open = self._step(choices, value)
        self._waited = 0
        return self._open

    def last(self) -> Record | None:
        """What releases the lock, the election or the barrier that the client has."""
        return _leaving(self._held) if self._held is not None else None

    def learn(self, command: Record, result: Record) -> None:
        """Take the result of any request."""
        if command is not self._open:
            return
        self._open = None
        if isinstance(command, c.Lock | c.Elect | c.EnterBarrier) and isinstance(result, Ok):
            self._held = command
        elif command == self.last() and result != Failed(Error.NOTREADONLY.reason):
            self._held = None

    def _step(self, choices: Choices, value: str) -> Record:
        held = self._held
        if not self._has_begun:  # After a restart, the znode of the former session is still there.
            self._has_begun = True
            return c.Join(GROUP)
        if isinstance(held, c.Lock | c.Elect):
            return choices.of((_leaving(held), *[c.Guarded(held.path, RESOURCE, value)] * 2))
        if held is not None:
            return _leaving(held)
        lock = c.Lock(SHARED, choices.of((False, True)), choices.of((False, False, True)), timeout=_timeout(choices))
        semaphore = c.Lock(SEMAPHORE, permits=choices.of((1, 2, 2, 3)), timeout=_timeout(choices))
        return choices.of((
            lock, lock, lock, semaphore, semaphore, c.Elect(ELECTION), c.EnterBarrier(BARRIER, 2),
            c.EnterBarrier(BARRIER, 2), c.Enqueue(QUEUE, value), c.Enqueue(QUEUE, value), c.Dequeue(QUEUE),
            c.Dequeue(QUEUE), c.Join(GROUP), c.Join(GROUP), c.Leave(GROUP), c.Members(GROUP), c.Look(RESOURCE),
            c.SetData("/k1", value), c.Multi((c.SetData("/k1", value),)), c.Create("/k1", value, Mode.EPHEMERAL),
            c.CloseSession(),
        ))  # fmt: skip

    def _interruption(self, waiting: Record, choices: Choices, value: str) -> Record:
        """A change of servers loses the reply that is under way. A second request must leave the first one intact."""
        if self._waited > OPERATIONS_BEFORE_CANCEL or choices.of(range(5)) == 0:
            if isinstance(waiting, c.Lock | c.Elect):
                return _leaving(waiting)
            if isinstance(waiting, c.Dequeue):
                return c.Enqueue(QUEUE, value)
            if self._waited > 2 * OPERATIONS_BEFORE_CANCEL and isinstance(waiting, c.EnterBarrier | c.LeaveBarrier):
                return c.CloseSession()
        if isinstance(waiting, c.CloseSession):
            return c.Create("/k1", value, Mode.EPHEMERAL)
        if self._waited == 1:
            return choices.of((*[c.Reconnect()] * (1 if isinstance(waiting, c.Create) else 11), c.CloseSession()))
        # It is a copy, so that `learn` can tell it from the original.
        again = c.Members(GROUP) if isinstance(waiting, c.Enqueue | c.Guarded) else replace(waiting)
        return choices.of((c.Reconnect(), c.Join(GROUP), c.Members(GROUP), c.Look(RESOURCE), again))


def _leaving(command: Record) -> Record:
    assert isinstance(command, c.Lock | c.Elect | c.EnterBarrier | c.Join), f"{command} takes nothing to release."
    leaving: Record = LEAVING[type(command)](command.path)
    return leaving


def _timeout(choices: Choices) -> int:
    """Some locks time out while their znode is being created."""
    return choices.of((0, 0, 3 * MS, 12 * MS, 100 * MS, 250 * MS))


def unusual(choices: Choices, value: str, logs_in: bool) -> Record:
    """An operation on a few znodes of every kind, with ACLs, versions and watches of every kind."""
    parent = choices.of((*PARENTS, PARENTS[0]))
    child = f"{parent}/{choices.of('aab')}"
    path = choices.of((parent, child))
    version = choices.of((-1, -1, 0, 1))
    acl = choices.of((OPEN_ACL, choices.of(ACLS)))
    mode = choices.of((Mode.PERSISTENT, Mode.CONTAINER, Mode.CONTAINER, Mode.EPHEMERAL, Mode.PERSISTENT_WITH_TTL))
    ttl = 300 * MS if mode is Mode.PERSISTENT_WITH_TTL else 0
    create = c.Create(path, value, mode, acl, ttl)
    change = c.SetData(path, value, version)
    delete = c.Delete(path, version)
    recursive = c.AddWatch(parent, WatchMode.PERSISTENT_RECURSIVE)
    logins = [c.AddAuth("digest", LOGIN)] * 3 if logs_in else []
    special = (c.AddWatch(path), recursive, c.RemoveWatches(path), *logins)
    return choices.of((
        create, create, create, c.Create(child, value, Mode.EPHEMERAL), delete, delete, c.Delete(child), change,
        c.Create(f"{parent}/n-", value, Mode.PERSISTENT_SEQUENTIAL_WITH_TTL, ttl=100 * MS),
        c.Multi((c.Create(parent, value, Mode.CONTAINER), c.Create(child, value))),
        c.Multi((c.Delete(child), c.Delete(parent))), c.Multi((c.Check(parent, version), change, c.Delete(child))),
        c.Multi((delete, create)), c.SetAcl(path, acl, version), c.SetAcl(path, OPEN_ACL), c.GetAcl(path),
        c.GetData(path, True), c.GetChildren(path, True), c.Exists(path, True), c.Sync(path),
        c.Reconnect(), choices.of(special), choices.of(special),
    ))  # fmt: skip
