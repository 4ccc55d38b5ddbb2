"""Records what each client's requests were waiting for, over time. Times are microseconds of true time.

Obstacles only explain outages and slow requests. They are kept apart from the diagnoses, which also decide when an
outage starts and ends, so that recording one cannot change a metric.
"""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Iterator, Mapping

from nodes.network import Link
from playground.figures.measure.diagnosis import MOST_DIAGNOSES, Diagnosis
from playground.status.bottlenecks import QUEUED, Bottleneck, link_bottlenecks, node_bottlenecks
from playground.status.causes import Reason
from playground.status.request_paths import Obstacle, RequestPaths
from playground.status.timeline import Timeline

Obstacles = Mapping[str, Mapping[str, Obstacle]]
"""The worst obstacle by client and shard. `WHOLE` stands for all shards."""


class ObstacleLog:
    """The obstacles of one service, each from the time at which it was sampled."""

    def __init__(self) -> None:
        self._samples: list[Obstacles] = [{}]
        self._times = [0]

    def add(self, obstacles: Obstacles, now: int) -> None:
        """Record a sample if it differs from the latest. A long run forgets the oldest samples."""
        if obstacles == self._samples[-1]:
            return
        self._samples.append(obstacles)
        self._times.append(now)
        if len(self._samples) > MOST_DIAGNOSES:
            del self._samples[1 : MOST_DIAGNOSES // 2]
            del self._times[1 : MOST_DIAGNOSES // 2]

    def between(self, since: int, until: int) -> Iterator[tuple[range, Obstacles]]:
        """Yield each part of this time with its obstacles, in order."""
        index = bisect_right(self._times, since)
        while since < until:
            end = min(until, self._times[index]) if index < len(self._times) else until
            if end > since:
                yield range(since, end), self._samples[index - 1]
            since = end
            index += 1


class ObstacleSampler:
    """Reads the present obstacles of a service. Call `forget` for each fault, crash and boot."""

    def __init__(self, timeline: Timeline) -> None:
        self._timeline = timeline
        self._faulty_links: list[Link] | None = None
        self._diagnosis: Diagnosis | None = None
        """The diagnosis for which `_paths` is valid."""
        self._paths: RequestPaths | None = None
        self._inputs: object = None
        """The bottlenecks and hops from which `_obstacles` was computed."""
        self._obstacles: Obstacles = {}

    def forget(self) -> None:
        """Discard what is cached about the links and the paths."""
        self._faulty_links = None
        self._paths = None

    def sample(self, diagnosis: Diagnosis) -> Obstacles:
        """Return the present obstacles, given the present diagnosis."""
        timeline = self._timeline
        bottlenecks = list(self._bottlenecks(diagnosis))
        if not (bottlenecks or diagnosis.missing or self._faulty_links):
            return {}

        if self._paths is None or diagnosis is not self._diagnosis:
            self._paths = RequestPaths(timeline.state())
            self._diagnosis = diagnosis
            self._inputs = None
        clients = filter(timeline.servers.runs, timeline.servers.clients)
        hops = {client: timeline.kind.pending_hops(timeline, client) for client in clients}
        if (bottlenecks, hops) != self._inputs:
            self._inputs = bottlenecks, hops
            self._obstacles = {client: self._paths.obstacles(client, hops[client], bottlenecks) for client in hops}
        return self._obstacles

    def _bottlenecks(self, diagnosis: Diagnosis) -> Iterator[Bottleneck]:
        world = self._timeline.servers.world
        service = self._timeline.servers.service
        slow_threshold = self._timeline.slow_threshold
        if self._faulty_links is None:
            self._faulty_links = [link for link in world.network.links() if link.is_disturbed or link.blocked]

        yield from node_bottlenecks(world.nodes.values(), service, slow_threshold)
        for link in self._faulty_links:
            if link.is_disturbed:
                yield from link_bottlenecks(link, service, world.now, slow_threshold)
        if diagnosis.is_backing_off and world.transport is not None:
            for link in world.transport.links_in_backoff(service):
                yield Bottleneck(Reason.TCP_BACKOFF, (link.source, link.target), QUEUED)
