"""The default cluster, opened when no scenario is named: several systems side by side on the same nodes.

Each system's room decides whether it takes part and what its clients do (`System.demo_workload`).
"""

from __future__ import annotations

from msgspec.structs import replace

from playground.histories.workload import WorkloadSpec
from playground.spec import ServiceSpec, Spec, service_of
from playground.systems.registry import BUILT_IN, SIDE_BY_SIDE, names, system_of


def side_by_side() -> Spec:
    """One service of each participating system. The clients send no requests by themselves."""
    candidates = (name for name in names() if name in SIDE_BY_SIDE or name not in BUILT_IN)
    services = tuple(service_of(name) for name in candidates if system_of(name).demo_workload is not None)
    return Spec(clients=("c1", "c2", "c3"), services=services)


def working(spec: Spec | None = None, rate: int = 4) -> Spec:
    """This cluster, or `spec`, with clients that send `rate` requests per second."""
    spec = spec or side_by_side()
    first, *others = (_workload(each, rate) for each in spec.services)
    return replace(
        spec,
        services=tuple(_with_demo_settings(each) for each in spec.services),
        workload=first and replace(first, service=""),
        workloads=tuple(each for each in others if each is not None),
    )


def _workload(service: ServiceSpec, rate: int) -> WorkloadSpec | None:
    workload = system_of(service.kind).demo_workload
    return workload and replace(workload, service=service.name, rate=rate)


def _with_demo_settings(service: ServiceSpec) -> ServiceSpec:
    return replace(service, settings=replace(service.settings, **system_of(service.kind).demo_settings))
