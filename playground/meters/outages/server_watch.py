"""Decides when the servers of a service are diagnosed, and keeps what follows from that. Times are microseconds."""

from collections.abc import Callable

from nodes.observation import Crashed, Injected, Observation
from playground.cluster import is_repair
from playground.health import Timeline
from playground.meters.load import LoadMeter
from playground.meters.outages.down_shards import DownShards
from playground.meters.outages.sampling import DiagnosisCache, ObstacleSampler
from playground.meters.outages.unavailability import UnavailabilityTracker
from playground.record import (
    MOST_DIAGNOSES,
    ClientTimeout,
    Diagnoses,
    Diagnosis,
    ObstacleLog,
    ServiceContext,
    TopicTraffic,
)

LOOK = 50_000
"""The time between two routine looks at the servers."""


class ServerWatch:
    """Looks at the servers at fixed instants, at new leaders in an outage, and after a command that affects them.

    `on_change` gets the previous diagnosis and the time. The `ServiceContext` gets the congestion of `load`.
    """

    def __init__(
        self,
        timeline: Timeline,
        on_change: Callable[[Diagnosis, int], None],
        load: LoadMeter | None = None,
    ) -> None:
        self._cache = DiagnosisCache(timeline)
        self._sampler = ObstacleSampler(timeline)
        self.request_obstacles = self._sampler.of_requests
        self._on_change = on_change
        self._topic_of = timeline.kind.topic_of
        state = timeline.state()
        timeouts = {
            client: ClientTimeout(state.timeout_of(client), timeline.timeout(state.client_timeout, client))
            for client in timeline.servers.clients
        }
        self._struck_at: list[int] = []
        self.context = ServiceContext(
            slow_threshold=timeline.slow_threshold,
            is_sharded=bool(state.shard_noun),
            diagnoses=Diagnoses(),
            clients_take_turns=state.clients_take_turns,
            timeouts=timeouts,
            load=load.congestion if load else None,
            obstacles=ObstacleLog(),
            traffic=TopicTraffic(),
            split_votes=timeline.split_votes,
            has_routes=state.has_routes,
            struck_at=self._struck_at,
        )
        self.down = DownShards(timeline.slow_threshold)
        self.unavailabilities = UnavailabilityTracker(timeline)
        self.next_look = 0
        self.has_started = False
        """A cluster that is only starting has not gone down, so `down` and `unavailabilities` are empty until then."""
        self._before_faults: tuple[int, Diagnosis] | None = None

    @property
    def has_outage(self) -> bool:
        """Whether any shard is down for writes in the latest diagnosis."""
        return bool(self.context.diagnoses.latest.down_for_writes)

    def end_start(self, now: int) -> None:
        self._take(self._cache.diagnosis(), now)
        self.has_started = True
        self._follow(now)

    def refresh_diagnosis(self, now: int) -> None:
        self.next_look = now - now % LOOK + LOOK
        diagnosis = self._cache.diagnosis()
        has_other_outages = diagnosis.down_for_writes != self.context.diagnoses.latest.down_for_writes
        self._take(diagnosis, now)
        if now >= self._sampler.next_sample or has_other_outages:
            self.context.obstacles.add(self._sampler.sample(diagnosis), now)

    def disturb(self, seen: Observation) -> None:
        """A fault is about to strike, or a node has crashed or booted."""
        now = seen.at
        if type(seen) is Injected and (self._before_faults is None or self._before_faults[0] != now):
            self._before_faults = now, self._cache.diagnosis()
        if now not in self._struck_at[-1:] and _can_start_outage(seen):
            self._struck_at.append(now)
            del self._struck_at[:-MOST_DIAGNOSES]
        self._cache.forget()
        self._sampler.forget()

    def after_faults(self, now: int) -> None:
        """A command that changes nothing must not make us notice any sooner what had changed before it."""
        if self._before_faults is None:
            return
        _, before = self._before_faults
        self._before_faults = None
        self._cache.forget()
        if (after := self._cache.diagnosis()) != before:
            self._take(after, now)

    def _take(self, diagnosis: Diagnosis, now: int) -> None:
        before = self.context.diagnoses.latest
        if self.context.diagnoses.add(diagnosis, now):
            if diagnosis.shards != before.shards:
                self.context.traffic.topics.update({shard: self._topic_of(shard) for shard in diagnosis.shards})
            self._on_change(before, now)
            if self.has_started:
                self._follow(now)

    def _follow(self, now: int) -> None:
        latest = self.context.diagnoses.latest
        self.down.follow(latest, now)
        self.unavailabilities.follow(latest.unavailabilities, now)


def _can_start_outage(seen: Observation) -> bool:
    return type(seen) is Crashed or (type(seen) is Injected and not is_repair(seen.fault))
