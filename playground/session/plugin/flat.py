"""Keeps the flat interface of release 0.1.0 working, in which `System` and `WorkloadSpec` had a field for everything.

`System(judges=f)` and `msgspec.structs.replace(system, judges=f)` put `f` into a copy of the part that has it now, and
`system.judges` reads it from there. `WorkloadSpec(...)` returns a record with the released fields of all systems, and
scenarios and recordings may still have those fields. The tables here describe that release, and never grow.
"""

from __future__ import annotations

from copy import copy
from functools import cache, partial
from operator import attrgetter
from typing import TYPE_CHECKING, Any, Literal

import msgspec
from msgspec.structs import asdict, fields, force_setattr, replace

from algorithms.machine import Record
from playground.io.ranges import PERCENT, Range
from playground.io.tables import Table

if TYPE_CHECKING:
    from collections.abc import Callable, Mapping, Sequence

# ---------------------------------------------------------------- System

_PARTS = {
    "machines": "server client contacts settings client_settings ranges client_ranges check=validate preset preload"
    " after_wipe situate=in_cluster",
    "user_code": "locate files programs recorded sockets",
    "requests": "verbs commands reading refusal resolve request as_request answer",
    "workloads": "usual_workload=default check_workload=validate operations",
    "demo": "demo_workload=workload demo_settings=settings showing",
    "messaging": "messages=types of_leaders log carried=payload term_of",
    "inspection": "roles role=current_role in_role term places=selectors place=select status reporter keys"
    " names=completions questions value holdings welcome consumers ledger section",
    "checking": "checks=names judges=checkers watcher settling repair_time excuse models mutations=planted_bugs",
    "fault_model": "storm=faults variations unfair_with errands=extra_requests budget election_timeout",
}
"""The flat keywords by their part. One that has another name there is written as `old=new`."""

PLACES = {
    word.partition("=")[0]: (part, word.rpartition("=")[2]) for part, words in _PARTS.items() for word in words.split()
}
"""The part and the attribute of each flat keyword."""

_ANNOUNCED = {"holdings": "is_sharded", "sockets": "has_sockets"}
"""Functions that were None in a system that lacks them, with the attribute that says so now."""
_PICKLED = {"messaging": "payload", "workloads": "operations"}
"""Methods that are pickled with a world. They stay bound to the original part, since its copy may hold lambdas."""


def _fold(system: Any) -> None:
    """Move the flat keywords that were given into the parts."""
    for old, slot in _SLOTS.items():
        if (value := slot.__get__(system)) is msgspec.UNSET:
            continue
        slot.__set__(system, msgspec.UNSET)
        if old == "seam":
            force_setattr(system, "api_version", value)
        else:
            _override(system, old, value)
    if not all(_implements(system.machines, each) for each in ("server", "client")):
        raise TypeError(f"The system {system.name} needs `machines` with the methods `server` and `client`.")


def _implements(part: object, method: str) -> bool:
    return method in vars(part) or sum(method in vars(each) for each in type(part).__mro__) > 1


def _override(system: Any, old: str, value: Any) -> None:
    name, new = PLACES[old]
    original = getattr(system, name)
    if name == "demo":
        force_setattr(system, name, replace(original, **{new: value}))
        return
    part = copy(original)
    if old in ("check_workload", "operations"):  # These functions may read any released field.
        part.default = flattened(part.default)
    if name in _PICKLED:
        setattr(part, _PICKLED[name], getattr(original, _PICKLED[name]))
    if old in _ANNOUNCED:
        setattr(part, _ANNOUNCED[old], value is not None)
    if value is not None:
        setattr(part, new, value)
    force_setattr(system, name, part)


def _read(old: str, system: Any) -> Any:
    name, new = PLACES[old]
    part = getattr(system, name)
    found: Any = None if old in _ANNOUNCED and not getattr(part, _ANNOUNCED[old]) else getattr(part, new)
    if old == "check_workload":
        return partial(_check_workload, system.name, part.default, found)
    return flattened(found) if isinstance(found, ReleasedWorkload) else found


if TYPE_CHECKING:

    class FlatSystem(msgspec.Struct, frozen=True, kw_only=True):
        """Type checkers see only the parts."""

