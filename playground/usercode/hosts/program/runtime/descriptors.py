"""The table of simulated file descriptors, and the functions of `os` and `fcntl` that take any kind of them."""

from __future__ import annotations

import errno
import os
import stat
import sys
from collections.abc import Callable
from itertools import count
from typing import Any

from playground.usercode.hosts.program.runtime.scheduler import SCHEDULER, Strand
from playground.usercode.hosts.program.runtime.stand_ins import failure, remove, replace, would_block
from playground.usercode.hosts.program.runtime.switches import at_io

# As `select.POLLIN` and its like.
READABLE = 1
WRITABLE = 4
FAILED = 8
HUNG_UP = 16
PEER_ENDED = 0x2000

FIRST = 10_000
"""No real descriptor has such a number, so code in C that is given one gets an error."""
NON_BLOCKING = getattr(os, "O_NONBLOCK", 0)


class Description:
    """What one or more descriptors refer to. `events` says at all times what would not block.

    Whatever adds to `events` must also count up `SCHEDULER.gains`.
    """

    kind = stat.S_IFIFO

    def __init__(self) -> None:
        self.events = 0
        self.references = 0
        self.is_blocking = True
        self.closed_by: Strand | None = None

    def read(self, size: int) -> bytes:
        raise failure(errno.EBADF)

    def write(self, data: bytes) -> int:
        raise failure(errno.EBADF)

    def status(self) -> os.stat_result:
        return status(self.kind | 0o600, 0, 0, SCHEDULER.wall)

    def change_mode(self, mode: int) -> None:
        """Only files keep their permissions."""

    def release(self) -> None:
        """The last descriptor has been closed."""

    def drop(self) -> None:
        """Give up one reference."""
        self.references -= 1
        if not self.references:
            _locks.pop(self, None)
            self.release()

    def until(self, events: int, timeout: float | None) -> None:
        """Wait for one of these events. Raises what a socket with this `timeout` would."""
        if self.events & events:
            return
        if timeout == 0:
            SCHEDULER.poll(lambda: None)  # The caller may be trying in a loop.
            raise would_block()
        is_ready = self._wait_keeping_open(events, timeout)
        if not self.references:
            raise failure(errno.EBADF)
        if not is_ready:
            raise TimeoutError("timed out")

    def _wait_keeping_open(self, events: int, timeout: float | None) -> int:
        """On Linux a call keeps its socket open, so another thread's `close` does not wake it.

        A signal does interrupt the call. If the handler closes the socket, Python's next attempt gets EBADF.
        """
        me = SCHEDULER.current
        self.closed_by = None
        self.references += 1
        try:
            is_ready = SCHEDULER.wait(lambda: self.events & events or self.closed_by is me, timeout)
        finally:
            self.drop()
        if self.closed_by is me:
            raise failure(errno.EBADF)
        return is_ready


