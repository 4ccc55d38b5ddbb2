"""Keeps the workloads of release 0.1.0 working, in which `WorkloadSpec` had the fields of all systems.

`WorkloadSpec(...)` returns a record with those fields, and scenarios and recordings may still have them. The tables
here describe that release, and never grow.
"""

from __future__ import annotations

from functools import cache
from typing import TYPE_CHECKING, Any, Literal

import msgspec
from msgspec.structs import asdict, fields, replace

from algorithms.machine import Record
from playground.io.ranges import PERCENT, Range
from playground.io.tables import Table

if TYPE_CHECKING:
    from collections.abc import Callable, Mapping, Sequence

MIX = (
    "get", "put", "cas", "append", "delete", "produce", "transact",
    "create", "set", "children", "exists", "sync", "multi", "lock", "elect", "queue", "join",
)  # fmt: skip
REACH = ("n", "r", "w")
OF_OTHERS = tuple(each for each in MIX if each != "lock")

_UNUSED: dict[str, Any] = {
    **dict.fromkeys((*MIX, *REACH, "aborted", "ephemeral", "watched", "round_robin"), 0),
    "topic": "orders",
    "acks": "",
    "batch": 1,
    "records": 2,
    "poll": False,
    "careful": False,
    "transactors": (),
    "lockers": (),
}
"""The released fields that belong to some systems, with their values in a workload of any other."""
_DEFAULTS = _UNUSED | {"get": 4, "put": 3, "cas": 2, "append": 1}
_TYPES: dict[str, Any] = {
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


_POSITIONS = (
    "service kind clients concurrency think paced rate keys skew value_size get put cas append delete n r w produce"
    " transact topic acks transactors batch records aborted poll create set children exists sync multi lock elect queue"
    " join ephemeral watched careful lockers start until only round_robin"
)


class AcceptsFlatFields(msgspec.StructMeta):
    """Makes `WorkloadSpec(...)` flat. Any workload can be asked for any released field, and equals its flat twin."""

    def __new__(cls, name: str, bases: tuple[type, ...], body: dict[str, Any], **options: Any) -> Any:
        if _COMMON:
            return super().__new__(cls, name, bases, body, **options)
        methods = {"__getattr__": _unused, "__eq__": _equals, "__ne__": _differs, "__hash__": _hash}
        _COMMON.append(super().__new__(cls, name, bases, body | methods, **options))
        return _COMMON[0]

    def __call__(cls, *given: Any, **named: Any) -> Any:
        if cls is not _COMMON[0]:
            return super().__call__(*given, **named)
        return flat_workload()(**dict(zip(_POSITIONS.split(), given, strict=False)), **named)


_COMMON: list[Any] = []
"""`WorkloadSpec`, once it is defined. Its module imports this one."""


def is_workload(value: object) -> bool:
    """Whether the value is a `WorkloadSpec`."""
    return isinstance(type(value), AcceptsFlatFields)


def _unused(workload: Any, name: str) -> Any:
    return _UNUSED[name] if name in _UNUSED else object.__getattribute__(workload, name)


def _equals(workload: Any, other: Any) -> Any:
    return _UNUSED | _values(workload) == _UNUSED | _values(other) if is_workload(other) else NotImplemented


def _differs(workload: Any, other: Any) -> bool:
    return _equals(workload, other) is not True


def _hash(workload: Any) -> int:
    return tuple(getattr(workload, name) for name in _POSITIONS.split()).__hash__()


def _of(workload: Any, client: str) -> Any:
    if client in workload.transactors:
        return replace(workload, produce=0, transact=1)
    if client in workload.lockers:
        return replace(workload, kind="closed", concurrency=1, lock=1, **dict.fromkeys(OF_OTHERS, 0))
    return workload


@cache
def flat_workload() -> Any:
    """The subclass of `WorkloadSpec` with all released fields. It is made late, since its base imports this module."""
    types = {name: _TYPES.get(name, type(value)) for name, value in _DEFAULTS.items()}
    own = {"MIX": MIX, "RANGES": _RANGES, "CLIENT_FIELDS": ("transactors", "lockers"), "of": _of}
    (common,) = _COMMON
    body = {"__module__": __name__, "__annotations__": types, **_DEFAULTS, **own}
    return AcceptsFlatFields("FlatWorkload", (common,), body, frozen=True, tag=common.__name__)


def __getattr__(name: str) -> Any:
    """Pickles look for the class by its name."""
    if name != "FlatWorkload":
        raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
    return flat_workload()


def _values(workload: Any) -> dict[str, Any]:
    """The fields by name. A built-in workload's later fields are left out while they have their defaults."""
    later = _later_defaults(workload.__class__)
    return {name: value for name, value in asdict(workload).items() if name not in later or value != later[name]}


@cache
def _later_defaults(kind: Any) -> dict[str, Any]:
    if not kind.__module__.startswith("playground."):
        return {}
    return {each.name: each.default for each in fields(kind) if each.name not in flat_workload().__struct_fields__}


def flattened(workload: Any) -> Any:
    """The same workload with all released fields, unless it uses fields that came later."""
    values = _UNUSED | _values(workload)
    return flat_workload()(**values) if len(values) == len(flat_workload().__struct_fields__) else workload


def stored(workload: Any) -> dict[str, Any]:
    """The workload as a recording has it: with every released field, so that every release reads it alike."""
    return {"type": "WorkloadSpec"} | {name: getattr(workload, name) for name in _POSITIONS.split()} | asdict(workload)


def strange_to(known: Sequence[str], workload: Any) -> str:
    """The first released operation or quorum that the workload uses and that is not in `known`; empty if none is."""
    return next((key for key in (*MIX, *REACH) if getattr(workload, key) and key not in known), "")


def without_strange(table: Table, system: str, default: Any) -> Table:
    """The table [workload] without the released keys of other systems. Raises BadInput if one of them asks for work."""
    strange = {key: value for key, value in table.values.items() if key in _UNUSED and key not in asdict(default)}
    if not strange or not type(default).__module__.startswith("playground."):  # A plug-in's record never had them.
        return table
    released = flat_workload()(**{name: getattr(default, name) for name in _POSITIONS.split()})
    given = Table(strange, table.where, table.source, table.path).settings(flat_workload(), _RANGES, released)
    _refuse_strange(table, system, default, given)
    own = {key: value for key, value in table.values.items() if key not in strange}
    return Table(own, table.where, table.source, table.path)


def restored(values: Mapping[str, Any], default: Any) -> Any:
    """The inverse of `stored`. Work for another system stays in the result, so that the reader refuses it."""
    asks_others = any(values.get(key) for key in (*MIX, *REACH) if key not in default.__struct_fields__)
    kind = flat_workload() if asks_others else type(default)
    return msgspec.convert({key: value for key, value in values.items() if key != "type"}, kind)


def _refuse_strange(table: Table, system: str, default: Any, workload: Any) -> None:
    if key := strange_to(default.__struct_fields__, workload):
        raise table.wrong(key, f'a {system} workload has no "{key}"; its operations are {", ".join(default.MIX)}')


def check_flat_workload(
    system: str, default: Any, validate: Callable[..., None], /, table: Table, workload: Any, settings: Any, nodes: Any
) -> None:
    """The released `System.check_workload`."""
    _refuse_strange(table, system, default, workload)
    validate(table, workload, settings, nodes)


def check_kv_workload(title: str, table: Table, workload: Any, settings: Record, nodes: tuple[str, ...]) -> None:
    """The released `check_workload` of a store of keys and values."""
    if key := strange_to(("get", "put", "cas", "append"), workload):
        raise table.wrong(key, f'a {title} workload has no "{key}"; that is for another system')
    if workload.get + workload.put + workload.cas + workload.append == 0:
        raise table.wrong("get", "a workload needs one of get, put, cas and append with a share above 0")
