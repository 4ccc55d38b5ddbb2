"""The checks of servers that people write themselves: how they behave, and what their clients see."""

from collections import Counter
from collections.abc import Callable, Iterator
from typing import Any

from msgspec.structs import replace

from algorithms.machine import Asked
from algorithms.maelstrom.protocol import encode
from nodes.observation import Observation, Turn
from nodes.world import World
from playground.checks import CheckResult, Evidence, Finding, Findings, Lead, Operation, leaders, with_guarantees
from playground.io import brief
from playground.usercode.hosts.maelstrom.client import WindDown
from playground.usercode.hosts.maelstrom.consistency import CONSISTENCY, consistency
from playground.usercode.hosts.maelstrom.evidence import has_succeeded, of_elections, of_peers, of_requests, of_servers
from playground.usercode.hosts.maelstrom.local_services import Status
from playground.usercode.hosts.maelstrom.report import Ledger, lives, overload, repeated_requests, rounded
from playground.usercode.hosts.maelstrom.rules.declared import ASSERTIONS
from playground.usercode.hosts.maelstrom.rules.results import results_of
from playground.usercode.hosts.maelstrom.server import NO_CRASH, NOT_RECORDED, PROTOCOL, Offence, Server
from playground.usercode.hosts.program import which_exception

ONE_LEADER = "one-leader"
SAME_STORE = "same-store"
AVAILABILITY = "availability"
TARGETS = "targets"

GUARANTEES: dict[str, str] = {
    NO_CRASH: "no program exits or hangs, and no class raises an exception",
    PROTOCOL: "every line is a message to an existing node, and every reply has the format that its request requires",
    ONE_LEADER: "no two servers report the `role` leader in one `term`",
    SAME_STORE: "servers that report the same `last_applied` report the same `store`",
    CONSISTENCY: "the responses are consistent with the workload's model",
    AVAILABILITY: "the fraction of successful requests meets the `availability` setting",
    TARGETS: "messages, latency and disk stay within the performance goals",
}
"""What each check guarantees, in the order of a report."""

NOTHING_SEEN = {
    ONE_LEADER: 'no leader with a term was observed; to enable this check, set `role` to "leader" and set `term`',
    SAME_STORE: "no stores were available to compare; to enable this check, set `last_applied` and `store`",
}
"""What these checks say in place of a pass."""

NAMED = 3
"""How many of the requests that were delivered twice a report names."""


class Agreement:
    """Compares what servers report. The leads of a finding are the two reports that contradict each other."""

    def __init__(self) -> None:
        self.leaders: dict[int, tuple[str, int]] = {}
        """By term: who leads it, and since when."""
        self.lacks_terms = False
        """Whether a server has led without a term."""
        self._stores: dict[int, tuple[str, Any, int]] = {}
        self.comparisons = 0
        """How often a store was compared with another."""

    def compare(self, node: str, status: Status, now: int) -> Iterator[tuple[str, Finding]]:
        """Take a server's new status. Yields the checks that it fails."""
        self.lacks_terms |= status.role == "leader" and status.term is None
        if status.role == "leader" and status.term is not None:
            other, since = self.leaders.setdefault(status.term, (node, now))
            if other != node:
                self.leaders[status.term] = node, now
                leads = (Lead(at, who, f"{who} leads term {status.term}") for who, at in ((node, now), (other, since)))
                sentence = f"{other} and {node} are both leaders of term {status.term}"
                yield ONE_LEADER, Finding(sentence, now, (other, node), leads=tuple(leads))
        if status.last_applied is not None and status.store is not None:
            self.comparisons += status.last_applied > 0 and status.last_applied in self._stores
            other, store, since = self._stores.setdefault(status.last_applied, (node, status.store, now))
            if store != status.store:
                had = brief(encode(store))
                has = brief(encode(status.store))
                entry = status.last_applied
                reports = (node, now, has), (other, since, had)
                leads = (
                    Lead(at, who, f"{who} has applied entry {entry} and has {store}") for who, at, store in reports
                )
                sentence = f"after applying entry {entry}, {other} had {had}, but {node} had {has}"
                yield SAME_STORE, Finding(sentence, now, (other, node), leads=tuple(leads))


