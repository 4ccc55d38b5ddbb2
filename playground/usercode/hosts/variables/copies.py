"""Copies of a server's variables, for rules, for the screen and for recordings.

A copy is JSON text, so it can leave a sandbox, and reading one runs none of its author's code. What JSON lacks is an
object with the key `$`: `{"$": "set", "items": [1, 2]}`. Equal values have equal copies in every process.
"""

import json
import marshal
import pickle
import sys
from collections import Counter, defaultdict, deque, namedtuple
from collections.abc import Callable, Mapping
from enum import Enum
from functools import lru_cache, partial
from io import BytesIO
from types import SimpleNamespace
from typing import Any

import msgspec

LONGEST_VALUE = 120
"""Characters of a value in a sentence."""
DEEPEST = 50
"""What is nested more deeply is left out."""
LEFT_OUT = "…"
"""Stands for a function, a reference back to the server, and whatever else is no data."""
SCALARS = frozenset((str, int, float, bool, type(None)))
DEFAULTS = (int, float, str, list, set, dict)
"""The factories that the copy of a defaultdict keeps."""
COLLECTIONS: dict[str, Callable[[Any], Any]] = {
    **{kind.__name__: kind for kind in (tuple, set, frozenset, deque, dict)},
    **{f"defaultdict({factory.__name__})": partial(defaultdict, factory) for factory in DEFAULTS},
    "Counter": lambda pairs: Counter(dict(pairs)),
}
"""What makes a collection from the items of its copy."""


class Unreadable(str):
    """Stands for the value of a property that has raised an exception, and says which."""


def fields_of(value: object) -> Mapping[str, Any] | None:
    """The attributes of any object; None if it is of a kind that has none."""
    if isinstance(value, msgspec.Struct):
        return msgspec.structs.asdict(value)
    if hasattr(value, "__dict__"):
        return vars(value)
    slots = [name for kind in type(value).__mro__ for name in vars(kind).get("__slots__", ())]
    return {name: getattr(value, name) for name in slots if hasattr(value, name)} if slots else None


class Copier:
    """Follows some variables from turn to turn. A value whose types are not all built in goes through `as_data`."""

    def __init__(self, as_data: Callable[[Any], Any] = lambda value: value) -> None:
        self._as_data = as_data
        self.copies: dict[str, str] = {}
        """By name, as of the last call of `changes`."""
        self._prints: dict[str, object] = {}

    def changes(self, attributes: Mapping[str, Any]) -> list[tuple[str, str]]:
        """The names and copies of the variables that are new or have changed. A deleted one has an empty copy."""
        found = [(name, "") for name in self.copies if name not in attributes]
        for name, _ in found:
            del self.copies[name], self._prints[name]
        for name, value in attributes.items():
            data = value
            fingerprint = _quick_fingerprint(value)
            if fingerprint is None:
                data = self._as_data(value)
                fingerprint = _fingerprint(data)
            if fingerprint is not None and fingerprint == self._prints.get(name):
                continue
            self._prints[name] = fingerprint
            copy = copy_of(data)
            if copy != self.copies.get(name):
                self.copies[name] = copy
                found.append((name, copy))
        return found


def _quick_fingerprint(value: Any) -> object:
    """Far quicker to make than a copy, and most turns leave a long log as it is. None if the value has none."""
    if type(value) in SCALARS:
        return type(value), value
    try:
        return marshal.dumps(value)  # It is the quickest, but takes only the built-in types themselves.
    except ValueError:
        return None


def _fingerprint(value: object) -> bytes | None:
    try:
        _Fingerprinter(written := BytesIO()).dump(value)
    except pickle.PicklingError, RecursionError:
        return None
    return written.getvalue()


class _Fingerprinter(pickle.Pickler):
    """Writes all that a copy would have, and is never read back.

    An encoder of JSON would miss changes: it writes only the declared fields of a dataclass, and a set like a list.
    """

    def reducer_override(self, value: Any) -> Any:
        return NotImplemented if value is str else (str, (type(value).__name__,), _parts(value))


def _parts(value: Any) -> object:
    """The contents of a value whose type is not built in."""
    if isinstance(value, (list, tuple, set, frozenset, deque)):
        return list(value)
    if isinstance(value, (Enum, str, bytes, int, float)):
        return repr(value)
    return dict(value) if isinstance(value, Mapping) else _data_in(value)


def _data_in(value: object) -> Mapping[str, Any] | None:
    """The fields of an object. Those of a logger, a lock or a function lead all through the process."""
    is_foreign = type(value).__module__.partition(".")[0] in sys.stdlib_module_names
    return None if callable(value) or (is_foreign and not isinstance(value, SimpleNamespace)) else fields_of(value)


