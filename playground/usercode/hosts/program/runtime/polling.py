"""Waiting for several descriptors: `select`, `poll`, `epoll` and the module `selectors`."""

from __future__ import annotations

import errno
import select
import selectors
from collections.abc import Callable, Iterable
from typing import Any, Self

from playground.usercode.hosts.program.calls import Launch
from playground.usercode.hosts.program.runtime import descriptors
from playground.usercode.hosts.program.runtime.descriptors import (
    FAILED,
    FIRST,
    HUNG_UP,
    PEER_ENDED,
    READABLE,
    TABLE,
    WRITABLE,
    Description,
    number_of,
)
from playground.usercode.hosts.program.runtime.scheduler import SCHEDULER
from playground.usercode.hosts.program.runtime.stand_ins import failure, remove, replace

INVALID = 32
ONE_SHOT = 1 << 30
CONSTANTS = {"IN": READABLE, "PRI": 2, "OUT": WRITABLE, "ERR": FAILED, "HUP": HUNG_UP, "RDHUP": PEER_ENDED}
"""Linux's values of `POLLIN`, `EPOLLIN` and their like. Every platform gets them."""


def _wait[T](ready: Callable[[], T], timeout: float | None) -> T:
    return SCHEDULER.poll(ready) if timeout is not None and timeout <= 0 else SCHEDULER.wait(ready, timeout)


class Resolution:
    """Real `poll` and `epoll` count in milliseconds, and Python rounds up. Without that, a library that asks for a few
    microseconds in a loop wakes fifty times as often as on a real computer."""

    shortest = 0.0
    """Seconds. Runs without `real_connections` keep their exact timeouts."""

    @classmethod
    def wait[T](cls, ready: Callable[[], T], timeout: float | None) -> T:
        return _wait(ready, cls.shortest if timeout and 0 < timeout < cls.shortest else timeout)


def _events(number: int) -> int:
    """A real descriptor is that of a file, which is always ready."""
    return TABLE[number].events if number in TABLE else INVALID if number >= FIRST else READABLE | WRITABLE


def _select(reading: Iterable[Any], writing: Iterable[Any], errors: Iterable[Any], timeout: float | None = None) -> Any:
    if timeout is not None and timeout < 0:
        raise ValueError("timeout must be non-negative")
    readers, writers = ([(file, number_of(file)) for file in files] for files in (reading, writing))
    if any(_events(number) == INVALID for _, number in readers + writers):
        raise failure(errno.EBADF)

    def ready() -> tuple[list[Any], list[Any], list[Any]] | None:
        readable = [file for file, number in readers if _events(number) & (READABLE | INVALID)]
        writable = [file for file, number in writers if _events(number) & (WRITABLE | INVALID)]
        return (readable, writable, []) if readable or writable else None

    return _wait(ready, timeout) or ([], [], [])


class Poll:
    """In place of `select.poll`."""

    def __init__(self) -> None:
        self._wanted: dict[int, int] = {}

    def register(self, fd: Any, eventmask: int = READABLE | WRITABLE) -> None:
        self._wanted[number_of(fd)] = eventmask

    def modify(self, fd: Any, eventmask: int) -> None:
        if number_of(fd) not in self._wanted:
            raise failure(errno.ENOENT)
        self.register(fd, eventmask)

    def unregister(self, fd: Any) -> None:
        del self._wanted[number_of(fd)]

    def _ready(self) -> list[tuple[int, int]]:
        unasked = FAILED | HUNG_UP | INVALID
        return [(each, found) for each, mask in self._wanted.items() if (found := _events(each) & (mask | unasked))]

    def poll(self, timeout: float | None = None) -> list[tuple[int, int]]:
        return Resolution.wait(self._ready, None if timeout is None or timeout < 0 else timeout / 1e3)


