"""The results of checks, in the form that reports display.

A *check* tests one property of a run, such as linearizability. It produces a `CheckResult`, whose verdict is `pass`,
`fail` or `unknown`. `unknown` never counts as a pass. A failed result lists `Finding`s, one for each violation, and a
finding may have `Lead`s, which point the `why` command to earlier *turns* (a node's handling of one event).

A scenario may expect a check to fail. `CheckResult.verdict` then shows whether that expectation was met, and `found`
keeps the check's own verdict. To ask whether the property held, use `holds`, which takes both into account.

The module also turns the outcome of the linearizability search into a result (`linearizability_result`).

These records appear in the JSON report. Their texts may contain users' keys and values, so they are escaped before
they reach a terminal: `visible` escapes all line breaks, and `visible_sentence` keeps those of a traceback.
Times are microseconds of virtual time.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import Literal

from msgspec.structs import force_setattr, replace

from algorithms.machine import Record, counted
from playground.checks.counterexample import Counterexample
from playground.checks.drawing import abbreviate, describe_operation, draw, format_alternatives
from playground.checks.evidence import Evidence
from playground.checks.histories.history import Operation
from playground.checks.holds import Holds, Verdict, as_holds, as_verdict
from playground.checks.linearizability import check_linearizable
from playground.checks.model import value_text
from playground.checks.search import never
from playground.io import visible, visible_sentence
from playground.text import join_with_and

LINEARIZABLE = "linearizable"
"""The name of the linearizability check."""
LINEARIZABILITY_GUARANTEE = (
    "the clients' results could all have come from a single copy of the data (Herlihy and Wing 1990)"
)
"""The guarantee that the linearizability check verifies."""
MAX_FINDINGS = 3
"""The maximum number of findings that a result keeps."""


class Lead(Record, frozen=True):
    """An earlier turn that helps explain a finding, such as one in which `node` should have sent a message."""

    at: int
    node: str
    text: str


class Finding(Record, frozen=True):
    """One violation that a check found.

    `sentence` describes the violation, and `nodes` are the nodes involved. `at` is None if the violation has no single
    moment. `cause` is the cause as far as the check knows it: a noun phrase or a clause that can follow "cause:".
    """

    sentence: str
    at: int | None = None
    nodes: tuple[str, ...] = ()
    cause: str = ""
    lasting: bool = False
    """Whether `at` is only the start of the violation, so that its cause may come later.

    For a lost write, for example, `at` is when the write was acknowledged.
    """
    evidence: tuple[Record, ...] = ()
    """The operations that prove the violation, if the check knows them."""
    leads: tuple[Lead, ...] = ()
    """The turns that may explain the violation, newest first. The `why` command displays them."""
    which: str = ""
    """A signature that distinguishes this failure from others of its check, such as `KeyError in a.py, line 5`.

    It contains no times, nodes or values.
    """
    is_minor: bool = False
    """Whether the violation may be harmless, like a thread that dies of a lost connection.

    A search for failures looks for more serious ones first.
    """
    exception: str = ""
    """The name of the exception that terminated a user's program, server or rule, if any."""
    missed: tuple[str, ...] = ()
    """The written values, as text, that a stale read without `evidence` is missing. `why` traces their writes."""
    is_deadlock: bool = False
    """Whether a program waits for a lock that it holds itself, so that more time would not help."""
    is_survived: bool = False
    """Whether an exception terminated only a thread or a task, rather than the whole program."""
    weakness: str = ""
    """The name of the documented weakness that caused this violation, if any. Any `leads` end with its origin."""
    topic: str = ""
    """The topic in which the violation occurred, if it concerns only one."""
    group: str = ""
    """The consumer group that the violation concerns, if any."""
    records: int = 0
    """How many of that group's records it concerns."""

    def __post_init__(self) -> None:
        """Escape the texts, so that a user's key or value in them cannot start a new line of a report."""
        # The record is frozen, so plain assignment would raise.
        force_setattr(self, "sentence", visible_sentence(self.sentence))
        force_setattr(self, "cause", visible(self.cause))

    def __str__(self) -> str:
        """Format the finding for programs, as "TIME, NODES: SENTENCE; cause: CAUSE" without any empty parts."""
        time = "" if self.at is None else _format_time(self.at)
        location = ", ".join(filter(None, (time, *self.nodes)))

        text = self._sentence_with_cause()
        return f"{location}: {text}" if location else text

    def _sentence_with_cause(self) -> str:
        """Return the sentence, followed by the cause if that is known."""
        if self.cause:
            return f"{self.sentence}; cause: {self.cause}"
        return self.sentence

    def operations(self, most: int) -> list[Operation]:
        """Return the last `most` operations of the evidence, in order. `most` must be at least 2.

        The operation that ends at the time of the finding is the one that the finding is about. If it is too early to
        be among them, it replaces the first of them.
        """
        operations = [record for record in self.evidence if isinstance(record, Operation)]
        omitted = operations[:-most]
        omitted_culprits = [operation for operation in omitted if operation.ended_at == self.at]
        if not omitted_culprits:
            return operations[-most:]

        remaining_places = most - 1
        return [omitted_culprits[-1], *operations[-remaining_places:]]

    @property
    def in_words(self) -> str:
        """The finding as one line for human readers."""
        text = self._sentence_with_cause()
        location = self._location()
        return f"{location}, {text}" if location else text

    def as_failure_of(self, check: str) -> str:
        """Format the finding as whole sentences that start with the name of the check that failed."""
        opening = f"The check `{check}` failed {self._location()}".rstrip()
        text = f"{opening}: {self.sentence.removesuffix('.')}."
        if self.cause:
            text += f" Cause: {self.cause.removesuffix('.')}."
        return text

    def _location(self) -> str:
        """Format the time and the place. The nodes are listed only if the sentence names none of them."""
        location = []
        if self.at is not None:
            location.append(f"at {_format_time(self.at)}")
        names_a_node = any(node in self.sentence for node in self.nodes)
        if self.nodes and not names_a_node:
            location.append(f"on {join_with_and(self.nodes)}")
        return " ".join(location)


