"""Checks what the programs of one service promise.

Whether something is lost or only late cannot be seen. So a promise about the future counts as broken only when the
programs have had a world without faults for longer than their `patience`.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Callable, Iterator
from typing import TYPE_CHECKING, NamedTuple
from weakref import WeakValueDictionary

from algorithms.machine import Answer, Asked, Failed, Invoke, Note, Unknown, counted
from cluster_playground.promises import shortened
from nodes.faults import Kill, PowerLoss, StopService
from nodes.observation import Booted, Crashed, Injected, Lost, Observation, Turn, Watch
from nodes.world import World
from playground.checks.findings import Findings
from playground.checks.search import never
from playground.checks.verdict import CheckResult
from playground.io.escaping import brief
from playground.runs.chaos.timeouts import ClientTimeouts
from playground.session.language import write_duration
from playground.systems.program.calls import FAILED
from playground.systems.program.checks import (
    ALWAYS,
    AT_LEAST_ONCE,
    EVENTUALLY,
    GUARANTEES,
    NAMES,
    PROGRESS,
)
from playground.systems.program.checks.disturbances import Disturbances
from playground.systems.program.checks.locks import Locks, Tenure
from playground.systems.program.checks.records import Records, Report
from playground.systems.program.checks.settings import PromiseSettings
from playground.systems.program.checks.statements import LineReader, Statement
from playground.systems.program.no_crash import NoCrash

if TYPE_CHECKING:
    from playground.session.plugin.running import Running
    from playground.session.plugin.system import Settling

INPUT_NAME = re.compile(r"record-[0-9]+")
"""A record of the `input` goes by this part of its value, or else by its whole value."""
MOST_PATIENCES = 4
"""The settle phase is this many times the patience at most, however steadily a backlog shrinks."""


class Debt(NamedTuple):
    """Something that a program has yet to do, since an instant (us). `sentence` says that it has not happened."""

    check: str
    sentence: str
    nodes: tuple[str, ...]
    since: int


class PromiseChecker:
    """The `Checker` of the promises. `clients` are the client nodes."""

    names = NAMES

    def __init__(self, world: World, service: str, settings: PromiseSettings, clients: tuple[str, ...]) -> None:
        self._world, self._service, self._settings = world, service, settings
        self._reader, self._findings = LineReader(settings), Findings(world)
        self.records = Records(self._findings, settings.exactly_once, settings.in_order)
        self._locks = Locks(self._findings)
        servers = (each for each in world.names if each not in clients)
        spare = () if getattr(world.wiring, "needs_every_server", False) else servers
        self._faults = Disturbances(tuple(each for each in spare if not self._view(each, "program")))
        self._timeouts = ClientTimeouts()
        self.sometimes = {_hope(each): False for each in settings.sometimes}
        """For the report of the run: whether each has been true."""
        self._open = {("", each): 0 for each in settings.eventually}
        """By node and name: since when an `eventually` has been false. Patterns have no node."""
        self._signs: dict[str, dict[str, int]] = {each: {} for each in settings.progress}
        """By sign of progress and node: when it was last given."""
        self._stalled: set[str] = set()
        self._caught_up_at = 0
        """When a record of the backlog was last processed."""
        self._requests: dict[tuple[str, str, int], str] = {}
        """The name of each record of the input that is under way."""
        self._names: dict[str, str] = {}
        """The name of each record of the input, by the ways in which a program may print its whole value."""
        self._clients = clients
        self.crashes = Counter[tuple[str, str]]()
        """By node and exception."""

    def attach(self) -> PromiseChecker:
        """Observe the clients of the other services too, and be the one that `checker_of` finds. Returns itself."""
        services = (service for each in self._clients for service in self._world.node(each).factories)
        for service in dict.fromkeys(services):
            if service != self._service:
                self._world.add_observer(Watch(self.observe_client, service, self._clients))
        _CHECKERS[id(self._world), self._service] = self
        return self

    @property
    def patience(self) -> int:
        """Microseconds."""
        return self._settings.patience or self._timeouts.patience

    @property
    def longest_wait(self) -> int:
        """For the whole settle phase (us). Clients may announce their timeouts only during it."""
        if not self._signs and not any((*self.unfinished(), *self.debts(self._world.now))):
            return 0
        return MOST_PATIENCES * (self._settings.patience or ClientTimeouts.MOST_PATIENCE) + self._settings.run_time

    def _view(self, node: str, field: str) -> str:
        return getattr(self._world.view(node, self._service), field, "") if node in self._world.nodes else ""

    def _has_ended(self, node: str) -> bool:
        return self._view(node, "role") in ("ended", "failed", "idle")

    # ------------------------------------------------------------ observing

    def observe(self, seen: Observation) -> None:
        if type(seen) is Turn:
            for effect in seen.effects:
                if type(effect) is Note and effect.rule:
                    for statement in self._reader.read(effect.text):
                        self._take(statement, seen.node, seen.at)
                elif type(effect) is Note and self._view(seen.node, "role") != "running":
                    self._locks.end(seen.node)
                    if effect.text.startswith(FAILED):
                        self.crashes[seen.node, effect.text.removeprefix(FAILED)] += 1
            return
        self._faults.observe(seen)
        match seen:
            case Injected(_, Kill(node) | PowerLoss(node)) | Crashed(_, node) | Booted(_, node):
                self._locks.end(node)
            case Injected(_, StopService(node, self._service)):
                self._locks.end(node)

    def _take(self, statement: Statement, node: str, at: int) -> None:
        kind, subject, holds, detail = statement
        match kind:
            case "always" if not holds:
                explained = f": {detail}" if detail else ""
                self._findings.add(ALWAYS, f'"{subject}" does not hold{explained}', (node,))
            case "never":
                self._findings.add(ALWAYS, f'it printed "{brief(detail or "", 200)}", which it never may', (node,))
            case "eventually" if not holds:
                self._open.setdefault((node, subject), at)
            case "eventually" | "printed":
                self._open.pop((node if kind == "eventually" else "", subject), None)
            case "sometimes":
                self.sometimes[_hope(subject)] = holds or self.sometimes.get(_hope(subject), False)
            case "progress":
                self._signs.setdefault(subject, {})[node] = at
                self._stalled.discard(subject)
            case "acknowledged":
                self.records.send(subject, detail, (node, self._world.node(node).life))
                self.records.acknowledge(subject, Report(node, at))
            case "processed":
                subject = self._names.get(subject, subject)
                if next(iter(self.records.waiting), None) == subject or self._is_backlog(subject, at):
                    self._caught_up_at = at
                self.records.process(subject, Report(node, at))
            case "acquired":
                self._locks.acquire(Tenure(subject, node, at, detail))
            case "released":
                self._locks.release(subject, node, detail)

    def _is_backlog(self, record: str, now: int) -> bool:
        """Work on new records must not excuse for ever that an old one is missing."""
        report = self.records.waiting.get(record)
        return report is not None and (report.at <= self._faults.changed_at or now - report.at > self.patience // 2)

    def observe_client(self, seen: Observation) -> None:
        """The requests of clients tell their timeouts, and which records of the input were accepted."""
        if type(seen) is not Turn or seen.service == self._service or seen.node not in self._clients:
            return
        self._timeouts.observe(seen)
        for each in (seen.event, *seen.effects) if self._settings.input else ():
            if isinstance(each, Asked | Invoke) and getattr(each.command, "topic", None) in self._settings.input:
                if isinstance(value := getattr(each.command, "value", None), str):
                    name = found[0] if (found := INPUT_NAME.search(value)) else value
                    self._names |= dict.fromkeys((value, str(value.encode()), shortened(value)), name)
                    self._requests[seen.node, seen.service, each.request_id] = name
                    self.records.send(name, getattr(each.command, "key", None), seen.node)
            elif type(each) is Answer:
                request = self._requests.pop((seen.node, seen.service, each.request_id), None)
                if request is not None and not isinstance(each.result, Failed | Unknown):
                    self.records.acknowledge(request, Report(seen.node, seen.at))

    def look(self, world: World) -> None:
        """A lack of progress counts at once, because the program may recover when a dead server returns."""
        if not self._faults.are_bearable:
            return
        for name, debt in self._signs_owed(world.now - self.patience):
            if name not in self._stalled and self._faults.changed_at < world.now - self.patience:
                self._stalled.add(name)
                dead = " and ".join(self._faults.dead)
                excuse = f"only {dead} was down" if dead else "nothing was wrong"
                sentence = f"{debt.sentence}, although {excuse} for the last {write_duration(self.patience)}"
                self._findings.add(PROGRESS, sentence, debt.nodes)

    # ------------------------------------------------------------ what is owed

    def _signs_owed(self, since: int) -> Iterator[tuple[str, Debt]]:
        for name, given in self._signs.items():
            last = max(given.values(), default=0)
            if last < since and not (given and all(map(self._has_ended, given))):
                when = f"since {last / 1e6:.3f} s" if given else "at all"
                yield name, Debt(PROGRESS, f'no program has reported "{brief(name)}" {when}', tuple(given), last)

    def unfinished(self) -> Iterator[Debt]:
        """The programs that must end, and have not."""
        for node in self._settings.ends:
            if node in self._world.nodes and not self._has_ended(node):
                since = self._faults.changed_at + self._settings.run_time
                yield Debt(EVENTUALLY, f"the program on {node} has not come to its end", (node,), since)

    def debts(self, until: int) -> Iterator[Debt]:
        """What has been owed since `until` or earlier, except for progress and the ends of programs."""
        for (node, name), since in self._open.items():
            if since <= until:
                sentence = f'"{name}" has not come true' if node else f'no program has printed "{brief(name)}"'
                yield Debt(EVENTUALLY, sentence, (node,) if node else (), since)
        for record, (node, at) in self.records.waiting.items():
            if at > until:
                break
            yield Debt(AT_LEAST_ONCE, f'"{brief(record)}" was acknowledged and never processed', (node,), at)

    def awaited(self, since: int) -> Iterator[Debt]:
        """What the settle phase waits for, if the programs in `ends` were done at the instant `since`."""
        yield from (each for each in self.debts(since) if not self.is_overdue(each))
        yield from (debt for name, debt in self._signs_owed(since) if name not in self._stalled)

    def is_overdue(self, debt: Debt) -> bool:
        since = max(debt.since, self._faults.changed_at, self._caught_up_at if debt.check == AT_LEAST_ONCE else 0)
        if debt.check == EVENTUALLY and not debt.nodes:
            since = max(since, self._faults.changed_at + self._settings.run_time)
        return self._faults.are_over and self._world.now - since > self.patience

    def results(self, world: World, expired: Callable[[], bool]) -> tuple[CheckResult, ...]:
        late = Findings(world)
        for debt in filter(self.is_overdue, (*self.unfinished(), *self.debts(world.now))):
            if debt.check == AT_LEAST_ONCE:
                late.add(debt.check, debt.sentence, debt.nodes, at=debt.since, lasting=True)
            else:
                late.add(
                    debt.check, f"{debt.sentence} within {write_duration(self.patience)} without faults", debt.nodes
                )
        books = (late if name in (EVENTUALLY, AT_LEAST_ONCE) else self._findings for name in NAMES)
        return tuple(each.result(name, GUARANTEES[name]) for name, each in zip(NAMES, books, strict=True))

    def summary(self) -> str:
        """What the programs have stated, so that a reader sees whether the checks had anything to check."""
        records, parts = self.records, []
        if records.acknowledged or records.processed:
            parts += [
                f"{counted(len(records.acknowledged), 'record')} acknowledged",
                f"{len(records.processed):,} processed",
            ]
        if records.repeats:
            parts.append(f"{counted(records.repeats, 'time')} one was processed again")
        if self._locks.acquisitions:
            parts.append(f"a lock was taken {counted(self._locks.acquisitions, 'time')}")
        return ", ".join(parts)


def _hope(name: str) -> str:
    return f'sometimes "{name}"'


_CHECKERS = WeakValueDictionary[tuple[int, str], PromiseChecker]()
"""By the identity of a world, which its checker keeps alive, and by service."""


def checker_of(world: World, service: str) -> PromiseChecker | None:
    """None if nobody checks this world."""
    return _CHECKERS.get((id(world), service))


class PromiseSettling:
    """Waits, after all faults have ended, until each promise is kept or overdue, and then for `rest`."""

    def __init__(self, session: Running, service: str, rest: Settling) -> None:
        self._world, self._checker, self._rest = session.world, checker_of(session.world, service), rest
        self._since: int | None = None
        """When the programs that must end had ended. What is promised later is not waited for: it may never stop."""
        self._awaited: Debt | None = None

    def look(self) -> str | None:
        if (checker := self._checker) is not None:
            if self._since is None:
                self._awaited = next((each for each in checker.unfinished() if not checker.is_overdue(each)), None)
                self._since = None if self._awaited else self._world.now
            if self._since is not None:
                self._awaited = next(checker.awaited(self._since), None)
        return None if self._awaited else self._rest.look()

    def why_not(self) -> str:
        return f"the programs were still at work: {self._awaited.sentence}" if self._awaited else self._rest.why_not()


LOOK = 100_000
"""Virtual time between two looks for a lack of progress (us)."""


class ProgramWatcher:
    """Shows a violation on the screen at once. The input and the clients' timeouts pass through other services."""

    rules = NoCrash.rules + len(NAMES)
    sees_all = True

    def __init__(self, world: World, service: str, settings: PromiseSettings, clients: tuple[str, ...]) -> None:
        self._world, self._service = world, service
        self._crashes, self._promises = NoCrash(world, service), PromiseChecker(world, service, settings, clients)
        self._looked_at = 0

    @property
    def violations(self) -> tuple[str, ...]:
        broken = (each for each in self._promises.results(self._world, never) if each.findings)
        return (*self._crashes.violations, *(f"{each.name}: {each.findings[0]}" for each in broken))

    def observe(self, observation: Observation) -> None:
        if type(observation) is Turn and observation.service != self._service:
            self._promises.observe_client(observation)
        elif type(observation) is not Lost:
            self._crashes.observe(observation)
            self._promises.observe(observation)
        if observation.at >= self._looked_at + LOOK:
            self._looked_at = observation.at
            self._promises.look(self._world)
