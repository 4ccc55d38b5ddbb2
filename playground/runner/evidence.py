"""Collects the `Evidence` of a run, and decides on it."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from typing import Any

from msgspec.structs import replace

from nodes.observation import Observation, Turn, Watch
from playground.checks import CheckResult, Evidence, Remark, decide, never
from playground.config import node_of, programs_of
from playground.io import BadInput, brief, visible
from playground.model import Spec, busy_clients
from playground.nemesis import countable, injected, program_services
from playground.record import EXERCISED, RunRecord
from playground.runner.accepted_losses import required_conditions
from playground.runner.run import Run
from playground.scripts.files import Scenario

FAIR_TIME = 1_000_000
"""Some request of a workload should have succeeded by then (us)."""


class ProgramWatcher:
    """Watches the programs of a run for their gateways. A node gets new ones at each boot."""

    def __init__(self, run: Run) -> None:
        self._world = run.session.world
        self._gateways = list[Any]()
        self._services = program_services(run.scenario.spec)
        for service in self._services:
            self._world.add_observer(Watch(self._observe, service))

    def _observe(self, seen: Observation) -> None:
        if type(seen) is not Turn:
            self._look()  # A fault is told before it has any effect.

    def _look(self) -> None:
        machines = (machine for node in self._world.nodes.values() for machine in node.machines.values())
        known = self._gateways
        known += [
            machine
            for machine in machines
            if hasattr(machine, "experiences") and not any(machine is one for one in known)
        ]

    def gateways(self) -> list[Any]:
        self._look()
        return self._gateways

    def gap(self, result: RunRecord) -> Remark | None:
        """A request that is not simulated, and may be why the programs have failed."""
        is_blamed = any(check.verdict != "pass" and check.service in ("", *self._services) for check in result.checks)
        return _first_gap(self.gateways()) if is_blamed and self._services else None

    def clients(self) -> list[Any]:
        """What each client has gone through."""
        return [client for gateway in self.gateways() for client in gateway.experiences.values()]


def refuse_gaps(gateways: Iterable[Any], failure: str) -> None:
    """Raise BadInput if a program has needed a request that is not simulated. Its `failure` is then not its own bug."""
    refuse_gap(_first_gap(gateways), failure)


def refuse_gap(gap: Remark | None, failure: str) -> None:
    """Like `refuse_gaps`, for the result of `ProgramWatcher.gap`."""
    if gap is not None:
        instead = f"; {gap.advice}" if gap.advice else ""
        raise BadInput(f"{failure} after {gap.fact}, so the result is inconclusive{instead}")


def _first_gap(gateways: Iterable[Any]) -> Remark | None:
    for gateway in gateways:
        for request, is_optional in gateway.unserved:
            if not is_optional:
                fact = f"a request that the playground does not support, {visible(brief(request))}"
                return Remark("unserved", fact, gateway.instead.get(request, ""))
    return None


def evidence_of(
    run: Run, result: RunRecord, programs: ProgramWatcher | None = None, wants_faults: bool = False
) -> Evidence:
    """The evidence of a run that has ended. `programs` knows the gateways of nodes that have restarted since.

    Where there are real clients or programs, only their requests count. Otherwise the probes of the settle phase
    do not, unless the workload has hardly begun before that phase. `wants_faults` is for random faults that are
    not the scenario's.
    """
    spec = run.scenario.spec
    programs = programs or ProgramWatcher(run)
    real = _real_nodes(spec)
    counts = dict.fromkeys(countable(spec, bool(real)), 0) | injected(result.faults, spec) | run.script.own_faults
    operations = list(run.operations)
    which = ""
    end = run.session.world.now
    healed_at = run.recording_before_settling.until
    if real:
        operations = [operation for operation in operations if operation.client in real]
        which = " for real clients"
    elif any((operation.invoked_at or 0) + FAIR_TIME <= healed_at for operation in operations):
        operations = [operation for operation in operations if (operation.invoked_at or 0) <= healed_at]
        which = " before the recovery phase"
        end = healed_at
    requests = len(operations)
    succeeded = sum(
        operation.outcome in ("ok", "refused") and (operation.ended_at or 0) <= end for operation in operations
    )
    pending = sum(operation.ended_at is None or operation.ended_at > end for operation in operations)
    if not requests:  # A history has only the requests that its checks can use.
        clients = list(result.clients) or programs.clients()
        requests = sum(client.requests for client in clients)
        succeeded = max(0, requests - sum(client.failures for client in clients))
    has_adapter = any(run.session.system(service.name).adapter for service in spec.services)
    wants_work = has_adapter if real else bool(busy_clients(spec))
    wants_faults = wants_faults or run.scenario.chaos is not None
    evidence = Evidence(
        tuple(counts.items()), requests, succeeded, wants_faults, wants_work, which, runs=1, pending=pending
    )
    for gateway in programs.gateways():
        evidence = evidence.plus(Evidence(remarks=tuple(gateway.remarks())))
    for check in result.checks:
        if check.seen is not None:
            evidence = evidence.plus(check.seen)
    evidence = evidence.plus(_property_evidence(run, result))
    return evidence.without_needs() if EXERCISED in run.scenario.expect.may_fail else evidence


def _property_evidence(run: Run, result: RunRecord) -> Evidence:
    """Find out whether the user's programs need a property, and whether the scenario or a check has given them one."""
    scenario = run.scenario
    is_wanted = bool(programs_of(scenario.spec)) and scenario.expect.needs_property
    by_scenario = any(required_conditions(scenario)) or bool(scenario.expect.fails)
    by_check = any(check.seen.has_property for check in result.checks if check.seen is not None)
    return Evidence(wants_property=is_wanted, has_property=by_scenario or by_check or bool(result.clients))


