"""Plots the lag of consumer groups over time."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from math import ceil

from playground.io.amounts import time_ticks
from playground.record.incidents.group_record import GroupRecord
from playground.record.measured.intervals import joined
from playground.report.lanes import LEAST_LAG_SCALE, columns_of
from playground.report.latency_plot import HEIGHT, LEFT, RIGHT, TITLE, WIDTH
from playground.text.svg import Svg, element, picture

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
        parts.append(element("text", label, x=_x(at, time), y=top + 24, text_anchor="middle"))
    return picture("Consumer lag over time", (LEFT + WIDTH + RIGHT, top + 30), *parts, class_="plot")


def _group(record: GroupRecord, time: range, highest: int, top: int) -> Iterator[Svg]:
    bottom = top + HEIGHT
    lag = record.history.lag
    yield element("text", f"{record.name}: peak lag {lag.peak(time):,}", x=LEFT, y=top - 7, font_weight=700)
    for paused in joined(range(pause.since, pause.until) for pause in record.pauses if pause.length):
        width = max(STEP, _x(paused.stop, time) - _x(paused.start, time))
        yield element("rect", x=_x(paused.start, time), y=top, width=width, height=HEIGHT, class_="unread")
    for level in (0, highest // 2, highest):
        y = bottom - HEIGHT * level / highest
        yield element("line", x1=LEFT, x2=LEFT + WIDTH, y1=y, y2=y)
        yield element("text", f"{level:,}", x=LEFT - 6, y=y + 4, text_anchor="end")

    steps = []
    for column in columns_of(time, WIDTH // STEP):
        y = bottom - HEIGHT * lag.peak(column) / highest
        steps.append(f"V{y:.0f}h{STEP}")
    yield element("path", d=f"M{LEFT} {bottom}{''.join(steps)}V{bottom}", class_="lag")


def _x(at: int, time: range) -> float:
    return LEFT + WIDTH * max(0, at) / len(time)
