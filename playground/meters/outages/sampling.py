"""Reads from the servers what they can do now, and what each client's requests are waiting for.

A diagnosis reads who runs, who can talk to whom, who leads, and whose queue is long. It does not read which faults are
configured, so a fault that changes none of that changes no diagnosis, nor the time at which one is made.
"""

from collections.abc import Iterator, Mapping, Sequence
from itertools import product

from nodes.network import Link
from nodes.world import World
from playground.checks import client_of
from playground.health import (
    HOPS,
    LONG,
    OVERLOADED,
    QUEUED,
    VOTERS,
    WHOLE,
    Bottleneck,
    Cause,
    Missing,
    Obstacles,
    Reason,
    RequestPaths,
    ServiceState,
    Timeline,
    is_draining,
    link_bottlenecks,
    missing_among,
    node_bottlenecks,
    queue_time,
)
from playground.model import first_attempt_of
from playground.record import Diagnosis, RouteObstacle

SAMPLE_INTERVAL = 200_000
"""Less than the shortest outage that only requests show. Sampling at every diagnosis would slow a run noticeably."""


def diagnose(state: ServiceState) -> Diagnosis:
    """Read the servers now."""
    servers = state.servers
    names = servers.names
    running = list(filter(servers.runs, names))
    missing = servers.missing(names)
    present = [name for name in running if name not in missing]
    unreached = {}
    disconnected = []
    for client in filter(servers.runs, servers.clients):
        reached = {*servers.reached(client, running)}
        if beyond := tuple(name for name in running if name not in reached):
            unreached[client] = beyond
        if present and {*present} <= {*_disconnected(state.world, client, servers.service)}:
            disconnected.append(client)
    transport = state.world.transport
    contacts = state.contacts
    out_of_reach = {key: state.out_of_reach(*key) for key in product(unreached, (False, True))}
    isolated = tuple(client for client, beyond in unreached.items() if len(beyond) == len(running))
    stranded = {client: cause for client in servers.clients if (cause := state.why_stranded(client))}
    return Diagnosis(
        shards=tuple(state.shards),
        down_for_writes=state.causes[False],
        down_for_reads=state.causes[True],
        overloaded=_overloaded_shards(state, running),
        contacts=contacts,
        unavailabilities=tuple(state.unavailabilities()),
        present=tuple(present),
        missing=missing_among(servers, missing),
        refusing=tuple(filter(servers.refuses, missing)),
        unreached=unreached,
        isolated=isolated,
        disconnected=tuple(disconnected),
        is_backing_off=transport is not None and transport.is_backing_off(servers.service),
        out_of_reach={key: shards for key, shards in out_of_reach.items() if shards},
        held_up=state.held_up(state.timeline, contacts, state.causes[False]),
        stranded=stranded,
    )


def _disconnected(world: World, client: str, service: str) -> tuple[str, ...]:
    """The servers to which a client has not reconnected yet, if it keeps a connection to each."""
    return getattr(client_of(world, client, service), "disconnected", ()) if world.transport is not None else ()


def _overloaded_shards(state: ServiceState, running: Sequence[str]) -> dict[str, Cause]:
    """The shards whose requests cannot avoid a queue that alone makes them slow."""
    if cause := state.why_overloaded():
        return {WHOLE: cause}
    queues = {name: queue_time(state.world.node(name)) for name in running}
    busy = [name for name in running if queues[name] >= state.timeline.slow_threshold]
    if not busy:
        return {}
    if state.has_shards:
        awaited = {shard: [name for name in state.servers_of(shard) if name in busy] for shard in state.shards}
    elif 2 * len(busy) > len(running):
        awaited = {WHOLE: busy}
    else:
        awaited = {WHOLE: [name for name in busy if state.has_leaders and name == state.leader]}
    retry_time = state.retry_time if state.retry_time is not None and state.retried_requests() else None
    return {shard: _overload(state, names, queues, retry_time) for shard, names in awaited.items() if names}


def _overload(state: ServiceState, names: Sequence[str], queues: Mapping[str, int], retry_time: int | None) -> Cause:
    """Once a queue is longer than the clients wait, each request in it comes again, and the queue feeds itself.

    `retry_time` is that wait, or None if no client has sent an open request again.
    """
    missing = tuple(Missing(name, OVERLOADED) for name in names)
    if retry_time is None or max(queues[name] for name in names) < retry_time:
        return Cause(Reason.OVERLOAD, missing)
    return Cause(Reason.RETRY_OVERLOAD, missing, timeout=state.timeline.timeout(state.client_timeout))