def _real_nodes(spec: Spec) -> set[str]:
    """The nodes of programs, and the gateways of real clients if no workload runs beside them."""
    services = [service for service in spec.services if service.name in program_services(spec)]
    nodes = {client.client for service in services for client in service.special}
    if services and not busy_clients(spec):
        return {*nodes, *spec.nodes}
    return {*spec.gateways} if not busy_clients(spec) else set()


def with_evidence_verdict(result: RunRecord, evidence: Evidence | None) -> RunRecord:
    """The result with its evidence. If that is too little for a pass, the check `EXERCISED` says why."""
    decision = decide((check.verdict for check in result.checks), evidence)
    if not decision.gaps:
        return replace(result, effort=evidence)
    detail = " ".join((f"{decision.reason}, so the run is inconclusive.", *decision.advice()))
    check = CheckResult(EXERCISED, "unknown", detail, rule=EXERCISED)
    return replace(result, effort=evidence, verdict="fail", checks=(check, *result.checks), gaps=decision.gaps)


def requires_evidence(run: Run, result: RunRecord) -> bool:
    """Whether a single run passes only with evidence.

    Users' code must be seen to work. But a scenario that scripts every fault and request may mean to serve nothing,
    as long as it checks a property.
    """
    properties = _property_evidence(run, result)
    if properties.wants_property and not properties.has_property:
        return True

    scenario = run.scenario
    spec = run.scenario.spec
    is_scripted = not scenario.chaos and not busy_clients(spec) and bool(run.recording_before_settling.interventions)
    return bool(node_of(spec) or programs_of(spec)) and not is_scripted


def earned(run: Run, result: RunRecord, programs: ProgramWatcher | None = None) -> RunRecord:
    """The result of a single run, in which a user's code passes only if it was seen to work."""
    if not requires_evidence(run, result):
        return result
    return with_evidence_verdict(result, evidence_of(run, result, programs))


def run_scenario(
    scenario: Scenario,
    seed: int | None = None,
    make_deadline: Callable[[], Callable[[], bool]] = lambda: never,
    given: str = "",
) -> RunRecord:
    """Run a scenario and check it. `make_deadline()` is called when checking starts, and must return a function that
    returns True once checking should stop.
    """
    run = Run(scenario, seed, given).play()
    return earned(run, run.result(make_deadline()))
