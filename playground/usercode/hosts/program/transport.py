"""TCP and UDP for one life of one node, without I/O: packets in, packets out. Times are microseconds.

This is as much of TCP as a program can notice: the handshake, order, retransmission with backoff, flow control, half
closes, resets and keep-alives. Congestion control is left out.
The channels of `algorithms` would not do, because they allow one connection per peer and never make a sender wait.
"""

import errno
from collections import deque
from collections.abc import Iterable
from typing import NamedTuple

import msgspec

from algorithms.machine import Send
from nodes.random_streams import RandomStream
from playground.usercode.hosts.program.packets import Ack, Data, Datagram, Fin, Probe, Reset, Segment, Syn


class KeepAlive:
    """How an idle connection finds out that its peer is gone (RFC 9293, section 3.8.4).

    After `idle` without a packet, up to `count` probes are sent `interval` apart.
    """

    def __init__(self, idle: int, interval: int, count: int, now: int) -> None:
        self._idle = idle
        self._interval = interval
        self._count = count
        self.hear(now)

    def hear(self, now: int) -> None:
        """Something has come from the peer."""
        self.due = now + self._idle
        self._unanswered = 0

    def probe(self, now: int) -> bool:
        """Call this at `due`. Returns whether to send a probe; if not, the connection has timed out."""
        self.due = now + self._interval
        self._unanswered = self._unanswered + 1
        return self._unanswered <= self._count


LARGEST = 1_400
"""Bytes in one segment."""
BUFFER = 65_536
"""Bytes that may wait to be sent, and bytes that may wait to be read."""
MOST_DATAGRAMS = 1_024
"""How many may wait to be read. Later ones are dropped."""
RETRY = 200_000
"""The time until a segment is sent again. It doubles each time, up to `LONGEST_RETRY`."""
LONGEST_RETRY = 1_600_000
GIVE_UP = 60_000_000
"""A connection ends if its peer does not answer for this long."""


class Endpoint(NamedTuple):
    """A port of a node."""

    node: str
    port: int


class Piece(msgspec.Struct, gc=False):
    """A part of a stream that is under way."""

    kind: type[Segment]
    place: int
    data: bytes


class Connection:
    """One end of a connection. Its socket adds to `unsent`, takes from `unread` and sets `is_ending`."""

    def __init__(self, port: int, peer: Endpoint, number: int, offer: int = 0) -> None:
        self.port = port
        self.peer = peer
        self.number = number
        self._offer = offer
        self.is_offered = bool(offer)
        """Whether this is the accepting side; only that knows `Segment.offer` from the start."""
        self.unsent = bytearray()
        self.unread = bytearray()
        self.is_established = self.is_ending = self.is_closed = self.has_peer_ended = False
        self.error = 0
        """The `errno` with which it has broken."""
        self.retry_at: int | None = None
        self.keep_alive: KeepAlive | None = None
        self._under_way: deque[Piece] = deque()
        self._early: dict[int, Segment] = {}
        self._sent = self._expected = self._limit = self._offered = self._heard_at = 0
        self._doubtful = 0
        """Everything before this place was under way at the last timeout."""
        self._retry = RETRY
        self._owes = self._has_ended = self._must_repeat = self._must_probe = False

    @property
    def is_over(self) -> bool:
        """Whether nothing more will be sent or received."""
        return bool(self.error) or (self._has_ended and self.has_peer_ended and not self._under_way)

    @property
    def due(self) -> int | None:
        """When `check_timeout` has something to do."""
        return self.keep_alive.due if self.retry_at is None and self.keep_alive and not self.error else self.retry_at

    def close(self) -> None:
        """The program closes its socket. If it leaves bytes unread, the peer learns of it by a reset (RFC 2525)."""
        self.is_ending = self.is_closed = True
        if self.unread or not self.is_established:
            self.error = self.error or errno.ECONNABORTED

    # ------------------------------------------------------------ receiving

    def is_next(self, segment: Segment) -> bool:
        """Whether it continues the stream, and so is neither a duplicate nor early."""
        return segment.place == self._expected

    def receive(self, segment: Segment, now: int) -> None:
        """Take a segment from the peer."""
        if type(segment) is Reset:
            self.error = errno.ECONNRESET if self.is_established else errno.ECONNREFUSED
            return
        if segment.offer and segment.offer != self._offer:
            if self._offer:
                self.error = errno.ECONNABORTED if self.is_offered else errno.ECONNRESET
                return
            self._offer = segment.offer
        self._heard_at = now
        if self.keep_alive is not None:
            self.keep_alive.hear(now)
        self._take_acknowledgement(segment, now)
        if type(segment) is Probe:
            self._owes = True
        elif type(segment) is not Ack:
            self._take_piece(segment)
        if not self.is_established:
            self.is_established = self._expected > 0 and segment.acknowledged > 0

    def _take_acknowledgement(self, segment: Segment, now: int) -> None:
        under_way = self._under_way
        while under_way and under_way[0].place < segment.acknowledged:
            under_way.popleft()
            self._retry = RETRY
            self.retry_at = now + RETRY if under_way else None
            self._must_repeat = segment.acknowledged < self._doubtful  # The next one is lost too (RFC 6582).
        if segment.limit > self._limit:
            if under_way and 0 < self._limit <= under_way[0].place < segment.limit:
                self._must_repeat = True  # There was no room for it, and now there is.
            self._limit = segment.limit

    def _take_piece(self, segment: Segment) -> None:
        self._owes = True
        early = self._early
        if 0 <= segment.place - self._expected < BUFFER - len(self.unread):
            early[segment.place] = segment
        while self._expected in early:
            found = early.pop(self._expected)
            self._expected += len(found.data) or 1
            self.unread += found.data
            if type(found) is Fin:
                self.has_peer_ended = True
        if self.is_closed and self.unread:
            self.error = errno.ECONNABORTED

    # ------------------------------------------------------------ sending

    def check_timeout(self, now: int) -> None:
        """If an acknowledgement is overdue, plan to send again, or give up."""
        if (due := self.due) is None or now < due:
            return
        if self.retry_at is None and self.keep_alive is not None:
            self._must_probe = self.keep_alive.probe(now)
            self.error = 0 if self._must_probe else errno.ETIMEDOUT
            return
        if now >= self._heard_at + GIVE_UP:
            self.error = errno.ETIMEDOUT
        self._retry = min(2 * self._retry, LONGEST_RETRY)
        self._must_repeat = True
        self._doubtful = self._sent
        self.retry_at = now + self._retry

    def output(self, now: int) -> list[Segment]:
        """The segments to send now."""
        if self.error:
            return [Reset(self.port, self.peer.port, self.number)] if self.error == errno.ECONNABORTED else []
        under_way = self._under_way
        expected = self._expected
        room = self._expected + BUFFER - len(self.unread)
        pieces = [under_way[0]] if self._must_repeat and under_way else []
        while (self.unsent or self.is_ending or not self._sent) and (piece := self._next_piece()):
            if not under_way:
                self._heard_at = now
                self.retry_at = now + self._retry
            self._sent += len(piece.data) or 1
            under_way.append(piece)
            pieces.append(piece)
        if not pieces:
            if not self._owes and not self._must_probe and room - self._offered < BUFFER // 2:
                return []
            pieces.append(Piece(Probe if self._must_probe else Ack, self._sent, b""))
        self._owes = False
        self._must_repeat = False
        self._must_probe = False
        self._offered = room
        segments = []
        peer_port = self.peer.port
        for each in pieces:
            segments.append(
                each.kind(self.port, peer_port, self.number, each.place, expected, room, each.data, self._offer)
            )
        return segments

    def _next_piece(self) -> Piece | None:
        """One piece may exceed the peer's limit. It is repeated until there is room, in case that news gets lost."""
        if not self._sent:
            return Piece(Syn, 0, b"")
        if not self.is_established or self._has_ended or (self._under_way and self._sent >= self._limit):
            return None
        if data := bytes(self.unsent[:LARGEST]):
            del self.unsent[:LARGEST]
            return Piece(Data, self._sent, data)
        self._has_ended = self.is_ending
        return Piece(Fin, self._sent, b"") if self.is_ending else None


