"""Directed graphs of dependencies: their strongly connected components and shortest paths.

Vertices are numbers, and an edge has a set of kinds as bits, so that a search can be limited to some kinds without a
copy of the graph. Nothing here recurses, because histories have paths of any length.
"""

from collections import deque
from collections.abc import Callable, Iterator, Sequence

from playground.checks.histories.history import Operation

Graph = list[dict[int, int]]
"""For each vertex, the kinds of its edge to each successor."""

EVERY_KIND = -1


def link(graph: Graph, source: int, target: int, kind: int = 1) -> None:
    """Add an edge, unless it leads from a vertex to itself."""
    if source != target:
        graph[source][target] = graph[source].get(target, 0) | kind


def components(graph: Graph, kinds: int = EVERY_KIND) -> list[int]:
    """The number of each vertex's strongly connected component (Tarjan 1972). No edge leads to a higher number."""
    # A depth-first walk puts each new vertex on the stack `waiting`, where it stays until its component is complete.
    # Its depth there, from 1, serves as Tarjan's index. `low` is the least depth that a vertex is known to reach, or
    # 0 before its visit. `walk` replaces the recursion: the current path, with the edges that each vertex has left.
    component = [-1] * len(graph)
    low = [0] * len(graph)
    waiting: list[int] = []
    count = 0
    for root in reversed(range(len(graph))):  # From the last one, so that the numbers follow the history closely.
        if low[root]:
            continue
        waiting.append(root)
        low[root] = 1
        walk = [(root, 1, iter(graph[root].items()))]
        while walk:
            vertex, depth, edges = walk[-1]
            for target, kind in edges:
                if kind & kinds and component[target] < 0:  # No path leads back from a complete component.
                    if not low[target]:  # Descend. The iterator remembers where this loop goes on.
                        waiting.append(target)
                        low[target] = len(waiting)
                        walk.append((target, len(waiting), iter(graph[target].items())))
                        break
                    low[vertex] = min(low[vertex], low[target])  # The target still waits, so it reaches this vertex.
            else:  # The vertex has no edges left.
                walk.pop()
                if low[vertex] < depth:  # It reaches an earlier vertex, and so does its parent.
                    low[walk[-1][0]] = min(low[walk[-1][0]], low[vertex])
                    continue
                # It reaches nothing earlier, so it is the root of a component: itself and all above it on the stack.
                while len(waiting) >= depth:
                    component[waiting.pop()] = count
                count += 1
    return component


def path(graph: Graph, start: int, goal: int, kinds: int, may_visit: Callable[[int], bool]) -> list[int]:
    """The vertices of a shortest path, with both ends; empty if there is none."""
    came_from = {start: start}
    queue = deque([start])
    while queue and goal not in came_from:
        vertex = queue.popleft()
        for target, kind in graph[vertex].items():
            if kind & kinds and target not in came_from and may_visit(target):
                came_from[target] = vertex
                queue.append(target)
    found = [goal] if goal in came_from else []
    while found and found[-1] != start:
        found.append(came_from[found[-1]])
    return found[::-1]


def way_back(graph: Graph, source: int, target: int, kinds: int, component: list[int]) -> list[int]:
    """A shortest path from an edge's target to its source, given the components of the graph with these kinds."""
    least = component[source]
    return path(graph, target, source, kinds, lambda at: component[at] >= least) if component[target] >= least else []


def cycles(graph: Graph, kinds: int = EVERY_KIND, through: int = EVERY_KIND) -> Iterator[list[int]]:
    """For each edge of a kind in `through` that is on a cycle, a shortest such cycle. The edge closes it."""
    component = components(graph, kinds)
    for source, edges in enumerate(graph):
        for target, kind in edges.items():
            if kind & through & kinds and component[source] == component[target]:
                yield way_back(graph, source, target, kinds, component)


def process_order(operations: Sequence[Operation]) -> Iterator[tuple[int, int]]:
    """The places of operations that a process did one after the other. Nothing follows one with an unknown end."""
    last: dict[object, int] = {}
    for place, operation in enumerate(operations):
        if operation.process in last:
            yield last[operation.process], place
        if operation.outcome == "ok":
            last[operation.process] = place


def realtime_order(operations: Sequence[Operation]) -> Iterator[tuple[int, int]]:
    """The transitive reduction of "ended before the other began": at most one edge a process into each operation."""
    marks = [
        (operation.began, False, place)
        for place, operation in enumerate(operations)
        if operation.began != operation.ended
    ]
    marks += [
        (operation.ended or 0, True, place) for place, operation in enumerate(operations) if operation.outcome == "ok"
    ]
    # `latest` has the ended operations that no other ended one follows, and a new one needs edges only from these.
    # When it ends, it takes the place of those that came `before` it.
    latest: dict[int, None] = {}
    before: dict[int, list[int]] = {}
    for _, ends, place in sorted(marks):
        if ends:
            for earlier in before.pop(place, ()):
                latest.pop(earlier, None)
            latest[place] = None
        else:
            before[place] = list(latest)
            yield from ((earlier, place) for earlier in latest)
