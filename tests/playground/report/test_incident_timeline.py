"""A report tells the run in order, agrees with itself, and guesses nothing."""

import json
import re

import pytest
from helpers.drawn_scripts import drawn_script, with_idle_fault
from helpers.measured import (
    MS,
    SECOND,
    figures_between,
    flowing,
    lean_scenario,
    lean_script,
    report,
    unhealed,
)
from helpers.tiers import cases
from helpers.true_reports import served_while_down, untold_outages, watch_for_stale_diagnoses, wrongly_blamed
from msgspec.structs import replace

from playground.checks.verdict import MAX_FINDINGS
from playground.export.page import chapter
from playground.health.cause_words import in_words
from playground.health.causes import Cause, Missing, Reason
from playground.health.elections import ElectionState
from playground.meters.outages.shard_outages import ShardOutages
from playground.record.figures import Overload
from playground.record.measured.diagnosis import Diagnosis
from playground.record.words.outages import of_period
from playground.record.words.sentences import format_unavailability
from playground.report import outage_table
from playground.report.headline import headline
from playground.report.incident import steps_of
from playground.report.json_report import as_json
from playground.report.report import report_of
from playground.report.results import results_of
from playground.runner.leaving_out import Rerun
from playground.runner.run import Run
from playground.systems.raft.state import RaftState

pytestmark = pytest.mark.slow

RAFT = 'services=["raft"]'
BROKER = 'services=["broker"]'
TWO_FAULTS = "wait 1s\nkill leader\nwait 2s\npartition n1 n2 | n3 n4 n5\nwait 2s\n"
SEEDS = cases(slow=[1, 7], long=[2, 3, *range(8, 40)])


def drawn(seed):
    return drawn_script(seed, is_production=seed % 7 == 0)


def entries(result):
    return results_of(result.overview).timeline.entries


# ---------------------------------------------------------------- drawn scripts


@pytest.mark.parametrize("seed", SEEDS)
def test_every_outage_is_told_and_nothing_is_served_during_one(seed):
    _, result = lean_script(drawn(seed), seed=seed)
    assert list(untold_outages(result)) == []
    assert list(served_while_down(result)) == []
    assert max(len(line) for line in report(result).splitlines() if "playground " not in line) <= 80


@pytest.mark.parametrize("seed", SEEDS)
def test_a_fault_that_touches_no_packet_changes_no_figure_and_no_kept_diagnosis_is_stale(seed):
    run = Run(lean_scenario(with_idle_fault(drawn(seed), seed)), seed)
    stale = []
    watch_for_stale_diagnoses(run, stale)
    assert run.play().result().figures == lean_script(drawn(seed), seed=seed)[1].figures
    assert stale == []


@pytest.mark.parametrize("seed", SEEDS)
def test_without_the_faults_that_a_cause_names_half_of_its_outage_goes(seed):
    assert list(wrongly_blamed(lean_script(drawn(seed), seed=seed)[0])) == []


# ---------------------------------------------------------------- those properties catch planted bugs


def test_an_outage_without_a_row_is_caught(monkeypatch):
    monkeypatch.setattr(outage_table, "is_listed", lambda *_: False)
    assert {name for name, _ in untold_outages(lean_script(TWO_FAULTS)[1])} == {"raft", "broker"}


def test_an_outage_that_no_success_ends_is_caught(monkeypatch):
    monkeypatch.setattr(ShardOutages, "serve", lambda *_: None)
    assert list(served_while_down(Run(lean_scenario("kill n1\nwait 2s", BROKER)).play().result()))


def test_a_diagnosis_that_outlives_an_election_is_caught(monkeypatch):
    monkeypatch.setattr(RaftState, "inputs", lambda machine: None)
    run = Run(lean_scenario("kill leader\nwait 1s", RAFT))
    stale = []
    watch_for_stale_diagnoses(run, stale)
    run.play()
    assert stale


def test_a_cause_that_names_a_bystander_is_caught(monkeypatch):
    true = ElectionState.why_down
    bystander = Cause(Reason.NO_MAJORITY, (Missing("n5", "slow"),))
    monkeypatch.setattr(ElectionState, "why_down", lambda *given: dict.fromkeys(true(*given), bystander))
    assert list(wrongly_blamed(Run(lean_scenario("slow-node n5 1ms\nkill n1 n2 n3\nwait 1s", RAFT)).play()))


