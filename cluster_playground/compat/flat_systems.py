"""Keeps the flat interface of release 0.1.0 working, in which `System` had a field for everything.

`System(judges=f)` and `msgspec.structs.replace(system, judges=f)` put `f` into a copy of the part that has it now, and
`system.judges` reads it from there. The tables here describe that release, and never grow.
"""

from __future__ import annotations

from copy import copy
from functools import partial
from operator import attrgetter
from typing import Any

import msgspec
from msgspec.structs import force_setattr, replace

from cluster_playground.compat.flat_workloads import check_flat_workload, flattened, is_workload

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
_SLOTS: dict[str, Any] = {}
"""Where a system holds each flat keyword until it is moved into its part."""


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
    if not all(_implements(system.machines, method) for method in ("server", "client")):
        raise TypeError(f"The system {system.name} needs `machines` with the methods `server` and `client`.")


def _implements(part: object, method: str) -> bool:
    return method in vars(part) or sum(method in vars(base) for base in type(part).__mro__) > 1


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
        return partial(check_flat_workload, system.name, part.default, found)
    return flattened(found) if is_workload(found) else found


class AcceptsFlatKeywords(msgspec.StructMeta):
    """Gives `System` the flat keywords. Its source, and so a type checker, shows only the parts."""

    def __new__(cls, name: str, bases: tuple[type, ...], body: dict[str, Any], **options: Any) -> Any:
        if any(isinstance(base, cls) for base in bases):  # A subclass inherits them.
            return super().__new__(cls, name, bases, body, **options)
        # They must be real fields, or `replace` would refuse them. Properties then take the place of their slots.
        keywords = dict.fromkeys(("seam", *PLACES), msgspec.UNSET)
        annotations = body["__annotations__"] | dict.fromkeys(keywords, Any)
        body = body | keywords | {"__annotations__": annotations, "__post_init__": _fold}
        system = super().__new__(cls, name, bases, body, repr_omit_defaults=True, **options)
        for old in keywords:
            _SLOTS[old] = vars(system)[old]
            setattr(system, old, property(attrgetter("api_version") if old == "seam" else partial(_read, old)))
        return system
