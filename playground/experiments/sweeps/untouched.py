"""Finds the services that a comparison of designs need not simulate.

A service is *untouched* if no design changes its settings, and no step selects a node through it. To leave it out must
neither hide a failure nor change what the others do. So that happens only in a named cluster with its own settings,
and under faults from which every built-in system recovers. Any setting or step that is not known here keeps them all.

The other services' runs are close to the whole ones, but not identical. A turn no longer waits some microseconds for
that of another service, and the settle phase no longer waits for a slower service.
"""

from collections.abc import Collection, Sequence
from itertools import chain

from msgspec.structs import replace

from playground.cluster import Session
from playground.config import key_of
from playground.language import checks_of
from playground.model import (
    After,
    AnyOf,
    At,
    But,
    Calm,
    Every,
    HealAll,
    InRole,
    Named,
    Now,
    OnLinks,
    OnNodes,
    Partition,
    PlaceSelector,
    ServiceSpec,
    Spec,
    Step,
    Wait,
    Who,
    commands_in,
)
from playground.scripts.files import Scenario, script_scenario
from playground.system_api import NeverIdle, planted_now, system_of

NODE_FAULTS = ("kill", "restart", "pause", "resume", "isolate", "heal")
"""These destroy no data. Under a slow processor or a shutdown, one service would wait for another."""
LINK_FAULTS = ("cut", "lose", "slow", "heal")
"""These hit each service by itself. A limited bandwidth would be shared."""
LAYOUT = ("nodes", "zones")
"""The settings of the whole cluster that the designs may share."""
FEWEST_NODES = 3
"""A smaller cluster has no room for the usual number of replicas."""


def untouched_services(designs: Sequence[Scenario]) -> list[str]:
    """Return the names of the services that can be left out of all these designs of one scenario."""
    first = designs[0]
    if not first.is_script or first.chaos or planted_now() or len(first.spec.nodes) < FEWEST_NODES:
        return []

    layout = [setting for setting in first.stated if key_of(setting) in LAYOUT]
    usual = script_scenario(f"use {first.cluster}\nwait 1s", first.name, first.where, layout)
    selectors: list[Who] = []
    for design in designs:
        if _shared_part(design.spec) != _shared_part(usual.spec) or design.expect.settle < usual.expect.settle:
            return []
        for line in design.lines:
            targets = _targets(line.step)
            if targets is None:
                return []
            selectors += targets

    untouched = []
    for service in usual.spec.services:
        is_changed = any(_differs(service, design.spec, usual.spec) for design in designs)
        is_selected = any(_selects_through(service, who, usual.spec) for who in selectors)
        if not is_changed and not is_selected:
            untouched.append(service.name)
    return untouched if len(untouched) < len(usual.spec.services) else []


def without_services(scenario: Scenario, names: Collection[str]) -> Scenario:
    """Return the scenario without these services. Unlike `set services`, this changes no step and no other setting."""
    if not names:
        return scenario
    spec = scenario.spec
    services = tuple(service for service in spec.services if service.name not in names)
    workload = None if spec.services[0].name in names else spec.workload
    workloads = tuple(work for work in spec.workloads if work.service not in names)
    smaller = replace(spec, services=services, workload=workload, workloads=workloads)
    expect = scenario.expect.without(set(checks_of(spec)) - set(checks_of(smaller)))
    return replace(scenario, spec=smaller, expect=expect, eases_at_once=_would_ease(spec, names))


def _would_ease(spec: Spec, names: Collection[str]) -> bool:
    """Return whether these services lower the load of all in the settle phase, where checks can still fail."""
    session = Session(spec, seed=1, stops_at_boot=True)
    settlings = (session.system(name).checking.settling(session, name) for name in names)
    return any(isinstance(settling, NeverIdle) and settling.is_never_idle() for settling in settlings)


def _shared_part(spec: Spec) -> tuple[list[str], Spec]:
    """Return the names of a cluster's services, and everything that belongs to none of them."""
    names = [service.name for service in spec.services]
    return names, replace(spec, services=(), workload=None, workloads=())


def _differs(service: ServiceSpec, spec: Spec, usual: Spec) -> bool:
    return service not in spec.services or spec.work(service.name) != usual.work(service.name)


def _targets(step: Step) -> list[Who] | None:
    """List the nodes and selectors of a step. Returns None if the step needs all services."""
    if not isinstance(step, Wait | Now | At | After | Every):
        return None
    targets: list[Who] = []
    for command in commands_in(step):
        if isinstance(command, OnNodes) and command.fault in NODE_FAULTS:
            targets += command.nodes
        elif isinstance(command, OnLinks) and command.fault in LINK_FAULTS and not command.message:
            targets += (*command.sources, *command.targets)
        elif isinstance(command, Partition):
            targets += chain(*command.groups)
        elif not isinstance(command, HealAll | Calm):
            return None
    return targets


def _selects_through(service: ServiceSpec, who: Who, spec: Spec) -> bool:
    """Return whether a selector may ask this service for a node."""
    match who:
        case InRole(_, name):
            return name == service.name
        case Named(word) | PlaceSelector(word):
            # A bare role, as in `kill leader`, is that of the first service that has it.
            with_role = [other for other in spec.services if word in system_of(other.kind).inspection.roles]
            return service in with_role[:1] or word in system_of(service.kind).inspection.selectors
        case But(inner, without):
            return _selects_through(service, inner, spec) or _selects_through(service, without, spec)
        case AnyOf(_, inner):
            return _selects_through(service, inner, spec)
        case _:
            return False
