"""What is behind a socket: streams, listeners and mailboxes, with the errors that Linux gives.

Traffic within the node never leaves this process, and takes no time. All other traffic goes to the machine as calls.
"""

from __future__ import annotations

import _socket
import errno
import stat
import struct
import sys
from _socket import (
    AF_INET,
    IPPROTO_TCP,
    SO_KEEPALIVE,
    SO_RCVTIMEO,
    SO_REUSEADDR,
    SO_SNDTIMEO,
    SOCK_DGRAM,
    SOCK_STREAM,
    SOL_SOCKET,
)
from collections import deque
from itertools import count
from typing import Any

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
    Launch,
    Packet,
    Port,
    Room,
    SetKeepAlive,
    StillInUse,
    TimeWait,
    Used,
)
from playground.usercode.hosts.program.runtime.descriptors import (
    FAILED,
    HUNG_UP,
    PEER_ENDED,
    READABLE,
    WRITABLE,
    Description,
)
from playground.usercode.hosts.program.runtime.names import ANY, BROADCAST, HOSTS, LOOPBACK, Address, is_loopback
from playground.usercode.hosts.program.runtime.redirection import REDIRECTION
from playground.usercode.hosts.program.runtime.scheduler import SCHEDULER
from playground.usercode.hosts.program.runtime.stand_ins import failure, would_block

EPHEMERAL = range(32_768, 61_000)
LARGEST_DATAGRAM = 65_507
MOST_DATAGRAMS = 1_024
"""How many may wait to be read. Later ones are dropped."""
LOOPBACK_BUFFERS = 2 << 20
"""Roughly the bytes that Linux takes on a loopback connection whose peer does not read."""
SO_REUSEPORT = getattr(_socket, "SO_REUSEPORT", -1)
MOST_USED = 200
"""How many addresses that the program tries to reach are told to the machine."""
KEEP_ALIVE = {
    (SOL_SOCKET, SO_KEEPALIVE): 0,
    (IPPROTO_TCP, getattr(_socket, "TCP_KEEPIDLE", getattr(_socket, "TCP_KEEPALIVE", -1))): 7_200,
    (IPPROTO_TCP, getattr(_socket, "TCP_KEEPINTVL", -2)): 75,
    (IPPROTO_TCP, getattr(_socket, "TCP_KEEPCNT", -3)): 9,
}
"""The options of the keep-alive, with Linux's defaults: whether it is on, two times in seconds, and a count."""

_bound: dict[tuple[int, int | str], list[Endpoint]] = {}
"""By type, and by port or the path of a Unix socket."""
_time_wait: dict[int, int] = {}
"""By port: until when a closed connection keeps it in use."""
_streams: dict[int, Stream] = {}
"""The streams to other nodes, by their numbers."""
_stream_numbers = count(1, 2)
_forwarded: dict[int, tuple[str, int]] = {}
"""By a port of `localhost`: the server and port that `playground serve` would offer there."""
_used: set[tuple[Address, bool, bool]] = set()


