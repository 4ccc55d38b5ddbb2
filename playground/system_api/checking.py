"""How a system's runs are checked: for safety while they last, and for liveness once all faults have ended."""

from __future__ import annotations

from collections.abc import Callable, Hashable, Iterable, Mapping, Sequence
from typing import TYPE_CHECKING, Any, NamedTuple, Protocol, runtime_checkable

from nodes.observation import Observation, Observer
from nodes.world import World
from playground.checks import INVARIANTS, CheckResult, Finding, HistoryRecorder, ProtocolInvariants
from playground.model import Command, OnNodes, OnPoint, Who

if TYPE_CHECKING:
    from playground.health import Deliveries
    from playground.model import ServiceSpec
    from playground.system_api.running import Running


class Checker(Protocol):
    """Gives the verdicts of one check or of several.

    With `sees_only_servers = True` it is spared the turns of clients, which under faults may be most of them.
    """

    @property
    def names(self) -> tuple[str, ...]:
        """The names of its checks, as reports and scenario files have them."""

    @property
    def observe(self) -> Observer | None:
        """Receives the turns of the service and what happens to nodes; None if it needs no observations."""

    def look(self, world: World) -> None:
        """Called every tenth of a virtual second, and more often once everything has healed."""

    def results(self, world: World, expired: Callable[[], bool]) -> tuple[CheckResult, ...]:
        """The verdicts so far, in the order of `names`; what is undecided when `expired()` holds is `unknown`."""


class Watcher(Protocol):
    """Watches a world and reports violations of invariants at once, for the screen.

    One that can tell when acknowledged writes are lost also has an attribute `harm`, a `playground.checks.harm.Harm`.
    It may have a cheaper `observe_harm`, which a caller that wants only that uses in place of `observe`.
    """

    @property
    def rules(self) -> int:
        """The number of rules that are watched."""

    @property
    def violations(self) -> Sequence[object]:
        """The violations in order. `str` gives a sentence, and the optional attribute `result` the failed check."""

    def observe(self, observation: Observation) -> None:
        """Take one observation."""


class Settling(Protocol):
    """Waits, after all faults have ended, until a service makes progress and is calm."""

    def look(self) -> str | None:
        """Act if necessary. Returns None while the service is not calm, and then what was found, in words that precede
        "after ..."."""

    def why_not(self) -> str:
        """What is still missing, in words that follow "after ..."."""


@runtime_checkable
class WithOvertime(Protocol):
    """A `Settling` whose service may be late although it is healthy: its timeouts are long, or it is never idle."""

    def begin_overtime(self, spec: ServiceSpec) -> int:
        """The usual time is up, and the workloads are eased. Returns how long the settings can make it wait (us)."""


@runtime_checkable
class NeverIdle(Protocol):
    """A `Settling` that can tell at once that its service will not come to rest under the present load."""

    def is_never_idle(self) -> bool:
        """Whether the workloads must be eased from the start of the settle phase, and not only in overtime."""


class NoWatcher:
    """Watches nothing."""

    rules = 0
    violations: Sequence[object] = ()

    def observe(self, observation: Observation) -> None:
        """Take one observation."""


class AllUp:
    """Calm as soon as every node is up."""

    def __init__(self, session: Running, service: str) -> None:
        self._world = session.world

    def look(self) -> str | None:
        return None if self._down() else "every node was up"

    def why_not(self) -> str:
        return f"{', '.join(self._down())} is down"

    def _down(self) -> list[str]:
        return [name for name in self._world.names if not self._world.node(name).up]


class Weakness(NamedTuple):
    """A documented way in which a system breaks some `checks` although it works as designed."""

    checks: tuple[str, ...]
    explanation: str
    """A short clause."""
    prevention: str = ""
    """The setting of the service that prevents it, as in `sloppy_quorum=false`."""
    name: str = ""
    """By which `Checking.as_shown` and `Finding.weakness` know it."""
    is_accepted: bool = False
    """Whether the settings say that it fails no run. In a script, only one that loses writes does."""
    real_remedy: str = ""
    """If the real system has no such `prevention`: a clause on what its operators do. Production advises only that."""
    needs_evidence: bool = False
    """Whether it explains only the findings that name it. Otherwise it explains any failure of its `checks`."""
    covers_topic: Callable[[str], bool] | None = None
    """Whether a topic has the weakness, as `Finding.topic` names it. None if the whole service has it."""

    def explains(self, finding: Finding) -> bool:
        """Return whether the weakness can have caused a finding of one of its `checks`."""
        if self.needs_evidence:
            return finding.weakness == self.name
        return self.covers_topic is None or not finding.topic or self.covers_topic(finding.topic)


