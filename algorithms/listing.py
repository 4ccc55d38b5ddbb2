"""Lists the keys of one server's store, page by page. The server answers from its own copy, which may be stale.

Keys are ordered by a hash, so a number says where a listing continues, on any server and whatever was written since.
"""

from __future__ import annotations

from collections.abc import Iterable
from zlib import crc32

from algorithms.machine import Record


class ListKeys(Record, frozen=True):
    """Asks for the first `count` keys whose `rank` is above `after`."""

    number: int
    after: int
    count: int


class KeysListed(Record, frozen=True):
    """The answer to the request with this `number`. Deleted keys may be among them."""

    number: int
    keys: tuple[str, ...]


def rank(key: str) -> int:
    """The key's place in listings, from 1 on."""
    return crc32(key.encode()) + 1


def page_of_keys(request: ListKeys, keys: Iterable[str]) -> KeysListed:
    """A page of `keys`. Those of equal rank are on the same one, even if that makes it longer."""
    rest = sorted((place, key) for key in keys if (place := rank(key)) > request.after)
    last = rest[: request.count][-1][0] if rest else 0
    return KeysListed(request.number, tuple(key for place, key in rest if place <= last))
