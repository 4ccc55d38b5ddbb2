"""The checker of brokers: it checks replication and groups during a run, and the clients' history at the end.

It only reads the world, and it is not pickled with it.
"""

from __future__ import annotations

from collections.abc import Callable

from algorithms.broker.machine import BrokerMachine
from algorithms.broker.messages import FetchRequest, ProduceRequest
from algorithms.broker.settings import BrokerSettings
from algorithms.machine import Received
from nodes.observation import Observation, Turn
from nodes.world import World
from playground.checks import log_anomalies
from playground.checks.findings import Findings
from playground.checks.search import never
from playground.checks.verdict import CheckResult, with_guarantees
from playground.systems.broker.checks import groups, isr_joins, processing, record_names, replication, stalled_readers
from playground.systems.broker.checks.client_history import Collector
from playground.systems.broker.checks.final_read import LastReader, with_cleaned
from playground.systems.broker.checks.first_batches import CAUSE, WithFirstBatches
from playground.systems.broker.checks.groups import GroupRules
from playground.systems.broker.checks.isr_joins import Joiners
from playground.systems.broker.checks.real_consumers import RealConsumers
from playground.systems.broker.checks.replication import Replication
from playground.systems.broker.checks.stalled_readers import Readers
from playground.systems.broker.checks.written import WrittenValues
from playground.systems.broker.lookup import hanging

HANGING = "hanging-transaction"
NAMES = (
    *log_anomalies.NAMES, *groups.NAMES, *replication.NAMES, *isr_joins.NAMES, *stalled_readers.NAMES, HANGING,
    processing.PROCESSED_ONCE,
)  # fmt: skip
"""The checks, in the order in which a report lists them."""
LOOK = 100_000
"""The minimum virtual time between two comparisons of logs and groups (us)."""
GUARANTEES = {
    **log_anomalies.GUARANTEES,
    **groups.GUARANTEES,
    **replication.GUARANTEES,
    **isr_joins.GUARANTEES,
    **stalled_readers.GUARANTEES,
    processing.PROCESSED_ONCE: processing.GUARANTEE,
    HANGING: "every open transaction has a coordinator that will end it",
}


class BrokerChecker:
    """All checks of one broker service; `world.add_observer(checker.observe)`."""

    names = NAMES

    def __init__(self, world: World, service: str, settings: BrokerSettings, clients: tuple[str, ...]) -> None:
        self._service = service
        self._settings = settings
        self._clients = clients
        self._nodes = world.nodes
        self.findings = Findings(world)
        self.collector = Collector(world, service, clients)
        self.replication = Replication(world, service, self.findings)
        self.groups = GroupRules(world, service, clients, self.replication, self.findings)
        self.joiners = Joiners(world, service, self.findings)
        self.real = RealConsumers(service, clients)
        self.readers = Readers(world, service, self.findings, self.real)
        self._written = WrittenValues()
        self._looked_at = -LOOK

    def observe(self, observation: Observation) -> None:
        if type(observation) is not Turn:
            self.replication.observe(observation)
            self.groups.observe(observation)
            self.collector.observe(observation)
        elif observation.node in self._clients:
            self.groups.observe(observation)
            self.collector.observe(observation)
            self.real.observe(observation)
        elif observation.service == self._service:
            message = observation.event.message if type(observation.event) is Received else None
            if type(message) is FetchRequest:
                self.joiners.observe(observation)
            elif type(message) is ProduceRequest:
                self._written.produced(observation, message)
            machine = self._nodes[observation.node].machines.get(self._service)
            if isinstance(machine, BrokerMachine):
                self.replication.turn(observation, machine.state)
                self.groups.broker_turn(observation, machine.state)

    def look(self, world: World) -> None:
        """Compare logs and groups, at most every `LOOK`."""
        if world.now >= self._looked_at + LOOK:
            self._looked_at = world.now
            self.replication.look()
            self.groups.look()
            self.joiners.look()
            self.readers.look()

    def results(self, world: World, expired: Callable[[], bool] = never) -> tuple[CheckResult, ...]:
        self._looked_at = -LOOK
        self.look(world)
        reader = LastReader(world, self._service, self._clients, self.collector, self.replication)
        history = reader.with_uncommitted(self.collector.history)
        logs = reader.logs(history)
        known = reader.known(self.real.reached, self._written.never)
        found = record_names.find(with_cleaned(history, logs, known), logs, known, self.collector.retried)
        self._add_skipped(world, found)
        processed = self.collector.processing.result(logs, known, self._settings, self.replication.why_lost)
        size = f"; {len(history):,} sends and polls"
        of_history = [found.result(name, GUARANTEES[name]) for name in log_anomalies.NAMES]
        of_history[0] = found.result(NAMES[0], GUARANTEES[NAMES[0]] + size)
        of_brokers = (self.findings.result(name, GUARANTEES[name]) for name in NAMES[len(of_history) : -2])
        return with_guarantees((*of_history, *of_brokers, self._hanging(world, reader), processed), GUARANTEES)

    def _add_skipped(self, world: World, found: Findings) -> None:
        for client in self._clients:
            gateway = world.machine(client, self._service)
            if isinstance(gateway, WithFirstBatches):
                for batch in gateway.first_batches:
                    found.add(log_anomalies.LOST_WRITE, str(batch), (client,), CAUSE, batch.at)

    def _hanging(self, world: World, reader: LastReader) -> CheckResult:
        found = Findings(world)
        for transaction in hanging(world, self._service):
            cause = "no coordinator knows this producer"
            if transaction.transactional_id:
                name = transaction.transactional_id
                cause = f"its coordinator has {name} in state {transaction.state}, without this partition"
            sentence = f"{transaction}; consumers of committed records are stuck there"
            found.add(HANGING, sentence, (transaction.leader,), cause, excuse=reader.excuse_for_hanging(transaction))
        return found.result(HANGING, GUARANTEES[HANGING])
