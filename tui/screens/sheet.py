"""The base of views that fill the window with one painted page.

As in a menu, the keys are priority bindings, so they take effect in the order in which they were typed.
"""

from __future__ import annotations

from collections.abc import Callable
from string import ascii_letters, digits
from typing import ClassVar, TypeVar

from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.geometry import Size

from tui.control.controls import Controls
from tui.dialogs.modal import Modal
from tui.drawing.glyphs import SETS
from tui.drawing.paper import Paper
from tui.drawing.style import Look
from tui.widgets.cells import CellWidget

T = TypeVar("T")

SIGNS = {
    "space": " ", "minus": "-", "plus": "+", "equals_sign": "+", "comma": ",", "full_stop": ".", "slash": "/",
    "underscore": "_",
}  # fmt: skip
NAMED = ("enter", "escape", "backspace", "up", "down", "left", "right", "pageup", "pagedown", "home", "end")
SMALLEST = Size(40, 14)


class _Canvas(CellWidget):
    painter: Callable[[Size, Look], Paper]

    def repaint(self) -> None:
        if self.size.area and self.is_attached:
            self.display_page(self.painter(self.size, self.look.focus(False)))


class Sheet(Modal[None]):
    """Subclasses have `draw`, `keys` and `press`."""

    BLANK = True
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding(key, f"press('{key}')", show=False, priority=True) for key in (*ascii_letters, *digits, *SIGNS, *NAMED)
    ]

    def __init__(self, controls: Controls) -> None:
        super().__init__()
        self.controls = controls
        self.canvas = _Canvas(SETS[controls.config.glyphs])
        self.canvas.painter = self._page

    def compose(self) -> ComposeResult:
        yield self.canvas

    def draw(self, page: Paper, size: Size, look: Look) -> None:
        """Fill this much of the page. The last line is for the keys."""
        raise NotImplementedError

    def keys(self) -> dict[str, str]:
        """What the footer offers now."""
        raise NotImplementedError

    def press(self, key: str) -> None:
        """Act on a character, or on one of the `NAMED` keys."""
        raise NotImplementedError

    def action_press(self, key: str) -> None:
        if self.on_top:
            self.press(SIGNS.get(key, key))
            self.canvas.repaint()

    def work_out(self, doing: str, work: Callable[[], T], then: Callable[[T], None]) -> None:
        """As `Jobs.work_out`, for a result that changes this page."""

        def show(result: T) -> str:
            then(result)
            self.canvas.repaint()
            return ""

        self.controls.voice.attempt(lambda: self.controls.jobs.work_out(doing, work, show))

    def _page(self, size: Size, look: Look) -> Paper:
        plain = look.on_panel(look.palette.text)
        page, x = Paper(size.width, size.height, plain), 1
        if size.width < SMALLEST.width or size.height < SMALLEST.height:
            page.text(0, 0, "Too small. Esc: close.", plain)
            return page
        self.draw(page, Size(size.width, size.height - 1), look)
        for key, label in self.keys().items():
            if x + len(key) + min(len(label), 8) >= size.width:
                break
            x = page.text(x, size.height - 1, key, look.on_panel(look.palette.gold, bold=True))
            x = page.text(x, size.height - 1, f" {label}  ", plain)
        return page
