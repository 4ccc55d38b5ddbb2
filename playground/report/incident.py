"""Sums up what each service did in each step of a run. `step_times` says when steps begin, and `timeline` words them.

A step begins with a fault or a repair. A service's *reaction* to it lasts until the next step that can affect that
service. An incident and its requests stand under the step of its trigger, which the record in
`playground.record.incidents` names. Any other effect stands under the step in which it began, unless `moves_by_step`
or `lingering` finds that an earlier step has caused it. Times are microseconds of true time.
"""

from bisect import bisect_left, bisect_right
from collections import Counter
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field
from typing import NamedTuple

from msgspec.structs import replace

from playground.health import Leadership, Move, Unavailability, Unread
from playground.record import (
    Experience,
    FaultSpan,
    GroupIncident,
    GroupIncidentKind,
    Impact,
    Incident,
    Incidents,
    Interval,
    Kind,
    Overview,
    Request,
    ServiceFigures,
    StepLoad,
    Trigger,
    load_in,
    summary,
    total_impact,
)
from playground.report.lingering import step_that_raised_load
from playground.report.moves_by_step import moves_by_boundary, step_behind
from playground.report.step_times import Boundary, boundaries_of, times_between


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
    """The number of partitions that have had no reader since one of its `group_incidents`."""
    later_overload: int = 0
    """The length of the overloads that its raised load has caused, but that began only in a later step."""
    inherits_overload: bool = False
    """Whether its overload is the `later_overload` of an earlier step."""
    incidents: Sequence[Incident] = ()
    """The incidents that the step has triggered, however late."""
    contributed: Sequence[Incident] = ()
    """The outages that needed one of the step's faults too, but that another step has triggered."""
    stale_at: Sequence[int] = ()
    """The instants of the stale reads that stand under the step."""
    group_incidents: Sequence[GroupIncident] = ()
    """The incidents of consumer groups that the step has triggered, however late."""
    has_several_groups: bool = False

    @property
    def impact(self) -> Impact:
        """The impact of everything that stands under the step."""
        overloaded_for = self.later_overload
        if not self.inherits_overload:
            begun = (part.overload for part in self.load.overloads if part.overload.since in self.time)
            overloaded_for += sum(overload.length for overload in begun)
        others = Impact(len(self.lost), overloaded_for=overloaded_for, errors=self.figures.stale_reads or 0)
        of_groups = [incident.impact for incident in self.group_incidents]
        return total_impact([others, *of_groups, *(incident.impact for incident in self.incidents)])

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
    def impact(self) -> Impact:
        """The impact on all services. Its `severity` ranks the steps."""
        return total_impact(reaction.impact for reaction in self.reactions.values())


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
    in_force: list[list[FaultSpan]] = [[] for _ in boundaries]
    for span in commands:
        for number in range(bisect_right(starts, span.since), bisect_left(starts, span.until)):
            in_force[number].append(span)
    steps = []
    for number in range(first, len(boundaries)):
        boundary = boundaries[number]
        steps.append(
            Step(
                time=times[number],
                faults=boundary.faults,
                ended=boundary.ended,
                earlier=[span for span in in_force[number] if span not in boundary.ended],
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


def _reactions_from(
    first: int, overview: Overview, service: str, boundaries: Sequence[Boundary], lost_at: Sequence[int]
) -> dict[int, Reaction]:
    """Return one service's reactions by the numbers of their steps, from the step `first` on."""
    strangers = _strangers_to(service, overview)
    touching = [number for number, boundary in enumerate(boundaries) if boundary.touches(service, strangers)]
    own_boundaries = [boundaries[number] for number in touching]

    experience = overview.experiences[service]
    skipped = sum(number < first for number in touching)
    summaries = _Summaries(experience, overview.incidents[service], own_boundaries, overview.until)
    moves = moves_by_boundary(overview.figures[service].moves, own_boundaries)

    own_reactions = {}
    for place in range(skipped, len(touching)):
        own_reactions[place] = summaries.reaction(place, lost_at)._replace(moves=moves[place])
    _attribute_overloads(own_reactions, own_boundaries)

    reactions = {touching[place]: reaction for place, reaction in own_reactions.items()}
    for number in range(first, len(boundaries)):
        if number not in reactions:
            reactions[number] = _untouched(experience, boundaries[number].at)
    return reactions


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
    figures = _figures_of(experience, requests=(), outages=(), stale_reads=0)
    return Reaction(figures, [], (), (), (), (), (), is_touched=False, time=range(at, at))


def _figures_of(
    experience: Experience, requests: Sequence[Request], outages: Sequence[Incident], stale_reads: int
) -> ServiceFigures:
    """Sum up a step's `outages`, and its `requests` outside all outages."""
    of_service = [outage for outage in outages if outage.period.is_asked and not outage.period.client]
    of_clients: dict[str, list[Interval]] = {}
    for outage in outages:
        if outage.period.client:
            of_clients.setdefault(outage.period.client, []).extend(outage.intervals)
    asked = [interval for outage in of_service for interval in outage.intervals]
    unasked = [interval for outage in outages if not outage.period.is_asked for interval in outage.intervals]
    log = experience.log._replace(outages=asked, unasked=unasked, of_clients=of_clients, forgotten=())

    ends = Counter(request.end for request in requests)
    slow = sum(request.is_served and request.is_troubled(experience.slow_threshold) for request in requests)
    errors = Counter(request.error for request in requests if request.error and not request.is_served)
    longest_wait = max((request.took for request in requests if request.kind is Kind.PLAIN), default=None)
    figures = summary(log, 0, log.until, ends, slow)
    return replace(
        figures,
        periods=tuple(outage.period for outage in outages),
        longest_wait=longest_wait,
        error=max(errors, key=errors.__getitem__, default=""),
        stale_reads=stale_reads if experience.has_read else None,
        title=experience.figures.title,
    )


@dataclass
class _Part:
    """The parts of a service's record that concern one step."""

    incidents: list[Incident] = field(default_factory=list)
    of_groups: list[GroupIncident] = field(default_factory=list)
    stale_at: list[int] = field(default_factory=list)
    others: list[Incident] = field(default_factory=list)
    """The incidents of other steps that reach into its time, or whose requests do."""
    other_lags: list[GroupIncident] = field(default_factory=list)
    contributed: list[Incident] = field(default_factory=list)
    """The outages of other steps that also need one of its faults."""


class _Summaries:
    """Divides the experience and the incidents of one service among the steps that can affect it."""

    def __init__(self, experience: Experience, record: Incidents, boundaries: Sequence[Boundary], end: int) -> None:
        self._experience = experience
        self._times = times_between(boundaries, end)
        self._has_several_groups = len(record.groups) > 1
        self._starting: dict[FaultSpan, int] = {}
        self._ending: dict[FaultSpan, int] = {}
        for place, boundary in reversed(list(enumerate(boundaries))):
            self._starting |= dict.fromkeys(boundary.faults, place)
            self._ending |= dict.fromkeys(boundary.ended, place)

        self._parts = [_Part() for _ in boundaries]
        for incident in record.all:
            self._add(incident)
        for of_group in record.of_groups:
            own = self._step_of(of_group.trigger, of_group.since)
            self._parts[own].of_groups.append(of_group)
            for place in self._steps_during(of_group.since, of_group.until) if of_group.impact.lag else ():
                if place != own:
                    self._parts[place].other_lags.append(of_group)
        for read in record.stale_reads:
            self._parts[self._step_of(read.trigger, read.at)].stale_at.append(read.at)

    def _add(self, incident: Incident) -> None:
        own = self._step_of(incident.trigger, incident.period.since)
        self._parts[own].incidents.append(incident)

        since = min([incident.period.since, *(request.began for request in incident.requests)])
        until = max([incident.period.until, *(request.ended for request in incident.requests)])
        for place in self._steps_during(since, until):
            if place != own:
                self._parts[place].others.append(incident)
        if incident.is_outage:
            for place in {self._starting.get(fault, own) for fault in incident.faults} - {own}:
                self._parts[place].contributed.append(incident)

    def _steps_during(self, since: int, until: int) -> range:
        first = bisect_left(self._times, since, key=lambda time: time.stop)
        return range(first, bisect_right(self._times, until, key=lambda time: time.start))

    def _step_of(self, trigger: Trigger | None, at: int) -> int:
        """Return the step that has the trigger, or else the step at the instant `at`."""
        if trigger is not None:
            at = trigger.at
            is_partial_end = trigger.is_end and at < trigger.fault.until
            steps = self._ending if trigger.is_end else self._starting
            if not is_partial_end and trigger.fault in steps:
                return steps[trigger.fault]
        return max(0, bisect_right(self._times, at, key=lambda time: time.start) - 1)

    def reaction(self, place: int, lost_at: Sequence[int]) -> Reaction:
        """Return the reaction to one of the steps, without its moves."""
        experience = self._experience
        slow_threshold = experience.slow_threshold
        time = self._times[place]
        part = self._parts[place]
        own = part.incidents
        outages = [incident for incident in own if incident.is_outage]

        requests = self._prompt_requests(time)
        requests += (request for incident in own if not incident.is_outage for request in incident.requests)
        inherited = [other for other in part.others if other.period.since < time.start < other.period.until]
        of_others = (request for incident in part.others for request in incident.requests)
        has_older_waits = any(request.began < time.start < request.ended - slow_threshold for request in of_others)

        # A command follows the turns of its instant.
        lost = [at for at in lost_at if time.start < at <= time.stop]
        elected = [leadership for leadership in experience.elected if time.start < leadership.since <= time.stop]
        of_groups = part.of_groups
        return Reaction(
            figures=_figures_of(experience, requests, outages, len(part.stale_at)),
            failed_in_outages=[request for outage in outages for request in outage.failed],
            lost=lost,
            elected=elected,
            unavailabilities=[incident.work for incident in own if incident.work is not None],
            behind=[it.wait for it in of_groups if it.wait and it.kind is GroupIncidentKind.LAG],
            held_back=[it.wait for it in of_groups if it.wait and it.kind is GroupIncidentKind.HELD_BACK],
            has_requests=time.start >= experience.forgotten_until,
            is_harmed_already=self._is_harmed_by_others(place),
            has_older_waits=has_older_waits,
            time=time,
            back_at=_back_at(inherited, time),
            load=load_in(experience.load, time) if experience.load else StepLoad(),
            incidents=own,
            stale_at=part.stale_at,
            contributed=part.contributed,
            unassigned=sum(not pause.successor for incident in of_groups for pause in incident.pauses),
            group_incidents=of_groups,
            has_several_groups=self._has_several_groups,
        )

    def _prompt_requests(self, time: range) -> list[Request]:
        """Return the requests that were sent in this time, and that belong to no incident."""
        requests = self._experience.requests
        first = bisect_left(requests, time.start, key=lambda request: request.began)
        last = bisect_left(requests, time.stop, key=lambda request: request.began)
        slow_threshold = self._experience.slow_threshold
        return [request for request in requests[first:last] if not request.is_troubled(slow_threshold)]

    def _is_harmed_by_others(self, place: int) -> bool:
        """Return whether the incidents of other steps, or their stale reads, reach into the time of this step."""
        time = self._times[place]
        part = self._parts[place]
        since = time.start + self._experience.slow_threshold
        if any(incident.period.since < time.stop and since <= incident.period.until for incident in part.others):
            return True
        stale_at = self._experience.stale_at
        if bisect_left(stale_at, time.start) < bisect_left(stale_at, time.stop):
            return True
        return any(incident.since < time.stop and since < incident.until for incident in part.other_lags)


def _back_at(inherited: Sequence[Incident], time: range) -> int | None:
    periods = [incident.period for incident in inherited if incident.is_outage and incident.period.is_asked]
    if not periods or any(period.is_open or period.until not in time for period in periods):
        return None
    return max(period.until for period in periods)
