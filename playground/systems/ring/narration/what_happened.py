"""The lines of the ring under "what happened"."""

from __future__ import annotations

from collections import Counter
from typing import Any, ClassVar

from algorithms.machine import Record, TimerFired, counted
from algorithms.ring import rules
from algorithms.ring.expulsion import newly_expelled
from algorithms.ring.machine import RingMachine
from algorithms.ring.messages import (
    Accept,
    Accepted,
    Compare,
    Differ,
    FetchKeys,
    KeysFetched,
    RingIs,
    Store,
)
from algorithms.ring.table import Ring
from algorithms.ring.versions import VectorClock, covers
from nodes.agenda import Arrival
from nodes.observation import Turn
from playground.io.escaping import visible
from playground.status.response import Response
from playground.status.story import Narrator, cites
from playground.status.values import Health, LineKind, Status
from playground.status.words import listed, they
from playground.systems.ring.lookup import alive
from playground.systems.ring.movement import Change, copies_of, divisor
from playground.systems.ring.narration.event_log import MAX_KEYS
from playground.systems.ring.narration.eviction import Countdown, HeldBack
from playground.systems.ring.narration.since_fault import Placement, Traces, placement_of, ring_response
from playground.systems.ring.state import RingState


class RingNarrator(Narrator):
    """Tells of suspicions, hints, ranges that move, and deleted values that come back."""

    cues = (
        rules.SUSPECTED, rules.DEAD, rules.ALIVE, rules.HINTS_DELIVERED, rules.HINTS_EXPIRED, rules.EPOCH,
        rules.TOMBSTONE, rules.STARTING, rules.SHUT_DOWN,
    )  # fmt: skip
    episodes: ClassVar = dict.fromkeys((Accept, Accepted), "rebalance")
    details = (Accept, Accepted, RingIs, Compare, Differ, FetchKeys, KeysFetched)

    def __init__(self, *given: Any) -> None:
        super().__init__(*given)
        state = RingState(self.timeline)
        self._ring = state.ring
        if state.ring.coming:  # It begins during a change, and must know that to tell its end.
            self.timeline.memory = state.change()
        self._traces = Traces(self._ring)
        self._is_replanned = False
        """Whether the latest change got a new goal on its way. Copies for the old goal are in no count."""
        self._eviction: Countdown | HeldBack | None = None
        self._disputed: set[str] = set()
        """The nodes that are members by their own table, and not by the newest."""
        self._suspected: list[str] = []
        self._dead: list[str] = []
        self._hinted: list[str] = []
        """The nodes that have missed writes, until they have them."""
        self._kept: Counter[tuple[str, str]] = Counter()
        """The hints that each node had when it last ran. They are no news when it finds them on its disk."""
        self._has_delivered = False
        """Whether hints have been handed over since the last line about a return."""
        self._dropping: list[str] = []
        """The nodes that have dropped old hints, until nobody is `_hinted` any more."""
        self._sides: list[list[str]] = []
        """The sides of a partition, until they have found each other again."""
        self._is_estranged = False
        self._forgotten: dict[tuple[str, str], VectorClock] = {}
        """By node and key: what the latest tombstones that were dropped had replaced."""
        self._revived: dict[str, VectorClock] = {}

    def status(self, state: RingState) -> Status:
        status = state.status
        for key, clock in self._revived.items() if status.health is Health.OK else ():
            if any(_holds(state, name, key, clock) for name in state.present):
                return Status(Health.DEGRADED, "deleted data is back", f"A deleted value of {visible(key)} is back.")
        return status

    def note_standing(self, state: RingState) -> Placement:
        return placement_of(state)

    def response(self, state: RingState, before: Placement | None) -> Response:
        return ring_response(state, self.status(state), before, self._traces)

    def episode_of(self, packet: Arrival, payload: Record) -> str:
        """A hint travels like any other write, but under the number of its parcel.

        Time slows down while the nodes learn of new tokens, and until the first keys arrive. These first two beats of
        a change take a few milliseconds.
        """
        sender = self.world.machine(packet.source, self.service)
        if type(packet.message) is Store and isinstance(sender, RingMachine):
            parcel = sender.state.hints.parcels.get(packet.target)
            return "hand-off" if parcel is not None and parcel.number == packet.message.operation else ""
        if type(payload) is RingIs and payload.ring.coming:
            return "rebalance"
        if isinstance(payload, Compare | Differ | FetchKeys | KeysFetched):
            ends = (sender, self.world.machine(packet.target, self.service))
            moves = (each.state.moving for each in ends if isinstance(each, RingMachine))
            return "rebalance" if any(each and not each.keys and not each.done for each in moves) else ""
        return super().episode_of(packet, payload)

    def narrate(self, state: RingState, turn: Turn | None) -> None:
        self._traces.note(state, turn)
        self._tell_epoch(state, turn)
        self._tell_rivals(state)
        self._has_delivered |= turn is not None and cites(turn, rules.HINTS_DELIVERED)
        self._tell_suspicion(state, turn)
        self._tell_hints(state)
        self._tell_expiry(state, turn)
        self._tell_resurrection(state, turn)
        if state.is_split:
            self._tell_split(state)
        elif self._sides:
            self._tell_reunion(state)
        else:
            self._tell_deaths(state)
            self._tell_returns(state)
        self._tell_eviction(state)

    def _tell_eviction(self, state: RingState) -> None:
        before = self._eviction
        self._eviction = state.eviction
        if isinstance(state.eviction, Countdown) and not isinstance(before, Countdown):
            self.say(state.eviction.sentence, (state.eviction.node,), Health.DEGRADED)
        elif isinstance(state.eviction, HeldBack) and state.eviction != before:
            self.say(state.eviction.sentence, state.eviction.nodes, Health.DEGRADED)

    def _tell_epoch(self, state: RingState, turn: Turn | None) -> None:
        before = self._ring
        ring = state.ring
        if (ring.epoch, ring.proposer) <= (before.epoch, before.proposer):
            return
        by = (turn.node,) if turn is not None else ()
        side = f"On {ring.proposer}'s side: " if state.is_split and self.settings.membership == "gossip" else ""
        if expelled := newly_expelled(before, ring):
            text = f"{side}{they(expelled, 'is', 'are')} removed by force, and no keys are copied first."
            self.say(text, (*by, *expelled), Health.DEGRADED, is_outcome=not ring.coming)
            self.timeline.memory = None
        if ring.coming:
            self._is_replanned = bool(before.coming) and (before.members == ring.members or bool(expelled))
            change = self.timeline.memory = state.change()  # The picture must show the same figures.
            moves = f", so {change.movement.words()} of keys must move" if change.movement.copies > 1 else ""
            text = f"{side}{_change(ring, self.settings.placement == 'modulo')}{moves}."
            self.say(text, by, Health.DEGRADED, kind=LineKind.REBALANCING, subjects=_changing(ring))
        elif before.coming and ring.members == before.members:
            self.say("The change of members is taken back, and the keys stay where they were.", by, is_outcome=True)
        elif before.coming and isinstance(latest := self.timeline.memory, Change):
            moved = state.copies[0]
            by_modulo = latest.movement.by_modulo
            self._is_replanned |= latest.after != ring.members
            if self._is_replanned or moved < latest.movement.moved:  # The last plan's figures are not what happened.
                self.timeline.memory = None
                by_modulo = 0
            text = f"The store has {counted(len(ring.members), 'node')} now"
            text = text if before.names != ring.names else "The new weights are in force"
            text += "" if self._is_replanned else f"; {copies_of(moved)} {'was' if moved == 1 else 'were'} made"
            if not self._has_modulo() and by_modulo > moved and before.names != ring.names:
                text += f" ({by_modulo:,} if placed by hash mod {len(ring.names)} instead of a ring)"
            self.say(f"{side}{text}.", by, is_outcome=True, kind=LineKind.REBALANCED, subjects=_changing(before))
            if moved and not self._is_replanned:
                self.say("A node deletes a key that has moved away once all of the key's replicas have it.", by)
        self._ring = ring

    def _tell_rivals(self, state: RingState) -> None:
        """With gossip, each side of a split can have its own table. The other lines go by the newest."""
        for name, own in state.states.items() if self.settings.membership == "gossip" else ():
            table = f"the ring that {state.ring.proposer} has announced"
            if state.is_split and name in {*own.everyone} - {*state.ring.everyone, *self._disputed}:
                self._disputed.add(name)
                self.say(f"{name} takes itself for a member, but is not in {table}.", (name,), Health.DEGRADED)
            elif name in self._disputed and own.ring == state.ring:
                self._disputed.remove(name)
                self.say(f"{name} adopts {table}{', and is no longer a member' * (name not in own.everyone)}.", (name,))

    def _has_modulo(self) -> bool:
        """Whether this store or one beside it uses hash mod n. That one has its own figure."""
        machines = (each for node in self.world.nodes.values() for each in node.machines.values())
        return any(isinstance(each, RingMachine) and each.state.settings.placement == "modulo" for each in machines)

    def _tell_suspicion(self, state: RingState, turn: Turn | None) -> None:
        """Nodes that go missing together share their lines. Hearsay gets none, nor does an outdated probe."""
        prober = turn.node if turn is not None and type(turn.event) is TimerFired else ""
        for name, watcher in state.suspected.items():
            if name not in (*self._suspected, *self._dead) and (name in state.missing or not self._hinted):
                is_silent = not self.servers.talk(watcher, name) or self.servers.are_hindered((watcher, name))
                if watcher == prober and is_silent and not self._suspected and not self._is_estranged:
                    text = f"{watcher} gets no answer from {name}, and suspects it."
                    self.say(text, (watcher, name), Health.DEGRADED)
                self._suspected.append(name)

    def _tell_hints(self, state: RingState) -> None:
        members = state.ring.everyone
        stuck = [it for it in state.hints - state.owed if it[1] in members and not self.servers.full(it[:1])]
        if (new := [pair for pair in stuck if state.hints[pair] > self._kept[pair]]) and not self._hinted:
            holder = state.holders(new)[0]  # It may be a stand-in or a coordinator, and speaks for no other.
            targets = state.targets(pair for pair in stuck if pair[0] == holder)
            text = f"{self.servers.gap(holder, *targets)}, and keeps unconfirmed writes as hints."
            self.say(text, (holder, *targets), Health.DEGRADED)
            self._has_delivered = False
        self._kept = state.hints + Counter({it: n for it, n in self._kept.items() if not self.servers.runs(it[0])})
        hinted = {*self._hinted, *(target for _, target in stuck)}
        self._hinted = [name for name in members if name in hinted]

    def _tell_expiry(self, state: RingState, turn: Turn | None) -> None:
        """Without this, the hints that are handed over later would seem to be all."""
        if turn is not None and cites(turn, rules.HINTS_EXPIRED) and turn.node not in self._dropping:
            self._dropping.append(turn.node)
            self.say(f"{turn.node} drops hints that are too old by its clock.", (turn.node,), Health.DEGRADED)
        self._dropping = self._dropping if self._hinted else []

    def _tell_resurrection(self, state: RingState, turn: Turn | None) -> None:
        """To the nodes it is a value like any other, so nothing else on the screen would show it."""
        if turn is not None and turn.node in state.states and cites(turn, rules.TOMBSTONE):
            dropped = state.states[turn.node].tombstones.forgotten()
            self._forgotten |= {(turn.node, key): clock for key, clock in dropped.items()}
            self._forgotten = dict([*self._forgotten.items()][-MAX_KEYS:])
        for (name, key), clock in self._forgotten.items():
            if _holds(state, name, key, clock):
                self._revived[key] = clock
                text = f"A deleted value of {visible(key)} is back: {name} had dropped its tombstone."
                self.say(text, (name,), Health.DEGRADED, is_outcome=True)
                self._forgotten = {place: it for place, it in self._forgotten.items() if place[1] != key}
                break

    def _tell_split(self, state: RingState) -> None:
        """A kill can leave only nodes that have made up their minds. That is no news of the split."""
        is_same = self._sides == state.sides
        self._sides = state.sides
        self._is_estranged |= not is_same and state.is_estranged
        if not self._is_estranged and state.is_estranged:
            text = "No answer crosses the split, so the sides take each other for dead."
            everyone = [name for side in state.sides for name in side]
            cut_off = [name for name in everyone if name not in max(state.sides, key=len)]
            self.say(text, everyone, Health.DEGRADED, is_outcome=True, kind=LineKind.DECLARED_DEAD, subjects=cut_off)
            self._is_estranged = True

    def _tell_reunion(self, state: RingState) -> None:
        (running,) = state.sides or [[]]
        if sum(any(name in running for name in side) for side in self._sides) > 1:
            is_doubted = any(name in (*state.suspected, *state.dead) for name in running)
            if state.owed or is_doubted or self.servers.cuts(running):  # A bridge carries gossip, but no hints.
                return
            if self._is_estranged or self._has_delivered:
                hints = ", and have handed over their hints" if self._has_delivered and not state.missing else ""
                who = listed(running, 5) if state.missing else "The sides"
                self.say(f"{who} have found each other again{hints}.", running, is_outcome=True)
        self._dead = [name for name in state.dead if name not in running]
        self._hinted = state.targets(state.hints - state.owed)
        self._suspected = [name for name in self._suspected if name not in self._dead]
        self._sides = []
        self._is_estranged = False
        self._has_delivered = False

    def _tell_deaths(self, state: RingState) -> None:
        self._suspected = [name for name in self._suspected if name in (*state.missing, *state.suspected, *state.dead)]
        dead = [name for name in state.ring.everyone if name in self._suspected and name in state.dead]
        if dead and len(dead) == len(self._suspected):
            text = f"{they(dead, 'has', 'have')} stayed silent, and {'are' if dead[1:] else 'is'}"
            text = f"{text} declared dead."
            watcher = state.dead[self._suspected[-1]]
            if name := next(filter(self.servers.runs, dead), ""):  # The fault may as well be the watcher's.
                watcher = state.dead[name]
                text = f"{name} still runs, but is declared dead by {watcher}."
            self.say(
                text, (watcher, *dead), Health.DEGRADED, is_outcome=True, kind=LineKind.DECLARED_DEAD, subjects=dead
            )
            self._suspected = []
            self._dead = [*self._dead, *dead]

    def _tell_returns(self, state: RingState) -> None:
        doubted = (*state.missing, *state.suspected, *state.dead)
        awaited = state.targets(state.hints)
        back = [name for name in self._hinted if name in state.present and name not in awaited]
        if back and self._has_delivered:
            text = f"The running nodes have handed over their hints for {listed(back)}."
            self.say(text, back, is_outcome=True)
            self._dead = [name for name in self._dead if name not in back]
        self._hinted = [name for name in self._hinted if name not in back]
        if back := [name for name in state.present if name in self._dead and name not in (*doubted, *self._hinted)]:
            text = f"{they(back, 'answers', 'answer')} again, and every running node knows it."
            self.say(text, back, is_outcome=True)
        self._dead = [name for name in self._dead if name in (doubted if self.servers.runs(name) else state.dead)]


