"""Writes the ring's lines in the dashboard's list "what happened".

`RingNarrator.narrate` is called periodically, and after each *turn* (one machine's handling of one event) that cites
one of the rules in `cues`. It compares the `RingState` with what it has already reported, and reports what is new. Each
`_report_*` method follows one subject:

- changes of membership, and the keys that they move;
- failure detection: an unresponsive node is first *suspected*, then declared *dead*, and may return;
- *hints*: the writes that a node keeps for a replica that did not respond, and replays later;
- network partitions (*splits*), whose sides consider each other dead;
- deleted values that come back, because a node has dropped their *tombstone*.

The *ring* is the newest table of members. Its `coming` members are those after a change in progress, and `everyone`
includes both. A *watcher* is the node that suspects another one or declares it dead.
"""

from collections import Counter
from collections.abc import Callable
from itertools import chain
from typing import ClassVar

from algorithms.machine import Erase, Record, TimerFired, counted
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
from algorithms.ring.storage import PREFIX
from algorithms.ring.table import Ring
from algorithms.ring.versions import VectorClock, covers
from nodes.agenda import Arrival
from nodes.observation import Turn
from playground.health import Health, Line, LineKind, Narrator, Response, Status, Timeline, cites
from playground.io import visible
from playground.systems.ring.lookup import alive
from playground.systems.ring.movement import Change, copies_of, divisor
from playground.systems.ring.narration.event_log import MAX_KEYS
from playground.systems.ring.narration.eviction import Countdown, HeldBack
from playground.systems.ring.narration.tile_line import ring_line
from playground.systems.ring.state import RingState
from playground.text import listed, they

_MOST_LISTED = 5
"""How many nodes the line about a healed partition names."""


