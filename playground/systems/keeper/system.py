"""Registers the keeper service (modelled on ZooKeeper) with the playground, as the plug-in `SYSTEM`.

The algorithm is in `algorithms.keeper`. This module connects it to the simulator with one class for each part of the
plug-in interface. Their base classes in `playground.system_api` document the attributes.

- `KeeperMachines` creates the servers and clients.
- `KeeperRequests` turns the user's commands into client requests.
- `KeeperMessaging` describes the messages for the event log.
- `KeeperInspection` reads the state for the dashboard, reports and scripts.
- `KeeperChecking` creates the correctness checks.
- `KeeperFaultModel` defines the faults, extra requests and *variations* of settings that random testing draws from.

The parts are stateless, because a cluster may run several keepers. `name = staticmethod(function)` implements a part's
method with a function or a class from a sibling module. Attributes that hold a dotted path name a module that is
imported only when it is needed. A *factory* creates a node's state machine at each boot. A *recipe* is a protocol that
clients build from znodes, such as a lock or a queue.
"""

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
from playground.checks import INVARIANTS, HistoryRecorder, Key
from playground.health import SummaryValue
from playground.io import write_duration
from playground.model import Ask
from playground.system_api import (
    VOTERS,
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
    Showing,
    System,
    write_list,
)
from playground.systems.keeper import checks, lookup
from playground.systems.keeper.checks.translator import KeeperTranslator
from playground.systems.keeper.checks.watcher import KeeperWatcher
from playground.systems.keeper.faults.kinds import KeeperFaults
from playground.systems.keeper.holders import KeeperHolders
from playground.systems.keeper.language.forms import FORMS
from playground.systems.keeper.lookup import carried
from playground.systems.keeper.narration.event_log import KeeperLog
from playground.systems.keeper.narration.locks import locks_row
from playground.systems.keeper.narration.report import KeeperLedger, section_of
from playground.systems.keeper.narration.what_happened import KeeperNarrator
from playground.systems.keeper.production import PRODUCTION
from playground.systems.keeper.settings import CLIENT_RANGES, RANGES, REAL_TIMINGS, check
from playground.systems.keeper.state import KeeperSettling, KeeperState
from playground.systems.keeper.validation import PLACES, place, refusal, request, resolve
from playground.systems.keeper.workload import KeeperWorkload, KeeperWorkloads

if TYPE_CHECKING:
    from playground.model import ServiceSpec, Spec


MESSAGES = (
    *get_args(zab.Message | zab.FollowerInfo | zab.FromLeader | zab.FromLearner),
    *get_args(forwarding.ToLeader | forwarding.FromLeader),
    *get_args(messages.ConnectRequest | messages.FromClient | messages.ToClient),
    Disconnected,
)
"""Every message type of the service: Zab, request forwarding between servers, and the client protocol."""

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
"""The workload of the demo cluster. Operations have relative weights; `ephemeral` and `watched` are percentages."""

READ_ONLY = "read_only_mode=true client.can_be_read_only=true"
"""The settings that enable read-only mode on both servers and clients."""

# Command sequences that provoke races. `KeeperFaultModel.rare_requests` combines them.
UNDONE = (
    "multi set /k1 undone; delete /missing", "set /k1 next",
    "multi create /gone; delete /missing", "create /gone", "delete /gone",
    "create /tree", "create /tree/n- --sequential --ephemeral", "delete /tree",
)  # fmt: skip
"""Multis that fail after their first operation, and requests that depend on outstanding transactions."""
MOVED = ("multi create /moved; delete /moved", "get /k1", "ls /", "reconnect", "set /k1 moved")
"""Writes and reads that are still in flight when their client changes servers."""
ENDING = (
    "lock /ending --timeout 1s", "create /early --ephemeral after 100ms", "close session", "create /late --ephemeral",
    "sync /", "watch / --recursive after 100ms",
)  # fmt: skip
"""A session ends while it holds a lock, between requests whose transactions are outstanding."""
PAUSE = "sync / after 50ms"
"""A command that separates two sequences."""
INTERRUPTED = (
    "auth digest bob:secret", 'create /private --acl "auth::cdrwa"', "enqueue /items first", "barrier enter /alone 1",
    "enqueue /items second after 200ms", "barrier leave /alone", "reconnect", "get /private",
)  # fmt: skip
"""A client that has logged in changes servers while two recipes wait for their replies."""


