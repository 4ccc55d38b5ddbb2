"""Takes from a process what a node has no use for: the network, other processes, most files, and much time or memory.

Limits on resources (on Windows, a job object) and, on Linux, a seccomp filter are enforced by the kernel. The rules
about files are an audit hook (PEP 578), which stops mistakes and casual cheating but not a determined attacker.
"""

import ctypes
import os
import platform
import re
import struct
import sys
import sysconfig
from collections.abc import Callable, Iterable
from contextlib import suppress
from errno import EFAULT, EPERM
from pathlib import Path
from typing import Any

import algorithms

SECONDS = 10
"""The processor time of one life of one server."""
MEMORY = 512 * 2**20
"""The bytes of one life of one server."""
LIMITS: dict[int, int] = {}
"""As `setrlimit` takes them, without the processor time."""
if sys.platform != "win32" and sys.platform != "emscripten":  # The browser version imports the lists of events.
    from resource import RLIMIT_AS, RLIMIT_CORE, RLIMIT_CPU, RLIMIT_FSIZE, setrlimit

    LIMITS = {RLIMIT_AS: MEMORY, RLIMIT_FSIZE: 0, RLIMIT_CORE: 0}

FORBIDDEN = (
    "os.", "socket.", "subprocess.", "shutil.", "ctypes.", "resource.", "sqlite3.", "_thread.start", "gc.get_",
    "_winapi.", "winreg.", "msvcrt.",
)  # fmt: skip
"""Audit events, by their beginning."""
LIBRARIES = (*map(sysconfig.get_path, ("stdlib", "platstdlib", "purelib", "platlib")), *algorithms.__path__)

# For all audit hooks: the events that start a process or change a file, and the arguments with which others do.
PROCESS_EVENTS = (
    "os.exec", "os.fork", "os.forkpty", "os.posix_spawn", "os.spawn", "os.startfile", "os.system", "subprocess.Popen",
    "_winapi.CreateProcess",
)  # fmt: skip
FILE_EVENTS = {
    "os.mkdir", "os.remove", "os.rename", "os.rmdir", "os.link", "os.symlink", "os.truncate", "os.chmod", "os.chown",
    "os.utime",
}  # fmt: skip
HARMLESS_DATABASE = re.compile(r"^(file:)?:memory:|^$|^file:.*[?&]mode=(memory|ro)\b")
CHANGING = os.O_WRONLY | os.O_RDWR | os.O_CREAT | os.O_TRUNC

ARCHITECTURES = {"x86_64": (0, 0xC000003E), "aarch64": (1, 0xC00000B7)}
"""The column in `CALLS`, and AUDIT_ARCH of <linux/audit.h>."""
CALLS = {
    "socket": (41, 198),
    "connect": (42, 203),
    "clone": (56, 220),
    "fork": (57, 220),
    "vfork": (58, 220),
    "execve": (59, 221),
    "kill": (62, 129),
    "ptrace": (101, 117),
    "setpgid": (109, 154),
    "setsid": (112, 157),
    "setrlimit": (160, 164),
    "tkill": (200, 130),
    "tgkill": (234, 131),
    "prlimit64": (302, 261),
    "process_vm_readv": (310, 270),
    "process_vm_writev": (311, 271),
    "execveat": (322, 281),
}
"""The system calls that are refused, with their numbers. ARM forks by `clone`."""
NEWEST = 424
"""Calls from this number on are refused too. Python needs none of them, and `clone3` and io_uring are among them."""

Instruction = tuple[int, int, int, int]
"""The kernel runs a filter before each system call, on a `struct seccomp_data`. An instruction is (opcode, how many to
skip if true, how many to skip if false, operand), and works on a single register."""
# LD|W|ABS, JMP|JEQ|K, JMP|JGE|K and RET|K
LOAD = 0x20
IF_EQUAL = 0x15
IF_AT_LEAST = 0x35
FINISH = 0x06
REFUSE = (FINISH, 0, 0, 0x00050000 | EPERM)  # SECCOMP_RET_ERRNO: the call fails, and the process lives on.
TRAP = (FINISH, 0, 0, 0x00030000)  # SECCOMP_RET_TRAP: instead of the call, the thread gets SIGSYS.
ALLOW = (FINISH, 0, 0, 0x7FFF0000)  # SECCOMP_RET_ALLOW
# The arguments of prctl(2).
SET_NO_NEW_PRIVILEGES = 38
SET_SECCOMP = 22
WITH_FILTER = 2


