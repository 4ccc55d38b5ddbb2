"""The settings of a keeper and its clients: which values are valid, and which ones ZooKeeper itself has."""

from __future__ import annotations

from typing import TYPE_CHECKING

from algorithms.keeper.client_settings import KeeperClientSettings
from algorithms.keeper.settings import KeeperSettings
from algorithms.machine import Record
from algorithms.units import MS, SECOND
from playground.io import SOME, TIME_OR_NONE, Range, Ranges, nearest
from playground.system_api import RealTimings

if TYPE_CHECKING:
    from playground.io import Table

RANGES: Ranges = {
    **dict.fromkeys(("init_limit", "sync_limit", "snap_count", "max_in_flight", "max_data"), SOME),
    "initial_zxid": Range(0, 2**32 - 2),
}
CLIENT_RANGES: Ranges = dict.fromkeys(("connect_timeout", "backoff_shortest"), TIME_OR_NONE)


def check(table: Table, settings: Record, nodes: tuple[str, ...]) -> None:
    """Raise BadInput if these nodes cannot run servers, or a client, with these settings."""
    if isinstance(settings, KeeperClientSettings):
        _check_client(table, settings, nodes)
    if isinstance(settings, KeeperSettings):
        _check_servers(table, settings, nodes)


def _check_client(table: Table, settings: KeeperClientSettings, nodes: tuple[str, ...]) -> None:
    if settings.server and settings.server not in nodes:
        raise table.wrong("server", _no_node("server", settings.server, nodes))
    if settings.resource_node and settings.resource_node not in nodes:
        raise table.wrong("resource_node", _no_node("resource_node", settings.resource_node, nodes))
    if settings.backoff_shortest > settings.backoff_longest:
        raise table.wrong("backoff_shortest", "the minimum backoff exceeds the maximum")


def _check_servers(table: Table, settings: KeeperSettings, nodes: tuple[str, ...]) -> None:
    for name in settings.observers:
        if name not in nodes:
            raise table.wrong("observers", _no_node("observers", name, nodes))
    if len(set(settings.observers)) < len(settings.observers):
        raise table.wrong("observers", "an observer is listed twice")
    if len(settings.observers) >= len(nodes):
        raise table.wrong("observers", "at least one node must be a voter, not an observer")
    if settings.min_session_timeout > settings.max_session_timeout:
        raise table.wrong("min_session_timeout", "the minimum session timeout exceeds the maximum")
    if settings.notification_timeout_shortest > settings.notification_timeout_longest:
        raise table.wrong("notification_timeout_shortest", "the minimum timeout exceeds the maximum")


def _no_node(key: str, name: str, nodes: tuple[str, ...]) -> str:
    return f'unknown node "{name}" in "{key}" (valid nodes: {", ".join(nodes)}){nearest(name, nodes)}'


TICK = 2 * SECOND
SESSION_TICKS = {"min_session_timeout": 2, "max_session_timeout": 20}

REAL_TIMINGS = RealTimings(
    "ZooKeeper",
    settings={
        "tick_time": TICK,
        "init_limit": 10,
        "sync_limit": 5,
        **{name: ticks * TICK for name, ticks in SESSION_TICKS.items()},
        "notification_timeout_shortest": 200 * MS,
        "notification_timeout_longest": 60 * SECOND,
        "finalize_wait": 200 * MS,
        "container_interval": 60 * SECOND,
    },
    client={"session_timeout": 30 * SECOND, "connect_timeout": 2 * SECOND, "request_timeout": 40 * SECOND},
)
"""ZooKeeper's own defaults, and the ticks of its sample configuration, for `real_timings = true`."""
