"""The footer: the keys, which are buttons too."""

from __future__ import annotations

from collections.abc import Sequence
from functools import lru_cache
from typing import NamedTuple

from rich.cells import cell_len, set_cell_size
from rich.segment import Segment
from rich.style import Style
from textual import events
from textual.color import Color
from textual.geometry import Size
from textual.strip import Strip
from textual.widget import Widget

ONE_ROW = 80
"""From so many columns on, buttons give way until the bar has one row."""
TWO_ROWS = 60
"""From so many columns on, buttons give way until the bar has two rows."""

AIRY = 140
"""From so many columns on, the gaps between the buttons are a column wider."""

USUAL_WIDTH = 12
"""Columns of a button with its gap. A phone's rows are counted by this, so that they stay when a label changes."""


class Button(NamedTuple):
    """The name of a key, what it does now, and its action."""

    shown: str
    label: str
    action: str
    gives_way: int = 0
    """In which round it is left out if the bar is too full; 0 for never."""
    room: int = 0
    """The columns that it keeps for its label, however short that is now."""
    subject: str = ""
    """What it acts on. That follows the label if it fits."""
    is_dim: bool = False
    """It has nothing to act on now."""

    @property
    def width(self) -> int:
        """With the gap after it."""
        return cell_len(f"{self.shown}   ") + max(self.room, cell_len(self.label))

    def segments(self, ink: Style, width: int = 0) -> list[Segment]:
        """The key in this ink, and the label. `press` finds the action in their style."""
        action = Style(meta={"action": self.action}, dim=self.is_dim or None)
        columns = max(width, self.width) - cell_len(self.shown)
        words = f" {self.label} {self.subject}"
        if cell_len(words) >= columns:
            words = f" {self.label}"
        key = Segment(self.shown, action if self.is_dim else ink + action)
        return [key, Segment(set_cell_size(words, columns), action)]


async def press(screen: Widget, event: events.Click) -> None:
    """Carry out the action of the button under the mouse, if there is one."""
    if action := event.style.meta.get("action"):
        await screen.run_action(f"screen.perform({action!r})")


class KeyBar(Widget):
    """Shows as many of its buttons as fit."""

    ALLOW_SELECT = False
    _buttons: tuple[Button, ...] = ()

    def show(self, buttons: tuple[Button, ...]) -> None:
        if buttons != self._buttons:
            self._buttons = buttons
            self.refresh(layout=len(_rows(buttons, self.size.width)) != self.size.height)

    def get_content_height(self, container: Size, viewport: Size, width: int) -> int:
        return len(_rows(self._buttons, width))

    def render_line(self, y: int) -> Strip:
        """The buttons stand in columns if there is room for that."""
        rows = _rows(self._buttons, self.size.width)
        width = self.size.width
        pitch = min(24, width // max(1, len(rows[0])))
        pitch = pitch if len(rows) > 1 and all(button.width <= pitch for row in rows for button in row) else 0
        ink = Style(bold=True, color=Color.parse(self.app.theme_variables["text-accent"]).rich_color)
        row = rows[y] if y < len(rows) else ()
        segments = [part for button in row for part in button.segments(ink, pitch or button.width + _air(width))]
        return Strip([Segment(" "), *segments]).adjust_cell_length(width).apply_style(self.rich_style)

    async def on_click(self, event: events.Click) -> None:
        await press(self, event)


def _air(width: int) -> int:
    return 1 if width >= AIRY else 0


@lru_cache(maxsize=8)
def _rows(buttons: tuple[Button, ...], width: int) -> list[Sequence[Button]]:
    """A phone keeps all buttons, in as many rows as they need, because they are its keyboard."""
    if width < TWO_ROWS:
        return _even_rows(buttons, width, least=-(-len(buttons) // max(1, width // USUAL_WIDTH)))
    most = 1 if width >= ONE_ROW else 2
    for last in sorted({0, *(button.gives_way for button in buttons)}):
        rows = _even_rows([button for button in buttons if not 0 < button.gives_way <= last], width, least=most)
        if len(rows) <= most:
            break
    return rows


def _even_rows(buttons: Sequence[Button], width: int, least: int) -> list[Sequence[Button]]:
    """The fewest rows with equally many buttons."""
    for count in range(least, len(buttons) + 1) if buttons else ():
        length = -(-len(buttons) // count)
        rows = [buttons[first : first + length] for first in range(0, len(buttons), length)]
        if length <= 2 or all(_fits(row, width) for row in rows):
            return rows
    return [buttons]


def _fits(row: Sequence[Button], width: int) -> bool:
    """A space comes before the first button, and the last one needs no gap."""
    return sum(button.width for button in row) + _air(width) * (len(row) - 1) <= width + 1
