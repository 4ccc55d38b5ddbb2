"""All systems side by side with their default settings, which is quicker than the dashboard's cluster."""

from msgspec.structs import replace

from playground.config.default_cluster import demo_systems
from playground.model.spec import Spec, service_of
from playground.system_api.registry import system_of


def side_by_side():
    """Return one service of each system that has a demo. The clients send no requests by themselves."""
    return Spec(clients=("c1", "c2", "c3"), services=tuple(map(service_of, demo_systems())))


def working(spec=None, rate=4):
    """Return that cluster, or `spec`, with clients that send `rate` requests per second."""
    spec = spec or side_by_side()
    first, *others = (_workload(service, rate) for service in spec.services)
    return replace(
        spec,
        services=tuple(_with_demo_settings(service) for service in spec.services),
        workload=first and replace(first, service=""),
        workloads=tuple(workload for workload in others if workload is not None),
    )


def _workload(service, rate):
    workload = system_of(service.kind).demo.workload
    return workload and replace(workload, service=service.name, rate=rate)


def _with_demo_settings(service):
    return replace(service, settings=replace(service.settings, **system_of(service.kind).demo.settings))
