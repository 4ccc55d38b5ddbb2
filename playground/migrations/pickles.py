"""Reads a `RunResult` that an earlier release has pickled.

A pickle names classes and functions, which `pickle.load` imports and calls. This reader imports none: each becomes an
inert `_Pickled`, which only remembers its arguments. So a pickle runs no code, and opens after its classes are gone.

Records are pickled as their values in order. `_FIELDS` names them as of release 1.4.0. The earlier releases have a
prefix of each list.
"""

from __future__ import annotations

import os
import pickle
from io import BytesIO
from typing import Any

from algorithms.units import SECOND
from playground.checks import decide
from playground.io import RECORDING, BadInput, brief, read_bytes, visible

_UNAVAILABILITY = (
    "work lack cause shards shard_count group replicas needed design since until why has_fenced_leader cause_since"
    " cause_until lack_since"
)
_UNDER_REPLICATION = "kind since until count nodes widened_at is_open replaced_after copies shrunk_at"
_FIELDS = {
    "RunResult": (
        "scenario title seed verdict digest turns messages virtual_time checks stats leaders because interrupted typed"
        " given sections shown files not_done warnings drawn sometimes clients faults has_random_faults requests effort"
        " unserved gaps overview by_design is_idle figures"
    ),
    "CheckResult": "name verdict detail",
    "Stats": (
        "leaders highest_term messages_sent messages_lost faults crashes boots operations_ok operations_refused"
        " operations_unknown operations_under_way longest_gap longest_outage longest_wait crashed_nodes"
    ),
    "ServiceFigures": (
        "requests served availability longest_outage latency_p50 latency_p99 lost_writes stale_reads recovery failed"
        " unknown waiting slow hindrance error longest_wait longest_full_outage outage wider_outage shard_noun"
        " client_outages cut_off unread_for peak_lag groups at_least outage_count total_outage served_in_time"
        " never_read read_twice misread hindered_for stayed_down came_back stayed_down_for held_back_for"
        " further_outages why_slow why_failed peak periods further_stoppages title moved_share imbalance"
        " under_replicated_for busiest_share busiest holdings moves shortages throughput utilization overloaded_for"
        " ceiling overloads latest_load shows_load shed_requests rebalance_time read_twice_in_healing topics"
    ),
    "Cause": "reason missing present total needed subject timeout lacks_controller split_votes unavailable",
    "CausePhase": "cause since until",
    "GroupFigures": "peak_lag longest behind held_back",
    "HandOver": "item old new belongings",
    "LoadWindow": "since until asked served retried latency utilization busiest passing_on bulk transfers shed",
    "Misread": "group kind count cause in_healing",
    "Missing": "node state peers",
    "Move": "since until before after gained total pending hand_overs by_modulo is_open leaving changes",
    "Outage": "since until is_open shards shard_count only cause first_cause phases varies",
    "Overload": "since until servers is_open is_backlog",
    "Period": (
        "since until shortest longest shards shard_count only is_open lasts is_earlier phases client is_asked pauses"
        " slow_shards has_all_asked"
    ),
    "Phase": "cause since until",
    "Shares": (
        "kind counts group down unheld unpreferred range_imbalance placed_by_hand widest_topic is_fully_replicated"
    ),
    "Shortage": _UNDER_REPLICATION,
    "Stoppage": _UNAVAILABILITY,
    "TopicFigures": "shards requests failed waiting outage shards_down latency_p99 lost_writes",
    "Unavailability": _UNAVAILABILITY,
    "UnderReplication": _UNDER_REPLICATION,
    "Unread": "group shard since until is_open cause first_cause phases why why_at hot_share",
}
"""The fields of each class, by its name."""
_ENUMS = ("Harm", "Held", "Lack", "MissingResource", "Reason", "Work")
"""The enumerations among the metrics. A member is pickled as its value."""
_MOST_VALUES = 2_000_000
"""The limit on the size of the result. A small pickle can refer to the same list a vast number of times."""


def read_pickled_result(path: str | os.PathLike[str]) -> dict[str, Any]:
    """Read a `RunResult` that release 1.4.0 or an earlier one has pickled, without running any code from the file.

    The result has these fields of the JSON report: `scenario`, `seed`, `verdict`, `digest`, `turns`, `messages`,
    `virtual_seconds`, `checks`, `stats` and `figures`. Raises BadInput if the file holds anything else.
    """
    content = read_bytes(os.fspath(path), RECORDING)
    try:
        return _report_of(_Unpickler(BytesIO(content)).load())
    except Exception as error:  # A damaged pickle can raise almost any exception.
        reason = brief(str(error) or type(error).__name__, 200)
        raise BadInput(f"{visible(os.fspath(path))} is not a pickled RunResult: {reason}") from None


class _Pickled:
    """The stand-in for an object of any class, and for the result of any function. A subclass has the name."""

    arguments: tuple[Any, ...]

    def __new__(cls, *arguments: Any, **_: Any) -> _Pickled:
        self = super().__new__(cls)
        self.arguments = arguments
        return self

    def _ignore(self, *_: Any) -> None:
        """Discard the mutable state of an object. The metrics are frozen records, which have none."""

    __setstate__ = __setitem__ = append = add = _ignore

    def fields(self) -> dict[str, Any]:
        """Return the arguments by the names of their fields."""
        return dict(zip(_FIELDS[type(self).__name__].split(), self.arguments, strict=False))


class _Unpickler(pickle.Unpickler):
    """An unpickler that imports nothing."""

    def find_class(self, module: str, name: str) -> type[_Pickled]:
        return type(name, (_Pickled,), {})


def _report_of(pickled: object) -> dict[str, Any]:
    if not isinstance(pickled, _Pickled) or type(pickled).__name__ != "RunResult":
        raise ValueError(f"it holds an object of the type {type(pickled).__name__}")

    fields = pickled.fields()
    plain = _Converter().plain
    checks = plain(fields["checks"])
    return {
        **{name: plain(fields[name]) for name in ("scenario", "seed", "digest", "turns", "messages")},
        "verdict": decide(check["verdict"] for check in checks).outcome,  # The field counts "undecided" as "fail".
        "virtual_seconds": fields["virtual_time"] / SECOND,
        "checks": checks,
        "stats": plain(fields["stats"]),
        "figures": plain(fields.get("figures", {})),
    }


class _Converter:
    """A converter of unpickled values to those of JSON, which counts them."""

    def __init__(self) -> None:
        self._count = 0

    def plain(self, value: Any) -> Any:
        self._count += 1
        if self._count > _MOST_VALUES:
            raise ValueError("it is too large")
        if isinstance(value, _Pickled):
            name = type(value).__name__
            if name in _ENUMS:
                return self.plain(value.arguments[0])
            return self.plain(value.fields() if name in _FIELDS else value.arguments)
        if isinstance(value, dict):
            return {str(self.plain(key)): self.plain(item) for key, item in value.items()}
        if isinstance(value, tuple | list):
            return [self.plain(item) for item in value]
        if isinstance(value, str | int | float | None):
            return value
        raise ValueError(f"it has a metric of the type {type(value).__name__}")