def _holds(state: RingState, name: str, key: str, clock: VectorClock) -> bool:
    """Whether the node has a value that a tombstone with this clock had replaced."""
    return name in state.states and any(covers(clock, it.dot) for it in alive(state.states[name].storage.get(key)))


def _changing(ring: Ring) -> list[str]:
    """The nodes that are about to join, to leave, or to get another weight."""
    return sorted({member.name for member in {*ring.members} ^ {*ring.coming}})


def _change(ring: Ring, is_modulo: bool) -> str:
    """What a ring with coming members is about to do. With hash mod n there is no ring to join."""
    coming = [member.name for member in ring.coming]
    joining = [name for name in coming if name not in ring.names]
    leaving = [name for name in ring.names if name not in coming]
    changes = [they(joining, "joins", "join")] if joining else []
    if not joining and len(leaving) == 1 and any(member.name in leaving for member in ring.evicted):
        return f"A majority removes {leaving[0]}{'' if is_modulo else ' from the ring'}"
    changes += [they(leaving, "leaves", "leave")] if leaving else []
    if not changes:
        return "The weights of the nodes change"
    if len({*ring.coming} - {*ring.members}) > len(joining):
        changes.insert(0, "The weights change")
    if not is_modulo:
        return f"{' and '.join(changes)} the ring"
    old = divisor(ring.members)
    new = divisor(ring.coming)
    return " and ".join(changes) + f": hash mod {old} becomes hash mod {new}" * (old != new)