class CheckResult(Record, frozen=True):
    """The verdict of one check with its explanation, and for a `fail` the first findings.

    The run fills in `service` and `rule`. Checks of the run as a whole have no service.
    """

    name: str
    verdict: Verdict
    detail: str
    findings: tuple[Finding, ...] = ()
    service: str = ""
    rule: str = ""
    """The check's id: its system and its name, as in `raft.election-safety`."""
    promise: str = ""
    """What the check guarantees, with the paper's section if there is one."""
    expected: Literal["pass", "fail", "either"] = "pass"
    """What the scenario expects: `fail` if it lists the check in `fails`, and `either` if the check may fail."""
    found: Verdict | None = None
    """The check's original verdict, if the scenario's expectation has replaced it in `verdict`."""
    total: int = 0
    """The number of findings, including those that were not kept, or 0 if they were not counted."""
    quoted: int = 0
    """The number of lines at the end of `detail` that are a program's own output, such as a traceback."""
    saw_nothing: bool = False
    """Whether the check passed only because the run had nothing to check. Reports then show no check mark."""
    seen: Evidence | None = None
    """The activity that the check observed, and the activity that a pass requires. Checks of users' code set it."""
    preface: str = ""
    """The text that an expectation has prepended to the check's own `detail`, for consumers of the JSON report."""
    began_at: tuple[int, ...] = ()
    """The start time of each `lasting` finding, including those that were not kept. Empty if not recorded."""

    def quoting(self, lines: Sequence[str]) -> CheckResult:
        """Return a copy with these lines of a program's output appended to `detail`.

        The lines are escaped and indented, so that none can be mistaken for a line of the report itself.
        """
        detail = self.detail
        for line in lines:
            indent = "" if line.startswith("  ") else "  "
            escaped = visible(line.expandtabs(2))
            detail += f"\n{indent}{escaped}"
        return replace(self, detail=detail, quoted=self.quoted + len(lines))

    @property
    def sign(self) -> str:
        """The mark that reports display: the verdict, or `nothing` for a pass with nothing to check."""
        return "nothing" if self.saw_nothing and self.verdict == "pass" else self.verdict

    @property
    def holds(self) -> Holds:
        """Whether the checked property held, regardless of what was expected, or None if that is undecided."""
        return as_holds(self.found or self.verdict)

    held = holds  # An alias that matches the key in a run's JSON report.

    @property
    def is_expected_failure(self) -> bool:
        """Whether the property was violated, and the scenario requires or allows that."""
        return self.holds is False and self.expected != "pass"

    @property
    def printable(self) -> str:
        """`detail`, escaped for a terminal.

        Only a drawing of operations and quoted output keep their line breaks. Any others come from users' data.
        """
        for finding in self.findings:
            if any(isinstance(record, Operation) for record in finding.evidence):
                return self.detail  # The detail is a drawing of these operations.

        # Split off the last `quoted` lines. Any line break before them is escaped as part of the sentence.
        sentence, *quoted_lines = self.detail.rsplit("\n", self.quoted)
        return "\n".join((visible_sentence(sentence), *map(visible, quoted_lines)))

    @property
    def own_detail(self) -> str:
        """The check's own explanation: `printable` without the `preface`."""
        return self.printable.removeprefix(self.preface)

    @property
    def violations(self) -> tuple[Finding, ...]:
        """The findings or, for a check that failed without any, a single finding made from `detail`."""
        if self.findings:
            return self.findings
        if self.verdict == "fail":
            return (Finding(self.detail),)
        return ()