def injects(commands: Iterable[Command], fault: str) -> bool:
    """Whether one of the commands is this fault of nodes, such as `power-loss`."""
    faults = (command.fault if isinstance(command, OnPoint) else command for command in commands)
    return any(isinstance(command, OnNodes) and command.fault == fault for command in faults)


def erases_disks(commands: Sequence[Command]) -> bool:
    """Whether the commands make a disk lose what it has synced: it is wiped, or it lies and then loses power."""
    liars: set[Who] = set()
    for command in (command for command in commands if isinstance(command, OnNodes)):
        if command.fault == "disk lie":
            liars.update(command.nodes)
        elif command.fault == "power-loss" and not liars.isdisjoint(command.nodes):
            return True
    return injects(commands, "disk wipe")


class Checking:
    """Creates what checks a service."""

    names: tuple[str, ...] = ()
    """The names of the checks of all its checkers, in order."""
    invariants: type[ProtocolInvariants[Any]] | None = None
    """Declares what acknowledgements claim, what survives a restart and what is derived. This adds the check
    `lemmas`."""
    models = ""
    """The module whose function `models` returns the small clusters for model checking, by name."""
    planted_bugs = ""
    """The module whose `COLLECTION` has the bugs that can be planted to test the checkers."""
    durability: tuple[str, ...] = ()
    """The checks that together show that no acknowledged write was lost, if no check counts such writes."""
    settles_after_restarts = False
    """Whether its checks need it to settle once more if the final healing of another service restarts a node."""

    def checkers(
        self, world: World, service: ServiceSpec, clients: tuple[str, ...], history: HistoryRecorder
    ) -> tuple[Checker, ...]:
        """The checkers of one run, in the order of the report.

        The screen has only the watcher, so it starts sooner if what the checkers alone need is imported here.
        """
        return ()

    @property
    def all_names(self) -> tuple[str, ...]:
        """`names`, and the check of `invariants`."""
        return self.names if self.invariants is None or INVARIANTS in self.names else (*self.names, INVARIANTS)

    def names_in(self, service: ServiceSpec) -> tuple[str, ...]:
        """`all_names`, for a system whose checks depend on the settings."""
        return self.all_names

    def all_checkers(
        self, world: World, service: ServiceSpec, clients: tuple[str, ...], history: HistoryRecorder
    ) -> tuple[Checker, ...]:
        """`checkers`, and the checker of `invariants`."""
        own = self.checkers(world, service, clients, history)
        if self.invariants is None or any(INVARIANTS in checker.names for checker in own):
            return own
        return (*own, self.invariants(world, service.name))

    def delivery_checkers(self, deliveries: Deliveries) -> tuple[Checker, ...]:
        """Create the checkers that judge the result of `Inspection.deliveries`. They follow all others."""
        return ()

    def weaknesses(self, service: ServiceSpec, workload: Any, commands: Sequence[Command]) -> Iterable[Weakness]:
        """What the service does not guarantee with its settings, its workload (or None) and the run's commands."""
        return ()

    def as_shown(self, weakness: Weakness, checkers: Sequence[Checker]) -> Weakness | None:
        """One of the `weaknesses` in the light of a run, perhaps in more exact words; None if it has done no harm."""
        return weakness

    def lost_writes(self, checkers: Sequence[Checker], results: Sequence[CheckResult]) -> int | None:
        """How many acknowledged writes are known to be gone; None if the checks cannot tell."""
        by_name = {result.name: result for result in results}
        if counting := by_name.get("lost-write"):
            return 0 if counting.holds else counting.total or None
        return 0 if self.durability and all(by_name[name].holds for name in self.durability) else None

    def watcher(self, world: World, service: str) -> Watcher:
        """What watches the service's invariants from now on, for the screen."""
        return NoWatcher()

    def watcher_in(self, world: World, service: ServiceSpec, clients: tuple[str, ...]) -> Watcher:
        """Like `watcher`, for one that needs the settings. One that has `sees_all` also gets other services' turns."""
        return self.watcher(world, service.name)

    def settling(self, session: Running, service: str) -> Settling:
        """What waits until the service has recovered, once all faults have ended."""
        return AllUp(session, service)

    def repair_time(self, world: World, service: str) -> int:
        """How much longer than the scenario's `settle` the recovery may take (us), if that depends on the damage."""
        return 0

    def backlog(self, world: World, service: str) -> Mapping[Hashable, int]:
        """How much data has yet to move, by transfer. The final healing waits while one of them reaches new lows."""
        return {}

    def last_resort(self, session: Running, service: str) -> bool:
        """Do what only an operator can, when the service has not settled in time. It gets that time again if this
        returns True."""
        return False

    def excuse(self, world: World, service: str) -> str:
        """A clause if it is not the service's fault that it has not recovered. Liveness is then unknown."""
        return ""
