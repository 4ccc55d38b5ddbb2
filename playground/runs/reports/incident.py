"""Sums up what each service did in each step of a run. `step_times` says when steps begin, and `timeline` words them.

A step begins with a fault or a repair. A service's *reaction* to it lasts until the next step that can affect that
service. An effect stands under the step in which it began, unless `moves_by_step` or `lingering` finds that an earlier
step has caused it. Times are microseconds of true time.
"""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections.abc import Collection, Mapping, Sequence
from itertools import chain
from typing import NamedTuple

from msgspec.structs import replace

from playground.figures.experience import Experience
from playground.figures.explain.periods import periods_in
from playground.figures.explain.step_load import StepLoad, load_in
from playground.figures.measure.intervals import joined, times_of
from playground.figures.measure.requests import End, Request
from playground.figures.measure.summary import kind_of
from playground.figures.record import Period, ServiceFigures
from playground.runs.commands.fault_spans import FaultSpan
from playground.runs.playing.overview import Overview
from playground.runs.reports.lingering import GroupCauses, step_still_active, step_that_raised_load, unassigned_by_step
from playground.runs.reports.moves_by_step import moves_by_boundary, step_behind
from playground.runs.reports.step_times import Boundary, boundaries_of, times_between
from playground.status.backlog import LONG_UNREAD, Unread
from playground.status.holdings import Move
from playground.status.slow_threshold import LONG, SLOW_THRESHOLD
from playground.status.timeline import Leadership
from playground.status.unavailability import Unavailability


class Reaction(NamedTuple):
    """What began in one service during one step."""

    figures: ServiceFigures
    """Its counts lack the requests that an outage has delayed or failed."""
    failed_in_outages: list[Request]
    """The requests that have failed in the outages of this step, however late."""
    lost: Sequence[int]
    """The instants in this step at which writes were acknowledged that are known to be lost."""
    elected: Sequence[Leadership]
    unavailabilities: Sequence[Unavailability]
    behind: Sequence[Unread]
    held_back: Sequence[Unread]
    has_requests: bool = True
    """False if the screen has forgotten some, so that they cannot be counted."""
    is_harmed_already: bool = False
    """Whether an outage, an unavailability or a backlog of an earlier step goes on."""
    has_older_waits: bool = False
    """Whether a request that became slow in an earlier step still waits."""
    is_touched: bool = True
    """False if the step cannot affect the service. The reaction is then empty, and the one before it goes on."""
    time: range = range(0)
    """From the beginning of the step to the next one that can affect the service."""
    moves: Sequence[Move] = ()
    """The moves that the step has led to, however late."""
    back_at: int | None = None
    """When the outages that the step found have all ended; None if there were none, or if one outlasts its time."""
    load: StepLoad = StepLoad()
    unassigned: int = 0
    """The partitions that its moves took from their consumers, and that no consumer has been assigned since."""
    later_overload: int = 0
    """The length of the overloads that its raised load has caused, but that began only in a later step."""
    inherits_overload: bool = False
    """Whether its overload is the `later_overload` of an earlier step."""

    @property
    def unexplained(self) -> int:
        """How many of its slow or unserved requests lie outside of all outages."""
        return self.figures.slow + self.figures.failed + self.figures.waiting


