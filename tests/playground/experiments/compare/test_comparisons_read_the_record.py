"""Comparisons, `--each-fault`, failed expectations and JUnit give the numbers of the report of the same run."""

import json
from pathlib import Path

import pytest
from helpers.drawn_scripts import overlapping_script
from helpers.measured import scenario_of, script
from helpers.releases import playground
from helpers.tiers import cases
from markdown_it import MarkdownIt

from playground.experiments.compare.comparison_table import ComparisonTable
from playground.experiments.during_faults import metrics_during
from playground.experiments.each_fault.effects import Effect
from playground.experiments.experiment import Column, Experiment, Variant
from playground.record.figures import ServiceFigures
from playground.record.run_record import RunRecord
from playground.report.junit import suite_of
from playground.report.sentences import tally
from playground.scripts.files.single_fault import SingleFault

MS = 1_000
RAFT = 'set services=["raft"]\n'


def compared(text, *settings):
    """Return the columns of an experiment with one variant for each setting, or with the script alone."""
    variants = [Variant("", scenario_of(text, *own.split())) for own in settings or [""]]
    return Experiment(variants, range(1, 2), covers_faults=True).run()


def during_faults(column, name, service):
    return column.runs[0].metric(name, {"service": service, "during": "faults"}).value


@pytest.fixture
def run(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)

    def run(text, *options):
        Path("t.chaos").write_text(text, encoding="utf-8")
        return playground("run", "t.chaos", *options)

    return run


# ---------------------------------------------------------------- comparisons


@pytest.mark.parametrize("seed", cases(quick=[1], slow=[2], long=range(3, 60)))
def test_the_faults_have_the_failures_and_outages_of_the_report(seed):
    text = overlapping_script(seed)
    ((service, record),) = script(text)[1].overview.incidents.items()
    columns = compared(text)
    rows = [row for fault in ComparisonTable(columns).all_faults for row in fault.rows]

    without_fault = sum(len(incident.failed) for incident in record.all if incident.trigger is None)
    failed = [row.cells[0].median_value for row in rows if row.figure == "failed"]
    assert sum(failed) + without_fault == columns[0].runs[0].figures[service].failed
    lengths = [outage.period.longest for outage in record.outages if outage.trigger and not outage.period.client]
    assert max(row.cells[0].median_value for row in rows if row.figure == "longest_outage") == max(lengths, default=0)


def test_a_fault_keeps_its_row_whichever_node_it_hits(run):
    steps = "compare raft.election_timeout=300ms,1500ms\nat 4s pause leader for 100ms\nat 5s kill leader\nwait 5s"
    ran = run(RAFT + steps, "--seeds", "2", "--jobs", "1", "--json", "-")
    for design, timeout in zip(json.loads(ran.out)["designs"], (300 * MS, 1_500 * MS), strict=True):
        pause, kill = design["faults"]
        assert (pause["command"], kill["command"]) == ("pause leader for 100ms", "kill leader")
        # No follower starts an election much before its timeout.
        outages = [fault["figures"]["raft"]["longest_outage"]["values"] for fault in (pause, kill)]
        assert max(outages[0]) < 0.7 * timeout < min(outages[1])


def test_all_columns_cover_the_same_time():
    """A fault lasts until its server has started again, and the run with the quick start must count that time too."""
    steps = f"{RAFT}wait 1s\nkill n1 for 500ms\nwait 3s"
    experiment = Experiment(
        [Variant("", scenario_of(steps, f"start_time={time}")) for time in ("0s", "2s")],
        range(1, 2),
        covers_faults=True,
    )
    quick, _ = experiment.run()
    own, longer = (result.details.windows.active for result in experiment.all_results())
    assert 2 * len(own["raft"][0]) < len(longer["raft"][0])

    overview = quick.runs[0].unpack().overview
    measured = [metric for metric in quick.runs[0].metrics if "during" in metric.labels]
    assert measured == list(metrics_during(longer, overview)) != list(metrics_during(own, overview))