# ---------------------------------------------------------------- measuring


@pytest.mark.parametrize("idle", ["", "lose n4 -> n5 0.1%\n"])
@pytest.mark.parametrize("length", [300, 700])
def test_requests_that_are_all_lost_make_an_outage_whatever_else_is_configured(idle, length):
    _, result = lean_script(f"wait 1s\n{idle}lose * -- * 100% of ClientRequest for {length}ms\nwait 2s", RAFT)
    outage = result.figures["raft"].outage
    assert outage.length == pytest.approx(length * MS, abs=100 * MS)
    assert "ClientRequest" in outage.cause
    assert "n4" not in outage.cause


def test_the_extent_counts_only_the_partitions_that_were_down_at_once():
    run, result = lean_script("wait 1s\npause n5\nwait 2s\nkill n4\nwait 2s", BROKER)
    meter = run.services["broker"].meter
    extent = meter.cost(meter.mark(0), result.overview.until).extent
    intervals = json.loads(as_json(result, 1.0))["intervals"]["broker"]["outages"]
    at_once = max(sum(each["since"] <= one["since"] < each["until"] for each in intervals) for one in intervals)
    assert (extent.width, extent.varies) == (at_once, True)
    assert at_once < len({each["shard"] for each in intervals})


def test_the_wait_of_a_client_that_is_cut_off_does_not_begin_an_outage_of_the_service():
    _, result = lean_script("at 1s cut app1 -- *\nat 2s kill n1 n2\nwait 1s", BROKER)
    assert min(each.since for each in result.overview.experiences["broker"].outages) > 1_900 * MS


def test_the_windows_of_a_run_add_up_to_its_figures():
    _, result = lean_script(TWO_FAULTS)
    for name, experience in result.overview.experiences.items():
        windows = [figures_between(experience, at * SECOND, (at + 2) * SECOND) for at in (0, 2, 4)]
        for figure in ("requests", "served", "slow", "failed", "waiting", "total_outage"):
            assert sum(getattr(each, figure) for each in windows) == getattr(result.figures[name], figure)


# ---------------------------------------------------------------- explaining


def test_a_fault_is_a_cause_only_while_it_lasts():
    _, result = lean_script("at 1s deafen n2 for 500ms\nwait 3s", BROKER, seed=92)
    phases = [phase for period in result.figures["broker"].periods for phase in period.phases]
    assert max(phase.until for phase in phases if Missing("n2", "cut off") in phase.cause.missing) == 1_500 * MS
    assert result.figures["broker"].outage.until > 1_500 * MS


def test_a_partition_with_one_replica_lacks_that_replica_even_if_no_controller_works():
    _, result = lean_script("kill n2\nwait 2s", BROKER, "nodes=2", "default.replication.factor=1")
    assert result.figures["broker"].outage.cause.startswith("n2 is down, so no replica is available")


def test_a_cause_names_the_servers_to_which_the_clients_have_yet_to_reconnect():
    steps = "use production\nwait 1s\nkill n3 for 12s\nwait 3s\npower-loss n1 for 7s\nwait 3s\npause n2 for 7s"
    _, result = unhealed(steps, 'services=["ring"]', "nodes=3", "workload.rate=4")
    assert result.figures["ring"].outage.cause == "n1 and n3 are not yet reconnected to the clients, and n2 is paused"


def test_slow_requests_are_explained_by_the_fault_on_their_path_and_not_by_a_later_one():
    _, result = lean_script("lose app1 -- * 30%\nwait 1s\nmute follower\nwait 1s", RAFT)
    loss, mute = entries(result)
    (_, cause), *_ = loss.lines
    assert re.search("from app1 are slow: .*30% packet loss on app1's links", cause)
    assert not re.search("app2|partitioned", cause)
    assert not mute.lines


# ---------------------------------------------------------------- wording


