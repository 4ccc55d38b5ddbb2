"""Any value in words instead of Python's notation, and the place where two values differ."""

import dataclasses
import json
import re
from collections import Counter
from collections.abc import Mapping
from enum import Enum
from typing import Any, NamedTuple

import msgspec

from algorithms.wording import display_form
from algorithms.wording import join_with_and as join_with_and
from playground.io import as_literal, brief, is_legible

LONGEST = 60
"""The most characters of each side of a difference."""
CONTEXT = 12
"""How many equal characters stand before the first one that differs."""

_MISSING = object()


def format_value(value: object) -> str:
    """Texts, lists and maps as in JSON. A record is its type and those fields that do not have their default."""
    match value:
        case None:
            return "nothing"
        case Enum():
            return value.name.lower().replace("_", " ")
        case bool() | int() | float() | str():
            return as_literal(value)
        case bytes() | bytearray():
            text = value.decode(errors="replace")
            is_text = "\ufffd" not in text and is_legible("".join(text.split()))
            return format_value(text) if is_text else f"0x{value.hex()}"
        case Mapping():
            return "{" + ", ".join(f"{format_value(key)}: {format_value(item)}" for key, item in value.items()) + "}"
    if type(value).__str__ is not object.__str__:
        return str(display_form(value))
    if isinstance(value, set | frozenset):
        return f"[{', '.join(sorted(map(format_value, value)))}]"
    if isinstance(value, tuple | list) and not hasattr(value, "_fields"):
        return f"[{', '.join(map(format_value, value))}]"
    if (wrapped := json_text(value)) is not None:
        return wrapped
    fields = field_words(value)
    return f"{type(value).__name__} ({fields})" if fields else type(value).__name__


def json_text(value: object) -> str | None:
    """The text of a record that only wraps a JSON list or object; None for other values."""
    text = getattr(value, "text", None)
    is_wrapper = isinstance(value, msgspec.Struct) and next(iter(value.__struct_fields__), "") in ("text", "type_name")
    return text if is_wrapper and isinstance(text, str) and text.startswith(("{", "[")) else None


def field_words(record: object) -> str:
    """`term 3, leader "n1"`."""
    return ", ".join(f"{spaced(name)} {format_value(value)}" for name, value in stated_fields(record).items())


def outline(record: object, most: int) -> str:
    """Format a record's fields in at most `most` characters. To fit, the longest nested records lose fields first."""
    fields = stated_fields(record)
    texts = {name: format_value(value) for name, value in fields.items()}
    nested = [name for name, value in fields.items() if isinstance(value, msgspec.Struct) and fields_of(value)]

    def joined() -> str:
        return ", ".join(f"{spaced(name)} {text}" for name, text in texts.items())

    for name in sorted(nested, key=lambda name: -len(texts[name])):
        if (excess := len(joined()) - most) <= 0:
            break
        texts[name] = _shortened_record(fields[name], len(texts[name]) - excess)
    return brief(joined(), most)


def _shortened_record(record: object, most: int) -> str:
    """Format a record with as many of its first fields as fit, as in `Created (path "/a", ...)`."""
    kind = type(record).__name__
    fields = [f"{spaced(name)} {format_value(value)}" for name, value in stated_fields(record).items()]
    for count in reversed(range(1, len(fields))):
        text = f"{kind} ({', '.join(fields[:count])}, ...)"
        if len(text) <= most:
            return text
    return kind


def spaced(name: str) -> str:
    """`CompareAndSet` and `compare_and_set` as `compare and set`."""
    return re.sub(r"(?<=[a-z0-9])(?=[A-Z])|_", " ", name).strip().lower()


def fields_of(record: Any) -> dict[str, Any]:
    """The fields of a struct, a dataclass or a named tuple; empty for anything else."""
    if dataclasses.is_dataclass(record):
        return {field.name: getattr(record, field.name) for field in dataclasses.fields(record)}
    return {
        name: getattr(record, name) for name in getattr(record, "__struct_fields__", getattr(record, "_fields", ()))
    }


def stated_fields(record: object) -> dict[str, Any]:
    """The fields that do not have their default."""
    fields = fields_of(record)
    defaults = dict(zip(reversed(fields), reversed(getattr(record, "__struct_defaults__", ())), strict=False))
    return {name: value for name, value in fields.items() if value != defaults.get(name, _MISSING)}


# ---------------------------------------------------------------- differences


class Difference(NamedTuple):
    """The first `place` at which two values differ, such as `entries.3.term`, and what each has there, in words.

    The place is empty if the values differ as a whole.
    """

    place: str
    one: str
    other: str


def difference(one: object, other: object) -> Difference:
    """Where two unequal values differ first. Of long texts, the part around the first unequal character is shown."""
    path, one, other = _first_unequal(one, other)
    first = format_value(one)
    second = format_value(other)
    unequal = (place for place, (a, b) in enumerate(zip(first, second, strict=False)) if a != b)
    skipped = next(unequal, min(len(first), len(second))) - CONTEXT
    if max(len(first), len(second)) > LONGEST and skipped > len("..."):
        first = f"...{first[skipped:]}"
        second = f"...{second[skipped:]}"
    return Difference(brief(".".join(path), LONGEST), brief(first, LONGEST), brief(second, LONGEST))


def disagreement(first: str, one: object, second: str, other: object) -> str:
    """A clause about the unequal stores of two nodes. Of two lists of words, it names a word that sets them apart."""
    path, ours, theirs = _first_unequal(one, other)
    place, had, has = difference(one, other)
    opening = f"{first} and {second} " + (f'hold different values for the key "{place}"' if path else "disagree")
    if isinstance(ours, str) and isinstance(theirs, str):
        here = Counter(ours.split())
        there = Counter(theirs.split())
        word = next((word for word in here + there if here[word] != there[word]), None)
        if word is not None and here & there:
            if here[word] < there[word]:
                first, second, here, there = second, first, there, here
            part = brief(format_value(word), LONGEST)
            if there[word]:
                return f"{opening}. Both values are lists, and {first}'s has the item {part} more often"
            return f"{opening}. Both values are lists, and only {first}'s has the item {part}"
    return f"{opening}: {first} has {had}, but {second} has {has}"


def _first_unequal(one: object, other: object) -> tuple[list[str], object, object]:
    """The path to the first parts that differ, and these parts."""
    path: list[str] = []
    while (ours := _parts(one)) is not None and (theirs := _parts(other)) is not None and type(one) is type(other):
        names = [name for name in ours | theirs if ours.get(name, _MISSING) != theirs.get(name, _MISSING)]
        if not names:
            break
        path.append(names[0])
        one = ours.get(names[0])
        other = theirs.get(names[0])
    return path, one, other


def _parts(value: object) -> dict[str, Any] | None:
    """The parts of a value by name; None if it is best shown whole. Pairs of a key and a value go by their keys."""
    if (text := json_text(value)) is not None:
        value = json.loads(text)
    if isinstance(value, Mapping):
        return {str(key): item for key, item in value.items()}
    if type(value).__str__ is not object.__str__:
        return None
    if fields := fields_of(value):
        first, *others = fields.values()
        return _parts(first) if not others and isinstance(first, tuple) else fields
    if not isinstance(value, tuple | list):
        return None
    if all(tuple(fields_of(item)) == ("key", "value") for item in value):
        return {str(pair.key): pair.value for pair in value}
    return {str(place): item for place, item in enumerate(value)}
