"""Trio's sockets and name resolution on a simulated node, through Trio's hooks for virtual networks.

The tasks of a test use them, and the programs that share the playground's process. Every node has its
name and one IPv4 address. Errors are the `OSError`s that Linux raises in the same situation.
"""

import errno
import os
import socket
from collections import deque
from collections.abc import Callable, Mapping
from copy import copy
from itertools import chain, count
from typing import Any, Self

import trio
from trio.lowlevel import Abort, Task

from nodes.random_streams import RandomStream
from playground.usercode.hosts.program.transport import BUFFER, Connection, Endpoint, Transport

ANY = "0.0.0.0"
LOOPBACK = "127.0.0.1"
EPHEMERAL = range(32_768, 61_000)
LARGEST_DATAGRAM = 65_507
FIRST_DESCRIPTOR = 1 << 30
"""No real file has such a number, so a program that passes one to the operating system gets an error."""

Address = tuple[str, int]


def _error(number: int) -> OSError:
    return OSError(number, os.strerror(number))


class Interface(trio.abc.SocketFactory, trio.abc.HostnameResolver):
    """The network as one life of the node `name` sees it. `hosts` has the address of each node."""

    def __init__(
        self, name: str, hosts: Mapping[str, str], rng: RandomStream, transport: Transport | None = None
    ) -> None:
        self.name = name
        self.hosts = hosts
        self._rng = rng
        self.transport = transport or Transport(rng)
        self.bound: dict[tuple[int, int], Socket] = {}
        """By type and port."""
        self.descriptors = count(FIRST_DESCRIPTOR)
        self._nodes = {alias: node for node, address in hosts.items() for alias in (node.lower(), address)}
        self._nodes |= dict.fromkeys(("", "localhost", ANY, LOOPBACK), name)
        self._waiting: dict[Task, Callable[[], object]] = {}
        self.on_use: Callable[[], None] = lambda: None

    def shared(self, on_use: Callable[[], None]) -> Interface:
        """The same network for the tasks of another Trio. `on_use` is called when there may be something to send."""
        other = copy(self)
        other._waiting = {}
        other.on_use = on_use
        return other

    def socket(self, family: int = socket.AF_INET, type: int = socket.SOCK_STREAM, proto: int = 0) -> Socket:
        """A new socket for TCP or UDP over IPv4."""
        if family != socket.AF_INET or type not in (socket.SOCK_STREAM, socket.SOCK_DGRAM):
            raise _error(errno.EAFNOSUPPORT)
        return StreamSocket(self) if type == socket.SOCK_STREAM else DatagramSocket(self)

    def free_port(self, type: int) -> int:
        """A random port that is not in use."""
        first = self._rng.below(len(EPHEMERAL))
        for port in chain(EPHEMERAL[first:], EPHEMERAL[:first]):
            if (type, port) not in self.bound:
                return port
        raise _error(errno.EADDRNOTAVAIL)

    def close(self) -> None:
        """Close all sockets, as the operating system does when a program ends."""
        for each in list(self.bound.values()):
            each.close()
        for connection in self.transport.connections.values():
            connection.close()

    # ------------------------------------------------------------ names

    def node_of(self, host: str | bytes | None) -> str:
        """The node with this name or address. Nothing outside the cluster can be reached."""
        text = os.fsdecode(host or "").lower()
        if text in self._nodes:
            return self._nodes[text]
        if text.replace(".", "").isdigit():
            raise _error(errno.ENETUNREACH)
        raise socket.gaierror(socket.EAI_NONAME, f'the cluster has no node "{text}"; it has {", ".join(self.hosts)}')

    async def getaddrinfo(
        self, host: Any, port: Any, family: int = 0, type: int = 0, proto: int = 0, flags: int = 0
    ) -> Any:
        """As in the module `socket`, for the names of nodes."""
        await trio.lowlevel.checkpoint()
        address = LOOPBACK if host == b"localhost" else self.hosts[self.node_of(host)]
        return socket.getaddrinfo(address, port, family, type, proto, socket.AI_NUMERICHOST)

    async def getnameinfo(self, sockaddr: Any, flags: int) -> tuple[str, str]:
        """As in the module `socket`."""
        await trio.lowlevel.checkpoint()
        return sockaddr[0] if flags & socket.NI_NUMERICHOST else self.node_of(sockaddr[0]), str(sockaddr[1])

    # ------------------------------------------------------------ tasks that wait

    async def until(self, is_ready: Callable[[], object]) -> None:
        """Wait until `is_ready()` is true. This is always a checkpoint."""
        task = trio.lowlevel.current_task()

        def abort(_: object) -> Abort:
            del self._waiting[task]
            return Abort.SUCCEEDED

        await trio.lowlevel.checkpoint()
        while not is_ready():
            self._waiting[task] = is_ready
            await trio.lowlevel.wait_task_rescheduled(abort)
        self.on_use()

    def ready(self) -> list[Task]:
        """The waiting tasks that can continue."""
        return [task for task, is_ready in self._waiting.items() if is_ready()]

    def wake(self) -> bool:
        """Let these tasks continue; only the thread of their Trio may do that. Returns False if there are none."""
        tasks = self.ready()
        for task in tasks:
            del self._waiting[task]
            trio.lowlevel.reschedule(task)
        return bool(tasks)


