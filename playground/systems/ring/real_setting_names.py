"""How Cassandra's settings are written: in `cassandra.yaml` before and since 4.1, in CQL, and for the Java driver."""

import math
import re
from typing import Any

from algorithms.units import MS, SECOND
from playground.io import CENTURY, BadInput, brief
from playground.system_api import Changes, Notation, Spelling

PERCENTILE_99 = 10 * MS
"""The time that stands for a percentile of the read latencies. With a capacity, servers measure it instead."""
QUORUM = "QUORUM"
ALL = "ALL"
LEVELS = {
    "ONE": 1, QUORUM: QUORUM, ALL: ALL, "TWO": 2, "THREE": 3,
    "LOCAL_ONE": 1, "LOCAL_QUORUM": QUORUM, "EACH_QUORUM": QUORUM,
}  # fmt: skip
"""There is one datacenter. `completed` counts the replicas of the levels that depend on the replication factor."""
BOTH_LEVELS = ("consistency", "consistency_level", "basic.request.consistency")
RACK_AWARE = {"NetworkTopologyStrategy": True, "SimpleStrategy": False}
RATES = {"B/s": 1, "KiB/s": 2**10, "MiB/s": 2**20}
BYTES_OF_MEGABIT = 125_000


def _replicas(text: str) -> int:
    if not re.fullmatch(r"[0-9]{1,9}", text):
        raise BadInput(f'cannot be "{brief(text)}"; expected a number of replicas or one of {", ".join(LEVELS)}')
    return int(text)


def _replication(text: str) -> dict[str, Any]:
    """A keyspace's option in CQL."""
    options = dict(re.findall(r"""["']([\w-]+)["']\s*:\s*["']?([\w./]+)""", text))
    strategy = options.pop("class", "").rpartition(".")[2]
    if len(options) > 1:
        raise BadInput("lists several datacenters, but the playground models only one; for racks, set zones=3")
    factor = "".join(options.values())
    if strategy not in RACK_AWARE or not re.fullmatch(r"[0-9]{1,9}", factor):
        raise BadInput("must have the form {'class': 'NetworkTopologyStrategy', 'dc1': 3}")
    return {"n": int(factor), "rack_repeats": RACK_AWARE[strategy]}


def _suspicion_time(text: str) -> int:
    """Gossip comes each second, so phi is reached after phi ln 10 seconds. The probes take the first of them."""
    if not re.fullmatch(r"[0-9]{1,2}(\.[0-9]+)?", text) or not 5 <= float(text) <= 16:
        raise BadInput(f'must be a number from 5 to 16, not "{brief(text)}"')
    return (round(float(text) * math.log(10)) - 1) * SECOND


class _Percentile(int):
    """A value such as `99p`, which `completed` must be able to tell from a fixed time of the same length."""

    percent: float = 99
    shortest = 0
    longest = 0
    """The bounds that `MAX(...)` and `MIN(...)` put on the wait (us); 0 means none."""


_BOUNDS = ("speculative_retry_min", "speculative_retry_max")
_NUMBER = r"([0-9]{1,9}(?:\.[0-9]*)?|\.[0-9]+)"
_FIXED = re.compile(rf"{_NUMBER} ?ms", re.IGNORECASE)
_PERCENTILE = re.compile(rf"{_NUMBER}p(?:ercentile)?", re.IGNORECASE)
_HYBRID = re.compile(r"(min|max)\(([^,]*),([^,]*)\)", re.IGNORECASE)


def _speculative_retry(text: str) -> int:
    """Read a time, a percentile, or a combination of both (`SpeculativeRetryPolicy.fromString`)."""
    if hybrid := _HYBRID.fullmatch(text):
        return _hybrid_policy(text, hybrid[1].lower(), (hybrid[2].strip(), hybrid[3].strip()))
    if fixed := _FIXED.fullmatch(text):
        return round(float(fixed[1]) * MS)
    if percentile := _PERCENTILE.fullmatch(text):
        return _percentile_policy(text, float(percentile[1]))
    examples = "10ms, 99p, MIN(99p,50ms), MAX(99p,50ms), ALWAYS or NONE"
    raise BadInput(f'cannot be "{brief(text)}"; expected a value like {examples}')


def _percentile_policy(text: str, percent: float) -> _Percentile:
    if not 0 < percent < 100:
        raise BadInput(f'cannot be "{brief(text)}"; a percentile must be above 0 and below 100')
    policy = _Percentile(PERCENTILE_99)
    policy.percent = percent
    return policy


