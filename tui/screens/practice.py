"""Practice on the screen: a case, a line for the answer, and then the reason and the rule."""

from __future__ import annotations

from typing import assert_never

from textual import events

from playground.io import BadInput
from playground.teaching.practice import (
    DO_NOT_KNOW,
    CirclePicture,
    LogPicture,
    Quiz,
    Table,
    explanation,
    picture_lines,
    verdict,
    where_taught,
)
from tui.drawing.canvas import Canvas, Machine
from tui.drawing.glyphs import Glyphs
from tui.drawing.style import Look
from tui.drawing.wrapping import first_fit, wrap
from tui.screens.sheet import NAMED, Page
from tui.tiles.case_circle import circle_key, draw_circle
from tui.tiles.case_pictures import draw_logs, draw_table
from tui.widgets.part import PartScrolled

MACHINES = {f"n{hue + 1}": Machine(f"n{hue + 1}", hue) for hue in range(9)}
"""The servers of a case have the colours that they have in a cluster."""

WIDEST = 100
"""Longer lines are hard to read."""
TALLEST = 100
LONGEST_ANSWER = 70

BELOW_CIRCLE = 11
"""The rows that a ring leaves for the question and its explanation."""
LEAST_BESIDE = 28
"""The text stands beside a ring if it has so many columns there."""


