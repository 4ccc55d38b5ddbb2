"""What the user has said about a test, on the command line or in a marker, and how much work that allows."""

import math
from collections.abc import Sequence
from typing import Literal, NamedTuple

from msgspec import Struct

from playground.checks import Remark
from playground.experiments import USUAL_STEPS
from playground.io import OUT_OF_TIME, WHOLE, cores
from playground.usercode.hosts.maelstrom import read_changes

SEEDS = 100
STEPS = 600_000
SEARCH_TIME = 18.0
"""Unless the user sets a limit, the schedule search ends at this many real seconds."""
SWEEP_TIME = 28.0
"""The same for the sweep."""

# Slow code or a slow computer takes longer, until this much is done.
LEAST_STEPS = 20_000
LEAST_SEEDS = 10
LEAST_SEEDS_OF_A_NODE = 3

LONGEST_TIME = 240.0
"""Real seconds, after which even that work is broken off."""
LONG_SHRINK_TIME = 120.0
"""Real seconds for shrinking a failure without a limit of time."""
SHRINK_TIME = 30.0
"""The same with a limit of time."""
SHORT_SHRINK_TIME = 10.0
"""The default in real time."""
LEAST_OVERTIME = 30.0
MOST_OVERTIME = 120.0
"""A seed with outstanding work gets the time limit once more, within these bounds (real seconds)."""
REAL_TIME_JOBS = 4
"""Runs in real time mostly wait, so this does not depend on the cores."""
ENDLESS = 100_000
"""So many seeds stand for a sweep that only its time ends."""

OF_THE_CODE = ("programs", "servers", "client", "scenario", "env", "test_file", "real_time")
EFFORT_OPTIONS = ("seed", "seeds", "steps", "time", "jobs", "keep_going")
REPORT_OPTIONS = ("to", "force", "json", "junit", "verbose", "pdb")
"""Fields of `Options`. The others say what is tested."""


class Options(Struct, frozen=True, kw_only=True):
    """The flags of `playground test`, whose help explains them. An empty value leaves the choice to the plan."""

    programs: tuple[str, ...] = ()
    kind: Literal["node", "programs", ""] = ""
    nodes: int | None = None
    allow: tuple[str, ...] = ()
    crashes_only: bool = False

    # How much to try.
    seed: int | None = None
    seeds: int = 0
    time: float = 0.0
    """Real seconds."""
    jobs: int = 0

    # The report.
    to: str | None = None
    json: str | None = None
    junit: str | None = None
    pdb: str | None = None
    force: bool = False
    verbose: bool = False

    # Only for a node.
    workload: str = ""
    steps: int = 0
    varied: tuple[str, ...] = ()
    real_time: bool = False

    # Only for plain programs: their simulation.
    servers: tuple[str, ...] = ()
    client: str = ""
    writes: tuple[str, ...] = ()
    scenario: str = ""
    profile: str | None = None
    services: tuple[str, ...] = ()
    lossy: bool = False
    real_timings: bool = False
    env: tuple[str, ...] = ()
    topics: tuple[str, ...] = ()
    input: tuple[str, ...] = ()
    record: str = ""
    duration: str = ""
    restart: bool | None = None
    spare: tuple[str, ...] = ()
    test_file: str = ""
    """Set by the marker `simulated`: the first program only calls a test in this file."""

    # Their properties.
    acknowledged: str = ""
    processed: str = ""
    exactly_once: bool = False
    in_order: bool = False
    acquired: str = ""
    released: str = ""
    leader: str = ""
    variables: str = ""
    rules: str = ""
    applied: str = ""
    never: tuple[str, ...] = ()
    eventually: tuple[str, ...] = ()
    sometimes: tuple[str, ...] = ()
    progress: tuple[str, ...] = ()
    patience: str = ""
    known: tuple[str, ...] = ()
    keep_going: bool = False
    output_files: tuple[str, ...] = ()

    @property
    def is_exact(self) -> bool:
        """Whether the user has said which runs to make, so that no earlier test may change the result."""
        return bool(self.seeds or self.steps or self.keep_going) or self.seed is not None

    @property
    def node_settings(self) -> dict[str, str]:
        """The keys and values of `--with`, with the flags that stand for one. Raises BadInput."""
        flags = {"workload": self.workload, "nodes": self.nodes}
        return read_changes(",".join(self.varied)) | {key: str(value) for key, value in flags.items() if value}


