"""Raft in the cluster `production`: the defaults of etcd and of its client."""

from __future__ import annotations

from algorithms.units import MS, SECOND
from playground.session.plugin.production import Default, Production
from playground.session.workload import KvWorkload

PRODUCTION = Production(
    product="etcd",
    longest_reaction=10 * SECOND,
    workload=KvWorkload(keys=3, get=1, cas=0, append=0),
    settings={
        "heartbeat_interval": Default(100 * MS, "--heartbeat-interval"),
        "election_timeout_shortest": Default(SECOND, "--election-timeout"),
        "election_timeout_longest": Default(2 * SECOND, remark="twice --election-timeout"),
    },
    client={"request_timeout": Default(7 * SECOND, "ReqTimeout")},
)