def copy_of(value: object) -> str:
    """The value as text."""
    return json.dumps(_tagged(value, ()), separators=(",", ":"))


def _tagged(value: Any, outer: tuple[object, ...]) -> Any:
    """`outer` are the values that contain this one."""
    kind = type(value)
    if kind in SCALARS:
        return value
    if isinstance(value, Enum):
        return {"$": "enum", "class": kind.__name__, "name": value.name}
    if len(outer) > DEEPEST or any(value is container for container in outer):
        return LEFT_OUT
    outer = (*outer, value)
    if isinstance(value, Mapping):
        name = _kind_of_mapping(value)
        if name == "dict" and "$" not in value and all(type(key) is str for key in value):
            return {key: item if type(item) in SCALARS else _tagged(item, outer) for key, item in value.items()}
        return {"$": name, "items": [[_tagged(key, outer), _tagged(item, outer)] for key, item in value.items()]}
    if isinstance(value, list | tuple | set | frozenset | deque):
        return _collection(value, [item if type(item) in SCALARS else _tagged(item, outer) for item in value])
    if isinstance(value, bytes | bytearray):
        return {"$": "bytes", "hex": value.hex()}
    if isinstance(value, str | int | float):
        return {"$": "unreadable", "error": value} if kind is Unreadable else value
    if (fields := _data_in(value)) is None:
        return LEFT_OUT
    return {"$": "object", "class": kind.__name__, "fields": _tagged(dict(fields), outer)}


def _collection(value: Any, items: list[Any]) -> Any:
    if isinstance(value, list):
        return items
    if isinstance(value, set | frozenset):
        return {"$": "set" if isinstance(value, set) else "frozenset", "items": sorted(items, key=repr)}
    if hasattr(value, "_fields"):
        return {"$": "namedtuple", "class": type(value).__name__, "fields": value._fields, "items": items}
    return {"$": "tuple" if isinstance(value, tuple) else "deque", "items": items}


def _kind_of_mapping(value: Mapping[Any, Any]) -> str:
    if isinstance(value, defaultdict) and value.default_factory in DEFAULTS:
        return f"defaultdict({value.default_factory.__name__})"
    return "Counter" if isinstance(value, Counter) else "dict"


class Fields(SimpleNamespace):
    """The copy of an object whose class is not at hand."""

    def __hash__(self) -> int:  # type: ignore[override]
        return len(vars(self))  # The original may have been in a set.


def value_of(copy: str, classes: Mapping[str, type] | None = None) -> Any:
    """A new value from a copy; `LEFT_OUT` if the copy is damaged.

    Objects get the one of `classes` that has the name of theirs. Otherwise an object becomes `Fields`, and the member
    of an enum its name.
    """
    try:
        return json.loads(copy, object_hook=partial(_untagged, classes or {}) if '"$"' in copy else None)
    except ValueError, TypeError, LookupError, AttributeError, RecursionError:
        return LEFT_OUT


def _untagged(classes: Mapping[str, Any], part: dict[str, Any]) -> Any:
    if "$" not in part:
        return part
    own: Any = classes.get(part.get("class", ""))
    match part["$"]:
        case "bytes":
            return bytes.fromhex(part["hex"])
        case "unreadable":
            return Unreadable(part["error"])
        case "enum":
            return getattr(own, "__members__", {}).get(part["name"], part["name"])
        case "namedtuple":
            return (own or _named_tuple(part["class"], *part["fields"]))(*part["items"])
        case "object" if own is None:
            return Fields(**part["fields"])
        case "object" if issubclass(own, msgspec.Struct):
            return own(**part["fields"])
        case "object":
            found = object.__new__(own)
            for name, value in part["fields"].items():
                object.__setattr__(found, name, value)
            return found
        case collection:
            return COLLECTIONS[collection](part["items"])


@lru_cache(maxsize=64)
def _named_tuple(name: str, *fields: str) -> Any:
    return namedtuple(name, fields, rename=True)


def written(value: Any) -> str:
    """As Python writes it, except that a set has the same order in every process."""
    if isinstance(value, set | frozenset):
        return f"{{{', '.join(sorted(map(written, value)))}}}"
    if isinstance(value, Mapping):
        return f"{{{', '.join(f'{written(key)}: {written(item)}' for key, item in value.items())}}}"
    if isinstance(value, list | tuple):
        return ("[{}]" if isinstance(value, list) else "({})").format(", ".join(map(written, value)))
    if hasattr(value, "__dict__") and not isinstance(value, Enum):
        return f"({', '.join(f'{name}={written(item)}' for name, item in vars(value).items())})"
    return repr(value)


def shortened(text: str) -> str:
    half = LONGEST_VALUE // 2
    return text if len(text) <= LONGEST_VALUE else f"{text[:half]}…{text[-half:]}"
