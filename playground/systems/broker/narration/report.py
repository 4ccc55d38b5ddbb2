"""Builds the brokers' section of a run's report.

`section_of` is the entry point. It combines the brokers' current state with the history in a `BrokerLedger` into
`BrokerFacts`, which programs read as JSON. The `_format_*` functions turn those facts into a full and a brief text, and
read nothing else. Separately, `recovery_in` recognizes the *turns* (one machine's handling of one event) that complete
a rebalance or a reassignment, so that they can be counted.

An *image* is a broker's copy of the cluster metadata. Times are simulated microseconds.
"""

from algorithms.broker import rules
from algorithms.broker.groups.group import Group
from algorithms.broker.records import RecordBatch, batch_size
from algorithms.broker.topics import write_partition
from algorithms.machine import Note, Record, counted
from algorithms.units import MS, SECOND
from nodes.observation import Turn
from nodes.world import World
from playground.health import Timeline
from playground.io import write_bytes, write_duration
from playground.system_api import Section
from playground.systems.broker import lookup
from playground.systems.broker.narration.ledger import BrokerLedger
from playground.systems.broker.state.service import BrokerState

RECOVERY = {rules.FINISH_REASSIGNMENT.id: "reassignments"}
"""The kind of recovery work that each of these algorithm rules completes, by the rule's id."""


def recovery_in(turn: Turn) -> list[str]:
    """Return "reassignments" for each move that finishes in this turn. The ledger counts the rebalances."""
    return [RECOVERY[effect.rule] for effect in turn.effects if type(effect) is Note and effect.rule in RECOVERY]


MAX_LINES_PER_KIND = 6
"""The maximum number of topics, and of groups, that get a line."""
BRIEF_TOPICS = 2
"""The number of topics in a report without -v."""
BRIEF_GROUPS = 3
"""The number of groups in a report without -v: enough to compare the three kinds of rebalance."""


class TopicFacts(Record, frozen=True):
    """The statistics of one topic in a report.

    `records` and `bytes` measure the leaders' logs, or an in-sync replica's log while a partition has no acting leader.
    """

    topic: str
    partitions: int
    replicas: int
    """The replication factor: the most replicas that any partition has."""
    offline: int
    """The number of partitions that have no leader in the metadata."""
    under_replicated: int
    highest_leader_epoch: int
    records: int
    bytes: int
    acknowledged: int
    """The number of records that were acknowledged to clients."""
    leader_changes: int
    offline_time: int
    """The total time that its partitions had no working leader (us)."""


class GroupFacts(Record, frozen=True):
    """The statistics of one consumer group in a report."""

    group: str
    state: str
    generation: int
    members: int
    lag: int
    """The number of readable records beyond the group's committed offsets."""
    stopped_time: int
    """The total time that members were without partitions because the group rebalanced (us)."""
    protocol: str = "classic"
    """With `consumer` (KIP-848), `generation` is the group epoch."""
    unread_times: tuple[tuple[str, int], ...] = ()
    """Each partition, and for how long no simulated member read it (us)."""


class BrokerFacts(Record, frozen=True):
    """The statistics of one broker service in a report, with those of its topics and groups."""

    controller: str
    """The newest node that considers itself the active controller; empty, with epoch 0, if there is none."""
    controller_epoch: int
    brokers: int
    fenced: int
    """The number of registered brokers that the controller has fenced."""
    consumed: int
    """The number of records that running clients have read."""
    topics: tuple[TopicFacts, ...]
    groups: tuple[GroupFacts, ...]
    leading: tuple[int, ...]
    """The number of partitions that each running broker leads, in the order of the nodes."""


def section_of(world: World, service: str, ledger: BrokerLedger) -> Section | None:
    """Build the service's section of a report; None if no broker is up."""
    image = lookup.newest_image(world, service)
    if image is None:
        return None
    state = BrokerState(Timeline.of(world, service))
    controller = ""
    controller_epoch = 0
    if state.leaders:
        controller = state.leaders[0].node
        controller_epoch = state.leaders[0].term

    consumed = sum(view.consumed_records for view in lookup.client_views(world, service).values())
    topics = [_topic_facts(state, topic, ledger) for topic in lookup.topics(world, service)]
    groups = [_group_facts(state, group, ledger) for group in lookup.groups(world, service).values() if group.exists]
    partitions_led = []
    for broker in lookup.brokers(world, service).values():
        if broker.is_broker:
            partitions_led.append(sum(replica.leading is not None for replica in broker.replicas.values()))

    facts = BrokerFacts(
        controller=controller,
        controller_epoch=controller_epoch,
        brokers=len(image.brokers),
        fenced=sum(registration.is_fenced for registration in image.brokers.values()),
        consumed=consumed,
        topics=tuple(topics),
        groups=tuple(groups),
        leading=tuple(partitions_led),
    )
    brief = (*map(_format_topic_briefly, topics[:BRIEF_TOPICS]), *map(_format_group, groups[:BRIEF_GROUPS]))
    return Section(service, lines=_format_section(facts, world.now), facts=facts, brief=brief)


