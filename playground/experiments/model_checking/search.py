"""Breadth-first search, so that the first violation is a shortest one. No state is left out by any reduction."""

from collections.abc import Iterator
from itertools import pairwise
from typing import NamedTuple

from playground.cluster import Recording
from playground.experiments.model_checking.model import Model
from playground.experiments.model_checking.realization import realised
from playground.experiments.model_checking.space import Move, Space, State
from playground.io import BadInput

STEP = 5_000
"""States whose successors are found between two reports of progress."""
MOST_UNREALISED = 200
"""After this many violations that a cluster does not repeat, the model is of no use."""


class SearchProgress(NamedTuple):
    """How far a search has come. `depth` counts moves from the beginning."""

    states: int
    depth: int


class Search:
    """One search of at most `limit` states. `run` it, then read the result."""

    def __init__(self, model: Model, limit: int) -> None:
        self.space = Space(model)
        self.limit = limit
        self.violation = ""
        self.recording: Recording | None = None
        """The violation in a cluster, if the model is part of one."""
        self.unrealised: list[str] = []
        """The violations that did not count, each with the reason."""
        self.complete = False
        """Whether all states within the model's bounds were reached, and none of them is a violation."""
        self._parents: dict[State, State | None] = {}
        self._depth = 0

    @property
    def progress(self) -> SearchProgress:
        return SearchProgress(len(self._parents), self._depth)

    def run(self) -> Iterator[SearchProgress]:
        """Search until a violation, the end or the limit, and report progress now and then."""
        space = self.space
        parents = self._parents
        depth = 0
        level = [space.first()]
        parents[level[0]] = None
        if space.violation(level[0]) and self._ends_with(level[0]):
            return
        while level:
            before = level
            level = []
            depth = depth + 1
            for count, parent in enumerate(before, 1):
                for state in space.successors(parent):
                    if state not in parents:
                        parents[state] = parent
                        self._depth = depth
                        level.append(state)
                        if (space.violation(state) and self._ends_with(state)) or len(parents) >= self.limit:
                            return
                if not count % STEP:
                    yield self.progress
            yield self.progress
        self.complete = not self.unrealised

    def _ends_with(self, state: State) -> bool:
        """A violation counts only if it also happens in the model's cluster."""
        model = self.space.model
        violation = self.space.violation(state)
        try:
            if model.spec is not None:
                self.recording = realised(model, self.space.prelude, [move for move, _ in self.path()])
        except BadInput as reason:
            self.unrealised.append(f"{violation}, but {reason}")
            return len(self.unrealised) >= MOST_UNREALISED
        self.violation = violation
        return True

    def path(self) -> list[tuple[Move, State]]:
        """The moves that lead to the newest state, each with the state before it."""
        chain = [next(reversed(self._parents))]
        while (parent := self._parents[chain[-1]]) is not None:
            chain.append(parent)
        return [(self._move(one, other), one) for one, other in pairwise(reversed(chain))]

    def _move(self, one: State, other: State) -> Move:
        return next(move for move, state in self.space.next(one) if state == other)