class Transport:
    """All connections and open ports of a node."""

    def __init__(self, rng: RandomStream, at_once: bool = False) -> None:
        """`at_once` says whether its packets leave without waiting for the node's disk."""
        self._rng = rng
        self._at_once = at_once
        self.connections: dict[tuple[str, int, int], Connection] = {}
        """By the peer's node, the own port and the number."""
        self.backlogs: dict[int, deque[Connection]] = {}
        """By listening port: the connections that wait to be accepted."""
        self.mailboxes: dict[int, deque[tuple[Endpoint, bytes]]] = {}
        """By port: the datagrams that wait to be read."""
        self._outbox: list[Send] = []

    @property
    def retry_at(self) -> int | None:
        """When `check_timeouts` has something to do."""
        return min(
            (connection.retry_at for connection in self.connections.values() if connection.retry_at is not None),
            default=None,
        )

    def connect(self, port: int, peer: Endpoint) -> Connection:
        """Begin to open a connection."""
        number = self._rng.below(1 << 32)
        return self.connections.setdefault((peer.node, port, number), Connection(port, peer, number))

    def post(self, port: int, peer: Endpoint, data: bytes) -> None:
        """Send a datagram."""
        self._outbox.append(Send(peer.node, Datagram(port, peer.port, data), self._at_once))

    def receive(self, source: str, packet: Segment | Datagram, now: int) -> None:
        """Take a packet from the node `source`."""
        peer = Endpoint(source, packet.source_port)
        port = packet.target_port
        if isinstance(packet, Datagram):
            if port in self.mailboxes and len(self.mailboxes[port]) < MOST_DATAGRAMS:
                self.mailboxes[port].append((peer, packet.data))
            return
        key = source, port, packet.connection
        if type(packet) is Syn and not packet.acknowledged and port in self.backlogs:
            self.connections.setdefault(key, Connection(port, peer, packet.connection, self._rng.below(1 << 32) + 1))
        if key in self.connections:
            self._deliver(self.connections[key], packet, now)
        elif type(packet) not in (Reset, Ack):
            self._outbox.append(Send(source, Reset(port, peer.port, packet.connection), self._at_once))

    def _deliver(self, connection: Connection, segment: Segment, now: int) -> None:
        was_established = connection.is_established
        connection.receive(segment, now)
        if connection.is_offered and connection.is_established and not was_established:
            if connection.port in self.backlogs:
                self.backlogs[connection.port].append(connection)
            else:
                connection.error = errno.ECONNABORTED

    def check_timeouts(self, now: int) -> None:
        """Let every connection see whether an acknowledgement is overdue."""
        for connection in self.connections.values():
            connection.check_timeout(now)

    def output(self, now: int, only: Iterable[Connection] | None = None) -> list[Send]:
        """The packets to send now, of all connections or `only` of some. Connections that are over are forgotten."""
        sends = self._outbox
        self._outbox = []
        for connection in list(self.connections.values()) if only is None else only:
            for segment in connection.output(now):
                sends.append(Send(connection.peer.node, segment, self._at_once))
            if (connection.error or connection.has_peer_ended) and connection.is_over:
                self.connections.pop((connection.peer.node, connection.port, connection.number), None)
        return sends
