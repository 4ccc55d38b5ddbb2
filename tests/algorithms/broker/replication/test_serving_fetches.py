"""How much a fetch gets, how long it waits, and which replica serves it (KIP-74, KIP-392, KIP-595)."""

import pytest
from helpers.broker.talk import NODES, ORDERS, batch, fetched, leading, sent, timers, values

from algorithms.broker.errors import Error
from algorithms.broker.messages import (
    DeleteRecordsRequest,
    FetchRequest,
    FetchResponse,
    ProduceRequest,
    WriteTxnMarkersRequest,
)
from algorithms.broker.messages.data import (
    AbortedTransaction,
    EpochEnd,
    FetchedPartition,
    FetchPartition,
    PartitionBatch,
)
from algorithms.broker.messages.external import ExternalFetchPartition
from algorithms.broker.metadata import (
    BrokerRegistrationChangeRecord,
    PartitionRecord,
    RegisterBrokerRecord,
    RemoveTopicRecord,
)
from algorithms.broker.records import batch_size
from algorithms.broker.topics import TopicPartition

SIZE = batch_size(batch("a"))
FROM_THE_START = FetchPartition(ORDERS, 0)


def fetch(talk, *asked, wait=500, min_bytes=1, max_bytes=1 << 20, rack=""):
    request = FetchRequest("c1.1", 9, "", -1, wait, min_bytes, max_bytes, False, rack, asked or (FROM_THE_START,))
    return fetched(talk.hear("c1", request))


def with_records(*records, **settings):
    talk = leading(**settings)
    for each in records:
        talk.produce(each, acks=1)
    return talk


def test_a_fetch_waits_until_there_are_min_bytes():
    talk = with_records("a")
    assert fetch(talk, min_bytes=2 * SIZE) == []
    assert [values(each) for each in fetched(talk.produce("b", acks=0))] == [["a", "b"]]
    assert talk.fire("fetch c1.1 9") == []


def test_a_fetch_that_has_waited_long_enough_gets_what_there_is():
    talk = with_records("a")
    fetch(talk, min_bytes=2 * SIZE)
    assert [values(each) for each in fetched(talk.fire("fetch c1.1 9"))] == [["a"]]


@pytest.mark.parametrize(
    ("max_bytes", "expected"),
    [(1, [["a"], []]), (2 * SIZE - 1, [["a"], ["c"]]), (2 * SIZE, [["a", "b"], []]), (3 * SIZE, [["a", "b"], ["c"]])],
)
def test_the_partitions_share_max_bytes_in_their_order(max_bytes, expected):
    talk = with_records("a", "b")
    other = TopicPartition("orders", 1)
    talk.decide(PartitionRecord(other, NODES, ("n1",), "n1"))
    talk.hear("c2", ProduceRequest("c2.1", 1, 1, 0, "", (PartitionBatch(other, batch("c")),)))
    found = fetch(talk, FROM_THE_START, FetchPartition(other, 0), max_bytes=max_bytes)
    assert [values(each) for each in found] == expected


def test_a_real_consumer_has_a_limit_for_each_partition_and_learns_the_last_stable_offset():
    talk = with_records("a", "b")
    talk.produce("c", producer_id=7, producer_epoch=0, base_sequence=0, is_transactional=True)
    (found,) = fetch(talk, ExternalFetchPartition(ORDERS, 0, max_bytes=SIZE))
    assert (values(found), found.high_watermark, found.last_stable_offset) == (["a"], 3, 2)


def test_a_fetch_before_the_start_of_the_log_is_out_of_range_and_no_divergence():
    talk = with_records("a", "b")
    talk.hear("c1", DeleteRecordsRequest("c1.1", 1, ORDERS, 1))
    (found,) = fetch(talk)
    assert (found.error, found.log_start_offset, found.diverging) == (Error.OFFSET_OUT_OF_RANGE, 1, None)
    assert [values(each) for each in fetch(talk, FetchPartition(ORDERS, 1))] == [["b"]]


@pytest.mark.parametrize(
    ("change", "error"),
    [
        (PartitionRecord(ORDERS, NODES, NODES, "n2", 1, 1), Error.NOT_LEADER_OR_FOLLOWER),
        (RemoveTopicRecord("orders"), Error.UNKNOWN_TOPIC_OR_PARTITION),
    ],
)
def test_a_fetch_that_waits_is_answered_when_its_partition_is_gone(change, error):
    talk = leading()
    fetch(talk)
    assert [each.error for each in fetched(talk.decide(change))] == [error]
    assert talk.state.parked == {}


