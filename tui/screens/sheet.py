"""The base of windows that draw one page between a header and a line of their own keys.

As in a menu, the keys are priority bindings, so they take effect in the order in which they were typed.
"""

from __future__ import annotations

from collections.abc import Callable
from string import ascii_letters, digits
from typing import ClassVar

from textual import events
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.geometry import Size

from tui.control.controls import Controls
from tui.dashboard.header import draw_header
from tui.dialogs.modal import Modal
from tui.drawing.canvas import Canvas
from tui.drawing.glyphs import SETS, Glyphs
from tui.drawing.style import Look
from tui.widgets.part import Part
from tui.widgets.parts import MOVES

SIGNS = {
    "space": " ", "minus": "-", "plus": "+", "equals_sign": "=", "comma": ",", "full_stop": ".", "slash": "/",
    "underscore": "_", "colon": ":", "apostrophe": "'", "question_mark": "?",
}  # fmt: skip
NAMED = ("enter", "escape", "backspace", "tab", "shift+tab", *MOVES, "left", "right")
SHOWN = {
    "esc": "escape", "↑": "up", "↓": "down", "←": "left", "→": "right", "pgup": "pageup", "pgdn": "pagedown",
    "space": " ",
}  # fmt: skip
"""Keys by their names in the footer."""
SMALLEST = Size(40, 14)


class Page(Modal[None]):
    """Subclasses have `blank`, `draw_header`, `draw`, `keys` and `press`."""

    BLANK = True
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding(key, f"press('{key}')", show=False, priority=True) for key in (*ascii_letters, *digits, *SIGNS, *NAMED)
    ]

    def __init__(self, glyphs: Glyphs) -> None:
        super().__init__()
        self.top = 0
        """The row of the screen in which the canvas of `draw` begins."""
        self._footer: list[tuple[int, str]] = []
        """The column in which each key of the footer begins, as last drawn."""
        self.canvas = Part("sheet", self._paint, glyphs)

    def compose(self) -> ComposeResult:
        yield self.canvas

    def blank(self, width: int, height: int, look: Look) -> Canvas:
        """An empty canvas that knows the machines of this page."""
        raise NotImplementedError

    def draw_header(self, header: Canvas) -> None:
        raise NotImplementedError

    def draw(self, canvas: Canvas) -> None:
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

    def on_click(self, event: events.Click) -> None:
        """A click on a key of the footer, or on its label, presses it."""
        if event.screen_y == self.size.height - 1:
            shown = next((name for column, name in reversed(self._footer) if column <= event.screen_x), "")
            key = SHOWN.get(shown, shown)
            if key in (*NAMED, *ascii_letters, *SIGNS.values()):
                self.action_press(key)

    def _paint(self, _: str, size: Size, look: Look) -> Canvas:
        self._footer = []
        canvas = self.blank(size.width, size.height, look)
        if size.width < SMALLEST.width or size.height < SMALLEST.height:
            canvas.text(0, 0, "Too small. Esc: close.", canvas.colors.text)
            return canvas
        top = self.top = 1 if size.height > SMALLEST.height else 0
        header = canvas.part(0, 0, size.width, top)
        header.ground = look.palette.bar
        header.text(0, 0, " " * size.width)
        self.draw_header(header)
        self.draw(canvas.part(0, top, size.width, size.height - 1 - top))
        footer = canvas.part(0, size.height - 1, size.width, 1)
        x = 1
        for key, label in self.keys().items():
            if x + len(key) + min(len(label), 8) >= size.width:
                break
            for name in key.split():
                self._footer.append((x, name.lower() if len(name) > 1 else name))
                x = footer.text(x, 0, name, canvas.colors.gold, bold=True)
                x = footer.text(x, 0, " ", canvas.colors.text)
            x = footer.text(x, 0, f"{label}  ", canvas.colors.text)
        self._footer.append((x, ""))
        return canvas


class Sheet(Page):
    """A page about the cluster, below the main screen's header. Subclasses have `draw`, `keys` and `press`."""

    def __init__(self, controls: Controls) -> None:
        super().__init__(SETS[controls.config.glyphs])
        self.controls = controls

    def blank(self, width: int, height: int, look: Look) -> Canvas:
        self._picture = self.controls.view.still()
        return Canvas.blank(width, height, look, self._picture.machines)

    def draw_header(self, header: Canvas) -> None:
        draw_header(header, self._picture)

    def work_out[T](self, doing: str, work: Callable[[], T], then: Callable[[T], None]) -> None:
        """As `Jobs.work_out`, for a result that changes this page."""

        def show(result: T) -> str:
            then(result)
            self.canvas.repaint()
            return ""

        self.controls.voice.attempt(lambda: self.controls.jobs.work_out(doing, work, show))
