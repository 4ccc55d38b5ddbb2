"""Decides from a server's gauge when it was overloaded. Times are microseconds.

Random arrivals fill any queue now and then, and a server that drops requests never has a long one. So this follows the
*excess*: the queue that the server would have if it dropped nothing. That is a CUSUM test of "asked more than it can
do". An overload is certain once the excess is the work of `CERTAIN` requests. It ends when the real queue is worked off
after the excess has peaked.

A backlog that clients have built up during an outage counts as excess once the server starts to work it off. A slow CPU
has no gauge, so `processor_overloads` in `server_load.py` finds its overloads.
"""

from __future__ import annotations

from collections.abc import Iterable

from algorithms.units import SECOND
from playground.health.gauges import Gauge
from playground.metrics.record import Overload

CERTAIN = 25
"""At a utilization of 80%, about one request in 25,000 finds so long a queue by chance (Kingman's approximation)."""
USUAL = 0.2
"""Up to this share of the excess that is certain, a queue is nothing special, and no overload has begun yet."""
STANDING = 3 * SECOND
"""A queue that stays above the usual for so long is an overload too. Flow control may keep it from growing."""
WORKED_OFF = 2
"""A queue with the work of at most so many requests counts as empty."""
QUIET = SECOND
"""An overload counts as over if its queue was worked off so long ago, even if the excess has hardly fallen."""


class OverloadWatch:
    """Follows one server. Give `add` each of its gauges in turn."""

    def __init__(self, name: str, now: int) -> None:
        self._name = name
        self._asked = 0.0
        self._read_at = now
        self._ended: list[Overload] = []
        self._start_afresh(now)

    def _start_afresh(self, now: int) -> None:
        self._excess = 0.0
        self._peak = 0.0
        self._since = now
        self._is_certain = False
        self._is_backlog = False
        self._worked_off_at: int | None = None

    @property
    def has_backlog(self) -> bool:
        """Whether an overload is certain, and its queue is not worked off yet."""
        return self._is_certain and self._worked_off_at is None

    def add(self, gauge: Gauge, now: int) -> None:
        self._excess = max(0.0, self._excess + gauge.asked - self._asked - (now - self._read_at))
        self._asked = gauge.asked
        last_read_at = self._read_at
        self._read_at = now
        if not gauge.runs or not gauge.copy_time:
            self._end(last_read_at, now)
            return

        request_time = gauge.copy_time
        if gauge.copies > 0:
            request_time *= gauge.asked / gauge.copies
        certain = CERTAIN * request_time
        if not self._is_certain:
            if self._excess <= USUAL * certain:
                self._since = now
            is_standing = now - self._since >= max(STANDING, 2 * certain)
            self._is_backlog = gauge.held_back >= certain
            self._is_certain = self._excess >= certain or is_standing or self._is_backlog
            self._peak = self._excess
        elif gauge.held_back > WORKED_OFF * request_time or self._excess > self._peak:
            self._peak = self._excess
            self._worked_off_at = None
        elif self._worked_off_at is None:
            if min(gauge.wait, self._excess) <= WORKED_OFF * request_time:
                self._worked_off_at = now
        elif self._excess <= max(0.0, self._peak - certain):
            self._end(now, now)

    def _end(self, latest: int, now: int) -> None:
        if self._is_certain:
            until = latest if self._worked_off_at is None else self._worked_off_at
            self._ended.append(self._overload(until))
        self._start_afresh(now)

    def overloads(self, now: int) -> list[Overload]:
        """Return the server's overloads so far."""
        if not self._is_certain:
            return list(self._ended)
        if self._worked_off_at is not None and now - self._worked_off_at >= QUIET:
            return [*self._ended, self._overload(self._worked_off_at)]
        return [*self._ended, self._overload(now, is_open=True)]

    def _overload(self, until: int, is_open: bool = False) -> Overload:
        return Overload(self._since, until, (self._name,), is_open, self._is_backlog)


def of_service(of_servers: Iterable[Overload]) -> tuple[Overload, ...]:
    """Merge the overloads of single servers where they overlap."""
    merged: list[Overload] = []
    for overload in sorted(of_servers, key=lambda overload: overload.since):
        if merged and overload.since <= merged[-1].until:
            last = merged.pop()
            servers = tuple(sorted({*last.servers, *overload.servers}))
            until = max(last.until, overload.until)
            overload = Overload(last.since, until, servers, last.is_open or overload.is_open, last.is_backlog)
        merged.append(overload)
    return tuple(merged)
