"""Checks every key-value store on a replicated log: whether the stores agree, and whether clients saw a single copy."""

from collections.abc import Callable

from nodes.observation import Observer
from nodes.world import World
from playground.checks import (
    LINEARIZABILITY_GUARANTEE,
    LINEARIZABLE,
    CheckResult,
    HistoryRecorder,
    linearizability_result,
    with_guarantees,
)
from playground.systems.replicated.checks.agreement import SAME_STORE, Agreement

GUARANTEES = {
    SAME_STORE: "two servers hold the same data after applying the same entries",
    LINEARIZABLE: LINEARIZABILITY_GUARANTEE,
}


class SameStore:
    """Checks that servers which have applied the same entries hold the same store."""

    names = (SAME_STORE,)
    observe: Observer | None = None

    def __init__(self, service: str) -> None:
        self._agreement = Agreement(service)

    def look(self, world: World) -> None:
        self._agreement.look(world)

    def results(self, world: World, expired: Callable[[], bool]) -> tuple[CheckResult, ...]:
        return with_guarantees((self._agreement.result(),), GUARANTEES)


class OneCopy:
    """Checks that the clients' results are possible with a single copy of the data."""

    names = (LINEARIZABLE,)
    observe: Observer | None = None

    def __init__(self, history: HistoryRecorder) -> None:
        self._history = history

    def look(self, world: World) -> None:
        """Nothing to do: the history is checked at the end."""

    def results(self, world: World, expired: Callable[[], bool]) -> tuple[CheckResult, ...]:
        return (linearizability_result(self._history.operations, expired),)
