"""All services under the same faults: their health, charts of what their clients got, and how the requests ended.

Every chart covers the whole run, so a column is the same time in all rows. Each has its own vertical scale.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from itertools import pairwise
from math import ceil
from typing import NamedTuple

from playground.io.amounts import duration
from tui.capture.operations import OUTCOMES, Performance, Stretch
from tui.dashboard.lanes import FAULTS
from tui.dashboard.picture import Picture, badge, draw_box, draw_scrolled
from tui.drawing.canvas import Canvas
from tui.drawing.names import color_names

FIGURE = 9
"""Columns after a chart, for the figure of the whole run."""

TALLEST = 4
"""Rows of a chart."""


class Chart(NamedTuple):
    """One column of charts. `join` makes one value of the intervals that share a cell."""

    title: str
    meaning: str
    value: Callable[[Stretch], float]
    words: Callable[[float], str]
    join: Callable[[Sequence[float]], float] = max


RATE = Chart(
    "rate",
    "requests that end as ok or refused, per second",
    lambda each: each.rate,
    lambda rate: f"{rate:.1f}/s" if rate < 10 else f"{rate:.0f}/s",
    lambda rates: sum(rates) / len(rates),
)
UNAVAILABLE = Chart("unavailable", "time in which clients asked in vain", lambda each: each.unavailable, duration)
CHARTS = (
    RATE,
    Chart("p50", "the median time of the ok and refused requests", lambda each: each.p50, duration),
    Chart("p99", "the time within which 99 of 100 ok and refused requests end", lambda each: each.p99, duration),
    UNAVAILABLE,
)


def draw_charts(canvas: Canvas, picture: Picture) -> None:
    """Three tables with a row for each service. The charts grow with the room."""
    run = picture.run
    draw_box(canvas, "all services")
    performances = {name: each.performance(run.now) for name, each in run.log.operations.items()}
    count = len(performances)
    tall = max(1, min(TALLEST, (canvas.height - 7 - 2 * count) // count))
    page = Canvas.blank(canvas.width - 4, count * (tall + 2) + 5, canvas.look, canvas.machines)
    label = max(len("requests"), *(len(picture.called(name)) + 2 for name in performances)) + 1
    _healths(page, picture, label)
    _charts(page.part(0, count + 1, page.width, page.height), picture, performances, label, tall)
    _outcomes(page.part(0, count * (tall + 1) + 4, page.width, page.height), picture, performances, label)
    color_names(page.page, picture.scene(picture.view.service).moment.servers, canvas.look)
    draw_scrolled(canvas, page, page.height, picture.view, "charts")


def _name(canvas: Canvas, y: int, picture: Picture, service: str) -> None:
    (sign, color), is_selected = badge(canvas, picture.status(service)), service == picture.view.service
    x = canvas.text(0, y, f"{sign} ", color, bold=True)
    x = canvas.text(x, y, picture.called(service), canvas.colors.bright if is_selected else "", bold=is_selected)
    canvas.target(0, y, x, "service", service)


def _healths(canvas: Canvas, picture: Picture, label: int) -> None:
    for y, service in enumerate(picture.run.log.services):
        _name(canvas, y, picture, service)
        canvas.fitted(label, y, picture.status(service).sentence, canvas.colors.text)


def _charts(canvas: Canvas, picture: Picture, performances: Mapping[str, Performance], label: int, tall: int) -> None:
    now, colors = picture.run.now, canvas.colors
    cells = max(1, (canvas.width - label) // len(CHARTS) - FIGURE)
    canvas.text(2, 1, "faults")
    for place, service in enumerate(performances):
        _name(canvas, 1 + (place + 1) * tall, picture, service)
    for column, chart in enumerate(CHARTS):
        x = label + column * (cells + FIGURE)
        canvas.sign(x, 0, chart.title, colors.text, chart.meaning)
        canvas.text(canvas.text(x, 1, "─" * cells, colors.line), 1, " overall")
        for at, sort, _ in picture.run.log.faults:
            if sort in FAULTS and at > 0:
                canvas.text(x + at * cells // (now + 1), 1, FAULTS[sort][0], colors.bright, bold=True)
        for place, performance in enumerate(performances.values()):
            _chart(canvas.part(x, 2 + place * tall, cells + FIGURE, tall), chart, performance, now, cells)


def _chart(canvas: Canvas, chart: Chart, performance: Performance, now: int, cells: int) -> None:
    colors, sparks, whole = canvas.colors, canvas.look.glyphs.sparks, chart.value(performance.whole)
    values = [chart.value(each) for each in performance.stretches]
    # An interval belongs to the cell in which it ends, so that no effect is drawn before its cause.
    edges = [*(now * cell // cells // performance.width for cell in range(cells)), len(values)]
    heights = [chart.join(values[begin : max(end, begin + 1)] or [0]) for begin, end in pairwise(edges)]
    top = performance.width if chart is UNAVAILABLE else max(heights) or 1
    color = colors.vermilion if chart is UNAVAILABLE else colors.mint if chart is RATE else colors.sky
    steps = len(sparks) - 1
    levels = [ceil(height / top * (steps * canvas.height - 2)) for height in heights]  # Charts must not touch.
    for row in range(canvas.height):
        bars = "".join(sparks[max(0, min(steps, level - row * steps))] for level in levels)
        canvas.text(0, canvas.height - 1 - row, bars, color)
    canvas.text(cells + 1, canvas.height - 1, chart.words(whole) if whole else "-", colors.text)


def _outcomes(canvas: Canvas, picture: Picture, performances: Mapping[str, Performance], label: int) -> None:
    colors, width = canvas.colors, min(10, (canvas.width - label) // len(OUTCOMES))
    canvas.text(label, 0, "".join(word.rjust(width) for word in OUTCOMES), colors.text, bold=True)
    canvas.text(0, 0, "requests", colors.text, bold=True)
    for y, (service, performance) in enumerate(performances.items(), 1):
        _name(canvas, y, picture, service)
        x = label
        for count in performance.counts:
            x = canvas.text(x, y, f"{count:,}".rjust(width), colors.text if count else colors.faint)
