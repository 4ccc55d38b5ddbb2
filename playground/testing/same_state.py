"""Compares the machines and disks of two worlds, to detect direct changes that have not affected any message yet."""

from collections.abc import Iterator
from types import BuiltinFunctionType, FunctionType
from typing import Any

from nodes.world import World

CACHES = {
    "algorithms.keeper.tree.data_tree": ("_digest",),
    "algorithms.ring.merkle": ("_digests",),
    "algorithms.ring.ownership": ("_built", "_shared", "_strays"),
    "algorithms.ring.state": ("_partners",),
    "algorithms.ring.storage": ("_digests", "_order"),
}
"""Attributes that are computed on first use, by module. Merely inspecting a machine can change them."""

_ATOMS = (int, float, str, bytes, type, FunctionType, BuiltinFunctionType)
_PICKLE_PROTOCOL = 4


def differing_node(world: World, replay: World) -> str | None:
    """Return the first node whose machines or disk differ in the replay, or None if there is none."""
    for name, node in world.nodes.items():
        twin = replay.nodes.get(name)
        if twin is None or not are_equal((node.machines, node.disk), (twin.machines, twin.disk)):
            return name
    return None


def are_equal(original: object, copy: object) -> bool:
    """Compare two object graphs by value. They may contain cycles, and objects without `__eq__`."""
    pending: list[tuple[Any, Any]] = [(original, copy)]
    visited: dict[tuple[int, int], object] = {}
    while pending:
        left, right = pair = pending.pop()
        if (id(left), id(right)) in visited or left == right:
            continue
        visited[id(left), id(right)] = pair  # Keeping both alive prevents the reuse of their ids.
        if type(left) is not type(right) or isinstance(left, _ATOMS):
            return False
        left_parts = _parts_of(left)
        right_parts = _parts_of(right)
        if len(left_parts) != len(right_parts):
            return False
        pending += zip(left_parts, right_parts, strict=True)
    return True


def _parts_of(value: Any) -> list[Any]:
    """List the items of a container, or what `pickle` would store of any other object, without its caches."""
    if isinstance(value, dict):
        return list(value.items())
    if isinstance(value, list | tuple):
        return list(value)
    if caches := CACHES.get(type(value).__module__):
        names = (*getattr(value, "__slots__", ()), *getattr(value, "__dict__", ()))
        return [getattr(value, name, None) for name in names if name not in caches]
    return [list(part) if isinstance(part, Iterator) else part for part in value.__reduce_ex__(_PICKLE_PROTOCOL)]
