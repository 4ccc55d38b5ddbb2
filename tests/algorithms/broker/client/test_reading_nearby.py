"""A consumer reads from the replica that the leader names until its metadata are refreshed (KIP-392)."""

from __future__ import annotations

import pytest
from helpers.broker.client_talk import Talk, partition

from algorithms.broker.commands import Consume
from algorithms.broker.errors import Error
from algorithms.broker.messages import FetchRequest, FetchResponse, ListOffsetsRequest, ListOffsetsResponse
from algorithms.broker.messages.data import EpochEnd, FetchedPartition, OffsetListed


def reading() -> Talk:
    """A consumer that reads `orders-0`, led by n1, from n2."""
    talk = Talk(client_rack="b")
    talk.ask(1, Consume(("orders",)))
    talk.metadata(leaders=("n1",))
    beginning = (OffsetListed(partition(0), Error.NONE, 0),)
    talk.answer(talk.take(ListOffsetsRequest), ListOffsetsResponse, partitions=beginning)
    target, request = talk.take_from(FetchRequest)
    assert target == "n1"
    talk.answer(request, FetchResponse, partitions=(FetchedPartition(partition(0), preferred_read_replica="n2"),))
    return talk


def test_it_fetches_from_the_replica_that_the_leader_names() -> None:
    talk = reading()
    target, request = talk.take_from(FetchRequest)
    assert target == "n2"
    talk.answer(request, FetchResponse, source="n2")
    assert talk.take_from(FetchRequest)[0] == "n2"


def test_new_metadata_make_it_ask_the_leader_again() -> None:
    """The replica may be cut off from the leader: it would answer every fetch, but never have new records."""
    talk = reading()
    talk.take(FetchRequest)
    talk.fire("session age")
    talk.metadata(leaders=("n1",))
    assert talk.take_from(FetchRequest)[0] == "n1"


def test_a_follower_is_not_asked_for_the_leaders_epoch() -> None:
    assert reading().take(FetchRequest).partitions[0].current_leader_epoch == -1


@pytest.mark.parametrize(
    "found",
    [
        FetchedPartition(partition(0), Error.OFFSET_OUT_OF_RANGE),
        FetchedPartition(partition(0), Error.OFFSET_OUT_OF_RANGE, diverging=EpochEnd(0, 0)),
    ],
)
def test_a_follower_that_lacks_the_offset_sends_the_consumer_back_to_the_leader_and_moves_no_position(found):
    talk = reading()
    talk.answer(talk.take(FetchRequest), FetchResponse, source="n2", partitions=(found,))
    assert not talk.has(ListOffsetsRequest)
    talk.fire("consumer fetch")
    assert talk.take_from(FetchRequest)[0] == "n1"
