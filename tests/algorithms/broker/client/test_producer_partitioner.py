"""The choice of a record's partition."""

from __future__ import annotations

import pytest
from helpers.broker.client_talk import Talk, partition, record, values
from helpers.few_examples import few_examples
from hypothesis import given
from hypothesis import strategies as st

from algorithms.broker.client.partitioner import Sticky, murmur2, partition_of_key
from algorithms.broker.commands import Produced, ProduceRecord
from algorithms.broker.errors import Error
from algorithms.broker.messages import ProduceRequest

KEY_OF_THE_LAST = next(key for key in "abcdefgh" if partition_of_key(key, 3) == 2)
"""A key whose hash selects the last of three partitions."""

PUBLISHED = {
    "21": -973932308,
    "foobar": -790332482,
    "a-little-bit-long-string": -985981536,
    "a-little-bit-longer-string": -1486304829,
    "lkjh234lh9fiuh90y23oiuhsafujhadof229phr9h19h89h8": -58897971,
    "abc": 479470107,
}


@pytest.mark.parametrize("text", PUBLISHED)
def test_the_hash_of_keys_is_kafkas(text: str) -> None:
    assert murmur2(text.encode()) == PUBLISHED[text]


@few_examples
@given(st.text(), st.integers(1, 100))
def test_a_key_always_has_a_partition(key: str, count: int) -> None:
    assert 0 <= partition_of_key(key, count) < count


def test_records_without_a_key_stay_with_a_partition_until_a_batch_of_it_has_left() -> None:
    sticky = Sticky()
    assert [sticky.partition("orders", (0, 1, 2)) for _ in range(3)] == [0, 0, 0]
    sticky.batch_left(partition(0))
    assert [sticky.partition("orders", (0, 1, 2)) for _ in range(2)] == [1, 1]
    sticky.batch_left(partition(2))
    assert sticky.partition("orders", (0, 1, 2)) == 1


def test_records_without_a_key_skip_a_partition_without_a_leader_and_wrap_around() -> None:
    sticky = Sticky()
    assert sticky.partition("orders", (1, 2)) == 1
    sticky.batch_left(partition(1))
    assert sticky.partition("orders", (1, 2)) == 2
    sticky.batch_left(partition(2))
    assert sticky.partition("orders", (1, 2)) == 1


def test_records_of_one_key_go_to_one_leader_in_one_batch() -> None:
    talk = Talk(enable_idempotence=False)
    talk.ask(1, ProduceRecord("orders", "k", "a"))
    talk.ask(2, ProduceRecord("orders", "k", "b"))
    talk.metadata()
    target, request = talk.take_from(ProduceRequest)
    number = partition_of_key("k", 3)
    assert (target, values(request)) == (f"n{number + 1}", ["a", "b"])
    assert [each.partition for each in request.batches] == [partition(number)]


def test_a_partition_that_does_not_exist_fails() -> None:
    talk = Talk()
    talk.ask(1, record(number=3))
    talk.metadata()
    assert "orders has partitions 0 to 2, not 3" in str(talk.answers[1])


def test_a_record_moves_if_its_topic_was_created_again_with_fewer_partitions() -> None:
    talk = Talk()
    talk.ask(1, record(key=KEY_OF_THE_LAST, number=None))
    talk.metadata(topic_id=1)
    talk.identity()
    talk.produced(talk.take(ProduceRequest), Error.UNKNOWN_TOPIC_OR_PARTITION, number=2)
    talk.metadata(leaders=("n1",), topic_id=2)
    request = talk.take(ProduceRequest)
    assert [each.partition for each in request.batches] == [partition(0)]
    talk.produced(request, offset=5)
    assert talk.answers[1] == Produced(partition(0), 5)


def test_records_that_move_to_another_partition_keep_their_order() -> None:
    talk = Talk(metadata_max_age=100_000)
    talk.ask(1, record(key=KEY_OF_THE_LAST, value="a", number=None))
    talk.metadata(topic_id=1)
    talk.ask(2, record(value="b", number=0), wait=1)
    talk.ask(3, record(key=KEY_OF_THE_LAST, value="c", number=None), wait=1)
    talk.fire("session age")
    talk.metadata(leaders=("n1",), topic_id=2)
    talk.identity()
    assert values(talk.take(ProduceRequest)) == ["a", "b", "c"]


def test_old_metadata_move_no_record() -> None:
    talk = Talk()
    talk.ask(1, record(key=KEY_OF_THE_LAST, number=None))
    talk.metadata(topic_id=1)
    talk.identity()
    talk.produced(talk.take(ProduceRequest), Error.NOT_LEADER_OR_FOLLOWER, number=2)
    talk.metadata(leaders=("n1",), topic_id=1)
    assert not talk.has(ProduceRequest)


@pytest.mark.parametrize("is_in_flight", [True, False])
def test_a_record_that_may_have_been_written_does_not_move(is_in_flight):
    talk = Talk()
    talk.ask(1, record(key=KEY_OF_THE_LAST, number=None))
    talk.metadata(topic_id=1)
    request = talk.until(ProduceRequest)
    if is_in_flight:
        talk.fire("session age")
    else:
        talk.silence(request)
    talk.metadata(leaders=("n1",), topic_id=2)
    assert not talk.has(ProduceRequest)


def test_a_record_whose_partition_the_new_topic_has_too_keeps_its_sequence() -> None:
    talk = Talk()
    talk.ask(1, record())
    talk.metadata(topic_id=1)
    talk.produced(talk.until(ProduceRequest), Error.NOT_ENOUGH_REPLICAS)
    talk.metadata(topic_id=2)
    assert talk.until(ProduceRequest).batches[0].batch.base_sequence == 0
