"""Lets plug-ins build a record with a field's old name: `Ask(wish=request)` and `replace(ask, wish=request)`.

`msgspec.structs.replace` takes only real fields. So the record gets a last field with the old name, which hands its
value on and is otherwise unset. An unset field is not encoded, and the class does not list it.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

import msgspec
from msgspec.structs import force_setattr

from cluster_playground.compat.renamed_members import MEMBERS, new_names
from playground.io.keywords import old_keywords


def _without_last(name: str) -> property:
    return property(lambda kind: getattr(msgspec.StructMeta, name).__get__(kind)[:-1])


class AcceptsOldField(msgspec.StructMeta):
    """For a record with one renamed field in `MEMBERS`."""

    _create: Callable[..., Any]

    __struct_fields__ = _without_last("__struct_fields__")
    __struct_encode_fields__ = _without_last("__struct_encode_fields__")
    __struct_defaults__ = _without_last("__struct_defaults__")

    def __new__(cls, name: str, bases: tuple[type, ...], body: dict[str, Any], **options: Any) -> Any:
        if any(isinstance(each, cls) for each in bases):  # A subclass inherits it.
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
            "_create": staticmethod(old_keywords(**names)(msgspec.StructMeta.__call__)),
        }
        kind: Any = super().__new__(cls, name, bases, body, **options)
        slot = vars(kind)[old]
        return kind

    def __call__(cls, *given: Any, **named: Any) -> Any:
        return cls._create(cls, *given, **named)


def _repr(record: Any) -> str:
    fields = ", ".join(f"{name}={getattr(record, name)!r}" for name in type(record).__struct_fields__)
    return f"{type(record).__name__}({fields})"
