"""The nodes of a placement, and the checks that all strategies share."""

from __future__ import annotations

from collections.abc import Iterable

from algorithms.machine import Record

# With weights beyond these, rounding errors in their sums would matter.
MIN_WEIGHT = 1e-9
MAX_WEIGHT = 1e9


class Member(Record, frozen=True, cache_hash=True):
    """One node. With weight 2 it takes twice the keys of weight 1. Nodes in one zone, such as a rack, fail together."""

    name: str
    weight: float = 1.0
    zone: str = ""
    tokens: tuple[int, ...] = ()
    """Its positions on a ring, if they were allocated. Otherwise they are hashed from its name."""


def checked_members(members: Iterable[Member]) -> tuple[Member, ...]:
    """The members, if their names are distinct and their weights possible."""
    found = tuple(members)
    checked_names(member.name for member in found)
    for member in found:
        if not MIN_WEIGHT <= member.weight <= MAX_WEIGHT:
            bounds = f"above 0, from {MIN_WEIGHT:g} to {MAX_WEIGHT:g}"
            raise ValueError(f'the weight of "{member.name}" is {member.weight:g}; it must be {bounds}')
    return found


def checked_names(names: Iterable[str]) -> tuple[str, ...]:
    """The names, if there is at least one and they are distinct."""
    found = tuple(names)
    if not found:
        raise ValueError("there must be at least one node")
    if len(set(found)) < len(found):
        twice = next(name for i, name in enumerate(found) if name in found[:i])
        raise ValueError(f'the node "{twice}" is named twice')
    return found


def check_known(node: str, names: tuple[str, ...]) -> None:
    """Raise an error unless the node is one of the names."""
    if node not in names:
        raise ValueError(f'unknown node "{node}"; valid nodes: {_first(names)}')


def check_removable(node: str, names: tuple[str, ...]) -> None:
    """Raise an error unless the node is one of several names."""
    if len(names) == 1 and node in names:
        raise ValueError(f'"{node}" is the last node; it cannot be removed')
    check_known(node, names)


def checked_length(n: int, names: tuple[str, ...]) -> int:
    """`n`, if a preference list of these nodes can be so long."""
    if n < 1:
        raise ValueError(f"a preference list has at least 1 node, not {n}")
    if n > len(names):
        raise ValueError(f"a preference list of {n} nodes is impossible: there are only {len(names)}")
    return n


def _first(names: tuple[str, ...], limit: int = 10) -> str:
    shown = ", ".join(names[:limit])
    return f"{shown} and {len(names) - limit} more" if len(names) > limit else shown
