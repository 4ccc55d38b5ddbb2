"""What a program sees of its computer: arguments, output, clocks, random numbers and its own modules.

All programs share one interpreter. So these things are put in place whenever a program continues, and taken away when
it waits. The functions look at the thread that calls them, because other threads may be running, and because a module
may keep one (`from time import time`).
"""

import io
import os
import random
import socket
import sys
import threading
import time
import traceback
from collections.abc import Callable, Iterator
from contextlib import contextmanager, nullcontext
from functools import cache
from pathlib import Path
from types import ModuleType
from typing import Any, TextIO
from weakref import WeakKeyDictionary

import trio

from cluster_playground.clashes import PACKAGES, namesakes_in
from nodes.host.batches import seeded_batches
from nodes.random_streams import RandomStream
from playground.usercode.hosts.program import ANY, Interface, Socket
from playground.usercode.hosts.program.calls import EPOCH
from playground.usercode.hosts.trio_program.process import Process

OURS = frozenset((*PACKAGES, "cluster_playground"))
"""These packages are shared even if a script is beside them."""

_own = threading.local()
"""In a program's thread, `surroundings` are that program's."""


class Surroundings:
    """The surroundings of one `process`, whose script is `arguments[0]`."""

    def __init__(self, process: Process, arguments: list[str], seed: int) -> None:
        self.process = process
        self.wall = 0
        """The node's wall clock, microseconds since the run began."""
        self.main = ModuleType("__main__")
        self.main.__file__ = arguments[0]
        self.printed = ""
        self.entropy = random.Random(seed)
        self._batches = random.Random(seed + 2)
        self.sockets: WeakKeyDictionary[socket.socket, Socket] = WeakKeyDictionary()
        self._arguments = arguments
        self._folder = Path(arguments[0]).resolve().parent
        self._random = random.Random(seed + 1).getstate()
        self._modules = {"__main__": self.main}
        self._path = [str(self._folder), *sys.path]
        namesakes = namesakes_in(str(self._folder))
        self.beside = {"__main__", *namesakes} | {each.stem for each in self._folder.iterdir()} - OURS
        """The names of the modules and packages that the script may have beside it."""
        self._shadowed = (*self._neighbours(), *namesakes)
        """The modules that a test has imported for itself, and our packages of the same name as one of them."""

    def move_in(self) -> None:
        """Make them those of the calling thread."""
        _own.surroundings = self

    def take_lines(self) -> list[str]:
        """The lines that the program has printed since the last call."""
        *lines, self.printed = self.printed.split("\n")
        return [line for line in lines if line.strip()]

    @contextmanager
    def in_place(self) -> Iterator[None]:
        """Inside the block the process may run."""
        own = {"argv": self._arguments, "stdout": _Output(sys.stdout), "stderr": _Output(sys.stderr)}
        changes = [*_stand_ins(), *((sys, *each) for each in own.items()), (sys, "path", self._path)]
        before = [(owner, name, getattr(owner, name)) for owner, name, _ in changes]
        numbers = random.getstate()
        try:
            for change in changes:
                setattr(*change)
            random.setstate(self._random)
            with seeded_batches(self._batches), self._own_modules():
                yield
        finally:
            self._random = random.getstate()
            random.setstate(numbers)
            for change in before:
                setattr(*change)

    @contextmanager
    def _own_modules(self) -> Iterator[None]:
        """Modules beside the script are imported anew in each life, so that nodes do not share their variables."""
        hidden = {name: sys.modules.pop(name) for name in (*self._modules, *self._shadowed) if name in sys.modules}
        sys.modules.update(self._modules)
        known = len(sys.modules)
        try:
            yield
        finally:
            if len(sys.modules) != known:
                self._modules |= self._neighbours()
            for name in self._modules:
                sys.modules.pop(name, None)
            sys.modules.update(hidden)

    def _neighbours(self) -> dict[str, ModuleType]:
        """The loaded modules that come from the script's folder."""
        # Listing the items makes tuples, so the collector may run a finalizer that imports. A copy makes no objects.
        found = [(name, each) for name, each in sys.modules.copy().items() if name.partition(".")[0] in self.beside]
        return {name: each for name, each in found if self._is_beside(name, each)}

    def _is_beside(self, name: str, module: ModuleType) -> bool:
        place = getattr(module, "__file__", None) or next(iter(getattr(module, "__path__", ())), "")
        return str(place).startswith(str(self._folder / name.partition(".")[0]))

    def bind(self, real: socket.socket, address: tuple[Any, ...]) -> None:
        """Servers such as Hypercorn bind a socket of the standard library, and then give it to Trio. A simulated one
        is bound in its place. Nodes have no IPv6, so a socket for that alone gets a network where nothing arrives."""
        interface = self.process.interface
        (host, port, *_) = address
        if real.family == socket.AF_INET6:
            if host not in ("", "::") or real.getsockopt(socket.IPPROTO_IPV6, socket.IPV6_V6ONLY):
                interface = Interface(interface.name, interface.hosts, RandomStream())
            host = ANY
        self.sockets[real] = interface.socket(socket.AF_INET, real.type)
        self.sockets[real].bind_now((host, port))


