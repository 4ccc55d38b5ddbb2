"""`SYSTEM`: how the playground builds, asks, inspects, checks and disturbs the brokers."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Sequence
from functools import partial
from typing import TYPE_CHECKING, Any, get_args

from msgspec.structs import replace

from algorithms.broker.client.machine import BrokerClient
from algorithms.broker.client_settings import BrokerClientSettings
from algorithms.broker.machine import BrokerMachine
from algorithms.broker.messages import EndTxnRequest, MetadataQuorum, OffsetCommitRequest, Request, Response
from algorithms.broker.settings import BrokerSettings
from algorithms.broker.topics import INTERNAL
from algorithms.connections import Disconnected
from algorithms.machine import Record
from algorithms.raft.messages import AppendEntries, Message
from algorithms.zoning import Zoning
from nodes.node import Factory
from nodes.world import World
from playground.checks.histories.history import HistoryRecorder
from playground.checks.invariants import INVARIANTS
from playground.checks.verdict import CheckResult
from playground.session.plugin.cures import Cure, Exposure
from playground.session.plugin.faults import write_list
from playground.session.plugin.system import (
    Checker,
    Checking,
    Demo,
    FaultModel,
    Inspection,
    Machines,
    Messaging,
    Requests,
    System,
)
from playground.status.unavailability import Work
from playground.systems.broker import checks
from playground.systems.broker.checks.checker import BrokerChecker
from playground.systems.broker.checks.translator import BrokerTranslator, answer
from playground.systems.broker.checks.watcher import BrokerWatcher
from playground.systems.broker.checks.weaknesses import weaknesses
from playground.systems.broker.dashboard_defaults import SHOWING
from playground.systems.broker.faults import variations as group_variations
from playground.systems.broker.faults.kinds import faults_for
from playground.systems.broker.faults.live import LiveBrokerFaults, operator_of
from playground.systems.broker.faults.sequences import SEQUENCE_KINDS, FaultsWithSequences
from playground.systems.broker.language.consumers import USUAL_GROUP, client_settings, consumers
from playground.systems.broker.language.verbs import write_partition
from playground.systems.broker.language.welcome import farewell, welcome
from playground.systems.broker.lookup import brokers, carried, controllers, groups, has_diverging_follower, newest_image
from playground.systems.broker.narration.event_log import BrokerLog
from playground.systems.broker.narration.report import BrokerLedger, recovery_in, section_of
from playground.systems.broker.narration.what_happened.narrator import BrokerNarrator
from playground.systems.broker.production import PRODUCTION
from playground.systems.broker.safer_settings import caveats, cure
from playground.systems.broker.settings import CLIENT_RANGES, RANGES, REAL_TIMINGS, VARIABLES, check, implied
from playground.systems.broker.shorthands import SHORTHANDS, spelt_out
from playground.systems.broker.state.backlog import GroupBacklog
from playground.systems.broker.state.deliveries import GroupDeliveries
from playground.systems.broker.state.holders import BrokerHolders
from playground.systems.broker.state.service import BrokerState
from playground.systems.broker.state.settling import BrokerSettling, repair_time, replica_lags
from playground.systems.broker.validation import PLACES, VERBS, place, refusal, request, resolve
from playground.systems.broker.workload import BrokerWorkload, BrokerWorkloads

if TYPE_CHECKING:
    from playground.session.language.values import Ask
    from playground.session.spec import ServiceSpec, Spec


MESSAGES = (*Request.__subclasses__(), *Response.__subclasses__(), MetadataQuorum, Disconnected, *get_args(Message))

GLOSSARY = {
    "record": "What a producer writes to a partition.",
    "offset": "The number of a record in its partition.",
    "high watermark": "The offset up to which records are committed.",
    "in-sync replicas": "The replicas that must have a record before it is committed.",
    "ISR": "The in-sync replicas: a partition's leader, and the followers that keep up with it.",
    "leader epoch": "A number that grows with each new leader of a partition, and is stored with its records.",
    "controller": "The node that decides who leads each partition.",
    "metadata log": "The log of the controller's decisions, which every broker reads.",
    "fenced": "Shut out. Of a broker: the controller takes it for dead. Of a producer: a successor has its id.",
    "coordinator": "The broker that manages a group, or a transactional id.",
    "rebalance": "Dividing the partitions among the members of a group anew.",
    "generation": "A set of members of a group with one assignment.",
    "target assignment": "The partitions that the coordinator wants each member of a group to have.",
    "member epoch": "The number of the last target assignment for which a member has given up what it had to.",
}


class BrokerMachines(Machines):
    settings = BrokerSettings
    ranges = RANGES
    client_settings = BrokerClientSettings
    client_ranges = CLIENT_RANGES
    variables = VARIABLES
    shorthands = SHORTHANDS
    spelt_out = staticmethod(spelt_out)
    validate = staticmethod(check)
    implied = staticmethod(implied)

    def server(self, name: str, nodes: tuple[str, ...], settings: BrokerSettings) -> Factory:
        """A factory of brokers. A node that is not in `nodes` registers as a broker when it boots."""
        return partial(BrokerMachine, name, nodes, settings)

    def client(self, name: str, nodes: tuple[str, ...], settings: BrokerClientSettings) -> Factory:
        return partial(BrokerClient, name, nodes, settings)

    def contacts(self, nodes: tuple[str, ...], settings: BrokerSettings) -> tuple[str, ...]:
        return settings.brokers(nodes) if settings.separate_controllers else ()

    def in_cluster(self, factory: Factory, service: ServiceSpec, spec: Spec, seed: str) -> Factory:
        """Choose the machines that have connections, if the cluster has any. The first screen does not load them."""
        if not spec.has_tcp and not any(settings.keep_connections for settings in client_settings(service)):
            return factory
        from playground.systems.broker.connected import with_connections

        return with_connections(factory, spec, seed)

    def own_zones(self, settings: BrokerSettings, nodes: tuple[str, ...]) -> tuple[str, ...]:
        return settings.racks

    def in_zones(self, settings: BrokerSettings, zoning: Zoning) -> BrokerSettings:
        return replace(settings, racks=zoning)


class BrokerRequests(Requests):
    verbs = VERBS
    tolerates_resizing = True
    reading = BrokerTranslator()
    refusal = staticmethod(refusal)
    resolve = staticmethod(resolve)
    request = staticmethod(request)
    answer = staticmethod(answer)


class BrokerMessaging(Messaging):
    sayings = "playground.systems.broker.narration.messages"
    types = MESSAGES
    log = BrokerLog
    payload = staticmethod(carried)

    def term_of(self, message: Record) -> int | None:
        """The term of a controller's `AppendEntries`; None for other messages."""
        inner = message.message if isinstance(message, MetadataQuorum) else None
        return inner.term if isinstance(inner, AppendEntries) else None


