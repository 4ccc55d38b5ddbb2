"""Handlers for signals. Signals without one keep their default action: a run has nothing to clean up, so SIGTERM may
simply end it.
"""

import signal
import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager


@contextmanager
def handled(heard: Callable[[int], None], *numbers: int) -> Iterator[None]:
    """Call `heard` for these signals inside the block, except for signals that the process ignores."""
    before = {number: signal.getsignal(number) for number in numbers}
    taken = {number: old for number, old in before.items() if old not in (signal.SIG_IGN, None)}
    for number in taken:
        signal.signal(number, lambda number, _: heard(number))
    try:
        yield
    finally:
        for number, old in taken.items():
            signal.signal(number, old)


@contextmanager
def interrupts_noted() -> Iterator[Callable[[], bool]]:
    """Yields a function that says whether Ctrl-C was pressed, for work that can only stop at certain points.

    A second Ctrl-C raises KeyboardInterrupt at once.
    """
    noted: list[int] = []

    def note(number: int) -> None:
        if noted:
            raise KeyboardInterrupt
        noted.append(number)

    with handled(note, signal.SIGINT):
        yield lambda: bool(noted)


@contextmanager
def interrupts_held() -> Iterator[None]:
    """Delay Ctrl-C until the end of a short block that starts processes. Windows can only drop it.

    Python swallows a KeyboardInterrupt that is raised while it forks, and a child that is still starting would print a
    traceback.
    """
    if sys.platform == "win32":
        from playground.io.windows import interrupts_ignored

        with interrupts_ignored():
            yield
        return
    if not hasattr(signal, "pthread_sigmask"):
        yield
        return
    before = signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGINT})
    try:
        yield
    finally:
        signal.pthread_sigmask(signal.SIG_SETMASK, before)
