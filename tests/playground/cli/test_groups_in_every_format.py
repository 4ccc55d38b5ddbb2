"""Comparisons, pages and `--each-fault` report the same numbers of a consumer group as the run's own report."""

import json
import re
import shlex
from html import unescape
from pathlib import Path

import pytest
from helpers.measured import SECOND, script
from helpers.releases import playground
from helpers.tiers import cases

from playground.record.words.groups import unread_phrases
from playground.report.lanes import Sign
from playground.text.phrases import lasting

GROUP_ROWS = ("unread time, all partitions", "consumer lag", "peak lag", "duplicates", "rebalances")
"""The rows that an interrupted group has even if they are 0."""

pytestmark = pytest.mark.slow

BROKER = 'set services=["broker"]\n'
JOIN = "wait 1s\nadd consumer\nwait 2s\n"
PROTOCOLS = ("eager", "cooperative", "kip-848")


@pytest.fixture
def run(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("COLUMNS", "80")

    def run(text, options=""):
        Path("t.chaos").write_text(text, encoding="utf-8")
        ran = playground("run", "t.chaos", *shlex.split(options))
        assert ran.code == 0, ran.err
        return ran.out

    return run


def read(name):
    return Path(name).read_text(encoding="utf-8")


def pictures_in(page):
    """Return the text of each picture of lanes in a page."""
    pictures = re.findall(r'<pre class="drawing \w+">(.*?)</pre>', page, re.DOTALL)
    return [unescape(re.sub(r"</?span[^>]*>", "", picture)) for picture in pictures]


def longest_unread(report):
    (group,) = json.loads(report)["report"]["groups"]
    return max(group["unread"].values())


@pytest.mark.parametrize("seeds", cases(slow=[2], long=[1]))
def test_every_format_of_a_comparison_has_the_unread_times_of_the_single_runs(run, seeds):
    options = f"--compare rebalance_protocol={','.join(PROTOCOLS)} --seeds {seeds} --jobs 1"
    joining = f"{BROKER}set nodes=3\n{JOIN}"
    terminal = run(joining, f"{options} --json t.json --markdown t.md --html t.html")
    wide, narrow = pictures_in(read("t.html"))
    for protocol, design in zip(PROTOCOLS, json.loads(read("t.json"))["designs"], strict=True):
        report = run(joining, f"--set rebalance_protocol={protocol} --seed 1 --json -")
        (single,) = json.loads(report)["report"]["groups"]
        (compared,) = design["groups"]
        assert compared["lanes"] == single["lanes"]
        assert compared["figures"]["unread_total"]["values"][0] == sum(single["unread"].values())
        assert compared["figures"]["rebalances"]["values"][0] == single["rebalances"]

        time, unit = lasting(longest_unread(report)).split()
        for text in (terminal, read("t.md"), wide, narrow):
            assert time in text.partition("p0")[2].split(), (time, unit, text)

    for title in GROUP_ROWS:
        assert all(title in text for text in (terminal, read("t.md"), read("t.html")))
    lanes = [line for line in terminal.splitlines() if re.match(r" +p\d ", line)]
    assert len(lanes) == 6, "The three protocols are side by side."
    assert max(map(len, lanes)) <= 80


def test_equal_configurations_keep_the_rows_and_state_that_consumers_take_no_time(run):
    terminal = run(BROKER + JOIN, "--set process_time=0 --compare nodes=4,5 --seeds 1 --jobs 1")
    assert all(title in terminal for title in GROUP_ROWS)
    assert "process_time" in terminal.partition("p0")[2]


def test_a_comparison_without_a_change_of_the_consumers_has_no_lanes(run):
    terminal = run(f"{BROKER}wait 2s\n", "--compare nodes=4,5 --seeds 1 --jobs 1 --html t.html")
    assert Sign.READ not in terminal
    assert not pictures_in(read("t.html"))


def test_a_page_has_the_lanes_and_the_peak_lag_of_the_report_and_keeps_names_as_text(run):
    name = "<b>a&b"
    steps = f'group "{name}" add c3\nwait 2s\npause c3 for 500ms\nwait 2s\n'
    terminal = run(BROKER + steps, "--html t.html")
    page = read("t.html")
    assert name not in page
    wide, narrow = pictures_in(page)
    (group,) = (group for group in script(BROKER + steps)[1].incidents["broker"].groups if group.name == name)
    peak = group.history.lag.peak(range(SECOND, group.until))
    captions = unread_phrases(group.pauses, 6)[0], f"peak lag {peak}"
    assert all(caption in terminal.partition("p0")[2] for caption in captions)
    for picture in (wide, narrow):
        assert name in picture
        assert all(caption in picture for caption in captions)
    assert f"{name}: {captions[1]}<" in unescape(page)


def test_each_fault_has_the_stall_of_commits_that_the_run_of_that_fault_has(run):
    design = 'use production\nset services=["kafka"]\nset nodes=3\nset metadata.max.age.ms=4500\n'
    design += "set traffic=1\nset consumers=1\nset num.partitions=1\nset offsets.topic.num.partitions=1\n"
    rows = json.loads(run(design, "--each-fault --seeds 1 --jobs 1 -v --json -"))["rows"]
    table = " ".join(row["effect"] for row in rows if row["faults"].startswith("kill"))
    stalls = []
    for node in ("n1", "n2", "n3"):
        (group,) = json.loads(run(design, f"--set 'fault=kill {node}' --seed 1 --json -"))["report"]["groups"]
        stalls += [it["until"] - it["since"] for it in group["incidents"] if it["kind"] == "stalled commits"]
    assert f"commits stall for {lasting(max(stalls))}" in table


def test_a_comparison_reports_a_lag_that_no_configuration_removes(run):
    """One key goes to one partition, which only one consumer reads: 40 records/s arrive, and it processes 20."""
    hot = "set workload.broker.keys=1\nset traffic=40\nset process_time=50ms\ncompare consumers=2,6\nwait 5s\n"
    report = " ".join(run(f"use production\n{BROKER}set nodes=3\n{hot}", "--seeds 1").split())
    assert re.search(r"consumer lag ≥ 2\.\d s ≥ 2\.\d s", report)
    assert "hot partition" in report
