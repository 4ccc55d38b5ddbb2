"""Which replica has diverged from the others, and in which turn.

A check that compares two replicas notices a difference late, and cannot say which of the two is wrong. Here the run is
played again, all replicas are compared after every turn, and the one that disagrees with most others is taken to have
diverged. A replica takes part if it reports a `store` and the index `last_applied` up to which that is built.
"""

from collections import Counter
from typing import NamedTuple

from nodes.world import World
from playground.checks import Finding
from playground.debugger.why.graph import Graph, Point
from playground.text import difference, join_with_and

LATER = 500_000
"""The other replicas have this long after the finding to reach the same entries (us)."""


class Diverged(NamedTuple):
    """The first turn after which a replica differed from others, and a sentence that says how."""

    point: Point
    text: str


class _Sample(NamedTuple):
    entry: int
    store: object
    point: Point


def diverged(graph: Graph, finding: Finding, service: str) -> Diverged | None:
    """None unless the finding names several servers, and stores have differed by its time."""
    spec = graph.recording.spec
    world = graph.session.world
    servers = [node for node in finding.nodes if node in graph.nodes and node not in spec.clients]
    if finding.at is None or len(servers) < 2 or not any(_state(world, node, service) for node in graph.nodes):
        return None
    by_index = _samples(graph, service, min(finding.at + LATER, graph.recording.until))
    conflicts = [(one, other) for group in by_index for one in group for other in group if one.store != other.store]
    opponents = Counter(
        node for node, _ in dict.fromkeys((one.point.node, other.point.node) for one, other in conflicts)
    )
    early = [one for one, _ in conflicts if one.point.at <= finding.at and one.point.node in servers]
    if not early:
        return None
    # Where two disagree and nobody else has a say, the one that came to the entry later is named.
    first = min(early, key=lambda sample: (-opponents[sample.point.node], sample.entry, -sample.point.number))
    others = [other for one, other in conflicts if one is first]
    agreeing = sorted({sample.point.node for sample in others if sample.store == others[0].store})
    place, own, theirs = difference(first.store, others[0].store)
    node = first.point.node
    what = f"key {place}" if place[:1].isdigit() else place or "its store"
    text = f"{node} diverged at entry {first.entry}: {what} is {own} there, and {theirs} on {join_with_and(agreeing)}"
    turns = (point for point in graph.between(first.point.at, first.point.at) if point.turn == first.point.turn)
    point = next(turns, None)
    return None if point is None else Diverged(point, text)


def _samples(graph: Graph, service: str, until: int) -> list[list[_Sample]]:
    """For each index, the stores that replicas had there."""
    again = Graph(graph.recording.up_to(until), graph.start)
    found: dict[int, list[_Sample]] = {}
    latest: dict[str, tuple[int, object]] = {}
    seen = len(again.points)
    for _ in again.play():
        # One step can have several turns, such as the boots after a restart. The state is that after the last one.
        turns = {point.node: point for point in again.points[seen:] if point.service == service}
        seen = len(again.points)
        for node, point in turns.items():
            state = _state(again.session.world, node, service)
            if state is not None and state != latest.get(node):
                latest[node] = state
                found.setdefault(state[0], []).append(_Sample(*state, point))
    return list(found.values())


def _state(world: World, node: str, service: str) -> tuple[int, object] | None:
    """The index and the store, from the status that a user's server has reported, or else from a machine's view."""
    machine = world.machine(node, service)
    for source in (getattr(machine, "status", None), machine and machine.view()):
        index = getattr(source, "last_applied", None)
        store = getattr(source, "store", None)
        if index is not None and store is not None:
            return index, store
    return None
