"""The settings of brokers under Kafka's names, and those that clients may change while the brokers run (KIP-226)."""

from collections.abc import Mapping

from algorithms.broker.messages import DescribeClusterResponse
from algorithms.units import SECOND
from playground.protocols.kafka.call import Context
from playground.protocols.kafka.codec import Fields
from playground.protocols.kafka.topic_settings import (
    AT_START,
    BY_DEFAULT,
    MOST_LONG,
    OF_ALL_BROKERS,
    OF_BROKER,
    entry,
    text_of,
    texts_of,
    whole_number,
)

AT_THE_BROKER = {
    "cleanup.policy": "log.cleanup.policy",
    "delete.retention.ms": "log.cleaner.delete.retention.ms",
    "flush.messages": "log.flush.interval.messages",
    "max.message.bytes": "message.max.bytes",
    "retention.bytes": "log.retention.bytes",
    "retention.ms": "log.retention.ms",
    "segment.bytes": "log.segment.bytes",
    "segment.ms": "log.roll.ms",
}
"""A broker's names for the defaults of topics, where they differ."""
LOG_DIR = "/var/lib/kafka"
FIXED = {
    "compression.type": "producer",
    "delete.topic.enable": "true",
    "log.cleaner.enable": "true",
    "log.dirs": LOG_DIR,
    "log.message.timestamp.type": "CreateTime",
    "offset.metadata.max.bytes": "4096",
}
"""What tools ask for, and what is the same in every simulated broker."""
FOLLOWER_RATE = "follower.replication.throttled.rate"
DYNAMIC = {
    "background.threads": "10",
    "log.cleaner.threads": "1",
    "num.io.threads": "8",
    "num.network.threads": "3",
    "num.replica.fetchers": "1",
    FOLLOWER_RATE: None,
    "leader.replication.throttled.rate": None,
    "replica.alter.log.dirs.io.max.bytes.per.second": None,
}
"""The settings that clients can change, with their defaults. Accepting a setting such as min.insync.replicas
without its effect would let a program pass for the wrong reason."""
ALL_BROKERS = ""
"""In place of a broker's id."""


def simulated(cluster: DescribeClusterResponse, broker_id: str) -> dict[str, str]:
    """The settings that the simulated broker has told of."""
    texts = {AT_THE_BROKER.get(name, name): text for name, text in texts_of(cluster.defaults).items()}
    for field, value in cluster.settings:
        name = field.replace("_", ".") + (
            ".ms" if field.endswith(("_timeout", "_delay", "_interval", "_time_max")) else ""
        )
        texts[name] = text_of(name, value)
    return texts | {"broker.id": broker_id, "node.id": broker_id}


def set_by_clients(cluster: DescribeClusterResponse) -> dict[str, dict[str, str]]:
    """The altered settings, by the id of their broker."""
    return {config.broker_id: dict(config.settings) for config in cluster.broker_configs}


def described(context: Context, cluster: DescribeClusterResponse, broker_id: str) -> list[Fields]:
    """Every setting of one broker, or those that were set for all."""
    changed = set_by_clients(cluster)
    sources: dict[int, Mapping[str, str]] = {OF_ALL_BROKERS: changed.get(ALL_BROKERS, {})}
    if broker_id != ALL_BROKERS:
        defaults = {name: text for name, text in DYNAMIC.items() if text is not None}
        at_start = simulated(cluster, broker_id) | _derived(context, cluster, broker_id)
        sources = {OF_BROKER: changed.get(broker_id, {}), **sources, AT_START: at_start, BY_DEFAULT: FIXED | defaults}
    return [
        entry(name, {source: texts[name] for source, texts in sources.items() if name in texts}, name not in DYNAMIC)
        for name in sorted({name for texts in sources.values() for name in texts})
    ]


def _derived(context: Context, cluster: DescribeClusterResponse, broker_id: str) -> dict[str, str]:
    address = context.address(context.brokers.name_of(int(broker_id)))
    listener = f"PLAINTEXT://{address['host']}:{address['port']}"
    retention = cluster.defaults.retention_time
    hours = retention // (3_600 * SECOND) if retention else -1
    return {"advertised.listeners": listener, "listeners": listener, "log.retention.hours": str(hours)}


def altered(before: Mapping[str, str], changes: Mapping[str, str | None]) -> dict[str, str]:
    """A broker's dynamic settings after the changes, in which None removes one. Raises ValueError."""
    after = {name: text for name, text in before.items() if name not in changes}
    for name, text in changes.items():
        if text is not None and name not in DYNAMIC:
            raise ValueError(f"{name} cannot change while the brokers run; start them with playground serve --set")
        if text is not None:
            after[name] = whole_number(name, text.strip(), 0, MOST_LONG)
    return after
