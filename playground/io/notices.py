"""Things that the person must know although the work goes on, such as a sandbox that is weaker than usual."""

import warnings
from collections.abc import Callable, Iterator
from contextlib import contextmanager

_listeners: list[Callable[[str], None]] = []


def inform(sentence: str) -> None:
    """Tell the person at the command line. A program that uses the API hears nothing."""
    if _listeners:
        _listeners[-1](sentence)


def warn(sentence: str) -> None:
    """Tell the person at the command line. A program that uses the API gets a RuntimeWarning."""
    if _listeners:
        _listeners[-1](sentence)
    else:
        warnings.warn(sentence, RuntimeWarning, stacklevel=2)


@contextmanager
def listening(listener: Callable[[str], None]) -> Iterator[None]:
    """Inside the block, each different sentence goes to `listener` once."""
    heard: set[str] = set()

    def once(sentence: str) -> None:
        if sentence not in heard:
            heard.add(sentence)
            listener(sentence)

    _listeners.append(once)
    try:
        yield
    finally:
        _listeners.remove(once)
