"""Registers the broker service (modelled on Kafka) with the playground, as the plug-in `SYSTEM`.

The algorithm is in `algorithms.broker`. This module connects it to the simulator with one class for each part of the
plug-in interface. Their base classes in `playground.system_api` document the attributes.

- `BrokerMachines` creates the brokers and clients.
- `BrokerRequests` turns the user's commands into client requests.
- `BrokerMessaging` describes the messages for the event log.
- `BrokerInspection` reads the state for the dashboard, reports and scripts.
- `BrokerChecking` creates the correctness checks.
- `BrokerFaultModel` defines the faults and the *variations* of settings that random testing draws from.

The parts are stateless, because a cluster may run several broker services. `name = staticmethod(function)` implements
a part's method with a function or a class from a sibling module. Attributes that hold a dotted path name a module that
is imported only when it is needed. A *factory* creates a node's state machine at each boot.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Sequence
from functools import partial
from typing import TYPE_CHECKING, Any, get_args

from msgspec.structs import replace

from algorithms.broker.client.machine import BrokerClient
from algorithms.broker.client_settings import BrokerClientSettings
from algorithms.broker.machine import BrokerMachine
from algorithms.broker.messages import (
    EndTxnRequest,
    MetadataQuorum,
    OffsetCommitRequest,
    Request,
    Response,
    TransferDone,
)
from algorithms.broker.settings import BrokerSettings
from algorithms.broker.topics import INTERNAL, write_partition
from algorithms.connections import Disconnected
from algorithms.machine import Record
from algorithms.raft.messages import AppendEntries, Message
from algorithms.zoning import Zoning
from nodes.node import Factory
from nodes.world import World
from playground.checks import INVARIANTS, CheckResult, HistoryRecorder
from playground.health import Deliveries, GroupHistory, Work
from playground.system_api import (
    Checker,
    Checking,
    Cure,
    Demo,
    Exposure,
    FaultModel,
    Inspection,
    Machines,
    Messaging,
    Requests,
    System,
    Weakness,
    write_list,
)
from playground.systems.broker import checks, topic_keys
from playground.systems.broker.checks.checker import SKIPPED_RECORD, BrokerChecker
from playground.systems.broker.checks.translator import BrokerTranslator, answer
from playground.systems.broker.checks.watcher import BrokerWatcher
from playground.systems.broker.checks.weaknesses import as_shown, weaknesses
from playground.systems.broker.dashboard_defaults import SHOWING
from playground.systems.broker.faults import variations as group_variations
from playground.systems.broker.faults.kinds import faults_for
from playground.systems.broker.faults.live import LiveBrokerFaults, operator_of
from playground.systems.broker.faults.sequences import SEQUENCE_KINDS, FaultsWithSequences
from playground.systems.broker.language.consumers import USUAL_GROUP, client_settings, consumers
from playground.systems.broker.language.welcome import farewell, welcome
from playground.systems.broker.lookup import (
    brokers,
    controllers,
    groups,
    has_diverging_follower,
    newest_image,
    payload_of,
)
from playground.systems.broker.narration.event_log import BrokerLog
from playground.systems.broker.narration.ledger import BrokerLedger
from playground.systems.broker.narration.report import recovery_in, section_of
from playground.systems.broker.narration.topic_setup import describe_topics
from playground.systems.broker.narration.what_happened.narrator import BrokerNarrator
from playground.systems.broker.production import PRODUCTION
from playground.systems.broker.rebalance_protocol import refuse_contradiction
from playground.systems.broker.safer_settings import caveats, cure
from playground.systems.broker.settings import CLIENT_RANGES, RANGES, REAL_TIMINGS, VARIABLES, check, implied
from playground.systems.broker.shorthands import SHORTHANDS, spelt_out
from playground.systems.broker.skipped_records import SkippedRecords, skipping_weaknesses
from playground.systems.broker.state.backlog import GroupBacklog
from playground.systems.broker.state.deliveries import GroupDeliveries
from playground.systems.broker.state.holders import BrokerHolders
from playground.systems.broker.state.service import BrokerState
from playground.systems.broker.state.settling import BrokerSettling, repair_time, replica_lags
from playground.systems.broker.validation import PLACES, VERBS, place, refusal, request, resolve
from playground.systems.broker.workload import BrokerWorkload, BrokerWorkloads

if TYPE_CHECKING:
    from playground.model import Ask, Command, ServiceSpec, Spec


MESSAGES: tuple[type[Record], ...] = (
    *Request.__subclasses__(),
    *Response.__subclasses__(),
    MetadataQuorum,
    TransferDone,
    Disconnected,
    *get_args(Message),
)
"""Every message type of the service, including those of the controllers' Raft group."""

