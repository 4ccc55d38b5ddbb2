"""A broker that imitates its clients' connections. Only clusters without TCP need it.

Only a client with `keep_connections` opens one. Each of its requests is carried out once, however often it arrives.
"""

from __future__ import annotations

from typing import Any

from algorithms.broker.machine import BrokerMachine
from algorithms.broker.messages import (
    ApiVersionsRequest,
    ApiVersionsResponse,
    ConnectionReset,
    Overdue,
    PacketLost,
    Request,
    Response,
)
from algorithms.broker.state import State
from algorithms.machine import Record, Send
from algorithms.without_tcp import Refusal

REMEMBERED = 100
"""How many requests of a connection the broker recognises if they arrive again. Open ones are kept longest."""


class Connection:
    """The connection of one life of a client."""

    __slots__ = ("answers", "client_id")

    def __init__(self, client_id: str) -> None:
        self.client_id = client_id
        self.answers: dict[int, Response | None] = {}
        """By correlation id: the latest requests that have arrived, each with its answer once there is one."""


class StateWithoutTcp(State):
    def __init__(self, *arguments: Any) -> None:
        super().__init__(*arguments)
        self.connections: dict[str, Connection] = {}
        """By client node."""
        self.repeated: Record | None = None
        """The last request that arrived a second time. That turn decides nothing, so checks leave it out."""

    def send(self, target: str, message: Record) -> None:
        super().send(target, message)
        if target in self.connections and isinstance(message, Response) and type(message) is not PacketLost:
            connection = self.connections[target]
            if message.client_id == connection.client_id and message.correlation_id in connection.answers:
                connection.answers[message.correlation_id] = message

    def stop_listening(self) -> None:
        self.effects += close_all(self)


class BrokerWithoutTcp(BrokerMachine):
    state_type = StateWithoutTcp
    state: StateWithoutTcp

    def _receive(self, source: str, message: Record) -> None:
        state = self.state
        if source in state.connections and isinstance(message, Request) and is_repeated(state, source, message):
            return
        if type(message) is ApiVersionsRequest:
            accept(state, source, message)
        elif type(message) is Overdue:
            overdue(state, source, message)
        else:
            super()._receive(source, message)

    def reset_connections_at_exit(self) -> list[Send]:
        """See `HasConnections`."""
        return close_all(self.state) if self.state.settings.kill_resets_connections else []

    def refusal_after_exit(self) -> Refusal | None:
        """See `Listens`."""
        return refuse if self.state.settings.kill_resets_connections else None


def accept(state: StateWithoutTcp, source: str, request: ApiVersionsRequest) -> None:
    """Open a connection, or refuse it."""
    if not state.is_listening:
        state.send(source, ConnectionReset(request.client_id, 0))
        return
    known = state.connections.get(source)
    if known is None or known.client_id != request.client_id:
        state.connections[source] = Connection(request.client_id)
    state.send(source, ApiVersionsResponse(request.client_id, request.correlation_id))


def is_repeated(state: StateWithoutTcp, source: str, request: Request) -> bool:
    """Whether the request has arrived before. If it was answered, the answer is sent again."""
    connection = state.connections[source]
    number = request.correlation_id
    if request.client_id != connection.client_id or not number or type(request) is Overdue:
        return False
    answers = connection.answers
    if number in answers:
        state.repeated = request
        if (answer := answers[number]) is not None:
            state.send(source, answer)
        return True
    answers[number] = None
    if len(answers) > REMEMBERED:
        del answers[
            next((request_id for request_id, answer in answers.items() if answer is not None), next(iter(answers)))
        ]
    return False


def overdue(state: StateWithoutTcp, source: str, request: Overdue) -> None:
    """Tell the client if it waits in vain."""
    connection = state.connections.get(source)
    number = request.correlation_id
    if connection is None or connection.client_id != request.client_id:
        state.send(source, ConnectionReset(request.client_id, 0))
    elif number not in connection.answers or connection.answers[number] is not None:
        state.send(source, PacketLost(request.client_id, number))


def close_all(state: StateWithoutTcp) -> list[Send]:
    """The packets that end all connections."""
    connections = state.connections
    state.connections = {}
    return [Send(client, ConnectionReset(connection.client_id, 0)) for client, connection in connections.items()]


def refuse(message: Record) -> Record | None:
    """The operating system's answer after the process has ended. Other brokers go by heartbeats, and need none."""
    return ConnectionReset(message.client_id, 0) if isinstance(message, ApiVersionsRequest | Overdue) else None
