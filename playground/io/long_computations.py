"""Gives users' code more processor time when it has used up the usual limit, since only waiting shows whether it ends.

A search cannot wait so long in every worker. It runs `without_long_computations` until the code is seen to need them.
"""

import os
from collections.abc import Iterator
from contextlib import contextmanager

from playground.io.deadline import postpone
from playground.io.run_limits import stated_number

LONG_COMPUTATION = 30
"""Processor seconds."""
VARIABLE = "PLAYGROUND_COMPUTE_SECONDS"
DENIED = "PLAYGROUND_NO_LONG_COMPUTATIONS"
"""In the environment, so that it reaches the workers."""


def long_limit() -> int:
    """Processor seconds. Raises BadInput."""
    return stated_number(VARIABLE, example=120) or LONG_COMPUTATION


def how_to_get_more_time() -> str:
    return f"if it needs longer, set {VARIABLE}={4 * long_limit()}"


def are_allowed() -> bool:
    return DENIED not in os.environ


@contextmanager
def without_long_computations() -> Iterator[None]:
    """Inside the block, code that uses up the usual limit is taken for endless."""
    os.environ[DENIED] = "1"
    try:
        yield
    finally:
        del os.environ[DENIED]


class LongComputations:
    """What this process has seen of them."""

    def __init__(self) -> None:
        self.forget()

    def forget(self) -> None:
        self.are_needed = False
        """Whether the last one has come to an end, or is still under way."""
        self.wasted = 0.0
        """The real seconds that were spent on waiting for endless ones."""

    def give_up(self, seconds: float) -> None:
        """One has used up the long limit after so many real seconds. The report of that needs the command's time."""
        self.are_needed = False
        self.wasted += seconds
        postpone(seconds)


LONG_COMPUTATIONS = LongComputations()
