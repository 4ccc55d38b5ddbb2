"""`playground blame` on a run without a violation. Raft on three nodes serves exactly while two of them work."""

import re

import pytest
from helpers.measured import scenario_of
from helpers.tiers import cases

from playground.cli.handlers.causes import blamed
from playground.cluster.recording import load, save
from playground.cluster.session import replay
from playground.debugger.time_travel.comparison import with_settings
from playground.experiments.blame.blame import Case, still_fails, without_each_command
from playground.experiments.blame.harm import MOST_GROUPS, groups_of
from playground.io.errors import NothingFails
from playground.runner.run import played

MAJORITY = "at 500ms kill follower; at 600ms skew n1 +1s; at 1s pause follower; wait 1s"


def scenario(steps):
    return scenario_of(f'set services=["raft"]; set nodes=3; {steps}'.replace("; ", "\n"))


def blame(run, jobs=1, check=""):
    return list(blamed(run, check, None, 96, jobs))


def row(lines, label):
    """The cells after the label: what caused the impact, its amount, and the amounts without each fault."""
    (line,) = (line for line in lines if label in line)
    return re.split(r" *│ *|  +", line.partition(label)[2])[1:]


def test_a_lost_majority_needs_both_of_its_faults_and_no_bystander():
    lines = blame(scenario(MAJORITY))
    needs, actual, *without = row(lines, "  outage at")
    assert (needs, without) == ("A+C", ["none", actual, "none"])
    assert actual.startswith("≥")
    assert any("combination of A and C" in line for line in lines)


def test_no_single_fault_is_blamed_if_each_is_enough():
    lines = blame(scenario("at 1s kill n1 n2; at 1s partition n1 | n2 | n3; wait 1s"))
    needs, *_, without_any = row(lines, "  outage at")
    assert (needs, without_any) == ("shared", "none")
    assert any("No single fault explains the outage" in line for line in lines)


def test_each_outage_is_put_down_to_its_own_fault():
    lines = blame(scenario("at 500ms kill n1 n2 for 500ms; at 2s pause n2 n3 for 500ms; wait 1s"))
    assert [row(lines, f"  outage at {second}.")[0] for second in (0, 2)] == ["A", "B"]


def test_a_client_that_is_cut_off_has_its_own_row():
    assert row(blame(scenario("at 500ms isolate app1; wait 2s")), "outage for app1 only")[0] == "A"


def test_an_outage_that_a_fault_prevents_is_shown():
    lines = blame(scenario("at 1s partition n1 | n2 | n3; at 1s partition n1 n2 n3 | n3; wait 1s"))
    actual, without_first, without_second = row(lines, "raft  outages")
    assert actual == without_first == "none" != without_second


def test_a_command_that_has_become_impossible_is_named():
    lines = blame(scenario("at 500ms kill n2; disk n2 wipe; wait 500ms"))
    assert '  Without A, "disk n2 wipe" could not be executed.' in lines


def test_a_rerun_that_could_not_execute_a_fault_is_neither_blamed_nor_cleared():
    # Without the kill, the wipe is impossible. The outage needs the kill, so only the pause is a proven cause.
    lines = blame(scenario("at 500ms kill n2; disk n2 wipe; pause n1; wait 1s"))
    assert row(lines, "  outage at")[0] == "C"
    lines = blame(scenario("at 500ms kill n1 n2; disk n2 wipe; wait 1s"))
    assert row(lines, "  outage at")[0] == "unknown"
    assert not any("No single fault" in line for line in lines)


@pytest.mark.parametrize(
    "fault",
    cases(
        quick=["isolate leader"],
        slow=["partition n1 | n2 | rest", "pause all", "lose * -- * 100%"],
    ),
)
def test_the_other_faults_apply_to_the_nodes_that_exist_without_an_added_one(fault):
    text = f'set services=["raft","ring"]\nset nodes=3\nat 600ms ring: add node\nat 1s {fault} for 700ms\nwait 500ms'
    lines = blame(scenario_of(text))
    assert row(lines, "raft  outage at")[0] == "B"
    assert not any("could not be executed" in line for line in lines)


@pytest.mark.slow
def test_an_added_node_is_no_cause_of_a_violation_just_because_a_later_fault_names_it():
    steps = "at 600ms ring: add node; at 1s partition leader(raft) app1 | *; wait 1500ms"
    text = f'set services=["raft","ring"]; set nodes=3; set raft.reads=local; set raft.check_quorum=false; {steps}'
    run = played(scenario_of(text.replace("; ", "\n")))
    case = Case(run.recording_before_settling, run.scenario.expect.settle, "linearizable")
    without_node, without_partition = map(still_fails, without_each_command(case))
    assert (without_node, without_partition) == (True, False)


def test_a_recorded_isolation_also_covers_the_servers_that_a_setting_adds():
    recording = played(scenario("at 500ms isolate n1 for 300ms; wait 100ms")).recording_before_settling
    larger = with_settings(recording, ["nodes=5"])
    during = replay(larger, until=600_000).world.network.links_from["n1"]
    assert all(during[name].cut for name in ("n2", "n3", "n4", "n5"))
    assert not any(link.cut for link in replay(larger).world.network.links())


@pytest.mark.slow
def test_a_failed_expectation_a_saved_run_and_several_processes_give_the_same_table():
    run = played(scenario(MAJORITY))
    expected = blame(scenario(MAJORITY))
    assert blame(scenario(f"{MAJORITY}; expect outage(raft) < 1ms"), jobs=2) == expected
    for recording in (run.recording, run.recording_before_settling):
        assert blame(load(save(recording), "file")) == expected


@pytest.mark.slow
def test_many_faults_are_left_out_in_groups_and_fit_into_80_columns():
    long = "reorder n1 n2 n3 app1 -- n1 n2 n3 app2 20% within 30ms of AppendEntries for 50ms"
    many = scenario("; ".join([long] * 12 + ["kill n1 n2", "wait 1s"]))
    run = played(many)
    assert len(groups_of(run)) == MOST_GROUPS
    assert sum(groups_of(run), ()) == run.fault_spans()
    lines = blame(many)
    assert any("13 faults" in line for line in lines)
    assert max(map(len, lines)) <= 80


@pytest.mark.parametrize(("steps", "check"), [("wait 500ms", ""), (MAJORITY, "linearizable")])
def test_there_is_nothing_to_blame_without_faults_or_for_a_check_that_holds(steps, check):
    with pytest.raises(NothingFails, match="no check failed"):
        blame(scenario(steps), check=check)


@pytest.mark.slow
def test_a_service_in_production_has_the_name_of_the_real_system():
    lines = blame(scenario_of('use production\nset services=["raft"]\nset nodes=3\nat 1s kill n1 n2\nwait 1s'))
    assert any(line.startswith("  etcd  ") for line in lines)
