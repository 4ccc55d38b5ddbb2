"""Finds the earlier decisions that a periodic check has acted on. No message or timer leads from them to it."""

from __future__ import annotations

from algorithms.machine import Words
from playground.cluster.event_log.sentences import log_of, note_clause
from playground.debugger.why.graph import Graph, Point
from playground.debugger.why.summary import Reason, Weight, note_aside
from playground.system_api.service_log import EarlierNote


def timer_prerequisites(graph: Graph, point: Point) -> tuple[list[Reason], Point | None]:
    """The reasons that its system names for a timer's first note, and the turn that it undoes, if that is traced."""
    words = point.notes[0].words if point.notes else None
    reversal = log_of(point.system).reversals.get(words.rule) if words else None
    if words is None or reversal is None:
        return [], None
    turns = [turn for turn in graph.points[: point.number] if turn.service == point.service]
    # Another node may have decided the same without effect, after it was deposed.
    own = [turn for turn in turns if turn.node == point.node]
    undone = _latest(graph, own, reversal.undoes, words) or _latest(graph, turns, reversal.undoes, words)
    if undone is not None:
        turns = turns[turns.index(undone.point) :]
    may_be_older = undone is None or undone.point.node != point.node
    needs = graph.since if may_be_older and graph.start is not None else None
    rule = Reason(point, reversal.remark, aside=True, said=reversal.remark, needs=needs, is_remark=True)
    steps = filter(None, (_latest(graph, turns, prerequisite, words) for prerequisite in reversal.waits_for))
    return [rule, *steps], undone.point if undone else None


def _latest(graph: Graph, turns: list[Point], wanted: EarlierNote, later: Words) -> Reason | None:
    for turn in reversed(turns):
        for note in turn.notes:
            if note.words is not None and wanted.fits(note.words, later):
                clause = note_clause(turn.system, turn.node, note)
                return note_aside(graph, turn, f"waited for this event: {clause}", [note], Weight.RELIED_ON)
    return None
