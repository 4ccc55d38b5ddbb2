"""Searches for an order of the writes that the reads have left open, such that no forbidden cycle arises.

Known dependencies without a cycle do not make a history valid: of two writes to a key one comes first, and either way
may close a cycle. That is a polygraph (Papadimitriou 1979), and deciding it is NP-complete. But nearly all choices are
obvious. So the search keeps all transactions in one order that obeys the edges so far, and only makes a choice where
this order contradicts a read. At a dead end it goes back to the latest choice that has a part in it (Prosser 1993).

For snapshot isolation a transaction is two vertices, its snapshot and its commit (Cerone and Gotsman 2016).
"""

from collections.abc import Callable, Iterator, Mapping, Sequence
from itertools import pairwise
from typing import NamedTuple

from playground.checks.graph import Graph
from playground.checks.model import Atom
from playground.checks.transactions.bundles import Bundle
from playground.checks.transactions.cycles import RW

Versions = Mapping[Atom, Mapping[int, Sequence[int]]]
"""By key: the transactions whose writes need an order, each with those that read its version."""

KNOWN = -1
"""The origin of an edge that no choice has added."""


class DeadEnd(NamedTuple):
    """If `first` writes the key before `then`, each transaction of `cycle` must come before the next."""

    key: Atom
    first: int
    then: int
    cycle: tuple[int, ...]


class _Conflict(NamedTuple):
    """Choices, by their depths, that cannot all stand, and why."""

    depths: set[int]
    dead_ends: list[DeadEnd]


class _Choice:
    """That `first` writes the key before `then`. `refuted` says why the opposite is impossible, once that is known."""

    def __init__(self, key: Atom, first: int, then: int, refuted: _Conflict | None = None) -> None:
        self.key = key
        self.first = first
        self.then = then
        self.refuted = refuted
        self.edges: list[tuple[int, int]] = []


class _Order:
    """A graph without cycles that keeps its vertices in topological order (Marchetti-Spaccamela and others 1996)."""

    def __init__(self, vertices: list[int]) -> None:
        self._vertices = vertices
        self.place = {vertex: place for place, vertex in enumerate(vertices)}
        self.edges: Graph = [{} for _ in vertices]
        """The origin of each edge. Any of them may be deleted."""
        self.steps = 0

    def add(self, source: int, target: int, origin: int) -> list[int]:
        """Add an edge. If it would close a cycle, return the path from its target to its source instead."""
        low = self.place[target]
        high = self.place[source]
        if low < high:
            self.steps += high - low
            came_from = self._reach(target, high)
            if source in came_from:
                path = [source]
                while path[-1] != target:
                    path.append(came_from[path[-1]])
                return path[::-1]
            moved = self._vertices[low : high + 1] = sorted(self._vertices[low : high + 1], key=came_from.__contains__)
            self.place.update(zip(moved, range(low, high + 1), strict=True))
        self.edges[source][target] = origin
        return []

    def _reach(self, start: int, last_place: int) -> dict[int, int]:
        came_from = {start: start}
        queue = [start]
        for vertex in queue:
            for target in self.edges[vertex]:
                if target not in came_from and self.place[target] <= last_place:
                    came_from[target] = vertex
                    queue.append(target)
        return came_from