GLOSSARY = {
    "record": "What a producer writes to a partition.",
    "offset": "The number of a record in its partition.",
    "high watermark": "The offset up to which records are committed.",
    "in-sync replicas": "The replicas that must have a record before it is committed.",
    "ISR": "The in-sync replicas: a partition's leader, and the followers that keep up with it.",
    "leader epoch": "A number that grows with each new leader of a partition, and is stored with its records.",
    "controller": "The node that decides who leads each partition.",
    "metadata log": "The log of the controller's decisions, which every broker reads.",
    "fenced": "Shut out. Of a broker: the controller considers it failed. Of a producer: a successor has its id.",
    "coordinator": "The broker that manages a group, or a transactional id.",
    "rebalance": "Dividing the partitions among the members of a group anew.",
    "generation": "A set of members of a group with one assignment.",
    "target assignment": "The partitions that the coordinator wants each member of a group to have.",
    "member epoch": "The number of the last target assignment for which a member has given up what it had to.",
}


class BrokerMachines(Machines):
    """Creates the state machines of brokers and clients, and declares their settings."""

    settings = BrokerSettings
    ranges = RANGES
    client_settings = BrokerClientSettings
    client_ranges = CLIENT_RANGES
    variables = VARIABLES  # The settings that the dashboard's "what if" form offers.
    shorthands = SHORTHANDS  # Names that stand for several settings.
    shorthand_prefixes = (topic_keys.PREFIX,)
    spelt_out = staticmethod(spelt_out)  # Expands the shorthands.
    check_shorthands = staticmethod(refuse_contradiction)
    validate = staticmethod(check)
    implied = staticmethod(implied)  # Derives the settings that must change along with others.

    def server(self, name: str, nodes: tuple[str, ...], settings: BrokerSettings) -> Factory:
        """Return a factory for a broker. A node that is not in `nodes` registers as a broker when it boots."""
        return partial(BrokerMachine, name, nodes, settings)

    def client(self, name: str, nodes: tuple[str, ...], settings: BrokerClientSettings) -> Factory:
        """Return a factory for a client, which can both produce and consume."""
        return partial(BrokerClient, name, nodes, settings)

    def contacts(self, nodes: tuple[str, ...], settings: BrokerSettings) -> tuple[str, ...]:
        """Return the clients' bootstrap servers if some nodes are only controllers. Empty means all nodes."""
        return settings.brokers(nodes) if settings.separate_controllers else ()

    def in_cluster(self, factory: Factory, service: ServiceSpec, spec: Spec, seed: str) -> Factory:
        """Return a factory for machines that model connections if the cluster uses them, and otherwise `factory`."""
        uses_connections = spec.production or any(settings.keep_connections for settings in client_settings(service))
        if not uses_connections:
            return factory

        # Imported here so that the dashboard's first screen does not have to load it.
        from playground.systems.broker.connected import with_connections

        return with_connections(factory, spec, seed)

    def own_zones(self, settings: BrokerSettings, nodes: tuple[str, ...]) -> tuple[str, ...]:
        """Return the zone of each node according to the `racks` setting."""
        return settings.racks

    def in_zones(self, settings: BrokerSettings, zoning: Zoning) -> BrokerSettings:
        """Return the settings with the cluster's zones as the brokers' racks."""
        return replace(settings, racks=zoning)


