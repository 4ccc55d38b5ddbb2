"""Check the promises of users' programs, such as "each record is processed" or "only one program holds the lock".

`PromiseChecker` observes a run, turns the programs' output into `Statement`s, and passes them to the specialized
checkers of this package. `ProgramWatcher` wraps it for the terminal UI.

Safety violations are reported as they occur. Liveness is harder, because lost work looks the same as late work. The
checker therefore tracks *debts*, which are things that a program must still do, and *signs*, which are events that must
keep recurring. A debt is a violation only once the programs have run without faults for longer than
`recovery_timeout`. The *settle phase* at the end of a run, when all faults have ended, gives them that time. A missing
progress line or leader is also a violation while the only fault is that a minority of the servers has been killed.

A *finding* is a recorded violation. A `Report` is the node, time and line of some output, and a `Lead` is a moment of
the run that a finding points to. These settings have names that do not explain themselves:

    patience   the recovery timeout, or 0 to derive it from the clients' timeouts
    lasting    how long progress must continue once it has resumed
    talking    which programs must keep sending messages: "some", "all", or "" for none
    ends       the nodes whose programs must exit, for which they get `run_time` in addition to the recovery timeout

All times are in microseconds of virtual time.
"""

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
from playground.checks import LEADER, CheckResult, Evidence, Findings, Lead, Remark, Seen, never
from playground.io import Mask, brief, write_duration
from playground.nemesis import ClientTimeouts, Lives, machine_on
from playground.usercode.hosts.program.activity import Activity
from playground.usercode.hosts.program.calls import Waiting
from playground.usercode.hosts.program.checks import (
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
from playground.usercode.hosts.program.checks.applied import Applied
from playground.usercode.hosts.program.checks.disturbances import Disturbances
from playground.usercode.hosts.program.checks.durable_output import DurableOutput, input_records_in
from playground.usercode.hosts.program.checks.elections import RUNAWAY, Elections
from playground.usercode.hosts.program.checks.leaders import Claim, Leaders
from playground.usercode.hosts.program.checks.locks import Locks, Rivals, Tenure
from playground.usercode.hosts.program.checks.records import Records
from playground.usercode.hosts.program.checks.requests import Requests
from playground.usercode.hosts.program.checks.rules import Rules
from playground.usercode.hosts.program.checks.settings import PromiseSettings
from playground.usercode.hosts.program.checks.signs import ANSWER, LINE, MESSAGE, Sign, Signs
from playground.usercode.hosts.program.checks.statements import LineReader, Report, Statement
from playground.usercode.hosts.program.checks.traces import evidence_in
from playground.usercode.hosts.program.checks.variables import RaftChecks, Steps
from playground.usercode.hosts.program.machine import ProgramMachine
from playground.usercode.hosts.program.no_crash import NoCrash
from playground.usercode.hosts.program.tracebacks import Tracebacks
from playground.usercode.hosts.variables.safety import Step

INPUT_NAME = re.compile(r"record-[0-9]+")
"""Matches the name within the value of an input record. A record without a match is named by its whole value."""
MAX_RECOVERY_TIMEOUTS = 4
"""The recovery timeouts that `longest_wait` allows for. Outstanding input adds more."""
MOST_PLACES = 3
"""The maximum number of waiting programs that a finding lists, and of source locations for each."""
LOST_RECORD_CHECKS = (AT_LEAST_ONCE, DURABLE_OUTPUT)
"""The checks that fail when a record is lost."""
USUAL_DELAY = 2_000_000
"""Work that has been outstanding for less than this does not count as a backlog.

It is also how long a restarted program is given to truncate its output files.
"""
POLL_INTERVAL = 100_000
"""The interval between polls for a lack of progress."""
_MAX_QUOTED_LINE = 200
"""The number of characters at which a line in a finding is truncated."""
_ANY_NODE = ""
"""Stands for the node of a condition or sign that any program can satisfy."""

# Advice that is added to findings.
SYNC_FIRST = "Append to the output file, and call flush() and os.fsync() before committing or acknowledging"
SYNC_DATABASE = (
    "Commit the SQLite transaction before committing or acknowledging the record. A power loss can roll back a "
    "commit, unless you set PRAGMA synchronous=EXTRA, or synchronous=FULL with journal_mode=WAL"
)
NO_PROOF = "but an error or a warning counts as work only if you match it with --processed PATTERN"


class Debt(NamedTuple):
    """Something that a program must do, but has not yet done."""

    check: str
    """The check that fails if the debt becomes overdue."""
    sentence: str
    """A description of what has not happened."""
    nodes: tuple[str, ...]
    since: int
    """When the debt arose."""
    which: str = ""
    """Distinguishes findings of the same check, as in `Finding.which`."""
    leads: tuple[Lead, ...] = ()
    """The moments of the run that a report should point to."""


class Backlog(Enum):
    """How likely an unfinished run is to fail."""

    NONE = auto()
    PENDING = auto()
    """Work is outstanding, which a correct program may still be about to do."""
    OVERDUE = auto()
    """A check has failed, or work has been outstanding without faults for over two thirds of the recovery timeout."""


class InputRequest(NamedTuple):
    """A client's request that produces a record to one of the `input` topics."""

    record: str
    at: int
    """When the request was made."""
    is_step: bool
    """Whether a step of the scenario made the request. Steps are finite, whereas a workload may continue forever."""


class PromiseChecker:
    """The `Checker` for the promises of the programs in one service. `clients` are the names of the client nodes.

    The callers drive it as follows:

    1. `attach` subscribes it to the other services. `ProgramWatcher` instead calls `observe_client` itself.
    2. During the run, `observe` receives every turn and fault, and `look` is called periodically. Both add findings.
    3. The settle phase waits for `unfinished`, `late_records` and `awaited` in turn, and then for `lasting` progress.
    4. `results` can be called at any time. It stores nothing about overdue debts, so a late program can still pass.
    """

    def __init__(self, world: World, service: str, settings: PromiseSettings, clients: tuple[str, ...]) -> None:
        self._world = world
        self._service = service
        self._settings = settings
        self._clients = clients
        self._reader = LineReader(settings)
        self._findings = Findings(world)

        # The specialized checkers and trackers.
        self.records = Records(self._findings, exactly_once=settings.exactly_once, in_order=settings.in_order)
        self._locks = Locks(self._findings, lines_repeat=bool(settings.acquired))
        self._rivals = Rivals(self._findings, settings.released)
        self._leaders = Leaders(self._findings)
        self.lives = Lives[Activity](world, service)
        self._calls = Requests()
        self._faults = Disturbances()
        self._elections = Elections()
        self._steps = Steps(world, self._observe_step)
        self._raft = RaftChecks(self._findings, settings)
        self._applied = Applied(self._findings)
        self._output = DurableOutput(settings)
        self._timeouts = ClientTimeouts()
        self.names = (*NAMES, *settings.requested_checks)
        """The names of the checks."""

        # The roles of the nodes.
        programs = [node for node in world.names if self._view_field(node, "program")]
        servers = [node for node in world.names if node not in clients]
        self._peers = tuple(node for node in servers if node in programs)
        """The servers that run a program."""
        subjects = self._peers or tuple(programs)
        self._rules = Rules(self._findings, settings.rules_path, subjects) if settings.rules else None
        redundant = () if getattr(world.wiring, "needs_every_server", False) else servers
        self._redundant_servers = tuple(node for node in redundant if node not in programs)
        """The servers without a program, of which a minority may fail without stalling the programs."""
        self._long_running = [node for node in subjects if node not in settings.ends]
        """The nodes whose programs are not expected to exit."""

        # Liveness.
        self.sometimes = {_sometimes_label(pattern): False for pattern in settings.sometimes}
        """Whether each `sometimes` condition has been true, by its label in the report."""
        self._unmet_eventually = {(_ANY_NODE, pattern): 0 for pattern in settings.eventually}
        """Since when each `eventually` condition has been false, by node and name. Patterns have `_ANY_NODE`."""
        talkers_by_setting = {"": [], "some": [_ANY_NODE], "all": self._long_running}
        talkers = talkers_by_setting[settings.talking]
        line_signs = [Sign(LINE, pattern) for pattern in settings.progress]
        message_signs = [Sign(MESSAGE, node) for node in talkers]
        self._signs = Signs(line_signs + message_signs)
        self._polled_at = 0
        self._message_counts = Counter[str]()
        """For each node, how often another program or a service had received its messages, as of the last poll."""

        # The programs' output.
        self._has_promised = False
        """Whether a line has stated something that must hold in every run, as a call of `promises` does."""
        self._tracebacks: dict[str, Tracebacks] = {}
        self._claims_counted: dict[Activity, int] = {}
        """How many leadership claims of each program incarnation have been checked."""

        # Records.
        self._caught_up_at = 0
        """When a record of the backlog was last processed."""
        self._processed_at: dict[str, int] = {}
        """When each record was last processed."""
        self._last_acknowledged_at: dict[str, int] = {}
        """When the program on each node last acknowledged a record."""
        self._pending_input: dict[tuple[str, str, int], InputRequest] = {}
        """The input requests in flight, by node, service and request ID."""
        self._input_names: dict[str, str] = {}
        """The name of each input record, by each form in which a program may print its value."""
        self._complaints: dict[str, Report] = {}
        """For each record, the last error or warning that would otherwise have counted as processing it."""

    def attach(self) -> PromiseChecker:
        """Start observing the clients of other services, register for `checker_of`, and return self."""
        services: list[str] = []
        for client in self._clients:
            services += self._world.node(client).factories
        for service in dict.fromkeys(services):
            if service != self._service:
                self._world.add_observer(Watch(self.observe_client, service, self._clients))

        _CHECKERS[id(self._world), self._service] = self
        return self

    @property
    def recovery_timeout(self) -> int:
        """How long the programs may take to recover after the last fault (us)."""
        return self._settings.patience or max(self._timeouts.recovery_timeout, self._settings.lasting)

    @property
    def lasting(self) -> int:
        """How long progress must continue (us).

        It is 0 if no progress is expected, a check has already failed, or this seed does not get a long run.
        """
        if self._findings.sentences():
            return 0
        # No sign has occurred in the future, so this yields every sign that is still expected.
        expects_progress = any(self._signs_owed(self._world.now + 1))
        if expects_progress and self._settings.is_long(self._world.seed):
            return self._settings.lasting
        return 0

    @property
    def longest_wait(self) -> int:
        """An upper bound on the length of the settle phase (us). It is 0 if there is nothing to wait for."""
        settings = self._settings
        now = self._world.now
        outstanding = (*self.unfinished(), *self.debts(now), *self.late_records(now))
        if not self._signs.latest and not outstanding and self._leaders.lost is None:
            return 0

        # Assume the maximum timeout, because clients may reveal theirs only during the settle phase.
        recovery_timeout = settings.patience or max(ClientTimeouts.MAX_RECOVERY_TIMEOUT, settings.lasting)
        timeout_count = MAX_RECOVERY_TIMEOUTS
        if settings.input:
            timeout_count += len(self._pending_input) + len(self.records.waiting)
        return timeout_count * recovery_timeout + settings.run_time + settings.lasting

    def _view_field(self, node: str, field: str) -> str:
        """Return a field of the view of a node's machine, or "" if the node or the field does not exist."""
        return getattr(self._world.view(node, self._service), field, "") if node in self._world.nodes else ""

    def _has_ended(self, node: str) -> bool:
        """Return whether the node's program has exited, or the node has none."""
        return self._view_field(node, "role") in ("ended", "failed", "idle")

    # ------------------------------------------------------------ observing

    def observe(self, seen: Observation) -> None:
        """Process a turn of this service (one machine handling one event), a fault, a crash or a boot."""
        if type(seen) is Turn:
            self._steps.observe(seen)
            self._observe_turn(seen)
            return
        self._faults.observe(seen)
        match seen:
            case Injected(_, Kill(node) | PowerLoss(node)) | Crashed(_, node) | Booted(_, node):
                self._on_program_end(node)
                self._forget_requests(node)
            case Injected(_, StopService(node, self._service)):
                self._on_program_end(node)

    def _observe_turn(self, turn: Turn) -> None:
        """Check the file writes, leadership claims, printed lines and completed requests of a turn."""
        node = turn.node
        activity = self.lives.follow(node)
        if self._output.covers(node):
            self._follow_output(turn)
        if activity is not None and len(activity.claims.made) > self._claims_counted.get(activity, 0):
            self._check_new_claims(activity, turn)

        for effect in turn.effects:
            if type(effect) is not Note:
                continue
            if effect.rule:  # The program printed this line. Other notes come from its machine.
                is_traceback = self._tracebacks.setdefault(node, Tracebacks()).take(effect.text)
                for statement in self._reader.read(effect.text, is_traceback, effect.level):
                    self._apply_statement(statement, Report(node, turn.at, effect.text, effect.task))
            elif self._view_field(node, "role") != "running":
                self._on_program_end(node)

        if node in self._clients:
            for function in self._calls.succeeded_in(turn):
                if self._settings.lasting:
                    self._signs.give(Sign(ANSWER, function), Report(node, turn.at))

    def _check_new_claims(self, activity: Activity, turn: Turn) -> None:
        """Check the leadership claims that a program has printed since the last call."""
        claims = list(activity.claims.made.items())
        new_claims = claims[self._claims_counted.get(activity, 0) :]
        self._claims_counted[activity] = len(claims)
        for (term, leader), line in new_claims:
            self._leaders.claim(Claim(term, leader or turn.node, Report(turn.node, turn.at, line)))

    def _follow_output(self, turn: Turn) -> None:
        """Track the program's output files. With `silent_output`, count the input records it receives as handled."""
        machine = machine_on(self._world, turn.node, self._service)
        if isinstance(machine, ProgramMachine):
            self._output.follow(turn.node, machine.journal)
        if self._settings.silent_output and type(turn.event) is Received:
            for record in input_records_in(getattr(turn.event.message, "data", b"")):
                self._output.handle(record, Report(turn.node, turn.at))

    def _observe_step(self, step: Step) -> None:
        """Check a change in a program's variables against the user's rules and the consensus checks."""
        if self._rules is not None:
            self._rules.take(step)
        if not self._settings.consensus or step.node not in self._peers:
            return

        self._raft.take(step)
        if sentence := self._elections.take(step, self._faults.are_over):
            cause = "None of those terms elected a leader. Check that a candidate resets its election timer"
            self._findings.add(PROGRESS, sentence, (step.node,), cause, which=RUNAWAY)

        if self._settings.leader:  # Leaders are detected from printed lines instead of variables.
            return
        has_stepped_down = step.before.leads and not step.reading.leads and not step.reading.is_midway
        if has_stepped_down:
            self._leaders.end(step.node, step.at)
        if step.is_elected:
            self._leaders.claim(Claim(str(step.reading.term), step.node, Report(step.node, step.at)))

    def _on_program_end(self, node: str) -> None:
        """Record that the program on `node` has stopped, and so holds no locks and is no longer a leader."""
        self._output.end(node)
        self._locks.end(node)
        self._rivals.end(node)
        self._leaders.end(node, self._world.now)
        self._tracebacks.pop(node, None)

    def _forget_requests(self, node: str) -> None:
        """Drop the pending input of a client that went down, because it will never receive the responses."""
        self._pending_input = {
            (client, service, request_id): request
            for (client, service, request_id), request in self._pending_input.items()
            if client != node
        }

    def _apply_statement(self, statement: Statement, report: Report) -> None:
        """Apply what a printed line states. `report` identifies the line."""
        kind, subject, holds, detail = statement
        node = report.node
        if kind != "sometimes":
            self._has_promised = True
        match kind:
            case "always" if not holds:
                sentence = f'"{subject}" does not hold'
                if detail:
                    sentence += f": {detail}"
                self._findings.add(ALWAYS, sentence, (node,), which=f'"{subject}"')
            case "never":
                line = brief(detail or "", _MAX_QUOTED_LINE)
                self._findings.add(ALWAYS, f'it printed the forbidden line "{line}"', (node,), which=f'"{subject}"')
            case "eventually" if not holds:
                self._unmet_eventually.setdefault((node, subject), report.at)
            case "eventually":
                self._unmet_eventually.pop((node, subject), None)
            case "printed":
                self._unmet_eventually.pop((_ANY_NODE, subject), None)
            case "sometimes":
                label = _sometimes_label(subject)
                self.sometimes[label] = holds or self.sometimes.get(label, False)
            case "progress":
                self._signs.give(Sign(LINE, subject), report)
            case "processed" if not holds:
                self._complaints[self._input_names.get(subject, subject)] = report
            case "acknowledged" if not holds:
                pass  # An error or a warning does not acknowledge a record.
            case _:
                self._track_statement(statement, report)

    def _track_statement(self, statement: Statement, report: Report) -> None:
        """Pass a statement about a record, a log index or a lock to the checker that tracks it."""
        kind, subject, _, detail = statement
        node = report.node
        match kind:
            case "acknowledged":
                self.records.send(subject, detail, (node, self._world.node(node).life))
                self.records.acknowledge(subject, report)
                self._last_acknowledged_at[node] = report.at
            case "processed":
                self._on_processed(self._input_names.get(subject, subject), report)
            case "applied":
                self._applied.take(subject, detail or "", report)
            case "acquired":
                self._locks.acquire(Tenure(subject, detail, report))
                self._rivals.acquire(Tenure(subject, detail, report))
            case "released":
                self._locks.release(subject, node, detail)
                self._rivals.release(subject, report)

    def _on_processed(self, record: str, report: Report) -> None:
        """Mark a record as processed. Progress on the backlog gives the remaining records more time."""
        # These queries must precede the updates at the end, after which the record is no longer waiting.
        is_oldest = next(iter(self.records.waiting), None) == record
        is_backlog = self._is_backlog(record, report.at)
        if is_backlog:  # A redelivered record may be queued behind this one.
            self._output.recovered_at = report.at
        if is_oldest or is_backlog or self._is_redone(record):
            self._caught_up_at = report.at

        self._processed_at[record] = report.at
        self.records.process(record, report)
        self._output.handle(record, report)

    def _is_backlog(self, record: str, now: int) -> bool:
        """Return whether the record has been waiting since the last fault, or for over half the recovery timeout.

        Newer records do not count, or steady work on them would excuse a missing old record forever.
        """
        acknowledgement = self.records.waiting.get(record)
        if acknowledgement is None:
            return False
        return acknowledgement.at <= self._faults.changed_at or now - acknowledgement.at > self.recovery_timeout // 2

    def _is_redone(self, record: str) -> bool:
        """Return whether the record is being reprocessed for the first time since the last fault.

        A slow consumer that lost its uncommitted work must repeat all of it before it reaches a new record. Further
        repeats do not count as progress, or a consumer stuck in a loop would be excused forever.
        """
        processed_at = self._processed_at.get(record)
        return processed_at is not None and processed_at <= self._faults.changed_at

    def observe_client(self, seen: Observation) -> None:
        """Learn the timeouts of another service's client, and which input records that service acknowledged."""
        if type(seen) is not Turn or seen.service == self._service or seen.node not in self._clients:
            return
        self._timeouts.observe(seen)
        if not self._settings.input:
            return

        for action in (seen.event, *seen.effects):
            if isinstance(action, Asked | Invoke) and getattr(action.command, "topic", None) in self._settings.input:
                self._on_input_sent(action, seen)
            elif type(action) is Answer:
                request = self._pending_input.pop((seen.node, seen.service, action.request_id), None)
                if request is not None and not isinstance(action.result, Failed | Unknown):
                    self.records.acknowledge(request.record, Report(seen.node, seen.at))

    def _on_input_sent(self, request: Asked | Invoke, turn: Turn) -> None:
        """Start tracking the record that a request produces to an input topic, if its value is a string."""
        value = getattr(request.command, "value", None)
        if not isinstance(value, str):
            return
        name_match = INPUT_NAME.search(value)
        name = name_match[0] if name_match else value
        printed_forms = (value, str(value.encode()), shortened(value))
        self._input_names |= dict.fromkeys(printed_forms, name)

        is_step = type(request) is Asked
        self._pending_input[turn.node, turn.service, request.request_id] = InputRequest(name, turn.at, is_step)
        self.records.send(name, getattr(request.command, "key", None), turn.node)

    def look(self, world: World) -> None:
        """Poll for stalls, and report them immediately.

        Waiting for the end of the run would miss a program that recovers only when a dead server returns.
        """
        if self._settings.lasting and self._polled_at < world.now < self._polled_at + POLL_INTERVAL:
            return  # The settle phase polls far more often than necessary, and may last minutes.
        self._polled_at = world.now
        if self._settings.lasting:
            self._timeouts.add_own(activity for _, activity in self.lives.all)
        if self._settings.talking:
            self._record_received_messages(world.now)

        cutoff = world.now - self.recovery_timeout
        if self._faults.changed_at >= cutoff:
            return
        for sign, debt in self._signs_owed(cutoff):
            may_be_down = self._redundant_servers if sign.kind == LINE else ()
            if self._faults.are_bearable(may_be_down):
                self._signs.stalled.add(sign)  # Report each stall only once.
                self._report_stall(debt)

        leader_debt = self._leader_owed()
        if leader_debt and leader_debt.since < cutoff and self._faults.are_bearable(self._peers):
            self._leaders.lost = None  # Report each lost leader only once.
            self._report_stall(leader_debt)

    def _record_received_messages(self, now: int) -> None:
        """Record a sign of progress for each program from which a message was received since the last poll."""
        previous_counts = self._message_counts
        self._message_counts = self.lives.heard()
        for node in self._long_running:
            if self._message_counts[node] > previous_counts[node]:
                sender = node if self._settings.talking == "all" else _ANY_NODE
                self._signs.give(Sign(MESSAGE, sender), Report(node, now))

    def _report_stall(self, debt: Debt) -> None:
        """Add a violation of the progress check for a debt that has outlasted the recovery timeout."""
        dead = " and ".join(self._faults.dead)
        excuse = f"only {dead} was down" if dead else "no faults were active"
        sentence = f"{debt.sentence}, although {excuse} for the last {write_duration(self.recovery_timeout)}"
        cause, is_deadlock = self._locate_waiting_programs(debt)
        self._findings.add(
            PROGRESS, sentence, debt.nodes, cause, leads=debt.leads, which=debt.which, is_deadlock=is_deadlock
        )

    def _locate_waiting_programs(self, debt: Debt) -> tuple[str, bool]:
        """Describe where the programs that should have acted are waiting, and return whether one is deadlocked."""
        program_nodes = {*self._long_running, *self._settings.ends}
        # The nodes of a lost record are not necessarily those that should process it.
        names_debtors = debt.nodes and debt.check not in LOST_RECORD_CHECKS and program_nodes.issuperset(debt.nodes)
        debtors = debt.nodes if names_debtors else self._long_running

        descriptions = []
        for node in debtors:
            machine = machine_on(self._world, node, self._service)
            waiting = machine.waiting() if isinstance(machine, ProgramMachine) else Waiting(())
            if waiting.deadlocks:
                return f"{node} is blocked at {waiting.deadlocks[0]} on a lock that the same thread holds", True
            if waiting.places:
                places = " and at ".join(waiting.places[:MOST_PLACES])
                descriptions.append(f"{node} is waiting at {places}")
        return "; ".join(descriptions[:MOST_PLACES]), False

    # ------------------------------------------------------------ debts

    @property
    def _has_lost_peer(self) -> bool:
        """Whether a program has ended that the others may need in order to communicate or to elect a leader."""
        return any(map(self._has_ended, self._peers or self._long_running))

    def _signs_owed(self, since: int) -> Iterator[tuple[Sign, Debt]]:
        """Yield each sign that has not occurred since `since`, with its debt, unless its programs have ended."""
        for sign in self._signs.missing_since(since):
            nodes = tuple(self._signs.latest[sign])
            if not nodes and sign.kind == MESSAGE and sign.name:
                nodes = (sign.name,)
            if nodes and all(map(self._has_ended, nodes)):
                continue
            if sign.kind == MESSAGE and self._has_lost_peer:
                continue

            last = self._signs.last(sign)
            if last is None:
                yield sign, Debt(PROGRESS, f"{sign.missing} at all", nodes, since=0, which=f"{sign.which} never")
            else:
                sentence = f"{sign.missing} since {last.at / 1e6:.3f} s"
                leads = (last.lead,) if last.line else ()
                yield sign, Debt(PROGRESS, sentence, nodes, since=last.at, which=sign.which, leads=leads)

    def _leader_owed(self) -> Debt | None:
        """Return the debt of electing a new leader, or None if no election is expected."""
        if self._leaders.lost is None or self._has_lost_peer or self._elections.has_run_away:
            return None
        if not self._settings.leader and any(self._view_field(node, "leads") for node in self._peers):
            return None  # A leader exists, but its variables may have been mid-update each time they were read.
        claim, at = self._leaders.lost
        sentence = f"no program has become leader since {claim.leader}, which led term {claim.term}, stopped leading"
        return Debt(
            PROGRESS, f"{sentence} at {at / 1e6:.3f} s", nodes=(), since=at, which="no leader", leads=(claim.lead,)
        )

    def unfinished(self) -> Iterator[Debt]:
        """Yield a debt for each program that is expected to exit and has not yet done so."""
        for node in self._settings.ends:
            if node in self._world.nodes and not self._has_ended(node):
                since = self._faults.changed_at + self._settings.run_time
                yield Debt(EVENTUALLY, f"the program on {node} did not exit", (node,), since)

    def debts(self, until: int) -> Iterator[Debt]:
        """Yield the debts that arose at or before `until` (us), except those for progress and for exiting."""
        yield from self._eventually_debts(until)
        yield from self._processing_debts(until)
        yield from self._output_debts(until)

    def _eventually_debts(self, until: int) -> Iterator[Debt]:
        """Yield a debt for each `eventually` condition that is still false."""
        for (node, name), since in self._unmet_eventually.items():
            if since > until:
                continue
            quoted_name = f'"{brief(name)}"'
            if node != _ANY_NODE:
                yield Debt(EVENTUALLY, f'"{name}" did not become true', (node,), since, which=quoted_name)
            else:
                yield Debt(EVENTUALLY, f"no program printed {quoted_name}", nodes=(), since=since, which=quoted_name)

    def _processing_debts(self, until: int) -> Iterator[Debt]:
        """Yield a debt for each record that was acknowledged but not processed."""
        for record, report in self.records.waiting.items():
            if report.at > until:
                break  # The records are in order of acknowledgement.
            sentence = f'"{brief(record)}" was acknowledged but not processed'
            leads = [report.lead] if report.line else []
            if complaint := self._complaints.get(record):
                leads.append(replace(complaint.lead, text=f"{complaint.lead.text}, {NO_PROOF}"))
            yield Debt(AT_LEAST_ONCE, sentence, (report.node,), report.at, leads=tuple(leads))

    def _output_debts(self, until: int) -> Iterator[Debt]:
        """Yield a debt for each handled record that is missing from the output files."""
        for record, report in self._output.missing().items():
            if report.at <= until:
                sentence = f'"{brief(record)}" is missing from the output files, and was not processed again'
                lead = report.lead if report.line else Lead(report.at, report.node, "fetched the record")
                yield Debt(DURABLE_OUTPUT, sentence, (report.node,), report.at, leads=(lead,))

    def late_records(self, healed_at: int) -> Iterator[str]:
        """Describe the records that may still be acknowledged after the faults, which ended at `healed_at` (us).

        Only such records can show that a consumer stopped permanently while the servers were down. The input is finite,
        so all of it counts. A program may send forever, so only its first record after the faults counts.
        """
        now = self._world.now
        if now - healed_at <= self.recovery_timeout:
            for request in self._pending_input.values():
                if request.is_step or request.at <= healed_at:
                    yield f'"{brief(request.record)}" had not yet been acknowledged'

        last_fault = self._faults.changed_at
        if self._output.has_orphans and now - last_fault < USUAL_DELAY:
            yield "a restarted program could still have truncated its output files"
        if now - last_fault < self._settings.lasting:
            for node, acknowledged_at in self._last_acknowledged_at.items():
                if acknowledged_at <= last_fault and not self._has_ended(node):
                    yield f"{node} had acknowledged no records since the last fault"

    def awaited(self, owed_at: int, signs_since: int) -> Iterator[Debt]:
        """Yield the debts that the settle phase should wait for.

        These are the debts that arose by `owed_at` and are not yet overdue, the signs that have not occurred since
        `signs_since`, and the election of a new leader.
        """
        yield from (debt for debt in self.debts(owed_at) if not self.is_overdue(debt))
        yield from (debt for _, debt in self._signs_owed(signs_since))
        if leader_debt := self._leader_owed():
            yield leader_debt

    def is_overdue(self, debt: Debt) -> bool:
        """Return whether the debt has been open without faults or progress for longer than the recovery timeout."""
        return self._time_waited(debt) > self.recovery_timeout

    def _time_waited(self, debt: Debt) -> int:
        """Return how long the debt has been open without any fault or progress (us). It is 0 during a fault."""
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
        all_debts = (*self.unfinished(), *self.debts(now), *stalls)
        debts = [debt for debt in all_debts if debt.check not in allowed]

        has_failed = any(self._findings.count(check) for check in self.names if check not in allowed)
        longest_wait = max(map(self._time_waited, debts), default=0)
        if has_failed or longest_wait > self.recovery_timeout * 2 // 3:
            return Backlog.OVERDUE

        # A consumer that is killed after an early commit looks like any other until it has rejoined its group.
        has_lost_consumer = bool(self._faults.changed_at) and any(debt.check in LOST_RECORD_CHECKS for debt in debts)
        return Backlog.PENDING if longest_wait > USUAL_DELAY or has_lost_consumer else Backlog.NONE

    # ------------------------------------------------------------ results

    def results(self, world: World, expired: Callable[[], bool]) -> tuple[CheckResult, ...]:
        """Return the current result of each check. The first result carries the evidence for all of them.

        `expired` belongs to the `Checker` protocol. It is unused, because these checks involve no search.
        """
        overdue = self._overdue_findings(world)
        results = []
        for name in self.names:
            if name in self._raft.names:
                continue
            findings = overdue if name in (EVENTUALLY, *LOST_RECORD_CHECKS) else self._findings
            results.append(findings.result(name, GUARANTEES[name]))

        results[0] = replace(results[0], seen=self._evidence())
        return tuple(map(_masked, (*results, *self._raft.results())))

    def _overdue_findings(self, world: World) -> Findings:
        """Return a new collection with a finding for each overdue debt."""
        findings = Findings(world)
        for debt in filter(self.is_overdue, (*self.unfinished(), *self.debts(world.now))):
            sentence = f"{debt.sentence} within {write_duration(self.recovery_timeout)} of fault-free operation"
            cause = ""
            is_deadlock = False
            if not findings.count(debt.check):  # Only the first finding of a check lists where the programs wait.
                cause, is_deadlock = self._locate_waiting_programs(debt)
            if debt.check == DURABLE_OUTPUT and not is_deadlock:
                cause = SYNC_DATABASE if self._output.has_database else SYNC_FIRST

            is_lasting = debt.check in LOST_RECORD_CHECKS  # A lost record is dated by when its debt arose.
            at = debt.since if is_lasting else None
            findings.add(
                debt.check,
                sentence,
                debt.nodes,
                cause,
                at=at,
                lasting=is_lasting,
                leads=debt.leads,
                which=debt.which,
                is_deadlock=is_deadlock,
            )
        return findings

    def _evidence(self) -> Evidence:
        """Return counts of what the run exercised, so that a check with nothing to check is not taken for a pass."""
        counts = [
            *self._calls.seen(),
            self._pattern_count("leader", "terms with a leader", len(self._leaders.terms), LEADER),
            self._pattern_count("acknowledged", "records acknowledged", len(self.records.acknowledged)),
            self._pattern_count("processed", RECORDS_PROCESSED, len(self.records.processed)),
            self._pattern_count("acquired", "locks taken", self._locks.acquisitions),
            Seen(PROMISE, "signs of progress", self._signs.lines),
        ]
        if self._settings.applied:
            counts += self._applied.seen()
        if self._rules:
            counts += self._rules.seen()
        if self._settings.in_order:
            counts.append(Seen(IN_ORDER, "pairs of records compared", self.records.comparisons))
        if self._locks.heartbeats:
            counts.append(Seen(HEARTBEAT, "lines taken for a holder's heartbeat", self._locks.heartbeats))

        has_work = any(count.times for count in counts)
        is_only_service = all(len(node.factories) == 1 for node in self._world.nodes.values())
        traces = evidence_in(
            self.lives.all, must_talk=len(self._peers) > 1, may_talk=is_only_service, has_work=has_work
        )
        programs = [node for node in self._world.nodes if self._view_field(node, "program")]
        have_ended = bool(programs) and all(map(self._has_ended, programs))  # Then none of them is deadlocked.
        has_property = self._settings.states_property or self._has_promised or has_work or have_ended
        return Evidence(seen=tuple(counts), has_property=has_property).plus(self._raft.evidence()).plus(traces)

    def _pattern_count(self, setting: str, label: str, times: int, kind: str = PROMISE) -> Seen:
        """Return a count for the pattern in `setting`, with a remark for the case that it never matches."""
        pattern = getattr(self._settings, setting)
        unmatched = None
        if pattern:
            fact = f'no output ever matched the {setting} pattern "{brief(pattern)}"'
            unmatched = Remark("unmatched", fact, "compare the pattern with the programs' output")
        return Seen(kind, label, times, if_never=unmatched)

    def summary(self) -> str:
        """Summarize the programs' records and locks in one line, to show whether the checks had anything to check."""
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


def _sometimes_label(name: str) -> str:
    return f'sometimes "{name}"'


_CHECKERS = WeakValueDictionary[tuple[int, str], PromiseChecker]()
"""The attached checkers, by `id(world)` and service. A checker keeps its world alive, so the ID cannot be reused."""


def checker_of(world: World, service: str) -> PromiseChecker | None:
    """Return the checker that is attached to this service of the world, or None if there is none."""
    return _CHECKERS.get((id(world), service))


class ProgramWatcher:
    """The `Watcher` that reports crashes and broken promises to the terminal UI as they occur."""

    sees_all = True
    """Receive the turns of other services too, because they carry the input and reveal the clients' timeouts."""

    def __init__(self, world: World, service: str, settings: PromiseSettings, clients: tuple[str, ...]) -> None:
        self._world = world
        self._service = service
        self._crashes = NoCrash(world, service, is_supervised=bool(getattr(settings, "restart", 0)))
        self._promises = PromiseChecker(world, service, settings, clients)
        self.rules = NoCrash.rules + len(self._promises.names)
        """The number of checks that this watcher covers."""
        self._polled_at = 0

    @property
    def violations(self) -> tuple[str, ...]:
        """The crashes so far, followed by the first finding of each failed check."""
        results = self._promises.results(self._world, expired=never)
        broken_promises = [f"{result.name}: {result.findings[0]}" for result in results if result.findings]
        return (*self._crashes.violations, *broken_promises)

    def observe(self, observation: Observation) -> None:
        """Pass an observation to the checkers, and poll for stalls at intervals of `POLL_INTERVAL`."""
        if type(observation) is Turn and observation.service != self._service:
            self._promises.observe_client(observation)
        elif type(observation) is not Lost:
            self._crashes.observe(observation)
            self._promises.observe(observation)
        if observation.at >= self._polled_at + POLL_INTERVAL:
            self._polled_at = observation.at
            self._promises.look(self._world)


def _masked(result: CheckResult) -> CheckResult:
    """Mask the secrets in a result, which can quote what a pattern has captured, or a program's variables."""
    if not result.findings:
        return result
    mask = Mask()
    findings = tuple(replace(finding, sentence=mask(finding.sentence)) for finding in result.findings)
    return replace(result, detail=mask(result.detail), findings=findings)
