"""Puts each move under a step. A move often waits for a timeout, and an unrelated fault may come in between."""

from bisect import bisect_right
from collections.abc import Collection, Sequence

from playground.health import Held, MemberChange, Move, Shares
from playground.model import Ask, OnLinks, OnNodes, Partition, names_in, verb_of
from playground.record import AT_ONCE, FaultSpan, part_of
from playground.report.step_times import Boundary

_SILENCING = ("kill", "power-loss", "shut down", "pause", "stop", "isolate", "mute", "deafen")
"""The faults on a node after which it responds to no other server."""
_CUTTING = ("cut", "hold")
"""The faults on links after which these deliver nothing."""
_OF_CLOCKS = ("skew", "drift")


def moves_by_boundary(moves: Sequence[Move], boundaries: Sequence[Boundary]) -> list[list[Move]]:
    """The moves of each step. A move goes to the step that has begun it, or else to the last that names its nodes."""
    found: list[list[Move]] = [[] for _ in boundaries]
    starts = [boundary.at for boundary in boundaries]
    vacated_in: dict[tuple[Held, str, str], int] = {}
    deposed_in: dict[tuple[str, str], int] = {}
    first_holdings: dict[tuple[Held, str], Shares] = {}
    for move in moves:
        if move.changes:
            for place, changes in _changes_by_step(move, boundaries).items():
                found[place].append(part_of(move, changes))
            continue
        latest = max(0, bisect_right(starts, move.since) - 1)
        so_far = boundaries[: latest + 1]
        before_its_end = boundaries[: bisect_right(starts, move.until)]
        items = {(*move.after.name, transfer.item): transfer.new for transfer in move.hand_overs}
        begun = [vacated_in.pop(item) for item in items if item in vacated_in]
        undone = [deposed_in[it.item, it.new] for it in move.hand_overs if (it.item, it.new) in deposed_in]
        members = {*move.before.counts, *move.after.counts}
        if begun and move.kind is not Held.LOCKS:
            place = max(begun)
        elif move.kind is Held.LEADERS and _is_answer_to(boundaries[latest], move):
            place = latest
        elif move.kind is Held.REPLICAS and (asked := _requests_naming(_nodes_in(move), before_its_end)):
            place = asked[-1]
        elif move.kind is Held.LEADERS and not move.hand_overs and (asked := _requests_naming(members, so_far)):
            place = asked[-1]  # Only a reassignment changes the brokers that can lead without changing a leader.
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


def step_behind(event: FaultSpan, boundaries: Sequence[Boundary]) -> int | None:
    """Return the index of the step that made a node unreachable, if `event` is a service's removal of that node.

    Return None for other events, and if the faults do not show which step it was.
    """
    if event.is_command or not event.setting:
        return None
    service = event.setting.partition(".")[0]
    of_service = [
        boundary._replace(faults=[fault for fault in boundary.faults if fault.touches(service)])
        for boundary in boundaries
    ]
    return _step_that_silenced(event.node, event.since, of_service)


def _step_that_silenced(node: str, at: int, boundaries: Sequence[Boundary]) -> int | None:
    """Return the step because of which the node is unreachable at the instant `at`; None if unknown."""
    active: list[tuple[int, FaultSpan]] = []
    for place, boundary in enumerate(boundaries):
        is_repaired = node in _targets_of([repair for repair in boundary.repairs if repair.since <= at])
        if is_repaired:
            active = [(step, fault) for step, fault in active if _outlasts_repairs_of(node, fault)]
        for fault in boundary.faults:
            # A fault without duration, such as `disk n3 fail`, can crash the node later.
            is_armed = fault.since == fault.until and not fault.services
            if node in fault.targets and fault.since <= at and (at < fault.until or is_armed):
                active.append((place, fault))

    if silencing := [place for place, fault in active if _silences(fault, node)]:
        return silencing[0]
    if cutting := [place for place, fault in active if _cuts_links(fault)]:
        return cutting[-1]  # The node was reachable until its last link was cut.
    suspects = {place for place, fault in active if not _is_on_clocks(fault)}
    return suspects.pop() if len(suspects) == 1 else None


def _outlasts_repairs_of(node: str, fault: FaultSpan) -> bool:
    """Return whether a fault whose span continues after a repair of the node still affects that node.

    The span of `kill n3 n4` continues after `restart n3`, but only because of n4.
    """
    return fault.since < fault.until and (fault.targets == (node,) or _cuts_links(fault))


def _silences(fault: FaultSpan, node: str) -> bool:
    """Return whether a fault that names the node is enough to make it unreachable."""
    match fault.parsed:
        case OnNodes(name):
            return name in _SILENCING
        case Ask(request):
            return verb_of(request) == "shut down"
        case Partition(sides):
            return any(names_in(side) == (node,) for side in sides)
        case OnLinks(name, message=""):
            return name in _CUTTING and fault.targets == (node,)  # The other end is `*`.
    return False


def _cuts_links(fault: FaultSpan) -> bool:
    command = fault.parsed
    return isinstance(command, Partition) or (isinstance(command, OnLinks) and command.fault in _CUTTING)


def _is_on_clocks(fault: FaultSpan) -> bool:
    command = fault.parsed
    return isinstance(command, OnNodes) and command.fault in _OF_CLOCKS


def _changes_by_step(move: Move, boundaries: Sequence[Boundary]) -> dict[int, list[MemberChange]]:
    """Group the changes of a ring's move by the step that caused each, or else by the step in which it began."""
    found: dict[int, list[MemberChange]] = {}
    for change in move.changes:
        so_far = [boundary for boundary in boundaries if boundary.at <= change.since]
        if not change.is_automatic:
            place = max(_requests_naming({change.node}, so_far), default=None)
        elif change.node in move.left:
            place = _step_that_silenced(change.node, change.since, so_far)
        else:
            place = _step_that_restored(change.node, so_far)
        found.setdefault(len(so_far) - 1 if place is None else place, []).append(change)
    return found


def _step_that_restored(node: str, boundaries: Sequence[Boundary]) -> int | None:
    """Return the last step that has ended a fault which made the node unreachable; None if there is none."""
    for place in range(len(boundaries) - 1, -1, -1):
        boundary = boundaries[place]
        ended = [fault for fault in boundary.ended if node in fault.targets]
        if any(_silences(fault, node) or _cuts_links(fault) for fault in ended):
            return place
        if not ended and node in _targets_of(boundary.repairs):  # It repairs a crash, or a part of a fault.
            return place
    return None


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
