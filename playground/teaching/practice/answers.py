"""The forms that an answer can have, and how a typed line is read as one.

Case, commas and brackets never matter, nor does order where it means nothing. A line that is no answer of the right
form is not a wrong answer: it raises BadInput, and the learner types again.
"""

import re
from collections.abc import Mapping, Sequence
from typing import NamedTuple, Protocol

from algorithms.wording import join_with_and
from playground.io import BadInput, brief

FILLERS = ("and", "only", "on", "to", "is", "it", "the", "be")
NONE = ("none", "nothing", "nobody")
NEGATIONS = ("no", "not", "never", "without")
YES_OR_NO = {"yes": ("y", "true", "yeah", "yep"), "no": ("n", "false", "nope")}
REJECT = (
    "rejects",
    "rejected",
    "refuse",
    "refuses",
    "refused",
    "deny",
    "denied",
    "ignore",
    "ignores",
    "ignored",
    "nack",
)
"""Other words for `reject`."""

NO_IDEA = re.compile(r"\?+$|[^,]*\b(no (idea|clue)|not sure|do not know|can not tell|idk|dunno|unsure)\b")
"""Only before the first comma, since "no, they do not know of it" is an answer with its reason."""
UNCHANGED = re.compile(
    r"(log )?(unchanged|(stays |remains )?same( as before)?|stays|(does )?(no|not|nothing) change[ds]?)"
)
POSITION = re.compile(r"(@|\bat\b)\s*[0-9]+")
"""What a ring's picture has after a name, as in `n3@67`."""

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


def _spelled_out(typed: str) -> str:
    """In lower case, and with the `not` of `doesn't` or `cannot` as a word."""
    text = re.sub(r"\bcan(not|['’]?t)\b", "can not", typed.lower())
    return re.sub(r"\b(do|does|did|is|was|wo)n['’]?t\b", r"\1 not", text)


def is_no_idea(typed: str) -> bool:
    """Whether the line says that the learner does not know."""
    return NO_IDEA.match(_spelled_out(typed).strip()) is not None


def _says_unchanged(typed: str) -> bool:
    return UNCHANGED.fullmatch(" ".join(words_in(typed))) is not None


def words_in(typed: str) -> list[str]:
    """The words and numbers of a line in lower case, without signs and fillers. `n1n2` is two words."""
    found = re.findall(rf"[a-z]+[0-9]{{0,{LONGEST_WORD}}}|[0-9]{{1,{LONGEST_WORD}}}", _spelled_out(typed))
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
        if (meant := self.meant(typed)) is None:
            raise no_answer(typed, self.form)
        return meant == self.right

    def meant(self, typed: str) -> str | None:
        """The option that a line names. None if it names none or several, or if its negation is unclear."""
        meanings = {word: option for option, others in self.options.items() for word in (option, *others)}
        if len(self.options) == 2:
            opposite = dict(zip(self.options, reversed([*self.options]), strict=True))
            meanings |= {f"not {word}": opposite[option] for word, option in meanings.items()}
        # A negation and the word after it are one term, as in `not granted`.
        words = ["not" if word in NEGATIONS and word not in meanings else word for word in words_in(typed)]
        terms = re.findall(r"(?:not )?\w+", " ".join(word for word in words if word != "a" or len(words) == 1))
        if not terms:
            return None
        meant = {meanings[term] for term in terms if term in meanings}
        if not meant and len(terms) == 1:
            meant = {option for option in self.options if option.startswith(terms[0])}
        # "I do not think that it accepts" names the very option that it does not mean.
        is_negated = any(term.split()[0] == "not" and term not in meanings for term in terms)
        if len(meant) != 1 or (is_negated and terms[0] not in YES_OR_NO):
            return None
        return meant.pop()


def yes_or_no(is_yes: bool, yes: tuple[str, ...] = (), no: tuple[str, ...] = ()) -> OneOf:
    """`yes` and `no` are the question's own words for the two answers, such as `granted`."""
    return OneOf({"yes": (*YES_OR_NO["yes"], *yes), "no": (*YES_OR_NO["no"], *no)}, "yes" if is_yes else "no")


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
        return join_with_and(sorted(self.right)) or "none"

    def is_right(self, typed: str) -> bool:
        spare = (self.noun, self.noun.removesuffix("s"), "of", "them")
        words = [word for word in words_in(POSITION.sub(" ", typed.lower())) if word not in spare]
        if " ".join(words) in (*NONE, "no", "no one"):
            return not self.right
        if words == ["all"]:
            return len(self.right) == len(self.names)
        if len(words) == 1 and name_meant(words[0], self.names) is None:
            words = list(words[0])  # 135 for n1, n3 and n5.
        meant = {name_meant(word, self.names) for word in words}
        if not meant or None in meant:
            raise no_answer(typed, f"some of {join_with_and(self.names)}, or none")
        return meant == set(self.right)


class Number(NamedTuple):
    """A whole number. `form` says what it counts, as in `an index`."""

    form: str
    right: int
    before: int | None = None
    """What `unchanged` means, if the case shows an earlier number."""

    @property
    def text(self) -> str:
        return str(self.right)

    def is_right(self, typed: str) -> bool:
        if self.before is not None and _says_unchanged(typed):
            return self.before == self.right
        numbers = [int(word) for word in words_in(typed) if word.isdigit()]
        if len(numbers) != 1:
            raise no_answer(typed, f"{self.form}, as one number")
        return numbers[0] == self.right


class Digits(NamedTuple):
    """A row of numbers below ten, with or without spaces between them."""

    form: str
    right: tuple[int, ...]
    before: tuple[int, ...] | None = None
    """What `unchanged` means, if the case shows an earlier row."""

    @property
    def text(self) -> str:
        return " ".join(map(str, self.right))

    def is_right(self, typed: str) -> bool:
        if self.before is not None and _says_unchanged(typed):
            return self.before == self.right
        digits = "".join(words_in(typed))
        if not digits.isdigit():
            raise no_answer(typed, self.form)
        return tuple(map(int, digits)) == self.right