def in_total(count: int) -> str:
    """Return the suffix " (N in total)" that follows the first of `count` findings, or "" for fewer than two."""
    return f" ({count} in total)" if count > 1 else ""


def with_guarantees(results: Iterable[CheckResult], guarantees: Mapping[str, str]) -> tuple[CheckResult, ...]:
    """Set the `promise` of each failed result, so that a report can state which guarantee was violated.

    `guarantees` maps the name of each check to its guarantee.
    """
    completed = []
    for result in results:
        if result.verdict == "fail":
            completed.append(replace(result, promise=guarantees[result.name]))
        else:
            completed.append(result)
    return tuple(completed)


def linearizability_result(operations: Iterable[Operation], expired: Callable[[], bool] = never) -> CheckResult:
    """Check whether the clients' history is linearizable. The search stops early once `expired` returns True."""
    outcome = check_linearizable(operations, expired)

    counterexample = outcome.witness
    if counterexample is not None:
        drawing = draw(counterexample)
        finding = _describe_counterexample(counterexample)
        return CheckResult(LINEARIZABLE, "fail", detail=drawing, findings=(finding,), promise=LINEARIZABILITY_GUARANTEE)

    detail = f"{counted(outcome.operations, 'operation')} on {counted(outcome.keys, 'key')}"
    if outcome.undecided:
        undecided_keys = ", ".join(map(value_text, outcome.undecided))
        detail += f"; not decided: {undecided_keys}"
    return CheckResult(LINEARIZABLE, as_verdict(outcome.holds), detail)


def _describe_counterexample(counterexample: Counterexample) -> Finding:
    """Build the finding for the operation that cannot be linearized.

    Its nodes are the clients whose operations prove the violation, and the server that responded, if that is known.
    """
    operation = counterexample.last
    server = dict(operation.details).get("node")
    is_read = operation.f == "get"  # `f` is the operation's function: get, put, cas or append.
    if is_read:
        sentence = _describe_impossible_read(counterexample, server)
    else:
        sentence = _describe_impossible_update(counterexample, server)

    distinct_clients = dict.fromkeys(involved.client for involved in counterexample.operations)
    nodes = tuple(distinct_clients)
    if server:
        nodes += (str(server),)
    return Finding(sentence, at=operation.ended_at, nodes=nodes, evidence=tuple(counterexample.operations))


def _describe_impossible_read(counterexample: Counterexample, server: object) -> str:
    """Describe what the counterexample's last operation read, and which values it could have read.

    `server` is the node that responded, or None if the history does not record it.
    """
    read = counterexample.last
    key = abbreviate(counterexample.key)
    source = f" from {server}" if server else ""
    actual = "found no value" if read.result is None else f"got the value {abbreviate(read.result)}"

    if counterexample.possible:
        expected = f"a linearizable read would have returned {format_alternatives(counterexample.possible)}"
    else:
        expected = "no result would have been linearizable"
    return f"{read.client} read the key {key}{source} and {actual}, but {expected}"


def _describe_impossible_update(counterexample: Counterexample, server: object) -> str:
    """Describe why the counterexample's last operation, which is not a read, cannot have had its result."""
    update = counterexample.last
    key = abbreviate(counterexample.key)
    responder = f" (response from {server})" if server else ""

    if counterexample.spoils_others:
        reason = "whenever it took effect, another of these operations could not have had its result"
    elif counterexample.possible:
        reason = f"at that time the key must have held {format_alternatives(counterexample.possible)}"
    else:
        reason = "at that time the key had no possible value"
    return f"{update.client}'s `{describe_operation(update)}` on key {key}{responder} is impossible: {reason}"


def _format_time(microseconds: int) -> str:
    """Format a virtual time in seconds, such as "1.250 s"."""
    return f"{microseconds / 1e6:.3f} s"
