"""What clients and servers tell each other.

A real client's connection is a TCP connection between its gateway and the server, so that it ends as a real one does.
On it, each request is the list of its words and each answer a `Frame`. The simulated client sends plain messages.
"""

from collections.abc import Iterator

import msgspec

from algorithms.machine import Record
from playground.serve import LENGTH, framed

PORT = 6379


class Position(Record, frozen=True):
    """The place of a write: the length of the log with it, and the history of its entry."""

    offset: int
    history: str


class Frame(msgspec.Struct, array_like=True, gc=False):
    """RESP for the client: the reply to its oldest request, or else a message of a subscription."""

    is_reply: bool
    data: bytes
    written: Position | None


class Call(Record, frozen=True):
    """Send a command to Redis, as in redis-cli; the answer is its reply."""

    command: str


class Request(Record, frozen=True):
    """A command of a simulated client. Its `number` grows, also from one life of the client to the next."""

    number: int
    words: tuple[bytes, ...]


class Reply(Record, frozen=True):
    """The answer to a `Request`, in RESP2."""

    number: int
    data: bytes
    written: Position | None


class NotPrimary(Record, frozen=True):
    """A replica has not carried out the `Request`."""

    number: int
    primary: str


def packed(value: object) -> bytes:
    return framed(msgspec.msgpack.encode(value))


class Unpacker:
    """Takes values out of a connection's bytes. It leaves none there, so that a large value cannot fill the window."""

    def __init__(self) -> None:
        self._buffer = bytearray()

    def take[T](self, unread: bytearray, kind: type[T]) -> Iterator[T]:
        buffer = self._buffer
        buffer += unread
        unread.clear()
        while len(buffer) >= (end := LENGTH + int.from_bytes(buffer[:LENGTH])):
            value = msgspec.msgpack.decode(buffer[LENGTH:end], type=kind)
            del buffer[:end]
            yield value
