"""Each anomaly is found in a history that contains it, and none in a clean history."""

from __future__ import annotations

import pytest
from hypothesis import given
from hypothesis import strategies as st

from playground.checks.log_anomalies import (
    ABORTED_READ,
    DUPLICATE,
    FOREVER,
    INCONSISTENT_OFFSETS,
    LOST_WRITE,
    NAMES,
    NONMONOTONIC_POLL,
    NONMONOTONIC_SEND,
    REVIVED_KEY,
    TORN_TRANSACTION,
    UNSEEN,
    LogFacts,
    Operation,
    Poll,
    Send,
    find,
)
from playground.runner.run import Run
from playground.scripts.files.scenario import load

P = "orders-0"
LOG = [(0, "a"), (1, "b"), (2, "c")]


def send(value: str, offset: int, outcome: str = "ok", process: str = "c1", transaction: int = 0) -> Send:
    """A record sent to the only partition."""
    return Send(process, P, offset, value, outcome, transaction)


def poll(value: str, offset: int, fresh: bool = False, committed: bool = False, process: str = "c2") -> Poll:
    """A record read from the only partition."""
    return Poll(process, P, offset, value, fresh, committed)


def anomalies(history: list[Operation], log: list[tuple[int, str]], all_read: bool = False) -> list[str]:
    """The names of the anomalies that are found."""
    found = find(history, {P: log}, LogFacts({P: ""} if all_read else {}))
    return [name for name in NAMES if found.count(name)]


SENDS: list[Operation] = [send("a", 0), send("b", 1), send("c", 2)]


def test_a_clean_history_has_none() -> None:
    polls: list[Operation] = [poll("a", 0, True), poll("b", 1), poll("c", 2)]
    assert anomalies([*SENDS, *polls], LOG, True) == []


@pytest.mark.parametrize(
    ("history", "log", "name"),
    [
        ([*SENDS, send("d", 3)], LOG, LOST_WRITE),
        ([*SENDS, send("d", -1)], LOG, LOST_WRITE),
        (SENDS, [*LOG, (3, "a")], DUPLICATE),
        ([*SENDS, poll("a", 0, True), poll("b", 1)], LOG, UNSEEN),
        ([poll("a", 0, True), poll("b", 1), poll("a", 0)], LOG, NONMONOTONIC_POLL),
        ([poll("a", 0, True), poll("c", 2)], LOG, NONMONOTONIC_POLL),
        ([poll("a", 0, True), poll("a", 0)], LOG, NONMONOTONIC_POLL),
        ([send("b", 1), send("a", 0)], LOG, NONMONOTONIC_SEND),
        ([send("x", 0, "info"), poll("x", 0, True)], LOG, INCONSISTENT_OFFSETS),
        ([send("b", 1, "fail"), poll("a", 0, True, True), poll("b", 1, False, True)], LOG, ABORTED_READ),
        ([send("a", 0, "info", transaction=1), send("z", -1, "info", transaction=1)], LOG, TORN_TRANSACTION),
    ],
)
def test_each_anomaly_is_found(history: list[Operation], log: list[tuple[int, str]], name: str) -> None:
    assert name in anomalies(history, log, True)


@pytest.mark.parametrize(
    "history", [[send("x", 2), send("a", 0)], [poll("a", 0, True), poll("x", 2)]], ids=["sent", "read"]
)
def test_truncated_records_do_not_count_for_the_order_of_others(history: list[Operation]) -> None:
    found = anomalies(history, LOG)
    assert INCONSISTENT_OFFSETS in found
    assert not {NONMONOTONIC_SEND, NONMONOTONIC_POLL} & {*found}


def of_key(value: str, offset: int, outcome: str = "ok") -> Send:
    """A record of the key k; an empty value deletes it."""
    return Send("c1", P, offset, value, outcome, key="k")


COMPACTED = LogFacts(compacted=(P,))


def test_what_was_deleted_on_purpose_is_neither_lost_nor_torn() -> None:
    history: list[Operation] = [send("a", 0, transaction=1), send("b", 1, transaction=1), send("c", 2), poll("c", 2)]
    assert find(history, {P: [(2, "c")]}, LogFacts(starts={P: 2})).sentences() == ()
    assert find(history, {}, LogFacts(starts={P: FOREVER})).sentences() == ()
    assert find(history, {P: [(2, "c")]}, LogFacts(starts={P: 1})).count(LOST_WRITE) == 1


def test_in_a_compacted_log_only_the_last_record_of_a_key_can_be_lost() -> None:
    history: list[Operation] = [of_key("a", 0), of_key("b", 1), of_key("c", 2)]
    assert find(history, {P: [(2, "c")]}, COMPACTED).sentences() == ()
    assert find(history, {P: [(1, "b")]}, COMPACTED).count(LOST_WRITE) == 1
    assert find([*history, of_key("d", -1, "info")], {P: []}, COMPACTED).sentences() == ()


@pytest.mark.parametrize(
    ("last", "log", "lost"), [("b", [(1, "b")], 0), ("b", [(0, "a"), (1, "b")], 0), ("b", [], 1), ("", [], 0)]
)
def test_a_record_that_is_acknowledged_without_its_offset_may_replace_another(last, log, lost) -> None:
    found = find([of_key("a", 0), of_key(last, -1)], {P: log}, COMPACTED)
    assert len(found.sentences()) == found.count(LOST_WRITE) == lost


