"""The shorthand `rebalance_protocol`, which chooses among Kafka's three ways to rebalance a consumer group.

Kafka has no such setting. There, `group.protocol` chooses KIP-848, and otherwise the assignor decides.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator
from typing import TYPE_CHECKING

from algorithms.broker.client_settings import BrokerClientSettings
from playground.io import Table
from playground.systems.broker.language.consumers import settings_of

if TYPE_CHECKING:
    from playground.model import ServiceSpec

KEY = "rebalance_protocol"
EAGER = "eager"
COOPERATIVE = "cooperative"
KIP_848 = "kip-848"
PROTOCOLS = (EAGER, COOPERATIVE, KIP_848)

_SYNONYMS = {"kip848": KIP_848, "consumer": KIP_848, "cooperative-sticky": COOPERATIVE, "incremental": COOPERATIVE}
_CLASSIC_ONLY = {
    "client.session_timeout": ("session.timeout.ms", "group.consumer.session.timeout.ms"),
    "client.heartbeat_interval": ("heartbeat.interval.ms", "group.consumer.heartbeat.interval.ms"),
    "client.partition_assignment_strategy": ("partition.assignment.strategy", "group.remote.assignor"),
}
"""By path: the name of a setting of the classic protocol, and the name of its counterpart in KIP-848."""


def protocol_of(client: BrokerClientSettings) -> str:
    """Return the one of `PROTOCOLS` that a consumer with these settings uses."""
    if client.group_protocol == "consumer":
        return KIP_848
    return COOPERATIVE if client.partition_assignment_strategy == "cooperative_sticky" else EAGER


def settings_for(service: ServiceSpec, asked: Table) -> Iterator[str]:
    """Yield the settings that give all clients the protocol. Eager members keep an eager assignor. Raises BadInput."""
    protocol = _read_protocol(asked)
    table = f"{service.name}.client"
    if protocol == KIP_848:
        yield f"{table}.group_protocol=consumer"
        return

    yield f"{table}.group_protocol=classic"
    yield f'{table}.group_remote_assignor=""'
    if protocol == COOPERATIVE:
        yield f"{table}.partition_assignment_strategy=cooperative_sticky"
    elif settings_of(service, "").partition_assignment_strategy == "cooperative_sticky":
        yield f"{table}.partition_assignment_strategy=range"


def refuse_contradiction(service: ServiceSpec, asked: Table) -> None:
    """Raise BadInput if another setting has overruled the protocol. A single client may differ, as in a migration."""
    if KEY not in asked.values:
        return
    wanted = _read_protocol(asked)
    client = settings_of(service, "")
    actual = protocol_of(client)
    if actual == wanted:
        return

    other = f"partition.assignment.strategy={client.partition_assignment_strategy}"
    if KIP_848 in (actual, wanted):
        other = f"group.protocol={client.group_protocol}"
    raise asked.wrong(KEY, f"{KEY}={wanted} contradicts {other}; remove one of the two settings")


def ignored_settings(client: BrokerClientSettings, stated: Collection[str]) -> Iterator[str]:
    """Yield a remark for each stated setting that does not apply to a consumer of KIP-848."""
    if protocol_of(client) != KIP_848:
        return
    for path, (name, counterpart) in _CLASSIC_ONLY.items():
        if path in stated:
            yield f"{name} does not apply to consumers of KIP-848, which use {counterpart}"


def _read_protocol(asked: Table) -> str:
    word = str(asked.values[KEY]).lower().replace("_", "-")
    protocol = _SYNONYMS.get(word, word)
    return protocol if protocol in PROTOCOLS else asked.one_of(KEY, PROTOCOLS)
