"""Jute, ZooKeeper's encoding: big-endian numbers, and buffers and vectors after their length, which is -1 for null."""

import struct
from collections.abc import Callable, Sequence

from algorithms.binary import NULL, as_bytes, as_text
from algorithms.keeper.commands import Acl
from algorithms.keeper.messages import Stat
from algorithms.units import MS
from playground.serve import ProtocolError, framed

PERMISSIONS = {"c": 4, "d": 8, "r": 1, "w": 2, "a": 16}
"""The bit of each (ZooDefs.Perms)."""


class Reader:
    """Reads the fields of one frame in order. Every method raises ProtocolError if the frame ends too early."""

    def __init__(self, frame: bytes) -> None:
        self._frame = frame
        self._at = 0

    @property
    def has_more(self) -> bool:
        return self._at < len(self._frame)

    def peek(self, size: int) -> bytes:
        """The next bytes, or fewer at the end. They are not taken."""
        return self._frame[self._at : self._at + size]

    def _take(self, size: int) -> bytes:
        if not 0 <= size <= len(self._frame) - self._at:
            raise ProtocolError(f"a field of {size:,} bytes does not fit into its frame")
        self._at += size
        return self._frame[self._at - size : self._at]

    def flag(self) -> bool:
        return self._take(1) != b"\0"

    def integer(self) -> int:
        return int.from_bytes(self._take(4), signed=True)

    def long(self) -> int:
        return int.from_bytes(self._take(8), signed=True)

    def data(self) -> str:
        """A buffer, as the text that stands for it."""
        size = self.integer()
        return NULL if size == -1 else as_text(self._take(size))

    def text(self) -> str:
        """A string. Clients write an empty one as null."""
        return self.data().removeprefix(NULL)

    def vector[T](self, item: Callable[[], T]) -> tuple[T, ...]:
        return tuple(item() for _ in range(self.integer()))

    def acl(self) -> Acl:
        bits = self.integer()
        return Acl(self.text(), self.text(), "".join(letter for letter, bit in PERMISSIONS.items() if bits & bit))


def integer(number: int) -> bytes:
    return number.to_bytes(4, signed=True)


def data(text: str) -> bytes:
    """A buffer or a string."""
    return integer(-1) if text == NULL else framed(as_bytes(text))


def vector[T](items: Sequence[T], item: Callable[[T], bytes]) -> bytes:
    return integer(len(items)) + b"".join(map(item, items))


def acl(entry: Acl) -> bytes:
    bits = sum(bit for letter, bit in PERMISSIONS.items() if letter in entry.perms)
    return integer(bits) + data(entry.scheme) + data(entry.id)


def stat(of: Stat, epoch: int = 0) -> bytes:
    """`epoch` is the Unix time at which virtual time began (us). A znode that nobody has written keeps the time 0."""
    ctime, mtime = (at and (at + epoch) // MS for at in (of.ctime, of.mtime))
    return struct.pack(
        ">qqqqiiiqiiq", of.czxid.number, of.mzxid.number, ctime, mtime, of.version,
        of.cversion, of.aversion, of.ephemeral_owner, of.data_length, of.num_children, of.pzxid.number,
    )  # fmt: skip
