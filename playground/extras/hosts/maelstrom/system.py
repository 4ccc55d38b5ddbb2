"""Servers that people write themselves, under the workloads of Maelstrom."""

from __future__ import annotations

import os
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
from playground.checks.histories.history import Compound, HistoryRecorder, Key
from playground.extras.hosts.maelstrom.checks import GUARANTEES, Answers, Conduct
from playground.extras.hosts.maelstrom.client import ENDED, Call, ClientLives, FinalRead, WindDown
from playground.extras.hosts.maelstrom.guests.guest import ADMITTED, INHERITED
from playground.extras.hosts.maelstrom.guests.transcript import known, packed
from playground.extras.hosts.maelstrom.members import ADD, REMOVE, change, must_be_possible
from playground.extras.hosts.maelstrom.report import Ledger, excuse, lives, section, servers
from playground.extras.hosts.maelstrom.rules.declared import declared_in, requests_of
from playground.extras.hosts.maelstrom.server import DIES, LEADS, REPORTS, RESIGNS, Lives
from playground.extras.hosts.maelstrom.settings import (
    NAME,
    RANGES,
    SERVICES_NODE,
    MaelstromClientSettings,
    MaelstromSettings,
    Setup,
    check,
)
from playground.extras.hosts.maelstrom.settling import Settling, repair_time
from playground.extras.hosts.maelstrom.shared import MembersChanged
from playground.extras.hosts.maelstrom.state import MaelstromNarrator, MaelstromState
from playground.extras.hosts.maelstrom.workloads import Draws, MaelstromTranslator
from playground.extras.hosts.variables.copies import copy_of
from playground.io.errors import BadInput
from playground.io.escaping import as_argument
from playground.io.python_sources import own_sources
from playground.session import editions
from playground.session.events.chapter import Chapter
from playground.session.events.log_line import Sort
from playground.session.events.service_log import ServiceNotes
from playground.session.language.names import no_such
from playground.session.language.requests import nodes_of, verb_of
from playground.session.language.values import Ask, PluginRequest, names_in
from playground.session.own_code import OPTIONS, with_node
from playground.session.plugin.system import (
    Checker,
    Checking,
    FaultModel,
    Inspection,
    Machines,
    Messaging,
    Requests,
    System,
    UserCode,
    Welcome,
    Workloads,
)

if TYPE_CHECKING:
    from playground.session.plugin.running import Running
    from playground.session.spec import ServiceSpec, Spec


class MaelstromLog(ServiceNotes):
    chapters = (
        Chapter(
            "maelstrom",
            (REPORTS, ENDED),
            "Your own nodes, written for Jepsen's Maelstrom workbench. Whatever such a node prints is shown unchanged.",
            {"role": "leader", "request": "read", "result": "ok"},
            of_clients=(ENDED,),
        ),
    )
    notes: ClassVar = {DIES: Sort.DOWN, LEADS: Sort.LEADER, RESIGNS: Sort.ELECTION}

    def sort_of(self, turn: Turn) -> Sort:
        return Sort.CLIENT if any(type(effect) is Answer for effect in turn.effects) else Sort.NOTE

    def waits(self, turn: Turn, timer: SetTimer) -> None:
        """The names of a guest's timers say nothing about its role."""


