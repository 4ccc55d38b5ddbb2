"""Divides a run into steps, one for each fault, and sums up what each service did until the next. `timeline` words it.

Standing under a step is no claim that its fault was the cause. Times are microseconds of true time.
"""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections.abc import Collection, Iterator, Mapping, Sequence
from itertools import chain
from typing import NamedTuple

from msgspec.structs import replace

from algorithms.units import SECOND
from playground.figures.experience import Experience
from playground.figures.measure.intervals import joined, times_of
from playground.figures.measure.requests import End, Request
from playground.figures.measure.summary import kind_of
from playground.figures.record import Period, ServiceFigures
from playground.runs.commands.fault_spans import FaultSpan
from playground.runs.playing.overview import Overview
from playground.status.backlog import LONG_UNREAD, Unread
from playground.status.patience import LONG, PATIENCE
from playground.status.stoppage import Stoppage
from playground.status.timeline import Leadership

SOON = SECOND
"""While other faults are in force, what begins later than this does not count as following the end of one."""


class Reaction(NamedTuple):
    """What began in one service during one step."""

    figures: ServiceFigures
    """Its counts lack the requests that an outage has delayed or failed."""
    failed_in_outages: list[Request]
    """The requests that have failed in the outages of this step, however late."""
    lost: Sequence[int]
    """The instants in this step at which writes were acknowledged that are known to be lost."""
    elected: Sequence[Leadership]
    stoppages: Sequence[Stoppage]
    behind: Sequence[Unread]
    held_back: Sequence[Unread]
    has_requests: bool = True
    """False if the screen has forgotten some, so that they cannot be counted."""
    is_harmed_already: bool = False
    """Whether an outage, a stoppage or a backlog of an earlier step goes on."""
    has_older_waits: bool = False
    """Whether a request that became slow in an earlier step still waits."""

    @property
    def unexplained(self) -> int:
        """How many of its slow or unserved requests lie outside of all outages."""
        return self.figures.slow + self.figures.failed + self.figures.waiting


class Step(NamedTuple):
    """The `faults` that came together at the beginning of its `time`, and those that `ended` then."""

    time: range
    faults: Sequence[FaultSpan]
    ended: Sequence[FaultSpan]
    earlier: Sequence[FaultSpan]
    """The faults that were still in force then."""
    events: Sequence[FaultSpan]
    """What the cluster did to its own nodes."""
    reactions: dict[str, Reaction]

    @property
    def is_start(self) -> bool:
        return not self.faults and not self.ended

    @property
    def harm(self) -> tuple[bool, int, int]:
        """A key by which the worst step is the greatest."""
        reactions = self.reactions.values()
        periods = [each for own in reactions for each in own.figures.periods if not each.is_earlier]
        lengths = [each.longest for each in periods]
        lengths += (each.length for own in reactions for each in own.stoppages)
        lengths += (each.length for own in reactions for each in (*own.behind, *own.held_back))
        requests = sum(own.unexplained + (own.figures.stale_reads or 0) for own in reactions)
        is_lasting = any(each.lasts for each in periods) or any(own.lost for own in reactions)
        return is_lasting, max(lengths, default=0), requests


class _Boundary(NamedTuple):
    """Where a step begins."""

    at: int
    faults: list[FaultSpan]
    ended: list[FaultSpan]


def steps_of(
    overview: Overview, apart: Collection[FaultSpan] = (), lost_at: Mapping[str, Sequence[int]] | None = None
) -> list[Step]:
    """The steps in order. They cover the whole run.

    The faults in `apart` join no earlier ones. `lost_at` says, by service, when each lost write was acknowledged.
    """
    commands = [span for span in overview.faults if span.is_command]
    boundaries = [_Boundary(group[0].since, group, []) for group in _simultaneous(commands, apart)]
    if not boundaries or boundaries[0].at > 0:
        boundaries.insert(0, _Boundary(0, [], []))
    _add_ends(boundaries, commands, overview)
    starts = [each.at for each in boundaries]
    times = list(map(range, starts, [*starts[1:], overview.until + 1]))
    reactions = {}
    for name, experience in overview.experiences.items():
        own = _apart_from_start(experience, commands[0].since) if commands else experience
        reactions[name] = _reactions(own, times, _windows(boundaries, times), (lost_at or {}).get(name, ()))
    events = [(_step_of(span, starts), span) for span in overview.faults if not span.is_command]
    steps = []
    for number, (time, boundary) in enumerate(zip(times, boundaries, strict=True)):
        lasting = [span for span in commands if span.since < time.start < span.until and span not in boundary.ended]
        own_events = [span for step, span in events if step == number]
        own_reactions = {name: by_step[number] for name, by_step in reactions.items()}
        steps.append(
            Step(
                time=time,
                faults=boundary.faults,
                ended=boundary.ended,
                earlier=lasting,
                events=own_events,
                reactions=own_reactions,
            )
        )
    return steps


