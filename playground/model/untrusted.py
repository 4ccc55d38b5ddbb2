"""Confines a script from a stranger: it gets only simulated systems, no files, and a budget for its work.

Parse and run such a script inside `confined`. The checks sit where a system is loaded (`catalogue.check_system`), a
file is read and a world runs, so they also cover the further runs of a comparison or a report.
"""

import time
from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar

from algorithms.units import SECOND
from playground.io import IN_BROWSER, BadInput, peak_memory, size

MOST_EVENTS = 1_000_000
"""The turns, lost packets and faults of all runs together."""
LONGEST_RUN = 600 * SECOND
"""The virtual time of one run. A cluster whose nodes are all down has no events, but is still checked at intervals."""
MOST_SECONDS = 120
MOST_MEMORY = 2**30
"""The limits on real time and on additional bytes catch the settings that make single events expensive."""
_ESTIMATE_MARGIN = 2
"""An estimate can be too high by this factor, so a script that it puts just above the limit still gets its chance."""
_EVENTS_PER_SAMPLE = 16


class Rejected(BaseException):
    """Ends a confined block with its reason.

    It is no `Exception`, which a step or a trial run would take for its own failure, and a parser would replace by a
    guess at the mistake.
    """


class OverBudget(Rejected):
    """Reports the limit that a script has exceeded."""

    def __init__(self, limit: str) -> None:
        super().__init__(f"the script needs more than {limit}, which is the limit for a link")


class TooMuchForLink(BadInput):
    """Raised for a script that is valid, but exceeds a limit on the size or the work of a link."""


class Budget:
    """The work that a script has caused so far. Its methods raise OverBudget."""

    def __init__(self) -> None:
        self.events = 0
        self._started = time.monotonic()
        self._initial_memory = _memory()

    def count_event(self, _: object) -> None:
        """Count one observation of a world."""
        self.events += 1
        if self.events > MOST_EVENTS:
            raise OverBudget(f"{MOST_EVENTS:,} simulated events")
        if self.events % _EVENTS_PER_SAMPLE == 0:
            self.check_resources()

    def check_plan(self, length: int, seconds: float, memory: float) -> None:
        """Check a run before it starts, by its least virtual time (us), and its estimated CPU time and bytes."""
        self.check_time(length)
        if seconds > _ESTIMATE_MARGIN * MOST_SECONDS:
            raise OverBudget(f"{MOST_SECONDS} s of real time")
        if memory > _ESTIMATE_MARGIN * MOST_MEMORY:
            raise OverBudget(f"{size(MOST_MEMORY)} of memory")

    def check_time(self, now: int) -> None:
        """Check the virtual time that a run has reached, in microseconds."""
        if now > LONGEST_RUN:
            raise OverBudget(f"{LONGEST_RUN // SECOND} s of simulated time")
        self.check_resources()

    def check_resources(self) -> None:
        """Check the real time and the memory that have been used."""
        if time.monotonic() - self._started > MOST_SECONDS:
            raise OverBudget(f"{MOST_SECONDS} s of real time")
        if _memory() - self._initial_memory > MOST_MEMORY:
            raise OverBudget(f"{size(MOST_MEMORY)} of memory")


BUDGET: ContextVar[Budget | None] = ContextVar("BUDGET", default=None)
"""None outside `confined`."""


@contextmanager
def confined() -> Iterator[Budget]:
    """Apply the rules of this module to the block. Raises BadInput if it breaks one."""
    budget = Budget()
    token = BUDGET.set(budget)
    try:
        yield budget
    except OverBudget as reason:
        raise TooMuchForLink(str(reason)) from None
    except Rejected as reason:
        raise BadInput(str(reason)) from None
    finally:
        BUDGET.reset(token)


def check_budget() -> bool:
    """Raise OverBudget if a confined script has used up its resources. Return False, as the `expired` of a search."""
    if (budget := BUDGET.get()) is not None:
        budget.check_resources()
    return False


def _memory() -> int:
    return 0 if IN_BROWSER else peak_memory()  # A browser limits the memory of a tab itself.
