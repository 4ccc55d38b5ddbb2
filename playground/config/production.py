"""The cluster `production`, whose servers and clients have the defaults of the real systems.

Each system states its own part (`System.production`). The servers boot before time 0, so that a script begins with a
cluster that is ready.
"""

from collections.abc import Iterable, Iterator, Mapping
from itertools import chain
from math import ceil
from typing import Any

from msgspec.structs import replace

from algorithms.units import SECOND
from playground.model import ServiceSpec, Spec, WorkloadSpec, service_of
from playground.system_api import Production, system_of, values_of

HEAD_START = 15 * SECOND
"""By then servers with the real defaults have their leaders and consumers their partitions, even after a split vote."""
REAL_GRACE = 30 * SECOND
"""How long a node may take to shut down before it is killed, as under Kubernetes."""


def in_production(demo: Spec) -> Spec:
    """The same nodes, services and application, with the settings and workloads of production."""
    services = tuple(_with_real_defaults(service.kind) for service in demo.services)
    application = demo.workload.clients if demo.workload else ()
    spec = demo.with_application(application, [part.workload for _, part in parts_of(demo)])
    return replace(spec, services=services, production=True, head_start=HEAD_START)


def parts_of(spec: Spec) -> Iterator[tuple[ServiceSpec, Production]]:
    """The services that imitate a real system, each with what production gives it."""
    for service in spec.services:
        part = system_of(service.kind).production
        if part:
            yield service, part


def imitated_products(spec: Spec) -> dict[str, str]:
    """Return the real system that each service imitates, without its version. Only `production` has any.

    A service that the user has named keeps that name, because several may imitate the same system.
    """
    if not spec.production:
        return {}
    names = {}
    for service, part in parts_of(spec):
        if service.name == system_of(service.kind).name:
            names[service.name] = part.product.rstrip("0123456789. ")
    return names


def with_named_services(spec: Spec, named: Iterable[ServiceSpec], asked: Mapping[str, Any]) -> Spec:
    """Production with those of the services that it runs only on request. The `asked` settings are yet to apply."""
    present = [service.name for service in spec.services]
    application = spec.workload.clients if spec.workload else ()
    for name, kind in {service.name: service.kind for service in named if service.name not in present}.items():
        part = system_of(kind).production
        if part and part.is_on_request:
            service = replace(_with_real_defaults(kind), name=name)
            work = replace(part.workload, service=name, clients=application, numbered=True)
            work = _suited(work, system_of(kind).workloads.default, asked)
            spec = replace(spec, services=(*spec.services, service), workloads=(*spec.workloads, work))
    return spec


def _suited(work: WorkloadSpec, default: WorkloadSpec, asked: Mapping[str, Any]) -> WorkloadSpec:
    """The workload with the clients that settings give a task, and the system's own mix if they leave it no other."""

    def stated(field: str) -> Any:
        return asked.get(f"workload.{work.service}.{field}", asked.get(f"workload.{field}", getattr(work, field)))

    if stated("only") or not any(map(stated, work.MIX)):
        return replace(default, service=work.service)
    lists = [names for names in map(stated, work.CLIENT_FIELDS) if isinstance(names, list)]
    return replace(work, clients=tuple(dict.fromkeys(map(str, chain(work.clients, *lists))))) if work.clients else work


def derived_settings(spec: Spec, service: ServiceSpec, asked: Mapping[str, Any]) -> Iterable[str]:
    """Return the settings that the real system computes from the `asked` ones, which are not validated."""
    part = system_of(service.kind).production
    return part.derived(service, asked) if spec.production and part and part.derived else ()


def head_start_for(spec: Spec) -> int:
    """How long before time 0 these servers must boot (us). Longer election timeouts make their start longer."""
    starts = (part.time_to_start(service.settings) for service, part in parts_of(spec) if part.time_to_start)
    return ceil(max([HEAD_START, *starts]) / HEAD_START) * HEAD_START


def longest_reaction(spec: Spec) -> int:
    """By then all services have done what they do about one fault (us)."""
    longest = 0
    for service, part in parts_of(spec):
        own, usual = _failover_times(service)
        # A raised timeout counts twice, since a vote may be split.
        further = 2 * max(0, own - usual) if spec.production else 0
        expiry = part.time_to_expire(service) if part.time_to_expire else 0
        longest = max(longest, max(part.longest_reaction + further, expiry) + spec.start_time)
    return longest


def _failover_times(service: ServiceSpec) -> tuple[int, int]:
    """With the service's settings, and with the real defaults."""
    failover_time = system_of(service.kind).fault_model.failover_time
    return failover_time(service.settings), failover_time(_with_real_defaults(service.kind).settings)


def _with_real_defaults(kind: str) -> ServiceSpec:
    part = system_of(kind).production
    assert part is not None, f"{kind} takes no part in production."
    return service_of(kind).with_values(values_of(part.settings), values_of(part.client), part.own_clients)
