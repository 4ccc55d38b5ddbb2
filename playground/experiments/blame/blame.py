"""When did a violation become likely, and which commands does it need?

From moments of the run, other futures are played, and the share that ends in the same violation is counted. Where that
share jumps, something decisive happened. That is a correlation. Only the counterfactual, the same run without one
command, shows a cause.
"""

import pickle
from collections.abc import Callable, Iterable, Iterator, Sequence
from heapq import merge
from io import BytesIO
from itertools import pairwise
from math import sqrt
from typing import Any, NamedTuple

from msgspec.structs import replace

from algorithms.machine import Record
from nodes.random_streams import RandomStream
from nodes.world import World
from playground.cluster import Crash, Recording
from playground.io import BadInput
from playground.language import parse
from playground.model import Ask, At, Line, StepAction, Wait
from playground.nemesis import Chaos, kinds_for, uniform_faults
from playground.runner import Run, repeat_on_existing_nodes
from playground.system_api import with_bug

FEW_TURNS = 20
"""An interval of this many turns is not divided further."""
BATCH = 12
"""Futures from one moment. With fewer, the intervals of "never" and "mostly" would overlap."""
Z = 1.96
"""The quantile of the normal distribution for 95 %."""


class Case(NamedTuple):
    """A run without its settle phase, in which `check` fails, perhaps with the bug `plant`."""

    run: Recording
    settle: int
    check: str
    plant: str | None = None


class Future(NamedTuple):
    """The case up to and including the instant `at`, and from there with the random streams `luck`; 0 keeps them."""

    case: Case
    at: int
    luck: int = 0
    other_faults: bool = False


class FailureRate(NamedTuple):
    """`failed` of `futures` ended in the violation, from the instant `at` (us), which is after `turns` turns."""

    turns: int
    at: int
    failed: int
    futures: int

    @property
    def share(self) -> float:
        return self.failed / self.futures

    @property
    def interval(self) -> tuple[float, float]:
        """The 95 % score interval (Wilson 1927), which is sound for few trials and at 0 and 1."""
        middle = self.failed + Z**2 / 2
        spread = Z * sqrt(self.failed * (1 - self.share) + Z**2 / 4)
        return max(0.0, (middle - spread) / (self.futures + Z**2)), min(1.0, (middle + spread) / (self.futures + Z**2))


Player = Callable[[Sequence[Future]], Iterable[bool]]
"""Maps `fails` over futures, in this process or in several."""


def fails(future: Future) -> bool:
    """Whether the case's check fails in this future. Commands that have become impossible are left out."""
    (run, settle, check, plant) = future.case
    at = future.at
    with with_bug(plant), Run.guarded(run, settle=settle) as running:
        running.replay([intervention for intervention in run.interventions if intervention.at <= at], max(0, at))
        if future.luck:
            _change_luck(running.session.world, future.luck)
        running.continue_with((Line(0, Wait(max(0, run.until - max(0, at)))),), _commands(future))
        try:
            with running.guard():
                running.play()
        except Crash:  # A planted bug may crash a machine; the checks still say what it broke before.
            if plant is None:
                raise
        return _has_failed(running, check)


def _has_failed(running: Run, check: str) -> bool:
    """Return whether the check has failed, even if the cluster's settings allow that."""
    result = running.result()
    return check in result.excused or any(own.name == check and own.verdict == "fail" for own in result.checks)


def _commands(future: Future) -> Iterator[Line]:
    """What is done after the moment. Other faults are chosen at random; the requests of clients stay."""
    run = future.case.run
    now = max(0, future.at)
    later = [
        At(intervention.at - now, (StepAction(parse(intervention.text)),))
        for intervention in run.interventions
        if intervention.at > future.at
    ]
    if future.other_faults:
        chaos = Chaos(0, max(0, run.until - now), kinds=kinds_for(run.spec))
        faults = (line.step for line in uniform_faults(chaos, future.luck, run.spec) if isinstance(line.step, At))
        requests = [step for step in later if isinstance(step.actions[0].command, Ask)]
        later = list(merge(requests, faults, key=lambda step: step.at))
    return (Line(0, step) for step in later)


def _change_luck(world: World, luck: int) -> None:
    """Give every stream of random numbers another state. A pickler finds them all, also inside workloads."""

    class Finder(pickle.Pickler):
        def reducer_override(self, value: object) -> Any:
            if isinstance(value, RandomStream):
                value.branch(luck)
            return (tuple, ()) if isinstance(value, Record) else NotImplemented

    Finder(BytesIO()).dump(world)
    world.reseed(f"{world.seed}/{luck}")


def odds(case: Case, instants: Sequence[int], other_faults: bool, budget: int, play: Player) -> list[FailureRate]:
    """The odds at some moments, in order of time, from at most `budget` futures. `instants` are those of all turns.

    The interval with the steepest rise is halved until it is short. Its ends were chosen for having come out far apart,
    so they are then measured again with new futures.
    """
    spent = 0

    def measure(turns: int) -> FailureRate:
        nonlocal spent
        at = instants[turns - 1] if turns else -1
        futures = [Future(case, at, spent + offset, other_faults) for offset in range(1, BATCH + 1)]
        spent += BATCH
        return FailureRate(turns, max(0, at), sum(play(futures)), BATCH)

    found = [measure(0), measure(len(instants))]
    while spent + 3 * BATCH <= budget:
        before, after = steepest(found)
        if after.turns - before.turns <= FEW_TURNS or after.share <= before.share:
            break
        found = sorted([*found, measure((before.turns + after.turns) // 2)])
    ends = steepest(found)
    return [measure(estimate.turns) if estimate in ends else estimate for estimate in found]


def steepest(found: Sequence[FailureRate]) -> tuple[FailureRate, FailureRate]:
    """The neighbours between which the share rises most."""
    return max(pairwise(found), key=lambda pair: pair[1].share - pair[0].share)


def jump(found: Sequence[FailureRate]) -> tuple[FailureRate, FailureRate] | None:
    """The closest two moments whose intervals do not overlap; None if chance could explain every rise."""
    pairs = [(one, other) for one in found for other in found if one < other and one.interval[1] < other.interval[0]]
    return min(pairs, key=lambda pair: pair[1].turns - pair[0].turns, default=None)


def without_each_command(case: Case) -> list[Case]:
    """Return a case for each command of the run, in which that command is omitted."""
    given = case.run.interventions
    others = (replace(case.run, interventions=given[:place] + given[place + 1 :]) for place in range(len(given)))
    return [case._replace(run=recording) for recording in others]


def still_fails(case: Case) -> bool | None:
    """Return whether the check fails with the same seed; None if a command could not be executed and it passes.

    A pass may then be due to that command as well as to the omitted one.
    """
    is_complete = True
    with with_bug(case.plant), Run.guarded(case.run.first(0), settle=case.settle) as running:
        try:
            with running.guard():
                for command in case.run.interventions:
                    running.play_to(command.at)
                    try:
                        repeat_on_existing_nodes(running.session, command)
                    except BadInput:
                        is_complete = False
                running.play()
        except Crash:  # As in `fails`.
            if case.plant is None:
                raise
        if _has_failed(running, case.check):
            return True
    return False if is_complete else None