class MaelstromMachines(Machines):
    settings = MaelstromSettings
    ranges = RANGES
    client_settings = MaelstromClientSettings
    validate = staticmethod(check)

    def server(self, name: str, nodes: tuple[str, ...], settings: Record) -> Factory:
        return cast(Factory, partial(Lives, name, nodes))

    def client(self, name: str, nodes: tuple[str, ...], settings: Record) -> Factory:
        return cast(Factory, partial(ClientLives, name, nodes))

    def in_cluster(self, factory: Factory, service: ServiceSpec, spec: Spec, seed: str) -> Factory:
        """Give a machine its `Setup`. Raises BadInput if the service names code that was not asked for."""
        assert isinstance(factory, partial), "It has the node's name and the servers."
        settings = service.settings
        client = service.client_settings(factory.args[0])
        assert isinstance(settings, MaelstromSettings), "These are the system's."
        assert isinstance(client, MaelstromClientSettings), "These are the system's."
        if taken := next((name for name in (OPERATOR, *LOCAL_SERVICES) if name in (*spec.nodes, *spec.clients)), None):
            raise BadInput(f'no node can be called "{taken}" here, because Maelstrom\'s protocol uses that name')
        setup = Setup(settings, client, spec.clients, seed)
        if settings.node and not settings.transcript and settings.node not in ADMITTED:
            if settings.node not in (OPTIONS.get().node, *os.environ.get(INHERITED, "").split("\n")):
                raise BadInput(
                    f"this run needs code of your own; if you trust it, add --node {as_argument(settings.node)}"
                )
            with_node(spec, settings.node)
        known(setup)  # A damaged transcript is refused now, and not in a turn.
        return cast(Factory, factory(setup))


class MaelstromCode(UserCode):
    def files(self, service: ServiceSpec) -> list[Path]:
        """The files among the words of the command, and what they import from their folders."""
        node = getattr(service.settings, "node", "")
        named = [Path(each) for each in dict.fromkeys((node, *node.split())) if os.path.isfile(each)]
        return list(dict.fromkeys((*named, *(source.path for source in own_sources(named)))))

    def connect(self, world: World, service: ServiceSpec, spec: Spec) -> None:
        """Let all share what they have in common. A workload's factory has its client's as its first argument."""
        factories = (world.node(client).factories[service.name] for client in spec.clients)
        inner = (factory.args[0] if isinstance(factory, partial) and factory.args else factory for factory in factories)
        clients = [each for each in inner if isinstance(each, ClientLives)]
        for each in clients:
            each.keys = clients[0].keys
        everyone: list[Lives | ClientLives] = [*lives(world, service.name), *clients]
        for member in everyone:
            member.shared = everyone[0].shared
        if (setting_up := everyone[0].shared.setting_up).is_ordered:
            setting_up.nodes = {name: world.node(name) for name in spec.members(service.name)}

    def recorded(self, world: World, service: ServiceSpec) -> ServiceSpec:
        """The service with everything that its guests have written, and its rules have found."""
        whole = {key: output for each in lives(world, service.name) for key, output in each.transcript.items()}
        if not whole:
            return service
        declared = lives(world, service.name)[0].shared.referee.recorded().text
        return replace(service, settings=replace(service.settings, transcript=packed(whole), declared=declared))


class MaelstromRequests(Requests):
    verbs = ("put", "get", "cas", ADD, REMOVE)
    commands = {"rpc": Call, "final-read": FinalRead, "wind-down": WindDown}
    reading = MaelstromTranslator()

    def resolve(self, ask: Ask, service: ServiceSpec, world: World) -> Ask:
        """A request may go to `leader`. Raises BadInput if it does not fit the workload."""
        (first, *_) = lives(world, service.name)
        request = ask.request
        workload = first.setup.settings.workload
        if (verb := verb_of(request)) in (ADD, REMOVE):
            must_be_possible(world, service.name, verb, *names_in(nodes_of(request)))
            return ask
        if not isinstance(request, PluginRequest):
            if workload != "lin-kv":
                raise BadInput(f'the workload {workload} has no keys; write "{service.name}: rpc NODE REQUEST VALUES"')
            return ask
        if not request.arguments:
            return ask
        node, *rest = request.arguments
        if node == "leader" and not (node := next(iter(SYSTEM.inspection.in_role(world, service.name, "leader")), "")):
            raise BadInput("no server reports the role leader")
        if not isinstance(node, str) or node not in first.nodes:
            raise BadInput(no_such("server", str(node), first.nodes, first.nodes))
        if rest:
            Call(node, str(rest[0]), *rest[1:]).body(workload, requests_of(first.setup.settings))
        elif workload not in CONVERGENT:
            raise BadInput(f"the workload {workload} has no final read")
        return replace(ask, request=PluginRequest(request.verb, (node, *rest)))

    def request(self, ask: Ask, session: Running) -> Record:
        """A change of members needs no client, which only acknowledges it."""
        if verb_of(ask.request) not in (ADD, REMOVE):
            return ask.request
        change(session.world, ask.service or NAME, *names_in(nodes_of(ask.request)))
        return MembersChanged()

    def has_no_result(self, request: Record) -> bool:
        kind = request.arguments[1:2] if isinstance(request, PluginRequest) else ()
        return any(name in kind and not rpc.result for known in WORKLOADS.values() for name, rpc in known.items())

    def answer(self, outcome: Record) -> str:
        """A list or an object, as JSON."""
        return outcome.text if isinstance(outcome, Compound) else str(outcome)


