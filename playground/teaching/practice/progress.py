"""Remembers how far a learner is with each kind of question, in a JSON file beside the progress in lessons.

A file that cannot be read is never written over, so whatever is in it can still be rescued.
"""

import os
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path
from typing import Annotated

import msgspec

from playground.io import BadInput, data_folder, read_text, replace, tell_page, visible
from playground.teaching.practice.case import IN_A_ROW

VERSION = 1

PAGE_KEY = "practice of "
"""A web page keeps a row for each lesson. The row of a kind has this before its name."""

Count = Annotated[int, msgspec.Meta(ge=0, le=10**15)]


class Standing(msgspec.Struct, frozen=True, kw_only=True):
    """A learner's answers to one kind of question, and what it takes to finish it.

    Release 0.8.0 stored neither `remaining` nor `in_a_row`. Their defaults are the rule under which it began a kind.
    """

    answered: Count = 0
    right: Count = 0
    streak: Count = 0
    """The right answers since the last wrong one."""
    is_finished: bool = False
    """A later mistake does not undo it."""
    upcoming: tuple[str, str] = ("", "")
    """The pitfalls of the next two cases; empty where any will do."""
    remaining: tuple[str, ...] = ()
    """The pitfalls that still need a right answer."""
    in_a_row: Count = IN_A_ROW
    """The shortest streak that finishes the kind."""

    def after(self, pitfall: str, is_right: bool) -> Standing:
        """The standing after one more answer.

        A missed pitfall comes back in the case after the next: too late to copy the answer, and before the streak that
        finishes the kind can be complete.
        """
        streak = self.streak + 1 if is_right else 0
        remaining = tuple(other_pitfall for other_pitfall in self.remaining if other_pitfall != pitfall)
        if not is_right:
            remaining += (pitfall,)
        return Standing(
            answered=self.answered + 1,
            right=self.right + is_right,
            streak=streak,
            is_finished=self.is_finished or (streak >= self.in_a_row and not remaining),
            upcoming=(self.upcoming[1], "" if is_right else pitfall),
            remaining=remaining,
            in_a_row=self.in_a_row,
        )

    @property
    def needed(self) -> int:
        """The length at which the present streak finishes the kind."""
        return max(self.in_a_row, self.streak + len(self.remaining))

    @property
    def summary(self) -> str:
        """`finished`, or `1 of 3 right in a row`."""
        return "finished" if self.is_finished else f"{self.streak} of {self.needed} right in a row"


class _Versioned(msgspec.Struct):
    version: int


class _Stored(_Versioned):
    kinds: dict[str, Standing]


class PracticeStore:
    """The file at `path`. Its methods raise BadInput if it cannot be used."""

    def __init__(self, path: Path | None = None) -> None:
        self.path = path or data_folder() / "practice.json"
        self._name = visible(str(self.path))

    def standings(self) -> dict[str, Standing]:
        """By the name of each kind that was begun."""
        if not os.path.exists(self.path):
            return {}
        text = read_text(self.path)
        try:
            version = msgspec.json.decode(text, type=_Versioned).version
            if version > VERSION:
                sentence = f"it has version {version} of the format, and this playground reads up to {VERSION}"
                raise BadInput(f"{self._name} was saved by a newer playground: {sentence}")
            return msgspec.json.decode(text, type=_Stored).kinds
        except msgspec.DecodeError, RecursionError:
            raise BadInput(f"{self._name} is damaged; move it away to keep your progress again") from None

    def save(self, changed: Mapping[str, Standing]) -> None:
        """Replace the standings of these kinds. The file is read again, as another screen may have changed others."""
        content = msgspec.json.encode(_Stored(VERSION, {**self.standings(), **changed}))
        try:
            self.path.parent.mkdir(parents=True, exist_ok=True)
            replace(str(self.path), content, private=True)
        except OSError as error:
            raise BadInput(f"your progress cannot be kept in {self._name}: {error.strerror or error}") from None
        for name, standing in changed.items():
            tell_page("progress", key=PAGE_KEY + name, row=[str(VERSION), msgspec.json.encode(standing).decode()])

    def put(self, key: str, version: str, standing: str) -> None:
        """Take back a row that `save` has told a web page. One that cannot be read is left out."""
        if version == str(VERSION):
            with suppress(msgspec.DecodeError):
                self.save({key.removeprefix(PAGE_KEY): msgspec.json.decode(standing, type=Standing)})
