"""The messages and the remarks of a walk as text, for a picture that has no room for a graph."""

from __future__ import annotations

from rich.cells import cell_len

from tui.drawing.canvas import Canvas
from tui.drawing.flow import Flow
from tui.frame.scene import Flight, Scene
from tui.tiles.member import Member, as_shown
from tui.tiles.traffic import carried, draw_carrier

REMARK_ROWS = 4
"""The rows that `draw_remarks` gets. They are the same at every step, so that the picture stays in place."""


def draw_remarks(canvas: Canvas, scene: Scene) -> None:
    """A row for each kind of message with its senders and receivers, then what the machines have done."""
    by_label: dict[str, list[Flight]] = {}
    for flight in scene.flights():
        if (label := carried(scene, flight)) is not None:
            by_label.setdefault(label, []).append(flight)
    rows = list(by_label.items())[: canvas.height // 2]
    for y, (label, flights) in enumerate(rows):
        x = canvas.names(0, y, dict.fromkeys(flight.source for flight in flights))
        draw_carrier(canvas, x, y, label, "→", flights[0])
        canvas.names(x + cell_len(label) + 4, y, dict.fromkeys(flight.target for flight in flights))
    by_remark: dict[tuple[str, str], list[str]] = {}
    for remark in scene.followed.remarks if scene.followed is not None else ():
        color = as_shown(scene, Member(remark.node)).remark_color(canvas)
        by_remark.setdefault((remark.text, color), []).append(remark.node)
    flow = Flow(canvas.part(0, len(rows), canvas.width, canvas.height))
    for (text, color), names in by_remark.items():
        words = f"{' '.join(names)}: {text}"
        if flow.x + cell_len(words) > canvas.width:
            flow.line()
        flow.say(words, color).x += 2
