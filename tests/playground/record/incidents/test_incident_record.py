"""The record of incidents agrees with the history, with every view, and with reruns that omit its faults."""

import pytest
from helpers.drawn_scripts import overlapping_script, with_needless_step
from helpers.measured import MS, SECOND, lean_script, unhealed
from helpers.tiers import cases
from helpers.true_incidents import (
    agreement_with_reruns,
    disagreeing_views,
    going_without_faults,
    miscounted_requests,
    results_that_steps_must_not_change,
    served_during_outages,
)

from playground.meters.outages.shard_outages import ShardOutages
from playground.record.incidents import attribution, building
from playground.record.incidents.fault_index import FaultIndex
from playground.record.incidents.record import worst_first
from playground.record.words.impact import ServiceImpact
from playground.report import incident, step_times
from playground.report.step_labels import step_heading
from playground.runner.run import Run
from playground.scripts.files.scenario import load

pytestmark = pytest.mark.slow

RAFT = 'services=["raft"]'
BROKER = 'services=["broker"]'
SEEDS = cases(slow=[2, 3, 4, 26], long=[1, *range(200, 240)])
QUORUM_LOST = "at 1s kill n1 n2 n3 for 3s\nat 1500ms skew n5 +1ms\nwait 1s"
uncached = unhealed.__wrapped__


def outages_of(result, service):
    return result.overview.incidents[service].outages


def commands(outage):
    return [fault.command for fault in outage.faults]


# ---------------------------------------------------------------- drawn scripts


@pytest.mark.parametrize("seed", SEEDS)
def test_each_troubled_request_counts_once_and_all_views_agree(seed):
    _, result = lean_script(overlapping_script(seed), seed=seed)
    assert list(miscounted_requests(result)) == []
    assert list(served_during_outages(result)) == []
    assert list(disagreeing_views(result)) == []


@pytest.mark.parametrize("seed", SEEDS)
def test_a_step_that_changes_nothing_changes_no_result(seed):
    text = overlapping_script(seed)
    _, result = lean_script(text, seed=seed)
    _, variant = lean_script(with_needless_step(text, seed), seed=seed)
    assert results_that_steps_must_not_change(variant) == results_that_steps_must_not_change(result)


@pytest.mark.parametrize("seeds", cases(slow=[range(2, 5)], long=[range(1, 5), range(200, 240)]))
def test_nine_of_ten_outages_go_without_their_faults(seeds):
    runs = [lean_script(overlapping_script(seed), seed=seed) for seed in seeds]
    verdicts = [goes for run, result in runs for goes in going_without_faults(run, result)]
    assert verdicts
    assert sum(verdicts) >= 0.9 * len(verdicts)


# ---------------------------------------------------------------- those properties catch planted bugs


def test_a_request_that_two_incidents_claim_is_caught(monkeypatch):
    divide = building._divide

    def divide_and_keep_all(requests, outages, longest_wait):
        return divide(requests, outages, longest_wait)[0], requests

    monkeypatch.setattr(building, "_divide", divide_and_keep_all)
    assert list(miscounted_requests(uncached(QUORUM_LOST, RAFT)[1]))


def test_an_outage_that_outlasts_a_success_is_caught(monkeypatch):
    monkeypatch.setattr(ShardOutages, "serve", lambda *_: None)
    assert list(served_during_outages(uncached("kill n1\nwait 2s", BROKER)[1]))


def test_an_incident_that_no_step_gets_is_caught(monkeypatch):
    monkeypatch.setattr(incident._Summaries, "_add", lambda *_: None)
    assert ("raft", "impact table") in disagreeing_views(uncached(QUORUM_LOST, RAFT)[1])


def test_a_needless_step_that_takes_over_an_election_is_caught(monkeypatch):
    text = "at 1s isolate n1 n2 for 1500ms\n{}wait 1s"
    monkeypatch.setattr(step_times, "_has_effect", lambda *_: True)
    plain, variant = (uncached(text.format(step), BROKER, "acks=1")[1] for step in ("", "at 1300ms load 1\n"))
    assert results_that_steps_must_not_change(plain) != results_that_steps_must_not_change(variant)


def test_blaming_the_latest_step_is_caught(monkeypatch):
    monkeypatch.setattr(attribution, "_is_persistent", lambda cause: False)
    monkeypatch.setattr(FaultIndex, "behind", lambda index, cause, at: (index.preceding(at).fault,))
    assert [needs_each for _, _, needs_each in agreement_with_reruns(*uncached(QUORUM_LOST, RAFT))] == [False]


# ---------------------------------------------------------------- faults


