"""How much processor time a program's process gets for an answer, and what is known of the program's endless loops.

A process that runs out of time is dead. If it may only have needed more, a new one gets the next `Allowance`.
"""

import os
from collections.abc import Sequence
from enum import Enum, auto
from itertools import takewhile

from playground.io import are_allowed, long_limit
from playground.usercode.hosts.program.calls import COMPUTE_LIMIT, Launch

HASTE = 0.05
"""A program that has exceeded a limit gets only this share of its time in the same function. Otherwise each node
of each run that shrinks the failure would spin for seconds."""

Calls = tuple[tuple[str, float, str], ...]
"""The program's own functions that are under way, the outermost first: file, time of its last change, and name."""
INNERMOST = ("", 0.0, "")
"""It ends the calls, so that they are not taken for the beginning of deeper ones."""

_long_computations: set[object] = set()
"""The programs that have needed more than their `compute_limit`. Their later processes get the long limit at once."""
_loops: dict[object, dict[Calls, str]] = {}
"""By program, and by the calls that were under way when it exceeded a limit: the failure."""
_suspects: dict[object, dict[Calls, str]] = {}
"""The same for loops that were denied the long limit. They count only while long computations are denied."""


class Allowance(Enum):
    HASTY = auto()
    USUAL = auto()
    LONG = auto()


def calls_in(frames: Sequence[tuple[str, int, str]]) -> Calls:
    """`frames` have a file, a line and a function."""
    return *((file, os.path.getmtime(file), function) for file, _, function in frames), INNERMOST


class ComputeTime:
    """For one life of a program."""

    def __init__(self, launch: Launch) -> None:
        self._program = (launch.arguments, launch.compute_limit)
        self._limit = launch.compute_limit
        self._slow_calls: Calls = ()
        """Where it was when it used up the usual allowance."""
        self.allowance = Allowance.USUAL
        if self._known_loops:
            self.allowance = Allowance.HASTY
        elif self._program in _long_computations and are_allowed():
            self.allowance = Allowance.LONG

    @property
    def _known_loops(self) -> dict[Calls, str]:
        suspects = {} if are_allowed() else _suspects.get(self._program, {})
        return suspects | _loops.get(self._program, {})

    @property
    def seconds(self) -> float:
        if self.allowance is Allowance.LONG:
            return self.most_seconds
        return self._limit / 1e6 * (HASTE if self.allowance is Allowance.HASTY else 1)

    @property
    def most_seconds(self) -> float:
        """Whoever lowers `compute_limit` wants no more than that."""
        return max(self._limit / 1e6, long_limit() if self._limit >= COMPUTE_LIMIT else 0)

    def after_haste(self, calls: Calls) -> str:
        """The failure of an earlier process in these calls. If there was none, the next one gets the usual time."""
        failure = next((text for known, text in self._known_loops.items() if calls[: len(known)] == known), "")
        if not failure:
            self.allowance = Allowance.USUAL
        return failure

    def allow_long_computation(self, calls: Calls) -> None:
        self.allowance = Allowance.LONG
        self._slow_calls = calls
        _long_computations.add(self._program)

    def remember(self, calls: Calls, failure: str, is_certain: bool) -> None:
        """A loop may call several functions, so after two looks only what both have found is taken for its place."""
        if self._slow_calls:
            pairs = takewhile(lambda pair: pair[0] == pair[1], zip(calls, self._slow_calls, strict=False))
            calls = tuple(call for call, _ in pairs)
        _long_computations.discard(self._program)
        (_loops if is_certain else _suspects).setdefault(self._program, {})[calls] = failure
