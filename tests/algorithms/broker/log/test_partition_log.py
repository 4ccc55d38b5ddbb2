"""A partition's log: offsets, truncation, segments, and its journal."""

from __future__ import annotations

import pytest
from helpers.broker.talk import batch
from helpers.few_examples import few_examples
from hypothesis import given
from hypothesis import strategies as st

from algorithms.broker.log.epochs import EpochStart
from algorithms.broker.log.partition_log import PartitionLog, Roll
from algorithms.broker.messages.data import EpochEnd
from algorithms.broker.records import KeyValue, RecordBatch, batch_size
from algorithms.machine import Append, Trim


def log_of(*sizes: int, epoch: int = 0, roll: Roll | None = None) -> PartitionLog:
    """A log whose batches have these numbers of records."""
    log = PartitionLog("log orders-0", roll or Roll(0, 0))
    for size in sizes:
        log.append(batch(*("x" * size), base=log.end_offset, epoch=epoch), False)
    return log


def test_offsets_start_at_0_and_continue_after_each_batch() -> None:
    log = log_of(3, 1, 2)
    assert [each.base_offset for each in log.batches] == [0, 3, 4]
    assert (log.start_offset, log.end_offset) == (0, 6)


def test_each_batch_is_one_record_of_the_journal() -> None:
    log = log_of(3)
    placed = batch("y", base=3, epoch=0)
    assert log.append(placed, sync=True) == Append("log orders-0", 2, (placed,), True)


def test_a_read_begins_with_the_batch_that_holds_the_offset() -> None:
    log = log_of(3, 1, 2)
    assert [each.base_offset for each in log.read(2, 1 << 20)] == [0, 3, 4]
    assert [each.base_offset for each in log.read(4, 1 << 20)] == [4]


def test_a_read_stops_at_its_limit_and_returns_at_least_one_batch() -> None:
    log = log_of(3, 1, 2)
    assert [each.base_offset for each in log.read(0, 1, upto=4)] == [0]
    assert [each.base_offset for each in log.read(0, 1 << 20, upto=4)] == [0, 3]
    assert log.read(3, 1 << 20, upto=3) == ()


def test_a_truncation_within_a_batch_removes_the_whole_batch() -> None:
    log = log_of(3, 3)
    assert log.truncate(4) == Append("log orders-0", 2, (), False)
    assert log.end_offset == 3


def test_a_truncation_past_the_end_does_nothing() -> None:
    assert log_of(3).truncate(3) is None


def test_a_truncation_removes_the_epochs_after_it() -> None:
    log = log_of(2, epoch=1)
    log.append(batch("a", base=2, epoch=4), False)
    log.truncate(2)
    assert log.epochs.entries == [EpochStart(1, 0)]


def test_a_log_is_divided_again_when_the_segment_size_changes() -> None:
    log = log_of(1, 1, 1, 1)
    assert len(log.segments) == 1
    log.divide(Roll(150, 0))
    assert [(each.base_offset, each.batches) for each in log.segments] == [(0, 2), (2, 2)]


def test_a_new_segment_begins_when_the_active_one_would_grow_too_large() -> None:
    log = log_of(1, 1, 1, 1, roll=Roll(150, 0))
    assert [each.base_offset for each in log.segments] == [0, 2]


def test_only_whole_segments_are_dropped_from_the_start() -> None:
    log = log_of(1, 1, 1, 1, roll=Roll(150, 0))
    assert log.advance_start(1) is None
    assert (log.start_offset, len(log.batches)) == (1, 4)
    assert log.advance_start(3) == Trim("log orders-0", 3, False)
    assert (log.start_offset, [each.base_offset for each in log.batches]) == (3, [2, 3])


def test_the_indices_in_the_journal_continue_after_a_trim() -> None:
    log = log_of(1, 1, 1, 1, roll=Roll(150, 0))
    log.advance_start(2)
    effect = log.append(batch("z", base=4, epoch=0), False)
    assert effect.index == 5


def test_a_restored_log_equals_the_written_one() -> None:
    log = log_of(2, 3, epoch=2)
    other = PartitionLog("log orders-0", Roll(0, 0))
    other.restore(1, tuple(log.batches), tuple(log.epochs.entries), 0)
    assert (other.batches, other.end_offset, other.epochs.entries) == (log.batches, 5, log.epochs.entries)


def test_a_compacted_log_starts_where_it_did_before_the_restart() -> None:
    """Otherwise a consumer in the gap would be out of range, and with `latest` it would skip all that follows."""
    log = PartitionLog("log orders-0", Roll(0, 0))
    log.restore(1, tuple(log_of(2, 3).batches[1:]), (), 0)
    assert (log.start_offset, log.read(0, 1)[0].base_offset) == (0, 2)


