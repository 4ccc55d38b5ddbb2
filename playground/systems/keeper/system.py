"""`SYSTEM`: how the playground builds, asks, inspects, checks and disturbs the keeper."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from functools import partial
from itertools import combinations
from typing import TYPE_CHECKING, Any, get_args

from msgspec.structs import replace

from algorithms.connections import Disconnected
from algorithms.keeper import forwarding, messages
from algorithms.keeper.client.java import JavaClient
from algorithms.keeper.client.machine import KeeperClient
from algorithms.keeper.client_settings import KeeperClientSettings
from algorithms.keeper.commands import GetData, Reconnect
from algorithms.keeper.machine import KeeperMachine
from algorithms.keeper.settings import KeeperSettings
from algorithms.keeper.zab import messages as zab
from algorithms.keeper.zab.messages import NewLeader, PeerSegment
from algorithms.keeper.zookeeper import ZooKeeperMachine
from algorithms.machine import Record
from algorithms.units import SECOND
from nodes.node import Factory
from nodes.random_streams import RandomStream
from nodes.world import World
from playground.checks.histories.history import HistoryRecorder, Key
from playground.checks.invariants import INVARIANTS
from playground.io.amounts import write_duration
from playground.session.language.values import Ask
from playground.session.plugin.cures import Cure, Exposure
from playground.session.plugin.faults import write_list
from playground.session.plugin.machines import VOTERS
from playground.session.plugin.system import (
    Checker,
    Checking,
    Demo,
    FaultModel,
    Inspection,
    Machines,
    Messaging,
    Requests,
    Showing,
    System,
)
from playground.systems.keeper import checks, lookup
from playground.systems.keeper.checks.translator import KeeperTranslator
from playground.systems.keeper.checks.watcher import KeeperWatcher
from playground.systems.keeper.faults.kinds import KeeperFaults
from playground.systems.keeper.holders import KeeperHolders
from playground.systems.keeper.language.forms import FORMS
from playground.systems.keeper.lookup import carried
from playground.systems.keeper.narration.event_log import KeeperLog
from playground.systems.keeper.narration.report import KeeperLedger, section_of
from playground.systems.keeper.narration.what_happened import KeeperNarrator
from playground.systems.keeper.production import PRODUCTION
from playground.systems.keeper.settings import CLIENT_RANGES, RANGES, REAL_TIMINGS, check
from playground.systems.keeper.state import KeeperSettling, KeeperState
from playground.systems.keeper.validation import PLACES, place, refusal, request, resolve
from playground.systems.keeper.workload import KeeperWorkload, KeeperWorkloads

if TYPE_CHECKING:
    from playground.session.spec import ServiceSpec, Spec


MESSAGES = (
    *get_args(zab.Message | zab.FollowerInfo | zab.FromLeader | zab.FromLearner),
    *get_args(forwarding.ToLeader | forwarding.FromLeader),
    *get_args(messages.ConnectRequest | messages.FromClient | messages.ToClient),
    Disconnected,
)

GLOSSARY = {
    "znode": "A named piece of data in the tree.",
    "session": "A client's relation to the keeper, which survives a change of servers and expires in silence.",
    "ephemeral": "Of a znode: deleted when its session ends.",
    "zxid": "The number of a transaction: an epoch and a counter.",
    "watch": "A request to be told when a znode changes.",
    "fencing token": "A number that grows with each holder of a lock.",
    "observer": "A server that follows the leader and never votes.",
}


DEMO = KeeperWorkload(keys=2, get=5, delete=0, create=1, set=3, ephemeral=30, watched=20, careful=True, start=1_000_000)

READ_ONLY = "read_only_mode=true client.can_be_read_only=true"

UNDONE = (
    "multi set /k1 undone; delete /missing", "set /k1 next",
    "multi create /gone; delete /missing", "create /gone", "delete /gone",
    "create /tree", "create /tree/n- --sequential --ephemeral", "delete /tree",
)  # fmt: skip
"""Multis that fail after their first operation, and requests that depend on outstanding transactions."""
MOVED = ("multi create /moved; delete /moved", "get /k1", "ls /", "reconnect", "set /k1 moved")
"""Writes and reads that are still under way when their client changes servers."""
ENDING = (
    "lock /ending --timeout 1s", "create /early --ephemeral after 100ms", "close session", "create /late --ephemeral",
    "sync /", "watch / --recursive after 100ms",
)  # fmt: skip
"""A session ends while it holds a lock, between requests whose transactions are outstanding."""
PAUSE = "sync / after 50ms"
INTERRUPTED = (
    "auth digest bob:secret", 'create /private --acl "auth::cdrwa"', "enqueue /items first", "barrier enter /alone 1",
    "enqueue /items second after 200ms", "barrier leave /alone", "reconnect", "get /private",
)  # fmt: skip
"""A client that has logged in changes servers while two recipes wait for their replies."""


class KeeperMachines(Machines):
    settings = KeeperSettings
    ranges = RANGES
    client_settings = KeeperClientSettings
    client_ranges = CLIENT_RANGES
    variables = (VOTERS,)
    validate = staticmethod(check)

    def server(self, name: str, nodes: tuple[str, ...], settings: KeeperSettings) -> Factory:
        """A factory of servers. The voters are fixed, so a node that is not in `nodes` is an observer."""
        return partial(KeeperMachine, name, nodes, settings)

    def client(self, name: str, nodes: tuple[str, ...], settings: KeeperClientSettings) -> Factory:
        return partial(KeeperClient, name, nodes, settings, settings.resource_node)

    def in_cluster(self, factory: Factory, service: ServiceSpec, spec: Spec, seed: str) -> Factory:
        """Choose the machines for TCP. They have no random numbers, so what is left to chance is drawn here."""
        if not spec.rules.has_zookeeper or not isinstance(factory, partial):
            return factory
        name, nodes, settings, *_ = factory.args
        rng = RandomStream(seed, "zookeeper", name)
        if factory.func is KeeperMachine:
            return partial(ZooKeeperMachine, name, nodes, settings, int(rng.random() * settings.tick_time))
        shuffled = tuple(sorted(nodes, key=lambda _: rng.random()))
        return partial(JavaClient, name, shuffled, settings, settings.resource_node or nodes[0])


class KeeperRequests(Requests):
    reading = KeeperTranslator()
    refusal = staticmethod(refusal)
    resolve = staticmethod(resolve)
    request = staticmethod(request)


class KeeperMessaging(Messaging):
    sayings = "playground.systems.keeper.narration.messages"
    types = MESSAGES
    log = KeeperLog
    payload = staticmethod(carried)

    def term_of(self, message: Record) -> int | None:
        """The epoch in a leader's `NewLeader`; None for other messages."""
        inner = message.segment.carried if isinstance(message, PeerSegment) else None
        return inner.epoch if isinstance(inner, NewLeader) else None


