"""Each `expect` line shows its measured value, and is a JUnit case."""

from xml.etree import ElementTree

import pytest
from helpers.measured import script

from playground.record.account import StepKind
from playground.report.junit import as_junit_xml, suite_of

OUTAGE = 'set services=["raft"]\nset nodes=3\nwait 500ms\nkill leader\nwait 1s\n'
FIRST_LINE = OUTAGE.count("\n") + 1


@pytest.mark.parametrize("condition", ["outage() < 900ms", "outage() < 900ms or up(n1)", "not outage() > 900ms"])
def test_a_limit_that_is_met_is_reported_with_the_measured_value(condition):
    _, result = script(f"{OUTAGE}expect {condition}")
    milliseconds = -(-result.figures["raft"].longest_outage // 1_000)
    (confirmation,) = (moment.text for moment in result.account.moments if moment.kind is StepKind.CONFIRMED)
    assert f"({milliseconds} ms)" in confirmation


def test_each_expect_line_is_one_case_whether_it_passes_or_fails():
    lines = ["expect outage() < 900ms", "expect outage() < 1ms", "expect lost-writes() > 5"]
    _, result = script(OUTAGE + "\n".join(lines))
    suite = ElementTree.fromstring(b"".join(as_junit_xml([suite_of(result, 0)])))[0]
    cases = {case.get("name"): case for case in suite.iter("testcase")}
    own = [cases[f"line {number}: {line}"] for number, line in enumerate(lines, FIRST_LINE)]

    assert [[child.tag for child in case] for case in own] == [["system-out"], ["failure"], ["failure"]]
    assert own[0][0].text == result.expectations[0].detail
    assert suite.get("failures") == "2", "The case `steps` does not count them again."


def test_a_step_that_is_no_expectation_fails_the_case_steps():
    _, result = script(f"{OUTAGE}expect outage() < 900ms\nwait until lost-writes() > 5 within 10ms")
    assert [case.name for case in suite_of(result, 0).cases if case.verdict == "fail"] == ["steps"]
