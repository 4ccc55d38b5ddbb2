"""The window of the form "what if"."""

from __future__ import annotations

from collections.abc import Callable
from typing import ClassVar

from textual.binding import BindingType

from tui.dashboard.form import AFRESH, AROUND, WIDTH, Form, draw_form
from tui.dashboard.picture import draw_hint
from tui.dialogs.window import MOVES, Window, pressing
from tui.drawing.canvas import Canvas, Target
from tui.drawing.glyphs import Glyphs
from tui.live.what_if import WhatIf
from tui.systems.what_if import Question

STEPS = {"right": 1, "plus": 1, "equals_sign": 1, "left": -1, "minus": -1}


class FormWindow(Window):
    """`start` gets the result, or `ask` gets it with the changes as a question. Neither does while the form refuses.

    `search` opens the list of all settings.
    """

    BINDINGS: ClassVar[list[BindingType]] = pressing(*STEPS, "backspace", "slash")

    def __init__(
        self,
        form: Form,
        glyphs: Glyphs,
        start: Callable[[WhatIf], None],
        ask: Callable[[WhatIf, Question], None],
        search: Callable[[], None] | None = None,
    ) -> None:
        super().__init__(WIDTH, glyphs)
        self.form = form
        self._start = start
        self._ask = ask
        self._search = search

    def draw(self, canvas: Canvas) -> int:
        draw_form(canvas, self.form)
        if self._search is not None:
            draw_hint(canvas, 0, "/: search all settings")
        return AROUND + len(self.form.fields)

    def press(self, key: str) -> None:
        form = self.form
        if key in ("escape", "q"):
            self.dismiss()
        elif key in ("enter", AFRESH):
            self._accept(is_afresh=key == AFRESH or not form.has_faults)
        elif key in ("slash", "/") and self._search is not None:
            self.dismiss()
            self._search()
        elif key in MOVES:
            form.select(form.selected + MOVES[key])
        elif key in STEPS:
            form.step(STEPS[key])
        elif key == "backspace":
            form.undo()
        elif len(key) == 1:
            form.type(key)

    def _accept(self, is_afresh: bool) -> None:
        form = self.form
        if form.refusal or not (is_afresh or form.changes):
            return
        self.dismiss()
        if is_afresh:
            self._start(form.result)
        else:
            self._ask(form.result, form.question)

    def click(self, target: Target) -> None:
        """A click selects a field, and on its minus or plus also changes it."""
        place, by = map(int, target.value.split())
        self.form.select(place)
        if by:
            self.form.step(by)
