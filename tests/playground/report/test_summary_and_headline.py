"""The summary, the headline and the phase table of runs whose outcome is known from the algorithms."""

import json

import pytest

from playground.health.summary_rows import SummaryValue
from playground.record.words.outages import instant
from playground.report.json_report import as_json
from playground.report.report import report_of
from playground.systems.raft.system import RaftInspection
from tests.helpers.measured import MS, SECOND, flowing, lean_script, report, script

RAFT = 'set services=["raft"]\n'
RING = 'set services=["ring"]\n'
BROKER = 'set services=["broker"]\n'
KEEPER = 'set services=["keeper"]\n'
SHORT_RETENTION = "set broker.retention_time=1s\nset broker.segment_time=300ms\n"
QUIET = "wait 2s\n"
TWO_REGIONS = """use production
set services=["etcd"]
set zones=["east","east","west","west","eu"]
set client_zones=["app1=east","app2=west"]
set network.between_zones=35ms
wait 3s
"""


def results_of(text, seed=1):
    return report_of(script(text, seed=seed)[1]).results


def summary(text):
    return {row.label: next(iter(row.values.values())) for row in results_of(text).summary}


def headline(text, seed=1):
    return " ".join(report_of(script(text, seed=seed)[1]).headline)


CHANGES = {
    "availability": (RAFT, "kill n1 n2 n3\nwait 3s"),
    "latency p50/p99": (RAFT, "slow * -- * 20ms\nwait 3s"),
    "leadership": (RAFT, "kill leader\nwait 1s"),
    "members": (RAFT, "kill follower\nwait 1s"),
    "sessions": (KEEPER, "pause app1 for 8s\nwait 1s"),
    "consumer group": (BROKER, "add consumer\nwait 2s"),
    "lost writes": (BROKER + "set acks=1\n", "isolate n1\nwait 2s\nkill n1\nheal\nwait 1s"),
    "stale reads": (RING + "set r=1\nset w=1\n", "partition n1 n2 app1 | * for 3s\nwait 1s"),
    "duplicates": (BROKER + "set auto_commit_interval=5s\n", "wait 500ms\nkill c1\nwait 4s"),
    "skipped records": (BROKER + SHORT_RETENTION, "kill c1 c2 for 4s\nwait 1s"),
    "replication": (RING, "kill n1\nwait 1s"),
    "client recovery": (RAFT, "kill leader\nwait 2s"),
}


@pytest.mark.parametrize("label", CHANGES)
def test_a_row_is_in_every_run_of_its_system_and_changes_with_what_it_measures(label):
    header, steps = CHANGES[label]
    quiet = summary(header + QUIET)
    disturbed = summary(f"{header}wait 1s\n{steps}\n")
    assert list(quiet) == list(disturbed)
    assert quiet[label].number != disturbed[label].number
    assert quiet[label].text != disturbed[label].text


def test_a_quiet_run_states_its_zeros():
    rows = summary(BROKER + QUIET)
    for label in ("leadership", "consumer group", "lost writes", "duplicates", "skipped records", "replication"):
        assert rows[label].number == 0, label


def test_a_follower_that_cannot_receive_entries_is_not_in_sync_although_it_is_up():
    rows = summary(RAFT + "wait 1s\nlet slow = follower\nslow leader -> slow 5s\nwait 3s\n")
    assert (rows["members"].number, rows["replication"].number) == (5, 1)


def test_a_plug_in_adds_a_row_with_its_state_before_the_faults_are_cleared(monkeypatch):
    def running_servers(self, world, service, ledger):
        count = sum(world.nodes[name].up for name in ("n1", "n2", "n3", "n4", "n5"))
        return [SummaryValue("running", f"{count} servers", count)]

    monkeypatch.setattr(RaftInspection, "summary", running_servers)
    text = RAFT + "# With a row of its own.\nwait 1s\nkill n1 n2\nwait 1s\n"
    assert summary(text)["running"].number == 3
    assert "running 3 servers" in flowing(script(text, seed=1)[1])


