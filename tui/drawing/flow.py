"""Running text on a canvas: pieces in their own colours, wrapped between words."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from rich.cells import cell_len
from rich.style import Style

from tui.drawing.canvas import Canvas
from tui.drawing.paper import clip

PUNCTUATION = ".,:;"


class Flow:
    """Writes from the top of the canvas down. A paragraph whose words find no room is left out."""

    def __init__(self, canvas: Canvas) -> None:
        self.canvas = canvas
        self.x = self.y = self._indent = self._top = 0

    @property
    def rows_left(self) -> int:
        """The empty rows below the text."""
        return self.canvas.height - self.y - bool(self.x)

    def line(self, indent: int = 0) -> Flow:
        """Begin a new row, unless this one is empty. If it is wrapped, the rest begins in the column `indent`."""
        if self.x:
            self.x, self.y = 0, self.y + 1
        self._indent = indent
        self._top = self.y
        return self

    def gap(self, needed: int = 1) -> Flow:
        """Begin a paragraph, after an empty row if that leaves the `needed` rows."""
        self.line()
        if self.y and self.rows_left > needed:
            self.y = self._top = self.y + 1
        return self

    def say(self, text: str, color: str = "", bold: bool = False) -> Flow:
        """Write words. The name of a machine among them gets its colour."""
        # Of the first paragraph only these words are taken back, and never the very first, or nothing would be left.
        left, top = (0, self._top) if self._top else (self.x, self.y)
        for word in text.split():
            x, y = self.x, self.y
            self._make_room(cell_len(word))
            if y < self.canvas.height == self.y and not (left or top):
                self.canvas.text(min(x, self.canvas.width) - 1, y, "…", color, bold)
            self._word(word, color, bold)
        for y in range(top, self.canvas.height) if self.y >= self.canvas.height and (left or top) else ():
            self.canvas.text(left if y == top else 0, y, " " * self.canvas.width)
        return self

    def facts(self, facts: Iterable[tuple[str, str]]) -> Flow:
        """Write names and values. A name stays in one row with its value."""
        canvas = self.canvas
        for name, value in facts:
            self._make_room(cell_len(f"{name} {value}".strip()))
            x = canvas.text(self.x, self.y, f"{name} " if name else "")
            self.x = canvas.fitted(x, self.y, value, canvas.colors.text) + 2
        return self

    def listed(self, values: Sequence[str], most: int) -> Flow:
        """Write at most `most` values, as far as they fit. An ellipsis stands for the others."""
        canvas = self.canvas
        for index, value in enumerate(values):
            ellipsis = 0 if index == len(values) - 1 else len(" …")
            is_full = self.x + cell_len(value) + ellipsis > canvas.width and self.y >= canvas.height - 1
            if index == most or is_full:
                self.x = canvas.text(min(self.x, canvas.width) - 1, self.y, "…") + 1
                break
            self.facts([("", value)])
        return self

    def key(self, sample: str, style: Style, meaning: str) -> Flow:
        """Explain a sign, if there is room in this row."""
        if self.x + len(sample) + len(meaning) + 1 <= self.canvas.width:
            self.x = self.canvas.text(self.canvas.put(self.x, self.y, sample, style) + 1, self.y, meaning) + 2
        return self

    def _make_room(self, width: int) -> None:
        if self.x > self._indent and self.x + width > self.canvas.width:
            self.x, self.y = self._indent, self.y + 1

    def _word(self, word: str, color: str, bold: bool) -> None:
        canvas = self.canvas
        name = word.rstrip(PUNCTUATION).removesuffix("'s")
        if name in canvas.machines and len(name) > 1:  # One letter, such as "A", can be an ordinary word.
            self.x = canvas.name(self.x, self.y, name)
            word = word[len(name) :]
        self.x = canvas.text(self.x, self.y, clip(word, canvas.width - self.x), color, bold) + 1
