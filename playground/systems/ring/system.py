"""Registers the ring store (modelled on Dynamo and Cassandra) with the playground, as the value `SYSTEM`.

A `System` consists of parts, whose interfaces are documented in `playground.system_api`. The ring's parts create
its servers and clients (`RingMachines`), translate commands (`RingRequests`), describe its messages (`RingMessaging`),
read its state (`RingInspection`), check its runs (`RingChecking`) and guide random fault injection (`RingFaultModel`).
Most of them delegate to the other modules of this package.

A *machine* is a deterministic state machine that runs on a node. A `Factory` creates one at each boot; here it is a
`partial` of the machine's class. A `Spec` describes the whole cluster, and a `ServiceSpec` one service in it.
With `spec.production`, the servers imitate Cassandra instead of Dynamo. The *driver* is the client that imitates
Cassandra's. A *ring table* (`Ring`) lists the members in one epoch. `GLOSSARY` defines the other terms.

A string such as "playground.systems.ring.capacity" names a module that is imported on first use. Times are
microseconds.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Sequence
from functools import partial
from itertools import chain
from operator import attrgetter
from typing import TYPE_CHECKING, Any, get_args

from msgspec.structs import replace

from algorithms.connections import Disconnected
from algorithms.machine import Save
from algorithms.ring.client import RingClient
from algorithms.ring.client_settings import RingClientSettings
from algorithms.ring.commands import FILES
from algorithms.ring.machine import RingMachine
from algorithms.ring.messages import CassandraMessage, ClientAck, Message, RingResponse
from algorithms.ring.preload import preloaded
from algorithms.ring.settings import RingSettings
from algorithms.ring.storage import PREFIX
from algorithms.ring.table import Ring, first_ring, placement, zone_of
from algorithms.ring.without_tcp import Driver
from algorithms.without_tcp import ConnectionReset
from algorithms.zoning import Zoning
from nodes.node import Factory
from nodes.world import World
from playground.checks import INVARIANTS, CheckResult, HistoryRecorder
from playground.config import settings_in_zones
from playground.health import Work
from playground.model import Ask
from playground.system_api import (
    Checker,
    Checking,
    Cure,
    Demo,
    Exposure,
    FaultModel,
    Inspection,
    Machines,
    Messaging,
    Requests,
    System,
    Welcome,
)
from playground.systems.ring import checks
from playground.systems.ring.checks.acknowledged import count_lost
from playground.systems.ring.checks.checker import RingChecker
from playground.systems.ring.checks.translator import RingTranslator, answer
from playground.systems.ring.checks.watcher import RingWatcher
from playground.systems.ring.checks.weaknesses import as_shown, weaknesses
from playground.systems.ring.dashboard_defaults import SHOWING
from playground.systems.ring.faults.kinds import HastyRingFaults, RingFaults
from playground.systems.ring.holders import RingHolders
from playground.systems.ring.lookup import servers, store_of, value
from playground.systems.ring.narration.event_log import RingLog
from playground.systems.ring.narration.report import (
    holdings,
    recovery_finished_in,
    recovery_in,
    recovery_pending,
    removed_in,
    section_of,
)
from playground.systems.ring.narration.what_happened import RingNarrator
from playground.systems.ring.production import CASSANDRA_TIMINGS, PRODUCTION
from playground.systems.ring.recovery import RingSettling, backlog
from playground.systems.ring.safer_settings import caveats, cure
from playground.systems.ring.settings import CLIENT_RANGES, RANGES, VARIABLES, check
from playground.systems.ring.state import RingState
from playground.systems.ring.validation import VERBS, files, place, refusal, request, resolve
from playground.systems.ring.workload import RingWorkload, RingWorkloads, as_request

if TYPE_CHECKING:
    from playground.model import ServiceSpec, Spec


def preload(members: tuple[str, ...], settings: RingSettings) -> Iterator[tuple[str, Save]]:
    """Yield a node and a disk write for each replica of each preloaded key."""
    for key, versions in preloaded(settings.preloaded_keys, settings.preloaded_names).items():
        hash_ring = placement(first_ring(members, settings).members, settings)
        for owner in hash_ring.homes(key, settings.n):
            yield owner, Save(PREFIX + key, versions)


def configure_client(factory: Factory, service: ServiceSpec, spec: Spec, seed: str) -> Factory:
    """Add what a client needs to know about the servers to its factory. Other factories are returned unchanged.

    `seed` belongs to the signature of `Machines.in_cluster`, and is not used.
    """
    settings = _ring_settings(service)
    if not isinstance(factory, partial):
        return factory
    if factory.func is Driver:
        return partial(factory, store=settings_in_zones(spec, service))
    if factory.func is RingClient and (settings.preloaded_keys or settings.preloaded_names):
        # A client must know the preloaded values, so that its first write replaces one instead of adding a sibling.
        return partial(factory, preloaded_keys=settings.preloaded_keys, preloaded_names=settings.preloaded_names)
    return factory


def _ring_settings(service: ServiceSpec) -> RingSettings:
    """Return the service's settings, narrowed to `RingSettings`."""
    assert isinstance(service.settings, RingSettings), f"A ring is set by RingSettings, not by {service.settings}."
    return service.settings


