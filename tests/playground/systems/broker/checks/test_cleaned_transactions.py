"""A transaction with an unknown outcome is torn only if compaction and retention cannot explain a missing record."""

from __future__ import annotations

import pytest

from playground.checks.log_anomalies import TORN_TRANSACTION, LogFacts, Operation, Send, find
from playground.systems.broker.checks.final_read import with_cleaned


@pytest.mark.parametrize(
    ("known", "verdict"),
    [(LogFacts(), "fail"), (LogFacts(compacted=("orders-0",)), "pass"), (LogFacts(starts={"orders-0": 3}), "pass")],
)
def test_a_missing_record_tears_a_transaction_unless_its_topic_was_cleaned(known: LogFacts, verdict: str) -> None:
    history: list[Operation] = [Send("c1", "orders", -1, value, "info", 1, value) for value in "ab"]
    logs = {"orders-0": [], "orders-1": [(0, "b")]}
    found = find(with_cleaned(history, logs, known), logs, known)
    assert found.result(TORN_TRANSACTION, "").verdict == verdict