class Conduct:
    """Checks how the servers behave, after every turn. It serves as a `Checker` and as a `Watcher`."""

    USUAL = (NO_CRASH, PROTOCOL, ONE_LEADER, SAME_STORE)

    def __init__(self, world: World, service: str) -> None:
        self._world = world
        self._service = service
        self._referee = lives(world, service)[0].shared.referee
        self.names = (*self.USUAL, *self._referee.declared.checks)
        self._is_wound_down = False
        self._findings = Findings(world)
        self._first_offences: dict[str, Offence] = {}
        """By check."""
        self._noticed: Counter[str] = Counter()
        """By node: how many of its offences have become findings."""
        self._reported: dict[str, Status] = {}
        self._agreement = Agreement()
        for node in world.names:  # The first boot is over when a checker is attached.
            self._inspect(node)

    def observe(self, observation: Observation) -> None:
        if type(observation) is Turn and observation.service == self._service:
            self._inspect(observation.node)
            self._is_wound_down |= type(observation.event) is Asked and type(observation.event.command) is WindDown

    def _inspect(self, node: str) -> None:
        machine: Any = self._world.machine(node, self._service)
        if isinstance(machine, Server) and machine.status is not self._reported.get(node):
            self._reported[node] = machine.status
            for check, finding in self._agreement.compare(node, machine.status, self._world.now):
                self._findings.add(check, finding.sentence, finding.nodes, leads=finding.leads)
        # Clients keep offences too: those of the servers that have answered them.
        own = getattr(getattr(machine, "client", machine), "lives", None)
        if own is not None:
            for offence in own.offences[self._noticed[node] :]:
                self._noticed[node] += 1
                self._add(offence)

    def _add(self, offence: Offence) -> None:
        check = offence.check
        sentence = offence.sentence.partition("\n")[0]
        which = which_exception(offence.text) if check in (NO_CRASH, ASSERTIONS) else ""
        if check in self._referee.broken:  # Its sentence names other servers too, so reports add no subject.
            sentence = f"{offence.node} {sentence}"
            which = self._referee.broken[check].attribute
        self._findings.add(
            check, sentence, (offence.node,), which=which, exception=offence.exception, is_survived=offence.is_survived
        )
        self._first_offences.setdefault(check, offence)

    @property
    def rules(self) -> int:
        """How many of the checks have had something to look at."""
        return len(self.names) - len(self._idle())

    def _idle(self) -> list[str]:
        seen = {ONE_LEADER: self._agreement.leaders, SAME_STORE: self._agreement.comparisons}
        return [name for name, anything in seen.items() if not anything and not self._findings.count(name)]

    @property
    def violations(self) -> tuple[str, ...]:
        return self._findings.sentences()

    def look(self, world: World) -> None:
        """Nothing to do: every turn is observed."""

    def results(self, world: World, expired: Callable[[], bool]) -> tuple[CheckResult, ...]:
        idle = {name: CheckResult(name, "pass", NOTHING_SEEN[name], saw_nothing=True) for name in self._idle()}
        found = (
            *(idle.get(name) or self._findings.result(name, GUARANTEES[name].replace("`", "")) for name in self.USUAL),
            *results_of(self._referee, self._findings, world.now if self._is_wound_down else None),
        )
        seen = self._evidence()
        return tuple(replace(self._with_first_offence(check), seen=seen.get(check.name)) for check in found)

    def _with_first_offence(self, check: CheckResult) -> CheckResult:
        """The result with that offence's traceback and last words. A slow computer can excuse a flood."""
        offence = self._first_offences.get(check.name)
        if offence is None:
            return check
        if offence.sentence == NOT_RECORDED:
            return _excused(check, _missing_turns(self._world, self._service))
        if offence.is_flood:
            check = _excused(check, overload(self._world, self._service))
        return check.quoting(offence.text.split("\n")[1:])

    def _evidence(self) -> dict[str, Evidence]:
        """What each check has seen work."""
        servers = lives(self._world, self._service)
        agreement = self._agreement
        of_leaders = Evidence(seen=(leaders(len(agreement.leaders)),))
        if servers[0].setup.settings.workload == "election":
            is_checked = bool(agreement.leaders) or (agreement.lacks_terms and self._is_wound_down)
            of_leaders = of_leaders.plus(of_elections(int(is_checked), agreement.lacks_terms))
        return {NO_CRASH: of_servers(servers), ONE_LEADER: of_leaders}


