"""The attributes of a class that are its state."""

from __future__ import annotations

import inspect
from collections import deque
from functools import cached_property, lru_cache
from typing import Any

from algorithms.maelstrom.node import Node
from playground.usercode.hosts.variables import Unreadable, fields_of


def attributes_of(subject: object) -> dict[str, Any]:
    """The attributes that the user's code has set, uncopied."""
    given = Node.__annotations__ if isinstance(subject, Node) else ()
    fields = {**{name: getattr(subject, name) for name in _containers(type(subject))}, **(fields_of(subject) or {})}  # type: ignore[arg-type]
    return {
        name: value for name, value in fields.items() if not (name in given or "_Node__" in name or callable(value))
    }


@lru_cache(maxsize=64)
def _containers(kind: type) -> tuple[str, ...]:
    """Each server has its own class, so a `log = []` in the class's body works like an attribute."""
    names = (name for name in dir(kind) if name[0].islower())
    return tuple(name for name in names if isinstance(getattr(kind, name, None), list | dict | set | deque))


@lru_cache(maxsize=64)
def _defined_by(kind: type, names: tuple[str, ...]) -> dict[str, Any]:
    """The definitions of the properties and variables of the class that have one of the `names`."""
    own = (name for name in names if hasattr(kind, name) and not hasattr(Node, name))
    return {name: inspect.getattr_static(kind, name) for name in own if not callable(getattr(kind, name))}


def _current_value(subject: object, name: str, definition: object) -> object:
    try:
        # Reading a cached property would fix its value earlier than the server does.
        return definition.func(subject) if isinstance(definition, cached_property) else getattr(subject, name)
    except Exception as error:
        return Unreadable(f"{type(error).__name__}: {error}")


def with_properties(subject: object, named: tuple[str, ...]) -> dict[str, Any]:
    """Its attributes, and the properties that are `named`. Reading another, such as `next_id`, may change it."""
    attributes = attributes_of(subject)
    for name, definition in _defined_by(type(subject), named).items():  # type: ignore[arg-type]
        if name not in attributes:
            attributes[name] = _current_value(subject, name, definition)
    return attributes
