"""The forms that an answer can have, and how a typed line is read as one.

Case, commas and brackets never matter, nor does order where it means nothing. A line that is no answer of the right
form is not a wrong answer: it raises BadInput, and the learner types again.
"""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from typing import NamedTuple, Protocol

from algorithms.wording import listed
from playground.io.errors import BadInput
from playground.io.escaping import brief

FILLERS = ("and", "only", "on", "to", "is", "it", "the")
NONE = ("none", "nothing", "nobody")
NEGATIONS = ("no", "not", "without")
YES_OR_NO = {"yes": ("y", "true"), "no": ("n", "false")}

LONGEST_WORD = 20
"""Longer words are cut into pieces, so that no number is too long to be converted."""


class Answer(Protocol):
    """The right answer to one case."""

    @property
    def form(self) -> str:
        """What to type, in a few words that do not give the answer away."""

    @property
    def text(self) -> str:
        """The right answer, as it could be typed."""

    def is_right(self, typed: str) -> bool:
        """Raises BadInput if the line is no answer of this form."""


def words_in(typed: str) -> list[str]:
    """The words and numbers of a line in lower case, without signs and fillers. `n1n2` is two words."""
    found = re.findall(rf"[a-z]+[0-9]{{0,{LONGEST_WORD}}}|[0-9]{{1,{LONGEST_WORD}}}", typed.lower())
    return [word for word in found if word not in FILLERS]


def no_answer(typed: str, form: str) -> BadInput:
    """The error for a line that cannot be read."""
    return BadInput(f'"{brief(typed.strip())}" is no answer here; type {form}')


def name_meant(word: str, names: Sequence[str]) -> str | None:
    """The name that a word stands for. `3` is short for `n3`."""
    return next((name for name in names if word in (name.lower(), name[1:])), None)


class OneOf(NamedTuple):
    """One of a few options. `options` has the word for each, and other words that mean the same."""

    options: Mapping[str, tuple[str, ...]]
    right: str

    @property
    def form(self) -> str:
        *first, last = self.options
        return f"{', '.join(first)} or {last}"

    @property
    def text(self) -> str:
        return self.right

    def is_right(self, typed: str) -> bool:
        words = words_in(typed)
        meant = [option for option, others in self.options.items() if {option, *others} & {*words}]
        if not meant and len(words) == 1:
            meant = [option for option in self.options if option.startswith(words[0])]
        # "It does not accept" names the very option that it does not mean.
        is_negated = "no" not in self.options and any(word in NEGATIONS for word in words)
        if len(meant) != 1 or is_negated:
            raise no_answer(typed, self.form)
        return meant[0] == self.right


def yes_or_no(is_yes: bool) -> OneOf:
    return OneOf(YES_OR_NO, "yes" if is_yes else "no")


class SomeOf(NamedTuple):
    """Some of the `names`, in any order. `noun` says what they are, as in `nodes`."""

    noun: str
    names: tuple[str, ...]
    right: tuple[str, ...]

    @property
    def form(self) -> str:
        return f"the {self.noun}, in any order"

    @property
    def text(self) -> str:
        return listed(sorted(self.right)) or "none"

    def is_right(self, typed: str) -> bool:
        words = words_in(typed)
        if len(words) == 1 and words[0] in NONE:
            return not self.right
        if words == ["all"]:
            return len(self.right) == len(self.names)
        if len(words) == 1 and name_meant(words[0], self.names) is None:
            words = list(words[0])  # 135 for n1, n3 and n5.
        meant = {name_meant(word, self.names) for word in words}
        if not meant or None in meant:
            raise no_answer(typed, f"some of {listed(self.names)}, or none")
        return meant == set(self.right)


class Number(NamedTuple):
    """A whole number. `form` says what it counts, as in `an index`."""

    form: str
    right: int

    @property
    def text(self) -> str:
        return str(self.right)

    def is_right(self, typed: str) -> bool:
        numbers = [int(word) for word in words_in(typed) if word.isdigit()]
        if len(numbers) != 1:
            raise no_answer(typed, f"{self.form}, as one number")
        return numbers[0] == self.right


class Digits(NamedTuple):
    """A row of numbers below ten, with or without spaces between them."""

    form: str
    right: tuple[int, ...]

    @property
    def text(self) -> str:
        return " ".join(map(str, self.right))

    def is_right(self, typed: str) -> bool:
        digits = "".join(words_in(typed))
        if not digits.isdigit():
            raise no_answer(typed, self.form)
        return tuple(map(int, digits)) == self.right
