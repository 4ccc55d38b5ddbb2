"""The ring's protocol invariants. This module passes each turn to the parts that it concerns."""

from collections.abc import Callable, Iterable, Mapping
from typing import Any

from algorithms.machine import Erase, Record, Save, Send, TimerFired
from algorithms.ring import messages
from algorithms.ring.client import RingClient
from algorithms.ring.hints import Hint
from algorithms.ring.machine import RingMachine
from algorithms.ring.messages import Accepted, ChangeRequest, Fetched, Promise, RingResponse, Stored
from algorithms.ring.operation import Operation
from algorithms.ring.proposal import NO_BALLOT, Acceptor
from algorithms.ring.ranges import MovingSaved, UnheardSaved
from algorithms.ring.state import State
from algorithms.ring.table import Ring
from algorithms.ring.versions import Versions
from nodes.observation import Observation, Turn
from nodes.world import World
from playground.checks import Amnesia, Derived, ProtocolInvariants, client_of
from playground.systems.ring.checks import coordination, general, progress
from playground.systems.ring.checks.clients import Clients
from playground.systems.ring.checks.copies import Copies
from playground.systems.ring.checks.epochs import MOVES, PAXOS, Epochs
from playground.systems.ring.checks.forgetting import Forgetting
from playground.systems.ring.checks.holdings import KEY
from playground.systems.ring.checks.transfers import Transfers

LOOK = 500_000
"""The least virtual time between two looks at transfers and clients (us)."""


class ServerSnapshot:
    """What a server had after its last turn."""

    __slots__ = ("exchanges", "indirect", "probes", "reads", "ring", "state", "timers")

    def __init__(self, state: State) -> None:
        self.state = state
        self.ring: Ring = state.ring
        self.exchanges = state.exchanges_done
        self.probes = state.membership.round
        self.timers = progress.NeededTimers(state.settings)
        self.indirect: set[int] = set()
        """The open probes whose target has not answered in time, so that helpers were asked."""
        self.reads: dict[int, Operation] = {}
        """By number: the reads that wait for more answers. The node forgets a read in the turn of its last answer."""


