"""What a seed of each random-chaos scenario costs, with all its checkers; and that time as a share of another tree's.

The two trees run in processes that take turns, as in turns.py. A seed need not have the same history in both, so
several are added up, and the turns are counted, too.

Run alone: python tests/bench/seeds.py [--before ../another-worktree] [--seeds 5] [--systems raft broker]
"""

from __future__ import annotations

import argparse
import sys
from collections.abc import Iterator
from itertools import count
from pathlib import Path

from figures import NO_SLOWER, Figure
from turns import SECOND, SYSTEMS, TREE, Side, Slice, keep_to_one_core, slices

from playground.runner.run import Run
from playground.scripts.files.scenario import load


class Seeds:
    """Plays a scenario under the seeds from 1 on, one after the other."""

    def __init__(self, name: str, seeds: int) -> None:
        self.scenario, self.seeds = load(name), seeds
        self.turns = 0
        Run(self.scenario).session.do("calm")  # Now everything is loaded that a sweep loads only once.

    def play(self) -> Iterator[int]:
        """Yields the virtual time of all runs so far (us)."""
        elapsed = 0
        for seed in range(1, self.seeds + 1):
            run, turns = Run(self.scenario, seed), self.turns
            for now in run.go_on():
                self.turns = turns + run.session.world.turns
                yield elapsed + now
            elapsed += run.result().virtual_time


def serve(name: str, number: str) -> None:
    """Be one side until the other process closes the pipe."""
    keep_to_one_core()
    seeds = Seeds(name, int(number))
    times = seeds.play()
    for until in slices(lambda: seeds.turns):
        turns = seeds.turns
        for now in times:
            if now >= until and seeds.turns > turns:  # A slice without turns means that all seeds are done.
                break


def measure(name: str, seeds: int, trees: list[Path]) -> list[Slice]:
    """The turns and the time of an average seed in each tree."""
    sides = [Side(tree, name, str(seeds), script=Path(__file__)) for tree in trees]
    rounds = []
    for until in count(SECOND, SECOND):
        rounds.append([side.run(until) for side in sides])
        if not any(each.turns for each in rounds[-1]):
            break
    for side in sides:
        side.end()
    return [
        Slice(sum(each.turns for each in ran) // seeds, sum(each.seconds for each in ran) / seeds)
        for ran in zip(*rounds, strict=True)
    ]


def main() -> int:
    options = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    options.add_argument("--before", type=Path, help="a worktree of the commit to compare with")
    options.add_argument("--seeds", type=int, default=5, help="of each scenario")
    options.add_argument("--systems", nargs="+", default=SYSTEMS)
    options.add_argument("--serve", nargs=2, help=argparse.SUPPRESS)
    chosen = options.parse_args()
    if chosen.serve:
        serve(*chosen.serve)
        return 0
    good = True
    for name in (f"{system}-random-chaos" for system in chosen.systems):
        now, *others = measure(name, chosen.seeds, [TREE, chosen.before] if chosen.before else [TREE])
        Figure(f"{name}, a seed of {now.turns:,} turns", now.seconds, "s").report()
        for before in others:
            Figure(f"{name} before, a seed of {before.turns:,} turns", before.seconds, "s").report()
            good &= Figure(f"{name} / before", now.seconds / before.seconds, at_most=NO_SLOWER).report()
    return 0 if good else 1


if __name__ == "__main__":
    sys.exit(main())
