"""Dependencies from each of many readers to each of many writers, without an edge for each pair.

If a store loses writes, every reader of a key misses every lost write, and the edges would grow with the square of the
history. A bundle stands for all of them. To look for cycles it becomes one more vertex, a hub, between its readers and
its writers. Only the edges that such a cycle uses are then added to the graph.
"""

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from typing import Any, NamedTuple

from playground.checks.graph import Graph, components, cycles
from playground.checks.transactions.cycles import ORDERS, RW, WR, WW, without_adjacent_rw

Reason = tuple[str, tuple[Any, ...]]
"""A template for the explanation of an edge, and its values."""


class Bundle(NamedTuple):
    """Each reader comes before each writer but itself (rw)."""

    readers: Sequence[int]
    writers: Mapping[int, Reason]

    @property
    def only_readers(self) -> list[int]:
        """A hub would lead the others back to themselves.

        The caller gives two of those their own edges. That is enough, because two already form a cycle.
        """
        return [reader for reader in self.readers if reader not in self.writers]


Edge = tuple[int, int, Bundle]


def with_hubs(graph: Graph, bundles: Sequence[Bundle]) -> Graph:
    """A copy of the graph with a hub for each bundle."""
    return _extended(graph, ((bundle.only_readers, bundle.writers) for bundle in bundles)) if bundles else graph


def _extended(graph: Graph, hubs: Iterable[tuple[Iterable[int], Iterable[int]]]) -> Graph:
    extended = [dict(edges) for edges in graph]
    for sources, targets in hubs:
        for source in sources:
            extended[source][len(extended)] = RW
        extended.append(dict.fromkeys(targets, RW))
    return extended


def edges_on_cycles(
    graph: Graph, bundles: Sequence[Bundle], in_time: Callable[[Iterable[Any]], Iterator[Any]]
) -> Iterator[Edge]:
    """Enough of the bundles' edges for the graph to have each kind of cycle that it would have with all of them."""
    plain = with_hubs(graph, bundles)
    for order in reversed(ORDERS.values()) if bundles else ():
        flow = WW | WR | order
        if not (cycle := next(cycles(plain, flow | RW, RW), [])):
            return
        yield from _through_hubs(cycle, len(graph), bundles, 1)
        hubs = (([2 * at for at in bundle.readers], [2 * to + 1 for to in bundle.writers]) for bundle in bundles)
        doubled = _extended(without_adjacent_rw(graph, flow), hubs)
        if cycle := next(cycles(doubled, through=RW), []):
            yield from _through_hubs(cycle, 2 * len(graph), bundles, 2)
            component = components(graph, flow)
            singles = (_single(graph, flow, component, bundle) for bundle in in_time(bundles))
            if edge := next(filter(None, singles), None):
                yield edge


def _through_hubs(cycle: list[int], first_hub: int, bundles: Sequence[Bundle], width: int) -> Iterator[Edge]:
    for place, vertex in enumerate(cycle):
        if vertex >= first_hub:
            yield cycle[place - 1] // width, cycle[(place + 1) % len(cycle)] // width, bundles[vertex - first_hub]


def _single(graph: Graph, flow: int, component: list[int], bundle: Bundle) -> Edge | None:
    """An edge of the bundle from whose writer a path without rw edges leads back to its reader."""
    readers = set(bundle.readers)
    least = min(component[reader] for reader in bundle.readers)
    origin = {writer: writer for writer in bundle.writers}
    queue = list(origin)
    for vertex in queue:
        for target, kind in graph[vertex].items():
            if kind & flow and component[target] >= least:
                if target in readers and target != origin[vertex]:
                    return target, origin[vertex], bundle
                if target not in origin:
                    origin[target] = origin[vertex]
                    queue.append(target)
    return None