class Limits(NamedTuple):
    """How much to try. Times are real seconds from the beginning of the examination."""

    jobs: int = 1
    seed: int = 1
    """Of the schedule search."""
    steps: int = USUAL_STEPS
    search_time: float = math.inf
    search_cpu: float = math.inf
    """The processor time of all its processes together."""
    seeds: Sequence[int] = ()
    """Of the sweep."""
    sweep_time: float = math.inf
    """The sweep takes no further seed after this time."""
    shrink_time: float = SHRINK_TIME
    """For each failure of the sweep."""
    known: tuple[str, ...] = ()
    keeps_going: bool = False
    crashes_only: bool = False
    """Whether the absence of crashes is enough for a pass."""
    total_time: float = math.inf
    """If it is finite, runs are broken off at the end of their phase, and the work on a failure at this time."""
    more_time: str = ""
    """The advice for work that was broken off."""
    looks_for_worse: bool = False
    """Whether the search goes on after a crash or a stall."""
    real_time_jobs: int = 1
    usual_search_time: float = math.inf
    usual_sweep_time: float = math.inf
    """Each phase ends at its usual time if it has done the least work, and otherwise as soon as it has."""
    least_steps: int = 0
    least_seeds: int = 0
    overtime: float = 0.0
    """How long the sweep may exceed `sweep_time` to finish a seed with outstanding work."""

    def lack_of_time(self, fact: str) -> Remark:
        return Remark(OUT_OF_TIME, fact, self.more_time, ends_with_command=True)

    def after(self, spent: float) -> Limits:
        """What is left after so many seconds. The search and the sweep both give some."""
        if self.total_time == math.inf or not self.sweep_time:
            return self
        search, sweep = _shortened(self.search_time, self.sweep_time, spent)
        left = self._replace(search_time=search, sweep_time=sweep, total_time=self.total_time - spent)
        search, sweep = _shortened(self.usual_search_time, self.usual_sweep_time, spent)
        return left._replace(usual_search_time=search, usual_sweep_time=sweep)

    def in_real_time(self) -> Limits:
        """Runs in real time take as long on any computer, so they get only the usual time."""
        if self.usual_sweep_time == math.inf:
            return self._replace(shrink_time=SHRINK_TIME, least_seeds=0)
        return self._replace(sweep_time=self.usual_sweep_time, shrink_time=SHORT_SHRINK_TIME, least_seeds=0)


def _shortened(search_time: float, sweep_time: float, spent: float) -> tuple[float, float]:
    if sweep_time in (0, math.inf):
        return search_time, sweep_time
    left = max(0.0, sweep_time - spent)
    return search_time * left / sweep_time, left


def limits_of(options: Options, are_programs: bool, untimed: str) -> Limits:
    """Unless the user asks for a time or for an amount of work, a test takes half a minute, or eight at most.

    `untimed` is the user's command without `--time`.
    """
    first = 1 if options.seed is None else options.seed
    seconds = options.time
    longest = max(LONGEST_TIME, SWEEP_TIME)
    is_one_run = options.seed is not None and are_programs
    count = options.seeds or (ENDLESS if seconds else 1 if is_one_run else SEEDS)
    is_usual = not (seconds or options.seeds or options.keep_going or is_one_run)
    sweep_time = seconds or (longest if is_usual else math.inf)
    for_a_failure = min(max(seconds / 3, SHORT_SHRINK_TIME), 2 * SHRINK_TIME) if seconds else LONG_SHRINK_TIME
    return Limits(
        jobs=options.jobs or cores(),
        seed=first,
        steps=options.steps or (int(WHOLE.most) if seconds else STEPS),
        search_time=seconds / 2 if seconds else math.inf if options.steps else longest / 2,
        seeds=range(first, first + count),
        sweep_time=sweep_time,
        shrink_time=SHRINK_TIME if seconds else LONG_SHRINK_TIME,
        known=options.known,
        looks_for_worse=True,
        real_time_jobs=options.jobs or REAL_TIME_JOBS,
        keeps_going=options.keep_going,
        crashes_only=options.crashes_only,
        total_time=math.inf if options.steps and not seconds else sweep_time + for_a_failure,
        more_time=f"give it more time: {untimed} --time {math.ceil(max(seconds or longest / 2, SWEEP_TIME) / 6)}min",
        usual_search_time=math.inf if seconds or options.steps else SEARCH_TIME,
        usual_sweep_time=SWEEP_TIME if is_usual else math.inf,
        least_steps=LEAST_STEPS,
        least_seeds=1 if seconds else min(count, LEAST_SEEDS if are_programs else LEAST_SEEDS_OF_A_NODE),
        overtime=min(max(sweep_time, LEAST_OVERTIME), MOST_OVERTIME) if are_programs else 0,
    )