class Step(NamedTuple):
    """The `faults` and `repairs` that came together at the beginning of its `time`, and what has `ended` then."""

    time: range
    faults: Sequence[FaultSpan]
    ended: Sequence[FaultSpan]
    earlier: Sequence[FaultSpan]
    """The faults that were still in force then."""
    events: Sequence[FaultSpan]
    """What the cluster did to its own nodes."""
    reactions: dict[str, Reaction]
    repairs: Sequence[FaultSpan] = ()
    """The commands that have ended faults, wholly or in part. A timed fault ends without one."""

    @property
    def is_start(self) -> bool:
        return not self.faults and not self.is_repair

    @property
    def is_repair(self) -> bool:
        """Whether faults only end with it."""
        return not self.faults and bool(self.ended or self.repairs)

    @property
    def harm(self) -> tuple[bool, int, int]:
        """A key by which the worst step is the greatest."""
        reactions = self.reactions.values()
        periods = [period for own in reactions for period in own.figures.periods if not period.is_earlier]
        lengths = [period.longest for period in periods]
        lengths += (unavailability.length for own in reactions for unavailability in own.unavailabilities)
        lengths += (lag.length for own in reactions for lag in (*own.behind, *own.held_back))
        lengths += (len(part.overload.within(own.time)) for own in reactions for part in own.load.overloads)
        requests = sum(own.unexplained + (own.figures.stale_reads or 0) for own in reactions)
        is_lasting = any(period.lasts for period in periods) or any(own.lost for own in reactions)
        return is_lasting, max(lengths, default=0), requests


def steps_of(
    overview: Overview,
    apart: Collection[FaultSpan] = (),
    lost_at: Mapping[str, Sequence[int]] | None = None,
    latest: int | None = None,
) -> list[Step]:
    """The steps in order. They cover the whole run, unless only the `latest` ones are wanted, which costs less.

    The faults in `apart` join no earlier ones. `lost_at` says, by service, when each lost write was acknowledged.
    """
    commands = [span for span in overview.faults if span.is_command]
    boundaries = boundaries_of(overview, apart)
    times = times_between(boundaries, overview.until)
    first = 0 if latest is None else max(0, len(boundaries) - latest)

    reactions = {}
    for service in overview.experiences:
        lost = (lost_at or {}).get(service, ())
        reactions[service] = _reactions_from(first, overview, service, boundaries, lost)

    starts = [boundary.at for boundary in boundaries]
    events = []
    for event in (span for span in overview.faults if not span.is_command):
        cause = step_behind(event, boundaries)
        events.append((_step_of(event, starts) if cause is None else cause, event))
    steps = []
    for number in range(first, len(boundaries)):
        boundary = boundaries[number]
        in_force = [span for span in commands if span.since < boundary.at < span.until]
        steps.append(
            Step(
                time=times[number],
                faults=boundary.faults,
                ended=boundary.ended,
                earlier=[span for span in in_force if span not in boundary.ended],
                events=[span for step, span in events if step == number],
                reactions={service: by_step[number] for service, by_step in reactions.items()},
                repairs=boundary.repairs,
            )
        )
    return steps


def _step_of(event: FaultSpan, starts: Sequence[int]) -> int:
    """Of several steps at one instant, the last has not caused a crash that is over at once: it has ended it."""
    last = bisect_right(starts, event.since) - 1
    is_ended_by_last = last > 0 and starts[last - 1] == event.since == event.until
    return last - 1 if is_ended_by_last else last


def _windows(boundaries: Sequence[Boundary], times: Sequence[range]) -> list[range]:
    """The time whose outages each step gets. Faults that are over in a moment leave theirs to one that follows."""
    windows = list(times)
    for place, boundary in enumerate(boundaries[:-1]):
        are_brief = all(0 < fault.until - fault.since < SLOW_THRESHOLD for fault in boundary.faults)
        if boundary.faults and are_brief and len(windows[place]) < SLOW_THRESHOLD:
            start = windows[place].start
            windows[place : place + 2] = range(start, start), range(start, windows[place + 1].stop)
    return windows


def _counting_windows(boundaries: Sequence[Boundary], windows: Sequence[range], slow_threshold: int) -> list[range]:
    """The time whose requests each step gets. One that becomes slow just after a repair was sent under the fault."""
    starts = []
    for boundary, window in zip(boundaries, windows, strict=True):
        is_repair = boundary.at > 0 and not boundary.faults
        starts.append(min(window.start + slow_threshold, window.stop) if is_repair else window.start)
    return list(map(range, starts, [*starts[1:], windows[-1].stop]))


