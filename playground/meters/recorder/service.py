"""The meters of one service. This is the only place that creates them and subscribes them to a session."""

from collections.abc import Sequence
from functools import partial

from msgspec.structs import replace

from nodes.observation import Observation
from playground.cluster import Session, removed_nodes
from playground.health import Deliveries, ServiceState
from playground.meters.balance import BalanceMeter
from playground.meters.group_meter import GroupMeter
from playground.meters.measurement import Measurement
from playground.meters.meter import ServiceMeter
from playground.meters.recovery import RecoveryWork
from playground.record import UP, EndState, ServiceFigures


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


def end_state_of(session: Session, service: str, recovery: RecoveryWork, meter: ServiceMeter) -> EndState:
    """Read the present state of a service. This does not change the run."""
    timeline = session.timelines[service]
    state = timeline.state()
    inspection = session.system(service).inspection
    ledger = session.ledgers.get(service)
    own_rows = inspection.summary(session.world, service, ledger)
    return EndState(
        members=_member_states(state),
        voters=state.voters,
        progress={name: member.progress for name, member in state.members.items()},
        leader_noun=_leader_noun(state),
        leader=state.leader if state.has_leaders else "",
        leaderships=tuple(timeline.leaderships),
        elected=tuple(timeline.elected),
        has_shard_leaders=state.has_shards,
        has_consumers=meter.backlog is not None,
        recovery=recovery.counts(),
        recovery_finished_at=dict(recovery.finished_at),
        recovery_pending=inspection.recovery_pending(session.world, service),
        own_rows=tuple(own_rows),
    )


def _member_states(state: ServiceState) -> dict[str, str]:
    servers = state.servers
    states = dict.fromkeys(servers.names, UP)
    for name in servers.missing(servers.names):
        states[name] = servers.trouble(name)
    return states


def _leader_noun(state: ServiceState) -> str:
    if not state.has_leaders:
        return ""
    return "controller" if state.has_shards else "leader"
