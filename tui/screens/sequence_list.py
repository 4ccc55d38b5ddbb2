"""The rows of a sequence diagram as a list that scrolls, with one row selected."""

from __future__ import annotations

from collections.abc import Sequence
from textwrap import wrap

from playground.debugger.sequence import Layout, Row, SequenceDiagram
from tui.dashboard.sequence import draw_line
from tui.drawing.canvas import Canvas


class SequenceList:
    """The paragraphs of a `preface`, such as a violation's proof, stand above the diagram until they scroll away."""

    def __init__(self, diagram: SequenceDiagram, preface: Sequence[str] = ()) -> None:
        self.diagram = diagram
        self.place = 0
        """That of the selected row."""
        self.places: dict[int, int] = {}
        """By line of the canvas, as last drawn: the place of the row there."""
        self.below = len(diagram.rows)
        """How many rows were out of sight at the bottom."""
        self._preface = [*preface, *diagram.preface]
        self._skipped = 0
        """The lines of the preface that have scrolled away."""
        self._hides_first_row = False
        self._top = 0
        self._layout = Layout(diagram, 0)

    @property
    def selected(self) -> Row | None:
        return self.diagram.rows[self.place] if self.diagram.rows else None

    @property
    def legend(self) -> str:
        """What the signs in sight mean."""
        return self._layout.legend([self.diagram.rows[index] for index in set(self.places.values())])

    def select_at(self, at: int) -> None:
        """Select the first row at or after this instant (us), or else the last, and scroll it to the top."""
        rows = self.diagram.rows
        self.place = next((place for place, row in enumerate(rows) if row.at >= at), max(0, len(rows) - 1))
        self._top = self.place

    def move(self, by: int) -> bool:
        """Move the selection, or go through a preface that does not fit. Returns False if it was at that end."""
        if self.place == 0 and (self._hides_first_row if by > 0 else self._skipped):
            self._skipped += 1 if by > 0 else -1
            return True
        before = self.place
        self.place = max(0, min(len(self.diagram.rows) - 1, before + by))
        return self.place != before

    def turn_page(self, by: int) -> bool:
        """Show the rows below those in sight, or with a negative number those above. Returns as `move` does."""
        page = max(1, len(set(self.places.values())))
        has_moved = self.move(self._top + by * page - self.place)
        self._top = self.place
        return has_moved

    def draw(self, canvas: Canvas) -> None:
        """Fill the canvas, scrolled so that the selected row is in sight."""
        rows = self.diagram.rows
        colors = canvas.colors
        if self._layout.width != canvas.width - 1:
            self._layout = Layout(self.diagram, canvas.width - 1)
        preface = [
            line for paragraph in self._preface for line in wrap(paragraph, canvas.width - 2, subsequent_indent="  ")
        ]
        self._scroll(len(preface), canvas.height - 1)
        preface = preface[self._skipped :]
        for y, text in enumerate(preface):
            canvas.text(1, y, text, colors.text)
        draw_line(canvas, 1, len(preface), self._layout.heading())

        y = len(preface) + 1
        self.places = {}
        self.below = len(rows) - self._top
        for place in range(self._top, min(len(rows), self._top + canvas.height)):
            lines = self._layout.lines(rows[place])
            if y + len(lines) > canvas.height and self.places:
                break
            self._draw_row(canvas.part(0, y, canvas.width, len(lines)), place)
            self.places.update(dict.fromkeys(range(y, y + len(lines)), place))
            self.below -= 1
            y += len(lines)
        self._hides_first_row = bool(preface) and y > canvas.height

    def _draw_row(self, canvas: Canvas, place: int) -> None:
        if place == self.place:
            canvas.ground = canvas.colors.bar
        for y, line in enumerate(self._layout.lines(self.diagram.rows[place])):
            canvas.text(0, y, " " * canvas.width)
            draw_line(canvas, 1, y, line)
        if place == self.place:
            canvas.text(0, 0, ">", canvas.colors.gold, bold=True)

    def _scroll(self, preface: int, room: int) -> None:
        """The preface goes first, and then rows. No room stays empty below while rows are hidden above."""
        last = len(self.diagram.rows) - 1
        self._top = min(self._top, self.place, self._first_that_fits(last, room))
        self._top = max(self._top, self._first_that_fits(min(self.place, last), room))
        if self._top:
            self._skipped = preface
        elif self.place:
            needed = sum(len(self._layout.lines(row)) for row in self.diagram.rows[: self.place + 1])
            self._skipped = max(self._skipped, preface + needed - room)

    def _first_that_fits(self, last: int, room: int) -> int:
        """The place from which the rows up to `last` fit into so many lines."""
        for place in range(last, -1, -1):
            room -= len(self._layout.lines(self.diagram.rows[place]))
            if room < 0:
                return min(last, place + 1)
        return 0
