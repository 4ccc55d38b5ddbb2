"""Whether it pays to branch many short futures from the rare states of a run, as Antithesis does.

Both sides run the profile `rounds` with a planted bug for the same processor time. One runs fresh seeds only. The other
spends up to half of its time on futures: where a server takes a step of a shape that few earlier runs have had, it
copies the run several times. Each copy begins a round aimed at that server, with new random choices, and ends soon.
The copies are made by `fork`, which is cheaper than a keyframe, so the comparison favours branching. It needs Unix.

Run alone: python tests/bench/branching.py [--bugs FILE] [--only NAME...] [--seconds 10] [--clients]

Untuned, branching catches twelve hard bugs of Raft and Paxos no sooner than fresh seeds do (`--clients --from
9300001`).
"""

from __future__ import annotations

import argparse
import math
import os
import sys
from collections import Counter
from itertools import count

from figures import Figure
from hunting import OF_CLIENTS, bugs_of

from algorithms.units import SECOND
from nodes.observation import Observation, Turn
from nodes.random_streams import RandomStream
from playground.cluster.failure import Crash
from playground.nemesis.shapes import Shape, shape_of
from playground.runner.run import Run
from playground.scripts.files.scenario import Scenario, load
from playground.system_api.planted_bugs.mutation import planted

HARD = (
    "vote-not-saved", "last-term-not-compared", "equal-entries-not-skipped", "unverified-entries-committed",
    "joint-phase-skipped", "read-without-asking", "voters-removed-alone", "log-cut-before-the-snapshot",
    "promise-not-saved", "first-report-adopted", "proposers-name-not-compared", "sessions-not-restored",
)  # fmt: skip
"""Bugs of the museum that clients see only after several faults."""
FUTURES, LENGTH = 6, SECOND
RARE, LEARNING = 0.2, 3
"""A shape is rare if at most this share of the runs has had it, and there have been this many runs."""


def processor_time() -> float:
    """Of this process and its ended children."""
    return sum(os.times()[:4])


class Hunt:
    """The runs with one bug. `has_caught` says whether a check has failed in one of them or in a future."""

    def __init__(self, scenario: Scenario, branches: bool, clients_only: bool) -> None:
        self._scenario, self._branches, self._clients_only = scenario, branches, clients_only
        self._runs, self._runs_with, self._seen = 0, Counter[Shape](), set[Shape]()
        self._in_futures, self._began, self._is_future = 0.0, processor_time(), False
        self._running: Run | None = None
        self.has_caught, self.futures = False, 0

    @property
    def took(self) -> float:
        return processor_time() - self._began

    def play(self, seed: int) -> None:
        self._running, self._seen = None, set()
        try:
            with Run.guarded(self._scenario, seed, observers=[self._observe] * self._branches) as self._running:
                checks = self._running.play().result().checks
            failed = {each.name.rpartition(":")[2] for each in checks if each.verdict == "fail"}
        except Crash:
            failed = {"exception"}
        self.has_caught |= bool(failed & OF_CLIENTS if self._clients_only else failed)
        if self._is_future:
            os._exit(self.has_caught)
        self._runs += 1
        self._runs_with.update(self._seen)

    def _observe(self, seen: Observation) -> None:
        if type(seen) is not Turn or self._running is None or self._is_future or self.has_caught:
            return
        session, injector = self._running.session, self._running.script.schedule
        shape = shape_of(seen, session.system(seen.service).message_name)
        if shape in self._seen or seen.node in session.spec.clients:
            return
        self._seen.add(shape)
        is_rare = self._runs >= LEARNING and self._runs_with[shape] <= RARE * self._runs
        if is_rare and injector.chaos.start < seen.at < injector.until and self._in_futures < self.took / 2:
            self._branch(self._running, seen)

    def _branch(self, running: Run, turn: Turn) -> None:
        began, faults = processor_time(), running.script.schedule
        for _ in range(FUTURES):
            self.futures += 1
            if not (child := os.fork()):
                self._is_future = True
                faults.picker.rng = RandomStream(self.futures, "future")
                faults.until = min(faults.until, turn.at + LENGTH)
                steps = iter(faults).gi_frame.f_locals["self"].steps
                steps.weight, steps.latest = math.inf, turn
                return
            self.has_caught |= os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]) == 1
        self._in_futures += processor_time() - began


def main() -> int:
    options = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    options.add_argument("--bugs", default="", help="a file with other bugs than the museum's")
    options.add_argument("--only", nargs="+", help="the names of the bugs to take")
    options.add_argument("--seconds", type=float, default=10, help="of processor time for each bug and side")
    options.add_argument("--clients", action="store_true", help="count only the checks of what clients see")
    options.add_argument("--from", dest="first", type=int, default=1, help="the first seed")
    chosen = options.parse_args()
    bugs = bugs_of(chosen.bugs)
    times: dict[str, list[float | None]] = {"fresh seeds": [], "branching": []}
    print(f"Seconds until caught: {'; '.join(times)}")
    for name in chosen.only or ([*bugs] if chosen.bugs else HARD):
        where, bug = bugs[name]
        for side, found in times.items():
            hunt, seeds = (
                Hunt(load(where).with_profile("rounds"), side == "branching", chosen.clients),
                count(chosen.first),
            )
            with planted(bug):
                while not hunt.has_caught and hunt.took < chosen.seconds:
                    hunt.play(next(seeds))
            found.append(hunt.took if hunt.has_caught and hunt.took <= chosen.seconds else None)
        cells = "".join(f"{'-':>6}" if each[-1] is None else f"{each[-1]:6.1f}" for each in times.values())
        print(f"  {name:44}{cells}  {hunt.futures} futures", flush=True)
    for side, found in times.items():
        Figure(f"{side}: caught of {len(found)}", sum(each is not None for each in found), "bugs").report()
        total = sum(chosen.seconds if each is None else each for each in found)
        Figure(f"{side}: time, a miss as the limit", total, "s").report()
    return 0


if __name__ == "__main__":
    sys.exit(main())
