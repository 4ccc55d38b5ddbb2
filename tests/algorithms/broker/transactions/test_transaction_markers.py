"""Markers on the side of the partitions: what ends a transaction, and what does not (KIP-98, KIP-890)."""

from __future__ import annotations

from collections.abc import Sequence

from helpers.broker.talk import NODES, ORDERS, Talk, produced, sent

from algorithms.broker.errors import Error
from algorithms.broker.messages import (
    DescribeProducersRequest,
    DescribeProducersResponse,
    TxnOffsetCommitRequest,
    WriteTxnMarkersRequest,
    WriteTxnMarkersResponse,
)
from algorithms.broker.messages.group import CommittedOffset
from algorithms.broker.messages.transaction import ProducerState
from algorithms.broker.metadata import PartitionRecord, TopicRecord
from algorithms.broker.settings import BrokerSettings
from algorithms.broker.topics import OFFSETS_TOPIC, TopicConfig, TopicPartition
from algorithms.machine import Effect

NEXT = TopicPartition("orders", 1)
OFFSETS = TopicPartition(OFFSETS_TOPIC, 0)


def leader(isr: tuple[str, ...] = ("n1",), version: int = 2, min_isr: int = 1) -> Talk:
    """n1 leads `orders-0`."""
    talk = Talk(BrokerSettings(transaction_version=version))  # type: ignore[arg-type]
    talk.topic(TopicConfig(min_insync_replicas=min_isr))
    talk.partition(isr=isr)
    return talk


def write(talk: Talk, value: str = "a", epoch: int = 0, sequence: int = 0, number: int = 1) -> list[Error]:
    """Producer 7 writes a record in its transaction."""
    ids = {"producer_id": 7, "producer_epoch": epoch, "base_sequence": sequence, "is_transactional": True}
    return [each.error for each in produced(talk.produce(value, number=number, acks=1, **ids))]


def mark(
    talk: Talk,
    *partitions: TopicPartition,
    epoch: int = 1,
    committed: bool = True,
    coordinator_epoch: int = 0,
    number: int = 1,
) -> list[Effect]:
    """The coordinator on n2 sends a request for markers."""
    wanted = partitions or (ORDERS,)
    return talk.hear("n2", WriteTxnMarkersRequest("n2.1", number, "n2", coordinator_epoch, 7, epoch, committed, wanted))


def results(effects: Sequence[Effect]) -> list[tuple[TopicPartition, Error]]:
    """The results that the coordinator gets."""
    answers = [each for each in sent(effects, "n2") if isinstance(each, WriteTxnMarkersResponse)]
    return [(part.partition, part.error) for each in answers for part in each.partitions]


def controls(talk: Talk) -> list[str]:
    """The log: a letter for each record, and the markers."""
    return [each.control or str(each.records[0].value) for each in talk.replica.log.batches]


def test_a_marker_ends_the_transaction_in_the_log() -> None:
    talk = leader()
    write(talk)
    assert talk.replica.last_stable_offset == 0
    assert results(mark(talk)) == [(ORDERS, Error.NONE)]
    assert controls(talk) == ["a", "COMMIT"]
    assert talk.replica.last_stable_offset == 2


def test_a_marker_is_confirmed_once_it_is_committed() -> None:
    talk = leader(("n1", "n2"))
    write(talk)
    assert results(mark(talk)) == []
    assert results(talk.follower_fetches("n2", 2)) == [(ORDERS, Error.NONE)]


def test_a_repeated_marker_is_written_once_and_both_requests_are_answered() -> None:
    talk = leader(("n1", "n2"))
    write(talk)
    mark(talk)
    assert results(mark(talk, number=2)) == []
    assert results(talk.follower_fetches("n2", 2)) == [(ORDERS, Error.NONE)] * 2
    assert results(mark(talk, number=3)) == [(ORDERS, Error.NONE)]
    assert controls(talk) == ["a", "COMMIT"]


def test_a_late_duplicate_of_a_marker_does_not_end_the_next_transaction() -> None:
    talk = leader()
    write(talk)
    mark(talk)
    write(talk, "b", epoch=1)
    assert results(mark(talk, number=2)) == [(ORDERS, Error.NONE)]
    assert controls(talk) == ["a", "COMMIT", "b"]
    assert talk.replica.last_stable_offset == 2


def test_with_version_1_a_late_duplicate_of_a_marker_ends_the_next_transaction() -> None:
    talk = leader(version=1)
    write(talk)
    mark(talk, epoch=0)
    write(talk, "b", sequence=1)
    mark(talk, epoch=0, number=2)
    assert controls(talk) == ["a", "COMMIT", "b", "COMMIT"]


def test_late_records_of_a_transaction_are_fenced_by_its_marker() -> None:
    talk = leader()
    write(talk)
    mark(talk)
    assert write(talk, "late", sequence=1) == [Error.INVALID_PRODUCER_EPOCH]


def test_with_version_1_late_records_of_a_transaction_become_part_of_the_next_one() -> None:
    talk = leader(version=1)
    write(talk)
    mark(talk, epoch=0)
    assert write(talk, "late", sequence=1) == [Error.NONE]


def test_a_marker_of_an_old_epoch_is_rejected() -> None:
    talk = leader()
    write(talk, epoch=3)
    assert results(mark(talk, epoch=2)) == [(ORDERS, Error.INVALID_PRODUCER_EPOCH)]
    assert controls(talk) == ["a"]