class Epoll:
    """In place of `select.epoll`, on which Trio runs. `EPOLLET` is ignored, which only makes for more events."""

    def __init__(self, sizehint: int = -1, flags: int = 0) -> None:
        self._wanted: dict[int, tuple[Description, int]] = {}
        self._number = descriptors.add(Description())
        self.closed = False

    def _is_registered(self, number: int) -> bool:
        """Closing a descriptor takes it out."""
        return number in self._wanted and self._wanted[number][0] is descriptors.find(number)

    def register(self, fd: Any, eventmask: int = READABLE | WRITABLE) -> None:
        if self._is_registered(number := number_of(fd)):
            raise failure(errno.EEXIST)
        self._wanted[number] = descriptors.find(number), eventmask

    def modify(self, fd: Any, eventmask: int) -> None:
        if not self._is_registered(number := number_of(fd)):
            raise failure(errno.ENOENT)
        self._wanted[number] = TABLE[number], eventmask

    def unregister(self, fd: Any) -> None:
        self.modify(fd, 0)
        del self._wanted[number_of(fd)]

    def _ready(self) -> list[tuple[int, int]]:
        return [
            (number, found)
            for number, (description, mask) in self._wanted.items()
            if mask and (found := description.events & (mask | FAILED | HUNG_UP)) and description.references
        ]

    def poll(self, timeout: float | None = None, maxevents: int = -1) -> list[tuple[int, int]]:
        found = Resolution.wait(self._ready, None if timeout is None or timeout < 0 else timeout)
        found = found[:maxevents] if maxevents > 0 else found
        for number, _ in found:
            description, mask = self._wanted[number]
            if mask & ONE_SHOT:
                self._wanted[number] = description, 0
        return found

    def fileno(self) -> int:
        return self._number

    def close(self) -> None:
        if not self.closed:
            self.closed = True
            descriptors.close(self._number)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()


class Selector(selectors.SelectSelector):
    """In place of every selector. asyncio asks it at each step, so it looks at the descriptions directly."""

    def __init__(self) -> None:
        super().__init__()
        self._wanted: dict[int, tuple[Description, int, selectors.SelectorKey]] = {}
        self._quiet_at = -1
        """The scheduler's `gains` when nothing was found to be ready."""

    def register(self, fileobj: Any, events: int, data: Any = None) -> selectors.SelectorKey:
        description = descriptors.find(number_of(fileobj))
        key = super().register(fileobj, events, data)
        mask = (events & selectors.EVENT_READ and READABLE) | (events & selectors.EVENT_WRITE and WRITABLE)
        self._wanted[key.fd] = (description, mask, key)
        self._quiet_at = -1
        return key

    def unregister(self, fileobj: Any) -> selectors.SelectorKey:
        key = super().unregister(fileobj)
        del self._wanted[key.fd]
        return key

    def modify(self, fileobj: Any, events: int, data: Any = None) -> selectors.SelectorKey:
        self.unregister(fileobj)
        return self.register(fileobj, events, data)

    def ready(self) -> list[tuple[selectors.SelectorKey, int]]:
        """What `select` would return now."""
        if self._quiet_at == SCHEDULER.gains:
            return []
        ready = []
        for description, mask, key in self._wanted.values():
            if found := description.events & mask:
                ready.append((key, found & READABLE | (found & WRITABLE and selectors.EVENT_WRITE)))
        if not ready:
            self._quiet_at = SCHEDULER.gains
        return ready

    def select(self, timeout: float | None = None) -> list[tuple[selectors.SelectorKey, int]]:
        return Resolution.wait(self.ready, timeout)


def install() -> None:
    replace(select, "select", _select)
    remove(select, "kqueue", "devpoll")
    vars(select).update(poll=Poll, epoll=Epoll, POLLNVAL=INVALID, EPOLLONESHOT=ONE_SHOT, EPOLLET=1 << 31)
    vars(select).update({f"{kind}{name}": value for kind in ("POLL", "EPOLL") for name, value in CONSTANTS.items()})
    remove(selectors, "KqueueSelector", "DevpollSelector")
    for name in ("DefaultSelector", "SelectSelector", "PollSelector", "EpollSelector"):
        replace(selectors, name, Selector)


def begin(launch: Launch) -> None:
    Resolution.shortest = 1e-3 if launch.real_connections else 0.0
