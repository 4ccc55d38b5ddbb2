"""The ring in the cluster `production`: the defaults of Cassandra and of its Java driver."""

from __future__ import annotations

from algorithms.units import MS, SECOND
from playground.session.plugin.production import Default, Production
from playground.systems.ring.workload import RingWorkload

PRODUCTION = Production(
    product="Cassandra 5",
    longest_reaction=30 * SECOND,
    workload=RingWorkload(keys=240, skew=1.0, get=1, put=1, delete=0),
    settings={
        "virtual_nodes": Default(16, "num_tokens"),
        "probe_interval": Default(SECOND),
        "probe_timeout": Default(500 * MS),
        "suspicion_time": Default(17 * SECOND, "phi_convict_threshold"),
        "operation_timeout": Default(2 * SECOND, "write_request_timeout"),
        "hint_interval": Default(10 * SECOND),
    },
    client={"avoid_down_nodes": Default(True)},
)
