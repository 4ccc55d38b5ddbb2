"""The gateway of real clients. It only counts their requests and passes them on; the server does all the work."""

import json
from collections import deque
from collections.abc import Collection, Iterator
from functools import cache, partial
from importlib.util import find_spec
from pathlib import Path

from algorithms.machine import Answer, Effect, Event, Record, Saved
from algorithms.redis_server.machine import CONFIGURATION
from algorithms.redis_server.messages import Configuration
from nodes.random_streams import RandomStream
from nodes.world import World
from playground.io import brief, visible
from playground.model import SocketOpened
from playground.protocols.redis import (
    ERRORS,
    LONGEST_NOTE,
    POLLS,
    PRELIMINARY,
    LockRecipes,
    Refusal,
    RequestReader,
    encoded,
    injected,
    note_reply,
    note_unserved,
)
from playground.protocols.redis_server import served
from playground.protocols.redis_server.messages import PORT, Frame, Position, Unpacker, packed
from playground.protocols.redis_server.process import require_libraries
from playground.protocols.redis_server.server import RedisServer
from playground.protocols.redis_server.sockets import Sockets
from playground.protocols.redis_server.views import RedisClientView
from playground.serve import OUTSIDE, Aborted, Connection, Gateway, ProtocolError, Slot
from playground.system_api import Adapter, Vocabulary
from playground.usercode.hosts.program import Connection as TcpConnection
from playground.usercode.hosts.program import Endpoint, Segment, Transport


@cache
def _names() -> tuple[str, ...]:
    """From fakeredis' own table, without importing fakeredis."""
    package = find_spec("fakeredis")
    assert package is not None, "The adapter has asked for it."
    table = json.loads(Path(str(package.origin)).with_name("commands.json").read_text(encoding="utf-8"))
    return tuple(sorted({name.split()[0].upper() for name in (*table, "wait", "role", "quit") if "." not in name}))


class Commands(Collection[str]):
    """The names of Redis' commands, for faults at the wire. They are read when a fault first names one."""

    def __iter__(self) -> Iterator[str]:
        return iter(_names())

    def __len__(self) -> int:
        return len(_names())

    def __contains__(self, name: object) -> bool:
        return name in _names()


COMMANDS = Commands()


FIRST_PORT = 32_768
PORTS = 28_000
WAITING = frozenset((
    "BLPOP", "BRPOP", "BLMPOP", "BLMOVE", "BRPOPLPUSH", "BZPOPMIN", "BZPOPMAX", "BZMPOP", "XREAD", "XREADGROUP", "WAIT",
))  # fmt: skip
"""A long wait for their replies is no stall."""


class ClientConnection(Connection):
    """`tcp` leads to the server. `asked` has the slot and the first words of each request that was sent on it."""

    def __init__(self, opened: SocketOpened, tcp: TcpConnection) -> None:
        super().__init__(opened)
        self.tcp = tcp
        self.unpacker = Unpacker()
        self.requests = RequestReader(self.buffer)
        self.asked = deque[tuple[Slot, list[bytes]]]()
        self.has_name = self.has_begun_work = False


