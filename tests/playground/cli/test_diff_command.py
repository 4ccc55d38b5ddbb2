"""`playground diff` shows every figure when it is asked to."""

import json

import pytest
from helpers.releases import playground

PAIR = ("diff", "raft-leader-crash@3", "raft-leader-crash@4")
LABELS = (
    "longest outage", "elections", "requests served", "failed requests", "outcomes unknown", "latency p50",
    "latency p99", "messages", "messages lost",
)  # fmt: skip


@pytest.mark.slow
def test_two_single_runs_show_their_elections_even_if_they_have_as_many():
    ran = playground("diff", "raft-leader-crash@3", "raft-leader-crash@3")
    assert ran.code == 0
    assert ["raft", "elections", "1", "1"] in [line.split() for line in ran.out.splitlines()]
    assert "messages" not in ran.out


@pytest.mark.slow
def test_verbose_has_each_figure_whether_it_differs_or_not():
    text = " ".join(playground(*PAIR, "-v").out.split())
    assert [label for label in LABELS if label not in text] == []


@pytest.mark.slow
def test_json_has_the_figures_of_both_runs_and_where_they_part():
    ran = playground("diff", "raft-leader-crash", "--set", "raft.heartbeat_interval=20ms", "--seeds", "1", "--json")
    report = json.loads(ran.out)
    a, b = report["designs"]
    assert ran.code == 1
    assert report["divergence"]["a"] != report["divergence"]["b"]
    assert (a["settings"], b["settings"]) == ([], ["raft.heartbeat_interval=20ms"])
    assert a["figures"]["network"]["messages"]["median"] < b["figures"]["network"]["messages"]["median"]
    assert {"elections", "latency_p50", "served", "failed", "unknown"} <= set(a["figures"]["raft"])
