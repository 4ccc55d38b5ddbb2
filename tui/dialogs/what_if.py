"""The windows with the questions "what if", and with an answer. Like a menu, they take keys in the order they come."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import ClassVar

from textual import events
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.geometry import Size

from tui.dashboard.what_if import MORE, WIDTH, draw_answer, draw_questions
from tui.dialogs.form import MOVES
from tui.dialogs.menu import KEYS
from tui.dialogs.modal import Modal
from tui.drawing.canvas import Canvas
from tui.drawing.glyphs import Glyphs
from tui.drawing.style import Look
from tui.live.answering import Answer
from tui.systems.questions import LastFault, Question
from tui.widgets.part import Part, PartClicked


class _Window(Modal[None]):
    """A drawing that is as high as it needs to be. Subclasses have `draw` and `press`."""

    DEFAULT_CSS = f"""
    _Window {{ align: center middle; background: $background 60%; }}
    _Window > Part {{ width: {WIDTH}; max-width: 100%; max-height: 100%; }}
    """
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding(key, f"press('{key}')", show=False, priority=True) for key in dict.fromkeys((*KEYS, *MOVES))
    ]

    def __init__(self, glyphs: Glyphs) -> None:
        super().__init__()
        self._part = Part("what-if", self._paint, glyphs)

    def draw(self, canvas: Canvas) -> int:
        """Returns how many rows it needs."""
        raise NotImplementedError

    def press(self, key: str) -> None:
        raise NotImplementedError

    def compose(self) -> ComposeResult:
        self._fit(self.app.size.width)
        yield self._part

    def on_resize(self, event: events.Resize) -> None:
        self._fit(event.size.width)

    def _fit(self, columns: int) -> None:
        self._part.styles.height = self.draw(Canvas.blank(min(WIDTH, columns), 1, Look(), {}))

    def _paint(self, _: str, size: Size, look: Look) -> Canvas:
        canvas = Canvas.blank(size.width, size.height, look, {})
        self.draw(canvas)
        return canvas

    def action_press(self, key: str) -> None:
        if key in ("escape", "q"):
            self.dismiss()
        elif self.on_top:
            self.press(key)
            self._part.repaint()

    def on_part_clicked(self, event: PartClicked) -> None:
        event.stop()
        if event.target is not None and event.target.kind == "key":
            key = event.target.value
            self.action_press({"Enter": "enter", "Esc": "escape"}.get(key, key))


class QuestionsWindow(_Window):
    """`ask` gets the question that the user takes, and `more` is called for the form instead."""

    def __init__(
        self,
        fault: LastFault,
        questions: Sequence[Question],
        glyphs: Glyphs,
        ask: Callable[[Question], None],
        more: Callable[[], None],
    ) -> None:
        super().__init__(glyphs)
        self.questions = questions
        self._fault = fault
        self._ask = ask
        self._more = more
        self._keys = [*(str(number) for number in range(1, len(questions) + 1)), MORE]
        self._selected = 0

    def draw(self, canvas: Canvas) -> int:
        return draw_questions(canvas, self._fault, self.questions, self._selected)

    def press(self, key: str) -> None:
        if key == "enter":
            key = self._keys[self._selected]
        if key in MOVES:
            self._selected = (self._selected + MOVES[key]) % len(self._keys)
        elif key == MORE:
            self.dismiss()
            self._more()
        elif key in self._keys:
            self.dismiss()
            self._ask(self.questions[self._keys.index(key)])


class AnswerWindow(_Window):
    """`watch` shows both runs, and `ask_again` leads back to the questions."""

    def __init__(
        self, answer: Answer, glyphs: Glyphs, watch: Callable[[], None], ask_again: Callable[[], None]
    ) -> None:
        super().__init__(glyphs)
        self.answer = answer
        self._actions = {"enter": watch, "W": ask_again}

    def draw(self, canvas: Canvas) -> int:
        return draw_answer(canvas, self.answer)

    def press(self, key: str) -> None:
        if key in self._actions:
            self.dismiss()
            self._actions[key]()
