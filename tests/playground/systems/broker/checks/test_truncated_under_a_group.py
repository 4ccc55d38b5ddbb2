"""The consequences of an unclean election are reported as such, not as further violations."""

from __future__ import annotations

import pytest
from helpers.tiers import cases

from playground.runner.evidence import run_scenario as run
from playground.scripts.files.scenario import read_scenario

STORY = '''
title = "An unclean election under transactions and a group"
steps = """
wait 1s
topic create orders --partitions 2 --replicas 2 --unclean true
wait until topics(broker) == 1 within 3s
group g add c2 orders
wait 3s
let old = partition-leader(orders/0)
let other = partition-follower(orders/0)
isolate other
wait until count(isr(orders/0)) == 1 within 6s
wait 2s
kill old
heal
wait until partition-leader(orders/0) == other within 6s
wait 3s
restart old
wait 1s
"""
[cluster]
services = ["broker"]
clients = 3
[cluster.broker.client]
isolation_level = "read_committed"
[cluster.broker.client.c1]
transactional_id = "app"
[cluster.broker.client.c3]
transactional_id = "app"
[workload]
clients = ["c1", "c3"]
kind = "closed"
produce = 0
transact = 1
until = "14s"
[expect]
settle = "15s"
fails = ["lost-write", "equal-replicas", "inconsistent-offsets"]
may_fail = ["torn-transaction"]
because = "the new leader lacks what the old one had committed alone"
'''


@pytest.mark.parametrize("seed", cases(slow=[2], long=[4]))
def test_an_unclean_election_loses_records_and_nothing_else(seed: int) -> None:
    result = run(read_scenario(STORY, "unclean", "unclean.toml"), seed)
    assert result.verdict == "pass", [each for each in result.checks if each.verdict == "fail"]
    lost = next(each for each in result.checks if each.name == "lost-write")
    assert "by an unclean election" in lost.detail
