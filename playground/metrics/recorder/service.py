"""The meters of one service. This is the only place that creates them and subscribes them to a session."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial

from msgspec.structs import replace

from nodes.observation import Observation
from playground.cluster.commands.add_and_remove_nodes import removed_nodes
from playground.cluster.session import Session
from playground.health.backlog import Deliveries
from playground.metrics.balance import BalanceMeter
from playground.metrics.end_state import EndState, end_state_of
from playground.metrics.experience import Measurement
from playground.metrics.group_meter import GroupMeter
from playground.metrics.meter import ServiceMeter
from playground.metrics.record import ServiceFigures
from playground.metrics.recovery import RecoveryWork


class ServiceRecorder:
    """The requests, outages, consumer groups, data movement and recovery work of one service.

    It keeps the `most` recent requests, or all. The first of the `checkers` that counts stale reads overrides the
    meter's count.
    """

    def __init__(
        self,
        session: Session,
        service: str,
        deliveries: Deliveries | None,
        checkers: Sequence[object],
        most: int | None = None,
    ) -> None:
        spec = session.spec
        self._session = session
        self._name = service
        self.meter = ServiceMeter(session.timelines[service], spec.work(service), spec.script_rules, spec.load)
        self.groups = GroupMeter(session, service, deliveries)
        self.measurement = Measurement(self.meter, checkers, most, self.groups)
        self.recovery = RecoveryWork(session, service, self.meter)
        self.balance = BalanceMeter(session, service, self.meter, partial(removed_nodes, session))
        self._held_state: EndState | None = None

    def attach(self, only_requests: bool = False) -> None:
        """Subscribe the meters to the session, or only the one that counts requests and outages."""
        self._session.world.add_observer(self.meter.watch(self._observe))
        if not only_requests:
            self.groups.attach()
            self.recovery.attach()
            self.balance.attach()

    def _observe(self, seen: Observation) -> None:
        for request in self.measurement.observe(seen):
            self.balance.take_request(request, seen)

    def hold(self) -> None:
        """Freeze what the clients got and who holds what, so that the final healing does not flatter the service."""
        self._held_state = self.end_state()
        self.groups.hold()
        self.measurement.hold(self._session.world.now)
        self.balance.hold()

    def end_state(self) -> EndState:
        """Return the state of the servers now, or when `hold` was called."""
        return self._held_state or end_state_of(self._session, self._name, self.recovery, self.meter)

    def with_server_metrics(self, figures: ServiceFigures) -> ServiceFigures:
        """Add data ownership and recovery work to the metrics of the clients."""
        return replace(self.balance.added_to(figures), recovery=self.recovery.counts())
