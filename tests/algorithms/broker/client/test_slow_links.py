"""A client on a slow link: a response that takes longer than request.timeout still counts."""

from __future__ import annotations

from helpers.broker.client_talk import Talk, partition, ready, record, values

from algorithms.broker.client_settings import BrokerClientSettings
from algorithms.broker.commands import Consume, Consumed, Polled, Produced, ReadPartition
from algorithms.broker.errors import Error
from algorithms.broker.messages import (
    FetchRequest,
    FetchResponse,
    ListOffsetsRequest,
    ListOffsetsResponse,
    ProduceRequest,
)
from algorithms.broker.messages.data import FetchedPartition, OffsetListed
from algorithms.broker.records import KeyValue, RecordBatch

TIMEOUT = BrokerClientSettings().request_timeout


def reading() -> Talk:
    """A consumer without a group that reads `orders-0` from its beginning."""
    talk = Talk()
    talk.ask(1, Consume(("orders",)))
    talk.metadata(leaders=("n1",))
    beginning = (OffsetListed(partition(0), Error.NONE, 0),)
    talk.answer(talk.take(ListOffsetsRequest), ListOffsetsResponse, partitions=beginning)
    return talk


def fetched(talk: Talk, request: FetchRequest, value: str) -> None:
    """The leader answers this fetch with one record, at offset 0."""
    found = FetchedPartition(partition(0), high_watermark=1, batches=(RecordBatch((KeyValue(None, value),)),))
    talk.answer(request, FetchResponse, partitions=(found,))


def polled(talk: Talk) -> list[Consumed]:
    """The records that the application got."""
    return [each for answer in talk.answers.values() if isinstance(answer, Polled) for each in answer.records]


def test_the_records_of_a_late_fetch_are_read_once() -> None:
    talk = reading()
    first = talk.take(FetchRequest)
    talk.silence(first)
    second = talk.take(FetchRequest)
    assert second.max_bytes < first.max_bytes
    fetched(talk, first, "a")
    fetched(talk, second, "a")
    assert [each.value for each in polled(talk)] == ["a"]


def test_after_a_late_answer_the_client_waits_longer_for_the_next_one() -> None:
    talk = reading()
    first = talk.take(FetchRequest)
    talk.silence(first)
    talk.now += 2 * TIMEOUT
    fetched(talk, first, "a")
    talk.answer(talk.take(FetchRequest), FetchResponse)
    following = talk.take(FetchRequest)
    assert talk.timers[f"request {following.correlation_id}"] == talk.now + 4 * TIMEOUT


def test_a_late_acknowledgement_ends_the_record_and_it_is_not_sent_again() -> None:
    talk = ready()
    talk.ask(2, record(value="a"))
    request = talk.take(ProduceRequest)
    talk.silence(request)
    talk.produced(request, offset=5)
    assert talk.answers[2] == Produced(partition(0), 5)
    talk.fire("producer due")
    assert not talk.has(ProduceRequest)


def test_a_late_error_does_not_concern_the_retry() -> None:
    talk = ready()
    talk.ask(2, record(value="a"))
    first = talk.take(ProduceRequest)
    talk.silence(first)
    talk.fire("producer due")
    second = talk.take(ProduceRequest)
    talk.produced(first, Error.NOT_LEADER_OR_FOLLOWER)
    assert not talk.has(ProduceRequest)
    talk.produced(second, offset=5)
    assert values(second) == ["a"]
    assert talk.answers[2] == Produced(partition(0), 5)


def test_reading_a_partition_takes_as_many_fetches_as_needed() -> None:
    talk = Talk()
    talk.ask(1, ReadPartition(partition(0), 0))
    talk.metadata(leaders=("n1",))
    for offset, value in enumerate("ab"):
        batch = RecordBatch((KeyValue(None, value),), base_offset=offset)
        found = FetchedPartition(partition(0), high_watermark=2, last_stable_offset=2, batches=(batch,))
        request = talk.take(FetchRequest)
        assert request.partitions[0].fetch_offset == offset
        talk.answer(request, FetchResponse, partitions=(found,))
    assert [each.value for each in polled(talk)] == ["a", "b"]


def test_a_duplicate_fetch_response_counts_once() -> None:
    talk = Talk()
    talk.ask(1, ReadPartition(partition(0), 0))
    talk.metadata(leaders=("n1",))
    first = talk.take(FetchRequest)
    talk.silence(first)
    second = talk.take(FetchRequest)
    batch = RecordBatch((KeyValue(None, "a"),))
    found = FetchedPartition(partition(0), high_watermark=2, last_stable_offset=2, batches=(batch,))
    talk.answer(first, FetchResponse, partitions=(found,))
    talk.answer(second, FetchResponse, partitions=(found,))
    talk.answer(talk.take(FetchRequest), FetchResponse)
    assert [each.value for each in polled(talk)] == ["a"]


def test_an_answer_shows_that_earlier_requests_to_the_same_broker_are_lost_and_says_nothing_of_other_brokers() -> None:
    talk = ready(enable_idempotence=False, retry_backoff=10 * TIMEOUT)
    requests = []
    for number, place in ((2, 0), (3, 1), (4, 0)):
        talk.ask(number, record(number=place))
        requests.append(talk.take(ProduceRequest))
    for each in requests:
        talk.silence(each)
    for place in (2, 0, 1):
        talk.produced(requests[place], number=place % 2)
    assert sorted(talk.answers) == [1, 3, 4]
