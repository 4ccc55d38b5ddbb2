"""The waits of Kafka's clients between attempts (ExponentialBackoff, KIP-580)."""

from __future__ import annotations

from algorithms.machine import SetTimer

JITTER = 20
"""By how many percent a wait may be shorter or longer."""


def backoff(first: int, longest: int, earlier: int) -> int:
    """The wait after a failure that follows so many `earlier` ones (us). With `longest` at 0 it does not grow."""
    return min(first << min(earlier, 30), longest or first)


def backoff_timer(name: str, first: int, longest: int, earlier: int) -> SetTimer:
    """A timer for that wait, with jitter if it can grow."""
    wait = backoff(first, longest, earlier)
    jitter = wait * JITTER // 100 if longest > first else 0
    return SetTimer(name, wait - jitter, min(wait + jitter, longest or first))
