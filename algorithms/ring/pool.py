"""The Java driver's connections: one to each node, with heartbeats and reconnection (`ChannelPool`).

The constants are from its `reference.conf`. The oldest connection also serves as the control connection.
"""

from __future__ import annotations

from algorithms.connections import Disconnected, close
from algorithms.machine import Record, Saved, Send, SetTimer
from algorithms.ring import rules
from algorithms.ring.client import Request
from algorithms.ring.client_settings import RingClientSettings
from algorithms.ring.connections import NATIVE
from algorithms.ring.driver import DriverPolicies
from algorithms.ring.messages import ClientAck, ClientPing, NodeUp, RingResponse
from algorithms.ring.settings import RingSettings
from algorithms.units import SECOND

HEARTBEAT_INTERVAL = 30 * SECOND
ANSWER_TIMEOUT = 5 * SECOND
"""connect-timeout, init-query-timeout and heartbeat.timeout"""
BASE_DELAY = SECOND
MAX_DELAY = 60 * SECOND
MAX_ORPHANS = 256
EVENT_WINDOW = SECOND
"""topology-event-debouncer.window"""


class Connection:
    """What the driver knows of its connection to one node, or of its attempts to get one. Each has one timer."""

    def __init__(self) -> None:
        self.heard_at: int | None = None
        self.awaits_ack = False
        """Whether a heartbeat or an attempt to connect is under way."""
        self.orphans: dict[int, None] = {}
        """The requests that have timed out, and have had no answer since."""
        self.delay = BASE_DELAY
        """The pause before the next attempt."""


class PooledDriver(DriverPolicies):
    """The driver on TCP."""

    def __init__(
        self, name: str, servers: tuple[str, ...], settings: RingClientSettings, store: RingSettings | None = None
    ) -> None:
        super().__init__(name, servers, settings, store)
        self._connections: dict[str, Connection] = {}
        """By node, the oldest first."""

    def _start(self, saved: Saved) -> None:
        super()._start(saved)
        for server in self._servers:
            self._connections[server] = Connection()
            self._ask_for_ack(server)

    def _on_response(self, source: str, message: Record) -> None:
        connection = self._connections.get(source)
        if type(message) is RingResponse:
            if connection is not None:
                connection.heard_at = self._now
                connection.orphans.pop(message.sequence, None)
            known = self._servers
            super()._on_response(source, message)
            if self._servers != known:
                self._connect_to_new_members()
        elif connection is None:
            return
        elif type(message) is ClientAck and connection.awaits_ack:
            self._acknowledged(source, connection)
        elif type(message) is Disconnected:
            self._close(source, "ClosedConnectionException")
        elif type(message) is NodeUp and message.node in self._closed and source == self._control_node():
            self._effects.append(SetTimer(f"up {message.node}", EVENT_WINDOW, EVENT_WINDOW))

    def _control_node(self) -> str | None:
        return next((server for server in self._connections if server not in self._closed), None)

    def _on_timer(self, timer: str) -> None:
        what, _, server = timer.partition(" ")
        if what == "connection":
            self._look_after(server, self._connections[server])
        elif what != "up":
            super()._on_timer(timer)
        elif server in self._closed and not self._connections[server].awaits_ack:
            self._reconnect(server)

    def _look_after(self, server: str, connection: Connection) -> None:
        """The connection's timer has run out. A heartbeat is sent only after silence (`HeartbeatHandler`)."""
        if server not in self._servers:
            self._hang_up(server)
            del self._connections[server]
            self._closed.pop(server, None)
        elif connection.awaits_ack:
            self._hang_up(server)
            self._close(server, "HeartbeatException")
        elif server in self._closed:
            self._reconnect(server)
        elif connection.heard_at is not None and 0 <= self._now - connection.heard_at < HEARTBEAT_INTERVAL:
            self._wait(server, connection.heard_at + HEARTBEAT_INTERVAL - self._now)
        else:
            self._ask_for_ack(server)

    def _wait(self, server: str, shortest: int, longest: int = 0) -> None:
        self._effects.append(SetTimer(f"connection {server}", shortest, longest or shortest))

    # ------------------------------------------------------------ connecting

    def _connect_to_new_members(self) -> None:
        for server in self._servers:
            if server not in self._connections:
                self._connections[server] = Connection()
                self._closed[server] = None
                self._ask_for_ack(server)

    def _reconnect(self, server: str) -> None:
        if self._connections[server].orphans:
            self._hang_up(server)
        self._ask_for_ack(server)

    def _ask_for_ack(self, server: str) -> None:
        self._connections[server].awaits_ack = True
        self._effects.append(Send(server, ClientPing()))
        self._wait(server, ANSWER_TIMEOUT)

    def _acknowledged(self, server: str, connection: Connection) -> None:
        connection.awaits_ack = False
        if server in self._closed:
            del self._closed[server], self._connections[server]
            connection = self._connections[server] = Connection()
            self._explain(rules.CONNECTED, server=server)
        elif connection.heard_at is None:
            # The application may have started at any time before, so the first heartbeat can come at any time.
            connection.heard_at = self._now - HEARTBEAT_INTERVAL
            self._wait(server, 0, HEARTBEAT_INTERVAL)
            return
        connection.heard_at = self._now
        self._wait(server, HEARTBEAT_INTERVAL)

    # ------------------------------------------------------------ closing

    def _hang_up(self, server: str) -> None:
        self._connections[server].orphans.clear()
        self._effects.append(close(server, NATIVE.name, self._name))

    def _stop_using(self, server: str) -> None:
        """The pauses between attempts double, and vary by 15% (`ExponentialReconnectionPolicy`)."""
        if server not in self._closed:
            self._closed[server] = None
            self._explain(rules.DISCONNECTED, server=server)
        connection = self._connections[server]
        connection.awaits_ack = False
        delay = connection.delay
        self._wait(server, max(BASE_DELAY, delay * 85 // 100), min(MAX_DELAY, delay * 115 // 100))
        connection.delay = min(2 * delay, MAX_DELAY)

    def _orphan(self, request: Request) -> None:
        """With too many, the connection takes no more requests, and stays open until the next attempt replaces it."""
        connection = self._connections.get(request.server)
        if connection is not None and request.server not in self._closed:
            connection.orphans[request.sequence] = None
            if len(connection.orphans) > MAX_ORPHANS:
                self._stop_using(request.server)

    def _orphan_count(self, server: str) -> int:
        """A refusal can name a new member, and be retried before there is a connection to it."""
        connection = self._connections.get(server)
        return len(connection.orphans) if connection else 0

    # ------------------------------------------------------------ changes of members

    def _is_down(self, server: str) -> bool:
        return self._settings.avoid_down_nodes and server in self._closed

    def _mark_down(self, server: str) -> None:
        """A try without an answer does not end its connection."""
