"""How much data each node of a ring holds, and how much has moved since the last look.

Data has moved if a node has a key now that it did not have then; keys written since then do not count. For comparison,
the same change is computed for hash mod N, with the same keys, nodes and number of replicas.
"""

from __future__ import annotations

from collections.abc import Mapping

from algorithms.placement.buckets import Modulo
from algorithms.ring.versions import size_of
from nodes.world import World
from playground.io.amounts import write_bytes
from playground.session.plugin.system import Holdings
from playground.systems.ring.movement import numbered
from playground.systems.ring.overview import alive, newest, servers
from playground.systems.ring.section import peak

COLUMNS = ("node", "weight", "keys", "bytes", "of all")


class RingHoldings(Holdings):
    """By key: its size in bytes, and the nodes that have a value of it."""

    def __init__(self, members: tuple[str, ...], n: int, places: Mapping[str, tuple[int, tuple[str, ...]]]) -> None:
        self.members, self.n, self.places = members, n, places


def holdings(world: World, service: str, before: Holdings | None) -> RingHoldings | None:
    """None if no server is up."""
    state = newest(world, service)
    if state is None:
        return None
    places = _places(world, service)
    now = RingHoldings(state.ring.names, state.settings.n, places)
    weights = {member.name: member.weight for member in state.ring.members}
    nodes = [name for name in servers(world, service) if name in weights or _load(name, places)[0]]
    loads = {name: _load(name, places) for name in nodes}
    total = sum(size for _, size in loads.values())
    now.columns = COLUMNS
    now.rows = tuple(
        (name, f"{weights[name]:g}" if name in weights else "none", f"{keys:,}", write_bytes(size), share(size, total))
        for name, (keys, size) in loads.items()
    )
    fullest = peak([size for name, (_, size) in loads.items() if name in weights])
    now.lines = (
        f"all copies of the {_count(len(places))} take {write_bytes(total)}; "
        f"the fullest node holds {fullest:.2f} times the mean",
    )
    if isinstance(before, RingHoldings):
        now.lines += _moved(before, now, compare=state.settings.placement == "ring")
    return now


def _places(world: World, service: str) -> dict[str, tuple[int, tuple[str, ...]]]:
    sizes: dict[str, int] = {}
    holding: dict[str, list[str]] = {}
    for name, state in servers(world, service).items():
        for key in state.storage.keys:
            siblings = alive(state.storage.get(key))
            if siblings:
                sizes[key] = max(sizes.get(key, 0), sum(size_of(each.value) for each in siblings))
                holding.setdefault(key, []).append(name)
    return {key: (sizes[key], tuple(names)) for key, names in holding.items()}


def _load(name: str, places: Mapping[str, tuple[int, tuple[str, ...]]]) -> tuple[int, int]:
    """The number of keys and bytes on a node."""
    held = [size for size, names in places.values() if name in names]
    return len(held), sum(held)


def _count(keys: int) -> str:
    return "1 key" if keys == 1 else f"{keys:,} keys"


def share(part: int, whole: int) -> str:
    """A percentage."""
    return f"{part / whole * 100:.1f} %" if whole else "0 %"


def _moved(before: RingHoldings, now: RingHoldings, compare: bool) -> tuple[str, ...]:
    """How much data nodes have received, compared with what hash mod N would have moved for the same change."""
    old, new = _by_modulo(before, before.members), _by_modulo(before, numbered(before.members, now.members))
    moved = rival = whole = 0
    for key, (size, names) in before.places.items():
        whole += size * len(names)
        rival += size * len(set(new[key]) - set(old[key]))
        if key in now.places:
            moved += size * len(set(now.places[key][1]) - set(names))
    if not moved and not rival:
        return ("nothing has moved since the previous table",)
    line = f"{write_bytes(moved)} ({share(moved, whole)}) moved to new owners since the previous table"
    return (f"{line}; hash mod N would have moved {write_bytes(rival)} ({share(rival, whole)})" if compare else line,)


def _by_modulo(places: RingHoldings, members: tuple[str, ...]) -> dict[str, tuple[str, ...]]:
    rival = Modulo(members)
    n = min(places.n, len(members))
    return {key: rival.preference_list(key, n) for key in places.places}
