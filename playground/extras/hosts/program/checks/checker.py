"""Checks what the programs of one service promise.

Whether something is lost or only late cannot be seen. So a promise about the future counts as broken only when the
programs have had a world without faults for longer than their `recovery_timeout`.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Callable, Collection, Iterator
from enum import Enum, auto
from typing import NamedTuple
from weakref import WeakValueDictionary

from msgspec.structs import replace

from algorithms.machine import Answer, Asked, Failed, Invoke, Note, Received, Unknown, counted
from cluster_playground.promises import shortened
from nodes.faults import Kill, PowerLoss, StopService
from nodes.observation import Booted, Crashed, Injected, Lost, Observation, Turn, Watch
from nodes.world import World
from playground.checks.evidence import LEADER, Evidence, Remark, Seen
from playground.checks.findings import Findings
from playground.checks.search import never
from playground.checks.verdict import CheckResult, Lead
from playground.extras.hosts.program.activity import Activity
from playground.extras.hosts.program.calls import Waiting
from playground.extras.hosts.program.checks import (
    ALWAYS,
    AT_LEAST_ONCE,
    DURABLE_OUTPUT,
    EVENTUALLY,
    GUARANTEES,
    HEARTBEAT,
    IN_ORDER,
    NAMES,
    PROGRESS,
    PROMISE,
    RECORDS_PROCESSED,
)
from playground.extras.hosts.program.checks.applied import Applied
from playground.extras.hosts.program.checks.disturbances import Disturbances
from playground.extras.hosts.program.checks.durable_output import DurableOutput, input_records_in
from playground.extras.hosts.program.checks.elections import RUNAWAY, Elections
from playground.extras.hosts.program.checks.leaders import Claim, Leaders
from playground.extras.hosts.program.checks.locks import Locks, Rivals, Tenure
from playground.extras.hosts.program.checks.records import Records
from playground.extras.hosts.program.checks.requests import Requests
from playground.extras.hosts.program.checks.rules import Rules
from playground.extras.hosts.program.checks.settings import PromiseSettings
from playground.extras.hosts.program.checks.signs import ANSWER, LINE, MESSAGE, Sign, Signs
from playground.extras.hosts.program.checks.statements import LineReader, Report, Statement
from playground.extras.hosts.program.checks.traces import evidence_in
from playground.extras.hosts.program.checks.variables import RaftChecks, Steps
from playground.extras.hosts.program.machine import ProgramMachine
from playground.extras.hosts.program.no_crash import NoCrash
from playground.extras.hosts.program.tracebacks import Tracebacks
from playground.extras.hosts.variables.safety import Step
from playground.io.escaping import brief
from playground.runs.chaos.program_lives import Lives, machine_on
from playground.runs.chaos.timeouts import ClientTimeouts
from playground.session.language import write_duration

INPUT_NAME = re.compile(r"record-[0-9]+")
"""A record of the `input` goes by this part of its value, or else by its whole value."""
MAX_RECOVERY_TIMEOUTS = 4
"""The settle phase lasts so many times the patience at most, and once more for each record left of the `input`."""
MOST_PLACES = 3
OF_LOST_RECORDS = (AT_LEAST_ONCE, DURABLE_OUTPUT)
USUAL_DELAY = 2_000_000
"""Work that has been outstanding for less than this is no backlog (us)."""
SYNC_FIRST = "Append to the output file, and call flush() and os.fsync() before committing or acknowledging"
NO_PROOF = "but an error or a warning counts as work only if you match it with --processed PATTERN"


class Debt(NamedTuple):
    """Something that a program has yet to do, since an instant (us). `sentence` says that it has not happened."""

    check: str
    sentence: str
    nodes: tuple[str, ...]
    since: int
    which: str = ""
    leads: tuple[Lead, ...] = ()


class Backlog(Enum):
    """How likely an unfinished run is to fail."""

    NONE = auto()
    PENDING = auto()
    """Work is outstanding, which a correct program may still be about to do."""
    OVERDUE = auto()
    """A check has failed, or work has been outstanding without faults for longer than the clients' timeouts."""


