"""Adds the figures (metrics) on how long clients waited: the longest outages, the latencies and the longest wait.

`ServiceMeter.figures` applies these functions in that order. Each returns a copy of its `ServiceFigures`. If a value is
only a lower bound, because an outage or a request has not ended, the function appends the name of that figure to
`at_least`. Times are microseconds.
"""

from collections.abc import Mapping, Sequence

from msgspec.structs import replace

from playground.meters.outages.outages import Outages
from playground.record import OutageLog, Percentile, ServiceFigures, longest_of


def with_longest_outages(
    figures: ServiceFigures, log: OutageLog, service_outages: Outages, client_outages: Mapping[str, Outages]
) -> ServiceFigures:
    """Return `figures` with the service's longest full outage and each client's longest outage added."""
    now = log.until
    full = service_outages.full
    longest_full = full.longest(now)
    longest_by_client = {}
    for client, outages in sorted(client_outages.items()):
        longest_by_client[client] = longest_of(outages.all(now), log.as_seen_by(client))

    at_least = list(figures.at_least)
    if figures.outage and figures.outage.is_open:
        at_least.append("longest_outage")
    if any(outage.is_open for outage in log.counted):
        at_least.append("total_outage")
    if longest_full and longest_full == full.length_of(full.unfinished(now)):
        at_least.append("longest_full_outage")

    return replace(
        figures,
        longest_full_outage=longest_full if figures.requests else None,
        client_outages=longest_by_client,
        at_least=tuple(at_least),
    )


def with_latencies(figures: ServiceFigures, percentiles: Sequence[Percentile] | None) -> ServiceFigures:
    """Return `figures` with the two `percentiles`, p50 and p99, added; unchanged if no latencies were measured."""
    if not percentiles:
        return figures

    p50, p99 = percentiles
    at_least = list(figures.at_least)
    if p50.is_lower_bound:
        at_least.append("latency_p50")
    if p99.is_lower_bound:
        at_least.append("latency_p99")
    return replace(figures, latency_p50=p50.value, latency_p99=p99.value, at_least=tuple(at_least))


def with_longest_wait(figures: ServiceFigures, longest_finished: int, pending_waits: Sequence[int]) -> ServiceFigures:
    """Return `figures` with the longest wait of any client added. Apply `with_longest_outages` first.

    `longest_finished` is the longest wait among the finished requests, and `pending_waits` are those of the others.
    """
    longest = longest_finished
    open_waits = list(pending_waits)

    # A client that retries has many short requests in one long wait, so its outages count as waits too.
    for outage in figures.client_outages.values():
        if outage:
            longest = max(longest, outage.length)
            if outage.is_open:
                open_waits.append(outage.length)

    if open_waits and max(open_waits) >= longest:
        return replace(figures, longest_wait=max(open_waits), at_least=(*figures.at_least, "longest_wait"))
    if open_waits or figures.requests:
        return replace(figures, longest_wait=longest)
    return figures