def test_a_reader_of_a_compacted_log_may_miss_replaced_records() -> None:
    """Even if the present leader still has them."""
    history: list[Operation] = [of_key("a", 0), of_key("b", 1), of_key("c", 2), poll("a", 0, True), poll("c", 2)]
    known = LogFacts({P: ""}, compacted=(P,))
    assert find(history, {P: [(0, "a"), (1, "b"), (2, "c")]}, known).sentences() == ()


@pytest.mark.parametrize(
    ("log", "count"), [([], 0), ([(0, "a"), (1, "")], 0), ([(0, "a"), (2, "b")], 0), ([(2, "b")], 0), ([(0, "a")], 1)]
)
def test_a_deleted_key_is_revived_if_its_log_lacks_the_tombstone(log: list[tuple[int, str]], count: int) -> None:
    history: list[Operation] = [of_key("a", 0), of_key("", 1)]
    written_again: list[Operation] = [of_key("b", 2)] if (2, "b") in log else []
    assert find([*history, *written_again], {P: log}, COMPACTED).count(REVIVED_KEY) == count


def test_a_blocked_reader_misses_the_rest_of_the_log() -> None:
    found = find([*SENDS, poll("a", 0, True)], {P: LOG}, LogFacts({P: "a transaction hangs"}))
    assert found.result(UNSEEN, "").findings[0].cause == "a transaction hangs"


def test_findings_about_transactions_name_the_producer() -> None:
    who = {"b": "producer 7, epoch 3"}
    read = find([send("b", 1, "fail"), poll("b", 1, True, True)], {P: LOG}, LogFacts(who=who))
    torn = find([send("b", 1, transaction=1), send("z", 2, transaction=1)], {P: LOG[:2]}, LogFacts(who=who))
    assert "producer 7, epoch 3" in read.result(ABORTED_READ, "").detail
    assert "producer 7, epoch 3" in torn.result(TORN_TRANSACTION, "").detail


def test_a_record_with_an_unknown_outcome_is_neither_lost_nor_unseen() -> None:
    assert anomalies([*SENDS, send("d", -1, "info"), send("e", -1, "fail")], LOG) == []


def test_reading_may_begin_anywhere_when_a_partition_is_new_to_a_consumer() -> None:
    history: list[Operation] = [poll("a", 0, True), poll("b", 1), poll("c", 2), poll("b", 1, True)]
    assert anomalies(history, LOG) == []


def test_a_gap_without_records_is_not_an_anomaly() -> None:
    """A transaction's marker takes an offset, but consumers do not get it."""
    assert anomalies([poll("a", 0, True), poll("c", 2)], [(0, "a"), (2, "c")]) == []


def test_a_transaction_that_failed_as_a_whole_is_not_torn() -> None:
    assert anomalies([send("x", -1, "fail", transaction=3), send("y", -1, "fail", transaction=3)], LOG) == []


def test_a_record_that_is_stored_but_aborted_is_not_called_absent() -> None:
    history = [send("a", 0, transaction=1), send("b", 1, transaction=1)]
    found = find(history, {P: [(0, "a")]}, LogFacts(aborted={(P, 1, "b")}))
    assert found.result(LOST_WRITE, "").detail.endswith("committed at offset 1 of orders-0, but was aborted later")
    assert found.result(TORN_TRANSACTION, "").detail.endswith("b of the same transaction is aborted")


@pytest.mark.slow
def test_the_final_read_finds_the_records_that_an_operator_has_aborted() -> None:
    checks = Run(load("broker-hanging-transaction")).play().result().checks
    assert "but was aborted later" in next(check.detail for check in checks if check.name == LOST_WRITE)


def test_a_finding_says_what_and_where() -> None:
    found = find([*SENDS, send("d", 3)], {P: LOG})
    assert (
        found.result(LOST_WRITE, "").detail
        == "c1: the record d was acknowledged at offset 3 of orders-0, but is not in the log"
    )


@pytest.mark.slow
@given(st.lists(st.tuples(st.integers(0, 2), st.sampled_from(("c1", "c2", "c3"))), max_size=40), st.data())
def test_a_serial_history_has_none(writes: list[tuple[int, str]], data: st.DataObject) -> None:
    """Sequential writes, read from any offset, have no anomaly."""
    logs: dict[str, list[tuple[int, str]]] = {f"orders-{number}": [] for number in range(3)}
    history: list[Operation] = []
    for number, (partition, process) in enumerate(writes):
        log = logs[f"orders-{partition}"]
        log.append((len(log), f"v{number}"))
        history.append(Send(process, f"orders-{partition}", len(log) - 1, f"v{number}", "ok"))
    for reader in ("r1", "r2"):
        for name, log in logs.items():
            begin = data.draw(st.integers(0, len(log))) if reader == "r2" else 0
            history += [Poll(reader, name, offset, value, offset == begin) for offset, value in log[begin:]]
    found = find(history, logs, LogFacts(dict.fromkeys(logs, "")))
    assert [name for name in NAMES if found.count(name)] == []


@pytest.mark.parametrize(
    ("failed", "why"),
    [
        (send("b", -1, "fail"), "c1 had reported it as failed"),
        (send("b", -1, "fail", transaction=1), "its transaction failed"),
        (send("b", 1, "fail"), "its transaction failed"),
    ],
)
def test_the_read_of_a_failed_record_blames_a_transaction_only_if_there_was_one(failed: Send, why: str) -> None:
    found = find([failed, poll("b", 1, True, True)], {P: LOG})
    assert f"b was read, but {why}" in found.result(ABORTED_READ, "").detail
