"""A TCP connection that carries many calls at once, and its frames. Each frame follows its length, in four bytes."""

from __future__ import annotations

import socket
from collections.abc import Callable, Mapping
from contextlib import suppress
from selectors import EVENT_READ, EVENT_WRITE
from typing import Any

import msgspec

from playground.usercode.hosts.program.calls import WINDOW
from playground.usercode.hosts.program.runtime import variables
from playground.usercode.hosts.program.runtime.grpc.poller import POLLER
from playground.usercode.hosts.program.runtime.grpc.status import Codec, Pairs, StatusCode, missing
from playground.usercode.hosts.program.runtime.names import ANY, LOOPBACK, Address

HEADER = 4
DEFAULT_PORT = 443
LARGEST_RECEIVED = 4 << 20


class Frame(msgspec.Struct, tag=True, array_like=True):
    """What one end tells the other. The client numbers its calls."""


class Ping(Frame):
    """Asks for a `Hello`."""


class Hello(Frame):
    """The server's first frame, like SETTINGS in HTTP/2. A channel is not ready before it."""


class Request(Frame):
    call: int
    method: str
    body: bytes
    metadata: Pairs
    timeout: float | None = None


class Cancel(Frame):
    call: int


class Response(Frame):
    call: int
    status: str
    """The name of a `StatusCode`."""
    details: str = ""
    body: bytes = b""
    initial_metadata: Pairs = ()
    trailing_metadata: Pairs = ()

    @property
    def code(self) -> StatusCode:
        return StatusCode[self.status]


_encode = msgspec.msgpack.Encoder().encode
_decode = msgspec.msgpack.Decoder(Ping | Hello | Request | Cancel | Response).decode


def address_of(target: str) -> Address:
    """The host and port of a target such as `dns:///n1:7000` or `[::]:7000`. Raises ValueError."""
    if target.startswith(("unix:", "unix-abstract:", "xds:")) or "," in target:
        missing(f'the target "{target}"')
    target = target.removeprefix("dns:").removeprefix("ipv4:").removeprefix("///")
    host, _, port = (target if ":" in target else f"{target}:{DEFAULT_PORT}").rpartition(":")
    if not 0 <= int(port) <= 0xFFFF:
        raise ValueError(f"there is no port {port}")
    return {"[::]": ANY, "[::1]": LOOPBACK}.get(host, host), int(port)


def serialized(message: Any, serializer: Codec) -> bytes:
    """Raises what the serializer does, or TypeError."""
    if serializer is None:
        body = message
    elif hasattr(message, "DESCRIPTOR") and serializer is type(message).SerializeToString:
        body = message.SerializeToString(deterministic=True)  # The order of a map would differ between processes.
        variables.describe(message, body)
    else:
        body = serializer(message)
    if not isinstance(body, bytes):
        raise TypeError(f"expected bytes, got {type(body).__name__}")
    return body


def excess(body: bytes, options: Mapping[str, Any], is_sent: bool) -> str:
    """The details of RESOURCE_EXHAUSTED if the options forbid a message of this size; otherwise empty."""
    if is_sent:
        limit = options.get("grpc.max_send_message_length", -1)
    else:
        limit = options.get("grpc.max_receive_message_length", LARGEST_RECEIVED)
    if not 0 <= limit < len(body):
        return ""
    return f"{'Sent' if is_sent else 'Received'} message larger than max ({len(body)} vs. {limit})"


class Connection:
    """`on_frame` gets each frame that arrives, and `on_close` the reason why no more will."""

    def __init__(self, link: socket.socket, on_frame: Callable[[Frame], None], on_close: Callable[[str], None]) -> None:
        self._link = link
        self._on_frame = on_frame
        self._on_close = on_close
        self._unread = bytearray()
        self._unsent = bytearray()
        self._events = EVENT_READ
        self._is_open = True
        link.setblocking(False)
        POLLER.selector.register(link, self._events, self._on_ready)

    def send(self, frame: Frame) -> None:
        if self._is_open:
            data = _encode(frame)
            self._unsent += len(data).to_bytes(HEADER) + data
            self._write()

    def close(self, reason: str = "Socket closed") -> None:
        if self._is_open:
            self._is_open = False
            POLLER.selector.unregister(self._link)
            self._link.close()
            self._on_close(reason)

    def _write(self) -> None:
        with suppress(OSError):  # A broken socket is readable, so the next read closes it.
            del self._unsent[: self._link.send(bytes(self._unsent[:WINDOW]))]
        events = EVENT_READ | EVENT_WRITE if self._unsent else EVENT_READ
        if events != self._events:
            self._events = events
            POLLER.selector.modify(self._link, events, self._on_ready)

    def _on_ready(self) -> None:
        if self._unsent and self._is_open:
            self._write()
        try:
            data = self._link.recv(WINDOW)
        except BlockingIOError:
            return
        except OSError as error:
            self.close(str(error.strerror))
            return
        if not data:
            self.close()
        self._unread += data
        self._take_frames()

    def _take_frames(self) -> None:
        unread = self._unread
        while self._is_open and len(unread) >= (end := HEADER + int.from_bytes(unread[:HEADER])):
            try:
                frame = _decode(unread[HEADER:end])
            except msgspec.DecodeError:
                self.close("The peer does not speak gRPC")
                return
            del unread[:end]
            self._on_frame(frame)