def in_cluster(factory: Factory, service: ServiceSpec, spec: Spec, seed: str) -> Factory:
    """Complete a factory with `configure_client`, and switch to the machine's TCP variant in `production`."""
    factory = configure_client(factory, service, spec, seed)
    if not spec.production or not isinstance(factory, partial):
        return factory

    # Imported here because the dashboard's first screen does not need them.
    from algorithms.ring.cassandra import CassandraMachine
    from algorithms.ring.pool import PooledDriver

    tcp_variants: dict[Any, Any] = {RingMachine: CassandraMachine, Driver: PooledDriver}
    machine = tcp_variants.get(factory.func, factory.func)
    return partial(machine, *factory.args, **factory.keywords)


GLOSSARY = {
    "token": "A point on the ring that belongs to a node.",
    "preference list": "The nodes that hold a key, in order.",
    "replica": "A node of the preference list, or its copy of a key.",
    "coordinator": "The node that gets a client's request, and asks the key's replicas.",
    "stand-in": "A node that takes a write in place of a replica that cannot be reached.",
    "hint": "A write that a stand-in keeps for a replica.",
    "sloppy quorum": "A quorum in which stand-ins count like replicas.",
    "hinted handoff": "Delivering a hint once its replica can be reached again.",
    "read repair": "Sending the newest version to the replicas that returned an older one to a read.",
    "anti-entropy": "Comparing replicas in the background, and copying what differs.",
    "SWIM": "A failure detector that pings a node, then asks others to try, and only then suspects it.",
    "siblings": "Values of one key that were written without knowledge of each other.",
    "tombstone": "The record of a deletion.",
    "member": "A node that owns ranges of the ring.",
}
"""The ring's terms, with the definitions that users see."""


class RingMachines(Machines):
    """The ring's settings, and the factories for its servers and clients.

    `variables` are the settings that the dashboard's "what if" form offers, and the `ranges` bound the numeric ones.
    A factory comes from `server` or `client`, and then passes through `in_cluster`.
    """

    settings = RingSettings
    ranges = RANGES
    client_settings = RingClientSettings
    client_ranges = CLIENT_RANGES
    variables = VARIABLES
    validate = staticmethod(check)
    preload = staticmethod(preload)
    in_cluster = staticmethod(in_cluster)

    def server(self, name: str, nodes: tuple[str, ...], settings: RingSettings) -> Factory:
        """Return the factory for a server. One that is not in `nodes` waits for a ring table that includes it."""
        return partial(RingMachine, name, nodes, settings)

    def client(self, name: str, nodes: tuple[str, ...], settings: RingClientSettings) -> Factory:
        """Return the factory for a client, whose class depends on the retry policy."""
        machine = Driver if settings.retry_policy == "driver" else RingClient
        return partial(machine, name, nodes, settings)

    def own_zones(self, settings: RingSettings, nodes: tuple[str, ...]) -> tuple[str, ...]:
        """Return the zone of each node, or an empty tuple if the settings name no zones."""
        if not settings.zones:
            return ()
        return tuple(zone_of(node, settings) for node in nodes)

    def in_zones(self, settings: RingSettings, zoning: Zoning) -> RingSettings:
        """Return a copy of the settings that spreads the replicas over these zones."""
        return replace(settings, zones=zoning)

    def after_wipe(self, world: World, service: str, node: str) -> Factory | None:
        """Return the factory for a server whose disk was wiped, or None if it can start as before.

        A server cannot tell an empty disk from its first boot, so a founding member would assume that the first ring
        table still holds. It therefore gets the newest table on any disk.
        """
        factory: Any = world.node(node).factories[service]
        cells = (world.node(name).disk.saved(service).cell("ring") for name in world.names)
        tables = (cell for cell in cells if isinstance(cell, Ring))
        newest_table = max(tables, key=attrgetter("epoch", "proposer"), default=None)
        if newest_table is None:
            return None

        # A new machine from the factory knows only the first table.
        is_founder = node in factory().state.everyone
        return partial(factory, table=newest_table) if is_founder else None


class RingRequests(Requests):
    """The translation of commands into requests for the ring's client.

    A command passes through `refusal` (is it ever possible?), `resolve` (is it possible now?) and `request`.
    `as_request` is the inverse of `request`. `answer` extracts the value from an outcome, and `reading` translates
    requests and outcomes into the operations of a history.
    """

    verbs = VERBS
    reading = RingTranslator()
    refusal = staticmethod(refusal)
    resolve = staticmethod(resolve)
    request = staticmethod(request)
    as_request = staticmethod(as_request)
    answer = staticmethod(answer)


