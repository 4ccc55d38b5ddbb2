"""The checks that hold for any program: it does not fail, and its clients are served again once all is healed."""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING

from algorithms.machine import Failed, Ok, Unknown
from nodes.observation import Observation, Turn
from nodes.world import World
from playground.checks import CheckResult, Findings
from playground.nemesis import machine_on
from playground.system_api import AllUp
from playground.usercode.hosts.program.activity import Activity
from playground.usercode.hosts.program.failures import exception_of, which_exception
from playground.usercode.hosts.program.views import ProgramView

if TYPE_CHECKING:
    from playground.system_api import Running

NO_CRASH = "no-crash"
RETRY = 250_000
"""Virtual time between two reads that look whether the service is back, microseconds."""


class NoCrash:
    """Checks that no program ends with an exit code other than 0, and no thread or task of its own with an exception.

    Many programs start a thread for each call of a peer, which dies when that peer is down. Such a finding is minor,
    and where crashes are expected (`is_supervised`) it is none. This is also the watcher.
    """

    names = (NO_CRASH,)
    rules = 1

    def __init__(self, world: World, service: str, is_supervised: bool = False) -> None:
        self._world = world
        self._service = service
        self._is_supervised = is_supervised
        self._findings = Findings(world)
        self._minor = Findings(world)
        self._reported: dict[str, int] = {}
        """By node: the last life whose failure was reported."""
        self._taken: dict[Activity, int] = {}
        """How many of the exceptions in its threads and tasks have been looked at."""
        for node in world.names:
            self._examine(node)  # Checkers are attached after the first boot.

    @property
    def violations(self) -> tuple[str, ...]:
        return self._findings.sentences() or self._minor.sentences()

    def observe(self, observation: Observation) -> None:
        if type(observation) is Turn and observation.service == self._service:
            machine = machine_on(self._world, observation.node, self._service)
            if getattr(machine, "failure", True):  # Making a view at each turn would take long.
                self._examine(observation.node)
            if (activity := getattr(machine, "activity", None)) is not None and activity.raised:
                self._examine_threads(observation.node, activity)

    def _examine(self, node: str) -> None:
        view = self._world.view(node, self._service)
        life = self._world.node(node).life
        if isinstance(view, ProgramView) and view.failure and self._reported.get(node) != life:
            self._reported[node] = life
            sentence = f"{view.program} has failed: {view.failure}"
            if exception_of(view.failure) and _names_file(view.failure, view.program):
                sentence = f"the program crashed with {view.failure}"
            _add_crash(self._findings, node, sentence, view.failure)

    def _examine_threads(self, node: str, activity: Activity) -> None:
        taken = self._taken.get(activity, 0)
        self._taken[activity] = len(activity.raised)
        for raised in activity.raised[taken:]:
            if raised.is_own and not (raised.is_network and self._is_supervised):
                program = getattr(self._world.view(node, self._service), "program", "")
                where = "" if _names_file(raised.failure, program) else f" in {program}"
                sentence = f"a {raised.what}{where} crashed with {raised.failure}"
                book = self._minor if raised.is_network else self._findings
                _add_crash(book, node, sentence, raised.failure, is_minor=raised.is_network, is_survived=True)

    def look(self, world: World) -> None:
        """Nothing to do: a program fails in a turn."""

    def results(self, world: World, expired: Callable[[], bool]) -> tuple[CheckResult, ...]:
        book = self._findings if self._findings.count(NO_CRASH) else self._minor
        return (book.result(NO_CRASH, "no program ends with an exception"),)


def _names_file(failure: str, file: str) -> bool:
    """Return whether the description of a failure already gives a line of this file as its location."""
    return f"({file}, line " in failure


def _add_crash(
    book: Findings, node: str, sentence: str, failure: str, is_minor: bool = False, is_survived: bool = False
) -> None:
    which = which_exception(failure)
    exception = exception_of(failure)
    book.add(NO_CRASH, sentence, (node,), which=which, is_minor=is_minor, exception=exception, is_survived=is_survived)


class Settling(AllUp):
    """Waits until a `get` succeeds, if the first client has that function or a workload needs it.

    Without this, clients that only ever fail would pass, because their history is linearizable. With `lasting`,
    the check `progress` watches the requests of a workload instead.
    """

    def __init__(self, session: Running, service: str) -> None:
        super().__init__(session, service)
        self._session = session
        self._service = service
        self._request_id: int | None = None
        self._asked_at = -RETRY
        self._reason = "no answer"

    @property
    def _must_read(self) -> bool:
        spec = self._session.spec
        commands = getattr(self._world.view(spec.clients[0], self._service), "commands", ())
        if spec.work(self._service) is None:
            return "get" in commands
        return not any(getattr(service.settings, "lasting", 0) for service in spec.services)

    def _starting(self) -> list[str]:
        machines = ((name, machine_on(self._world, name, self._service)) for name in self._world.names)
        return [name for name, machine in machines if getattr(machine, "is_starting", False)]

    def look(self) -> str | None:
        if self._starting():
            return None
        if not self._must_read:
            return super().look()
        if self._request_id is None and self._world.now >= self._asked_at + RETRY:
            done = self._session.do(f"{self._service}: get k1", "the settle phase")
            self._request_id = done.request_id
            self._asked_at = self._world.now
        outcome = self._session.outcome(self._request_id) if self._request_id is not None else None
        if isinstance(outcome, Failed | Unknown):
            self._request_id = None
            self._reason = outcome.reason
        return "a get succeeded" if isinstance(outcome, Ok) else None

    def why_not(self) -> str:
        if starting := self._starting():
            return f"the program on {starting[0]} has not started"
        return f"no get has succeeded: {self._reason}" if self._must_read else super().why_not()
