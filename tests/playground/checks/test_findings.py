"""Findings have a time, nodes and a cause, for people and for programs."""

from __future__ import annotations

from playground.checks.findings import Findings
from playground.checks.verdict import CheckResult, Finding


def test_a_finding_names_time_nodes_and_cause() -> None:
    finding = Finding("both led term 4", 4_203_000, ("n1", "n3"), "n3 forgot its vote")
    assert str(finding) == "4.203 s, n1, n3: both led term 4; cause: n3 forgot its vote"
    assert finding.in_words == "at 4.203 s on n1 and n3, both led term 4; cause: n3 forgot its vote"


def test_a_finding_that_knows_only_its_sentence_is_that_sentence() -> None:
    assert str(Finding("a lost write")) == "a lost write"


def test_the_first_findings_are_kept_and_all_are_counted() -> None:
    findings = Findings()
    for number in range(5):
        findings.add("fencing", f"token {number} came late", ("c1",), at=number * 1_000_000)
    result = findings.result("fencing", "")
    assert result.detail == "0.000 s, c1: token 0 came late (5 in total)"
    assert [each.at for each in result.findings] == [0, 1_000_000, 2_000_000]


def test_a_check_without_findings_passes() -> None:
    assert Findings().result("fencing", "no token came late") == CheckResult("fencing", "pass", "no token came late")
