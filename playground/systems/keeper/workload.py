"""The workload of a keeper's clients: they change a few znodes, and make guarded writes under a lock.

Every value is written once. Counters decide which operation comes next, so no random numbers are needed. A client
acquires a lock, writes under it and releases it in three consecutive operations, which only a closed workload keeps in
order.
"""

from typing import Any

from msgspec.structs import replace

from algorithms.keeper import commands
from algorithms.keeper.commands import Mode
from algorithms.keeper.errors import Error
from algorithms.machine import Failed, Ok, Record
from playground.io import PERCENT
from playground.model import Operations, WorkloadSpec
from playground.system_api import Workloads
from playground.systems.keeper.varied_requests import Choices, RecipeRequests, unusual

LOCK = "/lock"
"""The path of the lock that a workload takes."""
ELECTION = "/election"
QUEUE = "/queue"
GROUP = "/group"
RESOURCE = "ledger"
"""The resource that the lock protects."""
CONTRADICTIONS = (Error.NONODE.reason, Error.NODEEXISTS.reason)


class KeeperWorkload(WorkloadSpec, frozen=True):
    """What clients do with znodes and recipes."""

    MIX = (
        "get", "delete", "create", "set", "children", "exists", "sync", "multi", "lock", "elect", "queue", "join",
        "recipes", "unusual",
    )  # fmt: skip
    RANGES = dict.fromkeys(("ephemeral", "watched"), PERCENT)
    CLIENT_FIELDS = ("lockers", "logins")

    get: int = 4
    delete: int = 1
    create: int = 2
    set: int = 2
    children: int = 1
    exists: int = 0
    sync: int = 0
    multi: int = 0
    lock: int = 0
    """The shares of operations on znodes. A lock is acquired, written under and released."""
    elect: int = 0
    queue: int = 0
    join: int = 0
    """The shares of further recipes. Each alternates: elect and resign, enqueue and dequeue, join and leave."""
    recipes: int = 0
    """The share of steps through all recipes in all their modes. While one waits, the next step interrupts it."""
    unusual: int = 0
    """The share of operations with ACLs, containers, times to live, persistent watches and changes of servers."""
    ephemeral: int = 0
    """The percentage of created znodes that are ephemeral."""
    watched: int = 0
    """The percentage of reads that leave a watch."""
    careful: bool = False
    """Clients check whether a znode exists before they send a request for it, so that few requests are refused."""
    lockers: tuple[str, ...] = ()
    """Clients that only acquire the lock, one request at a time, whatever the mix of the others."""
    logins: tuple[str, ...] = ()
    """Clients that make only `unusual` operations, and also log in with a password."""
    remembers: bool = False
    """Careful clients ask again only when a server contradicts them, and not after every failure."""

    def of(self, client: str) -> KeeperWorkload:
        nothing: dict[str, Any] = dict.fromkeys(self.MIX, 0)
        if client in self.lockers:
            return replace(self, kind="closed", concurrency=1, **nothing | {"lock": 1})
        if client in self.logins:
            return replace(self, **nothing | {"unusual": 1})
        return replace(self, logins=()) if self.logins else self


