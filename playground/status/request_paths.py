"""Finds the worst obstacle on the path of each client's pending requests.

A request's *path* leads from its client to the server that it was sent to, from there to the leader, and then to as
many replicas as must acknowledge it. A slow follower is therefore an obstacle only if no quorum can form without it.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from playground.status.bottlenecks import BLOCKED, Bottleneck
from playground.status.causes import DEGRADED, OVERLOADED, Cause, Missing, Reason, missing_among
from playground.status.state import WHOLE, Hop, ServiceState


class Obstacle(NamedTuple):
    """The reason why a client's requests wait, with the `Bottleneck.delay` that it adds to a message."""

    cause: Cause
    delay: int


class RequestPaths:
    """The paths that requests take through a service. An instance is valid as long as the diagnosis of the servers."""

    def __init__(self, state: ServiceState) -> None:
        self._servers = state.servers
        self._has_shards = state.has_shards
        self._leaders = dict(state.contacts) if state.has_shards else {WHOLE: state.leader}
        self._replicas = {shard: state.servers_of(shard) for shard in self._leaders}
        self._spare_replicas = state.spare_replicas
        self._disk_blocks_heartbeats = state.disk_blocks_heartbeats

    def obstacles(self, client: str, hops: Sequence[Hop], bottlenecks: Sequence[Bottleneck]) -> dict[str, Obstacle]:
        """Return the worst obstacle for each shard that has one. `hops` is the client's `ServiceState.pending_hops`."""
        by_place: dict[frozenset[str], list[Bottleneck]] = {}
        for bottleneck in bottlenecks:
            by_place.setdefault(frozenset(bottleneck.nodes), []).append(bottleneck)

        obstacles = {}
        for shard, leader in self._leaders.items():
            first_hops = [(client, leader)] if self._has_shards else hops
            forwarded = [(target, leader) for _, target in first_hops if leader not in ("", target)]
            path = [*first_hops, *forwarded]
            if unreachable := self._unreachable(first_hops, forwarded):
                obstacles[shard] = Obstacle(Cause(Reason.OWN_SERVER_LOST, unreachable), BLOCKED)
                continue

            on_path = list(by_place.get(frozenset((client,)), ()))
            for hop in path:
                on_path += _on_hop(hop, by_place)
            coordinators = [leader] if leader else [target for _, target in first_hops]
            for coordinator in coordinators:
                on_path += self._on_replicas(shard, coordinator, by_place)
            if on_path:
                obstacles[shard] = self._worst(on_path, bottlenecks, leader)
        return obstacles

    def _unreachable(self, hops: Sequence[Hop], forwarded: Sequence[Hop]) -> tuple[Missing, ...]:
        """Return the servers that have pending requests, and cannot receive them or cannot reach the leader."""
        servers = self._servers
        missing: dict[str, Missing] = {}
        for source, target in hops:
            if servers.runs(source) and not servers.talk(source, target):
                (missing[target],) = missing_among(servers, [target], [source])
        for server, leader in forwarded:
            if server not in missing and servers.runs(leader) and not servers.talk(server, leader):
                (missing[server],) = missing_among(servers, [server], [leader])
        return tuple(sorted(missing.values()))

    def _on_replicas(
        self, shard: str, coordinator: str, by_place: Mapping[frozenset[str], list[Bottleneck]]
    ) -> Iterator[Bottleneck]:
        """Yield the bottlenecks between a coordinator and its replicas, unless enough replicas have none."""
        replicas = [name for name in self._replicas[shard] if name != coordinator]
        reached = self._servers.reached(coordinator, replicas)
        delayed = [found for name in reached if (found := _on_hop((coordinator, name), by_place))]
        if len(replicas) - len(reached) + len(delayed) > self._spare_replicas:
            for bottlenecks in delayed:
                yield from bottlenecks

    def _worst(self, on_path: Sequence[Bottleneck], bottlenecks: Sequence[Bottleneck], leader: str) -> Obstacle:
        """Describe the bottleneck with the longest delay, together with the others of its kind on the path."""
        worst = max(on_path, key=lambda bottleneck: bottleneck.delay)
        reason = worst.reason
        places = sorted({bottleneck.nodes for bottleneck in on_path if _is_like(bottleneck, worst)})
        if len(worst.nodes) > 1:
            all_links = [bottleneck.nodes for bottleneck in bottlenecks if _is_like(bottleneck, worst)]
            missing = _by_common_end(places, all_links)
        else:
            state = OVERLOADED if reason is Reason.OVERLOAD else DEGRADED
            missing = tuple(Missing(name, state) for (name,) in places)

        if reason is Reason.SLOW_DISK and places == [(leader,)] and self._disk_blocks_heartbeats:
            reason = Reason.SLOW_LEADER_DISK
        return Obstacle(Cause(reason, missing, subject=worst.detail), worst.delay)


def _on_hop(hop: Hop, by_place: Mapping[frozenset[str], list[Bottleneck]]) -> list[Bottleneck]:
    """Return the bottlenecks of a hop's link, in either direction, and of its target."""
    _, target = hop
    return [*by_place.get(frozenset(hop), ()), *by_place.get(frozenset((target,)), ())]


def _is_like(one: Bottleneck, other: Bottleneck) -> bool:
    return one.reason is other.reason and one.detail == other.detail


def _by_common_end(links: Sequence[tuple[str, ...]], all_links: Sequence[tuple[str, ...]]) -> tuple[Missing, ...]:
    """Group links under the end that has more of `all_links`, so that a fault of one node's links names that node."""
    link_counts = Counter(name for link in all_links for name in link)
    peers: dict[str, set[str]] = {}
    for link in links:
        common_end, peer = sorted(link, key=lambda name: (-link_counts[name], name))
        peers.setdefault(common_end, set()).add(peer)
    return tuple(Missing(name, DEGRADED, tuple(sorted(peers[name]))) for name in sorted(peers))
