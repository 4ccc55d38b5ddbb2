"""Follows what each client sends and receives, in the order of its channel. The checks of sessions build on this.

It reproduces what the client's machine delivers: each payload once, in order, and only from the present connection. It
observes the segments, and asks the machine only which connection it uses. Each connection of a real client counts as a
client of its own, under the name that its server knows it by: `app:7`.
"""

from collections.abc import Callable

from algorithms.channels.segment import Fragment, Segment
from algorithms.keeper.client.machine import KeeperClient
from algorithms.keeper.messages import ClientRequest, ConnectRequest, ConnectResponse, SetWatches
from algorithms.machine import Received, Record, Send
from nodes.observation import Booted, Observation, Turn
from nodes.world import World
from playground.systems.keeper.lookup import client_of

Heard = Callable[[str, int, Record], None]
"""Arguments: client, its session before this payload, payload."""
Sent = Callable[[str, int, Record], None]
"""Arguments: client, session, payload."""


class _Line:
    """The present connection of one client."""

    __slots__ = ("connection", "early", "expected", "sent", "server", "session_id")

    def __init__(self, server: str, connection: int, session_id: int) -> None:
        self.server = server
        self.connection = connection
        self.session_id = session_id
        self.expected = 1
        self.sent = 0
        self.early: dict[int, Record] = {}

    def take(self, segment: Segment) -> list[Record]:
        """Take a segment, and return the payloads that are now in order."""
        if segment.sequence >= self.expected and segment.carried is not None:
            self.early[segment.sequence] = segment.carried
        found = []
        while self.expected in self.early:
            if type(payload := self.early.pop(self.expected)) is not Fragment:
                found.append(payload)
            self.expected += 1
        return found


class Tapes:
    """Follows all clients of one service. `begun` is called for each new connection, with its session."""

    def __init__(
        self, world: World, service: str, clients: tuple[str, ...], heard: Heard, sent: Sent, begun: Heard
    ) -> None:
        self._world = world
        self._service = service
        self._clients = frozenset(clients)
        self._heard = heard
        self._sent = sent
        self._begun = begun
        self._lines: dict[str, _Line] = {}

    def observe(self, observation: Observation) -> None:
        if type(observation) is Turn:
            if observation.node in self._clients and observation.service == self._service:
                machine = client_of(self._world, observation.node, self._service)
                if machine is not None:
                    self._turn(observation, machine)
                else:
                    self._turn_of_gateway(observation)
        elif isinstance(observation, Booted):
            self._lines.pop(observation.node, None)

    def _turn(self, turn: Turn, machine: KeeperClient) -> None:
        line = self._lines.get(turn.node)
        event = turn.event
        client = machine.state
        if line is not None and type(event) is Received:
            self._receive(turn.node, line, event.source, event.message)
        if line is None or line.connection != client.connection or line.server != client.server:
            line = self._lines[turn.node] = _Line(client.server, client.connection, client.session_id)
            self._begun(turn.node, client.session_id, turn)
        line.session_id = client.session_id
        for effect in turn.effects:
            if type(effect) is Send:
                self._send(turn.node, line, effect)

    def _turn_of_gateway(self, turn: Turn) -> None:
        event = turn.event
        if type(event) is Received and type(event.message) is Segment:
            client = f"{turn.node}:{event.message.port}"
            if client in self._lines:
                self._receive(client, self._lines[client], event.source, event.message)
        for effect in turn.effects:
            if type(effect) is Send and type(effect.message) is Segment:
                self._send_for_real_client(f"{turn.node}:{effect.message.port}", effect, effect.message)

    def _send_for_real_client(self, client: str, effect: Send, segment: Segment) -> None:
        if segment.reset:
            self._lines.pop(client, None)
        elif client in self._lines:
            self._send(client, self._lines[client], effect)
        elif isinstance(segment.carried, ConnectRequest):
            self._lines[client] = _Line(effect.target, segment.connection, segment.carried.session_id)
            self._begun(client, segment.carried.session_id, segment.carried)

    def _receive(self, client: str, line: _Line, source: str, segment: Record) -> None:
        if not isinstance(segment, Segment) or segment.by_opener:
            return
        if (source, segment.connection) == (line.server, line.connection):
            for payload in line.take(segment):
                self._heard(client, line.session_id, payload)
                if segment.port and isinstance(payload, ConnectResponse):
                    line.session_id = payload.session_id

    def _send(self, client: str, line: _Line, effect: Send) -> None:
        segment = effect.message
        if type(segment) is not Segment or effect.target != line.server:
            return
        if segment.connection == line.connection and segment.sequence > line.sent:
            line.sent = segment.sequence
            if isinstance(segment.carried, ClientRequest | SetWatches):
                self._sent(client, line.session_id, segment.carried)
