"""Which faults does the harm in a run need? The run is played again without each, and the same harm is measured.

`harm_table` words the result. Times are microseconds.
"""

from collections.abc import Iterator, Sequence
from functools import partial
from itertools import pairwise
from typing import NamedTuple

from msgspec.structs import replace

from playground.experiments.experiment import Experiment, Variant
from playground.health import LONG_UNREAD, NEVER_READ, READ_TWICE
from playground.language import write_command
from playground.model import Calm
from playground.record import (
    FaultSpan,
    Interval,
    RunRecord,
    ServiceRecord,
    adds_nothing,
    covered,
    joined,
    numbers_of,
    times_of,
)
from playground.runner import Rerun, Run
from playground.system_api import with_bug

MOST_GROUPS = 8
"""More faults than this are left out in groups, since each try takes as long as the run."""
MOST_OUTAGES = 5
"""So many outages of one service get a row of their own."""
NEARLY_NONE = 0.1
"""Harm has gone away if at most this share of it is left."""
FEW = 5
"""Fewer requests than this come and go with any change of the run."""

OUTAGE = "total_outage"
UNSERVED = "unserved"
SLOW = "slow"
LATENCY = "latency_p99"
LOST_DATA = ("lost_writes", NEVER_READ)
_OF_REQUESTS = (UNSERVED, SLOW, "stale_reads")
_FIGURES = (*LOST_DATA, "stayed_down_for", "unread_for", "held_back_for", *_OF_REQUESTS, READ_TWICE, LATENCY)
_ALWAYS = range(2**62)

Group = tuple[FaultSpan, ...]
"""Faults that are left out together; usually one."""


class Amount(NamedTuple):
    """How much of one harm a run had; None if it was not measured."""

    value: float | None
    is_lower_bound: bool = False


class Harm(NamedTuple):
    """One figure of a service, with all faults and in each of the other runs."""

    service: str
    figure: str
    actual: Amount
    others: Sequence[Amount]
    since: int | None = None
    """When the outage began. None for another figure, and for the sum of the outages without a row."""
    client: str = ""
    """The client, if the outages were only its own."""

    def gone_in(self) -> list[int]:
        """The places of the other runs that have next to nothing of it."""
        return [place for place, share in self._shares() if share <= NEARLY_NONE]

    def halved_in(self) -> list[int]:
        """The places of those that have less than half of it."""
        return [place for place, share in self._shares() if share < 0.5]

    @property
    def is_comparable(self) -> bool:
        """Whether the run with all faults had any, and another run has measured it."""
        return any(True for _ in self._shares())

    @property
    def is_few_requests(self) -> bool:
        return self.figure in _OF_REQUESTS and (self.actual.value or 0) < FEW

    def _shares(self) -> Iterator[tuple[int, float]]:
        for place, other in enumerate(self.others):
            if self.actual.value and other.value is not None:
                yield place, other.value / self.actual.value


