"""The class `_socket.socket` on simulated endpoints. The module `socket` is then loaded anew, and builds on it."""

from __future__ import annotations

import _pyio
import _socket
import errno
import importlib
import io
import os
import socket as socket_module
import stat
import struct
from _socket import AF_INET, AF_INET6, MSG_PEEK, SO_ERROR, SO_LINGER, SOCK_DGRAM, SOCK_STREAM, SOL_SOCKET
from collections.abc import Callable
from contextlib import suppress
from types import SimpleNamespace
from typing import Any

from playground.usercode.hosts.program.calls import NOTHING
from playground.usercode.hosts.program.runtime import descriptors
from playground.usercode.hosts.program.runtime.descriptors import NON_BLOCKING, TABLE, WRITABLE
from playground.usercode.hosts.program.runtime.endpoints import KEEP_ALIVE, Mailbox, Stream
from playground.usercode.hosts.program.runtime.names import ANY, HOSTS, LOOPBACK
from playground.usercode.hosts.program.runtime.scheduler import SCHEDULER
from playground.usercode.hosts.program.runtime.stand_ins import failure, replace, unsupported
from playground.usercode.hosts.program.runtime.switches import at_io
from playground.usercode.hosts.program.runtime.tree import TREE

AF_UNIX = getattr(_socket, "AF_UNIX", 1)
DONT_WAIT = getattr(_socket, "MSG_DONTWAIT", 0)
WAIT_ALL = getattr(_socket, "MSG_WAITALL", 0)
TYPE_BITS = 0xF
"""The other bits of a socket's type are flags."""


class Closed:
    """In place of the endpoint of a closed socket."""

    def __getattr__(self, name: str) -> Any:
        raise failure(errno.EBADF)


