"""The producer state of a partition: sequences, epochs, open transactions (KIP-98, KIP-360, KIP-890)."""

from __future__ import annotations

import pickle
from dataclasses import dataclass, field

from helpers.few_examples import few_examples
from hypothesis import given
from hypothesis import strategies as st

from algorithms.broker.errors import Error
from algorithms.broker.log.producers import Producers
from algorithms.broker.messages.data import AbortedTransaction
from algorithms.broker.records import ExternalBatch, KeyValue, RecordBatch


def batch(
    sequence: int, count: int = 1, base: int = 0, epoch: int = 0, producer: int = 7, transactional: bool = False
) -> RecordBatch:
    """A batch with `count` records of a producer."""
    records = tuple(KeyValue(None, "x") for _ in range(count))
    return RecordBatch(records, base, 0, producer, epoch, sequence, transactional)


def marker(
    control: str, base: int, epoch: int = 0, producer: int = 7, coordinator_epoch: int = 0, leader_epoch: int = 0
) -> RecordBatch:
    """A marker that ends a transaction."""
    record = (KeyValue(None, None),)
    return RecordBatch(record, base, leader_epoch, producer, epoch, -1, True, control, coordinator_epoch)  # type: ignore[arg-type]


def after(*batches: RecordBatch) -> Producers:
    """The producer state after this log."""
    producers = Producers()
    producers.rebuild(batches, 0)
    return producers


# ---------------------------------------------------------------- sequences


def test_the_next_sequence_is_accepted() -> None:
    assert after(batch(0, 3)).verdict(batch(3)) is None


def test_a_duplicate_is_answered_with_the_offset_of_the_original() -> None:
    assert after(batch(0, 3, base=40), batch(3, 2, base=43)).verdict(batch(0, 3)) == 40


def test_a_gap_means_that_a_batch_is_missing() -> None:
    assert after(batch(0, 3)).verdict(batch(4)) is Error.OUT_OF_ORDER_SEQUENCE_NUMBER


def test_duplicates_of_the_last_five_batches_are_recognised() -> None:
    producers = after(*(batch(number, base=number) for number in range(6)))
    assert producers.verdict(batch(1)) == 1
    assert producers.verdict(batch(0)) is Error.DUPLICATE_SEQUENCE_NUMBER


def test_part_of_an_old_batch_is_not_a_duplicate() -> None:
    assert after(batch(0, 3)).verdict(batch(1, 2)) is Error.DUPLICATE_SEQUENCE_NUMBER


def test_an_unknown_producer_must_start_with_sequence_0() -> None:
    assert Producers().verdict(batch(0)) is None
    assert Producers().verdict(batch(5)) is Error.OUT_OF_ORDER_SEQUENCE_NUMBER


def test_only_a_real_producer_may_start_anywhere_if_old_records_were_deleted() -> None:
    real = ExternalBatch(batch(5).records, 0, 0, 7, 0, 5, data=b"", count=1, received_at=0)
    assert Producers().verdict(batch(5), log_start_offset=10) is Error.OUT_OF_ORDER_SEQUENCE_NUMBER
    assert Producers().verdict(real, log_start_offset=10) is None
    assert Producers().verdict(real) is Error.OUT_OF_ORDER_SEQUENCE_NUMBER


def test_producers_are_independent() -> None:
    assert after(batch(0, 3)).verdict(batch(0, producer=8)) is None


# ---------------------------------------------------------------- epochs


def test_an_older_epoch_is_fenced() -> None:
    assert after(batch(0, epoch=2)).verdict(batch(1, epoch=1)) is Error.INVALID_PRODUCER_EPOCH


def test_a_new_epoch_starts_with_sequence_0() -> None:
    producers = after(batch(0, 3, epoch=1))
    assert producers.verdict(batch(0, epoch=2)) is None
    assert producers.verdict(batch(3, epoch=2)) is Error.OUT_OF_ORDER_SEQUENCE_NUMBER


def test_a_duplicate_has_the_same_epoch() -> None:
    producers = after(batch(0, base=0, epoch=1), batch(0, base=1, epoch=2))
    assert producers.verdict(batch(0, epoch=2)) == 1


