"""Every place that shows a run shows the same figures, and no assertion on them passes by mistake."""

import json
import re
from unittest.mock import Mock
from xml.etree import ElementTree

import pytest
from helpers.measured import SECOND, figures_after, flowing, report, scenario_of, script

from playground import BadInput, Failed, Ok, Unknown
from playground.cluster.session import Session
from playground.debugger.why.diagram import as_svg
from playground.experiments.compare.comparison_table import ComparisonTable
from playground.experiments.compare.differences import differences
from playground.experiments.experiment import Column, unjudged
from playground.export.page import chapter
from playground.language.table import FIGURES
from playground.live_report.conclusion import conclude
from playground.live_report.ending import Ending
from playground.meters.recorder.live import LiveRecorder
from playground.narration.live.monitor import Monitor
from playground.record.weaknesses import STALE
from playground.record.words.labels import MEASURES, value_of
from playground.record.words.sentences import sentences_of
from playground.report.json_report import as_json, plain
from playground.report.junit import as_junit_xml, suite_of
from playground.scripts.conditions.evaluation import calls_in
from playground.scripts.steps.script import Script

RAFT = 'services=["raft"]'
RING = 'services=["ring"]'
BROKER = 'services=["broker"]'


def on_the_screen(text, *settings):
    """The script's steps, and the monitor that has watched them."""
    scenario = scenario_of(text, *settings)
    steps = Script(Session(scenario.spec, scenario.seed), scenario.lines, scenario.where)
    monitor = Monitor(LiveRecorder(steps.session))
    steps.play()
    return scenario, steps, monitor


@pytest.mark.slow
def test_the_tiles_the_result_on_the_screen_the_report_json_junit_and_diff_agree():
    text = "wait 1s\npartition n1 n2 | n3 n4 n5\nwait 2s\n"
    _, result = script(text)
    scenario, steps, monitor = on_the_screen(text)
    assert conclude(Ending.of(scenario, steps)).result.figures == result.figures
    in_json, of_diff = json.loads(as_json(result, 1.0))["figures"], unjudged(scenario)[1]
    in_diff = {(row.service, row.title): row.cells[0].text for row in differences([Column("A", [of_diff])])[0]}
    suite = ElementTree.fromstring(b"".join(as_junit_xml([suite_of(result, 1.0)])))
    in_junit = {found.get("name"): found.get("value") for found in suite.iter("property")}
    for service, figures in result.figures.items():
        live, outage = monitor.services[service].meter.figures(steps.now), value_of(figures, "longest_outage")
        unchecked = plain(figures) | {"lost_writes": None, "stale_reads": None, "recovery": {}}
        unchecked |= {"never_read": None, "read_twice": None, "misread": []}
        assert plain(monitor.recorder.services[service].balance.added_to(live)) == unchecked
        assert (in_json[service], of_diff.figures[service]) == (json.loads(json.dumps(plain(figures))), figures)
        assert outage == in_diff[service, "longest outage"]
        assert in_junit[f"{service}.served"] == str(figures.served)
        assert outage in report(result, verbose=True)
    tile, broker = monitor.services["broker"].told(), result.figures["broker"]
    extent = f"{len(broker.outage.shards)} of 6 partitions"
    assert (tile.extent[0], tile.stalled) == (
        f"{extent} unavailable",
        pytest.approx(broker.longest_outage, abs=SECOND / 10),
    )
    assert in_junit["broker.outage_extent"] == extent
    outcome = monitor.services["broker"].outcome()
    assert outcome.wordings[0].startswith(extent)
    assert monitor.services["broker"].totals().failed == broker.failed
    paid = monitor.services["broker"].account.cost(steps.now).figures
    assert (paid.peak, paid.failed, paid.waiting) == (broker.peak, broker.failed, broker.waiting)


@pytest.mark.slow
def test_an_outage_that_spreads_is_told_with_both_extents():
    text = "wait 1s\nkill n1 n2\nwait 4s\nkill n3\nwait 2s"
    _, steps, monitor = on_the_screen(text, BROKER)
    told = " ".join(sentences_of("broker", monitor.services["broker"].meter.figures(steps.now)))
    assert re.search(
        r"2 of 6 partitions \(.*?\) are unavailable from 1\.\d s to the end.*\) (is|are) unavailable from 5", told
    )
    tile = monitor.services["broker"].told()
    assert (tile.extent[0], tile.stalled) == (
        "5 of 6 partitions unavailable",
        pytest.approx(2 * SECOND, abs=SECOND / 5),
    )


