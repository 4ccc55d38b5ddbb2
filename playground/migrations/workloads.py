"""Reads workloads that have the fields of other systems.

Release 0.1.0 had one workload record for all systems, and recordings before version 14 list all its fields. Today each
system has its own record, so a reader drops the foreign fields, and rejects those that request operations.
"""

from collections.abc import Mapping
from functools import cache
from typing import Any, Literal

from msgspec import defstruct
from msgspec.structs import asdict

from algorithms.machine import Record
from playground.io import PERCENT, Range, Table

_OPERATIONS_AND_QUORUMS = (
    "get", "put", "cas", "append", "delete", "produce", "transact",
    "create", "set", "children", "exists", "sync", "multi", "lock", "elect", "queue", "join",
    "n", "r", "w",
)  # fmt: skip

_UNUSED: dict[str, Any] = {
    **dict.fromkeys((*_OPERATIONS_AND_QUORUMS, "aborted", "ephemeral", "watched", "round_robin"), 0),
    "topic": "orders",
    "acks": "",
    "batch": 1,
    "records": 2,
    "poll": False,
    "careful": False,
    "transactors": (),
    "lockers": (),
}
"""The fields that belong to some systems, with their values in a workload of any other."""
_TYPES: dict[str, Any] = {name: type(value) for name, value in _UNUSED.items()} | {
    "acks": Literal["", "0", "1", "all"],
    "transactors": tuple[str, ...],
    "lockers": tuple[str, ...],
}
_RANGES = {
    "records": Range(0, 1_000),
    "round_robin": Range(0, 200),
    "batch": Range(1, 1_000),
    **dict.fromkeys(("aborted", "ephemeral", "watched"), PERCENT),
}


def foreign_operation(values: Mapping[str, Any], default: Record) -> str:
    """Return the first operation or quorum in `values` that a system with this default workload lacks, or ""."""
    foreign_keys = (key for key in _OPERATIONS_AND_QUORUMS if key not in default.__struct_fields__)
    return next((key for key in foreign_keys if values.get(key)), "")


def without_foreign_fields(table: Table, system: str, default: Any) -> Table:
    """Return the table [workload] without the keys of other systems. Raises BadInput if one requests operations."""
    foreign = {key: value for key, value in table.values.items() if key in _UNUSED and key not in asdict(default)}
    if not foreign or not type(default).__module__.startswith("playground."):  # A plug-in's record never had them.
        return table
    Table(foreign, table.where, table.source, table.path).settings(_record_of_all_systems(), _RANGES)
    if key := foreign_operation(foreign, default):
        raise table.wrong(key, f'a {system} workload has no "{key}"; valid operations: {", ".join(default.MIX)}')
    own = {key: value for key, value in table.values.items() if key not in foreign}
    return Table(own, table.where, table.source, table.path)


@cache
def _record_of_all_systems() -> Any:
    return defstruct("OfAllSystems", [(name, _TYPES[name], _UNUSED[name]) for name in _UNUSED], bases=(Record,))
