"""Puts each move under a step. A move often waits for a timeout, and an unrelated fault may come in between."""

from __future__ import annotations

from collections.abc import Sequence

from playground.figures.words.moves import AT_ONCE
from playground.runs.reports.incident import Step
from playground.status.holdings import Held, Move


def moves_by_step(moves: Sequence[Move], steps: Sequence[Step]) -> dict[range, list[Move]]:
    """By the time of each step. A move goes to the step that has begun it, or else to the last that names its nodes."""
    found: dict[range, list[Move]] = {step.time: [] for step in steps}
    lasting = [step for step in steps if step.time]
    named = [_targets_of(step) for step in lasting]
    vacated_in: dict[tuple[Held, str, str], int] = {}
    deposed_in: dict[tuple[str, str], int] = {}
    for move in moves:
        latest = max(0, sum(step.time.start <= move.since for step in lasting) - 1)
        items = {(*move.after.name, each.item): each.new for each in move.hand_overs}
        begun = [vacated_in.pop(item) for item in items if item in vacated_in]
        undone = [deposed_in[it.item, it.new] for it in move.hand_overs if (it.item, it.new) in deposed_in]
        if begun and move.kind is not Held.LOCKS:
            place = max(begun)
        elif move.kind is Held.LEADERS and _is_answer_to(lasting[latest], move):
            place = latest
        elif undone and move.after.unpreferred + len(undone) == move.before.unpreferred:  # Leaders return.
            place = max(undone)
        else:
            nodes = _nodes_behind(move)
            place = next((place for place in range(latest, -1, -1) if named[place] & nodes), latest)
        vacated_in |= {item: place for item, new in items.items() if not new}
        if move.kind is Held.LEADERS:
            deposed_in |= {(each.item, each.old): place for each in move.hand_overs}
        found[lasting[place].time].append(move)
    return found


def _targets_of(step: Step) -> set[str]:
    return {node for fault in step.faults for node in fault.targets}


def _is_answer_to(step: Step, move: Move) -> bool:
    """Whether it follows at once on a request, such as `elect`, which need not name any node."""
    return move.since - step.time.start < AT_ONCE and any(each.since == each.until for each in step.faults)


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
