"""Requests, outcomes and the contents of messages, in words."""

import msgspec

from algorithms.machine import Failed, Ok, Record, Unknown
from playground.io import brief
from playground.model import request_of
from playground.text import field_words, format_value, json_text, spaced, stated_fields

LONGEST = 80
"""The most characters of a request or an outcome."""
LONGEST_MESSAGE = 160


def request_words(command: Record) -> str:
    """The request as a person would type it or, if no command makes it, its type and its fields."""
    row = request_of(type(command))
    return brief(row.write(command) if row is not None else _phrase(command), LONGEST)


def outcome_words(outcome: Record) -> str:
    """An outcome in words, such as `ok`, `ok, with 5` or `failed: no leader`."""
    match outcome:
        case Ok(value):
            words = "ok" if value is None else f"ok, with {format_value(value)}"
        case Failed(reason):
            words = f"failed: {reason}"
        case Unknown(reason):
            words = f"outcome unknown: {reason}"
        case _ if msgspec.structs.astuple(outcome)[:1] == ((),):  # "found" alone would say the opposite.
            words = f"{spaced(type(outcome).__name__)} nothing"
        case _:
            words = f"ok, with {text}" if (text := json_text(outcome)) else _phrase(outcome)
    return brief(words, LONGEST)


def completion_words(outcome: Record) -> str:
    """Describe how a request ends, as a predicate such as `succeeds`, `returns 5` or `fails: no leader`."""
    match outcome:
        case Ok(None):
            return "succeeds"
        case Ok(value):
            return f"returns {brief(format_value(value), LONGEST)}"
        case Failed(reason):
            return f"fails: {brief(reason, LONGEST)}"
        case Unknown(reason):
            return f"ends with an unknown outcome: {brief(reason, LONGEST)}"
    if text := json_text(outcome):
        return f"returns {brief(text, LONGEST)}"
    return f"completes ({outcome_words(outcome)})"


def contents_words(message: Record) -> str:
    """What a message says. Of a packet with bytes only those are shown, and not its header."""
    payloads = [format_value(value) for value in stated_fields(message).values() if isinstance(value, bytes)]
    return brief(json_text(message) or ", ".join(payloads) or field_words(message), LONGEST_MESSAGE)


def _phrase(record: Record) -> str:
    """`write "k1", value "a"`: the first field is the object of the verb, and needs no name."""
    fields = stated_fields(record)
    first = record.__struct_fields__[:1]
    told = (
        format_value(value) if name in first else f"{spaced(name)} {format_value(value)}"
        for name, value in fields.items()
    )
    return f"{spaced(type(record).__name__)} {', '.join(told)}".rstrip()