class Answers:
    """Checks the answers that the clients got, at the end of the run."""

    names = (CONSISTENCY, AVAILABILITY, TARGETS)

    def __init__(self, ledger: Ledger) -> None:
        self._ledger = ledger
        self._settings = ledger.settings
        self.observe = ledger.observe

    def look(self, world: World) -> None:
        """Nothing to do before the end."""

    def results(self, world: World, expired: Callable[[], bool]) -> tuple[CheckResult, ...]:
        """The three results. A slow computer can excuse lost requests and missed targets, but no wrong answer."""
        service = self._ledger.history.service
        answers = consistency(self._settings, self._ledger.history.operations, expired)
        excuse = _missing_turns(world, service) or overload(world, service)
        availability, targets = (_excused(check, excuse) for check in (self._availability(), self._targets()))
        requests = of_requests(self._settings.workload, self._ledger.history.operations)
        answered = Evidence(seen=(*requests, of_peers(lives(world, service), self._ledger.history.operations)))
        found = (
            _with_duplicates(answers, repeated_requests(world, service)),
            replace(availability, seen=answered),
            targets,
        )
        return with_guarantees(found, GUARANTEES)

    def _availability(self) -> CheckResult:
        operations = self._ledger.operations
        least = self._settings.availability
        missed = [operation for operation in operations if not has_succeeded(operation)]
        good = len(operations) - len(missed)
        sentence = f"{good} of {len(operations)} requests succeeded"
        if 100 * good >= least * len(operations):
            return CheckResult(AVAILABILITY, "pass", sentence, saw_nothing=not good)
        sentence += f" ({least:g}% required); first error: {dict(missed[0].details).get('error', 'no reply')}"
        return CheckResult(AVAILABILITY, "fail", sentence, (Finding(sentence, missed[0].invoked_at, lasting=True),))

    def _targets(self) -> CheckResult:
        figures = self._ledger.figures()
        met = list[str]()
        missed = list[str]()
        for name in ("messages_per_operation", "median_latency", "max_latency", "disk_bytes"):
            found = getattr(figures, name)
            target = getattr(self._settings, name)
            write = rounded if name.endswith("latency") else "{:g}".format
            if target:
                words = f"{name.replace('_', ' ')}: {write(found)} (target: at most {write(target)})"
                (missed if found > target else met).append(words)
        if not (missed or met):
            return CheckResult(
                TARGETS, "pass", "no goals are set; set one, as in --with max_latency=1s", saw_nothing=True
            )
        return CheckResult(TARGETS, "fail" if missed else "pass", "; ".join(missed or met))


def _missing_turns(world: World, service: str) -> str:
    """Return why the servers are not to blame if a replay has left the transcript; otherwise an empty string."""
    offences = (offence for server in lives(world, service) for offence in server.offences)
    if any(offence.sentence == NOT_RECORDED for offence in offences):
        return "the recording has only the servers' output in the saved run, and this run differs from it"
    return ""


def _excused(check: CheckResult, reason: str) -> CheckResult:
    """No verdict in place of a failure, if there is a reason that is not the servers' fault."""
    if check.verdict != "fail" or not reason:
        return check
    return CheckResult(check.name, "unknown", f"{reason}; in this run, {check.detail}")


def _with_duplicates(check: CheckResult, repeated: list[str]) -> CheckResult:
    """A failed result with a list of the requests that were delivered twice.

    A history shows a request once, so it cannot explain why it took effect twice. Requests that write a value of the
    proof are named first.
    """
    if check.verdict != "fail" or not repeated:
        return check
    proof = [part for finding in check.findings for part in finding.evidence if isinstance(part, Operation)]
    values = [
        f":{value},"
        for operation in proof
        for value in (operation.argument, operation.result)
        if isinstance(value, int)
    ]
    named = sorted(repeated, key=lambda clause: not any(value in clause for value in values))[:NAMED]
    more = [f"and {len(repeated) - NAMED:,} more"] if len(repeated) > NAMED else []
    lines = ("The history does not show these duplicates, which may be the cause:", *named, *more)
    return replace(check, detail=f"{check.detail}\n" + "\n  ".join(lines))
