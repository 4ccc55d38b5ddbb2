"""Kafka's own defaults, for `real_timings = true`.

Three timeouts stay short: `replica_fetch_timeout`, `controller_heartbeat_interval` and a simulated client's
`request_timeout`. They stand in for what TCP and KRaft's long polls do at once.
"""

from __future__ import annotations

from algorithms.units import MS, SECOND
from playground.session.plugin.timings import RealTimings

MINUTE = 60 * SECOND
DAY = 24 * 60 * MINUTE

REAL_TIMINGS = RealTimings(
    "Kafka",
    settings={
        "broker_heartbeat_interval": 2 * SECOND,
        "broker_session_timeout": 9 * SECOND,
        # controller.quorum.fetch.timeout.ms, and up to controller.quorum.election.backoff.max.ms more.
        "controller_election_timeout_shortest": 2 * SECOND,
        "controller_election_timeout_longest": 3 * SECOND,
        "leader_imbalance_check_interval": 5 * MINUTE,
        "replica_lag_time_max": 30 * SECOND,
        "replica_high_watermark_checkpoint_interval": 5 * SECOND,
        "group_initial_rebalance_delay": 3 * SECOND,
        "group_min_session_timeout": 6 * SECOND,
        "group_max_session_timeout": 30 * MINUTE,
        "group_consumer_session_timeout": 45 * SECOND,
        "group_consumer_heartbeat_interval": 5 * SECOND,
        "offsets_commit_timeout": 5 * SECOND,
        "transaction_max_timeout": 15 * MINUTE,
        "transaction_check_interval": 10 * SECOND,
        "producer_id_expiration": DAY,
        # The size of a segment decides when its records can be compacted or deleted.
        "segment_bytes": 1 << 30,
        "segment_time": 7 * DAY,
        "delete_retention_time": DAY,
        "log_retention_check_interval": 15 * SECOND,
        "retention_rolls_segment": True,
    },
    client={
        "retry_backoff": 100 * MS,
        "default_api_timeout": MINUTE,
        "metadata_max_age": 5 * MINUTE,
        "transaction_timeout": MINUTE,
        "delivery_timeout": 2 * MINUTE,
        "fetch_max_wait": 500 * MS,
        "auto_commit_interval": 5 * SECOND,
        "session_timeout": 45 * SECOND,
        "heartbeat_interval": 3 * SECOND,
        "max_poll_interval": 5 * MINUTE,
    },
)
