"""Puts each move under a step. A move often waits for a timeout, and an unrelated fault may come in between."""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Sequence
from typing import Protocol

from playground.figures.words.moves import AT_ONCE
from playground.runs.commands.fault_spans import FaultSpan
from playground.runs.reports.step_times import Boundary
from playground.status.holdings import Held, Move


class _Step(Protocol):
    """What is needed of `incident.Step`, whose module imports this one."""

    @property
    def time(self) -> range: ...
    @property
    def faults(self) -> Sequence[FaultSpan]: ...
    @property
    def ended(self) -> Sequence[FaultSpan]: ...
    @property
    def repairs(self) -> Sequence[FaultSpan]: ...


def moves_by_step(moves: Sequence[Move], steps: Sequence[_Step]) -> dict[range, list[Move]]:
    """By the time of each of a run's steps. `Reaction.moves` also knows which steps can affect its service."""
    boundaries = [Boundary(step.time.start, [*step.faults], [*step.ended], [*step.repairs]) for step in steps]
    return dict(zip((step.time for step in steps), moves_by_boundary(moves, boundaries), strict=True))


def moves_by_boundary(moves: Sequence[Move], boundaries: Sequence[Boundary]) -> list[list[Move]]:
    """The moves of each step. A move goes to the step that has begun it, or else to the last that names its nodes."""
    found: list[list[Move]] = [[] for _ in boundaries]
    starts = [boundary.at for boundary in boundaries]
    vacated_in: dict[tuple[Held, str, str], int] = {}
    deposed_in: dict[tuple[str, str], int] = {}
    for move in moves:
        latest = max(0, bisect_right(starts, move.since) - 1)
        so_far = boundaries[: latest + 1]
        items = {(*move.after.name, each.item): each.new for each in move.hand_overs}
        begun = [vacated_in.pop(item) for item in items if item in vacated_in]
        undone = [deposed_in[it.item, it.new] for it in move.hand_overs if (it.item, it.new) in deposed_in]
        if begun and move.kind is not Held.LOCKS:
            place = max(begun)
        elif move.kind is Held.LEADERS and _is_answer_to(boundaries[latest], move):
            place = latest
        elif undone and move.after.unpreferred + len(undone) == move.before.unpreferred:  # Leaders return.
            place = _end_of(max(undone), so_far)
        else:
            place = _last_behind(move, so_far)
        vacated_in |= {item: place for item, new in items.items() if not new}
        if move.kind is Held.LEADERS:
            deposed_in |= {(each.item, each.old): place for each in move.hand_overs}
        found[place].append(move)
    return found


def _end_of(place: int, boundaries: Sequence[Boundary]) -> int:
    """The last step that has repaired some of this step's faults, or else that step itself."""
    faults = boundaries[place].faults
    nodes = _targets_of(faults)
    for later in range(len(boundaries) - 1, place, -1):
        boundary = boundaries[later]
        if any(fault in boundary.ended for fault in faults) or nodes & _targets_of(boundary.repairs):
            return later
    return place


def _last_behind(move: Move, boundaries: Sequence[Boundary]) -> int:
    """The last step that names a node behind the move, or else the last of all. A repair takes nothing from a node."""
    nodes = _nodes_behind(move)
    takers = nodes & {*move.gained, *move.joined}
    for place in range(len(boundaries) - 1, -1, -1):
        boundary = boundaries[place]
        if nodes & _targets_of(boundary.faults) or takers & _targets_of([*boundary.ended, *boundary.repairs]):
            return place
    return len(boundaries) - 1


def _targets_of(actions: Sequence[FaultSpan]) -> set[str]:
    return {node for action in actions for node in action.targets}


def _is_answer_to(boundary: Boundary, move: Move) -> bool:
    """Whether it follows at once on a request, such as `elect`, which need not name any node."""
    return move.since - boundary.at < AT_ONCE and any(each.since == each.until for each in boundary.faults)


def _nodes_behind(move: Move) -> set[str]:
    """The nodes whose coming or going can have led to the move."""
    nodes = {*move.joined, *move.left}
    if move.kind is Held.PARTITIONS:
        return nodes | {*move.before.down, *move.after.down, *move.before.idle}
    if move.kind is Held.LEADERS and move.after.unpreferred <= move.before.unpreferred:
        nodes.update(move.gained)
    if move.kind in (Held.LEADERS, Held.SESSIONS) and move.after.unpreferred >= move.before.unpreferred:
        nodes.update(each.old for each in move.hand_overs)
    return nodes