def confine(paths: Iterable[str | Path], seconds: int = SECONDS) -> None:
    """Confine this process for good; Python's libraries and these files and directories stay readable.

    Raises OSError if the kernel rejects the filter although `can_filter` is true, since nobody has consented to that.
    """
    _limit_resources(seconds)
    if can_filter() and not refuse_system_calls():
        raise OSError("the kernel rejected the filter of system calls")
    readable = [os.path.realpath(path) for path in (*paths, *LIBRARIES)]

    def audit(event: str, arguments: tuple[Any, ...]) -> None:
        if event == "open":
            path, _, flags = arguments
            is_known = isinstance(path, str) and any(map(Path(path).resolve().is_relative_to, readable))
            if not is_known or flags & CHANGING:
                raise PermissionError(f"a submission may not open {path}; use save and load")
        elif event.startswith(FORBIDDEN) and event != "os.listdir":  # Imports list folders.
            raise PermissionError(f"a submission may not use {event}")

    sys.addaudithook(audit)


def _limit_resources(seconds: int = SECONDS) -> None:
    if sys.platform == "win32":
        from playground.io.windows import limit_this_process

        limit_this_process(seconds, MEMORY)
    else:
        for kind, limit in ({RLIMIT_CPU: seconds} | LIMITS).items():
            with suppress(ValueError, OSError):  # It is lower already, or macOS refuses a limit on memory.
                setrlimit(kind, (limit, limit))


def refuse_system_calls() -> bool:
    """Let the calls in `CALLS` fail. Returns whether this system has taken the filter."""

    def rules(column: int) -> list[Instruction]:
        program = [
            (IF_AT_LEAST, 0, 1, NEWEST),
            REFUSE,
        ]  # This also covers the x32 calls, whose numbers have bit 30 set.
        # Each comparison falls through to its own `REFUSE`, or skips it.
        return program + [
            instruction for numbers in CALLS.values() for instruction in ((IF_EQUAL, 0, 1, numbers[column]), REFUSE)
        ]

    return filter_system_calls(rules)


def can_filter() -> bool:
    """Return whether this computer can filter system calls. No filter is installed."""
    if sys.platform != "linux" or platform.machine() not in ARCHITECTURES or sys.maxsize < 2**32:
        return False
    # A kernel that has filters fails on the null pointer. Any other rejects the request before it looks there.
    ctypes.CDLL(None, use_errno=True).prctl(SET_SECCOMP, ctypes.c_ulong(WITH_FILTER), None)
    return ctypes.get_errno() == EFAULT


def filter_system_calls(rules: Callable[[int], list[Instruction]]) -> bool:
    """Install a filter in classic BPF, as seccomp(2) describes. Returns whether this system has taken it.

    `rules` gets this computer's column in `CALLS`. Its instructions begin with the number of the call in the register,
    and a call that gets past them is allowed.
    """
    if not can_filter():
        return False
    column, architecture = ARCHITECTURES[platform.machine()]
    program = [
        (LOAD, 0, 0, 4),  # The field `arch`. Another architecture numbers its calls differently, so it is refused.
        (IF_EQUAL, 1, 0, architecture),
        REFUSE,
        (LOAD, 0, 0, 0),  # The field `nr`, the number of the call.
        *rules(column),
        ALLOW,
    ]
    code = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *instruction) for instruction in program))
    prctl = ctypes.CDLL(None).prctl
    # Without root, a process may only install a filter once it has given up gaining privileges. The filter is passed as
    # a `struct sock_fprog`: the number of instructions, and their address.
    prctl(SET_NO_NEW_PRIVILEGES, *map(ctypes.c_ulong, (1, 0, 0, 0)))
    return not prctl(SET_SECCOMP, ctypes.c_ulong(WITH_FILTER), struct.pack("HP", len(program), ctypes.addressof(code)))
