"""The window in which the user chooses a partition."""

from __future__ import annotations

from collections.abc import Callable, Mapping

from tui.dashboard.sides import ABOVE, THIRD_SIDE, Sides, draw_sides
from tui.dialogs.menu import draw_choices
from tui.dialogs.window import MOVES, Window
from tui.drawing.canvas import Canvas, Machine, Target
from tui.drawing.glyphs import Glyphs
from tui.input.key_commands import Choice

WIDTH = 72
TIP_ROW = ABOVE - 2
LEADER_IN_MINORITY = "s"
"""The key of the choice that puts the leader in the minority."""


class PartitionWindow(Window):
    """`cut` gives the command for the user's own sides. `then` gets the choice, or None if the user leaves.

    With an `election_tip`, the choice that makes the majority elect a new leader is pointed out above the list.
    """

    def __init__(
        self, sides: Sides, machines: Mapping[str, Machine], glyphs: Glyphs, cut: Callable[[], str],
        then: Callable[[Choice | None], None], election_tip: str = "",
    ) -> None:  # fmt: skip
        super().__init__(WIDTH, glyphs, machines)
        self.sides = sides
        self._cut = cut
        self._then = then
        self._election_tip = election_tip

    def draw(self, canvas: Canvas) -> int:
        sides = self.sides
        draw_sides(canvas, sides)
        if self._election_tip and not sides.is_changed:  # Otherwise this row has the prompt for Enter.
            row = canvas.part(2, TIP_ROW, canvas.width - 4, 1)
            end = row.fitted(0, 0, f"{LEADER_IN_MINORITY}: {self._election_tip}", row.colors.gold, bold=True)
            row.target(0, 0, end, "key", LEADER_IN_MINORITY)
        return draw_choices(canvas, ABOVE, sides.choices, None if sides.is_changed else sides.marked)

    def press(self, key: str) -> None:
        """A digit moves a machine, and a choice's own key takes that choice."""
        sides = self.sides
        key = key.lower()
        found = next((choice for choice in sides.choices if choice.key == key), None)
        if key == "enter":
            found = Choice("", "", self._cut()) if sides.is_changed else sides.choices[sides.marked]
        if found is not None or key in ("escape", "q"):
            self.dismiss()
            self._then(found)
        elif name := sides.with_digit(key):
            sides.move(name)
        elif key == THIRD_SIDE:
            sides.toggle_third_side()
        elif key in MOVES:
            sides.clear()
            sides.marked = (sides.marked + MOVES[key]) % len(sides.choices)

    def click(self, target: Target) -> None:
        """A click takes a choice, or moves a machine."""
        if target.kind == "place":
            self.press(self.sides.choices[int(target.value)].key)
        else:
            self.sides.move(target.value)