def _hybrid_policy(text: str, function: str, arguments: tuple[str, str]) -> int:
    times = [found for argument in arguments if (found := _FIXED.fullmatch(argument))]
    percentiles = [found for argument in arguments if (found := _PERCENTILE.fullmatch(argument))]
    if not times or not percentiles:
        raise BadInput(f'cannot be "{brief(text)}"; MIN and MAX take one percentile and one time, as in MIN(99p,50ms)')

    policy = _percentile_policy(text, float(percentiles[0][1]))
    time = round(float(times[0][1]) * MS)
    if function == "max":
        policy.shortest = time
    elif time:
        policy.longest = time
    else:
        return 0  # The minimum is always 0 ms, but a bound of 0 would mean no limit.
    return policy


def _speculation_settings(changes: Changes) -> dict[str, Any]:
    """Return the further settings that a new `speculative_retry` changes."""
    policy = changes.values["speculative_retry"]
    wanted: dict[str, Any] = {path: changes.values.get(path, 0) for path in _BOUNDS}
    if isinstance(policy, _Percentile):
        wanted["speculative_retry_min"] = policy.shortest
        wanted["speculative_retry_max"] = policy.longest
        wanted["speculative_percentile"] = changes.values.get("speculative_percentile") or policy.percent
    elif policy == PERCENTILE_99:
        wanted["speculative_percentile"] = 0
    return {path: value for path, value in wanted.items() if value != changes.after(path)}


def _sync_mode(text: str) -> str:
    if text.lower() == "group":
        raise BadInput('cannot be "group", which is not modelled; batch is as durable, but syncs without a delay')
    raise BadInput(f'cannot be "{brief(text)}"; valid values: periodic, batch')


def _rate(text: str) -> int:
    found = re.fullmatch(r"([0-9]{1,12}) ?(\S+)", text)
    if not found or found[2] not in RATES:
        raise BadInput(f'must be a rate like 24MiB/s, in one of {", ".join(RATES)}, not "{brief(text)}"')
    return int(found[1]) * RATES[found[2]]


def _megabits(text: str) -> int:
    if not re.fullmatch(r"[0-9]{1,9}", text):
        raise BadInput(f'must be a non-negative integer of up to 9 digits, not "{brief(text)}"')
    return int(text) * BYTES_OF_MEGABIT


def _classes(package: str, values: dict[str, Any]) -> Notation:
    """Java classes, with or without their package."""
    return Notation(values | {f"{package}.{name}": value for name, value in values.items()}, only_words=True)


NOTATIONS = {
    **dict.fromkeys(("r", "w"), Notation(LEVELS, read=_replicas)),
    **dict.fromkeys(
        BOTH_LEVELS, Notation({word: {"r": level, "w": level} for word, level in LEVELS.items()}, only_words=True)
    ),
    "replication": Notation(read=_replication),
    "replication.class": _classes("org.apache.cassandra.locator", RACK_AWARE),
    "partitioner": _classes("org.apache.cassandra.dht", {"Murmur3Partitioner": "murmur3", "RandomPartitioner": "md5"}),
    "allocate_tokens_for": Notation({"null": 0, "none": 0}),
    "read_repair": Notation({"BLOCKING": True, "NONE": False}, only_words=True),
    "commitlog_sync": Notation({"batch": "batch", "periodic": "periodic"}, read=_sync_mode, has_own_syntax=True),
    "speculative_retry": Notation(
        {
            **dict.fromkeys(("99p", "99.0p", "99PERCENTILE", "99.0PERCENTILE"), _Percentile(PERCENTILE_99)),
            **dict.fromkeys(("NONE", "NEVER"), CENTURY),
            "ALWAYS": 0,
        },
        read=_speculative_retry,
        has_own_syntax=True,
    ),
    "phi_convict_threshold": Notation(
        {str(phi): _suspicion_time(str(phi)) for phi in range(5, 17)}, read=_suspicion_time
    ),
    "stream_throughput_outbound": Notation({"24MiB/s": _rate("24MiB/s")}, read=_rate),
    "stream_throughput_outbound_megabits_per_sec": Notation(read=_megabits),
    **dict.fromkeys(("operation_timeout", "read_timeout"), Notation(least=10 * MS)),  # LOWEST_ACCEPTED_TIMEOUT
    "basic.request.timeout": Notation(unit=MS),
    "advanced.retry-policy.class": Notation({"DefaultRetryPolicy": "driver"}, only_words=True),
}


