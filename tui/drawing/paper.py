"""A page of terminal cells.

Drawing is pure, and later text covers earlier text cell by cell. Each row is two parallel lists, characters and styles.
Style objects are shared, so that rows can be compared, and joined into spans, by identity.
"""

from __future__ import annotations

from collections.abc import Iterator
from functools import lru_cache

from rich.cells import cell_len, get_character_cell_size
from rich.style import Style

from playground.io import visible
from tui.drawing.glyphs import Border

Row = tuple[list[str], list[Style]]
"""The characters and styles of one row. The second cell of a wide character holds an empty string.

A cell also holds the marks that combine with its character, such as the vowels of Thai.
"""

_CHANGE_WIDTH = "\N{ZERO WIDTH JOINER}\N{VARIATION SELECTOR-16}"
"""These are omitted, because terminals disagree on the width of the emoji that they form."""


class Paper:
    """A page of `width` x `height` cells. Whatever is drawn outside is cut off."""

    __slots__ = ("chars", "height", "styles", "width")

    def __init__(self, width: int, height: int, style: Style) -> None:
        self.width, self.height = width, height
        self.chars = [[" "] * width for _ in range(height)]
        self.styles = [[style] * width for _ in range(height)]

    def copy(self) -> Paper:
        """A page with the same content."""
        other = object.__new__(Paper)
        other.width, other.height = self.width, self.height
        other.chars = [row.copy() for row in self.chars]
        other.styles = [row.copy() for row in self.styles]
        return other

    def text(self, x: int, y: int, text: str, style: Style, until: int | None = None) -> int:
        """Write `text` from column `x`, at most up to `until`. Returns the column after it."""
        if not 0 <= y < self.height:
            return x + cell_len(text)
        end = self.width if until is None or until > self.width else until
        if _is_narrow(text):
            behind = x + len(text)
            if x < 0 or behind > end:
                text = text[max(0, -x) : max(0, end - x)]
                x = max(0, x)
            cells = slice(x, x + len(text))
            self.chars[y][cells] = text
            self.styles[y][cells] = [style] * len(text)
            return behind
        for char in _with_marks(text):
            x = self._char(x, y, char, style, end)
        return x

    def _char(self, x: int, y: int, char: str, style: Style, end: int) -> int:
        width = get_character_cell_size(char[0])
        if x < 0 or x + width > end:
            return x + width
        self.chars[y][x] = char
        self.styles[y][x] = style
        if width == 2:
            self.chars[y][x + 1] = ""
            self.styles[y][x + 1] = style
        return x + width

    def paste(self, other: Paper, x: int, y: int) -> None:
        """Cover a part of the page with another one, which must fit."""
        for line, (chars, styles) in enumerate(other.rows(), y):
            self.chars[line][x : x + other.width] = chars
            self.styles[line][x : x + other.width] = styles

    def fill(self, x: int, y: int, width: int, style: Style) -> None:
        """Fill with spaces."""
        self.text(x, y, " " * width, style)

    def box(self, x: int, y: int, width: int, height: int, border: Border, style: Style) -> None:
        """Draw an empty box."""
        inner = width - 2
        self.text(x, y, border.upper_left + border.top * inner + border.upper_right, style)
        for line in range(y + 1, y + height - 1):
            self.text(x, line, border.side + " " * inner + border.side, style)
        self.text(x, y + height - 1, border.lower_left + border.bottom * inner + border.lower_right, style)

    def rows(self) -> Iterator[Row]:
        return zip(self.chars, self.styles, strict=True)

    def plain(self) -> str:
        """The text alone, without trailing spaces."""
        return "\n".join("".join(row).rstrip() for row in self.chars)


@lru_cache(maxsize=8192)
def _is_narrow(text: str) -> bool:
    """Whether each of its characters takes one cell."""
    return text.isprintable() and (text.isascii() or all(get_character_cell_size(char) == 1 for char in set(text)))


def _with_marks(text: str) -> list[str]:
    """Split a text into the characters that take cells, each with the combining marks that follow it."""
    chars: list[str] = []
    for char in text:
        if visible(char) != char:
            chars.append("·")
        elif get_character_cell_size(char):
            chars.append(char)
        elif chars and char not in _CHANGE_WIDTH:
            chars[-1] += char
    return chars


def clip(text: str, width: int, ellipsis: str = "…") -> str:
    """`text`, cut to `width` cells with an ellipsis if it is longer."""
    if (len(text) <= width and text.isascii()) or cell_len(text) <= width:
        return text
    shown = text[: max(0, width - 1)]
    while cell_len(shown) > width - 1 and shown:
        shown = shown[:-1]
    return shown + ellipsis if width > 0 else ""
