"""The `maelstrom` system, which runs servers that users write under the workloads of Jepsen's Maelstrom.

`SYSTEM` is the plug-in that the playground loads. Each class here implements one part of the interface in
`playground.system_api.system`, mostly by connecting it to other modules of this package.

A *service* is one instance of a system in a cluster. A *guest* is the user's code for one server. `Lives` and
`ClientLives` are the factories that create a node's machine at each boot, and so hold the state that outlasts a
restart. `lives` returns the factories of all servers, and `servers` the machines of those that are up. A *transcript*
is the guests' recorded output, with which a run can be replayed without the user's code.

A run is assembled in this order:

1. `MaelstromMachines.server` and `client` return partial factories, because they do not receive the cluster or seed.
2. `in_cluster` completes each factory, and checks that the user has approved the code.
3. `MaelstromCode.connect` gives all factories the same shared state, before any node boots. Cluster-wide facts can
   afterwards be read from the first server's factory.
"""

from __future__ import annotations

from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, ClassVar, cast

from msgspec.structs import replace

from algorithms import kv
from algorithms.machine import Answer, Record, SetTimer
from algorithms.maelstrom.protocol import CONVERGENT, LOCAL_SERVICES, OPERATOR, WORKLOADS
from nodes.node import Factory
from nodes.observation import Turn
from nodes.world import World
from playground.checks import Compound, HistoryRecorder, Key
from playground.config import OPTIONS, with_node
from playground.io import BadInput, Table, as_argument, consent, withheld_line
from playground.language import no_such
from playground.model import Ask, Chapter, PluginRequest, Sort, names_in, nodes_of, verb_of
from playground.system_api import (
    Checker,
    Checking,
    FaultModel,
    Inspection,
    Machines,
    Messaging,
    Requests,
    ServiceNotes,
    System,
    UserCode,
    Welcome,
    Workloads,
)
from playground.usercode.hosts.maelstrom.checks import GUARANTEES, Answers, Conduct
from playground.usercode.hosts.maelstrom.client import ENDED, Call, ClientLives, FinalRead, WindDown
from playground.usercode.hosts.maelstrom.guests.access import access_to, files_of
from playground.usercode.hosts.maelstrom.guests.guest import ADMITTED
from playground.usercode.hosts.maelstrom.guests.transcript import Transcript, packed, shared_transcript
from playground.usercode.hosts.maelstrom.members import ADD, REMOVE, toggle_membership, validate_membership_change
from playground.usercode.hosts.maelstrom.report import Ledger, excuse, lives, section, servers
from playground.usercode.hosts.maelstrom.rules.declared import declared_in, requests_of
from playground.usercode.hosts.maelstrom.server import DIES, LEADS, REPORTS, RESIGNS, Lives
from playground.usercode.hosts.maelstrom.settings import (
    NAME,
    RANGES,
    SERVICES_NODE,
    MaelstromClientSettings,
    MaelstromSettings,
    Setup,
    check,
)
from playground.usercode.hosts.maelstrom.settling import Settling, repair_time
from playground.usercode.hosts.maelstrom.shared import MembersChanged
from playground.usercode.hosts.maelstrom.state import MaelstromNarrator, MaelstromState
from playground.usercode.hosts.maelstrom.workloads import Draws, MaelstromTranslator
from playground.usercode.hosts.variables import copy_of

if TYPE_CHECKING:
    from playground.model import ServiceSpec, Spec
    from playground.system_api import Running


class MaelstromLog(ServiceNotes):
    """How the event log classifies the notes (log messages) of guests and their clients.

    `chapters` documents the kinds of note, and `notes` gives some of them a category (`Sort`) of their own.
    """

    chapters = (
        Chapter(
            title="maelstrom",
            rules=(REPORTS, ENDED),
            terms="Your own nodes, written for Jepsen's Maelstrom workbench. Whatever such a node prints is shown "
            "unchanged.",
            examples={"role": "leader", "request": "read", "result": "ok"},
            of_clients=(ENDED,),
        ),
    )
    notes: ClassVar = {DIES: Sort.DOWN, LEADS: Sort.LEADER, RESIGNS: Sort.ELECTION}

    def sort_of(self, turn: Turn) -> Sort:
        """Classify a turn as client activity if it completes a request, and otherwise as a plain note."""
        completes_request = any(type(effect) is Answer for effect in turn.effects)
        return Sort.CLIENT if completes_request else Sort.NOTE

    def waits(self, turn: Turn, timer: SetTimer) -> None:
        """Ignore the timer, because the names of a guest's timers do not indicate its role."""


