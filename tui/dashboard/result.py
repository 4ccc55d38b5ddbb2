"""The result of a scenario, in its box."""

from __future__ import annotations

from tui.dashboard.picture import Picture, draw_box, draw_hint
from tui.dashboard.report_lines import draw_report_lines
from tui.drawing.canvas import Canvas
from tui.live.finale import Finale


def rows_of_result(finale: Finale, width: int) -> int:
    """How many rows the result needs in a box of this width, with its border."""
    return 3 if finale.conclusion is None else 2 + len(finale.conclusion.lines(width - 4))


def draw_result(canvas: Canvas, picture: Picture, finale: Finale) -> None:
    """The lines of the report, below the keys that lead on."""
    conclusion = finale.conclusion
    draw_box(canvas, "result", canvas.colors.gold)
    inner = canvas.part(2, 1, canvas.width - 4, canvas.height - 2)
    if conclusion is None:
        inner.fitted(0, 0, finale.trouble or "Checking the run ...", canvas.colors.text)
        return
    draw_report_lines(inner, conclusion.lines(inner.width))
    if keys := picture.view.keys:
        why = [f"{keys['help']}: why"] if conclusion.has_violation else []
        draw_hint(canvas, 0, f"{keys['pause']}: keep running", *why, f"{keys['library']}: other scenarios")
