"""The settings `consumers=N` and `topics=N`, which size the consumer group and what it reads, and its protocol."""

from __future__ import annotations

import json
from collections.abc import Iterator
from typing import TYPE_CHECKING

from algorithms.broker.settings import BrokerSettings
from algorithms.machine import counted
from playground.io.ranges import CLIENTS, Range
from playground.io.tables import Table
from playground.session.language.names import next_name
from playground.session.plugin.faults import write_list
from playground.systems.broker import rebalance_protocol
from playground.systems.broker.language.consumers import SPARE, settings_of, subscribed_topics
from playground.systems.broker.workload import BrokerWorkload

if TYPE_CHECKING:
    from playground.session.spec import ServiceSpec
    from playground.session.workload import WorkloadSpec

SIZES = ("consumers", "topics")
SHORTHANDS = (*SIZES, rebalance_protocol.KEY)
CONSUMERS = Range(0, 50)
TOPICS = Range(1, 20)


def spelt_out(service: ServiceSpec, work: WorkloadSpec | None, clients: tuple[str, ...], asked: Table) -> Iterator[str]:
    """Yield the settings that the shorthands in `asked` stand for. Raises BadInput."""
    if rebalance_protocol.KEY in asked.values:
        yield from rebalance_protocol.settings_for(service, asked)
    if not asked.values.keys().isdisjoint(SIZES):
        yield from _sized(service, work, clients, asked)


def _sized(service: ServiceSpec, work: WorkloadSpec | None, clients: tuple[str, ...], asked: Table) -> Iterator[str]:
    """The first clients of the first group subscribe to all topics. Its other clients wait for `add consumer`."""
    assert isinstance(service.settings, BrokerSettings), f"Brokers have BrokerSettings, not {service.settings}."
    groups = (settings_of(service, name).group_id for name in clients)
    group = next(filter(None, groups), "")
    topics = subscribed_topics(service, group) or service.settings.initial_topics
    if not (group and topics):
        key = next(key for key in SIZES if key in asked.values)
        raise asked.wrong(key, f'"{key}" needs a cluster whose settings have a consumer group and its topic')

    if "topics" in asked.values:
        unread = [topic for topic in service.settings.initial_topics if topic not in topics]
        topics = _topics(topics, asked.whole("topics", allowed=TOPICS), unread)
        yield f"{service.name}.initial_topics={write_list((*topics, *unread))}"
        if isinstance(work, BrokerWorkload) and work.topic == topics[0]:
            yield f"workload.{service.name}.further_topics={write_list(topics[1:])}"

    members = [name for name in clients if settings_of(service, name).group_id == group]
    consumers = [name for name in members if settings_of(service, name).subscribe]
    if "consumers" in asked.values:
        count = asked.whole("consumers", allowed=CONSUMERS)
        members += _further_members(service, clients, members, count, asked)
        consumers = members[:count]

    if new := [name for name in members if name not in clients]:
        yield f"clients={write_list((*clients, *new))}"
    for name in members:
        table = f"{service.name}.client.{name}"
        yield f"{table}.group_id={json.dumps(group)}"
        yield f"{table}.subscribe={write_list(topics if name in consumers else ())}"


def _topics(present: tuple[str, ...], count: int, taken: list[str]) -> tuple[str, ...]:
    """So many of the present topics, and then `topic2`, `topic3` and so on."""
    topics = list(present[:count])
    while len(topics) < count:
        topics.append(next_name("topic1", (*topics, *taken)))
    return tuple(topics)


def _further_members(
    service: ServiceSpec, clients: tuple[str, ...], members: list[str], count: int, asked: Table
) -> list[str]:
    """The clients that the group needs beside its `members`, for `count` consumers and a few that are added later."""
    if "clients" not in asked.values:
        missing = min(count + SPARE - len(members), int(CLIENTS.most) - len(clients))
        further: list[str] = []
        for _ in range(missing):
            further.append(next_name(members[-1], (*clients, *further)))
    else:
        later = clients[clients.index(members[-1]) + 1 :]
        further = [name for name in later if not settings_of(service, name).group_id]
    if (most := len(members) + len(further)) < count:
        fact = f"{counted(count, 'consumer')} need a client machine each, and there are only {most} for them"
        raise asked.wrong("consumers", fact)
    return further