@pytest.mark.slow
def test_a_throttle_lowers_the_latency_during_a_join():
    """An unthrottled transfer takes half of each server from the clients, and this throttle allows far less."""
    cluster = 'use production\nset services=["cassandra"]\nset nodes=4\nset capacity=60\nset traffic=60\n'
    steps = f"{cluster}set ring.preloaded_keys=1000\nwait 2s\nadd node\nwait 20s"
    unthrottled, throttled = compared(steps, "transfer_throttle=0", "transfer_throttle=30")
    assert during_faults(throttled, "latency_p50", "ring") < during_faults(unthrottled, "latency_p50", "ring")


@pytest.mark.parametrize(
    ("one", "other", "is_noise"),
    [
        ([1_000, 1_700, 1_900], [5_200, 7_100, 9_700], False),
        ([1_600, 1_700], [6_600, 8_000], False),
        ([1_000, 1_010, 1_020], [1_300, 1_310, 1_320], False),
        ([1_000, 1_700, 1_900], [2_000, 2_400, 2_900], True),
        ([0, 0], [900, 950], True),
        ([1_000], [9_000], True),
    ],
)
def test_ranges_that_are_far_apart_are_not_noise(one, other, is_noise):
    def column(outages):
        return Column("", [RunRecord(figures={"raft": ServiceFigures(9, 9, 100.0, ms * MS, MS, MS)}) for ms in outages])

    for first, second in ((one, other), (other, one)):
        (row,) = ComparisonTable([column(first), column(second)]).rows
        assert row.cells[1].may_be_chance == is_noise


def test_the_script_of_a_markdown_report_runs_the_same_comparison(run):
    options = ("--seeds", "1", "--jobs", "1", "--json", "-")
    steps = "compare nodes=3,5\nkill n1\nwait 500ms"
    first = run(RAFT + steps, *options, "--compare", "raft.pre_vote=true,false", "--markdown", "t.md")
    tokens = MarkdownIt().parse(Path("t.md").read_text(encoding="utf-8"))
    again = run(next(token.content for token in tokens if token.info == "text"), *options)

    def results(ran):
        return [(design["settings"], design["figures"]["network"]["messages"]["values"]) for design in ran["designs"]]

    assert results(json.loads(again.out)) == results(json.loads(first.out))


# ---------------------------------------------------------------- --each-fault


@pytest.mark.slow
def test_each_fault_ranks_a_short_outage_of_everything_above_a_longer_one_of_a_few_shards():
    def effect(steps):
        _, run = script(f'set services=["broker"]\nset nodes=9\n{steps}\nwait 3s')
        return Effect(SingleFault("kill", "n1"), "broker", run, duration=1)

    everything = effect("wait 1s\npause all for 600ms")
    few = effect("wait 1s\nkill partition-leader(orders/0)")
    assert few.outage > everything.outage
    assert few.gravity < everything.gravity


# ---------------------------------------------------------------- failed expectations


def test_an_expectation_and_junit_describe_the_outage_in_the_table():
    steps = "wait 1s\nkill n1 n2 for 2s\nwait 3500ms\nexpect outage(broker) < 1s"
    _, result = script(f'set services=["broker"]\nset nodes=3\n{steps}')
    longest = max(result.overview.incidents["broker"].outages, key=lambda outage: outage.period.longest)
    assert longest.period.shards == ()  # Each partition has a replica on every broker.
    assert result.failed_steps[0].causes[0].startswith("broker: all 6 partitions")
    assert suite_of(result, 1.0).properties["broker.outage_extent"] == "6 of 6 partitions"


@pytest.mark.parametrize("count", [1, 2, 12])
def test_each_failed_line_counts_in_the_tally_and_in_junit(count):
    _, result = script(f"{RAFT}wait 1s\n" + "expect term(raft) > 99\n" * count)
    suite = suite_of(result, 1.0)
    failed = [case for case in suite.cases if case.verdict == "fail"]
    assert tally(result).split()[0] == str(count)
    assert suite.failures == len({case.name for case in failed}) == count
    assert [case.name for case in failed] == [f"line {step.line}: {step.text}" for step in result.failed_steps]
    assert all(f"line {line}:" in case.complaint for line, case in enumerate(failed, 3))
