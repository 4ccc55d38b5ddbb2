"""What runs in a warm parent, and in the children that it forks."""

import faulthandler
import gc
import os
import signal
import site
import socket
import sys
import traceback
from collections.abc import Callable
from contextlib import suppress
from importlib import import_module
from typing import NamedTuple, NoReturn

from cluster_playground.stable_hashes import count_anew
from playground.io.fresh.affinity import ANYWHERE, follow
from playground.io.fresh.line import Line

WALL_TIME_LIMIT = 120.0
"""Real seconds for one answer. This limit is for a child that is blocked, and so uses no processor time."""
ITIMER_REAL, ITIMER_PROF = (getattr(signal, name, 0) for name in ("ITIMER_REAL", "ITIMER_PROF"))

# `prepare` may replace these for the code that runs in the children.
_exit = os._exit
_close = os.close
_dup2 = os.dup2
_chdir = os.chdir
_environ = os.environ
_fork = getattr(os, "fork", None)
_waitpid = os.waitpid
_setitimer = getattr(signal, "setitimer", None)
_getpid = os.getpid
_write = os.write
_set_handler = signal.signal
_enable = faulthandler.enable
_register = getattr(faulthandler, "register", None)


class Order(NamedTuple):
    """What a child is to do. `variables` are the changes to its environment, with None for those to remove."""

    main: str
    cpu_time_limit: float
    folder: str
    variables: dict[str, str | None]


class ChildLine(Line):
    """The child's end. Between `receive` and `send` a timer runs, which prints the stack and ends the process.

    The timer's handler is in C, so it also acts in a loop of an extension, and the child cannot spin on as an orphan.
    """

    cpu_time_limit = 0.0
    """Seconds of processor time for one answer."""

    def send_bytes(self, content: bytes, processor: int = ANYWHERE) -> None:
        if _setitimer is not None:
            _setitimer(ITIMER_REAL, 0)  # The timer of processor time stands still by itself.
        else:
            faulthandler.cancel_dump_traceback_later()
        try:
            Line.send_bytes(self, content, processor)
        except OSError:
            _exit(0)

    def receive_bytes(self) -> bytes:
        """Wait for the next question. The process ends here, without any cleanup, when the other end is closed."""
        before = self.peer_processor
        try:
            content = Line.receive_bytes(self)
        except EOFError, OSError:
            _exit(0)
        if self.peer_processor != before:
            follow(self.peer_processor)
        seconds = self.cpu_time_limit
        if seconds and _setitimer is not None:
            _setitimer(ITIMER_PROF, seconds)
            _setitimer(ITIMER_REAL, 2 * seconds if 2 * seconds > WALL_TIME_LIMIT else WALL_TIME_LIMIT)
        elif seconds:  # Windows has no timer of processor time.
            faulthandler.dump_traceback_later(3 * seconds, exit=True, file=2)
        return content


def give_up(reason: str) -> NoReturn:
    """End this child as its timer would. The output of `Stuck` then has the reason."""
    _write(2, f"{reason}\n".encode())
    faulthandler.dump_traceback(2)
    _exit(1)


def serve(control: int, prepare: str, preload: list[str], folders: list[str]) -> None:
    """Be a warm parent: fork a child for each set of pipes that arrives on the socket `control`.

    A message without pipes ends this process alone. If the socket is closed, the caller is gone, and so all end.
    """
    if sys.platform == "win32" or _fork is None:
        raise NotImplementedError("There are warm parents only where there is fork.")
    requests = socket.socket(fileno=control)
    receive = requests.recvmsg
    confirm = requests.send
    room = socket.CMSG_SPACE(3 * 4)
    kill_group = os.killpg
    _warm_up(prepare, preload, folders)
    while passed := (message := receive(1, room))[1]:
        reading, writing, errors = memoryview(passed[0][2]).cast("i")
        confirm(b"+")
        if _fork() == 0:
            _close(control)
            _dup2(errors, 1)
            _dup2(errors, 2)
            _close(errors)
            _live(ChildLine(reading, writing))
        for descriptor in (reading, writing, errors):
            _close(descriptor)
        _collect_children()
    _collect_children()
    if not message[0]:
        kill_group(0, signal.SIGKILL)
    _exit(0)


def live_alone(prepare: str, folders: list[str]) -> None:
    """Be a child without a warm parent. The pipes are the standard input and output."""
    line = ChildLine(os.dup(0), os.dup(1))
    _dup2(os.open(os.devnull, os.O_RDONLY), 0)
    _dup2(2, 1)
    _warm_up(prepare, [], folders)
    _live(line)


def _warm_up(prepare: str, preload: list[str], folders: list[str]) -> None:
    preparation = _function(prepare) if prepare else None  # Its own imports must find our libraries.
    for folder in folders:
        site.addsitedir(folder)
    first = next((place for place, folder in enumerate(sys.path) if folder.endswith("-packages")), len(sys.path))
    sys.path[first:first] = folders
    if preparation is not None:
        preparation()
    for name in preload:
        with suppress(Exception):  # The child meets the error again, and can say whose import it was.
            import_module(name)
    # The collector then runs at the same moments in every child, and does not touch the pages that they share.
    gc.collect()
    gc.freeze()


def _collect_children() -> None:
    with suppress(ChildProcessError):
        while sys.platform != "win32" and _waitpid(-1, os.WNOHANG)[0]:
            pass


def _live(line: ChildLine) -> NoReturn:
    errors = sys.__stderr__
    try:
        _enable(2)
        if sys.platform != "win32" and _register is not None:
            for signum in (signal.SIGPROF, signal.SIGALRM):
                _set_handler(signum, signal.SIG_DFL)
                _register(signum, 2, chain=True)
        order, argument = line.receive()
        _chdir(order.folder)
        for name, value in order.variables.items():
            if value is None:
                _environ.pop(name, None)
            else:
                _environ[name] = value
        line.cpu_time_limit = order.cpu_time_limit
        main = _function(order.main)
        line.send(_getpid())
        gc.collect()
        count_anew()
        main(argument, line)
    except BaseException:
        traceback.print_exc(file=errors)
        _exit(1)
    _exit(0)


def _function(name: str) -> Callable[..., object]:
    module, _, attribute = name.partition(":")
    found: Callable[..., object] = getattr(import_module(module), attribute)
    return found
