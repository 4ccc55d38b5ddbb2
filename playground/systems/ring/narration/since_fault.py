"""What a ring store has done since the first fault of an episode. The words also serve for hash mod n."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from typing import NamedTuple

from algorithms.machine import Received, counted
from algorithms.placement.ring import Member
from algorithms.ring import rules
from algorithms.ring.table import Ring
from nodes.observation import Turn
from playground.status.response import Response, done, response_of, stuck, wordings_of, working
from playground.status.story import cites
from playground.status.values import Health, Status
from playground.status.words import listed, they
from playground.systems.ring.movement import Change
from playground.systems.ring.narration.eviction import HeldBack
from playground.systems.ring.state import RingState


class Placement(NamedTuple):
    """Who had the keys when an episode began."""

    at: int
    members: tuple[Member, ...]


class Traces:
    """When keys last moved, and when nodes last left or got hints. A ring that has recovered shows none of that."""

    def __init__(self, ring: Ring) -> None:
        self._ring = ring
        self.moving_at = -1
        self.left_at: dict[str, int] = {}
        self.handed_over_at: dict[str, int] = {}
        """By the node that has got the hints."""
        self.expired_at = -1
        """When a node last dropped hints instead."""

    def note(self, state: RingState, turn: Turn | None) -> None:
        now = state.world.now
        ring = state.ring
        if (ring.epoch, ring.proposer) > (self._ring.epoch, self._ring.proposer):
            self.moving_at = now
            self.left_at |= {name: now for name in self._ring.names if name not in ring.names}
            self._ring = ring
        if turn is None:
            return
        if cites(turn, rules.HINTS_DELIVERED) and type(turn.event) is Received:
            self.handed_over_at[turn.event.source] = now
        if cites(turn, rules.HINTS_EXPIRED):
            self.expired_at = now


def placement_of(state: RingState) -> Placement:
    return Placement(at=state.world.now, members=state.ring.members)


def ring_response(state: RingState, status: Status, before: Placement | None, traces: Traces) -> Response:
    """The worst trouble comes first, then what is under way, and then what has changed."""
    ring = state.ring
    if not state.present or state.servers.full(ring.everyone):
        return response_of(status)
    if shortage := state.shortage:
        return stuck(shortage.sentence, "Too few nodes are left for writes.", "It has too few nodes.")
    if ring.coming:
        return _moving(state, status)
    if state.missing or state.servers.cuts(state.present):
        return _bridging(state)
    if state.owed:
        targets = state.targets(state.owed)
        return working(
            f"{_nodes(targets, 'gets', 'get')} the missed writes.",
            f"{_nodes(targets, 'catches', 'catch')} up.",
            "The nodes catch up.",
        )
    if status.health is not Health.OK and state.settings.anti_entropy and state.keys_short_of_copies:
        return working(*wordings_of(status))
    if status.health is not Health.OK or status.episode or before is None:
        return response_of(status)
    if change := _change(state, before, traces):
        return change
    if status.offer is not None:
        return response_of(status)
    return done("No key had to move.")


def _moving(state: RingState, status: Status) -> Response:
    """A move can be held up although every copy has arrived, since a missing node may have newer writes."""
    ring = state.ring
    if blocked := state.blocked_move:
        clause = blocked.clause(state.servers)
        awaited = listed(blocked.awaited, 3)
        return stuck(
            f"{clause[0].upper()}{clause[1:]}.",
            f"The move of keys waits for {state.servers.awaited(blocked.awaited)}.",
            f"The move waits for {awaited}.",
            f"It waits for {awaited}.",
            "The move has to wait.",
        )
    if not status.episode:
        return stuck(*wordings_of(status))
    takers = _takers(state, ring.members, ring.coming)
    if not takers:
        return working("The members change.")
    return working(*_taking(they(takers, "takes", "take", 3), ring.members, ring.coming), "Keys are moving.")


def _change(state: RingState, before: Placement, traces: Traces) -> Response | None:
    """What a ring that is at rest has been through; None for nothing."""
    if before.members and before.members != state.ring.members:
        return _moved(state, before.members)
    if returned := [name for name in state.present if traces.left_at.get(name, -1) >= before.at]:
        return done(
            f"{listed(returned, 3)} left and joined again, so keys moved away and back.",
            f"{listed(returned, 3)} left, and joined again.",
            "Keys moved, and back.",
        )
    if traces.moving_at > before.at:
        return done("A change of members was undone.", "A change was undone.")
    if traces.expired_at >= before.at:
        return done("Some missed writes were too old to be handed over.", "It dropped old hints.")
    if served := [name for name in state.present if traces.handed_over_at.get(name, -1) >= before.at]:
        have = _nodes(served, "has", "have")
        return done(f"{have} got the missed writes.", f"{have} caught up.", "The nodes caught up.")
    return None


def _moved(state: RingState, before: Sequence[Member]) -> Response:
    members = state.ring.members
    if takers := _takers(state, before, members):
        return done(*_taking(f"{listed(takers, 3)} took", before, members), "Keys have moved.")
    nodes = counted(len(members), "node")
    return done(f"The keys are spread over {nodes} now.", f"It has {nodes} now.")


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
        return f"{who_takes} over {left[0]}'s keys.", f"{who_takes} over keys."
    if left:
        return f"{who_takes} over the keys of {listed(left, 3)}.", f"{who_takes} over keys."
    return f"{who_takes} over some of the others' keys.", f"{who_takes} over some keys."


def _bridging(state: RingState) -> Response:
    """Members are out of reach, and keys stay where they are."""
    if state.has_offline_keys:
        return stuck("Some keys have no copy that runs.", "Some keys are offline.")
    kept = state.hints - state.owed
    keeping = _keeping(state, kept) if kept else ()
    if state.is_split:
        if not keeping:
            keeping = ("Each side goes on with the copies that it has.",)
        return done(*keeping, "Each side is on its own.", "The nodes are split.")
    if keeping:
        return done(*keeping, "Others keep writes.")
    if state.missing:
        return done(f"The others serve the keys of {listed(state.missing, 3)}.", "The others stand in.")
    return done(f"{state.servers.broken_link(state.present)}, but the store goes on.", "It goes on.")


def _keeping(state: RingState, kept: Collection[tuple[str, str]]) -> tuple[str, ...]:
    """The wordings for hints that cannot be handed over yet."""
    count = state.writes_in(kept)
    writes = counted(count, "write")
    are_kept = f"{writes} {'is' if count == 1 else 'are'} kept"
    holders = state.holders(kept)
    targets = state.targets(kept)
    if state.is_split:
        whom = "those on the other side" if all(map(state.servers.runs, targets)) else "those out of reach"
        return f"The nodes keep {writes} for {whom}.", f"{are_kept} for later."
    who = they(holders, "keeps", "keep") if len(holders) <= 2 and not state.missing else "The others keep"
    keep = f"{who} {writes} for {'each other' if holders == targets else listed(targets, 3)}"
    shorter = f"{keep}.", f"{are_kept} for later.", f"{are_kept}."
    if isinstance(state.eviction, HeldBack):
        return f"{keep}. No keys move now: {state.eviction.why}.", *shorter
    return f"{keep}, to hand over later.", *shorter


def _nodes(names: Sequence[str], one: str, several: str) -> str:
    """As `they`, without a long list."""
    return they(names, one, several) if len(names) <= 3 else f"The nodes {several}"
