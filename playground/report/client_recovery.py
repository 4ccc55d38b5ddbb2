"""Determines when the clients of a service were back to normal after a run's steps. Times are microseconds.

Clients have recovered when the last incident has ended, and the median latency is no longer clearly above its earlier
level. Earlier requests may still time out after that. A request that is slow by chance does not count. A report claims
a recovery only if enough normal requests follow to confirm it. Consumer groups must be reading and committing again.
"""

from collections.abc import Sequence
from enum import StrEnum
from itertools import pairwise

from msgspec.structs import replace

from algorithms.machine import Record
from algorithms.units import MS
from playground.health import CLIENT_IDLE_TIME
from playground.record import Experience, Incident, Incidents, LatencyRise, Request, latency_rises
from playground.report.incident import Step

MIN_NORMAL_REQUESTS = 5
"""The number of requests that must be sent after the impact has ended, and succeed promptly, to confirm a recovery."""
LAST_REQUEST_GAP = 300 * MS
"""If the last affected request was sent at most this long before a repair, the impact lasted until that repair."""


class RecoveryState(StrEnum):
    """How a run ended for the clients of a service."""

    NO_TRAFFIC = "no traffic"
    NO_IMPACT = "not needed"
    """No request failed or was slow, and no consumer group was delayed. Data may still have been lost or stale."""
    RECOVERED = "recovered"
    UNCONFIRMED = "unconfirmed"
    """The impact has stopped, but the run ended too soon afterwards to show that it stays away."""
    NOT_RECOVERED = "not recovered"


class ClientRecovery(Record, frozen=True):
    """Whether and when the clients of one service recovered."""

    state: RecoveryState
    at: int | None = None
    """The time after which new requests were normal, if the state is `RECOVERED` or `UNCONFIRMED`."""
    step_at: int | None = None
    """When the last incident was triggered or, if that is later, when one of its faults ended; None if unknown."""
    follows_repair: bool = False
    """Whether that step only ended faults."""
    last_failure_at: int | None = None
    """When the last failed request ended. It may have been sent long before."""
    latency_normal_at: int | None = None
    """The time after which no new request was slow, and the median was as usual; None if both always held, or never."""
    is_latency_high: bool = False
    """Whether requests were still slow or pending when the run ended."""
    state_of_requests: RecoveryState | None = None
    """If consumers recovered later than requests did, or not at all: the `state` without them."""


def client_recovery(
    service: str,
    experience: Experience,
    steps: Sequence[Step],
    by_step: Sequence[Sequence[Request]],
    rises: Sequence[LatencyRise] | None = None,
) -> ClientRecovery:
    """Determine the recovery of a service's clients. `by_step` has the requests that count under each step.

    A caller that has the `latency_rises` already can pass them.
    """
    recovery = _of_requests(service, experience, steps, by_step, rises)
    of_groups = [incident for step in steps for incident in step.reactions[service].group_incidents]
    delays = [it for it in of_groups if it.impact.lag and (it.lasts or it.length >= experience.slow_threshold)]
    if not delays or recovery.state is RecoveryState.NOT_RECOVERED:
        return recovery

    last = max(delays, key=lambda incident: (incident.lasts, incident.until))
    if not last.lasts and last.until <= (recovery.at or 0):
        return recovery
    recovery = replace(recovery, state_of_requests=recovery.state, step_at=None, follows_repair=False)
    if last.lasts:
        return replace(recovery, state=RecoveryState.NOT_RECOVERED, at=None)
    return replace(recovery, state=RecoveryState.RECOVERED, at=last.until)


