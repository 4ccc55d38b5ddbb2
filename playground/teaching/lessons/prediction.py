"""Compares bets with what happened.

An answer is the number of an option, from 1, or a typed value. It is the same in every language.
"""

from algorithms.machine import Record
from playground.io import brief, whole_in
from playground.scripts.conditions import Value, format_answer
from playground.teaching.lessons.lesson import Option, Predict, Quiz
from playground.teaching.lessons.scene import Scene

NO_IDEA = "?"


class Bet(Record, frozen=True):
    """A question that has been decided: what the reader has `given`, and the answers that are right."""

    page: int
    asked: Predict | Quiz
    given: str
    truths: tuple[str, ...]

    @property
    def is_right(self) -> bool:
        tolerance = self.asked.tolerance if isinstance(self.asked, Predict) and not self.asked.options else 0.0
        return any(_agrees(self.given, truth, tolerance) for truth in self.truths)

    @property
    def is_close(self) -> bool:
        """Whether it is right only thanks to the question's tolerance."""
        return self.is_right and not any(_agrees(self.given, truth, 0.0) for truth in self.truths)


def _agrees(given: str, truth: str, tolerance: float) -> bool:
    try:
        return abs(float(given.rstrip("% ")) - float(truth)) <= tolerance * abs(float(truth))
    except ValueError:
        return given.strip('"').casefold() == truth.casefold()


def truths(asked: Predict | Quiz, scene: Scene) -> tuple[str, ...]:
    """All answers that are right in the current state of this scene; a good question has exactly one."""
    if isinstance(asked, Quiz):
        return (str(asked.right),)
    if asked.term is not None:
        return (rounded(scene.value(asked.term)),)
    conditions = {str(number): option.condition for number, option in enumerate(asked.options, 1)}
    found = tuple(
        number for number, condition in conditions.items() if condition is not None and scene.holds(condition)
    )
    return found or tuple(number for number, condition in conditions.items() if condition is None)


def rounded(value: Value) -> str:
    """A value for people, with two decimals at most."""
    return f"{value:.2f}".rstrip("0").rstrip(".") if isinstance(value, float) else brief(format_answer(value), 160)


def option_of(asked: Predict | Quiz, answer: str) -> Option:
    """The option that an answer means; for a typed answer, one with that text."""
    return asked.options[int(answer) - 1] if asked.options and answer != NO_IDEA else Option(answer, None)


def answer_in(asked: Predict | Quiz, text: str) -> str | None:
    """The answer that `text` means: an option's number or beginning, or a value. None if it means none.

    `?` is "I don't know", and so is 0 where it cannot be a value.
    """
    text = brief(text.strip())
    if text in ("", NO_IDEA) or not asked.options:
        return text or None
    if (number := whole_in(text)) is not None and 0 <= number <= len(asked.options):
        return str(number) if number else NO_IDEA
    found = [at for at, option in enumerate(asked.options, 1) if option.text.casefold().startswith(text.casefold())]
    return str(found[0]) if len(found) == 1 else None