def _combine_sequences(first: tuple[str, ...], second: tuple[str, ...]) -> str:
    """Chain `INTERRUPTED` and two more sequences into one command, with a `{service}` placeholder in each step."""
    steps = (*INTERRUPTED, PAUSE, *first, PAUSE, *second)
    return " then ".join(f"{{service}}: {step}" for step in steps)


class KeeperMachines(Machines):
    """Creates the state machines of keeper servers and clients, and declares their settings."""

    settings = KeeperSettings
    ranges = RANGES
    client_settings = KeeperClientSettings
    client_ranges = CLIENT_RANGES
    variables = (VOTERS,)  # The settings that the dashboard's "what if" form offers.
    validate = staticmethod(check)

    def server(self, name: str, nodes: tuple[str, ...], settings: KeeperSettings) -> Factory:
        """Return a factory for a server. The voters are fixed, so a node that is not in `nodes` is an observer."""
        return partial(KeeperMachine, name, nodes, settings)

    def client(self, name: str, nodes: tuple[str, ...], settings: KeeperClientSettings) -> Factory:
        """Return a factory for a client of the servers in `nodes`."""
        return partial(KeeperClient, name, nodes, settings, settings.resource_node)

    def in_cluster(self, factory: Factory, service: ServiceSpec, spec: Spec, seed: str) -> Factory:
        """Return a factory for the machines that model ZooKeeper over TCP in `production`, else `factory`.

        `factory` is the `partial` from `server` or `client`, whose first three arguments are reused here, so their
        order must match. The machines cannot draw random numbers, so their random parameters are drawn here.
        """
        if not spec.production or not isinstance(factory, partial):
            return factory
        name, nodes, settings, *_ = factory.args
        rng = RandomStream(seed, "zookeeper", name)

        if factory.func is KeeperMachine:
            expiry_phase = int(rng.random() * settings.tick_time)
            return partial(ZooKeeperMachine, name, nodes, settings, expiry_phase)
        shuffled_servers = tuple(sorted(nodes, key=lambda _: rng.random()))
        return partial(JavaClient, name, shuffled_servers, settings, settings.resource_node or nodes[0])


class KeeperRequests(Requests):
    """Validates the user's commands, and turns them into requests to a keeper client."""

    reading = KeeperTranslator()  # Translates requests into the operations of a history.
    refusal = staticmethod(refusal)  # Explains why a command can never work on a keeper.
    resolve = staticmethod(resolve)  # Fills in omitted arguments.
    request = staticmethod(request)  # Builds the command for the client's state machine.


class KeeperMessaging(Messaging):
    """Describes the keeper's messages for the event log, statistics and message faults."""

    sayings = "playground.systems.keeper.narration.messages"
    types = MESSAGES
    log = KeeperLog
    payload = staticmethod(carried)  # Unwraps a message from its envelopes.

    def term_of(self, message: Record) -> int | None:
        """Return the epoch in a leader's `NewLeader`; None for other messages."""
        if not isinstance(message, PeerSegment):
            return None
        payload = message.segment.carried
        return payload.epoch if isinstance(payload, NewLeader) else None