class KeeperInspection(Inspection):
    role_aliases = ("leader", "follower")
    roles = (*role_aliases, *FORMS.roles)
    selectors = PLACES
    state = KeeperState
    narrator = KeeperNarrator
    holders = staticmethod(KeeperHolders)
    select = staticmethod(place)
    section = staticmethod(section_of)

    def term(self, world: World, service: str, node: str) -> int | None:
        """`term(NODE)` means the first service with terms, which a keeper beside it must not hide."""
        return None

    def status(self, world: World, service: str) -> tuple[str, ...]:
        return tuple(
            f"{name}: {lookup.role_of(state)}, epoch {state.zab.state.current_epoch}, "
            f"applied {state.tree.last_zxid}, logged {state.zab.state.last_logged}"
            for name, state in lookup.servers(world, service).items()
        )

    def completions(self, world: World, service: str, what: str) -> Iterable[str]:
        state = lookup.furthest(world, service) if what == "PATH" else None
        return (znode.path for znode in state.tree.walk()) if state is not None else ()

    def ledger(self, world: World, service: str, clients: tuple[str, ...]) -> KeeperLedger:
        return KeeperLedger(world, service)


class KeeperChecking(Checking):
    names = (*checks.NAMES, INVARIANTS)
    models = "playground.systems.keeper.checks.models"
    durability = checks.NAMES
    planted_bugs = "playground.systems.keeper.checks.planted_bugs"
    watcher = staticmethod(KeeperWatcher)
    settling = staticmethod(KeeperSettling)

    def checkers(
        self, world: World, service: ServiceSpec, clients: tuple[str, ...], history: HistoryRecorder
    ) -> tuple[Checker, ...]:
        return checks.checkers(world, service.name, clients)


