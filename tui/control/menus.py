"""Opens menus. Their widgets are imported with the first one, since the first picture has none."""

from __future__ import annotations

from collections.abc import Callable

from textual.dom import DOMNode
from textual.geometry import Offset

from tui.drawing.glyphs import UNICODE, Glyphs
from tui.input.key_commands import Choice


class Menus:
    """Lets a controller ask the user without knowing the screen."""

    def __init__(self, screen: DOMNode, glyphs: Glyphs = UNICODE) -> None:
        self._screen = screen
        self._glyphs = glyphs

    def open(
        self,
        title: str,
        choices: tuple[Choice, ...],
        then: Callable[[Choice], object],
        at: Offset | None = None,
        opening: str = "",
    ) -> None:
        """`then` is called with the choice, unless the user leaves without one. `at` is the mouse pointer."""
        from tui.dialogs.menu import Menu

        self._screen.app.push_screen(Menu(title, choices, then, at, self._glyphs, opening))
