"""The cluster `production`, whose servers and clients have the defaults of the real systems.

Each system states its own part (`System.production`). The servers boot before time 0, so that a script begins with a
cluster that is ready.
"""

from __future__ import annotations

from collections.abc import Iterator
from math import ceil

from msgspec.structs import replace

from algorithms.units import SECOND
from playground.session import editions
from playground.session.plugin.production import Production, values_of
from playground.session.plugin.registry import system_of
from playground.session.spec import ServiceSpec, Spec, service_of

HEAD_START = 15 * SECOND
"""By then servers with the real defaults have their leaders and consumers their partitions, even after a split vote."""


def in_production(demo: Spec) -> Spec:
    """The same nodes, services and application, with the settings and workloads of production."""
    services = tuple(_with_real_defaults(each.kind) for each in demo.services)
    application = demo.workload.clients if demo.workload else ()
    spec = demo.with_application(application, [part.workload for _, part in parts_of(demo)])
    edition = editions.LATEST_PRODUCTION
    return replace(spec, services=services, production=True, production_edition=edition, head_start=HEAD_START)


def parts_of(spec: Spec) -> Iterator[tuple[ServiceSpec, Production]]:
    """The services that imitate a real system, each with what production gives it."""
    for service in spec.services:
        if part := system_of(service.kind).production:
            yield service, part


def head_start_for(spec: Spec) -> int:
    """How long before time 0 these servers must boot (us). Longer timeouts make their first elections longer."""
    factor = 1
    for service, _ in parts_of(spec):
        failover_time = system_of(service.kind).fault_model.failover_time
        usual = failover_time(_with_real_defaults(service.kind).settings)
        factor = max(factor, ceil(failover_time(service.settings) / usual))
    return factor * HEAD_START


def longest_reaction(spec: Spec) -> int:
    """By then all services have done what they do about one fault (us)."""
    return max((part.longest_reaction for _, part in parts_of(spec)), default=0)


def _with_real_defaults(kind: str) -> ServiceSpec:
    part = system_of(kind).production
    assert part is not None, f"{kind} takes no part in production."
    return service_of(kind).with_values(values_of(part.settings), values_of(part.client), part.own_clients)