def _group_facts(state: BrokerState, group: Group, ledger: BrokerLedger) -> GroupFacts:
    lags = state.committed_lags(group.name) or {}
    unread_times = tuple((write_partition(partition), time) for partition, time in ledger.unread(group.name).items())
    return GroupFacts(
        group=group.name,
        state=group.state,
        generation=group.generation,
        members=len(group.members),
        lag=sum(lags.values()),
        stopped_time=ledger.stopped(group.name) or 0,
        protocol="classic" if group.consumer is None else "consumer",
        unread_times=unread_times,
    )


def _topic_facts(state: BrokerState, topic: str, ledger: BrokerLedger) -> TopicFacts:
    world = state.world
    image = lookup.newest_image(world, state.service)
    assert image is not None, "the topic comes from an image"
    partitions = image.of_topic(topic)
    replicas = max(len(record.replicas) for record in partitions)
    offline = sum(not record.leader for record in partitions)
    under_replicated = sum(len(record.in_sync_replicas) < len(record.replicas) for record in partitions)
    highest_epoch = max(record.leader_epoch for record in partitions)

    batches: list[RecordBatch] = []
    for record in partitions:
        best_replica = state.keeper_of(record)  # The leader, or else the in-sync replica with the longest log.
        batches += state.batches(record.partition, best_replica)
    stored = sum(len(batch.records) for batch in batches if not batch.control)
    acknowledged = sum(write.partition.topic == topic for write in ledger.acknowledged)

    timeline = Timeline.of(world, state.service)
    leader_histories = [history for partition, history in timeline.shards.items() if partition.topic == topic]
    leader_changes = sum(history.changes for history in leader_histories)
    offline_time = sum(history.time_vacant(world.now) for history in leader_histories)

    return TopicFacts(
        topic=topic,
        partitions=len(partitions),
        replicas=replicas,
        offline=offline,
        under_replicated=under_replicated,
        highest_leader_epoch=highest_epoch,
        records=stored,
        bytes=sum(map(batch_size, batches)),
        acknowledged=acknowledged,
        leader_changes=leader_changes,
        offline_time=offline_time,
    )


def _format_section(facts: BrokerFacts, now: int) -> tuple[str, ...]:
    """Format the full section: a summary, followed by one line per topic and per group."""
    controller = "no controller"
    if facts.controller:
        controller = f"controller {facts.controller} (epoch {facts.controller_epoch})"
    summary = (
        f"{facts.brokers} brokers ({facts.fenced} fenced) and {controller} after all faults were cleared; "
        f"{facts.consumed:,} records consumed"
    )
    topics = [_format_topic(topic, now) for topic in facts.topics[:MAX_LINES_PER_KIND]]
    groups = [_format_group(group) for group in facts.groups[:MAX_LINES_PER_KIND]]
    return (summary, *topics, *groups)


def _format_topic_briefly(topic: TopicFacts) -> str:
    offline = f", {topic.offline:,} offline" if topic.offline else ""
    changes = counted(topic.leader_changes, "leader change") if topic.leader_changes else "no leader changes"
    verb = "was" if topic.acknowledged == 1 else "were"
    return (
        f"{counted(topic.acknowledged, 'record')} {verb} acknowledged, and "
        f'the topic "{topic.topic}" holds {counted(topic.records, "record")} at the end '
        f"({counted(topic.partitions, 'partition')}{offline}, {changes})"
    )


def _format_topic(topic: TopicFacts, now: int) -> str:
    """Format a topic's full line. `now` is the length of the run, over which the rate is averaged."""
    rate = topic.acknowledged * SECOND / max(1, now)
    return (
        f"{topic.topic}: {counted(topic.partitions, 'partition')}, replication factor {topic.replicas}; "
        f"{counted(topic.leader_changes, 'leader change')}, "
        f"highest leader epoch {topic.highest_leader_epoch}, "
        f"leaderless for {_format_whole_ms(topic.offline_time)} (summed over partitions); "
        f"{counted(topic.records, 'record')}, {write_bytes(topic.bytes)}; {topic.acknowledged:,} acknowledged, "
        f"{rate:,.1f} per second"
    )


def _format_group(group: GroupFacts) -> str:
    lag = f"a lag of {counted(group.lag, 'uncommitted record')}"
    noun = "generation" if group.protocol == "classic" else "epoch"
    clauses = [
        f'the consumer group "{group.group}" ends in {noun} {group.generation} ({group.state}), with '
        f"{counted(group.members, 'member')} and {lag}"
    ]

    # Zero times are omitted. Only simulated members are timed, so a zero would be misleading for real ones.
    if group.stopped_time >= MS:
        clauses.append(f"rebalances left members without partitions for {_format_whole_ms(group.stopped_time)}")
    partition, longest_gap = max(group.unread_times, key=lambda pair: pair[1], default=("", 0))
    if longest_gap >= MS:
        clauses.append(f"{partition} had the longest gap in consumption, at {_format_whole_ms(longest_gap)}")
    return "; ".join(clauses)


def _format_whole_ms(microseconds: int) -> str:
    """Format a duration, rounded down to whole milliseconds."""
    return write_duration(microseconds // MS * MS)
