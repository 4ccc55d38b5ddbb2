"""Which of a graph's faults are in force at a point. An earlier fault often explains what a later one seems to."""

from collections.abc import Iterator

from nodes import faults
from playground.cluster import DOWN, Part, ended_parts, lasting_parts
from playground.debugger.why.graph import Graph, Point


def parts_of(graph: Graph, point: Point) -> Iterator[Part]:
    """What a fault's point leaves broken."""
    return (part for fault in point.faults for part in lasting_parts(fault, graph.session.world.names))


def active_faults(graph: Graph, at: int) -> dict[Part, Point]:
    """What is broken after the faults of the instant `at` (us), and by which of them, oldest first."""
    found: dict[Part, Point] = {}
    for point in graph.faults:
        if point.at <= at:
            new = dict.fromkeys(parts_of(graph, point), point)
            for part in ended_parts(point.faults, found):
                if part in new and part[0] is faults.Cut:  # A second cut does not end the first.
                    del new[part]
                else:
                    del found[part]
            found |= new
    return found


def is_needless(graph: Graph, fault: Point, source: str, target: str, until: int) -> bool:
    """Whether earlier faults alone let nothing get from `source` to `target`, up to the instant `until` (us)."""
    barriers: list[Part] = [(kind, (source, target)) for kind in (faults.Cut, faults.Partition)]
    barriers += [(kind, (node,)) for kind in (*DOWN, faults.Pause) for node in (source, target)]
    for point in reversed(graph.faults):
        if point.number < fault.number and any(part in barriers for part in parts_of(graph, point)):
            return True
        if point is not fault and point.at <= until:
            ended = ended_parts(point.faults, barriers)
            barriers = [part for part in barriers if part not in ended]
    return False