def status(mode: int, number: int, size: int, changed_at: int) -> os.stat_result:
    """What `os.stat` says of a simulated file. `changed_at` is a Unix time (us)."""
    more: dict[str, Any] = {"st_blksize": 4_096, "st_blocks": -(-size // 512), "st_rdev": 0}
    for name in ("st_atime", "st_mtime", "st_ctime"):
        more |= {name: changed_at / 1e6, f"{name}_ns": changed_at * 1_000}
    known = {name: value for name, value in more.items() if hasattr(os.stat_result, name)}
    owner = 0, 0
    if sys.platform != "win32":
        owner = os.getuid(), os.getgid()
    return os.stat_result((mode, number, 0, 1, *owner, size, *[changed_at // 1_000_000] * 3), known)


TABLE: dict[int, Description] = {}
_locks: dict[Description, tuple[int, bool]] = {}
"""By holder of an `flock`: the inode, and whether the lock is exclusive."""


def add(description: Description) -> int:
    """A new descriptor, with the lowest number that is free."""
    number = next(each for each in count(FIRST) if each not in TABLE)
    TABLE[number] = description
    description.references += 1
    return number


def find(number: int) -> Description:
    if number not in TABLE:
        raise failure(errno.EBADF)
    return TABLE[number]


def close(number: int) -> None:
    description = find(number)
    del TABLE[number]
    if description.references > 1 and description not in TABLE.values():  # A call still waits on it.
        description.closed_by = SCHEDULER.current
    description.drop()


def duplicate(number: int) -> int:
    return add(find(number))


def number_of(file: Any) -> int:
    """The descriptor of an object with `fileno`, or the number itself."""
    number: int = file if isinstance(file, int) else file.fileno()
    if number < 0:
        raise ValueError(f"file descriptor cannot be a negative integer ({number})")
    return number


def for_descriptors(owner: object, name: str, simulated: Callable[..., Any]) -> None:
    """Replace a function whose first argument is a descriptor. `simulated` gets its description instead.

    The process has real descriptors too, of files that it only reads.
    """
    real: Any = getattr(owner, name, None)

    def either(file: Any, *arguments: Any, **options: Any) -> Any:
        number = number_of(file)
        if number >= FIRST or number in TABLE:
            return simulated(find(number), *arguments, **options)
        return real(file, *arguments, **options)

    replace(owner, name, either)


def _write(description: Description, data: Any) -> int:
    if type(data) is not memoryview:  # A buffer in C passes one, and holds a real lock meanwhile.
        at_io()
    return description.write(bytes(data))


def _set_blocking(description: Description, is_blocking: bool) -> None:
    description.is_blocking = is_blocking


def _dup2(number: int, other: int, inheritable: bool = True) -> int:
    description = find(number)
    description.references += 1
    if other in TABLE:
        close(other)
    TABLE[other] = description
    return other


def _install_fcntl() -> None:
    if sys.platform == "win32":
        return
    import fcntl

    def control(description: Description, command: int, argument: Any = 0) -> Any:
        if command == fcntl.F_SETFL:
            description.is_blocking = not argument & NON_BLOCKING
        elif command == fcntl.F_GETFL:
            return os.O_RDWR | (0 if description.is_blocking else NON_BLOCKING)
        return argument if isinstance(argument, bytes) else 0

    def no_terminal(*arguments: object) -> None:
        raise failure(errno.ENOTTY)

    def flock(file: Any, operation: int) -> None:
        if (description := TABLE.get(number_of(file))) is None:
            return
        _locks.pop(description, None)
        if operation & fcntl.LOCK_UN:
            return
        inode = description.status().st_ino
        is_exclusive = bool(operation & fcntl.LOCK_EX)

        def is_free() -> bool:
            return not any(other == inode and (is_exclusive or excludes) for other, excludes in _locks.values())

        if not SCHEDULER.wait(is_free, 0 if operation & fcntl.LOCK_NB else None):
            raise would_block()
        _locks[description] = inode, is_exclusive

    for_descriptors(fcntl, "fcntl", control)
    for_descriptors(fcntl, "ioctl", no_terminal)
    replace(fcntl, "flock", flock)
    # These locks belong to a process, and a node has only one.
    replace(fcntl, "lockf", lambda *arguments: None)


def install() -> None:
    real_close = os.close
    replace(os, "close", lambda number: close(number) if number >= FIRST or number in TABLE else real_close(number))
    replace(os, "dup2", _dup2)
    for_descriptors(os, "dup", add)
    for_descriptors(os, "read", lambda description, size: description.read(size))
    for_descriptors(os, "write", _write)
    for_descriptors(os, "writev", lambda description, parts: _write(description, b"".join(parts)))
    for_descriptors(os, "fstat", lambda description: description.status())
    for_descriptors(os, "isatty", lambda description: False)
    for_descriptors(os, "get_blocking", lambda description: description.is_blocking)
    for_descriptors(os, "set_blocking", _set_blocking)
    for_descriptors(os, "get_inheritable", lambda description: False)
    for name in ("set_inheritable", "fchown", "posix_fadvise", "lockf"):
        for_descriptors(os, name, lambda *arguments: None)
    for_descriptors(os, "fchmod", lambda description, mode: description.change_mode(mode))
    remove(os, "sendfile", "splice", "copy_file_range", "eventfd", "memfd_create", "pidfd_open", "timerfd_create")
    _install_fcntl()
