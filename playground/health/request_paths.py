"""Finds the worst obstacle on the path of each client's pending requests.

A request's *path* leads from its client to the server that it was sent to, from there to the leader, and then to as
many replicas as must acknowledge it. A slow follower is therefore an obstacle only if no quorum can form without it.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from playground.health.bottlenecks import BLOCKED, Bottleneck
from playground.health.causes import DEGRADED, OVERLOADED, QUEUEING, Cause, Missing, Reason, missing_among
from playground.health.servers import CUT_OFF
from playground.health.state import WHOLE, Hop, Route, ServiceState


class Obstacle(NamedTuple):
    """The reason why a client's requests wait, with the `Bottleneck.delay` that it adds to a message."""

    cause: Cause
    delay: int
    shared: Obstacle | None = None
    """If it blocks only the requests to some servers: the bottleneck of the quorum, which delays all others."""

    @property
    def quorum_delay(self) -> int:
        """The delay of `shared`, if the quorum must pass it for lack of the servers that this names; otherwise 0."""
        if self.shared and self.cause.nodes <= {absentee.node for absentee in self.shared.cause.unavailable}:
            return self.shared.delay
        return 0


Obstacles = Mapping[str, Mapping[str, Obstacle]]
"""The worst obstacle by client and shard. `WHOLE` stands for all shards."""
VOTERS = "(voters)"
"""Stands for a client in `Obstacles` during an election, with the obstacle that every candidate meets."""


class _Quorum(NamedTuple):
    """What delays a quorum, and the replicas that are `unavailable` but would avoid that."""

    bottlenecks: Sequence[Bottleneck] = ()
    unavailable: tuple[Missing, ...] = ()

    def has_like(self, other: Bottleneck) -> bool:
        return any((own.reason, own.detail) == (other.reason, other.detail) for own in self.bottlenecks)


class _Approach(NamedTuple):
    """The part of a client's path that all shards of one leader share: everything before their quorums."""

    blockage: Obstacle | None
    bottlenecks: tuple[Bottleneck, ...]
    coordinators: tuple[str, ...]
    """The servers that wait for a quorum."""


