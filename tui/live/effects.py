"""What a fault did to the clients of each service, counted as the screen counts it. Times are microseconds.

Checking every service as `playground run` does would take three times as long as the simulation itself.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from copy import deepcopy
from functools import partial

from msgspec import Struct
from msgspec.structs import replace

from playground.cluster import Session, crash_handler, play_again
from playground.debugger.time_travel import Branch
from playground.health import MemberChange, Move, Pause, Unread
from playground.meters import LiveRecorder
from playground.narration import Account
from playground.record import (
    GroupRecord,
    Impact,
    Incident,
    LoadWindow,
    Outage,
    RequestHistory,
    ServiceFigures,
    has_open_pause,
    total_impact,
    unread_times,
)
from tui.systems.what_if import FULLEST, MOVED, STOPPED

LOOK = 100_000
"""How often a run is asked whether it has started."""
LONGEST_START = 15_000_000


class Effect(Struct, frozen=True):
    """What the clients of one service got from the instant `since` to the end of its `history`."""

    since: int
    history: RequestHistory
    figures: ServiceFigures
    unread: Sequence[Unread] = ()
    load: LoadWindow | None = None
    all_moves: Sequence[Move] | None = None
    """The moves of the whole run, including those in progress. `figures` has only the finished ones `since`."""
    incidents: Sequence[Incident] = ()
    """The incidents that reach beyond `since`. Each has its whole length, as in the impact table."""
    groups: Sequence[GroupRecord] = ()
    """The record of each consumer group, with the incidents that reach beyond `since`."""

    @property
    def pauses(self) -> list[Pause]:
        """The times in which a consumer group was not reading a partition."""
        return [pause for record in self.groups for pause in record.pauses if pause.length]

    @property
    def is_still_paused(self) -> bool:
        """Whether one of the `pauses` has not ended."""
        return has_open_pause(self.pauses)

    @property
    def longest_pause(self) -> int:
        """The most time for which a group was not reading any one partition."""
        return max((record.longest_unread for record in self.groups), default=0)

    @property
    def outages(self) -> list[Incident]:
        """The outages of the service, without those of single clients."""
        return [incident for incident in self.incidents if incident.is_outage and not incident.period.client]

    @property
    def outage(self) -> Outage | None:
        """The worst of the `outages`."""
        worst = max(self.outages, key=lambda outage: outage.impact.severity, default=None)
        if worst is None:
            return None
        period = worst.period
        return Outage(period.since, period.until, period.is_open, period.shards, period.shard_count, period.only)

    @property
    def is_still_down(self) -> bool:
        """Whether one of the `outages` has not ended."""
        return any(outage.period.is_open for outage in self.outages)

    @property
    def outage_impact(self) -> Impact:
        """The impact of all `outages`."""
        return total_impact(outage.impact for outage in self.outages)

    @property
    def length(self) -> int:
        """For how long it was watched."""
        return self.history.until - self.since

    def reassigned_replicas(self) -> tuple[int, int]:
        """Return how many replicas the fault has given a new holder, and how many of those have not arrived.

        If the user has changed the members, the automatic removal of a dead node is the effect of an earlier fault.
        """
        moves = self.figures.moves if self.all_moves is None else self.all_moves
        changes = [change for move in moves for change in move.changes if change.since >= self.since]
        requested = [change for change in changes if not change.is_automatic]
        parts: list[Move | MemberChange] = [*(requested or changes)]
        parts += (move for move in moves if move.kind.is_data and not move.changes and move.since >= self.since)
        reassigned = sum(sum(part.gained.values()) for part in parts)
        return reassigned, sum(part.pending for part in parts)

    def count(self, kind: str) -> int:
        """The number that a `Count` of this kind asks for. The imbalance is 0 until a move has ended."""
        data = [move for move in self.figures.moves if move.kind.is_data]
        if kind == MOVED:
            return sum(move.moved for move in data)
        if kind == FULLEST:
            return (data[-1].after.imbalance or 0) if data else 0
        if kind == STOPPED:
            return sum(len(unread_times(record.pauses)) for record in self.groups)
        return self.figures.recovery.get(kind, 0)


class _Baseline:
    """The counts of one service at the instant `since`, from which a fault's effect is measured."""

    def __init__(self, recorder: LiveRecorder, service: str, since: int) -> None:
        self._recorder = recorder
        self._name = service
        self._service = recorder.services[service]
        self._since = since
        self._account = Account(self._service, since)
        self._latencies = deepcopy(self._service.meter.latencies)
        self._recovery = self._service.recovery.counts()

    def effect(self, now: int) -> Effect:
        """Return what the clients have got since then."""
        # The first screen needs nothing of the reports.
        from playground.live_report import groups_so_far, incidents_since
        from playground.record import record_since

        service = self._service
        meter = service.meter
        since = self._since
        figures = replace(
            self._account.cost(now).figures,
            latency_p50=self._median_latency(now),
            moves=tuple(service.balance.moves_since(since)),
            recovery={kind: count - self._recovery[kind] for kind, count in service.recovery.counts().items()},
        )
        waits = meter.backlog.waits(now) if meter.backlog else ()
        load = meter.load_log(now)
        return Effect(
            since=since,
            history=service.measurement.history(now),
            figures=figures,
            unread=[wait for wait in waits if wait.until > since],
            load=load.window(since, now) if load else None,
            all_moves=service.balance.fields()["moves"],
            incidents=incidents_since(self._recorder, self._name, since),
            groups=[record_since(record, since) for record in groups_so_far(self._recorder, self._name, since)],
        )

    def _median_latency(self, now: int) -> int | None:
        meter = self._service.meter
        latencies = meter.latencies
        if meter.since <= self._since:  # Otherwise the meter has dropped the startup, and with it the earlier ones.
            latencies = latencies.without(self._latencies)
        medians = latencies.percentiles([50], (request.took for request in meter.overdue(now)))
        return medians[0].value if medians and not medians[0].is_lower_bound else None


