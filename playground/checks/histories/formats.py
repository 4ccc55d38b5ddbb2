"""The formats of history files. The first lines decide which one a file has; its name does not matter.

Every format yields the same events, in Jepsen's terms: a process invokes an operation, or completes it.
"""

import json
import re
from collections.abc import Callable, Iterator
from itertools import chain
from typing import Any

import msgspec

from playground.checks.histories import edn
from playground.checks.histories.columns import column_events
from playground.checks.histories.edn import UNREADABLE
from playground.checks.histories.events import Events, Keywords, Line, Lines, Remarks, event
from playground.checks.histories.porcupine import is_porcupines, porcupine_events
from playground.checks.histories.values import KEYWORD_MARK, BadLine, shown

JSON_LINES = "JSON lines"
JSON = "JSON"
EDN = "EDN"
LOG = "Jepsen's log"

BETWEEN_VALUES = re.compile(r"[\s,]*")
LINE_NUMBER = re.compile(rb"\s*\d+[\s:.|]")
NEVER_CLOSED = 'this is not JSON ("[" is never closed)'
WRAPPERS = ("history", "events", "operations", "ops")
"""The fields under which an object may have the events."""

Values = Iterator[tuple[int, Any]]
"""Decoded values with their lines. Those with only the usual fields are a `Line` already."""


class _UsualLine(Line, forbid_unknown_fields=True, gc=False):
    """Decodes fastest, and fails if there is anything to remark."""


_decode_usual = msgspec.json.Decoder(_UsualLine).decode


def _decode_line(text: bytes) -> Any:
    try:
        return _decode_usual(text)
    except msgspec.ValidationError:
        return msgspec.json.decode(text)


def detect(lines: Lines, remarks: Remarks | None = None) -> tuple[str, Events]:
    """The format of numbered lines, or "" if they are blank, and their events. Reading these raises BadLine."""
    remarks = remarks or Remarks()
    head: list[tuple[int, bytes]] = []
    for number, text in lines:
        if text.strip():
            head.append((number, text))
        if len(head) == 3:
            break
    if not head:
        return "", iter(())
    format = _format([text for _, text in head])
    lines = chain(head, lines)
    if format == LOG and all(LINE_NUMBER.match(text) for _, text in head):
        format = _format([_unnumbered(text) for _, text in head])
        lines = lines if format == LOG else ((number, _unnumbered(text)) for number, text in lines)
    if format == LOG:
        return format, column_events(lines, remarks)
    events = _events(_unwrapped(READERS[format](lines), remarks), remarks)
    return format, _of_clojure(events) if format == EDN else events


def _unnumbered(text: bytes) -> bytes:
    return text[found.end() :] if (found := LINE_NUMBER.match(text)) else text


def _format(head: list[bytes]) -> str:
    start = b"".join(text[:200] for text in head).lstrip()
    if re.match(rb'\{\s*"', start):
        is_whole = head[0].rstrip().endswith(b"}") and not re.match(rb'\{\s*"\w+"\s*:\s*\[\s*\{', start)
        return JSON_LINES if is_whole else JSON
    if re.match(rb'\[\s*(\{\s*"|\])', start):
        return JSON
    return EDN if re.match(rb"[;({]|#\S|\[[\s,]*([;#{\[:]|\d+\s+:)", start) else LOG


def _unwrapped(values: Values, remarks: Remarks) -> Values:
    """An object that has the history in one of its fields yields that."""
    for number, found in values:
        is_wrapper = isinstance(found, dict) and "type" not in found
        lists = (
            [name for name in found if name.lower() in WRAPPERS and isinstance(found[name], list)] if is_wrapper else []
        )
        if len(lists) == 1:
            remarks.notes[f"The events are those under {shown(lists[0])}, counted as one a line."] = None
            remarks.unused |= dict.fromkeys(name for name in found if name != lists[0])
            yield from enumerate(found[lists[0]], number)
        else:
            yield number, found


def _events(values: Values, remarks: Remarks) -> Events:
    for place, (number, found) in enumerate(values):
        if found.__class__ is _UsualLine:
            yield number, found
        elif place == 0 and is_porcupines(found):
            yield from porcupine_events(chain([(number, found)], values), remarks)
        else:
            yield number, event(number, found, remarks)


def _of_clojure(events: Events) -> Events:
    keywords = Keywords()
    for number, line in events:
        keywords.plain(number, line)
        if line.value is msgspec.UNSET and line.f not in ("write", "put"):  # In Clojure, what a map lacks is nil.
            line.value = None
        yield number, line


def _decoded(number: int, text: bytes | str) -> Any:
    try:
        return msgspec.json.decode(text)
    except UNREADABLE as error:
        raise BadLine(number, f"this is not JSON ({str(error).rstrip('.')})") from None


def _json_lines(lines: Lines) -> Values:
    for number, text in lines:
        try:
            yield number, _decode_line(text)
        except UNREADABLE:
            if text.strip():
                yield number, _decoded(number, text)


def _json(lines: Lines) -> Values:
    """An array is read line by line for as long as each line has one event and a comma, which saves the memory."""
    opening = b""
    for number, text in lines:
        rest = text.strip()
        if not opening and rest.startswith(b"["):
            opening = b"["
            rest = rest[1:]
        try:
            if rest:
                yield number, _decode_line(rest.removesuffix(b","))
        except UNREADABLE:
            yield from _whole_json(chain([(number, opening + rest + b"\n")], lines))
            return
    if opening:
        raise BadLine(number, NEVER_CLOSED)


def _whole_json(lines: Lines) -> Values:
    """An array of events, or events of several lines each. Only the standard library says where a value ends."""
    whole = bytearray()
    count = 0
    for number, line in lines:
        whole += b"\n" * (number - count - 1) + line
        count = number
    text = whole.decode(errors="replace").rstrip()
    del whole
    at = text.index("[") + 1 if re.match(r"\s*\[", text) else 0
    if at and not text.endswith("]"):
        raise BadLine(count, NEVER_CLOSED)
    last = len(text) - bool(at)
    number = 1
    counted = 0
    decoder = json.JSONDecoder()
    while (gap := BETWEEN_VALUES.match(text, at)) and gap.end() < last:
        number = number + text.count("\n", counted, gap.end())
        counted = gap.end()
        try:
            at = decoder.raw_decode(text, counted)[1]
        except (ValueError, RecursionError) as error:
            raise BadLine(
                getattr(error, "lineno", number), f"this is not JSON ({getattr(error, 'msg', error)})"
            ) from None
        yield number, _decoded(number, text[counted:at])


def _edn(lines: Lines) -> Values:
    try:
        for number, found in edn.elements(lines, _decode_line, KEYWORD_MARK):
            is_tuple = found.__class__ is list and len(found) >= 4  # Knossos' oldest histories.
            yield number, dict(zip(("process", "type", "f", "value"), found, strict=False)) if is_tuple else found
    except edn.NotEdn as error:
        raise BadLine(error.line, f"this is not EDN ({error})") from None


READERS: dict[str, Callable[[Lines], Values]] = {JSON_LINES: _json_lines, JSON: _json, EDN: _edn}
