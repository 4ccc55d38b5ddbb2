"""Counts what a service does to recover from faults."""

from collections import Counter

from nodes.observation import Observation, Turn
from playground.cluster import Session, state_of
from playground.meters.meter import ServiceMeter
from playground.record import Removal
from playground.system_api import Removed, System


def kinds_of_work(system: System) -> list[str]:
    """The keys of `RecoveryWork.counts` for a service of this system."""
    state = state_of(system)
    kinds = []
    if state.has_leaders:
        kinds.append("elections")
    if state.has_shards:
        kinds.append("leader-changes")
    return [*kinds, *system.inspection.recovery]


class RecoveryWork:
    """The work of one service. What happens before the first command is its start, and is left out.

    So is what happens until the `meter` has seen the start end, since a command may have had no effect.
    """

    def __init__(self, session: Session, service: str, meter: ServiceMeter) -> None:
        self._session = session
        self._meter = meter
        self._commands = session.interventions
        self._timeline = session.timelines[service]
        self._service = service
        self._system = session.system(service)
        self._ledger = session.ledgers.get(service)
        self._counts = Counter(dict.fromkeys(self._system.inspection.recovery, 0))
        self.finished_at: dict[str, int] = {}
        """For each kind of work that has to wait: when the latest piece was finished (us)."""
        self._has_work = False
        self.removals: list[Removal] = []
        self._epoch = 0

    def attach(self) -> None:
        """Subscribe to the session."""
        if self._counts:
            self._session.watch(self._service, self._observe, only_servers=True)

    def _observe(self, seen: Observation) -> None:
        if type(seen) is Turn and self._commands and self._meter.has_started:
            for kind in self._system.inspection.recovery_in(seen):
                self._counts[kind] += 1
                self._has_work = True
            if self._has_work:
                for kind in self._system.inspection.recovery_finished_in(seen):
                    self.finished_at[kind] = seen.at
            if (removed := self._system.inspection.removed_in(seen)) and removed.epoch > self._epoch:
                self._follow(removed, seen.at)

    def _follow(self, removed: Removed, at: int) -> None:
        self._epoch = removed.epoch
        out = {removal.node: place for place, removal in enumerate(self.removals) if removal.until is None}
        for node, place in out.items():
            if node not in removed.nodes:
                self.removals[place] = self.removals[place]._replace(until=at)
        self.removals += (Removal(node, removed.setting, at) for node in removed.nodes if node not in out)

    def counts(self) -> dict[str, int]:
        timeline = self._timeline
        found = {}
        if timeline.kind.has_leaders:
            found["elections"] = len(timeline.elected[1:])  # The first leader is the start, and no recovery.
        if timeline.kind.has_shards:
            found["leader-changes"] = sum(seat.changes for seat in timeline.shards.values())
        return {**found, **self._counts, **self._system.inspection.recovery_recorded(self._ledger)}
