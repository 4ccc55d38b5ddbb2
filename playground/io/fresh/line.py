"""Python values over a pair of pipes."""

from __future__ import annotations

import os
import pickle
from typing import Any

HEAD = 4
"""Bytes of the length in front of each value."""
CHUNK = 1 << 16

# A simulated program gets stand-ins for much of `os`.
_read, _write = os.read, os.write


class Line:
    """One end. The two ends take turns, so a pipe never holds more than one value."""

    def __init__(self, reading: int, writing: int) -> None:
        self.reading, self.writing = reading, writing

    def send(self, value: object) -> None:
        """Raises OSError if the other end is closed."""
        content = pickle.dumps(value, pickle.HIGHEST_PROTOCOL)
        rest = memoryview(len(content).to_bytes(HEAD, "big") + content)
        while rest:
            rest = rest[_write(self.writing, rest) :]

    def receive(self) -> Any:
        """Wait for the next value. Raises EOFError if the other end is closed."""
        content = bytearray()
        while len(content) < HEAD or len(content) < HEAD + int.from_bytes(content[:HEAD], "big"):
            if not (chunk := _read(self.reading, CHUNK)):
                raise EOFError
            content += chunk
        return pickle.loads(memoryview(content)[HEAD:])
