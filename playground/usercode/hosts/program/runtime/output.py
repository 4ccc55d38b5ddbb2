"""The standard streams. Each line of output becomes a call, and the input is empty, unless `pipes` takes over."""

from __future__ import annotations

import io
import re
import stat
import sys
from contextlib import suppress
from itertools import count
from types import ModuleType
from typing import Any
from weakref import ref

from algorithms.units import SECOND
from playground.io import OUTPUT, TooMuchOutput
from playground.io.fresh.inside import give_up
from playground.usercode.hosts.program.calls import LONGEST_LINE, STDERR, STDOUT, Print
from playground.usercode.hosts.program.runtime.descriptors import READABLE, TABLE, WRITABLE, Description, find
from playground.usercode.hosts.program.runtime.levels import level_of
from playground.usercode.hosts.program.runtime.scheduler import SCHEDULER
from playground.usercode.hosts.program.runtime.stand_ins import after_import
from playground.usercode.hosts.program.runtime.switches import at_io

COLOUR = re.compile(r"\x1b\[[\d;]*m")


class Null(Description):
    """`/dev/null`, and a standard input that ends after its `content`."""

    kind = stat.S_IFCHR

    def __init__(self, content: bytes = b"") -> None:
        super().__init__()
        self.events = READABLE | WRITABLE
        self._content = io.BytesIO(content)

    def read(self, size: int) -> bytes:
        return self._content.read(size)

    def write(self, data: bytes) -> int:
        return len(data)


class Output(Description):
    """Standard output or standard error."""

    def __init__(self, rule: str) -> None:
        super().__init__()
        self.events = WRITABLE
        self._rule = rule
        self._rest = b""
        self._second = self._written = 0

    def write(self, data: bytes) -> int:
        if SCHEDULER.now // SECOND != self._second:
            self._second = SCHEDULER.now // SECOND
            self._written = 0
        self._written += len(data)
        if self._written > OUTPUT:
            give_up(TooMuchOutput.__name__)
        *lines, rest = (self._rest + data).split(b"\n")
        self._rest = rest[: 4 * LONGEST_LINE]
        for line in lines:
            if text := COLOUR.sub("", line.decode(errors="replace")).rstrip():
                SCHEDULER.calls.append(Print(self._rule, text[:LONGEST_LINE], level_of(text), _current_task()))
        return len(data)


_tasks: dict[int, tuple[int, ref[object]]] = {}
"""The number of each living task, by its address. To hash a task could change the stable hashes of later objects."""
_unused_numbers = count(-1, -1)  # Threads have the positive ones.


def _number_of(task: object) -> int:
    if (address := id(task)) not in _tasks:
        _tasks[address] = next(_unused_numbers), ref(task, lambda _: _tasks.pop(address))
    return _tasks[address][0]


def _current_task() -> int:
    """A number for the running task of asyncio or Trio, or else for the thread."""
    for library in ("asyncio", "trio.lowlevel"):
        with suppress(KeyError, AttributeError, RuntimeError):  # It is not fully imported, or does not run here.
            if task := sys.modules[library].current_task():
                return _number_of(task)
    return SCHEDULER.current.ident


class Raw(io.RawIOBase):
    """The file object of a standard stream."""

    def __init__(self, number: int, name: str) -> None:
        self._number = number
        self.name = name
        self.mode = "wb" if number else "rb"

    def fileno(self) -> int:
        return self._number

    def readable(self) -> bool:
        return not self._number

    def writable(self) -> bool:
        return bool(self._number)

    def readinto(self, buffer: Any) -> int | None:
        try:
            data = find(self._number).read(len(buffer))
        except BlockingIOError:
            return None
        buffer[: len(data)] = data
        return len(data)

    def write(self, data: Any) -> int:
        """As on a terminal, a line leaves the process when it is complete, and only then can threads switch."""
        written = find(self._number).write(bytes(data))
        if type(data) is bytes and data.endswith(b"\n"):  # A buffer in C, with its real lock, passes a memoryview.
            at_io()
        return written

    def flush(self) -> None:
        super().flush()
        at_io()


_outputs = Output(STDOUT), Output(STDERR)


def finish() -> None:
    """Pass on the lines that have no end yet."""
    for each in _outputs:
        each.write(b"\n")


def _keep_lines_whole(log: ModuleType) -> None:
    """A Celery worker logs each write by itself. No pattern could match `print("shipped", job)`, which makes four."""
    write = log.LoggingProxy.write

    def write_lines(proxy: Any, data: str | bytes) -> int:
        own = vars(proxy._thread)
        lines, end, own["rest"] = (own.get("rest", "") + log.safe_str(data)).rpartition("\n")
        write(proxy, lines + end)
        return len(data)

    log.LoggingProxy.write = write_lines


def install() -> None:
    after_import("celery.utils.log", _keep_lines_whole)
    for number, (name, description) in enumerate(zip(("stdin", "stdout", "stderr"), (Null(), *_outputs), strict=True)):
        TABLE[number] = description
        description.references = 1
        raw: Any = Raw(number, f"<{name}>")
        stream = io.TextIOWrapper(raw, "utf-8", "backslashreplace", "\n", write_through=True)
        setattr(sys, name, stream)
    # `sys.__stderr__` stays real until the program begins, so that a failure before that can be reported.


def begin() -> None:
    vars(sys).update(__stdin__=sys.stdin, __stdout__=sys.stdout, __stderr__=sys.stderr)
