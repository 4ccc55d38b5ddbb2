"""Builds the record of one service's incidents. Times are microseconds of true time.

A request that failed, is pending or was slow belongs to the first outage that it met, whether it was sent during that
outage or was in flight when it started. Any other such request belongs to a degradation, and so does one that had
already waited long before the outage started.
"""

from bisect import bisect_left
from collections import Counter
from collections.abc import Hashable, Iterator, Sequence
from typing import NamedTuple

from playground.health import LONG, LONG_WAIT_FACTOR, WHOLE, Cause, Reason, Unavailability
from playground.record.experience import Experience
from playground.record.explain.periods import IntervalGroup, groups_in, split_by_reason
from playground.record.fault_spans import FaultSpan, Trigger
from playground.record.figures import CausePhase, Period
from playground.record.incidents.attribution import Attribution, attribute, combined
from playground.record.incidents.degradations import adjoining_outage, degradations_of
from playground.record.incidents.fault_index import FaultIndex, oldest_first
from playground.record.incidents.record import Incident, IncidentKind, Incidents, StaleRead
from playground.record.measured.intervals import Interval
from playground.record.measured.requests import Request
from playground.record.measured.summary import OutageLog

_SIDE_EFFECTS = (Reason.BEHIND_STUCK_WRITE, Reason.LEADER_UNKNOWN, Reason.RECONNECTING, Reason.TCP_BACKOFF)
"""The reasons that name no node, and that hold only during or just after another outage."""


class _Encounter(NamedTuple):
    """The time for which a request waited in the outage with this number."""

    outage: int
    at: int
    until: int


def incidents_of(service: str, experience: Experience, faults: FaultIndex) -> Incidents:
    """Build the record of a service from what its clients experienced. Its system adds any consumer groups."""
    return _Builder(service, experience, faults).build()


