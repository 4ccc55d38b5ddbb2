"""What a fault did to the clients of each service, counted as the screen counts it. Times are microseconds.

Checking every service as `playground run` does would take three times as long as the simulation itself.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import partial

from msgspec import Struct
from msgspec.structs import replace

from nodes.observation import Observation, Watch
from playground.checks.harm import Harm
from playground.cluster.commands.add_and_remove_nodes import removed_nodes
from playground.cluster.failure import crash_handler
from playground.cluster.session import Session, play_again
from playground.debugger.time_travel.branches import Branch
from playground.health.backlog import Unread
from playground.health.group_history import Pause
from playground.health.holdings import MemberChange, Move
from playground.metrics.balance import BalanceMeter
from playground.metrics.experience import Measurement
from playground.metrics.fault_spans import fault_spans
from playground.metrics.group_meter import GroupMeter
from playground.metrics.incidents.group_record import GroupRecord, has_open_pause, unread_times
from playground.metrics.incidents.ranking import Impact, total_impact
from playground.metrics.incidents.record import Incident
from playground.metrics.measure.history import RequestHistory
from playground.metrics.measure.latencies import Latencies
from playground.metrics.meter import ServiceMeter
from playground.metrics.record import LoadWindow, Outage, ServiceFigures
from playground.metrics.recovery import RecoveryWork
from playground.narration.live.outcome import Account
from playground.system_api.system import Watcher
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


class EffectMeter:
    """Measures one service as its tile does. The meters and the `watcher` have seen the session, but no longer do."""

    def __init__(
        self,
        session: Session,
        service: str,
        measurement: Measurement,
        watcher: Watcher,
        balance: BalanceMeter | None = None,
    ) -> None:
        self.meter = measurement.meter
        self._session = session
        self._service = service
        self._measurement = measurement
        self._recovery = RecoveryWork(session, service)
        self._harm: Harm = getattr(watcher, "harm", None) or Harm(stale=self.meter.stale_reads)
        if hasattr(watcher, "harm"):  # Any other watcher only checks invariants.
            session.world.add_observer(Watch(getattr(watcher, "observe_harm", watcher.observe), service))
        session.world.add_observer(self.meter.watch(self._observe))
        if measurement.groups is None:
            deliveries = session.system(service).inspection.recent_deliveries(session, service)
            measurement.groups = GroupMeter(session, service, deliveries)
        else:
            measurement.groups.attach()
        if balance is not None:  # A new one would not know whose partitions a rebalance under way hands on.
            balance.attach()
        self._balance = balance or BalanceMeter(session, service, self.meter, partial(removed_nodes, session))
        self.begin(session.world.now)

    @classmethod
    def from_start(cls, session: Session, service: str) -> EffectMeter:
        """For a session at time 0."""
        spec = session.spec
        timeline = session.timelines[service]
        meter = ServiceMeter(timeline, spec.work(service), skips_start=spec.script_rules, limits=spec.load)
        watcher = session.system(service).checking.watcher_in(session.world, timeline.spec, spec.clients)
        return cls(session, service, Measurement(meter), watcher)

    def begin(self, since: int) -> None:
        """Leave what has happened so far out of the counts."""
        self._account = Account(self.meter, self._harm, since)
        self._latencies = Latencies()
        self._recovery_before = self._recovery.counts()

    def _observe(self, seen: Observation) -> None:
        for request in filter(self.meter.counts, self._measurement.take(seen)):
            if request.has_latency(self.meter.slow_threshold):
                self._latencies.add(request.took, request.is_served)
        if not self._harm.counts_reads:
            self._harm.stale = self.meter.stale_reads

    def effect(self, now: int) -> Effect:
        """What the clients have got since `begin`."""
        cost = self._account.cost(now)
        medians = self._latencies.percentiles([50], (request.took for request in self.meter.overdue(now)))
        figures = replace(
            cost.figures,
            latency_p50=medians[0].value if medians and not medians[0].is_lower_bound else None,
            moves=tuple(self._balance.moves_since(cost.since)),
            recovery={kind: count - self._recovery_before[kind] for kind, count in self._recovery.counts().items()},
        )
        waits = self.meter.backlog.waits(now) if self.meter.backlog else ()
        unread = [wait for wait in waits if wait.until > cost.since]
        log = self.meter.load_log(now)
        load = log.window(cost.since, now) if log else None
        all_moves = self._balance.fields()["moves"]
        incidents = self._incidents(range(cost.since, now))
        history = self._measurement.history(now)
        return Effect(cost.since, history, figures, unread, load, all_moves, incidents, self._groups(cost.since))

    def _groups(self, since: int) -> list[GroupRecord]:
        from playground.report.groups_so_far import groups_so_far, record_since  # As in `_incidents`.

        records = groups_so_far(self._session, self._service, self._measurement, since)
        return [record_since(record, since) for record in records]

    def _incidents(self, time: range) -> list[Incident]:
        from playground.report.so_far import recent_incidents  # The first screen needs nothing of the reports.

        spec = self._session.spec
        faults = fault_spans(self._session.interventions, time.stop, (*spec.nodes, *spec.clients))
        return recent_incidents(self._service, self._measurement, faults, time)


class PostFaultRun:
    """A run that goes on after its fault, for as long as the caller wants to see more. `play_to` moves its session."""

    def __init__(self, session: Session, play_to: Callable[[int], None], meters: dict[str, EffectMeter]) -> None:
        self._session = session
        self._move = play_to
        self._meters = meters
        self._start = self._now
        self.since = self._now
        """The instant of the fault."""

    @classmethod
    def from_start(cls, session: Session, play_to: Callable[[int], None], services: Sequence[str]) -> PostFaultRun:
        """For a session at time 0."""
        return cls(session, play_to, {name: EffectMeter.from_start(session, name) for name in services})

    @classmethod
    def of_branch(cls, branch: Branch, seed: int | str, before: int, services: Sequence[str]) -> PostFaultRun:
        """For a branch that the screen has shown. It goes on from the last keyframe `before` this instant."""
        recording = branch.recording(seed)
        keyframe = branch.keyframes.before(before - 1, branch.interventions)
        if keyframe is None:
            session = Session(recording.spec, seed)
            return cls.from_start(session, partial(play_again, session, recording), services)
        session, (_, watchers, monitor) = keyframe.restore()
        meters = {
            name: EffectMeter(session, name, watched.measurement, watcher, monitor.balance.get(name))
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
        return all(
            effect_meter.meter.rate(self._now)
            for name, effect_meter in self._meters.items()
            if self._session.spec.work(name)
        )

    def _play_to(self, at: int) -> None:
        with crash_handler(self._session.spec, self._session.seed) as handler:
            handler.recording = self._session.recording
            self._move(at)
