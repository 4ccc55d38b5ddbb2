"""Plays a scenario with a planted bug under one seed after another, until a check notices it.

The law: a bug is caught by a check that fails with the bug and holds without it, under the same seed. So a check that
complains about correct code catches nothing.
"""

from collections.abc import Iterator, Sequence
from contextlib import nullcontext
from functools import cache, partial
from time import process_time
from typing import Literal, NamedTuple

from algorithms.machine import Record
from playground.checks import INVARIANTS
from playground.cluster import EXCEPTION, Crash
from playground.experiments.coverage import Corpus, Pairs
from playground.io import BadInput, spread
from playground.language import no_such
from playground.nemesis import UNIFORM
from playground.runner import Run, check_names
from playground.scripts.files import Scenario, load
from playground.system_api import Mutation, PlantedBug, Probe, planted, planted_bug

CHECK_TIME_LIMIT = 3.0
"""Seconds of processor time for checking one run. What is undecided by then catches nothing."""

Result = Literal["caught", "unnoticed", "no effect", "never reached", "equivalent"]


class Method(NamedTuple):
    """How to hunt. Without a scenario it is the random-chaos one of the bug's system; without a profile, its own."""

    seeds: range
    scenario: str | None = None
    profile: str = ""
    vary: bool = False
    """Whether runs that reach something new are varied."""
    ignored: tuple[str, ...] = ()
    """Checks that catch nothing."""

    @property
    def name(self) -> str:
        """The heading of a column."""
        return " ".join(
            (self.profile, *(["varied"] if self.vary else []), *(f"without {check}" for check in self.ignored))
        ).strip()


class HuntResult(Record, frozen=True, tag="Hunted"):
    """What came of one planted bug.

    It was `caught`; or it went `unnoticed`, though it changed what happened; or it had `no effect`, though the changed
    statement ran; or that was `never reached`. One that is proved `equivalent` is not played.
    """

    name: str
    system: str
    scenario: str
    result: Result
    seeds: int
    """How many were played, the one that caught it included."""
    cpu_seconds: float
    """The processor time of the runs with the bug."""
    seed: int | None = None
    """The one that caught it."""
    checks: tuple[str, ...] = ()
    """The checks that caught it, in the order of a report."""
    detail: str = ""
    """What the first of them says."""
    profile: str = ""
    """The profile of the last run; empty for the scenario's own."""
    method: str = ""


class HuntRun(NamedTuple):
    """One run: its digest, what each failed check says, and whether it reached the bug."""

    digest: str
    complaints: dict[str, str]
    reached: bool
    cpu_seconds: float


def ablated(method: Method) -> list[Method]:
    """The method with one feature changed at a time, and the baseline."""
    cluster = "nodes,fixed=clients,fixed=network,fixed=disk"
    options = (
        "unfair",
        *(f"fixed={dimension}" for dimension in ("kinds", "victims", "aim", "core", "settings", "workload", cluster)),
    )
    return [
        *(method._replace(profile=f"{method.profile},{option}") for option in options),
        method._replace(vary=not method.vary),
        method._replace(ignored=(*method.ignored, INVARIANTS)),
        method._replace(profile=UNIFORM, vary=False),
    ]


def refuse_bad(names: Sequence[str], methods: Sequence[Method]) -> None:
    """Raise BadInput for a wrong scenario, profile or check, before any time is spent."""
    for method in methods:
        profile = f"{method.profile},like=0" if method.vary else method.profile
        specs = [
            _loaded(method.scenario or planted_bug(name).chaos_scenario).with_profile(profile or None).spec
            for name in names
        ]
        known = [*dict.fromkeys((INVARIANTS, *(check for spec in specs for check in check_names(spec))))]
        for check_name in method.ignored:
            if check_name not in known:
                raise BadInput(no_such("check", check_name, known, known))


def hunt_all(names: Sequence[str], method: Method, jobs: int, repeat: int = 1) -> Iterator[HuntResult]:
    """Hunt each of these bugs `repeat` times, each time with as many further seeds."""
    start = method.seeds.start
    size = method.seeds.stop - method.seeds.start
    methods = [
        method._replace(seeds=range(start + index * size, start + (index + 1) * size)) for index in range(repeat)
    ]
    yield from spread(_hunt_one, [(name, variant) for name in names for variant in methods], jobs)


def _hunt_one(task: tuple[str, Method]) -> HuntResult:
    return hunt(planted_bug(task[0]), task[1])


def hunt(wanted: PlantedBug, method: Method) -> HuntResult:
    """Play one seed after another until the bug is caught."""
    bug = wanted.mutation
    where = method.scenario or wanted.chaos_scenario
    ended = partial(HuntResult, bug.name, wanted.system, where, profile=method.profile, method=method.name)
    if bug.equivalent:
        return ended("equivalent", 0, 0.0, detail=bug.equivalent)
    corpus = Corpus(method.profile)
    took = 0.0
    reaching = []
    for played, seed in enumerate(method.seeds, 1):
        profile = corpus.profile_for(seed)
        pairs = Pairs() if method.vary else None
        found = _play(where, profile, seed, bug, pairs)
        corpus.add(profile, seed, pairs.pairs if pairs else ())
        took += found.cpu_seconds
        if found.reached:
            reaching.append((profile, seed, found.digest))
        failed = (check for check in found.complaints if check not in method.ignored)
        if caught := tuple(check for check in failed if check not in clean(where, profile, seed).complaints):
            return ended("caught", played, round(took, 1), seed, caught, found.complaints[caught[0]], profile=profile)
    same = all(clean(where, profile, seed).digest == digest for profile, seed, digest in reaching)
    result: Result = "never reached" if not reaching else "no effect" if same else "unnoticed"
    return ended(result, len(method.seeds), round(took, 1))


@cache
def _loaded(scenario: str) -> Scenario:
    return load(scenario)


@cache
def clean(scenario: str, profile: str, seed: int) -> HuntRun:
    """The run without a bug. Several bugs of a system are compared with it."""
    return _play(scenario, profile, seed, None, None)


def _play(scenario: str, profile: str, seed: int, bug: Mutation | None, pairs: Pairs | None) -> HuntRun:
    loaded = _loaded(scenario).with_profile(profile or None)
    began = process_time()
    with planted(bug) if bug is not None else nullcontext(Probe()) as probe:
        try:
            with Run.guarded(loaded, seed, observers=(pairs,) if pairs else ()) as running:
                if pairs:
                    pairs.world = running.session.world
                running.play()
                end = process_time() + CHECK_TIME_LIMIT
                result = running.result(lambda: process_time() > end)
        except Crash as crash:
            if bug is None:
                raise
            return HuntRun("", {EXCEPTION: str(crash)}, probe.reached, process_time() - began)
    complaints = {check.name: check.detail for check in result.checks if check.verdict == "fail"}
    return HuntRun(result.digest, complaints, probe.reached, process_time() - began)