@pytest.mark.slow
def test_the_client_that_keeps_its_quorum_gets_its_own_failure_rate():
    text = TWO_REGIONS + "isolate zone east for 10s\nwait 10s\n"
    row = results_of(text).phases[1].row("raft", "app2")
    # A round-robin client sends two of five requests to the two members that it cannot reach.
    assert row.differs
    assert row.requests.unserved / row.requests.sent == pytest.approx(2 / 5, abs=0.05)
    assert "app2" in headline(text)


def test_clients_that_fare_alike_share_a_row():
    for seed in range(1, 6):
        phases = results_of(RAFT + "wait 1s\nkill leader\nwait 2s\n", seed).phases
        assert not [row for phase in phases for row in phase.rows if row.differs]


def test_a_rise_in_latency_is_in_the_headline_although_no_request_is_slow():
    text = RAFT + "wait 2s\nslow * -- * 10ms\nwait 2s\n"
    baseline, slowed = (phase.row("raft").requests for phase in results_of(text).phases)
    assert not slowed.slow
    assert slowed.latency_p50 - baseline.latency_p50 >= 20 * MS, "Each request needs at least one round trip."
    assert "latency rose" in headline(text)
    assert summary(text)["client recovery"].text == "not recovered"


def test_a_request_in_flight_at_a_fault_does_not_distort_the_baseline():
    text = RAFT + "set workload.rate=200\nwait 1s\nkill leader\nwait 1s\n"
    run, result = script(text)
    killed_at = result.overview.faults[0].since
    caught = [it for it in run.histories["raft"] if it.invoked_at < killed_at < it.ended_at - 100 * MS]
    assert caught
    assert report_of(result).results.phases[0].row("raft").requests.latency_max < 100 * MS


def test_recovery_is_not_credited_to_a_step_that_changed_nothing():
    text = RAFT + "at 1s kill n1\nat 2s kill leader\nat 2101ms kill n1 for 2s\nwait 1s\n"
    recovery = results_of(text).recoveries["raft"]
    assert recovery.at > 2101 * MS
    assert recovery.step_at == 2 * SECOND


def test_recovery_is_not_dated_from_a_harmless_step_during_an_earlier_fault():
    text = RAFT + "set nodes=3\nat 1s slow app1 -- * 200ms for 3s\nat 2s skew n1 +1ms\nat 6s skew n2 +1ms\nwait 1s\n"
    recovery = results_of(text).recoveries["raft"]
    assert recovery.at >= 3500 * MS
    assert recovery.step_at in (None, 4 * SECOND)


def test_the_total_during_the_faults_has_the_requests_of_exactly_their_phases():
    results = results_of(RAFT + "at 1s lose n1 -- * 10%\nat 2s skew n2 +1ms\nat 3s calm\nwait 1s\n")
    _, first, second, _ = results.phases
    total = results.during_faults.row("raft").requests
    assert total.sent == first.row("raft").requests.sent + second.row("raft").requests.sent
    assert results_of(RAFT + "at 1s kill n1\nwait 1s\n").during_faults is None