def _of_requests(
    service: str,
    experience: Experience,
    steps: Sequence[Step],
    by_step: Sequence[Sequence[Request]],
    rises: Sequence[LatencyRise] | None,
) -> ClientRecovery:
    has_baseline = steps[0].is_start and len(steps) > 1
    if not any(by_step[1:] if has_baseline else by_step):
        return ClientRecovery(RecoveryState.NO_TRAFFIC)

    recorded = [incident for step in steps for incident in step.reactions[service].incidents]
    if rises is None:
        rises = latency_rises(experience, Incidents(recorded))
    incidents = [incident for incident in recorded if _counts(incident, has_baseline=has_baseline)]
    if not incidents and not rises:
        return ClientRecovery(RecoveryState.NO_IMPACT)

    last_failure_at = max((request.ended for incident in recorded for request in incident.failed), default=None)
    latency_normal_at = _latency_normal_at(incidents, rises, experience.slow_threshold)
    run_end = experience.log.until
    has_pending = any(request.ended >= run_end for incident in incidents for request in incident.pending)
    is_latency_high = has_pending or any(rise.lasts for rise in rises)
    if is_latency_high or any(incident.period.lasts for incident in incidents):
        return ClientRecovery(
            state=RecoveryState.NOT_RECOVERED,
            last_failure_at=last_failure_at,
            latency_normal_at=None if is_latency_high else latency_normal_at,
            is_latency_high=is_latency_high,
        )

    last = max(incidents, key=_end_of, default=None)
    recovered_at = max([*map(_end_of, incidents), *(rise.until for rise in rises)])
    normal_requests = sum(request.began > recovered_at for request in experience.requests)
    is_quiet = last is None or run_end - recovered_at > _longest_lull(last, run_end)
    is_confirmed = normal_requests >= MIN_NORMAL_REQUESTS and is_quiet

    step_at = None
    follows_repair = False
    if last is not None and last.trigger is not None and _end_of(last) == recovered_at:
        step_at = max([last.trigger.at, *(end for end in _fault_ends(last) if end <= recovered_at)])
        follows_repair = last.trigger.is_end or step_at > last.trigger.at
    return ClientRecovery(
        state=RecoveryState.RECOVERED if is_confirmed else RecoveryState.UNCONFIRMED,
        at=recovered_at,
        step_at=step_at,
        follows_repair=follows_repair,
        last_failure_at=last_failure_at,
        latency_normal_at=latency_normal_at,
    )


def _counts(incident: Incident, *, has_baseline: bool) -> bool:
    """Return whether clients had to recover from an incident."""
    if not incident.period.is_asked or (incident.is_startup and has_baseline):
        return False
    if not incident.is_minor or incident.faults:
        return True
    return incident.trigger is not None and incident.period.until - incident.trigger.at < CLIENT_IDLE_TIME


def _fault_ends(incident: Incident) -> list[int]:
    return [part.until for fault in incident.faults for part in fault.parts if part.until > part.since]


def _end_of(incident: Incident) -> int:
    """Return when an outage ended, or when the last request of a degradation was sent.

    That request can predate the fault that caught it in flight. If the impact lasts until a repair, it predates the
    repair. Neither must make the recovery seem to precede its step.
    """
    until = incident.period.until
    if incident.trigger is not None:
        until = max(until, incident.trigger.at)
    repairs = [end for end in _fault_ends(incident) if 0 < end - until <= LAST_REQUEST_GAP]
    return until if incident.is_outage else min(repairs, default=until)


def _latency_normal_at(incidents: Sequence[Incident], rises: Sequence[LatencyRise], slow_threshold: int) -> int | None:
    ends = [rise.until for rise in rises]
    for incident in incidents:
        late = [request for request in incident.requests if request.took >= slow_threshold]
        if late:
            ends.append(min(max(request.ended for request in late), _end_of(incident)))
    return max(ends, default=None)


def _longest_lull(incident: Incident, run_end: int) -> int:
    """Return the longest pause between two requests of a degradation whose fault is still active; otherwise 0.

    A fault such as packet loss hits a request now and then, so an equally long pause at the end proves nothing.
    """
    if incident.is_outage or run_end not in _fault_ends(incident):
        return 0
    return max((later.began - earlier.began for earlier, later in pairwise(incident.requests)), default=0)