def test_each_fault_is_told_in_order_with_what_each_system_did():
    _, result = lean_script(TWO_FAULTS)
    kill, partition = entries(result)
    assert (kill.time, partition.time) == ("1.0 s", "3.0 s")
    assert partition.heading.startswith("partition n1 n2 | n3 n4 n5 (")
    assert any(f"{kill.heading.partition(' (')[0]} + partition" in sentence for _, sentence in partition.lines)
    assert [name for name, _ in kill.lines if name] == ["ring", "raft", "broker"]
    assert dict(kill.lines)["raft"].startswith("Unavailable for ")
    assert "quorum is lost (2 of 5 voters available" in dict(partition.lines)["raft"]
    of_ring = [sentence for service, sentence in partition.lines_with_services() if service == "ring"]
    assert f"{result.figures['ring'].stale_reads} reads are stale" in " ".join(of_ring)


def test_a_short_outage_of_reads_is_not_told_as_part_of_a_long_one_of_writes():
    _, result = lean_script("disk n1 n2 n3 full\nwait 2s\nisolate app1 app2 for 500ms\nwait 1s", RAFT)
    sentences = [sentence for _, sentence in entries(result)[1].lines]
    assert any(sentence.startswith("Reads are ") for sentence in sentences)
    assert not any(sentence.startswith("Still down") for sentence in sentences)


def test_a_cause_that_came_later_than_the_stoppage_has_its_own_time():
    _, result = lean_script("at 1s kill n1 n2 n3\nat 3s kill n4\nwait 1s", RAFT)
    (writes,) = result.figures["raft"].stayed_down
    assert (writes.since, writes.cause_since) == (SECOND, 3 * SECOND)
    assert "from 1.0 s to the end of the run. From 3.0 s, " in format_unavailability(writes, result.figures["raft"])


