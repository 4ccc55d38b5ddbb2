"""The report's section on a ring: how much data each node holds, and the work that this required. Counts are for each
node's current life."""

from __future__ import annotations

from algorithms.machine import Record, counted
from algorithms.ring.view import HotKey, RingView
from nodes.world import World
from playground.io.amounts import write_bytes
from playground.session.plugin.system import Section
from playground.systems.ring.overview import table

MOST_KEYS = 5
"""How many of the hottest keys the report lists."""
MOST_NODES = 8
"""For how many nodes the report lists holdings in words."""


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
    facts = RingFacts(
        ring.epoch,
        len(weights),
        peak([each.keys for each in nodes if each.member]),
        peak([each.bytes for each in nodes if each.member]),
        peak([each.reads + each.writes for each in nodes if each.member]),
        sum(each.bytes_taken for each in nodes),
        _hottest(views),
        nodes,
    )
    size = counted(facts.members, "member")
    moved = f"{write_bytes(facts.bytes_taken)} of data moved between nodes; the ring has {size} at the end"
    return Section(service, _lines(facts), facts, (moved,) if facts.bytes_taken else ())


def _facts(view: RingView, weights: dict[str, float]) -> NodeFacts:
    return NodeFacts(
        view.name,
        view.name in weights,
        weights.get(view.name, 0.0),
        view.keys,
        view.bytes,
        view.strays,
        sum(each.count for each in view.hints),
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
    for each in (hot for view in views for hot in view.hottest):
        requests[each.key] = requests.get(each.key, 0) + each.requests
    ranked = sorted(requests.items(), key=lambda each: (-each[1], each[0]))
    return tuple(HotKey(key, count) for key, count in ranked[:MOST_KEYS])


def peak(loads: list[int]) -> float:
    """The maximum divided by the mean, or 1.0 without data. It is rounded to three places, so that it is the same on
    every machine."""
    return round(max(loads) * len(loads) / sum(loads), 3) if sum(loads) else 1.0


def _lines(facts: RingFacts) -> tuple[str, ...]:
    nodes, most = facts.nodes, facts.nodes[:MOST_NODES]
    more = f" and {len(nodes) - MOST_NODES} more nodes" if len(nodes) > MOST_NODES else ""
    holdings = ", ".join(f"{each.node} {counted(each.keys, 'key')} {write_bytes(each.bytes)}" for each in most)
    served = ", ".join(f"{each.node} {each.reads + each.writes:,}" for each in most)
    hottest = ", ".join(f"{each.key} ({each.requests:,})" for each in facts.hottest)
    return (
        f"{counted(facts.members, 'member')} in epoch {facts.epoch}; "
        f"the fullest has {facts.keys_max_over_mean:.2f} times the mean number of keys "
        f"and {facts.bytes_max_over_mean:.2f} times the mean size",
        f"holdings: {holdings}{more}",
        f"requests served as replicas: {served}{more}, the busiest {facts.requests_max_over_mean:.2f} times the mean; "
        f"the hottest keys: {hottest or 'none'}",
        f"{write_bytes(facts.bytes_taken)} moved to new owners, "
        f"{counted(sum(each.repaired for each in nodes), 'key')} repaired by anti-entropy and "
        f"{sum(each.read_repairs for each in nodes)} by read repair, "
        f"{counted(sum(each.hints for each in nodes), 'hint')} left",
    )