class MaelstromWorkloads(Workloads):
    operations = staticmethod(Draws)


class MaelstromMessaging(Messaging):
    sayings = "playground.extras.hosts.maelstrom.speech"
    log = MaelstromLog


class MaelstromInspection(Inspection):
    roles = ("leader", "follower", "candidate")
    ledger = staticmethod(Ledger)
    section = staticmethod(section)
    state = MaelstromState
    narrator = MaelstromNarrator

    def status(self, world: World, service: str) -> tuple[str, ...]:
        return tuple(
            f"{name}: {', '.join(map(' '.join, each.view().facts.items()))}"
            for name, each in servers(world, service).items()
        )

    def count_keys(self, world: World, service: str, node: str) -> int | None:
        server = servers(world, service).get(node)
        store = server.store() if server else None
        return None if store is None else len(store)

    def value(self, world: World, service: str, key: str, node: str | None) -> kv.Value:
        """From the attribute `store`. Without a node, the first server that has the key answers."""
        stores = (server.store() or {} for name, server in servers(world, service).items() if node in (None, name))
        found = next((store[key] for store in stores if key in store), None)
        return found if isinstance(found, str | int | float | None) else copy_of(found)

    def welcome(self, world: World, service: str, node: str) -> Welcome | None:
        if not lives(world, service)[0].shared.referee.declared.handles_members:
            return None
        return Welcome(f"Your servers hear that {node} has joined.", (f"{service}: {ADD} {node}",), creates_node=True)


class MaelstromChecking(Checking):
    names = tuple(GUARANTEES)
    watcher = staticmethod(Conduct)
    settling = staticmethod(Settling)
    repair_time = staticmethod(repair_time)
    excuse = staticmethod(excuse)

    def names_in(self, service: ServiceSpec) -> tuple[str, ...]:
        assert isinstance(service.settings, MaelstromSettings), "These are the system's."
        return (*Conduct.USUAL, *declared_in(service.settings).checks, *Answers.names)

    def checkers(
        self, world: World, service: ServiceSpec, clients: tuple[str, ...], history: HistoryRecorder
    ) -> tuple[Checker, ...]:
        return Conduct(world, service.name), Answers(Ledger(world, service.name, clients, history))


class MaelstromFaultModel(FaultModel):
    """A user's node says which faults it survives. Its timeouts may suit only the scenario's cluster and load."""

    spared = (SERVICES_NODE,)
    fixed = ("nodes", "clients", "network", "disk", "workload", "duration")

    def read_through(self, server: str, f: str, key: Key) -> tuple[Record, ...]:
        """Only for `lin-kv`. The workloads that converge end with a read on every server."""
        return (PluginRequest("rpc", (server, "read", key)),) if f in ("put", "cas") else ()

    def has_targets(self, settings: MaelstromSettings) -> bool:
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
    settings_before={**editions.EARLIER_RUNTIMES, "0.8.0": {"ordered_setup": False}},
)