class RingInvariants(ProtocolInvariants[State]):
    """The invariants of the agreement on the next ring, of requests, of ranges that move, of strays, hints and
    tombstones."""

    machine = RingMachine
    cell = "acceptor"
    claims = general.CLAIMS

    def __init__(self, world: World, service: str) -> None:
        self._known: dict[str, ServerSnapshot] = {}
        self._amnesia = Amnesia(world)
        self._looked_at = 0
        shared = self._amnesia, self.broken
        self._clients = Clients(*shared)
        self._copies = Copies(*shared)
        self._epochs = Epochs(*shared)
        self._forgetting = Forgetting(*shared)
        self._transfers = Transfers(*shared)
        self._reads = coordination.BlockingReads(*shared)
        super().__init__(world, service)
        self.receiving = {
            messages.ReadRequest: self._clients.arrives,
            messages.WriteRequest: self._clients.arrives,
            ChangeRequest: self._clients.arrives,
            messages.Store: self._reads.holds,
            Fetched: self._fetched,
            Promise: self._epochs.proposes,
            messages.Accept: self._epochs.accepts,
            Accepted: self._epochs.counts,
            messages.HintsKept: self._epochs.hints_kept,
            messages.Compare: self._transfers.compares,
            messages.KeysFetched: self._transfers.confirms,
            messages.MayForget: self._forgetting.answers,
            messages.StillKept: self._forgetting.hears,
        }
        self._sending: dict[type, Callable[[Turn, State, Any], None]] = {
            RingResponse: self._responds,
            Fetched: self._reads.holds,
            messages.FetchKeys: self._transfers.offers,
            messages.Prepare: self._epochs.prepares,
            messages.RangesHeld: self._epochs.reports,
        }

    def promised(self, state: State) -> Acceptor | None:
        return None if state.acceptor.promised == NO_BALLOT else state.acceptor

    def is_binding(self, message: Record, turn: Turn) -> bool:
        return type(message) in (Promise, Accepted)

    def persistent(self, state: State) -> Mapping[str, object]:
        return general.persistent(state)

    def derived(self, state: State) -> Iterable[Derived]:
        return general.derived(state)

    def timers(self, state: State) -> Iterable[str]:
        known = self._known[state.name]
        return known.timers.unchecked(state, known.indirect)

    def timer_stopped(self, node: str, name: str) -> None:
        self._known[node].timers.stopped(name)

    def promise_changed(self, turn: Turn, state: State, before: Acceptor | None) -> None:
        now = state.acceptor
        if before is not None and before.epoch == now.epoch:
            is_lower = (now.promised.round, now.promised.proposer) < (before.promised.round, before.promised.proposer)
            if is_lower or (before.accepted and not now.accepted):
                self.broken(turn.node, f"takes back its vote on epoch {now.epoch}", PAXOS)

    def observe(self, seen: Observation) -> None:
        if type(seen) is not Turn:
            self._amnesia.observe(seen)
        elif seen.node not in self.states and isinstance(client_of(self.world, seen.node, self.service), RingClient):
            self._clients.turn(seen)
        else:
            ProtocolInvariants.observe(self, seen)

    def booted(self, name: str, state: State) -> None:
        before = self._known.get(name)
        self._known[name] = ServerSnapshot(state)
        life = self.world.node(name).disk.durable.cells.get((self.service, "life"))
        if before is not None and before.state is not state and progress.reuses_numbers(before.state, state, life):
            self.broken(name, "reuses request numbers from before its restart", "late answers")
        self._copies.booted(name, state)
        self._transfers.booted(name, state)
        self._epochs.booted(name)
        self._forgetting.booted(name)

    # ------------------------------------------------------------ the turns of servers

    def turn(self, turn: Turn, state: State) -> None:
        known = self._known[turn.node]
        sending = self._sending
        if state.ring is not known.ring:
            self._enters(turn, state, known)
        effect: Any
        for effect in turn.effects:
            kind = type(effect)
            if kind is Send:
                if type(effect.message) in sending:
                    sending[type(effect.message)](turn, state, effect.message)
            elif kind is Save:
                if type(effect.value) is Versions or type(effect.value) is Hint:
                    self._saves(turn, state, effect.cell, effect.value)
                else:
                    self._completes(turn, state, known)
                    self._saves_ranges(state, effect.value)
            elif kind is Erase and (held := self._copies.erases(turn, state, effect.cell)) is not None:
                self._forgetting.drops(state, effect.cell, effect.cell.removeprefix(KEY), held)
        if state.exchanges_done != known.exchanges:
            self._completes(turn, state, known)
        if type(turn.event) is TimerFired:
            self._after_timer(turn, state, known, turn.event.name)

    def _enters(self, turn: Turn, state: State, known: ServerSnapshot) -> None:
        before = known.ring
        known.ring = state.ring
        self._epochs.enters(turn, state, before)
        self._transfers.ring_changed(state)
        self._forgetting.ring_changed(turn.node)
        if wrong := coordination.wrong_owners(state):
            self.broken(turn.node, wrong, MOVES)

    def _completes(self, turn: Turn, state: State, known: ServerSnapshot) -> None:
        """A node writes the keys of an exchange first, and then what follows from its end."""
        if state.exchanges_done != known.exchanges:
            known.exchanges = state.exchanges_done
            self._transfers.is_done(turn, state, self._copies)

    def _saves(self, turn: Turn, state: State, cell: str, value: Versions | Hint) -> None:
        self._copies.saves(turn, state, cell, value)
        if type(value) is Versions and value.siblings and value.siblings[0].deleted:
            self._forgetting.saves(state, cell)

    def _saves_ranges(self, state: State, value: Record) -> None:
        if type(value) is MovingSaved:
            self._transfers.takes_over(state, value)
        elif type(value) is UnheardSaved:
            self._transfers.stops_waiting(state)

    def _fetched(self, turn: Turn, state: State, message: Fetched) -> None:
        operation = state.operations.get(message.operation)
        reads = self._known[turn.node].reads
        if operation is not None and not operation.answered:
            reads[message.operation] = operation
            if len(reads) > coordination.OPEN:
                del reads[next(iter(reads))]

    def _responds(self, turn: Turn, state: State, response: RingResponse) -> None:
        request = self._clients.requests.get((response.client_id, response.sequence))
        answer = getattr(turn.event, "message", None)
        if type(answer) is Stored or type(answer) is Fetched:
            read = self._known[turn.node].reads.pop(answer.operation, None)
            operation = state.operations.get(answer.operation, read)
            if operation is not None and (wrong := coordination.wrong_answer(state, operation, response)):
                self.broken(turn.node, wrong, "Dynamo 4.5, 4.9")
            elif read is not None:
                self._reads.returns(state, read, response.versions)
        elif type(request) is ChangeRequest and not self._amnesia.happened:
            self._epochs.answers(turn, state, request, response)

    def _after_timer(self, turn: Turn, state: State, known: ServerSnapshot, timer: str) -> None:
        if timer == "tombstones":
            self._forgetting.asks(turn, state)
        elif timer == "hints":
            self._epochs.leaves(turn, state)
        elif timer.startswith("probe-silent "):
            known.indirect = {*known.indirect, int(timer.partition(" ")[2])}.intersection(state.membership.probes)
        elif state.membership.round != known.probes:
            known.probes = state.membership.round
            if missing := progress.unprobed(state):
                self.broken(turn.node, f"leaves {missing} out of its round of probes", "SWIM 4.3")

    # ------------------------------------------------------------ between turns

    def look(self, world: World) -> None:
        """Check the transfers, and the timers of clients. The general invariant covers only those of servers."""
        if world.now < self._looked_at + LOOK:
            return
        self._looked_at = world.now
        for name, state in self.states.items():
            is_up = getattr(world.machine(name, self.service), "state", None) is state
            if is_up and (owner := progress.stuck_transfer(state)):
                self.broken(name, f"waits for a range from {owner}, but has no open request for it", "progress")
        for name, timer in self._clients.timers():
            if world.machine(name, self.service) is not None and world.timer(name, self.service, timer) is None:
                self.broken(name, f'needs its timer "{timer}", which is not running', "timers")