def test_an_outage_that_needs_two_kills_has_both_and_belongs_to_the_second():
    """With three replicas and a minimum ISR of two, one dead broker only delays writes until it is fenced."""
    _, result = unhealed("wait 1s\nkill n3\nwait 400ms\nkill n1\nwait 4s", BROKER)
    (outage,) = (outage for outage in outages_of(result, "broker") if outage.failed)
    assert commands(outage) == ["kill n3", "kill n1"]
    assert outage.trigger.fault.command == "kill n1"
    assert len(outage.failed) == result.figures["broker"].failed


@pytest.mark.parametrize("later", ["kill n4", "pause n4", "isolate n1", "slow n5 -- * 50ms", "load 2"])
def test_a_lost_quorum_does_not_need_a_later_fault(later):
    _, result = unhealed(f"at 1s kill n1 n2 n3\nat 1300ms {later}\nwait 1s", RAFT)
    assert [commands(outage) for outage in outages_of(result, "raft")] == [["kill n1 n2 n3"]]


def test_a_quorum_lost_to_a_partition_and_a_pause_does_not_need_a_later_shutdown():
    """The pause leaves two voters on each side."""
    _, result = unhealed("at 1s partition n1 n2 | *\nat 1100ms pause n3\nat 2s shut down n4\nwait 2s", RAFT)
    worst = worst_first(outages_of(result, "raft"))[0]
    assert [fault.verb for fault in worst.faults] == ["partition", "pause"]


def test_a_partition_alone_leaves_no_range_without_a_quorum():
    """Of three replicas, one side always has two."""
    steps = "use production\nat 1s partition n4 n1 app1 | *\nat 1900ms shut down n3\nwait 8s"
    _, result = lean_script(steps, 'services=["ring"]')
    for_all_clients = [outage for outage in outages_of(result, "ring") if not outage.period.client]
    assert {tuple(fault.verb for fault in outage.faults) for outage in for_all_clients} == {("partition", "shut down")}


def test_a_node_that_has_restarted_no_longer_ties_its_kill_to_an_outage():
    steps = "at 500ms kill n1 n2\nat 1s restart n1\nat 2s pause n1 n3 n4\nwait 1s"
    _, result = unhealed(steps, RAFT)
    assert commands(outages_of(result, "raft")[-1]) == ["pause n1 n3 n4"]
    kill, _ = result.overview.faults
    assert {part.places: part.until for part in kill.parts} == {(("n1",),): SECOND, (("n2",),): result.overview.until}


def test_a_node_is_starting_from_its_restart_until_it_has_booted():
    _, result = unhealed("at 1s kill n1 for 500ms\nwait 1s", RAFT, "start_time=300ms")
    (kill,) = result.overview.faults
    times = [(part.is_starting, part.since, part.until) for part in kill.parts]
    assert times == [(False, SECOND, 1_500 * MS), (True, 1_500 * MS, 1_800 * MS)]


def test_a_slow_follower_delays_requests_only_because_two_others_are_gone():
    """A leader and two of its four followers form a quorum, so each of the three faults is necessary."""
    leader = unhealed("wait 1s", RAFT)[1].overview.end_states["raft"].leader_at(SECOND)
    slow, killed, paused, _ = (name for name in ("n1", "n2", "n3", "n4", "n5") if name != leader)
    faults = [f"kill {killed}", f"disk {slow} slow 120ms", f"pause {paused}"]
    _, result = unhealed("wait 1s\n" + "\nwait 100ms\n".join(faults) + "\nwait 3s", RAFT)
    largest = max(result.overview.incidents["raft"].all, key=lambda incident: len(incident.slow))
    assert commands(largest) == faults
    (phase,) = largest.period.phases
    assert [absentee.node for absentee in phase.cause.missing] == [slow]
    assert {absentee.node for absentee in phase.cause.unavailable} == {killed, paused}


def test_a_partitioned_leader_does_not_need_the_isolation_of_a_follower():
    leader = unhealed("wait 1s", RAFT)[1].overview.end_states["raft"].leader_at(SECOND)
    follower = "n2" if leader == "n1" else "n1"
    _, result = unhealed(f"at 1s isolate {follower}\nat 1400ms partition {follower} {leader} | *\nwait 2s", RAFT)
    assert [fault.verb for fault in worst_first(outages_of(result, "raft"))[0].faults] == ["partition"]