class Endpoint(Description):
    """What streams and mailboxes share. `local` and `peer` are addresses, or paths for a Unix socket."""

    kind = stat.S_IFSOCK
    type = 0

    def __init__(self, family: int) -> None:
        super().__init__()
        self.family = family
        self.local: Any = (ANY, 0) if family == AF_INET else ""
        self.peer: Any = None
        self.options: dict[tuple[int, int], Any] = {}
        self.error = 0
        self._place: int | str = 0
        """Its key in `_bound`, once it has one."""
        self.is_exposed = False
        """Whether the machine has opened its port to other nodes."""
        self._lingers = False
        """Whether the connections that it accepts keep its port in use after their end."""

    def bind(self, address: Any) -> None:
        if self._place:
            raise failure(errno.EINVAL)
        if self.family == AF_INET:
            host = HOSTS.address_of(address[0])
            if not HOSTS.may_bind(host):
                raise failure(errno.EADDRNOTAVAIL)
            if not 0 <= address[1] <= 0xFFFF:
                raise OverflowError("bind(): port must be 0-65535.")
            address = host, address[1] or self._free_port()
        place = address[1] if self.family == AF_INET else address
        if not all(self._can_share(address, other) for other in _bound.get((self.type, place), ())):
            raise failure(errno.EADDRINUSE)
        if self.type == SOCK_STREAM and _time_wait.get(place, 0) > SCHEDULER.now:
            SCHEDULER.calls.append(StillInUse(place))
            raise failure(errno.EADDRINUSE)
        self.local = address
        self._place = place
        _bound.setdefault((self.type, place), []).insert(0, self)
        if self.type == SOCK_STREAM and self.family == AF_INET:
            self._lingers = not (self.is_set(SO_REUSEADDR) or self.is_set(SO_REUSEPORT))

    def is_set(self, option: int) -> bool:
        value = self.options.get((SOL_SOCKET, option), 0)
        return any(value) if isinstance(value, bytes) else bool(value)

    def _can_share(self, address: Any, other: Endpoint) -> bool:
        """Whether it can be bound beside another endpoint with the same port or path."""
        if self.family != AF_INET:
            return not address.startswith("\0")  # It is the file that keeps a path in use.
        if address[0] != other.local[0] and ANY not in (address[0], other.local[0]):
            return True
        options = (SO_REUSEPORT, SO_REUSEADDR) if self.type == SOCK_DGRAM else (SO_REUSEPORT,)
        return any(self.is_set(option) and other.is_set(option) for option in options)

    def until(self, events: int, timeout: float | None) -> None:
        """Without a timeout of Python's, those of the kernel count: `O_NONBLOCK`, `SO_RCVTIMEO` and `SO_SNDTIMEO`."""
        option = SO_RCVTIMEO if events == READABLE else SO_SNDTIMEO
        if timeout is not None:
            super().until(events, timeout)
        elif not (self.is_blocking and self.is_set(option)):
            super().until(events, None if self.is_blocking else 0)
        else:
            value = self.options[SOL_SOCKET, option]  # Windows takes milliseconds.
            seconds, microseconds = struct.unpack("ll", value) if isinstance(value, bytes) else (0, value * 1_000)
            try:
                super().until(events, seconds + microseconds / 1e6)
            except TimeoutError:
                raise would_block() from None

    def _free_port(self) -> int:
        first = SCHEDULER.rng.randrange(len(EPHEMERAL))
        for step in range(len(EPHEMERAL)):
            port = EPHEMERAL[(first + step) % len(EPHEMERAL)]
            is_free = (self.type, port) not in _bound and _time_wait.get(port, 0) <= SCHEDULER.now
            if is_free and HOSTS.may_pick(port, self.type == SOCK_STREAM):
                return port
        raise failure(errno.EADDRNOTAVAIL)

    def _tell_of(self, address: Address, is_bound: bool) -> None:
        is_tcp = self.type == SOCK_STREAM
        if (address, is_tcp, is_bound) not in _used and (is_bound or len(_used) < MOST_USED):
            _used.add((address, is_tcp, is_bound))
            SCHEDULER.calls.append(Used(*address, is_tcp, is_bound))

    def _node_on_shared_host(self, address: Address) -> str:
        """The node that has this address of the shared computer; empty if none has. The own node comes first."""
        if not HOSTS.is_shared:
            return ""
        if (is_loopback(address[0]) or address[0] == ANY) and self._neighbour(address) is not None:
            return HOSTS.own
        return HOSTS.neighbour_at(*address, self.type == SOCK_STREAM)

    def _expose(self) -> None:
        if self.family == AF_INET and not HOSTS.is_private(self.local[0]) and not self.is_exposed:
            self.is_exposed = True
            SCHEDULER.calls.append(Port(self.local[1], self.type == SOCK_STREAM, True, self._lingers))

    def _source_for(self, host: str) -> Address:
        """The own address, as the peer at `host` sees it."""
        if not self._place:
            self.bind((ANY, 0))
        usual = LOOPBACK if is_loopback(host) or host == ANY else HOSTS.address
        return usual if self.local[0] == ANY else self.local[0], self.local[1]

    def _neighbour(self, address: Any) -> Any:
        """The endpoint of this node that is bound to the address."""
        if self.family != AF_INET:
            return next(iter(_bound.get((self.type, address), ())), None)
        found = _bound.get((self.type, address[1]), ())
        host = LOOPBACK if address[0] == ANY else address[0]
        return next((each for each in found if each.local[0] in (ANY, host) or HOSTS.has_one_interface), None)

    def release(self) -> None:
        self.events = 0
        if self._place:
            _bound[self.type, self._place].remove(self)
            if not _bound[self.type, self._place]:
                del _bound[self.type, self._place]
        if self.is_exposed and _exposed(self.type, self.local[1]) is None:
            SCHEDULER.calls.append(Port(self.local[1], self.type == SOCK_STREAM, False))


