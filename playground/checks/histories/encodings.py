"""Turns a history into lines of UTF-8, also if it is compressed, in another encoding, or copied from a terminal."""

import codecs
import gzip
import io
import re
import zlib
from collections.abc import Iterator
from itertools import chain
from typing import Any, BinaryIO

from playground.io import BadInput, encoding_of, lines

CHUNK = 1 << 16
GZIP = b"\x1f\x8b"
TEXT_FILES = "check the history.edn or history.txt in the same folder"
BINARIES = (
    (rb"JEPSEN\0", f"is Jepsen's binary store; {TEXT_FILES}"),
    (rb"PK\x03\x04|.{257}ustar|7z\xbc\xaf", "is an archive; unpack it, and check the folder of the run"),
    (rb"BZh[1-9]1AY|\xfd7zXZ|\x28\xb5\x2f\xfd", "is compressed, but not with gzip; unpack it first"),
)
COLOUR = re.compile(rb"\x1b\[[0-9;?]*[A-Za-z]")
WINDOWS = {byte: bytes([byte]).decode("cp1252", "ignore") or chr(byte) for byte in range(0x80, 0xA0)}
"""Where Windows-1252 differs from Latin-1. Its five undefined bytes stay distinct."""


class _Stream(io.RawIOBase):
    """Chunks as a file. A pipe cannot be rewound after a look at its beginning."""

    def __init__(self, chunks: Iterator[bytes]) -> None:
        self._chunks = chunks
        self._rest = memoryview(b"")

    def readable(self) -> bool:
        return True

    def readinto(self, buffer: Any) -> int:
        rest = self._rest or memoryview(next(self._chunks, b""))
        count = min(len(buffer), len(rest))
        buffer[:count] = rest[:count]
        self._rest = rest[count:]
        return count


def _rewound(head: bytes, source: BinaryIO | gzip.GzipFile) -> BinaryIO:
    return io.BufferedReader(_Stream(chain([head], iter(lambda: source.read(CHUNK), b""))))


def text_lines(source: BinaryIO, name: str, notes: dict[str, None]) -> Iterator[tuple[int, bytes]]:
    """The numbered lines of a file. Limits apply to the unpacked text. Raises BadInput."""
    try:
        yield from _cleaned(lines(_as_utf8(source, name), name), notes)
    except gzip.BadGzipFile, EOFError, zlib.error:
        raise BadInput(f"{name} cannot be read: it is a damaged or incomplete gzip file.") from None
    except UnicodeError:
        raise BadInput(f"{name} cannot be read: it begins as UTF-16 or UTF-32 text, and is damaged.") from None


def _as_utf8(source: BinaryIO, name: str) -> BinaryIO:
    head = source.read(CHUNK)
    stream = _rewound(head, source)
    if head.startswith(GZIP):
        unpacked = gzip.GzipFile(fileobj=stream)
        head = unpacked.read(CHUNK)
        stream = _rewound(head, unpacked)
    encoding = encoding_of(head)
    for start, what in BINARIES:
        if re.match(start, head, re.DOTALL):
            raise BadInput(f"{name} {what}.")
    if name.endswith(".fressian"):
        raise BadInput(f"{name} is Jepsen's binary store (Fressian); {TEXT_FILES}.")
    if "\0" in head[:1024].decode(encoding, "ignore"):
        raise BadInput(f"{name} is a binary file, not a history. If it is from Jepsen's store, {TEXT_FILES}.")
    errors = "surrogateescape" if encoding == "utf-8" else "strict"
    text = io.TextIOWrapper(stream, encoding, errors)  # It also turns CR and CR LF into LF.
    return io.BufferedReader(_Stream(iter(lambda: text.read(CHUNK).encode(errors=errors), b"")))


def _cleaned(found: Iterator[bytes], notes: dict[str, None]) -> Iterator[tuple[int, bytes]]:
    is_utf8 = True
    for number, line in enumerate(found, 1):
        if 0x1B in line:
            line = COLOUR.sub(b"", line)
        if not line.isascii():
            line = line.removeprefix(codecs.BOM_UTF8)  # Each of several joined files may have one.
            try:
                line.decode()
            except UnicodeDecodeError:
                line = line.decode("latin-1").translate(WINDOWS).encode()
                if is_utf8:
                    notes[f"Lines that are not UTF-8 are read as Windows-1252; the first is line {number}."] = None
                is_utf8 = False
        yield number, line
