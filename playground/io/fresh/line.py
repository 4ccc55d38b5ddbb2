"""Python values over a pair of pipes."""

import os
import pickle
import struct
from typing import Any

from playground.io.fresh.affinity import ANYWHERE

HEAD = struct.Struct("=Qi")
"""In front of each value: its length, and the processor of its sender."""
CHUNK = 1 << 16

# A simulated program gets stand-ins for much of `os`.
_read = os.read
_write = os.write


class Line:
    """One end. The two ends take turns, so a pipe never holds more than one value."""

    def __init__(self, reading: int, writing: int) -> None:
        self.reading = reading
        self.writing = writing
        self.peer_processor = ANYWHERE
        """Where the other end has sent the last value from, if it stays there."""

    def send(self, value: object) -> None:
        """Raises OSError if the other end is closed."""
        self.send_bytes(pickle.dumps(value, pickle.HIGHEST_PROTOCOL))

    def receive(self) -> Any:
        """Wait for the next value. Raises EOFError if the other end is closed."""
        return pickle.loads(self.receive_bytes())

    def send_bytes(self, content: bytes, processor: int = ANYWHERE) -> None:
        """Like `send`, for a value that is encoded already."""
        whole = HEAD.pack(len(content), processor) + content
        sent = _write(self.writing, whole)
        while sent < len(whole):
            sent += _write(self.writing, memoryview(whole)[sent:])

    def receive_bytes(self) -> bytes:
        """Like `receive`, for what `send_bytes` has sent."""
        first = _read(self.reading, CHUNK)
        if len(first) < HEAD.size:
            first = self._filled_up(first, HEAD.size)
        length, self.peer_processor = HEAD.unpack_from(first)
        content = first[HEAD.size :]
        return content if len(content) == length else self._filled_up(content, length)

    def _filled_up(self, start: bytes, length: int) -> bytes:
        content = bytearray(start)
        while len(content) < length:
            if not (chunk := _read(self.reading, CHUNK)):
                raise EOFError
            content += chunk
        return bytes(content)