def _reactions_from(
    first: int, overview: Overview, service: str, boundaries: Sequence[Boundary], lost_at: Sequence[int]
) -> dict[int, Reaction]:
    """Return one service's reactions by the numbers of their steps, from the step `first` on."""
    strangers = _strangers_to(service, overview)
    touching = [number for number, boundary in enumerate(boundaries) if boundary.touches(service, strangers)]
    own_boundaries = [boundaries[number] for number in touching]

    experience = overview.experiences[service]
    with_faults = [boundary for boundary in own_boundaries if boundary.faults]
    if with_faults:
        experience = _apart_from_start(experience, with_faults[0].faults[0].since)
    skipped = sum(number < first for number in touching)
    summaries = _Summaries(experience, own_boundaries, overview.until, skipped)
    figures = overview.figures[service]
    causes = GroupCauses(own_boundaries, experience.figures.further_stoppages, _consumers_in(figures))
    moves = causes.regrouped(moves_by_boundary(figures.moves, own_boundaries))
    unassigned = unassigned_by_step(moves)

    own_reactions = {}
    for place in range(skipped, len(touching)):
        reaction = summaries.reaction(place, lost_at)
        own_reactions[place] = reaction._replace(moves=moves[place], unassigned=unassigned[place])
    _attribute_stale_reads(own_reactions, own_boundaries)
    _attribute_lags(own_reactions, causes, moves)
    _attribute_overloads(own_reactions, own_boundaries)

    reactions = {}
    for number in range(first, len(boundaries)):
        if number in touching:
            reactions[number] = own_reactions[touching.index(number)]
        else:
            reactions[number] = _untouched(experience, boundaries[number].at)
    return reactions


def _attribute_stale_reads(reactions: dict[int, Reaction], boundaries: Sequence[Boundary]) -> None:
    """Move the stale reads of each step without a fault to the fault that was still active."""
    for place, reaction in list(reactions.items()):
        stale_reads = reaction.figures.stale_reads
        if not stale_reads or (cause := step_still_active(place, boundaries)) is None:
            continue
        reactions[place] = reaction._replace(figures=replace(reaction.figures, stale_reads=0), is_harmed_already=True)
        if earlier := reactions.get(cause):
            total = (earlier.figures.stale_reads or 0) + stale_reads
            reactions[cause] = earlier._replace(figures=replace(earlier.figures, stale_reads=total))


def _attribute_lags(reactions: dict[int, Reaction], causes: GroupCauses, moves: Sequence[Sequence[Move]]) -> None:
    """Move each consumer lag to the step that has caused it."""
    for place, reaction in list(reactions.items()):
        own = []
        for lag in reaction.behind:
            cause = causes.of_lag(lag, place, moves)
            if cause == place:
                own.append(lag)
            elif earlier := reactions.get(cause):
                reactions[cause] = earlier._replace(behind=[*earlier.behind, lag])
        if len(own) < len(reaction.behind):
            reactions[place] = reaction._replace(behind=own, is_harmed_already=True)


def _attribute_overloads(reactions: dict[int, Reaction], boundaries: Sequence[Boundary]) -> None:
    """Count each overload that a raised load has caused for that step, even if it began in a later one."""
    for place, reaction in list(reactions.items()):
        begun = [part.overload for part in reaction.load.overloads if part.overload.since in reaction.time]
        if not begun or (cause := step_that_raised_load(place, boundaries, begun[0].since)) is None:
            continue
        reactions[place] = reaction._replace(inherits_overload=True)
        if earlier := reactions.get(cause):
            length = sum(overload.until - overload.since for overload in begun)
            reactions[cause] = earlier._replace(later_overload=earlier.later_overload + length)


def _strangers_to(service: str, overview: Overview) -> set[str]:
    """Return the consumers of the other services that have never been clients of this one."""
    strangers: set[str] = set()
    for other, figures in overview.figures.items():
        if other != service:
            strangers |= _consumers_in(figures)
    strangers -= _consumers_in(overview.figures[service])
    return strangers - {request.client for request in overview.experiences[service].requests}


