"""Keeps a field that a record has gained since its first release out of histories, as long as it has its default.

Otherwise each new setting or field of a message would change every stored run that has the record: its digest, and the
time that the message takes on a link with a limit.
`first_fields.json` lists the fields with which each kind of record was first released. A kind that it does not list,
such as a plug-in's, goes into a digest whole.
"""

from __future__ import annotations

import re
from functools import cache
from itertools import groupby
from pathlib import Path
from typing import Any

import msgspec
from msgspec.msgpack import decode, encode
from msgspec.structs import FieldInfo, fields

from algorithms.machine import RECORD_KINDS, Record

TABLE = Path(__file__).with_name("first_fields.json")
PACKAGES = ("algorithms.", "nodes.", "playground.")

ALWAYS_LEFT_OUT = {("KeeperSettings", "system_znodes"), ("KeeperSettings", "acl_checked_first")}
"""The digests of release 0.2.0 lack these fields whatever their values."""


class LaterFields:
    """The later fields of the kinds of records that it was shown. It works on their encoding as MessagePack."""

    def __init__(self) -> None:
        self._kinds: dict[tuple[Any, ...], tuple[type[Record], tuple[str, ...]]] = {}
        """By a record's tag and all its keys: its kind, and the keys that it was first released with."""
        self._tags = b""
        """The pattern that finds those records. `re` compiles it at the first search, and so not for each kind."""
        self.kinds_seen = 0

    def learn(self, kind: type[Record]) -> None:
        """Compare a kind of record with the table."""
        tag, keys = kind.__struct_config__.tag, kind.__struct_encode_fields__
        # Records of several systems may have the same name.
        released = [each for each in _first_fields().get(str(tag), ()) if set(each) <= set(keys)]
        first = max(released, key=len, default=keys)
        if len(first) == len(keys) or kind.__struct_config__.omit_defaults or not kind.__module__.startswith(PACKAGES):
            return
        self._kinds[tag, "type", *keys] = kind, tuple(first)
        # With the first key, since a frequent message may have the same tag, and would be decoded for nothing.
        tags = sorted({encode(name) + encode(key) for name, _, key, *_ in self._kinds})
        # `re` tries alternatives one by one. Grouped by the byte with their length, they take less than half the time.
        groups = (
            re.escape(length) + b"(?:%b)" % b"|".join(re.escape(each[1:]) for each in alike)
            for length, alike in groupby(tags, key=lambda each: each[:1])
        )
        self._tags = re.escape(encode("type")) + b"(?:%b)" % b"|".join(groups)

    def occur_in(self, encoded: bytes | bytearray) -> bool:
        """Whether some record in here may have a later field. Most runs have none, and this is all that they pay."""
        return bool(self._tags and re.search(self._tags, encoded))

    def left_out(self, encoded: bytes) -> bytes:
        """One value, as it was encoded before its records had the later fields that are at their defaults."""
        if not self.occur_in(encoded):
            return encoded
        value = decode(encoded)
        self._strip(value)
        return encode(value)

    def _strip(self, value: Any) -> None:
        if type(value) is dict:
            tag = value.get("type")
            known = self._kinds.get((tag, *value)) if type(tag) is str else None
            for key, default in _later_defaults(*known).items() if known else ():
                if default is None or encode(value[key]) == default:
                    del value[key]
        for each in value.values() if type(value) is dict else value:
            if type(each) in (dict, list):
                self._strip(each)


@cache
def _later_defaults(kind: type[Record], first: tuple[str, ...]) -> dict[str, bytes | None]:
    """The encoded default of each later field, or None for any value. `fields` is slow, and most kinds never occur."""
    tag = kind.__struct_config__.tag
    return {
        each.encode_name: None if (tag, each.name) in ALWAYS_LEFT_OUT else encode(_default(each))
        for each in fields(kind)
        if each.encode_name not in first and not each.required
    }


def _default(field: FieldInfo) -> Any:
    return field.default_factory() if field.default is msgspec.NODEFAULT else field.default


_KNOWN = LaterFields()


def later_fields() -> LaterFields:
    """The later fields of all records that are defined by now. Systems are imported only when they are needed."""
    while _KNOWN.kinds_seen < len(RECORD_KINDS):
        place = _KNOWN.kinds_seen
        if not hasattr(RECORD_KINDS[place], "__struct_fields__"):
            break  # Another thread is defining it at this moment.
        _KNOWN.learn(RECORD_KINDS[place])
        _KNOWN.kinds_seen = place + 1
    return _KNOWN


@cache
def _first_fields() -> dict[str, list[list[str]]]:
    found = msgspec.json.decode(TABLE.read_bytes(), type=dict[str, list[str]])
    return {tag: [each.split() for each in kinds] for tag, kinds in found.items()}
