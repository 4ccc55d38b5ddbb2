"""A Python class that is not trusted, such as a submission to a lab. The world and its checkers stay in this process.

Each life of each server is a confined process, so servers can share nothing but their messages. One child process
imports what a node needs and forks the others, so a boot takes a millisecond. Windows cannot fork, and starts a new
Python for each life.
"""

from __future__ import annotations

import os
import signal
import socket
import subprocess
import sys
import time
import weakref
from collections import deque
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from functools import partial
from importlib import import_module
from pathlib import Path
from pkgutil import resolve_name
from typing import IO

import msgspec

from algorithms.maelstrom.protocol import MALFORMED
from playground.io import MB, NO_RETURN, NO_TIME_LEFT, read_text
from playground.io.sandbox import SECONDS, confine
from playground.usercode.hosts.maelstrom.guests.guest import Guest, Input, Output
from playground.usercode.hosts.maelstrom.guests.python_class import ClassGuest, Code
from playground.usercode.hosts.maelstrom.guests.supervision import SUPERVISOR, TURN, TURN_LIMIT

Life = Callable[[IO[bytes], IO[bytes]], None]
"""Confines its process, and then answers each line of input."""

TURN_TIMEOUT = 30.0
"""Real seconds of one turn. Processor time has its own limits; this one is for code that sleeps."""
ALLOWANCE = 300.0
"""Real seconds of all turns together."""
LONGEST = 16 * MB
"""Bytes of one turn's output."""

READY = b"+"
"""The first byte from a confined process. It is sent before any of the stranger's code runs."""
SPARES = 2
"""Without `fork`, this many processes start ahead of their use."""


class Sandbox:
    """Close it to end all its processes. Each life is an object of the class `kind`, which gets the code.

    All limits on time are multiplied by `slack`, for a kind whose turn does the work of many.
    """

    def __init__(
        self, code: Code, timeout: float = TURN_TIMEOUT, kind: type[Guest] = ClassGuest, slack: int = 1
    ) -> None:
        self.timeout = slack * timeout
        self.allowance = slack * ALLOWANCE
        self.seconds_left = self.allowance
        words = code.path, f"{kind.__module__}:{kind.__name__}", str(slack * SECONDS)
        self._processes = _Forked(words) if hasattr(os, "fork") else _Spawned(words)

    def guest(self) -> Guest:
        """A new life."""
        return _Confined(self, self._processes.connect())

    def close(self) -> None:
        self._processes.close()


class _Forked:
    """Processes that are forked from one child, each with a socket."""

    def __init__(self, words: tuple[str, ...]) -> None:
        self._requests, theirs = socket.socketpair()
        with theirs:
            self._process = _python("fork", words, theirs.fileno(), subprocess.DEVNULL)

    def connect(self) -> socket.socket:
        if sys.platform == "win32":
            raise NotImplementedError
        ours, theirs = socket.socketpair()
        with theirs, suppress(OSError):  # The first turn then finds the connection closed.
            socket.send_fds(self._requests, [b"."], [theirs.fileno()])
            self._requests.recv(1)  # macOS may lose a descriptor that is closed before it has been received.
        return ours

    def close(self) -> None:
        if sys.platform == "win32":
            raise NotImplementedError
        with self._process, self._requests, suppress(ProcessLookupError, PermissionError):
            os.killpg(self._process.pid, signal.SIGKILL)


class _Spawned:
    """Processes that start from nothing, each with a pair of pipes."""

    def __init__(self, words: tuple[str, ...]) -> None:
        self._words = words
        self._thread = ThreadPoolExecutor(1, "sandbox")
        self._spares = deque[_Pipes]()
        self._all = weakref.WeakSet[_Pipes]()

    def connect(self) -> _Pipes:
        while len(self._spares) <= SPARES:
            self._spares.append(_Pipes(_python("alone", self._words, subprocess.PIPE, subprocess.PIPE), self._thread))
            self._all.add(self._spares[-1])
        return self._spares.popleft()

    def close(self) -> None:
        for each in list(self._all):
            each.close()
        self._thread.shutdown()


class _Pipes:
    """The pipes of a process, used like a socket. They have no timeout on Windows, so another thread waits on them."""

    def __init__(self, process: subprocess.Popen[bytes], thread: ThreadPoolExecutor) -> None:
        assert process.stdin is not None
        assert process.stdout is not None
        self._process = process
        self._input = process.stdin
        self._output = process.stdout
        self._thread = thread
        self._timeout = TURN_TIMEOUT

    def settimeout(self, seconds: float) -> None:
        self._timeout = seconds

    def sendall(self, data: bytes) -> None:
        while data:
            data = data[self._in_time(lambda: self._input.write(data)) :]  # noqa: B023 - It is called at once.

    def recv(self, most: int) -> bytes:
        return self._in_time(lambda: self._output.read(most))

    def _in_time[T](self, transfer: Callable[[], T]) -> T:
        if self._output.closed:
            raise BrokenPipeError
        try:
            return self._thread.submit(transfer).result(self._timeout)
        except TimeoutError:
            self.close()  # That frees the thread.
            raise

    def close(self) -> None:
        with suppress(OSError), self._process:
            self._process.kill()