class RingNarrator(Narrator):
    """The ring's narrator, which reports suspicions, hints, moving key ranges and resurrected values, each once.

    The fields record what has been reported, and not what is true. They follow two life cycles:

    - A missing node enters `_suspected` when any member suspects it, and moves to `_dead` when its death is reported.
      If others keep hints for it, it is also in `_hinted`. It leaves these lists when it is back and has its hints.
    - A partition is reported as a whole. While `_sides` is set, no single deaths or returns are reported.
      `_are_sides_declared_dead` becomes true in `_report_split`, and `_report_reunion` resets both fields.

    From `Narrator` come `world`, `service`, `settings`, and:

    - `say(text, nodes, health)`, which adds a line. `is_outcome` marks a line that ends an episode.
    - `servers`, which knows the truth about processes and links, whatever the nodes believe.
    - `timeline`, in whose `memory` this class keeps the plan of a membership change, for `RingState` and the diagram.

    Time slows down for the messages in `episodes`. For those in `details`, it does so only in an enlarged tile.
    """

    cues = (
        rules.SUSPECTED,
        rules.DEAD,
        rules.ALIVE,
        rules.HINTS_DELIVERED,
        rules.HINTS_EXPIRED,
        rules.EPOCH,
        rules.TOMBSTONE,
        rules.STARTING,
        rules.SHUT_DOWN,
    )
    episodes: ClassVar = dict.fromkeys((Accept, Accepted), "rebalance")
    details = (Accept, Accepted, RingIs, Compare, Differ, FetchKeys, KeysFetched)

    def __init__(self, timeline: Timeline, tell: Callable[[Line], None]) -> None:
        super().__init__(timeline, tell)
        state = RingState(self.timeline)
        self._ring = state.ring
        """The newest ring that has been reported."""
        if state.ring.coming:  # The narrator starts during a change, and must know that to report its end.
            self.timeline.memory = state.change()

        # Membership
        self._is_replanned = False
        """Whether the latest change was replaced by another before it ended. Then not all its copies are counted."""
        self._eviction: Countdown | HeldBack | None = None
        """The state of the automatic removal of dead nodes at the previous call."""
        self._disputed: set[str] = set()
        """The nodes that are members according to their own ring, but not according to the newest."""

        # Failure detection
        self._suspected: list[str] = []
        """The suspected nodes that have not yet been reported dead."""
        self._dead: list[str] = []
        """The nodes that have been reported dead, until they are back."""
        self._sides: list[list[str]] = []
        """The sides of a partition, until they have reconnected."""
        self._are_sides_declared_dead = False
        """Whether those sides have declared each other dead."""

        # Hints
        self._hinted: list[str] = []
        """The nodes that have missed writes, until they have them."""
        self._known_hints: Counter[tuple[str, str]] = Counter()
        """By holder and target: the hint count when the holder last ran, so that a restart does not report it again."""
        self._has_replayed_hints = False
        """Whether hints have been replayed since new hints, or the end of a partition, were last reported."""
        self._reported_for_expiry: list[str] = []
        """The nodes that were reported for dropping expired hints. It is reset once `_hinted` is empty."""

        # Deleted values
        self._dropped_tombstones: dict[tuple[str, str], VectorClock] = {}
        """By node and key: the versions that the most recently dropped tombstones had replaced."""
        self._revived: dict[str, VectorClock] = {}
        """By key whose deleted value has come back: the versions that its tombstone had replaced."""

    def status(self, state: RingState) -> Status:
        """Return the ring's health. A healthy ring counts as degraded while a node holds a deleted value."""
        status = state.status
        if status.health is not Health.OK:
            return status
        for key, clock in self._revived.items():
            if any(_holds_deleted(state, name, key, clock) for name in state.present):
                return Status(Health.DEGRADED, "deleted data is back", f"A deleted value of {visible(key)} is back.")
        return status

    def response(self, state: RingState, before: object) -> Response:
        """Return the summary of the store's current state for its dashboard tile."""
        return ring_line(state, self.status(state))

    def episode_of(self, packet: Arrival, payload: Record) -> str:
        """Return the episode that a message in flight belongs to, so that time slows down for it; empty for routine.

        A rebalance is slowed while the nodes learn of the new tokens, and until the first keys arrive. These first two
        steps of a change take only a few milliseconds.
        """
        sender = self.world.machine(packet.source, self.service)
        if type(packet.message) is Store and isinstance(sender, RingMachine):
            # A hint travels like any other write, but under the number of its parcel.
            parcel = sender.state.hints.parcels.get(packet.target)
            is_hint = parcel is not None and parcel.number == packet.message.operation
            return "hand-off" if is_hint else ""

        if type(payload) is RingIs and payload.ring.coming:
            return "rebalance"
        if isinstance(payload, Compare | Differ | FetchKeys | KeysFetched):
            receiver = self.world.machine(packet.target, self.service)
            is_starting = _awaits_first_keys(sender) or _awaits_first_keys(receiver)
            return "rebalance" if is_starting else ""
        return super().episode_of(packet, payload)

    def narrate(self, state: RingState, turn: Turn | None) -> None:
        """Report what has changed since the last call. `turn` is None for a periodic call."""
        self._report_new_ring(state, turn)
        self._report_disputed_members(state)

        # The order matters: `_report_suspicion` reads the previous call's `_hinted`, which `_report_hints` updates.
        # The reports on partitions, deaths and returns then need both `_suspected` and `_hinted` up to date.
        if turn is not None and cites(turn, rules.HINTS_DELIVERED):
            self._has_replayed_hints = True
        self._report_suspicion(state, turn)
        self._report_hints(state)
        self._report_expired_hints(turn)
        self._report_resurrection(state, turn)

        if state.is_split:
            self._report_split(state)
        elif self._sides:
            self._report_reunion(state)
        else:
            self._report_deaths(state)
            self._report_returns(state)
        self._report_eviction(state)

    # ------------------------------------------------------------ membership

    def _report_new_ring(self, state: RingState, turn: Turn | None) -> None:
        """Report a newer ring: it removes nodes by force, or it begins, cancels or completes a change of members."""
        before = self._ring
        ring = state.ring
        # With gossip, two rings can have the same epoch. The proposer's name then breaks the tie.
        if (ring.epoch, ring.proposer) <= (before.epoch, before.proposer):
            return
        actors = (turn.node,) if turn is not None else ()

        expelled = newly_expelled(before, ring)
        if expelled:
            text = f"{self._side_prefix(state)}{they(expelled, 'is', 'are')} removed by force"
            text += ", and no keys are copied first."
            self.say(text, (*actors, *expelled), Health.DEGRADED, is_outcome=not ring.coming)
            self.timeline.memory = None

        if ring.failure and ring.failure != before.failure:
            text = f"The decommission of {ring.failure.node} fails, because {ring.failure.receiver} went down."
            self.say(text, actors, Health.DEGRADED)

        if ring.coming:
            # If the members have changed without force, the previous change has ended, and this is a separate one.
            is_interrupted = before.members == ring.members or bool(expelled)
            self._is_replanned = bool(before.coming) and is_interrupted
            self._report_change_begun(state, actors)
        elif before.coming and ring.members == before.members:
            text = "The membership change is rolled back, and the keys stay where they were."
            self.say(text, actors, is_outcome=True)
        elif before.coming and isinstance(self.timeline.memory, Change):
            self._report_change_done(state, before, self.timeline.memory, actors)
        self._ring = ring

    def _report_change_begun(self, state: RingState, actors: tuple[str, ...]) -> None:
        """Report the start of a membership change, and store its plan in `timeline.memory`."""
        change = state.change()
        self.timeline.memory = change  # The diagram must show the same numbers.

        text = self._side_prefix(state)
        text += _describe_change(state.ring, is_modulo=self.settings.placement == "modulo")
        if change.movement.copies > 1:
            text += f", so {change.movement.words()} must move"
        nodes = _changing_nodes(state.ring)
        is_stage = bool(change.named)  # The diagram marks each key that is about to move.
        self.say(f"{text}.", actors, Health.DEGRADED, kind=LineKind.REBALANCING, subjects=nodes, is_stage=is_stage)

    def _report_change_done(self, state: RingState, before: Ring, plan: Change, actors: tuple[str, ...]) -> None:
        """Report the new size of the store, and how many copies it took, compared with placement by hash mod n."""
        ring = state.ring
        moved, _ = state.copies  # This reads `timeline.memory`, which may be cleared below.
        moved_by_modulo = plan.movement.by_modulo
        if plan.after != ring.members:
            self._is_replanned = True
        if self._is_replanned or moved < plan.movement.moved:
            # The plan's numbers do not describe what has happened, so neither the diagram nor this line may use them.
            self.timeline.memory = None
            moved_by_modulo = 0

        has_other_nodes = before.names != ring.names
        text = self._side_prefix(state)
        if has_other_nodes:
            text += f"The store now has {counted(len(ring.members), 'node')}"
        else:
            text += "The new weights are in effect"
        if not self._is_replanned:
            verb = "was" if moved == 1 else "were"
            text += f"; {copies_of(moved)} {verb} created"
        if has_other_nodes and moved_by_modulo > moved and not self._has_modulo_store():
            text += f" ({moved_by_modulo:,} if placed by hash mod {len(ring.names)} instead of a ring)"
        self.say(f"{text}.", actors, is_outcome=True, kind=LineKind.REBALANCED, subjects=_changing_nodes(before))

        if moved and not self._is_replanned:
            self.say("Old owners delete moved keys once all replicas have them.", actors)

    def _side_prefix(self, state: RingState) -> str:
        """Return a prefix that names the side that a line is about, if each side of a split can have its own ring."""
        if state.is_split and self.settings.membership == "gossip":
            return f"On {state.ring.proposer}'s side: "
        return ""

    def _has_modulo_store(self) -> bool:
        """Return whether this store or one beside it places keys by hash mod n. That one reports its own count."""
        for node in self.world.nodes.values():
            for machine in node.machines.values():
                if isinstance(machine, RingMachine) and machine.state.settings.placement == "modulo":
                    return True
        return False

    def _report_disputed_members(self, state: RingState) -> None:
        """Report a node that is a member only in its own ring, and later that it has adopted the newest.

        With gossip, each side of a split can have its own ring. All other lines go by the newest.
        """
        if self.settings.membership != "gossip":
            return
        newest = f"the ring that {state.ring.proposer} has announced"
        for name, server in state.states.items():
            if name in self._disputed:
                if server.ring == state.ring:
                    self._disputed.remove(name)
                    ending = "" if name in server.everyone else ", and is no longer a member"
                    self.say(f"{name} adopts {newest}{ending}.", (name,))
            elif state.is_split and name in server.everyone and name not in state.ring.everyone:
                self._disputed.add(name)
                self.say(f"{name} considers itself a member but is not in {newest}.", (name,), Health.DEGRADED)

    def _report_eviction(self, state: RingState) -> None:
        """Report that the countdown to remove a dead node has begun, or that the removal is blocked."""
        before = self._eviction
        eviction = state.eviction
        self._eviction = eviction
        if isinstance(eviction, Countdown) and not isinstance(before, Countdown):
            text = eviction.sentence
            if eviction.others:
                text += f" {they(eviction.others, 'stays', 'stay')} for now: one node is removed at a time."
            self.say(text, (eviction.node, *eviction.others), Health.DEGRADED)
        elif isinstance(eviction, HeldBack) and eviction != before:
            self.say(eviction.sentence, eviction.nodes, Health.DEGRADED)

    # ------------------------------------------------------------ failure detection

    def _report_suspicion(self, state: RingState, turn: Turn | None) -> None:
        """Note each new suspect, and report the first. Nodes that go missing together share their lines."""
        for name, watcher in state.suspected.items():
            if name in self._suspected or name in self._dead:
                continue
            if self._hinted and name not in state.missing:
                # While hints are outstanding, the suspicion of a running node belongs to the absence already reported.
                continue

            # A suspicion that the watcher received by gossip gets no line, nor does one from an outdated probe.
            is_own_probe = turn is not None and type(turn.event) is TimerFired and turn.node == watcher
            is_silent = not self.servers.talk(watcher, name) or self.servers.are_hindered((watcher, name))
            is_first = not self._suspected and not self._are_sides_declared_dead
            if is_own_probe and is_silent and is_first:
                text = f"{watcher} gets no response from {name} and suspects that it has failed."
                self.say(text, (watcher, name), Health.DEGRADED)
            self._suspected.append(name)

    def _report_deaths(self, state: RingState) -> None:
        """Report the suspects in one line, once all of them have been declared dead."""
        doubted = _doubted_members(state)
        self._suspected = [name for name in self._suspected if name in doubted]
        dead = [name for name in state.ring.everyone if name in self._suspected and name in state.dead]
        if not dead or len(dead) != len(self._suspected):
            return

        running = [name for name in dead if self.servers.runs(name)]
        if running:  # The fault may be the watcher's, so the line names both nodes.
            watcher = state.dead[running[0]]
            text = f"{running[0]} is still running but is declared dead by {watcher}."
        else:
            watcher = state.dead[self._suspected[-1]]
            verb = "is" if len(dead) == 1 else "are"
            text = f"{they(dead, 'has', 'have')} not responded and {verb} declared dead."
        self.say(text, (watcher, *dead), Health.DEGRADED, is_outcome=True, kind=LineKind.DECLARED_DEAD, subjects=dead)
        self._suspected = []
        self._dead = [*self._dead, *dead]

    def _report_returns(self, state: RingState) -> None:
        """Report the nodes that have received their hints, and the dead ones that all members consider alive again."""
        awaiting_hints = state.targets(state.hints)
        caught_up = [name for name in self._hinted if name in state.present and name not in awaiting_hints]
        if caught_up and self._has_replayed_hints:
            text = f"The running nodes have replayed their hints to {listed(caught_up)}."
            self.say(text, caught_up, is_outcome=True)
            self._dead = [name for name in self._dead if name not in caught_up]
        self._hinted = [name for name in self._hinted if name not in caught_up]

        doubted = _doubted_members(state)
        not_back = (*doubted, *self._hinted)
        back = [name for name in state.present if name in self._dead and name not in not_back]
        if back:
            text = f"{they(back, 'is', 'are')} responding again and marked as up by all running nodes."
            self.say(text, back, is_outcome=True)

        still_dead = []
        for name in self._dead:
            is_still_dead = name in doubted if self.servers.runs(name) else name in state.dead
            if is_still_dead:
                still_dead.append(name)
        self._dead = still_dead

    # ------------------------------------------------------------ partitions

    def _report_split(self, state: RingState) -> None:
        """Report when the sides of a partition have declared each other dead."""
        have_sides_changed = self._sides != state.sides
        self._sides = state.sides
        if self._are_sides_declared_dead or not state.sides_consider_each_other_dead:
            return
        self._are_sides_declared_dead = True
        if have_sides_changed:
            # A kill may have removed the last node that still trusted the other side. No new failure was detected.
            return

        everyone = list(chain.from_iterable(state.sides))
        largest_side = max(state.sides, key=len)
        cut_off = [name for name in everyone if name not in largest_side]
        text = "Across the partition, the sides consider each other dead."
        self.say(text, everyone, Health.DEGRADED, is_outcome=True, kind=LineKind.DECLARED_DEAD, subjects=cut_off)

    def _report_reunion(self, state: RingState) -> None:
        """Report the end of a partition once its sides have recovered, and then forget the partition."""
        running = state.sides[0] if state.sides else []  # The ring is no longer split, so this is its only side.
        surviving_sides = [side for side in self._sides if not set(side).isdisjoint(running)]
        if len(surviving_sides) > 1:  # Otherwise nothing has reconnected: the other sides have stopped or left.
            is_doubted = any(name in state.suspected or name in state.dead for name in running)
            # Gossip can go round a cut link through a third node, but hints cannot. So every link must be back.
            if state.deliverable_hints or is_doubted or self.servers.cuts(running):
                return
            if self._are_sides_declared_dead or self._has_replayed_hints:
                self.say(self._describe_reunion(state, running), running, is_outcome=True)

        self._dead = [name for name in state.dead if name not in running]
        self._hinted = state.targets(state.hints - state.deliverable_hints)
        self._suspected = [name for name in self._suspected if name not in self._dead]
        self._sides = []
        self._are_sides_declared_dead = False
        self._has_replayed_hints = False

    def _describe_reunion(self, state: RingState, running: list[str]) -> str:
        """Describe the end of a partition. `running` lists the nodes that have reconnected."""
        if state.missing:
            return f"{listed(running, _MOST_LISTED)} have reconnected."
        if self._has_replayed_hints:
            return "The partition has healed, and the hints have been replayed."
        return "The partition has healed."

    # ------------------------------------------------------------ hints

    def _report_hints(self, state: RingState) -> None:
        """Report the first node that keeps hints which it cannot deliver, and record their targets."""
        members = state.ring.everyone
        undeliverable = state.hints - state.deliverable_hints
        stuck = []  # The (holder, target) pairs whose hints must wait for the target.
        for holder, target in undeliverable:
            has_full_disk = bool(self.servers.full((holder,)))
            if target in members and not has_full_disk:
                stuck.append((holder, target))

        grown = [pair for pair in stuck if state.hints[pair] > self._known_hints[pair]]
        if grown and not self._hinted:
            # The line names only this holder's own targets, because other holders may miss other nodes.
            first_holder = state.holders(grown)[0]
            targets = state.targets((holder, target) for holder, target in stuck if holder == first_holder)
            cannot_reach = self.servers.gap(first_holder, *targets)  # Such as "n1 cannot reach n3".
            text = f"{cannot_reach} and saves writes for later (hinted handoff)."
            self.say(text, (first_holder, *targets), Health.DEGRADED)
            self._has_replayed_hints = False

        self._remember_hints(state)
        hinted = {*self._hinted, *(target for _, target in stuck)}
        self._hinted = [name for name in members if name in hinted]

    def _remember_hints(self, state: RingState) -> None:
        """Update `_known_hints`, keeping the last counts of the holders that are not running."""
        stopped_counts: Counter[tuple[str, str]] = Counter()
        for (holder, target), count in self._known_hints.items():
            if not self.servers.runs(holder):
                stopped_counts[holder, target] = count
        self._known_hints = state.hints + stopped_counts

    def _report_expired_hints(self, turn: Turn | None) -> None:
        """Report that a node drops old hints. Otherwise those that it replays later would seem to be all."""
        if turn is not None and cites(turn, rules.HINTS_EXPIRED) and turn.node not in self._reported_for_expiry:
            self._reported_for_expiry.append(turn.node)
            text = f"{turn.node} drops hints that have expired according to its clock."
            self.say(text, (turn.node,), Health.DEGRADED)
        if not self._hinted:
            self._reported_for_expiry = []

    # ------------------------------------------------------------ deleted values

    def _report_resurrection(self, state: RingState, turn: Turn | None) -> None:
        """Report a deleted value that is back. To the nodes it is an ordinary value, so nothing else would show it."""
        if turn is not None and turn.node in state.states and cites(turn, rules.TOMBSTONE):
            self._note_dropped_tombstones(state, turn)

        for (name, key), clock in self._dropped_tombstones.items():
            if _holds_deleted(state, name, key, clock):
                self._revived[key] = clock
                text = f"A deleted value of {visible(key)} is back: {name} had dropped its tombstone."
                self.say(text, (name,), Health.DEGRADED, is_outcome=True)
                self._stop_watching(key)
                return  # The loop still iterates over the old records, which may have this key again.

    def _note_dropped_tombstones(self, state: RingState, turn: Turn) -> None:
        """Record the tombstones that a node has dropped in this turn. Only the last `MAX_KEYS` records are kept."""
        erased_cells = [effect.cell for effect in turn.effects if type(effect) is Erase]
        for cell in erased_cells:
            key = cell.removeprefix(PREFIX)
            clock = state.states[turn.node].tombstones.purged_clock(key)
            if clock is not None:
                self._dropped_tombstones.pop((turn.node, key), None)  # It becomes the newest record.
                self._dropped_tombstones[turn.node, key] = clock
        newest = list(self._dropped_tombstones.items())[-MAX_KEYS:]
        self._dropped_tombstones = dict(newest)

    def _stop_watching(self, revived_key: str) -> None:
        """Forget the key's tombstones on all nodes, so that its return is reported only once."""
        self._dropped_tombstones = {
            (name, key): clock for (name, key), clock in self._dropped_tombstones.items() if key != revived_key
        }