@pytest.mark.slow
def test_diff_shows_that_an_isolated_leader_with_acks_1_trades_the_outage_for_lost_writes():
    steps = "wait 1s\nisolate partition-leader(orders/0)\nwait 2s\nheal\nwait 1s"
    runs = {acks: unjudged(scenario_of(steps, BROKER, f"broker.client.acks={acks}"))[1] for acks in ("all", "1")}
    safe, fast = (run.figures["broker"] for run in runs.values())
    assert (safe.longest_outage > 0, safe.lost_writes) == (True, 0)
    assert (fast.longest_outage, fast.lost_writes > 0) == (0, True)
    columns = [Column(acks, [run]) for acks, run in runs.items()]
    (lost,) = (row for row in ComparisonTable(columns).rows if row.title == "lost writes")
    assert (lost.service, lost.cells[0].text, int(lost.cells[1].text) > 0) == ("broker", "0", True)


@pytest.mark.slow
def test_the_page_of_a_failed_expectation_draws_its_service_at_the_outage(monkeypatch):
    text = "wait 1s\nkill leader\nwait 2s\npartition n1 n2 | n3 n4 n5\nwait 2s\nexpect outage(raft) < 1s"
    draw = Mock(wraps=as_svg)
    monkeypatch.setattr("playground.export.page.as_svg", draw)
    assert "Timeline of raft" in chapter(*script(text, 'services=["ring", "raft"]')).html
    (diagram,) = draw.call_args.args
    assert diagram.since <= 3.1 * SECOND <= diagram.until + 0.1 * SECOND < 4.5 * SECOND


@pytest.mark.slow
def test_offset_commits_are_no_requests_of_the_workload():
    run, result = script("wait 1s\nrestart coordinator(billing)\nwait 2s", BROKER)
    history = [one for one in run.histories["broker"] if one.invoked_at < result.overview.until]
    assert any(one.f == "commit" and one.outcome != "ok" for one in history)
    assert result.figures["broker"].availability == 100


@pytest.mark.slow
def test_an_outage_is_not_blamed_on_a_fault_that_came_later():
    outage = figures_after(scenario_of("wait 1s\nkill n1\nwait 300ms\nkill n2 n3\nwait 3s\n", BROKER))["broker"].outage
    assert outage.since < 1.3 * SECOND
    assert outage.first_cause == "n1 is down, and no new controller has been elected yet"


@pytest.mark.slow
def test_a_backlog_is_told_from_the_fault_that_began_it():
    """The survivor takes over the partitions of c1, and is then too slow for all of them."""
    figures = figures_after(scenario_of("wait 1s\nisolate c1\nwait 4s\n", BROKER))["broker"]
    behind = figures.groups["billing"].behind
    assert behind.is_open
    assert SECOND <= behind.since < 1.3 * SECOND
    assert " s, c1 cannot reach" in " ".join(sentences_of("broker", figures))


def test_a_service_that_has_served_all_requests_after_an_outage_says_how_many_were_late():
    _, result = script("wait 1s\nkill leader\nwait 1s\n", RAFT)
    raft = result.figures["raft"]
    assert raft.slow > 0
    assert f"100% of {raft.requests} " in flowing(result)
    assert re.search(rf"kill n\d +\d+ +0 +{raft.slow} ", report(result))


@pytest.mark.parametrize("links", ["* -> n1", "all -- all"])
def test_the_label_of_a_fault_keeps_its_amount(links):
    text = report(script(f"wait 1s\nslow {links} 60ms\nwait 500ms\n", RAFT)[1])
    assert re.search(r"^ *faults .*60 ?ms", text, re.MULTILINE)


@pytest.mark.slow
def test_harm_by_design_is_named_and_counted():
    steps = "wait 1s\nkill partition-leader(orders/0)\nwait 1s\nrestart it\nwait 1s"
    _, result = script(steps, BROKER, "broker.client.acks=1")
    (finding,) = result.by_design
    reordered = next(check.total for check in result.checks if check.name == "nonmonotonic-send")
    assert finding.harm == {"reordered record": reordered}
    assert f"expected (broker): {reordered} reordered record" in flowing(result)


