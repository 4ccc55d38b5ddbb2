"""Fresh processes for code that must act in the same way each time it runs.

A child has a pinned hash seed, stable hashes of objects, and none of the state that earlier runs have left in modules.
Starting Python and importing a library takes half a second, so a warm parent does that once and forks each child, which
takes a few milliseconds. Where there is no fork, each child starts from nothing.

    child = start("package.module:main", argument)
    answer = child.ask(question)

`main(argument, line)` runs on the child's main thread. It gets each question from `line.receive()`, and answers with
`line.send(answer)`.

The caller's side is in this file; read it first, then `inside`. Nothing here knows what a child is used for.
"""

import atexit
import gc
import json
import os
import pickle
import select
import signal
import socket
import subprocess
import sys
import weakref
from collections.abc import Sequence
from contextlib import suppress
from tempfile import TemporaryFile
from time import monotonic
from typing import IO, Any

from playground.io.fresh import affinity
from playground.io.fresh.inside import Order
from playground.io.fresh.line import Line
from playground.io.memory import memory_of
from playground.io.release import PACKAGES

__all__ = ["Child", "Ended", "Line", "Stuck", "TooLarge", "start"]

CPU_TIME_LIMIT = 5.0
"""Seconds of processor time that a child may take for one answer."""
LOOK = 0.05
"""Real seconds between two looks at the memory of a child that is at work."""
MOST_PARENTS = 8
FEW_CHILDREN = 24
"""Above this number it pays to look for children whose owners are garbage."""
CAN_FORK = hasattr(os, "fork")

# `site` runs the start-up code of installed packages, so it has to wait until the hashes are pinned.
BOOT = """
import sys
sys.path.append(sys.argv[1])
from cluster_playground.stable_hashes import pin
pin()
sys.path.pop()
import json, site
site.main()
sys.path.insert(0, sys.argv[1])
from playground.io.fresh import inside
import algorithms, nodes
function, arguments, sys.path[:] = json.loads(sys.argv[2])
del sys.argv[1:]
getattr(inside, function)(*arguments)
"""


class Ended(Exception):
    """Raised when a child has ended without an answer. `output` is what it wrote to the real standard streams."""

    def __init__(self, output: str) -> None:
        super().__init__(output.strip().rpartition("\n")[2] or "the process has ended")
        self.output = output


class Stuck(Ended):
    """Raised when a child has used up its time for an answer.

    `stack` has the frames of the thread that was running, as file, line and function, with the innermost last.
    `stacks` has those of all threads.
    """

    def __init__(self, output: str) -> None:
        super().__init__(output)
        threads = output.split("\n\n")
        running = next((thread for thread in threads if "Current thread 0x" in thread), threads[-1])
        self.stack = _frames(running)
        self.stacks = [_frames(thread) for thread in threads]


class TooLarge(Stuck):
    """Raised when a child has exceeded its memory. Any of its threads may have been running."""


def _frames(dump: str) -> list[tuple[str, int, str]]:
    frames = (line.strip().removeprefix('File "') for line in dump.splitlines() if line.startswith('  File "'))
    places = (frame.rpartition('", line ') for frame in frames)
    return [(file, _number(rest), rest.partition(" in ")[2]) for file, _, rest in places][::-1]


def _number(text: str) -> int:
    word = text.partition(" ")[0]
    return int(word) if word.isdigit() else 0


class Child:
    """A fresh process. It ends when `kill` is called, when this object is dropped, or when this process ends."""

    def __init__(self, line: Line, errors: IO[bytes], process: subprocess.Popen[bytes] | None = None) -> None:
        self._line = line
        self._errors = errors
        self._processors = affinity.allowed()
        self._close = weakref.finalize(self, _hang_up, line, errors, process)
        self.pid = 0
        self.most_memory = 0
        """Bytes; 0 for any amount. Only Linux enforces it."""
        self._next_look = monotonic() + LOOK
        self._is_too_large = False
        if sys.platform == "linux":
            self._answer = select.poll()
            self._answer.register(line.reading, select.POLLIN)
        _children.add(self)

    def ask(self, question: object) -> Any:
        """Send a question and wait for its answer. Raises Ended or Stuck."""
        return pickle.loads(self.ask_bytes(pickle.dumps(question, pickle.HIGHEST_PROTOCOL)))

    def ask_bytes(self, question: bytes) -> bytes:
        """Like `ask`, for a child that uses `receive_bytes` and `send_bytes`."""
        line = self._line
        if line.writing < 0:
            raise Ended("")
        try:
            line.send_bytes(question, affinity.stay() if self._processors else affinity.ANYWHERE)
            if self.most_memory:
                self._watch_memory()
            return line.receive_bytes()
        except EOFError, OSError:
            self._errors.seek(0)
            output = self._errors.read().decode(errors="replace")
            self.kill()
            is_stuck = "most recent call first" in output and "Fatal Python error" not in output
            raise (TooLarge if self._is_too_large else Stuck if is_stuck else Ended)(output) from None
        except BaseException:  # After Ctrl-C, the next question would get this one's answer.
            self._interrupt()
            self.kill()
            raise
        finally:
            if self._processors:
                affinity.release(self._processors)

    def _watch_memory(self) -> None:
        """Wait for the answer. A limit on the address space would count the untouched stack of every thread."""
        if sys.platform != "linux":
            return
        while True:
            if (now := monotonic()) >= self._next_look:
                self._next_look = now + LOOK
                if memory_of(self.pid) > self.most_memory:
                    self._is_too_large = True
                    self._interrupt()
                    return
            if self._answer.poll(LOOK * 1_000):
                return

    def _interrupt(self) -> None:
        """Make it print its stacks and end. A child that computes would not notice that its pipe is closed."""
        if sys.platform != "win32" and self.pid:
            with suppress(ProcessLookupError):
                os.kill(self.pid, signal.SIGPROF)

    def kill(self) -> None:
        """End it. None of its code runs any more, not even `finally` blocks."""
        self._close()


