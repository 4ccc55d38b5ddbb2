"""What Linux shows of a program's threads: whether they sleep, and whether a timer will wake them."""

from __future__ import annotations

import os
import platform
import signal
import sys
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

HOUSEKEEPING = 59
"""Seconds. Go's runtime wakes once a minute whatever its program does, and no run would wait for such a timer."""


class Calls(NamedTuple):
    """The numbers of the system calls that block, on one kind of processor."""

    endless: tuple[int, ...]
    """The calls without a timeout: reading, accepting, and waiting for a child or a signal."""
    by_pointer: dict[int, int]
    """Which argument points to the timeout, if there is one: futex, select, pselect6, ppoll and epoll_pwait2."""
    by_number: dict[int, int]
    """Which argument is the timeout, or -1: poll, epoll_wait and epoll_pwait."""
    futex: int


CALLS = {
    "x86_64": Calls(
        (0, 19, 34, 43, 45, 47, 61, 130, 247, 288), {202: 3, 23: 4, 270: 4, 271: 2, 441: 3}, {7: 2, 232: 3, 281: 3}, 202
    ),
    "aarch64": Calls((63, 65, 95, 133, 202, 207, 212, 242, 260), {98: 3, 72: 4, 73: 2, 441: 3}, {22: 3}, 98),
}


class Thread(NamedTuple):
    """`work` changes whenever the thread has run. It `naps` if it sleeps for a fixed time."""

    asleep: bool
    naps: bool = False
    work: bytes = b""


def threads_of(pid: int) -> list[Thread]:
    """The threads of a process and of its descendants; none where the system has no /proc."""
    found = []
    try:
        for _, folder in _tasks(pid):
            state, waits_in, work = (_read(f"{folder}/{name}") for name in ("stat", "wchan", "schedstat"))
            found.append(Thread(state.rpartition(b") ")[2].startswith(b"S"), b"nanosleep" in waits_in, work))
    except OSError:
        return [Thread(asleep=False)] if Path("/proc/self/task").exists() else []
    return found


def may_have_timer(pid: int) -> bool:
    """False only if the process and its descendants can be seen to wait for nothing but input and each other."""
    try:
        tasks = list(_tasks(pid))
        processes = dict.fromkeys(process for process, _ in tasks)
        return not all(_waits_for_ever(folder) for _, folder in tasks) or any(map(_has_kernel_timer, processes))
    except OSError, ValueError:
        return True


def _tasks(pid: int) -> Iterator[tuple[int, str]]:
    """The process and the folder of each thread. Raises OSError."""
    for number in os.listdir(f"/proc/{pid}/task"):
        yield pid, (folder := f"/proc/{pid}/task/{number}")
        for child in map(int, _read(f"{folder}/children").split()):
            if b") Z" not in _read(f"/proc/{child}/stat"):
                yield from _tasks(child)


def _waits_for_ever(folder: str) -> bool:
    """Raises ValueError if the thread is running, or its system call is hidden."""
    number, *arguments = (int(each, 0) for each in _read(f"{folder}/syscall").split())
    calls = CALLS.get(platform.machine())
    if calls is None:
        return False
    if number in calls.by_number:
        return bool(arguments[calls.by_number[number]] & 1 << 31)
    if number not in calls.by_pointer:
        return number in calls.endless
    timeout = arguments[calls.by_pointer[number]]
    is_relative = number == calls.futex and arguments[1] & 0x7F == 0  # FUTEX_WAIT; other waits have a deadline.
    return not timeout or (is_relative and _seconds_at(folder, timeout) >= HOUSEKEEPING)


def _seconds_at(folder: str, address: int) -> int:
    with open(f"{folder}/mem", "rb", buffering=0) as memory:
        memory.seek(address)
        return int.from_bytes(memory.read(8), sys.byteorder)


def _has_kernel_timer(pid: int) -> bool:
    """A POSIX timer, a timerfd, or a handler for alarms. A runtime that catches every signal does not count."""
    if sys.platform == "win32":
        raise NotImplementedError
    caught = int(_read(f"/proc/{pid}/status").partition(b"SigCgt:")[2].split(b"\n")[0], 16)
    if caught >> (signal.SIGALRM - 1) & 1 and not caught >> (signal.SIGHUP - 1) & 1:
        return True
    files = (os.readlink(f"/proc/{pid}/fd/{each}") for each in os.listdir(f"/proc/{pid}/fd"))
    timers = _read(f"/proc/{pid}/timers")
    # Ruby always has a timer with this signal, and uses it only to wake its own threads.
    return (
        timers.count(b"signal: ") > timers.count(b"signal: %d/" % signal.SIGVTALRM) or "anon_inode:[timerfd]" in files
    )


def _read(path: str) -> bytes:
    """Empty if the thread has just ended, or the kernel has no such file."""
    with suppress(OSError), open(path, "rb", buffering=0) as file:
        return file.read(4_096)
    return b""
