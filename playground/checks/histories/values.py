"""The JSON values in a history, and the error for one that makes no sense.

Checkers need these too, also in a run that reads no file. So this module imports no reader of a format.
"""

import re
from functools import lru_cache
from typing import Any

import msgspec

from playground.checks.histories.history import Argument, Compound, Key, Value
from playground.io import BadInput, brief

NO_KEY = ""
NEMESIS = "nemesis"
"""Jepsen's process for actions on the cluster that are not client requests."""
KEYWORD_MARK = "\ufdd0"
"""What a caller can have put in front of each keyword to tell it from a string. Unicode keeps it for such uses."""
SHORT = 40
"""Characters up to which equal values share one object."""
MAY_BE_WHOLE = re.compile(rb"\d(?:\.0|e)")


class BadLine(BadInput):
    """Raised for a line of a history that cannot be used. Whoever knows the file's name puts it in front."""

    def __init__(self, number: int, what: str) -> None:
        super().__init__(f"line {number}: {what}{'' if what.endswith('?') else '.'}")


def shown(value: Any) -> str:
    """A decoded value for an error message."""
    return brief(msgspec.json.encode(value).decode().replace(KEYWORD_MARK, ""))


def as_value(value: Any) -> Value:
    """A JSON value in a form that can be compared and hashed."""
    if value.__class__ is list or value.__class__ is dict:
        text = msgspec.json.encode(value, order="sorted")
        return _shared_compound(text) if len(text) <= SHORT else _compound(text)
    return value  # type: ignore[no-any-return]


def _compound(text: bytes) -> Compound:
    if MAY_BE_WHOLE.search(text):
        text = msgspec.json.encode(_without_points(msgspec.json.decode(text)))
    return Compound(text.decode())


_shared_compound = lru_cache(maxsize=1 << 16)(_compound)


def as_argument(f: str, value: Any) -> Argument:
    """Like `as_value`, but the two values of a cas stay apart."""
    if f == "cas" and value.__class__ is list and len(value) == 2:
        return as_value(value[0]), as_value(value[1])
    return as_value(value)


def as_key(key: Any) -> Key:
    """A JSON value as a key: a string or a number is itself, anything else is its text."""
    if key.__class__ is str or key.__class__ is int or key.__class__ is float:
        return key
    return NO_KEY if key is None else msgspec.json.encode(key, order="sorted").decode()


def plain(value: Argument) -> Any:
    """The JSON value behind an argument or a result."""
    if isinstance(value, Compound):
        return msgspec.json.decode(value.text)
    return [plain(item) for item in value] if isinstance(value, tuple) else value


def _without_points(value: Any) -> Any:
    """The same JSON with every whole number written without a decimal point."""
    if value.__class__ is list:
        return [_without_points(item) for item in value]
    if value.__class__ is dict:
        return {key: _without_points(item) for key, item in value.items()}
    return int(value) if value.__class__ is float and value.is_integer() else value
