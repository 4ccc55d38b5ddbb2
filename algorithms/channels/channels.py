"""All connections of one machine: reliable and in order while they last.

What is sent on a connection arrives in order and once, up to some point after which nothing arrives. That is all that
Zab asks of its links (Junqueira, Reed, Serafini 2011, section 2). When a connection breaks, the sender does not know
how much has arrived. A process that dies loses its connections, and the other side learns of it when it next sends.

The side that opens connections numbers them and never uses a number twice, so that a late packet of an old connection
is not taken for one of a new connection.

A peer is a node, and a new connection to it replaces the last. For several at once, add a port to its name: the node
`app` connects to `n1:7`, and n1 then knows it as `app:7`.

A large payload must not delay signs of life on a narrow link, or the other side takes us for dead. So it is sent in
fragments, and no more of them are under way than delay a packet a little (`Window`); the rest waits here. Nothing large
is sent again until the other side has confirmed that it is missing.
"""

from __future__ import annotations

from typing import final

from msgspec.structs import replace

from algorithms.channels.connection import Connection, Waiting, cheap
from algorithms.channels.segment import ChannelSettings, Fragment, Segment
from algorithms.machine import CancelTimer, Effect, Record, Send, SetTimer
from algorithms.replicated.window import Window, size_of

LIVES = 1 << 20
"""How many connections one life can open: each life numbers them from `life * LIVES`."""

SHORTEST = 1_000
"""The shortest time for which a timer is set, us."""

QUESTIONS = 4
"""How often to ask for an acknowledgement of something large before it is sent again anyway."""

FIRST = 2_048
"""Bytes that may be under way to a peer whose link is not known yet."""


@final
class Arrived(Record, frozen=True):
    """A payload has arrived, the next one of its connection."""

    peer: str
    connection: int
    payload: Record


@final
class Broken(Record, frozen=True):
    """The connection has ended. What was sent and not acknowledged may have arrived or not."""

    peer: str
    connection: int
    why: str


Happened = Arrived | Broken


