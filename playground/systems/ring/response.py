"""What a ring store has done about the latest action. As in the status, the words also serve for hash mod n."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from algorithms.machine import counted
from algorithms.placement.ring import Member
from playground.status.response import Response, done, response_of, stuck, working
from playground.status.values import Health, Status
from playground.status.words import listed, they
from playground.systems.ring.eviction import HeldBack
from playground.systems.ring.movement import Change
from playground.systems.ring.state import RingState


class Placement(NamedTuple):
    """Who had the keys, and who lacked writes, at the moment of an action."""

    members: tuple[Member, ...]
    owed: tuple[str, ...]


def placement_of(state: RingState) -> Placement:
    return Placement(members=state.ring.members, owed=tuple(state.targets(state.hints)))


def ring_response(state: RingState, status: Status, before: Placement | None) -> Response:
    """The worst trouble comes first, then what is under way, and then what has changed."""
    ring = state.ring
    if not state.present or state.servers.full(ring.everyone):
        return response_of(status)
    if shortage := state.shortage:
        return stuck(shortage.sentence, "Too few nodes are left to take writes.")
    if ring.coming:
        return _moving(state, status)
    if state.missing or state.servers.cuts(state.present):
        return _bridging(state)
    if state.owed:
        return working(f"{_nodes(state.targets(state.owed), 'gets', 'get')} the missed writes.")
    if status.health is not Health.OK or status.episode:
        return response_of(status)
    if before is not None and before.members and before.members != ring.members:
        return _moved(state, before.members)
    if before is not None and (back := [name for name in before.owed if name in state.present]):
        return done(f"{_nodes(back, 'has', 'have')} got the missed writes.")
    if before is None or status.offer is not None:
        return response_of(status)
    return done("No key had to move.")


def _moving(state: RingState, status: Status) -> Response:
    ring = state.ring
    blocked = state.blocked_moves()
    if blocked or not status.episode:
        return stuck(*(f"Keys cannot move: {clause}." for clause in blocked), status.sentence)
    takers = _takers(state, ring.members, ring.coming)
    if not takers:
        return working("The members change, and no key has to move.")
    return working(*_taking(they(takers, "takes", "take", 3), ring.members, ring.coming))


def _moved(state: RingState, before: Sequence[Member]) -> Response:
    members = state.ring.members
    takers = _takers(state, before, members)
    if not takers:
        return done(f"The keys are spread over {counted(len(members), 'node')} now.")
    return done(*_taking(f"{listed(takers, 3)} took", before, members))


def _takers(state: RingState, before: Sequence[Member], after: Sequence[Member]) -> list[str]:
    """The nodes that receive copies; none if the latest change is not this one."""
    change = state.timeline.memory
    if not isinstance(change, Change) or (change.before, change.after) != (before, after):
        return []
    receivers = {name for _, name in change.movement.moves}
    return [name for name in state.world.names if name in receivers]


def _taking(who_takes: str, before: Sequence[Member], after: Sequence[Member]) -> tuple[str, ...]:
    staying = {member.name for member in after}
    left = [member.name for member in before if member.name not in staying]
    if len(left) == 1:
        return (f"{who_takes} over {left[0]}'s keys.",)
    if left:
        return f"{who_takes} over the keys of {listed(left, 3)}.", f"{who_takes} over keys."
    return f"{who_takes} over some of the others' keys.", f"{who_takes} over some keys."


def _bridging(state: RingState) -> Response:
    """Members are out of reach, and keys stay where they are."""
    if state.has_offline_keys:
        return stuck("Some keys have no copy that runs.")
    kept = state.hints - state.owed
    if not kept:
        if state.is_split:
            return done("Each side goes on with the copies that it has.", "Each side goes on alone.")
        if state.missing:
            return done(f"The others serve the keys of {listed(state.missing, 3)}.")
        return done(f"{state.servers.broken_link(state.present)}. No key has to move.", "No key had to move.")
    writes = counted(kept.total(), "write")
    if state.is_split:
        keeping = f"The nodes keep {writes} for those on the other side"
        short = f"{writes} {'is' if kept.total() == 1 else 'are'} kept for the other side"
    else:
        holders = state.holders(kept)
        targets = state.targets(kept)
        who = they(holders, "keeps", "keep") if len(holders) <= 2 and not state.missing else "The others keep"
        short = f"{who} {writes} for {'each other' if holders == targets else listed(targets, 3)}"
        keeping = f"{short}, to hand over later"
    if isinstance(state.eviction, HeldBack) and not state.is_split:
        return done(f"{short}. No keys move: {state.eviction.why}.", f"{short}, and no keys move.", f"{short}.")
    return done(f"{keeping}.", f"{short}.")


def _nodes(names: Sequence[str], one: str, several: str) -> str:
    """As `they`, without a long list."""
    return they(names, one, several) if len(names) <= 3 else f"The nodes {several}"
