"""The rules by which a ring keeps one table an epoch, and gives a copy away only to nodes that have it."""

from __future__ import annotations

from collections.abc import Iterable, Mapping

from algorithms.machine import Erase, Record, Save, TimerFired
from algorithms.ring.machine import RingMachine
from algorithms.ring.messages import Accept, Accepted, KeysFetched, Promise, RingResponse, StillKept, Store, Stored
from algorithms.ring.proposal import NO_BALLOT, Acceptor
from algorithms.ring.state import State
from algorithms.ring.table import Ring
from nodes.observation import Turn
from nodes.world import World
from playground.checks.invariants import Derived, ProtocolInvariants, sent, source_of
from playground.systems.ring.checks import general
from playground.systems.ring.checks.dots import knows
from playground.systems.ring.checks.holdings import HINT, KEY, key_of, versions_in

PAXOS = "Paxos Made Simple 2.2"


class RingInvariants(ProtocolInvariants[State]):
    """Of the agreement on the next ring, of ranges that move, of strays, hints and tombstones."""

    machine = RingMachine
    cell = "acceptor"
    claims = general.CLAIMS

    def __init__(self, world: World, service: str) -> None:
        self._tables: dict[str, Ring] = {}
        """By node: its table before the turn that is being judged."""
        super().__init__(world, service)
        self._answers: dict[str, dict[str, StillKept]] = {}
        """By node: what each of the others has said to its latest question about tombstones."""
        self.receiving[StillKept] = self._hears
        self.receiving[Promise] = self._proposes
        self.receiving[KeysFetched] = self._hands_over
        self.receiving[Store] = self._stores
        self.receiving[Stored] = self._counts

    def promised(self, state: State) -> Acceptor | None:
        return None if state.acceptor.promised == NO_BALLOT else state.acceptor

    def is_binding(self, message: Record, turn: Turn) -> bool:
        return type(message) in (Promise, Accepted)

    def persistent(self, state: State) -> Mapping[str, object]:
        return general.persistent(state)

    def derived(self, state: State) -> Iterable[Derived]:
        return general.derived(state)

    def promise_changed(self, turn: Turn, state: State, before: Acceptor | None) -> None:
        now = state.acceptor
        if before is not None and before.epoch == now.epoch:
            is_lower = (now.promised.round, now.promised.proposer) < (before.promised.round, before.promised.proposer)
            if is_lower or (before.accepted and not now.accepted):
                self.broken(turn.node, f"takes back its vote on epoch {now.epoch}", PAXOS)

    def _proposes(self, turn: Turn, state: State, promise: Promise) -> None:
        accept = next(sent(turn, Accept), None)
        if accept is None or state.proposal is None:
            return
        promises = state.proposal.promises.values()
        rings = {
            (ballot.round, ballot.proposer): each.accepted for each in promises if (ballot := each.accepted_ballot)
        }
        if 2 * sum(each.granted and each.ballot == accept.ballot for each in promises) <= len(state.ring.members):
            self.broken(turn.node, f"proposes epoch {promise.epoch} without the promises of a majority", PAXOS)
        elif rings and rings[max(rings)] not in (None, accept.ring):
            self.broken(turn.node, f"proposes another ring for epoch {promise.epoch} than the one reported", PAXOS)

    def _stores(self, turn: Turn, state: State, store: Store) -> None:
        if store.epoch < state.ring.epoch and any(sent(turn, Stored)):
            self.broken(turn.node, f"acknowledges a write to the owners of the past epoch {store.epoch}", "Dynamo 4.9")

    def _counts(self, turn: Turn, state: State, stored: Stored) -> None:
        """While a range moves, a write needs W of the next owners too."""
        write = state.operations.get(stored.operation)
        if write is not None and write.is_write and write.next_owners and any(sent(turn, RingResponse)):
            heard = {*write.responses, *map(write.stand_ins.get, write.responses)}
            if len(heard & {*write.next_owners}) < min(write.wanted, len(write.next_owners)):
                self.broken(turn.node, f"acknowledges {write.key} without its next owners", "Dynamo 4.9")

    def _hands_over(self, turn: Turn, state: State, message: KeysFetched) -> None:
        """Every home has a stray that is erased, unless it has a newer ring and may have passed it on."""
        for cell in self._erased(turn, state, KEY):
            for home in state.homes(cell.removeprefix(KEY)):
                theirs = self.states.get(home)
                if theirs and theirs.ring.epoch <= state.ring.epoch and not self._has(theirs, turn.node, cell):
                    what = f"erases {key_of(cell)} as {source_of(turn)} asked, though its replica {home} lacks it"
                    self.broken(turn.node, what, "Dynamo 4.9")

    def turn(self, turn: Turn, state: State) -> None:
        if state.moving is not None and any(type(each) is Save and each.cell == "moving" for each in turn.effects):
            self._takes_over(turn.node, state)
        if state.ring is not self._tables[turn.node]:
            self._leaves(turn, state)
        if type(turn.event) is not TimerFired:
            return
        if turn.event.name == "tombstones":
            self._forgets(turn, state)
        elif turn.event.name == "hints":
            for cell in self._erased(turn, state, HINT):
                if not self._has(state, turn.node, cell):
                    self.broken(turn.node, f"drops the undelivered hint for {key_of(cell)}", "Dynamo 4.6")

    def booted(self, name: str, state: State) -> None:
        self._tables[name] = state.ring

    def _leaves(self, turn: Turn, state: State) -> None:
        """A node is switched off once it has left, so it offers its counted hints to others when it learns of that."""
        before, self._tables[turn.node] = self._tables[turn.node], state.ring
        stay = [member.name for member in state.ring.goal]
        if turn.node in stay or all(member.name != turn.node for member in before.goal):
            return
        hints = state.hints.counted()
        has_heir = bool(hints) and any(name != hints[0].target and state.is_alive(name) for name in stay)
        if has_heir and not any(each.hint_for for each in sent(turn, Store)):
            what = f"leaves the ring without passing on its hint for {hints[0].key}, which counted towards W"
            self.broken(turn.node, what, "durability of acknowledged writes")

    def _takes_over(self, name: str, state: State) -> None:
        """A range comes from the owner that gives it up, or from so many others that no write has missed them all."""
        moving = state.moving
        if moving is None or state.settings.membership == "gossip":
            return
        for unit, held, sources in zip(moving.units, moving.held, moving.taken_from, strict=True):
            unasked = [each for each in unit.owners if each not in sources]
            if held and sources and unit.loser not in sources and len(unasked) >= max(2, state.settings.w):
                self.broken(name, f"takes over a range without the writes of {' '.join(unasked)}", "Dynamo 4.9")

    def _hears(self, turn: Turn, state: State, answer: StillKept) -> None:
        if answer.look == state.tombstones.round:
            self._answers.setdefault(turn.node, {})[source_of(turn)] = answer

    def _forgets(self, turn: Turn, state: State) -> None:
        """Only the silence of a home counts as consent, because the grace time covers that."""
        answers = self._answers.pop(turn.node, {})
        for key in (each.cell.removeprefix(KEY) for each in turn.effects if type(each) is Erase):
            excused = (turn.node, *state.homes(key), *state.tombstones.drained)
            for other in state.everyone:
                consents = key not in answers[other].keys if other in answers else other in excused
                if not consents:
                    what = f"drops the tombstone of {key}, though {other} may have an older value"
                    self.broken(turn.node, what, "Cassandra, gc_grace_seconds")

    def _erased(self, turn: Turn, state: State, prefix: str) -> list[str]:
        """The cells that a turn erases, as long as nothing can have expired."""
        if 2 * max(turn.at, state.now) > min(state.settings.hint_lifetime, state.settings.tombstone_grace):
            return []
        return [each.cell for each in turn.effects if type(each) is Erase and each.cell.startswith(prefix)]

    def _has(self, state: State, node: str, cell: str) -> bool:
        """Whether a server knows the versions in this cell of `node`."""
        held = versions_in(self.world.node(node).disk.durable.cells.get((self.service, cell)))
        clock = state.storage.get(key_of(cell) or "").clock
        return held is None or all(knows(clock, each.dot) for each in held.siblings)
