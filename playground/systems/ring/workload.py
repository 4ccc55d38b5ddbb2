"""The requests that clients of a ring make by themselves: gets, puts and deletes, with the quorums of the workload."""

import re

from algorithms import kv
from algorithms.machine import Record
from algorithms.ring.commands import Delete, Quorum, Read, Write
from algorithms.ring.settings import RingSettings
from algorithms.ring.versions import Value
from playground.io import Table
from playground.model import Ask, Operations, Reach, WorkloadSpec
from playground.system_api import SimulationCost, Workloads
from playground.systems.ring.language import verbs
from playground.systems.ring.settings import check_reach


class RingWorkload(WorkloadSpec, frozen=True):
    """The shares of the operations, and the quorums of each request. A quorum of 0 uses the store's setting."""

    MIX = ("get", "put", "delete")

    get: int = 5
    put: int = 4
    delete: int = 1
    n: int = 0
    r: int = 0
    w: int = 0
    delete_new_keys: bool = False
    """Each delete is of a key of its own that nobody writes. No value can then come back, however short
    `tombstone_grace` is."""
    accepts_stale_reads: bool = False
    """Whether the stale reads of a sloppy quorum are reported without failing the run, as they are in any script."""


class RingOperations(Operations):
    """A put or delete replaces the versions that its client has seen, as tracked by the client machine."""

    def __init__(self, workload: RingWorkload) -> None:
        self._reads = Quorum(workload.n, workload.r, 0)
        self._writes = Quorum(workload.n, 0, workload.w)
        self._deletes_new_keys = workload.delete_new_keys

    def operation(self, f: str, key: str, value: str) -> Record:
        match f:
            case "get":
                return Read(key, self._reads)
            case "put":
                return Write(key, value, self._writes)
            case "delete":
                return Delete(f"{key}-{value.rstrip('.')}" if self._deletes_new_keys else key, self._writes)
            case _:
                raise AssertionError(f"a ring knows no {f}")


class RingWorkloads(Workloads):
    default = RingWorkload()
    operations = staticmethod(RingOperations)

    def cost(self, workload: RingWorkload | None, settings: RingSettings, servers: int) -> SimulationCost:
        """Charge a request for its replicas and its coordinator, however large the ring is."""
        idle_seconds = super().cost(workload, settings, servers).idle_seconds
        return super().cost(workload, settings, servers=2 * settings.n)._replace(idle_seconds=idle_seconds)

    def validate(self, table: Table, workload: RingWorkload, settings: RingSettings, nodes: tuple[str, ...]) -> None:
        super().validate(table, workload, settings, nodes)
        check_reach(table, workload.n or settings.n, workload.r or settings.r, workload.w or settings.w, nodes)


def unpadded(value: Value) -> Value:
    """A generated value, such as `v7`, `30` or `c1.30`, without the dots that fill it to its size."""
    match = isinstance(value, str) and re.fullmatch(r"(?=.{8})((?:v|[\w.]+\.)?\d+)\.+", value)
    return match[1] if match else value


def as_request(command: Record) -> Ask:
    """The request that makes a client do this operation."""
    assert isinstance(command, Read | Write | Delete), f"{command} is no operation of a workload"
    reach = Reach(command.quorum.n, command.quorum.r, command.quorum.w)
    if isinstance(command, Write):
        assert isinstance(command.value, str), "a workload writes texts"
        return Ask(kv.Put(command.key, command.value), reach=reach)
    return Ask(kv.Get(command.key) if isinstance(command, Read) else verbs.Delete(command.key), reach=reach)
