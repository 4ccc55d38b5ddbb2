"""A Redis server as a machine: it joins its clients, its engine and its part in replication.

Each turn has the same order as Redis' event loop: carry out the commands, write the append-only file, and only then
reply. With `appendfsync always` the replies therefore wait for the disk.
"""

from collections import deque
from collections.abc import Sequence
from typing import get_args

from algorithms.machine import (
    Answer,
    Asked,
    Effect,
    Event,
    Failed,
    Received,
    Record,
    Saved,
    Send,
    SetTimer,
    TimerFired,
    WallClock,
)
from algorithms.redis_server.machine import TIMERS, Replication
from algorithms.redis_server.messages import Message
from algorithms.redis_server.settings import RedisSettings
from algorithms.units import SECOND
from nodes.random_streams import RandomStream
from playground.protocols.redis_server.engine.calls import Close, Describe, Load, Orders, Output, Role, Run
from playground.protocols.redis_server.messages import (
    PORT,
    Frame,
    NotPrimary,
    Position,
    Reply,
    Request,
    Unpacker,
    packed,
)
from playground.protocols.redis_server.process import EngineProcess
from playground.protocols.redis_server.sockets import RETRANSMIT, Sockets
from playground.protocols.redis_server.views import RedisView
from playground.usercode.hosts.program import Connection, KeepAlive, Segment, Transport
from playground.usercode.hosts.program.calls import EPOCH

LOADED = "loaded"
DUE = "due"
"""The timer for the next key that expires, or the next blocked client that times out."""
TCP_KEEPALIVE = 300 * SECOND
"""Redis' default. It then probes three times, a third of this time apart."""
LONGEST_WAIT = 3_600 * SECOND
SLOW_RESTARTS = 0.5
"""Redis accepts connections before it has read its data. This share of the restarts takes a noticeable time for
that."""
LONGEST_LOADING = 1 * SECOND


class RealClient:
    """The connection of a gateway."""

    def __init__(self, number: int, connection: Connection) -> None:
        self.number = number
        self.connection = connection
        self.unpacker = Unpacker()


class SimulatedClient:
    """A client node that sends plain messages. `unanswered` are the numbers of its requests."""

    def __init__(self, number: int, node: str) -> None:
        self.number = number
        self.node = node
        self.last = 0
        self.unanswered = deque[int]()