class BrokerRequests(Requests):
    """Validates the user's commands, and turns them into requests to a broker client."""

    verbs = VERBS
    tolerates_resizing = True  # Nodes can be added and removed; see `welcome` and `farewell` in `BrokerInspection`.
    reading = BrokerTranslator()  # Translates requests into the operations of a history.
    refusal = staticmethod(refusal)  # Explains why a command can never work on a broker.
    resolve = staticmethod(resolve)  # Fills in omitted arguments.
    request = staticmethod(request)  # Builds the command for the client's state machine.
    answer = staticmethod(answer)  # Extracts the value of `answer()` in scripts from a result.


class BrokerMessaging(Messaging):
    """Describes the brokers' messages for the event log, statistics and message faults."""

    sayings = "playground.systems.broker.narration.messages"
    types = MESSAGES
    log = BrokerLog
    payload = staticmethod(payload_of)  # Unwraps the controllers' Raft messages.

    def term_of(self, message: Record) -> int | None:
        """Return the term of a controller's `AppendEntries`; None for other messages."""
        if isinstance(message, MetadataQuorum) and isinstance(message.message, AppendEntries):
            return message.message.term
        return None


class BrokerInspection(Inspection):
    """Reads the state of a broker service. The selector `leader` means the active controller."""

    stand_ins = {"leader": controllers}
    selectors = PLACES  # The functions with which scripts name a node. `select` resolves them.
    recovery = ("rebalances", "reassignments")
    recovery_in = staticmethod(recovery_in)
    state = BrokerState
    narrator = BrokerNarrator
    holders = staticmethod(BrokerHolders)  # Reads which node stores what.
    select = staticmethod(place)
    welcome = staticmethod(welcome)  # Describes how the service takes in a new node.
    farewell = staticmethod(farewell)  # Describes how the service handles a removed node.
    consumers = staticmethod(consumers)
    ledger = staticmethod(BrokerLedger)  # Records the history that reports need.
    backlog = staticmethod(GroupBacklog)  # Tracks the records that wait for consumers.
    deliveries = staticmethod(GroupDeliveries)  # Finds the records that a group misses or gets twice.
    declared_topics = staticmethod(describe_topics)
    section = staticmethod(section_of)  # Builds the service's section of a report.

    def group_histories(self, ledger: BrokerLedger) -> Iterable[GroupHistory]:
        """Return the history of each consumer group."""
        return ledger.group_histories(write_partition)

    def recovery_recorded(self, ledger: BrokerLedger | None) -> dict[str, int]:
        """Count the rebalances. A slow consumer causes some without any command."""
        return {"rebalances": ledger.rebalance_count()} if ledger else {}

    def status(self, world: World, service: str) -> tuple[str, ...]:
        """Return one line for each broker and separate controller that is up."""
        lines = []
        for name, state in brokers(world, service).items():
            if state.is_broker:
                led = sum(replica.leading is not None for replica in state.replicas.values())
                fenced = ", fenced" if state.is_fenced else ""
                lines.append(f"{name}: leads {led} of {len(state.replicas)} partitions{fenced}")
            else:
                role = "active" if state.active.epoch else "standby"
                lines.append(f"{name}: {role} controller")
        return tuple(lines)

    def completions(self, world: World, service: str, what: str) -> Iterable[str]:
        """Return the existing names that the console offers for the placeholder `what`, such as `TOPIC`."""
        if what == "GROUP":
            return groups(world, service)
        image = newest_image(world, service)
        all_partitions = image.partitions if image is not None else ()
        partitions = [partition for partition in all_partitions if partition.topic not in INTERNAL]
        match what:
            case "TOPIC":
                return sorted({partition.topic for partition in partitions})
            case "TOPIC/N":
                return map(write_partition, partitions)
            case _:
                return ()

    def declared(self, service: ServiceSpec, workload: BrokerWorkload | None, what: str) -> Iterable[str] | None:
        """Return the groups or topics that can exist without a command creating them; None for other placeholders."""
        assert isinstance(service.settings, BrokerSettings), f"Brokers have BrokerSettings, not {service.settings}."
        clients = client_settings(service)
        if what == "GROUP":
            configured = [client.group_id for client in clients if client.group_id]
            return (*configured, USUAL_GROUP)
        if what == "TOPIC":
            topics = list(service.settings.initial_topics)
            for client in clients:
                topics += client.subscribe
            workload = workload or BrokerWorkload()
            return (*topics, workload.topic, *workload.further_topics, *INTERNAL)
        return None