# ---------------------------------------------------------------- where steps begin


def _simultaneous(faults: Sequence[FaultSpan], apart: Collection[FaultSpan]) -> Iterator[list[FaultSpan]]:
    """No request can tell faults apart that follow each other faster than it becomes slow."""
    group: list[FaultSpan] = []
    for fault in faults:
        if group and (fault.since - group[0].since >= PATIENCE or fault in apart):
            yield group
            group = []
        group.append(fault)
    if group:
        yield group


def _add_ends(boundaries: list[_Boundary], faults: Sequence[FaultSpan], overview: Overview) -> None:
    """Add the end of each fault that something follows, which would otherwise stand under an unrelated fault."""
    changes = sorted({overview.until, *(at for each in faults for at in (each.since, each.until))})
    for fault in sorted(faults, key=lambda each: each.until):
        end = fault.until
        if not fault.since + PATIENCE <= end < overview.until - PATIENCE:
            continue
        until = changes[bisect_left(changes, end + PATIENCE)]
        if any(other.since <= end < other.until for other in faults):
            until = min(until, end + SOON)
        place = bisect_left(boundaries, end + PATIENCE, key=lambda each: each.at)
        latest = boundaries[place - 1]
        is_joined = end - latest.at < PATIENCE
        experiences = overview.experiences.values()
        has_outage = any(_follows(period, fault, until) for own in experiences for period in own.figures.periods)
        has_election = any(_waited_for(fault, until, own) for own in experiences)
        if has_outage and is_joined:
            latest.ended.append(fault)
        elif has_outage or (has_election and not is_joined and fault not in latest.faults):
            boundaries.insert(place, _Boundary(end, [], [fault]))


def _follows(period: Period, ended: FaultSpan, until: int) -> bool:
    """Whether the outage begins between the fault's end and `until`, and its cause does not point to other nodes."""
    if not ended.until <= period.since < until - PATIENCE:
        return False
    missing = {each.node for phase in period.phases[:1] for each in phase.cause.missing}
    return not missing or not missing.isdisjoint(ended.targets)


def _waited_for(ended: FaultSpan, until: int, experience: Experience) -> bool:
    """Whether a leader is elected between the fault's end and `until`, in an outage that its nodes had caused."""
    if not any(ended.until <= each.since < until for each in experience.elected):
        return False
    periods = (each for each in experience.figures.periods if each.since < ended.until <= each.until)
    missing = {each.node for period in periods for phase in period.phases for each in phase.cause.missing}
    return not missing.isdisjoint(ended.targets)


# ---------------------------------------------------------------- what belongs to each


def _step_of(event: FaultSpan, starts: Sequence[int]) -> int:
    """Of several steps at one instant, the last has not caused a crash that is over at once: it has ended it."""
    last = bisect_right(starts, event.since) - 1
    is_ended_by_last = last > 0 and starts[last - 1] == event.since == event.until
    return last - 1 if is_ended_by_last else last


def _windows(boundaries: Sequence[_Boundary], times: Sequence[range]) -> list[range]:
    """The time whose outages each step gets. Faults that are over in a moment leave theirs to one that follows."""
    windows = list(times)
    for place, boundary in enumerate(boundaries[:-1]):
        are_brief = all(0 < each.until - each.since < PATIENCE for each in boundary.faults)
        if boundary.faults and are_brief and len(windows[place]) < PATIENCE:
            start = windows[place].start
            windows[place : place + 2] = range(start, start), range(start, windows[place + 1].stop)
    return windows


