"""What a leader says about the offsets and epochs of its log (KIP-79, KIP-207, KIP-279, KIP-320, KIP-734)."""

import pytest
from helpers.broker.talk import NODES, ORDERS, leading, sent

from algorithms.broker.errors import Error
from algorithms.broker.messages import DeleteRecordsRequest, ListOffsetsRequest, OffsetForLeaderEpochRequest
from algorithms.broker.messages.data import EARLIEST, LATEST, EpochAsked, EpochEndOffset, OffsetAsked, OffsetListed
from algorithms.broker.messages.external import MAX_TIMESTAMP, ExternalOffsetAsked
from algorithms.broker.records import KeyValue, RecordBatch


def write(talk, timestamp, **fields):
    talk.send_batch(RecordBatch((KeyValue("k", "v", timestamp),), **fields), acks=1)


def log(**settings):
    """Offsets 0 and 1 are of epoch 1, and 2 and 3 of epoch 3, at the times 10, 40, 20, 30. All are committed."""
    talk = leading(epoch=1, **settings)
    write(talk, 10)
    write(talk, 40)
    talk.partition(epoch=3, isr=("n1",))
    write(talk, 20)
    write(talk, 30)
    return talk


def listed(talk, asked, read_committed=False):
    (response,) = sent(talk.hear("c1", ListOffsetsRequest("c1.1", 1, read_committed, (asked,))), "c1")
    return response.partitions[0]


def real(talk, timestamp, epoch=-1):
    return listed(talk, ExternalOffsetAsked(ORDERS, timestamp, epoch))


def delete_before(talk, offset):
    talk.hear("c1", DeleteRecordsRequest("c1.1", 1, ORDERS, offset))


@pytest.mark.parametrize("kind", [OffsetAsked, ExternalOffsetAsked])
@pytest.mark.parametrize(("timestamp", "offset"), [(EARLIEST, 1), (LATEST, 4), (10, 1), (40, 1), (41, -1)])
def test_the_first_offset_the_last_and_the_first_that_is_not_older_are_found(kind, timestamp, offset):
    talk = log()
    delete_before(talk, 1)
    found = listed(talk, kind(ORDERS, timestamp))
    assert (found.error, found.offset) == (Error.NONE, offset)


@pytest.mark.parametrize("kind", [OffsetAsked, ExternalOffsetAsked])
def test_for_a_reader_of_committed_records_the_log_ends_before_an_open_transaction(kind):
    talk = log()
    write(talk, 50, producer_id=7, producer_epoch=0, base_sequence=0, is_transactional=True)
    assert [listed(talk, kind(ORDERS, LATEST), each).offset for each in (False, True)] == [5, 4]


def test_a_follower_lists_no_offset():
    talk = log()
    talk.partition(leader="n2", epoch=4)
    assert listed(talk, OffsetAsked(ORDERS, LATEST)) == OffsetListed(ORDERS, Error.NOT_LEADER_OR_FOLLOWER)


def test_a_real_client_gets_the_time_and_the_epoch_of_the_record():
    assert real(log(), 15) == OffsetListed(ORDERS, offset=1, timestamp=40, leader_epoch=1)
    assert real(log(), EARLIEST) == OffsetListed(ORDERS, offset=0, leader_epoch=1)
    assert real(log(), LATEST) == OffsetListed(ORDERS, offset=4, leader_epoch=3)


@pytest.mark.parametrize(("start", "offset"), [(1, 1), (2, 3)])
def test_the_newest_record_is_the_newest_that_is_not_deleted(start, offset):
    talk = log()
    delete_before(talk, start)
    assert real(talk, MAX_TIMESTAMP).offset == offset


def test_a_real_client_does_not_learn_of_a_record_that_is_not_committed():
    talk = log()
    talk.partition(epoch=3, isr=NODES, partition_epoch=4)
    write(talk, 50)
    assert real(talk, 50) == OffsetListed(ORDERS)


def test_a_new_leader_names_no_end_before_its_high_watermark_has_reached_its_own_epoch():
    talk = leading(isr=("n1", "n2"))
    write(talk, 10)
    talk.partition(epoch=1, isr=("n1", "n2"))
    assert real(talk, LATEST).error is Error.OFFSET_NOT_AVAILABLE
    assert real(talk, EARLIEST).error is Error.NONE
    talk.follower_fetches("n2", 1, epoch=1)
    assert real(talk, LATEST).offset == 1


WRONG_EPOCHS = [(0, Error.FENCED_LEADER_EPOCH), (3, Error.NONE), (4, Error.UNKNOWN_LEADER_EPOCH)]


@pytest.mark.parametrize(("epoch", "error"), WRONG_EPOCHS)
def test_a_real_client_must_know_the_leaders_epoch_if_it_names_one(epoch, error):
    assert real(log(), LATEST, epoch).error is error


# ---------------------------------------------------------------- where an epoch ends

FOLLOWER, CONSUMER = "n2", ""


def end_of(talk, epoch, asker, current=3, topic_id=0):
    request = OffsetForLeaderEpochRequest("x.1", 1, asker, (EpochAsked(ORDERS, current, epoch, topic_id),))
    (response,) = sent(talk.hear("x", request), "x")
    return response.partitions[0]


@pytest.mark.parametrize("asker", [FOLLOWER, CONSUMER])
@pytest.mark.parametrize(("epoch", "known", "end"), [(1, 1, 2), (2, 1, 2), (3, 3, 4)])
def test_the_answer_is_the_latest_epoch_up_to_the_one_asked_for_and_its_end(asker, epoch, known, end):
    assert end_of(log(), epoch, asker) == EpochEndOffset(ORDERS, leader_epoch=known, end_offset=end)


def test_with_kip_101_the_answer_repeats_an_epoch_that_the_leader_does_not_know():
    assert end_of(log(truncation="kip_101"), 2, FOLLOWER) == EpochEndOffset(ORDERS, leader_epoch=2, end_offset=2)


def test_an_epoch_before_the_log_has_no_end_for_a_follower_and_ends_at_its_start_for_a_consumer():
    assert end_of(log(), 0, FOLLOWER) == EpochEndOffset(ORDERS)
    assert end_of(log(), 0, CONSUMER) == EpochEndOffset(ORDERS, leader_epoch=0, end_offset=0)


@pytest.mark.parametrize("epoch", [-1, 4])
def test_a_consumer_gets_no_end_of_an_epoch_that_there_has_not_been(epoch):
    assert end_of(log(), epoch, CONSUMER, current=-1) == EpochEndOffset(ORDERS)


@pytest.mark.parametrize("asker", [FOLLOWER, CONSUMER])
@pytest.mark.parametrize(("current", "error"), WRONG_EPOCHS)
def test_whoever_asks_for_the_end_of_an_epoch_must_know_the_leaders(asker, current, error):
    assert end_of(log(), 1, asker, current).error is error


@pytest.mark.parametrize("asker", [FOLLOWER, CONSUMER])
def test_a_follower_tells_no_end_of_an_epoch(asker):
    talk = log()
    talk.partition(leader="n2", epoch=4)
    assert end_of(talk, 1, asker, current=4).error is Error.NOT_LEADER_OR_FOLLOWER


def test_a_follower_of_another_topic_of_that_name_gets_no_end():
    assert end_of(log(), 1, FOLLOWER, topic_id=5).error is Error.INCONSISTENT_TOPIC_ID


def test_the_earliest_offset_is_the_start_of_the_log_even_if_no_record_is_left():
    talk = log()
    delete_before(talk, 4)
    assert listed(talk, OffsetAsked(ORDERS, EARLIEST)).offset == 4