class BrokerInspection(Inspection):
    stand_ins = {"leader": controllers}
    selectors = PLACES
    recovery = ("rebalances", "reassignments")
    recovery_in = staticmethod(recovery_in)
    state = BrokerState
    narrator = BrokerNarrator
    holders = staticmethod(BrokerHolders)
    select = staticmethod(place)
    welcome = staticmethod(welcome)
    farewell = staticmethod(farewell)
    consumers = staticmethod(consumers)
    ledger = staticmethod(BrokerLedger)
    backlog = staticmethod(GroupBacklog)
    deliveries = staticmethod(GroupDeliveries)
    section = staticmethod(section_of)

    def status(self, world: World, service: str) -> tuple[str, ...]:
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
        if what == "GROUP":
            return groups(world, service)
        image = newest_image(world, service)
        partitions = (
            [partition for partition in image.partitions if partition.topic not in INTERNAL]
            if image is not None
            else []
        )
        match what:
            case "TOPIC":
                return sorted({partition.topic for partition in partitions})
            case "TOPIC/N":
                return map(write_partition, partitions)
            case _:
                return ()

    def declared(self, service: ServiceSpec, workload: BrokerWorkload | None, what: str) -> Iterable[str] | None:
        assert isinstance(service.settings, BrokerSettings), f"Brokers have BrokerSettings, not {service.settings}."
        clients = client_settings(service)
        if what == "GROUP":
            return (*(client.group_id for client in clients if client.group_id), USUAL_GROUP)
        if what == "TOPIC":
            subscribed = (topic for client in clients for topic in client.subscribe)
            work = workload or BrokerWorkload()
            return (*service.settings.initial_topics, *subscribed, work.topic, *work.further_topics, *INTERNAL)
        return None


class BrokerChecking(Checking):
    names = (*checks.NAMES, INVARIANTS)
    planted_bugs = "playground.systems.broker.checks.planted_bugs"
    watcher = staticmethod(BrokerWatcher)
    weaknesses = staticmethod(weaknesses)
    settling = staticmethod(BrokerSettling)
    repair_time = staticmethod(repair_time)
    backlog = staticmethod(replica_lags)

    def checkers(
        self, world: World, service: ServiceSpec, clients: tuple[str, ...], history: HistoryRecorder
    ) -> tuple[Checker, ...]:
        from playground.systems.broker.checks.coordination import ServiceInvariants

        assert isinstance(service.settings, BrokerSettings), f"Brokers have BrokerSettings, not {service.settings}."
        invariants = ServiceInvariants(world, service.name)
        return (*checks.checkers(world, service.name, service.settings, clients), invariants)

    def lost_writes(self, checkers: Sequence[Checker], results: Sequence[CheckResult]) -> int | None:
        """No check misses a record that was sent with acks=0, although its producer has reported a success."""
        is_blind = any(isinstance(own, BrokerChecker) and own.collector.has_unconfirmed_sends for own in checkers)
        return super().lost_writes(checkers, results) or (None if is_blind else 0)