class Socket:
    """All options are kept. The table in `differences` says which of them have an effect.

    Nodes have no IPv6. A server that binds `::` for both versions gets IPv4. No other IPv6 socket can be reached,
    except at `::1` of a shared computer.
    """

    __slots__ = ("_end", "_family", "_number", "_proto", "_timeout", "_type")

    def __new__(cls, *arguments: Any, **options: Any) -> Socket:
        self = super().__new__(cls)
        self._end = Closed()
        self._number = -1
        self._family = self._type = self._proto = 0
        self._timeout = _socket.getdefaulttimeout()
        return self

    def __init__(self, family: int = -1, type: int = -1, proto: int = -1, fileno: int | None = None) -> None:
        if fileno is None:
            family = AF_INET if family == -1 else family
            kind = SOCK_STREAM if type == -1 else type & TYPE_BITS
            if family not in (AF_INET, AF_INET6, AF_UNIX) or kind not in (SOCK_STREAM, SOCK_DGRAM):
                raise unsupported(errno.EAFNOSUPPORT, "opens a socket that is not for TCP, UDP or a Unix path")
            inner = AF_UNIX if family == AF_UNIX else AF_INET
            fileno = descriptors.add(Stream(inner) if kind == SOCK_STREAM else Mailbox(inner))
        if not isinstance(end := descriptors.find(fileno), Stream | Mailbox):
            raise failure(errno.ENOTSOCK)
        self._end: Any = end
        self._number: int = fileno
        self._family: int = end.family if family == -1 else int(family)
        self._type: int = end.type
        self._proto: int = max(proto, 0)
        self._timeout: float | None = 0.0 if type != -1 and type & NON_BLOCKING else self._timeout
        if self._timeout is not None:
            end.is_blocking = False

    family = property(lambda self: self._family)
    type = property(lambda self: self._type)
    proto = property(lambda self: self._proto)
    timeout = property(lambda self: self._timeout)

    def __del__(self) -> None:
        with suppress(OSError):
            Socket.close(self)

    def fileno(self) -> int:
        return self._number

    def detach(self) -> int:
        number = self._number
        self._number = -1
        self._end = Closed()
        return number

    def close(self) -> None:
        if self._number >= 0:
            descriptors.close(Socket.detach(self))

    # ------------------------------------------------------------ options

    def settimeout(self, timeout: float | None) -> None:
        if timeout is not None and timeout < 0:
            raise ValueError("Timeout value out of range")
        self._end.is_blocking  # noqa: B018  A closed socket raises.
        self._timeout = None if timeout is None else float(timeout)
        self._end.is_blocking = timeout is None

    def gettimeout(self) -> float | None:
        return self._timeout

    def setblocking(self, flag: bool) -> None:
        Socket.settimeout(self, None if flag else 0.0)

    def getblocking(self) -> bool:
        return self._timeout != 0

    def setsockopt(self, level: int, option: int, value: Any, length: int | None = None) -> None:
        self._end.options[level, option] = value
        if (level, option) == (SOL_SOCKET, SO_LINGER) and isinstance(value, bytes):
            self._end.resets = value in (struct.pack("ii", 1, 0), struct.pack("HH", 1, 0))
        elif self._end.type == SOCK_STREAM and (level, option) in KEEP_ALIVE:
            self._end.tell_keep_alive()

    def getsockopt(self, level: int, option: int, length: int = 0) -> Any:
        end = self._end
        facts = {
            SO_ERROR: end.error,
            _socket.SO_TYPE: end.type,
            _socket.SO_ACCEPTCONN: int(getattr(end, "backlog", None) is not None),
        }
        if level == SOL_SOCKET and option in facts:
            return facts[option]
        is_size = level == SOL_SOCKET and option in (_socket.SO_SNDBUF, _socket.SO_RCVBUF)
        return end.options.get((level, option), bytes(length) if length else 1 << 16 if is_size else 0)

    # ------------------------------------------------------------ addresses

    def _shown(self, address: Any) -> Any:
        if self._family != AF_INET6:
            return address
        known = {ANY: "::", LOOPBACK: "::1"} if HOSTS.is_shared else {ANY: "::"}
        return known.get(address[0], f"::ffff:{address[0]}"), address[1], 0, 0

    def _meant(self, address: Any) -> Any:
        if self._family == AF_UNIX:
            path = os.fsdecode(address)
            return path if path.startswith("\0") else TREE.absolute(path)
        if not isinstance(address, tuple) or len(address) < 2 or not isinstance(address[1], int):
            raise TypeError("an address must be a tuple of a host and a port")
        if self._family == AF_INET6 and self._is_shared_loopback(address):
            return LOOPBACK, address[1]
        if self._family == AF_INET6 and not address[0].startswith("::ffff:"):
            raise unsupported(errno.ENETUNREACH, "uses IPv6")
        return address[0].removeprefix("::ffff:") if self._family == AF_INET6 else address[0], address[1]

    def _is_shared_loopback(self, address: Any) -> bool:
        return HOSTS.is_shared and address[0] in ("::1", "localhost")

    def getsockname(self) -> Any:
        return self._shown(self._end.local)

    def getpeername(self) -> Any:
        end = self._end
        if end.peer is None or end.error or (end.type == SOCK_STREAM and not end.is_established):
            raise failure(errno.ENOTCONN)
        return self._shown(end.peer)

    def bind(self, address: Any) -> None:
        if self._family == AF_UNIX:
            path = self._meant(address)
            if not (TREE.is_real(path) or TREE.find(path) == NOTHING):
                raise failure(errno.EADDRINUSE)
            self._end.bind(path)
            with suppress(OSError, ValueError):  # Servers change the mode of this file, and remove it in the end.
                TREE.create(path, stat.S_IFSOCK | 0o777)
        elif self._family == AF_INET:
            self._end.bind(self._meant(address))
        elif address[0] in ("", "::") and not Socket.getsockopt(self, _socket.IPPROTO_IPV6, _socket.IPV6_V6ONLY):
            self._end.bind((ANY, address[1]))
        elif self._is_shared_loopback(address):
            self._end.bind((LOOPBACK, address[1]))
        else:
            self._end.family = AF_INET6
            self._end.local = (ANY, address[1])

    # ------------------------------------------------------------ connections

    def _stream(self) -> Stream:
        if self._end.type != SOCK_STREAM:
            raise failure(errno.EOPNOTSUPP)
        stream: Stream = self._end
        return stream

    def _completing(self, call: Callable[..., Any], *arguments: object) -> Any:
        """A blocking call completes even if another thread closes the socket. With a timeout, it then gets EBADF."""
        if self._timeout is not None:
            return call(*arguments)
        end = self._end
        end.references += 1
        try:
            return call(*arguments)
        finally:
            end.drop()

    def listen(self, backlog: int = 0) -> None:
        self._stream().listen()

    def _accept(self) -> tuple[int, Any]:
        accepted = self._completing(self._stream().accept, self._timeout)
        return descriptors.add(accepted), self._shown(accepted.peer)

    def connect(self, address: Any) -> None:
        end = self._end
        if end.type == SOCK_DGRAM:
            end.connect(self._meant(address))
            return
        if end.is_established or end.backlog is not None:
            raise failure(errno.EISCONN)
        is_new = end.peer is None
        if is_new:
            end.connect(self._meant(address))
        is_slow = is_new and end.family == AF_INET  # On Linux, even the loopback is.
        if self._timeout == 0 and (is_slow or not end.events & WRITABLE):
            raise failure(errno.EINPROGRESS if is_new else errno.EALREADY)
        end.until(WRITABLE, self._timeout)
        if not end.is_established:
            # The socket may try again.
            error = end.error
            end.error = 0
            end.peer = None
            SCHEDULER.poll(lambda: None)
            raise failure(error)

    def connect_ex(self, address: Any) -> int:
        try:
            Socket.connect(self, address)
        except _socket.gaierror:
            raise
        except OSError as error:
            return error.errno or errno.EAGAIN
        return 0

    def shutdown(self, how: int) -> None:
        end = self._end
        if end.type == SOCK_DGRAM or (not end.is_established and end.backlog is None) or end.error:
            raise failure(errno.ENOTCONN)
        if how != _socket.SHUT_RD and end.is_established:
            end.end_writing()
        if how != _socket.SHUT_WR:
            end.end_reading()

    # ------------------------------------------------------------ bytes

    def recv(self, size: int, flags: int = 0) -> bytes:
        if flags or self._type != SOCK_STREAM or size < 0:
            return Socket.recvfrom(self, size, flags)[0]
        end = self._end
        data: bytes = end.receive(size, 0) if end.unread else self._completing(end.receive, size, self._timeout)
        return data

    def recvfrom(self, size: int, flags: int = 0) -> tuple[bytes, Any]:
        if size < 0:
            raise ValueError("negative buffersize in recv")
        end = self._end
        timeout = 0 if flags & DONT_WAIT else self._timeout
        peeks = bool(flags & MSG_PEEK)
        if end.type == SOCK_DGRAM:
            data, source = self._completing(end.collect, size, timeout, peeks)
            return data, self._shown(source)
        data = more = self._completing(end.receive, size, timeout, peeks)
        while flags & WAIT_ALL and timeout is None and not peeks and more and len(data) < size:
            data += (more := end.receive(size - len(data), None))
        return data, None

    def recvfrom_into(self, buffer: Any, nbytes: int = 0, flags: int = 0) -> tuple[int, Any]:
        with memoryview(buffer) as whole, whole.cast("B") as view:
            data, source = Socket.recvfrom(self, nbytes or len(view), flags)
            view[: len(data)] = data
        return len(data), source

    def recv_into(self, buffer: Any, nbytes: int = 0, flags: int = 0) -> int:
        return Socket.recvfrom_into(self, buffer, nbytes, flags)[0]

    def recvmsg(self, size: int, ancillary_size: int = 0, flags: int = 0) -> tuple[bytes, list[Any], int, Any]:
        data, source = Socket.recvfrom(self, size, flags)
        return data, [], 0, source

    def recvmsg_into(self, buffers: Any, ancillary_size: int = 0, flags: int = 0) -> tuple[int, list[Any], int, Any]:
        views = [memoryview(buffer).cast("B") for buffer in buffers]
        data, source = Socket.recvfrom(self, sum(map(len, views)), flags)
        rest = io.BytesIO(data)
        for each in views:
            rest.readinto(each)
        return len(data), [], 0, source

    def send(self, data: Any, flags: int = 0) -> int:
        if self._type == SOCK_STREAM:
            sent: int = self._end.send(data, 0 if flags & DONT_WAIT else self._timeout)
            if self._timeout is None and not flags & DONT_WAIT:
                sent = self._send_rest(data, sent)
        elif self._end.peer is None:
            raise failure(errno.EDESTADDRREQ)
        else:
            sent = self._end.post(bytes(memoryview(data)), self._end.peer)
        at_io()
        return sent

    def _send_rest(self, data: Any, sent: int) -> int:
        """A blocking `send` returns early only after an error, with the count so far."""
        with suppress(ConnectionError, BlockingIOError), memoryview(data) as view:
            while sent < view.nbytes:
                sent += self._end.send(view.cast("B")[sent:], None)
        return sent

    def sendall(self, data: Any, flags: int = 0) -> None:
        with memoryview(data) as whole, whole.cast("B") as view:
            sent = Socket.send(self, data, flags)
            while sent < len(view):
                sent += Socket.send(self, bytes(view[sent : sent + (1 << 16)]), flags)

    def sendto(self, data: Any, *flags_and_address: Any) -> int:
        if self._type == SOCK_STREAM:
            return Socket.send(self, data)
        sent: int = self._end.post(bytes(memoryview(data)), self._meant(flags_and_address[-1]))
        at_io()
        return sent

    def sendmsg(self, parts: Any, ancillary: Any = (), flags: int = 0, address: Any = None) -> int:
        if list(ancillary):
            raise unsupported(errno.EOPNOTSUPP, "sends ancillary data, such as a descriptor")
        data = b"".join(parts)
        return Socket.send(self, data, flags) if address is None else Socket.sendto(self, data, address)


