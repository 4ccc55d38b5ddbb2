"""The questions "what if" about the broker."""

from __future__ import annotations

from collections.abc import Callable, Iterator

from algorithms.broker.client_settings import BrokerClientSettings
from algorithms.broker.declared_topics import read_topics
from algorithms.broker.settings import BrokerSettings
from algorithms.units import SECOND
from playground.io import write_duration
from playground.model import UNREAD_TIME
from playground.system_api import for_all_clients
from playground.systems.broker import (
    COOPERATIVE,
    EAGER,
    KEY,
    KIP_848,
    PROTOCOLS,
    TopicSettings,
    client_settings,
    protocol_of,
)
from playground.text import lasting
from tui.systems.what_if import FaultKind, Question, Situation

LONG_SESSION = 2 * SECOND
LABELS = {EAGER: "eager", COOPERATIVE: "cooperative", KIP_848: "KIP-848"}


def questions(situation: Situation) -> Iterator[Question]:
    """The best first."""
    match situation.fault.kind:
        case FaultKind.KILL:
            yield _other_session_timeout(situation)
            yield _one_replica(situation)
        case FaultKind.KILLS:
            yield _one_in_sync(situation)
            yield _leader_alone(situation)
        case FaultKind.PARTITION | FaultKind.LINK | FaultKind.NONE | FaultKind.LOAD | FaultKind.OTHER:
            yield _leader_alone(situation)
            yield _one_replica(situation)
        case FaultKind.CONSUMER:
            yield from _other_rebalances(situation)


def _other_session_timeout(situation: Situation) -> Question:
    timeout = _settings(situation).broker_session_timeout
    other = LONG_SESSION if 2 * timeout < LONG_SESSION else timeout // 3
    return Question(
        words=f"{situation.title} waited {lasting(other)} to fence an unresponsive node",
        settings=(f"{situation.service.name}.broker_session_timeout={write_duration(other)}",),
        values=(lasting(timeout), lasting(other)),
    )


def _one_replica(situation: Situation) -> Question:
    name = situation.service.name
    return Question(
        words=f"{situation.title} kept only one replica of each partition",
        settings=(
            f"{name}.default_replication_factor=1",
            f"{name}.min_insync_replicas=1",
            *_own_set_to_one(situation, "min_isr"),
            *_own_set_to_one(situation, "replicas"),
        ),
        values=(f"{_of_topics(situation, TopicSettings.replicas)} replicas", "1 replica"),
    )


def _one_in_sync(situation: Situation) -> Question:
    return Question(
        words=f"{situation.title} accepted writes with only one replica left",
        settings=(f"{situation.service.name}.min_insync_replicas=1", *_own_set_to_one(situation, "min_isr")),
        values=(f"{_of_topics(situation, TopicSettings.min_isr)} in sync", "1 in sync"),
    )


def _own_set_to_one(situation: Situation, field: str) -> list[str]:
    """List a setting for each topic that has its own `replicas` or `min_isr`, since the default does not apply."""
    declared = read_topics(_settings(situation).topic_settings).values()
    return [f"{situation.service.name}.topic.{topic.name}.{field}=1" for topic in declared if getattr(topic, field)]


def _of_topics(situation: Situation, lookup: Callable[[TopicSettings, str, int], int]) -> str:
    """Format the values that the topics have for one setting, as in `3` or `2 or 3`."""
    settings = _settings(situation)
    brokers = len(settings.brokers(situation.servers))
    topics = TopicSettings(situation.service)
    values = {lookup(topics, topic, brokers) for topic in settings.initial_topics or [""]}
    return " or ".join(map(str, sorted(values)))


def _leader_alone(situation: Situation) -> Question:
    present = sorted({client.acks for client in client_settings(situation.service)})
    return Question(
        words=f"a write to {situation.title} waited only for the leader",
        settings=for_all_clients(situation.service, "acks", "1"),
        values=(f"acks={' or '.join(present)}", "acks=1"),
    )


def _other_rebalances(situation: Situation) -> Iterator[Question]:
    """Yield a question for each of the other two rebalance protocols, and one for a slower consumer."""
    client = _consumer(situation)
    name = situation.service.name
    present = protocol_of(client)
    words = {
        EAGER: "consumers released all their partitions in a rebalance (eager)",
        COOPERATIVE: "consumers released only the partitions that move (cooperative)",
        KIP_848: f"{situation.title} itself assigned the partitions (KIP-848)",
    }
    for protocol in PROTOCOLS:
        if protocol != present:
            settings = (f"{name}.{KEY}={protocol}",)
            values = (LABELS[present], LABELS[protocol])
            yield Question(words[protocol], settings, values, metric=UNREAD_TIME)

    slow = client.revoke_time + 2 * SECOND
    yield Question(
        words="a consumer took 2 s longer to release its partitions",
        settings=(f"{name}.client.revoke_time={write_duration(slow)}",),
        values=(lasting(client.revoke_time), lasting(slow)),
        metric=UNREAD_TIME,
    )


def _settings(situation: Situation) -> BrokerSettings:
    settings = situation.service.settings
    assert isinstance(settings, BrokerSettings), "A system is asked only about its own services."
    return settings


def _consumer(situation: Situation) -> BrokerClientSettings:
    """Return the settings of the first consumer, or else those of a default client."""
    clients = client_settings(situation.service)
    return next((client for client in clients if client.subscribe), clients[0])
