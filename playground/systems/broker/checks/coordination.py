"""Joins the invariants of coordinators and of clients to those of replication, as one check."""

from __future__ import annotations

from algorithms.broker.messages import Request, Response
from algorithms.broker.records import RecordBatch
from algorithms.broker.state import State
from algorithms.machine import Append, Received, Send, TimerFired
from nodes.observation import Observation, Turn
from nodes.world import World
from playground.systems.broker import overview
from playground.systems.broker.checks import group_invariants, transaction_invariants
from playground.systems.broker.checks.client_invariants import ClientInvariants
from playground.systems.broker.checks.group_invariants import GroupInvariants
from playground.systems.broker.checks.invariants import BrokerInvariants
from playground.systems.broker.checks.transaction_invariants import TransactionInvariants

LOOK = 200_000
"""The minimum virtual time between two inspections of all coordinators and clients (us)."""
REMEMBERED = 1_000
"""How many requests are remembered. The answer to an older one is not checked."""
ANSWERS = frozenset((*group_invariants.ANSWERS, *transaction_invariants.ANSWERS))


class ServiceInvariants(BrokerInvariants):
    """All invariants of one broker service."""

    def __init__(self, world: World, service: str) -> None:
        super().__init__(world, service)
        self._groups = GroupInvariants(world, service, self.broken)
        self._transactions = TransactionInvariants(world, service, self.broken)
        self._of_clients = ClientInvariants(world, service, self.broken)
        self._on_receiving = self._transactions.receiving
        self._on_sending = self._transactions.sending
        self._on_answering = self._groups.answering | self._transactions.answering
        self._requests: dict[tuple[str, str, str, int], object] = {}
        """By broker, sender, client id and correlation id. None stands for two different requests with the same ids."""
        self._inspected_at = 0

    def observe(self, seen: Observation) -> None:
        super().observe(seen)
        if type(seen) is Turn:
            if (state := self.states.get(seen.node)) is not None:
                self._coordinates(seen, state)
            else:
                self._of_clients.turn(seen)

    def look(self, world: World) -> None:
        super().look(world)
        if world.now >= self._inspected_at + LOOK:
            self._inspected_at = world.now
            for state in overview.brokers(world, self.service).values():
                self._groups.look(state)
                self._transactions.look(state)
            self._of_clients.look()

    def _coordinates(self, turn: Turn, state: State) -> None:
        event = turn.event
        if type(event) is Received:
            kind = type(event.message)
            if kind in self._on_answering:
                self._remember(turn.node, event)
            if kind in self._on_receiving:
                self._on_receiving[kind](turn, state, event.message)
        elif type(event) is TimerFired and event.name.endswith(" check"):
            (self._groups if event.name == "group check" else self._transactions).checked(state)
        for effect in turn.effects:
            if type(effect) is Send:
                if type(effect.message) in ANSWERS:
                    self._answers(turn, state, effect)
                elif type(effect.message) in self._on_sending:
                    self._on_sending[type(effect.message)](turn, state, effect.message)
            elif type(effect) is Append and effect.journal.startswith("log __"):
                self._appends(turn, state, effect)

    def _remember(self, broker: str, event: Received) -> None:
        request = event.message
        assert isinstance(request, Request), f"{request} is no request."
        key = broker, event.source, request.client_id, request.correlation_id
        if self._requests.setdefault(key, request) != request:
            self._requests[key] = None
        if len(self._requests) > REMEMBERED:
            del self._requests[next(iter(self._requests))]

    def _answers(self, turn: Turn, state: State, send: Send) -> None:
        response = send.message
        assert isinstance(response, Response), f"{response} is no response."
        request = self._requests.get((turn.node, send.target, response.client_id, response.correlation_id))
        if request is not None and (untrue := self._on_answering[type(request)](turn, state, request, response)):
            self.broken(turn.node, f"tells {send.target} {untrue}", "acknowledgements")

    def _appends(self, turn: Turn, state: State, append: Append) -> None:
        """Only a coordinator's own new batches count. A compaction writes old ones again."""
        if type(turn.event) is TimerFired and turn.event.name == "retention":
            return
        for partition in (*state.groups.coordinated, *state.transactions.coordinated):
            replica = state.leading(partition)
            if replica is None or replica.log.journal != append.journal or len(append.records) != 1:
                continue
            batch = append.records[0]
            if isinstance(batch, RecordBatch) and batch.partition_leader_epoch == replica.leader_epoch:
                part = self._groups if partition in state.groups.coordinated else self._transactions
                part.appends(turn, state, replica, batch)
