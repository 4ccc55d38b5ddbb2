"""A program that reads Maelstrom's messages from standard input and writes its own to standard output.

In real time, virtual time is held back to the wall clock, so that the program's own timers mean what they should. In
lockstep, virtual time stands still after each line until the program is idle, and does not run ahead of the wall clock
while the program may be waiting for a timer. A program that writes while it should be idle, or never becomes idle, acts
by itself, so from then on all programs of that command run in real time.
"""

from __future__ import annotations

import os
import select
import shlex
import shutil
import signal
import subprocess
import sys
import time
import weakref
from contextlib import suppress
from pathlib import Path

from playground.io import (
    MB,
    WRAPPERS,
    BadInput,
    Mask,
    TooMuchMemory,
    brief,
    environment_of,
    memory_limit,
    memory_of,
    referenced_name,
    required_value,
    size_with_unit,
    with_secrets,
)
from playground.usercode.hosts.maelstrom.guests.guest import Guest, Input, Output, log_lines, masked_unless_message
from playground.usercode.hosts.maelstrom.guests.threads import Thread, may_have_timer, threads_of

START_TIMEOUT = 30.0
"""Real seconds in which a program must start."""
RESTLESS = 5.0
"""Real seconds after which a program that has not become idle leaves lockstep."""
PROMPT = 0.001
"""Real seconds for which an answer is waited for while virtual time is on schedule."""
QUIET = 0.03
"""Real seconds of silence that count as idle, where the threads of a process cannot be seen."""
NAP = 0.002
"""Like `QUIET`, while a thread sleeps for a fixed time: Go's scheduler does so for microseconds, with work left to
do."""
GLANCE = 0.0002
"""Real seconds between two looks at a busy program."""
SLACK = 0.05
"""Real seconds by which virtual time may be early or late before it stops trying to make up for it."""
LAP = 0.5
"""Virtual seconds over which the pace is measured."""
MOST_BYTES = 16 * MB
"""The most bytes of one turn's output, and of input that the program has not read."""
MORE_MEMORY = 2
"""The factor for the usual limit. A runtime such as Java's collects its garbage late."""
LOG_BYTES = 16_384


class Command:
    """How the programs of a cluster are started, and what has been found out about them. Raises BadInput."""

    def __init__(self, text: str, lockstep: bool, timeout: float = START_TIMEOUT) -> None:
        self.arguments = _arguments(text)
        self.lockstep = lockstep
        self.timeout = timeout


def _arguments(command: str) -> list[str]:
    """The words of a command, split as a shell would. Raises BadInput if it cannot be started."""
    if os.name != "posix":
        raise BadInput("a program cannot be a node on Windows; write the node as a Python class, or use WSL")
    try:
        words = [command] if os.path.isfile(command) else [os.path.expanduser(each) for each in shlex.split(command)]
    except ValueError as error:
        raise BadInput(f'invalid command "{brief(command)}": {str(error).lower()}') from None
    if not words:
        raise BadInput('--node needs a command, like "python3 my_node.py", or the file of a Python class')
    first = words[0]
    if first.endswith(".py") and os.path.isfile(first):
        project = environment_of(Path(first))
        return [project.python if project else sys.executable, *words]
    found = shutil.which(first) or shutil.which(os.path.abspath(first))
    if found is None:
        why = "it is not executable" if os.path.exists(first) else "there is no such program or file"
        raise BadInput(f'"{brief(first)}" cannot be started: {why}')
    return [found, *(map(_with_value, words[1:]) if first in WRAPPERS else words[1:])]


def _with_value(word: str) -> str:
    """Complete an assignment whose value was withheld, as in `env API_TOKEN=$API_TOKEN ./node`."""
    reference = referenced_name(word)
    return f"{word.partition('=')[0]}={required_value(reference)}" if reference else word


