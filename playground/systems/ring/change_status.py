"""Reads from a ring when its next membership change can start, and what has become of an earlier one."""

from itertools import permutations
from typing import Protocol

from algorithms.machine import Record
from algorithms.placement.ring import Member
from algorithms.ring.state import State
from algorithms.ring.table import Ring
from playground.health import ChangeStage, ChangeStatus, Obstacle, Servers
from playground.model import name_of
from playground.systems.ring.language.verbs import AddNode, RemoveNode, SetWeight
from playground.systems.ring.narration.blocked_move import BlockedMove


class ObservedRing(Protocol):
    """The part of a `RingState` that this module reads."""

    ring: Ring
    states: dict[str, State]
    present: list[str]

    @property
    def servers(self) -> Servers: ...

    @property
    def blocked_move(self) -> BlockedMove | None: ...


def obstacle_to(state: ObservedRing, request: Record) -> Obstacle | None:
    """Return what an operator who watches `nodetool status` would wait for before this request, or None."""
    if isinstance(request, RemoveNode) and request.force:
        return None
    return _move_in_progress(state) or _node_marked_down(state)


def _move_in_progress(state: ObservedRing) -> Obstacle | None:
    """Return the move until every reachable member has learnt of its end, since any of them may get the request."""
    reachable = [state.states[name] for name in state.present if name in state.states]
    tables = (state.ring, *(server.ring for server in reachable))
    moving = next((table for table in tables if table.coming), None)
    if moving is None:
        return None
    fetched_bytes = sum(server.bytes_taken for server in reachable)
    held_ranges = sum(sum(server.moving.held) for server in reachable if server.moving)
    progress = (moving.epoch, fetched_bytes, held_ranges)
    awaited = f"the {moving.movement} to finish, because Cassandra's nodes must join and leave one at a time"
    return Obstacle(awaited, is_blocked=state.blocked_move is not None, progress=progress)


def _node_marked_down(state: ObservedRing) -> Obstacle | None:
    """Return a member that is back from a fault, but that another member still considers down."""
    for watcher, name in permutations(state.present, 2):
        server = state.states.get(watcher)
        if server is not None and server.is_silent(name) and state.servers.talk(watcher, name):
            return Obstacle(f"{name} to be marked up")
    return None


def status_of(state: ObservedRing, request: Record) -> ChangeStatus | None:
    """Return how far a resolved membership change has come; None for a repair, or while no server is up to tell."""
    ring = state.ring
    if not ring.members or not isinstance(request, AddNode | RemoveNode | SetWeight):
        return None
    if not _has_change(ring.goal, request):
        failure = ring.failure
        if failure and isinstance(request, RemoveNode) and failure.node == name_of(request.node):
            cause = f"{failure.receiver} went down before it had received its new ranges"
            reason = f"the decommission of {failure.node} has failed and must be repeated, because {cause}"
            return ChangeStatus(ChangeStage.ROLLED_BACK, reason)
        return ChangeStatus(ChangeStage.ABSENT)
    if _has_change(ring.members, request):
        return ChangeStatus(ChangeStage.DONE)
    if blocked := state.blocked_move:
        return ChangeStatus(ChangeStage.BLOCKED, blocked.clause(state.servers))
    return ChangeStatus(ChangeStage.MOVING)


def _has_change(members: tuple[Member, ...], request: Record) -> bool:
    weights = {member.name: member.weight for member in members}
    match request:
        case AddNode(node):
            return node in weights
        case RemoveNode(who):
            return name_of(who) not in weights
        case SetWeight(who, weight):
            return weights.get(name_of(who)) == weight
        case _:
            raise AssertionError(f"{request} is not a membership change.")
