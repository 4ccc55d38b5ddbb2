"""Finds a short cycle of each kind among the dependencies of transactions.

A transaction depends on another if it overwrites its write (ww), reads its write (wr), or overwrites what it read (rw).
Adya names cycles by their edges: G0 has only ww, G1c has no rw, G-single has one, G-nonadjacent has several of which no
two are neighbours, and G2-item is any other. A cycle that needs the order of a process, or that of real time, has the
suffix -process or -realtime.

Whether a kind exists is decided in linear time by strongly connected components, however large they are. Only G-single
needs a search from each rw edge, and only once a cycle without adjacent rw edges is known to exist.
"""

from collections.abc import Callable, Iterator
from itertools import islice

from playground.checks.graph import Graph, components, cycles, way_back
from playground.checks.history_result import OutOfTime
from playground.checks.search import never
from playground.checks.transactions.levels import CYCLES

# Kinds of edges. An edge of several kinds counts as the lowest, which makes for the worst anomaly.
WW = 1
WR = 2
PROCESS = 4
REALTIME = 8
RW = 16

NAMES = {WW: "ww", WR: "wr", PROCESS: "process", REALTIME: "realtime", RW: "rw"}
ORDERS = {"": 0, "-process": PROCESS, "-realtime": PROCESS | REALTIME}
CANDIDATES = 20
"""The number of cycles of each kind from which the shortest is chosen."""

Cycle = list[tuple[int, int]]
"""Each vertex with the kind of its edge to the next."""


def anomalous_cycles(graph: Graph, expired: Callable[[], bool] = never) -> dict[str, Cycle]:
    """A cycle for each anomaly. One with a suffix is left out if one as bad needs less order.

    Raises OutOfTime.
    """
    component = components(graph)
    graph = [
        {to: kind for to, kind in edges.items() if component[to] == component[at]} for at, edges in enumerate(graph)
    ]
    found: dict[str, Cycle] = {}
    limit = len(CYCLES) if any(graph) else 0
    for suffix, order in ORDERS.items():
        shortest: dict[int, Cycle] = {}
        for kinds, candidates in islice(_searches(graph, order, expired), limit):
            for vertices in islice(candidates, CANDIDATES):
                if expired():
                    raise OutOfTime
                cycle = _labelled(graph, vertices, kinds)
                if (rank := _rank(cycle)) < limit:
                    shortest[rank] = min(shortest.get(rank, cycle), cycle, key=len)
        found |= {CYCLES[rank] + suffix: shortest[rank] for rank in sorted(shortest)}
        limit = min(shortest, default=limit)
    return found


def _searches(graph: Graph, order: int, expired: Callable[[], bool]) -> Iterator[tuple[int, Iterator[list[int]]]]:
    """For each kind of cycle in turn: its kinds of edges, and cycles that are at least as bad."""
    flow = WW | WR | order
    yield WW | order, cycles(graph, WW | order, WW)
    yield flow, cycles(graph, flow, WR)
    doubled = without_adjacent_rw(graph, flow)
    yield flow | RW, _with_one_rw(graph, flow, components(doubled), expired)
    yield flow | RW, map(_simple, cycles(doubled, through=RW))
    yield flow | RW, cycles(graph, flow | RW, RW)


def without_adjacent_rw(graph: Graph, flow: int) -> Graph:
    """The graph with each vertex v twice: an rw edge arrives at 2v + 1, from which none leaves."""
    doubled: Graph = []
    for edges in graph:
        others = {2 * target: flow for target, kind in edges.items() if kind & flow}
        doubled += others | {2 * target + 1: RW for target, kind in edges.items() if kind & (RW | flow) == RW}, others
    return doubled


def _with_one_rw(
    graph: Graph, flow: int, doubled_component: list[int], expired: Callable[[], bool]
) -> Iterator[list[int]]:
    component = components(graph, flow)
    for source, edges in enumerate(graph):
        for target, kind in edges.items():
            suspect = kind & (RW | flow) == RW and doubled_component[2 * source] == doubled_component[2 * target + 1]
            if suspect and expired():
                raise OutOfTime
            if suspect and (cycle := way_back(graph, source, target, flow, component)):
                yield cycle


def _simple(walk: list[int]) -> list[int]:
    """A cycle of the doubled graph as one of the original. If it visits 2v and 2v + 1, the part from 2v + 1 to 2v is a
    cycle too: it neither leaves v nor arrives there by an rw edge."""
    while True:
        places = {vertex: place for place, vertex in enumerate(walk)}
        twice = next((vertex for vertex in walk if vertex % 2 and vertex - 1 in places), None)
        if twice is None:
            return [vertex // 2 for vertex in walk]
        walk = walk[places[twice] :] + walk[: places[twice]]
        walk = walk[1 : walk.index(twice - 1) + 1]


def _labelled(graph: Graph, vertices: list[int], kinds: int) -> Cycle:
    """The cycle from its earliest vertex on. Orders are transitive, so a run of their edges becomes one edge."""
    edges = [graph[at][to] & kinds for at, to in zip(vertices, vertices[1:] + vertices[:1], strict=True)]
    first = next(place for place, kind in enumerate(edges) if not kind & (PROCESS | REALTIME))
    cycle: Cycle = []
    ordered = 0
    for place in range(first - len(edges), first):
        kind = edges[place]
        order = edges[place] & (PROCESS | REALTIME)
        if ordered and order:
            ordered = ordered & order & PROCESS or REALTIME
            cycle[-1] = cycle[-1][0], ordered
        else:
            ordered = order
            cycle.append((vertices[place], kind & -kind))
    earliest = cycle.index(min(cycle))
    return cycle[earliest:] + cycle[:earliest]


def _rank(cycle: Cycle) -> int:
    """The place of the cycle's kind in `CYCLES`."""
    kinds = [kind for _, kind in cycle]
    if RW not in kinds:
        return CYCLES.index("G1c" if WR in kinds else "G0")
    if kinds.count(RW) == 1:
        return CYCLES.index("G-single")
    adjacent = any(kind == RW == kinds[place - 1] for place, kind in enumerate(kinds))
    return CYCLES.index("G2-item" if adjacent else "G-nonadjacent")