class BrokerChecking(Checking):
    """Creates the checks of a broker service, and decides when it has recovered from faults."""

    names = (*checks.NAMES, INVARIANTS, SKIPPED_RECORD)
    planted_bugs = "playground.systems.broker.checks.planted_bugs"
    watcher = staticmethod(BrokerWatcher)  # Checks invariants live, for the dashboard.
    as_shown = staticmethod(as_shown)
    settling = staticmethod(BrokerSettling)  # Waits for recovery after the last fault.
    repair_time = staticmethod(repair_time)  # Extends that wait according to the damage.
    backlog = staticmethod(replica_lags)  # The wait also continues while these lags shrink.

    def checkers(
        self, world: World, service: ServiceSpec, clients: tuple[str, ...], history: HistoryRecorder
    ) -> tuple[Checker, ...]:
        """Create the checkers of one run, in the order of the report."""
        # Imported here because the dashboard needs only the watcher, and starts faster without this module.
        from playground.systems.broker.checks.coordination import ServiceInvariants

        assert isinstance(service.settings, BrokerSettings), f"Brokers have BrokerSettings, not {service.settings}."
        invariants = ServiceInvariants(world, service.name)
        return (*checks.checkers(world, service.name, service.settings, clients), invariants)

    def delivery_checkers(self, deliveries: Deliveries) -> tuple[Checker, ...]:
        """Create the checker of skipped records."""
        assert isinstance(deliveries, GroupDeliveries), f"Brokers have GroupDeliveries, not {deliveries}."
        return (SkippedRecords(deliveries),)

    def weaknesses(self, service: ServiceSpec, workload: Any, commands: Sequence[Command]) -> Iterator[Weakness]:
        """Yield what the configuration does not guarantee, and the ways in which any group can skip records."""
        yield from weaknesses(service, workload, commands)
        yield from skipping_weaknesses()

    def lost_writes(self, checkers: Sequence[Checker], results: Sequence[CheckResult]) -> int | None:
        """Count the acknowledged writes that were lost; None if that is unknown.

        No check detects the loss of a record sent with acks=0, although its producer reports success. After such a
        send, finding no losses does not prove that there were none.
        """
        if lost := super().lost_writes(checkers, results):
            return lost
        for checker in checkers:
            if isinstance(checker, BrokerChecker) and checker.collector.has_unconfirmed_sends:
                return None
        return 0


# Settings that make retention and compaction happen within a short run.
OFTEN_CLEANED = "log_retention_check_interval=200ms"
EAGER_CLEANING = f"segment_bytes=128 {OFTEN_CLEANED}"

_SINGLE_INTERNAL_PARTITIONS = "offsets_topic_num_partitions=1 transaction_topic_num_partitions=1"
"""Settings under which all groups share one coordinator, and all transactions share one."""


def _longest_failover(service: ServiceSpec) -> int:
    """Return the longest controller election timeout plus the broker session timeout (us)."""
    settings: Any = service.settings
    return int(settings.controller_election_timeout_longest + settings.broker_session_timeout)


