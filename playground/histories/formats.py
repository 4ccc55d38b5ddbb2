"""The formats of history files. The first lines decide which one a file has; its name does not matter.

Every format yields the same events, in Jepsen's terms: a process invokes an operation, or completes it.
"""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Iterator
from functools import lru_cache
from itertools import chain
from typing import Any

import msgspec

from playground.errors import BadInput, nearest
from playground.histories import edn
from playground.histories.edn import UNREADABLE
from playground.outside.escaping import brief

NEMESIS = "nemesis"
"""Jepsen's process for actions on the cluster that are not client requests."""

JSON_LINES, JSON, EDN, LOG, ETCD_LOG = "JSON lines", "JSON", "EDN", "Jepsen's log", "Porcupine's log of etcd"

LOGGED = re.compile(r"(?:^|jepsen\.\w+:?(?:\s+-)?\s)\s*(\d{1,18}|:nemesis)\s+:(invoke|ok|fail|info)\s+:?(\S+)\s*(.*)")
BETWEEN_VALUES = re.compile(r"[\s,]*")
EXAMPLE = '{"process": 0, "type": "invoke", "f": "get", "key": "x", "value": null}'
NEVER_CLOSED = 'this is not JSON ("[" is never closed)'
KINDS = {
    "process": "a number or a string",
    "type": "a string",
    "f": "a string",
    "time": "a number of nanoseconds",
    "refused": "true or false",
    "service": "a string",
}


class BadLine(BadInput):
    """Raised for a line of a history that cannot be used. Whoever knows the file's name puts it in front."""

    def __init__(self, number: int, what: str) -> None:
        super().__init__(f"line {number}: {what}{'' if what.endswith('?') else '.'}")


class Line(msgspec.Struct, gc=False):
    """One event of a history. `refused` extends Jepsen's format: the cas failed because it found another value."""

    type: str
    process: int | float | str | None = None
    f: str | None = None
    key: Any = None
    value: Any = msgspec.UNSET
    time: int | float | None = None
    refused: bool = False
    service: str = ""
    final: Any = None
    """Whether this is one of the reads at the end of a test, when all faults have healed."""
    is_final: Any = msgspec.field(name="final?", default=None)
    rebalances: Any = msgspec.field(name="rebalance-log", default=None)
    rewinds: Any = msgspec.field(name="seek-to-beginning?", default=None)
    node: Any = None
    """The server that answered."""
    offsets: Any = None
    """Where a poll asked to begin, by key."""


_decode_line = msgspec.json.Decoder(Line).decode

Lines = Iterator[tuple[int, bytes]]
Events = Iterator[tuple[int, Line]]


def detect(lines: Lines) -> tuple[str, Events]:
    """The format of numbered lines, or "" if they are blank, and their events. Reading these raises BadLine."""
    head: list[tuple[int, bytes]] = []
    for number, text in lines:
        if text.strip():
            head.append((number, text))
        if len(head) == 3:
            break
    if not head:
        return "", iter(())
    format = _format([text for _, text in head])
    return format, READERS[format](chain(head, lines))


def _format(head: list[bytes]) -> str:
    start = b"".join(text[:200] for text in head).lstrip()
    if re.match(rb'\{\s*"', start):
        return JSON_LINES if head[0].rstrip().endswith(b"}") else JSON
    if re.match(rb'\[\s*(\{\s*"|\])', start):
        return JSON
    if re.match(rb"[;#({]|\[[\s,]*([;#{\[:]|\d+\s+:)", start):
        return EDN
    return ETCD_LOG if re.match(rb"INFO\s+jepsen\.", start) else LOG


def event(number: int, found: Any) -> Line:
    """The event that a decoded value stands for. Raises BadLine."""
    try:
        return msgspec.convert(found, Line)
    except msgspec.ValidationError as error:
        if not isinstance(found, dict):
            raise BadLine(number, f"this is not an event like {EXAMPLE}") from None
        if found.get("process") == NEMESIS:
            return Line("info", NEMESIS)
        raise BadLine(number, _wrong_field(found, str(error))) from None


def _wrong_field(found: dict[str, Any], error: str) -> str:
    if "type" not in found:
        close = nearest("type", [each for each in found if each not in Line.__struct_fields__])
        return f'"type" is missing{close.replace("did you mean", "this line has").rstrip("?")}'
    for field, kind in KINDS.items():
        if f"$.{field}`" in error:
            return f'"{field}" must be {kind}, not {shown(found[field])}'
    return error.rstrip(".")