@pytest.mark.slow
def test_an_automatic_removal_is_among_the_faults_until_the_node_returns():
    result = script("wait 1s\nkill n2\nwait 5s\nrestart n2\nwait 3s", RING)[1]
    (removal,) = (span for span in result.overview.faults if span.setting)
    assert 4 * SECOND < removal.since < 6 * SECOND < removal.until < result.overview.until
    assert "ring removes n2 (ring.remove_dead_after); it comes back at " in flowing(result)


@pytest.mark.slow
def test_lag_is_read_from_the_logs_while_the_group_has_no_coordinator():
    by_partition = " + ".join(f"lag(billing, orders/{number})" for number in range(6))
    steps = f"kill coordinator(billing)\nwait 2s\nexpect lag(billing) > 20 and lag(billing) == {by_partition}"
    run, _ = script(steps, BROKER, "broker.offsets_topic_replication_factor=1")
    assert [claim.held for claim in run.script.claims] == [True]


@pytest.mark.slow
def test_a_topic_holds_its_records_during_a_hand_over_too():
    result = script("wait 1s\nkill n1\nwait 1s\nrestart n1\nwait 2.3s", BROKER)[1]
    (topic,) = next(section.facts.topics for section in result.sections if section.service == "broker")
    assert topic.records >= topic.acknowledged > 0


# ---------------------------------------------------------------- assertions


@pytest.mark.parametrize(
    ("step", "advice"),
    [
        ("expect availability(raft) > 0.99", "write 99%"),
        ("expect not 0.999 <= availability()", "write 99.9%"),
        ("wait until availability(ring) >= 1 within 1s", "write 100%"),
        ("expect outage(raft) < 1%", "is a duration"),
        ("expect served(ring) > 99%", "use availability(ring)"),
        ("show served(raft)", "use availability(raft)"),
    ],
)
def test_a_condition_that_would_be_misread_is_refused_before_the_run(step, advice):
    with pytest.raises(BadInput, match=f"line 2: .*{re.escape(advice)}"):
        scenario_of(f"wait 1s\n{step}")


LABELS = [*(measure.label for measure in MEASURES.values()), "recovery", "latency p50/p99"]


@pytest.mark.parametrize("typed", sorted({label.replace(" ", joint) for label in LABELS for joint in " -_"}))
def test_each_label_of_the_table_is_a_condition_or_is_refused_with_the_one_that_is(typed):
    line = f"expect {typed}(broker) < 5"
    try:
        scenario = scenario_of(line)
    except BadInput as refusal:
        advice = re.search(r"(?:[Dd]id you mean: expect|write) ([\w-]+\(broker.*?\))", str(refusal))
        if advice is None:
            pytest.fail(f"The error does not suggest the question for this label: {refusal}")
        scenario = scenario_of(f"expect {advice[1]} < 5")
    (call,) = calls_in(scenario.lines[-1].step.condition)
    assert call.function in (*FIGURES, "latency")


def test_an_outcome_is_true_only_if_the_request_succeeded():
    assert [bool(outcome) for outcome in (Ok(), Ok(0), Failed("no leader"), Unknown("no answer"))] == [1, 1, 0, 0]


@pytest.mark.slow
def test_the_reads_of_the_final_checks_are_not_among_the_stale_reads():
    steps = "at 2s add node\nat 3200ms shut down n2 for 5100ms\nat 6200ms isolate n4 for 4500ms"
    text = f"use production\n{steps}\nat 8s shut down n1 for 10200ms\nwait 9s"
    run, result = script(text, 'services=["ring"]', "consistency=ONE")
    (checker, *_) = run._checked[0].checkers
    assert checker.stale_reads > result.figures["ring"].stale_reads, "The final checks find one more."
    at_last_step = figures_after(scenario_of(text, 'services=["ring"]', "consistency=ONE"), seed=1)["ring"].stale_reads
    assert result.figures["ring"].stale_reads == at_last_step == len(result.overview.incidents["ring"].stale_reads)
    assert [finding.harm[STALE] for finding in result.by_design if STALE in finding.harm] == [at_last_step]
