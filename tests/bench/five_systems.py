"""The cost of each system: virtual seconds per second, and turns and messages per virtual second, idle and under load.

Each system runs alone, then all of them run on the same nodes, and then on 3 to 9 nodes to show how the cost grows.
Under load, the clients of each system send a fixed number of requests per second, as they do on the screen.

Run alone: python tests/bench/five_systems.py [--seconds 20] [--rate 50] [--nodes 3 5 7 9] [--systems raft paxos]
"""

from __future__ import annotations

import argparse
import sys
from pathlib import Path
from time import process_time
from typing import NamedTuple

import msgspec
from figures import Figure

sys.path += [str(Path(__file__).parents[2]), str(Path(__file__).parents[1])]  # Or tests/playground hides the package.

from helpers.small_clusters import side_by_side, working

from nodes.world import World
from playground.cluster.assembly import build_world
from playground.model.spec import Spec

SECOND = 1_000_000
SETTLED = 3
"""Virtual seconds before the measurement, to elect leaders and create topics."""
SYSTEMS = tuple(each.name for each in side_by_side().services)


class Cost(NamedTuple):
    """The cost of one run. All fields are per virtual second, except `speed`, which is virtual seconds per second."""

    speed: float
    turns: float
    messages: float


def cluster(systems: tuple[str, ...], nodes: int, rate: int) -> Spec:
    """A cluster with these systems; rate 0 means idle."""
    names = tuple(f"n{number}" for number in range(1, nodes + 1))
    services = tuple(each for each in side_by_side().services if each.name in systems)
    spec = msgspec.structs.replace(side_by_side(), nodes=names, services=services)
    return working(spec, rate) if rate else spec


def measured(world: World, seconds: int) -> Cost:
    """Run the world and measure its cost."""
    world.drop_notes = True
    world.run_until(SETTLED * SECOND)
    turns, messages, began = world.turns, world.messages, process_time()
    world.run_until(world.now + seconds * SECOND)
    wall = process_time() - began
    return Cost(seconds / wall, (world.turns - turns) / seconds, (world.messages - messages) / seconds)


def main() -> int:
    options = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    options.add_argument("--seconds", type=int, default=20, help="virtual seconds of each run")
    options.add_argument("--rate", type=int, default=50, help="requests a second of each client of each system")
    options.add_argument("--nodes", type=int, nargs="+", default=[3, 5, 7, 9])
    options.add_argument("--systems", nargs="+", choices=SYSTEMS, default=list(SYSTEMS))
    chosen = options.parse_args()
    rows = [(name, (name,)) for name in chosen.systems]
    if len(rows) > 1:
        rows.append(("side by side", tuple(chosen.systems)))
    print(f"{'':13}{'nodes':>6}{'':>6}{'virtual s/s':>12}{'turns/s':>10}{'messages/s':>12}   of 3 nodes' speed")
    for name, systems in rows:
        for what, rate in (("idle", 0), ("load", chosen.rate)):
            first = 0.0
            for nodes in chosen.nodes:
                cost = measured(build_world(cluster(systems, nodes, rate), 7), chosen.seconds)
                first = first or cost.speed
                Figure(f"{name}, {nodes} nodes, {what}", cost.speed, "virtual s/s").record()
                print(
                    f"{name:13}{nodes:>6}{what:>6}{cost.speed:>12,.1f}{cost.turns:>10,.0f}{cost.messages:>12,.0f}"
                    f"   {cost.speed / first:.2f}",
                    flush=True,
                )
    return 0


if __name__ == "__main__":
    raise SystemExit(main())