class _Builder:
    """The inputs from which the record of one service is built."""

    def __init__(self, service: str, experience: Experience, index: FaultIndex) -> None:
        self._service = service
        self._experience = experience
        self._index = index
        self._threshold = experience.slow_threshold

    def build(self) -> Incidents:
        experience = self._experience
        outages = [self._outage(group) for group in groups_in(experience.log)]
        primary = [outage for outage in outages if outage.faults and not _is_side_effect(outage)]
        outages = [_as_side_effect(outage, primary) if _is_side_effect(outage) else outage for outage in outages]

        troubled = [request for request in experience.requests if request.is_troubled(self._threshold)]
        by_outage, others = _divide(troubled, outages, longest_wait=LONG * self._threshold)
        outages = [outage._replace(requests=tuple(own)) for outage, own in zip(outages, by_outage, strict=True)]

        incidents = [*outages, *degradations_of(self._service, others, experience, outages, self._index)]
        incidents += map(self._blocked_work, _by_start(experience.figures.further_stoppages))
        incidents = [incident._replace(is_startup=self._is_startup(incident)) for incident in incidents]
        # Requests to different shards are sent at slightly different times, which must not decide the order.
        incidents.sort(key=lambda incident: (incident.period.since // self._threshold, incident.period.until))
        total_outages = list(_total_outages(outages, experience.log))
        stale_reads = [StaleRead(at, self._index.behind_stale_read(at)) for at in experience.stale_at]
        return Incidents(incidents, stale_reads, total_outages=total_outages)

    def _outage(self, group: IntervalGroup) -> Incident:
        attributions = []
        for interval, phases in group.phases.items():
            attributions.append(attribute(phases, interval.since, interval.until, self._index))
        faults, trigger = self._faults_and_trigger(combined(attributions), group.period)
        return Incident(
            service=self._service,
            kind=IncidentKind.OUTAGE,
            period=group.period,
            faults=faults,
            trigger=trigger,
            intervals=tuple(group.phases),
            by_cause=tuple(split_by_reason(group)),
        )

    def _blocked_work(self, causes: Sequence[Unavailability]) -> Incident:
        work = max(causes, key=lambda cause: cause.until)
        phases = tuple(sorted(map(_phase_of, causes), key=lambda phase: phase.since))
        lasts = work.until >= self._experience.log.until
        period = Period(
            since=work.since,
            until=work.until,
            shortest=work.length,
            longest=work.length,
            shards=work.shards,
            shard_count=work.shard_count,
            is_open=lasts,
            lasts=lasts,
            phases=phases,
            is_asked=False,
        )
        attribution = attribute(phases, work.since, work.until, self._index)
        attribution = _without_latecomers(attribution, work)
        faults, trigger = self._faults_and_trigger(attribution, period)
        kind = IncidentKind.BLOCKED_WORK
        return Incident(self._service, kind, period, faults, trigger, by_cause=(period,), work=work)

    def _faults_and_trigger(
        self, attribution: Attribution, period: Period
    ) -> tuple[tuple[FaultSpan, ...], Trigger | None]:
        decisive = attribution.decisive
        if decisive is None:
            trigger = self._index.preceding(period.since + self._threshold)
            if trigger is None and not self._experience.log.is_at_start(period.since):
                # The outage's first request may have been slow already when the action came.
                trigger = self._index.preceding(min(period.until, period.since + LONG_WAIT_FACTOR * self._threshold))
            return (), trigger
        return attribution.faults, self._index.trigger_of(decisive, period.since, self._threshold)

    def _is_startup(self, incident: Incident) -> bool:
        is_candidate = incident.trigger is None and (incident.is_outage or incident.is_minor)
        return is_candidate and self._experience.log.is_at_start(incident.period.since)


def _total_outages(outages: Sequence[Incident], log: OutageLog) -> Iterator[Period]:
    """Yield the long times in which all shards were down for all requests, unless one outage shows that by itself."""
    of_service = [outage for outage in outages if not outage.period.client]
    if len(of_service) < 2:
        return
    intervals = [interval for outage in of_service for interval in outage.intervals]
    for time in log._replace(outages=intervals).wholly_down(0, log.until):
        parts = [it.period for it in of_service if it.period.since < time.stop and time.start < it.period.until]
        if len(time) < LONG * log.context.slow_threshold or any(not it.shards and not it.only for it in parts):
            continue
        is_open = not any(interval.until == time.stop and not interval.is_open for interval in intervals)
        yield Period(
            since=time.start,
            until=time.stop,
            shortest=len(time),
            longest=len(time),
            shard_count=max(part.shard_count for part in parts),
            is_open=is_open,
            lasts=is_open and all(part.lasts for part in parts if part.until >= time.stop),
        )


def _without_latecomers(attribution: Attribution, work: Unavailability) -> Attribution:
    """Drop the faults that started when an earlier one, which is still needed, had already blocked the work.

    Blocked work keeps only one of its causes, which can name a fault that made no difference.
    """
    earlier = Counter({fault: time for fault, time in attribution.needed_for.items() if fault.since <= work.lack_since})
    lasts_to_the_end = all(fault.until >= work.until for fault in earlier)
    return attribution._replace(needed_for=earlier) if earlier and lasts_to_the_end else attribution


def _by_start(works: Sequence[Unavailability]) -> list[list[Unavailability]]:
    """Group the entries of one stoppage. It has several if its servers could merely wait for a timeout in between."""
    groups: dict[Hashable, list[Unavailability]] = {}
    for work in works:
        groups.setdefault((work.work, work.group, work.shards, work.since), []).append(work)
    return list(groups.values())


def _phase_of(work: Unavailability) -> CausePhase:
    cause = work.why or Cause(Reason.STATED, subject=work.cause)
    return CausePhase(cause, max(work.since, work.cause_since), work.cause_until or work.until)


def _is_side_effect(outage: Incident) -> bool:
    """Return whether the cause of an outage is how clients react to another one."""
    reasons = [phase.cause.reason for phase in outage.period.phases]
    if outage.faults:
        return reasons[:1] == [Reason.BEHIND_STUCK_WRITE]
    return any(reason in _SIDE_EFFECTS for reason in reasons)


def _as_side_effect(outage: Incident, others: Sequence[Incident]) -> Incident:
    """Give an outage the trigger and the faults of the one that it follows from, if there is such."""
    since = outage.period.since
    other = adjoining_outage(range(since, since + 1), others)
    if other is None:
        return outage
    faults = oldest_first({*other.faults, *outage.faults})
    return outage._replace(faults=faults, trigger=other.trigger)


def _divide(
    requests: Sequence[Request], outages: Sequence[Incident], longest_wait: int
) -> tuple[list[list[Request]], list[Request]]:
    """Return the requests that belong to each outage, and those that met none within their first `longest_wait`."""
    by_scope: dict[tuple[str, bool], dict[str, list[tuple[Interval, int]]]] = {}
    for number, outage in enumerate(outages):
        for interval in outage.intervals if outage.period.is_asked else ():
            by_shard = by_scope.setdefault((outage.period.client, interval.is_read), {})
            by_shard.setdefault(interval.shard, []).append((interval, number))
    for by_shard in by_scope.values():
        for own in by_shard.values():
            own.sort(key=lambda item: item[0].until)

    by_outage: list[list[Request]] = [[] for _ in outages]
    others = []
    for request in requests:
        met: list[_Encounter] = []
        for client in ("", request.client):
            met += _outages_met(request, by_scope.get((client, request.is_read), {}))
        met = [encounter for encounter in met if encounter.at - request.began <= longest_wait]
        if met:
            # Of two outages that it met at once, the longer one kept it waiting.
            first = min(met, key=lambda encounter: (encounter.at, -encounter.until))
            by_outage[first.outage].append(request)
        else:
            others.append(request)
    return by_outage, others


def _outages_met(request: Request, by_shard: dict[str, list[tuple[Interval, int]]]) -> Iterator[_Encounter]:
    """Yield the first outage that the request met on each shard that it needs."""
    for shard in (*request.shards, WHOLE) if request.shards else by_shard:
        intervals = by_shard.get(shard, ())
        place = bisect_left(intervals, request.began, key=lambda item: item[0].until)
        if place < len(intervals):
            interval, number = intervals[place]
            if interval.since <= request.ended:
                yield _Encounter(number, max(interval.since, request.began), min(interval.until, request.ended))