def _doubted_members(state: RingState) -> tuple[str, ...]:
    """Return the members that do not run, or that a running member suspects or considers dead."""
    return (*state.missing, *state.suspected, *state.dead)


def _awaits_first_keys(machine: object) -> bool:
    """Return whether this is a server whose transfer of key ranges has begun, but has brought nothing yet."""
    if not isinstance(machine, RingMachine):
        return False
    transfer = machine.state.moving
    if not transfer:
        return False
    return not transfer.keys and not transfer.done


def _holds_deleted(state: RingState, name: str, key: str, clock: VectorClock) -> bool:
    """Return whether the node has a value that a tombstone with this clock had replaced."""
    if name not in state.states:
        return False
    versions = alive(state.states[name].storage.get(key))
    return any(covers(clock, version.dot) for version in versions)


def _changing_nodes(ring: Ring) -> list[str]:
    """Return the nodes that are about to join, to leave, or to get another weight."""
    # A member's weight is part of its value, so a reweighted node is among those that are in only one of the sets.
    differing = set(ring.members).symmetric_difference(ring.coming)
    return sorted({member.name for member in differing})


def _describe_change(ring: Ring, is_modulo: bool) -> str:
    """Describe the change of members that a ring has begun.

    `is_modulo` means that the store places keys by hash mod n, so the text must not mention a ring.
    """
    coming = [member.name for member in ring.coming]
    joining = [name for name in coming if name not in ring.names]
    leaving = [name for name in ring.names if name not in coming]
    if not joining and not leaving:
        return "The node weights change"

    evicted = [member.name for member in ring.evicted]
    if not joining and len(leaving) == 1 and leaving[0] in evicted:
        place = "" if is_modulo else " from the ring"
        return f"A majority removes {leaving[0]}{place}"

    changes = []
    new_or_reweighted = set(ring.coming) - set(ring.members)
    if len(new_or_reweighted) > len(joining):
        changes.append("The weights change")
    if joining:
        changes.append(they(joining, "joins", "join"))
    if leaving:
        changes.append(they(leaving, "leaves", "leave"))
    text = " and ".join(changes)
    if not is_modulo:
        return f"{text} the ring"

    old_divisor = divisor(ring.members)
    new_divisor = divisor(ring.coming)
    if old_divisor != new_divisor:
        text += f": hash mod {old_divisor} becomes hash mod {new_divisor}"
    return text
