"""A client over TCP: it passes what happens to a connection on to its session."""

from __future__ import annotations

from algorithms.broker.client.machine import BrokerClient
from algorithms.broker.client_settings import BrokerClientSettings
from algorithms.broker.messages import ApiVersionsResponse
from algorithms.broker.tcp.consumer import JavaConsumer
from algorithms.broker.tcp.phases import Phases
from algorithms.broker.tcp.session import TcpSession
from algorithms.connections import Disconnected
from algorithms.machine import Record


class TcpClient(BrokerClient):
    """Without `keep_connections`, a client takes no notice of connections, and goes by its timeouts alone."""

    def __init__(self, name: str, servers: tuple[str, ...], settings: BrokerClientSettings, phases: Phases) -> None:
        super().__init__(name, servers, settings)
        self._phases = phases

    def _receive(self, source: str, message: Record) -> None:
        if type(message) is not Disconnected:
            super()._receive(source, message)

    def _step(self) -> None:
        super()._step()
        now = self.session.clock - self.wall_offset
        if now < self._phases.until:
            self._phases.align(self.session.effects, now)


class JavaClient(TcpClient):
    """A client with `keep_connections`."""

    session_type = TcpSession
    consumer_type = JavaConsumer
    session: TcpSession

    def _receive(self, source: str, message: Record) -> None:
        session = self.session
        if type(message) is Disconnected:
            self._unanswered(session.close(session.connection(source, message.channel)))
        elif type(message) is ApiVersionsResponse:
            connection = session.connection(source, message.channel)
            connection.connected(session.effects)
            session.mark_used(connection)
        else:
            BrokerClient._receive(self, source, message)

    def _on_timer(self, timer: str) -> None:
        if not timer.startswith("connection "):
            super()._on_timer(timer)
            return
        _, channel, broker = timer.split(" ")
        connection = self.session.connection(broker, channel)
        if not connection.end_backoff():
            self._unanswered(self.session.close(connection))

    def _step(self) -> None:
        super()._step()
        self.session.flush()