class BrokerFaultModel(FaultModel):
    """The faults that brokers must survive, their recovery times, and the settings that random testing varies.

    Each row of a table of variations lists alternatives, of which a run draws at most one. An alternative has one or
    more `name=value` settings, with the prefix `client.` for those of clients. Repeating an alternative makes it more
    likely, and an empty string keeps the scenario's value.

    - `variations` and `rare_variations` are drawn only if the scenario sets nothing in the row. The default is always
      one more alternative, and a rare row keeps it in three of four runs.
    - `small_variations` override the scenario in runs with a light load, so that a few dozen requests reach states that
      otherwise need many.
    """

    variations = (
        ("replica_lag_time_max=700ms", "replica_lag_time_max=200ms replica_fetch_wait_max=150ms"),
        ("broker_session_timeout=450ms",),
        (_SINGLE_INTERNAL_PARTITIONS,) * 3,  # In three of four runs.
        ("replica_fetch_max_bytes=256",),
        ("segment_bytes=512",),
        ("eligible_leader_replicas_enable=true",),
        ("metadata_snapshot_after=20",),
        ("client.linger=20ms", "client.max_in_flight=1"),
        ("client.session_timeout=1s",),
        ("client.transaction_timeout=1s",),
    )
    rare_variations = (
        ("leader_imbalance_check_interval=1s",),
        ("replica_high_watermark_checkpoint_interval=5s",),
        ("segment_time=500ms",),
        ("client.static_membership=true",),
        # A consumer polls once in a turn. Without frequent turns, its first partition would starve the others.
        ("client.max_poll_records=1 client.heartbeat_interval=40ms", "client.fetch_max_bytes=128"),
        ("client.batch_size=64",),
        ("client.delivery_timeout=2s",),
        (OFTEN_CLEANED,),
        (
            f"cleanup_policy=compact {EAGER_CLEANING}",
            f"cleanup_policy=compact {EAGER_CLEANING}",
            f"retention_bytes=512 {EAGER_CLEANING}",
            f"cleanup_policy=compact,delete retention_time=2s {EAGER_CLEANING}",
        ),
        ("replica_fetch_timeout=600ms",),
        ("min_insync_replicas=2",),
        *group_variations.RARE,
    )
    small_variations = (
        (_SINGLE_INTERNAL_PARTITIONS,),
        ("replica_lag_time_max=700ms", "replica_lag_time_max=200ms replica_fetch_wait_max=150ms"),
        ("broker_session_timeout=450ms",),
        # Without these, two of five events are idle polls and heartbeats. Each applies in three of four runs.
        ("", *["controller_heartbeat_interval=90ms"] * 3),
        ("", *["client.fetch_max_wait=400ms"] * 3),
        *group_variations.SMALL,
    )
    waived_by_variations = (("retention_bytes", SKIPPED_RECORD), ("retention_time", SKIPPED_RECORD))
    survives_full_power_loss = False  # Like Kafka, it relies on replication and not on syncs.
    # The workload's `drills` inject faults of their own, so they are drawn only if the scenario permits these kinds.
    workload_faults = (("drills", SEQUENCE_KINDS),)
    races = "playground.systems.broker.faults.races"
    commit_requests = (OffsetCommitRequest, EndTxnRequest)  # Random testing can kill a consumer at these messages.

    def faults(self, service: ServiceSpec, asked: Sequence[Ask], clients: tuple[str, ...]) -> FaultsWithSequences:
        """Return the broker-specific faults for a scenario whose steps make the requests `asked`."""
        return FaultsWithSequences(faults_for(service, asked, clients))

    def live_faults(self, service: ServiceSpec, spec: Spec) -> LiveBrokerFaults | None:
        """Return the faults for a cluster that real clients use; None if no node can act as the operator."""
        operator = operator_of(spec)
        return LiveBrokerFaults(service.name, operator) if operator else None

    def reaction_time(self, service: ServiceSpec) -> int:
        """Return the time by which every timeout started by one fault has expired (us).

        A new controller restarts every broker's session, and a client may then still wait for an unresponsive broker.
        """
        # `service.client` has the default client settings, and `service.special` the clients that override them.
        clients: list[Any] = [service.client, *(client.settings for client in service.special)]
        request_timeout: int = max(client.request_timeout for client in clients)
        return 2 * _longest_failover(service) + request_timeout

    def adjustment_time(self, service: ServiceSpec, is_announced: bool) -> int:
        """Return how long the service may need to adjust to the loss of a broker (us).

        If the loss `is_announced`, no timeout has to expire.
        """
        return 0 if is_announced else _longest_failover(service)

    def cure(self, service: ServiceSpec, exposure: Exposure) -> Cure | None:
        """Propose changes with which the service should survive the loss of any one failure domain, if any exist."""
        return cure(service, exposure)

    def caveats(self, service: ServiceSpec, members: tuple[str, ...], stopped: Collection[Work]) -> Iterator[str]:
        """Yield sentences about the risks of this configuration that single faults do not reveal."""
        return caveats(service, members, stopped)

    def failover_time(self, settings: BrokerSettings) -> int:
        """Return how long the controller needs to detect a failed broker (us)."""
        return settings.broker_session_timeout

    def has_recovered(self, world: World, service: str) -> bool:
        """Return whether no follower still has to truncate its log.

        A follower that cannot truncate is stuck until an election or a reassignment frees it. Waiting for full ISRs and
        stable groups as well would take longer than most rounds of faults.
        """
        return not has_diverging_follower(world, service)

    def workload_variations(self, service: str, workload: BrokerWorkload, clients: tuple[str, ...]) -> Iterator[str]:
        """Yield changes to the workload that exercise more of the system, in the syntax of `--set`.

        `transactors` are the clients that run only transactions. `aborted` is the percentage of transactions that
        abort, and `drills` that of broker faults that come with a short sequence of further faults and requests.
        """
        table = f"workload.{service}"
        plain_clients = [client for client in workload.clients or clients if client not in workload.transactors]
        if workload.transactors and len(plain_clients) > 1:
            rival = plain_clients[-1]  # It becomes one more transactor, with a transactional id of its own.
            transactors = write_list((*workload.transactors, rival))
            yield f"{table}.transactors={transactors} {service}.client.{rival}.transactional_id=rival"
        if workload.transactors or workload.transact:
            yield f"{table}.aborted=50"
        yield from group_variations.of_workload(service, workload, clients)

        # One producer has several batches in flight to one partition, and a transaction spans several batches.
        yield f"{table}.records=6 {table}.batch=4 {service}.client.batch_size=64"
        for percent in (40, 55, 70, 80, 90, 100):
            yield f"{table}.drills={percent}"


SYSTEM = System(
    name="broker",
    guarantee=(
        "records acknowledged with acks=all survive as long as one in-sync replica; partitions fail independently"
    ),
    glossary=GLOSSARY,
    machines=BrokerMachines(),
    requests=BrokerRequests(),
    workloads=BrokerWorkloads(),
    messaging=BrokerMessaging(),
    inspection=BrokerInspection(),
    checking=BrokerChecking(),
    fault_model=BrokerFaultModel(),
    capacity="playground.systems.broker.capacity",
    reporting="playground.systems.broker.reporting.topics_and_groups",
    following="playground.systems.broker.narration.request_walkthrough",
    client_panel="playground.systems.broker.narration.client_panel",
    typed_client="playground.systems.broker.typed_client",
    demo=Demo(
        workload=BrokerWorkload(keys=12, start=1_000_000),
        # With Kafka's retention of seven days, a screen that stays open would fill the memory.
        settings={"auto_create_topics_enable": True, "num_partitions": 3, "retention_bytes": 65_536},
        showing=SHOWING,
    ),
    adapter="playground.protocols.kafka.adapter",
    real_timings=REAL_TIMINGS,
    production=PRODUCTION,
    client_libraries=("aiokafka", "kafka"),
)