class KeeperInspection(Inspection):
    """Reads the state of a keeper service without changing it."""

    role_aliases = ("leader", "follower")
    roles = (*role_aliases, *FORMS.roles)
    selectors = PLACES  # The functions with which scripts name a node. `select` resolves them.
    state = KeeperState
    narrator = KeeperNarrator
    holders = staticmethod(KeeperHolders)  # Reads which node stores what.
    select = staticmethod(place)
    section = staticmethod(section_of)  # Builds the service's section of a report.

    def term(self, world: World, service: str, node: str) -> int | None:
        """Return None, although Zab has epochs.

        In scripts, `term(NODE)` refers to the first service that has terms. A keeper on the same node must not hide it.
        """
        return None

    def status(self, world: World, service: str) -> tuple[str, ...]:
        """Return one line for each server that is up, with its role, epoch and last zxids."""
        return tuple(
            f"{name}: {lookup.role_of(state)}, epoch {state.zab.state.current_epoch}, "
            f"applied {state.tree.last_zxid}, logged {state.zab.state.last_logged}"
            for name, state in lookup.servers(world, service).items()
        )

    def completions(self, world: World, service: str, what: str) -> Iterable[str]:
        """Return the znode paths that the console offers for the placeholder `PATH`; nothing for other placeholders."""
        if what != "PATH":
            return ()
        state = lookup.furthest(world, service)  # The most up-to-date server.
        if state is None:
            return ()
        return (znode.path for znode in state.tree.walk())

    def ledger(self, world: World, service: str, clients: tuple[str, ...]) -> KeeperLedger:
        """Create the object that records the service's history for reports."""
        return KeeperLedger(world, service)

    def summary(self, world: World, service: str, ledger: KeeperLedger) -> Iterable[SummaryValue]:
        """Return the row "locks", which describes who held locks and whether two clients held one concurrently."""
        return (locks_row(ledger.locks, world.now),)


class KeeperChecking(Checking):
    """Creates the checks of a keeper service, and decides when it has recovered from faults."""

    names = (*checks.NAMES, INVARIANTS)
    models = "playground.systems.keeper.checks.models"
    durability = checks.NAMES  # Together, these checks show that no acknowledged write was lost.
    planted_bugs = "playground.systems.keeper.checks.planted_bugs"
    watcher = staticmethod(KeeperWatcher)  # Checks invariants live, for the dashboard.
    settling = staticmethod(KeeperSettling)  # Waits for recovery after the last fault.

    def checkers(
        self, world: World, service: ServiceSpec, clients: tuple[str, ...], history: HistoryRecorder
    ) -> tuple[Checker, ...]:
        """Create the checkers of one run, in the order of the report."""
        return checks.checkers(world, service.name, clients)


