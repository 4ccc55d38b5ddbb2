"""Groups the requests that failed or were slow outside all outages into incidents. Times are microseconds."""

from bisect import bisect_left
from collections.abc import Hashable, Iterator, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from algorithms.units import MS, SECOND
from playground.health import CLIENT_IDLE_TIME, LONG, OVERLOADED, QUEUEING, WHOLE, Cause, Missing, Reason, common_cause
from playground.record.experience import Experience
from playground.record.explain.causes import LEAST_SHARE
from playground.record.explain.request_causes import waiting_phase
from playground.record.fault_spans import FaultSpan
from playground.record.figures import CausePhase, Period
from playground.record.incidents.attribution import attribute
from playground.record.incidents.fault_index import FaultIndex
from playground.record.incidents.record import Incident, IncidentKind
from playground.record.measured.requests import End, Request
from playground.record.measured.service_context import MANY, SEVERAL, ServiceContext

BATCH = 250 * MS
"""A client's requests within this time share one search for their cause, because an overload has thousands."""
LONGEST_PAUSE = 3 * SECOND
"""A longer time between two affected requests ends a degradation."""


class _Batch(NamedTuple):
    """Requests of one client that were sent at about the same time, with what they waited for."""

    requests: Sequence[Request]
    phase: CausePhase | None
    faults: tuple[FaultSpan, ...]


def degradations_of(
    service: str, requests: Sequence[Request], experience: Experience, outages: Sequence[Incident], index: FaultIndex
) -> Iterator[Incident]:
    """Yield an incident for each series of these `requests` that depends on the same faults."""
    by_faults: dict[tuple[FaultSpan, ...], list[_Batch]] = {}
    for batch in _with_faults_of_neighbours(list(_batches(requests, experience, outages, index))):
        by_faults.setdefault(batch.faults, []).append(batch)

    for faults, batches in by_faults.items():
        for series in _series(batches):
            own = sorted((request for batch in series for request in batch.requests), key=lambda it: it.began)
            period = _period_of(own, series, experience)
            outage = adjoining_outage(range(period.since, own[0].ended + 1), outages)
            if not faults:
                trigger = index.preceding(own[0].ended)
            elif outage is not None and faults[-1] in outage.faults:
                trigger = outage.trigger
            else:
                trigger = index.trigger_of(faults[-1], period.since, experience.slow_threshold)
            incident = Incident(service, IncidentKind.DEGRADATION, period, faults, trigger, tuple(own), (), (period,))
            yield incident._replace(is_minor=_is_minor(incident, outages))


def _batches(
    requests: Sequence[Request], experience: Experience, outages: Sequence[Incident], index: FaultIndex
) -> Iterator[_Batch]:
    # An overload delays all shards alike, and has too many requests to ask for each shard.
    is_by_shard = experience.load is None
    grouped: dict[tuple[str, bool, int, Hashable, Cause | None], list[Request]] = {}
    for request in requests:
        shards = request.shards if is_by_shard else ()
        cause = request.obstacle.cause if request.obstacle else None
        key = request.client, request.is_served, request.began // BATCH, shards, cause
        grouped.setdefault(key, []).append(request)

    for (client, *_), own in grouped.items():
        time = range(own[0].began, max(request.ended for request in own) + 1)
        phase = _waiting_phase(own, client, time, experience)
        if phase is None or {absentee.state for absentee in phase.cause.missing} == {QUEUEING}:
            phase = _overload_in(time, experience) or phase  # Only the load meter tells a queue from an overload.

        faults: tuple[FaultSpan, ...] = ()
        if phase is not None:
            is_on_own_link = any(client in (it.node, *it.peers) for it in phase.cause.missing)
            if is_on_own_link and experience.log.context.has_routes:
                # The link to the coordinator is slow, so a faster quorum would not have helped.
                phase = replace(phase, cause=replace(phase.cause, unavailable=()))
            faults = attribute([phase], phase.since, phase.until, index).faults
        if not faults and (outage := adjoining_outage(time, outages)):
            faults = outage.faults
        yield _Batch(own, phase, faults)


def _with_faults_of_neighbours(batches: Sequence[_Batch]) -> Iterator[_Batch]:
    """Give a batch for which no sample shows a cause the faults that the batches before and after it share."""
    explained = [batch for batch in batches if batch.faults]
    starts = [batch.requests[0].began for batch in explained]
    for batch in batches:
        place = bisect_left(starts, batch.requests[0].began)
        if batch.phase is None and not batch.faults and 0 < place < len(explained):
            before, after = explained[place - 1 : place + 1]
            if before.faults == after.faults and starts[place] - starts[place - 1] <= LONGEST_PAUSE:
                batch = batch._replace(faults=before.faults)
        yield batch


