"""Keeps the workloads of release 0.1.0 working, in which `WorkloadSpec` had the fields of all systems.

`WorkloadSpec(...)` returns a record with those fields. `playground.session.stored_workloads` lists them, because
files still have them.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import cache
from typing import Any

import msgspec
from msgspec.structs import asdict, fields, replace

from algorithms.machine import Record
from playground.io.tables import Table
from playground.session.stored_workloads import MIX, ORDER, RANGES, TYPES, UNUSED, refuse_strange, strange_to

OF_OTHERS = tuple(operation for operation in MIX if operation != "lock")
_DEFAULTS = UNUSED | {"get": 4, "put": 3, "cas": 2, "append": 1}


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
        return flat_workload()(**dict(zip(ORDER.split(), given, strict=False)), **named)


_COMMON: list[Any] = []
"""`WorkloadSpec`, once it is defined. Its module imports this one."""


def is_workload(value: object) -> bool:
    return isinstance(type(value), AcceptsFlatFields)


def _unused(workload: Any, name: str) -> Any:
    return UNUSED[name] if name in UNUSED else object.__getattribute__(workload, name)


def _equals(workload: Any, other: Any) -> Any:
    return UNUSED | _values(workload) == UNUSED | _values(other) if is_workload(other) else NotImplemented


def _differs(workload: Any, other: Any) -> bool:
    return _equals(workload, other) is not True


def _hash(workload: Any) -> int:
    return tuple(getattr(workload, name) for name in ORDER.split()).__hash__()


def _of(workload: Any, client: str) -> Any:
    if client in workload.transactors:
        return replace(workload, produce=0, transact=1)
    if client in workload.lockers:
        return replace(workload, kind="closed", concurrency=1, lock=1, **dict.fromkeys(OF_OTHERS, 0))
    return workload


@cache
def flat_workload() -> Any:
    """The subclass of `WorkloadSpec` with all released fields. It is made late, since its base imports this module."""
    own = {"MIX": MIX, "RANGES": RANGES, "CLIENT_FIELDS": ("transactors", "lockers"), "of": _of}
    (common,) = _COMMON
    body = {"__module__": __name__, "__annotations__": dict(TYPES), **_DEFAULTS, **own}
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
    return {field.name: field.default for field in fields(kind) if field.name not in flat_workload().__struct_fields__}


def flattened(workload: Any) -> Any:
    """The same workload with all released fields, unless it uses fields that came later."""
    values = UNUSED | _values(workload)
    return flat_workload()(**values) if len(values) == len(flat_workload().__struct_fields__) else workload


def check_flat_workload(
    system: str, default: Any, validate: Callable[..., None], /, table: Table, workload: Any, settings: Any, nodes: Any
) -> None:
    """The released `System.check_workload`."""
    refuse_strange(table, system, default, workload)
    validate(table, workload, settings, nodes)


def check_kv_workload(title: str, table: Table, workload: Any, settings: Record, nodes: tuple[str, ...]) -> None:
    """The released `check_workload` of a store of keys and values."""
    if key := strange_to(("get", "put", "cas", "append"), workload):
        raise table.wrong(key, f'a {title} workload has no "{key}"; that is for another system')
    if workload.get + workload.put + workload.cas + workload.append == 0:
        raise table.wrong("get", "a workload needs one of get, put, cas and append with a share above 0")
