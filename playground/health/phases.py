"""The causes of one trouble, each for its own time. Times are microseconds of true time."""

from collections.abc import Callable, Hashable, Sequence
from typing import NamedTuple

from algorithms.machine import Record

SHORTEST = 1_000_000
"""A cause that holds for less time is a passing state, such as an election between two leaders."""
LEAST_SHARE = 0.1
"""A cause that explains less of the trouble is not worth its words."""
MOST_TOLD = 3
MOST_KEPT = 50


class Phase(Record, frozen=True):
    """A time in which one cause was seen, with that cause as a clause."""

    cause: str
    since: int
    until: int

    @property
    def length(self) -> int:
        return self.until - self.since


class _Seen[CauseT: Hashable](NamedTuple):
    """A `Phase` whose cause is not worded yet."""

    cause: CauseT
    since: int
    until: int

    @property
    def length(self) -> int:
        return self.until - self.since


class Phases[CauseT: Hashable]:
    """Give `add` what each look at a trouble has shown, in the order of time."""

    def __init__(self) -> None:
        self._all: list[_Seen[CauseT]] = []

    def add(self, cause: CauseT, at: int) -> None:
        if not cause:
            return
        phases = self._all
        if phases and phases[-1].cause == cause:
            phases[-1] = _Seen(cause, phases[-1].since, at)
            return
        if len(phases) > 1 and phases[-1].length < SHORTEST:
            phases.pop()
        since = phases.pop().since if phases and phases[-1].cause == cause else at
        phases.append(_Seen(cause, since, at))
        if len(phases) > MOST_KEPT:
            phases.remove(min(phases[1:-1], key=lambda phase: phase.length))

    def told(self, main: CauseT, with_first: bool, words: Callable[[CauseT], str] = str) -> tuple[Phase, ...]:
        """The phases that are worth telling, in these `words`; none if the `main` cause says it all.

        `with_first` keeps the first however short it was: a brief fault can start an overload that retries keep up.
        """
        if not self._all:
            return ()
        first = self._all[0]
        least = max(SHORTEST, LEAST_SHARE * (self._all[-1].until - first.since))
        long = sorted((phase for phase in self._all if phase.length >= least), key=lambda phase: -phase.length)
        kept = list(dict.fromkeys([first, *long] if with_first else long))[:MOST_TOLD]
        kept.sort(key=lambda phase: phase.since)
        phases = _joined([Phase(words(phase.cause), phase.since, phase.until) for phase in kept])
        if kept and all(phase.cause != main for phase in kept):  # It was seen most often, but never for long.
            phases = _joined([phases[0], Phase(words(main), phases[0].until, self._all[-1].until)])
        return tuple(phases) if len(phases) > 1 else ()


def _joined(phases: Sequence[Phase]) -> list[Phase]:
    """Neighbours that read alike are one phase, once what lay between them is left out."""
    joined: list[Phase] = []
    for phase in phases:
        since = joined.pop().since if joined and joined[-1].cause == phase.cause else phase.since
        joined.append(Phase(phase.cause, since, phase.until))
    return joined
