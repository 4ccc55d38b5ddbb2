"""The session of a client that reaches brokers as Kafka's NetworkClient does.

A request waits for its connection. A timeout ends that connection with all its requests, and the client then looks for
other leaders. So it notices a killed broker at once, and a silent one after `request_timeout`. It also
refreshes its metadata after it has closed an idle connection.
"""

from __future__ import annotations

from algorithms.broker.client.metadata import MetadataSession
from algorithms.broker.client.session import Pending
from algorithms.broker.client_settings import BrokerClientSettings
from algorithms.broker.messages import MetadataRequest, ProduceRequest, Request
from algorithms.broker.tcp.channels import COORDINATOR, DATA, channel_of
from algorithms.broker.tcp.connection import Connection, Status
from algorithms.machine import CancelTimer, Send


class TcpSession(MetadataSession):
    def __init__(self, name: str, servers: tuple[str, ...], settings: BrokerClientSettings) -> None:
        super().__init__(name, servers, settings)
        self._connections: dict[tuple[str, str], Connection] = {}
        """By broker and channel."""
        self._unsent: dict[int, None] = {}
        """The correlation ids of the requests that wait for their connection."""
        self._used_at: dict[tuple[str, str], int] = {}
        """By broker and channel: when the last request or handshake ended (local us), oldest first."""

    def connection(self, broker: str, channel: str) -> Connection:
        connection = self._connections.get((broker, channel))
        if connection is None:
            backoff = self.settings.reconnect_backoff, self.settings.reconnect_backoff_max
            connection = self._connections[broker, channel] = Connection(self.name, broker, channel, backoff)
        return connection

    def _connection_of(self, pending: Pending) -> Connection:
        return self.connection(pending.target, channel_of(pending.request, False).name)

    def _requests_on(self, connection: Connection) -> dict[int, Pending]:
        return {
            number: request for number, request in self._pending.items() if self._connection_of(request) is connection
        }

    # ------------------------------------------------------------ requests

    def is_ready(self, broker: str) -> bool:
        return self.connection(broker, DATA).ready(self.effects)

    def _transmit(self, target: str, request: Request, timeout: int) -> None:
        if not self._unsent and self.connection(target, channel_of(request, False).name).ready(self.effects):
            self.effects.append(Send(target, request))
        else:
            self._unsent[request.correlation_id] = None
        self.timer(f"request {request.correlation_id}", timeout)

    def send_unanswered(self, target: str, request: ProduceRequest) -> None:
        super().send_unanswered(target, request)
        self.mark_used(self.connection(target, DATA))

    def _end(self, number: int) -> Pending | None:
        pending = super()._end(number)
        if pending is not None:
            self.mark_used(self._connection_of(pending))
        return pending

    def mark_used(self, connection: Connection) -> None:
        """Restart the time for which a connection has been idle."""
        key = connection.peer, connection.channel
        self._used_at.pop(key, None)
        self._used_at[key] = self.now

    def close_idle(self) -> None:
        """`close` the connections that have had no request for `connections_max_idle`.

        Like Kafka's client, it checks that whenever it runs, and sets no timer (Selector.maybeCloseOldestConnection).
        """
        limit = self.settings.connections_max_idle
        while limit and self._used_at:
            key, used_at = next(iter(self._used_at.items()))
            if self.now - used_at < limit:
                return
            del self._used_at[key]
            connection = self._connections[key]
            if connection.status is Status.READY and not self._requests_on(connection):
                self.close(connection)

    def flush(self) -> None:
        """At the end of each turn: send the requests whose connection is ready, and connect for the others."""
        if self._wants_metadata and not self._is_quiet:
            self._ask_for_metadata()
        for number in tuple(self._unsent):
            pending = self._pending.get(number)
            if pending is None:
                del self._unsent[number]
            elif self._connection_of(pending).ready(self.effects):
                del self._unsent[number]
                self.effects.append(Send(pending.target, pending.request))

    def expired(self, number: int) -> list[Pending]:
        if number not in self._pending:
            return []
        if number in self._unsent:
            return [self._pending.pop(number)]
        return self.close(self._connection_of(self._pending[number]))

    def close(self, connection: Connection) -> list[Pending]:
        """End a connection. Returns the requests that end with it."""
        connection.close(self.effects)
        ended = self._requests_on(connection)
        for number, request in ended.items():
            self._end(number)
            self.effects.append(CancelTimer(f"request {number}"))
            if request.purpose == "metadata":
                self._keep_quiet()
        self.refresh()
        return list(ended.values())

    def leave_coordinator(self, group: str) -> list[Pending]:
        """Forget the group's coordinator, and `close` the connection to it."""
        broker = self._coordinators.pop(("GROUP", group), "")
        return self.close(self.connection(broker, COORDINATOR)) if broker else []

    # ------------------------------------------------------------ whom to ask

    def refresh(self) -> None:
        self._wants_metadata = not self.is_asking("session", "metadata")

    def _ask_for_metadata(self) -> None:
        """This request waits for no connection: it goes to the first broker that can take it."""
        broker = self.any_broker()
        if self.is_ready(broker) and not self._is_full(broker):
            self._wants_metadata = False
            self.ask(broker, MetadataRequest("", 0, tuple(self._wanted)), "session", "metadata")

    def any_broker(self, but: str = "") -> str:
        """The broker with the fewest open requests, if possible one that is connected (`leastLoadedNode`)."""
        self._turn += 1
        among = [broker for broker in self.brokers if broker != but] or list(self._servers)
        if all(self.connection(broker, DATA).status is Status.BACKING_OFF for broker in among):
            among += self._servers  # The bootstrap servers (KIP-899).
        first = self._turn % len(among)
        return min(among[first:] + among[:first], key=self._load)

    def metadata_sources(self) -> tuple[str, ...]:
        connected = (broker for broker in self.brokers if self._is_connected(broker))
        return tuple(connected) or super().metadata_sources()

    def _is_connected(self, broker: str) -> bool:
        connection = self._connections.get((broker, DATA))
        return connection is not None and connection.status is Status.READY

    def _load(self, broker: str) -> tuple[bool, Status, int, int]:
        connection = self.connection(broker, DATA)
        return self._is_full(broker), connection.status, connection.failures, len(self._requests_on(connection))

    def _is_full(self, broker: str) -> bool:
        sent = sum(request.target == broker and request.purpose == "produce" for request in self._pending.values())
        return sent >= self.settings.max_in_flight