def test_the_total_during_the_faults_includes_the_start_up_of_a_restarted_node():
    text = RAFT + "set start_time=500ms\nat 1s kill n1 for 500ms\nat 3s kill n2 for 500ms\nwait 2s\n"
    results = results_of(text)
    requests = results.overview.experiences["raft"].requests
    expected = sum(request.began // SECOND in (1, 3) for request in requests)
    assert results.during_faults.row("raft").requests.sent == pytest.approx(expected, abs=2)  # Two were in flight.


def test_the_steady_state_after_a_failover_has_the_latency_of_the_baseline():
    baseline, failover = results_of(RAFT + "at 2s kill leader\nwait 4s\n").phases
    (steady,) = failover.steady_states
    assert failover.row("raft").requests.latency_max > 100 * MS
    assert steady.requests.latency_p50 == pytest.approx(baseline.row("raft").requests.latency_p50, rel=0.5)
    assert steady.since - failover.since == pytest.approx(failover.row("raft").outage.length, abs=50 * MS)


def test_hints_are_reported_as_delivered_only_after_their_node_is_back():
    def remarks(steps):
        (row,) = (row for row in results_of(RING + steps).summary if row.label == "replication")
        return " ".join(row.values["ring"].remarks)

    assert "none delivered" in remarks("at 1s kill n1\nwait 2s\n")
    returns = "at 1s kill n1 for 2s\nwait 2s\n"
    delivered_at = results_of(RING + returns).overview.end_states["ring"].recovery_finished_at["hints"]
    assert delivered_at >= 3 * SECOND
    assert instant(delivered_at) in remarks(returns)
    assert remarks(QUIET) == ""


def test_the_headline_gives_the_median_of_a_client_only_if_that_client_is_slower():
    def headline(links):
        return " ".join(report_of(script(f"{RAFT}at 2s slow {links} 80ms\nwait 3s\n")[1]).headline)

    assert "latency of app1" in headline("app1 -- *")
    assert "latency of" not in headline("* -- *")


@pytest.mark.parametrize(("fault", "has_two_holders"), [("pause app1 for 3s", True), ("kill app1", False)])
def test_two_holders_of_one_lock_are_in_the_headline(fault, has_two_holders):
    text = f"{KEEPER}at 1s lock /a on app1\nat 1.2s lock /a on app2\nat 1.5s {fault}\nwait 4s\n"
    headline = " ".join(report_of(script(text)[1]).headline)
    assert ("2 clients believed" in headline) == has_two_holders


def test_steps_of_one_instant_keep_the_order_of_the_script():
    for steps in (["restart n1", "kill n2"], ["kill n2", "restart n1"]):
        text = RAFT + "wait 1s\nkill n1\nwait 1s\n" + "\n".join(steps) + "\nwait 1s\n"
        assert results_of(text).phases[-1].label == "; ".join(steps)


def test_a_fault_that_spares_the_leader_is_flagged_and_one_that_hits_it_is_not():
    def topics(role):
        return [it.topic for it in report_of(script(f"{RAFT}wait 1s\nkill {role}\nwait 1s\n")[1]).assumptions]

    assert "failover" in topics("follower")
    assert "failover" not in topics("leader")


def test_a_long_run_folds_phases_without_losing_requests():
    faults = "".join(f"pause n{number % 5 + 1} for 300ms\nwait 200ms\n" for number in range(12))
    results = results_of(f"{RAFT}wait 1s\n{faults}")
    assert len(results.shown_phases) < len(results.phases)
    for phases in (results.phases, results.shown_phases):
        assert sum(phase.row("raft").requests.sent for phase in phases) == results.overview.figures["raft"].requests


@pytest.mark.slow
@pytest.mark.parametrize(
    "text",
    [
        "set nodes=7\nwait 1s\nrolling restart\nwait 1s\n",
        TWO_REGIONS + "partition zone east | zone west zone eu for 10s\nwait 1s\n",
        "wait 1s\n" + "".join(f"lose n{number % 5 + 1} -- * 60% for 400ms\nwait 100ms\n" for number in range(30)),
    ],
    ids=["rolling restart", "regions", "thirty faults"],
)
def test_a_report_fits_80_columns_and_two_screens_and_a_half(text):
    lines = report(lean_script(text)[1]).splitlines()
    assert [line for line in lines if len(line) > 80 and "playground " not in line] == []
    assert len(lines) <= 150


def test_json_has_the_same_phases_and_summary_as_the_report():
    text = RAFT + "wait 1s\nkill leader\nwait 2s\n"
    facts = json.loads(as_json(script(text, seed=1)[1], 0))["report"]
    results = results_of(text)
    assert [phase["rows"][0]["requests"]["sent"] for phase in facts["phases"]] == [
        phase.row("raft").requests.sent for phase in results.phases
    ]
    assert facts["summary"]["leadership"]["raft"]["number"] == 1
    assert " ".join(facts["headline"]) == headline(text)
