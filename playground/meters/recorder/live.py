"""The recorder's live mode, for a run without an end. Times are microseconds.

It keeps only recent requests and no histories. In place of the checkers, which would take three times as long as the
simulation, it has each system's *watcher*, which reports a broken invariant or a lost write as soon as that is known.
"""

from collections.abc import Sequence

from msgspec.structs import replace

from algorithms.machine import Asked
from nodes.faults import Kill, Pause, PowerLoss, Restart, StopService
from nodes.observation import Crashed, Injected, Observation, Turn, Watch
from playground.checks import Harm
from playground.cluster import Session
from playground.meters.recent import RecentRequests
from playground.meters.recorder.base import Recorder
from playground.meters.recorder.service import ServiceRecorder
from playground.record import Experience, ServiceFigures
from playground.system_api import NoWatcher, Watcher

MAX_REQUESTS = 5_000
"""How many requests of a service are kept for the counts in its timeline. Its metrics and its strip need none."""


class LiveService(ServiceRecorder):
    """The meters of one service, with its latest `requests`, and its lost writes and stale reads so far (`harm`)."""

    def __init__(self, session: Session, service: str, watcher: Watcher, is_bounded: bool) -> None:
        self.watcher = watcher
        self.harm: Harm = getattr(watcher, "harm", None) or Harm()
        deliveries = session.system(service).inspection.deliveries(session, service, is_bounded=True)
        checkers = [self.harm] if self.harm.counts_reads else []
        super().__init__(session, service, deliveries, checkers, MAX_REQUESTS if is_bounded else None)
        self.requests = RecentRequests(self.meter)
        self.lost_at: list[int] = []
        """For each write that counts as lost: the instant at which that became known."""
        self._clients = frozenset(session.spec.clients)
        self._stale_reads = 0
        """How many of the meter's stale reads have been passed on to `harm`."""

    def attach_watcher(self, checks_invariants: bool) -> None:
        """Subscribe the watcher to the session. Without `checks_invariants`, it only counts the `harm`."""
        watcher = self.watcher
        observer = watcher.observe
        if not checks_invariants:
            if not hasattr(watcher, "harm"):
                return
            observer = getattr(watcher, "observe_harm", observer)
        service = None if hasattr(watcher, "sees_all") else self._name
        self._session.world.add_observer(Watch(observer, service))

    def _observe(self, seen: Observation) -> None:
        for request in self.measurement.observe(seen):
            self.balance.take_request(request, seen)
            self.requests.add(request)

        if type(seen) is not Turn:
            self._forget_stopped_client(seen)
        elif seen.node in self._clients:
            if type(seen.event) is Asked:
                self.harm.trace_request(seen.event.command)
            if self.meter.stale_reads > self._stale_reads and not self.harm.counts_reads:
                self._add_stale_reads(seen)
        if self.harm.lost != len(self.lost_at):
            del self.lost_at[self.harm.lost :]  # A returning server can bring lost writes back.
            self.lost_at += [seen.at] * (self.harm.lost - len(self.lost_at))

    def _forget_stopped_client(self, seen: Observation) -> None:
        match seen:
            case Injected(_, Kill(node) | PowerLoss(node) | Restart(node) | Pause(node)) | Crashed(_, node):
                self.requests.forget(node)
            case Injected(_, StopService(node, self._name)):
                self.requests.forget(node)

    def _add_stale_reads(self, turn: Turn) -> None:
        """Pass the stale reads that the meter has found in this turn on to `harm`."""
        count = self.meter.stale_reads - self._stale_reads
        self._stale_reads += count
        for _ in range(count):
            self.harm.read_stale(turn.node)
        for key in list(self.meter.stale_keys)[-count:]:
            self.harm.trace_stale_read(key, turn.node, turn.at)

    def with_known_harm(self, figures: ServiceFigures) -> ServiceFigures:
        """Add the lost writes and the stale reads that are known so far, and the servers' metrics."""
        figures = replace(figures, lost_writes=self.lost_writes(), stale_reads=self.stale_reads())
        return self.with_server_metrics(figures)

    def stale_reads(self, earlier: int = 0) -> int | None:
        """Count the stale reads beyond the `earlier` ones. Return None instead of a 0 that proves nothing."""
        count = self.harm.stale - earlier
        is_measured = self.meter.has_read and (self.harm.counts_reads or self.meter.has_written)
        return count if count or is_measured else None

    def lost_writes(self) -> int | None:
        """Count the writes that are known to be lost. Return None instead of a 0 that proves nothing."""
        if hasattr(self.watcher, "harm"):
            is_measured = not self.harm.misses_losses
        else:
            checks_durability = bool(self.watcher.rules and self._session.system(self._name).checking.durability)
            is_measured = checks_durability and not self.watcher.violations
        return self.harm.lost if self.harm.lost or is_measured else None


class LiveRecorder(Recorder[LiveService]):
    """Measures a session from the call of `attach` on. A pickled copy, as in a keyframe, must be attached again.

    `watchers` has one for each service of the spec, and replaces the systems' own. Without `is_bounded`, all requests
    are kept. With `only_requests`, it does not track crashes, recovery work, data movement or consumers' deliveries.
    """

    def __init__(
        self, session: Session, watchers: Sequence[Watcher] = (), is_bounded: bool = True, only_requests: bool = False
    ) -> None:
        spec = session.spec
        self.watchers = list(watchers) or [
            session.system(service.name).checking.watcher_in(session.world, service, spec.clients)
            for service in spec.services
        ]
        services = {
            service.name: LiveService(session, service.name, watcher, is_bounded)
            for service, watcher in zip(spec.services, self.watchers, strict=True)
        }
        super().__init__(session, services)
        self._only_requests = only_requests

    @classmethod
    def unchecked(cls, session: Session) -> LiveRecorder:
        """Create the cheapest recorder, which tracks only requests and has no watchers."""
        return cls(session, [NoWatcher() for _ in session.spec.services], only_requests=True)

    def attach(self, *services: str, checks_invariants: bool = True) -> None:
        """Subscribe to the session. The watchers come first, so a loss is recorded in the turn that reveals it."""
        for name in services or self.services:
            self.services[name].attach_watcher(checks_invariants)
        self._attach_meters(*services, only_requests=self._only_requests)

    def figures_of(self, service: str, experience: Experience) -> ServiceFigures:
        """Return a service's metrics, with the lost writes and the stale reads that are known so far."""
        return self.services[service].with_known_harm(experience.figures)

    def totals(self) -> dict[str, ServiceFigures]:
        """Return the metrics that need no single requests, and so cover a run of any length at little cost."""
        return {name: own.with_known_harm(own.meter.figures(self.until)) for name, own in self.services.items()}

    def has_all_requests(self, most: int) -> bool:
        """Return whether no request has been dropped, and the services have at most so many together."""
        counts = [service.measurement.request_count for service in self.services.values()]
        return sum(counts) <= most and max(counts, default=0) < MAX_REQUESTS
