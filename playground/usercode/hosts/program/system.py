"""Users' programs as a system: its servers and clients are whatever the scenario names."""

from __future__ import annotations

from collections.abc import Callable
from contextlib import AbstractContextManager
from functools import partial
from typing import TYPE_CHECKING

from algorithms.machine import Record, counted
from nodes.node import Factory
from nodes.world import World
from playground.checks import LINEARIZABLE, HistoryRecorder
from playground.io import brief
from playground.model import Ask, KvWorkload
from playground.system_api import (
    Checker,
    Checking,
    Inspection,
    Machines,
    Messaging,
    Requests,
    Section,
    System,
    UserCode,
    Workloads,
)
from playground.systems.replicated import OneCopy
from playground.systems.servers import ShutDown, terminate
from playground.usercode.hosts.program import checks
from playground.usercode.hosts.program.calls import Launch
from playground.usercode.hosts.program.checks.checker import ProgramWatcher, PromiseChecker, checker_of
from playground.usercode.hosts.program.checks.settling import PromiseSettling
from playground.usercode.hosts.program.cluster import complete, for_node, situated
from playground.usercode.hosts.program.machine import ProgramMachine
from playground.usercode.hosts.program.no_crash import NO_CRASH, NoCrash, Settling
from playground.usercode.hosts.program.packets import PACKETS
from playground.usercode.hosts.program.settings import (
    RANGES,
    ClientSettings,
    ServerSettings,
    files,
    input_of,
    locate,
    programs,
)
from playground.usercode.hosts.program.sources import fingerprint, portable
from playground.usercode.hosts.program.start_line import StartLine, parse_start_line
from playground.usercode.hosts.program.state import ProgramNarrator, ProgramState
from playground.usercode.hosts.program.switchboard import connect
from playground.usercode.hosts.program.views import FUNCTIONS, ProgramView

if TYPE_CHECKING:
    from nodes.host import Host
    from playground.model import ServiceSpec, Spec
    from playground.system_api import Running


MOST_CRASHES = 3
"""How many different ones a report shows."""


def _launch(name: str, nodes: tuple[str, ...], line: StartLine) -> Launch:
    def filled(words: tuple[str, ...]) -> tuple[str, ...]:
        return tuple(for_node(word, name, nodes) for word in words)

    return Launch(name, filled(line.words), variables=filled(line.variables), input=input_of(line))


class ProgramMachines(Machines):
    settings: type[Record] = ServerSettings
    client_settings: type[Record] = ClientSettings
    ranges = RANGES
    client_ranges = {"start": RANGES["start"]}

    def server(self, name: str, nodes: tuple[str, ...], settings: ServerSettings) -> Factory:
        launch = _launch(name, nodes, settings.line(name) if name in nodes else StartLine())
        return partial(ProgramMachine, launch._replace(folder=settings.path))

    def client(self, name: str, nodes: tuple[str, ...], settings: ClientSettings) -> Factory:
        launch = _launch(name, nodes, parse_start_line(settings.program))
        variables = *settings.env, *launch.variables
        own = launch._replace(timeout=settings.timeout, variables=variables, folder=settings.path, start=settings.start)
        return partial(ProgramMachine, own)

    def in_cluster(self, factory: Factory, service: ServiceSpec, spec: Spec, seed: str) -> Factory:
        assert isinstance(factory, partial), "It is what `server` or `client` has made."
        assert isinstance(service.settings, ServerSettings), "These are the system's settings."
        launch = situated(factory.args[0], service, spec, seed)
        return partial(ProgramMachine, launch, service.settings.leader, "leader" in service.settings.guessed)


class ProgramCode(UserCode):
    has_sockets = True
    locate = staticmethod(locate)
    files = staticmethod(files)
    programs = staticmethod(programs)
    fingerprint = staticmethod(fingerprint)
    portable = staticmethod(portable)
    complete = staticmethod(complete)
    connect = staticmethod(connect)

    def sockets(self, host: Host, service: str, here: Callable[[], str]) -> AbstractContextManager[None]:
        from playground.usercode.hosts.program.tasks import sockets_for_tasks  # It loads Trio, which only tests need.

        return sockets_for_tasks(host, service, here)


class ProgramRequests(Requests):
    verbs = (*FUNCTIONS.values(), "shut down")

    def request(self, ask: Ask, session: Running) -> Record:
        return terminate(ask.request) if isinstance(ask.request, ShutDown) else ask.request


class Programs(Record, frozen=True):
    """The state of each program at the end of a run."""

    states: tuple[str, ...]


class ProgramMessaging(Messaging):
    sayings = "playground.usercode.hosts.program.speech"
    types = PACKETS


class ProgramInspection(Inspection):
    state = ProgramState
    narrator = ProgramNarrator

    def status(self, world: World, service: str) -> tuple[str, ...]:
        views = ((name, world.view(name, service)) for name in world.names)
        return tuple(
            f"{name}: {view.program} {view.role}"
            for name, view in views
            if isinstance(view, ProgramView) and view.program
        )

    def section(self, world: World, service: str, ledger: None) -> Section:
        """No check notices a script that ends at once, as one without `trio.run` does. The report shows it."""
        states = self.status(world, service)
        stated = checker.summary() if (checker := checker_of(world, service)) else ""
        lines = (", ".join(states) or "no node has a program", *filter(None, [stated]))
        for (node, failure), count in checker.lives.crashes().most_common(MOST_CRASHES) if checker else ():
            lines += (f"{node} crashed {counted(count, 'time')}: {brief(failure, 200)}",)
        return Section(service, lines, Programs(states))


class ProgramChecking(Checking):
    names = (NO_CRASH, LINEARIZABLE, *checks.NAMES, *checks.ON_REQUEST)
    watcher = staticmethod(NoCrash)

    def names_in(self, service: ServiceSpec) -> tuple[str, ...]:
        assert isinstance(service.settings, ServerSettings), "These are the system's settings."
        return NO_CRASH, LINEARIZABLE, *checks.NAMES, *service.settings.requested_checks

    def checkers(
        self, world: World, service: ServiceSpec, clients: tuple[str, ...], history: HistoryRecorder
    ) -> tuple[Checker, ...]:
        assert isinstance(service.settings, ServerSettings), "These are the system's settings."
        promises = PromiseChecker(world, service.name, service.settings, clients).attach()
        return NoCrash(world, service.name, bool(service.settings.restart)), OneCopy(history), promises

    def watcher_in(self, world: World, service: ServiceSpec, clients: tuple[str, ...]) -> ProgramWatcher:
        assert isinstance(service.settings, ServerSettings), "These are the system's settings."
        return ProgramWatcher(world, service.name, service.settings, clients)

    def settling(self, session: Running, service: str) -> PromiseSettling:
        return PromiseSettling(session, service, Settling(session, service))

    def repair_time(self, world: World, service: str) -> int:
        return checker.longest_wait if (checker := checker_of(world, service)) else 0


SYSTEM = System(
    name="program",
    machines=ProgramMachines(),
    user_code=ProgramCode(),
    requests=ProgramRequests(),
    workloads=Workloads(KvWorkload(kind="closed", cas=0, append=0)),
    messaging=ProgramMessaging(),
    inspection=ProgramInspection(),
    checking=ProgramChecking(),
)