class RingMessaging(Messaging):
    """The ring's message types, and how the event log describes them. `sayings` names the module with their texts."""

    sayings = "playground.systems.ring.narration.messages"
    types = (
        *get_args(Message),
        *get_args(CassandraMessage),
        RingResponse,
        ClientAck,
        Disconnected,
        ConnectionReset,
    )
    log = RingLog


class RingInspection(Inspection):
    """Read-only access to a ring's state, for conditions, reports and the dashboard.

    `select` resolves the `selectors`, as in `owner(x)`. `recovery` names the kinds of repair work that `recovery_in`
    finds in a server's turn, and `removed_in` finds the automatic removals. `holdings` shows how much data each node
    has, and `section` is the ring's part of a report.
    """

    selectors = ("owner", "replica", "outsider")
    is_sharded = True
    recovery = ("hints", "copied-keys")
    recovery_in = staticmethod(recovery_in)
    recovery_finished_in = staticmethod(recovery_finished_in)
    recovery_pending = staticmethod(recovery_pending)
    removed_in = staticmethod(removed_in)
    state = RingState
    narrator = RingNarrator
    holders = staticmethod(RingHolders)
    select = staticmethod(place)
    value = staticmethod(value)
    holdings = staticmethod(holdings)
    section = staticmethod(section_of)

    def status(self, world: World, service: str) -> tuple[str, ...]:
        """Return one line for each running server, with its number of keys that have a value, and its epoch."""
        lines = []
        for name, state in servers(world, service).items():
            key_count = len(store_of(world, service, name).copies)
            lines.append(f"{name}: {key_count} keys, epoch {state.ring.epoch}")
        return tuple(lines)

    def keys(self, world: World, service: str) -> Iterable[str]:
        """Return the keys on all running servers, except those that hold parts of files."""
        states = servers(world, service).values()
        stored_keys = chain.from_iterable(state.storage.keys for state in states)
        return (key for key in stored_keys if not key.startswith(FILES))

    def completions(self, world: World, service: str, what: str) -> Iterable[str]:
        """Return the console's completions for the placeholder `what`. Only `NAME`, a stored file, has any."""
        return files(world, service) if what == "NAME" else ()

    def why_clock_is_ignored(self, service: ServiceSpec) -> str:
        """Return why a server's clock does not affect last-write-wins; empty under any other conflict policy."""
        if _ring_settings(service).conflicts != "last_write_wins":
            return ""
        return f"has no effect on which write wins in {service.name}: clients assign the write timestamps"

    def welcome(self, world: World, service: str, node: str) -> Welcome:
        """Return the command that adds a new node to the ring."""
        sentence = f"{node} joins the ring and fetches its share of the keys from their current owners."
        return Welcome(sentence, (f"{service}: add node {node}",), creates_node=True)


class RingChecking(Checking):
    """The safety checks for the ring, and the rules for its recovery at the end of a run.

    `watcher` has the checks that run on the dashboard. `weaknesses` lists what given settings do not guarantee, and
    `as_shown` keeps those that did harm in a run. Once all faults are healed, `settling` waits for the ring to recover,
    and `backlog` measures the data that has not yet moved.
    """

    names = (*checks.NAMES, INVARIANTS)
    planted_bugs = "playground.systems.ring.checks.planted_bugs"
    watcher = staticmethod(RingWatcher)
    weaknesses = staticmethod(weaknesses)
    as_shown = staticmethod(as_shown)
    settling = staticmethod(RingSettling)
    settles_after_restarts = True
    backlog = staticmethod(backlog)

    def checkers(
        self, world: World, service: ServiceSpec, clients: tuple[str, ...], history: HistoryRecorder
    ) -> tuple[Checker, ...]:
        """Create the checkers for one run, in the order of the report."""
        # Imported here so that the dashboard, which needs only the watcher, starts sooner.
        from playground.systems.ring.checks.invariants import RingInvariants

        store_checkers = checks.checkers(world, service.name, _ring_settings(service), clients)
        return (*store_checkers, RingInvariants(world, service.name))

    def lost_writes(self, checkers: Sequence[Checker], results: Sequence[CheckResult]) -> int:
        """Return the number of acknowledged writes that are known to be lost."""
        return sum(count_lost(checker.evidence) for checker in checkers if isinstance(checker, RingChecker))


