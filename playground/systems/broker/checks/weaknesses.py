"""What the brokers do not guarantee, depending on their settings and on those of the producers.

A setting of one topic, or of its producers, excuses violations only in that topic.

A power loss excuses a violation only if it took that very record from the broker that then led as the last replica in
sync. A transaction that hangs or ends the wrong way is excused only if its own marker, or its coordinator's record of
it, was lost like that.
"""

from collections.abc import Callable, Iterator, Sequence
from typing import Any

from algorithms.broker.commands import AlterTopic, CreateTopic, ElectLeader
from algorithms.broker.declared_topics import read_topics
from algorithms.broker.topics import OFFSETS_TOPIC
from algorithms.machine import Record
from playground.checks import INVARIANTS
from playground.model import Ask, Command, ServiceSpec
from playground.system_api import Checker, Weakness, erases_disks
from playground.systems.broker.checks.checker import NAMES, BrokerChecker
from playground.systems.broker.checks.power_losses import UNSYNCED
from playground.systems.broker.workload import BrokerWorkload, read_producers

LOSS = ("lost-write", "inconsistent-offsets", "nonmonotonic-send")
"""What clients see when records are lost, and their offsets are given out again."""
COMMITTED_LOSS = (
    *LOSS, "equal-replicas", "committed-stays", "high-watermark", "contiguous-offsets", "unseen", "nonmonotonic-poll",
    "committed-offsets", INVARIANTS,
)  # fmt: skip
"""The same for committed records, which replicas and consumers have already built on."""
OFFSET_LOSS = ("committed-offsets", "nonmonotonic-poll")
"""What the consumers of any topic see when the offsets topic loses records."""
RETRIES = ("duplicate", "nonmonotonic-send")
UNCLEAN = "an unclean election picks a leader that is missing records"
WEAK_ACKS = {"acks=0": "0", "acks=1": "1"}
"""By the name of a weakness: the value of `acks` that it is about."""


def weaknesses(service: ServiceSpec, workload: Any, commands: Sequence[Command]) -> Iterator[Weakness]:
    settings: Any = service.settings
    client: Any = service.client
    requests = [command.request for command in commands if isinstance(command, Ask)]
    yield from _weak_acks(service, workload, requests)
    if not client.enable_idempotence:
        yield Weakness(RETRIES, "without idempotence, a retry can duplicate a record", "client.enable_idempotence=true")
    yield from _unclean_elections(settings, requests)
    if settings.truncation != "leader_epoch":
        yield Weakness(COMMITTED_LOSS, "older Kafka truncates logs at the wrong offset", "truncation=leader_epoch")
    if not settings.fence_old_generations:
        checks = (*OFFSET_LOSS, INVARIANTS)
        yield Weakness(checks, "a replaced consumer can commit old offsets", "fence_old_generations=true")
    if erases_disks(commands):
        yield Weakness((*NAMES, INVARIANTS), "records and metadata are lost if their replicas' disks are lost")
    explanation = "records that are not yet synced can be lost on power failure"
    yield Weakness((*NAMES, INVARIANTS), explanation, "flush_messages=1", name=UNSYNCED, needs_evidence=True)


def as_shown(weakness: Weakness, checkers: Sequence[Checker]) -> Weakness | None:
    """Limit a weakness of `acks` to the topics that have received a record with that value."""
    if weakness.name not in WEAK_ACKS:
        return weakness
    collector = next(checker.collector for checker in checkers if isinstance(checker, BrokerChecker))
    topics = set(filter(weakness.covers_topic, collector.topics_sent_with(WEAK_ACKS[weakness.name])))
    return weakness._replace(covers_topic=topics.__contains__) if topics else None


def _weak_acks(service: ServiceSpec, workload: Any, requests: Sequence[Record]) -> Iterator[Weakness]:
    """Yield a weakness for each setting or request that does not wait for all in-sync replicas."""
    client: Any = service.client
    sources: list[tuple[object, str, str]] = [(source, "", "") for source in (workload, *requests)]
    sources.append((client, "client.acks=all", ""))
    for special in service.special:
        if getattr(special.settings, "acks", "") == client.acks:
            continue  # It inherits its acks, and with them the setting that helps.
        if topic := _topic_of_producer(special.client, workload):
            sources.append((special.settings, f"topic.{topic}.acks=all", topic))
        else:
            sources.append((special.settings, f"client.{special.client}.acks=all", ""))

    for source, prevention, topic in sources:
        if (name := f"acks={getattr(source, 'acks', '')}") in WEAK_ACKS:
            explanation = f"with {name}, records can be lost, duplicated or reordered"
            yield Weakness(
                (*LOSS, *RETRIES), explanation, prevention, name, covers_topic=_only(topic) if topic else None
            )


def _topic_of_producer(client: str, workload: Any) -> str:
    """Return the only topic to which the workload lets a client produce; empty if there are none or several."""
    if not isinstance(workload, BrokerWorkload):
        return ""
    if producer := read_producers(workload.producers).get(client):
        return producer.topic
    return workload.topic if client in workload.clients and not workload.further_topics else ""


def _unclean_elections(settings: Any, requests: Sequence[Record]) -> Iterator[Weakness]:
    """Yield a weakness for each setting or request that lets an out-of-sync replica become the leader."""
    declared = read_topics(settings.topic_settings).values()
    if settings.unclean_leader_election_enable:
        exempt = {topic.name for topic in declared if topic.unclean == 0}
        prevention = "unclean_leader_election_enable=false"
        yield Weakness(COMMITTED_LOSS, UNCLEAN, prevention, covers_topic=lambda topic: topic not in exempt)
        yield Weakness(OFFSET_LOSS, UNCLEAN, prevention)
    for topic in declared:
        if topic.unclean:
            yield Weakness(COMMITTED_LOSS, UNCLEAN, f"topic.{topic.name}.unclean=false", covers_topic=_only(topic.name))

    for request in requests:
        if isinstance(request, ElectLeader) and request.unclean:
            name = request.partition.topic
        elif isinstance(request, CreateTopic | AlterTopic) and request.config.unclean_leader_election_enable:
            name = request.topic
        else:
            continue
        yield Weakness(COMMITTED_LOSS, UNCLEAN, covers_topic=_only(name))
        if name == OFFSETS_TOPIC:
            yield Weakness(OFFSET_LOSS, UNCLEAN)


def _only(topic: str) -> Callable[[str], bool]:
    return lambda name: name == topic
