"""A user's attributes and messages in few characters, and how they have changed."""

import re
from collections import deque
from collections.abc import Iterator, Mapping, Sequence
from enum import Enum
from math import isfinite
from typing import Any

from algorithms.maelstrom.protocol import ADDRESSING, OWN, Rpc
from playground.checks import Operation
from playground.io import Mask
from playground.usercode.hosts.maelstrom.workloads import json_of
from playground.usercode.hosts.variables import fields_of

DEEPEST = 7
MOST_ITEMS = 200
LONGEST = 76
"""Characters of a value in a message."""
LONGEST_CHANGE = 200
"""Characters of the part of an attribute that has changed."""
CONTEXT = 12
"""Characters on each side of the part of a long text that has changed."""
QUOTE = '"'


class Words(str):
    """A value that is written as it is."""

    __slots__ = ()


class Tupled(list[Any]):
    """The items of a tuple, which comes back from the disk as a list."""


class Writer:
    """Writes a user's values briefly. It knows the workload's requests, which servers put into logs and messages."""

    def __init__(self, requests: Mapping[str, Rpc], shows_keys: bool) -> None:
        self._requests = requests
        self._shows_keys = shows_keys
        self._mask = Mask()

    def attributes(self, variables: Mapping[str, Any]) -> dict[str, Any]:
        """A copy of a server's attributes that later turns cannot change."""
        return {name: self.plain(value) for name, value in variables.items()}

    def plain(self, value: Any, depth: int = DEEPEST) -> Any:
        """The value as dicts, lists and single values. No address in memory and no secret gets into it."""
        if isinstance(value, Enum):
            return Words(value.name)
        if isinstance(value, str) and re.fullmatch(r"-?\d+(\.\d+)?", value):  # JSON turns the key 0 into this.
            return Words(f'"{value}"')
        if type(value) is str:
            return self._mask(value)
        if isinstance(value, str | int | float | bytes | None):
            return value
        if not depth or callable(value):
            return Words("…")
        if isinstance(value, set | frozenset):
            return Words(f"{{{', '.join(sorted(text(self.plain(item, depth - 1)) for item in value))}}}")
        if isinstance(value, list | tuple | deque):
            items = [self.plain(item, depth - 1) for item in list(value)[:MOST_ITEMS]]
            return Tupled(items) if isinstance(value, tuple) else items
        if isinstance(value, dict) and {*value} == {"type", "fields", "module"}:  # The record of a machine.
            return self.plain(value["fields"], depth)
        if isinstance(value, dict) and "term" not in value and (words := self.request(value)):
            return Words(words)
        fields = value if isinstance(value, Mapping) else fields_of(value)
        if fields is None:
            return Words(type(value).__name__)
        pairs = list(fields.items())[:MOST_ITEMS]
        return {text(self.plain(key, 2)): self.plain(item, depth - 1) for key, item in pairs}

    def request(self, body: Mapping[str, Any]) -> str:
        """`write 101`; empty if this is no client's request."""
        kind = body.get("type")
        rpc = self._requests.get(kind) if isinstance(kind, str) else None
        if rpc is None or not all(name in body for name in rpc.fields):
            return ""
        values = {name: self.plain(body[name]) for name in rpc.fields}
        if kind == "txn" and "txn" in values:
            return f"txn {transaction(values['txn'])}"
        key = f"k{text(values.pop('key')).strip(QUOTE)}" if "key" in values else ""
        arguments = ("→" if kind == "cas" else " ").join(map(text, values.values()))
        shown_key = key if self._shows_keys else ""
        return " ".join(filter(None, (kind, shown_key, arguments)))

    def message(self, body: Mapping[str, Any]) -> str:
        """`vote(term=1 last=[0, 0])`."""
        fields = body["fields"] if "module" in body and isinstance(body.get("fields"), dict) else body
        shown = (f"{name}={short(self.plain(item))}" for name, item in fields.items() if name not in ADDRESSING)
        inside = " ".join(shown)
        return f"{body.get('type', '')}({inside})" if inside else str(body.get("type", "a message"))


def transaction(steps: Any) -> str:
    """`[append k1 101, r k2]`."""
    if not isinstance(steps, list) or not all(isinstance(step, list) and len(step) == 3 for step in steps):
        return text(steps)
    return text([Words(f"{f} k{key}{'' if value is None else f' {text(value)}'}") for f, key, value in steps])


def text(value: Any) -> str:
    """A result of `plain` in words."""
    if isinstance(value, Tupled):
        return f"({', '.join(map(text, value))})"
    if isinstance(value, list):
        return f"[{', '.join(map(text, value))}]"
    if isinstance(value, dict):
        return f"{{{', '.join(f'{key}: {text(item)}' for key, item in _grouped(value).items())}}}"
    if isinstance(value, float):
        return f"{round(value, 4):.10g}"
    return '""' if value == "" else str(value)


