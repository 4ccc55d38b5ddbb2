"""What the runs of a comparison may leave out without changing its result. Times are microseconds."""

from collections.abc import Hashable, Iterator, Mapping, Sequence

from algorithms.units import SECOND
from playground.checks import INVARIANTS, LINEARIZABLE
from playground.cluster import Session
from playground.health import LONG_WAIT_FACTOR
from playground.meters import ServiceMeter
from playground.model import Command, Spec, commands_in
from playground.model.catalogue import IMITATIONS
from playground.record import HARMS
from playground.runner.weaknesses import reports_loss, weaknesses_of
from playground.scripts.files import NO_FAULT, SHUT_DOWN, Scenario, SingleFault
from playground.system_api import Weakness, injects

STEADY = 3 * SECOND
"""An outcome is steady once it has not changed for so long, or for longer on a slow network."""
FEWEST_REQUESTS = 50
"""So many must be served promptly in a row. Fewer might all miss the lost server."""
GRID = SECOND // 2
"""The time between two looks at the outcome."""


def needs_invariants(scenario: Scenario) -> bool:
    """Whether the check `lemmas` can tell anything about this design. Otherwise it only tests our own code."""
    spec = scenario.spec
    is_ours = not spec.gateways and all(service.kind in IMITATIONS for service in spec.services)
    if not is_ours or not scenario.is_script or scenario.chaos:
        return True
    return any(INVARIANTS in _checks(weakness) for _, weakness in _weaknesses(scenario))


def _weaknesses(scenario: Scenario) -> Iterator[tuple[str, Weakness]]:
    return _exposed(scenario.spec, _commands_of(scenario))


def _commands_of(scenario: Scenario) -> list[Command]:
    return [command for line in scenario.lines for command in commands_in(line.step)]


def _exposed(spec: Spec, commands: Sequence[Command]) -> Iterator[tuple[str, Weakness]]:
    """The weaknesses that the commands can expose, by service. Some need evidence that only a power loss leaves."""
    for service, weakness in weaknesses_of(spec, commands):
        if not weakness.needs_evidence or injects(commands, "power-loss"):
            yield service, weakness


def _checks(weakness: Weakness) -> set[str]:
    return {check.rpartition(":")[2] for check in weakness.checks}


def may_lose_writes(scenario: Scenario) -> bool:
    """Whether its settings or its steps expose a weakness that can lose acknowledged writes."""
    return exposes_loss(scenario.spec, _commands_of(scenario))


def exposes_loss(spec: Spec, commands: Sequence[Command]) -> bool:
    """Whether these settings or commands expose a weakness that can lose acknowledged writes."""
    for service, weakness in _exposed(spec, commands):
        has_small_quorums = not weakness.checks  # Only such a weakness breaks no check until a write is lost.
        if has_small_quorums or any(reports_loss(name, service, spec) for name in weakness.checks):
            return True
    return False


def may_end_early(scenario: Scenario) -> bool:
    """Whether nothing counts that grows with the length of its single fault, as goals, lost writes and queues do."""
    has_goals = bool(scenario.lines[-1].number)
    can_lose = any(_checks(weakness) & {*HARMS, LINEARIZABLE} for _, weakness in _weaknesses(scenario))
    return scenario.spec.production and not scenario.spec.load.capacity and not has_goals and not can_lose


class SteadyStateDetector:
    """Tells when a single fault has shown all that it does to the services. Make it when the fault strikes."""

    def __init__(
        self, scenario: Scenario, fault: SingleFault, session: Session, meters: Mapping[str, ServiceMeter]
    ) -> None:
        self._fault = fault
        self._session = session
        self._meters = meters
        self._with_stale_reads = {service for service, weakness in _weaknesses(scenario) if not weakness.checks}
        is_announced = fault.kind in (NO_FAULT.kind, SHUT_DOWN)
        times = (
            session.system(service.name).fault_model.adjustment_time(service, is_announced)
            for service in session.spec.services
        )
        self._earliest = session.world.now + max(times)
        self._steady = max(STEADY, *(LONG_WAIT_FACTOR * meter.slow_threshold for meter in meters.values()))
        self._next_look = 0
        self._seen: list[Hashable] = []
        self._since = session.world.now
        self._requests_before: dict[str, int] = {}

    def is_reached(self, now: int) -> bool:
        if now < self._next_look:
            return False
        self._next_look = now + GRID
        seen = [self._outcome(service, now) for service in self._meters]
        is_leaving = any(node.up and node.is_shutting_down for node in self._session.world.nodes.values())
        if seen != self._seen or None in seen or is_leaving:
            self._seen = seen
            self._since = now
            self._requests_before = {service: meter.ends.total() for service, meter in self._meters.items()}
        return now >= max(self._earliest, self._since + self._steady) and all(map(self._has_evidence, self._meters))

    def _outcome(self, service: str, now: int) -> Hashable:
        """What stays down, or else how many requests have suffered. None if more is to come."""
        meter = self._meters[service]
        if meter.unavailabilities:
            return (
                meter.unavailabilities
                if all(unavailability.lack for unavailability in meter.unavailabilities)
                else None
            )
        # Clients can stay with a silent server, or go back to it, until the last of their timeouts.
        if self._fault.is_silent or service in self._with_stale_reads:
            return None
        unread = meter.backlog.waits(now) if meter.backlog else ()
        is_behind = any(wait.is_open and wait.length >= meter.slow_threshold for wait in unread)
        return None if is_behind or meter.overdue(now) or meter.present_outage(now) else meter.troubled

    def _has_evidence(self, service: str) -> bool:
        """The servers show what stays down, but only requests show that the clients have recovered."""
        meter = self._meters[service]
        if self._session.spec.work(service) is None:
            return True
        if meter.unavailabilities:  # The figures cover only the kinds of requests that were sent.
            return meter.ends.total() + len(meter.open) >= FEWEST_REQUESTS // 2
        return meter.ends.total() - self._requests_before[service] >= FEWEST_REQUESTS
