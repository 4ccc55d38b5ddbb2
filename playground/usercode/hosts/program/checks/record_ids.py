"""Finds whole record ids in data of any format, so that `record-12` does not count as `record-1`.

Text delimits its ids. A binary format need not: the byte after an id may be any value, including a digit. An id in
binary data is therefore ruled out only where it is part of another record's id.
"""

import re
from collections.abc import Collection, Iterable, Iterator

_CONTROL_BYTE = re.compile(rb"[\x00-\x08\x0e-\x1a]")
_LONGEST_LENGTH_FIELD = 8


class Searchable:
    """A collection of values, such as the cells of a database, of which some may be text and others binary."""

    def __init__(self, values: Iterable[bytes]) -> None:
        texts: list[bytes] = []
        binaries: list[bytes] = []
        for value in values:
            (binaries if _is_binary(value) else texts).append(value)
        self._text = b"\n".join(texts)
        self._binary = b"\0".join(binaries)

    def mentions(self, record: str, known: Collection[str] = ()) -> bool:
        return has_id(self._text, record, known) or has_id(self._binary, record, known)


def has_id(data: bytes, record: str, known: Collection[str] = ()) -> bool:
    """Return whether the data contains this id, other than as a part of a longer one. `known` has the other ids."""
    name = _encoded(record)
    if name not in data:
        return False
    is_binary = _is_binary(data)
    longer_ids = [_encoded(other) for other in known if record in other and other != record]
    for start in _positions(data, name):
        if not is_binary and _adjoins_digit(data, start, start + len(name)):
            continue
        enclosing = _enclosing_id(data, start, name, longer_ids)
        if enclosing is None:
            return True
        if is_binary and (_follows_its_length(data, start, len(name)) or _has_extra_copy(data, enclosing, known)):
            return True
    return False


def _encoded(record: str) -> bytes:
    return record.encode(errors="replace")


def _is_binary(data: bytes) -> bool:
    return _CONTROL_BYTE.search(data) is not None or (not data.isascii() and "\ufffd" in data.decode(errors="replace"))


def _positions(data: bytes, name: bytes) -> Iterator[int]:
    start = data.find(name)
    while start >= 0:
        yield start
        start = data.find(name, start + 1)


def _adjoins_digit(data: bytes, start: int, end: int) -> bool:
    return data[max(0, start - 1) : start].isdigit() or data[end : end + 1].isdigit()


def _enclosing_id(data: bytes, start: int, name: bytes, longer_ids: list[bytes]) -> bytes | None:
    """Return the longer id that the data has around `name` at `start`, or None if it has none."""
    for longer in longer_ids:
        for offset in _positions(longer, name):
            first = start - offset
            if first >= 0 and data.startswith(longer, first) and not _adjoins_digit(data, first, first + len(longer)):
                return longer
    return None


def _follows_its_length(data: bytes, start: int, length: int) -> bool:
    """Return whether a length field precedes `start`: a plain integer, or one of Avro, CBOR or MessagePack."""
    field = data[max(0, start - _LONGEST_LENGTH_FIELD) : start].rstrip(b"\0")
    return bool(field) and field[-1] in (length, 2 * length, 0x60 + length, 0xA0 + length)


def _has_extra_copy(data: bytes, name: bytes, known: Collection[str]) -> bool:
    """Return whether the id is more frequent than another. One copy may then be a shorter id and an unrelated byte."""
    copies = _count_copies(data, name)
    return copies > 1 and any(0 < _count_copies(data, _encoded(other)) < copies for other in known)


def _count_copies(data: bytes, name: bytes) -> int:
    return sum(not _adjoins_digit(data, start, start + len(name)) for start in _positions(data, name))
