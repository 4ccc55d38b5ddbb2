"""The default cluster, opened when no scenario is named: several systems side by side on the same nodes.

Each system decides whether it takes part and what its clients do (`Demo.workload`, `Demo.showing`). Chaos scripts
run on a frozen copy, so that they keep their digests.
"""

from __future__ import annotations

import tomllib
from pathlib import Path
from typing import Any

from msgspec.structs import replace

from playground.io.errors import BadInput
from playground.session.editions import LOAD_1
from playground.session.language.names import no_such
from playground.session.plugin.catalogue import BUILT_IN, SIDE_BY_SIDE, names
from playground.session.plugin.registry import load_system, system_of
from playground.session.plugin.showing import Showing
from playground.session.production import in_production
from playground.session.set_option import apply_set_options
from playground.session.spec import LoadSpec, ServiceSpec, Spec, service_of
from playground.session.table_conversion import spec_of
from playground.session.workload import WorkloadSpec

APPLICATION = ("app1", "app2")
"""The client machines of `showcase` that run the workloads. There are two, so each side of a partition can have one."""
SLOW = 3
"""Each client's requests per second, for a system without a `Showing`."""
START = 200_000
"""When those requests begin (us)."""
LAST = 1_000
"""The place of such a system."""

FOR_SCRIPTS = "side-by-side"
"""The dashboard's first `TILES` services."""
DASHBOARD = "dashboard"
"""All its services."""
PRODUCTION = "production"
"""The first ones, with real defaults."""
SCREEN = "screen"
LIMITED_SCREEN = "screen-with-capacity"
SCREENS = (SCREEN, LIMITED_SCREEN)
"""What `playground` opens with `--set`, and without.

Services share their nodes' processors, so only a cluster with all of them can repeat a run of the screen exactly."""
CLUSTERS = (FOR_SCRIPTS, DASHBOARD, PRODUCTION, *SCREENS)
"""The clusters that `use` names."""
TILES = 3
READS = ("workload.get=1", "workload.rate=20", "workload.skew=1")
"""In the cluster `dashboard`, the ring's clients only write. In the others they also read, and favour a few keys, so
that a read can meet a recent write."""
ON_SCREEN = (
    "workload.get=1",
    "workload.skew=1",
    "workload.accepts_stale_reads=true",
    'ring.initial_tokens=["n1=0 50", "n2=10 80", "n3=20 60", "n4=30 90", "n5=40 70", "n6=25 75", "n7=35 85", '
    '"n8=15 65", "n9=45 95", "n10=5 55", "n11=8.5 58.5", "n12=28.5 68.5", "n13=48.5 83.5", "n14=13.5 73.5", '
    '"n15=3.5 43.5"]',
)
"""In what the cluster `screen` differs from `dashboard`. Once released, this never changes either."""
SCREEN_LOAD = LoadSpec(capacity=80, regular_arrivals=True)
"""The load 3 fills Raft's leader, and 6 the other systems too. Random bursts would make the gauges come and go."""
UNDER_LOAD = (
    "raft.client.busy_retries=1",
    "raft.client.busy_retry_budget=50",
    "broker.client.process_time=20ms",
    "workload.broker.start=400ms",
)
"""In what else `screen-with-capacity` differs from `screen`. Raft's clients retry, but so seldom that the leader
recovers at the usual load. The consumers keep up with the load 3, and the first record finds the brokers ready."""


def side_by_side() -> Spec:
    """One service of each participating system. The clients send no requests by themselves."""
    candidates = (name for name in names() if name in SIDE_BY_SIDE or name not in BUILT_IN)
    services = tuple(service_of(name) for name in candidates if load_system(name).demo.workload is not None)
    return Spec(clients=("c1", "c2", "c3"), services=services)


def working(spec: Spec | None = None, rate: int = 4) -> Spec:
    """This cluster, or `spec`, with clients that send `rate` requests per second."""
    spec = spec or side_by_side()
    first, *others = (_workload(service, rate) for service in spec.services)
    return replace(
        spec,
        services=tuple(_with_demo_settings(service) for service in spec.services),
        workload=first and replace(first, service=""),
        workloads=tuple(workload for workload in others if workload is not None),
    )


def showcase() -> Spec:
    """The cluster that `playground` opens."""
    return _with_capacity(unlimited_showcase())


def unlimited_showcase() -> Spec:
    """The systems of `side_by_side`, with data, busy clients and timeouts made for watching.

    `--set` builds on this one. A capacity gives some settings another meaning, and would overload a large cluster.
    """
    services = sorted(side_by_side().services, key=lambda service: _showing(service).place)
    own_clients = dict.fromkeys(name for service in services for name in _showing(service).own_clients)
    spec = Spec(clients=(*APPLICATION, *own_clients), services=tuple(map(_as_shown, services)))
    return spec.with_application(APPLICATION, [_showing(service).workload for service in services])


def named_cluster(name: str, where: str) -> Spec:
    """One of `CLUSTERS`. Raises BadInput."""
    if name not in CLUSTERS:
        raise BadInput(f"{where}: {no_such('preset', name, CLUSTERS, CLUSTERS)}")
    if name == PRODUCTION:
        return in_production(named_cluster(FOR_SCRIPTS, where))
    if name == LIMITED_SCREEN:
        # Scripts that release 1.2.0 saved from the dashboard name this preset, but no load edition.
        spec = _with_capacity(named_cluster(SCREEN, where))
        return replace(spec, load=replace(spec.load, load_edition=LOAD_1))
    spec = spec_of(_tables(name), where)
    return spec if name == DASHBOARD else apply_set_options(spec, ON_SCREEN if name == SCREEN else READS)


def _with_capacity(spec: Spec) -> Spec:
    return replace(apply_set_options(spec, UNDER_LOAD), load=SCREEN_LOAD)


def _tables(name: str) -> dict[str, Any]:
    tables = tomllib.loads(Path(__file__).with_name("script_cluster.toml").read_text(encoding="utf-8"))
    services = tables["cluster"]["services"]
    while name == FOR_SCRIPTS and len(services) > TILES:
        hidden = services.pop()
        del tables["cluster"][hidden], tables["workload"][hidden]
    return tables


def _showing(service: ServiceSpec) -> Showing:
    system = system_of(service.kind)
    assert system.demo.workload is not None, f"{service.kind} takes no part in the default cluster."
    workload = replace(system.demo.workload, rate=SLOW, start=START)
    return system.demo.showing or Showing(place=LAST, workload=workload, settings=system.demo.settings)


def _as_shown(service: ServiceSpec) -> ServiceSpec:
    showing = _showing(service)
    return service.with_values(showing.settings, showing.client, showing.own_clients)


def _workload(service: ServiceSpec, rate: int) -> WorkloadSpec | None:
    workload = system_of(service.kind).demo.workload
    return workload and replace(workload, service=service.name, rate=rate)


def _with_demo_settings(service: ServiceSpec) -> ServiceSpec:
    return replace(service, settings=replace(service.settings, **system_of(service.kind).demo.settings))


def is_screen_load(load: LoadSpec) -> bool:
    """Return whether these are the dashboard's default load settings, in any edition."""
    return replace(load, load_edition=SCREEN_LOAD.load_edition) == SCREEN_LOAD
