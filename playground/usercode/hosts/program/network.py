"""The network of a node's kernel: it turns a program's calls into packets, and packets into news for the program.

A stream to another program is a connection of `transport`. One to a simulated system is a line to the node's gateway.
"""

import errno
from collections import deque
from collections.abc import Container

from algorithms.machine import Answer, Effect, Note, Record
from nodes.random_streams import RandomStream
from playground.checks import Remark
from playground.model import SocketData, SocketEnded, SocketReset
from playground.serve import OUTSIDE, HungUp, Written
from playground.usercode.hosts.program import pitfalls
from playground.usercode.hosts.program.activity import Activity
from playground.usercode.hosts.program.calls import (
    TIME_WAIT,
    WINDOW,
    Accepted,
    Broken,
    Bytes,
    Close,
    Connect,
    Connected,
    End,
    Hidden,
    Host,
    Launch,
    News,
    Packet,
    Port,
    Room,
    SetKeepAlive,
    TimeWait,
    Used,
)
from playground.usercode.hosts.program.packets import (
    Data,
    Datagram,
    Dial,
    Dialled,
    Knock,
    LineProbe,
    Listens,
    PortBusy,
    PortUse,
    Segment,
    ServerAdded,
    Syn,
)
from playground.usercode.hosts.program.transport import Connection, Endpoint, KeepAlive, Transport

UNKIND_RUNS = 0.5
"""The share of runs in which writes may travel apart, and of those in which a new process meets TIME_WAIT.
In the others a program gets past these, so that its other bugs can show."""
SPLIT_WRITES = 0.25
"""The share of writes that do so in such a run."""
AT_ONCE = 10_000
"""What follows the arrival of bytes within this time (us) probably has to do with them."""


class Stream:
    """What the program knows of a connection of the transport."""

    def __init__(self, number: int, connection: Connection, activity: Activity) -> None:
        self.number = number
        self.connection = connection
        self._activity = activity
        self.room = WINDOW
        """Bytes that the program may still be given."""
        self.unpaid = 0
        """Bytes that it has written, and for which it has not got new room."""
        self.is_open = connection.is_established
        self.has_ended = False
        self.is_broken = False
        self.keeps_port = False
        """Whether it was accepted at a port that `lingers`, and its end has not been told yet."""

    def report(self, news: list[News]) -> None:
        """Add what has changed."""
        connection = self.connection
        if not self.is_open and connection.is_established:
            self.is_open = True
            news.append(Connected(self.number))
        if connection.unread and self.room > 0:
            data = bytes(connection.unread[: self.room])
            del connection.unread[: self.room]
            self.room -= len(data)
            news.append(Bytes(self.number, data))
            self._activity.heard[connection.peer.node] += 1
        if connection.has_peer_ended and not connection.unread and not self.has_ended:
            self.has_ended = True
            news.append(End(self.number))
        if connection.error and not self.is_broken:
            self.is_broken = True
            news.append(Broken(self.number, connection.error))
        if (sent := self.unpaid - len(connection.unsent)) >= WINDOW // 4:
            self.unpaid -= sent
            news.append(Room(self.number, sent))


class Line:
    """A stream to a simulated system. `connection` is 0 until the switchboard has answered."""

    def __init__(self, stream: int) -> None:
        self.stream = stream
        self.connection = 0
        self.unpaid = 0
        self.keep_alive: KeepAlive | None = None


