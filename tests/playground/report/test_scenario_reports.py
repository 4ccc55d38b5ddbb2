"""The report of a scenario has its result, its story, and what its steps asked and saw."""

import re
from functools import cache

import pytest
from helpers.measured import flowing, report, script, toml_scenario
from helpers.tiers import cases
from msgspec.structs import replace

from playground.io.errors import BadInput
from playground.report.results import results_of
from playground.runner.run import Run
from playground.scripts.files.scenario import load


def result_of(scenario):
    run = Run(scenario).play()
    return run.with_overview(run.result())


@cache
def built_in(name):
    return result_of(load(name))


def first_lines(result, verbose=False):
    return [entry.first_line for entry in results_of(result.overview, result, verbose=verbose).timeline.entries]


@pytest.mark.parametrize("system", cases(quick=["raft", "paxos"], slow=["broker", "keeper"]))
def test_a_report_opens_with_the_result_and_closes_with_the_verdict(system):
    result = built_in(f"{system}-leader-crash")
    lines = report(result).splitlines()
    assert re.match(r"  n\d took over", lines[1])
    assert " ".join(load(result.scenario).story.split()[:10]) in flowing(result)
    assert any(line.startswith("kill n") for line in first_lines(result))
    assert [line.split()[0] for line in lines[-3:]] == ["✓", "digest", "repeat:"]
    assert ("latency" in flowing(result)) == (system == "broker"), "Only that one has enough load for a table."


def test_the_first_election_is_told_apart_from_the_one_after_the_kill():
    result = built_in("raft-leader-crash")
    start, kill = (entry for entry in results_of(result.overview, result).timeline.entries if entry.lines)
    assert start.heading == "start of the run"
    assert re.match(
        r"Unavailable for \d+ ms, starting at [\d.]+ s\. Cause: no leader has been elected yet", start.lines[0][1]
    )
    assert re.match(r"Unavailable for \d+ ms, starting at [\d.]+ s\. Cause: the leader n\d is down", kill.lines[0][1])


def test_a_proposal_is_a_request_with_its_answer_and_no_fault():
    result = built_in("paxos-happy-path")
    assert 'propose "blue" at n4 → red is chosen' in first_lines(result)
    assert result.overview.faults == ()


def test_the_steps_of_one_instant_keep_their_order():
    steps = 'wait 1s\nexpect up(n1)\nkill n1\nshow up(n1) "alive"\nrestart n1\nexpect up(n1)\nkill n2\n'
    lines = first_lines(result_of(toml_scenario(steps, "")))
    assert lines == ["✓ n1 is up", "kill n1", "alive: false", "restart n1", "✓ n1 is up", "kill n2"]


def test_a_command_that_is_given_twice_at_one_instant_stands_at_both_places():
    result = result_of(toml_scenario("wait 1s\nrestart n1\nexpect up(n2)\nrestart n1\n", ""))
    assert first_lines(result) == ["restart n1", "✓ n2 is up", "restart n1"]


def test_a_run_that_fails_confirms_nothing_false_and_closes_with_the_line():
    result = result_of(toml_scenario('expect not up(n1)\nshow up(n1) "all went well: {}"\n', ""))
    assert "✓" not in report(result)
    assert "went well" not in report(result)
    assert f"✗ The run failed: see line {result.failed_steps[0].line} above." in report(result)


def test_many_requests_are_summed_up_unless_the_report_is_verbose():
    result = result_of(toml_scenario("wait 500ms\n" + "put x 1\n" * 5 + "wait 300ms\n", ""))
    assert first_lines(result) == ["put x 1, and 4 more like it → ok (5 of 5)"]
    assert len(first_lines(result, verbose=True)) == 5


def test_an_expected_failure_is_called_so_once_above_the_closing_verdict():
    body, _, closing = report(built_in("primary-backup-lost-write")).rpartition("\n\n")
    assert body.count("expect") == 1
    assert "data was lost." in " ".join(closing.split())


@pytest.mark.slow
def test_a_refused_request_has_its_error():
    lines = first_lines(built_in("broker-zombie-producer"))
    assert any(line.startswith("transaction commit on c1 → ") and "PRODUCER_FENCED" in line for line in lines)


def showing(name, *checks):
    scenario = load(name)
    return replace(scenario, expect=replace(scenario.expect, shows=checks))


def test_a_report_names_only_the_passing_checks_that_its_scenario_is_about():
    text = flowing(result_of(showing("raft-retry-twice", "election-safety", "linearizable")))
    assert "✓ election-safety: " in text
    assert "log-matching" not in text
    assert "✓ linearizable" not in text, "It fails, as the scenario expects."


def test_a_check_to_show_must_exist():
    with pytest.raises(BadInput, match='unknown check "election-safty"'):
        result_of(showing("raft-leader-crash", "election-safty"))


def test_a_failed_start_stands_under_its_own_restart_and_not_under_the_next_of_that_instant():
    result = built_in("raft-full-disks")
    entries = results_of(result.overview, result).timeline.entries
    failed, successful = (entry for entry in entries if "restart" in entry.heading)
    assert "crashed" in failed.lines[0][1]
    assert not successful.lines


def test_an_outage_under_a_fault_does_not_begin_with_the_start_of_the_cluster():
    result = built_in("raft-transfer-order-late")
    entries = results_of(result.overview, result).timeline.entries
    (transfer,) = (entry for entry in entries if "transfer" in entry.heading)
    assert transfer.lines[0][1].startswith("Unavailable for")


def test_a_condition_with_nested_parts_is_confirmed():
    _, result = script("expect (up(n1) and term(raft) > 0) and up(n2)", 'services=["raft"]')
    (line,) = (each for each in first_lines(result) if each.startswith("✓"))
    assert re.search("n1.*term.*n2", line)


def test_answers_that_differ_after_a_comma_in_their_value_are_counted_apart():
    reads = "get x\nwait 50ms\n" * 4 + "get y\nwait 50ms\n" * 5
    result = result_of(toml_scenario(f'wait 500ms\nput x "a, b"\nput y "a, c"\nwait 100ms\n{reads}', ""))
    assert first_lines(result)[-1].endswith("→ a, b (4 of 9); a, c (5 of 9)")
