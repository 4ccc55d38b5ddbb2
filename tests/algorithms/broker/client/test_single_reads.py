"""A read of one partition without a group: where it begins, when it ends, and how it fails."""

import pytest
from helpers.broker.client_talk import Talk, partition

from algorithms.broker.commands import ReadPartition
from algorithms.broker.errors import Error
from algorithms.broker.messages import FetchRequest, FetchResponse, ListOffsetsRequest, ListOffsetsResponse
from algorithms.broker.messages.data import FetchedPartition, OffsetListed
from algorithms.broker.records import KeyValue, RecordBatch
from algorithms.machine import Failed, TimerFired

ORDERS = partition(0)


def reading(offset=0, **settings):
    talk = Talk(**settings)
    talk.ask(1, ReadPartition(ORDERS, offset))
    talk.metadata(("n1",))
    return talk


def fetched(talk, count, end, error=Error.NONE):
    """The leader, whose log ends at `end`, returns so many records."""
    request = talk.take(FetchRequest)
    batch = RecordBatch((KeyValue("k", "v"),) * count, request.partitions[0].fetch_offset)
    found = FetchedPartition(ORDERS, error, end, end, 0, (batch,) if count else ())
    talk.answer(request, FetchResponse, partitions=(found,))


def offsets(talk):
    return [each.offset for each in talk.answers[1].records]


def error_of(talk):
    assert isinstance(talk.answers[1], Failed)
    return Error[talk.answers[1].reason.partition(":")[0]]


def test_without_an_offset_a_read_begins_where_the_log_does():
    talk = reading(offset=-1)
    talk.serve(talk.take(ListOffsetsRequest))
    fetched(talk, 1, end=4)
    assert offsets(talk) == [3]


def test_a_read_ends_with_a_whole_poll():
    talk = reading(max_poll_records=2)
    fetched(talk, 1, end=9)
    fetched(talk, 1, end=9)
    assert offsets(talk) == [0, 1]


def test_a_read_ends_when_the_leader_has_nothing_to_return():
    talk = reading()
    fetched(talk, 0, end=9)
    assert offsets(talk) == []
    talk = reading()
    talk.answer(talk.take(FetchRequest), FetchResponse)
    assert offsets(talk) == []


def test_an_offset_that_the_log_does_not_have_fails():
    talk = reading(offset=9)
    fetched(talk, 0, end=4, error=Error.OFFSET_OUT_OF_RANGE)
    assert error_of(talk) is Error.OFFSET_OUT_OF_RANGE


def test_after_another_error_a_read_goes_on_after_a_backoff():
    talk = reading()
    fetched(talk, 0, end=-1, error=Error.NOT_LEADER_OR_FOLLOWER)
    assert not talk.has(FetchRequest)
    talk.fire("session refresh")
    assert talk.has(FetchRequest)


def test_a_refused_search_for_the_beginning_is_repeated():
    talk = reading(offset=-1)
    refusal = (OffsetListed(ORDERS, Error.NOT_LEADER_OR_FOLLOWER),)
    talk.answer(talk.take(ListOffsetsRequest), ListOffsetsResponse, partitions=refusal)
    assert not talk.has(ListOffsetsRequest)
    talk.fire("session refresh")
    assert talk.has(ListOffsetsRequest)


@pytest.mark.parametrize(
    ("number", "leaders", "error"),
    [
        (0, (), Error.UNKNOWN_TOPIC_OR_PARTITION),
        (1, ("n1",), Error.UNKNOWN_TOPIC_OR_PARTITION),
        (0, ("",), Error.LEADER_NOT_AVAILABLE),
        (0, None, Error.LEADER_NOT_AVAILABLE),
    ],
)
def test_a_read_that_gets_nothing_in_time_says_whether_its_partition_exists(number, leaders, error):
    talk = Talk()
    talk.ask(1, ReadPartition(partition(number)))
    if leaders is not None:
        talk.metadata(leaders)
    talk.fire("consumer read 1")
    assert error_of(talk) is error


def test_what_comes_after_the_end_of_a_read_changes_nothing():
    talk = reading()
    talk.fire("consumer read 1")
    fetched(talk, 1, end=1)
    assert talk.turn(TimerFired("consumer read 1")) == []
    assert isinstance(talk.answers[1], Failed)


def test_a_read_has_one_fetch_under_way_even_after_a_late_answer():
    talk = reading()
    late = talk.take(FetchRequest)
    talk.silence(late)
    talk.take(FetchRequest)
    talk.requests.append(("n1", late))
    fetched(talk, 1, end=9)
    assert not talk.has(FetchRequest)