class KeeperFaultModel(FaultModel):
    """The faults that a keeper must survive, and the settings and requests that random testing varies.

    Each row of a table of variations lists alternatives, of which a run draws at most one. An alternative has one or
    more `name=value` settings, with the prefix `client.` for those of clients. Repeating an alternative makes it more
    likely, and an empty string keeps the scenario's value.

    - `variations` and `rare_variations` are drawn only if the scenario sets nothing in the row. The default is always
      one more alternative, and a rare row keeps it in three of four runs.
    - `small_variations` override the scenario in runs with a light load, so that a few dozen requests reach states that
      otherwise need many.
    """

    variations = (
        ("snap_count=20 keep_transactions=5",),
        ("", "sync_is_quorum=true"),
        ("client.session_timeout=500ms", "client.session_timeout=500ms", "client.session_timeout=4s"),
        ("finalize_wait=1ms",),
    )
    rare_variations = (
        ("max_in_flight=2",),
        ("initial_zxid=4294967200",),  # Just below 2**32, so that the leader soon runs out of zxids and resigns.
        (READ_ONLY,),
        ("client.request_timeout=500ms",),
        ("client.lock_wait=300ms",),
        ("client.checks_before_guarded_write=false",),
        ('observers=["n4","n5"]',),
        ("client.connect_on_demand=true",),
    )
    small_variations = (
        (
            "",
            "snap_count=2 keep_transactions=0",
            "snap_count=5 keep_transactions=1",
            "snap_count=20 keep_transactions=5",
        ),
        ("", "container_interval=10ms"),
        ("", "", READ_ONLY),
    )
    # Requests that no workload makes. `{service}` stands for the service's name.
    extra_requests = (
        '{service}: create /hidden --acl "world:anyone:cdw" then {service}: delete /hidden after 200ms',
        "{service}: lock /long --timeout 1s then {service}: unlock /long after 3s",
    )
    # A run makes only a few extra requests, so each one stages several races.
    rare_requests = tuple(
        _combine_sequences(first, second) for first, second in combinations((UNDONE, MOVED, ENDING), 2)
    )
    races = "playground.systems.keeper.faults.races"

    def faults(self, service: ServiceSpec, asked: Sequence[Ask], clients: tuple[str, ...]) -> KeeperFaults | None:
        """Return the keeper-specific faults; None if the cluster has no clients."""
        return KeeperFaults(service.name) if clients else None

    def live_faults(self, service: ServiceSpec, spec: Spec) -> KeeperFaults | None:
        """Return the faults for a cluster that real clients use; None if it has no gateway for them."""
        return KeeperFaults(service.name, spec.gateways) if spec.gateways else None

    def failover_time(self, settings: KeeperSettings) -> int:
        """Return how long the servers need to detect that one of them has failed (us)."""
        return settings.sync_limit * settings.tick_time

    def cure(self, service: ServiceSpec, exposure: Exposure) -> Cure | None:
        """Return an empty `Cure` (no changes needed) if a majority survives the loss of any one failure domain.

        Otherwise return None, because no setting makes up for a lost majority.
        """
        settings: Any = service.settings
        voters = [name for name in exposure.members if name not in settings.observers]
        return Cure() if exposure.keeps_majority(voters) else None

    def workload_variations(self, service: str, workload: KeeperWorkload, clients: tuple[str, ...]) -> Iterator[str]:
        """Yield changes to the workload that exercise more of the system, in the syntax of `--set`.

        `lockers` are the clients that only take the lock. `unusual` is the weight of operations with ACLs, containers,
        TTLs, persistent watches and changes of servers, and `logins` are clients that make only those, and log in.
        `recipes` is the weight of steps through all recipes.
        """
        table = f"workload.{service}"
        non_lockers = [client for client in workload.clients or clients if client not in workload.lockers]
        if workload.lockers and len(non_lockers) > 1:
            lockers = write_list((*workload.lockers, non_lockers[-1]))
            yield f"{table}.lockers={lockers}"
        yield f"{table}.ephemeral=100 {table}.create={4 * workload.create}"
        yield f"{table}.watched=100"

        # Start later, so that the scenario's setup steps finish before clients change servers and close sessions.
        late_start = f"{table}.start={write_duration(workload.start + SECOND)}"
        total_weight = sum(getattr(workload, operation) for operation in workload.MIX)
        # One client logs in, provided that at least three others still run the usual mix.
        logins = write_list([non_lockers[1]] if len(non_lockers) > 3 else [])
        yield f"{late_start} {table}.unusual={2 * total_weight} {table}.logins={logins}"

        # The steps of these recipes must not overlap, which rules out two request loops per client.
        if workload.lock or workload.elect or workload.queue or workload.join:
            return
        two_loops = f"{late_start} {table}.kind=closed {table}.concurrency=2"
        for think_time, recipes_per_other_request in (("250ms", 2), ("120ms", 8)):
            yield f"{two_loops} {table}.think={think_time} {table}.recipes={recipes_per_other_request * total_weight}"

    def has_recovered(self, world: World, service: str) -> bool:
        """Return whether every server that is up serves clients, and all have the same leader."""
        states = lookup.servers(world, service).values()
        if not all(state.zab.serves for state in states):
            return False
        leaders = {state.zab.state.leader for state in states}
        return len(leaders) <= 1

    def read_through(self, server: str, f: str, key: Key) -> tuple[Record, ...]:
        """Return the requests that read, through `server`, what the history operation named `f` wrote to `key`."""
        if f not in ("create", "set", "delete"):
            return ()
        return Reconnect(server), GetData(str(key))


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
    client_panel="playground.systems.keeper.narration.client_panel",
    typed_client="playground.systems.keeper.typed_client",
    demo=Demo(
        workload=DEMO,
        # How the keeper appears when no scenario is named. Services are listed in the order of `place`.
        showing=Showing(place=5, workload=replace(DEMO, rate=3, start=200_000), client={"connect_on_demand": True}),
    ),
    adapter="playground.protocols.zookeeper.gateway",
    real_timings=REAL_TIMINGS,
    production=PRODUCTION,
    client_libraries=("kazoo",),
)