class Practice(Page):
    """Typed characters go into the answer, so Esc is the key that leaves."""

    def __init__(self, quiz: Quiz, glyphs: Glyphs) -> None:
        super().__init__(glyphs)
        self.quiz = quiz
        self._begin_case()

    def _begin_case(self) -> None:
        self._typed = ""
        self._mistake = ""
        """Why the last line could not be read as an answer."""
        self._scrolled = 0
        self._overflow = 0
        """The rows that did not fit, as last drawn."""

    @property
    def _is_answered(self) -> bool:
        return self.quiz.was_right is not None

    # ------------------------------------------------------------ keys

    def keys(self) -> dict[str, str]:
        keys = {"enter": "Next case"} if self._is_answered else {"enter": "Answer", DO_NOT_KNOW: "I don't know"}
        keys["esc"] = "Close"
        if self._overflow:
            keys["↑ ↓"] = "Scroll"
        if len(self.quiz.kinds) > 1:
            keys["tab"] = "Another kind"
        return keys

    def press(self, key: str) -> None:
        rows = {"up": -1, "down": 1, "pageup": -TALLEST, "pagedown": TALLEST}
        if key == "escape" or (self._is_answered and key == "q"):
            self.dismiss()
        elif key in rows:
            self._scroll(rows[key])
        elif key in ("tab", "shift+tab"):
            self.quiz.skip(1 if key == "tab" else -1)
            self._begin_case()
        elif not self._is_answered:
            self._type(key)
        elif key in ("enter", " ", "n"):
            self.quiz.go_on()
            self._begin_case()

    def _type(self, key: str) -> None:
        self._mistake = ""
        if key == DO_NOT_KNOW:
            self._typed = DO_NOT_KNOW
        if key == "enter" and self._typed.strip().lower() in ("q", "quit", "exit"):
            self.dismiss()
        elif key in ("enter", DO_NOT_KNOW):
            self._submit()
        elif key == "backspace":
            self._typed = self._typed[:-1]
        elif key not in NAMED:
            self._typed = (self._typed + key)[:LONGEST_ANSWER]
        self._scrolled = TALLEST  # The answer and its explanation are at the end.

    def _submit(self) -> None:
        if self._typed.strip():
            try:
                self.quiz.answer(self._typed)
            except BadInput as mistake:
                self._mistake = str(mistake)

    def _scroll(self, rows: int) -> None:
        self._scrolled = max(0, self._scrolled + rows)

    def on_part_scrolled(self, turn: PartScrolled) -> None:
        self._scroll(turn.rows)
        self.canvas.repaint()

    def on_paste(self, event: events.Paste) -> None:
        if not self._is_answered:
            self._typed = (self._typed + " ".join(event.text.split()))[:LONGEST_ANSWER]
            self.canvas.repaint()

    # ------------------------------------------------------------ drawing

    def blank(self, width: int, height: int, look: Look) -> Canvas:
        return Canvas.blank(width, height, look, MACHINES)

    def draw_header(self, header: Canvas) -> None:
        quiz = self.quiz
        end = header.fitted(1, 0, quiz.kind.title, header.colors.bright, bold=True)
        streak = quiz.standing.summary
        wordings = [streak]
        if len(quiz.kinds) > 1:
            wordings.insert(0, f"{streak}   {quiz.finished} of {len(quiz.kinds)} done")
        color = header.colors.mint if quiz.standing.is_finished else header.colors.gold
        header.right(0, f"{first_fit(wordings, header.width - end - 3)} ", color)

    def draw(self, canvas: Canvas) -> None:
        """All is drawn on a page that is tall enough, of which the canvas shows a part."""
        width = min(WIDEST, canvas.width - 4)
        whole = self.blank(width, TALLEST, canvas.look)
        y = self._draw_situation(whole, canvas.height)
        y = _paragraph(whole, y + 1, self.quiz.case.question, whole.colors.bright, bold=True)
        y = self._draw_answer(whole, y)
        if self.quiz.trouble:
            y = _paragraph(whole, y, self.quiz.trouble, whole.colors.vermilion)
        self._overflow = max(0, y - canvas.height)
        self._scrolled = min(self._scrolled, self._overflow)
        top = 1 if y < canvas.height else 0
        canvas.part((canvas.width - width) // 2, top, width, canvas.height).copy(whole, y=self._scrolled)

    def _draw_situation(self, whole: Canvas, room: int) -> int:
        """The picture, and what is given. Returns the rows used."""
        case = self.quiz.case
        indented = whole.part(2 if whole.width > 60 else 0, 0, whole.width, whole.height)
        match case.picture:
            case LogPicture():
                y = draw_logs(indented, case.picture)
            case Table():
                y = draw_table(indented, case.picture)
            case CirclePicture():
                return self._draw_circle(whole, case.picture, room)
            case _:
                assert_never(case.picture)
        return _paragraph(whole, y + 1, case.given, whole.colors.text)

    def _draw_circle(self, whole: Canvas, picture: CirclePicture, room: int) -> int:
        height = max(13, min(19, room - BELOW_CIRCLE))
        width = min(whole.width, 2 * height + 18)
        is_complete = draw_circle(whole.part(0, 0, width, height), picture)
        is_beside = whole.width - width - 2 >= LEAST_BESIDE
        column = whole.part(width + 2, 0, whole.width, whole.height) if is_beside else whole
        y = 1 if is_beside else height
        y = _paragraph(column, y, self.quiz.case.given, whole.colors.text)
        for text in [circle_key(picture)] if is_complete else picture_lines(picture):
            y = _paragraph(column, y, text, whole.colors.dim)
        return max(height, y)

    def _draw_answer(self, whole: Canvas, y: int) -> int:
        quiz = self.quiz
        colors = whole.colors
        if not self._is_answered:
            y = _paragraph(whole, y, f"Type {quiz.case.answer.form}.", colors.dim)
        x = whole.text(0, y, "> ", colors.gold, bold=True)
        x = whole.text(x, y, self._typed[-(whole.width - x - 1) :], colors.bright, bold=True)
        if quiz.was_right is None:
            whole.text(x, y, "_", colors.gold, bold=True)
            y = _paragraph(whole, y + 1, self._mistake, colors.gold)
            return _paragraph(whole, y + 1, where_taught(quiz.kind), colors.dim)
        sign, color = ("✓", colors.mint) if quiz.was_right else ("✕", colors.vermilion)
        y = _paragraph(whole, y + 1, f"{sign} {verdict(quiz.case, quiz.was_right)} {quiz.outlook}", color, bold=True)
        reason, rule = explanation(quiz.case)
        y = _paragraph(whole, y, reason, colors.text)
        return _paragraph(whole, y, rule, colors.sky)


def _paragraph(canvas: Canvas, y: int, text: str, color: str, bold: bool = False) -> int:
    """Returns the row after it."""
    for line in wrap(text, canvas.width):
        canvas.text(0, y, line, color, bold)
        y += 1
    return y
