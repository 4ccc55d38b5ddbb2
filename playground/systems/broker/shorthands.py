"""The settings that stand for several others: `consumers`, `topics`, `rebalance_protocol` and `topic.NAME.*`."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING

from playground.io import Range, Table
from playground.language import next_name
from playground.systems.broker import rebalance_protocol
from playground.systems.broker.client_plan import ClientPlan
from playground.systems.broker.language.consumers import SPARE
from playground.systems.broker.topic_declarations import declare_topics
from playground.systems.broker.topic_keys import CONSUMERS, MOST_TOPICS, PREFIX
from playground.systems.broker.workload import BrokerWorkload

if TYPE_CHECKING:
    from playground.model import ServiceSpec, WorkloadSpec

SIZES = ("consumers", "topics")
SHORTHANDS = (*SIZES, rebalance_protocol.KEY)
TOPICS = Range(1, MOST_TOPICS)


def spelt_out(service: ServiceSpec, work: WorkloadSpec | None, clients: tuple[str, ...], asked: Table) -> Iterator[str]:
    """Yield the settings that the shorthands in `asked` stand for. Raises BadInput."""
    if rebalance_protocol.KEY in asked.values:
        yield from rebalance_protocol.settings_for(service, asked)
    plan = ClientPlan(service, clients, asked)
    if not asked.values.keys().isdisjoint(SIZES):
        _resize_first_group(plan, work, asked)
    if any(key.startswith(PREFIX) for key in asked.values):
        yield from declare_topics(service, work, plan, asked)
    yield from plan.settings()


def _resize_first_group(plan: ClientPlan, work: WorkloadSpec | None, asked: Table) -> None:
    """Subscribe the first clients of the first group to all its topics. Its other clients wait for `add consumer`."""
    group = plan.first_group
    topics = plan.topics_of(group) or tuple(plan.topics)
    if not (group and topics):
        key = next(key for key in SIZES if key in asked.values)
        raise asked.wrong(key, f'"{key}" needs a cluster whose settings have a consumer group and its topic')

    if "topics" in asked.values:
        unread = [topic for topic in plan.topics if topic not in topics]
        topics = _topics(topics, asked.whole("topics", allowed=TOPICS), unread)
        plan.topics = [*topics, *unread]
        if isinstance(work, BrokerWorkload) and work.topic == topics[0]:
            plan.shared_topics = topics[1:]

    count = asked.whole("consumers", allowed=CONSUMERS) if "consumers" in asked.values else None
    plan.resize(group, topics, count, key="consumers", spare=SPARE)


def _topics(present: tuple[str, ...], count: int, taken: list[str]) -> tuple[str, ...]:
    """So many of the present topics, and then `topic2`, `topic3` and so on."""
    topics = list(present[:count])
    while len(topics) < count:
        topics.append(next_name("topic1", (*topics, *taken)))
    return tuple(topics)
