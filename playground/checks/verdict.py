"""The results of checks, as reports show them. `unknown` never counts as a pass."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import Literal

from msgspec.structs import force_setattr, replace

from algorithms.machine import Record, counted
from playground.checks.counterexample import Counterexample
from playground.checks.drawing import draw, either, short, words
from playground.checks.evidence import Evidence
from playground.checks.histories.history import Operation
from playground.checks.holds import Holds, Verdict, as_holds, as_verdict
from playground.checks.linearizability import check_linearizable
from playground.checks.model import value_text
from playground.checks.search import never
from playground.io.escaping import visible, visible_sentence
from playground.io.wording import join_with_and

LINEARIZABLE = "linearizable"
ONE_COPY = "the clients' results could all have come from a single copy of the data (Herlihy and Wing 1990)"
"""What that check guarantees."""
MOST = 3
"""The most findings in a result."""


class Lead(Record, frozen=True):
    """An earlier turn that explains a finding, such as the one in which `node` should have sent a missing message."""

    at: int
    node: str
    text: str


class Finding(Record, frozen=True):
    """One violation that a check found.

    `at` is virtual time in microseconds, or None if the finding has no single moment. `nodes` are the nodes involved.
    `cause` is the cause as far as the check knows it: a noun phrase or a clause that can follow "cause:".
    """

    sentence: str
    at: int | None = None
    nodes: tuple[str, ...] = ()
    cause: str = ""
    lasting: bool = False
    """Whether `at` is only where it begins, so that its cause may come later: a write was acknowledged then, and is
    lost."""
    evidence: tuple[Record, ...] = ()
    """The operations that prove it, if the check knows them."""
    leads: tuple[Lead, ...] = ()
    """Where to look for the cause, newest first. `why` shows these turns."""
    which: str = ""
    """What tells this failure from others of its check, without times, nodes or values: `KeyError in a.py, line 5`."""
    is_minor: bool = False
    """Whether it may well be harmless, as a thread that dies of a lost connection. A search looks for worse first."""
    exception: str = ""
    """The name of the exception, if one has ended a user's program, server or rule."""
    missed: tuple[str, ...] = ()
    """For a stale read without `evidence`: the written values that it lacks, as texts. `why` follows their writes."""
    is_deadlock: bool = False
    """Whether a program waits for a lock that it holds itself, so that more time would not help."""
    is_survived: bool = False
    """Whether an exception has ended only a thread or a task, and not its program."""
    weakness: str = ""
    """The name of the documented weakness that has caused this very violation. The last of the `leads` shows when."""

    def __post_init__(self) -> None:
        """Checks put users' keys and values into their sentences, and such a text must never begin a line."""
        force_setattr(self, "sentence", visible_sentence(self.sentence))
        force_setattr(self, "cause", visible(self.cause))

    def __str__(self) -> str:
        when = f"{self.at / 1e6:.3f} s" if self.at is not None else ""
        where = ", ".join(filter(None, (when, *self.nodes)))
        return f"{where}{': ' if where else ''}{self.sentence}{'; cause: ' if self.cause else ''}{self.cause}"

    def operations(self, most: int) -> list[Operation]:
        """The last operations of the proof, in their order. The one that ends `at` the finding is always among them."""
        proof = [part for part in self.evidence if isinstance(part, Operation)]
        culprits = [operation for operation in proof[:-most] if operation.ended_at == self.at][-1:]
        return [*culprits, *proof[len(culprits) - most :]]

    @property
    def in_words(self) -> str:
        """The finding in one line for people; programs get `str`. It lists the nodes only if the sentence has none."""
        named = any(node in self.sentence for node in self.nodes)
        when = f"at {self.at / 1e6:.3f} s" if self.at is not None else ""
        where = f"on {join_with_and(self.nodes)}" if self.nodes and not named else ""
        opening = " ".join(filter(None, (when, where)))
        cause = f"; cause: {self.cause}" if self.cause else ""
        return f"{opening}{', ' if opening else ''}{self.sentence}{cause}"


