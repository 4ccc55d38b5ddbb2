"""A transaction that its client only ever asked to abort must not be read as committed."""

from __future__ import annotations

import pytest

from playground.runner.evidence import run_scenario as run
from playground.scripts.files.scenario import read_scenario

pytestmark = pytest.mark.slow

SCENARIO = '''
title = "The request to commit one transaction arrives during the next"
steps = """
wait 1s
topic create orders --partitions 1 --replicas 3
wait until topics(broker) == 1 within 3s
consume orders on c2
transaction begin
wait until answer(c1) == done within 3s
produce orders k first
wait until produced(c1) == 1 or high-watermark(orders/0) == 1 within 3s
wait 100ms
slow c1 -> * 3s of EndTxnRequest
reorder c1 -> * 100% within 1ms of EndTxnRequest
transaction commit
wait 50ms
heal
wait until answer(c1) == done within 2500ms
transaction begin
wait until answer(c1) == done within 1s
produce orders k second
wait 2500ms
show open-transactions(orders/0)
transaction abort
wait 1500ms
show answer(c1)
show consumed(c2)
"""
[cluster]
services = ["broker"]
nodes = 3
clients = 2
[cluster.broker]
transaction_version = 1
[cluster.broker.client]
isolation_level = "read_committed"
c1 = { transactional_id = "app" }
'''


def failed(text: str) -> list[str]:
    return [each.name for each in run(read_scenario(text, "t", "t")).checks if each.verdict != "pass"]


def test_an_abort_with_an_unknown_outcome_cannot_mean_a_commit() -> None:
    assert failed(SCENARIO) == ["aborted-read"]


def test_version_2_of_transactions_refuses_the_late_commit() -> None:
    assert failed(SCENARIO.replace("transaction_version = 1", "transaction_version = 2")) == []