class RingFaultModel(FaultModel):
    """The settings that random testing may vary, and the faults that the ring is expected to survive.

    In the three tables, each row lists alternatives of which a run draws at most one, written as `--set` takes them.
    An empty string changes nothing. `rare_variations` are drawn less often. `small_variations` let a few dozen
    requests reach paths that otherwise need many.

    The settings in `needs_its_workload` are safe only together with `workload_variations`. `unfair_with` pairs a
    profile of faults with a setting under which the ring does not claim to survive it.
    """

    variations = (
        ("sloppy_quorum=false", "sloppy_quorum=false hinted_handoff=false", "tombstone_grace=5s"),
        ("read_repair=false", "blocking_read_repair=true"),
        ("transfer_chunk=16",),
        ("anti_entropy_interval=2s",),
    )
    rare_variations = (
        ("hint_lifetime=300ms", "hint_interval=2s"),
        ("transfer_rate=20000",),
        ("sloppy_quorum=false blocking_read_repair=true",),
        ("indirect_probes=0", "suspicion_time=300ms"),
        ("client.try_timeout=100ms",),
        # Most writes leave a long-lived hint. With strict quorums, the short timeout makes no read stale.
        ("sloppy_quorum=false replica_timeout=1ms hint_interval=2s",),
    )
    small_variations = (
        ("", "virtual_nodes=2", "virtual_nodes=4"),
        ("", "transfer_chunk=1"),
    )
    needs_its_workload = ("tombstone_grace",)
    races = "playground.systems.ring.faults.races"
    # An outage outlasts the longest timeout, and a replica that is away for that long may bring a deleted key back.
    unfair_with = (("outages", "tombstone_grace=5s"),)

    def reaction_time(self, service: ServiceSpec) -> int:
        """Return the time by which every timeout that a fault starts has expired, including the clients'."""
        settings: Any = service.settings
        client: Any = service.client
        return int(settings.suspicion_time + 2 * (settings.remove_dead_after + client.request_timeout))

    def adjustment_time(self, service: ServiceSpec, is_announced: bool) -> int:
        """Return how long after the loss of a server a timeout may still change what the others can do."""
        settings: Any = service.settings
        if settings.remove_dead_after or settings.sloppy_quorum:
            return self.reaction_time(service)
        # No other node takes the replica's place, so it makes no difference when the replica is declared dead.
        return 0

    def cure(self, service: ServiceSpec, exposure: Exposure) -> Cure | None:
        """Return the changes that should let the ring survive the loss of any one zone or server, or None."""
        return cure(service, exposure)

    def caveats(self, service: ServiceSpec, members: tuple[str, ...], stopped: Collection[Work]) -> Iterator[str]:
        """Return sentences about the risks of this configuration that single faults do not reveal."""
        return caveats(service)

    def failover_time(self, settings: RingSettings) -> int:
        """Return how long a node is suspected before it is declared dead."""
        return settings.suspicion_time

    def workload_variations(self, service: str, workload: RingWorkload, clients: tuple[str, ...]) -> Iterator[str]:
        """Yield workload settings that exercise tombstone collection, if the workload deletes keys."""
        table = f"workload.{service}"
        if workload.delete:
            # Otherwise tombstones are hardly ever collected: the next write of the key comes first.
            yield f"{table}.delete_new_keys=true {table}.delete={3 * workload.delete} {service}.tombstone_grace=200ms"

    def faults(self, service: ServiceSpec, asked: Sequence[Ask], clients: tuple[str, ...]) -> RingFaults:
        """Return the ring's own faults, in addition to those of nodes and links."""
        return RingFaults(service.name, _ring_settings(service).n)

    def rare_faults(self, service: ServiceSpec, asked: Sequence[Ask], clients: tuple[str, ...]) -> RingFaults:
        """Return a variant of `faults` that undoes or replaces half of its membership changes while they run."""
        return HastyRingFaults(service.name, self.faults(service, asked, clients).n)

    def budget(self, settings: RingSettings) -> int:
        """Return how many servers random faults may take out at once while the ring is still expected to serve."""
        spare_replicas = settings.n - max(settings.r, settings.w)
        return spare_replicas + 1 if settings.sloppy_quorum else spare_replicas


SYSTEM = System(
    name="ring",
    guarantee="writes succeed while W servers are reachable; replicas converge later, and reads may return siblings",
    glossary=GLOSSARY,
    machines=RingMachines(),
    requests=RingRequests(),
    workloads=RingWorkloads(),
    messaging=RingMessaging(),
    inspection=RingInspection(),
    checking=RingChecking(),
    fault_model=RingFaultModel(),
    script_timings=CASSANDRA_TIMINGS,
    production=PRODUCTION,
    capacity="playground.systems.ring.capacity",
    following="playground.systems.ring.narration.request_walkthrough",
    client_panel="playground.systems.ring.narration.client_panel",
    replicas="playground.systems.ring.narration.one_key",
    typed_client="playground.systems.ring.typed_client",
    demo=Demo(workload=RingWorkload(keys=12, get=4, put=3, delete=0, start=500_000), showing=SHOWING),
    adapter="playground.protocols.redis.on_ring",
)
