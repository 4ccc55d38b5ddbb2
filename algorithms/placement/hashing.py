"""Hash functions by name, from a text (as UTF-8) to a number in [0, 2**64).

The results are the same in every process and every version of Python. The built-in `hash()` is not: it is salted.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from functools import lru_cache
from hashlib import blake2b, md5
from struct import Struct
from typing import Final
from zlib import crc32

from algorithms.placement.murmur3 import murmur3_x64_128

MASK: Final = (1 << 64) - 1

FNV_OFFSET: Final = 0xCBF29CE484222325
FNV_PRIME: Final = 0x100000001B3


@dataclass(frozen=True, slots=True)
class Hash:
    """One hash function, in two forms."""

    name: str
    of: Callable[[str], int]
    """The hash of a text."""
    words: Callable[[str], tuple[int, ...]]
    """All 64-bit words of a text's digest. The more there are, the faster a ring is built."""

    def tokens(self, name: str, count: int) -> list[int]:
        """The positions of a node's `count` virtual nodes. A longer list begins with the shorter one.

        They are the words of the digests of `name#0`, `name#1` and so on, as ketama takes four points from each MD5.
        """
        found: list[int] = []
        block = 0
        while len(found) < count:
            found += self.words(f"{name}#{block}")
            block += 1
        return found[:count]


_blank_blake2b = blake2b(digest_size=8)
_two_words = Struct(">2Q").unpack
_eight_words = Struct(">8Q").unpack


def blake2b_64(text: str) -> int:
    """BLAKE2b with a digest of 8 bytes, big-endian (RFC 7693). Copying a state is faster than making one."""
    state = _blank_blake2b.copy()
    state.update(text.encode())
    return int.from_bytes(state.digest(), "big")


def blake2b_words(text: str) -> tuple[int, ...]:
    """The eight words of BLAKE2b with a digest of 64 bytes."""
    return _eight_words(blake2b(text.encode()).digest())


def md5_words(text: str) -> tuple[int, ...]:
    """The two halves of the MD5, big-endian (RFC 1321)."""
    return _two_words(md5(text.encode(), usedforsecurity=False).digest())


def md5_64(text: str) -> int:
    """The first half of the MD5."""
    return md5_words(text)[0]


def murmur3_words(text: str) -> tuple[int, ...]:
    """The two halves of MurmurHash3_x64_128 with seed 0."""
    return murmur3_x64_128(text.encode())


@lru_cache(maxsize=1_024)  # This hash is computed in Python, and each request needs its key's several times.
def murmur3_64(text: str) -> int:
    """The first half of MurmurHash3_x64_128, which Cassandra calls a token."""
    return murmur3_words(text)[0]


def fnv1a_64(text: str) -> int:
    """FNV-1a (draft-eastlake-fnv). The last characters hardly reach its high bits: an example of a bad spread."""
    value = FNV_OFFSET
    for byte in text.encode():
        value = (value ^ byte) * FNV_PRIME & MASK
    return value


def fnv1a_words(text: str) -> tuple[int, ...]:
    """The hash itself: its digest is one word."""
    return (fnv1a_64(text),)


def crc32_64(text: str) -> int:
    """The CRC-32 of zlib in the upper half. It is the fastest, but linear, and spreads less evenly than the others."""
    return crc32(text.encode()) << 32


def crc32_words(text: str) -> tuple[int, ...]:
    """The hash itself: its digest is one word."""
    return (crc32_64(text),)


_HASHES: Final = (
    Hash("blake2b", blake2b_64, blake2b_words),
    Hash("md5", md5_64, md5_words),
    Hash("murmur3", murmur3_64, murmur3_words),
    Hash("fnv1a", fnv1a_64, fnv1a_words),
    Hash("crc32", crc32_64, crc32_words),
)
_BY_NAME: Final = {function.name: function for function in _HASHES}

HASHES: Final = tuple(_BY_NAME)
"""All names. The first is the default: the fastest of those that spread well."""


def hash_named(name: str) -> Hash:
    """The hash function with this name, or a `ValueError` that lists all names."""
    if name not in _BY_NAME:
        raise ValueError(f'unknown hash "{name}"; valid hashes: {", ".join(HASHES)}')
    return _BY_NAME[name]
