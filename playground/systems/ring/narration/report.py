"""What a report says of a ring: how much data each node holds, the work that this took, and what has moved.

Counts of work are for each node's current life.
"""

from collections.abc import Iterable, Iterator, Mapping

from algorithms.machine import Erase, Received, Record, Save, counted
from algorithms.placement.ring import Member
from algorithms.ring.hints import PREFIX as HINT_PREFIX
from algorithms.ring.hints import Hint
from algorithms.ring.messages import FetchKeys, KeysFetched
from algorithms.ring.settings import RingSettings
from algorithms.ring.table import Ring, names_of
from algorithms.ring.versions import size_of
from algorithms.ring.view import HotKey, RingView
from nodes.observation import Turn
from nodes.world import World
from playground.health import gains
from playground.io import write_bytes
from playground.system_api import Holdings, Removed, Section
from playground.systems.ring.lookup import alive, newest, servers, store_of, table
from playground.systems.ring.movement import gains_by_modulo

MOST_KEYS = 5
"""How many of the hottest keys the report lists."""


class NodeFacts(Record, frozen=True):
    """One server at the end. `bytes_taken` were received because ranges moved; `repaired` are keys repaired by
    comparing ranges."""

    node: str
    member: bool
    weight: float
    keys: int
    bytes: int
    strays: int
    hints: int
    reads: int
    writes: int
    coordinated: int
    read_repairs: int
    repaired: int
    bytes_taken: int


class RingFacts(Record, frozen=True):
    """The whole ring at the end. Fields ending in `over_mean` are the maximum of all members divided by their mean."""

    epoch: int
    members: int
    keys_max_over_mean: float
    bytes_max_over_mean: float
    requests_max_over_mean: float
    bytes_taken: int
    hottest: tuple[HotKey, ...]
    nodes: tuple[NodeFacts, ...]


def section_of(world: World, service: str, ledger: None = None) -> Section | None:
    """None if no server is up."""
    ring = table(world, service)
    if ring is None:
        return None
    weights = {member.name: member.weight for member in ring.members}
    views = [view for name in world.names if isinstance(view := world.view(name, service), RingView)]
    nodes = tuple(_facts(view, weights) for view in views)
    members = [node for node in nodes if node.member]
    keys = [node.keys for node in members]
    sizes = [node.bytes for node in members]
    requests = [node.reads + node.writes for node in members]
    bytes_taken = sum(node.bytes_taken for node in nodes)
    facts = RingFacts(
        ring.epoch, len(weights), peak(keys), peak(sizes), peak(requests), bytes_taken, _hottest(views), nodes
    )
    tombstones = sum(len(server.tombstones.since) for server in servers(world, service).values())
    return Section(service, _lines(facts, tombstones), facts, brief=())


def recovery_in(turn: Turn) -> Iterator[str]:
    """The hints that a server stores, and the keys that it stores when ranges move or replicas are compared."""
    is_copying = type(turn.event) is Received and isinstance(turn.event.message, (FetchKeys, KeysFetched))
    for effect in turn.effects:
        if type(effect) is Save and type(effect.value) is Hint:
            yield "hints"
        elif type(effect) is Save and is_copying and effect.cell.startswith("key/"):
            yield "copied-keys"


def recovery_finished_in(turn: Turn) -> Iterator[str]:
    """Yield "hints" for each hint that a server deletes, because it was delivered or has expired."""
    for effect in turn.effects:
        if type(effect) is Erase and effect.cell.startswith(HINT_PREFIX):
            yield "hints"


def recovery_pending(world: World, service: str) -> dict[str, int]:
    """Count the hints that running servers have not delivered yet."""
    states = servers(world, service).values()
    return {"hints": sum(count for state in states for _, count in state.hints.counts())}


def removed_in(turn: Turn) -> Removed | None:
    """The nodes that the operator has removed as dead, according to a table that a server saves."""
    for effect in turn.effects:
        if type(effect) is Save and type(effect.value) is Ring:
            return Removed(effect.value.epoch, tuple(names_of(effect.value.evicted)), "remove_dead_after")
    return None


def _facts(view: RingView, weights: dict[str, float]) -> NodeFacts:
    return NodeFacts(
        view.name,
        view.name in weights,
        weights.get(view.name, 0.0),
        view.keys,
        view.bytes,
        view.strays,
        sum(backlog.count for backlog in view.hints),
        view.reads,
        view.writes,
        view.coordinated,
        view.read_repairs,
        view.repaired,
        view.bytes_taken,
    )


def _hottest(views: list[RingView]) -> tuple[HotKey, ...]:
    """The keys with the most requests on all replicas together, the hottest first. Only keys that are hot on some node
    are considered."""
    requests: dict[str, int] = {}
    for hot_key in (hot for view in views for hot in view.hottest):
        requests[hot_key.key] = requests.get(hot_key.key, 0) + hot_key.requests
    ranked = sorted(requests.items(), key=lambda pair: (-pair[1], pair[0]))
    return tuple(HotKey(key, count) for key, count in ranked[:MOST_KEYS])