def groups_of(run: Run) -> list[Group]:
    """The faults that were given, one by one, or in `MOST_GROUPS` groups of consecutive ones."""
    faults = tuple(dict.fromkeys(span for span in run.fault_spans() if span.is_command))
    count = min(len(faults), MOST_GROUPS)
    starts = [len(faults) * place // count for place in range(count)]
    return [faults[start:stop] for start, stop in pairwise((*starts, len(faults)))]


def ended(replayed: Run) -> Run:
    """The run of a recording, with a settle phase that its figures leave out, as they did when it was saved.

    A file does not say whether it has that phase. It does if settling at its last `calm` gives the same run.
    """
    whole = replayed.recording
    calms = [place for place, command in enumerate(whole.interventions) if command.text == write_command(Calm())]
    if calms:
        steps = replace(whole.first(calms[-1]), until=whole.interventions[calms[-1]].at)
        with Run.guarded(steps) as run:
            run.play().finish()
        if run.digest == replayed.digest:
            return run
    with replayed.guard():
        replayed.finish()
    return replayed


def without_each(run: Run, groups: Sequence[Group]) -> Experiment:
    """Return the experiment that repeats a finished run without each of these groups of faults."""
    return Experiment([Variant("", run.scenario, partial(_record_of, Rerun.of(run, group))) for group in groups])


def _record_of(rerun: Rerun, _: int) -> RunRecord:
    with with_bug(rerun.recording.plant):
        run, impossible = rerun.play()
        return replace(run.with_overview(run.result()), impossible=tuple(impossible))


def harms(actual: RunRecord, others: Sequence[RunRecord]) -> list[Harm]:
    """All harm in the `actual` run, service by service. Outages that only the `others` have are included.

    A rerun that could not execute all of its commands counts as not measured.
    """
    valid = [run for run in others if not run.impossible]
    found: list[Harm] = []
    for service in actual.figures:
        runs = [run.overview.service(service) for run in (actual, *valid) if run.overview]
        found += _outages(service, runs)
        found += _client_outages(service, runs)
        found += _figures(service, runs)
    return [_with_unmeasured(harm, others) for harm in found]


def _with_unmeasured(harm: Harm, runs: Sequence[RunRecord]) -> Harm:
    measured = iter(harm.others)
    return harm._replace(others=[Amount(None) if run.impossible else next(measured) for run in runs])


def _outages(service: str, runs: Sequence[ServiceRecord]) -> Iterator[Harm]:
    slow_threshold = runs[0].experience.slow_threshold
    times = joined(times_of(runs[0].experience.outages), slow_threshold)
    longest = sorted(times, key=len, reverse=True)[:MOST_OUTAGES]
    rest = [_time_down(run.experience.outages).value or 0 for run in runs]
    for time in (time for time in times if time in longest):
        # The same outage begins and ends a little earlier or later in another run.
        window = range(time.start - slow_threshold // 2, time.stop + slow_threshold // 2)
        inside = [_time_down(run.experience.outages, window) for run in runs]
        yield Harm(service, OUTAGE, inside[0], inside[1:], since=time.start)
        rest = [left - (down.value or 0) for left, down in zip(rest, inside, strict=True)]
    if rest[0] or max(rest) > slow_threshold:
        actual, *others = map(Amount, rest)
        yield Harm(service, OUTAGE, actual, others)


def _client_outages(service: str, runs: Sequence[ServiceRecord]) -> Iterator[Harm]:
    for client in runs[0].experience.client_outages:
        actual, *others = (_time_down(run.experience.client_outages.get(client, ())) for run in runs)
        yield Harm(service, OUTAGE, actual, others, client=client)


def _figures(service: str, runs: Sequence[ServiceRecord]) -> Iterator[Harm]:
    for figure in _FIGURES:
        actual, *others = (_amount(run, figure) for run in runs)
        harm = Harm(service, figure, actual, others)
        if _is_harm(harm, runs[0]):
            yield harm


def _amount(run: ServiceRecord, figure: str) -> Amount:
    if figure == UNSERVED:
        return Amount(run.figures.failed + run.figures.waiting)
    return Amount(getattr(run.figures, figure), run.figures.is_lower_bound(figure))


def _is_harm(harm: Harm, run: ServiceRecord) -> bool:
    """Every run has some latency and some lag."""
    if not harm.actual.value:
        return False
    if harm.figure == LATENCY:
        has_other_row = run.experience.outages or run.figures.slow or run.figures.waiting
        return not has_other_row and bool(harm.halved_in())
    if harm.figure == "unread_for":
        return harm.actual.value >= LONG_UNREAD
    return not adds_nothing(numbers_of(run.figures), harm.figure)


def _time_down(outages: Sequence[Interval], window: range = _ALWAYS) -> Amount:
    """For how much of this time anything was down."""
    return Amount(
        covered(window.start, window.stop, outages),
        any(outage.is_open and outage.until in window for outage in outages),
    )
