"""What messages say, in plain English. The sequence diagram and the lessons take their words from here.

A system has a table with a `Saying` for each type of message. A message without one shows its type and fields.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Mapping
from functools import cache
from importlib import import_module
from typing import Any, NamedTuple

from algorithms.machine import Record, counted, type_name
from algorithms.wording import join_with_and
from playground.io import brief, visible
from playground.text import fields_of, format_value, stated_fields

LONGEST_VALUE = 21
LONGEST_PHRASE = 72
LONGEST_FIELD = 100
LONGEST_DETAILS = 300
"""In characters."""
MOST_ITEMS = 5
"""How many items of a tuple the details show."""
PADDED = re.compile(r"v?\d+\.{2,}")
"""A value that a workload has filled up to its size. The details still show the dots."""

Text = str | Callable[[Any], str]
"""A function of the message, or a template that names its fields: `Vote for me in term {term}.`"""
Flag = bool | Callable[[Any], bool]


class Saying(NamedTuple):
    """What one type of message says, and its part in an exchange. See the methods of `Speech`."""

    phrase: Text
    asks: Flag = False
    answers: Flag = False
    routine: Flag = False
    short: Text = ""
    """For a lesson's picture, where it follows the message's name. Empty for the words of the message's label."""
    fields: Callable[[Any], Mapping[str, object]] = stated_fields
    """The fields that the details show."""
    relayed: Callable[[Any, str], str] | None = None
    """Takes the message and its sender. Gives the phrase if that speaks for another node, and else an empty text."""


Sayings = Mapping[type[Record], Saying]


class Speech(NamedTuple):
    """Puts a system's messages into words. Each text is one line of bounded length, without control characters."""

    module: str = ""
    """The module whose `SAYINGS` is the table. It is imported on first use."""
    payload: Callable[[Record], Record | None] | None = None
    """See `Messaging.payload`. An envelope speaks for itself only if it is empty."""

    @property
    def sayings(self) -> Sayings:
        """The table, by type of message."""
        return _sayings_in(self.module)

    def phrase(self, message: Record, sender: str = "") -> str:
        """What the sender says, with the value that decides: `Vote for me in term 2.`"""
        saying, content = self._look_up(message)
        relayed = saying.relayed(content, sender) if saying.relayed and sender else ""
        return _line(relayed or worded(saying.phrase, content), LONGEST_PHRASE)

    def short(self, message: Record) -> str:
        """See `Saying.short`."""
        saying, content = self._look_up(message)
        return _line(worded(saying.short, content), LONGEST_PHRASE)

    def details(self, message: Record) -> str:
        """The real name, and the fields that do not have their default: `TimeoutNow: term 2`."""
        saying, content = self._look_up(message)
        return _line(spelled_out(content, saying.fields(content)), LONGEST_DETAILS)

    def is_answer(self, message: Record) -> bool:
        """Whether it is of a type that replies to a request. A few of those are also sent unasked, as news."""
        saying, content = self._look_up(message)
        return holds(saying.answers, content)

    def expects_answer(self, message: Record) -> bool:
        """Whether the protocol has the receiver reply to the sender, so that silence means something."""
        saying, content = self._look_up(message)
        return holds(saying.asks, content)

    def is_routine(self, message: Record) -> bool:
        """Whether such messages are sent again and again: heartbeats, gossip, empty fetches, and their replies.

        Some replies look the same whatever they answer, as Raft's acknowledgements do. They count as routine, so a
        caller that knows the request should also ask about that.
        """
        saying, content = self._look_up(message)
        return holds(saying.routine, content)

    def _look_up(self, message: Record) -> tuple[Saying, Record]:
        content = self.payload(message) if self.payload else None
        if content is None:
            content = message
        return self.sayings.get(type(content), UNKNOWN), content


@cache
def _sayings_in(module: str) -> Sayings:
    return import_module(module).SAYINGS if module else {}


def holds(flag: Flag, message: Record) -> bool:
    """The flag's value for this message."""
    return flag if isinstance(flag, bool) else flag(message)


def worded(text: Text, message: Record) -> str:
    """The text for this message."""
    return text.format_map(fields_of(message)) if isinstance(text, str) else text(message)


def _line(text: str, longest: int) -> str:
    """Escapes make a text longer, so it is shortened after them."""
    return brief(visible(text[: longest + 1]), longest)


def spelled_out(message: Record, fields: Mapping[str, object] | None = None) -> str:
    """The message's type with these fields, or with those that do not have their default."""
    words = _field_list(stated_fields(message) if fields is None else fields)
    return f"{type_name(message)}: {words}" if words else type_name(message)


def _field_list(fields: Mapping[str, object], depth: int = 0) -> str:
    return ", ".join(f"{name} {brief(_field(value, depth), LONGEST_FIELD)}" for name, value in fields.items())


def _field(value: object, depth: int) -> str:
    """As `format_value`, but it reads only the beginning of a large or deeply nested value."""
    match value:
        case str() | bytes():
            return format_value(value[:LONGEST_FIELD])
        case _ if depth > MOST_ITEMS:
            return "..."
        case tuple() | list():
            more = f" and {len(value) - MOST_ITEMS} more" if len(value) > MOST_ITEMS else ""
            return f"[{', '.join(_field(item, depth + 1) for item in value[:MOST_ITEMS])}{more}]"
        case dict():
            return f"{{{_field_list(value, depth + 1)}}}"
        case Record() if type(value).__str__ is object.__str__ and (fields := stated_fields(value)):
            return f"{type(value).__name__} ({_field_list(fields, depth + 1)})"
        case _:
            return format_value(value)


def is_named_response(message: Record | None) -> bool:
    """Whether it is named after the request that it answers."""
    return type(message).__name__.endswith("Response")


UNKNOWN = Saying(spelled_out, answers=is_named_response)


# ---------------------------------------------------------------- parts of phrases


def shortened_name(name: str) -> str:
    """A key or a name, short enough for a sentence. It loses its middle, as generated ones differ in their ends."""
    kept = (LONGEST_VALUE - len("...")) // 2
    return name if len(name) <= LONGEST_VALUE else f"{name[:kept]}...{name[-kept:]}"


def literal(value: object) -> str:
    """A user's value. A text has quotation marks, or it would be read as a part of the sentence."""
    if isinstance(value, str) and PADDED.fullmatch(value):
        value = value.rstrip(".")
    return shortened_name(format_value(value))


def few(items: Iterable[str], noun: str, most: int = 2) -> str:
    """`k1 and k2`, but `5 keys` for more than `most`, and `no keys`."""
    found = list(items)
    if not found:
        return f"no {noun}s"
    return join_with_and([shortened_name(item) for item in found]) if len(found) <= most else counted(len(found), noun)


def numbered(first: int, count: int, noun: str, plural: str = "") -> str:
    """`entry 15`, or `entries 15 to 17`."""
    return f"{noun} {first}" if count == 1 else f"{plural or noun + 's'} {first} to {first + count - 1}"
