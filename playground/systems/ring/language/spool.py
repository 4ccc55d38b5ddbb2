"""Keeps the content of files while a cluster stores their chunks: one file on the real disk, indexed by digest.

Content never changes once written, so forks of a session share the spool. A file is never completely in memory. The
spool's own file has no name, so the operating system frees its space when the process ends for whatever reason.
"""

from __future__ import annotations

import hashlib
import os
import stat
import tempfile
from collections.abc import Iterator
from typing import TYPE_CHECKING, BinaryIO, cast

from algorithms.machine import Record
from algorithms.ring.versions import Chunk, Manifest
from playground.io import BadInput, write_bytes

if TYPE_CHECKING:
    from playground.system_api import Running

MOST_BYTES = 1 << 30
"""The maximum size of a file."""
LARGEST_CHUNK = 1 << 20
SMALLEST_CHUNK = 1 << 12
USUAL_CHUNKS = 64
"""The approximate number of chunks of a file, unless they would exceed the maximum chunk size."""


def chunk_size(size: int) -> int:
    """The chunk size for a file of this size: a power of two, 1 MiB from 64 MiB on."""
    wanted = SMALLEST_CHUNK
    while wanted < LARGEST_CHUNK and wanted * USUAL_CHUNKS < size:
        wanted *= 2
    return wanted


class Spool:
    """An initially empty spool. Its file is created with the first byte."""

    def __init__(self) -> None:
        self._file: BinaryIO | None = None
        self._places: dict[str, tuple[int, int]] = {}
        """By SHA-256: the chunk's position in the file, and its size."""
        self._manifests: dict[str, Manifest] = {}
        """By the SHA-256 of the whole file."""
        self._end = 0
        self.verified: dict[tuple[str, Record], tuple[bool, str]] = {}
        """By name and outcome of a read: whether the file was intact, and the sentence about it."""

    def __contains__(self, sha256: str) -> bool:
        return sha256 in self._manifests

    def manifest(self, sha256: str) -> Manifest:
        """The chunks of a stored file."""
        return self._manifests[sha256]

    # ------------------------------------------------------------ taking in

    def take(self, path: str) -> Manifest:
        """Store the file at `path`. Raises BadInput if it cannot be read, is not a regular file or is too large."""
        try:
            size = _size_of(path)
            with open(path, "rb") as source:
                return self._take(_pieces(source, chunk_size(size), path))
        except OSError as error:
            raise BadInput(f"{path} cannot be read: {error.strerror or error}") from None

    def take_bytes(self, content: bytes) -> Manifest:
        """Store content from memory."""
        size = chunk_size(len(content))
        return self._take(content[at : at + size] for at in range(0, len(content), size))

    def _take(self, pieces: Iterator[bytes]) -> Manifest:
        whole = hashlib.sha256()
        chunks = []
        size = 0
        for piece in pieces:
            whole.update(piece)
            size += len(piece)
            chunks.append(self._keep(piece))
        manifest = Manifest(size, whole.hexdigest(), tuple(chunks))
        self._manifests[manifest.sha256] = manifest
        return manifest

    def _keep(self, piece: bytes) -> Chunk:
        digest = hashlib.sha256(piece).hexdigest()
        if digest not in self._places:
            self._write(piece)
            self._places[digest] = (self._end, len(piece))
            self._end += len(piece)
        return Chunk(digest, len(piece))

    def _write(self, piece: bytes) -> None:
        try:
            if self._file is None:
                self._file = new_file()
            self._file.seek(self._end)
            self._file.write(piece)
            self._file.flush()
        except OSError as error:
            where = tempfile.gettempdir()
            raise BadInput(f"the chunks of the file cannot be stored in {where}: {error.strerror or error}") from None

    # ------------------------------------------------------------ reading back

    def read(self, chunk: Chunk) -> bytes | None:
        """The content of a chunk; None if it is missing or damaged."""
        place = self._places.get(chunk.sha256)
        if place is None or self._file is None:
            return None
        begins, size = place
        try:
            self._file.seek(begins)
            found = self._file.read(size)
        except OSError:
            return None
        return found if len(found) == chunk.size and hashlib.sha256(found).hexdigest() == chunk.sha256 else None


def spool_of(session: Running) -> Spool:
    """The session's spool, created when it is first needed."""
    found = session.kept.get("spool")
    if not isinstance(found, Spool):
        found = session.kept["spool"] = Spool()
    return found


def new_file() -> BinaryIO:
    """An empty file without a name."""
    return cast(BinaryIO, tempfile.TemporaryFile(prefix="cluster-playground-"))


def check_file(path: str) -> None:
    """Raise BadInput if this file cannot be stored."""
    try:
        _size_of(path)
        with open(path, "rb") as file:
            file.read(1)
    except OSError as error:
        raise BadInput(f"{path} cannot be read: {error.strerror or error}") from None


def _size_of(path: str) -> int:
    found = os.stat(path)
    if stat.S_ISDIR(found.st_mode):
        raise BadInput(f"{path} is a directory, not a file")
    if not stat.S_ISREG(found.st_mode):
        raise BadInput(f"{path} is not a regular file; copy its output into one")
    _refuse_too_large(found.st_size, path)
    return found.st_size


def _pieces(source: BinaryIO, size: int, path: str) -> Iterator[bytes]:
    """Read the file chunk by chunk. It may grow in the meantime."""
    total = 0
    while piece := source.read(size):
        total += len(piece)
        _refuse_too_large(total, path)
        yield piece


def _refuse_too_large(size: int, path: str) -> None:
    if size > MOST_BYTES:
        raise BadInput(f"{path} is too large ({write_bytes(size)}); the limit is 1 GiB")