def test_a_cut_between_two_missing_nodes_takes_nothing_from_a_quorum():
    steps = "at 1s partition n1 n4 | *\nat 1400ms pause n2\nat 1500ms cut n4 -- n1 n2 n3 n5\nwait 3s"
    _, result = unhealed(steps, BROKER, "broker.controllers=5")
    record = result.overview.incidents["broker"].all
    assert any(incident.work for incident in record)
    assert "cut" not in {fault.verb for incident in record for fault in incident.faults}


def test_blocked_commits_are_one_incident_whatever_their_causes():
    steps = "use production\nat 1050ms pause n1\nat 1100ms kill n2\nat 1550ms kill n5\nat 12890ms calm\nwait 12s"
    _, result = unhealed(steps, BROKER, seed=20)
    assert len(result.figures["broker"].further_stoppages) > 1
    assert len([incident for incident in result.overview.incidents["broker"].all if incident.work]) == 1


def test_a_crash_belongs_to_the_disk_fault_behind_it():
    _, result = unhealed("at 1s disk n1 n2 n3 fail\nat 1001ms skew n5 +1ms\nwait 2s", RAFT)
    assert commands(outages_of(result, "raft")[-1]) == ["disk n1 n2 n3 fail"]


@pytest.mark.parametrize("repeat", ["cut n1 -- n3", "partition n1 n2 app1 | *"])
def test_cutting_what_is_already_cut_gets_no_impact(repeat):
    _, result = unhealed(f"at 1s partition n1 n2 app1 | *\nat 1500ms {repeat}\nwait 2s", 'services=["ring","raft"]')
    _, first, second = incident.steps_of(result.overview)
    assert first.reactions["ring"].figures.stale_reads == len(result.overview.experiences["ring"].stale_at) > 0
    assert not second.impact.weight


def test_writes_that_queue_behind_a_blocked_partition_have_its_fault():
    steps = "use production\nat 2s power-loss n3\nat 3s add consumer\nwait 10s"
    _, result = unhealed(steps, 'services=["kafka"]', "nodes=4", "workload.rate=8")
    assert {tuple(commands(outage)) for outage in outages_of(result, "broker")} == {("power-loss n3",)}


def test_the_first_election_is_not_part_of_the_outage_after_a_kill():
    run = Run(load("raft-leader-crash")).play()
    start, after_kill = outages_of(run.with_overview(run.result()), "raft")
    assert start.is_startup
    assert after_kill.period.since >= after_kill.trigger.at


# ---------------------------------------------------------------- requests


def test_a_request_belongs_to_the_first_outage_that_it_met():
    _, result = unhealed(
        "at 1s kill n1 n2 n3\nat 2s restart n1\nat 2150ms kill n4\nat 4150ms restart n2\nwait 1s", RAFT
    )
    first, second = outages_of(result, "raft")
    assert any(request.ended > second.period.since for request in first.failed)
    assert all(request.began <= first.period.until for request in first.failed)
    assert all(request.began > first.period.until for request in second.failed)
    assert second.failed


def test_a_request_that_was_stuck_before_an_outage_is_not_charged_to_it():
    """With four of five voters left, etcd still serves, and only the requests to the paused member hang."""
    _, result = unhealed("use production\nat 1s pause follower\nat 3s kill n1 n2 n3 n4 n5\nwait 8s", RAFT)
    (outage,) = outages_of(result, "raft")
    earlier = [it for it in result.overview.incidents["raft"].all if not it.is_outage and it.failed]
    assert [fault.verb for incident in earlier for fault in incident.faults] == ["pause"]
    assert min(request.began for request in outage.failed) > 2 * SECOND
    assert [fault.verb for fault in outage.faults] == ["kill"]


def test_packet_loss_is_one_degradation_and_no_outage():
    _, result = unhealed("wait 1s\nlose * -- * 40% for 3s\nwait 1s", RAFT)
    (degradation,) = (it for it in result.overview.incidents["raft"].all if it.failed)
    assert not degradation.is_outage
    assert [fault.verb for fault in degradation.faults] == ["lose"]


def test_a_headline_does_not_charge_an_overload_with_the_failures_of_an_earlier_outage():
    _, result = unhealed("at 1s kill n1 n2 n3 for 6s\nwait 3s\nload 20\nwait 300ms", RAFT, "capacity=60")
    assert result.figures["raft"].overloads
    assert result.figures["raft"].failed
    assert not ServiceImpact(result.overview, "raft", rises=()).is_due_to_overload


def test_killing_a_dead_node_does_not_end_its_first_kill():
    _, result = unhealed("at 1s kill n1\nat 1500ms kill n1\nwait 1s", RAFT)
    headings = [step_heading(step, result.overview.until) for step in incident.steps_of(result.overview)]
    assert headings[1:] == ["kill n1", "kill n1"]
