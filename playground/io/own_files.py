"""Recognises a command's own unedited output, which is all that it overwrites without --force.

An output file ends with a checksum of its content and of its *writer*, such as "run --json". The checksum is in the
file, and not in the user's state directory, because a CI job often keeps its workspace and gets a new home directory.
It is written as spaces and tabs at the end of the last line: JSON has no comments, and every format that the playground
writes permits whitespace there, so no reader needs to know about it.
"""

from __future__ import annotations

import mmap
import zlib
from collections.abc import Iterable, Iterator
from contextlib import suppress

_BITS = 32
_AS_WHITESPACE = bytes.maketrans(b"01", b" \t")


def with_checksum(writer: str, pieces: Iterable[bytes]) -> Iterator[bytes]:
    """Yield the content with its checksum before the final line break. Empty content stays empty."""
    checksum = zlib.crc32(writer.encode())
    last = b""
    for piece in filter(None, pieces):
        yield last
        checksum = zlib.crc32(last, checksum)
        last = piece
    if last:
        last = last.removesuffix(b"\n")
        yield last + _ending(zlib.crc32(last, checksum))


def is_written_by(writer: str, path: str) -> bool:
    """Return whether the regular file at `path` is empty or is this writer's unedited output. False if unreadable."""
    with suppress(OSError, ValueError), open(path, "rb") as file:
        if not file.read(1):
            return True
        # The report of a sweep may be larger than the memory.
        with mmap.mmap(file.fileno(), 0, access=mmap.ACCESS_READ) as mapped, memoryview(mapped) as content:
            end = -len(_ending(0))
            return mapped[end:] == _ending(zlib.crc32(content[:end], zlib.crc32(writer.encode())))
    return False


def _ending(checksum: int) -> bytes:
    return f"{checksum:0{_BITS}b}\n".encode().translate(_AS_WHITESPACE)
