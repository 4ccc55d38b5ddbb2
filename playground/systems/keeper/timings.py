"""ZooKeeper's own defaults, and the ticks of its sample configuration, for `real_timings = true`."""

from __future__ import annotations

from algorithms.units import MS, SECOND
from playground.session.plugin.timings import RealTimings

TICK = 2 * SECOND

REAL_TIMINGS = RealTimings(
    "ZooKeeper",
    settings={
        "tick_time": TICK,
        "init_limit": 10,
        "sync_limit": 5,
        "min_session_timeout": 2 * TICK,
        "max_session_timeout": 20 * TICK,
        "notification_timeout_shortest": 200 * MS,
        "notification_timeout_longest": 60 * SECOND,
        "finalize_wait": 200 * MS,
        "container_interval": 60 * SECOND,
        "kill_resets_connections": True,
    },
    client={"session_timeout": 30 * SECOND, "connect_timeout": 2 * SECOND, "request_timeout": 40 * SECOND},
)
