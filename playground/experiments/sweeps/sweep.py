"""Hands out the seeds of a sweep in batches, and collects their results in whatever order they come.

Only a few batches exist at a time, so a sweep of any length takes the same memory.

Several scenarios get about the same number of seeds. If a worker process dies, its seeds are run again, and one that
keeps killing its worker counts as an error. A sweep of a user's class begins with its schedule search, for half of the
time at most.
"""

from collections import deque
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import FIRST_COMPLETED, CancelledError, Future, wait
from functools import partial
from math import inf
from typing import Any, NamedTuple

from playground.experiments.sweeps.batch import SeedResult, SeedRunner, pack, run_batch, run_mixed, version
from playground.experiments.sweeps.behaviour import Reach
from playground.experiments.sweeps.mix import Mix, profiles_to_mix
from playground.io import BadInput, TimeIsUp, Workers, check_time, with_deadline
from playground.scripts.files import Scenario

BATCH = 0.5
"""Processor seconds of a batch: long beside the cost of sending it, and short for a person who waits for a failure."""
MOST_SEEDS = 50
"""In one batch."""
PULSE = 0.2
"""The most seconds that a sweep waits without yielding."""
SUSPECT = 2
"""A seed that was under way at this many deaths runs alone, to see whether it is their cause."""
WORKERS_DIED = "every worker that ran this seed has died"


class Lane:
    """A scenario, and its seeds that have not been handed out."""

    def __init__(self, scenario: Scenario, seeds: range, profiles: tuple[str, ...] = ("",)) -> None:
        self.typed = scenario.typed
        self.packed = pack(scenario)
        self.seeds = seeds
        self.size = 1
        """How many seeds take the time of a batch."""
        self.mix = Mix(scenario, profiles, seeds.start) if len(profiles) > 1 else None

    @property
    def is_ready(self) -> bool:
        """Whether it has a seed to hand out. A mix may have to wait for results."""
        return bool(self.seeds) and (self.mix is None or bool(self.mix.chosen))

    def take(self, capacity: int) -> range:
        """The next seeds. Towards the end there are fewer of them, so that all workers finish together."""
        size = max(1, min(self.size, (self.seeds.stop - self.seeds.start) // capacity))
        size = size if self.mix is None else min(size, len(self.mix.chosen))
        taken = self.seeds[:size]
        self.seeds = self.seeds[size:]
        return taken

    def learn(self, results: Sequence[SeedResult]) -> None:
        """Adjust the size to what these runs took."""
        seconds_per_seed = sum(result.cpu_seconds for result in results) / len(results)
        self.size = round(BATCH / max(seconds_per_seed, BATCH / MOST_SEEDS))


class Batch(NamedTuple):
    """Seeds for one worker, and how many workers have died while they were under way."""

    lane: Lane
    seeds: range
    deaths: int = 0
    profiles: tuple[str, ...] = ()
    """One for each seed, if the lane has a mix."""


class Sweep:
    """Iterating runs every scenario under every seed, low seeds first.

    It yields the results that have come in, or an empty list after a `PULSE` without any, so that the caller can stop.
    With `mixes`, each seed of a scenario with random faults gets one of several profiles. Otherwise a `runner`, which
    must be picklable, can replace `run_seed`.
    """

    def __init__(
        self,
        scenarios: Sequence[Scenario],
        seeds: range,
        workers: Workers,
        mixes: bool = False,
        runner: SeedRunner | None = None,
    ) -> None:
        self._runner = runner
        self._workers = workers
        self._lanes = [Lane(scenario, seeds, profiles_to_mix(scenario) if mixes else ("",)) for scenario in scenarios]
        self._under_way: dict[Future[Any], Batch] = {}
        self._again: deque[Batch] = deque()

    def __iter__(self) -> Iterator[list[SeedResult]]:
        while True:
            check_time()
            while batch := self._next():
                self._under_way[self._submit(batch)] = batch
            if not self._under_way:
                return
            wait(self._under_way, PULSE, FIRST_COMPLETED)
            done = [future for future in self._under_way if future.done()]
            yield from map(self._collect, done) if done else ([],)

    def in_order(self, end: float = inf, ends_early: Callable[[float], bool] | None = None) -> Iterator[SeedResult]:
        """The results of a sweep of one scenario, by their seeds.

        At the deadline `end` it yields the failures that wait for a lower seed, and raises TimeIsUp. The passes that
        wait are dropped: the seed that does not end may be the one that shows the bug. `ends_early` is passed on
        to `deadline`.
        """
        (lane,) = self._lanes
        seed = lane.seeds.start
        early = dict[int, SeedResult]()
        batches = iter(self)
        while True:
            try:
                with with_deadline(end, ends_early=ends_early):
                    results = next(batches, None)
            except TimeIsUp:
                yield from (early[seed] for seed in sorted(early) if early[seed].verdict != "pass")
                raise
            if results is None:
                return
            early |= {result.seed: result for result in results}
            while seed in early:
                yield early.pop(seed)
                seed += 1

    def _submit(self, batch: Batch) -> Future[Any]:
        task = batch.lane.packed, batch.seeds, version()
        if batch.profiles:
            return self._workers.submit(run_mixed, *task, batch.profiles)
        if self._runner is not None:
            return self._workers.submit(partial(run_batch, runner=self._runner), *task)
        return self._workers.submit(run_batch, *task)

    def _next(self) -> Batch | None:
        """The batch to hand out now, if any."""
        capacity = self._workers.capacity
        under_way = self._under_way.values()
        if len(under_way) >= capacity or any(batch.deaths == SUSPECT for batch in under_way):
            return None
        if self._again:
            return None if under_way and self._again[0].deaths == SUSPECT else self._again.popleft()
        lane = min((lane for lane in self._lanes if lane.is_ready), key=lambda lane: lane.seeds.start, default=None)
        if lane is None:
            return None
        seeds = lane.take(capacity)
        mix = lane.mix
        return Batch(lane, seeds, profiles=tuple(mix.chosen.popleft() for _ in seeds) if mix else ())

    def _collect(self, future: Future[Any]) -> list[SeedResult]:
        lane, seeds, deaths, profiles = self._under_way.pop(future)
        try:
            found = future.result() if profiles else [(result, Reach()) for result in future.result()]
        except self._workers.deaths:
            if deaths < SUSPECT:
                singles = (slice(place, place + 1) for place in range(len(seeds)))
                self._again += (Batch(lane, seeds[span], deaths + 1, profiles[span]) for span in singles)
                return []
            lost = SeedResult(lane.typed, seeds[0], "error", complaint=WORKERS_DIED)
            found = [(lost._replace(profile=profiles[0] if profiles else ""), Reach())]
        except CancelledError:
            raise BadInput("the cluster has dropped the sweep, perhaps because its scheduler has ended") from None
        results = [result for result, _ in found]
        if deaths < SUSPECT:
            lane.learn(results)
        if lane.mix is not None:
            for result, reach in found:
                lane.mix.learn(result.seed, result.profile, reach)
        return results
