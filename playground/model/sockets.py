"""What happens on the sockets of real clients, as values and as commands: `raft: socket-data 7 "UElORw0K" on app`.

They are interventions like any other, so a run with real clients is replayed, shared and shrunk without them. Their
verbs follow the name of a service and reserve no words. Bytes are written in base64.
"""

import re
from base64 import b64encode
from typing import Annotated

import msgspec

from algorithms.machine import Record
from playground.model.values import PluginRequest


class SocketListens(Record, frozen=True):
    """Real clients reach `server` at this TCP port."""

    server: str
    port: Annotated[int, msgspec.Meta(ge=0, le=65_535)]


class SocketClock(Record, frozen=True):
    """Real clients read absolute times, for which virtual time began at the Unix time `epoch` (ms)."""

    epoch: Annotated[int, msgspec.Meta(ge=0, le=1 << 48)]


class SocketOpened(Record, frozen=True):
    """A client has connected to the port of `server`, at the IP address `host`."""

    connection: Annotated[int, msgspec.Meta(ge=1)]
    server: str
    host: Annotated[str, msgspec.Meta(max_length=255)]


class SocketData(Record, frozen=True):
    """A client's bytes have arrived."""

    connection: int
    data: bytes


class SocketEnded(Record, frozen=True):
    """The client sends no more. It may still read."""

    connection: int


class SocketReset(Record, frozen=True):
    """The connection is gone in both directions."""

    connection: int


SocketEvent = SocketListens | SocketClock | SocketOpened | SocketData | SocketEnded | SocketReset

SOCKET_COMMANDS: dict[str, type[Record]] = {
    "socket-listens": SocketListens,
    "socket-clock": SocketClock,
    "socket-opened": SocketOpened,
    "socket-data": SocketData,
    "socket-ended": SocketEnded,
    "socket-reset": SocketReset,
}

_VERBS = {kind: verb for verb, kind in SOCKET_COMMANDS.items()}
_LINE = re.compile(rf"\w+: ({'|'.join(SOCKET_COMMANDS)}) ")


def as_request(event: SocketEvent) -> PluginRequest:
    """The event in the command language."""
    return PluginRequest(_VERBS[type(event)], msgspec.to_builtins(msgspec.structs.astuple(event)))


def data_line(event: SocketData, client: str, service: str) -> str:
    """The command as `write` gives it, but several times as fast: there is one for every request of a real client."""
    return f'{service}: socket-data {event.connection} "{b64encode(event.data).decode()}" on {client}'


def is_socket_request(request: Record) -> bool:
    """Whether the request is one that `as_request` returns."""
    return isinstance(request, PluginRequest) and request.verb in SOCKET_COMMANDS


def is_socket_line(text: str) -> bool:
    """Whether a recorded command came from a socket. Lists of commands for people leave those out."""
    return _LINE.match(text) is not None