class Program(Guest):
    """A process, in a group of its own with whatever it starts. Raises BadInput if it cannot be started."""

    def __init__(self, command: Command) -> None:
        self._command = command
        self._timeout = command.timeout
        self._mask = Mask()
        self._process = process = _start(command.arguments)
        # It waits for the end of its input, so the program goes even if the playground is killed.
        warden = _start(["/bin/sh", "-c", f"read _; kill -9 -{process.pid}"])
        weakref.finalize(self, _stop, os.getpid(), warden, process)
        pipes = [each.fileno() for each in (process.stdin, process.stdout, process.stderr) if each]
        if sys.platform != "win32":
            for pipe in pipes:
                os.set_blocking(pipe, False)
        self._stdin, self._stdout, self._stderr = pipes
        self._unsent = bytearray()
        self._written = bytearray()
        self._logged = bytearray()
        self._open = {self._stdout: self._written, self._stderr: self._logged}
        self._has_spoken = self._is_paused = False
        self._lap = (0.0, 0.0)
        """Local and real time of the last measurement of the pace, seconds. The first lap has the start-up in it."""
        self._memory = 0
        self._measured_at = 0.0
        self._origin = 0.0
        """The real time at which the node's clock would have shown 0, seconds."""
        self._last_turn = (0.0, 0.0)
        """Local and real time of the end of the last turn, seconds."""

    def react(self, given: Input) -> Output:
        command = self._command
        now = given.now / 1e6
        if command.lockstep and self._has_spoken:
            self._exchange()
            self._wait_for_timers(now)
            command.lockstep = not self._has_line()
        is_on_time = not command.lockstep and self._keep_pace(now)
        output = self._turn(given.line, command.lockstep and bool(given.line), PROMPT if is_on_time else 0.0)
        self._last_turn = now, time.monotonic()
        if output.lines and not given.line:
            command.lockstep = False
        return output._replace(real_time=not command.lockstep, may_wake=True)

    def recall(self, given: Input) -> None:
        if given.line:
            self._turn(given.line, until_idle=True)

    def pause(self) -> None:
        self._is_paused = True
        _signal(self._process, "SIGSTOP")

    def _wait_for_timers(self, now: float) -> None:
        """While a timer may wake the program, give it as much real time since its last turn as has passed virtually."""
        then, real = self._last_turn
        due = real + now - then
        began = time.monotonic()
        while not self._has_line() and (left := due - time.monotonic()) > 0 and not self._is_paused:
            if self._process.poll() is not None or not may_have_timer(self._process.pid):
                break
            self._exchange(min(left, NAP + (time.monotonic() - began) / 2))
        else:
            self.has_own_timers |= now - then > SLACK and due > began and not self._is_paused

    def _has_line(self) -> bool:
        return b"\n" in self._written

    def _keep_pace(self, now: float) -> bool:
        """Hold virtual time back to the wall clock. Returns whether it is on schedule."""
        since, real = self._lap
        if now - since >= LAP:
            self.slowdown = (time.monotonic() - real) / (now - since) if real else 1.0
            self._lap = (now, time.monotonic())
        early = self._origin + now - time.monotonic()
        if abs(early) > SLACK:
            self._origin -= early
        elif early > 0:
            time.sleep(early)
        return early > -PROMPT

    def _turn(self, line: str, until_idle: bool, wait: float = 0.0) -> Output:
        """Give the program a line, and take what it writes until it is idle, or else within `wait` seconds."""
        if self._is_paused:
            self._is_paused = False
            _signal(self._process, "SIGCONT")
        if line:
            self._unsent += f"{line}\n".encode()
        self._exchange()
        deadline = time.monotonic() + (wait if line else 0.0)
        while not self._has_line() and (left := deadline - time.monotonic()) > 0:
            self._exchange(left)
        end = self._await_first_line()
        if until_idle and not end and not self._await_idle():
            self._command.lockstep = False
        if end:  # The other servers will hang too, and need not be waited for as long.
            self._command.timeout = min(self._timeout, 2.0)
        end = end or self._end()
        lines = [each for each in _whole_lines(self._written, bool(end)).split("\n") if each.strip()]
        log = self._mask(_whole_lines(self._logged, bool(end)))
        return Output(tuple(masked_unless_message(line, self._mask) for line in lines), log_lines(log), end)

    def _exchange(self, seconds: float = 0.0) -> bool:
        """Write and read what the pipes allow, waiting this long at most. Returns whether anything moved."""
        readable, writable, _ = select.select(list(self._open), [self._stdin] if self._unsent else [], [], seconds)
        if writable:
            try:
                del self._unsent[: os.write(self._stdin, self._unsent)]
            except BrokenPipeError:
                self._unsent.clear()
        for pipe in readable:
            if data := os.read(pipe, 1 << 16):
                self._open[pipe] += data
            else:
                del self._open[pipe]
        del self._logged[:-LOG_BYTES]
        return bool(readable or writable)

    def _end(self) -> str:
        """How the program has ended; empty if it has not."""
        if len(self._written) > MOST_BYTES:
            return f"wrote more than {size_with_unit(MOST_BYTES)} at once"
        if len(self._unsent) > MOST_BYTES:
            return "has stopped reading its input"
        if self._is_too_large():
            return f"was ended because {TooMuchMemory(MORE_MEMORY * memory_limit())}"
        code = self._process.poll()
        if code is None:
            return ""
        self._exchange()
        return f"exited with code {code}" if code >= 0 else f"was ended by signal {-code} ({signal.strsignal(-code)})"

    def _is_too_large(self) -> bool:
        if (now := time.monotonic()) > self._measured_at + SLACK:
            self._memory = memory_of(self._process.pid)
            self._measured_at = now
        return self._memory > MORE_MEMORY * memory_limit()

    def _await_first_line(self) -> str:
        """Starting takes no virtual time. The line need not be `init_ok`, since a node may ask a service first."""
        deadline = time.monotonic() + self._timeout
        while not (self._has_spoken or self._has_line() or self._end()):
            if time.monotonic() > deadline:
                return f"did not answer init within {self._timeout:g} s; end each line and flush standard output"
            self._exchange(QUIET)
        self._has_spoken = True
        return ""

    def _await_idle(self) -> bool:
        """Wait until all input is read, and two looks find every thread asleep and none has run in between.

        Returns False if that does not happen.
        """
        began = moved_at = time.monotonic()
        before: list[Thread] = []
        while not self._end():
            threads = threads_of(self._process.pid)
            now = time.monotonic()
            asleep = all(thread.asleep for thread in threads)
            quiet = QUIET if not threads else NAP if any(thread.naps for thread in threads) else 0.0
            if self._exchange(0.0 if asleep and threads != before else GLANCE) or not asleep:
                moved_at = now
            elif threads == before and now - moved_at >= quiet and not self._has_unread_input():
                break
            if now - began > min(self._timeout, RESTLESS):
                return False
            before = threads
        return True

    def _has_unread_input(self) -> bool:
        if sys.platform == "win32":
            raise NotImplementedError
        import fcntl
        import termios

        return bool(self._unsent) or any(fcntl.ioctl(self._stdin, termios.FIONREAD, bytes(4)))


