"""The report of the run so far: its strips, its timeline and its table, with charts of what the clients got.

Every chart covers the whole run, so a column is the same time in all rows. Each has its own vertical scale.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from itertools import pairwise
from math import ceil
from typing import TYPE_CHECKING, NamedTuple

from playground.figures.measure.history import Quality
from playground.figures.meter import ServiceMeter
from playground.figures.trend import Performance, Stretch
from playground.figures.words.labels import written
from playground.session.events.happening import Sort
from tui.dashboard.picture import Picture, draw_box, draw_scrolled, outcome_badge
from tui.dashboard.report_lines import draw_report_lines
from tui.dashboard.request_strip import draw_legend, draw_strip
from tui.drawing.canvas import Canvas
from tui.drawing.names import color_names

if TYPE_CHECKING:
    from tui.dashboard.report_so_far import ReportSoFar

NARROWEST = 36
BESIDE = 112
"""From so many columns on, the timeline stands beside the table and the charts."""
TABLE = 64
"""The least columns that those get then."""
GAP = 3

FIGURE = 10
"""Columns after a chart, for the figure of the whole run."""

TALLEST = 4
"""Rows of a chart."""

FAULTS = (Sort.DOWN, Sort.TROUBLE)


class Chart(NamedTuple):
    """One column of charts. `join` makes one value of the intervals that share a cell."""

    title: str
    meaning: str
    value: Callable[[Stretch], float]
    percent: int = 0
    """Which percentile of the latency it shows; 0 for the rate."""
    join: Callable[[Sequence[float]], float] = max


RATE = Chart(
    "served",
    "the requests that were served, per second",
    lambda each: each.rate,
    join=lambda rates: sum(rates) / len(rates),
)
CHARTS = (
    RATE,
    Chart("latency p50", "the median time that requests took or have waited", lambda each: each.p50, 50),
    Chart(
        "latency p99",
        "the time that 1 of 100 requests exceeds, with those that waited in vain",
        lambda each: each.p99,
        99,
    ),
)


def draw_charts(canvas: Canvas, picture: Picture) -> None:
    """The strips are on top. A wide screen has the timeline beside the table and the charts, and a narrow one above."""
    from tui.dashboard.report_so_far import Widths, report_so_far  # The first screen needs nothing of the reports.

    run = picture.run
    draw_box(canvas, "the run so far")
    width = max(NARROWEST, canvas.width - 4)
    is_wide = width >= BESIDE
    column = max(TABLE, width // 2) if is_wide else width
    report = report_so_far(run, _in_report(picture), Widths(width, width - column - GAP if is_wide else width, column))
    performances = {name: watched.trend.performance(run.now) for name, watched in run.monitor.services.items()}

    below_strips = len(report.faults) + len(report.strips) + 2
    below_timeline = below_strips + len(report.timeline)
    table_top = below_strips if is_wide else below_timeline + 1
    charts_top = table_top + len(report.table) + 1
    tall = max(1, min(TALLEST, (canvas.height - 4 - charts_top) // len(performances)))
    page = Canvas.blank(
        width, max(below_timeline, charts_top + 2 + tall * len(performances)), canvas.look, canvas.machines
    )
    right = page.part(width - column, 0, column, page.height)

    _strips(page, report)
    draw_report_lines(page, report.timeline, below_strips)
    for y in range(below_strips, page.height) if is_wide else ():
        page.text(width - column - 2, y, "│", canvas.colors.line)
    draw_report_lines(right, report.table, table_top)
    label = max(len("faults"), *map(len, map(picture.called, performances))) + 3
    _charts(right.part(0, charts_top, column, page.height), picture, performances, label, tall)
    color_names(page.page, picture.scene(picture.view.service).moment.servers, canvas.look)
    draw_scrolled(canvas, page, page.height, picture.view, "charts")


def _in_report(picture: Picture) -> tuple[str, ...]:
    """The services with a tile. Another one has only its charts, unless it is selected or has done harm."""
    view = picture.view
    services = picture.run.monitor.services
    return tuple(name for name in services if name in (*view.tiles, view.service) or services[name].harm_words())


def _strips(canvas: Canvas, report: ReportSoFar) -> None:
    """The faults, a strip for each service and for each client that was cut off, and their legend."""
    draw_report_lines(canvas, report.faults)
    seen: set[Quality] = set()
    for y, (name, history) in enumerate(report.strips, len(report.faults)):
        canvas.part(0, y, report.margin - 1, 1).fitted(0, 0, name, canvas.colors.text)
        seen |= draw_strip(canvas.part(report.margin, y, canvas.width, 1), history, 0, history.until + 1)
    draw_legend(canvas.part(0, len(report.faults) + len(report.strips), canvas.width, 1), report.margin, seen)


def _name(canvas: Canvas, y: int, picture: Picture, service: str) -> None:
    (sign, color), is_selected = outcome_badge(canvas, picture, service), service == picture.view.service
    x = canvas.text(0, y, f"{sign} ", color, bold=True)
    x = canvas.text(x, y, picture.called(service), canvas.colors.bright if is_selected else "", bold=is_selected)
    canvas.target(0, y, x, "service", service)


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
                canvas.text(x + at * cells // (now + 1), 1, "✕", colors.bright, bold=True)
        for place, (service, performance) in enumerate(performances.items()):
            figure = _overall(chart, performance, picture.run.monitor.services[service].meter, now)
            _chart(canvas.part(x, 2 + place * tall, cells + FIGURE, tall), chart, performance, now, figure)


def _overall(chart: Chart, performance: Performance, meter: ServiceMeter, now: int) -> str:
    """The figure of the whole run, written as in the table."""
    if not chart.percent:
        rate = performance.whole.rate
        return f"{rate:.1f}/s" if rate < 10 else f"{rate:.0f}/s"
    found = meter.percentiles(now, chart.percent)
    return written(f"latency_p{chart.percent}", found[0].value, found[0].is_lower_bound) if found else "-"


def _chart(canvas: Canvas, chart: Chart, performance: Performance, now: int, figure: str) -> None:
    cells = max(1, canvas.width - FIGURE)
    color = canvas.colors.mint if chart is RATE else canvas.colors.sky
    values = [chart.value(each) for each in performance.stretches]
    # An interval belongs to the cell in which it ends, so that no effect is drawn before its cause.
    edges = [*(now * cell // cells // performance.width for cell in range(cells)), len(values)]
    heights = [chart.join(values[begin : max(end, begin + 1)] or [0]) for begin, end in pairwise(edges)]
    _bars(canvas, [each / (max(heights) or 1) for each in heights], color, figure)


def _bars(canvas: Canvas, heights: Sequence[float], color: str, figure: str) -> None:
    sparks = canvas.look.glyphs.sparks
    steps = len(sparks) - 1
    levels = [ceil(height * (steps * canvas.height - 2)) for height in heights]  # Charts must not touch.
    for row in range(canvas.height):
        bars = "".join(sparks[max(0, min(steps, level - row * steps))] for level in levels)
        canvas.text(0, canvas.height - 1 - row, bars, color)
    canvas.text(len(heights) + 1, canvas.height - 1, figure, canvas.colors.text)
