"""A server that has become an acceptor without hearing of it finds out by asking."""

from __future__ import annotations

import pytest
from helpers.tiers import cases

from algorithms.paxos import election
from playground.runner.evidence import run_scenario as run
from playground.scripts.files.scenario import read_scenario

UNTOLD = '''
title = "The new acceptors miss the slots that make them count"
steps = """
wait until leader(paxos) within 2s
members n1 n2 n3
wait until not voter(n4) and not voter(n5) within 5s
wait until leader(paxos) != n4 and leader(paxos) != n5 within 2s
wait 1s
let old = leader(paxos)
cut * -> n4 n5 of Accept
cut * -> n4 n5 of Chosen
members n4 n5
wait until voter(n4) and not voter(n1) within 2s
wait 100ms
# The two old acceptors that are left know that they count no more, so neither of them will lead.
kill old c1
heal
wait until leader(paxos) == n4 or leader(paxos) == n5 within 3s
"""

[cluster]
services = ["paxos"]
'''


def failures(seed):
    checks = run(read_scenario(UNTOLD, "untold", "untold.toml"), seed).checks
    return {check.name: check.detail for check in checks if check.verdict != "pass"}


@pytest.mark.parametrize("seed", cases(slow=[1], long=[2, 3, 4]))
def test_new_acceptors_elect_a_leader_only_because_outsiders_ask(seed, monkeypatch):
    assert failures(seed) == {}
    monkeypatch.setattr(election, "_ask_as_outsider", lambda state: None)
    assert "wait until leader(paxos) == n4 or" in failures(seed)["steps"]
