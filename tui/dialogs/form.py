"""The window of the form "what if". Like a menu, it takes keys in the order in which they come."""

from __future__ import annotations

from collections.abc import Callable
from typing import ClassVar

from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.geometry import Size

from tui.dashboard.form import AFRESH, AROUND, WIDTH, Form, draw_form
from tui.dialogs.menu import KEYS
from tui.dialogs.modal import Modal
from tui.drawing.canvas import Canvas
from tui.drawing.glyphs import Glyphs
from tui.drawing.style import Look
from tui.live.what_if import WhatIf
from tui.systems.questions import Question
from tui.widgets.part import Part, PartClicked

MOVES = {"down": 1, "j": 1, "tab": 1, "up": -1, "k": -1, "shift+tab": -1}
STEPS = {"right": 1, "plus": 1, "equals_sign": 1, "left": -1, "minus": -1}


class FormWindow(Modal[None]):
    """`start` gets the result, or `ask` gets it with the changes as a question. Neither does while the form refuses."""

    DEFAULT_CSS = f"""
    FormWindow {{ align: center middle; background: $background 40%; }}
    FormWindow > Part {{ width: {WIDTH}; max-width: 100%; max-height: 100%; }}
    """
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding(key, f"press('{key}')", show=False, priority=True)
        for key in dict.fromkeys((*KEYS, *MOVES, *STEPS, "backspace"))
    ]

    def __init__(
        self,
        form: Form,
        glyphs: Glyphs,
        start: Callable[[WhatIf], None],
        ask: Callable[[WhatIf, Question], None],
    ) -> None:
        super().__init__()
        self.form, self._start, self._ask = form, start, ask
        self._part = Part("form", self._paint, glyphs)
        self._part.styles.height = AROUND + len(form.fields)

    def compose(self) -> ComposeResult:
        yield self._part

    def _paint(self, _: str, size: Size, look: Look) -> Canvas:
        canvas = Canvas.blank(size.width, size.height, look, {})
        draw_form(canvas, self.form)
        return canvas

    def action_press(self, key: str) -> None:
        form = self.form
        if key in ("escape", "q", "Esc"):
            self.dismiss()
        elif key in ("enter", AFRESH):
            self._accept(is_afresh=key == AFRESH or not form.has_faults)
        elif key in MOVES:
            form.select(form.selected + MOVES[key])
        elif key in STEPS:
            form.step(STEPS[key])
        elif key == "backspace":
            form.undo()
        elif len(key) == 1:
            form.type(key)
        self._part.repaint()

    def _accept(self, is_afresh: bool) -> None:
        form = self.form
        if form.refusal or not self.on_top or not (is_afresh or form.changes):
            return
        self.dismiss()
        if is_afresh:
            self._start(form.result)
        else:
            self._ask(form.result, form.question)

    def on_part_clicked(self, event: PartClicked) -> None:
        """A click selects a field, and on its minus or plus also changes it."""
        event.stop()
        if event.target is not None and event.target.kind == "key":
            self.action_press(event.target.value)
        elif event.target is not None:
            place, by = map(int, event.target.value.split())
            self.form.select(place)
            if by:
                self.form.step(by)
            self._part.repaint()
