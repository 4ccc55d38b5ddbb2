"""Measures availability and latency during the faults, over a time that is the same for all variants.

A fault counts until it has ended in every column, so that no failure is left out. A rebalance counts only while it runs
in all of them. A throttle spreads the same work over a longer time, and over that time the idle rest of an unthrottled
run would hide how much it delayed its clients.
"""

from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from algorithms.units import SECOND
from playground.experiments.significance import AVAILABILITY, MEDIAN_LATENCY, UNSERVED
from playground.record import (
    CLIENT,
    DURING,
    MIN_FAILURE_GAP,
    MIN_LATENCY_GAP,
    MIN_LATENCY_RATIO,
    SERVICE,
    Metric,
    Overview,
    RequestStats,
    declared_metric,
    joined,
)
from playground.report import Phase, PhaseRow, fault_windows, phase_during, rebalance_windows, steps_of

SHORTEST_WINDOW = SECOND
"""A shorter time has too few requests for a percentile."""

Windows = Mapping[str, Sequence[range]]
"""By service: the times in which a fault was active (us), in order."""
CLIENT_IMPACT = (AVAILABILITY, MEDIAN_LATENCY, "latency_p99")
"""The metrics that every comparison reports. The latencies are also fields of `RequestStats`."""


class FaultWindows(NamedTuple):
    """The times in which one run had an `active` fault."""

    active: Windows
    rebalances: Windows
    """The active windows in which only a rebalance was running."""

    @classmethod
    def of(cls, overview: Overview) -> FaultWindows:
        """Find the windows of a run."""
        if not overview.faults:
            return NO_WINDOWS
        steps = steps_of(overview)
        active = fault_windows(overview, steps) if steps else {}
        return cls(active, {service: rebalance_windows(steps, overview.figures[service]) for service in active})


NO_WINDOWS = FaultWindows({}, {})


def common_windows(runs: Sequence[FaultWindows]) -> Windows:
    """Return the times in which a fault was active in any of these runs, or data was moving in all of them."""
    common = {}
    for service in dict.fromkeys(service for run in runs for service in run.active):
        rebalances_by_run = [run.rebalances.get(service, ()) for run in runs]
        times: list[range] = []
        for run in runs:
            times += (_while_all_rebalance(time, rebalances_by_run) for time in run.active.get(service, ()))
        common[service] = joined(times, pause=1)
    return common


def _while_all_rebalance(time: range, rebalances_by_run: Sequence[Sequence[range]]) -> range:
    """Shorten the time of a rebalance to that of the quickest one that started with it. Keep any other time."""
    if not any(time in own for own in rebalances_by_run):
        return time
    lengths = [len(other) for own in rebalances_by_run for other in own if other.start == time.start]
    if len(lengths) < len(rebalances_by_run):
        return time
    return time[: max(min(lengths), SHORTEST_WINDOW)]


def _value_in(requests: RequestStats, metric: str) -> float | None:
    """Return one of the `CLIENT_IMPACT` metrics of these requests; None if they do not have it."""
    if metric != AVAILABILITY:
        latency: int | None = getattr(requests, metric)
        return latency
    if not requests.sent:
        return None
    return 100 * (requests.sent - requests.unserved) / requests.sent


def metrics_during(windows: Windows, overview: Overview) -> Iterator[Metric]:
    """Yield the metrics of the requests that were sent in these windows."""
    experiences = overview.experiences
    requests = {service: experience.requests for service, experience in experiences.items()}
    thresholds = {service: experience.slow_threshold for service, experience in experiences.items()}
    phase = phase_during(windows, requests, thresholds)
    return phase_metrics(phase) if phase else iter(())


def phase_metrics(phase: Phase) -> Iterator[Metric]:
    """Yield each service's availability and latency. Those of single clients are notable if the clients differ."""
    for total in (row for row in phase.rows if not row.client and not row.kind):
        labels = {SERVICE: total.service, DURING: "faults"}
        of_clients = [row for row in phase.rows if row.service == total.service and row.client and not row.kind]
        yield Metric(UNSERVED, labels, total.requests.unserved, text="", title="", is_notable=False)
        for name in CLIENT_IMPACT:
            do_clients_differ = _clients_differ(of_clients, name)
            for row in (total, *of_clients):
                if (value := _value_in(row.requests, name)) is None:
                    continue
                metric = declared_metric(name, labels, value, is_lower_bound=name in row.requests.at_least)
                if row.client:
                    title = f"{metric.title} for {row.client}"
                    metric = replace(metric, labels=labels | {CLIENT: row.client}, title=title)
                yield replace(metric, is_notable=do_clients_differ or not row.client)


def _clients_differ(rows: Sequence[PhaseRow], metric: str) -> bool:
    """Return whether the clients differ significantly, and this metric shows it."""
    measured = (_value_in(row.requests, metric) for row in rows if row.differs)
    values = [value for value in measured if value is not None]
    if not values:
        return False
    gap = max(values) - min(values)
    if metric == AVAILABILITY:
        return gap >= 100 * MIN_FAILURE_GAP
    # A client's p99 is usually its single slowest request, so only the median can tell clients apart.
    return metric == MEDIAN_LATENCY and gap >= MIN_LATENCY_GAP and max(values) >= MIN_LATENCY_RATIO * min(values)