def _consumers_in(figures: ServiceFigures) -> set[str]:
    holdings = (*figures.holdings, *(move.before for move in figures.moves))
    return {consumer for shares in holdings if shares.group for consumer in shares.counts}


def _untouched(experience: Experience, at: int) -> Reaction:
    no_outages = experience.log._replace(outages=[], unasked=[], of_clients={})
    figures = experience._replace(requests=[], log=no_outages).summary(at, at)
    return Reaction(figures, [], (), (), (), (), (), is_touched=False, time=range(at, at))


class _Summaries:
    """Divides the experience of one service among the steps that can affect it, apart from the `skipped` first ones."""

    def __init__(self, experience: Experience, boundaries: Sequence[Boundary], end: int, skipped: int) -> None:
        self._experience = experience
        self._times = times_between(boundaries, end)
        self._windows = _windows(boundaries, self._times)
        self._skipped = skipped

        figures = experience.figures
        self._behind = experience.times_behind()
        self._held_back = [group.held_back for group in figures.groups.values() if group.held_back]
        self._outages = joined(times_of(chain(experience.outages, *experience.client_outages.values())))
        self._harmed = [*self._outages, *times_of(experience.log.unasked)]
        self._harmed += (
            range(unavailability.since, unavailability.until) for unavailability in figures.further_stoppages
        )
        self._harmed += (range(unread.since, unread.until) for unread in (*self._behind, *self._held_back))

        since = self._windows[skipped].start if skipped < len(boundaries) else end + 1
        recent = [request for request in experience.requests if request.ended >= since]
        self._troubled = [request for request in recent if request.is_troubled(experience.slow_threshold)]
        in_outages = []
        others = []
        for request in recent:
            if request.is_troubled(experience.slow_threshold) and _outage_met(request, self._outages) is not None:
                in_outages.append(request)
            else:
                others.append(request)
        without_outages = experience._replace(requests=others)

        self._figures: dict[int, ServiceFigures] = {}
        self._periods: dict[int, Sequence[Period]] = {}
        counted_in = _counting_windows(boundaries, self._windows, experience.slow_threshold)
        for place in range(skipped, len(boundaries)):
            window = self._windows[place]
            self._figures[place] = without_outages.summary(window.start, window.stop, counted_in[place])
            self._periods[place] = self._figures[place].periods

        self._failed: dict[int, list[Request]] = {place: [] for place in self._figures}
        for request in in_outages:
            has_failed = not request.is_served and request.end is not End.WAITING
            if has_failed and (step := self._step_that_failed(request)) in self._failed:
                self._failed[step].append(request)

    def reaction(self, place: int, lost_at: Sequence[int]) -> Reaction:
        """Return the reaction to one of the steps, without its moves."""
        experience = self._experience
        slow_threshold = experience.slow_threshold
        time = self._times[place]
        waits = (range(request.began + slow_threshold, request.ended - slow_threshold) for request in self._troubled)
        return Reaction(
            figures=self._figures[place],
            failed_in_outages=self._failed[place],
            # A command follows the turns of its instant.
            lost=[at for at in lost_at if time.start < at <= time.stop],
            elected=[leadership for leadership in experience.elected if time.start < leadership.since <= time.stop],
            unavailabilities=[
                unavailability
                for unavailability in experience.figures.further_stoppages
                if unavailability.since in time
            ],
            behind=[unread for unread in self._behind if _onset(unread, self._times, slow_threshold) in time],
            held_back=[unread for unread in self._held_back if unread.since in time],
            has_requests=time.start >= experience.forgotten_until,
            is_harmed_already=any(time.start + slow_threshold in harm for harm in self._harmed),
            has_older_waits=any(time.start in wait for wait in waits),
            time=time,
            back_at=_back_at(self._periods[place], time),
            load=load_in(experience.load, time) if experience.load else StepLoad(),
        )

    def _step_that_failed(self, request: Request) -> int | None:
        """Return the step in which the outage began that has failed the request, or else in which it became slow.

        None stands for one of the skipped steps.
        """
        own_step = self._step_at(min(request.ended, request.began + self._experience.slow_threshold))
        wanted = range(self._skipped, len(self._windows))
        if own_step < self._skipped and not self._outages_around(request, wanted):
            return None

        outage = _outage_met(request, self._outages)
        assert outage is not None, "Only a request that has met an outage can have failed in one."
        candidates = self._outages_around(request, range(self._step_at(outage.start), len(self._windows)))
        if not candidates:
            return own_step
        _, place = max(candidates, key=lambda candidate: _fit(candidate[0], request))
        return place

    def _outages_around(self, request: Request, places: range) -> list[tuple[Period, int]]:
        """Return the outages that began in these steps and overlap the request, each with its step."""
        found = []
        for place in places:
            if place not in self._periods:
                window = self._windows[place]
                self._periods[place] = periods_in(self._experience.log, window.start, window.stop)
            begun = (period for period in self._periods[place] if not period.is_earlier)
            found += [(period, place) for period in begun if _overlap(period, request) >= 0]
        return found

    def _step_at(self, at: int) -> int:
        return max(0, bisect_right(self._windows, at, key=lambda window: window.start) - 1)


