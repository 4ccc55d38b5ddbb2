"""Broken links in the strip of machines: a line between the two ends of each, or else words for all of them."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from tui.drawing.canvas import Canvas
from tui.frame.link_words import BrokenLink, summaries

ABOVE, NAMES, BELOW, BORDER = range(4)
"""The rows of the strip."""

Cell = tuple[int, int]


class Room:
    """Knows which cells of the strip have been drawn on since it was made."""

    def __init__(self, canvas: Canvas) -> None:
        self._canvas = canvas
        self._before = [(chars.copy(), styles.copy()) for chars, styles in canvas.page.rows()]

    def is_free(self, x: int, y: int) -> bool:
        """Whether the cell is inside the strip, and still as it was."""
        canvas = self._canvas
        if not (0 < x < canvas.width - 1 and y < canvas.height):
            return False
        x += canvas.left
        y += canvas.top
        chars, styles = self._before[y]
        return canvas.page.chars[y][x] == chars[x] and canvas.page.styles[y][x] is styles[x]

    def has(self, start: int, width: int, y: int) -> bool:
        """Whether so many cells of a row are free."""
        return all(self.is_free(x, y) for x in range(start, start + width))


class _Line(NamedTuple):
    """A link's line, from the column `left` to the column `right` of the row `y`."""

    link: BrokenLink
    left: int
    right: int
    y: int
    label: str

    @property
    def cells(self) -> set[Cell]:
        """A line in the lower border also needs a stem up to each of its ends."""
        along = {(x, self.y) for x in range(self.left, self.right + 1)}
        if self.y == BORDER:
            return along | {(self.left, BELOW), (self.right, BELOW)}
        return along


def draw_links(canvas: Canvas, links: Sequence[BrokenLink], columns: Mapping[str, range], room: Room) -> None:
    """Draw a line for each link, or else words in the lower border. `columns` are those of each machine's name."""
    if links and not draw_lines(canvas, links, columns, room, rows=(BELOW, BORDER, ABOVE)):
        _draw_summary(canvas, links)


def draw_lines(
    canvas: Canvas, links: Sequence[BrokenLink], columns: Mapping[str, range], room: Room, rows: Sequence[int]
) -> bool:
    """Draw a line for every link or for none, so that none looks healthy. Return whether they had room in `rows`."""
    lines = _plan(links, columns, room, rows)
    for line in lines:
        _draw_line(canvas, line)
    return bool(lines)


def _plan(links: Sequence[BrokenLink], columns: Mapping[str, range], room: Room, rows: Sequence[int]) -> list[_Line]:
    """Short lines come first, and so lie inside the long ones. Empty unless all have room."""
    if not all(link.source in columns and link.target in columns for link in links):
        return []
    lines: list[_Line] = []
    taken: set[Cell] = set()
    for link in sorted(links, key=lambda link: abs(columns[link.source].start - columns[link.target].start)):
        for y in rows:
            line = _line_in(y, link, columns)
            if line.label and all(cell not in taken and room.is_free(*cell) for cell in line.cells):
                lines.append(line)
                taken |= line.cells
                break
        else:
            return []
    return lines


def _line_in(y: int, link: BrokenLink, columns: Mapping[str, range]) -> _Line:
    """Its label is empty if even the shortest is too long."""
    first, last = sorted((columns[link.source], columns[link.target]), key=lambda column: column.start)
    left = first[len(first) // 2]
    right = last[(len(last) - 1) // 2]
    if y == BORDER:  # The stems pass outside the corners of a line in the row above.
        left -= 1
        right += 1
    labels = _labels(link, points_right=first == columns[link.source])
    return _Line(link, left, right, y, next((label for label in labels if len(label) < right - left), ""))


def _labels(link: BrokenLink, points_right: bool) -> Iterator[str]:
    """From long to short. The line shows its ends, so their names go before the amount. A direction stays."""
    yield f" link {link.ends} {link.words} "
    yield f" {link.ends} {link.words} "
    if link.detail and not link.is_one_way:
        yield f" {link.words} "
    yield f" {link.ends} {link.state} "
    if link.is_one_way:
        yield f"{link.ends} {link.state}"
        yield f"{link.state}{'→' if points_right else '←'}"
    else:
        yield f" {link.state} "
        yield link.state


def _draw_line(canvas: Canvas, line: _Line) -> None:
    link, left, right, y, label = line
    color = canvas.colors.vermilion if link.is_cut else canvas.colors.gold
    corners = "╭╮" if y == ABOVE else "╰╯"
    canvas.text(left, y, f"{corners[0]}{'─' * (right - left - 1)}{corners[1]}", color)
    # At the start, and not in the middle, where it would read as the caption of a machine between the ends.
    canvas.text(left + 1 + min(2, (right - left - 1 - len(label)) // 2), y, label, color, bold=True)
    canvas.target(left, y, right - left + 1, "broken link", link.written)
    canvas.explain(f"─{corners[1]}", color, "a broken link between two nodes; click to heal it")
    if y == BORDER:
        for x in (left, right):
            canvas.text(x, BELOW, "│", color)
            canvas.target(x, BELOW, 1, "broken link", link.written)


def _draw_summary(canvas: Canvas, links: Sequence[BrokenLink]) -> None:
    row = canvas.part(2, BORDER, canvas.width - 4, 1)
    wordings = summaries(links)
    words = next((wording for wording in wordings if len(wording) + 2 <= row.width), wordings[-1])
    color = canvas.colors.vermilion if any(link.is_cut for link in links) else canvas.colors.gold
    row.fitted(0, 0, f" {words} ", color, bold=True)
