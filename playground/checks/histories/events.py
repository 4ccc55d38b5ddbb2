"""The events that every format of history is turned into, and how a decoded map becomes one.

No field is passed over in silence: it is read, or named in a note, or refused as a likely misspelling.
"""

import re
from collections.abc import Iterator
from difflib import get_close_matches
from functools import lru_cache
from typing import Any

import msgspec

from playground.checks.histories.stores import StoreFacts
from playground.checks.histories.values import KEYWORD_MARK, NEMESIS, BadLine, shown
from playground.io import brief, closest

EXAMPLE = '{"process": 0, "type": "invoke", "f": "get", "key": "x", "value": null}'
KINDS = {
    "process": "a number or a string",
    "type": "a string",
    "f": "a string",
    "time": "a number of nanoseconds",
    "refused": "true or false",
    "service": "a string",
}
OTHER_NAMES = {
    "value": ("v", "val", "arg", "args", "argument", "input", "data", "result", "res", "ret", "output", "out"),
    "key": ("k", "register", "object"),
    "process": ("p", "proc", "pid", "client", "client_id", "client-id", "clientid", "thread", "worker"),
    "f": ("op", "fn", "func", "function", "operation"),
}
"""What people also call the fields that decide a verdict."""
MOST_NAMED = 8
WITH_TEXT = frozenset((str, list, dict))
QUOTE = ord('"')

_encode = msgspec.json.Encoder().encode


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
    index: Any = None
    error: Any = None
    exception: Any = None
    late: Any = None
    """Whether the workload of `playground run` had ended. Like `error` and `exception`, it decides nothing."""
    generator: Any = None
    """The marker on the first line of a history that the playground wrote."""


FIELDS = frozenset(Line.__struct_encode_fields__)
Lines = Iterator[tuple[int, bytes]]
Events = Iterator[tuple[int, Line]]


class Remarks:
    """What is learnt about a file besides its events. It is complete when the last event has been read."""

    def __init__(self) -> None:
        self.notes: dict[str, None] = {}
        self.unused: dict[str, None] = {}
        """The names of fields that no model looks at."""
        self.stated = StoreFacts()
        self.format = ""
        """The format, if the events show a more specific one than the syntax."""

    def sentences(self) -> list[str]:
        """The notes for the verdict."""
        names = [*map(shown, self.unused)][: MOST_NAMED + 1]
        listed = ", ".join(names[:MOST_NAMED]) + (" and others" if names[MOST_NAMED:] else "")
        return [*self.notes, *([f"These fields are ignored: {listed}."] if names else [])]


def event(number: int, found: Any, remarks: Remarks | None = None) -> Line:
    """The event that a decoded value stands for. Raises BadLine."""
    if not isinstance(found, dict):
        raise BadLine(number, f"this is not an event like {EXAMPLE}")
    if found.get("process") in (NEMESIS, KEYWORD_MARK + NEMESIS):
        return Line("info", NEMESIS)
    if not found.keys() <= FIELDS:
        found = _known_fields(number, found, remarks or Remarks())
    try:
        return msgspec.convert(found, Line)
    except msgspec.ValidationError as error:
        raise BadLine(number, _wrong_field(found, str(error))) from None


def _known_fields(number: int, found: dict[str, Any], remarks: Remarks) -> dict[str, Any]:
    others = [name for name in found if name not in FIELDS]
    for name in others:
        own = "time" if name.lower() in ("timestamp", "ts") and isinstance(found[name], int | float) else name.lower()
        if own in FIELDS and own not in found:
            remarks.notes[f'The field {shown(name)} is read as "{own}".'] = None
            found[own] = found.pop(name)
    for name in filter(found.__contains__, others):
        meant = _meant(name)
        if meant and _lacks(found, meant, found[name]):
            raise BadLine(number, f'this event has {shown(name)} and no "{meant}"; rename the field if it is that')
        remarks.unused[name] = None
    return found


@lru_cache(maxsize=1_000)
def _meant(name: str) -> str | None:
    """The field that this name may stand for. Jepsen's own operations can have `keys`."""
    word = name.lower().strip(" :_")
    for field, others in OTHER_NAMES.items():
        if (
            word in others
            or sorted(word) == sorted(field)
            or (word != "keys" and get_close_matches(word, [field], 1, 0.8))
        ):
            return field
    return None


def _lacks(found: dict[str, Any], field: str, other: Any) -> bool:
    """Whether the event needs this field, and has nothing in it."""
    if field != "value":
        return field not in found and (field != "key" or isinstance(other, str | int | float))
    type, f = (str(found.get(name)).lstrip(KEYWORD_MARK) for name in ("type", "f"))
    is_read = f in ("get", "read", "dequeue", "drain", "generate")
    matters = (type == "ok" and (is_read or f in ("txn", "poll"))) or (type == "invoke" and not is_read)
    return matters and other is not None and found.get(field) is None


def _wrong_field(found: dict[str, Any], error: str) -> str:
    if "type" not in found:
        close = closest("type", [field for field in found if field not in FIELDS])
        return f'"type" is missing; this line has "{close}"' if close else '"type" is missing'
    for field, kind in KINDS.items():
        if f"$.{field}`" in error:
            return f'"{field}" must be {kind}, not {shown(found[field])}'
    return error.rstrip(".")


class Keywords:
    """Turns EDN's marked keywords into strings, and refuses a history in which that would make two values equal."""

    WORD = re.compile(rf'[\[,:]"({KEYWORD_MARK})?([^"\\ ]++)"(?!:)'.encode())
    STEPS = frozenset((b"r", b"w", b"read", b"write", b"append", b"send", b"poll"))
    """Keywords that name the steps of a transaction, and are not compared with values."""

    def __init__(self) -> None:
        self._first: tuple[dict[bytes, int], dict[bytes, int]] = {}, {}
        """For keys and for values: the line in which each word first occurs, negated if it is a string there."""

    def plain(self, number: int, line: Line) -> Line:
        """The same event without marks. Raises BadLine."""
        line.type = line.type.lstrip(KEYWORD_MARK)
        line.f = line.f and line.f.lstrip(KEYWORD_MARK)
        if line.process.__class__ is str:
            line.process = line.process.lstrip(KEYWORD_MARK)
        if line.service:
            line.service = line.service.lstrip(KEYWORD_MARK)
        if line.key.__class__ in WITH_TEXT and QUOTE in (text := _encode((line.key,))):
            line.key = self._unmarked(number, line, text, self._first[0])
        if line.value.__class__ in WITH_TEXT and QUOTE in (text := _encode((line.value,))):
            line.value = self._unmarked(number, line, text, self._first[1])
        return line

    def _unmarked(self, number: int, line: Line, text: bytes, first: dict[bytes, int]) -> Any:
        """The value that `text` has in a list."""
        is_compared = line.type in ("invoke", "ok") and line.process != NEMESIS
        for mark, word in self.WORD.findall(text) if is_compared else ():
            if word not in self.STEPS or text.startswith(b'["'):
                earlier = first.setdefault(word, number if mark else -number)
                if (earlier > 0) != bool(mark):
                    name = brief(word.decode())
                    (string, keyword) = sorted((earlier, number if mark else -number))
                    both = f'the keyword :{name} (line {keyword}) and the string "{name}" (line {-string})'
                    raise BadLine(number, f"{both} differ in EDN and would be taken as equal; write both the same way")
        return msgspec.json.decode(text.replace(KEYWORD_MARK.encode(), b""))[0]
