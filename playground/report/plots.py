"""Plots a run over time for a page: the latency and the load, the lag of consumer groups, and the distribution of data.

All plots share one axis of time, and the page's styles colour them.
"""

from collections.abc import Iterator, Mapping, Sequence
from math import ceil, log10

from algorithms.units import MS, SECOND
from playground.health import Held
from playground.io import time_ticks
from playground.record import Experience, FaultSpan, GroupRecord, LoadLog, Overview, joined
from playground.report.holdings_table import HoldingHistory
from playground.report.lanes import LEAST_LAG_SCALE, columns_of
from playground.report.strips import STARTING
from playground.text import Svg, element, lasting, picture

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
    """The latency of each request on a logarithmic scale, for each service, under labelled bands for the faults.

    Below a service whose load is measured, a second plot has the rates of sent and of successful requests.
    """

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
        return _x(at, self._overview.until)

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


# ---------------------------------------------------------------- consumer lag

STEP = 2
"""The pixels for which the plot has one value."""


def lag_plot(records: Sequence[GroupRecord], end: int) -> Svg:
    """Plot the lag of each group on one scale, with the axis of the latency plot up to the instant `end` (us)."""
    time = range(end + 1)
    peak = max(record.history.lag.peak(time) for record in records)
    highest = 2 * ceil(max(LEAST_LAG_SCALE, peak) / 2)
    parts: list[Svg] = []
    top = 0
    for record in records:
        parts += _group(record, time, highest, top + TITLE)
        top += TITLE + HEIGHT
    for at, label in time_ticks(0, end, 12):
        parts.append(element("text", label, x=_x(at, end), y=top + 24, text_anchor="middle"))
    return picture("Consumer lag over time", (LEFT + WIDTH + RIGHT, top + 30), *parts, class_="plot")


def _group(record: GroupRecord, time: range, highest: int, top: int) -> Iterator[Svg]:
    bottom = top + HEIGHT
    lag = record.history.lag
    yield element("text", f"{record.name}: peak lag {lag.peak(time):,}", x=LEFT, y=top - 7, font_weight=700)
    for paused in joined(range(pause.since, pause.until) for pause in record.pauses if pause.length):
        width = max(STEP, _x(paused.stop, time[-1]) - _x(paused.start, time[-1]))
        yield element("rect", x=_x(paused.start, time[-1]), y=top, width=width, height=HEIGHT, class_="unread")
    for level in (0, highest // 2, highest):
        y = bottom - HEIGHT * level / highest
        yield element("line", x1=LEFT, x2=LEFT + WIDTH, y1=y, y2=y)
        yield element("text", f"{level:,}", x=LEFT - 6, y=y + 4, text_anchor="end")

    steps = []
    for column in columns_of(time, WIDTH // STEP):
        y = bottom - HEIGHT * lag.peak(column) / highest
        steps.append(f"V{y:.0f}h{STEP}")
    yield element("path", d=f"M{LEFT} {bottom}{''.join(steps)}V{bottom}", class_="lag")


# ---------------------------------------------------------------- the distribution of data

TALL = HEIGHT * 3 // 2
LINE = 13
"""These are pixels: a holding's plot, and the thinnest band that gets a label."""
HUE_STEP = 137
"""Degrees. The golden angle keeps any number of neighbours apart."""

Sample = tuple[int, Mapping[str, int]]


def holdings_plot(found: Sequence[HoldingHistory], end: int) -> Svg:
    """It has the axis of the latency plot, up to the instant `end` (us). A node has one colour throughout."""
    samples = [list(_samples(development, end)) for development in found]
    names = dict.fromkeys(name for own in samples for _, counts in own for name in counts)
    colours = {name: f"hsl({(200 + place * HUE_STEP) % 360} 60% 55% / .45)" for place, name in enumerate(names)}
    parts: list[Svg] = []
    top = 0
    for development, own in zip(found, samples, strict=True):
        parts.append(element("text", development.label, x=LEFT, y=top + TITLE - 7, font_weight=700))
        parts += _bands(own, colours, top + TITLE, end)
        top += TITLE + TALL
    for at, label in time_ticks(0, end, 12):
        parts.append(element("text", label, x=_x(at, end), y=top + 24, text_anchor="middle"))
    return picture("Distribution over time", (LEFT + WIDTH + RIGHT, top + 30), *parts, class_="plot")


def _samples(history: HoldingHistory, end: int) -> Iterator[Sample]:
    """The counts at the beginning and the end of each move. Moves of one plan share their beginning."""
    if history.after.kind is not Held.COPIES:  # Keys come and go without a move, so they were not counted then.
        yield 0, history.moves[0].before.counts
    latest = 0
    for move in history.moves:
        yield max(latest, move.since), move.before.counts
        latest = max(latest, move.until)
        yield latest, move.after.counts
    yield end, history.after.counts


def _bands(samples: Sequence[Sample], colours: Mapping[str, str], top: int, end: int) -> Iterator[Svg]:
    scale = TALL / max(sum(counts.values()) for _, counts in samples)
    xs = [_x(at, end) for at, _ in samples]
    upper = [float(top)] * len(samples)
    for name, colour in colours.items():
        held = [counts.get(name, 0) for _, counts in samples]
        if not any(held):
            continue
        lower = [y + count * scale for y, count in zip(upper, held, strict=True)]
        corners = (*zip(xs, upper, strict=True), *zip(xs[::-1], lower[::-1], strict=True))
        points = " ".join(f"{x:.0f},{y:.1f}" for x, y in corners)
        yield element("polygon", element("title", f"{name}: {held[0]:,} to {held[-1]:,}"), points=points, fill=colour)
        for place, x, anchor in ((0, xs[0] + 4, "start"), (-1, LEFT + WIDTH - 4, "end")):
            if lower[place] - upper[place] >= LINE:
                middle = (upper[place] + lower[place]) / 2
                yield element("text", f"{name}: {held[place]:,}", x=x, y=middle + 4, text_anchor=anchor)
        upper = lower


def _x(at: int, end: int) -> float:
    return LEFT + WIDTH * max(0, at) / max(1, end)