def _python(how: str, words: tuple[str, ...], stdin: int, stdout: int) -> subprocess.Popen[bytes]:
    command = [sys.executable, "-B", "-P", "-m", __name__, how, *words]
    nowhere = subprocess.DEVNULL
    return subprocess.Popen(command, 0, None, stdin, stdout, nowhere, env=_environment(), start_new_session=True)


def _environment() -> dict[str, str]:
    """Only what Python needs to start and to find its packages, and so none of the grader's secrets."""
    kept = {name: os.environ[name] for name in ("LD_LIBRARY_PATH", "PYTHONHOME", "SYSTEMROOT") if name in os.environ}
    folders = Path(__file__).parents[5], Path(msgspec.__file__).parents[1]
    return {**kept, "PYTHONHASHSEED": "0", "PYTHONUTF8": "1", "PYTHONPATH": os.pathsep.join(map(str, folders))}


class _Confined(Guest):
    """A line of JSON each way for every turn. What comes back is data from a stranger."""

    def __init__(self, sandbox: Sandbox, connection: socket.socket | _Pipes) -> None:
        self._sandbox = sandbox
        self._connection = connection
        self._has_started = False
        weakref.finalize(self, connection.close)

    def react(self, given: Input) -> Output:
        sandbox = self._sandbox
        reply = bytearray()
        if sandbox.seconds_left <= 0:
            return Output(end=f"was not run, because the submission {NO_TIME_LEFT}")
        if not self._has_started:
            self._wait_for_start()
        began = time.monotonic()
        try:
            self._connection.sendall(msgspec.json.encode(given) + b"\n")
            while not reply.endswith(b"\n") and len(reply) < LONGEST and (data := self._connection.recv(1 << 16)):
                reply += data
                if time.monotonic() - began > sandbox.timeout:
                    raise TimeoutError
            output = msgspec.json.decode(reply, type=Output)
        except TimeoutError:
            output = Output(end=f"{NO_RETURN} {sandbox.timeout:g} s")
        except (OSError, *MALFORMED):
            output = Output(end="ended its process, or was ended for using too much processor time or memory")
        took = time.monotonic() - began
        # Each server of each test would hang just as long again.
        has_hung = output.end and took >= min(sandbox.timeout, 0.9 * TURN)
        sandbox.seconds_left -= sandbox.allowance / 3 if has_hung else took
        return output

    def _wait_for_start(self) -> None:
        """The time that a process takes to start is not the submission's."""
        self._has_started = True
        with suppress(OSError):  # The turn then finds the connection closed.
            self._connection.settimeout(TURN_TIMEOUT)
            self._connection.recv(len(READY))
        self._connection.settimeout(self._sandbox.timeout)


# ---------------------------------------------------------------- in the child


def _serve(live: Life) -> None:
    """Fork for each connection that arrives on standard input. When that ends, so does the whole group."""
    if sys.platform == "win32":
        raise NotImplementedError
    requests = socket.socket(fileno=0)
    while connections := socket.recv_fds(requests, 1, 1)[1]:
        requests.send(b".")
        if os.fork() == 0:
            try:
                requests.close()
                with open(connections[0], "rb") as inputs, open(connections[0], "wb", closefd=False) as outputs:
                    live(inputs, outputs)
            finally:
                os._exit(0)
        os.close(connections[0])
        with suppress(ChildProcessError):
            while os.waitpid(-1, os.WNOHANG)[0]:
                pass
    os.killpg(0, signal.SIGKILL)


def _live_alone(live: Life) -> None:
    """The standard streams are the connection. They are moved aside, so that the code's own use cannot disturb it."""
    try:
        with open(os.dup(0), "rb") as inputs, open(os.dup(1), "wb") as outputs:
            nowhere = os.open(os.devnull, os.O_RDWR)
            os.dup2(nowhere, 0)
            os.dup2(nowhere, 1)
            live(inputs, outputs)
    finally:
        os._exit(0)


def _readable(code: Code) -> list[Path]:
    """Return what the code may read: its directory, or only its modules if the grader is working there."""
    directory = Path(code.folder).resolve()
    if not Path.cwd().is_relative_to(directory):
        return [directory]
    return [file.path for file in code.files if file.path.resolve().is_relative_to(directory)]


def _live(code: Code, kind: Callable[[Code], Guest], seconds: int, inputs: IO[bytes], outputs: IO[bytes]) -> None:
    TURN_LIMIT.prepare()
    SUPERVISOR.allows_long_turns = False  # A whole life has less time than a long computation.
    confine(_readable(code), seconds)
    outputs.write(READY)
    outputs.flush()
    guest = kind(code)
    for line in inputs:
        outputs.write(msgspec.json.encode(guest.react(msgspec.json.decode(line, type=Input))) + b"\n")
        outputs.flush()


def _main(how: str, path: str, kind: str, seconds: str) -> None:
    """A confined process can import none of our modules, and should not look for the code's neighbours in each life."""
    code = Code(path, read_text(path))
    _ = code.imports_random, code.surroundings, code.imports
    if code.has_breakpoint:
        import_module("playground.usercode.hosts.maelstrom.guests.breakpoints")
    (_serve if how == "fork" else _live_alone)(partial(_live, code, resolve_name(kind), int(seconds)))


if __name__ == "__main__":
    _main(*sys.argv[1:])
