"""Joins the invariants of coordinators and of clients to those of replication, as one check."""

from collections.abc import Callable

from algorithms.broker.machine import receive
from algorithms.broker.messages import HeartbeatRequest, ProduceRequest, Request, Response, WriteTxnMarkersRequest
from algorithms.broker.records import RecordBatch
from algorithms.broker.state import State
from algorithms.broker.topics import TopicPartition
from algorithms.broker.without_tcp import StateWithoutTcp
from algorithms.machine import Append, Received, Send, TimerFired
from nodes.observation import Observation, Turn
from nodes.world import World
from playground.checks import CheckResult
from playground.systems.broker import lookup
from playground.systems.broker.checks import group_invariants, transaction_invariants
from playground.systems.broker.checks.client_invariants import ClientInvariants
from playground.systems.broker.checks.coordinator_logs import Broken, received
from playground.systems.broker.checks.group_invariants import GroupInvariants
from playground.systems.broker.checks.invariants import BrokerInvariants, must_write_new_markers
from playground.systems.broker.checks.late_copies import LateCopies
from playground.systems.broker.checks.transaction_invariants import TransactionInvariants

LOOK = 200_000
"""The minimum virtual time between two inspections of all coordinators and clients (us)."""
REMEMBERED = 1_000
"""How many requests are remembered. The answer to an older one is not checked."""
ANSWERS = frozenset((*group_invariants.ANSWERS, *transaction_invariants.ANSWERS))


class ServiceInvariants:
    """All invariants of one broker service. Those of the brokers collect the findings."""

    names = BrokerInvariants.names

    def __init__(self, world: World, service: str) -> None:
        self._world = world
        self._service = service
        self._of_brokers = BrokerInvariants(world, service)
        self._coordinators = _Coordinators(world, service, self._of_brokers.broken)
        self._of_clients = ClientInvariants(world, service, self._of_brokers.broken)
        self._inspected_at = 0
        self._loading: dict[TopicPartition, int] = {}
        """The last leader epoch of each log in which a request was tried before the coordinator had loaded it."""

    def observe(self, seen: Observation) -> None:
        self._of_brokers.observe(seen)
        if type(seen) is Turn:
            if (state := self._of_brokers.states.get(seen.node)) is not None:
                if type(state) is StateWithoutTcp and state.repeated is not None and state.repeated is received(seen):
                    return
                self._coordinators.turn(seen, state)
                is_in_transaction = type(request := received(seen)) is ProduceRequest and request.transactional_id
                if is_in_transaction and (chosen := self._coordinators.late_copies.marker(state)):
                    self._try(*chosen)
                if state.groups.read_up_to:
                    self._try_while_loading(state)
            else:
                self._of_clients.turn(seen)

    def look(self, world: World) -> None:
        self._of_brokers.look(world)
        if world.now >= self._inspected_at + LOOK:
            self._inspected_at = world.now
            brokers = [*lookup.brokers(world, self._service).values()]
            for state in brokers:
                self._coordinators.groups.look(state)
                self._coordinators.transactions.look(state)
            self._of_clients.look()
            if chosen := self._coordinators.late_copies.choose(brokers):
                self._try(*chosen)

    def results(self, world: World, expired: Callable[[], bool]) -> tuple[CheckResult, ...]:
        return self._of_brokers.results(world, expired)

    def _try_while_loading(self, state: State) -> None:
        """A member seldom asks a new coordinator before the followers have fetched from it."""
        for partition in state.groups.read_up_to:
            replica = state.leading(partition)
            if replica is not None and replica.leader_epoch > self._loading.get(partition, -1):
                self._loading[partition] = replica.leader_epoch
                if chosen := self._coordinators.late_copies.latest(state, HeartbeatRequest):
                    self._try(*chosen)

    def _try(self, spare: State, event: Received) -> None:
        request = event.message

        def broken(node: str, what: str, source: str) -> None:
            condition = f"if a late copy of an earlier {type(request).__name__} arrives"
            self._of_brokers.broken(node, f"{what}, {condition}", source)

        try:
            receive(spare, event.source, request)
        except Exception as error:
            broken(spare.name, f"crashes with {error!r}", "late copies")
        else:
            turn = Turn(self._world.now, spare.name, self._service, event, tuple(spare.effects))
            _Coordinators(self._world, self._service, broken).turn(turn, spare)
            if isinstance(request, WriteTxnMarkersRequest):
                must_write_new_markers(turn, spare, request, broken)


class _Coordinators:
    """Passes what brokers receive, write and answer to the invariants of the two kinds of coordinators."""

    def __init__(self, world: World, service: str, broken: Broken) -> None:
        self.broken = broken
        self.groups = GroupInvariants(world, service, broken)
        self.transactions = TransactionInvariants(world, service, broken)
        self.late_copies = LateCopies()
        self._on_receiving = self.transactions.receiving
        self._on_sending = self.transactions.sending
        self._on_answering = self.groups.answering | self.transactions.answering
        self._requests: dict[tuple[str, str, str, int], object] = {}
        """By broker, sender, client id and correlation id. None stands for two different requests with the same ids."""

    def turn(self, turn: Turn, state: State) -> None:
        """Check a turn of a broker."""
        event = turn.event
        if type(event) is Received:
            kind = type(event.message)
            if kind in self._on_answering:
                self._remember(turn.node, event)
                self.late_copies.keep(event)
            if kind in self._on_receiving:
                self._on_receiving[kind](turn, state, event.message)
        elif type(event) is TimerFired and event.name.endswith(" check"):
            (self.groups if event.name == "group check" else self.transactions).checked(state)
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
                part = self.groups if partition in state.groups.coordinated else self.transactions
                part.appends(turn, state, replica, batch)
