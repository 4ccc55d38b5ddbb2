"""The box above the pane, with the report's lines on a cell of the impact table, or the explanations of a request."""

from __future__ import annotations

from collections.abc import Sequence

from rich.text import Text

from tui.dashboard.cost_rows import CostRow
from tui.dashboard.layout import COSTS
from tui.dashboard.picture import Picture, draw_box, draw_hint, draw_scrolled
from tui.dashboard.report_lines import draw_report_lines
from tui.drawing.canvas import Canvas
from tui.drawing.names import color_names
from tui.live.live import LiveRun

BORDER_COLUMNS = 4


def cell_lines(run: LiveRun, services: Sequence[str], row: CostRow, service: str, width: int) -> list[Text]:
    """Lay out the whole cell, and then its entry in the report on the `services`, for a box of this width."""
    # The first screen needs nothing of the reports.
    from playground.live_report import step_entry
    from playground.text import INDENT, wrapped

    room = max(1, width - BORDER_COLUMNS - len(INDENT))
    facts = "; ".join(fact.wordings[0] for fact in row.cells[service])
    lines = [Text(line, "bold") for line in wrapped(f"Impact: {facts}.", room)]

    entry = step_entry(run.recorder, services, service, row.time.start)
    if entry is not None:
        lines += (Text(line, "dim") for line in wrapped(f"{entry.time}  {entry.heading}", room))
        for _, sentence in entry.lines:
            lines += (Text(INDENT + line) for line in wrapped(sentence, room))
    return lines


def draw_cell_report(canvas: Canvas, picture: Picture) -> None:
    """Draw `Viewpoint.cell_report`, under a title that names what is selected."""
    view = picture.view
    title = "The selected request"
    hints = ["enter: replay"]
    if view.focus == COSTS and (cell := picture.selected_cell()) is not None:
        row = next(row for row in picture.costs() if row.time == cell.time)
        system, _ = picture.heading(cell.service)
        title = f"{system}: {row.names[0]}"
        hints = [f"{view.keys['diagram']}: diagram", f"{view.keys['repeat']}: replay"]
    title_end = draw_box(canvas, title, canvas.colors.sky, is_selected=True)
    draw_hint(canvas, 0, *hints, "Esc: close", "arrows: select", after=title_end)

    whole = Canvas.blank(canvas.width, len(view.cell_report), canvas.look, canvas.machines)
    draw_report_lines(whole, view.cell_report)
    draw_scrolled(canvas, whole, whole.height, view, COSTS)
    color_names(canvas.page, picture.servers, canvas.look)
