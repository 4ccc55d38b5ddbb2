"""Retention and compaction."""

from __future__ import annotations

import pytest
from helpers.few_examples import few_examples
from hypothesis import given
from hypothesis import strategies as st

from algorithms.broker.log.cleaner import Compacted, compacted, retention_start
from algorithms.broker.log.partition_log import PartitionLog, Roll
from algorithms.broker.records import KeyValue, RecordBatch


def log_of(pairs: list[tuple[str, str | None]], a_segment: int = 2) -> PartitionLog:
    """A log with one record per batch, at times 0, 1, 2, ... us, and `segment` batches per segment."""
    log = PartitionLog("log t-0", Roll(1 << 20, 0))
    for number, (key, value) in enumerate(pairs):
        if number and number % a_segment == 0:
            log.roll = Roll(1, 0)
        log.append(RecordBatch((KeyValue(key, value, number),), number, 0), False)
        log.roll = Roll(1 << 20, 0)
    return log


def pairs(found: Compacted) -> list[tuple[int, str | None, object]]:
    """The offset, key and value of the remaining records."""
    return [
        (offset, record.key, record.value)
        for each in found.batches
        for offset, record in zip(each.offsets(), each.records, strict=True)
    ]


def test_compaction_keeps_the_last_record_of_each_key_with_its_offset() -> None:
    log = log_of([("a", "1"), ("b", "1"), ("a", "2"), ("c", "1"), ("d", "1")])
    kept = compacted(log, 5, 0, 1_000)
    assert kept is not None
    assert pairs(kept) == [(1, "b", "1"), (2, "a", "2"), (3, "c", "1"), (4, "d", "1")]


def test_the_active_segment_is_never_compacted() -> None:
    log = log_of([("a", "1"), ("a", "2"), ("a", "3"), ("a", "4")])
    kept = compacted(log, 4, 0, 1_000)
    assert kept is not None
    assert pairs(kept) == [(1, "a", "2"), (2, "a", "3"), (3, "a", "4")]


def test_records_above_the_last_stable_offset_are_not_compacted() -> None:
    assert compacted(log_of([("a", "1"), ("a", "2"), ("b", "1")]), 0, 0, 1_000) is None


def test_a_tombstones_retention_starts_when_it_is_first_cleaned() -> None:
    """KIP-534: until then consumers could still read the deleted record, and need time to read the tombstone."""
    log = log_of([("a", "1"), ("a", None), ("b", "1")])
    first = compacted(log, 3, 5_000, 100)
    assert first is not None
    assert pairs(first) == [(1, "a", None), (2, "b", "1")]
    log.replace(first.batches)
    assert compacted(log, 3, 5_099, 100) is None
    last = compacted(log, 3, 5_100, 100)
    assert last is not None
    assert (pairs(last), last.purged_offset) == ([(2, "b", "1")], 2)


def test_a_tombstone_stays_while_a_replica_does_not_have_it() -> None:
    log = log_of([("a", "1"), ("a", None), ("b", "1")])
    first = compacted(log, 3, 0, 100)
    assert first is not None
    log.replace(first.batches)
    assert compacted(log, 3, 100, 100, replicated=1) is None
    assert compacted(log, 3, 100, 100, replicated=2) is not None


def transactional(*steps: tuple[str, str]) -> PartitionLog:
    """Transactions of producer 7: records like `("a", "1")`, markers like `("", "COMMIT")`, one segment per batch."""
    log = PartitionLog("log t-0", Roll(1, 0))
    for key, value in steps:
        control = value if not key else ""
        record = KeyValue(None if control else key, None if control else value)
        names = {"producer_id": 7, "producer_epoch": 0, "is_transactional": True}
        log.append(RecordBatch((record,), log.end_offset, 0, control=control, **names), False)  # type: ignore[arg-type]
    return log


def test_aborted_records_replace_nothing_and_are_removed() -> None:
    log = transactional(("a", "1"), ("", "COMMIT"), ("a", "2"), ("", "ABORT"), ("z", "1"), ("", "COMMIT"))
    kept = compacted(log, 6, 0, 1_000)
    assert kept is not None
    assert [(offset, value) for offset, key, value in pairs(kept) if key == "a"] == [(0, "1")]


def test_the_last_batch_of_a_producer_stays_so_that_its_sequence_is_remembered() -> None:
    log = PartitionLog("log t-0", Roll(1, 0))
    named = {"producer_id": 7, "producer_epoch": 0}
    log.append(RecordBatch((KeyValue("a", "1"),), 0, 0, base_sequence=0, **named), False)  # type: ignore[arg-type]
    log.append(RecordBatch((KeyValue("a", "2"),), 1, 0, base_sequence=1, **named), False)  # type: ignore[arg-type]
    for number in (2, 3):
        log.append(RecordBatch((KeyValue("a", "3"),), number, 0), False)
    kept = compacted(log, 4, 0, 1_000)
    assert kept is not None
    assert [(each.base_offset, len(each.records), each.last_sequence) for each in kept.batches] == [
        (1, 0, 1),
        (2, 1, -1),
        (3, 1, -1),
    ]


def test_a_log_with_nothing_to_remove_is_not_rewritten() -> None:
    assert compacted(log_of([("a", "1"), ("b", "1"), ("c", "1")]), 3, 0, 1_000) is None


def test_retention_by_time_drops_segments_whose_newest_record_is_too_old() -> None:
    log = log_of([(str(number), "v") for number in range(6)])
    assert retention_start(log, now=13, retention_time=10, retention_bytes=0, upto=6) == 2