def test_a_cause_that_came_later_than_the_outage_has_its_own_time():
    _, result = lean_script("at 1s kill n1 n2 n3\nwait 2s", RAFT)
    (period,) = result.figures["raft"].periods
    begun_before = replace(period, since=SECOND // 2)
    assert "from 0.5 s to the end of the run. From 1.0 s, " in of_period(begun_before, "")


def test_a_client_that_misses_the_last_server_is_said_to_be_cut_off_from_that_one():
    dead = (Missing("n1", "down"), Missing("n2", "down"))
    diagnosis = Diagnosis(present=("n3",), missing=dead, unreached={"app1": ("n3",)}, isolated=("app1",))
    assert in_words(diagnosis.of_clients(["app1"], "")) == "app1 is partitioned from n3"


def test_blame_is_offered_only_if_faults_overlap():
    assert "playground blame" in report(lean_script(TWO_FAULTS)[1])
    assert "playground blame" not in report(lean_script("kill n1 for 1s\nkill leader\nwait 1s", RAFT)[1])


def test_failed_requests_stand_with_their_outage_and_a_harmless_fault_takes_one_line():
    _, result = lean_script("at 1s kill n1 n2 n3 for 3s\nat 1.5s skew n5 +1ms\nwait 1s", RAFT)
    kill, skew, end = entries(result)
    figures = result.figures["raft"]
    assert any(re.match(f"{figures.failed} requests .* fail.*no answer", sentence) for _, sentence in kill.lines)
    assert (skew.outcome, skew.lines) == ("no new outage", [])
    assert end.heading == "restart n1 n2 n3"
    assert "is elected" in end.lines[-1][1]


def test_the_end_of_a_kill_is_not_called_a_restart_while_another_fault_keeps_the_node_down():
    _, result = lean_script("at 1s kill n1 n2 n3 for 1s\nat 1.5s power-loss n1 n2 n3 for 1500ms\nwait 1s", RAFT)
    assert [
        entry.time
        for entry in results_of(result.overview, result, verbose=True).timeline.entries
        if "restart" in entry.heading
    ] == ["3.0 s"]


def test_without_pre_vote_the_outage_stands_under_the_return_of_a_follower():
    _, result = lean_script("wait 1s\nisolate follower for 1s\nwait 1s", RAFT, "raft.pre_vote=false")
    cut, end = entries(result)
    assert (cut.outcome, end.time) == ("requests are served normally", "2.0 s")
    assert dict(end.lines)["raft"].startswith("Unavailable ")


def test_all_lost_writes_stand_under_the_step_in_which_they_were_acknowledged():
    _, result = lean_script("at 1s isolate n1 n2 for 1.5s\nat 3.5s skew n3 +1ms\nwait 1s", BROKER, "acks=1")
    lost = result.figures["broker"].lost_writes
    told = [
        (it.time, text)
        for it in results_of(result.overview, result).timeline.entries
        for _, text in it.lines
        if "lost" in text
    ]
    assert lost > MAX_FINDINGS
    assert [(time, text.split()[0]) for time, text in told] == [("1.0 s", str(lost))]


def test_a_change_of_a_group_is_a_step_that_blame_can_leave_out():
    run, result = lean_script("wait 1s\nadd consumer\nwait 1s\nremove consumer c1\nwait 200ms", BROKER)
    assert [entry.heading for entry in entries(result)] == ["add consumer c3", "remove consumer c1"]
    added, removed = run.fault_spans()
    assert Rerun.of(run, [added]).play()[0].fault_spans() == (replace(removed, place=0),)


def test_the_headline_has_unread_records_and_the_extent_of_an_outage():
    assert "Consumer lag" in headline(lean_script("wait 1s\npause c1 c2 for 2s\nwait 3s", BROKER)[1])
    assert " of the broker's 6 partitions" in headline(lean_script("wait 1s\nkill n1\nwait 2s", BROKER)[1])


def test_one_wiped_disk_loses_nothing():
    _, result = lean_script("wait 1s\nkill n2\ndisk n2 wipe\nrestart n2\nwait 500ms", RAFT)
    assert result.excused
    assert "No write was lost." in headline(result)
    assert "violation" not in headline(result)


def test_harm_that_two_weaknesses_explain_is_counted_once():
    _, result = lean_script(TWO_FAULTS)
    assert headline(replace(result, by_design=result.by_design * 2)) == headline(result)


def test_the_paragraph_on_an_overloaded_service_starts_with_the_overload():
    _, result = lean_script(TWO_FAULTS)
    figures = result.figures | {
        "ring": replace(result.figures["ring"], overloads=(Overload(0, SECOND, ("n1",)),), failed=7)
    }
    overloaded = replace(result, figures=figures, overview=replace(result.overview, figures=figures))
    assert any(paragraph.startswith("The ring was overloaded") for paragraph in report_of(overloaded).headline)


def test_lost_data_comes_first():
    _, result = lean_script("kill all\ndisk all wipe\nrestart all\nwait 1s")
    assert headline(result).startswith(f"Data was lost: {result.figures['ring'].lost_writes} acknowledged writes")


def test_of_many_faults_the_worst_are_told_and_the_others_counted():
    _, result = lean_script("skew n1 +1ms\nwait 200ms\n" * 11 + "kill leader\nwait 1s", RAFT)
    assert len(entries(result)) == 5
    assert entries(result)[-1].heading.startswith("kill ")
    assert "the other 7 faults" in flowing(result)
    assert len(results_of(result.overview, verbose=True).timeline.entries) == 12


def test_a_node_that_fails_to_start_three_times_is_one_node():
    _, result = lean_script("disk n2 unreadable\n" + "restart n2\nwait 200ms\n" * 3, RAFT)
    assert "n2 crashed on its own, 3 times in total" in report(result, verbose=True)


def test_the_page_has_the_same_outages():
    run, result = lean_script(TWO_FAULTS)
    html = chapter(run, result).html
    places = [html.index(row.cause) for row in report_of(result).results.outages.rows if row.service == "raft"]
    assert html.index("still unavailable") < places[0] < places[1] < html.index("latency normal again")


def test_a_partition_is_not_in_force_under_the_one_that_has_replaced_it():
    run, _ = lean_script("at 1s partition n1 | rest for 500ms\nat 1400ms partition n2 | rest for 400ms\nwait 1s", RAFT)
    first, second = run.fault_spans()
    assert first.until == second.since


def test_an_outage_does_not_follow_the_end_of_a_fault_that_has_the_name_of_its_node_as_a_word():
    steps = "at 600ms transfer full\nat 1s disk n2 full for 500ms\nat 1620ms kill full\nwait 1s"
    _, result = lean_script(f'set {RAFT}\nset nodes=["n1","n2","full"]\n{steps}')
    *_, end, kill = steps_of(result.overview)
    assert (end.is_repair, end.reactions["raft"].figures.periods) == (True, ())
    assert kill.reactions["raft"].figures.periods