class KeeperFaultModel(FaultModel):
    variations = (
        ("snap_count=20 keep_transactions=5",),
        ("", "sync_is_quorum=true"),
        ("client.session_timeout=500ms", "client.session_timeout=500ms", "client.session_timeout=4s"),
        ("finalize_wait=1ms",),
    )
    rare_variations = (
        ("max_in_flight=2",),
        ("initial_zxid=4294967200",),
        (READ_ONLY,),
        ("client.request_timeout=500ms",),
        ("client.lock_wait=300ms",),
        ("client.checks_before_guarded_write=false",),
        ('observers=["n4","n5"]',),
        ("client.connect_on_demand=true",),
    )
    small_variations = (
        ("", *(f"snap_count={count} keep_transactions={kept}" for count, kept in ((2, 0), (5, 1), (20, 5)))),
        ("", "container_interval=10ms"),
        ("", "", READ_ONLY),
    )
    extra_requests = (
        '{service}: create /hidden --acl "world:anyone:cdw" then {service}: delete /hidden after 200ms',
        "{service}: lock /long --timeout 1s then {service}: unlock /long after 3s",
    )
    # A run makes only a few extra requests, so each one stages several races.
    rare_requests = tuple(
        " then ".join(f"{{service}}: {step}" for step in (*INTERRUPTED, PAUSE, *one, PAUSE, *other))
        for one, other in combinations((UNDONE, MOVED, ENDING), 2)
    )
    races = "playground.systems.keeper.faults.races"

    def faults(self, service: ServiceSpec, asked: Sequence[Ask], clients: tuple[str, ...]) -> KeeperFaults | None:
        return KeeperFaults(service.name) if clients else None

    def live_faults(self, service: ServiceSpec, spec: Spec) -> KeeperFaults | None:
        return KeeperFaults(service.name, spec.gateways) if spec.gateways else None

    def failover_time(self, settings: KeeperSettings) -> int:
        return settings.sync_limit * settings.tick_time

    def cure(self, service: ServiceSpec, exposure: Exposure) -> Cure | None:
        """No setting makes up for a majority."""
        settings: Any = service.settings
        voters = [name for name in exposure.members if name not in settings.observers]
        return Cure() if exposure.keeps_majority(voters) else None

    def workload_variations(self, service: str, workload: KeeperWorkload, clients: tuple[str, ...]) -> Iterator[str]:
        table = f"workload.{service}"
        others = [client for client in workload.clients or clients if client not in workload.lockers]
        if workload.lockers and len(others) > 1:
            yield f"{table}.lockers={write_list((*workload.lockers, others[-1]))}"
        yield f"{table}.ephemeral=100 {table}.create={4 * workload.create}"
        yield f"{table}.watched=100"
        usual = sum(getattr(workload, operation) for operation in workload.MIX)
        # Steps that set the scene should be answered before clients begin to change servers and close sessions.
        later = f"{table}.start={write_duration(workload.start + SECOND)}"
        logins = write_list(others[1:2] if len(others) > 3 else ())
        yield f"{later} {table}.unusual={2 * usual} {table}.logins={logins}"
        if not (workload.lock or workload.elect or workload.queue or workload.join):  # Their steps must not overlap.
            two_loops = f"{later} {table}.kind=closed {table}.concurrency=2"
            for think, factor in ("250ms", 2), ("120ms", 8):
                yield f"{two_loops} {table}.think={think} {table}.recipes={factor * usual}"

    def has_recovered(self, world: World, service: str) -> bool:
        """Every server that is up serves clients, and all have the same leader."""
        states = lookup.servers(world, service).values()
        return all(state.zab.serves for state in states) and len({state.zab.state.leader for state in states}) <= 1

    def read_through(self, server: str, f: str, key: Key) -> tuple[Record, ...]:
        return (Reconnect(server), GetData(str(key))) if f in ("create", "set", "delete") else ()


SYSTEM = System(
    name="keeper",
    guarantee="writes are linearizable and need a majority; reads may be outdated, but never go back in time",
    glossary=GLOSSARY,
    machines=KeeperMachines(),
    requests=KeeperRequests(),
    workloads=KeeperWorkloads(),
    messaging=KeeperMessaging(),
    inspection=KeeperInspection(),
    checking=KeeperChecking(),
    fault_model=KeeperFaultModel(),
    following="playground.systems.keeper.narration.request_walkthrough",
    typed_client="playground.systems.keeper.typed_client",
    demo=Demo(
        workload=DEMO,
        showing=Showing(place=5, workload=replace(DEMO, rate=3, start=200_000), client={"connect_on_demand": True}),
    ),
    adapter="playground.extras.protocols.zookeeper.gateway",
    real_timings=REAL_TIMINGS,
    production=PRODUCTION,
    client_libraries=("kazoo",),
)