def test_an_epoch_known_only_from_a_marker_starts_with_sequence_0_too() -> None:
    """Otherwise the second batch of the next transaction could overtake the first, which would count as a duplicate."""
    producers = after(batch(0, transactional=True), marker("COMMIT", 1, epoch=1))
    assert producers.verdict(batch(1, epoch=1, transactional=True)) is Error.OUT_OF_ORDER_SEQUENCE_NUMBER
    assert producers.verdict(batch(0, epoch=1, transactional=True)) is None


def test_after_a_marker_with_the_same_epoch_sequences_continue() -> None:
    producers = after(batch(0, 2, transactional=True), marker("COMMIT", 2))
    assert producers.verdict(batch(2, transactional=True)) is None
    assert producers.verdict(batch(0, 2, transactional=True)) == 0


def test_a_marker_with_the_next_epoch_fences_late_batches() -> None:
    producers = after(batch(0, transactional=True), marker("ABORT", 1, epoch=1))
    assert producers.verdict(batch(1, transactional=True)) is Error.INVALID_PRODUCER_EPOCH


# ---------------------------------------------------------------- markers


def test_a_marker_of_an_older_epoch_is_rejected() -> None:
    assert after(batch(0, epoch=3)).marker_verdict(7, 2, 0) is Error.INVALID_PRODUCER_EPOCH


def test_a_marker_of_an_older_coordinator_is_rejected() -> None:
    producers = after(batch(0, transactional=True), marker("COMMIT", 1, coordinator_epoch=5))
    assert producers.marker_verdict(7, 0, 4) is Error.TRANSACTION_COORDINATOR_FENCED
    assert producers.marker_verdict(7, 0, 5) is Error.NONE


def test_a_partition_accepts_a_marker_of_an_unknown_producer() -> None:
    assert Producers().marker_verdict(7, 0, 0) is Error.NONE


# ---------------------------------------------------------------- what readers need


def test_an_open_transaction_is_unstable_from_its_first_record_on() -> None:
    producers = after(batch(0, 2, base=4, transactional=True), batch(2, base=6, transactional=True))
    assert (producers.first_unstable_offset(7), producers.open_count) == (4, 1)


def test_a_transaction_is_stable_when_its_marker_is_below_the_high_watermark() -> None:
    producers = after(batch(0, base=4, transactional=True), marker("COMMIT", 5))
    assert (producers.first_unstable_offset(5), producers.open_count) == (4, 0)
    assert producers.first_unstable_offset(6) is None


def test_asking_for_the_unstable_offset_does_not_change_the_answer_under_a_lower_high_watermark() -> None:
    producers = after(batch(0, base=4, transactional=True), marker("COMMIT", 5))
    assert [producers.first_unstable_offset(high_watermark) for high_watermark in (6, 5)] == [None, 4]
    producers.forget_stable(6)
    assert producers.first_unstable_offset(5) is None


def test_the_first_of_several_transactions_counts() -> None:
    producers = after(
        batch(0, base=0, transactional=True),
        batch(0, base=1, producer=8, transactional=True),
        marker("ABORT", 2),
    )
    assert [producers.first_unstable_offset(high_watermark) for high_watermark in (2, 3)] == [0, 1]


def test_records_outside_of_transactions_are_never_unstable() -> None:
    assert after(batch(0), RecordBatch((KeyValue(None, "x"),), 1)).first_unstable_offset(0) is None


def test_consumers_get_the_aborted_transactions_in_what_they_read() -> None:
    producers = after(
        batch(0, base=0, transactional=True),
        batch(0, base=1, producer=8, transactional=True),
        marker("ABORT", 2, producer=8),
        marker("ABORT", 3),
        batch(1, base=4, transactional=True),
        marker("COMMIT", 5),
    )
    assert producers.aborted_between(0, 6) == (AbortedTransaction(7, 0), AbortedTransaction(8, 1))
    assert producers.aborted_between(3, 6) == (AbortedTransaction(7, 0),)
    assert producers.aborted_between(0, 1) == (AbortedTransaction(7, 0),)
    assert producers.aborted_between(4, 6) == ()


def test_a_marker_without_a_transaction_aborts_nothing() -> None:
    assert after(batch(0), marker("ABORT", 1)).aborted_between(0, 2) == ()


# ---------------------------------------------------------------- forgetting


