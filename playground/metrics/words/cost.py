"""Words two figures that reports and the answers to "what if" share. Times are microseconds."""

from __future__ import annotations

from algorithms.units import SECOND
from playground.health.backlog import Unread
from playground.metrics.record import Outage, ServiceFigures
from playground.text.phrases import in_tenths, lasting

TENTH = SECOND // 10


def outage_time(time: Outage | Unread) -> str:
    """Its length as in a report. While it grows, it is rounded down to tenths of a second, and so keeps its unit."""
    return in_tenths(time.length - time.length % TENTH) if time.is_open else lasting(time.length)


def are_only_late(figures: ServiceFigures) -> bool:
    """Whether slow requests are worth counting: all were served, which would seem to deny that any had to wait."""
    return bool(figures.slow) and figures.served == figures.requests
