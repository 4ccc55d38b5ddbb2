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
        self.send_bytes(pickle.dumps(value, pickle.HIGHEST_PROTOCOL))

    def receive(self) -> Any:
        """Wait for the next value. Raises EOFError if the other end is closed."""
        return pickle.loads(self.receive_bytes())

    def send_bytes(self, content: bytes) -> None:
        """Like `send`, for a value that is encoded already."""
        whole = len(content).to_bytes(HEAD) + content
        sent = _write(self.writing, whole)
        while sent < len(whole):
            sent += _write(self.writing, memoryview(whole)[sent:])

    def receive_bytes(self) -> bytes:
        """Like `receive`, for what `send_bytes` has sent."""
        first = _read(self.reading, CHUNK)
        if len(first) == HEAD + int.from_bytes(first[:HEAD]):
            return first[HEAD:]
        content = bytearray(first)
        while len(content) < HEAD or len(content) < HEAD + int.from_bytes(content[:HEAD]):
            if not (chunk := _read(self.reading, CHUNK)):
                raise EOFError
            content += chunk
        return bytes(memoryview(content)[HEAD:])
