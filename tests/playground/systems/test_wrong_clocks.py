"""All systems work on nodes whose clocks are far below zero, far ahead, or changed while they run."""

from __future__ import annotations

import pytest
from helpers.tiers import cases
from msgspec.structs import replace

from playground.runner.evidence import run_scenario as run
from playground.scripts.files.scenario import read_scenario

WORK = """
title = "Wrong clocks"
steps = '''
{early}
wait 500ms
topic create orders --partitions 2 --replicas 3
topic create keyed --partitions 1 --replicas 3 --cleanup compact
wait 500ms
group g add c2 orders
wait 2s
{late}
kill n2
wait 1s
restart n2
wait 2s
'''
[cluster]
services = ["raft", "paxos", "ring", "broker", "keeper"]
clients = 3
[cluster.broker.client.c3]
transactional_id = "app"
[expect]
settle = "20s"
"""
SERVICES = ("raft", "paxos", "ring", "broker", "keeper")
WORKLOADS = "".join(f'[workload.{each}]\nrate = 8\nstart = "1s"\nuntil = "5s"\n' for each in SERVICES)
WORKLOADS = WORKLOADS.replace("[workload.broker]\n", '[workload.broker]\ntransactors = ["c3"]\n')
FAR = """
skew n1 -864000s --monotonic
skew n2 -10s --monotonic
skew n3 864000s --monotonic
skew n4 -1ms --monotonic
skew c1 -864000s --monotonic
skew c2 -10s --monotonic
skew c3 864000s --monotonic
"""


@pytest.mark.parametrize(
    ("early", "late"),
    cases(slow=[(FAR, "skew n1 0s\nskew n3 -864000s --monotonic\nskew c3 0s"), (FAR, ""), ("", FAR)]),
)
def test_no_system_minds_what_the_clocks_show(early: str, late: str) -> None:
    scenario = read_scenario(WORK.format(early=early, late=late) + WORKLOADS, "clocks", "clocks.toml")
    result = run(replace(scenario, is_measured=bool(early and late)))  # That case has every kind of wrong clock.
    assert [(each.name, each.detail) for each in result.checks if each.verdict != "pass"] == []