def shown(value: Any) -> str:
    """A decoded value for an error message."""
    return brief(msgspec.json.encode(value).decode())


def _decoded(number: int, text: bytes | str) -> Any:
    try:
        return msgspec.json.decode(text)
    except UNREADABLE as error:
        raise BadLine(number, f"this is not JSON ({str(error).rstrip('.')})") from None


def _json_lines(lines: Lines) -> Events:
    for number, text in lines:
        try:
            yield number, _decode_line(text)
        except UNREADABLE:
            if text.strip():
                yield number, event(number, _decoded(number, text))


def _json(lines: Lines) -> Events:
    """An array is read line by line for as long as each line has one event and a comma, which saves the memory."""
    opening = b""
    for number, text in lines:
        rest = text.strip()
        if not opening and rest.startswith(b"["):
            opening, rest = b"[", rest[1:]
        try:
            if rest:
                yield number, _decode_line(rest.removesuffix(b","))
        except UNREADABLE:
            yield from _whole_json(chain([(number, opening + rest + b"\n")], lines))
            return
    if opening:
        raise BadLine(number, NEVER_CLOSED)


def _whole_json(lines: Lines) -> Events:
    """An array of events, or events of several lines each. Only the standard library says where a value ends."""
    whole, count = bytearray(), 0
    for number, line in lines:
        whole += b"\n" * (number - count - 1) + line
        count = number
    text = whole.decode(errors="replace").rstrip()
    del whole
    at = text.index("[") + 1 if re.match(r"\s*\[", text) else 0
    if at and not text.endswith("]"):
        raise BadLine(count, NEVER_CLOSED)
    last, number, counted, decoder = len(text) - bool(at), 1, 0, json.JSONDecoder()
    while (gap := BETWEEN_VALUES.match(text, at)) and gap.end() < last:
        number, counted = number + text.count("\n", counted, gap.end()), gap.end()
        try:
            at = decoder.raw_decode(text, counted)[1]
        except (ValueError, RecursionError) as error:
            raise BadLine(
                getattr(error, "lineno", number), f"this is not JSON ({getattr(error, 'msg', error)})"
            ) from None
        yield number, event(number, _decoded(number, text[counted:at]))


def _edn(lines: Lines) -> Events:
    try:
        for number, line in edn.elements(lines, _decode_line):
            if line.__class__ is not Line:
                is_tuple = isinstance(line, list) and len(line) >= 4  # Knossos' oldest histories.
                line = event(
                    number, dict(zip(("process", "type", "f", "value"), line, strict=False)) if is_tuple else line
                )
            if line.value is msgspec.UNSET:  # In Clojure, what a map lacks is nil.
                line.value = None
            yield number, line
    except edn.NotEdn as error:
        raise BadLine(error.line, f"this is not EDN ({error})") from None


def _log(lines: Lines, refusals: bool = False) -> Events:
    """Columns of process, type, f, value and error, among other lines. With `refusals`, a cas that failed without an
    error found another value."""
    has_events = False
    for number, text in lines:
        if found := LOGGED.search(text.decode(errors="replace")):
            has_events = True
            process, type, f, rest = found.groups()
            if not process.isdecimal():
                yield number, Line(type, NEMESIS)
                continue
            value, _, error = rest.strip().partition("\t")
            values = _logged_values(number, value, needed=type in ("invoke", "ok"))
            refused = refusals and not error and len(values) == 1 and isinstance(values[0], list)
            yield number, Line(type, int(process), f, value=values[0] if values else None, refused=refused)
    if not has_events:
        raise BadLine(1, f"this is not JSON, EDN or a log of Jepsen; a history has events like {EXAMPLE}")


_recent_values = lru_cache(maxsize=100)(edn.values)


def _logged_values(number: int, text: str, needed: bool) -> list[Any]:
    try:
        return _recent_values(text)
    except edn.NotEdn as error:
        if needed:
            raise BadLine(number, f"its value is not EDN ({error})") from None
        return []


READERS: dict[str, Callable[[Lines], Events]] = {
    JSON_LINES: _json_lines,
    JSON: _json,
    EDN: _edn,
    LOG: _log,
    ETCD_LOG: lambda lines: _log(lines, refusals=True),
}
