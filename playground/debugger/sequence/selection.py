"""What a lesson wants in its sequence diagram: which messages and notes, in which words, and which values."""

from collections.abc import Callable, Iterator, Mapping
from typing import NamedTuple

from msgspec.structs import asdict

from algorithms.machine import Note, Record, type_name
from algorithms.wording import filled, value_names
from playground.cluster import Session
from playground.io import visible
from playground.system_api import shortened_name


class ColumnValue(NamedTuple):
    """A value that stands beside a column whenever it changes. `read` returns None while there is none."""

    column: str
    label: str
    read: Callable[[Session], object]


class Selection(NamedTuple):
    """By default, everything but routine is drawn, in its own words."""

    drawn: Mapping[str, str] = {}
    """The types of message and the rules to draw, each with a template for its words; empty for its own."""
    readings: tuple[ColumnValue, ...] = ()
    clocks: str = ""
    """One of `CLOCKS` in `events`, if sending and receiving are separate events."""

    def of_message(self, message: Record) -> str | None:
        """The lesson's words for it; None if it names neither its type nor that of a record in it.

        The outermost type that is named decides. A batch has the words for each of its records.
        """
        named = [(name, fields) for name, fields in _parts(message, {}) if name in self.drawn]
        if not named:
            return None
        outermost, _ = named[0]
        words = (_words(self.drawn[name], fields) for name, fields in named if name == outermost)
        return " ".join(dict.fromkeys(words))

    def of_note(self, note: Note) -> str | None:
        """The lesson's words for it; None if it does not name its rule."""
        if note.rule not in self.drawn:
            return None
        return _words(self.drawn[note.rule], note.words.values if note.words else {})


def _parts(record: Record, outer: Mapping[str, object]) -> Iterator[tuple[str, Mapping[str, object]]]:
    """The record's type and those of the records in it, outermost first, each with its fields and those around it."""
    own = asdict(record)
    fields = {**outer, **own}
    yield type_name(record), fields
    for value in own.values():
        for item in value if isinstance(value, tuple) else (value,):
            if isinstance(item, Record):
                yield from _parts(item, fields)


def _words(template: str, values: Mapping[str, object]) -> str:
    texts = {name: shortened_name(str(values[name]).strip()) for name in value_names(template) if name in values}
    return visible(filled(template, texts))