class RedisServer(WallClock):
    """The engine's process starts with the first request, so a replica usually has none."""

    def __init__(
        self, name: str, nodes: tuple[str, ...], settings: RedisSettings, seed: str = "", loads_slowly: bool = False
    ) -> None:
        self._loads_slowly = loads_slowly
        self._is_loading = False
        self._name = name
        self._nodes = nodes
        self._settings = settings
        self._seed = seed
        self._effects: list[Effect] = []
        self._orders: Orders = []
        self._clients: dict[int, RealClient | SimulatedClient] = {}
        self._by_peer: dict[Connection | str, RealClient | SimulatedClient] = {}
        self._accepted = self._blocked = self._asked_at = 0
        self._engine: EngineProcess | None = None
        self._role: Role | None = None
        self._loaded = (-1, 0)
        """What the engine has of the log: after how many replacements, and how many entries."""
        self._due: int | None = None
        """The Unix time of the timer `DUE`."""
        self.epoch = EPOCH
        """The Unix time at which virtual time began (us)."""
        self.replication: Replication | None = None

    @property
    def transport(self) -> Transport:
        return self._sockets.transport

    def handle(self, event: Event, now: int) -> Sequence[Effect]:
        """Take one turn. Raises Refused."""
        is_due = False
        if type(event) is Received:
            self._receive(event.source, event.message, now)
        elif type(event) is TimerFired:
            is_due = self._on_timer(event.name, now)
        elif type(event) is Asked:
            self._effects.append(Answer(event.request_id, Failed(f"{self._name} is a server")))
        else:
            self._boot(event.saved, now)
        self._run_engine(now, is_due)
        self._sockets.flush(now)
        effects = self._effects.copy()
        self._effects.clear()
        return effects

    @property
    def _state(self) -> Replication:
        assert self.replication is not None, "It has booted."
        return self.replication

    def view(self) -> RedisView:
        if (state := self.replication) is None:
            return RedisView()
        who = state.configuration
        log = state.log
        counts = len(log), log.synced, len(self._clients), self._blocked
        return RedisView("primary" if state.is_primary else "replica", who.epoch, who.primary, *counts)

    def unlogged_keys(self) -> list[bytes]:
        """The keys whose values differ from those that the log would bring back. For checks; it changes nothing."""
        if self._engine is None or self._unloaded():
            return []
        spare = EngineProcess(self._name, self._settings, self._seed, self._asked_at)
        spare.ask(self._asked_at, [Load(self._state.log.entries, is_whole=True)])
        own, logged = (engine.ask(self._asked_at, [Describe()]).contents for engine in (self._engine, spare))
        return [name.partition(b" ")[2] for name in sorted(own | logged) if own.get(name) != logged.get(name)]

    # ------------------------------------------------------------ events

    def _boot(self, saved: Saved, now: int) -> None:
        self.replication = Replication(self._name, self._nodes, self._settings, saved, now, self._effects)
        self._seed = f"{self._seed} {self._name} {self.replication.life}"
        self._sockets = Sockets(RandomStream(self._seed, "network"), self._effects)
        self.transport.backlogs[PORT] = deque()
        self._booted_at = now
        rng = RandomStream(self._seed, "loading")
        if self._loads_slowly and len(self.replication.log) and rng.random() < SLOW_RESTARTS:
            self._effects.append(SetTimer(LOADED, 1, LONGEST_LOADING))
            self._is_loading = True

    def _on_timer(self, name: str, now: int) -> bool:
        """Returns whether the engine has something to do."""
        if name in TIMERS:
            self._state.on_timer(name)
        elif name == LOADED:
            self._is_loading = False
        elif name == RETRANSMIT:
            for each in self._sockets.on_timer(now):
                self._read(each)
        else:
            self._due = None
        return name == DUE

    def _receive(self, source: str, message: Record, now: int) -> None:
        if isinstance(message, Segment):
            connection = self._sockets.receive(source, message, now)
            while self.transport.backlogs[PORT]:
                accepted = self.transport.backlogs[PORT].popleft()
                accepted.keep_alive = KeepAlive(TCP_KEEPALIVE, TCP_KEEPALIVE // 3, 3, now)
                self._add(accepted, RealClient(self._accepted + 1, accepted))
            if connection is not None:
                self._read(connection)
        elif type(message) is Request:
            self._take_request(source, message)
        elif isinstance(message, get_args(Message)):
            self._state.on_message(source, message, now)

    def _add(self, peer: Connection | str, client: RealClient | SimulatedClient) -> None:
        self._accepted += 1
        self._by_peer[peer] = self._clients[client.number] = client

    def _read(self, connection: Connection) -> None:
        if not isinstance(client := self._by_peer.get(connection), RealClient):
            return
        peer = f"{connection.peer.node}:{connection.peer.port}"
        for epoch, words in client.unpacker.take(connection.unread, tuple[int, list[bytes]]):
            self.epoch = epoch
            self._orders.append(Run(client.number, peer, words, self._is_loading))
        if connection.has_peer_ended or connection.error:
            self._orders.append(Close(client.number))

    def _take_request(self, node: str, request: Request) -> None:
        if node not in self._by_peer:
            self._add(node, SimulatedClient(self._accepted + 1, node))
        client = self._by_peer[node]
        assert isinstance(client, SimulatedClient), "Real clients go by their connection."
        if request.number <= client.last:  # The link has duplicated it, or let a later one overtake it.
            return
        client.last = request.number
        if self._state.is_primary:
            client.unanswered.append(request.number)
            self._orders.append(Run(client.number, f"{node}:0", list(request.words)))
        else:
            self._effects.append(Send(node, NotPrimary(request.number, self._state.configuration.primary)))

    # ------------------------------------------------------------ the engine

    def _run_engine(self, now: int, is_due: bool) -> None:
        state = self._state
        orders = self._orders
        self._orders = []
        closed = [order.connection for order in orders if type(order) is Close]
        if self._engine is None and len(orders) > len(closed):
            self._engine = EngineProcess(self._name, self._settings, self._seed, self.epoch + self._booted_at)
        if self._engine is not None:
            replicas = {
                replica: state.acknowledged[replica] for replica in state.others if replica in state.acknowledged
            }
            role = Role(state.configuration.primary, state.is_primary, state.has_enough_replicas(now), replicas)
            is_news = role != self._role and (self._blocked or not self._role or role.primary != self._role.primary)
            if (news := self._unloaded()) or orders or is_due or is_news:
                # The role comes last, because a new primary may expire keys only when it has all data.
                self._ask(self._engine, now, [*news, *([role] if role != self._role else []), *orders])
                self._role = role
        for each in closed:
            self._close(each)

    def _unloaded(self) -> list[Load]:
        log = self._state.log
        (replacements, loaded) = self._loaded
        if replacements != log.replacements:
            return [Load(log.entries, is_whole=True)]
        return [Load(log.entries[loaded:], is_whole=False)] if loaded < len(log) else []

    def _ask(self, engine: EngineProcess, now: int, orders: Orders) -> None:
        state = self._state
        unix_time = self.epoch + now + self.wall_offset
        result = engine.ask(unix_time, orders)
        self._asked_at = unix_time
        if result.writes:
            state.write(result.writes, unix_time)
        self._loaded = (state.log.replacements, len(state.log))
        self._blocked = result.blocked
        for each in result.outputs:
            self._deliver(each)
        # A timer that comes too early costs less than moving it in each turn.
        if result.due is not None and (self._due is None or result.due < self._due):
            wait = min(max(1, result.due - unix_time), LONGEST_WAIT)
            self._due = unix_time + wait
            self._effects.append(SetTimer(DUE, wait, wait))

    def _deliver(self, output: Output) -> None:
        client = self._clients.get(output.connection)
        written = Position(output.offset, self._state.history) if output.offset else None
        if output.kind == "close":
            self._close(output.connection)
        elif isinstance(client, RealClient):
            self._sockets.write(client.connection, packed(Frame(output.kind == "reply", output.data, written)))
        elif client is not None and output.kind == "reply":
            self._effects.append(Send(client.node, Reply(client.unanswered.popleft(), output.data, written)))

    def _close(self, number: int) -> None:
        client = self._clients.get(number)
        if isinstance(client, RealClient):
            del self._clients[number], self._by_peer[client.connection]
            self._sockets.end(client.connection)
        elif client is not None:
            client.unanswered.clear()
