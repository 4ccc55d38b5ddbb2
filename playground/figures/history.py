"""When the clients of one service were served, and when they waited, over the whole run. Times are microseconds."""

from __future__ import annotations

from enum import IntEnum

from msgspec import Struct

from playground.figures.meter import ServiceMeter
from playground.figures.requests import Kind, Request
from playground.status.patience import SILENCE

MOST_SPANS = 500
"""Beyond that, the spans that are closest to each other are joined."""

Span = tuple[int, int]


class Quality(IntEnum):
    """What clients got in a slice of time, from best to worst."""

    NOT_ASKED = 0
    SERVED = 1
    TROUBLED = 2
    """Some requests were slow or failed, or some shards were down."""
    OUTAGE = 3
    """No request was served."""


class RequestHistory(Struct, frozen=True):
    """The times from 0 to `until` in which clients got each quality of service. They overlap."""

    until: int = 0
    served: tuple[Span, ...] = ()
    troubled: tuple[Span, ...] = ()
    outages: tuple[Span, ...] = ()

    def slices(self, count: int, since: int, until: int) -> list[Quality]:
        """The worst of each of `count` equal slices, so that a short outage does not vanish."""
        found = [Quality.NOT_ASKED] * count
        kinds = {Quality.SERVED: self.served, Quality.TROUBLED: self.troubled, Quality.OUTAGE: self.outages}
        for kind, spans in kinds.items():
            for began, ended in spans:
                first = max(0, (began - since) * count // (until - since))
                last = min(count - 1, (ended - since) * count // (until - since))
                for place in range(first, last + 1):
                    found[place] = kind
        return found


class Spans:
    """Times that are added in the order of their ends. Those with less than `gap` between them become one."""

    def __init__(self, gap: int) -> None:
        self._gap = gap
        self.all: list[Span] = []

    def add(self, began: int, ended: int) -> None:
        while self.all and began - self.all[-1][1] < self._gap:
            began = min(began, self.all.pop()[0])
        self.all.append((began, ended))
        if len(self.all) > MOST_SPANS:
            self._gap *= 2
            spans = self.all
            self.all = []
            for span in spans:
                self.add(*span)


class HistoryRecorder:
    """Keeps the `RequestHistory` of a service. Give `add` each request that the `meter` returns."""

    def __init__(self, meter: ServiceMeter) -> None:
        self._meter = meter
        self._served = Spans(SILENCE)
        self._troubled = Spans(meter.patience // 10)

    def add(self, request: Request) -> None:
        if request.is_served:
            self._served.add(request.ended, request.ended)
        if self._meter.counts(request) and request.is_troubled(self._meter.patience):
            began = request.began if request.kind is Kind.PLAIN else request.ended
            self._troubled.add(began, request.ended)

    def history(self, now: int) -> RequestHistory:
        """The result does not change when the run goes on."""
        log = self._meter.log(now)
        waiting = [(request.began, now) for request in self._meter.overdue(now)[:1]]
        down = [(time.start, time.stop) for time in log.times(0, now)]
        return RequestHistory(
            until=now,
            served=tuple(self._served.all),
            troubled=(*self._troubled.all, *waiting, *down),
            outages=tuple((time.start, time.stop) for time in log.wholly_down(0, now)),
        )