def _hang_up(line: Line, errors: IO[bytes], process: subprocess.Popen[bytes] | None) -> None:
    """A child ends when it finds its pipe closed. That needs no process id, which may be another process's by now."""
    os.close(line.reading)
    os.close(line.writing)
    line.reading = line.writing = -1
    errors.close()
    if process is not None:
        process.kill()
        process.wait()


class _WarmParent:
    """A process that has run `prepare` and imported `preload`."""

    def __init__(self, prepare: str, preload: Sequence[str], folders: Sequence[str]) -> None:
        self.variables = dict(os.environ)
        self.errors = TemporaryFile()  # noqa: SIM115
        self._control, theirs = socket.socketpair()
        with theirs:
            arguments = [theirs.fileno(), prepare, preload, folders]
            self._process = _python(
                "serve", arguments, subprocess.DEVNULL, self.errors.fileno(), self.errors, [theirs.fileno()]
            )

    def fork(self) -> Child:
        if sys.platform == "win32":
            raise NotImplementedError
        questions, writing = os.pipe()
        reading, answers = os.pipe()
        errors = TemporaryFile()  # noqa: SIM115
        child = Child(Line(reading, writing), errors)
        try:
            with suppress(OSError):  # The child's first question finds out that there is no child.
                socket.send_fds(self._control, [b"+"], [questions, answers, errors.fileno()])
                self._control.recv(1)  # macOS may lose a descriptor that is closed before it has been received.
        finally:
            os.close(questions)
            os.close(answers)
        return child

    def close(self, wait: bool = True) -> None:
        """Its children live on."""
        if wait:
            with suppress(OSError):
                self._control.send(b"-")
        self._control.close()
        self.errors.close()
        if not wait:
            self._process.returncode = 0  # It is not a child of this process.
            return
        try:
            self._process.wait(1)
        except subprocess.TimeoutExpired:
            self._process.kill()
            self._process.wait()


def _python(
    function: str, arguments: list[object], stdin: int, stdout: int, stderr: IO[bytes], passed: Sequence[int] = ()
) -> subprocess.Popen[bytes]:
    """In a session of its own, so that Ctrl-C reaches only the process that handles it."""
    path = [os.path.abspath(entry) for entry in sys.path if isinstance(entry, str)]
    return subprocess.Popen(
        [sys.executable, "-S", "-P", "-c", BOOT, str(PACKAGES), json.dumps([function, arguments, path])],
        stdin=stdin,
        stdout=stdout,
        stderr=stderr,
        env=os.environ | {"PYTHONHASHSEED": "0"},
        pass_fds=passed,
        start_new_session=True,
    )


_parents: dict[tuple[object, ...], _WarmParent] = {}
"""By what they have imported, and from where. The one that was used last comes last."""
_children = weakref.WeakSet[Child]()
_many = FEW_CHILDREN


def start(
    main: str,
    argument: object = None,
    prepare: str = "",
    preload: Sequence[str] = (),
    cpu_time_limit: float = CPU_TIME_LIMIT,
    folders: Sequence[str] = (),
) -> Child:
    """Start a child in the current folder and environment. Raises Ended.

    `main` and `prepare` name functions, as in "package.module:function". `prepare()` runs before the modules in
    `preload` are imported, and perhaps only once for many children. It must neither forbid `os.fork` nor start a
    thread. The libraries in `folders` come before those of this Python.
    """
    _drop_garbage()
    if not CAN_FORK:
        child = _spawn(prepare, folders)
        child.pid = child.ask((Order(main, cpu_time_limit, os.getcwd(), {}), argument))
        return child
    key = (prepare, *preload, *folders, *sys.path)
    parent = _parents[key] = _parents.pop(key) if key in _parents else _WarmParent(prepare, preload, folders)
    if len(_parents) > MOST_PARENTS:
        _parents.pop(next(iter(_parents))).close()
    before = parent.variables
    now = dict(os.environ)
    changes = {name: now.get(name) for name in before | now if before.get(name) != now.get(name)}
    child = parent.fork()
    try:
        child.pid = child.ask((Order(main, cpu_time_limit, os.getcwd(), changes), argument))
    except Ended as error:
        parent.errors.seek(0)
        output = parent.errors.read().decode(errors="replace") + error.output
        _parents.pop(key).close()
        raise Ended(output) from None
    return child


def _spawn(prepare: str, folders: Sequence[str]) -> Child:
    questions, writing = os.pipe()
    reading, answers = os.pipe()
    errors = TemporaryFile()  # noqa: SIM115
    try:
        return Child(
            Line(reading, writing), errors, _python("live_alone", [prepare, folders], questions, answers, errors)
        )
    finally:
        os.close(questions)
        os.close(answers)


def _drop_garbage() -> None:
    """A world is full of cycles, so the children of one that was dropped live until the collector runs."""
    global _many
    if sum(child._close.alive for child in _children) > _many:
        gc.collect()
        _many = FEW_CHILDREN + 2 * sum(child._close.alive for child in _children)


@atexit.register
def end_all(wait: bool = True) -> None:
    """End all children and warm parents of this process."""
    for child in list(_children):
        child.kill()
    while _parents:
        _parents.popitem()[1].close(wait)


if sys.platform != "win32" and CAN_FORK:
    # A worker that is forked from this process must neither use these pipes nor keep them open.
    os.register_at_fork(after_in_child=lambda: end_all(wait=False))