class Network:
    """It adds to the lists `news` and `effects`, which the machine empties. Times are microseconds since the boot."""

    def __init__(
        self,
        launch: Launch,
        rng: RandomStream,
        news: list[News],
        effects: list[Effect],
        activity: Activity,
        open_requests: Container[int],
    ) -> None:
        self._open_requests = open_requests
        self._activity = activity
        self.transport = Transport(rng, at_once=not launch.is_for_trio)
        self._launch = launch
        self._news = news
        self._effects = effects
        self._servers = dict.fromkeys(launch.servers)
        self._ports: dict[tuple[bool, int], None] = {}
        """The program's open ports, each after whether it is for TCP. The tasks of a test may have others."""
        self._hidden: list[int] = []
        """The ports of the loopback, until another node has tried one."""
        self._streams: dict[int, Stream] = {}
        self._by_connection: dict[Connection, Stream] = {}
        self._touched: dict[Connection, None] = {}
        """The connections that may have something to send. Looking at all of them in each turn would take long."""
        self._lines: dict[int, Line] = {}
        """By stream."""
        self._dialling: dict[int, Line] = {}
        self._connected: dict[int, Line] = {}
        """By the gateway's number."""
        self._accepted = self._dialled = 0
        self._has_keep_alive = False
        """Whether a line may have one that the machine's timer does not cover."""
        self._splits_writes, self._has_time_wait = (
            RandomStream(launch.seed, habit).random() < UNKIND_RUNS for habit in ("split writes", "time wait")
        )
        self._rng = rng
        self._lingering: dict[int, bool] = {}
        self._time_wait: dict[int, TimeWait] = {}
        """Both by port."""
        self.now = 0
        """The time of this turn, which the machine sets."""
        self._just_read: Connection | None = None
        """The connection whose bytes this turn has brought."""
        self._given_up: tuple[Connection, int] | None = None
        """The last one on which the program gave up in such a turn, and when."""
        self._loading_at: int | None = None

    @property
    def count(self) -> int:
        """How many connections there are."""
        return len(self.transport.connections) + len(self._connected)

    @property
    def busy_ports(self) -> list[TimeWait]:
        """What each start of the program must know of earlier connections."""
        return list(self._time_wait.values())

    def note_pitfall(self, pitfall: Remark) -> None:
        if pitfall not in self._activity.pitfalls:
            self._activity.pitfalls.append(pitfall)
            self._effects.append(Note(pitfall.sentence))

    def note_exception(self) -> None:
        """Programs that cope with LOADING must not be told to, so it counts only if an exception follows at once."""
        if self._loading_at is not None and self.now - self._loading_at < AT_ONCE:
            self.note_pitfall(pitfalls.loading(self._launch.node))
        self._note_giving_up()

    def _note_giving_up(self) -> None:
        """The program has raised an exception or closed a stream, perhaps because it took a part for the whole."""
        if self._just_read is not None:
            self._given_up = self._just_read, self.now

    # ------------------------------------------------------------ calls of the program

    def open_port(self, call: Port) -> None:
        table = self.transport.backlogs if call.is_tcp else self.transport.mailboxes
        if call.is_open:
            self._ports[call.is_tcp, call.port] = None
            table[call.port] = deque()
            if call.is_tcp:
                self._lingering[call.port] = call.lingers and self._has_time_wait
        else:
            self._ports.pop((call.is_tcp, call.port), None)
            table.pop(call.port, None)

    def hide_port(self, call: Hidden) -> None:
        if call.port not in self._hidden:
            self._hidden.append(call.port)

    def note_address(self, call: Used) -> None:
        self._activity.addresses.append(call)
        if call.is_bound and self._launch.one_host:
            self._to_gateway(Listens(self._launch.service, call.host, call.port, call.is_tcp))

    def connect(self, call: Connect) -> None:
        launch = self._launch
        if call.peer_port in launch.served and call.node in self._servers:
            self._dialled += 1
            self._lines[call.stream] = self._dialling[self._dialled] = Line(call.stream)
            self._to_gateway(Dial(self._dialled, launch.service, launch.served[call.peer_port], call.node))
        else:
            self._add(call.stream, connection := self.transport.connect(call.port, Endpoint(call.node, call.peer_port)))
            if launch.real_connections:
                self._to_gateway(Knock(launch.service, call.node, Syn(call.port, call.peer_port, connection.number)))

    def set_keep_alive(self, call: SetKeepAlive, now: int) -> None:
        keep_alive = KeepAlive(call.idle, call.interval, call.count, now) if call.idle else None
        if (stream := self._streams.get(call.stream)) is not None:
            stream.connection.keep_alive = keep_alive
            self._touched[stream.connection] = None
        elif (line := self._lines.get(call.stream)) is not None:
            line.keep_alive = keep_alive
            self._has_keep_alive = True

    def _add(self, number: int, connection: Connection) -> None:
        self._streams[number] = self._by_connection[connection] = Stream(number, connection, self._activity)
        self._touched[connection] = None

    def write(self, call: Bytes) -> None:
        if (stream := self._streams.get(call.stream)) is not None:
            may_split = self._splits_writes and stream.connection.unsent and stream.connection.retry_at is None
            if may_split and self._rng.random() < SPLIT_WRITES:
                # The earlier bytes leave alone. While they are under way, writes join up as under Nagle's algorithm.
                self._effects += self.transport.output(self.now, [stream.connection])
            stream.connection.unsent += call.data
            stream.unpaid += len(call.data)
            self._touched[stream.connection] = None
        elif (line := self._lines.get(call.stream)) is not None:
            self._to_gateway(SocketData(line.connection, call.data))
            line.unpaid += len(call.data)
            if line.unpaid >= WINDOW // 4:
                self._news.append(Room(line.stream, line.unpaid))
                line.unpaid = 0

    def _leave_port(self, stream: Stream, is_reset: bool = False) -> None:
        if stream.keeps_port:
            connection = stream.connection
            stream.keeps_port = False
            if closes_first := not (is_reset or connection.has_peer_ended or connection.error):
                self._time_wait[connection.port] = TimeWait(connection.port, self.now + TIME_WAIT)
            self._to_gateway(PortUse(self._launch.service, connection.port, -1, closes_first))

    def make_room(self, call: Room) -> None:
        if (stream := self._streams.get(call.stream)) is not None:
            stream.room += call.size
            self._touched[stream.connection] = None

    def end(self, call: End) -> None:
        if (stream := self._streams.get(call.stream)) is not None:
            self._leave_port(stream)
            stream.connection.is_ending = True
            self._touched[stream.connection] = None
        elif (line := self._lines.get(call.stream)) is not None:
            self._to_gateway(SocketEnded(line.connection))

    def close(self, call: Close) -> None:
        if (stream := self._streams.pop(call.stream, None)) is not None:
            connection = stream.connection
            del self._by_connection[connection]
            self._leave_port(stream, call.is_reset)
            if connection is self._just_read:
                self._note_giving_up()
            if not connection.is_over:
                connection.close()
                connection.error = errno.ECONNABORTED if call.is_reset else connection.error
                self._touched[connection] = None
        elif (line := self._lines.pop(call.stream, None)) is not None and line.connection in self._connected:
            del self._connected[line.connection]
            self._to_gateway((SocketReset if call.is_reset else SocketEnded)(line.connection))

    def post(self, call: Packet) -> None:
        self.transport.post(call.port, Endpoint(call.node, call.peer_port), call.data)

    def close_all(self) -> None:
        """Do what the operating system does when a program ends."""
        for is_tcp, port in list(self._ports):
            self.open_port(Port(port, is_tcp, False))
        for number in (*self._streams, *self._lines):
            self.close(Close(number, False))

    def _to_gateway(self, message: Record) -> None:
        # `OUTSIDE` is also the id of a workload's first request, which this must not answer.
        self._effects.append(Answer(0 if OUTSIDE in self._open_requests else OUTSIDE, message))

    # ------------------------------------------------------------ what arrives

    def receive(self, source: str, segment: Segment, now: int) -> None:
        """Take a segment from another node."""
        transport = self.transport
        port = segment.target_port
        key = source, port, segment.connection
        connection = transport.connections.get(key)
        if self._given_up is not None and type(segment) is Data:
            abandoned, at = self._given_up
            if connection is abandoned and now - at < AT_ONCE and abandoned.is_next(segment):
                self.note_pitfall(pitfalls.partial_read(self._launch.node, source))
        stream = self._by_connection.get(connection) if connection is not None and connection.is_established else None
        if stream is not None and type(segment) is not Syn:
            stream.connection.receive(segment, now)  # Most segments need nothing else of the transport.
            self._touched[stream.connection] = None
            self._report(stream)
            return
        transport.receive(source, segment, now)
        if (connection := transport.connections.get(key)) is None:
            if port in self._hidden and port not in transport.backlogs:
                self._hidden.remove(port)
                self._effects.append(Note(f"refuses {source}: {_hint(port)}"))
            return
        self._touched[connection] = None
        if connection not in self._by_connection and (True, port) in self._ports and transport.backlogs[port]:
            self._accepted += 2
            self._add(self._accepted, transport.backlogs[port].popleft())
            self._news.append(Accepted(self._accepted, port, source, segment.source_port))
            if self._lingering[port]:
                self._streams[self._accepted].keeps_port = True
                self._to_gateway(PortUse(self._launch.service, port, 1))
            if port in self._hidden and self._launch.is_for_trio:
                self._hidden.remove(port)
                self._effects.append(Note(f"accepts {source}, but a real server would not: {_hint(port)}"))
        if (stream := self._by_connection.get(connection)) is not None:
            self._report(stream)

    def _report(self, stream: Stream) -> None:
        if stream.connection.unread:
            self._just_read = stream.connection
        stream.report(self._news)

    def receive_datagram(self, source: str, packet: Datagram, now: int) -> None:
        if (False, packet.target_port) in self._ports:
            self._news.append(Packet(packet.target_port, source, packet.source_port, packet.data))
            self._activity.heard[source] += 1
        else:
            self.transport.receive(source, packet, now)

    def hear(self, message: Record, now: int) -> None:
        """Take a message of the switchboard."""
        if type(message) is Dialled:
            self._on_dialled(message)
        elif type(message) is PortBusy:
            self._time_wait[message.port] = TimeWait(message.port, now + message.duration)
        elif type(message) is ServerAdded:
            self._servers[message.server] = None
            self._news.append(Host(message.server, message.address))
        elif (line := self._connected.get(getattr(message, "connection", 0))) is None:
            return
        elif isinstance(message, Written | LineProbe):
            if line.keep_alive is not None:
                line.keep_alive.hear(now)
                self._has_keep_alive = self._has_keep_alive or type(message) is LineProbe
            if isinstance(message, Written):
                self._news.append(Bytes(line.stream, message.data))
                self._activity.replies += 1
                if message.data.startswith(b"-LOADING Redis"):
                    self._loading_at = now
        else:  # The gateway has hung up or aborted, or the switchboard has reset the connection.
            del self._connected[line.connection]
            self._news.append(End(line.stream) if type(message) is HungUp else Broken(line.stream, errno.ECONNRESET))

    def _on_dialled(self, answer: Dialled) -> None:
        if (line := self._dialling.pop(answer.call, None)) is None:
            return
        if self._lines.get(line.stream) is not line:  # The program has given up meanwhile.
            self._to_gateway(SocketReset(answer.connection))
        elif answer.connection:
            line.connection = answer.connection
            self._connected[answer.connection] = line
            self._news.append(Connected(line.stream))
        else:
            self._news.append(Broken(line.stream, errno.ECONNREFUSED))

    # ------------------------------------------------------------ what leaves

    def check_timeouts(self, now: int) -> None:
        """Repeat what is overdue, send keep-alives, and give up connections."""
        self.transport.check_timeouts(now)
        self.touch_all()
        for line in list(self._connected.values()):
            if line.keep_alive is None:
                continue
            self._has_keep_alive = True
            if line.keep_alive.due > now:
                continue
            if line.keep_alive.probe(now):
                self._to_gateway(LineProbe(line.connection))
            else:
                del self._connected[line.connection]
                self._to_gateway(SocketReset(line.connection))
                self._news.append(Broken(line.stream, errno.ETIMEDOUT))

    def touch_all(self) -> None:
        """Have the next `flush` look at every connection."""
        self._touched = dict.fromkeys(self.transport.connections.values())

    def flush(self, now: int) -> int | None:
        """Send what can be sent. Returns the first time at which `check_timeouts` may have new work."""
        touched = self._touched
        self._touched = {}
        retry_at = None
        self._just_read = None
        self._effects += self.transport.output(now, touched)
        for connection in touched:
            if (stream := self._by_connection.get(connection)) is not None:
                before = len(connection.unread)
                stream.report(self._news)
                if len(connection.unread) < before and not connection.is_over:
                    self._touched[connection] = None  # The peer must learn of the room.
            if (due := connection.due) is not None and (retry_at is None or due < retry_at):
                retry_at = due
        if self._has_keep_alive:
            self._has_keep_alive = False
            times = (each.keep_alive.due for each in self._connected.values() if each.keep_alive is not None)
            retry_at = min((*times, *([] if retry_at is None else [retry_at])), default=None)
        return retry_at


def _hint(port: int) -> str:
    return f"port {port} is bound to 127.0.0.1, not to 0.0.0.0"