def test_retention_by_size_drops_segments_while_the_rest_is_large_enough() -> None:
    log = log_of([(str(number), "v") for number in range(6)])
    a_segment = log.segments[0].size
    assert retention_start(log, 0, 0, 2 * a_segment, upto=6) == 2


def test_retention_never_passes_the_high_watermark() -> None:
    log = log_of([(str(number), "v") for number in range(6)])
    assert retention_start(log, 1_000, 1, 0, upto=3) == 2
    assert retention_start(log, 1_000, 1, 0, upto=5) == 4
    assert retention_start(log, 1_000, 1, 0, upto=6) == 6


KEYS = st.lists(st.tuples(st.sampled_from("abc"), st.one_of(st.none(), st.text("xyz", max_size=2))), max_size=20)


@pytest.mark.slow
@few_examples
@given(KEYS, st.integers(1, 5))
def test_a_compacted_log_has_the_same_last_values(written: list[tuple[str, str | None]], a_segment: int) -> None:
    log = log_of(written, a_segment)
    kept = compacted(log, len(written), 0, 1_000)
    left = pairs(kept if kept is not None else Compacted(log.batches, 0))
    assert {key: value for _, key, value in left} == dict(written)


@few_examples
@given(KEYS, st.integers(1, 5))
def test_compaction_is_idempotent(written: list[tuple[str, str | None]], a_segment: int) -> None:
    log = log_of(written, a_segment)
    kept = compacted(log, len(written), 0, 1_000)
    if kept is not None:
        log.replace(kept.batches)
        assert (log.start_offset, log.end_offset) == (0, len(written))
        assert compacted(log, len(written), 0, 1_000) is None


def test_an_epoch_ends_where_it_did_when_compaction_leaves_no_record_of_the_next() -> None:
    log = PartitionLog("log t-0", Roll(1, 0))
    for offset, (key, epoch) in enumerate([("b", 0), ("a", 1), ("a", 2), ("c", 2)]):
        log.append(RecordBatch((KeyValue(key, "v", 0),), offset, epoch), False)
    log.replace(compacted(log, 4, 0, 1_000).batches)
    assert log.diverging(1, 2) is None
    assert log.diverging(0, 2).end_offset == 1


def test_an_empty_log_has_nothing_to_compact() -> None:
    assert compacted(log_of([]), 0, 0, 0) is None


def test_records_without_a_key_go_and_markers_stay() -> None:
    log = log_of([])
    marker = RecordBatch((KeyValue(None, None),), 1, 0, 7, 0, control="COMMIT")
    for each in (RecordBatch((KeyValue(None, "v"),), 0, 0), marker):
        log.append(each, False)
    log.start_segment()
    assert compacted(log, 2, 0, 0) == Compacted([marker], 0)


def test_a_batch_that_loses_records_keeps_its_end_and_the_offsets_of_the_others() -> None:
    log = log_of([])
    log.append(RecordBatch(tuple(KeyValue(key, "v") for key in "aaba"), 0, 0), False)
    log.start_segment()
    (left,) = compacted(log, 4, 0, 0).batches
    assert (left.offsets(), left.next_offset) == ((2, 3), 4)


def test_purging_removes_the_tombstones_of_a_batch_and_leaves_its_values() -> None:
    log = log_of([])
    log.append(RecordBatch((KeyValue("a", None), KeyValue("b", "v")), 0, 0, delete_horizon=5), False)
    log.start_segment()
    found = compacted(log, 2, 5, 0)
    assert (pairs(found), found.purged_offset) == ([(1, "b", "v")], 2)


@pytest.mark.parametrize(("value", "horizon"), [(None, None), ("v", 5)])
def test_what_is_only_replaced_by_a_later_record_is_not_purged(value, horizon):
    log = log_of([])
    log.append(RecordBatch((KeyValue("a", value),), 0, 0, delete_horizon=horizon), False)
    log.append(RecordBatch((KeyValue("a", "w"),), 1, 0), False)
    log.start_segment()
    assert compacted(log, 2, 5, 0).purged_offset == 0


def test_an_empty_batch_stays_for_producer_0_and_for_the_first_epoch() -> None:
    for first in (RecordBatch((KeyValue("a", "v"),), 0, 1, 0, 0, 0), RecordBatch((KeyValue("a", "v"),), 0, 0)):
        log = log_of([])
        log.append(first, False)
        log.append(RecordBatch((KeyValue("a", "w"),), 1, 1), False)
        log.start_segment()
        emptied, _ = compacted(log, 2, 0, 0).batches
        assert (emptied.records, emptied.next_offset) == ((), 1)


def test_without_a_bound_retention_deletes_nothing() -> None:
    assert retention_start(log_of([("k", "v")] * 6), 99, 0, 0, 6) == 0


@pytest.mark.parametrize(("now", "start"), [(99, 2), (0, 0)])
def test_a_segment_that_compaction_has_emptied_goes_with_the_next_one(now, start):
    log = log_of([])
    for batch in (RecordBatch((), 0, 0, last_offset_delta=0), RecordBatch((KeyValue("k", "v"),), 1, 0)):
        log.append(batch, False)
        log.start_segment()
    assert retention_start(log, now, 10, 0, 2) == start


def test_a_young_segment_protects_the_old_ones_behind_it() -> None:
    log = log_of([])
    for offset, timestamp in enumerate((99, 0)):
        log.append(RecordBatch((KeyValue("k", "v", timestamp),), offset, 0), False)
        log.start_segment()
    assert retention_start(log, 99, 10, 0, 2) == 0
