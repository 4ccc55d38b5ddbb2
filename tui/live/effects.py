"""What a fault did to the clients of each service, counted as the screen counts it. Times are microseconds.

Checking every service as `playground run` does would take three times as long as the simulation itself.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import partial
from statistics import median_low

from msgspec import Struct
from msgspec.structs import replace

from nodes.observation import Observation, Watch
from playground.checks.harm import Harm
from playground.debug.travel.branches import Branch
from playground.figures.cost import Cost
from playground.figures.history import HistoryRecorder, RequestHistory
from playground.figures.intervals import within
from playground.figures.meter import ServiceMeter
from playground.figures.record import Outage
from playground.figures.recovery import RecoveryWork
from playground.figures.summary import longest_of, peak_of
from playground.session.failure import crash_handler
from playground.session.plugin.system import Watcher
from playground.session.session import Session, play_again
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
    failed: int = 0
    """How many of the `unserved` requests have ended."""

    @classmethod
    def of_cost(cls, cost: Cost, history: RequestHistory) -> Effect:
        """The figures of a tile. It knows no latency, unread records or recovery."""
        figures = cost.figures
        return cls(
            since=cost.since,
            history=history,
            served=figures.served,
            unserved=figures.failed + figures.waiting,
            failed=figures.failed,
            slow=figures.slow,
            latency=0,
            outage=figures.outage,
            unread=(),
            lost_writes=figures.lost_writes or 0,
            stale_reads=figures.stale_reads or 0,
            recovery={},
        )

    @property
    def length(self) -> int:
        """For how long it was watched."""
        return self.history.until - self.since


class EffectMeter:
    """Measures one service. `meter`, `past` and `watcher` have seen the session so far, but no longer observe it."""

    def __init__(
        self, session: Session, service: str, meter: ServiceMeter, past: HistoryRecorder, watcher: Watcher
    ) -> None:
        self.meter = meter
        self._past = past
        self._recovery = RecoveryWork(session, service)
        self._harm: Harm = getattr(watcher, "harm", None) or Harm()
        if hasattr(watcher, "harm"):  # Any other watcher only checks invariants.
            session.world.add_observer(Watch(getattr(watcher, "observe_harm", watcher.observe), service))
        session.world.add_observer(meter.watch(self._observe))
        self.begin(session.world.now)

    @classmethod
    def from_start(cls, session: Session, service: str) -> EffectMeter:
        """For a session at time 0."""
        timeline = session.timelines[service]
        meter = ServiceMeter(timeline, session.spec.work(service))
        watcher = session.system(service).checking.watcher_in(session.world, timeline.spec, session.spec.clients)
        return cls(session, service, meter, HistoryRecorder(meter), watcher)

    def begin(self, since: int) -> None:
        """Leave what has happened so far out of the counts."""
        self._mark = self.meter.mark(since)
        self._latencies: list[int] = []
        self._lost_before = self._harm.lost
        self._stale_before = self._stale_reads
        self._recovery_before = self._recovery.counts()

    @property
    def _stale_reads(self) -> int:
        return self._harm.stale if self._harm.counts_reads else self.meter.stale_reads

    def _observe(self, seen: Observation) -> None:
        for request in self.meter.observe(seen):
            self._past.add(request)
            if request.is_served and self.meter.counts(request):
                self._latencies.append(request.took)

    def effect(self, now: int) -> Effect:
        """What the clients have got since `begin`."""
        meter = self.meter
        since = self._mark.at
        history = self._past.history(now)
        unread = meter.backlog.waits(now) if meter.backlog else ()
        return replace(
            Effect.of_cost(meter.cost(self._mark, now), history),
            latency=median_low(self._latencies or [0]),
            outage=self._longest_outage(since, history),
            unread=[wait for wait in unread if wait.until > since],
            lost_writes=max(0, self._harm.lost - self._lost_before),  # Earlier losses may have come back.
            stale_reads=self._stale_reads - self._stale_before,
            recovery={kind: count - self._recovery_before[kind] for kind, count in self._recovery.counts().items()},
        )

    def _longest_outage(self, since: int, history: RequestHistory) -> Outage | None:
        """Of the outages that reach beyond the fault. A slow start before the fault is not counted against it."""
        first_served = history.served[0][0] if history.served else history.until
        log = self.meter.log(history.until, since)
        found = [replace(each, since=since) if each.since < min(first_served, since) else each for each in log.outages]
        longest = longest_of(found, log)
        return longest and peak_of(within(found, longest.since, longest.until), log)


class Aftermath:
    """A run that goes on after its fault, for as long as the caller wants to see more. `play_to` moves its session."""

    def __init__(self, session: Session, play_to: Callable[[int], None], meters: dict[str, EffectMeter]) -> None:
        self._session = session
        self._move = play_to
        self._meters = meters
        self._start = self._now
        self.since = self._now
        """The instant of the fault."""

    @classmethod
    def from_start(cls, session: Session, play_to: Callable[[int], None], services: Sequence[str]) -> Aftermath:
        """For a session at time 0."""
        return cls(session, play_to, {name: EffectMeter.from_start(session, name) for name in services})

    @classmethod
    def of_branch(cls, branch: Branch, seed: int | str, before: int, services: Sequence[str]) -> Aftermath:
        """For a branch that the screen has shown. It goes on from the last keyframe `before` this instant."""
        recording = branch.recording(seed)
        keyframe = branch.keyframes.before(before - 1, branch.interventions)
        if keyframe is None:
            session = Session(recording.spec, seed)
            return cls.from_start(session, partial(play_again, session, recording), services)
        session, (_, watchers, monitor) = keyframe.restore()
        meters = {
            name: EffectMeter(session, name, watched.meter, watched.past, watcher)
            for (name, watched), watcher in zip(monitor.services.items(), watchers, strict=True)
            if name in services
        }
        return cls(session, partial(play_again, session, recording), meters)

    @property
    def _now(self) -> int:
        return self._session.world.now

    def progress(self, end: int) -> tuple[int, int]:
        """How much time it has played, and how much it plays in all if it goes to this instant."""
        return self._now - self._start, end - self._start

    def pass_fault(self, at: int) -> None:
        """Play through the instant of the fault, and count from there."""
        if at:
            self._play_to(at - 1)
        self._begin(at)
        self._play_to(at)

    def pass_start(self, at: int) -> None:
        """For a run without a fault: count from this instant on, or from when its clients are first served."""
        self._play_to(at)
        while not self._has_started() and self._now < LONGEST_START:
            self._play_to(self._now + LOOK)
        self._begin(self._now)

    def after(self, time: int) -> dict[str, Effect]:
        """Play on until so long after the fault. Returns the effect on each service."""
        self._play_to(self.since + time)
        return {name: meter.effect(self._now) for name, meter in self._meters.items()}

    def _begin(self, since: int) -> None:
        self.since = since
        for meter in self._meters.values():
            meter.begin(since)

    def _has_started(self) -> bool:
        return all(each.meter.rate(self._now) for name, each in self._meters.items() if self._session.spec.work(name))

    def _play_to(self, at: int) -> None:
        with crash_handler(self._session.spec, self._session.seed) as handler:
            handler.recording = self._session.recording
            self._move(at)
