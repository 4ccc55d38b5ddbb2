"""A record is a value that survives being stored, and its labelled metrics reach every view."""

import json
import pickle

import pytest
from helpers.drawn_scripts import drawn_script
from helpers.measured import report, scenario_of
from helpers.tiers import cases

from playground.experiments.compare.comparison_document import comparison_sections
from playground.experiments.compare.comparison_table import ComparisonTable
from playground.experiments.experiment import Column
from playground.export import comparison_json
from playground.record.metrics import count_metric
from playground.record.service_record import Reporting, ServiceFinding, ServiceRecord
from playground.report.json_report import as_json
from playground.runner.run import played
from playground.text.console import plain_lines


def recorded(text):
    run = played(scenario_of(text))
    return run.with_overview(run.result())


@pytest.mark.parametrize("seed", cases(quick=[3], slow=[8], long=[4, *range(10, 40)]))
def test_a_stored_record_gives_the_same_reports_metrics_and_findings(seed):
    record = recorded(drawn_script(seed, is_production=seed % 8 == 0))
    packed = pickle.loads(pickle.dumps(record.pack()))
    restored = packed.unpack()
    assert (report(restored, verbose=True), as_json(restored)) == (report(record, verbose=True), as_json(record))
    assert packed.metrics == restored.metrics == record.metrics
    assert packed.findings == restored.findings == record.findings
    assert not any(incident.requests for own in packed.incidents.values() for incident in own.all)

    keys = [(metric.name, *metric.labels.items()) for metric in record.metrics]
    assert len(set(keys)) == len(keys), "A name and labels identify a metric."


class ByZone(Reporting):
    def metrics(self, service):
        for zone, count in (("east", 41), ("west", 0)):
            yield count_metric("evictions", {"service": service.name, "zone": zone}, count, "evictions")

    def findings(self, service):
        yield ServiceFinding(service.name, "evictions", "The zone east evicted too much.")


def test_a_new_scope_and_a_new_finding_need_no_change_to_any_view(monkeypatch):
    monkeypatch.setattr(ServiceRecord, "reporting", ByZone())
    record = recorded('set services=["raft"]\nwait 3s')
    table = ComparisonTable([Column("", [record])])
    for text in (report(record), "\n".join(plain_lines(comparison_sections(table), 200))):
        assert any("east" in line and "41" in line for line in text.splitlines())
        assert record.findings[-1].text in " ".join(text.split())

    (design,) = json.loads(comparison_json.as_json(table, "t", "pass", [()]))["designs"]
    assert [design["figures"]["raft"][f"zone.{zone}.evictions"]["median"] for zone in ("east", "west")] == [41, 0]
    assert json.loads(as_json(record))["report"]["summary"]["zone east"]["raft"]["number"] == 41