class PostFaultRun:
    """A run that goes on after its fault, for as long as the caller wants to see more. `play_to` moves its session.

    It attaches the `recorder`, for these `services` only.
    """

    def __init__(self, recorder: LiveRecorder, play_to: Callable[[int], None], services: Sequence[str]) -> None:
        self._recorder = recorder
        self._session = recorder.session
        self._move = play_to
        self._services = services
        recorder.attach(*services, checks_invariants=False)
        self._start = self._now
        self._begin(self._now)

    @classmethod
    def from_start(cls, session: Session, play_to: Callable[[int], None], services: Sequence[str]) -> PostFaultRun:
        """For a session at time 0."""
        return cls(LiveRecorder(session, is_bounded=False), play_to, services)

    @classmethod
    def of_branch(cls, branch: Branch, seed: int | str, before: int, services: Sequence[str]) -> PostFaultRun:
        """For a branch that the screen has shown. It goes on from the last keyframe `before` this instant."""
        recording = branch.recording(seed)
        keyframe = branch.keyframes.before(before - 1, branch.interventions)
        if keyframe is None:
            session = Session(recording.spec, seed)
            return cls.from_start(session, partial(play_again, session, recording), services)
        session, (_, monitor) = keyframe.restore()
        return cls(monitor.recorder, partial(play_again, session, recording), services)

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
        return {name: baseline.effect(self._now) for name, baseline in self._baselines.items()}

    def _begin(self, since: int) -> None:
        self.since = since
        """The instant of the fault."""
        self._baselines = {name: _Baseline(self._recorder, name, since) for name in self._services}

    def _has_started(self) -> bool:
        loaded = (name for name in self._services if self._session.spec.work(name))
        return all(self._recorder.services[name].meter.rate(self._now) for name in loaded)

    def _play_to(self, at: int) -> None:
        with crash_handler(self._session.spec, self._session.seed) as handler:
            handler.recording = self._session.recording
            self._move(at)
