"""The keeper in the cluster `production`: ZooKeeper's sample configuration, and the defaults of its Java client."""

from collections.abc import Iterator, Mapping
from contextlib import suppress
from typing import Any

from algorithms.keeper.settings import granted_timeout
from algorithms.keeper.zookeeper import channel_of
from algorithms.units import MS, SECOND
from playground.io import BadInput, read_duration, write_duration
from playground.model import ServiceSpec
from playground.system_api import Default, Production
from playground.systems.keeper.assumptions import ASSUMPTIONS
from playground.systems.keeper.real_setting_names import SPELLING
from playground.systems.keeper.settings import REAL_TIMINGS, SESSION_TICKS
from playground.systems.keeper.workload import KeeperWorkload

BOUNDS = (
    ("min_session_timeout", "max_session_timeout"),
    ("notification_timeout_shortest", "notification_timeout_longest"),
)


def implied_bounds(service: ServiceSpec, asked: Mapping[str, Any]) -> Iterator[str]:
    """The bounds of session timeouts follow tickTime. One end of a range gives way if the other is set beyond it."""
    before = {name: getattr(service.settings, name) for name in ("tick_time", *BOUNDS[0], *BOUNDS[1])}
    after = dict(before)
    with suppress(BadInput):  # It is reported when the setting itself is read.
        after |= {name: read_duration(str(asked[name])) for name in before if name in asked}
    for name, ticks in SESSION_TICKS.items():
        if name not in asked and before[name] == ticks * before["tick_time"]:
            after[name] = ticks * after["tick_time"]
    for lower, upper in BOUNDS:
        if after[lower] > after[upper]:
            after[lower] = after[upper] = after[upper if upper in asked else lower]
    for name, time in after.items():
        if name not in asked and time != before[name]:
            yield f"{service.name}.{name}={write_duration(time)}"


def time_to_expire(service: ServiceSpec) -> int:
    """A silent leader may have to be replaced first, and its successor gives every session its whole timeout again."""
    settings: Any = service.settings
    clients: list[Any] = [service.client, *(spec.settings for spec in service.special)]
    session = granted_timeout(settings, max(client.session_timeout for client in clients))
    return session + int((settings.sync_limit + 2) * settings.tick_time)


_REAL = REAL_TIMINGS.settings

PRODUCTION = Production(
    product="ZooKeeper 3.9",
    is_on_request=True,
    longest_reaction=45 * SECOND,
    workload=KeeperWorkload(keys=3, get=1, set=3, create=0, delete=0, children=0, careful=True, remembers=True),
    settings={
        "tick_time": Default(_REAL["tick_time"], "tickTime", "as in zoo_sample.cfg"),
        "init_limit": Default(_REAL["init_limit"], "initLimit", "as in zoo_sample.cfg"),
        "sync_limit": Default(_REAL["sync_limit"], "syncLimit", "as in zoo_sample.cfg"),
        "min_session_timeout": Default(_REAL["min_session_timeout"], "minSessionTimeout", "2 ticks"),
        "max_session_timeout": Default(_REAL["max_session_timeout"], "maxSessionTimeout", "20 ticks"),
        "notification_timeout_shortest": Default(
            _REAL["notification_timeout_shortest"], "fastleader.minNotificationInterval"
        ),
        "notification_timeout_longest": Default(
            _REAL["notification_timeout_longest"], "fastleader.maxNotificationInterval"
        ),
        "finalize_wait": Default(_REAL["finalize_wait"]),
        "container_interval": Default(_REAL["container_interval"], "znode.container.checkIntervalMs"),
        "kill_resets_connections": Default(True),
        "snap_count": Default(100_000, "snapCount"),
        "keep_transactions": Default(500, "commitLogCount"),
        "max_in_flight": Default(1_000, "globalOutstandingLimit"),
        "read_only_mode": Default(False, "readonlymode.enabled"),
    },
    client={
        "session_timeout": Default(30 * SECOND, "sessionTimeout", "as in zkCli.sh; the library has no default"),
        "connect_timeout": Default(0, remark="the session timeout, divided by the number of servers"),
        "backoff_shortest": Default(0),
        "backoff_longest": Default(SECOND, remark="plus 1 s after trying every server"),
        "request_timeout": Default(120 * SECOND, remark="no client timeout; a lost connection ends a request sooner"),
        "lock_wait": Default(120 * SECOND, remark="outlasts the session of a holder that has failed"),
        "can_be_read_only": Default(False, "canBeReadOnly"),
    },
    channel_of=channel_of,
    spelling=SPELLING,
    assumptions=ASSUMPTIONS,
    measured_start=2430 * MS,
    time_to_expire=time_to_expire,
    derived=implied_bounds,
)
