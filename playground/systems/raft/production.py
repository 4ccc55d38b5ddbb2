"""Raft in the cluster `production`: the defaults of etcd and of its Go client.

The servers' values are from `embed/config.go` and from the package `etcdserver`.
"""

from collections.abc import Iterator, Mapping
from typing import Any

from algorithms.raft.etcd import request_timeout
from algorithms.raft.rafthttp import channel_of
from algorithms.raft.settings import RaftSettings
from algorithms.replicated.client_settings import LogClientSettings
from algorithms.units import MS, SECOND
from playground.io import BadInput, read_duration, write_duration
from playground.model import KvWorkload, ServiceSpec
from playground.system_api import Default, Production, RealTimings
from playground.systems.raft.assumptions import ASSUMPTIONS, DIFFERENCES
from playground.systems.raft.real_setting_names import SPELLING
from playground.systems.raft.wiped import guard_start


def implied_by_election_timeout(service: ServiceSpec, asked: Mapping[str, Any]) -> Iterator[str]:
    """The settings that follow --election-timeout in etcd. One that the user has changed before stays."""
    settings = service.settings
    client = service.client
    if "election_timeout_shortest" not in asked:
        return
    if not isinstance(settings, RaftSettings) or not isinstance(client, LogClientSettings):
        return
    try:
        timeout = read_duration(str(asked["election_timeout_shortest"]))
    except BadInput:
        return  # It is reported when the setting itself is read.
    before = settings.election_timeout_shortest
    if settings.election_timeout_longest == 2 * before:
        yield f"{service.name}.election_timeout_longest={write_duration(2 * timeout)}"
    if client.request_timeout == request_timeout(before):
        yield f"{service.name}.client.request_timeout={write_duration(request_timeout(timeout))}"


def time_to_start(settings: RaftSettings) -> int:
    """Room for several split votes: 15 s with etcd's defaults."""
    return settings.election_timeout_longest * 15 // 2


PRODUCTION = Production(
    product="etcd 3.6",
    longest_reaction=10 * SECOND,
    workload=KvWorkload(keys=3, get=1, cas=0, append=0),
    settings={
        "heartbeat_interval": Default(100 * MS, "--heartbeat-interval"),
        "election_timeout_shortest": Default(SECOND, "--election-timeout"),
        "election_timeout_longest": Default(2 * SECOND, remark="twice --election-timeout"),
        "election_ticks": Default(True),
        "initial_tick_advance": Default(True, "--initial-election-tick-advance"),
        "pre_vote": Default(True, "--pre-vote"),
        "check_quorum": Default(True),
        "reads": Default("read_index", remark="linearizable unless a client requests a serializable read"),
        "forward_requests": Default(True),
        "kill_resets_connections": Default(True),
        "sync_delays_heartbeats": Default(True),
        "single_server_changes": Default(True),
        "max_batch_bytes": Default(2**20, "maxSizePerMsg"),
        "max_in_flight": Default(512, "maxInflightMsgs"),
        "snapshot_after": Default(10_000, "--snapshot-count"),
        "keep_entries": Default(5_000, "--snapshot-catchup-entries"),
    },
    client={
        "round_robin": Default(True),
        "request_timeout": Default(7 * SECOND, "ReqTimeout", "the server's limit; the client has none of its own"),
    },
    channel_of=channel_of,
    spelling=SPELLING,
    assumptions=ASSUMPTIONS,
    differences=DIFFERENCES,
    also_compared=("disk wipe", "add node", "remove node"),
    measured_start=60 * MS,
    time_to_start=time_to_start,
    exit_time=SECOND,  # `Etcd.Close` waits up to this long for the peers' connections, and usually needs all of it.
    guard_start=guard_start,
    derived=implied_by_election_timeout,
)

_TIMES = ("heartbeat_interval", "election_timeout_shortest", "election_timeout_longest")
ETCD_TIMINGS = RealTimings(
    "etcd",
    settings={name: PRODUCTION.settings[name].value for name in _TIMES},
    client={"request_timeout": PRODUCTION.client["request_timeout"].value},
)
"""What `real_timings` takes over from production."""
