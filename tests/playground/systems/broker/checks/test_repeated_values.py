"""Records that have the same value are distinguished from each other and from copies."""

from __future__ import annotations

import pytest

from playground.checks.log_anomalies import NAMES, LogFacts, Operation, Poll, Send
from playground.systems.broker.checks.record_names import find


def send(offset: int, outcome: str = "ok", value: str = "v", transaction: int = 0) -> Send:
    where = "orders-0" if offset >= 0 else "orders"
    return Send("c1", where, offset, value, outcome, transaction)


def poll(offset: int, value: str = "v") -> Poll:
    return Poll("c2", "orders-0", offset, value, committed=True)


def anomalies(history: list[Operation], *offsets: int) -> list[str]:
    """The anomalies that are found if the log holds the value v at these offsets."""
    known = LogFacts({"orders-0": ""}, who={"v": "producer 1, epoch 0"})
    found = find(history, {"orders-0": [(offset, "v") for offset in offsets]}, known)
    return [name for name in NAMES if found.count(name)]


@pytest.mark.parametrize(
    "history",
    [
        [send(0), send(1), poll(0), poll(1)],
        [send(0), send(-1, "info"), poll(0), poll(1)],
        [send(-1, "fail"), send(0), send(-1, "info"), poll(0), poll(1)],
        [send(0), send(7, "fail"), send(1), poll(0), poll(1)],
        [Send("c1", "orders-0", -1, "v", "ok"), send(0), poll(0), poll(1)],
    ],
)
def test_producing_a_value_twice_is_not_an_anomaly(history: list[Operation]) -> None:
    assert anomalies(history, 0, 1) == []


@pytest.mark.parametrize(
    ("history", "offsets", "name"),
    [
        ([send(0), send(1), poll(0), poll(1)], (0,), "lost-write"),
        ([send(0), send(2), poll(0), poll(1), poll(2)], (0, 1, 2), "duplicate"),
        ([send(0), send(1), poll(0)], (0, 1), "unseen"),
        ([send(0), send(1, "fail"), poll(0), poll(1)], (0,), "aborted-read"),
        ([send(0), send(-1, "fail"), poll(0), poll(1)], (0,), "aborted-read"),
    ],
)
def test_each_send_is_checked_separately(history: list[Operation], offsets: tuple[int, ...], name: str) -> None:
    assert anomalies(history, *offsets) == [name]


@pytest.mark.parametrize(("partition", "duplicates"), [("orders/1", 0), ("orders-eu/0", 1)])
def test_a_send_with_an_unknown_outcome_explains_a_record_only_in_its_own_topic(partition, duplicates) -> None:
    history = [Send("c1", partition, 0, "v", "ok"), Send("c1", "orders", -1, "v", "info")]
    known = LogFacts({}, who={"v": "producer 1, epoch 0"})
    found = find(history, {partition: [(0, "v"), (1, "v")]}, known)
    assert found.count("duplicate") == duplicates
