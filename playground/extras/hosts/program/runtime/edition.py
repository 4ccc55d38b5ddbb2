"""Which edition of the runtime a program gets.

A stored run holds only a seed and its faults, so it replays only if each call behaves as it did then, even where that
was unlike Linux. Whatever a program could notice therefore changes only with a new edition.
"""

from __future__ import annotations


class Edition:
    """`start.main` sets it, so it is not yet known while the stand-ins are installed."""

    is_first = True
    slows_busy_io = False
    """From the third on, a thread that does I/O in a busy loop is held up for longer, so that virtual time passes."""


EDITION = Edition()