def peak(loads: list[int]) -> float:
    """The maximum divided by the mean, or 1.0 without data. It is rounded to three places, so that it is the same on
    every machine."""
    return round(max(loads) * len(loads) / sum(loads), 3) if sum(loads) else 1.0


def _lines(facts: RingFacts, tombstones: int) -> tuple[str, ...]:
    nodes = facts.nodes
    deleted = f", and {counted(tombstones, 'tombstone')}" if tombstones else ""
    hottest = ", ".join(f"{hot_key.key} ({hot_key.requests:,})" for hot_key in facts.hottest)
    return (
        f"{counted(facts.members, 'member')} in epoch {facts.epoch}{deleted}; hottest keys: {hottest or 'none'}",
        f"{write_bytes(facts.bytes_taken)} moved to new owners, "
        f"{counted(sum(node.repaired for node in nodes), 'key')} repaired by anti-entropy and "
        f"{sum(node.read_repairs for node in nodes)} by read repair, "
        f"{counted(sum(node.hints for node in nodes), 'hint')} left",
    )


COLUMNS = ("node", "weight", "keys", "bytes", "of all")


class RingHoldings(Holdings):
    """By key: its size in bytes, and the nodes that have a value of it, including members that are down."""

    def __init__(self, members: tuple[Member, ...], places: Mapping[str, tuple[int, tuple[str, ...]]]) -> None:
        self.members = members
        self.places = places
        self.holders = {key: names for key, (_, names) in places.items()}


def holdings(world: World, service: str, before: Holdings | None) -> RingHoldings | None:
    """None if no server is up."""
    state = newest(world, service)
    if state is None:
        return None
    places = _places(world, service, online := servers(world, service))
    everyone = (name for name in world.names if name in online or name in state.ring.everyone)
    now = RingHoldings(state.ring.members, _places(world, service, everyone))
    weights = {member.name: member.weight for member in state.ring.members}
    nodes = [name for name in online if name in weights or _load(name, places)[0]]
    loads = {name: _load(name, places) for name in nodes}
    total = sum(size for _, size in loads.values())
    now.columns = COLUMNS
    now.rows = tuple(
        (name, f"{weights[name]:g}" if name in weights else "none", f"{keys:,}", write_bytes(size), share(size, total))
        for name, (keys, size) in loads.items()
    )
    fullest = peak([size for name, (_, size) in loads.items() if name in weights])
    which = "all" if {*weights} <= {*nodes} else "the online"
    now.lines = (
        f"{which} replicas of the {counted(len(places), 'key')} take {write_bytes(total)}; "
        f"the largest node holds {fullest:.0%} of the mean size",
    )
    if isinstance(before, RingHoldings):
        _note_moved(before, now, state.settings)
    return now


def _places(world: World, service: str, nodes: Iterable[str]) -> dict[str, tuple[int, tuple[str, ...]]]:
    sizes: dict[str, int] = {}
    holding: dict[str, list[str]] = {}
    for name in nodes:
        for key, versions in store_of(world, service, name).keys.items():
            if siblings := alive(versions):
                sizes[key] = max(sizes.get(key, 0), sum(size_of(version.value) for version in siblings))
                holding.setdefault(key, []).append(name)
    return {key: (sizes[key], tuple(names)) for key, names in holding.items()}


def _load(name: str, places: Mapping[str, tuple[int, tuple[str, ...]]]) -> tuple[int, int]:
    """The number of keys and bytes on a node."""
    held = [size for size, names in places.values() if name in names]
    return len(held), sum(held)


def share(part: int, whole: int) -> str:
    """A percentage."""
    return f"{part / whole * 100:.1f} %" if whole else "0 %"


def _note_moved(before: RingHoldings, now: RingHoldings, settings: RingSettings) -> None:
    """Add to `now` how much data nodes have received, and what hash mod N would have moved for the same change."""
    sizes = {key: size for key, (size, _) in before.places.items()}
    whole = sum(size * len(names) for size, names in before.places.values())
    moved = sum(sizes[key] for key, _ in gains(before.holders, now.holders))
    rival = sum(sizes[key] for key, _ in gains_by_modulo(sizes, before.members, now.members, settings))
    now.moved = moved / whole if whole else 0.0
    line = f"{write_bytes(moved)} ({share(moved, whole)}) moved to new owners since the previous table"
    if not moved and not rival:
        line = "nothing has moved since the previous table"
    elif settings.placement == "ring":
        line += f"; hash mod N would have moved {write_bytes(rival)} ({share(rival, whole)})"
    now.lines += (line,)