class CheckResult(Record, frozen=True):
    """The verdict of one check with its explanation, and for a `fail` the first findings.

    A run sets `service` and `rule`; checks of the run itself have no service.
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
    """What the scenario expects of the check: `fail` for those in its `fails`, `either` for those that may fail."""
    found: Verdict | None = None
    """The check's own verdict, where an expectation has replaced it in `verdict`."""
    total: int = 0
    """How many findings there were, with those that are not kept; 0 if they were not counted."""
    quoted: int = 0
    """How many of the last lines of `detail` are a program's own output, such as a traceback."""
    saw_nothing: bool = False
    """Whether it passes only because the run had nothing for it to check. Reports then show no tick."""
    seen: Evidence | None = None
    """What it has seen work, and what a pass needs it to have seen. The checks of users' code set it."""
    preface: str = ""
    """The words that an expectation has put before the check's own `detail`, for the readers of JSON."""
    began_at: tuple[int, ...] = ()
    """The instant of each `lasting` finding, with those that are not kept; empty if they were not noted."""

    def quoting(self, lines: Sequence[str]) -> CheckResult:
        """The result with these lines below its text. They are indented, so that none can pass for the report's."""
        below = "".join(f"\n{'' if line.startswith('  ') else '  '}{visible(line.expandtabs(2))}" for line in lines)
        return replace(self, detail=self.detail + below, quoted=self.quoted + len(lines))

    @property
    def sign(self) -> str:
        """Which mark a report gives it: its verdict, or `nothing`."""
        return "nothing" if self.saw_nothing and self.verdict == "pass" else self.verdict

    @property
    def holds(self) -> Holds:
        """Whether the checked property held, whatever was expected; None if the check could not decide."""
        return as_holds(self.found or self.verdict)

    held = holds  # As the JSON of a run calls it.

    @property
    def is_expected_failure(self) -> bool:
        """Whether the property was violated, and the scenario demands or allows that."""
        return self.holds is False and self.expected != "pass"

    @property
    def printable(self) -> str:
        """`detail` for a terminal. Only a drawing and quoted output have lines; other line ends come from users."""
        is_drawing = any(isinstance(proof, Operation) for finding in self.findings for proof in finding.evidence)
        if is_drawing:
            return self.detail
        sentence, *lines = self.detail.rsplit("\n", self.quoted)
        return "\n".join((visible_sentence(sentence), *map(visible, lines)))

    @property
    def own_detail(self) -> str:
        """`printable` without the `preface`."""
        return self.printable.removeprefix(self.preface)

    @property
    def violations(self) -> tuple[Finding, ...]:
        """The findings. If the check fails without any, its text is one."""
        return self.findings or ((Finding(self.detail),) if self.verdict == "fail" else ())


def in_total(count: int) -> str:
    """What follows the first finding in the `detail` of a check that has made so many."""
    return f" ({count} in total)" if count > 1 else ""


def with_guarantees(results: Iterable[CheckResult], guarantees: Mapping[str, str]) -> tuple[CheckResult, ...]:
    """The results, where each one that fails has its check's guarantee, so that a report can say what was violated."""
    return tuple(
        replace(result, promise=guarantees[result.name]) if result.verdict == "fail" else result for result in results
    )


def linearizability_result(operations: Iterable[Operation], expired: Callable[[], bool] = never) -> CheckResult:
    """Whether the clients' history is linearizable. The search stops when `expired` returns True."""
    found = check_linearizable(operations, expired)
    name = LINEARIZABLE
    size = f"{counted(found.operations, 'operation')} on {counted(found.keys, 'key')}"
    if found.witness is not None:
        return CheckResult(name, "fail", draw(found.witness), (_misplaced(found.witness),), promise=ONE_COPY)
    undecided = f"; not decided: {', '.join(map(value_text, found.undecided))}" if found.undecided else ""
    return CheckResult(name, as_verdict(found.holds), size + undecided)


def _misplaced(counterexample: Counterexample) -> Finding:
    """The operation that cannot be placed, with the clients whose operations prove it and the server that answered."""
    last = counterexample.last
    clients = dict.fromkeys(operation.client for operation in counterexample.operations)
    possible = (
        f"must have held {either(counterexample.possible)}" if counterexample.possible else "had no possible value"
    )
    server = dict(last.details).get("node")
    client = last.client
    key = short(counterexample.key)
    if last.f == "get":
        source = f" from {server}" if server else ""
        got = "found no value" if last.result is None else f"got the value {short(last.result)}"
        right = (
            f"the value must have been {either(counterexample.possible)}"
            if counterexample.possible
            else "no value was possible"
        )
        sentence = f"{client} read the key {key}{source} and {got}, but {right} at that time"
    else:
        through = f" (answered by {server})" if server else ""
        spoils = "whenever it took effect, another of these operations could not have had its result"
        why = spoils if counterexample.spoils_others else f"at that time the key {possible}"
        sentence = f"{client}'s `{words(last)}` on key {key}{through} is impossible: {why}"
    nodes = (*clients, str(server)) if server else tuple(clients)
    return Finding(sentence, last.ended_at, nodes, evidence=tuple(counterexample.operations))
