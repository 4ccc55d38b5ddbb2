"""A small cluster of brokers with all checks and without random faults, for commands and fault sequences."""

from __future__ import annotations

from collections.abc import Callable

from algorithms.broker.client_settings import BrokerClientSettings
from algorithms.broker.settings import BrokerSettings
from algorithms.broker.topics import TopicPartition
from algorithms.units import MS
from nodes.observation import Watch
from playground.checks.search import never
from playground.cluster.session import Session
from playground.model.spec import ClientSpec, ServiceSpec, Spec
from playground.nemesis.drawing import as_stated
from playground.nemesis.picker import Picker
from playground.nemesis.profiles import Chaos
from playground.systems.broker.checks import BrokerChecker
from playground.systems.broker.checks.invariants import BrokerInvariants
from playground.systems.broker.faults.sequences import FaultSequence
from playground.systems.broker.lookup import record_of

CLIENTS = ("c1", "c2", "c3", "c4")
TRANSACTOR = ClientSpec("c4", BrokerClientSettings(transactional_id="app", isolation_level="read_committed"))
USUAL = BrokerSettings(flush_messages=1, log_retention_check_interval=200 * MS)


class CheckedBrokers:
    """The topic `orders` has two partitions on all three brokers, which n1 and n2 lead."""

    def __init__(self, settings: BrokerSettings = USUAL, seed: int = 1) -> None:
        service = ServiceSpec("broker", "broker", settings, BrokerClientSettings(), (TRANSACTOR,))
        self.session = Session(Spec(nodes=("n1", "n2", "n3"), clients=CLIENTS, services=(service,)), seed)
        self.world, self._seed = self.session.world, seed
        self._checkers = BrokerChecker(self.world, "broker", settings, CLIENTS), BrokerInvariants(self.world, "broker")
        for each in self._checkers:
            self.world.add_observer(Watch(each.observe, "broker"))
        self.do(900, "topic create orders --partitions 2 --replicas 3 --min-isr 2", 100)

    def do(self, *steps: str | int) -> None:
        """Carry out commands, and wait for each number of milliseconds."""
        for step in steps:
            if isinstance(step, str):
                self.session.do(step)
                continue
            for part in (*[100] * (step // 100), step % 100):
                self.session.run_until(self.world.now + part * MS)
                for each in self._checkers:
                    each.look(self.world)

    def sequence(self, write: Callable[[FaultSequence], None]) -> None:
        """Carry out a fault sequence on `orders/0`, and let the cluster recover."""
        draws = Picker(Chaos(), as_stated(Chaos()), self._seed, self.session.spec, ())
        record = record_of(self.world, "broker", TopicPartition("orders", 0))
        assert record is not None
        sequence = FaultSequence(self.session, "broker", draws, record, CLIENTS[:3])
        write(sequence)
        for action in sequence.actions:
            self.do(action.delay // MS)
            self.session.do(action.command)
        self.do(1_500)

    def failed(self) -> dict[str, str]:
        """The failed checks, each with what it has found."""
        results = (result for each in self._checkers for result in each.results(self.world, never))
        return {each.name: str(each) for each in results if each.verdict == "fail"}