class MaelstromMachines(Machines):
    """The settings of the system, and the factories of its servers and clients."""

    settings = MaelstromSettings
    ranges = RANGES
    client_settings = MaelstromClientSettings
    validate = staticmethod(check)

    def server(self, name: str, nodes: tuple[str, ...], settings: Record) -> Factory:
        """Return a partial server factory, which `in_cluster` completes."""
        return cast(Factory, partial(Lives, name, nodes))

    def client(self, name: str, nodes: tuple[str, ...], settings: Record) -> Factory:
        """Return a partial client factory, which `in_cluster` completes."""
        return cast(Factory, partial(ClientLives, name, nodes))

    def in_cluster(self, factory: Factory, service: ServiceSpec, spec: Spec, seed: str) -> Factory:
        """Complete a factory from `server` or `client` with the `Setup` of this run.

        Raises BadInput if a node has a reserved name, the user has not approved the code, or the transcript is corrupt.
        """
        assert isinstance(factory, partial), "`server` and `client` return partials."
        node_name = factory.args[0]  # The `name` that `server` or `client` bound.
        settings = service.settings
        client_settings = service.client_settings(node_name)
        assert isinstance(settings, MaelstromSettings), "The service belongs to this system."
        assert isinstance(client_settings, MaelstromClientSettings), "The service belongs to this system."

        _reject_reserved_names(spec)
        setup = Setup(settings=settings, client=client_settings, clients=spec.clients, seed=seed)
        runs_user_code = settings.node and not settings.transcript  # `node` is the user's file or command.
        if runs_user_code:
            _admit_code(settings.node, spec)
        shared_transcript(setup)  # Load the transcript now, so that a corrupt one is rejected before the run starts.
        return cast(Factory, factory(setup))


def _reject_reserved_names(spec: Spec) -> None:
    """Raise BadInput if a node has a name that Maelstrom's protocol reserves."""
    for name in (OPERATOR, *LOCAL_SERVICES):
        if name in spec.nodes or name in spec.clients:
            raise BadInput(f'no node can be called "{name}" here, because Maelstrom\'s protocol uses that name')


def _admit_code(code: str, spec: Spec) -> None:
    """Allow a command or file to run in this process. Raises BadInput unless the user has named or allowed it."""
    if code in ADMITTED:
        return
    if code != OPTIONS.get().node:
        consent.require(access_to(code), "this run", alternative=f"add --node {as_argument(code)}")
    with_node(spec, code)  # Called only for its side effects, such as adding the code to `ADMITTED`.


class MaelstromCode(UserCode):
    """How the playground finds, connects and records the user's code."""

    def locate(self, table: Table, settings: Record, nodes: tuple[str, ...]) -> Record:
        """Withhold the secrets in the node's command. Its paths are relative to the working directory."""
        if isinstance(settings, MaelstromSettings):
            return replace(settings, node=withheld_line(settings.node))
        return settings

    def files(self, service: ServiceSpec) -> list[Path]:
        """Return the files named in the node's command, and the modules that they import from their directories."""
        return files_of(getattr(service.settings, "node", ""))

    def connect(self, world: World, service: ServiceSpec, spec: Spec) -> None:
        """Make all clients share their keys, and all servers and clients share the cluster-wide state."""
        clients = _client_factories(world, service.name, spec)
        for client in clients:
            client.keys = clients[0].keys

        members: list[Lives | ClientLives] = [*lives(world, service.name), *clients]
        shared = members[0].shared
        for member in members:
            member.shared = shared
        if shared.setting_up.is_ordered:  # An ordered setup needs the nodes, so as not to wait for one that is down.
            shared.setting_up.nodes = {name: world.node(name) for name in spec.members(service.name)}

    def recorded(self, world: World, service: ServiceSpec) -> ServiceSpec:
        """Return the service as a recording stores it: with the guests' output and the findings of the user's rules."""
        server_factories = lives(world, service.name)
        transcript: Transcript = {}
        for factory in server_factories:
            transcript.update(factory.transcript)
        if not transcript:
            return service

        rule_checker = server_factories[0].shared.referee
        declared = rule_checker.recorded().text
        settings = replace(service.settings, transcript=packed(transcript), declared=declared)
        return replace(service, settings=settings)


