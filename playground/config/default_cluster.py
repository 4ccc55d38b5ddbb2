"""The presets, and the cluster that the dashboard opens: several systems side by side on the same nodes.

Each system states its own part once (`Demo.showing`). The preset `side-by-side` has three of those parts, and
`dashboard` has all of them, plus `DASHBOARD_SETTINGS`.
"""

from collections.abc import Iterable

from msgspec.structs import replace

from playground.config.production import in_production
from playground.config.set_option import apply_set_options
from playground.io import BadInput
from playground.language import no_such
from playground.migrations import migrate_preset
from playground.model import LoadSpec, ServiceSpec, Spec, service_of
from playground.model.catalogue import BUILT_IN, FIRST_SYSTEMS, SIDE_BY_SIDE, names
from playground.system_api import Showing, load_system, system_of

APPLICATION = ("app1", "app2")
"""The client machines that run the workloads. There are two, so each side of a partition can have one."""
SLOW = 3
"""Each client's requests per second, for a system without a `Showing`."""
START = 200_000
"""When those requests begin (us)."""
LAST = 1_000
"""The place of such a system."""

FOR_SCRIPTS = "side-by-side"
"""The default of chaos scripts."""
DASHBOARD = "dashboard"
"""The cluster that `playground` opens."""
PRODUCTION = "production"
"""The services of `FOR_SCRIPTS`, with real defaults."""
CLUSTERS = (FOR_SCRIPTS, DASHBOARD, PRODUCTION)
"""The clusters that `use` names."""

TILES = len(FIRST_SYSTEMS)

DASHBOARD_LOAD = LoadSpec(capacity=80, regular_arrivals=True)
"""The load 3 saturates Raft's leader, and 6 the other systems too. Random bursts would make the gauges flicker."""
DASHBOARD_SETTINGS = (
    f"capacity={DASHBOARD_LOAD.capacity}",
    "regular_arrivals=true",
    # With Kafka's retention of seven days, a dashboard that stays open would fill the memory.
    "broker.retention_bytes=65536",
    # The consumers keep up with the load 3.
    "broker.client.process_time=20ms",
    # Raft's clients retry, but so seldom that the leader recovers at the usual load.
    "raft.client.busy_retries=1",
    "raft.client.busy_retry_budget=50",
    # All three tiles have the same request rate.
    "workload.ring.rate=10",
    # A stale read fails no script, and so it fails no recording of the dashboard either.
    "workload.ring.accepts_stale_reads=true",
    # The first record finds the brokers ready, although they start more slowly with a capacity.
    "workload.broker.start=400ms",
)
"""How the preset `dashboard` differs from `side-by-side`, apart from its further services."""

LECTURE_SETTINGS = (
    # Each workload ends before its first request, so the only requests are the lecturer's.
    *(f"workload.{system}.until=1ms" for system in SIDE_BY_SIDE),
    # The ring: one replica of a dozen keys, and one token for each node, as in a textbook. The words' MD5 hashes are
    # evenly spread, so that the sixth node moves the expected 1/6 of them on the ring, and 5/6 under hash mod n.
    *(f"ring.{quorum}=1" for quorum in ("r", "w", "n")),
    "ring.preloaded_keys=0",
    'ring.preloaded_names=["egg","apple","rice","bean","tofu","tea","pear","cake","tart","stew","kiwi","taco"]',
    "ring.virtual_nodes=1",
    'ring.initial_tokens=["n1=0","n2=33.3","n3=50","n4=66.7","n5=83.3","n6=16.7",'
    '"n7=58.3","n8=91.7","n9=41.7","n10=75","n11=25","n12=8.3"]',
    # A range is fetched in one piece, and so slowly that its keys can be seen on their way.
    "ring.transfer_chunk=65536",
    "ring.transfer_rate=640",
    # Raft: a few reads during the start show both clients the leader, so the first write goes straight there.
    "workload.raft.until=280ms",
    "workload.raft.kind=closed",
    "workload.raft.think=10ms",
    "workload.raft.put=0",
    # As in the paper, an isolated leader does not step down by itself.
    "raft.check_quorum=false",
    # A wider range of timeouts makes split votes rare, so the next leader usually has the next term.
    "raft.election_timeout_longest=600ms",
    # A client retries only after an election and a repair of the logs have had time to end.
    "raft.client.try_timeout=1500ms",
    "raft.client.request_timeout=5s",
    # Multi-Paxos, for the same reasons:
    "workload.paxos.start=250ms",
    "workload.paxos.until=280ms",
    "workload.paxos.kind=closed",
    "workload.paxos.think=10ms",
    "workload.paxos.put=0",
    "workload.paxos.cas=0",
    "paxos.check_quorum=false",
    "paxos.election_timeout_longest=600ms",
    "paxos.client.try_timeout=1500ms",
    "paxos.client.request_timeout=5s",
)
"""How the quiet cluster of `playground play --present` differs from `side-by-side`, apart from its further services."""