def _exposed(type: int, port: int) -> Endpoint | None:
    """The endpoint that other nodes reach at this port."""
    return next((each for each in _bound.get((type, port), ()) if each.is_exposed), None)


class Stream(Endpoint):
    """One end of a connection or a pipe, or a listener. `twin` is the other end, if that is on this node."""

    type = SOCK_STREAM
    has_keep_alive = False
    """Whether the option does anything in this run."""

    def __init__(self, family: int = AF_INET) -> None:
        super().__init__(family)
        self.unread = bytearray()
        self.backlog: deque[Stream] | None = None
        self.twin: Stream | None = None
        self.number = 0
        """The machine's name for it, if it leads to another node."""
        self.is_established = self.is_ending = self.has_peer_ended = self.is_released = self.resets = False
        self._room = WINDOW
        self._taken = 0
        self._keeps_port = False
        self.events = WRITABLE | HUNG_UP

    def refresh(self) -> None:
        """Bring `events` up to date."""
        SCHEDULER.gains += 1
        if self.error:
            self.events = READABLE | WRITABLE | FAILED | HUNG_UP
        elif self.is_established:
            self.events = READABLE if self.unread or self.has_peer_ended else 0
            if self._room > 0 or self.is_ending:
                self.events |= WRITABLE
            if self.has_peer_ended:
                self.events |= PEER_ENDED
        else:
            self.events = READABLE if self.backlog else 0

    # ------------------------------------------------------------ opening

    def listen(self) -> None:
        if self.peer is not None:
            raise failure(errno.EINVAL)
        if not self._place and self.family == AF_INET:
            self.bind((ANY, 0))
        if self.backlog is None:
            self.backlog = deque()
        if self.family == AF_INET:
            self._tell_of(self.local, is_bound=True)
            if is_loopback(self.local[0]) and not HOSTS.is_shared:
                SCHEDULER.calls.append(Hidden(self.local[1]))
        self._expose()
        self.refresh()

    def accept(self, timeout: float | None) -> Stream:
        if self.backlog is None or self.has_peer_ended:
            raise failure(errno.EINVAL)
        self.until(READABLE, timeout)
        if not self.backlog:
            raise failure(errno.EINVAL)  # Another thread has shut it down.
        accepted = self.backlog.popleft()
        if inherited := {
            key: value for key, value in self.options.items() if key in KEEP_ALIVE and self.has_keep_alive
        }:
            accepted.options |= inherited
            accepted.tell_keep_alive()
        self.refresh()
        return accepted

    def connect(self, address: Any) -> None:
        """Begin to connect. It has succeeded or failed when the stream is writable."""
        if self.family == AF_INET:
            address = HOSTS.address_of(*address), address[1]
            node, port = self._route(address)
            self._size_buffers(address)
            self.local = self._source_for(address[0])
            if node != HOSTS.own and HOSTS.is_private(self.local[0]) and HOSTS.node_at(address[0]) != HOSTS.own:
                raise failure(errno.EINVAL)
        self.peer = address
        if self.family == AF_INET and node != HOSTS.own:
            self._dial(node, port)
        elif (listener := self._neighbour(address)) is not None and listener.backlog is not None:
            accepted = Stream(self.family)
            accepted.local = address
            accepted.peer = self.local
            self.join(accepted)
            listener.admit(accepted)
        elif self.family == AF_INET and address[1] in _forwarded:
            self._dial(*_forwarded[address[1]])
        else:
            self.error = errno.ECONNREFUSED if self.family == AF_INET or listener else errno.ENOENT
        self.refresh()

    def _route(self, address: Address) -> tuple[str, int]:
        """The node and the port to which an address leads. Raises OSError."""
        host, port = address
        node = self._node_on_shared_host(address) or HOSTS.node_at(host)
        if node == HOSTS.own:
            is_vacant = self._neighbour(address) is None and port not in _forwarded and (port, True) not in HOSTS.bound
        else:
            is_vacant = not node or REDIRECTION.is_closed(node, port)
        if is_vacant and (target := REDIRECTION.target(HOSTS.asked_as.get(host, host), port)):
            return target
        self._tell_of(address, is_bound=False)
        if not node:
            raise failure(errno.ENETUNREACH)
        return node, port

    def _size_buffers(self, peer: Any) -> None:
        if self.family == AF_INET and is_loopback(peer[0]):
            self._room = LOOPBACK_BUFFERS

    def _dial(self, node: str, port: int) -> None:
        _streams.pop(self.number, None)  # An earlier attempt has failed.
        self.number = next(_stream_numbers)
        _streams[self.number] = self
        SCHEDULER.calls.append(Connect(self.number, self.local[1], node, port))

    def tell_keep_alive(self) -> None:
        """Pass the options on to the machine, once there is a connection to another node."""
        if self.has_keep_alive and self.number and self.is_established and (SOL_SOCKET, SO_KEEPALIVE) in self.options:
            values = (self.options.get(key, default) for key, default in KEEP_ALIVE.items())
            is_on, idle, interval, count = (
                int.from_bytes(value, sys.byteorder) if isinstance(value, bytes) else int(value) for value in values
            )
            idle = max(1, idle) * 1_000_000
            interval = max(1, interval) * 1_000_000
            SCHEDULER.calls.append(SetKeepAlive(self.number, idle if is_on else 0, interval, count))

    def join(self, other: Stream) -> None:
        """Make the two the ends of one connection."""
        self.twin = other
        other.twin = self
        self.is_established = True
        other.is_established = True
        self.refresh()
        other.refresh()

    def admit(self, accepted: Stream) -> None:
        """Add a connection to the backlog of this listener."""
        assert self.backlog is not None, "It listens."
        self.backlog.append(accepted)
        accepted._size_buffers(accepted.peer)
        accepted._keeps_port = self._lingers
        self.refresh()

    # ------------------------------------------------------------ bytes

    def receive(self, size: int, timeout: float | None, peeks: bool = False) -> bytes:
        if not self.events & READABLE:
            if self.peer is None:
                raise failure(errno.ENOTCONN)
            if not size:
                return b""
            self.until(READABLE, timeout)
        unread = self.unread
        if not unread and not self.has_peer_ended:
            raise failure(self._take_error() or errno.ENOTCONN)
        data = bytes(unread) if len(unread) <= size else bytes(unread[:size])
        if not peeks:
            del unread[:size]
            self._taken += len(data)
            if self._taken >= WINDOW // 4:
                self._make_room()
            if not (unread or self.has_peer_ended or self.error):
                self.events &= ~READABLE
        return data

    def _take_error(self) -> int:
        """Linux reports why a connection broke only once. After that, reads find its end and writes a broken pipe."""
        error = self.error
        if error and self.is_established:
            self.error = errno.EPIPE
            self.has_peer_ended = True
        return error

    def _make_room(self) -> None:
        if self.twin is not None:
            self.twin.gain(self._taken)
        else:
            SCHEDULER.calls.append(Room(self.number, self._taken))
        self._taken = 0

    def gain(self, room: int) -> None:
        self._room += room
        self.refresh()

    def send(self, data: Any, timeout: float | None) -> int:
        """Send as much as there is room for."""
        if not self.events & WRITABLE:
            self.until(WRITABLE, timeout)
        if self.error or self.is_ending or not self.is_established:
            raise failure(self._take_error() or errno.EPIPE)
        if type(data) is not bytes or len(data) > self._room:
            data = bytes(memoryview(data).cast("B")[: self._room])
        if self.twin is None:
            SCHEDULER.calls.append(Bytes(self.number, data))
        elif not self.twin.is_released:
            self.twin.take(data)
        else:
            self.fail(errno.EPIPE)
            if self.family != AF_INET:  # Only TCP needs a first write to find out.
                raise failure(errno.EPIPE)
        self._room -= len(data)
        if self._room <= 0:
            self.refresh()
        return len(data)

    def take(self, data: bytes) -> None:
        self.unread += data
        self.refresh()

    def read(self, size: int) -> bytes:
        return self.receive(size, None if self.is_blocking else 0)

    def write(self, data: bytes) -> int:
        sent = self.send(data, None if self.is_blocking else 0)
        while self.is_blocking and sent < len(data):
            sent += self.send(memoryview(data)[sent:], None)
        return sent

    # ------------------------------------------------------------ ending

    def end_reading(self) -> None:
        self.has_peer_ended = True
        self.refresh()
        self.events |= READABLE

    def _enter_time_wait(self) -> None:
        if self._keeps_port and not (self.has_peer_ended or self.error):
            _time_wait[self.local[1]] = SCHEDULER.now + TIME_WAIT

    def end_writing(self) -> None:
        self._enter_time_wait()
        if not self.is_ending and self.twin is not None:
            self.twin.end_reading()
        elif not self.is_ending:
            SCHEDULER.calls.append(End(self.number))
        self.is_ending = True
        self.refresh()

    def fail(self, error: int) -> None:
        self.error = error
        self.refresh()

    def release(self) -> None:
        """Bytes that stay unread turn the close into a reset (RFC 2525)."""
        super().release()
        self.is_released = True
        is_reset = self.resets or bool(self.unread)
        if not is_reset:
            self._enter_time_wait()
        for each in self.backlog or ():
            each.resets = True
            each.release()
        if self.number:
            del _streams[self.number]
            SCHEDULER.calls.append(Close(self.number, is_reset))
        elif self.twin is not None and not self.twin.is_released:
            self.twin.gain(WINDOW)
            self.twin.fail(errno.ECONNRESET) if is_reset else self.twin.end_reading()


