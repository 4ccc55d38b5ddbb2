"""Keeps a field that a record has gained since its first release out of histories, as long as it has its default.

Otherwise each new setting or field of a message would change every stored run that has the record: its digest, and the
time that the message takes on a link with a limit.
`first_fields.json` lists the fields with which each kind of record was first released. A kind that it does not list,
such as a plug-in's, goes into a digest whole.

The figure `bytes` counted whole messages up to release 1.1.0, so it leaves out only newer fields.
`counted_fields.json` lists the kinds of records that had gained fields by then, and never changes.
"""

from __future__ import annotations

import re
from collections.abc import Callable
from functools import cache
from itertools import groupby
from pathlib import Path
from typing import Any

import msgspec
from msgspec.msgpack import decode, encode
from msgspec.structs import FieldInfo, fields

from algorithms.machine import RECORD_KINDS, Record

TABLE = Path(__file__).with_name("first_fields.json")
COUNTED_TABLE = Path(__file__).with_name("counted_fields.json")
PACKAGES = ("algorithms.", "nodes.", "playground.")

ALWAYS_LEFT_OUT = {("KeeperSettings", "system_znodes"), ("KeeperSettings", "acl_checked_first")}
"""The digests of release 0.2.0 lack these fields whatever their values."""

FieldTable = dict[str, list[list[str]]]
"""By tag: the keys of each kind of record that has this tag."""


class LaterFields:
    """The later fields of the kinds of records that it was shown. It works on their encoding as MessagePack."""

    def __init__(self, table: Callable[[], FieldTable] | None = None) -> None:
        self._table = table
        """Gives the fields that do not count as later ones; by default, each record's first."""
        self._kinds: dict[tuple[Any, ...], tuple[type[Record], tuple[str, ...]]] = {}
        """By a record's tag and all its keys: its kind, and the keys that it was first released with."""
        self._patterns: dict[int, re.Pattern[bytes]] = {}
        """By the number of `_kinds`: the pattern that finds those records. It is made at the first search."""
        self.kinds_seen = 0

    def learn(self, kind: type[Record]) -> None:
        """Compare a kind of record with the table."""
        tag = kind.__struct_config__.tag
        keys = kind.__struct_encode_fields__
        # Records of several systems may have the same name.
        table = self._table() if self._table else _first_fields()
        known = table.get(str(tag), ())
        if not known or list(keys) in known:
            return
        released = [names for names in known if set(names) <= set(keys)]
        first = max(released, key=len, default=keys)
        if len(first) == len(keys) or kind.__struct_config__.omit_defaults or not kind.__module__.startswith(PACKAGES):
            return
        self._kinds[tag, "type", *keys] = kind, tuple(first)

    def _make_pattern(self) -> re.Pattern[bytes]:
        # With the first key, since a frequent message may have the same tag, and would be decoded for nothing.
        tags = sorted({encode(name) + encode(key) for name, _, key, *_ in list(self._kinds)})
        # `re` tries alternatives one by one. Grouped by the byte with their length, they take less than half the time.
        groups = (
            re.escape(length) + b"(?:%b)" % b"|".join(re.escape(encoded_tag[1:]) for encoded_tag in alike)
            for length, alike in groupby(tags, key=lambda encoded_tag: encoded_tag[:1])
        )
        return re.compile(re.escape(encode("type")) + b"(?:%b)" % b"|".join(groups))

    def learn_new_kinds(self) -> None:
        """Learn the records that were defined since the last call. Systems are imported only when they are needed."""
        while self.kinds_seen < len(RECORD_KINDS):
            place = self.kinds_seen
            if not hasattr(RECORD_KINDS[place], "__struct_fields__"):
                break  # Another thread is defining it at this moment.
            self.learn(RECORD_KINDS[place])
            self.kinds_seen = place + 1

    def occur_in(self, encoded: bytes | bytearray) -> bool:
        """Whether some record in here may have a later field. Most runs have none, and this is all that they pay."""
        count = len(self._kinds)
        if not count:
            return False
        if count not in self._patterns:
            self._patterns[count] = self._make_pattern()
        return self._patterns[count].search(encoded) is not None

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
        for item in value.values() if type(value) is dict else value:
            if type(item) in (dict, list):
                self._strip(item)


@cache
def _later_defaults(kind: type[Record], first: tuple[str, ...]) -> dict[str, bytes | None]:
    """The encoded default of each later field, or None for any value. `fields` is slow, and most kinds never occur."""
    tag = kind.__struct_config__.tag
    return {
        field.encode_name: None if (tag, field.name) in ALWAYS_LEFT_OUT else encode(_default(field))
        for field in fields(kind)
        if field.encode_name not in first and not field.required
    }


def _default(field: FieldInfo) -> Any:
    return field.default_factory() if field.default is msgspec.NODEFAULT else field.default


@cache
def _first_fields() -> FieldTable:
    return _read_table(TABLE)


@cache
def _counted_fields() -> FieldTable:
    table = dict(_first_fields())
    for tag, kinds in _read_table(COUNTED_TABLE).items():
        table[tag] = [*table.get(tag, ()), *kinds]
    return table


def _read_table(path: Path) -> FieldTable:
    table: FieldTable = {}
    for tag, kinds in msgspec.json.decode(path.read_bytes(), type=dict[str, list[str]]).items():
        table[tag] = [keys.split() for keys in kinds]
    return table


_KNOWN = LaterFields()
_UNCOUNTED = LaterFields(_counted_fields)


def later_fields() -> LaterFields:
    """The later fields of all records that are defined by now."""
    if _KNOWN.kinds_seen < len(RECORD_KINDS):
        _KNOWN.learn_new_kinds()
    return _KNOWN


def counted_size(message: Record) -> int:
    """The size of a message for the figure `bytes`, to which no new field adds while it has its default."""
    _UNCOUNTED.learn_new_kinds()
    return len(_UNCOUNTED.left_out(encode(message))) + int(getattr(message, "payload", 0))
