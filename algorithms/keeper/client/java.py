"""ZooKeeper's Java client over TCP (`ClientCnxn` and `StaticHostProvider` of 3.9).

It repeats nothing. Whenever a connection ends or an attempt to connect fails, all its operations fail, also reads and
those that were never sent. Recipes stand above it and try again, and after an expiry the application opens a new
session at once.
"""

from __future__ import annotations

from msgspec.structs import replace

from algorithms.channels.over_tcp import TcpChannels
from algorithms.connections import Disconnected
from algorithms.keeper import rules
from algorithms.keeper.client import session
from algorithms.keeper.client.commands import Operation
from algorithms.keeper.client.machine import KeeperClient
from algorithms.keeper.client.state import Client
from algorithms.keeper.client_settings import KeeperClientSettings
from algorithms.keeper.errors import Error
from algorithms.keeper.messages import ConnectRequest, ConnectResponse, Gone
from algorithms.machine import Failed, Record
from algorithms.units import MS, SECOND

CLEAN_UP = 100 * MS
"""The pause between closing a socket and failing the operations (`ClientCnxnSocketNIO.cleanup`)."""
AFTER_ROUND = SECOND
"""The further pause when every other server has been tried."""
NOT_CONNECTED = f"{Error.CONNECTIONLOSS.name}: the client has no connection"


class JavaState(Client):
    """The timer `retry` runs twice between two attempts: until the operations fail, and then for the backoff."""

    is_cleaning_up = False

    def ask_to_connect(self, request: ConnectRequest) -> None:
        self.send(replace(request, connect_timeout=self.connect_timeout))
        # TCP gives up first. So this timer runs out only if the server's operating system has accepted the connection.
        self.set_timer("connect", self.connect_timeout + MS)

    def back_off(self) -> None:
        self.is_cleaning_up = True
        self.set_timer("retry", CLEAN_UP)


class JavaClient(KeeperClient):
    """It tries the servers in the order of `shuffled`."""

    state: JavaState

    def __init__(
        self, name: str, shuffled: tuple[str, ...], settings: KeeperClientSettings, resource_node: str
    ) -> None:
        self.state = JavaState(name, shuffled, settings, resource_node)
        self.state.channels = self._channels = TcpChannels(name, label="client")
        self._round_ends_at = shuffled[0]
        """The server that has accepted the session last, or that was asked for it first."""

    def _receive(self, source: str, message: Record) -> None:
        if type(message) is not Disconnected:
            super()._receive(source, message)
            return
        for event in self._channels.ended(source, message):
            self._happened(event)
            if message.cause == "timed out" and self._is_overdue:
                self._expire(gives_up=True)

    def from_server(self, message: Record) -> None:
        client = self.state
        match message:
            case Gone("expired"):  # A real server only closes the connection, and the next one says why.
                session.try_another(client, rules.SERVER_SAYS.words(server=client.server, answer=message.why))
            case ConnectResponse(session_id=0, refused=""):
                self._expire(gives_up=False)
            case ConnectResponse(refused=""):
                self._round_ends_at = client.server
                if client.server in client.servers:  # A script may have chosen it.
                    client.attempts = client.servers.index(client.server) + 1
                super().from_server(message)
            case _:
                super().from_server(message)

    def _on_timer(self, timer: str) -> None:
        client = self.state
        if timer == "connect":
            client.heard_at = client.sent_at  # An accepted connection counts as a sign of life, even if it is silent.
        if timer == "retry" and client.is_cleaning_up:
            self._clean_up()
        elif timer == "retry" and self._is_overdue:
            self._expire(gives_up=True)
        else:
            super()._on_timer(timer)

    def _clean_up(self) -> None:
        client = self.state
        client.is_cleaning_up = False
        self._fail_operations(NOT_CONNECTED)
        further = AFTER_ROUND if client.next_server == self._round_ends_at else 0
        client.set_timer("retry", client.settings.backoff_shortest + further, client.settings.backoff_longest + further)

    @property
    def _is_overdue(self) -> bool:
        """Whether no server was reached for 4/3 of the timeout. The client then takes its session for expired."""
        client = self.state
        return client.session_id != 0 and client.now - client.heard_at >= client.timeout * 4 // 3

    def _expire(self, gives_up: bool) -> None:
        self._fail_operations(Error.SESSIONEXPIRED.reason)
        session.expire(self.state, gives_up)
        self._round_ends_at = self.state.server

    def _fail_operations(self, reason: str) -> None:
        """None of them has changed anything: the changes that were sent have ended with their connection."""
        waiting = self.state.requests.waiting
        for pending in tuple(waiting):
            if isinstance(pending.asker, Operation):
                waiting.remove(pending)
                self.state.end(pending.asker.request_id, Failed(reason))
