"""Stores painted rows of cells for a web page, each distinct row once. `cells.js` draws them.

A *row* is its text, followed by pairs of an ink and a count of cells. An *ink* is a foreground and a background for the
light theme, the same for the dark theme, and whether the text is bold and struck through.
"""

from __future__ import annotations

from collections.abc import Callable
from itertools import groupby
from operator import is_
from typing import Any

from rich.style import Style

from tui.drawing.paper import Row
from tui.filming.contrast import legible
from tui.filming.shapes import outline

BYTES_PER_NUMBER = 3
"""An estimate for a row's inks and counts in JSON."""
MOST_RECENT = 2_000
"""The most painted rows that are kept to recognize them in the next pictures."""


class CellTable:
    """The rows and inks of any number of pictures, which refer to their rows by number."""

    def __init__(self, in_light: Callable[[Style], Style] = lambda style: style) -> None:
        """`in_light` translates a painted style for the light theme. By default both themes have the same colours."""
        self._in_light = in_light
        self._rows: dict[tuple[str | int, ...], int] = {}
        self._ink_numbers: dict[tuple[Style, bool], int] = {}
        """By style, and whether the cells hold text."""
        self._inks: list[tuple[str | bool, ...]] = []
        self._recent: dict[tuple[str, ...], tuple[list[Style], int]] = {}
        """By its characters: the styles and the number of a recent row. Most rows are the same in the next picture."""
        self.size = 0
        """The approximate size of the rows before compression, in bytes."""

    def number_of(self, painted: Row) -> int:
        """Return the number of a row, and store the row if it is new."""
        chars, styles = painted
        key = tuple(chars)
        known = self._recent.get(key)
        if known is not None and all(map(is_, known[0], styles, strict=True)):
            return known[1]

        if len(self._recent) >= MOST_RECENT:
            self._recent.clear()
        number = self._store(chars, styles)
        self._recent[key] = styles.copy(), number
        return number

    def _store(self, chars: list[str], styles: list[Style]) -> int:
        runs: list[int] = []
        x = 0
        for _, cells in groupby(styles, id):
            count = len(list(cells))
            is_text = any(map(str.isalnum, chars[x : x + count]))
            runs += [self._ink_number(styles[x], is_text), count]
            x += count

        text = "".join(char[:1] or "\0" for char in chars)  # A NUL is the right half of a wide character.
        row: tuple[str | int, ...] = (text.rstrip(" "), *runs)
        if row not in self._rows:
            self._rows[row] = len(self._rows)
            self.size += len(chars) + BYTES_PER_NUMBER * len(runs)
        return self._rows[row]

    def _ink_number(self, style: Style, is_text: bool) -> int:
        """Return the number of an ink. Text is made legible, whereas lines and surfaces may stay faint."""
        key = style, is_text
        if key not in self._ink_numbers:
            colors: list[str] = []
            for themed in (self._in_light(style), style):
                color, ground = colors_of(themed)
                colors += [legible(color, ground) if is_text else color, ground]
            self._ink_numbers[key] = len(self._inks)
            self._inks.append((*colors, bool(style.bold), bool(style.strike)))
        return self._ink_numbers[key]

    def packed(self) -> dict[str, Any]:
        """Return the table as JSON, with the outlines of the characters that no font should draw."""
        chars = sorted({char for row in self._rows for char in str(row[0])})
        outlines = {char: outline(char) for char in chars if outline(char)}
        return {"rows": list(self._rows), "inks": self._inks, "outlines": outlines}


def colors_of(style: Style) -> tuple[str, str]:
    """Return the colours of a cell's character and of its background, as `#rrggbb`."""
    assert style.color, "Every cell has a colour."
    assert style.bgcolor, "Every cell has a ground."
    return style.color.get_truecolor().hex, style.bgcolor.get_truecolor().hex
