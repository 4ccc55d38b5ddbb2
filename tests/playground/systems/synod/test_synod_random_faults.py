"""Under random faults, single-decree Paxos chooses one value, and planted bugs are found."""

from __future__ import annotations

import pytest

from algorithms.synod.agents import Proposer
from playground.record.run_record import RunRecord
from playground.runner.evidence import run_scenario as run
from playground.scripts.files.scenario import read_scenario

pytestmark = pytest.mark.slow

CHAOS = '''
title = "Everybody proposes, and everything happens"
steps = """
every 300ms for 4s propose red at n1 on c1
every 410ms for 4s propose green at n3 on c2
every 530ms for 4s propose blue at n5 on c1
every 700ms for 4s learn on c2
"""
[cluster]
services = ["synod"]
clients = 2
[cluster.network]
latency = "1ms..40ms"
[cluster.synod]
backoff_shortest = "10ms"
backoff_longest = "100ms"
[chaos]
profile = "uniform"
start = "200ms"
duration = "4s"
gap = "100ms"
'''


def result_of(seed: int) -> RunRecord:
    return run(read_scenario(CHAOS, "chaos", "chaos.toml"), seed)


def failed(result: RunRecord) -> list[tuple[str, str]]:
    return [(check.name, check.detail) for check in result.checks if check.verdict != "pass"]


@pytest.mark.parametrize("seed", range(6))
def test_one_value_is_chosen_whatever_happens(seed: int) -> None:
    assert failed(result_of(seed)) == []


def test_a_fault_schedule_finds_a_proposer_that_takes_its_own_value(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(Proposer, "choice", lambda self: self.wanted)
    assert any("agreement" in dict(failed(result_of(seed))) for seed in range(10))