class Channels:
    """The owner opens each turn with `begin_turn`. `label` begins the names of the two timers."""

    def __init__(self, name: str, settings: ChannelSettings | None = None, label: str = "channel") -> None:
        self.name = name
        self.settings = settings or ChannelSettings()
        wait = self.settings.acknowledge_after
        self._acknowledge_timer = SetTimer(f"{label} acknowledge", wait, wait)
        self._retry_timer = SetTimer(f"{label} retry", self.settings.retry, self.settings.retry)
        self.effects: list[Effect] = []
        self.now = 0
        self._life = self._next = 0
        self._live: dict[tuple[str, int], Connection] = {}
        self._current: dict[str, int] = {}
        self._accepted: dict[str, int] = {}
        """By peer: the highest number of a connection that it has opened to us in this life."""
        self._windows: dict[str, Window] = {}
        """By peer: the window of the newest connection, which knows how much the link carries."""
        self._sized: tuple[Record | None, int] = (None, 0)
        """The last payload with its size, because a leader sends the same one to all its followers."""
        self._acknowledging = self._retrying = False
        """Whether each timer is set."""

    def start(self, life: int) -> None:
        """Begin a life of the node. `life` must be larger than all before."""
        self._life = life
        self._next = life * LIVES

    def begin_turn(self, now: int, effects: list[Effect]) -> None:
        """Begin a turn at local time `now` (us), whose effects are added to `effects`."""
        self.now = now
        self.effects = effects

    def owns(self, timer: str) -> bool:
        return timer in (self._acknowledge_timer.name, self._retry_timer.name)

    # ------------------------------------------------------------ opening, closing

    def connect(self, peer: str) -> int:
        """Open a connection to `peer`, in place of an older one. The peer learns of it with the first payload."""
        for key, connection in tuple(self._live.items()):
            if key[0] == peer and connection.opened:
                del self._live[key]
        self._next += 1
        return self._open(Connection(peer, self._next, True, self.settings.retry, self._window(peer))).handle

    def current(self, peer: str) -> int:
        """The newest connection with `peer`, whichever side has opened it; 0 without one."""
        handle = self._current.get(peer, 0)
        return handle if (peer, handle) in self._live else 0

    def moved_at(self, peer: str, connection: int) -> int | None:
        """When the last fragment of a large payload arrived at either side (local time, us); None if none is under
        way."""
        found = self._live.get((peer, connection))
        return found.moved(self.now) if found is not None and (found.queue or found.is_partial) else None

    def counts(self, peer: str, connection: int) -> tuple[int, int] | None:
        """How many payloads and fragments were sent, and how many have arrived here in order; None if the connection
        has ended."""
        found = self._live.get((peer, connection))
        return (found.sent, found.expected - 1) if found is not None else None

    def close(self, peer: str, connection: int) -> None:
        """End a connection. What is under way may arrive or not."""
        found = self._live.pop((peer, connection), None)
        if found is not None:
            self._reset(peer, found.number, found.opened)

    def close_all(self) -> None:
        """End all connections."""
        for peer, connection in tuple(self._live):
            self.close(peer, connection)

    def _window(self, peer: str) -> Window:
        """The window of a new connection: as large as the last one's, or smaller if that had something outstanding."""
        window = Window(self.settings.wait, self.settings.window)
        last = self._windows.get(peer)
        window.size = FIRST
        if last is not None:
            last.lose()
            window.size = last.size
            window.usual = last.usual
        self._windows[peer] = window
        return window

    def _open(self, connection: Connection) -> Connection:
        self._live[connection.peer, connection.handle] = connection
        self._current[connection.peer] = connection.handle
        return connection

    def _reset(self, peer: str, number: int, opened: bool) -> None:
        newest = 0 if opened else self._accepted.get(peer, 0)
        self._post(peer, Segment(number, opened, 0, newest, None, reset=True), True)

    # ------------------------------------------------------------ sending

    def wrap(self, segment: Segment) -> Record:
        """The message that carries a segment. A machine with several kinds of channels overrides this to mark them."""
        return segment

    def send(self, peer: str, connection: int, payload: Record, at_once: bool = False) -> None:
        """Send after everything sent before. Does nothing if the connection has ended. `at_once` as in `Send`."""
        found = self._live.get((peer, connection))
        if found is None:
            return
        if not found.waiting:
            found.progress_at = self.now
            found.retry = self.settings.retry
            found.resend_at = self.now + found.retry
        if payload is not self._sized[0]:
            self._sized = payload, size_of(payload)
        if whole := found.put(payload, at_once, self._sized[1], self.now):
            self._post(peer, found.segment(whole), at_once)
        else:
            self._send_on(found)
        if not self._retrying:
            self._retrying = True
            self.effects.append(self._retry_timer)

    def _send_on(self, connection: Connection) -> None:
        """Send as much of what waits as the window permits."""
        while waiting := connection.next(self.now):
            self._send(connection, waiting)

    def probe(self, peer: str, connection: int, payload: Record) -> None:
        """Send a payload outside of the order: it may get lost, arrive twice or overtake others.

        That is right only for a sign of life. It needs no acknowledgement, and shows both sides whether the other still
        has the connection.
        """
        found = self._live.get((peer, connection))
        if found is not None:
            self._post(peer, found.probe(payload), True)

    def is_busy(self, peer: str, connection: int) -> bool:
        """Whether more waits than the window permits. Then every segment is a sign of life."""
        found = self._live.get((peer, connection))
        return found is not None and bool(found.queue)

    def beat(self, peer: str, connection: int, payload: Record) -> None:
        """Send a sign of life in order, or as a probe if it would otherwise wait for the link."""
        if self.is_busy(peer, connection):
            self.probe(peer, connection, payload)
        else:
            self.send(peer, connection, payload, at_once=True)

    def _send(self, connection: Connection, waiting: Waiting | None, asks: bool = False) -> None:
        at_once = waiting is None or waiting.at_once
        self._post(connection.peer, connection.segment(waiting, asks), at_once)

    def _post(self, peer: str, segment: Segment, at_once: bool) -> None:
        if ":" in peer:
            peer, port = peer.split(":")
            segment = replace(segment, port=int(port))
        self.effects.append(Send(peer, self.wrap(segment), at_once))
        if self._acknowledging and not segment.reset:
            self._cancel_acknowledge()

    def _cancel_acknowledge(self) -> None:
        """Cancel the timer for acknowledgements if the segment just sent has made them all."""
        for connection in self._live.values():
            if connection.owes:
                return
        self._acknowledging = False
        self.effects.append(CancelTimer(self._acknowledge_timer.name))

    # ------------------------------------------------------------ receiving

    def receive(self, source: str, segment: Segment) -> list[Happened]:
        """Take a segment. Returns what has happened by it, in order."""
        if segment.port:
            source = f"{source}:{segment.port}"
        ours = not segment.by_opener
        found = self._live.get((source, segment.connection if ours else -segment.connection))
        happened: list[Happened] = []
        if found is None:
            found = self._unknown(source, segment, happened)
            if found is None:
                return happened
        if segment.reset:
            # If this node has lost its disk and its clock was set back, its numbers must continue after the old ones.
            self._next = max(self._next, segment.acknowledged)
            del self._live[source, found.handle]
            return [Broken(source, found.handle, f"{source} does not know the connection")]
        if segment.acceptor != found.acceptor and found.is_of_another_life(segment):
            self.close(source, found.handle)
            return [*happened, Broken(source, found.handle, "one side of the connection has restarted")]
        if found.waiting:
            self._acknowledged(found, segment)
        if found.queue:
            self._send_on(found)
        for payload in found.take(segment, self.now):
            happened.append(Arrived(source, found.handle, payload))
        if found.owes and (found.early or type(segment.carried) is Fragment):
            self._send(found, None)  # The other side waits for this before it sends more.
        elif found.owes and not self._acknowledging:
            self._acknowledging = True
            self.effects.append(self._acknowledge_timer)
        return happened

    def _acknowledged(self, connection: Connection, segment: Segment) -> None:
        """Forget what the other side has, and send again what it has missed."""
        if connection.acknowledged(segment.acknowledged, self.now, self.settings.retry, self.settings.longest_retry):
            self._cancel_retry()
        else:
            for lost_segment in connection.lost(segment.heard, self.now):
                self._send(connection, lost_segment)

    def _unknown(self, source: str, segment: Segment, happened: list[Happened]) -> Connection | None:
        """A segment of an unknown connection opens a new one, or is late."""
        newest = self._accepted.get(source, 0)
        if segment.reset:
            return None
        if not segment.by_opener or segment.connection <= newest or not segment.fresh:
            self._reset(source, segment.connection, not segment.by_opener)
            return None
        self._accepted[source] = segment.connection
        older = self._live.pop((source, -newest), None)
        if older is not None:
            happened.append(Broken(source, older.handle, f"{source} has opened a newer connection"))
        window = self._window(source)
        return self._open(Connection(source, segment.connection, False, self.settings.retry, window, self._life))

    # ------------------------------------------------------------ timers

    def on_timer(self, timer: str) -> list[Happened]:
        """Send the acknowledgements that had no payload to travel with, or send again what was not acknowledged."""
        if timer == self._acknowledge_timer.name:
            self._acknowledging = False
            for connection in tuple(self._live.values()):
                if connection.owes:
                    self._send(connection, None)
            return []
        assert timer == self._retry_timer.name, f"channels have no timer {timer}"
        self._retrying = False
        return self._retry()

    def _retry(self) -> list[Happened]:
        broken: list[Happened] = []
        for connection in tuple(self._live.values()):
            if not connection.waiting:
                continue
            if connection.silence(self.now) >= self.settings.give_up:
                self.close(connection.peer, connection.handle)
                why = f"{connection.peer} has acknowledged nothing for too long"
                broken.append(Broken(connection.peer, connection.handle, why))
            elif connection.is_due(self.now, self.settings.longest_retry):
                self._resend(connection)
        waiting = [connection.resend_at for connection in self._live.values() if connection.waiting]
        if waiting:
            wait = max(SHORTEST, min(waiting) - self.now)
            self._set_retry(min(wait, self.settings.longest_retry))
        return broken

    def _resend(self, connection: Connection) -> None:
        """Send again what is cheap. Something large may still be under way, so first ask the other side a few times.

        This does not work for what waits for our disk, because the question would overtake it.
        """
        again = cheap(connection.waiting)
        first = connection.waiting[0]
        if not again and first.at_once and connection.asked < QUESTIONS:
            connection.asked += 1
            self._send(connection, None, asks=True)
        else:
            for waiting in again or [first]:
                self._send(connection, waiting)
        connection.retry = min(2 * connection.retry, self.settings.longest_retry)
        connection.resend_at = self.now + connection.retry

    def _cancel_retry(self) -> None:
        """Cancel the timer for retries if nothing waits for an acknowledgement."""
        for connection in self._live.values():
            if connection.waiting:
                return
        if self._retrying:
            self._retrying = False
            self.effects.append(CancelTimer(self._retry_timer.name))

    def _set_retry(self, wait: int) -> None:
        self._retrying = True
        self.effects.append(SetTimer(self._retry_timer.name, wait, wait))
