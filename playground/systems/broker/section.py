"""The brokers' section of a report: topics, leaders and groups at the end of the run."""

from __future__ import annotations

from algorithms.broker.groups.group import Group
from algorithms.machine import Record, counted
from nodes.world import World
from playground.io.amounts import write_bytes, write_duration
from playground.session.plugin.system import Section
from playground.systems.broker import overview
from playground.systems.broker.ledger import BrokerLedger

MOST = 6
"""The maximum number of topics, and of groups, that get a line."""
FEW = 2
"""Topics, and groups, in a report without -v."""


class TopicFacts(Record, frozen=True):
    """One topic. `records` and `bytes` count what its leaders' logs hold."""

    topic: str
    partitions: int
    replicas: int
    offline: int
    under_replicated: int
    highest_leader_epoch: int
    records: int
    bytes: int
    acknowledged: int
    """The number of records that were acknowledged to clients."""
    leader_changes: int
    offline_time: int
    """The total time that its partitions had no leader according to the metadata (us)."""


class GroupFacts(Record, frozen=True):
    """One group."""

    group: str
    state: str
    generation: int
    members: int
    lag: int | None
    """None if a partition has no running leader."""
    stopped_time: int
    """The total time that members were without partitions because the group rebalanced (us)."""


class BrokerFacts(Record, frozen=True):
    """The brokers of one service."""

    controller: str
    controller_epoch: int
    brokers: int
    fenced: int
    consumed: int
    """The number of records that running clients have read."""
    topics: tuple[TopicFacts, ...]
    groups: tuple[GroupFacts, ...]
    leading: tuple[int, ...]
    """The number of partitions that each running broker leads, in the order of the nodes."""


def section_of(world: World, service: str, ledger: BrokerLedger) -> Section | None:
    """The section of `service`; None if no broker is up."""
    image = overview.newest_image(world, service)
    if image is None:
        return None
    states = overview.brokers(world, service)
    active = overview.controllers(world, service)
    facts = BrokerFacts(
        active[0] if active else "",
        states[active[0]].active.epoch if active else 0,
        len(image.brokers),
        sum(each.is_fenced for each in image.brokers.values()),
        sum(each.consumed_records for each in overview.client_views(world, service).values()),
        tuple(_topic(world, service, topic, ledger) for topic in overview.topics(world, service)),
        tuple(_group(world, service, each, ledger) for each in overview.groups(world, service).values()),
        tuple(sum(r.leading is not None for r in state.replicas.values()) for state in states.values()),
    )
    brief = (*map(_topic_in_brief, facts.topics[:FEW]), *map(_of_group, facts.groups[:FEW]))
    return Section(service, _lines(facts, tuple(states), world.now), facts, brief)


def _group(world: World, service: str, group: Group, ledger: BrokerLedger) -> GroupFacts:
    lag, stopped = overview.lag(world, service, group), ledger.stopped(group.name) or 0
    return GroupFacts(group.name, group.state, group.generation, len(group.members), lag, stopped)


def _topic(world: World, service: str, topic: str, ledger: BrokerLedger) -> TopicFacts:
    image = overview.newest_image(world, service)
    assert image is not None, "the topic comes from an image"
    records = image.of_topic(topic)
    replicas = [overview.leading_replica(world, service, each.partition) for each in records]
    led = [each for each in replicas if each is not None]
    return TopicFacts(
        topic,
        len(records),
        max(len(each.replicas) for each in records),
        sum(not each.leader for each in records),
        sum(len(each.in_sync_replicas) < len(each.replicas) for each in records),
        max(each.leader_epoch for each in records),
        sum(len(batch.records) for each in led for batch in each.log.batches if not batch.control),
        sum(each.log.size for each in led),
        sum(each.partition.topic == topic for each in ledger.acknowledged),
        ledger.offline.changes(topic),
        ledger.offline.time(topic),
    )


def _lines(facts: BrokerFacts, names: tuple[str, ...], now: int) -> tuple[str, ...]:
    who = f"controller {facts.controller} of epoch {facts.controller_epoch}" if facts.controller else "no controller"
    led = ", ".join(f"{name} {count}" for name, count in zip(names, facts.leading, strict=True))
    return (
        f"{facts.brokers} brokers, {facts.fenced} of them fenced, {who}; partitions led: {led}; "
        f"{facts.consumed:,} records consumed",
        *(_of_topic(each, now) for each in facts.topics[:MOST]),
        *(_of_group(each) for each in facts.groups[:MOST]),
    )


def _topic_in_brief(topic: TopicFacts) -> str:
    offline = f", {topic.offline:,} offline" if topic.offline else ""
    changes = counted(topic.leader_changes, "leader change") if topic.leader_changes else "no leader change"
    return (
        f"{counted(topic.acknowledged, 'record')} {'was' if topic.acknowledged == 1 else 'were'} acknowledged, and "
        f'the topic "{topic.topic}" holds {counted(topic.records, "record")} at the end '
        f"({counted(topic.partitions, 'partition')}{offline}, {changes})"
    )


def _of_topic(topic: TopicFacts, now: int) -> str:
    rate = topic.acknowledged * 1_000_000 / max(1, now)
    return (
        f"{topic.topic}: {counted(topic.partitions, 'partition')} of {counted(topic.replicas, 'replica')}, "
        f"{topic.offline} offline, "
        f"{topic.under_replicated} under-replicated; {counted(topic.leader_changes, 'leader change')}, "
        f"leader epochs up to {topic.highest_leader_epoch}, "
        f"its partitions spent {write_duration(topic.offline_time // 1000 * 1000)} without a leader in all; "
        f"{counted(topic.records, 'record')}, {write_bytes(topic.bytes)}; {topic.acknowledged:,} acknowledged, "
        f"{rate:,.1f} a second"
    )


def _of_group(group: GroupFacts) -> str:
    lag = "an unknown lag" if group.lag is None else f"a lag of {counted(group.lag, 'record')}"
    return (
        f'the consumer group "{group.group}" ends in generation {group.generation} ({group.state}), with '
        f"{counted(group.members, 'member')} and {lag}; rebalances left members without partitions for "
        f"{write_duration(group.stopped_time // 1000 * 1000)}"
    )
