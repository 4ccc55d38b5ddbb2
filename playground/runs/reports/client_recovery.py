"""Determines when the clients of a service were back to normal after a run's steps. Times are microseconds.

Clients have recovered when the last outage has ended, no new request fails or is slow, and the median latency is no
longer clearly above the baseline. Earlier requests may still time out after that. A report claims a recovery only if
enough normal requests follow to confirm it.
"""

from __future__ import annotations

from collections.abc import Sequence
from enum import StrEnum
from itertools import pairwise

from algorithms.machine import Record
from algorithms.units import MS
from playground.figures.experience import Experience
from playground.figures.measure.requests import End, Request
from playground.figures.request_stats import is_slower
from playground.runs.reports.incident import Step
from playground.runs.reports.step_labels import is_idle

MIN_NORMAL_REQUESTS = 5
"""The number of requests that must be sent after the impact has ended, and succeed promptly, to confirm a recovery."""
LAST_REQUEST_GAP = 300 * MS
"""If the last affected request was sent at most this long before a repair, the impact lasted until that repair."""


class RecoveryState(StrEnum):
    """How a run ended for the clients of a service."""

    NO_TRAFFIC = "no traffic"
    NO_IMPACT = "not needed"
    """No request failed or was slow. Data may still have been lost, stale or consumed late."""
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
    """When the last step before that time started that can affect the service.

    It is None if there is no such step, or if an earlier fault that is still active may be the real cause.
    """
    follows_repair: bool = False
    """Whether that step only ended faults."""
    last_failure_at: int | None = None
    """When the last failed request ended. It may have been sent long before."""


def client_recovery(
    service: str, experience: Experience, steps: Sequence[Step], by_step: Sequence[Sequence[Request]]
) -> ClientRecovery:
    """Determine the recovery of a service's clients. `by_step` has the requests that count under each step."""
    has_baseline = steps[0].is_start and len(steps) > 1
    first = 1 if has_baseline else 0
    baseline = by_step[0] if has_baseline else ()
    requests = [request for own in by_step[first:] for request in own]
    if not requests:
        return ClientRecovery(RecoveryState.NO_TRAFFIC)

    threshold = experience.slow_threshold
    run_end = experience.log.until
    troubled = [request for request in requests if request.is_troubled(threshold)]
    outages = [period for step in steps for period in step.reactions[service].figures.periods if period.is_asked]
    has_pending = any(request.end is End.WAITING and request.ended >= run_end for request in troubled)
    if has_pending or any(outage.lasts for outage in outages):
        return ClientRecovery(RecoveryState.NOT_RECOVERED)

    impacts = [request.began for request in troubled]
    impacts += [outage.until for outage in outages if outage.until > steps[first].time.start]
    last_used = max(number for number, own in enumerate(by_step) if own)
    for number in range(first, last_used + 1):
        # The median can stay high although no request is slow. It then counts as high until the step ends.
        latest_impact = max(impacts, default=-1)
        later_requests = [request for request in by_step[number] if request.began > latest_impact]
        if is_slower(later_requests, baseline, threshold):
            if number == last_used:
                return ClientRecovery(RecoveryState.NOT_RECOVERED)
            impacts.append(later_requests[-1].began)
    if not impacts:
        return ClientRecovery(RecoveryState.NO_IMPACT)

    own_steps = [step for step in steps if step.reactions[service].is_touched and not is_idle(step)]
    recovered_at = _not_before_its_cause(max(impacts), own_steps[first:])
    normal_requests = sum(request.began > recovered_at for request in requests)
    is_quiet = run_end - recovered_at > _longest_lull(steps[-1], by_step[-1], threshold)
    is_confirmed = normal_requests >= MIN_NORMAL_REQUESTS and is_quiet

    last_step = [step for step in own_steps if step.time.start <= recovered_at][-1]
    has_own_outage = any(not period.is_earlier for period in last_step.reactions[service].figures.periods)
    is_reference = not last_step.is_start and (last_step.is_repair or has_own_outage or not last_step.earlier)
    return ClientRecovery(
        state=RecoveryState.RECOVERED if is_confirmed else RecoveryState.UNCONFIRMED,
        at=recovered_at,
        step_at=last_step.time.start if is_reference else None,
        follows_repair=last_step.is_repair,
        last_failure_at=max((request.ended for request in troubled if not request.is_served), default=None),
    )


def _not_before_its_cause(last_impact: int, steps: Sequence[Step]) -> int:
    """Return the time of the recovery, given when the last affected request was sent or the last outage ended.

    That request can predate the fault that caught it in flight. If the impact lasts until a repair, it predates the
    repair. Neither must make the recovery seem to precede its step.
    """
    if steps and last_impact < steps[0].time.start:
        return steps[0].time.start
    for step in steps:
        if step.is_repair and 0 < step.time.start - last_impact <= LAST_REQUEST_GAP:
            return step.time.start
    return last_impact


def _longest_lull(last_step: Step, requests: Sequence[Request], slow_threshold: int) -> int:
    """Return the longest pause between two failed or slow requests while a fault is still active; otherwise 0.

    A fault such as packet loss hits a request now and then, so an equally long pause at the end proves nothing.
    """
    if not last_step.faults and not last_step.earlier:
        return 0
    starts = [request.began for request in requests if request.is_troubled(slow_threshold)]
    return max((later - earlier for earlier, later in pairwise(starts)), default=0)
