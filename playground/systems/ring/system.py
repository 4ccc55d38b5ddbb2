"""`SYSTEM`: how the playground builds, asks, inspects, checks and disturbs the ring store."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Sequence
from functools import partial
from operator import attrgetter
from typing import TYPE_CHECKING, Any, get_args

from msgspec.structs import replace

from algorithms.connections import Disconnected
from algorithms.machine import Record, Save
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
from playground.checks.histories.history import HistoryRecorder
from playground.checks.invariants import INVARIANTS
from playground.checks.verdict import CheckResult
from playground.session.language.values import Ask
from playground.session.plugin.cures import Cure, Exposure
from playground.session.plugin.system import (
    Checker,
    Checking,
    Demo,
    FaultModel,
    Inspection,
    Machines,
    Messaging,
    Requests,
    System,
    Welcome,
)
from playground.session.production import server_settings
from playground.status.unavailability import Work
from playground.systems.ring import checks
from playground.systems.ring.checks.acknowledged import count_lost
from playground.systems.ring.checks.checker import RingChecker
from playground.systems.ring.checks.translator import RingTranslator, answer
from playground.systems.ring.checks.watcher import RingWatcher
from playground.systems.ring.checks.weaknesses import as_shown, weaknesses
from playground.systems.ring.dashboard_defaults import SHOWING
from playground.systems.ring.fair_share import weight_for
from playground.systems.ring.faults.kinds import HastyRingFaults, RingFaults
from playground.systems.ring.holders import RingHolders
from playground.systems.ring.lookup import servers, store_of, value
from playground.systems.ring.narration.event_log import RingLog
from playground.systems.ring.narration.report import holdings, recovery_in, removed_in, section_of
from playground.systems.ring.narration.what_happened import RingNarrator
from playground.systems.ring.production import CASSANDRA_TIMINGS, PRODUCTION
from playground.systems.ring.safer_settings import caveats, cure
from playground.systems.ring.settings import CLIENT_RANGES, RANGES, VARIABLES, check
from playground.systems.ring.state import RingSettling, RingState, backlog
from playground.systems.ring.validation import VERBS, files, place, refusal, request, resolve
from playground.systems.ring.workload import RingWorkload, RingWorkloads, as_request

if TYPE_CHECKING:
    from playground.session.spec import ServiceSpec, Spec


def preload(members: tuple[str, ...], settings: RingSettings) -> Iterator[tuple[str, Save]]:
    """The writes that put each preloaded key on the disk of each of its owners."""
    for key, versions in preloaded(settings.preloaded_keys).items():
        for owner in placement(first_ring(members, settings).members, settings).homes(key, settings.n):
            yield owner, Save(PREFIX + key, versions)


def situate(factory: Factory, service: ServiceSpec, spec: Spec, seed: str) -> Factory:
    """Clients know the preloaded values, so that a first write replaces one and does not become its sibling."""
    assert isinstance(service.settings, RingSettings), f"A ring is set by RingSettings, not by {service.settings}."
    if isinstance(factory, partial) and factory.func is Driver:
        return partial(factory, store=_known_to_driver(service, spec))
    if service.settings.preloaded_keys and isinstance(factory, partial) and factory.func is RingClient:
        return partial(factory, preloaded_keys=service.settings.preloaded_keys)
    return factory


def _known_to_driver(service: ServiceSpec, spec: Spec) -> Record:
    """The settings from which the driver works out the replicas. Before tokens were allocated, it ignored `zones`."""
    settings = server_settings(spec, service)
    assert isinstance(settings, RingSettings), f"A ring is set by RingSettings, not by {settings}."
    if spec.rules.allocates_tokens or settings.allocate_tokens_for:
        return settings
    return replace(service.settings, allocate_tokens_for=0)


def in_cluster(factory: Factory, service: ServiceSpec, spec: Spec, seed: str) -> Factory:
    """The machine as `situate` gives it, or its counterpart for a cluster with TCP."""
    factory = situate(factory, service, spec, seed)
    if not spec.has_tcp or not isinstance(factory, partial):
        return factory
    # The first screen does not need these.
    from algorithms.ring.cassandra import CassandraMachine, RemovalRules
    from algorithms.ring.pool import PooledDriver

    removal = RemovalRules(spec.rules.keeps_replicas, spec.rules.skips_dead_receivers)
    on_tcp: dict[Any, Any] = {RingMachine: partial(CassandraMachine, removal=removal), Driver: PooledDriver}
    return partial(on_tcp.get(factory.func, factory.func), *factory.args, **factory.keywords)


GLOSSARY = {
    "token": "A point on the ring that belongs to a node.",
    "preference list": "The nodes that hold a key, in order.",
    "replica": "A node of the preference list, or its copy.",
    "coordinator": "The node that gets a client's request, and asks the key's replicas.",
    "stand-in": "A node that takes a write in place of a replica that cannot be reached.",
    "hint": "A write that a stand-in keeps for a replica.",
    "sloppy quorum": "A quorum in which stand-ins count like replicas.",
    "hinted handoff": "Delivering a hint once its replica can be reached again.",
    "read repair": "Sending the newest version to the replicas that answered a read with an older one.",
    "anti-entropy": "Comparing replicas in the background, and copying what differs.",
    "SWIM": "A failure detector that pings a node, then asks others to try, and only then suspects it.",
    "siblings": "Values of one key that were written without knowledge of each other.",
    "tombstone": "The record of a deletion.",
    "member": "A node that owns ranges of the ring.",
}


class RingMachines(Machines):
    settings = RingSettings
    ranges = RANGES
    client_settings = RingClientSettings
    client_ranges = CLIENT_RANGES
    variables = VARIABLES
    validate = staticmethod(check)
    preload = staticmethod(preload)
    in_cluster = staticmethod(in_cluster)

    def server(self, name: str, nodes: tuple[str, ...], settings: RingSettings) -> Factory:
        """A node that is not in `nodes` waits until it learns of a ring that contains it."""
        return partial(RingMachine, name, nodes, settings)

    def client(self, name: str, nodes: tuple[str, ...], settings: RingClientSettings) -> Factory:
        return partial(Driver if settings.retry_policy == "driver" else RingClient, name, nodes, settings)

    def own_zones(self, settings: RingSettings, nodes: tuple[str, ...]) -> tuple[str, ...]:
        return tuple(zone_of(node, settings) for node in nodes) if settings.zones else ()

    def in_zones(self, settings: RingSettings, zoning: Zoning) -> RingSettings:
        return replace(settings, zones=zoning)

    def after_wipe(self, world: World, service: str, node: str) -> Factory | None:
        """A founder gets the newest table on any disk, or it would take itself for a member of the first one."""
        factory: Any = world.node(node).factories[service]
        cells = (world.node(name).disk.saved(service).cell("ring") for name in world.names)
        tables = (cell for cell in cells if isinstance(cell, Ring))
        table = max(tables, key=attrgetter("epoch", "proposer"), default=None)
        return partial(factory, table=table) if table is not None and node in factory().state.everyone else None


class RingRequests(Requests):
    verbs = VERBS
    reading = RingTranslator()
    refusal = staticmethod(refusal)
    resolve = staticmethod(resolve)
    request = staticmethod(request)
    as_request = staticmethod(as_request)
    answer = staticmethod(answer)


class RingMessaging(Messaging):
    sayings = "playground.systems.ring.narration.messages"
    types = (*get_args(Message), *get_args(CassandraMessage), RingResponse, ClientAck, Disconnected, ConnectionReset)
    log = RingLog


class RingInspection(Inspection):
    selectors = ("owner", "replica", "outsider")
    is_sharded = True
    recovery = ("hints", "copied-keys")
    recovery_in = staticmethod(recovery_in)
    removed_in = staticmethod(removed_in)
    state = RingState
    narrator = RingNarrator
    holders = staticmethod(RingHolders)
    select = staticmethod(place)
    value = staticmethod(value)
    holdings = staticmethod(holdings)
    section = staticmethod(section_of)

    def status(self, world: World, service: str) -> tuple[str, ...]:
        states = servers(world, service).items()
        counts = {name: len(store_of(world, service, name).copies) for name, _ in states}
        return tuple(f"{name}: {counts[name]} keys, epoch {state.ring.epoch}" for name, state in states)

    def keys(self, world: World, service: str) -> Iterable[str]:
        states = servers(world, service).values()
        return (key for state in states for key in state.storage.keys if not key.startswith(FILES))

    def completions(self, world: World, service: str, what: str) -> Iterable[str]:
        return files(world, service) if what == "NAME" else ()

    def why_clock_is_ignored(self, service: ServiceSpec) -> str:
        assert isinstance(service.settings, RingSettings), f"A ring is set by RingSettings, not by {service.settings}."
        if service.settings.conflicts != "last_write_wins":
            return ""
        return f"has no effect on which write wins in {service.name}: clients assign the write timestamps"

    def welcome(self, world: World, service: str, node: str) -> Welcome:
        sentence = f"{node} joins the ring and fetches its share of the keys from their current owners."
        command = f"{service}: add node {node}"
        weight = weight_for(world, service, node)
        key_commands = (f"{command} --weight {weight:g}",) if weight != 1 else ()
        return Welcome(sentence, (command,), creates_node=True, key_commands=key_commands)


class RingChecking(Checking):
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
        from playground.systems.ring.checks.invariants import RingInvariants

        assert isinstance(service.settings, RingSettings), f"A ring is set by RingSettings, not by {service.settings}."
        return (*checks.checkers(world, service.name, service.settings, clients), RingInvariants(world, service.name))

    def lost_writes(self, checkers: Sequence[Checker], results: Sequence[CheckResult]) -> int:
        return sum(count_lost(checker.evidence) for checker in checkers if isinstance(checker, RingChecker))


class RingFaultModel(FaultModel):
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
        # Most writes leave a hint, and it stays for long. Without stand-ins, the impatience makes no read stale.
        ("sloppy_quorum=false replica_timeout=1ms hint_interval=2s",),
    )
    small_variations = (("", "virtual_nodes=2", "virtual_nodes=4"), ("", "transfer_chunk=1"))
    needs_its_workload = ("tombstone_grace",)
    races = "playground.systems.ring.faults.races"
    # An outage outlasts the longest timeout, and a replica that is away for that long may bring a deleted key back.
    unfair_with = (("outages", "tombstone_grace=5s"),)

    def reaction_time(self, service: ServiceSpec) -> int:
        settings: Any = service.settings
        client: Any = service.client
        return int(settings.suspicion_time + 2 * (settings.remove_dead_after + client.request_timeout))

    def adjustment_time(self, service: ServiceSpec, is_announced: bool) -> int:
        """Unless others take its place, a quorum lacks a replica whether or not that has been declared dead."""
        settings: Any = service.settings
        return self.reaction_time(service) if settings.remove_dead_after or settings.sloppy_quorum else 0

    def cure(self, service: ServiceSpec, exposure: Exposure) -> Cure | None:
        return cure(service, exposure)

    def caveats(self, service: ServiceSpec, members: tuple[str, ...], stopped: Collection[Work]) -> Iterator[str]:
        return caveats(service)

    def failover_time(self, settings: RingSettings) -> int:
        return settings.suspicion_time

    def workload_variations(self, service: str, workload: RingWorkload, clients: tuple[str, ...]) -> Iterator[str]:
        table = f"workload.{service}"
        if workload.delete:
            # Otherwise tombstones are hardly ever collected: the next write of the key comes first.
            yield f"{table}.delete_new_keys=true {table}.delete={3 * workload.delete} {service}.tombstone_grace=200ms"

    def faults(self, service: ServiceSpec, asked: Sequence[Ask], clients: tuple[str, ...]) -> RingFaults:
        assert isinstance(service.settings, RingSettings), f"A ring is set by RingSettings, not by {service.settings}."
        return RingFaults(service.name, service.settings.n)

    def rare_faults(self, service: ServiceSpec, asked: Sequence[Ask], clients: tuple[str, ...]) -> RingFaults:
        return HastyRingFaults(service.name, self.faults(service, asked, clients).n)

    def budget(self, settings: RingSettings) -> int:
        return settings.n - max(settings.r, settings.w) + settings.sloppy_quorum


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
    replicas="playground.systems.ring.narration.one_key",
    typed_client="playground.systems.ring.typed_client",
    demo=Demo(workload=RingWorkload(keys=12, get=4, put=3, delete=0, start=500_000), showing=SHOWING),
    adapter="playground.extras.protocols.redis.on_ring",
)