def _grouped(values: dict[str, Any]) -> dict[str, Any]:
    """Servers with the same number share an entry: `{n1 n2: 0}`."""
    if not all(re.fullmatch(r"n\d+", key) and type(item) is int for key, item in values.items()):
        return values
    return {" ".join(key for key in values if values[key] == number): number for number in values.values()}


def as_json(value: Any) -> Any:
    """A result of `plain` with only JSON's own types."""
    if isinstance(value, dict):
        return {str(key): as_json(item) for key, item in value.items()}
    if isinstance(value, list):
        return [*map(as_json, value)]
    is_infinite = isinstance(value, float) and not isfinite(value)
    return str(value) if is_infinite or isinstance(value, str | bytes) else value


def result_of(operation: Operation, workload: str) -> str:
    """The answer to a request."""
    if operation.outcome in ("fail", "info"):
        return str(dict(operation.details).get("error", "error")).partition(":")[0]
    value = json_of(operation.result)
    if operation.outcome == "refused":
        return "refused"
    if workload == OWN:
        return "ok" if value is None else short(value)
    if operation.f == "txn":
        return transaction(value)
    if operation.f in ("send", "poll"):
        return f"offset {value[0][2][0]}" if operation.f == "send" else short(value[0][1])
    if value is None:
        return "no value" if operation.f == "get" else "ok"
    return short(value)


def roughly(duration: int) -> str:
    """Microseconds with two significant digits: `1 s` for 999,800."""
    seconds = float(f"{duration / 1e6:.2g}")
    return f"{seconds:g} s" if seconds >= 1 else f"{1e3 * seconds:g} ms"


def short(value: Any, longest: int = LONGEST) -> str:
    """`text` without its middle, if it is long."""
    whole = text(value)
    return whole if len(whole) <= longest else f"{whole[: longest // 2]}…{whole[-longest // 2 :]}"


def changes(before: Mapping[str, Any], after: Mapping[str, Any], with_old: bool = False) -> list[str]:
    """`term=2`, `match[n1]=3` or `log+=[…]` for each attribute that differs."""
    return [change for name, new in after.items() for change in _changes(name, before.get(name, ...), new, with_old)]


def _changes(name: str, old: Any, new: Any, with_old: bool) -> Iterator[str]:
    """How one attribute has changed. `old` is `...` for a new one. Of a long value, only what differs is written."""
    if old == new and not (with_old and text(old) != text(new)):
        return
    are_lists = isinstance(old, list) and type(new) is type(old)
    are_dicts = isinstance(old, dict) and isinstance(new, dict)
    is_long = max(len(text(old)), len(text(new))) > LONGEST
    if are_lists and old and len(new) > len(old) and new[: len(old)] == old:
        yield f"{name}+={short(new[len(old) :], LONGEST_CHANGE)}"
    elif are_dicts and old and (old.keys() <= new.keys() or (is_long and old.keys() & new.keys())):
        yield from (f"{name}[{key}] is gone" for key in old if key not in new)
        differing = {key: item for key, item in new.items() if with_old or old.get(key, ...) != item}
        for key, item in (differing if with_old else _grouped(differing)).items():
            yield from _changes(f"{name}[{key}]", old.get(key, ...), item, with_old)
    elif are_lists and is_long and len(old) == len(new):
        for index, (old_item, new_item) in enumerate(zip(old, new, strict=True)):
            yield from _changes(f"{name}[{index}]", old_item, new_item, with_old=True)
    elif are_lists and is_long and (same := _in_common(old, new)):
        yield f"{name}[{same}:]={short(new[same:], LONGEST_CHANGE)} (was {short(old[same:], LONGEST_CHANGE)})"
    elif is_long and isinstance(old, str) and isinstance(new, str):
        yield f"{name}={_differing(new, old)} (was {_differing(old, new)})"
    else:
        shrinks = are_lists and 0 < len(new) < len(old)
        was = f" (was {short(old, LONGEST_CHANGE)})" if (with_old or shrinks) and old is not ... else ""
        yield f"{name}={short(new, LONGEST_CHANGE)}{was}"


def _in_common(one: Sequence[Any], other: Sequence[Any]) -> int:
    """The length of their common beginning."""
    pairs = enumerate(zip(one, other, strict=False))
    return next((index for index, (mine, theirs) in pairs if mine != theirs), min(len(one), len(other)))


def _differing(whole: str, other: str) -> str:
    """The text without most of the beginning and the end that it shares with the other."""
    same = _in_common(whole, other)
    start = max(0, same - CONTEXT)
    tail = max(0, _in_common(whole[same:][::-1], other[same:][::-1]) - CONTEXT)
    excerpt = short(whole[start : len(whole) - tail], LONGEST_CHANGE)
    if start:
        excerpt = f"…{excerpt}"
    if tail:
        excerpt += "…"
    return excerpt
