"""A user's attributes and messages in few characters, and how they have changed."""

from __future__ import annotations

import re
from collections import deque
from collections.abc import Iterator, Mapping
from enum import Enum
from typing import Any

import msgspec

from algorithms.maelstrom.node import Node
from algorithms.maelstrom.protocol import Rpc

DEEPEST, MOST_ITEMS = 7, 200
LONGEST = 76
"""Characters of one value."""
ADDRESSING = ("type", "src", "msg_id", "in_reply_to")
"""The fields of a message that say nothing about an algorithm."""


class Words(str):
    """A value that is written as it is."""

    __slots__ = ()


class Writer:
    """It knows the requests of the workload, because servers put them into their logs and messages."""

    def __init__(self, requests: Mapping[str, Rpc], shows_keys: bool) -> None:
        self._requests, self._shows_keys = requests, shows_keys

    def attributes(self, subject: object) -> dict[str, Any]:
        """A copy of the object's attributes that later turns cannot change."""
        fields = _fields(subject) or {}
        hidden = Node.__annotations__ if isinstance(subject, Node) else ()
        names = (name for name in fields if name not in hidden and not name.startswith("_Node__"))
        return {name: self.plain(fields[name]) for name in names if not callable(fields[name])}

    def plain(self, value: Any, depth: int = DEEPEST) -> Any:
        """The value as dicts, lists and single values. No address in memory gets into it."""
        if isinstance(value, Enum):
            return Words(value.name)
        if isinstance(value, str | int | float | bytes | None):
            return value
        if not depth or callable(value):
            return Words("…")
        if isinstance(value, set | frozenset):
            return Words(f"{{{', '.join(sorted(text(self.plain(each, depth - 1)) for each in value))}}}")
        if isinstance(value, list | tuple | deque):
            return [self.plain(each, depth - 1) for each in list(value)[:MOST_ITEMS]]
        if isinstance(value, dict) and {*value} == {"type", "fields", "module"}:  # The record of a machine.
            return self.plain(value["fields"], depth)
        if isinstance(value, dict) and (words := self.request(value)):
            return Words(words)
        fields = value if isinstance(value, Mapping) else _fields(value)
        if fields is None:
            return Words(type(value).__name__)
        pairs = list(fields.items())[:MOST_ITEMS]
        return {text(self.plain(key, 2)): self.plain(each, depth - 1) for key, each in pairs}

    def request(self, body: Mapping[str, Any]) -> str:
        """`write 101`; empty if this is no client's request."""
        kind = body.get("type")
        rpc = self._requests.get(kind) if isinstance(kind, str) else None
        if rpc is None or not all(name in body for name in rpc.fields):
            return ""
        values = {name: self.plain(body[name]) for name in rpc.fields}
        if kind == "txn":
            return f"txn {transaction(values['txn'])}"
        key = f"k{text(values.pop('key'))}" if "key" in values else ""
        arguments = "→".join(map(text, values.values()))
        return " ".join(filter(None, (kind, key * self._shows_keys, arguments)))

    def message(self, body: Mapping[str, Any]) -> str:
        """`vote(term=1 last=[0, 0])`."""
        fields = body["fields"] if "module" in body and isinstance(body.get("fields"), dict) else body
        shown = (f"{name}={short(self.plain(each))}" for name, each in fields.items() if name not in ADDRESSING)
        inside = " ".join(shown)
        return f"{body.get('type', '')}({inside})" if inside else str(body.get("type", "a message"))


def _fields(value: object) -> Mapping[str, Any] | None:
    if isinstance(value, msgspec.Struct):
        return msgspec.structs.asdict(value)
    if hasattr(value, "__dict__"):
        return vars(value)
    slots = getattr(type(value), "__slots__", None)
    return None if slots is None else {name: getattr(value, name) for name in slots if hasattr(value, name)}


def transaction(steps: Any) -> str:
    """`[append k1 101, r k2]`."""
    if not isinstance(steps, list) or not all(isinstance(each, list) and len(each) == 3 for each in steps):
        return text(steps)
    return text([Words(f"{f} k{key}{'' if value is None else f' {text(value)}'}") for f, key, value in steps])


def text(value: Any) -> str:
    """A result of `plain` in words."""
    if isinstance(value, list):
        return f"[{', '.join(map(text, value))}]"
    if isinstance(value, dict):
        return f"{{{', '.join(f'{key}: {text(each)}' for key, each in _grouped(value).items())}}}"
    if isinstance(value, float):
        return f"{round(value, 4):.10g}"
    return '""' if value == "" else str(value)


def _grouped(values: dict[str, Any]) -> dict[str, Any]:
    """Servers with the same number share an entry: `{n1 n2: 0}`."""
    if not all(re.fullmatch(r"n\d+", key) and type(each) is int for key, each in values.items()):
        return values
    return {" ".join(key for key in values if values[key] == each): each for each in values.values()}


def short(value: Any) -> str:
    """`text` without its middle, if it is long."""
    whole = text(value)
    return whole if len(whole) <= LONGEST else f"{whole[: LONGEST // 2]}…{whole[-LONGEST // 2 :]}"


def changes(before: Mapping[str, Any], after: Mapping[str, Any], with_old: bool = False) -> list[str]:
    """`term=2`, `match[n1]=3` or `log+=[…]` for each attribute that differs."""
    return [each for name, new in after.items() for each in _changes(name, before.get(name, ...), new, with_old)]


def _changes(name: str, old: Any, new: Any, with_old: bool) -> Iterator[str]:
    if old == new:
        return
    if isinstance(old, list) and isinstance(new, list) and old and new[: len(old)] == old:
        yield f"{name}+={short(new[len(old) :])}"
    elif isinstance(old, dict) and isinstance(new, dict) and old and old.keys() <= new.keys():
        differing = {key: each for key, each in new.items() if old.get(key, ...) != each}
        for key, each in (differing if with_old else _grouped(differing)).items():
            yield from _changes(f"{name}[{key}]", old.get(key, ...), each, with_old)
    else:
        shrinks = isinstance(old, list) and isinstance(new, list) and len(new) < len(old) and bool(new)
        yield f"{name}={short(new)}{f' (was {short(old)})' if (with_old or shrinks) and old is not ... else ''}"
