"""The calls into Windows that Python's library lacks. They work only there.

The structures are those of <winnt.h> and <psapi.h>, with their fields in the same order.
"""

import ctypes
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from ctypes import byref, c_int64, c_size_t, c_uint64, sizeof
from ctypes.wintypes import DWORD, HANDLE
from typing import Any

_kernel: Any = None
_runtime: Any = None
if sys.platform == "win32":
    import msvcrt

    _kernel = ctypes.WinDLL("kernel32")
    _runtime = msvcrt
    _kernel.CreateJobObjectW.restype = HANDLE

_THIS_PROCESS = HANDLE(-1)

_EXTENDED_LIMITS = 9
"""JobObjectExtendedLimitInformation."""

# The flags JOB_OBJECT_LIMIT_*.
_PROCESS_TIME = 0x2
_ACTIVE_PROCESS = 0x8
_PROCESS_MEMORY = 0x100

_TICKS = 10_000_000
"""In a second."""


class _MemoryCounters(ctypes.Structure):
    _fields_ = (("size", DWORD), ("page_faults", DWORD), ("peak_working_set", c_size_t), ("others", c_size_t * 7))


class _MemoryStatus(ctypes.Structure):
    _fields_ = (("size", DWORD), ("load", DWORD), ("physical", c_uint64), ("others", c_uint64 * 6))


class _BasicLimits(ctypes.Structure):
    _fields_ = (
        ("process_time", c_int64),
        ("job_time", c_int64),
        ("flags", DWORD),
        ("working_set", c_size_t * 2),
        ("active_processes", DWORD),
        ("affinity", c_size_t),
        ("priority", DWORD),
        ("scheduling", DWORD),
    )


class _ExtendedLimits(ctypes.Structure):
    _fields_ = (("basic", _BasicLimits), ("io", c_uint64 * 6), ("process_memory", c_size_t), ("others", c_size_t * 3))


def peak_working_set() -> int:
    """The most bytes that this process has had in memory."""
    counters = _MemoryCounters()
    _kernel.K32GetProcessMemoryInfo(_THIS_PROCESS, byref(counters), sizeof(counters))
    return int(counters.peak_working_set)


def installed_memory() -> int:
    """Return the bytes of physical memory."""
    status = _MemoryStatus(sizeof(_MemoryStatus))
    _kernel.GlobalMemoryStatusEx(byref(status))
    return int(status.physical)


def is_console(descriptor: int) -> bool:
    """Unlike `isatty`, this is false for NUL."""
    return bool(_kernel.GetConsoleMode(HANDLE(_runtime.get_osfhandle(descriptor)), byref(DWORD())))


def limit_this_process(seconds: int, memory: int) -> None:
    """Limit its processor time and its bytes, and let it start no other process."""
    flags = _PROCESS_TIME | _ACTIVE_PROCESS | _PROCESS_MEMORY
    basic = _BasicLimits(process_time=seconds * _TICKS, flags=flags, active_processes=1)
    limits = _ExtendedLimits(basic=basic, process_memory=memory)
    job = HANDLE(_kernel.CreateJobObjectW(None, None))
    _kernel.SetInformationJobObject(job, _EXTENDED_LIMITS, byref(limits), sizeof(limits))
    _kernel.AssignProcessToJobObject(job, _THIS_PROCESS)


@contextmanager
def interrupts_ignored() -> Iterator[None]:
    """Ignore Ctrl-C inside the block. A process that starts there inherits this, and keeps it."""
    _kernel.SetConsoleCtrlHandler(None, True)
    try:
        yield
    finally:
        _kernel.SetConsoleCtrlHandler(None, False)