def completed(changes: Changes) -> dict[str, Any]:
    """What QUORUM, ALL and NONE amount to. A quorum stays one when `replication_factor` changes."""
    is_simple = "rack_repeats" in changes.real and not changes.after("rack_repeats")
    if is_simple and changes.cluster.get("zones") and changes.cluster.get("zone_aware", True):
        raise BadInput("SimpleStrategy ignores racks; to use it, also set zone_aware=false")
    replicas = {QUORUM: changes.after("n") // 2 + 1, ALL: changes.after("n")}
    found = {}
    for path in ("r", "w"):
        was_quorum = changes.before(path) == changes.before("n") // 2 + 1
        if path in changes.values:
            found[path] = replicas.get(changes.values[path], changes.values[path])
        elif "n" in changes.real and was_quorum and changes.before(path) != replicas[QUORUM]:
            found[path] = replicas[QUORUM]
    if "speculative_retry" in changes.values:
        found |= _speculation_settings(changes)
    if "speculative_retry" in changes.real:  # A read looks at its deadline only after this wait.
        timeout = changes.after("read_timeout") or changes.after("operation_timeout")
        found["speculative_retry"] = min(changes.after("speculative_retry"), timeout)
    return found


UNMODELLED = """
    cluster_name seed_provider seeds listen_* broadcast_* rpc_* *storage_port *native_transport* internode_* inter_dc_*
    *_directory *_directories concurrent_* memtable* commitlog_* compaction* *_cache_* cdc* *sstable* trickle_fsync*
    *_failure_policy disk_access_mode disk_optimization_* auto_bootstrap auto_snapshot* snapshot_before_compaction
    incremental_backups default_keyspace_rf dynamic_snitch* cross_node_timeout streaming_* repair_*
    hinted_handoff_throttle* hinted_handoff_disabled_* max_hints_* hints_compression hint_window_* batchlog_*
    range_request_* counter_* truncate_* cas_* paxos_variant slow_query_* *_warn_threshold* *_fail*_threshold*
    authenticator authorizer role_manager roles_* permissions_* credentials_* *_encryption_options column_index_*
    index_summary_* materialized_views_* user_defined_* transient_* storage_compatibility_mode max_mutation_size*
    auth_*_level ideal_consistency_level *_consistency_levels_* *serial_consistency* ring_delay* max_heap_size
    durable_writes default_time_to_live bloom_filter_* caching compression crc_check_chance *_index_interval
    additional_write_policy advanced.* basic.contact-points basic.load-balancing-policy.* basic.request.page-size
    basic.request.default-idempotence
"""

SPELLING = Spelling(
    prefixes=("cassandra", "datastax-java-driver"),
    synonyms={
        "replicas": "n",
        "replication": "n",
        "replication.replication_factor": "n",
        **dict.fromkeys(BOTH_LEVELS, "w"),
        "read_consistency_level": "r",
        "write_consistency_level": "w",
        # Before Cassandra 4.1.
        "max_hint_window_in_ms": "hint_lifetime",
        "commitlog_sync_period_in_ms": "commitlog_sync_period",
        "hints_flush_period_in_ms": "hint_interval",
        "write_request_timeout_in_ms": "operation_timeout",
        "read_request_timeout_in_ms": "read_timeout",
        "stream_throughput_outbound_megabits_per_sec": "transfer_rate",
    },
    notations=NOTATIONS,
    unmodelled=UNMODELLED,
    instead={
        "endpoint_snitch rack dc": "the cluster has one datacenter, with zones as its racks (for example, zones=3)",
        "request_timeout request_timeout_in_ms": (
            "use read_request_timeout, write_request_timeout or the driver's basic.request.timeout"
        ),
        "commitlog_sync_group_window* commitlog_sync_batch_window*": "use commitlog_sync=batch, which needs no window",
        "periodic_commitlog_sync_lag_block*": "writes block after 1.5 times commitlog_sync_period, as by default",
        "*read_repair_chance": "Cassandra 4.0 replaced it with read_repair=BLOCKING or NONE",
        "allocate_tokens_for_keyspace": "use allocate_tokens_for_local_replication_factor",
        "initial_token": 'specify tokens as percentages of the ring, as in ring.initial_tokens=["n1=0 50"]',
    },
    relative=("r", "w", "speculative_retry"),
    completed=completed,
)
