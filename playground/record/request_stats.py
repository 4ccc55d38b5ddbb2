"""Counts and latencies of a group of requests, and tests of whether two groups really differ.

A phase of a run often has only a few dozen requests. A report that split its rows at every difference would mostly show
chance, so each test here requires a difference that is both large and statistically significant. Times are
microseconds.
"""

from collections.abc import Sequence
from math import sqrt

from algorithms.machine import Record
from algorithms.units import MS
from playground.record.measured.latencies import Latencies, percentile
from playground.record.measured.requests import End, Kind, Request

LATENCY_FIELDS = {"latency_p50": 50, "latency_p99": 99, "latency_max": 100}
"""The percentile in each latency field of `RequestStats`."""
MIN_Z_SCORE = 3
"""The number of standard errors by which two proportions must differ. Chance exceeds it about 3 times in 1,000."""
MIN_FAILURE_GAP = 0.1
"""The smallest difference between two failure rates that is worth reporting."""
MIN_LATENCY_RATIO = 1.25
MIN_LATENCY_GAP = 5 * MS
"""Two median latencies must differ by this much, and by the `MIN_LATENCY_RATIO`, to be worth reporting."""
MIN_GAP_BETWEEN_GROUPS = 20 * MS
"""The same for two groups of requests in one phase. Writes are a few milliseconds slower than reads in most systems."""


class RequestStats(Record, frozen=True):
    """The outcomes and latencies of a group of requests. A latency is None if no request has one."""

    sent: int = 0
    failed: int = 0
    """The requests that ended with an error or an unknown outcome."""
    pending: int = 0
    """The requests that were slow and had no response when the run ended, or when their client stopped."""
    slow: int = 0
    """The requests that succeeded, but took at least the service's slow threshold."""
    latency_p50: int | None = None
    latency_p99: int | None = None
    latency_max: int | None = None
    at_least: tuple[str, ...] = ()
    """The latency fields that are lower bounds, because they depend on a request that did not succeed."""
    slowest_success: int | None = None
    """The highest latency of a request that succeeded."""
    success_p50: int | None = None
    success_p99: int | None = None
    """The percentiles of the requests that succeeded. The other percentiles include those that timed out."""

    @property
    def unserved(self) -> int:
        """The number of requests that failed or are pending."""
        return self.failed + self.pending

    @property
    def is_clean(self) -> bool:
        """Whether every request succeeded promptly."""
        return not self.unserved and not self.slow


def stats_of(requests: Sequence[Request], slow_threshold: int) -> RequestStats:
    """Count the requests by outcome, and compute their latency percentiles."""
    failed = pending = slow = 0
    latencies = Latencies()
    for request in requests:
        if request.end is End.WAITING:
            pending += 1
        elif not request.is_served:
            failed += 1
        elif request.is_troubled(slow_threshold):
            slow += 1
        if _has_latency(request, slow_threshold):
            latencies.add(request.took, request.is_served)

    percentiles = latencies.percentiles(list(LATENCY_FIELDS.values()))
    if percentiles is None:
        return RequestStats(len(requests), failed, pending, slow)
    p50, p99, longest = percentiles
    by_field = zip(LATENCY_FIELDS, percentiles, strict=True)
    at_least = tuple(field for field, latency in by_field if latency.is_lower_bound)
    successes = sorted(request.took for request in requests if request.is_served and request.kind is Kind.PLAIN)
    return RequestStats(
        sent=len(requests),
        failed=failed,
        pending=pending,
        slow=slow,
        latency_p50=p50.value,
        latency_p99=p99.value,
        latency_max=longest.value,
        at_least=at_least,
        slowest_success=max(successes, default=None),
        success_p50=percentile(successes, 50) if successes else None,
        success_p99=percentile(successes, 99) if successes else None,
    )


def _has_latency(request: Request, slow_threshold: int) -> bool:
    """Return whether the request's duration is a latency. The wait for a lock is not, and neither is a quick error."""
    return request.kind is Kind.PLAIN and (request.is_served or request.has_latency(slow_threshold))


def differ(one: Sequence[Request], other: Sequence[Request], slow_threshold: int) -> bool:
    """Return whether two groups of requests clearly differ in their failure rate or their median latency."""
    if not one or not other:
        return False
    for slower, faster in ((one, other), (other, one)):
        if is_slower(slower, faster, slow_threshold, MIN_GAP_BETWEEN_GROUPS):
            return True
    return fail_differently(one, other)


def fail_differently(one: Sequence[Request], other: Sequence[Request]) -> bool:
    """Return whether two groups of requests clearly differ in their failure rate."""
    if not one or not other:
        return False
    failed = sum(not request.is_served for request in one)
    other_failed = sum(not request.is_served for request in other)
    gap = abs(failed / len(one) - other_failed / len(other))
    return gap >= MIN_FAILURE_GAP and _is_significant(failed, len(one), other_failed, len(other))


def is_slower(
    requests: Sequence[Request], reference: Sequence[Request], slow_threshold: int, min_gap: int = MIN_LATENCY_GAP
) -> bool:
    """Return whether the median latency of the `requests` is clearly higher than that of the `reference`."""
    latencies = _sorted_latencies(requests, slow_threshold) if reference else []
    if not latencies or (median := percentile(latencies, 50)) < min_gap:
        return False
    usual_latencies = _sorted_latencies(reference, slow_threshold)
    if not usual_latencies:
        return False

    usual_median = percentile(usual_latencies, 50)
    if median < MIN_LATENCY_RATIO * usual_median or median - usual_median < min_gap:
        return False

    # This is a median test: compare how many requests of each group lie above the midpoint of the two medians.
    midpoint = (median + usual_median) / 2
    above = sum(latency > midpoint for latency in latencies)
    usual_above = sum(latency > midpoint for latency in usual_latencies)
    return _is_significant(above, len(latencies), usual_above, len(usual_latencies))


def _sorted_latencies(requests: Sequence[Request], slow_threshold: int) -> list[int]:
    return sorted(request.took for request in requests if _has_latency(request, slow_threshold))


def _is_significant(count: int, total: int, other_count: int, other_total: int) -> bool:
    """Apply a two-proportion z-test to `count` of `total` and `other_count` of `other_total`."""
    pooled = (count + other_count) / (total + other_total)
    standard_error = sqrt(pooled * (1 - pooled) * (1 / total + 1 / other_total))
    gap = abs(count / total - other_count / other_total)
    return gap > MIN_Z_SCORE * standard_error
