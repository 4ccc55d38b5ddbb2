"""All services under the same faults: their health, charts of what their clients got, and how the requests ended.

Every chart covers the whole run, so a column is the same time in all rows. Each has its own vertical scale.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from itertools import pairwise
from math import ceil
from typing import NamedTuple

from playground.figures.trend import OUTCOMES, Performance, Stretch
from playground.io.amounts import duration
from playground.session.events.happening import Sort
from playground.status.values import Health
from tui.dashboard.picture import Picture, draw_box, draw_scrolled, outcome_badge
from tui.drawing.canvas import Canvas
from tui.drawing.names import color_names

FIGURE = 9
"""Columns after a chart, for the figure of the whole run."""

TALLEST = 4
"""Rows of a chart."""

FAULTS = {Sort.DOWN: "✕", Sort.TROUBLE: "╳", Sort.UP: "↑", Sort.HEALED: "↺"}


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
CHARTS = (
    RATE,
    Chart("p50", "the median time that requests took or have waited", lambda each: each.p50, duration),
    Chart(
        "p99",
        "the time that 1 of 100 requests exceeds, with those that waited in vain",
        lambda each: each.p99,
        duration,
    ),
)
UNAVAILABLE = "unavailable", "the share of the time in which the service was down"


def draw_charts(canvas: Canvas, picture: Picture) -> None:
    """Three tables with a row for each service. The charts grow with the room."""
    run = picture.run
    draw_box(canvas, "all services")
    performances = {name: watched.trend.performance(run.now) for name, watched in run.monitor.services.items()}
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
    (sign, color), is_selected = outcome_badge(canvas, picture, service), service == picture.view.service
    x = canvas.text(0, y, f"{sign} ", color, bold=True)
    x = canvas.text(x, y, picture.called(service), canvas.colors.bright if is_selected else "", bold=is_selected)
    canvas.target(0, y, x, "service", service)


def _healths(canvas: Canvas, picture: Picture, label: int) -> None:
    for y, service in enumerate(picture.run.log.services):
        _name(canvas, y, picture, service)
        canvas.fitted(label, y, picture.status(service).sentence, canvas.colors.text)


def _charts(canvas: Canvas, picture: Picture, performances: Mapping[str, Performance], label: int, tall: int) -> None:
    now, colors = picture.run.now, canvas.colors
    cells = max(1, (canvas.width - label) // (len(CHARTS) + 1) - FIGURE)
    canvas.text(2, 1, "faults")
    for place, service in enumerate(performances):
        _name(canvas, 1 + (place + 1) * tall, picture, service)
    for column, chart in enumerate((*CHARTS, None)):
        x = label + column * (cells + FIGURE)
        title, meaning = (chart.title, chart.meaning) if chart else UNAVAILABLE
        canvas.sign(x, 0, title, colors.text, meaning)
        canvas.text(canvas.text(x, 1, "─" * cells, colors.line), 1, " overall")
        for at, sort, _ in picture.run.log.faults:
            if sort in FAULTS and at > 0:
                canvas.text(x + at * cells // (now + 1), 1, FAULTS[sort], colors.bright, bold=True)
        for place, (service, performance) in enumerate(performances.items()):
            part = canvas.part(x, 2 + place * tall, cells + FIGURE, tall)
            if chart:
                _chart(part, chart, performance, now, cells)
            else:
                _unavailable(part, picture, service, cells)


def _unavailable(canvas: Canvas, picture: Picture, service: str, cells: int) -> None:
    run = picture.run
    down = _times_down(picture, service)
    edges = pairwise((run.now + 1) * cell / cells for cell in range(cells + 1))
    shares = [sum(max(0, min(end, to) - max(begin, at)) for begin, end in down) / (to - at) for at, to in edges]
    whole = sum(shares) / cells
    _bars(canvas, shares, canvas.colors.vermilion, f"{whole:.0%}" if whole >= 0.01 else "<1%" if whole else "-")


def _times_down(picture: Picture, service: str) -> list[tuple[int, int]]:
    """Until its first election no service works. That is no outage, unless a fault has come first."""
    run = picture.run
    changes = run.monitor.lane(service)
    first_health = next((at for at, health in changes if health is Health.OK), run.now)
    first_fault = next((at for at, _, _ in run.log.faults if at > 0), run.now)
    start = min(first_health, first_fault)
    if start == run.now:
        return []
    stretches = pairwise((*changes, (run.now + 1, Health.OK)))
    return [(max(start, at), end) for (at, health), (end, _) in stretches if health is Health.DOWN and end > start]


def _chart(canvas: Canvas, chart: Chart, performance: Performance, now: int, cells: int) -> None:
    color, whole = canvas.colors.mint if chart is RATE else canvas.colors.sky, chart.value(performance.whole)
    values = [chart.value(each) for each in performance.stretches]
    # An interval belongs to the cell in which it ends, so that no effect is drawn before its cause.
    edges = [*(now * cell // cells // performance.width for cell in range(cells)), len(values)]
    heights = [chart.join(values[begin : max(end, begin + 1)] or [0]) for begin, end in pairwise(edges)]
    _bars(canvas, [each / (max(heights) or 1) for each in heights], color, chart.words(whole) if whole else "-")


def _bars(canvas: Canvas, heights: Sequence[float], color: str, figure: str) -> None:
    sparks = canvas.look.glyphs.sparks
    steps = len(sparks) - 1
    levels = [ceil(height * (steps * canvas.height - 2)) for height in heights]  # Charts must not touch.
    for row in range(canvas.height):
        bars = "".join(sparks[max(0, min(steps, level - row * steps))] for level in levels)
        canvas.text(0, canvas.height - 1 - row, bars, color)
    canvas.text(len(heights) + 1, canvas.height - 1, figure, canvas.colors.text)


def _outcomes(canvas: Canvas, picture: Picture, performances: Mapping[str, Performance], label: int) -> None:
    colors, width = canvas.colors, min(11, (canvas.width - label) // len(OUTCOMES))
    canvas.text(label, 0, "".join(word.rjust(width) for word in OUTCOMES), colors.text, bold=True)
    canvas.text(0, 0, "requests", colors.text, bold=True)
    canvas.explain("other", colors.text, 'commands that these figures leave out, such as "call" or "topic create"')
    for y, (service, performance) in enumerate(performances.items(), 1):
        _name(canvas, y, picture, service)
        x = label
        for count in performance.counts:
            x = canvas.text(x, y, f"{count:,}".rjust(width), colors.text if count else colors.faint)
