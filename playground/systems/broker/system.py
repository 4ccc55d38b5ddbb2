"""The broker system: brokers, their clients, and everything that the playground needs to run them."""

from __future__ import annotations

from collections.abc import Iterable
from functools import partial
from typing import TYPE_CHECKING, get_args

from algorithms.broker.client.machine import BrokerClient
from algorithms.broker.client_settings import BrokerClientSettings
from algorithms.broker.machine import BrokerMachine
from algorithms.broker.messages import MetadataQuorum, Request, Response
from algorithms.broker.settings import BrokerSettings
from algorithms.broker.topics import INTERNAL
from algorithms.machine import Record
from algorithms.raft.messages import AppendEntries, Message
from nodes.node import Factory
from nodes.world import World
from playground.checks.histories.history import HistoryRecorder
from playground.checks.invariants import INVARIANTS
from playground.session.plugin.system import Checker, System
from playground.session.workload import WorkloadSpec
from playground.systems.broker import checks
from playground.systems.broker.checks.invariants import BrokerInvariants
from playground.systems.broker.consumers import consumers
from playground.systems.broker.faults import storm
from playground.systems.broker.ledger import BrokerLedger
from playground.systems.broker.log import BrokerLog, carried
from playground.systems.broker.overview import brokers, groups, newest_image
from playground.systems.broker.reading import BrokerReading, answer
from playground.systems.broker.section import section_of
from playground.systems.broker.settings import CLIENT_RANGES, RANGES, check, check_workload
from playground.systems.broker.settling import BrokerSettling, repair_time
from playground.systems.broker.showing import SHOWING
from playground.systems.broker.validation import PLACES, VERBS, place, refusal, request, resolve
from playground.systems.broker.verbs import write_partition
from playground.systems.broker.watcher import BrokerWatcher
from playground.systems.broker.welcome import welcome
from playground.systems.broker.workload import BrokerOperations

if TYPE_CHECKING:
    from playground.session.spec import ServiceSpec


def server(name: str, nodes: tuple[str, ...], settings: BrokerSettings) -> Factory:
    """A factory of brokers. A node that is not in `nodes` registers as a broker when it boots."""
    return partial(BrokerMachine, name, nodes, settings)


def client(name: str, nodes: tuple[str, ...], settings: BrokerClientSettings) -> Factory:
    return partial(BrokerClient, name, nodes, settings)


def term_of(message: Record) -> int | None:
    """The term of a controller's `AppendEntries`; None for other messages."""
    inner = message.message if isinstance(message, MetadataQuorum) else None
    return inner.term if isinstance(inner, AppendEntries) else None


def status(world: World, service: str) -> tuple[str, ...]:
    return tuple(
        f"{name}: leads {sum(each.leading is not None for each in state.replicas.values())} of "
        f"{len(state.replicas)} partitions{', fenced' if state.is_fenced else ''}"
        for name, state in brokers(world, service).items()
    )


def names(world: World, service: str, what: str) -> Iterable[str]:
    if what == "GROUP":
        return groups(world, service)
    image = newest_image(world, service)
    partitions = [each for each in image.partitions if each.topic not in INTERNAL] if image is not None else []
    match what:
        case "TOPIC":
            return sorted({each.topic for each in partitions})
        case "TOPIC/N":
            return map(write_partition, partitions)
        case _:
            return ()


def judges(
    world: World, service: ServiceSpec, clients: tuple[str, ...], history: HistoryRecorder
) -> tuple[Checker, ...]:
    assert isinstance(service.settings, BrokerSettings), f"Brokers have BrokerSettings, not {service.settings}."
    return (*checks.judges(world, service.name, service.settings, clients), BrokerInvariants(world, service.name))


MESSAGES = (*Request.__subclasses__(), *Response.__subclasses__(), MetadataQuorum, *get_args(Message))

GLOSSARY = {
    "record": "What a producer writes to a partition.",
    "offset": "The number of a record in its partition.",
    "high watermark": "The offset up to which records are committed.",
    "in-sync replicas": "The replicas that must have a record before it is committed.",
    "controller": "The broker that decides who leads each partition.",
    "coordinator": "The broker that manages a group, or a transactional id.",
    "generation": "A set of members of a group with one assignment.",
}

SYSTEM = System(
    name="broker",
    guarantee=(
        "records acknowledged with acks=all survive as long as one in-sync replica; partitions fail independently"
    ),
    glossary=GLOSSARY,
    server=server,
    client=client,
    settings=BrokerSettings,
    client_settings=BrokerClientSettings,
    ranges=RANGES,
    client_ranges=CLIENT_RANGES,
    check=check,
    usual_workload=WorkloadSpec(get=0, put=0, cas=0, append=0, delete=0, produce=1, keys=20),
    check_workload=check_workload,
    demo_workload=WorkloadSpec(keys=12, get=0, put=0, cas=0, append=0, produce=1, start=1_000_000),
    # With Kafka's retention of seven days, a screen that stays open would fill the memory.
    demo_settings={"auto_create_topics_enable": True, "num_partitions": 3, "retention_bytes": 65_536},
    showing=SHOWING,
    operations=BrokerOperations,
    reading=BrokerReading(),
    verbs=VERBS,
    refusal=refusal,
    resolve=resolve,
    request=request,
    answer=answer,
    term_of=term_of,
    carried=carried,
    log=BrokerLog,
    messages=MESSAGES,
    places=PLACES,
    place=place,
    reporter="playground.systems.broker.status",
    status=status,
    names=names,
    welcome=welcome,
    consumers=consumers,
    ledger=BrokerLedger,
    section=section_of,
    watcher=BrokerWatcher,
    checks=(*checks.NAMES, INVARIANTS),
    judges=judges,
    storm=storm,
    settling=BrokerSettling,
    repair_time=repair_time,
    variations=(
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
    ),
    mutations="playground.systems.broker.mutations",
    adapter="playground.systems.broker.kafka.adapter",
    earlier_gateway={"kafka_version": "2.3"},
)