class RedisServerGateway(Gateway[ClientConnection]):
    most_under_way = 1_000
    greetings = ("HELLO", "CLIENT")

    def __init__(self, name: str) -> None:
        super().__init__(name)
        self._locks = LockRecipes(self.leases)
        self.acknowledged: list[Position] = []
        """The writes whose replies have arrived in the last turn."""
        self._by_tcp: dict[TcpConnection, ClientConnection] = {}
        self._server = ""
        self._done = 0

    @property
    def transport(self) -> Transport:
        return self._sockets.transport

    def view(self) -> RedisClientView:
        waiting = sum(len(connection.asked) for connection in self.connections.values())
        return RedisClientView(server=self._server, done=self._done, waiting=waiting)

    def handle(self, event: Event, now: int) -> list[Effect]:
        self.acknowledged = []
        super().handle(event, now)
        self._sockets.effects = self.effects
        self._sockets.flush(now)
        return self.effects

    def on_start(self, saved: Saved) -> None:
        self._sockets = Sockets(RandomStream(self.name, self.now), self.effects)

    def accept(self, opened: SocketOpened) -> ClientConnection:
        self._server = opened.server
        tcp = self._sockets.connect(FIRST_PORT + opened.connection % PORTS, Endpoint(opened.server, PORT))
        connection = self._by_tcp[tcp] = ClientConnection(opened, tcp)
        return connection

    def on_close(self, connection: ClientConnection) -> None:
        del self._by_tcp[connection.tcp]
        if connection.has_ended or connection.tcp.has_peer_ended:
            self._sockets.end(connection.tcp)
        else:
            self._sockets.reset(connection.tcp)

    # ------------------------------------------------------------ requests

    def take(self, connection: ClientConnection) -> bool:
        try:
            words = connection.requests.take()
        except ProtocolError as error:
            self.write(connection, encoded(Refusal(f"ERR Protocol error: {error}"), 2))
            raise
        if words:
            self._pass_on(connection, words)
        elif words is None and connection.has_ended:
            self._sockets.end(connection.tcp)  # The server must not hand a job to a blocked client that has left.
        return words is not None

    def _pass_on(self, connection: ClientConnection, words: list[bytes]) -> None:
        kind = words[0][:LONGEST_NOTE].upper().decode("latin-1")
        if kind in ("POST", "HOST:"):
            raise ProtocolError("this is HTTP")  # Otherwise any web page could write to the server.
        if kind == "CLIENT":
            _learn_name(connection, words)
        if kind in POLLS:  # It may wait for ever, without any reply.
            self.intake.poll = kind
        if request := self.admit(connection, kind, injected, content=b"".join(words[1:2])[:LONGEST_NOTE]):
            request.words = words
            request.usual_wait = None if kind in WAITING else 0
            connection.asked.append((self.expect(connection), words if kind == "CONFIG" else words[:2]))
            self._sockets.write(connection.tcp, packed((self.epoch, words)))

    def note_intake(self, kind: str, reply: bytes) -> None:
        note_reply(self.intake, kind, reply)

    def is_failure(self, reply: bytes) -> bool:
        return reply.startswith((b"-READONLY", b"-NOREPLICAS", b"-UNBLOCKED", b"-LOADING"))

    # ------------------------------------------------------------ replies

    def on_message(self, source: str, message: Record) -> None:
        if isinstance(message, Segment) and (tcp := self._sockets.receive(source, message, self.now)) is not None:
            self._read(tcp)

    def on_timer(self, timer: str) -> None:
        for each in self._sockets.on_timer(self.now):
            self._read(each)

    def _read(self, tcp: TcpConnection) -> None:
        if (connection := self._by_tcp.get(tcp)) is None:
            tcp.unread.clear()
            return
        for frame in connection.unpacker.take(tcp.unread, Frame):
            if frame.is_reply:
                self._take_reply(connection, frame)
            else:
                self.intake.has_data |= b"subscribe\r\n" not in frame.data  # That only confirms a subscription.
                self.write(connection, frame.data)
        if tcp.error and connection.is_open:
            connection.progress.is_broken = True
            self.effects.append(Answer(OUTSIDE, Aborted(connection.number)))
        if tcp.error or tcp.has_peer_ended:
            self.close(connection)

    def _take_reply(self, connection: ClientConnection, frame: Frame) -> None:
        slot, words = connection.asked.popleft()
        self._done += 1
        connection.has_begun_work = connection.has_begun_work or words[0].upper() not in PRELIMINARY
        if frame.written is not None:
            self.acknowledged.append(frame.written)
        if frame.data.startswith(b"-ERR unknown command"):
            note_unserved(self, words, connection.has_begun_work)
        elif frame.data.startswith(b"-"):
            self._note_refused_settings(words)
        else:
            self.without_effect |= dict.fromkeys(served.without_effect(words))
        if slot.request is not None:
            self._locks.observe(slot.request.words, frame.data, self.now, self.epoch, frame.written is not None)
        self.reply(connection, slot, frame.data)

    def _note_refused_settings(self, words: list[bytes]) -> None:
        """Hosted servers refuse CONFIG too, so programs usually go on."""
        for name in (name for name in served.settings_in(words) if name not in served.SETTABLE):
            field = served.OF_THE_SERVICE.get(name)
            instead = f"set {field} for the service redis_server in a scenario" if field else ""
            self.lacks(f"CONFIG SET {visible(brief(name.upper()))}", is_optional=True, instead=instead)


def _learn_name(connection: ClientConnection, words: list[bytes]) -> None:
    """Reports call a client by the name that it has set, or else by its library."""
    start = [each.upper() for each in words[1:-1]]
    name = words[-1][:LONGEST_NOTE].decode("latin-1")
    is_library = start == [b"SETINFO", b"LIB-NAME"] and not connection.has_name
    if (start == [b"SETNAME"] or is_library) and name and name.isascii() and name.isprintable():
        connection.client = name
        connection.has_name = not is_library


def primary_of(world: World, service: str) -> str:
    """The server to which the one address leads. The provider knows of a fail-over at once, and never forgets it."""
    newest = Configuration(0, "")
    for node in world.nodes.values():
        machine = node.machines.get(service)
        running = machine.replication if isinstance(machine, RedisServer) else None
        known = running.configuration if running else node.disk.durable.cells.get((service, CONFIGURATION))
        if isinstance(known, Configuration) and known.is_newer_than(newest):
            newest = known
    return newest.primary or world.names[0]


require_libraries()
ADAPTER = Adapter(
    "Redis",
    PORT,
    lambda name, nodes, settings: partial(RedisServerGateway, name),
    "redis-cli -h {host} -p {port} lpush jobs first",
    vocabulary=Vocabulary(COMMANDS, (*ERRORS[:-2], "NOSCRIPT")),
    variables={"REDIS_URL": "redis://{host}:{port}"},
    route=primary_of,
    servers=1,
    lossy={"appendfsync": "everysec", "failover": True},
)
