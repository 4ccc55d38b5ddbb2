"""The sentences above a diagram, on what its rows cannot show."""

from collections.abc import Collection, Iterator

from algorithms.machine import counted
from playground.cluster.event_log import log_of, note_clause
from playground.debugger.sequence.rows import Mark, Stretch
from playground.debugger.sequence.wording import seconds
from playground.debugger.why import Graph, Point, active_faults, fault_words, is_repair, is_routine, parts_of
from playground.io import brief
from playground.language import faults_of, parse
from playground.model import Sort

MOST_FAULTS = 3


def other_faults(graph: Graph, at: int, drawn: Collection[Point] = ()) -> Iterator[str]:
    """The faults that are in force as the instant `at` begins (us), without those that have a row."""
    earlier = [fault for fault in dict.fromkeys(active_faults(graph, at - 1).values()) if fault not in drawn]
    left = active_faults(graph, at)
    if older := sum(fault in left.values() for fault in earlier[:-MOST_FAULTS]):
        yield f"Still active: {counted(older, 'older fault')}."
    for point in earlier[-MOST_FAULTS:]:
        words = fault_words(point, graph.recording.spec.nodes)
        if point not in left.values():
            yield f"From {seconds(point.at)} s to {seconds(at)} s: {words}"
        else:
            how = "Still" if all(part in left for part in parts_of(graph, point)) else "Partly"
            yield f"{how} active since {seconds(point.at)} s: {words}"


def last_repair(graph: Graph, at: int, drawn: Collection[Point]) -> Iterator[str]:
    """The last action up to the instant `at` (us), if it is a repair without a row. No message leads to one."""
    for point in [fault for fault in graph.faults if fault.at <= at][-1:]:
        if is_repair(point) and point not in drawn:
            yield f"Before that, at {seconds(point.at)} s: {fault_words(point, graph.recording.spec.nodes)}"


def earlier_move(stretch: Stretch, traced_from: int, decisions: Collection[Mark]) -> Iterator[str]:
    """A rebalance that has begun before the action, and goes on below it, would pass for the action's work."""
    deciders = {decision.point.node for decision in decisions}
    for point in reversed(stretch.graph.between(traced_from, stretch.since - 1)):
        for note in point.notes if point.node in deciders else ():
            moves = (rule.id for rule, sort in log_of(point.system).notes.items() if sort is Sort.MOVE)
            if note.rule in moves and not is_routine(point, note):
                yield f"Before the action, at {seconds(point.at)} s: {note_clause(point.system, point.node, note)}."
                return


def idle_commands(stretch: Stretch) -> Iterator[str]:
    """A fault that changes nothing has no row, so the diagram would seem to begin for no reason."""
    graph = stretch.graph
    effective = [fault.command for fault in graph.faults if fault.at == stretch.since]
    for intervention in graph.recording.interventions:
        if (
            intervention.at == stretch.since
            and intervention.text not in effective
            and faults_of(parse(intervention.text))
        ):
            yield f'"{brief(intervention.text)}" at {seconds(intervention.at)} s changed nothing.'