class DiagnosisCache:
    """Keeps a service's diagnosis until its inputs change. Call `forget` for each fault, crash and boot."""

    def __init__(self, timeline: Timeline) -> None:
        self._timeline = timeline
        self._kept = Diagnosis()
        self._inputs: list[object] | None = None

    def forget(self) -> None:
        self._inputs = None

    def diagnosis(self) -> Diagnosis:
        inputs = self._read_inputs()
        if inputs is None or inputs != self._inputs:
            self._kept = diagnose(self._timeline.state())
            self._inputs = inputs
            return self._kept
        held_up = self._timeline.kind.held_up(self._timeline, self._kept.contacts, self._kept.down_for_writes)
        if held_up != self._kept.held_up:
            self._kept = self._kept._replace(held_up=held_up)
        return self._kept

    def _read_inputs(self) -> list[object] | None:
        """None if a diagnosis cannot be kept: a plug-in's clauses may depend on anything, and queues keep changing."""
        timeline = self._timeline
        if timeline.kind.states_causes():
            return None
        world = timeline.servers.world
        service = timeline.servers.service
        inputs: list[object] = []
        if world.transport is not None:
            inputs.append(world.transport.is_backing_off(service))
            inputs += (_disconnected(world, client, service) for client in timeline.servers.clients)
        for node in world.nodes.values():
            if service not in node.machines:
                continue
            if node.inbox and queue_time(node) >= timeline.slow_threshold:
                return None
            inputs.append(timeline.kind.inputs(node.machines[service]))
            if node.disk.full:
                inputs.append(bool(node.disk.peek(service).blocked))
        return inputs


class ObstacleSampler:
    """Reads the present obstacles of a service. Call `forget` for each fault, crash and boot."""

    def __init__(self, timeline: Timeline) -> None:
        self._timeline = timeline
        self.next_sample = 0
        """When the next sample is due."""
        self.of_requests: dict[tuple[str, int], RouteObstacle] = {}
        """The `Request.obstacle` of pending requests, by client and request id. Remove each when its request ends."""
        self._are_links_known = False
        self._has_cut_links = False
        self._degraded_links: list[Link] = []
        self._draining_links: list[Link] = []
        """The links that have recovered, but still carry packets that they delayed."""

        self._paths: RequestPaths | None = None
        self._diagnosis: Diagnosis | None = None
        """The diagnosis for which `_paths` is valid."""

    def forget(self) -> None:
        """Discard what is cached about the links and the paths, and make the next sample due."""
        self.next_sample = 0
        self._are_links_known = False
        self._paths = None

    def sample(self, diagnosis: Diagnosis) -> Obstacles:
        """Return the present obstacles, given the present diagnosis."""
        timeline = self._timeline
        now = timeline.servers.world.now
        self.next_sample = now - now % SAMPLE_INTERVAL + SAMPLE_INTERVAL
        if not self._are_links_known:
            self._find_faulty_links()
        bottlenecks = list(self._bottlenecks(diagnosis))
        if not (bottlenecks or diagnosis.missing or self._has_cut_links):
            return {}

        if self._paths is None or diagnosis is not self._diagnosis or bottlenecks != self._paths.bottlenecks:
            self._paths = RequestPaths(timeline.state(), bottlenecks)
            self._diagnosis = diagnosis
        obstacles = {}
        for client in filter(timeline.servers.runs, timeline.servers.clients):
            hops = timeline.kind.pending_hops(timeline, client)
            own = obstacles[client] = dict(self._paths.obstacles(client, hops))
            for route in timeline.kind.pending_routes(timeline, client):
                if obstacle := self._paths.on_route(client, route):
                    self._remember(client, route.request_id, RouteObstacle(obstacle.cause, obstacle.delay, now))
                    if route.shard not in own or own[route.shard].delay < obstacle.delay:
                        own[route.shard] = obstacle
        is_electing = timeline.kind.has_leaders and not timeline.seat.leader
        if bottlenecks and is_electing and (obstacle := self._paths.of_election(timeline.state())):
            obstacles[VOTERS] = {WHOLE: obstacle}
        return obstacles

    def _remember(self, client: str, request_id: int, found: RouteObstacle) -> None:
        """Keep the first obstacle that can make a request slow, or a worse one that follows soon."""
        slow_threshold = self._timeline.slow_threshold
        if HOPS * found.delay < slow_threshold:
            return
        key = client, first_attempt_of(request_id)
        known = self.of_requests.setdefault(key, found)
        if found.delay > known.delay and found.at - known.at < LONG * slow_threshold:
            self.of_requests[key] = found

    def _find_faulty_links(self) -> None:
        """List the links that have faults, so that a sample need not visit the others."""
        links = self._timeline.servers.world.network.links()
        earlier = [*self._degraded_links, *self._draining_links]
        self._draining_links = [link for link in earlier if not link.is_disturbed]
        self._degraded_links = [link for link in links if link.is_disturbed]
        self._has_cut_links = any(link.undelivered_probability >= 1 for link in links)
        self._are_links_known = True

    def _bottlenecks(self, diagnosis: Diagnosis) -> Iterator[Bottleneck]:
        """Yield all present bottlenecks, whether or not a request must pass them."""
        timeline = self._timeline
        world = timeline.servers.world
        service = timeline.servers.service
        slow_threshold = timeline.slow_threshold

        yield from node_bottlenecks(world.nodes.values(), service, slow_threshold)
        for link in self._degraded_links:
            yield from link_bottlenecks(link, service, world.now, slow_threshold)
        if diagnosis.is_backing_off and world.transport is not None:
            for link in world.transport.links_in_backoff(service):
                yield Bottleneck(Reason.TCP_BACKOFF, (link.source, link.target), QUEUED)

        self._draining_links = [
            link for link in self._draining_links if is_draining(link, world, service, slow_threshold)
        ]
        for link in self._draining_links:
            yield Bottleneck(Reason.STILL_IN_TRANSIT, (link.source, link.target), QUEUED)
        yield from timeline.kind.protocol_bottlenecks(timeline)
