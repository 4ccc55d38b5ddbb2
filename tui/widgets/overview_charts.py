"""The lower half of the overview: sparklines of each service under the same faults, and how its operations ended.

Every sparkline covers the whole run, so a column is the same time in all rows. Each has its own vertical scale.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from itertools import pairwise
from math import ceil
from statistics import fmean
from typing import NamedTuple

from playground.io.amounts import duration
from tui.drawing.paper import clip
from tui.drawing.style import Look
from tui.frame.frame import OUTCOMES, Frame, News, OverviewFrame, Performance, Stretch
from tui.widgets.lines import Line, Piece

FIGURE = 9
"""Columns after a sparkline, for the figure of the whole run."""


class Chart(NamedTuple):
    """One column of sparklines. `join` makes one value of the intervals that share a cell."""

    title: str
    value: Callable[[Stretch], float]
    words: Callable[[float], str]
    join: Callable[[Sequence[float]], float]


UNAVAILABLE = Chart("unavailable", lambda each: each.unavailable, duration, max)
CHARTS = (
    Chart("rate", lambda each: each.rate, lambda rate: f"{rate:.{int(rate < 10)}f}/s", fmean),
    Chart("p50", lambda each: each.p50, duration, max),
    Chart("p99", lambda each: each.p99, duration, max),
    UNAVAILABLE,
)


def chart_lines(frame: Frame, overview: OverviewFrame, width: int, look: Look) -> list[Line]:
    """The titles, the faults, and a row of sparklines for each service."""
    dim, label = look.on_panel(look.palette.dim), _label_width(frame)
    cells = max(1, (width - label) // len(CHARTS) - FIGURE)
    titles = "".join(chart.title.ljust(cells + FIGURE) for chart in CHARTS)
    faults = [Piece(look.glyphs.past, look.on_panel(look.palette.line))] * cells
    for at, sort in overview.faults:
        faults[at * cells // (frame.now + 1)] = Piece(look.glyphs.sorts[sort], look.on_panel(look.sort(sort), True))
    faults.append(Piece(" overall".ljust(FIGURE), dim))
    lines = [
        Line((Piece(" " * label + titles, dim),)),
        Line((Piece("faults".ljust(label), dim), *faults * len(CHARTS))),
    ]
    for service, performance in zip(frame.services, overview.performances, strict=True):
        charts = (piece for chart in CHARTS for piece in _chart(chart, performance, frame.now, cells, look))
        lines.append(Line((_name(service.name, label, look), *charts)))
    return lines


def _chart(chart: Chart, performance: Performance, now: int, cells: int, look: Look) -> tuple[Piece, Piece]:
    colors, sparks, whole = look.palette, look.glyphs.sparks, chart.value(performance.whole)
    values = [chart.value(each) for each in performance.stretches]
    # An interval belongs to the cell in which it ends, so that no effect is drawn before its cause.
    edges = [*(now * cell // cells // performance.width for cell in range(cells)), len(values)]
    heights = [chart.join(values[begin : max(end, begin + 1)] or [0]) for begin, end in pairwise(edges)]
    top, color = (performance.width, colors.vermilion) if chart is UNAVAILABLE else (max(heights) or 1, colors.sky)
    line = "".join(sparks[ceil(height / top * (len(sparks) - 2))] for height in heights)  # Rows must not touch.
    figure = f" {chart.words(whole) if whole else '-'}".ljust(FIGURE)
    return Piece(line, look.on_panel(color)), Piece(figure, look.on_panel(colors.text))


def outcome_lines(frame: Frame, overview: OverviewFrame, width: int, look: Look) -> list[Line]:
    """A table of the operations of each service, with its latest important event."""
    colors, label = look.palette, _label_width(frame)
    heading = " " * label + "".join(f"{word:>7} " for word in OUTCOMES)
    room = width - len(heading) - 2
    lines = [Line((Piece(f"{heading}  latest event", look.on_panel(colors.dim)),))]
    for service, performance, news in zip(frame.services, overview.performances, overview.news, strict=True):
        counts = (
            Piece(f"{each:>7,} ", look.on_panel(colors.text if each else colors.faint)) for each in performance.counts
        )
        latest = clip(_news(news, frame.now), room, look.glyphs.ellipsis)
        event = Piece(f"  {latest}", look.on_panel(colors.dim), node=news.node)
        lines.append(Line((_name(service.name, label, look), *counts, event)))
    return lines


def _news(news: News, now: int) -> str:
    age = max(0, now - news.at) // 10_000 * 10_000
    return f"{f'{duration(age)} ago' if age else 'now'}: {news.text}" if news.text else ""


def _label_width(frame: Frame) -> int:
    return max(len("faults"), *(len(service.name) for service in frame.services)) + 1


def _name(service: str, width: int, look: Look) -> Piece:
    return Piece(service.ljust(width), look.on_panel(look.palette.text, bold=True), key=service)
