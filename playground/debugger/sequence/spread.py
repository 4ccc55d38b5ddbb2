"""The layout for a few columns, as on a whiteboard: they spread over the width, and the words stand on the arrows."""

from itertools import pairwise

from rich.cells import cell_len

from playground.debugger.sequence.arranging import PAUSE
from playground.debugger.sequence.layout import DASHED, ENDS, SENDS, SOLID, Ink, Layout, Line, Span, wrapped
from playground.debugger.sequence.rows import Arrow, DeliveryStatus, Marks, Messages, Order, Row
from playground.debugger.sequence.wording import remark_on, words_of

MOST_SPREAD = 4
"""With more columns, the words no longer fit between them."""
USUAL_STEP = 24
WIDEST_STEP = 48
MARGINS = 46
"""The cells for marks outside the outer columns, unless that leaves less than the usual step."""
ARROW_GAP = 3
"""An arrow that has not arrived ends so many cells before its target."""


class SpreadLayout(Layout):
    """It has no times, since a lesson's caption names those that matter."""

    has_times = False

    def _place_columns(self) -> int:
        steps = max(1, len(self.columns) - 1)
        edge = max(len(column.name) for column in self.columns) + 2
        wanted = min(WIDEST_STEP, max(USUAL_STEP, (self.width - MARGINS) // steps))
        step = max(2, min(wanted, (self.width - edge) // steps))
        left = max(0, (self.width - step * steps) // 2)
        self._places = {column: left + step * number for number, column in enumerate(self.columns)}
        return max(self.width, left + step * steps + 1)

    def heading(self) -> Line:
        cells = [Span(" ")] * self._span
        for column, place in self._places.items():
            write(cells, place - (len(column.name) + 1) // 2, [Span(f" {column.name} ", Ink.NAME, column.name)])
        return cells

    def blocks(self, most: int | None = None) -> list[list[Line]]:
        """An empty line stands for a pause."""
        blocks = super().blocks(most)
        rows = self.diagram.rows[-len(blocks) :]
        for block, (before, row) in zip(blocks[1:], pairwise(rows), strict=True):
            if row.at - before.at >= PAUSE:
                block.insert(0, self._lifelines(row.at - 1))
        return blocks

    def lines(self, row: Row) -> list[Line]:
        places = sorted({self._place(node) for node in row.nodes if node in self._column_of})
        if not isinstance(row, Messages):
            return self._mark(row, places or [self._places[self.columns[0]]])
        # Two arrows share a line only if they lie on either side of their common end.
        reaches = {
            self._reach(arrow): arrow for arrow in sorted(row.arrows, key=lambda it: it.fate is DeliveryStatus.ARRIVED)
        }
        if all(one[1] <= other[0] for one, other in pairwise(sorted(reaches))):
            return self._arrows(row, list(reaches.values()))
        return [line for arrow in reaches.values() for line in self._arrows(row, [arrow])]

    def _reach(self, arrow: Arrow) -> tuple[int, int]:
        ends = self._place(arrow.source), self._place(arrow.target)
        return min(ends), max(ends)

    def _arrows(self, row: Messages, arrows: list[Arrow]) -> list[Line]:
        """Each arrow's words end on it. Only a remark that explains dashes may take another line."""
        lines = [self._lifelines(row.at)]
        for arrow in arrows:
            left, right = self._draw_arrow(arrow, lines[-1])
            room = right - left - 3
            speech = [Span(words_of(row), Ink.WORDS)]
            remark = Span(f" {remark_on([arrow], has_times=False)}")
            parts = wrapped([*speech, remark], room)
            if len(parts) > 1:
                above = wrapped([remark], room) if arrow.order is not Order.AS_DRAWN else []
                parts = above + wrapped(speech, room)
            lines[:0] = [self._lifelines(row.at) for _ in parts[len(lines) :]]
            for cells, words in zip(lines[-len(parts) :], map(_padded, parts), strict=True):
                write(cells, (left + right + 1 - _cells(words)) // 2, words)
        return lines

    def _draw_arrow(self, arrow: Arrow, cells: Line) -> tuple[int, int]:
        """Returns its left and right ends. Its head leaves the lifeline free, since another may come from beyond."""
        speaker = self._column_of[arrow.source].name
        source = self._place(arrow.source)
        target = self._place(arrow.target)
        way = 1 if source < target else -1
        end = target - way * (1 if arrow.fate is DeliveryStatus.ARRIVED else ARROW_GAP)
        head = Span("►" if way > 0 else "◄", Ink.NODE, speaker)
        shaft = SOLID if arrow.order is Order.AS_DRAWN else DASHED
        left, right = sorted((source, end))
        write(cells, left, [Span(shaft * (right - left), Ink.NODE, speaker)])
        write(cells, end, [Span(ENDS[arrow.fate], Ink.TROUBLE) if arrow.fate in ENDS else head])
        write(cells, source, [Span(SENDS, Ink.NODE, speaker)])
        return left, right

    def _mark(self, row: Row, places: list[int]) -> list[Line]:
        """A lesson's own words stand beside each sign. A sentence names its nodes, so it is written once."""
        sentence = self._sentence(row)
        is_short = isinstance(row, Marks) and bool(row.words)
        lines = [self._signs(row)]
        for place in places if is_short else places[:1]:
            left, right = self._room_beside(place, places, _cells(_padded(sentence)))
            parts = wrapped(sentence, min(right - left, WIDEST_STEP) - 2)
            lines += [self._lifelines(row.at) for _ in parts[len(lines) :]]
            for cells, words in zip(lines, map(_padded, parts), strict=False):
                write(cells, left if left > place else right - _cells(words), words)
        return lines

    def _room_beside(self, place: int, signs: list[int], needed: int) -> tuple[int, int]:
        """Left of the first column and right of any other, if that is enough. Otherwise the side with more room."""
        before = max((x + 1 for x in signs if x < place), default=0), place
        after = place + 1, min((x for x in signs if x > place), default=self.width + 1)
        sides = (before, after) if place == self._places[self.columns[0]] else (after, before)
        return max(sides, key=lambda side: min(needed, side[1] - side[0]))


def _padded(words: Line) -> Line:
    words = words if not words or words[-1].text.strip() else words[:-1]
    return [Span(" "), *words[:-1], *(span._replace(text=span.text.rstrip()) for span in words[-1:]), Span(" ")]


def _cells(words: Line) -> int:
    return sum(cell_len(span.text) for span in words)


def write(cells: Line, x: int, words: Line) -> None:
    """Put words into a line that has a span for each cell, as far as they fit. A wide letter empties the next cell."""
    for span in words:
        for letter in span.text:
            width = cell_len(letter)
            if width and 0 <= x <= len(cells) - width:
                cells[x : x + width] = [span._replace(text=letter), span._replace(text="")][:width]
            elif not width and 0 < x <= len(cells):
                cells[x - 1] = span._replace(text=cells[x - 1].text + letter)
            x += width
