"""Finds the times in which successful requests took clearly longer than before. Times are microseconds.

A rise below the slow threshold troubles no single request, so it is no `Incident`. Its start and end are estimated from
the latencies alone. Taking them from a script's steps would let a step without effect change the result.
"""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from playground.record.experience import Experience
from playground.record.incidents.record import Incidents
from playground.record.measured.latencies import percentile
from playground.record.measured.requests import Kind, Request
from playground.record.measured.service_context import MANY, SEVERAL
from playground.record.measured.summary import kind_of
from playground.record.request_stats import MIN_LATENCY_GAP, MIN_LATENCY_RATIO, is_slower

MIN_REQUESTS_FOR_MEDIAN = 20
"""The median of fewer requests is too uncertain to report."""
MIN_RISE = 1.5
"""The least ratio of the medians. The stretch is chosen for its high latencies, so chance alone gives it some rise."""
MOST_RISES = 3
REFINEMENTS = 2
"""How often the threshold between high and usual latencies is estimated again from the stretch that it has found."""


class LatencyRise(NamedTuple):
    """A time in which the median latency of all successful requests, or of one `group` of them, was high."""

    since: int
    until: int
    """The send times of its first and last request."""
    median: int
    """The median of all successful requests of the group in this time, including those that an outage delayed."""
    usual_median: int | None
    """The median before the rise; None if there were too few requests for one."""
    lasts: bool
    """Whether the later requests, if there are any, do not show that it has ended."""
    group: str = ""
    """A client, `reads` or `writes`."""


def latency_rises(experience: Experience, incidents: Incidents) -> list[LatencyRise]:
    """Return the rises outside all outages, the clearest first."""
    in_outages = {request for outage in incidents.outages for request in outage.requests}
    successes = [request for request in experience.requests if request.is_served and request.kind is Kind.PLAIN]
    remaining = [request for request in successes if request not in in_outages]

    rises = []
    for _ in range(MOST_RISES):
        found = [(*best, group) for group, own in _groups(remaining) if (best := _rise_in(own, experience))]
        if not found:
            break
        _, rise, group = max(found, key=lambda item: item[0])
        rises.append(rise._replace(group=group, median=_median_in(rise, dict(_groups(successes))[group])))
        remaining = [request for request in remaining if not rise.since <= request.began <= rise.until]
    return rises


def _median_in(rise: LatencyRise, requests: Sequence[Request]) -> int:
    return _median([request.took for request in requests if rise.since <= request.began <= rise.until])


def _groups(requests: Sequence[Request]) -> Iterator[tuple[str, Sequence[Request]]]:
    yield "", requests
    parts: dict[str, list[Request]] = {}
    for request in requests:
        parts.setdefault(request.client, []).append(request)
        parts.setdefault(kind_of(request.is_read), []).append(request)
    yield from ((group, own) for group, own in parts.items() if len(own) < len(requests))


def _rise_in(requests: Sequence[Request], experience: Experience) -> tuple[int, LatencyRise] | None:
    """Return the clearest rise among these requests, after the number by which its high latencies prevail."""
    if len(requests) < MIN_REQUESTS_FOR_MEDIAN + SEVERAL:
        return None
    latencies = [request.took for request in requests]

    # Ranks need no threshold, but locate the stretch only roughly.
    ranks = {latency: rank for rank, latency in enumerate(sorted(latencies))}
    scores = [ranks[latency] * len(latencies) for latency in latencies]
    mean = sum(scores) // len(scores)
    _, stretch = _highest_stretch([score - mean for score in scores])

    excess = 0
    for _ in range(REFINEMENTS):
        outside = [*latencies[: stretch.start], *latencies[stretch.stop :]]
        if not stretch or not outside:
            return None
        high = _median(latencies[stretch.start : stretch.stop])
        threshold = (high * _median(outside)) ** 0.5
        excess, stretch = _highest_stretch([1 if latency > threshold else -1 for latency in latencies])

    before = requests[: stretch.start]
    inside = requests[stretch.start : stretch.stop]
    after = requests[stretch.stop :]
    slow_threshold = experience.slow_threshold
    if len(inside) < MIN_REQUESTS_FOR_MEDIAN or not is_slower(inside, before, slow_threshold):
        return None

    median = _median(latencies[stretch.start : stretch.stop])
    earlier_median = _median(latencies[: stretch.start])
    # A few requests of mixed kinds have an arbitrary median, so the rise must also exceed most of them.
    earlier_quartile = percentile(sorted(latencies[: stretch.start]), 75)
    if median < max(MIN_RISE * earlier_median, MIN_LATENCY_RATIO * earlier_quartile):
        return None

    usual = earlier_median if len(before) >= MIN_REQUESTS_FOR_MEDIAN else None
    high_from = max(MIN_RISE * earlier_median, earlier_median + MIN_LATENCY_GAP)
    has_ended = len(after) >= MANY and _median(latencies[stretch.stop :]) < high_from
    return excess, LatencyRise(inside[0].began, inside[-1].began, median, usual, lasts=not has_ended)


def _median(latencies: Sequence[int]) -> int:
    return percentile(sorted(latencies), 50)


def _highest_stretch(scores: Sequence[int]) -> tuple[int, range]:
    """Return the highest sum of consecutive scores, and their indices (Kadane's algorithm)."""
    best = 0
    best_stretch = range(0)
    total = 0
    start = 0
    for index, score in enumerate(scores):
        if total <= 0:
            total = 0
            start = index
        total += score
        if total > best:
            best = total
            best_stretch = range(start, index + 1)
    return best, best_stretch
