"""The reference page of the Python API, generated from signatures and docstrings."""

from __future__ import annotations

import inspect
import re
from collections.abc import Callable, Iterator, Mapping
from enum import Enum
from typing import Any

import playground


def described(exports: Mapping[str, str]) -> str:
    """A section in Markdown for each name. The members of a class are listed only if the class is stable."""
    return "\n".join("\n\n".join(_section(name)) + "\n" for name in exports)


def _section(name: str) -> Iterator[str]:
    value = getattr(playground, name)
    yield f"### {name}"
    if not inspect.isclass(value):
        yield f"`{_signature(name, value)}`"
    yield _summary(value)
    if inspect.isclass(value) and name in playground.STABLE and (members := list(_members(value))):
        yield "\n".join(members)


def _members(kind: type) -> Iterator[str]:
    if issubclass(kind, Enum):
        yield f"- Values: {', '.join(f'`{each.name}`' for each in kind)}"
        return
    fields = getattr(kind, "__struct_fields__", ())
    if fields:
        yield f"- Fields: {', '.join(f'`{each}`' for each in fields)}"
    for name, member in vars(kind).items():
        if not name.startswith("_") and isinstance(member, property):
            yield f"- `{name}`: {_summary(member)}"
        elif not name.startswith("_") and inspect.isfunction(member) and member.__doc__:
            yield f"- `{_signature(name, member)}`: {_summary(member)}"


def _signature(name: str, function: Callable[..., Any]) -> str:
    """How it is called, without annotations. A default that is no literal is shown as `...`."""
    found = inspect.signature(function)
    plain = [each.replace(annotation=each.empty) for each in found.parameters.values() if each.name != "self"]
    text = re.sub(r"=<function .*? at 0x\w+>", "=...", str(inspect.Signature(plain)))
    inner = inspect.unwrap(function)
    if inner is not function and inspect.isasyncgenfunction(inner):
        return f"async with {name}{text}"
    if inner is not function and inspect.isgeneratorfunction(inner):
        return f"with {name}{text}"
    return f"{'await ' * inspect.iscoroutinefunction(function)}{name}{text}"


def _summary(value: object) -> str:
    """The docstring's first paragraph."""
    return " ".join(inspect.cleandoc(value.__doc__ or "").partition("\n\n")[0].split())
