"""The machine at which the TCP connections of real clients end. A system's adapter is a subclass of it.

A gateway runs on a client node, so the requests that it makes of a client's bytes cross the simulated network. It is a
machine like any other: it has no sockets, it can be pickled, and the same events give the same effects. What happens on
the sockets comes in as messages from its own node. What it writes leaves as answers to `OUTSIDE`, for whoever observes
its turns; in a replay nobody does.
"""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections import deque
from typing import Generic, TypeVar

from algorithms.machine import Answer, Asked, Effect, Event, Failed, Note, Received, Record, Saved, TimerFired
from playground.session.language.sockets import (
    SocketClock,
    SocketData,
    SocketEnded,
    SocketListens,
    SocketOpened,
    SocketReset,
)

OUTSIDE = -1
"""The request id of the answers that are meant for sockets."""

LENGTH = 4
"""Bytes of the length before a frame."""


class Written(Record, frozen=True):
    """Bytes for the client of a connection."""

    connection: int
    data: bytes


class HungUp(Record, frozen=True):
    """The gateway ends a connection, after what it has written. `why` is empty unless the client broke the protocol."""

    connection: int
    why: str = ""


class ProtocolError(Exception):
    """Raised by `Gateway.take` for bytes that make no sense. It ends their connection; the message says why."""


class Slot:
    """The place of one reply among those of its connection. `data` is None while the request is under way."""

    __slots__ = ("data",)

    def __init__(self) -> None:
        self.data: bytes | None = None


class Connection:
    """One TCP connection to the port of `server`, which the client reached at the IP address `host`."""

    def __init__(self, opened: SocketOpened) -> None:
        self.number = opened.connection
        """Unique in a run."""
        self.server = opened.server
        self.host = opened.host
        self.buffer = bytearray()
        """What has arrived and is not taken yet."""
        self.slots: deque[Slot] = deque()
        """The requests whose replies are not written yet, oldest first."""
        self.timeout = 0
        """The session timeout that the client has named, microseconds; 0 if it has none."""
        self.has_ended = False
        """Whether the client has said that it sends no more. It may still wait for replies."""
        self.is_open = True

    def frame(self, limit: int) -> bytes | None:
        """Take a frame that follows its length in four bytes; None if it is incomplete. Raises ProtocolError."""
        if len(self.buffer) < LENGTH:
            return None
        size = int.from_bytes(self.buffer[:LENGTH], signed=True)
        if not 0 <= size <= limit:
            raise ProtocolError(f"a frame of {size:,} bytes, and the limit is {limit:,}")
        if len(self.buffer) < LENGTH + size:
            return None
        frame = bytes(self.buffer[LENGTH : LENGTH + size])
        del self.buffer[: LENGTH + size]
        return frame


def framed(data: bytes) -> bytes:
    """The data after its length, as `Connection.frame` takes it."""
    return len(data).to_bytes(LENGTH) + data


C = TypeVar("C", bound=Connection)


class Gateway(ABC, Generic[C]):
    """All connections of one client node to one service. `C` is the adapter's own kind of connection."""

    most_under_way = 1
    """How many requests of one connection are carried out at once. Its further bytes wait, in the end in the client."""

    def __init__(self, name: str) -> None:
        self.name = name
        self.connections: dict[int, C] = {}
        self.ports: dict[str, int] = {}
        """By server: its TCP port."""
        self.epoch = 0
        """The Unix time at which virtual time began, as far as real clients can tell (us)."""
        self.now = 0
        self.effects: list[Effect] = []
        self._ready: deque[C] = deque()
        """The connections that may have a request to take before the turn ends."""

    # ------------------------------------------------------------ what an adapter provides

    @abstractmethod
    def accept(self, opened: SocketOpened) -> C:
        """Make the state of a new connection."""

    @abstractmethod
    def take(self, connection: C) -> bool:
        """Take one request out of the buffer and begin it; False if none is complete. Raises ProtocolError."""

    @abstractmethod
    def on_message(self, source: str, message: Record) -> None:
        """Take a server's message. The connection that it is meant for may have ended, even in an earlier life."""

    @abstractmethod
    def on_timer(self, timer: str) -> None:
        """One of the adapter's timers has run out."""

    @abstractmethod
    def view(self) -> Record:
        """A view of the same type as that of the system's own clients, because panes and reports read it."""

    def on_start(self, saved: Saved) -> None:
        """The node has booted."""

    def on_close(self, connection: C) -> None:
        """A connection has ended, whichever side has ended it."""

    # ------------------------------------------------------------ what an adapter calls

    def expect(self, connection: C) -> Slot:
        """Count a request as under way, and reserve the place of its reply."""
        connection.slots.append(Slot())
        return connection.slots[-1]

    def reply(self, connection: C, slot: Slot, data: bytes) -> None:
        """End a request. Its reply, which may be empty, is written after those of all earlier requests."""
        slot.data = data
        while connection.slots and (first := connection.slots[0].data) is not None:
            connection.slots.popleft()
            self.write(connection, first)
        self.resume(connection)

    def resume(self, connection: C) -> None:
        """Look for further requests of a connection that may have been busy, before this turn ends."""
        self._ready.append(connection)

    def write(self, connection: C, data: bytes) -> None:
        """Write at once, unless the connection has ended."""
        if data and connection.is_open:
            self.effects.append(Answer(OUTSIDE, Written(connection.number, data)))

    def close(self, connection: C, why: str = "") -> None:
        """End a connection, unless it has ended. `why` is for a client that has broken the protocol."""
        if not connection.is_open:
            return
        connection.is_open = False
        del self.connections[connection.number]
        if why:
            self.effects.append(Note(f"closes connection {connection.number}: {why}"))
        self.effects.append(Answer(OUTSIDE, HungUp(connection.number, why)))
        self.on_close(connection)

    # ------------------------------------------------------------ turns

    def handle(self, event: Event, now: int) -> list[Effect]:
        """Take one turn."""
        self.effects, self.now = [], now
        if type(event) is Received:
            self._receive(event.source, event.message)
        elif type(event) is TimerFired:
            self.on_timer(event.name)
        elif type(event) is Asked:
            self.effects.append(Answer(event.request_id, Failed(f"{self.name} only speaks for real clients")))
        else:
            self.on_start(event.saved)
        while self._ready:
            self._take_all(self._ready.popleft())
        return self.effects

    def is_busy(self, connection: C) -> bool:
        """Whether the connection's next request has to wait for a reply."""
        return len(connection.slots) >= self.most_under_way

    def _receive(self, source: str, message: Record) -> None:
        if source != self.name:
            self.on_message(source, message)
            return
        match message:
            case SocketData(number, data) if number in self.connections:
                self.connections[number].buffer += data
                self._ready.append(self.connections[number])
            case SocketOpened(number) if number not in self.connections:
                self.connections[number] = self.accept(message)
            case SocketEnded(number) if number in self.connections:
                self.connections[number].has_ended = True
                self._ready.append(self.connections[number])
            case SocketReset(number) if number in self.connections:
                self.close(self.connections[number])
            case SocketListens(server, port):
                self.ports[server] = port
            case SocketClock(epoch):
                self.epoch = epoch * 1_000

    def _take_all(self, connection: C) -> None:
        try:
            while connection.is_open and not self.is_busy(connection) and self.take(connection):
                pass
        except ProtocolError as error:
            self.close(connection, str(error))
        if connection.has_ended and not connection.slots:
            self.close(connection)
