"""The rules that a leader applies only to the batches of real producers (KIP-32, KIP-890, KIP-937, KAFKA-14359)."""

import pytest
from helpers.broker.talk import MS, SECOND, batch, leading, produced, real_batch
from msgspec.structs import replace

from algorithms.broker.errors import Error
from algorithms.broker.log.producers import SEQUENCES
from algorithms.broker.records import BATCH_OVERHEAD, batch_size
from algorithms.broker.topics import ExternalTopicConfig, TopicConfig

DATE = 1_000_000 * SECOND
OUT_OF_ORDER = Error.OUT_OF_ORDER_SEQUENCE_NUMBER


def error_of(talk, records, **given):
    (answer,) = produced(talk.send_batch(records, **given))
    return answer.error


def numbered(sequence, **fields):
    return real_batch("k", producer_id=7, producer_epoch=0, base_sequence=sequence, **fields)


def topic(**settings):
    return ExternalTopicConfig(unused=tuple((name.replace("_", "."), value) for name, value in settings.items()))


@pytest.mark.parametrize(("size", "error"), [(200, Error.NONE), (201, Error.MESSAGE_TOO_LARGE)])
def test_the_limit_is_on_the_bytes_of_the_whole_batch(size, error):
    assert error_of(leading(max_message_bytes=200), real_batch("a", "b", size=size)) is error


def test_a_compacted_batch_has_its_share_of_the_bytes():
    whole = real_batch("a", "b", size=BATCH_OVERHEAD + 100)
    assert batch_size(replace(whole, records=whole.records[:1])) == BATCH_OVERHEAD + 50


@pytest.mark.parametrize(
    ("policy", "key", "error"),
    [("compact", None, Error.INVALID_RECORD), ("compact", "k", Error.NONE), ("delete", None, Error.NONE)],
)
def test_a_compacted_topic_needs_keys(policy, key, error):
    assert error_of(leading(cleanup_policy=policy), real_batch("k", key)) is error


def test_with_acks_0_only_a_refusal_is_answered_so_that_the_gateway_can_hang_up():
    talk = leading()
    assert produced(talk.send_batch(real_batch("k"), acks=0)) == []
    talk.partition(leader="n2", epoch=1)
    assert error_of(talk, real_batch("k"), acks=0) is Error.NOT_LEADER_OR_FOLLOWER
    assert produced(talk.produce("a", acks=0)) == []


# ---------------------------------------------------------------- timestamps


@pytest.mark.parametrize(
    ("timestamp", "is_valid"),
    [(DATE - 5 * MS - 1, False), (DATE - 5 * MS, True), (DATE + 9 * MS, True), (DATE + 9 * MS + 1, False), (-MS, True)],
)
def test_a_timestamp_must_be_near_the_date_or_missing(timestamp, is_valid):
    talk = leading(topic(message_timestamp_before_max_ms="5", message_timestamp_after_max_ms="9"))
    expected = Error.NONE if is_valid else Error.INVALID_TIMESTAMP
    assert error_of(talk, real_batch("k", timestamp=timestamp), date=DATE) is expected


def test_without_a_date_no_timestamp_is_checked():
    assert error_of(leading(), real_batch("k", timestamp=DATE)) is Error.NONE


@pytest.mark.parametrize("acks", [1, -1])
def test_log_append_time_replaces_any_timestamp_and_is_told_to_the_producer(acks):
    talk = leading(topic(message_timestamp_type="LogAppendTime"))
    (answer,) = produced(talk.send_batch(real_batch("k", timestamp=2 * DATE), acks, date=DATE))
    assert answer.log_append_time == DATE
    assert talk.replica.log.batches[0].records[0].timestamp == DATE


def test_create_time_keeps_the_producers_timestamp():
    talk = leading()
    talk.send_batch(real_batch("k", timestamp=5), date=DATE)
    assert talk.replica.log.batches[0].records[0].timestamp == 5


def test_a_simulated_producers_batch_is_never_stamped():
    talk = leading(topic(message_timestamp_type="LogAppendTime"))
    talk.produce("a")
    assert talk.replica.log.batches == [batch("a", epoch=0)]


# ---------------------------------------------------------------- sequences


@pytest.mark.parametrize(("strict", "error"), [("simulated", Error.NONE), ("all", OUT_OF_ORDER)])
def test_an_unknown_producer_may_begin_with_any_sequence(strict, error):
    assert error_of(leading(strict_sequences=strict), numbered(5)) is error


def test_a_batch_that_was_overtaken_at_the_beginning_is_out_of_order_and_no_duplicate():
    talk = leading()
    talk.send_batch(numbered(1))
    assert error_of(talk, numbered(0)) is OUT_OF_ORDER
    assert [each.base_offset for each in produced(talk.send_batch(numbered(1)))] == [0]


def test_sequences_wrap_around():
    talk = leading()
    talk.send_batch(numbered(SEQUENCES - 1))
    assert error_of(talk, numbered(0)) is Error.NONE


def test_a_producer_with_an_open_transaction_writes_nothing_outside_of_it():
    talk = leading()
    talk.send_batch(numbered(0, is_transactional=True))
    assert error_of(talk, numbered(1)) is Error.INVALID_TXN_STATE
    assert error_of(talk, numbered(2)) is OUT_OF_ORDER
    assert error_of(talk, numbered(1, is_transactional=True), number=2) is Error.NONE


@pytest.mark.parametrize(("is_transactional", "error"), [(True, OUT_OF_ORDER), (False, Error.NONE)])
def test_only_in_a_transaction_no_batch_overtakes_a_first_one_that_was_turned_away(is_transactional, error):
    talk = leading(TopicConfig(min_insync_replicas=2))
    assert error_of(talk, numbered(0, is_transactional=is_transactional)) is Error.NOT_ENOUGH_REPLICAS
    assert error_of(talk, numbered(1, is_transactional=is_transactional), acks=1, number=2) is error


def test_once_the_first_batch_is_written_the_next_ones_follow():
    talk = leading()
    errors = [error_of(talk, numbered(each, is_transactional=True)) for each in (0, 1, 2)]
    assert errors == [Error.NONE] * 3
    assert talk.replica.leading.lowest_sequences == {}
