"""Combines all correctness checks of a broker service (modelled on Kafka) into one checker.

During a run, `BrokerChecker.observe` passes each observation to the checks that need it, and `look` periodically
compares the replicas' logs and the consumer groups. At the end, `results` compares the clients' history of sends and
polls with the leaders' logs, and returns one verdict per check.

A *turn* is one machine's handling of one event. A *finding* is one violation of a check, and its *excuse* is a fault
outside the system's guarantees, such as a power loss, that explains it. A *real* client is an external Kafka client,
whose traffic a *gateway* node relays. The checker only reads the world (the simulator), and is not pickled with it.
"""

from collections.abc import Callable

from algorithms.broker.machine import BrokerMachine
from algorithms.broker.messages import FetchRequest, ProduceRequest
from algorithms.broker.settings import BrokerSettings
from algorithms.machine import Received
from nodes.observation import Observation, Turn
from nodes.world import World
from playground.checks import CheckResult, Findings, log_anomalies, never, with_guarantees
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
from playground.systems.broker.lookup import hanging_transactions

HANGING = "hanging-transaction"
SKIPPED_RECORD = "skipped-record"
"""It is not in `NAMES`, because Kafka does not guarantee it. The module `skipped_records` gives its verdict."""
_CONTINUOUS_CHECKS = (*groups.NAMES, *replication.NAMES, *isr_joins.NAMES, *stalled_readers.NAMES)
"""The checks that record their findings during the run, and not at its end."""
NAMES = (*log_anomalies.NAMES, *_CONTINUOUS_CHECKS, HANGING, processing.PROCESSED_ONCE)
"""The checks, in the order in which a report lists them."""
COMPARISON_INTERVAL = 100_000
"""The minimum virtual time between two comparisons of logs and groups (us)."""
_NEVER_COMPARED = -COMPARISON_INTERVAL
"""A time of the last comparison that makes the next one due at any virtual time."""
GUARANTEES = {
    **log_anomalies.GUARANTEES,
    **groups.GUARANTEES,
    **replication.GUARANTEES,
    **isr_joins.GUARANTEES,
    **stalled_readers.GUARANTEES,
    processing.PROCESSED_ONCE: processing.GUARANTEE,
    HANGING: "every open transaction has a coordinator that will end it",
    SKIPPED_RECORD: "no consumer group skipped an acknowledged record, unless it chose its offset",
}
"""The property that each check verifies, by the check's name."""


class BrokerChecker:
    """All checks of one broker service.

    Attach it with `world.add_observer(checker.observe)` before the clients start, because its history has only the
    requests that it has observed. Then call `look` periodically, and `results` whenever verdicts are needed.
    """

    names = NAMES

    def __init__(self, world: World, service: str, settings: BrokerSettings, clients: tuple[str, ...]) -> None:
        self._service = service
        self._settings = settings
        self._clients = clients
        self._nodes = world.nodes
        self.findings = Findings(world)
        """The violations that the continuous checks below have found so far."""
        self.collector = Collector(world, service, clients)
        """Records the clients' history of sends and polls."""
        self.replication = Replication(world, service, self.findings)
        """Checks epochs, high watermarks and the agreement of replicas, and records elections and power losses."""
        self.groups = GroupRules(world, service, clients, self.replication, self.findings)
        """Checks the ownership of partitions, committed offsets, and reads above the high watermark."""
        self.joiners = Joiners(world, service, self.findings)
        """Checks that only followers that have caught up join the in-sync replicas."""
        self.real = RealConsumers(service, clients)
        """Infers the positions of real consumers from their fetches."""
        self.readers = Readers(world, service, self.findings, self.real)
        """Checks that consumers make progress."""
        self._written = WrittenValues()
        """Records which produced values a broker has appended."""
        self._last_compared_at = _NEVER_COMPARED

    def observe(self, observation: Observation) -> None:
        """Pass an observation to the checks that need it: a node event, a client's turn or a broker's turn."""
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
                # Replication goes first: it records the elections with which `groups` explains a lower offset.
                self.replication.turn(observation, machine.state)
                self.groups.broker_turn(observation, machine.state)

    def look(self, world: World) -> None:
        """Run the periodic checks and record their findings, at most once per `COMPARISON_INTERVAL`."""
        if world.now >= self._last_compared_at + COMPARISON_INTERVAL:
            self._last_compared_at = world.now
            self.replication.look()
            self.groups.look()
            self.joiners.look()
            self.readers.look()

    def results(self, world: World, expired: Callable[[], bool] = never) -> tuple[CheckResult, ...]:
        """Run the periodic checks once more, and return each check's verdict so far, in the order of `NAMES`.

        `expired` is the deadline in the interface of all checkers. No check here uses it.
        """
        self._last_compared_at = _NEVER_COMPARED
        self.look(world)

        # Compare what the clients sent and polled with what the leaders' logs hold.
        reader = LastReader(world, self._service, self._clients, self.collector, self.replication)
        # A record above the high watermark is neither lost nor readable yet, so its outcome counts as unknown.
        history = reader.with_uncommitted(self.collector.history)
        logs = reader.logs(history)
        # Retention, compaction and topic deletion remove records on purpose, which must not count as losses.
        known_gaps = reader.known(reached=self.real.reached, never_written=self._written.never)
        full_history = with_cleaned(history, logs, known_gaps)
        anomalies = record_names.find(full_history, logs, known_gaps, retried=self.collector.retried)
        self._add_skipped_batches(world, anomalies)
        processed_once = self.collector.processing.result(logs, known_gaps, self._settings, self.replication.why_lost)

        results = []
        for name in log_anomalies.NAMES:
            summary = GUARANTEES[name]
            if name == NAMES[0]:  # The size of the history is reported once, with the first check.
                summary += f"; {len(history):,} sends and polls"
            results.append(anomalies.result(name, summary))
        results += [self.findings.result(name, GUARANTEES[name]) for name in _CONTINUOUS_CHECKS]
        results.append(self._check_hanging_transactions(world, reader))
        results.append(processed_once)
        return with_guarantees(results, GUARANTEES)

    def _add_skipped_batches(self, world: World, findings: Findings) -> None:
        """Add a lost write for each real producer whose first batch in a log was not the first that it sent.

        A leader accepts any sequence number from an unknown producer, so a second batch can overtake the first
        (KAFKA-14359).
        """
        for client in self._clients:
            gateway = world.machine(client, self._service)
            if isinstance(gateway, WithFirstBatches):
                for batch in gateway.first_batches:
                    findings.add(log_anomalies.LOST_WRITE, str(batch), nodes=(client,), cause=CAUSE, at=batch.at)

    def _check_hanging_transactions(self, world: World, reader: LastReader) -> CheckResult:
        """Return a verdict with one finding for each open transaction that no coordinator will end."""
        findings = Findings(world)
        for transaction in hanging_transactions(world, self._service):
            cause = "no coordinator knows this producer"
            if transaction.transactional_id:
                name = transaction.transactional_id
                cause = f"its coordinator has {name} in state {transaction.state}, without this partition"
            sentence = f"{transaction}; consumers of committed records are stuck there"
            excuse = reader.excuse_for_hanging(transaction)
            findings.add(HANGING, sentence, nodes=(transaction.leader,), cause=cause, excuse=excuse)
        return findings.result(HANGING, GUARANTEES[HANGING])
