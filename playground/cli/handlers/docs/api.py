"""The reference page of the Python API, generated from signatures and docstrings."""

import inspect
import re
from collections.abc import Callable, Iterator, Mapping
from dataclasses import is_dataclass
from enum import Enum
from functools import cached_property
from types import UnionType
from typing import Any

import playground


def describe_exports(exports: Mapping[str, str]) -> str:
    """A section in Markdown for each name. The members of a class are listed only if the class is stable."""
    first_class: dict[object, str] = {}
    text = "\n".join("\n\n".join(_section(name, first_class)) + "\n" for name in exports)
    return text.replace(playground.RunResult.__name__, "RunResult")  # The only class whose export has another name.


def _section(name: str, first_class: dict[object, str]) -> Iterator[str]:
    value = getattr(playground, name)
    yield f"### {name}"
    if isinstance(value, UnionType):
        yield f"`{value}`"
        return
    if not inspect.isclass(value):
        yield f"`{_signature(name, value)}`"
    yield _summary(value)
    if inspect.isclass(value) and name in playground.STABLE and (members := list(_members(value, first_class))):
        yield "\n".join(members)


def _members(kind: type, first_class: dict[object, str]) -> Iterator[str]:
    """`first_class` collects where each member is described. Further classes that inherit it only name it."""
    if issubclass(kind, Enum):
        yield f"- Values: {', '.join(f'`{member.name}`' for member in kind)}"
        return
    fields = _fields(kind)
    if fields:
        yield f"- Fields: {', '.join(f'`{field}`' for field in fields)}"
    # A base class that has no section of its own is described with its subclass.
    bases = (base for base in kind.__mro__[1:] if base.__module__.startswith("playground."))
    owners = (kind, *(base for base in bases if base.__name__ not in playground.__all__))
    members = {name: getattr(kind, name) for owner in owners for name in vars(owner) if not name.startswith("_")}
    repeated: dict[str, list[str]] = {}
    for name, member in members.items():
        if isinstance(member, property | cached_property):
            written = name
        elif inspect.isfunction(member) and member.__doc__:
            written = _signature(name, member)
        else:
            continue
        home = first_class.setdefault(member, kind.__name__)
        if home == kind.__name__:
            yield f"- `{written}`: {_summary(member)}"
        else:
            repeated.setdefault(home, []).append(f"`{name}`")
    for home, names in repeated.items():
        yield f"- As in [{home}](#{home.lower()}): {', '.join(names)}"


def _fields(kind: type) -> tuple[str, ...]:
    if is_dataclass(kind) or issubclass(kind, tuple):
        return tuple(name for owner in reversed(kind.__mro__) for name in inspect.get_annotations(owner))
    return tuple(getattr(kind, "__struct_fields__", ()))


def _signature(name: str, function: Callable[..., Any]) -> str:
    """How it is called, and the type of what the call, its `await` or its block gives."""
    found = inspect.signature(function)
    parameters = [_unquoted(parameter) for parameter in found.parameters.values() if parameter.name != "self"]
    call = name + re.sub(r"<function .*? at 0x\w+>", "...", str(inspect.Signature(parameters)))
    result = found.return_annotation
    if result == "Block":
        return f"async with {call}"
    inner = inspect.unwrap(function)
    if inner is not function and (given := re.fullmatch(r"(?:Async)?Iterator\[(.*)\]", result)):
        keyword = "async with" if inspect.isasyncgenfunction(inner) else "with"
        return f"{keyword} {call} -> {given[1]}"
    if inspect.iscoroutinefunction(function):
        return f"await {call} -> {result}"
    return f"{call} -> {result}"


class _Source(str):
    """An annotation's text, which `inspect` would otherwise print in quotes."""

    def __repr__(self) -> str:
        return str(self)


def _unquoted(parameter: inspect.Parameter) -> inspect.Parameter:
    return parameter.replace(annotation=_Source(parameter.annotation))


def _summary(value: object) -> str:
    """The docstring's first paragraph."""
    return " ".join(inspect.cleandoc(value.__doc__ or "").partition("\n\n")[0].split())
