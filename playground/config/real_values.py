"""Reads the value of one setting, as we write it or as the real system does."""

import json
import re
from contextlib import suppress
from decimal import Decimal
from typing import Any, Literal, get_origin

from algorithms.machine import Microseconds
from algorithms.units import MS, SECOND
from playground.config.set_option import value_of
from playground.io import CENTURY, BadInput, Table, brief, types_of_fields, without_separators, write_duration
from playground.system_api import CLIENT, Notation, system_of

TIME_UNITS = {
    "us": 1,
    **dict.fromkeys(("ms", "millis", "millisecond", "milliseconds"), MS),
    **dict.fromkeys(("s", "second", "seconds"), SECOND),
    **dict.fromkeys(("m", "min", "minute", "minutes"), 60 * SECOND),
    **dict.fromkeys(("h", "hour", "hours"), 3_600 * SECOND),
    **dict.fromkeys(("d", "day", "days"), 86_400 * SECOND),
}
_TIME = re.compile(r"([0-9]{1,20}(?:\.[0-9]{1,9})?) ?([a-z]*)")


def type_of(kind: str, path: str) -> Any:
    """The annotation of a system's setting."""
    machines = system_of(kind).machines
    record = machines.client_settings if path.startswith(CLIENT) else machines.settings
    return types_of_fields(record)[path.removeprefix(CLIENT)]


def read_ours(kind: str, path: str, value: Any) -> Any:
    """The field for a value in one of our tables. Raises BadInput with what follows the name in a sentence."""
    machines = system_of(kind).machines
    name = path.removeprefix(CLIENT)
    table = Table({name: value}, "")
    try:
        if path.startswith(CLIENT):
            return getattr(table.settings(machines.client_settings, machines.client_ranges), name)
        return getattr(table.settings(machines.settings, machines.ranges), name)
    except BadInput as error:
        # The caller starts the message with the name that the user typed, which may differ from ours.
        reason = str(error).removeprefix(f': "{name}"').lstrip(": ").replace(f' for "{name}"', "")
        raise BadInput(f"has an {reason}" if reason.startswith("invalid ") else reason) from None


def write_ours(kind: str, path: str, field: Any) -> Any:
    """The inverse of `read_ours`."""
    return write_duration(field) if type_of(kind, path) == Microseconds else field


def read_real(kind: str, path: str, value: Any, notation: Notation) -> dict[str, Any]:
    """The fields for a value as the real system writes it, by path. Raises BadInput as `read_ours` does."""
    text = text_of(value).strip()
    words = {word.lower(): meant for word, meant in notation.words.items()}
    if text.lower() in words:
        field = words[text.lower()]
    elif notation.only_words:
        raise BadInput(f'cannot be "{brief(text)}"; valid values: {", ".join(notation.words)}')
    elif notation.read:
        field = notation.read(text)
    else:
        field = read_ours(kind, path, _as_ours(value, type_of(kind, path), notation))
    return field if isinstance(field, dict) else {path: field}


def _as_ours(value: Any, hint: Any, notation: Notation) -> Any:
    """In a real configuration every value may be a text, in either case."""
    text = text_of(value).strip()
    if hint == Microseconds:
        return write_duration(max(_read_time(text, notation.unit), notation.least))
    if hint is bool or get_origin(hint) is Literal:
        return value_of(text.lower()) if text.isalnum() else text.lower()
    if hint is int:
        return value_of(text)
    return text if hint is str else value


def _read_time(text: str, unit: int) -> int:
    """The microseconds of a time with its unit, or of a number of `unit`. Raises BadInput as `read_ours` does."""
    if found := _TIME.fullmatch(without_separators(text).lower()):
        number = Decimal(found[1])
        size = TIME_UNITS.get(found[2], 0) if found[2] else unit
        if size or text == "0":
            return min(int(number * size), CENTURY)  # People write the largest number for "never".
    names = {size: name for name, size in TIME_UNITS.items()}
    wanted = f"a non-negative number of {names[unit]}" if unit else 'a duration such as "150ms"'
    raise BadInput(f'must be {wanted}, not "{brief(text)}"')


def text_of(value: Any) -> str:
    """A value as it stands after an equals sign, without quotes around it."""
    if not isinstance(value, str | float):
        with suppress(TypeError):  # TOML also has dates.
            return json.dumps(value, ensure_ascii=False)
    return str(value)