class InputRequest(NamedTuple):
    """A request that produces a record of the `input`, and when it was made (us)."""

    record: str
    at: int
    is_step: bool
    """Whether a step has made it. A workload, unlike the steps, may go on for ever."""


class PromiseChecker:
    """The `Checker` of the promises. `clients` are the client nodes."""

    def __init__(self, world: World, service: str, settings: PromiseSettings, clients: tuple[str, ...]) -> None:
        self._world = world
        self._service = service
        self._settings = settings
        self._reader = LineReader(settings)
        self._findings = Findings(world)
        self.records = Records(self._findings, settings.exactly_once, settings.in_order)
        self._locks = Locks(self._findings, lines_repeat=bool(settings.acquired))
        self._rivals = Rivals(self._findings, settings.released)
        self._leaders = Leaders(self._findings)
        self.lives = Lives[Activity](world, service)
        self._calls = Requests()
        self._faults = Disturbances()
        self._elections = Elections()
        self._steps = Steps(world, self._take_step)
        self._raft = RaftChecks(self._findings, settings)
        self._applied = Applied(self._findings)
        self._output = DurableOutput(settings)
        self.names = (*NAMES, *settings.requested_checks)
        programs = [node for node in world.names if self._view(node, "program")]
        servers = [node for node in world.names if node not in clients]
        self._peers = tuple(node for node in servers if node in programs)
        """The servers that run a program."""
        subjects = self._peers or tuple(programs)
        self._rules = Rules(self._findings, settings.rules_path, subjects) if settings.rules else None
        spare = () if getattr(world.wiring, "needs_every_server", False) else servers
        self._spare = tuple(node for node in spare if node not in programs)
        """The servers of which the programs can do without a minority."""
        self._endless = [node for node in self._peers or programs if node not in settings.ends]
        self._timeouts = ClientTimeouts()
        self.sometimes = {_hope(pattern): False for pattern in settings.sometimes}
        """For the report of the run: whether each has been true."""
        self._open = {("", each): 0 for each in settings.eventually}
        """By node and name: since when an `eventually` has been false. Patterns have no node."""
        talkers = {"": [], "some": [""], "all": self._endless}[settings.talking]
        lines = (Sign(LINE, pattern) for pattern in settings.progress)
        self._signs = Signs([*lines, *(Sign(MESSAGE, node) for node in talkers)])
        self._looked_at = 0
        self._heard = Counter[str]()
        self._tracebacks: dict[str, Tracebacks] = {}
        self._claims_taken: dict[Activity, int] = {}
        self._caught_up_at = 0
        """When a record of the backlog was last processed."""
        self._processed_at: dict[str, int] = {}
        """By record: when it was last processed."""
        self._senders: dict[str, int] = {}
        """By node: when its program has last acknowledged a record."""
        self._requests: dict[tuple[str, str, int], InputRequest] = {}
        """The input that is under way, by node, service and number of the request."""
        self._names: dict[str, str] = {}
        """The name of each record of the input, by the ways in which a program may print its whole value."""
        self._complaints: dict[str, Report] = {}
        """By record: the last line that would have shown its work, if it were no error or warning."""
        self._clients = clients

    def attach(self) -> PromiseChecker:
        """Observe the clients of the other services too, and be the one that `checker_of` finds. Returns itself."""
        services = (service for client in self._clients for service in self._world.node(client).factories)
        for service in dict.fromkeys(services):
            if service != self._service:
                self._world.add_observer(Watch(self.observe_client, service, self._clients))
        _CHECKERS[id(self._world), self._service] = self
        return self

    @property
    def recovery_timeout(self) -> int:
        """Microseconds."""
        return self._settings.patience or max(self._timeouts.recovery_timeout, self._settings.lasting)

    @property
    def lasting(self) -> int:
        """For how long progress has to go on (us); 0 if none is expected, or a check has already failed."""
        is_expected = not self._findings.sentences() and any(self._signs_owed(self._world.now + 1))
        return self._settings.lasting if is_expected and self._settings.is_long(self._world.seed) else 0

    @property
    def longest_wait(self) -> int:
        """For the whole settle phase (us). Clients may announce their timeouts only during it."""
        settings = self._settings
        now = self._world.now
        debts = (*self.unfinished(), *self.debts(now), *self.late_records(now))
        if not self._signs.latest and not debts and self._leaders.lost is None:
            return 0
        recovery_timeout = settings.patience or max(ClientTimeouts.MAX_RECOVERY_TIMEOUT, settings.lasting)
        timeouts = MAX_RECOVERY_TIMEOUTS
        if settings.input and settings.awaits_late_records:
            timeouts += len(self._requests) + len(self.records.waiting)
        return timeouts * recovery_timeout + settings.run_time + settings.lasting

    def _view(self, node: str, field: str) -> str:
        return getattr(self._world.view(node, self._service), field, "") if node in self._world.nodes else ""

    def _has_ended(self, node: str) -> bool:
        return self._view(node, "role") in ("ended", "failed", "idle")

    # ------------------------------------------------------------ observing

    def observe(self, seen: Observation) -> None:
        if type(seen) is Turn:
            self._steps.observe(seen)
            self._take_turn(seen)
            return
        self._faults.observe(seen)
        match seen:
            case Injected(_, Kill(node) | PowerLoss(node)) | Crashed(_, node) | Booted(_, node):
                self._end(node)
                self._forget_requests(node)
            case Injected(_, StopService(node, self._service)):
                self._end(node)

    def _take_turn(self, turn: Turn) -> None:
        node = turn.node
        activity = self.lives.follow(turn.node)
        if self._output.covers(node):
            self._follow_output(turn)
        if activity is not None and len(activity.claims.made) > (taken := self._claims_taken.get(activity, 0)):
            self._claims_taken[activity] = len(activity.claims.made)
            for (term, leader), line in list(activity.claims.made.items())[taken:]:
                self._leaders.claim(Claim(term, leader or node, Report(node, turn.at, line)))
        for effect in turn.effects:
            if type(effect) is Note and effect.rule:
                is_traceback = self._tracebacks.setdefault(node, Tracebacks()).take(effect.text)
                for statement in self._reader.read(effect.text, is_traceback, effect.level):
                    self._take(statement, Report(node, turn.at, effect.text, effect.task))
            elif type(effect) is Note and self._view(node, "role") != "running":
                self._end(node)
        for function in self._calls.succeeded_in(turn) if node in self._clients else ():
            if self._settings.lasting:
                self._signs.give(Sign(ANSWER, function), Report(node, turn.at))

    def _follow_output(self, turn: Turn) -> None:
        machine = machine_on(self._world, turn.node, self._service)
        if isinstance(machine, ProgramMachine):
            self._output.follow(turn.node, machine.journal)
        if self._settings.silent_output and type(turn.event) is Received:
            for record in input_records_in(getattr(turn.event.message, "data", b"")):
                self._output.handle(record, Report(turn.node, turn.at))

    def _take_step(self, step: Step) -> None:
        if self._rules is not None:
            self._rules.take(step)
        if self._settings.consensus and step.node in self._peers:
            self._raft.take(step)
            if sentence := self._elections.take(step, self._faults.are_over):
                cause = "None of those terms elected a leader. Check that a candidate resets its election timer"
                self._findings.add(PROGRESS, sentence, (step.node,), cause, which=RUNAWAY)
            has_stepped_down = step.before.leads and not step.reading.leads and not step.reading.is_midway
            if has_stepped_down and not self._settings.leader:
                self._leaders.end(step.node, step.at)
            if step.is_elected and not self._settings.leader:
                self._leaders.claim(Claim(str(step.reading.term), step.node, Report(step.node, step.at)))

    def _end(self, node: str) -> None:
        self._output.end(node)
        self._locks.end(node)
        self._rivals.end(node)
        self._leaders.end(node, self._world.now)
        self._tracebacks.pop(node, None)

    def _forget_requests(self, node: str) -> None:
        """A client that has gone down will never hear their answers."""
        self._requests = {key: request for key, request in self._requests.items() if key[0] != node}

    def _take(self, statement: Statement, report: Report) -> None:
        kind, subject, holds, detail = statement
        node = report.node
        at = report.at
        match kind:
            case "always" if not holds:
                explained = f": {detail}" if detail else ""
                self._findings.add(ALWAYS, f'"{subject}" does not hold{explained}', (node,), which=f'"{subject}"')
            case "never":
                sentence = f'it printed the forbidden line "{brief(detail or "", 200)}"'
                self._findings.add(ALWAYS, sentence, (node,), which=f'"{subject}"')
            case "eventually" if not holds:
                self._open.setdefault((node, subject), at)
            case "eventually" | "printed":
                self._open.pop((node if kind == "eventually" else "", subject), None)
            case "sometimes":
                self.sometimes[_hope(subject)] = holds or self.sometimes.get(_hope(subject), False)
            case "progress":
                self._signs.give(Sign(LINE, subject), report)
            case "processed" if not holds:
                self._complaints[self._names.get(subject, subject)] = report
            case "acknowledged" if not holds:
                pass
            case _:
                self._enter(statement, report)

    def _enter(self, statement: Statement, report: Report) -> None:
        """Take a statement about a record, an index or a lock."""
        kind, subject, _, detail = statement
        node = report.node
        at = report.at
        match kind:
            case "acknowledged":
                self.records.send(subject, detail, (node, self._world.node(node).life))
                self.records.acknowledge(subject, report)
                self._senders[node] = at
            case "processed":
                subject = self._names.get(subject, subject)
                is_oldest = next(iter(self.records.waiting), None) == subject
                is_backlog = self._is_backlog(subject, at)
                if is_backlog:  # A record that is delivered again may be queued behind this one.
                    self._output.recovered_at = at
                if is_oldest or is_backlog or self._is_redone(subject):
                    self._caught_up_at = at
                self._processed_at[subject] = at
                self.records.process(subject, report)
                self._output.handle(subject, report)
            case "applied":
                self._applied.take(subject, detail or "", report)
            case "acquired":
                self._locks.acquire(Tenure(subject, detail, report))
                self._rivals.acquire(Tenure(subject, detail, report))
            case "released":
                self._locks.release(subject, node, detail)
                self._rivals.release(subject, report)

    def _is_backlog(self, record: str, now: int) -> bool:
        """Work on new records must not excuse for ever that an old one is missing."""
        report = self.records.waiting.get(record)
        return report is not None and (
            report.at <= self._faults.changed_at or now - report.at > self.recovery_timeout // 2
        )

    def _is_redone(self, record: str) -> bool:
        """Whether this is the first repeat of the record since the last fault.

        A slow consumer that has lost its uncommitted work must repeat all of it before it gets to a new record. Further
        repeats are no progress, or a consumer that goes round in circles would be excused for ever.
        """
        before = self._processed_at.get(record)
        return self._settings.awaits_late_records and before is not None and before <= self._faults.changed_at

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
                    self._requests[seen.node, seen.service, each.request_id] = InputRequest(
                        name, seen.at, type(each) is Asked
                    )
                    self.records.send(name, getattr(each.command, "key", None), seen.node)
            elif type(each) is Answer:
                request = self._requests.pop((seen.node, seen.service, each.request_id), None)
                if request is not None and not isinstance(each.result, Failed | Unknown):
                    self.records.acknowledge(request.record, Report(seen.node, seen.at))

    def look(self, world: World) -> None:
        """A lack of progress counts at once, because the program may recover when a dead server returns."""
        if self._settings.lasting and self._looked_at < world.now < self._looked_at + LOOK:
            return  # The settle phase asks far more often, and may last minutes.
        self._looked_at = world.now
        if self._settings.lasting:
            self._timeouts.add_own(life for _, life in self.lives.all)
        if self._settings.talking:
            self._listen(world.now)
        since = world.now - self.recovery_timeout
        if self._faults.changed_at >= since:
            return
        for sign, debt in self._signs_owed(since):
            if self._faults.are_bearable(self._spare if sign.kind == LINE else ()):
                self._signs.stalled.add(sign)
                self._report_stall(debt)
        if (lost := self._leader_owed()) and lost.since < since and self._faults.are_bearable(self._peers):
            self._leaders.lost = None
            self._report_stall(lost)

    def _listen(self, now: int) -> None:
        before = self._heard
        self._heard = self.lives.heard()
        for node in self._endless:
            if self._heard[node] > before[node]:
                self._signs.give(Sign(MESSAGE, node if self._settings.talking == "all" else ""), Report(node, now))

    def _report_stall(self, debt: Debt) -> None:
        dead = " and ".join(self._faults.dead)
        excuse = f"only {dead} was down" if dead else "no faults were active"
        sentence = f"{debt.sentence}, although {excuse} for the last {write_duration(self.recovery_timeout)}"
        cause, is_deadlock = self._whereabouts(debt)
        self._findings.add(
            PROGRESS, sentence, debt.nodes, cause, leads=debt.leads, which=debt.which, is_deadlock=is_deadlock
        )

    def _whereabouts(self, debt: Debt) -> tuple[str, bool]:
        """Where the programs wait that should have acted, and whether one of them waits for itself."""
        is_personal = debt.check not in OF_LOST_RECORDS and {*debt.nodes} <= {*self._endless, *self._settings.ends}
        found = []
        for node in (debt.nodes if is_personal else ()) or self._endless:
            machine = machine_on(self._world, node, self._service)
            waiting = machine.waiting() if isinstance(machine, ProgramMachine) else Waiting(())
            if waiting.deadlocks:
                return f"{node} is blocked at {waiting.deadlocks[0]} on a lock that the same thread holds", True
            if waiting.places:
                found.append(f"{node} is waiting at {' and at '.join(waiting.places[:MOST_PLACES])}")
        return "; ".join(found[:MOST_PLACES]), False

    # ------------------------------------------------------------ what is owed

    @property
    def _has_broken_up(self) -> bool:
        """Whether a program has ended on which the others may depend, to be heard or to be elected."""
        return any(map(self._has_ended, self._peers or self._endless))

    def _signs_owed(self, since: int) -> Iterator[tuple[Sign, Debt]]:
        for sign in self._signs.missing_since(since):
            last = self._signs.last(sign)
            givers = tuple(self._signs.latest[sign]) or ((sign.name,) if sign.kind == MESSAGE and sign.name else ())
            if (givers and all(map(self._has_ended, givers))) or (sign.kind == MESSAGE and self._has_broken_up):
                continue
            if last is None:
                yield sign, Debt(PROGRESS, f"{sign.missing} at all", givers, 0, f"{sign.which} never")
            else:
                sentence = f"{sign.missing} since {last.at / 1e6:.3f} s"
                leads = (last.lead,) if last.line else ()
                yield sign, Debt(PROGRESS, sentence, givers, last.at, sign.which, leads)

    def _leader_owed(self) -> Debt | None:
        if self._leaders.lost is None or self._has_broken_up or self._elections.has_run_away:
            return None
        if not self._settings.leader and any(self._view(node, "leads") for node in self._peers):
            return None  # Its variables may be in the middle of an update whenever they are read.
        claim, at = self._leaders.lost
        sentence = f"no program has become leader since {claim.leader}, which led term {claim.term}, stopped leading"
        return Debt(PROGRESS, f"{sentence} at {at / 1e6:.3f} s", (), at, "no leader", (claim.lead,))

    def unfinished(self) -> Iterator[Debt]:
        """The programs that must end, and have not."""
        for node in self._settings.ends:
            if node in self._world.nodes and not self._has_ended(node):
                since = self._faults.changed_at + self._settings.run_time
                yield Debt(EVENTUALLY, f"the program on {node} did not exit", (node,), since)

    def debts(self, until: int) -> Iterator[Debt]:
        """What has been owed since `until` or earlier, except for progress and the ends of programs."""
        for (node, name), since in self._open.items():
            if since <= until:
                sentence = f'"{name}" did not become true' if node else f'no program printed "{brief(name)}"'
                yield Debt(EVENTUALLY, sentence, (node,) if node else (), since, f'"{brief(name)}"')
        for record, report in self.records.waiting.items():
            if report.at > until:
                break
            sentence = f'"{brief(record)}" was acknowledged but not processed'
            leads = [report.lead] if report.line else []
            if complaint := self._complaints.get(record):
                leads.append(replace(complaint.lead, text=f"{complaint.lead.text}, {NO_PROOF}"))
            yield Debt(AT_LEAST_ONCE, sentence, (report.node,), report.at, leads=tuple(leads))
        for record, report in self._output.missing().items():
            if report.at <= until:
                sentence = f'"{brief(record)}" is missing from the output files, and was not processed again'
                lead = report.lead if report.line else Lead(report.at, report.node, "fetched the record")
                yield Debt(DURABLE_OUTPUT, sentence, (report.node,), report.at, leads=(lead,))

    def late_records(self, healed_at: int) -> Iterator[str]:
        """Says which records may yet be acknowledged after the faults, which have ended at `healed_at` (us).

        Only such records show that a consumer has stopped for good while the servers were down. The input is finite, so
        all of it counts. A program may send for ever, so only its first record does.
        """
        if not self._settings.awaits_late_records:
            return
        now = self._world.now
        if now - healed_at <= self.recovery_timeout:
            for request in self._requests.values():
                if request.is_step or request.at <= healed_at:
                    yield f'"{brief(request.record)}" had not yet been acknowledged'
        last_fault = self._faults.changed_at
        if self._output.has_orphans and now - last_fault < USUAL_DELAY:
            yield "a restarted program could still have truncated its output files"
        if now - last_fault < self._settings.lasting:
            for node, acknowledged_at in self._senders.items():
                if acknowledged_at <= last_fault and not self._has_ended(node):
                    yield f"{node} had acknowledged no records since the last fault"

    def awaited(self, owed_at: int, signs_since: int) -> Iterator[Debt]:
        """What the settle phase waits for: what was owed at the first instant, and signs from the second on."""
        yield from (debt for debt in self.debts(owed_at) if not self.is_overdue(debt))
        yield from (debt for _, debt in self._signs_owed(signs_since))
        yield from filter(None, [self._leader_owed()])

    def is_overdue(self, debt: Debt) -> bool:
        return self._time_waited(debt) > self.recovery_timeout

    def _time_waited(self, debt: Debt) -> int:
        """Return how long the debt has been open without any fault or progress (us)."""
        since = max(debt.since, self._faults.changed_at)
        if debt.check == AT_LEAST_ONCE:
            since = max(since, self._caught_up_at)
        if debt.check == DURABLE_OUTPUT:
            since = max(since, self._output.recovered_at)
        if debt.check == EVENTUALLY and not debt.nodes:
            since = max(since, self._faults.changed_at + self._settings.run_time)
        return self._world.now - since if self._faults.are_over else 0

    def backlog(self, allowed: Collection[str] = ()) -> Backlog:
        """Estimate whether the run is heading for a failure of a check that is not `allowed` to fail."""
        now = self._world.now
        stalls = (debt for _, debt in self._signs_owed(now))
        debts = [debt for debt in (*self.unfinished(), *self.debts(now), *stalls) if debt.check not in allowed]
        has_failed = any(self._findings.count(check) for check in self.names if check not in allowed)
        waited = max(map(self._time_waited, debts), default=0)
        if has_failed or waited > self.recovery_timeout * 2 // 3:
            return Backlog.OVERDUE
        # A consumer that is killed after an early commit looks like any other until it has rejoined its group.
        has_lost_consumer = bool(self._faults.changed_at) and any(debt.check in OF_LOST_RECORDS for debt in debts)
        return Backlog.PENDING if waited > USUAL_DELAY or has_lost_consumer else Backlog.NONE

    def results(self, world: World, expired: Callable[[], bool]) -> tuple[CheckResult, ...]:
        late = Findings(world)
        for debt in filter(self.is_overdue, (*self.unfinished(), *self.debts(world.now))):
            sentence = f"{debt.sentence} within {write_duration(self.recovery_timeout)} of fault-free operation"
            cause, is_deadlock = ("", False) if late.count(debt.check) else self._whereabouts(debt)
            if debt.check == DURABLE_OUTPUT and not is_deadlock:
                cause = SYNC_FIRST
            at, lasting = (debt.since, True) if debt.check in OF_LOST_RECORDS else (None, False)
            late.add(
                debt.check, sentence, debt.nodes, cause, at, lasting, debt.leads, debt.which, is_deadlock=is_deadlock
            )
        own = (name for name in self.names if name not in self._raft.names)
        books = {name: late if name in (EVENTUALLY, *OF_LOST_RECORDS) else self._findings for name in own}
        first, *others = (book.result(name, GUARANTEES[name]) for name, book in books.items())
        return replace(first, seen=self._evidence()), *others, *self._raft.results()

    def _evidence(self) -> Evidence:
        """A pattern that never matches has checked nothing."""
        settings = self._settings

        def counted_by(key: str, name: str, times: int, kind: str = PROMISE) -> Seen:
            fact = f'no output ever matched the {key} pattern "{brief(getattr(settings, key))}"'
            unmatched = Remark("unmatched", fact, "compare the pattern with the programs' output")
            return Seen(kind, name, times, if_never=unmatched if getattr(settings, key) else None)

        comparisons = self._applied.seen() if settings.applied else ()
        seen: tuple[Seen, ...] = (
            *self._calls.seen(),
            counted_by("leader", "terms with a leader", len(self._leaders.terms), LEADER),
            counted_by("acknowledged", "records acknowledged", len(self.records.acknowledged)),
            counted_by("processed", RECORDS_PROCESSED, len(self.records.processed)),
            counted_by("acquired", "locks taken", self._locks.acquisitions),
            Seen(PROMISE, "signs of progress", self._signs.lines),
            *comparisons,
            *(self._rules.seen() if self._rules else ()),
        )
        if settings.in_order:
            seen += (Seen(IN_ORDER, "pairs of records compared", self.records.comparisons),)
        if self._locks.heartbeats:
            seen += (Seen(HEARTBEAT, "lines taken for a holder's heartbeat", self._locks.heartbeats),)
        has_work = any(part.times for part in seen)
        are_alone = all(len(node.factories) == 1 for node in self._world.nodes.values())
        traces = evidence_in(self.lives.all, len(self._peers) > 1, are_alone, has_work)
        return Evidence(seen=seen).plus(self._raft.evidence()).plus(traces)

    def summary(self) -> str:
        """What the programs have stated, so that a reader sees whether the checks had anything to check."""
        records = self.records
        parts = []
        if records.acknowledged or records.processed:
            parts += [
                f"{counted(len(records.acknowledged), 'record')} acknowledged",
                f"{len(records.processed):,} processed",
            ]
        if records.repeats:
            parts.append(counted(records.repeats, "duplicate"))
        if self._locks.acquisitions:
            parts.append(f"a lock was acquired {counted(self._locks.acquisitions, 'time')}")
        return ", ".join(parts)


def _hope(name: str) -> str:
    return f'sometimes "{name}"'


_CHECKERS = WeakValueDictionary[tuple[int, str], PromiseChecker]()
"""By the identity of a world, which its checker keeps alive, and by service."""


def checker_of(world: World, service: str) -> PromiseChecker | None:
    """None if nobody checks this world."""
    return _CHECKERS.get((id(world), service))


LOOK = 100_000
"""Virtual time between two looks for a lack of progress (us)."""


class ProgramWatcher:
    """Shows a violation on the screen at once. The input and the clients' timeouts pass through other services."""

    sees_all = True

    def __init__(self, world: World, service: str, settings: PromiseSettings, clients: tuple[str, ...]) -> None:
        self._world = world
        self._service = service
        self._crashes = NoCrash(world, service, bool(getattr(settings, "restart", 0)))
        self._promises = PromiseChecker(world, service, settings, clients)
        self.rules = NoCrash.rules + len(self._promises.names)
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