def test_a_marker_of_a_deposed_coordinator_is_rejected() -> None:
    talk = leader()
    write(talk)
    mark(talk, coordinator_epoch=5)
    write(talk, "b", epoch=1)
    refused = mark(talk, epoch=2, coordinator_epoch=4, committed=False, number=2)
    assert results(refused) == [(ORDERS, Error.TRANSACTION_COORDINATOR_FENCED)]
    assert controls(talk) == ["a", "COMMIT", "b"]


def test_a_partition_that_another_broker_leads_has_its_own_error() -> None:
    talk = leader()
    talk.decide(PartitionRecord(NEXT, NODES, NODES, "n2", 0, 0))
    write(talk)
    unknown = TopicPartition("gone", 0)
    assert results(mark(talk, ORDERS, NEXT, unknown)) == [
        (ORDERS, Error.NONE),
        (NEXT, Error.NOT_LEADER_OR_FOLLOWER),
        (unknown, Error.UNKNOWN_TOPIC_OR_PARTITION),
    ]


def test_a_marker_is_not_written_below_the_minimum_of_in_sync_replicas() -> None:
    talk = leader(("n1", "n2"), min_isr=2)
    write(talk)
    talk.partition(isr=("n1",), partition_epoch=1)
    assert results(mark(talk)) == [(ORDERS, Error.NOT_ENOUGH_REPLICAS)]
    talk.partition(isr=("n1", "n2"), partition_epoch=2)
    mark(talk, number=2)
    assert controls(talk) == ["a", "COMMIT"]


def test_a_marker_must_be_sent_again_if_its_leader_was_deposed_before_it_was_committed() -> None:
    talk = leader(("n1", "n2"))
    write(talk)
    mark(talk)
    assert results(talk.partition(leader="n2", epoch=1)) == [(ORDERS, Error.NOT_LEADER_OR_FOLLOWER)]


def offsets_after_the_end(committed: bool) -> list[int]:
    """Group g commits offset 5 of `orders-0` in a transaction, which then ends."""
    talk = leader()
    talk.decide(TopicRecord(OFFSETS_TOPIC, TopicConfig()))
    talk.decide(PartitionRecord(OFFSETS, ("n1",), ("n1",), "n1", 0, 0))
    offsets = (CommittedOffset(ORDERS, 5),)
    talk.hear("c1", TxnOffsetCommitRequest("c1.1", 1, "app", "g", 7, 0, -1, "", "", offsets))
    group = talk.state.groups.coordinated[OFFSETS]["g"]
    assert not group.offsets
    mark(talk, OFFSETS, committed=committed)
    return [each.offset for each in group.offsets.values()]


def test_the_groups_offsets_count_if_their_marker_is_a_commit() -> None:
    assert offsets_after_the_end(True) == [5]
    assert offsets_after_the_end(False) == []


# ---------------------------------------------------------------- hanging transactions (KIP-664)


def described(talk: Talk, partition: TopicPartition = ORDERS) -> list[DescribeProducersResponse]:
    """The open transactions that c9 gets."""
    effects = talk.hear("c9", DescribeProducersRequest("c9.1", 1, partition))
    return [each for each in sent(effects, "c9") if isinstance(each, DescribeProducersResponse)]


def test_a_leader_lists_open_transactions_with_the_epoch_that_ends_them() -> None:
    talk = leader()
    write(talk, epoch=3)
    assert described(talk)[0].producers == (ProducerState(7, 3, 0, -1, 4),)
    mark(talk, epoch=4, committed=False)
    assert described(talk)[0].producers == ()
    assert controls(talk) == ["a", "ABORT"]


def test_a_partition_that_another_broker_leads_is_not_described() -> None:
    assert described(leader(), TopicPartition("gone", 0))[0].error is Error.UNKNOWN_TOPIC_OR_PARTITION


def test_below_the_minimum_a_marker_that_the_log_has_is_confirmed_and_a_fenced_one_stays_fenced() -> None:
    talk = leader(min_isr=2, isr=("n1", "n2"))
    mark(talk, coordinator_epoch=1)
    talk.follower_fetches("n2", talk.replica.log.end_offset)
    talk.partition(isr=("n1",), partition_epoch=1)
    assert results(mark(talk, coordinator_epoch=1)) == [(ORDERS, Error.NONE)]
    assert results(mark(talk, epoch=2)) == [(ORDERS, Error.TRANSACTION_COORDINATOR_FENCED)]


def test_with_version_1_a_repeated_marker_is_written_once_if_no_transaction_has_begun_since() -> None:
    talk = leader(version=1)
    write(talk)
    for number in (1, 2):
        mark(talk, epoch=0, number=number)
    assert controls(talk) == ["a", "COMMIT"]


def test_a_numbered_marker_ends_only_its_own_transaction() -> None:
    talk = leader()
    markers = [WriteTxnMarkersRequest("n2.1", 1, "n2", 0, 7, 0, True, (ORDERS,), each) for each in (0, 1)]
    write(talk)
    talk.hear("n2", markers[0])
    write(talk, "b", sequence=1)
    talk.hear("n2", markers[0])
    assert controls(talk) == ["a", "COMMIT", "b"]
    talk.hear("n2", markers[1])
    assert controls(talk) == ["a", "COMMIT", "b", "COMMIT"]