def _pair(type: int = SOCK_STREAM) -> tuple[int, int]:
    if type & TYPE_BITS == SOCK_STREAM:
        one = Stream(AF_UNIX)
        other = Stream(AF_UNIX)
        one.join(other)
        ends: tuple[Stream | Mailbox, ...] = one, other
    else:
        first = Mailbox(AF_UNIX)
        second = Mailbox(AF_UNIX)
        first.twin = second
        second.twin = first
        ends = (first, second)
    ends[0].peer = ends[1].peer = ""
    return descriptors.add(ends[0]), descriptors.add(ends[1])


def _socketpair(family: int = AF_UNIX, type: int = SOCK_STREAM, proto: int = 0) -> tuple[Socket, ...]:
    return tuple(Socket(fileno=each) for each in _pair(type))


def _pipe(flags: int = 0) -> tuple[int, int]:
    numbers = _pair()
    for each in numbers:
        TABLE[each].is_blocking = not flags & NON_BLOCKING
    return numbers


def install() -> None:
    replace(_socket, "socket", Socket)
    replace(_socket, "dup", descriptors.duplicate)
    replace(_socket, "close", descriptors.close)
    replace(os, "pipe", _pipe)
    replace(os, "pipe2", _pipe)
    vars(_socket).update(SocketType=Socket, socketpair=_socketpair)
    importlib.reload(socket_module)
    # The buffers in C hold a real lock while they read. A second thread would block on it, and keep the baton.
    buffers = {name: getattr(_pyio, name) for name in ("BufferedReader", "BufferedWriter", "BufferedRWPair")}
    vars(socket_module)["io"] = SimpleNamespace(**vars(io) | buffers)
