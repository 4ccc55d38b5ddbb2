"""Raft's checks: its invariants with their sources, and their results in a report."""

from collections.abc import Iterable
from enum import Enum

from algorithms.machine import Record
from playground.checks import MAX_FINDINGS, CheckResult, Finding, in_total
from playground.systems import replicated


class Rule(Enum):
    """A property that Raft guarantees at all times, with its source."""

    ELECTION_SAFETY = "Election Safety"
    LEADER_APPEND_ONLY = "Leader Append-Only"
    LOG_MATCHING = "Log Matching"
    LEADER_COMPLETENESS = "Leader Completeness"
    STATE_MACHINE_SAFETY = "State Machine Safety"
    COMMIT_INDEX_MONOTONE = "Commit Index Monotone"
    COMMITTED_IS_DURABLE = "Committed Is Durable"
    COMMITTED_IS_KEPT = "Committed Is Kept"
    ELECTED_BY_MAJORITY = "Elected By Majority"
    LEASES_EXCLUSIVE = "Leases Exclusive"


SOURCES = {
    Rule.ELECTION_SAFETY: "Raft 5.2, Figure 3: at most one leader can be elected in a given term",
    Rule.LEADER_APPEND_ONLY: "Raft 5.3, Figure 3: a leader never overwrites or deletes entries in its log",
    Rule.LOG_MATCHING: "Raft 5.3, Figure 3: logs that share an entry's index and term are identical up to it",
    Rule.LEADER_COMPLETENESS: "Raft 5.4, Figure 3: a committed entry is in the logs of all leaders of later terms",
    Rule.STATE_MACHINE_SAFETY: "Raft 5.4.3, Figure 3: no two servers apply different entries at one index",
    Rule.COMMIT_INDEX_MONOTONE: "Raft Figure 2: commitIndex increases monotonically",
    Rule.COMMITTED_IS_DURABLE: "Raft 5.3, Figure 2; dissertation 10.2.1: committed means durable on a majority",
    Rule.COMMITTED_IS_KEPT: "Raft 5.3, 5.4: no log drops or changes an entry in or after the term of its commit",
    Rule.ELECTED_BY_MAJORITY: "Raft 5.2: a majority of distinct servers have persisted their votes for the leader",
    Rule.LEASES_EXCLUSIVE: "dissertation 6.4.1: no read is served under a lease once another leader may have committed",
}
"""Each rule, close to the paper's wording, with its section."""


class Violation(Record, frozen=True):
    """`rule` was violated in the world's turn number `turn`, at true time `at`. `nodes` are the nodes that disagree.

    `cause` is as in `Finding`.
    """

    at: int
    turn: int
    rule: Rule
    nodes: tuple[str, ...]
    sentence: str
    cause: str = ""

    @property
    def result(self) -> CheckResult:
        """The check that this violation fails."""
        return _rule_result(self.rule, [self])

    def __str__(self) -> str:
        where = f"{self.at / 1e6:.6f}s, turn {self.turn}, {', '.join(self.nodes)}"
        what = f"{self.sentence.removesuffix('.')}; cause: {self.cause}" if self.cause else self.sentence
        return f"{self.rule.value} ({where}): {what} [{SOURCES[self.rule]}]"


def rule_name(rule: Rule) -> str:
    """The name of the rule's check in reports and scenario files: `election-safety`."""
    return rule.name.lower().replace("_", "-")


GUARANTEES = {**{rule_name(rule): guarantee for rule, guarantee in SOURCES.items()}, **replicated.GUARANTEES}
"""What each check guarantees, by name, in the order of a report. The store's checks come last."""


def invariant_results(violations: Iterable[Violation]) -> tuple[CheckResult, ...]:
    """One result for each rule. A failed one has its first violation and the number of the others."""
    broken: dict[Rule, list[Violation]] = {}
    for violation in violations:
        broken.setdefault(violation.rule, []).append(violation)
    return tuple(_rule_result(rule, broken.get(rule, [])) for rule in Rule)


def _rule_result(rule: Rule, violations: list[Violation]) -> CheckResult:
    name = rule_name(rule)
    if not violations:
        return CheckResult(name, "pass", SOURCES[rule])
    findings = tuple(
        Finding(violation.sentence.removesuffix("."), violation.at, violation.nodes, violation.cause)
        for violation in violations[:MAX_FINDINGS]
    )
    detail = f"{findings[0]} [{SOURCES[rule]}]{in_total(len(violations))}"
    return CheckResult(name, "fail", detail, findings, promise=SOURCES[rule], total=len(violations))
