"""A broker's end of the connections of its clients (Kafka's SocketServer, and TCP).

Only a client with `keep_connections` opens one. Each of its requests is carried out once, however often it arrives.
"""

from __future__ import annotations

from algorithms.broker.messages import (
    ApiVersionsRequest,
    ApiVersionsResponse,
    ConnectionReset,
    Overdue,
    PacketLost,
    Request,
)
from algorithms.broker.state import Connection, State
from algorithms.machine import Record, Send

REMEMBERED = 100
"""How many requests of a connection the broker recognises if they arrive again. Open ones are kept longest."""


def accept(state: State, source: str, request: ApiVersionsRequest) -> None:
    """Open a connection. A broker listens from when it is first unfenced (BrokerServer.startup) until it stops."""
    if not state.was_unfenced or state.is_shut_down:
        state.send(source, ConnectionReset(request.client_id, 0))
        return
    known = state.connections.get(source)
    if known is None or known.client_id != request.client_id:
        state.connections[source] = Connection(request.client_id)
    state.send(source, ApiVersionsResponse(request.client_id, request.correlation_id))


def is_repeated(state: State, source: str, request: Request) -> bool:
    """Whether the request has arrived before. If it was answered, the answer is sent again."""
    connection, number = state.connections[source], request.correlation_id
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
        del answers[next((each for each, answer in answers.items() if answer is not None), next(iter(answers)))]
    return False


def overdue(state: State, source: str, request: Overdue) -> None:
    """Tell the client if it waits in vain."""
    connection, number = state.connections.get(source), request.correlation_id
    if connection is None or connection.client_id != request.client_id:
        state.send(source, ConnectionReset(request.client_id, 0))
    elif number not in connection.answers or connection.answers[number] is not None:
        state.send(source, PacketLost(request.client_id, number))


def close_all(state: State) -> list[Send]:
    """The packets that end all connections."""
    connections, state.connections = state.connections, {}
    return [Send(client, ConnectionReset(each.client_id, 0)) for client, each in connections.items()]


def refuse(message: Record) -> Record | None:
    """The operating system's answer after the process has ended. Other brokers go by heartbeats, and need none."""
    return ConnectionReset(message.client_id, 0) if isinstance(message, ApiVersionsRequest | Overdue) else None
