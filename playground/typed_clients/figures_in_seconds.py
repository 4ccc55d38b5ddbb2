"""A service's figures as a test gets them."""

from __future__ import annotations

from typing import Any, NamedTuple

from msgspec.structs import asdict

from algorithms.units import SECOND
from playground.record import TIMES, ServiceFigures

# As in typeshed, Any stands for a None that callers need not rule out. `longest_outage < 1` is meant to fail on None.
Measured = float | Any
Counted = int | Any


class _TupleFigures(NamedTuple):
    requests: int
    served: int
    availability: Measured
    longest_outage: Measured
    latency_p50: Measured
    latency_p99: Measured
    lost_writes: Counted
    stale_reads: Counted
    recovery: dict[str, int]


class Figures(_TupleFigures):
    """The metrics of one service, as in the report, with times in seconds. A metric is None if it could not be
    measured. `served_share` is a fraction from 0 to 1, while `availability` and the other `_share` fields are
    percentages.

    The later figures are attributes only, so that a test can go on unpacking the first nine.
    """

    # Type checkers and editors need the names written out. `make tables` adds those of new metrics.
    failed: int = 0
    waiting: int = 0
    longest_full_outage: Measured = None
    unread_for: Measured = None
    peak_lag: Counted = None
    outage_count: Counted = None
    total_outage: Measured = None
    served_in_time: Measured = None
    never_read: Counted = None
    read_twice: Counted = None
    stayed_down_for: Measured = None
    held_back_for: Measured = None
    longest_wait: Measured = None
    moved_share: Measured = None
    imbalance: Counted = None
    under_replicated_for: Measured = None
    busiest_share: Measured = None
    throughput: Measured = None
    utilization: Measured = None
    overloaded_for: Measured = None
    ceiling: Measured = None
    at_least: tuple[str, ...] = ()
    served_share: Measured = None
    """The share of the requests that were served, from 0 to 1. `availability` is the same in percent."""
    shed_requests: Counted = None
    rebalance_time: Measured = None
    end_to_end_delay: Measured = None
    drain_time: Measured = None

    def __repr__(self) -> str:
        later = (name for name in Figures.__annotations__ if getattr(self, name) is not None)
        return f"Figures({', '.join(f'{name}={getattr(self, name)!r}' for name in (*self._fields, *later))})"


def in_seconds(measured: ServiceFigures) -> Figures:
    """The same figures, of which the times were in microseconds."""
    values = asdict(measured)
    for time in TIMES:
        values[time] = values[time] and values[time] / SECOND
    values["served_share"] = measured.availability and measured.availability / 100
    figures = Figures(*(values[name] for name in Figures._fields))
    vars(figures).update({name: values[name] for name in Figures.__annotations__})
    return figures
