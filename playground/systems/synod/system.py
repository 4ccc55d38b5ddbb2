"""`SYSTEM`: how the playground builds, asks, inspects, checks and disturbs single-decree Paxos."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING, get_args

from algorithms.machine import Record
from algorithms.synod.client import SynodClient
from algorithms.synod.commands import Learn, Propose
from algorithms.synod.machine import SynodMachine
from algorithms.synod.messages import Message
from algorithms.synod.settings import SynodClientSettings, SynodSettings
from nodes.node import Factory
from nodes.world import World
from playground.checks import INVARIANTS, HistoryRecorder, Key
from playground.io import unsupported
from playground.model import Ask, Reach, verb_of
from playground.system_api import (
    Checker,
    Checking,
    FaultModel,
    Inspection,
    Machines,
    Messaging,
    NoWorkloads,
    Requests,
    System,
)
from playground.systems.synod.checks import NAMES, SynodChecker
from playground.systems.synod.checks.invariants import SynodInvariants
from playground.systems.synod.checks.translator import SynodTranslator
from playground.systems.synod.checks.watcher import SynodWatcher
from playground.systems.synod.lookup import views, words
from playground.systems.synod.report import SynodLedger, section_of
from playground.systems.synod.settings import RANGES, check, must_be_a_server
from playground.systems.synod.state import SynodSettling, SynodState
from playground.systems.synod.story import SynodLog, SynodNarrator

if TYPE_CHECKING:
    from playground.model import ServiceSpec

VERBS = ("propose", "learn")


class SynodMachines(Machines):
    settings = SynodSettings
    ranges = RANGES
    client_settings = SynodClientSettings
    validate = staticmethod(check)

    def server(self, name: str, nodes: tuple[str, ...], settings: SynodSettings) -> Factory:
        """A node that is not in `nodes` is not an acceptor. It can propose, but does not learn."""
        return partial(SynodMachine, name, nodes, settings)

    def client(self, name: str, nodes: tuple[str, ...], settings: SynodClientSettings) -> Factory:
        return partial(SynodClient, name, nodes, settings)


class SynodRequests(Requests):
    verbs = VERBS
    reading = SynodTranslator()

    def refusal(self, ask: Ask, service: str) -> str:
        verb = verb_of(ask.request)
        if verb not in VERBS:
            return unsupported(
                service, verb, f", because it decides a single value; valid commands: {', '.join(VERBS)}"
            )
        if ask.reach != Reach():
            return f"{service} has no --n, --r and --w: its quorums are settings"
        return ""

    def resolve(self, ask: Ask, service: ServiceSpec, world: World) -> Ask:
        if isinstance(ask.request, Propose | Learn) and ask.request.server:
            must_be_a_server(ask.request.server, service.name, world)
        return ask


class SynodMessaging(Messaging):
    sayings = "playground.systems.synod.speech"
    types = get_args(Message)
    log = SynodLog


class SynodInspection(Inspection):
    state = SynodState
    narrator = SynodNarrator
    ledger = staticmethod(SynodLedger)
    section = staticmethod(section_of)

    def status(self, world: World, service: str) -> tuple[str, ...]:
        return tuple(f"{name}: {words(view)}" for name, view in views(world, service).items())


class SynodChecking(Checking):
    names = (*NAMES, INVARIANTS)
    models = "playground.systems.synod.checks.models"
    planted_bugs = "playground.systems.synod.checks.planted_bugs"
    watcher = staticmethod(SynodWatcher)
    settling = staticmethod(SynodSettling)

    def checkers(
        self, world: World, service: ServiceSpec, clients: tuple[str, ...], history: HistoryRecorder
    ) -> tuple[Checker, ...]:
        there = next(iter(views(world, service.name).values()))
        keeps_asking = isinstance(service.settings, SynodSettings) and service.settings.learn_interval > 0
        return SynodChecker(world, service.name, there.quorums), SynodInvariants(world, service.name, keeps_asking)


class SynodFaultModel(FaultModel):
    races = "playground.systems.synod.faults.races"
    rare_variations = (("learn_interval=50ms",), ("retry_timeout=30ms",), ("client.try_timeout=100ms",))

    def read_through(self, server: str, f: str, key: Key) -> tuple[Record, ...]:
        return (Learn(server),)


SYSTEM = System(
    name="synod",
    guarantee="one value, chosen by a majority of the acceptors, for ever",
    machines=SynodMachines(),
    requests=SynodRequests(),
    workloads=NoWorkloads("single-decree Paxos has no workload, because it chooses a single value"),
    messaging=SynodMessaging(),
    inspection=SynodInspection(),
    checking=SynodChecking(),
    fault_model=SynodFaultModel(),
    following="playground.systems.synod.following",
)
