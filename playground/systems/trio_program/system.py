"""Trio programs as a system: its servers and clients are whatever the scenario names."""

from __future__ import annotations

import shlex
from collections.abc import Callable
from functools import partial
from typing import TYPE_CHECKING

from algorithms.machine import Failed, Ok, Record, Unknown
from nodes.node import Factory
from nodes.observation import Observation, Turn
from nodes.world import World
from playground.checks.findings import Findings
from playground.checks.histories.history import HistoryRecorder
from playground.checks.verdict import LINEARIZABLE, CheckResult
from playground.session.plugin.system import (
    AllUp,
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
from playground.session.workload import KvWorkload
from playground.systems.replicated.checkers import OneCopy
from playground.systems.trio_program.machine import Launch, ProgramMachine, ProgramView
from playground.systems.trio_program.packets import PACKETS
from playground.systems.trio_program.program import FUNCTIONS
from playground.systems.trio_program.settings import ProgramClientSettings, ProgramSettings, files, locate, programs
from playground.systems.trio_program.sockets import addresses
from playground.systems.trio_program.tasks import sockets_for_tasks

if TYPE_CHECKING:
    from playground.session.session import Session
    from playground.session.spec import ServiceSpec, Spec

NO_CRASH = "no-crash"
RETRY = 250_000
"""Virtual time between two reads that look whether the service is back, microseconds."""


def _factory(name: str, nodes: tuple[str, ...], words: list[str], patience: int) -> Factory:
    arguments = tuple(each.replace("{node}", name).replace("{nodes}", ",".join(nodes)) for each in words)
    return partial(ProgramMachine, Launch(name, arguments, patience))


class Programs(Record, frozen=True):
    """The state of each program at the end of a run."""

    states: tuple[str, ...]


class NoCrash:
    """Checks that no program ends with an exception, or with an exit code other than 0. It is also the watcher."""

    names = (NO_CRASH,)
    rules = 1

    def __init__(self, world: World, service: str) -> None:
        self._world, self._service, self._findings = world, service, Findings(world)
        self._reported: dict[str, int] = {}
        """By node: the last life whose failure was reported."""
        for node in world.names:
            self._examine(node)  # Judges are appointed after the first boot.

    @property
    def violations(self) -> tuple[str, ...]:
        return self._findings.sentences()

    def observe(self, observation: Observation) -> None:
        if type(observation) is Turn and observation.service == self._service:
            self._examine(observation.node)

    def _examine(self, node: str) -> None:
        view, life = self._world.view(node, self._service), self._world.node(node).life
        if isinstance(view, ProgramView) and view.failure and self._reported.get(node) != life:
            self._reported[node] = life
            self._findings.add(NO_CRASH, f"{view.program} has failed: {view.failure}", (node,))

    def look(self, world: World) -> None:
        """Nothing to do: a program fails in a turn."""

    def results(self, world: World, expired: Callable[[], bool]) -> tuple[CheckResult, ...]:
        return (self._findings.result(NO_CRASH, "no program ends with an exception"),)


class Settling(AllUp):
    """Waits until a `get` succeeds, if the first client has that function or a workload needs it.

    Without this, clients that only ever fail would pass, because their history is linearizable.
    """

    def __init__(self, session: Session, service: str) -> None:
        super().__init__(session, service)
        self._session, self._service = session, service
        commands = getattr(session.world.view(session.spec.clients[0], service), "commands", ())
        self._must_read = "get" in commands or session.spec.work(service) is not None
        self._request_id: int | None = None
        self._asked_at, self._reason = -RETRY, "no answer"

    def look(self) -> str | None:
        if not self._must_read:
            return super().look()
        if self._request_id is None and self._world.now >= self._asked_at + RETRY:
            done = self._session.do(f"{self._service}: get k1", "the settle phase")
            self._request_id, self._asked_at = done.request_id, self._world.now
        outcome = self._session.outcome(self._request_id) if self._request_id is not None else None
        if isinstance(outcome, Failed | Unknown):
            self._request_id, self._reason = None, outcome.reason
        return "a get succeeded" if isinstance(outcome, Ok) else None

    def why_not(self) -> str:
        return f"no get has succeeded: {self._reason}" if self._must_read else super().why_not()


class ProgramMachines(Machines):
    settings, client_settings = ProgramSettings, ProgramClientSettings

    def server(self, name: str, nodes: tuple[str, ...], settings: ProgramSettings) -> Factory:
        return _factory(name, nodes, settings.words(name) if name in nodes else [], 0)

    def client(self, name: str, nodes: tuple[str, ...], settings: ProgramClientSettings) -> Factory:
        return _factory(name, nodes, shlex.split(settings.program), settings.timeout)

    def in_cluster(self, factory: Factory, service: ServiceSpec, spec: Spec, seed: str) -> Factory:
        """A program has random numbers of its own, and can reach every node by name."""
        assert isinstance(factory, partial), "It is what `_factory` has made."
        return partial(ProgramMachine, factory.args[0]._replace(hosts=addresses(spec.nodes, spec.clients), seed=seed))


class ProgramCode(UserCode):
    has_sockets = True
    locate = staticmethod(locate)
    files = staticmethod(files)
    programs = staticmethod(programs)
    sockets = staticmethod(sockets_for_tasks)


class ProgramRequests(Requests):
    verbs = tuple(FUNCTIONS.values())


class ProgramMessaging(Messaging):
    types = PACKETS


class ProgramInspection(Inspection):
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
        return Section(service, (", ".join(states) or "no node has a program",), Programs(states))


class ProgramChecking(Checking):
    names = (NO_CRASH, LINEARIZABLE)
    watcher = staticmethod(NoCrash)
    settling = staticmethod(Settling)

    def checkers(
        self, world: World, service: ServiceSpec, clients: tuple[str, ...], history: HistoryRecorder
    ) -> tuple[Checker, ...]:
        return NoCrash(world, service.name), OneCopy(history)


SYSTEM = System(
    name="trio_program",
    machines=ProgramMachines(),
    user_code=ProgramCode(),
    requests=ProgramRequests(),
    workloads=Workloads(KvWorkload(kind="closed", cas=0, append=0)),
    messaging=ProgramMessaging(),
    inspection=ProgramInspection(),
    checking=ProgramChecking(),
)
