"""The window that tells a saved run from its file, when the screen can only play another one."""

from __future__ import annotations

import textwrap
from collections.abc import Sequence

from tui.control.controls import Controls
from tui.drawing.canvas import Canvas
from tui.screens.sheet import Sheet

HANGING = 15
"""Columns by which the rest of a wrapped event is indented: those of its time."""


class SavedRun(Sheet):
    """The first of the `lines` is the sentence about the divergence. It stays while the others scroll."""

    def __init__(self, controls: Controls, lines: Sequence[str]) -> None:
        super().__init__(controls)
        self._sentence, *self._lines = lines
        self._first = 0
        self._room = 1

    def draw(self, canvas: Canvas) -> None:
        heading = textwrap.wrap(self._sentence, canvas.width - 2)[: canvas.height // 2]
        for y, line in enumerate(heading):
            canvas.text(1, y, line, canvas.colors.gold, bold=True)
        rows = [row for line in self._lines for row in _wrapped(line, canvas.width - 2)]
        self._room = canvas.height - len(heading) - 1
        self._first = max(0, min(self._first, len(rows) - self._room))
        for y, row in enumerate(rows[self._first : self._first + self._room], len(heading) + 1):
            canvas.text(1, y, row, canvas.colors.text)

    def keys(self) -> dict[str, str]:
        return {"Enter": "show today's run", "↑↓": "scroll"}

    def press(self, key: str) -> None:
        if key in ("enter", "escape", "q"):
            self.dismiss()
        far = 1 << 30
        steps = {"up": -1, "down": 1, "pageup": -self._room, "pagedown": self._room, "home": -far, "end": far}
        self._first = max(0, self._first + steps.get(key, 0))


def _wrapped(line: str, width: int) -> list[str]:
    if len(line) <= width:
        return [line]
    return textwrap.wrap(line, width, subsequent_indent=" " * (HANGING if line.startswith("   ") else 4))
