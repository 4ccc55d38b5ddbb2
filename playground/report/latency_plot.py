"""Plots the latency of each request over time, for each service, under labelled bands for the faults.

Below a service whose load is measured, a second plot has the requests that were asked and served in a second.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from math import ceil, log10

from algorithms.units import MS, SECOND
from playground.io.amounts import time_ticks
from playground.record.experience import Experience
from playground.record.fault_spans import FaultSpan
from playground.record.measured.load import LoadLog
from playground.record.overview import Overview
from playground.report.strips import STARTING
from playground.text.phrases import lasting
from playground.text.svg import Svg, element, picture

LEFT = 60
WIDTH = 1_060
RIGHT = 30
LANE = 20
TITLE = 34
HEIGHT = 96
LETTER = 7
"""These are pixels: the plot and its margins, a lane of faults, a service's heading and plot, and a character."""
MOST_LANES = 10
LONGEST_LABEL = 60
MOST_RATES = 100
SHORTEST_RATE = 500 * MS
"""The time over which one point of a rate is counted, at least."""


def fault_lanes(faults: Sequence[FaultSpan], end: int) -> list[list[tuple[FaultSpan, str]]]:
    """The faults with their labels, in lanes in which none overlap. Those without room share a lane, unlabelled."""
    lanes: list[list[tuple[FaultSpan, str]]] = [[] for _ in range(MOST_LANES + 1)]
    free_from = [0] * MOST_LANES
    for fault in faults:
        label = fault.label(LONGEST_LABEL)
        number = next((number for number, at in enumerate(free_from) if at <= fault.since), MOST_LANES)
        if number < MOST_LANES:
            label_end = fault.since + (len(label) + 1) * LETTER * end // WIDTH
            free_from[number] = max(fault.starting_until or fault.until, label_end)
        lanes[number].append((fault, label if number < MOST_LANES else ""))
    return [lane for lane in lanes if lane]


class LatencyPlot:
    """All services share the axis of time, and a logarithmic scale from 1 ms up. The page's styles colour it."""

    def __init__(self, overview: Overview) -> None:
        self._overview = overview
        waits = (request.took for experience in overview.experiences.values() for request in experience.requests)
        self._decades = ceil(log10(max([SECOND, *waits]) / MS))

    def svg(self) -> Svg:
        overview = self._overview
        parts = list[Svg]()
        top = 0
        for lane in fault_lanes(overview.faults, overview.until):
            for fault, label in lane:
                x = min(self._x(fault.since) + 4, LEFT + WIDTH + RIGHT - len(label) * LETTER)
                parts.append(self._band(fault.since, fault.until, top, LANE - 3, "fault", fault.in_words))
                if fault.starting_until:
                    parts += self._startup(fault.until, fault.starting_until, top, x + len(label) * LETTER)
                parts.append(element("text", label, x=x, y=top + 13))
            top += LANE
        for name, experience in overview.experiences.items():
            parts += self._service(name, experience, top + TITLE)
            top += TITLE + HEIGHT
            if experience.load:
                parts += self._load(name, experience.load, top + TITLE)
                top += TITLE + HEIGHT
        for at, label in time_ticks(0, overview.until, 12):
            parts.append(element("text", label, x=self._x(at), y=top + 24, text_anchor="middle"))
        return picture("The latency of each request over time", (LEFT + WIDTH + RIGHT, top + 30), *parts, class_="plot")

    def _x(self, at: int) -> float:
        return LEFT + WIDTH * max(0, at) / max(1, self._overview.until)

    def _rise(self, took: int) -> float:
        return HEIGHT * log10(max(1, took / MS)) / self._decades

    def _band(self, since: int, until: int, y: int, height: int, kind: str, label: str) -> Svg:
        tip = element("title", f"{label}: {since / SECOND:.3f} s to {until / SECOND:.3f} s")
        width = max(2, self._x(until) - self._x(since))
        return element("rect", tip, x=self._x(since), y=y, width=width, height=height, class_=kind)

    def _startup(self, since: int, until: int, top: int, label_end: float) -> Iterator[Svg]:
        """Draw the start-up of a fault's nodes as a paler band, named if the fault's label leaves room."""
        yield self._band(since, until, top, LANE - 3, "shade", STARTING)
        x = max(self._x(since), label_end) + LETTER
        if x + len(STARTING) * LETTER <= self._x(until):
            yield element("text", STARTING, x=x, y=top + 13, font_style="italic")

    def _service(self, name: str, experience: Experience, top: int) -> Iterator[Svg]:
        bottom = top + HEIGHT
        yield element(
            "text", name if experience.requests else f"{name}: nobody asked", x=LEFT, y=top - 7, font_weight=700
        )
        for fault in self._overview.faults:
            yield self._band(fault.since, fault.until, top, HEIGHT, "shade", fault.in_words)
            if fault.starting_until:
                yield self._band(fault.until, fault.starting_until, top, HEIGHT, "shade", STARTING)
        log = experience.log
        for label, height, times in (("partly unavailable", 3, log.times), ("outage", 6, log.wholly_down)):
            for time in times(0, log.until):
                yield self._band(time.start, time.stop, bottom + 1, height, "outage", label)
        for took in (MS * 10**power for power in range(self._decades + 1)):
            y = bottom - self._rise(took)
            yield element("line", x1=LEFT, x2=LEFT + WIDTH, y1=y, y2=y)
            yield element("text", lasting(took), x=LEFT - 6, y=y + 4, text_anchor="end")
        # Requests on the same pixel share a mark, which bounds the size of a long run's page.
        for kind, shape, is_served in (("answered", "h0", True), ("unanswered", "m-3-3l6 6m0-6l-6 6", False)):
            requests = (request for request in experience.requests if request.is_served == is_served)
            marks = (f"M{self._x(one.began):.0f} {bottom - self._rise(one.took):.0f}{shape}" for one in requests)
            yield element("path", d="".join(dict.fromkeys(marks)), class_=kind)

    def _load(self, name: str, load: LoadLog, top: int) -> Iterator[Svg]:
        bottom = top + HEIGHT
        heading = f"{name}: requests a second, asked (dashed) and served (solid). A bar marks an overload."
        yield element("text", heading, x=LEFT, y=top - 7)
        for overload in load.overloads:
            label = f"{', '.join(overload.servers)} overloaded"
            yield self._band(overload.since, overload.until, bottom + 1, 6, "outage", label)

        windows = load.slices(MOST_RATES, SHORTEST_RATE)
        rates = {"asked": [window.asked for window in windows], "served": [window.served for window in windows]}
        highest = 20 * ceil(max(1, *rates["asked"], *rates["served"]) / 20)
        for rate in (0, highest // 2, highest):
            y = bottom - HEIGHT * rate / highest
            yield element("line", x1=LEFT, x2=LEFT + WIDTH, y1=y, y2=y)
            yield element("text", f"{rate:,}/s", x=LEFT - 6, y=y + 4, text_anchor="end")
        for kind, values in rates.items():
            steps = (
                f"{self._x(window.since):.0f} {bottom - HEIGHT * value / highest:.0f}H{self._x(window.until):.0f}"
                for window, value in zip(windows, values, strict=True)
            )
            yield element("path", d="M" + "L".join(steps), class_=f"rate-{kind}")