def _client_factories(world: World, service: str, spec: Spec) -> list[ClientLives]:
    """Return the factories of the service's clients."""
    factories = []
    for client in spec.clients:
        factory = world.node(client).factories[service]
        if isinstance(factory, partial) and factory.args:  # A workload's factory wraps that of its client.
            factory = factory.args[0]
        if isinstance(factory, ClientLives):
            factories.append(factory)
    return factories


class MaelstromRequests(Requests):
    """The requests that scripts can send: key-value operations, membership changes and the workload's own RPCs.

    An `Ask` is a request together with its client and service. `resolve` validates it, and `request` then converts it
    to the client's command. Each of the `commands` arrives as a `PluginRequest` with these arguments:

        rpc NODE NAME VALUES...
        final-read NODE
        wind-down

    `reading` translates the operations for the history that the checkers read.
    """

    verbs = ("put", "get", "cas", ADD, REMOVE)
    commands = {"rpc": Call, "final-read": FinalRead, "wind-down": WindDown}
    reading = MaelstromTranslator()

    def resolve(self, ask: Ask, service: ServiceSpec, world: World) -> Ask:
        """Validate a request, and replace the target `leader` with the current leader's name.

        Raises BadInput if the request does not fit the workload or the cluster.
        """
        first_server = lives(world, service.name)[0]
        settings = first_server.setup.settings
        workload = settings.workload
        request = ask.request

        verb = verb_of(request)
        if verb in (ADD, REMOVE):
            validate_membership_change(world, service.name, verb, *names_in(nodes_of(request)))
            return ask
        if not isinstance(request, PluginRequest):  # It is a put, get or cas.
            if workload != "lin-kv":
                raise BadInput(f'the workload {workload} has no keys; write "{service.name}: rpc NODE REQUEST VALUES"')
            return ask
        if not request.arguments:  # It is a wind-down.
            return ask

        node, *rpc = request.arguments
        if node == "leader":
            node = _current_leader(world, service.name)
        if not isinstance(node, str) or node not in first_server.nodes:
            raise BadInput(no_such("server", str(node), first_server.nodes, first_server.nodes))
        if rpc:
            name, *values = rpc
            Call(node, str(name), *values).body(workload, requests_of(settings))  # Building the body validates it.
        elif workload not in CONVERGENT:  # It is a final-read, which only eventually consistent workloads have.
            raise BadInput(f"the workload {workload} has no final read")
        return replace(ask, request=PluginRequest(request.verb, (node, *rpc)))

    def request(self, ask: Ask, session: Running) -> Record:
        """Apply the request if it is a membership change, and return the command for the client.

        For a membership change, that command only confirms it.
        """
        if verb_of(ask.request) not in (ADD, REMOVE):
            return ask.request
        toggle_membership(session.world, ask.service or NAME, *names_in(nodes_of(ask.request)))
        return MembersChanged()

    def has_no_result(self, request: Record) -> bool:
        """Return whether the request is an RPC whose response carries no value."""
        if not isinstance(request, PluginRequest):
            return False
        match request.arguments:
            case (_node, str(name), *_values):
                return any(name in rpcs and not rpcs[name].result for rpcs in WORKLOADS.values())
        return False

    def answer(self, outcome: Record) -> str:
        """Format the outcome of a request. A list or an object is shown as JSON."""
        return outcome.text if isinstance(outcome, Compound) else str(outcome)


def _current_leader(world: World, service: str) -> str:
    """Return the first server that reports the role `leader`. Raises BadInput if there is none."""
    leaders = SYSTEM.inspection.in_role(world, service, "leader")
    leader = next(iter(leaders), "")
    if not leader:
        raise BadInput("no server reports the role leader")
    return leader


class MaelstromWorkloads(Workloads):
    """The source of the random operations that clients send."""

    operations = staticmethod(Draws)


class MaelstromMessaging(Messaging):
    """How the system's messages and notes are displayed. `sayings` names the module that formats the messages."""

    sayings = "playground.usercode.hosts.maelstrom.speech"
    log = MaelstromLog