def test_an_idle_producer_expires_unless_its_transaction_is_open() -> None:
    producers = Producers()
    producers.take(batch(0), 0)
    producers.take(batch(0, base=1, producer=8, transactional=True), 0)
    producers.take(batch(0, base=2, producer=9), 500)
    producers.expire(1_000, 999)
    assert [producers.epoch_of(each) for each in (7, 8, 9)] == [-1, 0, 0]
    assert producers.count == 2


def test_a_batch_without_a_producer_id_changes_no_producer() -> None:
    assert after(RecordBatch((KeyValue("a", "b"),))).count == 0


# ---------------------------------------------------------------- of all logs


@dataclass
class Writer:
    """A correct producer, and the log that it writes."""

    log: list[RecordBatch] = field(default_factory=list)
    sequences: dict[int, int] = field(default_factory=dict)
    epochs: dict[int, int] = field(default_factory=dict)

    def write(self, producer: int, control: str) -> None:
        """Write one record, or a marker that raises the epoch."""
        base = len(self.log)
        epoch = self.epochs.setdefault(producer, 0)
        if control:
            self.epochs[producer], self.sequences[producer] = epoch + 1, 0
            self.log.append(marker(control, base, epoch + 1, producer))
        else:
            sequence = self.sequences.setdefault(producer, 0)
            self.sequences[producer] = sequence + 1
            self.log.append(batch(sequence, 1, base, epoch, producer, True))


STEPS = st.lists(st.tuples(st.integers(1, 3), st.sampled_from(("", "", "", "COMMIT", "ABORT"))), max_size=40)


def seen(producers: Producers, log: list[RecordBatch]) -> list[object]:
    """The observable state."""
    asked = range(len(log) + 1)
    verdicts = [producers.verdict(each) for each in log if not each.control]
    aborted = producers.aborted_between(0, len(log))
    return [
        producers.count,
        producers.open_count,
        aborted,
        verdicts,
        [producers.first_unstable_offset(h) for h in asked],
    ]


@few_examples
@given(STEPS)
def test_the_producer_state_can_be_rebuilt_from_the_log(steps: list[tuple[int, str]]) -> None:
    writer, taken = Writer(), Producers()
    for producer, control in steps:
        writer.write(producer, control)
        assert control or taken.verdict(writer.log[-1]) is None
        taken.take(writer.log[-1], 0)
    kept = pickle.loads(pickle.dumps(taken))
    assert seen(kept, writer.log) == seen(after(*writer.log), writer.log) == seen(taken, writer.log)


@few_examples
@given(STEPS)
def test_a_duplicate_is_never_appended(steps: list[tuple[int, str]]) -> None:
    writer, producers = Writer(), Producers()
    for producer, control in steps:
        writer.write(producer, control)
        producers.take(writer.log[-1], 0)
        assert all(producers.verdict(each) is not None for each in writer.log if not each.control)


def test_the_last_record_of_the_last_batch_is_a_duplicate() -> None:
    assert after(batch(0, 3)).verdict(batch(2)) is Error.DUPLICATE_SEQUENCE_NUMBER


def test_a_producer_expires_only_after_more_than_its_time() -> None:
    producers = after(batch(0, producer=0))
    assert [producers.expire(now, after=10) for now in (10, 11)] == [[], [0]]


def test_after_a_deletion_a_real_producer_that_is_known_only_from_a_marker_may_start_anywhere() -> None:
    real = ExternalBatch(batch(5).records, 0, 0, 7, 0, 5, data=b"", count=1, received_at=0)
    assert after(marker("COMMIT", 0)).verdict(real, log_start_offset=10) is None


def test_the_marker_of_an_administrator_does_not_let_a_deposed_coordinator_write_again() -> None:
    producers = after(marker("COMMIT", 0, coordinator_epoch=5), marker("ABORT", 1, coordinator_epoch=-1))
    assert producers.marker_verdict(7, 0, 4) is Error.TRANSACTION_COORDINATOR_FENCED


def test_every_producer_up_to_the_highest_that_has_expired_may_have() -> None:
    producers = after(batch(0, producer=9), batch(0, base=1, producer=3))
    producers.expire(1, after=0)
    assert [producers.may_have_expired(each) for each in (9, 10)] == [True, False]