def _whole_lines(buffer: bytearray, everything: bool) -> str:
    """Take the complete lines out of the buffer."""
    end = len(buffer) if everything else buffer.rfind(b"\n") + 1
    text = buffer[:end].decode(errors="replace")
    del buffer[:end]
    return text


# ---------------------------------------------------------------- processes


def _start(arguments: list[str]) -> subprocess.Popen[bytes]:
    completed = [*map(with_secrets, arguments)]
    pipe = subprocess.PIPE
    environment = {"PYTHONUNBUFFERED": "1", **os.environ, "PYTHONHASHSEED": "0"}
    try:
        return subprocess.Popen(completed, 0, None, pipe, pipe, pipe, env=environment, start_new_session=True)
    except OSError as error:
        raise BadInput(f'"{brief(arguments[0])}" cannot be started: {error.strerror}') from None


def _signal(process: subprocess.Popen[bytes], name: str) -> None:
    if sys.platform != "win32":
        with suppress(ProcessLookupError, PermissionError):
            os.killpg(process.pid, signal.Signals[name])


def _stop(parent: int, *processes: subprocess.Popen[bytes]) -> None:
    """A worker of a sweep may have inherited the objects, and must leave their processes alone."""
    for process in processes if os.getpid() == parent else ():
        with process:
            _signal(process, "SIGKILL")