class MaelstromInspection(Inspection):
    """What conditions, reports and the terminal UI can read from the user's servers.

    `ledger` records the history of a run, and `section` adds the system's part of the report. `state` describes the
    service's current members and health, and `narrator` describes changes of role.
    """

    roles = ("leader", "follower", "candidate")
    ledger = staticmethod(Ledger)
    section = staticmethod(section)
    state = MaelstromState
    narrator = MaelstromNarrator

    def status(self, world: World, service: str) -> tuple[str, ...]:
        """Return one line for each running server, with the facts in its view."""
        lines = []
        for name, server in servers(world, service).items():
            facts = ", ".join(f"{label} {value}" for label, value in server.view().facts.items())
            lines.append(f"{name}: {facts}")
        return tuple(lines)

    def count_keys(self, world: World, service: str, node: str) -> int | None:
        """Return the number of keys in a server's store, or None if the server is down or has no store."""
        server = servers(world, service).get(node)
        store = server.store() if server else None
        return None if store is None else len(store)

    def value(self, world: World, service: str, key: str, node: str | None) -> kv.Value:
        """Read a key from a guest's `store` attribute. If `node` is None, use the first server that has the key."""
        for name, server in servers(world, service).items():
            if node not in (None, name):
                continue
            store = server.store() or {}
            if key in store:
                value = store[key]
                return value if isinstance(value, str | int | float | None) else copy_of(value)
        return None

    def welcome(self, world: World, service: str, node: str) -> Welcome | None:
        """Return how a new node joins the service, or None if the user's code does not handle membership changes."""
        declared = lives(world, service)[0].shared.referee.declared
        if not declared.handles_members:
            return None
        return Welcome(f"Your servers hear that {node} has joined.", (f"{service}: {ADD} {node}",), creates_node=True)


class MaelstromChecking(Checking):
    """The checks of a run: `Conduct` checks the servers' behavior, and `Answers` checks the responses to clients.

    `watcher` checks a run live for the terminal UI. Once all faults have ended, `settling` waits for recovery, and
    `repair_time` extends that wait. `excuse` reports an overload, which makes a missing recovery inconclusive.
    """

    names = tuple(GUARANTEES)
    watcher = staticmethod(Conduct)
    settling = staticmethod(Settling)
    repair_time = staticmethod(repair_time)
    excuse = staticmethod(excuse)

    def names_in(self, service: ServiceSpec) -> tuple[str, ...]:
        """Return the names of the service's checks, including those that the user's code declares."""
        assert isinstance(service.settings, MaelstromSettings), "The service belongs to this system."
        return (*Conduct.USUAL, *declared_in(service.settings).checks, *Answers.names)

    def checkers(
        self, world: World, service: ServiceSpec, clients: tuple[str, ...], history: HistoryRecorder
    ) -> tuple[Checker, ...]:
        """Create the checkers for one run."""
        return Conduct(world, service.name), Answers(Ledger(world, service.name, clients, history))


class MaelstromFaultModel(FaultModel):
    """The limits on random faults and variations.

    The user's node declares which faults it survives. Its timeouts may suit only the scenario's cluster and load, so
    those stay fixed.
    """

    spared = (SERVICES_NODE,)
    """The node that hosts Maelstrom's shared services, which stand for reliable infrastructure."""
    fixed = ("nodes", "clients", "network", "disk", "workload", "duration")

    def read_through(self, server: str, f: str, key: Key) -> tuple[Record, ...]:
        """Return the request that reads `key` through `server`, to see what the operation `f` wrote.

        Only `lin-kv` needs one. The convergent workloads already end with a read on every server.
        """
        if f not in ("put", "cas"):
            return ()
        return (PluginRequest("rpc", (server, "read", key)),)

    def has_targets(self, settings: MaelstromSettings) -> bool:
        """Return whether the settings include a target for availability, recovery time or cost."""
        costs = settings.messages_per_operation, settings.median_latency, settings.max_latency, settings.disk_bytes
        return any((settings.availability, settings.recovery, *costs))


SYSTEM = System(
    name=NAME,
    guarantee="whatever your code guarantees; the workload decides what is checked",
    machines=MaelstromMachines(),
    user_code=MaelstromCode(),
    requests=MaelstromRequests(),
    workloads=MaelstromWorkloads(),
    messaging=MaelstromMessaging(),
    inspection=MaelstromInspection(),
    checking=MaelstromChecking(),
    fault_model=MaelstromFaultModel(),
)
