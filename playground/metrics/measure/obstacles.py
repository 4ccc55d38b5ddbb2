"""Records what each client's requests were waiting for, over time. Times are microseconds of true time.

Obstacles only explain outages and slow requests. They are kept apart from the diagnoses, which also decide when an
outage starts and ends, so that recording one cannot change a metric.
"""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Iterator
from dataclasses import dataclass, field

from nodes.network import Link
from playground.health.bottlenecks import QUEUED, Bottleneck, is_draining, link_bottlenecks, node_bottlenecks
from playground.health.causes import Reason
from playground.health.request_paths import Obstacles, RequestPaths
from playground.health.timeline import Timeline
from playground.metrics.measure.diagnosis import MOST_DIAGNOSES, Diagnosis

SAMPLE_INTERVAL = 200_000
"""Less than the shortest outage that only requests show. Sampling at every diagnosis would slow a run noticeably."""


@dataclass
class ObstacleLog:
    """The obstacles of one service, each from the time at which it was sampled. Equal runs have equal logs."""

    _samples: list[Obstacles] = field(default_factory=lambda: [{}])
    _times: list[int] = field(default_factory=lambda: [0])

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
        self.next_sample = 0
        """When the next sample is due."""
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
            obstacles[client] = self._paths.obstacles(client, hops)
            if routes := timeline.kind.pending_routes(timeline, client):
                obstacles[client] = obstacles[client] | self._paths.on_routes(client, routes)
        return obstacles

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