else:
    # The keywords must be real fields, or `replace` would refuse them. Properties then take the place of their slots.
    _FIELDS = [(old, Any, msgspec.UNSET) for old in ("seam", *PLACES)]
    FlatSystem = msgspec.defstruct(
        "FlatSystem",
        _FIELDS,
        module=__name__,
        namespace={"__post_init__": _fold},
        frozen=True,
        kw_only=True,
        repr_omit_defaults=True,
    )

_SLOTS = {old: vars(FlatSystem)[old] for old in FlatSystem.__struct_fields__}
for _old in _SLOTS:
    setattr(FlatSystem, _old, property(attrgetter("api_version") if _old == "seam" else partial(_read, _old)))


# ---------------------------------------------------------------- WorkloadSpec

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


class _FlatWhenCalled(msgspec.StructMeta):
    def __call__(cls, *given: Any, **named: Any) -> Any:
        if cls.__base__ is not ReleasedWorkload:
            return super().__call__(*given, **named)
        return flat_workload()(**dict(zip(_POSITIONS.split(), given, strict=False)), **named)


_POSITIONS = (
    "service kind clients concurrency think paced rate keys skew value_size get put cas append delete n r w produce"
    " transact topic acks transactors batch records aborted poll create set children exists sync multi lock elect queue"
    " join ephemeral watched careful lockers start until only round_robin"
)


class ReleasedWorkload(Record, frozen=True, metaclass=_FlatWhenCalled):
    """The base of `WorkloadSpec`. Any workload can be asked for any released field, and equals its flat twin."""

    if not TYPE_CHECKING:

        def __getattr__(self, name):
            return _UNUSED[name] if name in _UNUSED else object.__getattribute__(self, name)

    def __eq__(self, other: object) -> bool:
        if not isinstance(other, ReleasedWorkload):
            return NotImplemented
        return _UNUSED | _values(self) == _UNUSED | _values(other)

    def __ne__(self, other: object) -> bool:
        return not self == other

    def __hash__(self) -> int:
        return tuple(getattr(self, name) for name in _POSITIONS.split()).__hash__()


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
    common = ReleasedWorkload.__subclasses__()[0]
    body = {"__module__": __name__, "__annotations__": types, **_DEFAULTS, **own}
    return _FlatWhenCalled("FlatWorkload", (common,), body, frozen=True, tag=common.__name__)


def __getattr__(name: str) -> Any:
    """Pickles look for the class by its name."""
    if name != "FlatWorkload":
        raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
    return flat_workload()


def _values(workload: ReleasedWorkload) -> dict[str, Any]:
    """The fields by name. A built-in workload's later fields are left out while they have their defaults."""
    later = _later_defaults(type(workload))
    return {name: value for name, value in asdict(workload).items() if name not in later or value != later[name]}


@cache
def _later_defaults(kind: Any) -> dict[str, Any]:
    if not kind.__module__.startswith("playground."):
        return {}
    return {each.name: each.default for each in fields(kind) if each.name not in flat_workload().__struct_fields__}


def flattened(workload: ReleasedWorkload) -> Any:
    """The same workload with all released fields, unless it uses fields that came later."""
    values = _UNUSED | _values(workload)
    return flat_workload()(**values) if len(values) == len(flat_workload().__struct_fields__) else workload


def stored(workload: ReleasedWorkload) -> dict[str, Any]:
    """The workload as a recording has it: with every released field, so that every release reads it alike."""
    return {"type": "WorkloadSpec"} | {name: getattr(workload, name) for name in _POSITIONS.split()} | asdict(workload)


def strange_to(known: Sequence[str], workload: ReleasedWorkload) -> str:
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


def _refuse_strange(table: Table, system: str, default: Any, workload: ReleasedWorkload) -> None:
    if key := strange_to(default.__struct_fields__, workload):
        raise table.wrong(key, f'a {system} workload has no "{key}"; its operations are {", ".join(default.MIX)}')


def _check_workload(system: str, default: Any, validate: Callable[..., None], table: Table, *given: Any) -> None:
    _refuse_strange(table, system, default, given[0])
    validate(table, *given)


def check_kv_workload(title: str, table: Table, workload: Any, settings: Record, nodes: tuple[str, ...]) -> None:
    """The released `check_workload` of a store of keys and values."""
    if key := strange_to(("get", "put", "cas", "append"), workload):
        raise table.wrong(key, f'a {title} workload has no "{key}"; that is for another system')
    if workload.get + workload.put + workload.cas + workload.append == 0:
        raise table.wrong("get", "a workload needs one of get, put, cas and append with a share above 0")
