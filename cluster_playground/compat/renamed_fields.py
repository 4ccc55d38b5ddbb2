"""Lets plug-ins build a record with a field's old name: `Ask(wish=request)` and `replace(ask, wish=request)`.

`msgspec.structs.replace` takes only real fields. So the record gets a last field with the old name, which hands its
value on and is otherwise unset. An unset field is not encoded, and the class does not list it.

Each field that a release adds shifts that last field, so a positional value for it is recognized by its type.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import cache
from typing import Any, get_args, get_type_hints

import msgspec
from msgspec.structs import force_setattr

from cluster_playground.compat.renamed_members import MEMBERS, new_names
from cluster_playground.keywords import old_keywords


def _without_last(name: str) -> property:
    return property(lambda kind: getattr(msgspec.StructMeta, name).__get__(kind)[:-1])


class AcceptsOldField(msgspec.StructMeta):
    """For a record with one renamed field in `MEMBERS`."""

    _create: Callable[..., Any]
    _old_field: str
    _new_field: str

    __struct_fields__ = _without_last("__struct_fields__")
    __struct_encode_fields__ = _without_last("__struct_encode_fields__")
    __struct_defaults__ = _without_last("__struct_defaults__")

    def __new__(cls, name: str, bases: tuple[type, ...], body: dict[str, Any], **options: Any) -> Any:
        if any(isinstance(base, cls) for base in bases):  # A subclass inherits it.
            return super().__new__(cls, name, bases, body, **options)
        names = new_names(MEMBERS[f"{body['__module__']}:{name}"])
        ((old, new),) = (pair for pair in names.items() if pair[1] in body["__annotations__"])

        def hand_on(record: Any) -> None:
            if (value := slot.__get__(record)) is not msgspec.UNSET:
                slot.__set__(record, msgspec.UNSET)
                force_setattr(record, new, value)

        body = body | {
            old: msgspec.field(default=msgspec.UNSET, name=f"old {old}"),
            "__annotations__": body["__annotations__"] | {old: Any},
            "__post_init__": hand_on,
            "__repr__": _repr,
            "__struct_fields__": property(lambda record: type(record).__struct_fields__),
            "_old_field": old,
            "_new_field": new,
            "_create": staticmethod(old_keywords(**names)(msgspec.StructMeta.__call__)),
        }
        kind: Any = super().__new__(cls, name, bases, body, **options)
        slot = vars(kind)[old]
        return kind

    def __call__(cls, *given: Any, **named: Any) -> Any:
        if given and _ends_with_old_field(cls, given):
            record = cls._create(cls, *given[:-1], **named)
            return msgspec.structs.replace(record, **{cls._old_field: given[-1]})
        return cls._create(cls, *given, **named)


def _ends_with_old_field(kind: Any, given: tuple[Any, ...]) -> bool:
    """Return whether the last positional argument fits the renamed field, and not the field now at its position."""
    types = _misplaced_types(kind, len(given) - 1)
    return type(given[-1]) in types


@cache
def _misplaced_types(kind: Any, position: int) -> frozenset[object]:
    names = kind.__struct_fields__
    if not names.index(kind._new_field) < position < len(names):
        return frozenset()
    hints = get_type_hints(kind)
    return frozenset(get_args(hints[kind._new_field])) - frozenset(get_args(hints[names[position]]))


def _repr(record: Any) -> str:
    fields = ", ".join(f"{name}={getattr(record, name)!r}" for name in type(record).__struct_fields__)
    return f"{type(record).__name__}({fields})"