class Socket(trio.socket.SocketType):
    """What both kinds of sockets share. The methods are those of Trio's sockets; options are kept and do nothing."""

    family = socket.AF_INET
    proto = 0

    def __init__(self, interface: Interface) -> None:
        self._interface = interface
        self._transport = interface.transport
        self._descriptor = next(interface.descriptors)
        self._host = ANY
        self._port = 0
        self._peer: Endpoint | None = None
        self._options: dict[tuple[int, int], Any] = {(socket.SOL_SOCKET, socket.SO_TYPE): self.type}

    def __repr__(self) -> str:
        return f"<simulated socket {self._interface.name}:{self._port}>"

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

    @property
    def _sock(self) -> Self:
        """AnyIO asks this attribute of Trio's sockets for their addresses."""
        return self

    def fileno(self) -> int:
        return self._descriptor

    def getsockopt(self, level: int, optname: int, buflen: int | None = None) -> Any:
        return self._options.get((level, optname), bytes(buflen) if buflen else 0)

    def setsockopt(self, level: int, optname: int, value: Any, optlen: int | None = None) -> None:
        self._options[level, optname] = value

    def getsockname(self) -> Address:
        return self._address(Endpoint(self._interface.name, self._port)) if self._peer else (self._host, self._port)

    def getpeername(self) -> Address:
        if self._peer is None:
            raise _error(errno.ENOTCONN)
        return self._address(self._peer)

    def _address(self, endpoint: Endpoint) -> Address:
        return self._interface.hosts[endpoint.node], endpoint.port

    async def bind(self, address: Address) -> None:
        await self._until(lambda: True)
        self.bind_now(address)

    def bind_now(self, address: Address) -> None:
        """Bind without a checkpoint. Other nodes can reach the port even if the address is 127.0.0.1."""
        interface = self._interface
        (host, port) = address
        if self._port:
            raise _error(errno.EINVAL)
        if interface.node_of(host) != interface.name:
            raise _error(errno.EADDRNOTAVAIL)
        if (self.type, port) in interface.bound:
            raise _error(errno.EADDRINUSE)
        self._host = LOOPBACK if host == "localhost" else interface.hosts.get(host, host or ANY)
        self._port = port or interface.free_port(self.type)
        interface.bound[self.type, self._port] = self

    def _own_port(self) -> int:
        if not self._port:
            self.bind_now((ANY, 0))
        return self._port

    def close(self) -> None:
        if self._interface.bound.get((self.type, self._port)) is self:
            del self._interface.bound[self.type, self._port]
            self._release_port()
        self._descriptor = -1
        self._interface.on_use()

    def _release_port(self) -> None:
        raise NotImplementedError

    async def _until(self, is_ready: Callable[[], object]) -> None:
        if self._descriptor < 0:
            raise _error(errno.EBADF)
        await self._interface.until(lambda: self._descriptor < 0 or is_ready())
        if self._descriptor < 0:
            raise trio.ClosedResourceError("another task closed this socket")

    async def recv(self, buflen: int, flags: int = 0, /) -> bytes:
        return (await self.recvfrom(buflen, flags))[0]

    async def recv_into(self, buffer: Any, nbytes: int = 0, flags: int = 0) -> int:
        return (await self.recvfrom_into(buffer, nbytes, flags))[0]

    async def recvfrom_into(self, buffer: Any, nbytes: int = 0, flags: int = 0) -> tuple[int, Address]:
        with memoryview(buffer).cast("B") as view:
            data, address = await self.recvfrom(nbytes or len(view), flags)
            view[: len(data)] = data
        return len(data), address