class Mailbox(Endpoint):
    """A UDP socket."""

    type = SOCK_DGRAM

    def __init__(self, family: int = AF_INET) -> None:
        super().__init__(family)
        self._waiting: deque[tuple[bytes, Any]] = deque()
        self.twin: Mailbox | None = None
        self.events = WRITABLE

    def bind(self, address: Any) -> None:
        super().bind(address)
        if self.family == AF_INET and address[1]:
            self._tell_of(self.local, is_bound=True)
        self._expose()

    def connect(self, address: Any) -> None:
        if self.family == AF_INET:
            address = HOSTS.address_of(address[0]), address[1]
            self.local = self._source_for(address[0])
        self.peer = address

    def post(self, data: bytes, address: Any) -> int:
        """A datagram for an address outside the cluster is lost."""
        if len(data) > LARGEST_DATAGRAM:
            raise failure(errno.EMSGSIZE)
        if self.family != AF_INET:
            if (receiver := self.twin or self._neighbour(address)) is None:
                raise failure(errno.ENOENT)
            receiver.take(data, self.local)
            return len(data)
        host = HOSTS.address_of(address[0])
        port = address[1]
        source = self._source_for(host)
        self._tell_of((host, port), is_bound=False)
        if (neighbour := self._node_on_shared_host((host, port))) not in ("", HOSTS.own):
            SCHEDULER.calls.append(Packet(source[1], neighbour, port, data))
            return len(data)
        for node, each in HOSTS.addresses.items():
            if node != HOSTS.own and host in (each, *BROADCAST):
                SCHEDULER.calls.append(Packet(source[1], node, port, data))
        own = HOSTS.addresses[HOSTS.own]
        host = own if host in BROADCAST else host
        is_local = host in (own, ANY) or is_loopback(host) or neighbour == HOSTS.own
        if is_local and (receiver := self._neighbour((host, port))) is not None:
            receiver.take(data, source)
        return len(data)

    def take(self, data: bytes, source: Any) -> None:
        """A connected socket drops what does not come from its peer."""
        if self.peer in (None, source) and len(self._waiting) < MOST_DATAGRAMS:
            self._waiting.append((data, source))
            self.events |= READABLE
            SCHEDULER.gains += 1

    def collect(self, size: int, timeout: float | None, peeks: bool) -> tuple[bytes, Any]:
        self.until(READABLE, timeout)
        data, source = self._waiting[0] if peeks else self._waiting.popleft()
        self.events = READABLE | WRITABLE if self._waiting else WRITABLE
        return data[:size], source


