"""Puts each move under a step. A move often waits for a timeout, and an unrelated fault may come in between."""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Collection, Sequence

from playground.figures.words.moves import AT_ONCE
from playground.runs.commands.fault_spans import FaultSpan
from playground.runs.reports.step_times import Boundary
from playground.status.holdings import Held, Move, Shares


def moves_by_boundary(moves: Sequence[Move], boundaries: Sequence[Boundary]) -> list[list[Move]]:
    """The moves of each step. A move goes to the step that has begun it, or else to the last that names its nodes."""
    found: list[list[Move]] = [[] for _ in boundaries]
    starts = [boundary.at for boundary in boundaries]
    vacated_in: dict[tuple[Held, str, str], int] = {}
    deposed_in: dict[tuple[str, str], int] = {}
    first_holdings: dict[tuple[Held, str], Shares] = {}
    for move in moves:
        latest = max(0, bisect_right(starts, move.since) - 1)
        so_far = boundaries[: latest + 1]
        before_its_end = boundaries[: bisect_right(starts, move.until)]
        items = {(*move.after.name, transfer.item): transfer.new for transfer in move.hand_overs}
        begun = [vacated_in.pop(item) for item in items if item in vacated_in]
        undone = [deposed_in[it.item, it.new] for it in move.hand_overs if (it.item, it.new) in deposed_in]
        if begun and move.kind is not Held.LOCKS:
            place = max(begun)
        elif move.kind is Held.LEADERS and _is_answer_to(boundaries[latest], move):
            place = latest
        elif move.kind is Held.REPLICAS and (asked := _requests_naming(_nodes_in(move), before_its_end)):
            place = asked[-1]
        elif undone and move.after.unpreferred + len(undone) == move.before.unpreferred:  # Leaders return.
            place = _end_of(max(undone), so_far)
        else:
            place = _last_behind(move, so_far)
        first_holders = first_holdings.setdefault(move.after.name, move.before).counts
        place = _after_its_changes(move, place, before_its_end, first_holders)
        vacated_in |= {item: place for item, new in items.items() if not new}
        if move.kind is Held.LEADERS:
            deposed_in |= {(transfer.item, transfer.old): place for transfer in move.hand_overs}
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


def _after_its_changes(move: Move, place: int, boundaries: Sequence[Boundary], first_holders: Collection[str]) -> int:
    """The step `place`, or a later one that has added a node of the move or has redirected the move."""
    places = [place]
    for newcomer in (node for node in (*move.gained, *move.joined) if node not in first_holders):
        places += _requests_naming({newcomer}, boundaries)[:1]
    if move.kind.is_data:
        places += _requests_naming({*move.joined, *move.left}, boundaries)[-1:]
    return max(places)


def _requests_naming(nodes: set[str], boundaries: Sequence[Boundary]) -> list[int]:
    """The steps that ask a service for a change that concerns one of the nodes, such as `add node`."""
    places = []
    for place, boundary in enumerate(boundaries):
        requests = [fault for fault in boundary.faults if fault.services and fault.since == fault.until]
        if nodes & _targets_of(requests):
            places.append(place)
    return places


def _nodes_in(move: Move) -> set[str]:
    return {*move.gained, *(hand_over.old for hand_over in move.hand_overs)}


def _targets_of(actions: Sequence[FaultSpan]) -> set[str]:
    return {node for action in actions for node in action.targets}


def _is_answer_to(boundary: Boundary, move: Move) -> bool:
    """Whether it follows at once on a request, such as `elect`, which need not name any node."""
    requests = (fault for fault in boundary.faults if fault.since == fault.until)
    is_related = any(not request.targets or _nodes_in(move) & {*request.targets} for request in requests)
    return is_related and move.since - boundary.at < AT_ONCE


def _nodes_behind(move: Move) -> set[str]:
    """The nodes whose coming or going can have led to the move."""
    nodes = {*move.joined, *move.left}
    if move.kind is Held.PARTITIONS:
        return nodes | {*move.before.down, *move.after.down, *move.before.idle}
    if move.kind is Held.LEADERS and move.after.unpreferred <= move.before.unpreferred:
        nodes.update(move.gained)
    if move.kind in (Held.LEADERS, Held.SESSIONS) and move.after.unpreferred >= move.before.unpreferred:
        nodes.update(transfer.old for transfer in move.hand_overs)
    return nodes
