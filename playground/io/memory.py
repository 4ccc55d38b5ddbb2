"""How much memory this process uses, for the commands that set themselves a limit."""

from __future__ import annotations

import sys


def peak_memory() -> int:
    """The most bytes that this process has had."""
    if sys.platform == "win32":
        from playground.io.windows import peak_working_set

        return peak_working_set()
    import resource

    return resource.getrusage(resource.RUSAGE_SELF).ru_maxrss * (1 if sys.platform == "darwin" else 1_024)