# ---------------------------------------------------------------- news from the machine
# A stream or a port may have been closed while its news was under way.


def _on_accepted(news: Accepted) -> None:
    accepted = _streams[news.stream] = Stream()
    accepted.number = news.stream
    accepted.is_established = True
    accepted.local = (HOSTS.address, news.port)
    accepted.peer = HOSTS.source(news.node, news.peer_port, is_tcp=True)
    accepted.refresh()
    listener = _exposed(SOCK_STREAM, news.port)
    if isinstance(listener, Stream) and listener.backlog is not None:
        listener.admit(accepted)
    else:
        accepted.resets = True
        accepted.release()


def _on_packet(news: Packet) -> None:
    if isinstance(mailbox := _exposed(SOCK_DGRAM, news.port), Mailbox):
        mailbox.take(news.data, HOSTS.source(news.node, news.peer_port, is_tcp=False))


def _on_bytes(news: Bytes) -> None:
    if (stream := _streams.get(news.stream)) is not None:
        stream.unread += news.data
        stream.events |= READABLE
        SCHEDULER.gains += 1


def _on_change(news: Connected | End | Room | Broken) -> None:
    if (stream := _streams.get(news.stream)) is None:
        return
    match news:
        case Connected():
            stream.is_established = True
            stream.tell_keep_alive()
            stream.refresh()
        case End():
            stream.end_reading()
        case Room(_, size):
            stream.gain(size)
        case Broken(_, error):
            stream.fail(error)


def _on_time_wait(news: TimeWait) -> None:
    _time_wait[news.port] = news.until


def install() -> None:
    SCHEDULER.handlers[TimeWait] = _on_time_wait  # It comes with the first question, before `begin`.


def begin(launch: Launch) -> None:
    REDIRECTION.begin(launch)
    Stream.has_keep_alive = launch.real_connections
    for port in launch.served:
        _forwarded.update({port + place: (server, port) for place, server in enumerate(launch.servers)})
    _forwarded.update({port: (launch.servers[0], port) for port in launch.served})
    SCHEDULER.handlers |= {Accepted: _on_accepted, Packet: _on_packet, Bytes: _on_bytes}
    SCHEDULER.handlers |= dict.fromkeys((Connected, End, Room, Broken), _on_change)
