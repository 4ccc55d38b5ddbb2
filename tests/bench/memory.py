"""How much memory a long session takes: each system under load, with its ledger and its invariants watching.

Each system gets a process of its own. The figure is the growth of its largest resident size after the first seconds.
What the brokers' logs hold is listed apart, because it depends on their retention settings.

Run alone: python tests/bench/memory.py [--seconds 3600] [--systems raft keeper] [--where]
"""

from __future__ import annotations

import argparse
import gc
import sys
import tracemalloc
from concurrent.futures import ProcessPoolExecutor
from time import process_time

from figures import Figure
from five_systems import SECOND, SETTLED, SYSTEMS, cluster
from msgspec.structs import astuple, replace

from algorithms.machine import Record
from nodes.observation import Watch
from nodes.world import World
from playground.cluster.session import Session
from playground.model.spec import Spec, service_of
from playground.system_api.registry import system_of
from playground.systems.broker.lookup import brokers

MEASURED = (*SYSTEMS, "primary_backup", "balancer")
"""The systems with a workload."""
RATE = 150
"""Requests a second of all clients together."""
WANTED = 60
"""MiB an hour."""


def resident() -> float:
    """MiB."""
    import resource  # Windows has none.

    return resource.getrusage(resource.RUSAGE_SELF).ru_maxrss / (2**20 if sys.platform == "darwin" else 2**10)


def loaded(name: str) -> Spec:
    """Five servers of this system, and three clients."""
    if name in SYSTEMS:
        return cluster((name,), 5, RATE // 3)
    workload = replace(system_of(name).workloads.default, rate=RATE // 3)
    return Spec(clients=("c1", "c2", "c3"), services=(service_of(name),), workload=workload)


def in_logs(world: World, service: str) -> float:
    """The MiB of the brokers' batches, and of the lists in which their logs and disks hold them."""
    logs = [each.log for state in brokers(world, service).values() for each in state.replicas.values()]
    names = {(service, each.journal) for each in logs}
    journals = (each for node in world.nodes.values() for each in node.disk.durable.journals.items())
    waiting = [*gc.get_referents(*logs), *(journal.records for name, journal in journals if name in names)]
    seen, size = set(), 0
    while waiting:
        each = waiting.pop()
        if id(each) not in seen:
            seen.add(id(each))
            size += (sys.getsizeof(each) + 15) // 16 * 16  # The allocator's blocks are multiples of 16 bytes.
            if isinstance(each, list | tuple | Record):
                waiting += astuple(each) if isinstance(each, Record) else each
    return size / 2**20


def measure(name: str, seconds: int, where: bool) -> bool:
    """Run one system and report its growth. Returns whether that meets the target."""
    session = Session(loaded(name), 1)
    watcher = session.system(name).checking.watcher(session.world, name)
    session.world.add_observer(Watch(watcher.observe, name))
    session.run_until(SETTLED * SECOND)
    before = resident()
    if where:
        tracemalloc.start()
    for sixth in range(1, 7):
        session.run_until(SETTLED * SECOND + sixth * seconds * SECOND // 6)
        growth = resident() - before
        print(f"    {sixth * seconds // 6:5} s {growth:6.1f} MiB, {process_time():4.0f} s of the processor", flush=True)
    if where:
        print(*tracemalloc.take_snapshot().statistics("lineno")[:12], sep="\n")
    assert not watcher.violations, watcher.violations
    if logs := in_logs(session.world, name):
        Figure(f"{name}, in its logs", logs, "MiB").report()
    return Figure(f"{name}, growth in {seconds:,} virtual seconds", growth - logs, "MiB", at_most=WANTED).report()


def main() -> int:
    options = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    options.add_argument("--seconds", type=int, default=3_600, help="virtual seconds of each session")
    options.add_argument("--systems", nargs="+", choices=MEASURED, default=MEASURED)
    options.add_argument("--where", action="store_true", help="list the lines that made what stays; slow")
    chosen = options.parse_args()
    print(f"Memory after {chosen.seconds:,} virtual seconds at {RATE} requests a second", flush=True)
    good = True
    for name in chosen.systems if sys.platform != "win32" else ():
        with ProcessPoolExecutor(1) as pool:
            good &= pool.submit(measure, name, chosen.seconds, chosen.where).result()
    return int(not good)


if __name__ == "__main__":
    raise SystemExit(main())
