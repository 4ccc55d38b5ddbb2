"""The questions "what if" about the broker."""

from __future__ import annotations

from collections.abc import Iterator

from algorithms.broker.client_settings import BrokerClientSettings
from algorithms.broker.settings import BrokerSettings
from algorithms.units import SECOND
from playground.session.language import write_duration
from playground.status.words import lasting
from tui.systems.what_if import STOPPED_PARTITIONS, FaultKind, Question, Situation

LONG_SESSION = 2 * SECOND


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
        words=f"{situation.title} kept only one copy of each record",
        settings=(f"{name}.default_replication_factor=1", f"{name}.min_insync_replicas=1"),
        values=(f"{_settings(situation).default_replication_factor} copies", "1 copy"),
    )


def _one_in_sync(situation: Situation) -> Question:
    return Question(
        words=f"{situation.title} accepted writes with only one replica left",
        settings=(f"{situation.service.name}.min_insync_replicas=1",),
        values=(f"{_settings(situation).min_insync_replicas} in sync", "1 in sync"),
    )


def _leader_alone(situation: Situation) -> Question:
    return Question(
        words=f"a write to {situation.title} waited only for the leader",
        settings=(f"{situation.service.name}.client.acks=1",),
        values=(f"acks={_client(situation).acks}", "acks=1"),
    )


def _other_rebalances(situation: Situation) -> Iterator[Question]:
    """In an eager rebalance, every consumer stops reading until the last one has let go of its partitions."""
    client = _client(situation)
    prefix = f"{situation.service.name}.client"
    if client.group_protocol != "classic" or client.partition_assignment_strategy == "cooperative_sticky":
        return
    yield Question(
        words="consumers released only the partitions that move",
        settings=(f"{prefix}.partition_assignment_strategy=cooperative_sticky",),
        values=("eager", "cooperative"),
        count=STOPPED_PARTITIONS,
    )
    slow = client.revoke_time + 2 * SECOND
    yield Question(
        words="a consumer took 2 s longer to release its partitions",
        settings=(f"{prefix}.revoke_time={write_duration(slow)}",),
        values=(lasting(client.revoke_time), lasting(slow)),
    )
    yield Question(
        words=f"{situation.title} itself assigned the partitions, as Kafka 4 can",
        settings=(f"{prefix}.group_protocol=consumer",),
        values=("classic", "KIP-848"),
        count=STOPPED_PARTITIONS,
    )


def _settings(situation: Situation) -> BrokerSettings:
    settings = situation.service.settings
    assert isinstance(settings, BrokerSettings), "A system is asked only about its own services."
    return settings


def _client(situation: Situation) -> BrokerClientSettings:
    client = situation.service.client
    assert isinstance(client, BrokerClientSettings), "A system is asked only about its own services."
    return client
