"""Determines when the clients of a service were back to normal after a run's steps. Times are microseconds.

Clients have recovered when the last outage has ended, the last failed or slow request has ended, and the median latency
is no longer clearly above the baseline. A report claims this only if enough normal requests follow to confirm it.
"""

from __future__ import annotations

from collections.abc import Sequence
from enum import StrEnum
from itertools import pairwise

from algorithms.machine import Record
from playground.figures.experience import Experience
from playground.figures.measure.requests import End, Request
from playground.figures.request_stats import is_slower
from playground.runs.reports.incident import Step
from playground.runs.reports.step_labels import is_idle

MIN_NORMAL_REQUESTS = 5
"""The number of requests that must be sent after the impact has ended, and succeed promptly, to confirm a recovery."""


class RecoveryState(StrEnum):
    """How a run ended for the clients of a service."""

    NO_TRAFFIC = "no traffic"
    NO_IMPACT = "no impact"
    RECOVERED = "recovered"
    UNCONFIRMED = "unconfirmed"
    """The impact has stopped, but the run ended too soon afterwards to show that it stays away."""
    NOT_RECOVERED = "not recovered"


class ClientRecovery(Record, frozen=True):
    """Whether and when the clients of one service recovered."""

    state: RecoveryState
    at: int | None = None
    """When the last impact on clients ended, if the state is `RECOVERED` or `UNCONFIRMED`."""
    step_at: int | None = None
    """When the last step before that time started that can affect the service; None if there is no such step."""
    follows_repair: bool = False
    """Whether that step only ended faults."""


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

    ends = [request.ended for request in troubled]
    ends += [outage.until for outage in outages if outage.until > steps[first].time.start]
    last_used = max(number for number, own in enumerate(by_step) if own)
    for number in range(first, last_used + 1):
        # A median that has risen without any request becoming slow stays up until the next step changes it.
        failover_end = max(ends, default=0)
        later_requests = [request for request in by_step[number] if request.began >= failover_end]
        if is_slower(later_requests or by_step[number], baseline, threshold):
            if number == last_used and later_requests:
                return ClientRecovery(RecoveryState.NOT_RECOVERED)
            ends += [request.ended for request in later_requests]
    if not ends:
        return ClientRecovery(RecoveryState.NO_IMPACT)

    recovered_at = max(ends)
    normal_requests = sum(request.began >= recovered_at for request in requests)
    is_quiet = run_end - recovered_at > _longest_lull(steps[-1], by_step[-1], threshold)
    state = (
        RecoveryState.RECOVERED if normal_requests >= MIN_NORMAL_REQUESTS and is_quiet else RecoveryState.UNCONFIRMED
    )

    earlier_steps = [step for step in steps if step.time.start <= recovered_at]
    last_step = [step for step in earlier_steps if step.reactions[service].is_touched and not is_idle(step)][-1]
    if last_step.is_start:
        return ClientRecovery(state, recovered_at)
    return ClientRecovery(state, recovered_at, last_step.time.start, last_step.is_repair)


def _longest_lull(last_step: Step, requests: Sequence[Request], slow_threshold: int) -> int:
    """Return the longest pause between two failed or slow requests while a fault is still active; otherwise 0.

    A fault such as packet loss hits a request now and then, so an equally long pause at the end proves nothing.
    """
    if not last_step.faults and not last_step.earlier:
        return 0
    starts = [request.began for request in requests if request.is_troubled(slow_threshold)]
    return max((later - earlier for earlier, later in pairwise(starts)), default=0)