def _reactions(
    experience: Experience, times: Sequence[range], windows: Sequence[range], lost_at: Sequence[int]
) -> list[Reaction]:
    figures = experience.figures
    patience = experience.patience
    stoppages = figures.further_stoppages
    behind = experience.times_behind()
    held_back = [group.held_back for group in figures.groups.values() if group.held_back]
    outages = joined(times_of(chain(experience.outages, *experience.client_outages.values())))
    harmed = [*outages, *(range(each.since, each.until) for each in stoppages)]
    harmed += times_of(experience.log.unasked)
    harmed += (range(each.since, each.until) for each in (*behind, *held_back))
    inside: list[Request] = []
    outside: list[Request] = []
    for request in experience.requests:
        (inside if request.is_troubled(patience) and _meets(request, outages) else outside).append(request)
    waits = [range(it.began + patience, it.ended - patience) for it in experience.requests if it.is_troubled(patience)]
    without_outages = experience._replace(requests=outside)

    def reaction_in(time: range, window: range) -> Reaction:
        # A command follows the turns of its instant.
        lost = [at for at in lost_at if time.start < at <= time.stop]
        elected = [leadership for leadership in experience.elected if time.start < leadership.since <= time.stop]
        new_stoppages = [stoppage for stoppage in stoppages if stoppage.since in time]
        newly_behind = [unread for unread in behind if _onset(unread, times, patience) in time]
        newly_held_back = [unread for unread in held_back if unread.since in time]
        is_harmed_already = any(time.start + patience in harm for harm in harmed)
        has_older_waits = any(time.start in wait for wait in waits)
        return Reaction(
            figures=without_outages.summary(window.start, window.stop),
            failed_in_outages=[],
            lost=lost,
            elected=elected,
            stoppages=new_stoppages,
            behind=newly_behind,
            held_back=newly_held_back,
            has_requests=time.start >= experience.forgotten_until,
            is_harmed_already=is_harmed_already,
            has_older_waits=has_older_waits,
        )

    reactions = [reaction_in(time, window) for time, window in zip(times, windows, strict=True)]
    begun = [(period, each) for each in reactions for period in each.figures.periods if not period.is_earlier]
    for request in inside:
        if begun and not request.is_served and request.end is not End.WAITING:
            _, reaction = max(begun, key=lambda pair: _fit(pair[0], request))
            reaction.failed_in_outages.append(request)
    return reactions


def _onset(behind: Unread, times: Sequence[range], patience: int) -> int:
    """When a group fell behind. Its oldest record may have waited for the next poll already when a fault struck."""
    near = (time.start for time in times[1:] if abs(time.start - behind.since) <= LONG * patience)
    # A group that is still starting is not behind yet.
    first_fault = (time.start for time in times[1:2] if 0 < time.start - behind.since < LONG_UNREAD)
    return min(near, key=lambda start: abs(start - behind.since), default=next(first_fault, behind.since))


def _meets(request: Request, outages: Sequence[range]) -> bool:
    begun = bisect_right(outages, request.ended, key=lambda time: time.start)
    return begun > 0 and request.began <= outages[begun - 1].stop


def _fit(period: Period, request: Request) -> tuple[bool, bool, int]:
    """A key by which the outage that has failed a request is the greatest."""
    overlap = min(period.until, request.ended) - max(period.since, request.began)
    has_shard = not period.shards or any(shard in period.shards for shard in request.shards)
    has_kind = period.only in ("", kind_of(request.is_read))
    return overlap >= 0, has_shard and has_kind and period.client in ("", request.client), overlap


def _apart_from_start(experience: Experience, at: int) -> Experience:
    """Split the outages that began before the first fault, at the instant `at`, if it spreads or renews them."""
    periods = (each for each in experience.figures.periods if each.since + PATIENCE <= at < each.until)
    phases = [phase for period in periods for phase in period.phases]
    known = [phase.cause for phase in phases if phase.since < at]
    has_new_cause = bool(known) and not all(any(map(phase.cause.is_like, known)) for phase in phases)
    ends = {each.shard: each.until for each in experience.outages if each.since + PATIENCE <= at < each.until}
    has_spread = any(at - PATIENCE < each.since < ends.get(each.shard, 0) for each in experience.outages)
    if not has_new_cause and not has_spread:
        return experience
    parts = []
    for each in experience.outages:
        if each.since < at < each.until:
            halves = (replace(each, until=at, is_open=False), replace(each, since=at))
            parts += [half for half in halves if half.length >= PATIENCE]
        else:
            parts.append(each)
    return experience._replace(log=experience.log._replace(outages=sorted(parts, key=lambda each: each.since)))
