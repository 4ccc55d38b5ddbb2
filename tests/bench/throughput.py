"""Turns a second of the same machines in the world, on a bare heap, and under simpy, simloop and simloom.

The contestants take turns, a slice of virtual time each, so that other load on the computer disturbs all of them alike.
A ratio is the median over all rounds; above 1, the contestant is faster than the bare heap.

Run alone: python tests/bench/throughput.py [--rounds 50]
"""

from __future__ import annotations

import argparse
import platform
from collections.abc import Callable
from importlib.util import find_spec
from statistics import median
from time import process_time
from typing import NamedTuple

from clusters import Cluster, busy, in_world, null_machines
from drivers import RIVALS, BareDriver, Driver
from figures import Figure

from nodes.world import World
from playground.systems.raft.checks.safety import RaftInvariants

SEED = 7
SETTLED = 500_000
"""Virtual time before anything is measured, in which a leader is elected (us)."""
BARE, WORLD, WATCHED = "a bare heap", "the world", "the world, invariants watched"


class Contest(NamedTuple):
    """Machines, the virtual time of a slice (us), and the least ratios that are wanted."""

    name: str
    cluster: Callable[[], Cluster]
    slice: int
    wanted: dict[str, float]


CONTESTS = (
    Contest("Raft under load", busy, 100_000, {WORLD: 1.0, WATCHED: 0.8}),
    Contest("heartbeats of five hosts", null_machines, 2_000_000, {}),
)


def contestants(contest: Contest) -> dict[str, World | Driver]:
    """The worlds, and the drivers that are installed, all started."""
    worlds = {name: in_world(contest.cluster(), SEED) for name in (WORLD, *contest.wanted)}
    if WATCHED in worlds:
        worlds[WATCHED].add_observer(RaftInvariants(worlds[WATCHED]).observe)
    drivers = {BARE: BareDriver(SEED), **{name: make(SEED) for name, make in RIVALS.items() if find_spec(name)}}
    for driver in drivers.values():
        driver.start(contest.cluster())
    return {**worlds, **drivers}


def speed(contestant: World | Driver, until: int) -> float:
    """Run up to this instant. Returns the turns a second of the processor."""
    turns, began = contestant.turns, process_time()
    (contestant.run_until if isinstance(contestant, World) else contestant.run)(until)
    return (contestant.turns - turns) / (process_time() - began)


def report(contest: Contest, rounds: int) -> bool:
    """Measure and print the ratios. Returns False if one is below its minimum."""
    field = contestants(contest)
    instants = (SETTLED + number * contest.slice for number in range(rounds + 1))
    _, *speeds = ({name: speed(each, until) for name, each in field.items()} for until in instants)
    good = Figure(f"{contest.name}: {BARE}", median(each[BARE] for each in speeds), "turns/s").report()
    for name in field:
        if name != BARE:
            ratio = median(each[name] / each[BARE] for each in speeds)
            good &= Figure(f"{contest.name}: {name}", ratio, at_least=contest.wanted.get(name)).report()
    return good


def main() -> int:
    options = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    options.add_argument("--rounds", type=int, default=50)
    chosen = options.parse_args()
    print(f"Turns a second; a bare heap is 1 (Python {platform.python_version()})")
    met = [report(contest, chosen.rounds) for contest in CONTESTS]
    if missing := [name for name in RIVALS if not find_spec(name)]:
        print(f"  not installed, and left out: {', '.join(missing)}")
    return int(not all(met))


if __name__ == "__main__":
    raise SystemExit(main())