class KeeperOperations(Operations):
    """Creates the requests. The key k3 becomes the znode /k3."""

    def __init__(self, workload: KeeperWorkload) -> None:
        self._ephemeral = workload.ephemeral
        self._watched = workload.watched
        self._careful = workload.careful
        self._logs_in = bool(getattr(workload, "logins", ()))
        self._remembers = getattr(workload, "remembers", False)
        self._creates = self._reads = self._locks = self._sets = 0
        self._second_half: Record | None = None
        """What ends the election, or undoes the enqueue or the join, that came last."""
        self._exists: dict[str, bool] = {}
        """By path: whether the znode exists, as far as this client knows."""
        self._recipes = RecipeRequests()

    def operation(self, f: str, key: str, value: str) -> Record:
        if f == "recipes":
            return self._recipes.next(Choices(key, value), value)
        if f == "unusual":
            return unusual(Choices(key, value), value, self._logs_in)
        if f in ("lock", "elect", "queue", "join"):
            return self._recipe(f, value)
        path = f"/{key}"
        return self._operation(self._possible(f, path) if self._careful else f, path, value)

    def _possible(self, f: str, path: str) -> str:
        """Replace an operation that would fail because the znode exists, or does not. If that is unknown, ask first."""
        if f not in ("create", "set", "get", "delete", "multi"):
            return f
        if path not in self._exists:
            return "exists"
        if self._exists[path]:
            return "set" if f == "create" else f
        return "create"

    def learn(self, command: Record, result: Record) -> None:
        """Remember whether the znode exists. After a failure that is unknown, because another client has changed it."""
        self._recipes.learn(command, result)
        match command, result:
            case commands.Enqueue(), _ if not isinstance(result, Ok) and self._second_half == commands.Dequeue(QUEUE):
                self._second_half = None  # It might wait for an item that never comes.
            case commands.Exists(path), Ok(found):
                self._exists[path] = bool(found)
            case commands.Create(path), Ok():
                self._exists[path] = True
            case commands.Delete(path), Ok():
                self._exists[path] = False
            case ((commands.Create(path) | commands.Delete(path) | commands.SetData(path) | commands.GetData(path)), _):
                is_contradicted = isinstance(result, Failed) and result.reason in CONTRADICTIONS
                if is_contradicted or not (isinstance(result, Ok) or self._remembers):
                    self._exists.pop(path, None)

    def _operation(self, f: str, path: str, value: str) -> Record:
        match f:
            case "create":
                return commands.Create(path, value, self._mode())
            case "set":
                return commands.SetData(path, value, self._version())
            case "get":
                return commands.GetData(path, self._watch())
            case "delete":
                return commands.Delete(path)
            case "children":
                return commands.GetChildren("/", self._watch())
            case "exists":
                return commands.Exists(path, self._watch())
            case "sync":
                return commands.Sync("/")
            case "multi":
                return commands.Multi(
                    (commands.Check(path), commands.SetData(path, value), commands.SetData(path, value))
                )
            case _:
                raise AssertionError(f"a keeper has no operation {f}")

    def last(self) -> Record | None:
        """End the recipe that is under way, because others may wait for that."""
        return commands.Unlock(LOCK) if self._locks % 3 else self._second_half or self._recipes.last()

    def _recipe(self, f: str, value: str) -> Record:
        """One recipe ends before the next begins: a leader and a lock's holder could otherwise wait for each other."""
        command = self._second_half
        self._second_half = None
        if command is not None:
            return command
        if f == "lock" or self._locks % 3:
            return self._lock(value)
        halves: dict[str, tuple[Record, Record]] = {
            "elect": (commands.Elect(ELECTION), commands.Resign(ELECTION)),
            "queue": (commands.Enqueue(QUEUE, value), commands.Dequeue(QUEUE)),
            "join": (commands.Join(GROUP), commands.Leave(GROUP)),
        }
        command, self._second_half = halves[f]
        return command

    def _mode(self) -> Mode:
        self._creates += 1
        return Mode.EPHEMERAL if _turn(self._creates, self._ephemeral) else Mode.PERSISTENT

    def _version(self) -> int:
        """Usually any version; every fourth time one of the first three, which may or may not match."""
        if self._careful:
            return -1
        self._sets += 1
        return self._sets // 4 % 3 if self._sets % 4 == 0 else -1

    def _watch(self) -> bool:
        self._reads += 1
        return _turn(self._reads, self._watched)

    def _lock(self, value: str) -> Record:
        self._locks += 1
        match self._locks % 3:
            case 1:
                return commands.Lock(LOCK)
            case 2:
                return commands.Guarded(LOCK, RESOURCE, value)
            case _:
                return commands.Unlock(LOCK)


class KeeperWorkloads(Workloads):
    default = KeeperWorkload()
    operations = staticmethod(KeeperOperations)


def _turn(number: int, share: int) -> bool:
    """Whether number `number` is one of the `share` in a hundred."""
    return number * share // 100 > (number - 1) * share // 100
