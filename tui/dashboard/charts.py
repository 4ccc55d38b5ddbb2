"""The report of the run so far: its strips, its headline, its timeline and its table, and who holds what."""

from __future__ import annotations

from typing import TYPE_CHECKING

from playground.record import Quality
from tui.dashboard.picture import Picture, draw_box, draw_scrolled
from tui.dashboard.report_lines import draw_report_lines
from tui.dashboard.request_strip import draw_history, draw_legend
from tui.drawing.canvas import Canvas
from tui.drawing.names import color_names

if TYPE_CHECKING:
    from tui.dashboard.report_so_far import ReportSoFar

NARROWEST = 36
BESIDE = 140
"""From this width on, the summary stands beside the phase table and the timeline. With less, they would not fit."""
TABLE = 64
"""The least columns that the table gets then."""
GAP = 3


def draw_charts(canvas: Canvas, picture: Picture) -> None:
    """Draw the report on the visible services. A wide screen has the timeline beside the table."""
    # The first screen needs nothing of the reports.
    from tui.dashboard.report_so_far import Widths, report_so_far
    from tui.dashboard.share_bars import draw_bars, rows_of_bars

    run = picture.run
    draw_box(canvas, "the run so far")
    width = max(NARROWEST, canvas.width - 4)
    is_wide = width >= BESIDE
    column = max(TABLE, width // 2) if is_wide else width
    widths = Widths(width, width - column - GAP if is_wide else width, column)
    report = report_so_far(run, picture.view.tiles, widths)

    below_strips = len(report.faults) + len(report.strips) + 2
    below_headline = below_strips + len(report.headline)
    rebalanced = [history for history in report.holdings if history.is_rebalanced]
    others = [history for history in report.holdings if not history.is_rebalanced]
    top = below_headline + rows_of_bars(rebalanced, width)
    below_timeline = top + len(report.timeline)
    table_top = top if is_wide else below_timeline + 1
    bottom = max(below_timeline, table_top + len(report.table))
    height = bottom + rows_of_bars(others, width)
    page = Canvas.blank(width, height, canvas.look, canvas.machines)
    right = page.part(width - column, 0, column, page.height)

    _strips(page, report)
    draw_report_lines(page, report.headline, below_strips)
    draw_report_lines(page, report.timeline, top)
    for y in range(top, bottom) if is_wide else ():
        page.text(width - column - 2, y, "│", canvas.colors.line)
    draw_report_lines(right, report.table, table_top)
    color_names(page.page, picture.scene(picture.view.service).moment.servers, canvas.look)
    draw_bars(page.part(0, below_headline - 1, width, height), rebalanced)
    draw_bars(page.part(0, bottom, width, height), others)
    draw_scrolled(canvas, page, page.height, picture.view, "charts")


def _strips(canvas: Canvas, report: ReportSoFar) -> None:
    """The faults, a strip for each service and for each client that was cut off, and their legend."""
    draw_report_lines(canvas, report.faults)
    seen: set[Quality] = set()
    for y, (name, history) in enumerate(report.strips, len(report.faults)):
        canvas.part(0, y, report.margin - 1, 1).fitted(0, 0, name, canvas.colors.text)
        seen |= draw_history(canvas.part(report.margin, y, canvas.width, 1), history, 0, history.until + 1)
    legend_row = canvas.part(0, len(report.faults) + len(report.strips), canvas.width, 1)
    draw_legend(legend_row, report.margin, seen, [history for _, history in report.strips])