def named_cluster(name: str, where: str, source: str = "") -> Spec:
    """Return the preset that `use NAME` selects, in the text `source` if there is one. Raises BadInput.

    Presets have no plug-ins, so a script gives the same run whichever are installed.
    """
    name, settings = migrate_preset(name, source)
    if name not in CLUSTERS:
        raise BadInput(f"{where}: {no_such('preset', name, CLUSTERS, CLUSTERS)}")

    spec = _dashboard_of(SIDE_BY_SIDE) if name == DASHBOARD else _cluster_of(FIRST_SYSTEMS)
    spec = replace(spec, script_rules=True)
    if name == PRODUCTION:
        spec = in_production(spec)
    return apply_set_options(spec, settings) if settings else spec


def showcase() -> Spec:
    """Return the cluster that `playground` opens: the preset `dashboard`, with any plug-ins that take part."""
    return _dashboard_of(demo_systems())


def lecture_cluster() -> Spec:
    """Return the cluster that `playground play --present` opens."""
    return apply_set_options(_cluster_of(SIDE_BY_SIDE), LECTURE_SETTINGS)


def unlimited_showcase() -> Spec:
    """Return that cluster without its capacity, which would overload a larger or busier one. `--set` builds on it."""
    return replace(showcase(), load=LoadSpec())


def demo_systems() -> list[str]:
    """Return the built-in systems and the plug-ins that have a `Demo.workload`."""
    candidates = (name for name in names() if name in SIDE_BY_SIDE or name not in BUILT_IN)
    return [name for name in candidates if load_system(name).demo.workload is not None]


def is_screen_load(load: LoadSpec) -> bool:
    """Return whether these are the dashboard's default load settings."""
    return load == DASHBOARD_LOAD


def _dashboard_of(systems: Iterable[str]) -> Spec:
    return apply_set_options(_cluster_of(systems), DASHBOARD_SETTINGS)


def _cluster_of(systems: Iterable[str]) -> Spec:
    """Return one service of each system, with data, busy clients and timeouts that are made for watching."""
    services = sorted(map(service_of, systems), key=lambda service: _showing(service).place)
    own_clients = dict.fromkeys(name for service in services for name in _showing(service).own_clients)
    spec = Spec(clients=(*APPLICATION, *own_clients), services=tuple(map(_as_shown, services)))
    return spec.with_application(APPLICATION, [_showing(service).workload for service in services])


def _showing(service: ServiceSpec) -> Showing:
    system = system_of(service.kind)
    assert system.demo.workload is not None, f"{service.kind} takes no part in the default cluster."
    workload = replace(system.demo.workload, rate=SLOW, start=START)
    return system.demo.showing or Showing(place=LAST, workload=workload, settings=system.demo.settings)


def _as_shown(service: ServiceSpec) -> ServiceSpec:
    showing = _showing(service)
    return service.with_values(showing.settings, showing.client, showing.own_clients)
