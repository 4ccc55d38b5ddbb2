"""The number of outages, their total time and the share served within a deadline, in runs that theory predicts."""

import pytest
from helpers.measured import MS, SECOND, MadeUp, feed, flowing, report, scenario_of, script

from algorithms.machine import Failed, Ok
from playground.io.errors import BadInput
from playground.runner.run import Run

RAFT = 'services=["raft"]'
THREE_TIMES = "kill n1 n2 for 1500ms\nwait 1s\n" * 3
"""Three nodes have no majority for 1.5 s, and then elect a leader within 0.6 s."""


@pytest.mark.slow
def test_outages_are_counted_and_added_up():
    steps = THREE_TIMES + "expect outages(raft) == 3\nexpect total-outage() > 4400ms and total-outage() < 6300ms"
    _, result = script(steps, RAFT, "nodes=3")
    assert result.outcome == "pass"
    assert "(3 outages, " in flowing(result)


@pytest.mark.slow
def test_a_failed_expectation_gives_its_line_its_value_and_the_cause():
    steps = "kill n1 n2 for 1500ms\nwait 1s\nexpect served-within(raft, 1s) >= 99%"
    run, result = script(steps, RAFT, "nodes=3")
    # Of about 3.2 s of even load, what began in the first 0.5 to 1.1 s of the outage has waited over a second.
    assert 100 * (1 - 1.1 / 3.2) < run.experiences()["raft"].served_within(SECOND) < 100 * (1 - 0.4 / 3.2)
    line, value, cause = report(result).splitlines()[2:5]
    assert line == "  ✗ line 3: expect served-within(raft, 1s) >= 99%"
    assert "served-within(raft, 1s) is " in value
    assert cause.startswith("    raft: ")
    assert "n1 and n2 are down, so quorum is lost (1 of 3 voters available" in flowing(result)


def test_a_request_meets_the_deadline_only_if_it_is_served_in_time_and_a_young_one_is_left_out():
    meter = MadeUp().meter()
    in_time, late, refused = ("c1", 0, 1_000, Ok()), ("c2", 0, 1_001, Ok()), ("c1", 1_100, 1_101, Failed("no leader"))
    overdue, young = ("c3", 500, None, None), ("c1", 1_500, None, None)
    feed(meter, [in_time, late, refused, overdue, young])
    assert meter.figures(2 * SECOND).served_in_time == 25


@pytest.mark.parametrize("deadline", ["soon", "99%", "1"])
def test_a_deadline_must_be_a_time(deadline):
    with pytest.raises(BadInput, match="expected a duration such as 500ms"):
        scenario_of(f"expect served-within(raft, {deadline}) > 99%")


@pytest.mark.slow
def test_an_outage_is_as_long_if_its_partitions_are_asked_rarely():
    steps = "kill n2 n3 for 5s\nwait 1s"
    settings = ('services=["broker"]', "nodes=4", "broker.num_partitions=16", "workload.rate=1")
    run = Run(scenario_of(steps, *settings))
    run.play_to(7 * SECOND)
    assert 4_900 * MS < run.figures()["broker"].longest_outage < 6_000 * MS
