"""Marks the turns at which an earlier release had a bug and acted otherwise.

A recording holds only the inputs of a run, so a corrected machine makes another run of it. The mark lets a replay say
where that happened, and why. It is not an effect, so that no digest, event log or test of a machine sees it, and so
that it can stand in a function that has no effects at hand.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar

Listener = Callable[[str, str], None]

_listener: ContextVar[Listener | None] = ContextVar("listener", default=None)


def corrected(release: str, now_true: str) -> None:
    """Report that releases before `release` would act otherwise in this turn. The run is not affected.

    `now_true` is a clause that states the right behaviour, such as "a consumer commits only when it is asked to".
    """
    listener = _listener.get()
    if listener is not None:
        listener(release, now_true)


@contextmanager
def listening(listener: Listener) -> Iterator[None]:
    """Pass the arguments of every call of `corrected` in this thread or task to `listener`."""
    token = _listener.set(listener)
    try:
        yield
    finally:
        _listener.reset(token)
