"""The two errors that end a command early: bad input, and a bug of the playground.

The message about bad input states what is wrong, where, and what the nearest valid word is. A traceback is only printed
on request.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from contextlib import AbstractContextManager
from difflib import get_close_matches

ANOTHER_RUN = 3
"""The exit code of a command whose stored run cannot be repeated."""

BUG = 70
"""The exit code after a bug of the playground."""

EXIT_INTERRUPTED = 130
"""The exit code after Ctrl-C. As in a shell, it is 128 plus the number of SIGINT."""

DEBUG = "PLAYGROUND_DEBUG"
"""The environment variable that adds a traceback to the report of a bug."""

LONGEST = 100
"""Characters of the longest word that is compared with known ones; the cost grows with their square."""


class BadInput(Exception):
    """Raised for input that cannot be used. The message is written for the user. Exit code 2."""


class NothingFails(BadInput):
    """Raised when a violation is asked for, and the run has none."""

    def __init__(self, *args: object, allowed: Iterable[str] = ()) -> None:
        super().__init__(*args)
        self.allowed = tuple(allowed)
        """The checks that have failed as the scenario allows. They are chosen only by name."""


class Recoverable(BadInput):
    """Raised when a run shows that a default was the wrong choice. The command line then begins its command again."""

    def second_attempt(self) -> AbstractContextManager[None]:
        """The context in which the default is another."""
        raise NotImplementedError


class RunFailed(Exception):
    """Raised when a bug of the playground ends a run; `__cause__` is the original exception. Exit code 70.

    The message is one sentence with the virtual time and the seed; `again` says how to repeat the run.
    """

    def __init__(self, sentence: str, again: str) -> None:
        super().__init__(sentence)
        self.again = again

    def __reduce__(self) -> tuple[object, ...]:
        """An exception that cannot be unpickled would break the pool of the worker that raises it."""
        return RunFailed, (str(self), self.again)


def combine_errors(mistakes: Sequence[str]) -> BadInput:
    """The first mistake, with the others as its notes, so that one attempt shows them all."""
    first = BadInput(mistakes[0])
    for later in mistakes[1:]:
        first.add_note(later)
    return first


def mistakes_in(error: Exception) -> list[str]:
    """The inverse of `combine_errors`."""
    return [str(error), *getattr(error, "__notes__", ())]


def how_to_install(extra: str) -> str:
    """The end of a sentence about a missing package. The playground is not on PyPI, so its name would not do."""
    return f'to install it, run pip install ".[{extra}]" in a clone of the playground'


def _is_short_for(word: str, name: str) -> bool:
    letters = iter(name)
    return name[:1] == word[:1] and all(letter in letters for letter in word)


def nearest(word: str, known: Iterable[str]) -> str:
    """`; did you mean "..."?` with the known word most similar to `word`, or an empty text if none is similar."""
    return did_you_mean(closest(word, known))


def valid_values(known: Iterable[str], plural: str = "values") -> str:
    """Format the end of an error message that lists the valid alternatives."""
    return f"; valid {plural}: {', '.join(known) or 'none'}"


def did_you_mean(meant: str) -> str:
    return f'; did you mean "{meant}"?' if meant else ""


def closest(word: str, known: Iterable[str]) -> str:
    """The known word most similar to `word`; empty if none is similar."""
    close = get_close_matches(word, list(known), n=3, cutoff=0.5) if len(word) <= LONGEST else []
    if "_" in word:  # `min_isr` means `min_insync_replicas`, although `strict_min_isr` has more of its letters.
        close.sort(key=lambda name: not _is_short_for(word, name))
    return close[0] if close else ""