def test_a_broker_without_a_replica_cannot_fetch_as_a_follower():
    talk = with_records("a")
    talk.partition(replicas=("n1", "n2"), isr=("n1",), partition_epoch=1)
    assert [each.error for each in fetched(talk.follower_fetches("n3", 0), "n3")] == [Error.UNKNOWN_LEADER_EPOCH]


# ---------------------------------------------------------------- followers that have diverged


def after_an_election(isr):
    """The leader has offset 0 of epoch 0 and offsets 1 and 2 of epoch 2. Nothing is committed yet."""
    talk = with_records("a", isr=NODES)
    talk.partition(epoch=2, isr=NODES)
    talk.produce("b", "c", acks=1)
    talk.partition(epoch=2, isr=isr, partition_epoch=3)
    return talk


DIVERGED = [(2, 0, EpochEnd(0, 1)), (3, 1, EpochEnd(0, 1)), (4, 2, EpochEnd(2, 3)), (4, -1, EpochEnd(2, 3))]
"""The end of a follower's log and its last epoch; and where the leader says that the logs part."""


@pytest.mark.parametrize(("offset", "last", "parting"), DIVERGED)
def test_a_follower_that_has_diverged_does_not_advance_the_high_watermark(offset, last, parting):
    talk = after_an_election(isr=("n1", "n2"))
    (found,) = fetched(talk.follower_fetches("n2", offset, epoch=2, last=last), "n2")
    assert (found.diverging, talk.replica.high_watermark) == (parting, 0)
    talk.follower_fetches("n2", 1, epoch=2, last=0)
    assert talk.replica.high_watermark == 1


@pytest.mark.parametrize(("offset", "last", "parting"), DIVERGED)
def test_a_follower_that_has_diverged_does_not_join_the_isr(offset, last, parting):
    talk = after_an_election(isr=("n1", "n3"))
    talk.follower_fetches("n2", offset, epoch=2, last=last)
    assert talk.replica.leading.proposed is None
    talk.follower_fetches("n2", 3, epoch=2, last=2)
    assert talk.replica.leading.proposed == ("n1", "n3", "n2")


# ---------------------------------------------------------------- reading from a follower


def in_racks(selector="rack_aware"):
    """n1 is in the east and n2 in the west. n2 is in sync, and knows that the only record is committed."""
    talk = leading(isr=("n1", "n2"), replica_selector=selector)
    for name, rack in (("n2", "west"), ("n3", "west"), ("n1", "east")):
        talk.decide(RegisterBrokerRecord(name, 2, rack), BrokerRegistrationChangeRecord(name, 0, False, False))
    talk.state.broker_epoch = talk.offset
    talk.produce("a", acks=1)
    talk.follower_fetches("n2", 1)
    talk.fire("fetch n2.1 1")
    return talk


def preferred(talk, rack="west", offset=0):
    (found,) = fetch(talk, FetchPartition(ORDERS, offset), wait=0, rack=rack) or [FetchedPartition(ORDERS)]
    return found.preferred_read_replica


@pytest.mark.parametrize(("rack", "replica"), [("west", "n2"), ("east", ""), ("north", ""), ("", "")])
def test_a_consumer_is_sent_to_a_follower_in_its_rack(rack, replica):
    assert preferred(in_racks(), rack) == replica


def test_a_consumer_stays_with_a_leader_in_its_rack_even_if_a_follower_is_there_too():
    talk = in_racks()
    talk.decide(RegisterBrokerRecord("n2", 3, "east"), BrokerRegistrationChangeRecord("n2", 0, False, False))
    assert preferred(talk, "east") == ""


def test_without_the_selector_a_consumer_stays_with_the_leader():
    assert preferred(in_racks("leader")) == ""


def test_a_follower_serves_only_offsets_that_it_knows_to_be_committed():
    talk = in_racks()
    talk.produce("b", acks=1)
    assert [preferred(talk, offset=each) for each in (1, 2)] == ["n2", ""]


