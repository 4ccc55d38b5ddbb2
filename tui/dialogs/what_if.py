"""The window with the answer to a question "what if"."""

from __future__ import annotations

from collections.abc import Callable

from tui.dashboard.what_if import WIDTH, draw_answer
from tui.dialogs.window import Window
from tui.drawing.canvas import Canvas
from tui.drawing.glyphs import Glyphs
from tui.live.answering import Answer


class AnswerWindow(Window):
    """`watch` shows both runs, and `ask_again` leads back to the questions."""

    def __init__(
        self, answer: Answer, glyphs: Glyphs, watch: Callable[[], None], ask_again: Callable[[], None]
    ) -> None:
        super().__init__(WIDTH, glyphs)
        self.answer = answer
        self._actions = {"enter": watch, "W": ask_again}

    def draw(self, canvas: Canvas) -> int:
        return draw_answer(canvas, self.answer)

    def press(self, key: str) -> None:
        if key in self._actions:
            self.dismiss()
            self._actions[key]()
        else:
            super().press(key)
