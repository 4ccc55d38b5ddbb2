"""A server as a tile shows it, and the rows that list the servers."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import NamedTuple

from tui.drawing.canvas import Canvas
from tui.drawing.theme import mix
from tui.frame.scene import Scene

WALL = "a partition: no message crosses it"

NEARLY_OUT = 0.2
"""Below this share, a timer is drawn as a warning."""


class Member(NamedTuple):
    """`sign` marks a role, and `meaning` explains it in the legend. A `loud` caption is news; an `ill` one is trouble.

    `timer` is the share of its election timer that is left. It is drawn in place of the caption.
    """

    name: str
    caption: str = ""
    sign: str = ""
    meaning: str = ""
    timer: float | None = None
    loud: bool = False
    ill: bool = False

    def color(self, canvas: Canvas) -> str:
        """The colour of the caption."""
        if self.ill or not canvas.is_up(self.name):
            return canvas.colors.vermilion
        return canvas.color_of(self.name) if self.loud else canvas.colors.dim


def draw_timer(canvas: Canvas, x: int, y: int, width: int, member: Member) -> None:
    """Draw what is left of the member's election timer."""
    left = member.timer or 0.0
    canvas.bar(x, y, width, left, canvas.colors.vermilion if left < NEARLY_OUT else canvas.color_of(member.name))
    glyphs = canvas.look.glyphs
    meaning = "an election timer: heartbeats refill it, and when it runs out the node calls an election"
    canvas.explain(glyphs.bar_full * 2 + glyphs.bar_rest, canvas.color_of(member.name), meaning)


def wall_column(canvas: Canvas, x: int, top: int, height: int) -> None:
    """Draw an upright wall."""
    for y in range(top, top + height):
        canvas.sign(x, y, "╳", canvas.colors.vermilion, WALL)


def wall_row(canvas: Canvas, y: int, label: str = "") -> None:
    """Draw a wall across the canvas."""
    canvas.explain("╳", canvas.colors.vermilion, WALL)
    canvas.text(0, y, "╳" * canvas.width, mix(canvas.ground, canvas.colors.vermilion, 0.8))
    if label:
        canvas.centred(canvas.width // 2, y, f" {label} ", canvas.colors.vermilion, bold=True)


def rows_needed(scene: Scene) -> int:
    """The height of `draw_rows` for all servers, with the walls between them."""
    return len(scene.moment.servers) + len(scene.topology.sides) - 1


def draw_rows(canvas: Canvas, scene: Scene, draw: Callable[[Canvas, str], None]) -> None:
    """List the servers side by side of a partition. `draw` fills the row after a server's name."""
    rows: list[str] = []
    for side in scene.topology.sides:
        rows += [*([""] if rows else []), *side.servers]
    if len(rows) > canvas.height:
        rows = [name for name in rows if name]
    shown = _window(rows, scene.moment.aim.selected, canvas.height)
    names = max(map(len, rows), default=0) + 1
    for y, name in enumerate(shown):
        if name:
            canvas.name(0, y, name)
            draw(canvas.part(names, y, canvas.width, 1), name)
        else:
            wall_row(canvas, y, "cut off")
    if len(shown) < len(rows):
        canvas.text(0, len(shown), f"and {len(rows) - len(shown)} more")


def _window(rows: Sequence[str], selected: str, height: int) -> Sequence[str]:
    """The rows that fit above a line that counts the others, the selected one among them."""
    if len(rows) <= height:
        return rows
    first = max(0, rows.index(selected) - height + 2) if selected in rows else 0
    return rows[first : first + max(0, height - 1)]


def draw_state(row: Canvas, member: Member, width: int) -> None:
    """Write the member's role, or draw its timer, in the first `width` columns of its row."""
    if member.timer is not None:
        draw_timer(row, 0, 0, min(8, width - 1), member)
        return
    x = row.sign(0, 0, member.sign, row.color_of(member.name), member.meaning) if member.sign else 0
    caption = member.caption if x + len(member.caption) < width else member.caption.rpartition(" ")[2]
    row.part(0, 0, width - 1, 1).fitted(x, 0, caption, member.color(row), member.loud)