class _Output(io.TextIOBase):
    """A standard stream. What programs write to it goes to their surroundings."""

    def __init__(self, real: TextIO) -> None:
        self._real = real

    def write(self, text: str) -> int:
        if not hasattr(_own, "surroundings"):
            return self._real.write(text)
        _own.surroundings.printed += text
        return len(text)


# ---------------------------------------------------------------- functions that stand in for real ones


def _adopt(own: Surroundings, real: socket.socket) -> Socket:
    real.close()
    return own.sockets[real]


def _is_simulated(own: Surroundings, real: socket.socket, *arguments: object) -> bool:
    return real in own.sockets


def _no_signals(own: Surroundings, *numbers: int) -> Any:
    """Only the main thread can receive signals, and a simulated node sends none."""
    return nullcontext(trio.open_memory_channel[int](0)[1])


def _is_not_importing(own: Surroundings, size: int) -> bool:
    """A library is imported in the first run only. What it draws then must not change what the program draws."""
    frames = (frame for frame, _ in traceback.walk_stack(sys._getframe()) if frame.f_code.co_name == "<module>")
    return all(str(frame.f_globals.get("__name__")).partition(".")[0] in own.beside for frame in frames)


def _always(own: Surroundings, *arguments: object) -> bool:
    return True


def _is_for_the_network(own: Surroundings, real: socket.socket, *arguments: object) -> bool:
    """Trio begins with a real pair of sockets, which on Windows is made by binding and listening."""
    return real.family in (socket.AF_INET, socket.AF_INET6) and (own.process.is_in_trio or sys.platform != "win32")


def _stand_in(
    owner: object, name: str, simulated: Callable[..., Any], applies: Callable[..., bool] = _always
) -> tuple[object, str, object]:
    real = getattr(owner, name)

    def choose(*arguments: Any, **options: Any) -> Any:
        own = getattr(_own, "surroundings", None)
        if own is not None and applies(own, *arguments):
            return simulated(own, *arguments, **options)
        return real(*arguments, **options)

    # Like the built-in function that it replaces, it must not become a method when a class keeps it.
    return owner, name, choose if isinstance(owner, type) else staticmethod(choose)


@cache
def _stand_ins() -> tuple[tuple[object, str, object], ...]:
    return (
        _stand_in(trio, "run", lambda own, *arguments, **options: own.process.run(*arguments, **options)),
        _stand_in(trio, "open_signal_receiver", _no_signals),
        _stand_in(time, "sleep", lambda own, seconds: own.process.sleep(seconds)),
        _stand_in(time, "time", lambda own: (EPOCH + own.wall) / 1e6),
        _stand_in(time, "time_ns", lambda own: (EPOCH + own.wall) * 1_000),
        *(_stand_in(time, name, lambda own: own.process.current_time()) for name in ("monotonic", "perf_counter")),
        *(_stand_in(time, name, lambda own: own.process.now * 1_000) for name in ("monotonic_ns", "perf_counter_ns")),
        _stand_in(os, "urandom", lambda own, size: own.entropy.randbytes(size), _is_not_importing),
        _stand_in(socket, "gethostname", lambda own: own.process.interface.name),
        _stand_in(socket.socket, "bind", Surroundings.bind, _is_for_the_network),
        _stand_in(socket.socket, "listen", lambda own, real, *backlog: own.sockets[real].listen(), _is_simulated),
        _stand_in(socket.socket, "getsockname", lambda own, real: own.sockets[real].getsockname(), _is_simulated),
        _stand_in(trio.socket, "from_stdlib_socket", _adopt, _is_simulated),
    )