class StreamSocket(Socket):
    type = socket.SOCK_STREAM

    def __init__(self, interface: Interface, accepted: Connection | None = None) -> None:
        super().__init__(interface)
        self._connection = accepted
        self._backlog: deque[Connection] | None = None
        if accepted is not None:
            self._port = accepted.port
            self._peer = accepted.peer

    def listen(self, backlog: int = 0) -> None:
        self._backlog = self._transport.backlogs.setdefault(self._own_port(), deque())
        self.setsockopt(socket.SOL_SOCKET, socket.SO_ACCEPTCONN, 1)

    async def accept(self) -> tuple[StreamSocket, Address]:
        if self._backlog is None:
            raise _error(errno.EINVAL)
        await self._until(self.is_readable)
        accepted = StreamSocket(self._interface, self._backlog.popleft())
        return accepted, accepted.getpeername()

    async def connect(self, address: Address) -> None:
        if self._connection is not None or self._backlog is not None:
            raise _error(errno.EISCONN)
        await self._until(lambda: True)
        peer = Endpoint(self._interface.node_of(address[0]), address[1])
        connection = self._connection = self._transport.connect(self._own_port(), peer)
        try:
            await self._until(lambda: connection.is_established or connection.error)
        except trio.Cancelled:
            self.close()  # As Trio does: a connection that is being opened cannot be taken back otherwise.
            raise
        if not connection.is_established:
            self._connection = None
            raise _error(connection.error)
        self._peer = peer

    def _connected(self) -> Connection:
        if self._connection is None:
            raise _error(errno.ENOTCONN)
        return self._connection

    def is_readable(self) -> bool:
        found = self._connection
        return bool(found.unread or found.has_peer_ended or found.error) if found else bool(self._backlog)

    async def recvfrom(self, bufsize: int, flags: int = 0, /) -> tuple[bytes, Address]:
        connection = self._connected()
        await self._until(self.is_readable)
        if not connection.unread and not connection.has_peer_ended:
            raise _error(connection.error)
        data = bytes(connection.unread[:bufsize])
        if not flags & socket.MSG_PEEK:
            del connection.unread[:bufsize]
        return data, self._address(connection.peer)

    async def wait_writable(self) -> None:
        connection = self._connected()
        await self._until(lambda: len(connection.unsent) <= BUFFER // 2 or connection.error or connection.is_ending)

    async def send(self, data: Any, flags: int = 0, /) -> int:
        await self.wait_writable()
        connection = self._connected()
        if connection.error or connection.is_ending:
            raise _error(connection.error or errno.EPIPE)
        taken = bytes(memoryview(data).cast("B")[: BUFFER - len(connection.unsent)])
        connection.unsent += taken
        return len(taken)

    @property
    def did_shutdown_SHUT_WR(self) -> bool:
        return self._descriptor >= 0 and self._connection is not None and self._connection.is_ending

    def shutdown(self, flag: int) -> None:
        if self._descriptor < 0:
            raise _error(errno.EBADF)
        self._connected().is_ending |= flag != socket.SHUT_RD
        self._interface.on_use()

    def close(self) -> None:
        super().close()
        if self._connection is not None:
            self._connection.close()

    def _release_port(self) -> None:
        for connection in self._transport.backlogs.pop(self._port, ()):
            connection.error = errno.ECONNABORTED


class DatagramSocket(Socket):
    type = socket.SOCK_DGRAM
    did_shutdown_SHUT_WR = False

    def __init__(self, interface: Interface) -> None:
        super().__init__(interface)
        self._mailbox: deque[tuple[Endpoint, bytes]] = deque()

    def bind_now(self, address: Address) -> None:
        super().bind_now(address)
        self._transport.mailboxes[self._port] = self._mailbox

    async def connect(self, address: Address) -> None:
        await self.wait_writable()
        self._own_port()
        self._peer = Endpoint(self._interface.node_of(address[0]), address[1])

    def is_readable(self) -> bool:
        """A connected socket drops what does not come from its peer."""
        while self._mailbox and self._peer not in (None, self._mailbox[0][0]):
            self._mailbox.popleft()
        return bool(self._mailbox)

    async def recvfrom(self, bufsize: int, flags: int = 0, /) -> tuple[bytes, Address]:
        await self._until(self.is_readable)
        source, data = self._mailbox[0] if flags & socket.MSG_PEEK else self._mailbox.popleft()
        return data[:bufsize], self._address(source)

    async def wait_writable(self) -> None:
        await self._until(lambda: True)

    async def send(self, data: Any, flags: int = 0, /) -> int:
        return await self.sendto(data, self.getpeername())

    async def sendto(self, *arguments: Any) -> int:
        await self.wait_writable()
        data = bytes(memoryview(arguments[0]))
        (host, port) = arguments[-1]
        if len(data) > LARGEST_DATAGRAM:
            raise _error(errno.EMSGSIZE)
        is_broadcast = host in ("<broadcast>", "255.255.255.255")
        for node in self._interface.hosts if is_broadcast else (self._interface.node_of(host),):
            self._transport.post(self._own_port(), Endpoint(node, port), data)
        return len(data)

    def _release_port(self) -> None:
        del self._transport.mailboxes[self._port]