def _back_at(periods: Sequence[Period], time: range) -> int | None:
    found = [period for period in periods if period.is_earlier and period.is_asked]
    if not found or any(period.is_open or period.until not in time for period in found):
        return None
    return max(period.until for period in found)


def _onset(behind: Unread, times: Sequence[range], slow_threshold: int) -> int:
    """When a group fell behind. Its oldest record may have waited for the next poll already when a fault struck."""
    near = (time.start for time in times[1:] if abs(time.start - behind.since) <= LONG * slow_threshold)
    # A group that is still starting is not behind yet.
    first_fault = (time.start for time in times[1:2] if 0 < time.start - behind.since < LONG_UNREAD)
    return min(near, key=lambda start: abs(start - behind.since), default=next(first_fault, behind.since))


def _outage_met(request: Request, outages: Sequence[range]) -> range | None:
    """Return the first of these disjoint times that the request overlaps."""
    place = bisect_left(outages, request.began, key=lambda time: time.stop)
    if place < len(outages) and outages[place].start <= request.ended:
        return outages[place]
    return None


def _overlap(period: Period, request: Request) -> int:
    return min(period.until, request.ended) - max(period.since, request.began)


def _fit(period: Period, request: Request) -> tuple[bool, int]:
    """A key by which the outage that has failed a request is the greatest."""
    has_shard = not period.shards or any(shard in period.shards for shard in request.shards)
    has_kind = period.only in ("", kind_of(request.is_read))
    return has_shard and has_kind and period.client in ("", request.client), _overlap(period, request)


def _apart_from_start(experience: Experience, at: int) -> Experience:
    """Split the outages that began before the first fault, at the instant `at`, if it spreads or renews them."""
    periods = (period for period in experience.figures.periods if period.since + SLOW_THRESHOLD <= at < period.until)
    phases = [phase for period in periods for phase in period.phases]
    known = [phase.cause for phase in phases if phase.since < at]
    has_new_cause = bool(known) and not all(any(map(phase.cause.is_like, known)) for phase in phases)
    ends = {
        outage.shard: outage.until
        for outage in experience.outages
        if outage.since + SLOW_THRESHOLD <= at < outage.until
    }
    has_spread = any(at - SLOW_THRESHOLD < outage.since < ends.get(outage.shard, 0) for outage in experience.outages)
    if not has_new_cause and not has_spread:
        return experience
    parts = []
    for outage in experience.outages:
        if outage.since < at < outage.until:
            halves = (replace(outage, until=at, is_open=False), replace(outage, since=at))
            parts += [half for half in halves if half.length >= SLOW_THRESHOLD]
        else:
            parts.append(outage)
    return experience._replace(log=experience.log._replace(outages=sorted(parts, key=lambda outage: outage.since)))
