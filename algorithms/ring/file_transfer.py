"""Files in a store of keys: each chunk is a key of its own, and a manifest lists them.

A file exists when its manifest does. So the manifest is written last and read first.
"""

from __future__ import annotations

from collections.abc import Sequence

from algorithms.machine import Failed, Ok, Record, Unknown
from algorithms.ring.commands import FileFound, Found, GetFile, PutFile, Read, Write, chunk_key, manifest_key
from algorithms.ring.versions import Chunk, Manifest

MANIFEST = -1
"""The number of the manifest, where chunks have numbers from 0."""


class FileTransfer:
    """One file that a client writes or reads, as a sequence of its ordinary requests.

    The client sends what `next_commands` returns, and passes each result to `ended`.
    """

    def __init__(self, request_id: int, command: PutFile | GetFile, at_once: int) -> None:
        """`at_once` is the most requests under way."""
        self.request_id = request_id
        self.command = command
        self.manifest = command.manifest if isinstance(command, PutFile) else None
        self._at_once = at_once
        self._next = 0
        """The next chunk to ask for."""
        self._under_way: dict[int, int] = {}
        """By sequence of the request: the number of its chunk."""
        self._chunks: list[Chunk | None] = []
        self._written = 0
        """The number of chunks that were certainly written."""
        self._failed: list[int] = []
        self._problem: Failed | Unknown | None = None
        self._manifest_done = False

    def progress(self) -> dict[int, str]:
        """By chunk that was asked for: `asked`, `done`, or `lost` if its request has not succeeded."""
        asked = (number for number in self._under_way.values() if number != MANIFEST)
        states = dict.fromkeys(range(self._next), "done") | dict.fromkeys(asked, "asked")
        return states | dict.fromkeys(self._failed, "lost")

    def next_commands(self) -> list[tuple[int, Read | Write]]:
        """The requests to send now, each with the number of its chunk."""
        return [(number, self._command(number)) for number in self._next_numbers()]

    def started(self, sequence: int, number: int) -> None:
        """Note the request that was sent for a chunk."""
        self._under_way[sequence] = number

    def ended(self, sequence: int, result: Record) -> Record | None:
        """Take the result of one request. Returns the result of the whole transfer if that was the last."""
        number = self._under_way.pop(sequence)
        if isinstance(self.command, PutFile):
            self._wrote(result)
        else:
            self._found(number, result)
        if number == MANIFEST:
            self._manifest_done = True
        elif isinstance(result, Failed | Unknown) or (self._chunks and self._chunks[number] is None):
            self._failed.append(number)
        return None if self._under_way else self._result()

    def _next_numbers(self) -> Sequence[int]:
        if self._problem is not None:
            return ()
        if self.manifest is None:
            return () if self._under_way else (MANIFEST,)
        if self._next < len(self.manifest.chunks):
            end = min(self._next + self._at_once - len(self._under_way), len(self.manifest.chunks))
            numbers = range(self._next, end)
            self._next = end
            return numbers
        is_last = isinstance(self.command, PutFile) and not self._under_way and not self._manifest_done
        return (MANIFEST,) if is_last else ()

    def _command(self, number: int) -> Read | Write:
        name = self.command.name
        quorum = self.command.quorum
        key = manifest_key(name) if number == MANIFEST else chunk_key(name, number)
        if isinstance(self.command, GetFile):
            return Read(key, quorum)
        value = self.command.manifest if number == MANIFEST else self.command.manifest.chunks[number]
        return Write(key, value, quorum)

    def _wrote(self, result: Record) -> None:
        if not isinstance(result, Failed | Unknown):
            self._written += 1
        elif self._problem is None or isinstance(result, Unknown):
            self._problem = result

    def _found(self, number: int, result: Record) -> None:
        values = result.values if isinstance(result, Found) else ()
        if number != MANIFEST:
            assert self.manifest is not None, "Chunks are read after the manifest."
            wanted = self.manifest.chunks[number]
            self._chunks[number] = wanted if wanted in values else None
        elif manifests := [value for value in values if isinstance(value, Manifest)]:
            self.manifest = manifests[-1]
            self._chunks = [None] * len(self.manifest.chunks)
        elif isinstance(result, Failed):
            self._problem = result
        else:
            self._problem = Failed(f"there is no file {self.command.name}")

    def _result(self) -> Record | None:
        """The result of the transfer, None if there is more to ask for."""
        if self._problem is not None:
            return self._failure(self._problem)
        if self.manifest is None or not self._manifest_done or self._next < len(self.manifest.chunks):
            return None
        if isinstance(self.command, PutFile):
            return Ok(self.command.name)
        return FileFound(self.command.name, self.manifest, tuple(self._chunks))

    def _failure(self, problem: Failed | Unknown) -> Failed | Unknown:
        """The outcome of a transfer that did not succeed.

        Chunks that were written stay, and may have replaced those of an older file of this name. So the file is not
        unchanged, and the outcome cannot be `Failed`.
        """
        if not self._written:
            return problem
        assert isinstance(self.command, PutFile), "Only putting a file writes chunks."
        chunks = len(self.command.manifest.chunks)
        manifest = "may have been" if self._manifest_done and isinstance(problem, Unknown) else "was not"
        return Unknown(f"{self._written} of {chunks} chunks were written, the manifest {manifest}: {problem.reason}")