class RequestPaths:
    """The paths that requests take through a service, past the given `bottlenecks`.

    An instance caches its results, and is valid only until the bottlenecks or the diagnosis of the servers change.
    """

    def __init__(self, state: ServiceState, bottlenecks: Sequence[Bottleneck]) -> None:
        self.bottlenecks = bottlenecks
        self._servers = state.servers
        self._has_shards = state.has_shards
        self._leaders = dict(state.contacts) if state.has_shards else {WHOLE: state.leader}
        self._distinct_leaders = tuple(dict.fromkeys(self._leaders.values()))
        self._replicas = {shard: state.servers_of(shard) if bottlenecks else [] for shard in self._leaders}
        """By shard. Replicas matter only as the places of bottlenecks."""
        self._spare_replicas = state.spare_replicas
        self._disk_blocks_heartbeats = state.disk_blocks_heartbeats

        self._by_nodes: dict[tuple[str, ...], list[Bottleneck]] = {}
        for bottleneck in bottlenecks:
            self._by_nodes.setdefault(bottleneck.nodes, []).append(bottleneck)
        self._link_counts = Counter((name, item.reason, item.detail) for item in bottlenecks for name in item.nodes)
        """By node, reason and detail: the number of such bottlenecks that involve the node."""
        self._involved = {name for bottleneck in bottlenecks for name in bottleneck.nodes}
        self._known: dict[tuple[str, tuple[Hop, ...]], dict[str, Obstacle]] = {}
        self._by_approaches: dict[tuple[_Approach, ...], dict[str, Obstacle]] = {}
        """Most clients meet the same obstacles, so the shards are visited once for all of them."""

    def obstacles(self, client: str, hops: Sequence[Hop]) -> dict[str, Obstacle]:
        """Return the worst obstacle for each shard that has one. `hops` is the client's `ServiceState.pending_hops`."""
        key = client, tuple(hops)
        if key not in self._known:
            approaches = tuple(self._approach(client, hops, leader) for leader in self._distinct_leaders)
            if approaches not in self._by_approaches:
                self._by_approaches[approaches] = self._obstacles_of_shards(approaches)
            self._known[key] = self._by_approaches[approaches]
        return self._known[key]

    def on_route(self, client: str, route: Route) -> Obstacle | None:
        """Return the worst obstacle on one of a client's `ServiceState.pending_routes`; None if there is none."""
        servers = self._servers
        coordinator = route.coordinator
        if blockage := self._blockage(client, [(client, coordinator)], ()):
            return blockage

        running = [name for name in route.replicas if servers.runs(name)]
        reached = servers.reached(coordinator, running)
        if len(reached) < route.needed <= len(running):
            unreached = [name for name in running if name not in reached]
            if coordinator in servers.missing(servers.names):
                return Obstacle(
                    Cause(Reason.OWN_SERVER_LOST, missing_among(servers, [coordinator], unreached)), BLOCKED
                )

        on_path = [*self._by_nodes.get((client,), ()), *self._on_hop(client, coordinator)]
        quorum = self._quorum(route.replicas, len(route.replicas) - route.needed, coordinator)
        return self._worst(on_path, [quorum], "")

    def of_election(self, state: ServiceState) -> Obstacle | None:
        """Return the obstacle of the candidate with the fastest quorum; None if some candidate has no obstacle."""
        voters = state.voters
        missing = self._servers.missing(voters)
        present = [name for name in voters if name not in missing]
        spare = sum(state.has_quorum(present[count:]) for count in range(1, len(present)))
        found = []
        for candidate in present:
            own = self._by_nodes.get((candidate,), ())
            obstacle = self._worst(own, [self._quorum(present, spare, candidate)], "")
            if obstacle is None:
                return None
            found.append(obstacle)
        return min(found, key=lambda obstacle: obstacle.delay, default=None)

    def _with_head_of_line_blocking(self, obstacles: dict[str, Obstacle]) -> dict[str, Obstacle]:
        """Extend each obstacle to the other shards of its leader, whose requests share one TCP connection with it."""
        if self._servers.world.transport is None:
            return obstacles
        by_leader = {self._leaders[shard]: _as_seen_from_behind(obstacle) for shard, obstacle in obstacles.items()}
        shared = {shard: by_leader[leader] for shard, leader in self._leaders.items() if leader in by_leader}
        return shared | obstacles

    def _approach(self, client: str, hops: Sequence[Hop], leader: str) -> _Approach:
        """Return what a client's requests meet on their way to this leader, which is empty if there is none."""
        if self._has_shards:
            hops = [(client, leader)]
        forwarded = [(target, leader) for _, target in hops if leader not in ("", target)]
        coordinators = (leader,) if leader else tuple(target for _, target in hops)
        on_path = list(self._by_nodes.get((client,), ()))
        for source, target in (*hops, *forwarded):
            on_path += self._on_hop(source, target)
        return _Approach(self._blockage(client, hops, forwarded), tuple(on_path), coordinators)

    def _obstacles_of_shards(self, approaches: Sequence[_Approach]) -> dict[str, Obstacle]:
        """Return the worst obstacle for each shard that has one, given an approach for each distinct leader."""
        by_leader = dict(zip(self._distinct_leaders, approaches, strict=True))
        found = {shard: self._obstacle(by_leader[leader], shard) for shard, leader in self._leaders.items()}
        own = {shard: obstacle for shard, obstacle in found.items() if obstacle}
        return self._with_head_of_line_blocking(own)

    def _obstacle(self, approach: _Approach, shard: str) -> Obstacle | None:
        """Return the worst obstacle of the requests to one shard; None if there is none."""
        leader = self._leaders[shard]
        quorums = [self._quorum(self._replicas[shard], self._spare_replicas, name) for name in approach.coordinators]
        if blockage := approach.blockage:
            is_partial = blockage.cause.reason is Reason.OWN_SERVER_LOST and not self._has_shards and bool(leader)
            of_leader = self._by_nodes.get((leader,), ())
            return blockage._replace(shared=self._worst(of_leader, quorums, leader)) if is_partial else blockage
        return self._worst(approach.bottlenecks, quorums, leader)

    def _blockage(self, client: str, hops: Sequence[Hop], forwarded: Sequence[Hop]) -> Obstacle | None:
        """Return the obstacle of requests that cannot reach their servers at all; None if they can."""
        unreachable = self._unreachable(hops, forwarded)
        if not unreachable:
            return None
        servers = self._servers
        if any(map(servers.runs, servers.names)) and not servers.reached(client, servers.names):
            return Obstacle(Cause(Reason.CLIENT_CUT_OFF, (Missing(client, CUT_OFF),)), BLOCKED)
        return Obstacle(Cause(Reason.OWN_SERVER_LOST, unreachable), BLOCKED)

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

    def _on_hop(self, source: str, target: str) -> list[Bottleneck]:
        """Return the bottlenecks of a hop's link, in either direction, and of its target."""
        found = self._by_nodes.get
        return [*found((source, target), ()), *found((target, source), ()), *found((target,), ())]

    def _quorum(self, replicas: Sequence[str], spare: int, coordinator: str) -> _Quorum:
        """Return what delays the fastest quorum of these replicas, which can do without `spare` of them."""
        others = [name for name in replicas if name != coordinator]
        if self._involved.isdisjoint(others):
            return _Quorum()
        unreached = [name for name in others if not self._servers.talk(coordinator, name)]
        by_replica = [self._on_hop(coordinator, name) for name in others if name not in unreached]
        delays = sorted(max(bottleneck.delay for bottleneck in own) for own in by_replica if own)
        skipped = max(0, spare - len(unreached))
        if len(delays) <= skipped:
            return _Quorum()

        longest_delay = delays[-1 - skipped]
        bottlenecks = [bottleneck for own in by_replica for bottleneck in own if bottleneck.delay <= longest_delay]
        is_for_lack_of_others = len(delays) <= spare
        unavailable = missing_among(self._servers, unreached, [coordinator]) if is_for_lack_of_others else ()
        return _Quorum(bottlenecks, unavailable)

    def _worst(self, on_hops: Sequence[Bottleneck], quorums: Sequence[_Quorum], leader: str) -> Obstacle | None:
        """Describe the bottleneck with the longest delay, and the others of its kind; None if the path has none."""
        on_path = [*on_hops, *(bottleneck for quorum in quorums for bottleneck in quorum.bottlenecks)]
        if not on_path:
            return None
        worst = max(on_path, key=lambda bottleneck: bottleneck.delay)
        reason = worst.reason
        places = sorted({other.nodes for other in on_path if other.reason is reason and other.detail == worst.detail})
        if len(worst.nodes) > 1:
            missing = self._by_common_end(places, worst)
        else:
            state = OVERLOADED if reason is Reason.OVERLOAD else DEGRADED
            if worst.is_work_queue:
                state = QUEUEING
            missing = tuple(Missing(name, state) for (name,) in places)

        if reason is Reason.SLOW_DISK and places == [(leader,)] and self._disk_blocks_heartbeats:
            reason = Reason.SLOW_LEADER_DISK
        unavailable = next((quorum.unavailable for quorum in quorums if quorum.has_like(worst)), ())
        return Obstacle(Cause(reason, missing, subject=worst.detail, unavailable=unavailable), worst.delay)

    def _by_common_end(self, links: Sequence[tuple[str, ...]], like: Bottleneck) -> tuple[Missing, ...]:
        """Group links under the end that has more such bottlenecks, so that a fault of a node's links names it."""
        peers: dict[str, set[str]] = {}
        for link in links:
            end, peer = sorted(link)
            if self._link_counts[peer, like.reason, like.detail] > self._link_counts[end, like.reason, like.detail]:
                end, peer = peer, end
            peers.setdefault(end, set()).add(peer)
        return tuple(Missing(name, DEGRADED, tuple(sorted(peers[name]))) for name in sorted(peers))


def _as_seen_from_behind(obstacle: Obstacle) -> Obstacle:
    """Describe a shard's obstacle for the shards that queue behind it. They need not use the links that it names."""
    cause = obstacle.cause
    if not any(absentee.peers for absentee in cause.missing):
        return obstacle
    return obstacle._replace(cause=replace(cause, reason=Reason.BEHIND_STUCK_WRITE, subject=""))