def test_a_log_that_lost_its_end_drops_the_epochs_of_that_part() -> None:
    """After a power loss the checkpoint may be newer than the journal."""
    log = PartitionLog("log orders-0", Roll(0, 0))
    log.restore(1, (batch("a", epoch=0),), (EpochStart(0, 0), EpochStart(3, 5)), 0)
    assert log.epochs.entries == [EpochStart(0, 0)]


def test_the_first_record_that_is_not_older_is_found_by_its_time() -> None:
    log = PartitionLog("log orders-0", Roll(0, 0))
    for number in range(3):
        record = batch("a").records[0]
        log.append(RecordBatch((type(record)("k", "v", number * 10),), number, 0), False)
    assert log.offset_of_time(5) == (1, 10)
    assert log.offset_of_time(21) is None


@few_examples
@given(st.lists(st.integers(1, 4), min_size=1, max_size=12), st.integers(0, 50))
def test_a_truncated_log_is_a_prefix(sizes: list[int], offset: int) -> None:
    log = log_of(*sizes)
    before = list(log.batches)
    log.truncate(offset)
    assert before[: len(log.batches)] == log.batches
    assert log.end_offset == (log.batches[-1].next_offset if log.batches else 0)
    assert log.end_offset <= max(offset, 0) or offset >= before[-1].next_offset


@few_examples
@given(st.lists(st.integers(1, 4), min_size=1, max_size=12), st.data())
def test_a_read_contains_the_requested_offset(sizes: list[int], data: st.DataObject) -> None:
    log = log_of(*sizes)
    offset = data.draw(st.integers(0, log.end_offset - 1))
    first = log.read(offset, 1)[0]
    assert first.base_offset <= offset <= first.last_offset


def test_an_empty_log_can_be_truncated_to_before_its_start() -> None:
    log = log_of()
    log.restart_at(10)
    log.truncate(4)
    assert (log.start_offset, log.end_offset) == (4, 4)


@pytest.mark.parametrize(("timestamp", "segments"), [(15, 1), (16, 2)])
def test_a_segment_is_closed_when_its_first_record_is_older_than_the_segment_time(timestamp, segments):
    log = log_of(roll=Roll(0, 10))
    for offset, each in enumerate((5, 9, timestamp)):
        log.append(RecordBatch((KeyValue("k", "v", each),), offset, 0), False)
    assert len(log.segments) == segments


def with_gaps():
    """Compaction has left the offsets 2 and 5, of epoch 3."""
    log = log_of()
    for base in (2, 5):
        log.append(batch("x", base=base, epoch=3), False)
    return log


@pytest.mark.parametrize(("offset", "first"), [(0, 2), (2, 2), (3, 5)])
def test_a_read_in_a_gap_begins_with_the_next_batch(offset, first):
    assert with_gaps().read(offset, 1)[0].base_offset == first


def test_a_truncation_in_a_gap_keeps_the_batch_before_it() -> None:
    log = with_gaps()
    log.truncate(3)
    assert ([each.base_offset for each in log.batches], log.end_offset) == ([2], 3)


@pytest.mark.parametrize(
    ("epoch", "offset", "end"),
    [
        (3, 6, None),
        (3, 7, EpochEnd(3, 6)),
        (4, 0, EpochEnd(3, 6)),
        (2, 0, None),
        (2, 1, EpochEnd(-1, 0)),
        (-1, 9, None),
    ],
)
def test_another_log_diverges_if_it_has_records_of_an_epoch_that_this_one_lacks(epoch, offset, end):
    assert with_gaps().diverging(epoch, offset) == end


def test_a_segment_may_be_filled_to_its_last_byte() -> None:
    assert len(log_of(1, 1, roll=Roll(2 * batch_size(batch("x")), 0)).segments) == 1


def test_a_batch_and_a_segment_are_as_young_as_their_newest_record_wherever_that_stands() -> None:
    log = log_of()
    log.append(RecordBatch(tuple(KeyValue("k", "v", each) for each in (1, 9, 2)), 0, 0), False)
    log.append(RecordBatch((KeyValue("k", "v", 3),), 3, 0), False)
    assert log.segments[0].max_timestamp == 9


def test_the_start_of_a_log_neither_goes_back_nor_passes_its_end_and_dropped_segments_do_not_count() -> None:
    log = log_of(1, 1, roll=Roll(1, 10))
    for offset in (9, 0):
        log.advance_start(offset)
    assert (log.start_offset, log.size, log.epochs.entries) == (2, batch_size(batch("x")), [EpochStart(0, 2)])


def test_a_truncation_takes_back_the_purged_offset() -> None:
    log = log_of(1, 1, 1)
    log.purged_offset = 3
    log.truncate(1)
    assert log.purged_offset == 1


def test_a_compaction_keeps_the_end_of_the_log_and_its_epochs() -> None:
    log = log_of(1)
    log.append(batch("x", base=1, epoch=2), False)
    log.append(batch("x", base=2, epoch=2), False)
    log.replace(log.batches[1:2])
    assert (log.end_offset, log.epochs.entries) == (3, [EpochStart(0, 0), EpochStart(2, 1)])
