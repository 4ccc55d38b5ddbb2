"""Every finding in a run's headline appears in its comparison, as a row or as its sentence."""

import json
from pathlib import Path

import pytest
from helpers.drawn_scripts import drawn_script
from helpers.measured import scenario_of, script
from helpers.releases import playground
from helpers.tiers import cases

from playground.experiments.compare.comparison_document import comparison_sections
from playground.experiments.compare.comparison_table import ComparisonTable
from playground.experiments.experiment import Experiment, Variant
from playground.report.report import report_of
from playground.scripts.files.scenario import load
from playground.text.console import plain_lines

KAFKA = 'use production\nset services=["broker"]\nset workload.rate=2\n'
STALLED_COMMITS = f"{KAFKA}set nodes=3\nset offsets.topic.replication.factor=1\nwait 2s\nkill coordinator\nwait 14s"
TWO_HOLDERS = "paused-lock-holder"
TWO_TOPICS = 'set services=["broker"]\nset topic.payments.traffic=10\nset topic.clicks.traffic=10\n'


def check_findings(scenario):
    """Return the findings of the scenario's first seed, after checking that both views have them all."""
    (column,) = Experiment([Variant("", scenario)], range(1, 2), covers_faults=True).run()
    (record,) = column.runs
    headline = " ".join(report_of(record.unpack(), verbose=True).headline)
    table = ComparisonTable([column], with_impact=True)
    text = " ".join(plain_lines(comparison_sections(table), 10_000))
    printed = [row for row in (*table.rows, *table.equal_rows()) if row.cells[0].text in text and not row.is_zero]
    with_rows = {(row.service, row.name) for row in printed}

    for finding in record.findings:
        assert finding.text in headline
        is_quantified = finding.metrics and all((finding.service, name) in with_rows for name in finding.metrics)
        assert is_quantified or finding.text in text, finding
    return record.findings


@pytest.mark.parametrize("seed", cases(slow=[1, 4, 7], long=[2, *range(10, 70)]))
def test_the_comparison_of_a_drawn_script_has_all_its_findings(seed):
    check_findings(scenario_of(drawn_script(seed, is_production=seed % 6 == 1)))


@pytest.mark.slow
def test_findings_without_a_metric_are_quoted():
    assert any(finding.kind.startswith("stalled commits") for finding in check_findings(scenario_of(STALLED_COMMITS)))
    assert any(finding.kind.startswith("risk") for finding in check_findings(load(TWO_HOLDERS)))


@pytest.mark.slow
def test_a_total_outage_that_consists_of_partial_ones_is_quoted():
    steps = "at 2s remove node n3\nat 4100ms shut down n1 for 9300ms\nat 6100ms pause n4 for 8400ms"
    scenario = scenario_of(f"use production\n{steps}\nat 7400ms kill n5 for 9s\nwait 3s", 'services=["ring"]')
    assert [finding.metrics for finding in check_findings(scenario) if finding.kind == "total outage"] == [()]


@pytest.mark.slow
def test_the_partitions_affected_are_those_of_all_outages():
    """n1 has a replica of all six partitions of orders, which wait for it briefly, and the only one of two others."""
    cluster = 'set services=["broker"]\nset nodes=3\nset topic.single.replicas=1\nset topic.single.traffic=20\n'
    _, record = script(f"{cluster}wait 2s\nkill n1\nwait 5s")
    affected, still_down = (record.metric(name, {"service": "broker"}) for name in ("shards_down", "shards_still_down"))
    assert (affected.value, still_down.value, affected.whole) == (8, 2, 12)


@pytest.mark.slow
def test_the_first_sentence_on_a_loss_names_the_topic_and_its_acks():
    _, record = script(f"{TWO_TOPICS}set topic.clicks.acks=1\nwait 2s\nisolate leader(clicks/0) for 3s\nwait 2s")
    lost = {name for name, topic in record.figures["broker"].topics.items() if topic.lost_writes}
    assert lost == {"clicks"}, "Only acks=1 can lose acknowledged writes under one fault."
    first = record.findings[0]
    assert first.metrics == ("lost_writes",)
    assert ("clicks" in first.text, "acks=1" in first.text, "payments" in first.text) == (True, True, False)


def test_one_seed_gives_the_ordinary_report_and_json_keeps_its_shape(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("t.chaos").write_text('set services=["raft"]\nwait 1s\nkill leader\nwait 1s', encoding="utf-8")
    assert playground("run", "t.chaos", "--seeds", "7..7").out == playground("run", "t.chaos", "--seed", "7").out
    assert json.loads(playground("run", "t.chaos", "--seeds", "1", "--json", "-").out)["seeds"] == [1]
