"""The TCP of a gateway or a server, with its timer."""

import errno

from algorithms.machine import Effect, SetTimer
from nodes.random_streams import RandomStream
from playground.usercode.hosts.program import Connection, Endpoint, Segment, Transport

RETRANSMIT = "retransmit"


class Sockets:
    """It adds to the list `effects`. Packets wait for the machine's disk. Times are microseconds."""

    def __init__(self, rng: RandomStream, effects: list[Effect]) -> None:
        self.transport = Transport(rng)
        self.effects = effects
        self._touched: dict[Connection, None] = {}
        self._timer: int | None = None

    def connect(self, port: int, peer: Endpoint) -> Connection:
        connection = self.transport.connect(port, peer)
        self._touched[connection] = None
        return connection

    def write(self, connection: Connection, data: bytes) -> None:
        connection.unsent += data
        self._touched[connection] = None

    def end(self, connection: Connection) -> None:
        """Send no more after what is written."""
        connection.is_ending = True
        self._touched[connection] = None

    def reset(self, connection: Connection) -> None:
        connection.error = connection.error or errno.ECONNABORTED
        self._touched[connection] = None

    def receive(self, source: str, segment: Segment, now: int) -> Connection | None:
        """The connection that the segment belongs to, if there is one."""
        self.transport.receive(source, segment, now)
        connection = self.transport.connections.get((source, segment.target_port, segment.connection))
        if connection is not None:
            self._touched[connection] = None
        return connection

    def on_timer(self, now: int) -> list[Connection]:
        """All connections, of which some may have timed out."""
        self._timer = None
        self.transport.check_timeouts(now)
        self._touched = dict.fromkeys(self.transport.connections.values())
        return list(self._touched)

    def flush(self, now: int) -> None:
        touched = self._touched
        self._touched = {}
        self.effects += self.transport.output(now, touched)
        due = min((each.due for each in touched if each.due is not None), default=None)
        if due is not None and (self._timer is None or due < self._timer):
            self._timer = due
            wait = max(1, due - now)
            self.effects.append(SetTimer(RETRANSMIT, wait, wait))