def _waiting_phase(requests: Sequence[Request], client: str, time: range, experience: Experience) -> CausePhase | None:
    """Return what delayed these requests at first. A later obstacle counts only if no earlier one is known."""
    if obstacle := requests[0].obstacle:  # The obstacles of its client and shard may be those of other requests.
        return CausePhase(obstacle.cause, obstacle.at, obstacle.at + 1)
    shards = {shard for request in requests for shard in request.shards}
    shard = shards.pop() if len(shards) == 1 else WHOLE
    context = experience.log.context
    are_served = requests[0].is_served
    beginning = range(time.start, min(time.stop, requests[-1].began + LONG * experience.slow_threshold))
    phase = waiting_phase(context, [client], shard, [beginning], are_served=are_served)
    if phase is None and beginning != time:
        phase = waiting_phase(context, [client], shard, [time], are_served=are_served)
    if phase is None and not are_served:
        return _crash_during(time, context)
    return phase


def _crash_during(time: range, context: ServiceContext) -> CausePhase | None:
    """Return the servers that stopped while a request was pending. It may have failed before any sample saw it."""
    at = next((at for at in context.struck_at if at in time), None)
    if at is None:
        return None
    before = context.diagnoses.at(at - 1)
    for _, after in context.diagnoses.between(at, at + CLIENT_IDLE_TIME):  # An idle service is diagnosed rarely.
        stopped = {*after.refusing} - {*before.refusing}
        if missing := tuple(absentee for absentee in after.missing if absentee.node in stopped):
            return CausePhase(Cause(Reason.OWN_SERVER_LOST, missing), at, at + 1)
    return None


def _overload_in(time: range, experience: Experience) -> CausePhase | None:
    for overload in experience.load.overloads if experience.load else ():
        if inside := overload.within(time):
            missing = tuple(Missing(name, OVERLOADED) for name in overload.servers)
            return CausePhase(Cause(Reason.OVERLOAD, missing), inside.start, inside.stop)
    return None


def adjoining_outage(time: range, outages: Sequence[Incident]) -> Incident | None:
    """Return the last outage that overlaps this time, or ended just before it. Clients need a moment to recover."""
    for outage in reversed(outages):
        if outage.period.since < time.stop and time.start <= outage.period.until + CLIENT_IDLE_TIME:
            return outage
    return None


def _series(batches: Sequence[_Batch]) -> Iterator[list[_Batch]]:
    series: list[_Batch] = []
    last_sent = 0
    for batch in batches:
        if series and batch.requests[0].began - last_sent > LONGEST_PAUSE:
            yield series
            series = []
        series.append(batch)
        last_sent = max(last_sent, batch.requests[-1].began)
    yield series


def _period_of(requests: Sequence[Request], series: Sequence[_Batch], experience: Experience) -> Period:
    since = requests[0].began
    until = requests[-1].began
    clients = {request.client for request in requests}
    is_of_one_client = len(clients) == 1 and len(experience.log.clients) > 1
    has_pending = any(request.end is End.WAITING and request.ended >= experience.log.until for request in requests)
    return Period(
        since=since,
        until=until,
        shortest=until - since,
        longest=until - since,
        client=clients.pop() if is_of_one_client else "",
        lasts=has_pending,
        phases=_main_causes(series),
    )


def _main_causes(series: Sequence[_Batch]) -> tuple[CausePhase, ...]:
    """Return the causes of many requests, each with their send times. If some were not served, only those count."""
    unserved = [batch for batch in series if not batch.requests[0].is_served]
    by_reason: dict[Reason, list[tuple[Cause, int]]] = {}
    for batch in unserved or series:
        if batch.phase is not None:
            cause = batch.phase.cause
            by_reason.setdefault(cause.reason, []).extend((cause, request.began) for request in batch.requests)

    most = max(map(len, by_reason.values()), default=0)
    phases = []
    for own in by_reason.values():
        if len(own) == most or len(own) >= max(SEVERAL, LEAST_SHARE * most):
            causes, times = zip(*own, strict=True)
            phases.append(CausePhase(common_cause(causes), min(times), max(times)))
    return tuple(sorted(phases, key=lambda phase: phase.since))


def _is_minor(degradation: Incident, outages: Sequence[Incident]) -> bool:
    period = degradation.period
    count = len(degradation.requests)
    if len(degradation.slow) < count:
        return False
    if count < (SEVERAL if period.phases and degradation.faults else MANY):
        return True
    # Requests that another fault delayed are not the edge of an outage.
    related = [outage for outage in outages if {*degradation.faults} <= {*outage.faults}]
    ends = [outage.period.until for outage in related if outage.period.since <= period.since + CLIENT_IDLE_TIME]
    return period.until <= max(ends, default=-CLIENT_IDLE_TIME) + CLIENT_IDLE_TIME