class VersionOrder:
    """The search. `likely` has all transactions in the order to try first."""

    def __init__(
        self, likely: Sequence[int], versions: Versions, snapshots: bool, bundles: Sequence[Bundle] = ()
    ) -> None:
        self._versions = versions
        self._width = 2 if snapshots else 1
        self._first_hub = self._width * len(likely)
        self._hubs = [(bundle.readers if snapshots else bundle.only_readers, bundle.writers) for bundle in bundles]
        places = {
            self._width * transaction + half: at for at, transaction in enumerate(likely) for half in range(self._width)
        }
        for hub, (readers, _) in enumerate(self._hubs, self._first_hub):  # It goes behind its last reader.
            places[hub] = max((places[self._commit(reader)] for reader in readers), default=0)
        self._order = _Order(sorted(places, key=places.__getitem__))
        self._choices: list[_Choice] = []
        self.dead_ends: list[DeadEnd] = []
        """After the verdict False: cycles of which every order has one."""
        for transaction in likely if snapshots else ():
            self._order.add(self._snapshot(transaction), self._commit(transaction), KNOWN)

    def _snapshot(self, transaction: int) -> int:
        return self._width * transaction

    def _commit(self, transaction: int) -> int:
        return self._width * (transaction + 1) - 1

    def exists(self, known: Graph, kinds: int, steps: float, expired: Callable[[], bool]) -> bool | None:
        """Whether an order agrees with the known edges of these kinds; None if steps or time ran out."""
        for source, target in self._known_edges(known, kinds):
            if self._order.add(source, target, KNOWN):
                return False
            if self._order.steps > steps or expired():
                return None
        while contradictions := self._contradictions():
            for key, one, other in contradictions:
                first, then = sorted((one, other), key=self._time)
                if self._is_contradicted(key, first, then):
                    choice: _Choice | None = _Choice(key, first, then)
                    while choice and (conflict := self._make(choice)):
                        choice = self._retreat(conflict)
                    if choice is None:
                        return False
                if self._order.steps > steps or expired():
                    return None
        return True

    def _known_edges(self, known: Graph, kinds: int) -> Iterator[tuple[int, int]]:
        for first, edges in enumerate(known):
            for then, kind in edges.items():
                if kind & kinds & ~RW:
                    yield self._commit(first), self._snapshot(then)
                elif kind & RW:
                    yield self._snapshot(first), self._commit(then)
        for hub, (readers, writers) in enumerate(self._hubs, self._first_hub):
            yield from ((self._snapshot(reader), hub) for reader in readers)
            yield from ((hub, self._commit(writer)) for writer in writers)

    def _time(self, transaction: int) -> int:
        return self._order.place[self._commit(transaction)]

    def _edges(self, key: Atom, first: int, then: int) -> Iterator[tuple[int, int]]:
        """What follows if `then` overwrites the version of `first`."""
        yield self._commit(first), self._snapshot(then)
        for reader in self._versions[key][first]:
            if reader != then:
                yield self._snapshot(reader), self._commit(then)

    def _is_contradicted(self, key: Atom, first: int, then: int) -> bool:
        self._order.steps += 1
        return any(self._order.place[at] > self._order.place[to] for at, to in self._edges(key, first, then))

    def _contradictions(self) -> list[tuple[Atom, int, int]]:
        """The successive writes that cannot be where the present order has them, the earliest first."""
        pairs = (
            (key, *pair)
            for key, versions in self._versions.items()
            for pair in pairwise(sorted(versions, key=self._time))
        )
        return sorted((pair for pair in pairs if self._is_contradicted(*pair)), key=lambda pair: self._time(pair[2]))

    def _make(self, choice: _Choice) -> _Conflict | None:
        depth = len(self._choices)
        edges = self._order.edges
        self._choices.append(choice)
        for source, target in self._edges(choice.key, choice.first, choice.then):
            if target in edges[source]:
                continue
            if path := self._order.add(source, target, depth):
                vertices = (vertex for vertex in (source, *path) if vertex < self._first_hub)
                cycle = tuple(dict.fromkeys(vertex // self._width for vertex in vertices))
                depths = {depth, *(edges[at][to] for at, to in pairwise(path))} - {KNOWN}
                return _Conflict(depths, [DeadEnd(choice.key, choice.first, choice.then, cycle)])
            choice.edges.append((source, target))
        return None

    def _retreat(self, conflict: _Conflict) -> _Choice | None:
        """Undo choices up to the latest of the conflict that has an untried opposite, and return that opposite."""
        depths, dead_ends = conflict
        while depths:
            choice = self._choices.pop()
            for source, target in choice.edges:
                del self._order.edges[source][target]
            if len(self._choices) in depths:
                depths.remove(len(self._choices))
                if choice.refuted is None:
                    return _Choice(choice.key, choice.then, choice.first, _Conflict(depths, dead_ends))
                depths |= choice.refuted.depths
                dead_ends = list(dict.fromkeys(choice.refuted.dead_ends + dead_ends))
        self.dead_ends = dead_ends
        return None
