"""What a turn costs, as ratios: this tree against another one, the world against a bare heap, its host against it.

The two sides of a ratio are processes that take turns, a slice of virtual time each. Their histories are the same, so a
slice is the same work for both, and whatever else the computer does disturbs both alike. A ratio is the median over all
pairs of slices. Above 1, the first side is the faster one.

Run alone: python tests/bench/turns.py [--before ../another-worktree] [--pairs 75] [--rows raft broker]
"""

from __future__ import annotations

import argparse
import os
import subprocess
import sys
from collections.abc import Callable, Iterator
from pathlib import Path
from statistics import median
from time import process_time
from typing import NamedTuple

import trio
from figures import NO_SLOWER, Figure

from nodes.host import SteppingClock, open_host
from nodes.world import World

SEED = 7
SECOND = 1_000_000
SETTLED = 3 * SECOND
"""Virtual time before anything is measured: leaders are elected, topics made."""
SLICE = 0.02
"""Seconds of the processor that a slice takes, about."""
NODES = 5
RATE = 50
"""Requests a second of each client of each system under load."""
SYSTEMS = ("raft", "paxos", "keeper", "ring", "broker")
HERE = Path(__file__).resolve()
TREE = HERE.parents[2]

# ---------------------------------------------------------------- one side, in a process of its own


def slices(turns: Callable[[], int]) -> Iterator[int]:
    """The instants up to which the other process wants this side to run. It is told the turns and seconds of each."""
    for line in sys.stdin:
        before, began = turns(), process_time()
        yield int(line)
        print(turns() - before, process_time() - began, flush=True)


def run_world(world: World) -> None:
    """The world alone."""
    for until in slices(lambda: world.turns):
        world.run_until(until)


def run_hosted(world: World) -> None:
    """The world on its Trio host, at unlimited speed."""

    async def run() -> None:
        async with open_host(world, idle_timeout=1 << 60) as host:
            for until in slices(lambda: world.turns):
                await host.sleep(until - world.now)

    trio.run(run, clock=SteppingClock())


def systems(names: str, rate: str, nodes: str = str(NODES)) -> World:
    """These systems side by side, built by the benchmark of the tree that this process runs."""
    from five_systems import cluster

    from playground.cluster.assembly import build_world

    return build_world(cluster(tuple(names.split("+")), int(nodes), int(rate)), SEED)


def null_world() -> World:
    """Machines that do nothing but answer."""
    from clusters import in_world, null_machines

    return in_world(null_machines(), SEED)


def run_null_on_a_heap() -> None:
    """The same machines on a bare heap."""
    from clusters import null_machines
    from drivers import BareDriver

    driver = BareDriver(SEED)
    driver.start(null_machines())
    for until in slices(lambda: driver.turns):
        driver.run(until)


def keep_to_one_core() -> None:
    """Both sides use the same one, as cores differ in speed."""
    if hasattr(os, "sched_setaffinity"):
        os.sched_setaffinity(0, {min(os.sched_getaffinity(0))})


def serve(side: str, *options: str) -> None:
    """Be one side until the other process closes the pipe."""
    keep_to_one_core()
    if side == "heap":
        run_null_on_a_heap()
        return
    world = null_world() if side == "null" else systems(*options)
    world.drop_notes = True
    (run_hosted if side == "hosted" else run_world)(world)


# ---------------------------------------------------------------- the ratios


class Slice(NamedTuple):
    """What one side has done."""

    turns: int
    seconds: float

    @property
    def cost(self) -> float:
        """Microseconds a turn."""
        return self.seconds / self.turns * SECOND


class Side:
    """A process that runs one side with the code of `tree`."""

    def __init__(self, tree: Path, *options: str, script: Path = HERE) -> None:
        path = os.pathsep.join(str(each) for each in (tree / "tests" / "bench", tree, HERE.parent))
        self.process = subprocess.Popen(
            [sys.executable, "-P", str(script), "--serve", *options],
            env={**os.environ, "PYTHONPATH": path}, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True,
        )  # fmt: skip

    def run(self, until: int) -> Slice:
        """Let it run up to this instant."""
        assert self.process.stdin is not None
        assert self.process.stdout is not None
        print(until, file=self.process.stdin, flush=True)
        turns, seconds = self.process.stdout.readline().split()
        return Slice(int(turns), float(seconds))

    def end(self) -> None:
        """End the process."""
        self.process.communicate()


class Row(NamedTuple):
    """Two sides, and the least that their ratio should be."""

    name: str
    one: tuple[str, ...]
    other: tuple[str, ...]
    wanted: float
    before: bool = False
    """Whether the other side runs the code of the other tree."""


def rows() -> Iterator[Row]:
    """All of them."""
    yield Row("null machines: the world against a bare heap", ("null",), ("heap",), 0.63)
    yield Row("raft, idle: the host against the world", ("hosted", "raft", "0"), ("world", "raft", "0"), 0.95)
    for names in (*((each,) for each in SYSTEMS), SYSTEMS):
        for load, rate in (("idle", 0), ("load", RATE)):
            side = ("world", "+".join(names), str(rate))
            yield Row(f"{' '.join(names)}, {load}: now against before", side, side, 1 / NO_SLOWER, True)


def ratio(row: Row, before: Path, pairs: int) -> tuple[float, float]:
    """The median ratio of the two speeds, and what a turn costs the first side."""
    one, other = sides = Side(TREE, *row.one), Side(before, *row.other)
    for side in sides:
        side.run(SETTLED)
    until, length = SETTLED, SECOND // 4
    ratios: list[float] = []
    costs: list[float] = []
    for number in range(-1, pairs):
        until += length
        ran = {side: side.run(until) for side in (sides if number % 2 else reversed(sides))}
        if number < 0:
            length = int(length * SLICE / ran[one].seconds)
            continue
        costs.append(ran[one].cost)
        ratios.append(ran[other].cost / ran[one].cost)
    for side in sides:
        side.end()
    return median(ratios), median(costs)


def main() -> int:
    options = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    options.add_argument("--before", type=Path, help="a worktree of the commit to compare with")
    options.add_argument("--pairs", type=int, default=75, help="of slices, for each ratio")
    options.add_argument("--rows", nargs="+", default=[""], help="only rows with one of these texts")
    options.add_argument("--serve", nargs="+", help=argparse.SUPPRESS)
    chosen = options.parse_args()
    if chosen.serve:
        serve(*chosen.serve)
        return 0
    good = True
    for row in rows():
        if (row.before and not chosen.before) or not any(text in row.name for text in chosen.rows):
            continue
        found, cost = ratio(row, chosen.before if row.before else TREE, chosen.pairs)
        good &= Figure(row.name, found, at_least=row.wanted).record()
        print(f"  {row.name:62} {found:5.2f}   wanted {row.wanted:4.2f}  {cost:6.1f} us a turn", flush=True)
    return 0 if good else 1


if __name__ == "__main__":
    raise SystemExit(main())
