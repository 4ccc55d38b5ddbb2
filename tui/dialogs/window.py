"""The base of the windows that are drawn on a canvas: menus, forms and answers.

Keys take effect in the order in which they were typed, however fast. They are therefore priority bindings, which the
app runs before it reads the next key, and a selection is carried out at once.
"""

from __future__ import annotations

from collections.abc import Mapping
from string import ascii_letters, digits
from typing import ClassVar

from textual import events
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.geometry import Size

from tui.dialogs.modal import Modal
from tui.drawing.canvas import Canvas, Machine, Target
from tui.drawing.glyphs import Glyphs
from tui.drawing.style import Look
from tui.widgets.part import Part, PartClicked

MOVES = {"down": 1, "j": 1, "tab": 1, "up": -1, "k": -1, "shift+tab": -1}
KEYS = (*ascii_letters, *digits, "enter", "escape", *MOVES)


def pressing(*keys: str) -> list[BindingType]:
    """The bindings that pass these keys to `Window.press`."""
    return [Binding(key, f"press('{key}')", show=False, priority=True) for key in dict.fromkeys(keys)]


class Window(Modal[None]):
    """A drawing that is as high as it needs to be. Subclasses have `draw` and `press`."""

    DEFAULT_CSS = """
    Window { align: center middle; background: $background 60%; }
    Window > Part { max-width: 100%; max-height: 100%; constrain: inside inside; }
    """
    BINDINGS: ClassVar[list[BindingType]] = pressing(*KEYS)

    def __init__(self, width: int, glyphs: Glyphs, machines: Mapping[str, Machine] | None = None) -> None:
        super().__init__()
        self._width = width
        self._machines = machines or {}
        self._part = Part("window", self._paint, glyphs)
        self._part.styles.width = width

    def draw(self, canvas: Canvas) -> int:
        """Returns how many rows it needs."""
        raise NotImplementedError

    def press(self, key: str) -> None:
        """Leave on Esc or q. Subclasses pass on the keys for which they have no use."""
        if key in ("escape", "q"):
            self.dismiss()

    def click(self, target: Target) -> None:
        """Act on a click on something other than the name of a key."""

    def compose(self) -> ComposeResult:
        self._fit(self.app.size.width)
        yield self._part

    def on_resize(self, event: events.Resize) -> None:
        self._fit(event.size.width)

    def _fit(self, columns: int) -> None:
        self._part.styles.height = self.draw(Canvas.blank(min(self._width, columns), 1, Look(), self._machines))

    def _paint(self, _: str, size: Size, look: Look) -> Canvas:
        canvas = Canvas.blank(size.width, size.height, look, self._machines)
        self.draw(canvas)
        return canvas

    def action_press(self, key: str) -> None:
        if self.on_top:
            self.press(key)
            self._part.repaint()

    def on_part_clicked(self, event: PartClicked) -> None:
        event.stop()
        target = event.target
        if target is None or not self.on_top:
            return
        if target.kind == "key":
            self.press({"Enter": "enter", "Esc": "escape"}.get(target.value, target.value))
        else:
            self.click(target)
        self._part.repaint()
