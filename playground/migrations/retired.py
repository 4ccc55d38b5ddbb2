"""The settings that no longer exist, and the defaults that have changed.

An *edition* was a numbered version of some behaviour, and a *switch* turned one correction on or off. Today every
cluster behaves like the last edition, with all corrections.
"""

import json
import re
from collections.abc import Iterator, Sequence
from typing import Any, NamedTuple

from playground.io import Release, brief

FAULT_EDITION = "fault_edition"
LOAD_EDITION = "load_edition"
PRODUCTION_EDITION = "production_edition"
PROTOCOL_EDITION = "protocol_edition"
RUNTIME_EDITION = "runtime_edition"
ZONE_EDITION = "zone_edition"

PIN = re.compile(rf"^[^#\n]*\b{FAULT_EDITION}[ \t]*=", re.MULTILINE)
"""The setting that releases 1.3.0 and 1.4.0 wrote into every saved script."""

RETIRED_IN_CLUSTER = {FAULT_EDITION: 2, LOAD_EDITION: 3, PRODUCTION_EDITION: 7, PROTOCOL_EDITION: 4, ZONE_EDITION: 2}
"""The retired keys of the table [cluster], each with the value that stood for today's behaviour."""

_OF_PROGRAMS: dict[str, object] = {RUNTIME_EDITION: 3, "awaits_late_records": True}
RETIRED_IN_SYSTEM: dict[str, dict[str, object]] = {
    "broker": {
        "exact_auto_commit": True,
        "exact_cleaning": True,
        "flush_on_roll": True,
        "full_commit_validation": True,
        "rebalance_in_poll": True,
        "retention_rolls_segment": True,
        "static_rejoin_ignores_topics": True,
        "stripe_replicas": True,
        "throttle_per_broker": True,
    },
    "keeper": {"acl_checked_first": True},
    "maelstrom": {RUNTIME_EDITION: 3, "ordered_setup": True},
    "program": _OF_PROGRAMS,
    "raft": {"publish_before_serving": True},
    "redis_server": {"exact_commands": True, "outbid_refused": True},
    "trio_program": _OF_PROGRAMS,
}
"""The same for the settings of each system's servers and clients."""

NO_LONGER_ZERO = {"broker": ("offsets_commit_timeout",)}
"""Durations for which 0 meant "no limit". The real system rejects 0, so it gives way to the default."""

RENAMED_PRESETS = {
    "screen-with-capacity": ("dashboard", ()),
    "screen": ("dashboard", ("capacity=0", "broker.client.process_time=40ms", "workload.broker.start=300ms")),
}
"""For each former preset, today's preset and the settings that make up the difference."""
FORMER_DASHBOARD = (*RENAMED_PRESETS["screen"][1], "workload.ring.get=0", "workload.ring.skew=0")
"""How the preset `dashboard` differed before 2.0.0: it had no capacity, and the ring's clients only wrote."""

UNBOUNDED_TIMEOUTS = re.compile(r"group[._]consumer[._](session[._]timeout|heartbeat[._]interval)")
"""The keys that `production` accepted with any value for as long as it had editions. It now has Kafka's bounds."""
NO_BOUNDS = {
    f"group_consumer_{bound}_{timeout}": "0s"
    for bound in ("min", "max")
    for timeout in ("session_timeout", "heartbeat_interval")
}
"""The broker's settings that lift those bounds."""

_ZERO = re.compile(r"0+[a-z]*")
_MOST_NAMED = 3


class FormerDefault(NamedTuple):
    """The value that a setting had, unless a file stated it, in the releases before `changed_in`."""

    system: str
    key: str
    value: object
    changed_in: str
    is_for_clients: bool = False


FORMER_DEFAULTS = (
    FormerDefault("broker", "close_on_shutdown", False, "0.8.0", is_for_clients=True),
    FormerDefault("broker", "strict_min_isr", False, "2.0.0"),
    FormerDefault("keeper", "kill_resets_connections", False, "2.0.0"),
)


def former_defaults(system: str, release: Release, *, of_clients: bool) -> dict[str, Any]:
    """Return the settings of a system's servers, or of its clients, that had another default in `release`."""
    rows = (row for row in FORMER_DEFAULTS if row.system == system and row.is_for_clients == of_clients)
    return {row.key: row.value for row in rows if release.is_before(row.changed_in)}


def imposed_for_real_clients(system: str, release: Release) -> dict[str, Any]:
    """Return the values that a cluster with gateways had in `release`, whatever its file says."""
    if system == "broker" and release.is_before("2.0.0") and not release.is_before("0.5.0"):
        return {"strict_min_isr": True}
    if system == "keeper" and release.is_before("2.0.0") and not release.is_before("0.4.0"):
        return {"kill_resets_connections": True}
    return {}


class Dropped(NamedTuple):
    """A retired setting that a file has stated. `path` is its dotted key."""

    path: str
    value: object
    changes_run: bool

    def __str__(self) -> str:
        value = self.value if isinstance(self.value, str) else json.dumps(self.value, default=str)
        return brief(f"{self.path}={value}")


def drop_from_cluster(table: dict[str, Any]) -> list[Dropped]:
    """Remove the retired keys from the table [cluster]. A subtable stays, since a service may have any name."""
    dropped = []
    for key, current in RETIRED_IN_CLUSTER.items():
        if key in table and not isinstance(table[key], dict):
            value = table.pop(key)
            dropped.append(Dropped(key, value, value != current))
    return dropped


def drop_from_service(table: dict[str, Any], system: str, path: str) -> list[Dropped]:
    """Remove the retired keys from the settings of servers or clients. `path` is the dotted key of the table."""
    dropped = []
    for key, current in RETIRED_IN_SYSTEM.get(system, {}).items():
        if key in table:
            value = table.pop(key)
            dropped.append(Dropped(f"{path}.{key}", value, value != current))
    for key in NO_LONGER_ZERO.get(system, ()):
        if _ZERO.fullmatch(str(table.get(key))):
            dropped.append(Dropped(f"{path}.{key}", table.pop(key), changes_run=True))
    return dropped


def note_on(dropped: Sequence[Dropped]) -> str:
    """Return the sentence about those of the dropped settings that selected other behaviour; empty if none did."""
    names = list(dict.fromkeys(str(setting) for setting in dropped if setting.changes_run))
    if not names:
        return ""
    listed = ", ".join(names[:_MOST_NAMED])
    if len(names) > _MOST_NAMED:
        listed += f" and {len(names) - _MOST_NAMED} more"
    subject = f"The retired setting {listed} is" if len(names) == 1 else f"The retired settings {listed} are"
    return f"{subject} ignored, so results may differ from those of earlier releases"


def tables_in(values: object) -> Iterator[dict[str, Any]]:
    """Yield the dictionaries in a list. A migration skips anything malformed, which validation then reports."""
    if isinstance(values, list):
        yield from (value for value in values if isinstance(value, dict))