OFTEN_CLEANED = "log_retention_check_interval=200ms"
EAGER_CLEANING = f"segment_bytes=128 {OFTEN_CLEANED}"


class BrokerFaultModel(FaultModel):
    variations = (
        ("replica_lag_time_max=700ms", "replica_lag_time_max=200ms replica_fetch_wait_max=150ms"),
        ("broker_session_timeout=450ms",),
        ("offsets_topic_num_partitions=1 transaction_topic_num_partitions=1",) * 3,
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
        ("offsets_topic_num_partitions=1 transaction_topic_num_partitions=1",),
        ("replica_lag_time_max=700ms", "replica_lag_time_max=200ms replica_fetch_wait_max=150ms"),
        ("broker_session_timeout=450ms",),
        # Without these, two of five turns are idle polls and heartbeats.
        ("", *["controller_heartbeat_interval=90ms"] * 3),
        ("", *["client.fetch_max_wait=400ms"] * 3),
        *group_variations.SMALL,
    )
    survives_full_power_loss = False  # Like Kafka, it relies on replication and not on syncs.
    workload_faults = (("drills", SEQUENCE_KINDS),)
    races = "playground.systems.broker.faults.races"
    commit_requests = (OffsetCommitRequest, EndTxnRequest)

    def faults(self, service: ServiceSpec, asked: Sequence[Ask], clients: tuple[str, ...]) -> FaultsWithSequences:
        return FaultsWithSequences(faults_for(service, asked, clients))

    def live_faults(self, service: ServiceSpec, spec: Spec) -> LiveBrokerFaults | None:
        operator = operator_of(spec)
        return LiveBrokerFaults(service.name, operator) if operator else None

    def reaction_time(self, service: ServiceSpec) -> int:
        """A new controller begins every session anew, and a client may then still wait for a silent broker."""
        settings: Any = service.settings
        clients: list[Any] = [service.client, *(client.settings for client in service.special)]
        fail_over = settings.controller_election_timeout_longest + settings.broker_session_timeout
        return int(2 * fail_over + max(client.request_timeout for client in clients))

    def adjustment_time(self, service: ServiceSpec, is_announced: bool) -> int:
        settings: Any = service.settings
        fail_over = settings.controller_election_timeout_longest + settings.broker_session_timeout
        return 0 if is_announced else int(fail_over)

    def cure(self, service: ServiceSpec, exposure: Exposure) -> Cure | None:
        return cure(service, exposure)

    def caveats(self, service: ServiceSpec, members: tuple[str, ...], stopped: Collection[Work]) -> Iterator[str]:
        return caveats(service, members, stopped)

    def failover_time(self, settings: BrokerSettings) -> int:
        return settings.broker_session_timeout

    def has_recovered(self, world: World, service: str) -> bool:
        """A follower that cannot truncate is stuck until an election or a move frees it. To wait for full ISRs and
        stable groups as well would take longer than most rounds."""
        return not has_diverging_follower(world, service)

    def workload_variations(self, service: str, workload: BrokerWorkload, clients: tuple[str, ...]) -> Iterator[str]:
        table = f"workload.{service}"
        others = [client for client in workload.clients or clients if client not in workload.transactors]
        if workload.transactors and len(others) > 1:
            transactors = write_list((*workload.transactors, others[-1]))
            yield f"{table}.transactors={transactors} {service}.client.{others[-1]}.transactional_id=rival"
        if workload.transactors or workload.transact:
            yield f"{table}.aborted=50"
        yield from group_variations.of_workload(service, workload, clients)
        # Several batches of one producer are under way to one partition, and a transaction spans several.
        yield f"{table}.records=6 {table}.batch=4 {service}.client.batch_size=64"
        yield from (f"{table}.drills={percent}" for percent in (40, 55, 70, 80, 90, 100))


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
    following="playground.systems.broker.narration.request_walkthrough",
    typed_client="playground.systems.broker.typed_client",
    demo=Demo(
        workload=BrokerWorkload(keys=12, start=1_000_000),
        # With Kafka's retention of seven days, a screen that stays open would fill the memory.
        settings={"auto_create_topics_enable": True, "num_partitions": 3, "retention_bytes": 65_536},
        showing=SHOWING,
    ),
    adapter="playground.extras.protocols.kafka.adapter",
    real_timings=REAL_TIMINGS,
    production=PRODUCTION,
    settings_before={"0.5.0": {"flush_on_roll": False}, "0.8.0": {"stripe_replicas": False}},
    client_settings_before={"0.8.0": {"close_on_shutdown": False}},
    client_libraries=("aiokafka", "kafka"),
    earlier_gateway={"kafka_version": "2.3"},
)