def test_a_follower_that_is_fenced_or_out_of_sync_serves_no_consumer():
    talk = in_racks()
    talk.decide(BrokerRegistrationChangeRecord("n2", 0, is_fenced=True, is_shutting_down=False))
    assert preferred(talk) == ""
    talk = in_racks()
    talk.partition(isr=("n1",), partition_epoch=1)
    assert preferred(talk) == ""


@pytest.mark.parametrize(("selector", "found"), [("rack_aware", ["a"]), ("leader", [])])
def test_a_follower_serves_consumers_only_with_the_selector_and_never_other_followers(selector, found):
    talk = with_records("a", replica_selector=selector)
    talk.partition(leader="n2", epoch=1)
    assert [values(each) for each in fetch(talk, rack="west")] == [found]
    (refused,) = fetched(talk.follower_fetches("n3", 0, epoch=1), "n3")
    assert refused == FetchedPartition(ORDERS, Error.NOT_LEADER_OR_FOLLOWER, leader="n2", leader_epoch=1)


def test_a_follower_that_lacks_a_consumers_last_epoch_does_not_take_that_for_a_truncation():
    talk = with_records("a", "b", replica_selector="rack_aware")
    talk.partition(leader="n2", epoch=1)
    assert [values(each) for each in fetch(talk, FetchPartition(ORDERS, 1, last_fetched_epoch=1))] == [["b"]]


@pytest.mark.parametrize("read_committed", [False, True])
def test_a_fetch_that_may_not_wait_is_answered_at_once_even_with_nothing(read_committed):
    assert sent(leading().consumer_fetches(0, read_committed), "c1") == [FetchResponse("c1.1", 1)]


def test_only_a_reader_of_committed_records_is_told_of_aborted_transactions():
    talk = leading()
    talk.produce("a", producer_id=7, producer_epoch=0, base_sequence=0, is_transactional=True)
    talk.hear("n2", WriteTxnMarkersRequest("n2.1", 1, "n2", 0, 7, 1, False, (ORDERS,)))
    told = [fetched(talk.consumer_fetches(0, each))[0].aborted for each in (False, True)]
    assert told == [(), (AbortedTransaction(7, 0),)]


def test_a_consumer_reads_on_where_a_follower_would_have_missed_tombstones():
    talk = with_records("a", "b")
    talk.replica.log.purged_offset = 2
    assert [values(each) for each in fetch(talk, FetchPartition(ORDERS, 1))] == [["b"]]


def test_a_fetch_that_waits_for_min_bytes_is_not_woken_by_fewer():
    talk = leading()
    fetch(talk, min_bytes=2 * SIZE)
    assert sent(talk.produce("a", acks=0), "c1") == []


def test_a_fetch_that_waits_gets_a_record_as_soon_as_that_is_committed():
    talk = with_records("a", isr=("n1", "n2"))
    fetch(talk)
    assert [values(each) for each in fetched(talk.follower_fetches("n2", 1))] == [["a"]]


def test_a_fetch_waits_for_its_max_wait_and_is_answered_once():
    talk = leading()
    assert timers(talk.follower_fetches("n2", 0))["fetch n2.1 1"] == 500
    assert len(fetched(talk.fire("fetch n2.1 1"), "n2")) == 1
    assert fetched(talk.produce("a"), "n2") == []


def test_a_followers_fetch_that_waits_is_fenced_when_the_same_leader_begins_a_new_epoch():
    talk = leading()
    talk.follower_fetches("n2", 0)
    assert [each.error for each in fetched(talk.partition(epoch=1), "n2")] == [Error.FENCED_LEADER_EPOCH]


def test_a_consumer_that_waits_at_a_follower_gets_a_record_when_the_follower_learns_that_it_is_committed():
    talk = with_records("a", isr=NODES, replica_selector="rack_aware")
    talk.partition(leader="n2", epoch=1)
    fetch(talk)
    assert [
        values(each) for each in fetched(talk.leader_answers("n2", FetchedPartition(ORDERS, high_watermark=1)))
    ] == [["a"]]


def test_the_last_stable_offset_is_never_above_the_high_watermark():
    talk = with_records("a", isr=NODES)
    talk.produce("b", acks=1, producer_id=7, producer_epoch=0, base_sequence=0, is_transactional=True)
    assert talk.replica.last_stable_offset == 0
