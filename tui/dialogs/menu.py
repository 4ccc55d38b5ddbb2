"""A small menu over the screen. A key, Enter or a click selects a line; Esc leaves."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import ClassVar

from rich.cells import cell_len
from textual.binding import BindingType
from textual.geometry import Offset

from tui.dashboard.picture import draw_box, draw_hint
from tui.dialogs.window import MOVES, Window, pressing
from tui.drawing.canvas import Canvas, Target
from tui.drawing.glyphs import UNICODE, Glyphs
from tui.drawing.wrapping import wrap
from tui.input.key_commands import Choice
from tui.widgets.part import PartScrolled

NARROWEST = 40
WIDEST = 78
AROUND = 8
"""Columns of a row besides its label: the borders, the pointer, a key of one letter, and the gaps."""
JUMPS = {"pagedown": 10, "pageup": -10, "home": -100_000, "end": 100_000}


class Menu(Window):
    """`then` is called with the selected choice. It is not called if the user leaves without one.

    The menu opens below the mouse pointer if that is `at` a cell, and otherwise in the centre. `opening` stands above
    the choices.
    """

    BINDINGS: ClassVar[list[BindingType]] = pressing(*JUMPS)

    def __init__(
        self,
        title: str,
        choices: tuple[Choice, ...],
        then: Callable[[Choice], object],
        at: Offset | None = None,
        glyphs: Glyphs = UNICODE,
        opening: str = "",
    ) -> None:
        longest = max(map(cell_len, (title, opening, *(choice.label for choice in choices))))
        super().__init__(max(NARROWEST, min(WIDEST, longest + AROUND)), glyphs)
        self._title = title
        self._opening = opening
        self._choices = choices
        self._then = then
        self._marked = 0
        if at is not None:
            self.styles.align = "left", "top"
            self._part.styles.offset = at.x, at.y + 1

    def draw(self, canvas: Canvas) -> int:
        draw_box(canvas, self._title, canvas.colors.sky, is_selected=True)
        above = [*wrap(self._opening, max(1, canvas.width - 5)), ""] if self._opening else []
        for y, line in enumerate(above, 1):
            canvas.text(3, y, line, canvas.colors.bright, bold=True)
        return draw_choices(canvas, 1 + len(above), self._choices, self._marked)

    def press(self, key: str) -> None:
        """A choice's own key selects it. j, k and q move and leave, unless a choice uses them."""
        by_key = {choice.key: choice for choice in reversed(self._choices)}
        if found := by_key.get(key) or by_key.get(key.lower()):
            self._pick(found)
        elif key == "enter":
            self._pick(self._choices[self._marked])
        elif key in MOVES:
            self._marked = (self._marked + MOVES[key]) % len(self._choices)
        elif key in JUMPS:
            self._jump(JUMPS[key])
        else:
            super().press(key)

    def click(self, target: Target) -> None:
        self._pick(self._choices[int(target.value)])

    def on_part_scrolled(self, event: PartScrolled) -> None:
        self._jump(event.rows)
        self._part.repaint()

    def _jump(self, by: int) -> None:
        self._marked = max(0, min(len(self._choices) - 1, self._marked + by))

    def _pick(self, choice: Choice) -> None:
        self.dismiss()
        self._then(choice)


def _rows_of(choices: Sequence[Choice], width: int) -> list[tuple[int, str, str]]:
    """Wrap the labels into rows. A row has the index of its choice, the key if it is the first row, and its text."""
    rows = []
    for place, choice in enumerate(choices):
        lines = wrap(choice.label, width) if cell_len(choice.label) > width else [choice.label]
        for number, line in enumerate(lines):
            key = choice.key if number == 0 else ""
            rows.append((place, key, line))
    return rows


def draw_choices(canvas: Canvas, top: int, choices: Sequence[Choice], marked: int | None) -> int:
    """Fill a window from the row `top` on, with the `marked` choice in sight. Returns the height that shows all."""
    colors = canvas.colors
    left = 4 + max(1, *(len(choice.key) for choice in choices))
    width = max(1, canvas.width - left - 3)
    rows = _rows_of(choices, width)
    room = max(0, canvas.height - top - 1)
    end = max(room, sum(place <= (marked or 0) for place, _, _ in rows))
    for y, (place, key, line) in enumerate(rows[end - room : end], top):
        row = canvas.part(1, y, canvas.width - 2, 1)
        is_marked = place == marked
        if is_marked:
            row.ground = row.look.tint(row.ground, colors.sky, 0.22)
            pointer = row.look.glyphs.pointer if key == choices[place].key else ""
            row.text(0, 0, pointer.ljust(row.width), colors.bright)
        row.text(2, 0, key, colors.gold, bold=True)
        row.text(left, 0, line, colors.bright if is_marked else colors.text, bold=is_marked)
        row.target(0, 0, row.width, "place", str(place))
    more = [f"{len(rows) - end} more"] if len(rows) > end else []
    enter = [] if marked is None else ["Enter: select"]
    draw_hint(canvas, canvas.height - 1, *more, *enter, "Esc: close", after=0)
    return top + len(rows) + 1
