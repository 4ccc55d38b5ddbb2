"""How much memory a process uses, for the commands that set a limit."""

import os
import sys
from contextlib import suppress

CONTAINER_LIMITS = ("/sys/fs/cgroup/memory.max", "/sys/fs/cgroup/memory/memory.limit_in_bytes")
"""The files in which a container sees its own memory limit, under cgroup v2 and v1."""


def peak_memory() -> int:
    """The most bytes that this process has had."""
    if sys.platform == "win32":
        from playground.io.windows import peak_working_set

        return peak_working_set()
    import resource

    return resource.getrusage(resource.RUSAGE_SELF).ru_maxrss * (1 if sys.platform == "darwin" else 1_024)


def physical_memory() -> int:
    """Return the bytes of memory that this computer has, or the limit of the container if that is lower."""
    if sys.platform == "win32":
        from playground.io.windows import installed_memory

        return installed_memory()
    memory = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE")
    for path in CONTAINER_LIMITS:
        with suppress(OSError, ValueError), open(path, "rb") as limit:  # Without a limit, cgroup v2 has "max".
            memory = min(memory, int(limit.read()))
    return memory


def memory_of(pid: int) -> int:
    """The bytes that another process has now; 0 if it has ended, or the system has no /proc."""
    with suppress(OSError, IndexError), open(f"/proc/{pid}/status", "rb") as status:
        return int(status.read().partition(b"RssAnon:")[2].split()[0]) * 1_024
    return 0
