"""The ring in the cluster `production`: the defaults of Cassandra and of its Java driver.

The servers' values are from `Config`, `TableParams`, `FailureDetector` and `HintsService`, and the clients' from the
driver's `reference.conf`.
"""

from algorithms.machine import counted
from algorithms.ring.connections import channel_of
from algorithms.ring.settings import RingSettings
from algorithms.units import MS, SECOND
from playground.system_api import Default, Production, RealTimings
from playground.systems.ring.assumptions import ASSUMPTIONS
from playground.systems.ring.real_setting_names import PERCENTILE_99, SPELLING
from playground.systems.ring.workload import RingWorkload

KEYS = 240
HOUR = 3_600 * SECOND


def design(settings: RingSettings, nodes: tuple[str, ...]) -> str:
    return f"{counted(settings.n, 'replica')}, R={settings.r}, W={settings.w}"


PRODUCTION = Production(
    product="Cassandra 5.0",
    longest_reaction=35 * SECOND,
    workload=RingWorkload(keys=KEYS, skew=1.0, get=1, put=1, delete=0),
    settings={
        "n": Default(3, "replication_factor", "a keyspace must state it"),
        "r": Default(2, "read_consistency", "QUORUM; the driver's default is LOCAL_ONE"),
        "w": Default(2, "write_consistency", "QUORUM; the driver's default is LOCAL_ONE"),
        "virtual_nodes": Default(16, "num_tokens"),
        "allocate_tokens_for": Default(3, "allocate_tokens_for_local_replication_factor", "0 gives random tokens"),
        "hash": Default("murmur3", "partitioner"),
        "rack_repeats": Default(True, "replication.class=NetworkTopologyStrategy", "zones are racks of one datacenter"),
        "conflicts": Default("last_write_wins"),
        "blind_writes": Default(True),
        "sloppy_quorum": Default(False, remark="hints do not count towards a quorum"),
        "hinted_handoff": Default(True, "hinted_handoff_enabled"),
        "hint_lifetime": Default(3 * HOUR, "max_hint_window"),
        "hint_interval": Default(10 * SECOND, "hints_flush_period"),
        "hint_files": Default(True),
        "read_repair": Default(False, remark="no repair in the background"),
        "blocking_read_repair": Default(True, "read_repair=BLOCKING"),
        "anti_entropy": Default(False, remark="only an operator runs `nodetool repair`"),
        "manual_repair": Default(True),
        "tombstone_grace": Default(240 * HOUR, "gc_grace_seconds=864000"),
        "commitlog_sync": Default("periodic", "commitlog_sync"),
        "commitlog_sync_period": Default(10 * SECOND, "commitlog_sync_period"),
        "operation_timeout": Default(2 * SECOND, "write_request_timeout"),
        "read_timeout": Default(5 * SECOND, "read_request_timeout"),
        "replica_timeout": Default(0, remark="a hint is kept when the write times out"),
        "speculative_retry": Default(PERCENTILE_99, "speculative_retry=99p", "measured if there is a capacity"),
        "transfer_rate": Default(24 * 2**20, "stream_throughput_outbound=24MiB/s"),
        "probe_interval": Default(SECOND, remark="the gossip interval"),
        "probe_timeout": Default(500 * MS),
        "suspicion_time": Default(
            17 * SECOND, "phi_convict_threshold=8", "8 ln 10 = 18 s of silence, of which the probes take one or two"
        ),
        "suspects_are_alive": Default(True),
        "kill_resets_connections": Default(True),
        "remove_dead_after": Default(0, remark="only an operator removes a node"),
        "preloaded_keys": Default(KEYS, remark="so that a new node has something to fetch"),
    },
    client={
        "retry_policy": Default("driver", "advanced.retry-policy.class=DefaultRetryPolicy"),
        "request_timeout": Default(2 * SECOND, "basic.request.timeout"),
        "avoid_down_nodes": Default(True),
    },
    channel_of=channel_of,
    design=design,
    spelling=SPELLING,
    assumptions=ASSUMPTIONS,
    measured_start=5300 * MS,
)

_TIMES = (
    "probe_interval",
    "probe_timeout",
    "suspicion_time",
    "operation_timeout",
    "hint_interval",
    "remove_dead_after",
)
CASSANDRA_TIMINGS = RealTimings("Cassandra", {name: PRODUCTION.settings[name].value for name in _TIMES})
"""What `real_timings` takes over from production."""
