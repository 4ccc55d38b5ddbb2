"""What a fault did to the clients of each service, measured by playing a recording again. Times are microseconds."""

from __future__ import annotations

from collections.abc import Sequence
from statistics import median_low

from msgspec import Struct
from msgspec.structs import replace

from playground.figures.experience import Experience
from playground.figures.history import HistoryRecorder, RequestHistory
from playground.figures.record import Outage, ServiceFigures
from playground.runs.playing.run import Run
from playground.session.recording import Recording
from playground.status.backlog import Unread

LOOK = 100_000
"""How often a run is asked whether it has started."""
LONGEST_START = 15_000_000


class Effect(Struct, frozen=True):
    """What the clients of one service got from the instant `since` to the end of its `history`."""

    since: int
    history: RequestHistory
    served: int
    unserved: int
    """The requests that have failed, or are overdue."""
    slow: int
    latency: int
    """The median of the requests that were served; 0 if there are none."""
    outage: Outage | None
    """The longest one."""
    unread: Sequence[Unread]
    lost_writes: int
    stale_reads: int
    recovery: dict[str, int]

    @property
    def length(self) -> int:
        """For how long it was watched."""
        return self.history.until - self.since


class Aftermath:
    """A recording that goes on after its fault, for as long as the caller wants to see more."""

    def __init__(self, recording: Recording, fault_at: int | None, services: Sequence[str]) -> None:
        """Without a fault, it is watched from the recording's end on, or from when its clients are first served."""
        self._services = services
        with Run.guarded(recording) as self._run:
            self._run.play_to(recording.until if fault_at is None else max(0, fault_at - 1))
            while fault_at is None and not self._has_started() and self._now < LONGEST_START:
                self._run.play_to(self._now + LOOK)
            self._before = self._run.figures(*services)
        self.since = self._now if fault_at is None else fault_at

    @property
    def _now(self) -> int:
        return self._run.session.world.now

    def _has_started(self) -> bool:
        busy = [name for name in self._services if self._run.session.spec.work(name)]
        return all(self._run.measurements[name].meter.rate(self._now) for name in busy)

    def after(self, time: int) -> dict[str, Effect]:
        """Play on until so long after the fault. Returns the effect on each service."""
        with self._run.guard():
            self._run.play_to(self.since + time)
            figures = self._run.figures(*self._services)
        return {name: self._effect(name, figures[name]) for name in self._services}

    def _effect(self, service: str, figures: ServiceFigures) -> Effect:
        measurement = self._run.measurements[service]
        experience = measurement.experience(self._now)
        before = self._before[service]
        recorder = HistoryRecorder(measurement.meter)
        for request in sorted(experience.requests, key=lambda request: request.ended):
            recorder.add(request)
        requests = [request for request in experience.requests if request.ended > self.since]
        served = [request for request in requests if request.is_served]
        return Effect(
            since=self.since,
            history=recorder.history(self._now),
            served=len(served),
            unserved=len(requests) - len(served),
            slow=sum(request.is_troubled(experience.patience) for request in served),
            latency=median_low([request.took for request in served] or [0]),
            outage=self._longest_outage(experience),
            unread=[wait for wait in experience.unread if wait.until > self.since],
            lost_writes=(figures.lost_writes or 0) - (before.lost_writes or 0),
            stale_reads=(figures.stale_reads or 0) - (before.stale_reads or 0),
            recovery={kind: count - before.recovery.get(kind, 0) for kind, count in figures.recovery.items()},
        )

    def _longest_outage(self, experience: Experience) -> Outage | None:
        """Of the outages that reach beyond the fault. A slow start before the fault is not counted against it."""
        first_served = min((request.ended for request in experience.requests if request.is_served), default=self._now)
        found = []
        for outage in experience.outages:
            if outage.until > self.since:
                is_start = outage.since < min(first_served, self.since)
                found.append(replace(outage, since=self.since) if is_start else outage)
        return max(found, key=lambda outage: outage.length, default=None)
