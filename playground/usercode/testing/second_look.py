"""Finds out whether a loop that the search has taken for endless is only a long computation.

The failing run is tried again with the long limit. If the computation ends, the search begins again.
"""

from collections.abc import Sequence
from contextlib import suppress
from math import inf

from playground.io import (
    LONG_COMPUTATIONS,
    EndlessTurn,
    TimeIsUp,
    how_to_get_more_time,
    long_limit,
    tell,
    with_deadline,
)
from playground.usercode.hosts.maelstrom.hosting import forget
from playground.usercode.testing.failure import Failure
from playground.usercode.testing.preparation import Experiment
from playground.usercode.testing.retrial import Retrial


def is_only_slow(failures: Sequence[Failure], experiment: Experiment) -> bool:
    """Try the first endless loop among the failures once more, with the long limit. Ctrl-C leaves it a failure."""
    endless = next((failure for failure in failures if failure.recipe.exception == EndlessTurn.__name__), None)
    if endless is None or LONG_COMPUTATIONS.wasted:  # The dry run may have waited for it already.
        return False
    tell(f"Possible infinite loop: retrying with a limit of {long_limit()} s; {how_to_get_more_time()}.")
    forget()  # What the servers have written includes their end.
    with suppress(KeyboardInterrupt), with_deadline(inf, _stop_after_a_long_computation):
        retrial = Retrial(endless.recipe, was_gone=True)
        retrial.run(experiment, inf)
        return retrial.failure is None and LONG_COMPUTATIONS.are_needed
    return False


def _stop_after_a_long_computation() -> None:
    """It is called between turns, so the computation has ended."""
    if LONG_COMPUTATIONS.are_needed:
        raise TimeIsUp
