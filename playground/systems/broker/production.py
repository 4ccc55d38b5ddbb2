"""The brokers in the cluster `production`: the defaults of Kafka and of its Java clients."""

from __future__ import annotations

from algorithms.units import SECOND
from playground.session.plugin.production import Default, Production
from playground.systems.broker.settings import REAL_TIMINGS
from playground.systems.broker.workload import BrokerWorkload

TOPIC, GROUP = "orders", "billing"

PRODUCTION = Production(
    product="Kafka 4.3",
    longest_reaction=60 * SECOND,
    workload=BrokerWorkload(keys=240, topic=TOPIC),
    settings={
        **{name: Default(value) for name, value in REAL_TIMINGS.settings.items()},
        "initial_topics": Default((TOPIC,)),
        "num_partitions": Default(6, "num.partitions"),
        "min_insync_replicas": Default(2, "min.insync.replicas"),
    },
    client={name: Default(value) for name, value in REAL_TIMINGS.client.items()},
    own_clients={f"c{n}": {"group_id": GROUP, "subscribe": (TOPIC,) if n <= 3 else ()} for n in range(1, 8)},
)
