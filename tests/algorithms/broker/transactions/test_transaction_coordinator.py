"""The transaction coordinator: producer ids and epochs, and the partitions of a transaction (KIP-98, KIP-360)."""

from __future__ import annotations

import pytest
from helpers.broker.talk import ORDERS
from helpers.broker.transaction_talk import (
    OFFSETS,
    PAYMENTS,
    STATE,
    TIMEOUT,
    Coordinator,
    answers,
    errors,
    given_ids,
    markers,
)
from msgspec.structs import replace

from algorithms.broker.errors import Error
from algorithms.broker.messages import (
    AllocateProducerIdsRequest,
    EndTxnRequest,
    InitProducerIdRequest,
)
from algorithms.broker.metadata import RemoveTopicRecord
from algorithms.broker.topics import OFFSETS_TOPIC, TopicPartition
from algorithms.broker.transactions.transaction import LAST_EPOCH
from algorithms.machine import Send

# ---------------------------------------------------------------- InitProducerId


def test_a_new_transactional_id_gets_a_producer_id_and_epoch_0() -> None:
    assert given_ids(Coordinator().init()) == [(1_000, 0)]


def test_the_next_producer_has_the_same_id_and_a_higher_epoch() -> None:
    talk = Coordinator()
    talk.init()
    assert given_ids(talk.init(source="c2"), "c2") == [(1_000, 1)]
    assert errors(talk.add(PAYMENTS, epoch=0)) == [Error.PRODUCER_FENCED]


def test_an_open_transaction_is_aborted_before_the_next_producer_may_start() -> None:
    talk = Coordinator().begun()
    effects = talk.init(source="c2")
    assert errors(effects, "c2") == [Error.CONCURRENT_TRANSACTIONS]
    [asked] = markers(effects)
    assert (asked.committed, asked.producer_epoch, asked.partitions) == (False, 1, (PAYMENTS,))
    talk.mark(asked)
    assert given_ids(talk.init(source="c2"), "c2") == [(1_000, 2)]


def test_the_zombie_whose_transaction_was_aborted_cannot_commit() -> None:
    talk = Coordinator().begun()
    [asked] = markers(talk.init(source="c2"))
    assert errors(talk.end()) == [Error.PRODUCER_FENCED]
    talk.mark(asked)
    assert errors(talk.end()) == [Error.PRODUCER_FENCED]


def test_no_producer_gets_a_new_epoch_while_markers_are_missing() -> None:
    talk = Coordinator().begun()
    talk.end()
    assert errors(talk.init()) == [Error.CONCURRENT_TRANSACTIONS]


def test_a_timeout_longer_than_the_broker_allows_is_rejected() -> None:
    longest = Coordinator().state.settings.transaction_max_timeout
    assert errors(Coordinator().init(timeout=longest + 1)) == [Error.INVALID_TRANSACTION_TIMEOUT]


def test_a_producer_with_an_old_epoch_is_fenced() -> None:
    talk = Coordinator()
    for _ in range(3):
        talk.init()
    assert errors(talk.init(1_000, 0)) == [Error.PRODUCER_FENCED]
    assert given_ids(talk.init(1_000, 2)) == [(1_000, 3)]


def test_a_repeated_request_for_the_next_epoch_gets_the_same_one() -> None:
    talk = Coordinator()
    talk.init()
    assert given_ids(talk.init(1_000, 0)) == [(1_000, 1)]
    assert given_ids(talk.init(1_000, 0)) == [(1_000, 1)]


def test_a_late_repeated_request_does_not_abort_the_transaction_of_the_next_epoch() -> None:
    talk = Coordinator()
    talk.init()
    talk.init(1_000, 0)
    talk.begun(epoch=1)
    assert errors(talk.init(1_000, 0)) == [Error.PRODUCER_FENCED]
    assert talk.status == (1_000, 1, "Ongoing")


def test_without_a_transactional_id_every_producer_gets_its_own_id() -> None:
    talk = Coordinator()
    responses = [given_ids(talk.ask(InitProducerIdRequest("c1.1", number, "", TIMEOUT))) for number in (1, 2)]
    assert responses == [[(1_000, 0)], [(1_001, 0)]]


def test_when_no_ids_are_left_the_producer_waits_for_a_block_from_the_controller() -> None:
    talk = Coordinator()
    talk.state.transactions.next_producer_id = 2_000
    effects = talk.init()
    assert answers(effects) == []
    assert [each for each in effects if isinstance(each, Send) and isinstance(each.message, AllocateProducerIdsRequest)]
    assert given_ids(talk.allocate(5_000)) == [(5_000, 0)]


# ---------------------------------------------------------------- what belongs to a transaction


def test_a_transaction_starts_with_its_first_partition() -> None:
    talk = Coordinator()
    talk.init()
    assert errors(talk.add(PAYMENTS)) == [Error.NONE]
    assert talk.status == (1_000, 0, "Ongoing")


def test_partitions_are_added_to_earlier_ones() -> None:
    talk = Coordinator().begun(PAYMENTS)
    talk.add(ORDERS, PAYMENTS)
    assert talk.transaction.now.partitions == (PAYMENTS, ORDERS)


def test_adding_a_partition_again_writes_nothing() -> None:
    talk = Coordinator().begun(PAYMENTS)
    before = talk.state.replicas[STATE].log.end_offset
    assert errors(talk.add(PAYMENTS)) == [Error.NONE]
    assert talk.state.replicas[STATE].log.end_offset == before


def test_the_groups_partition_of_the_offsets_topic_becomes_part_of_the_transaction() -> None:
    talk = Coordinator()
    talk.init()
    assert errors(talk.add_offsets()) == [Error.NONE]
    assert talk.transaction.now.partitions == (OFFSETS,)


def test_a_partition_that_the_coordinator_does_not_know_is_rejected() -> None:
    """No marker could be sent to it, so its transaction would stay open forever."""
    talk = Coordinator()
    talk.init()
    assert errors(talk.add(TopicPartition("new", 0))) == [Error.UNKNOWN_TOPIC_OR_PARTITION]


@pytest.mark.parametrize(
    ("producer_id", "epoch", "error"),
    [(1_001, 0, Error.INVALID_PRODUCER_ID_MAPPING), (1_000, 1, Error.PRODUCER_FENCED)],
)
def test_a_wrong_producer_id_or_epoch_is_rejected(producer_id: int, epoch: int, error: Error) -> None:
    talk = Coordinator().begun()
    assert errors(talk.add(ORDERS, producer_id=producer_id, epoch=epoch)) == [error]
    assert errors(talk.end(producer_id=producer_id, epoch=epoch)) == [error]


def test_an_unknown_transactional_id_is_rejected() -> None:
    assert errors(Coordinator().add(PAYMENTS)) == [Error.INVALID_PRODUCER_ID_MAPPING]


def test_a_broker_that_is_not_the_coordinator_rejects_requests() -> None:
    talk = Coordinator()
    talk.init()
    talk.set_leader(STATE, "n2", 1)
    responses = [talk.init(), talk.add(PAYMENTS), talk.add_offsets(), talk.end()]
    assert [errors(each) for each in responses] == [[Error.NOT_COORDINATOR]] * 4


# ---------------------------------------------------------------- time


def test_a_transaction_that_exceeds_its_timeout_is_aborted_and_its_producer_fenced() -> None:
    talk = Coordinator().begun()
    assert markers(talk.at(TIMEOUT).fire("transaction check")) == []
    [asked] = markers(talk.at(TIMEOUT + 1).fire("transaction check"))
    assert (asked.committed, asked.producer_epoch) == (False, 1)
    assert errors(talk.end()) == [Error.PRODUCER_FENCED]
    assert errors(talk.end(committed=False)) == [Error.PRODUCER_FENCED]


def test_the_timeout_counts_from_the_start_of_the_transaction() -> None:
    talk = Coordinator()
    talk.init()
    talk.at(TIMEOUT).begun()
    talk.at(TIMEOUT + 1).fire("transaction check")
    assert talk.status[2] == "Ongoing"


def with_producer_0():
    talk = Coordinator()
    talk.state.transactions.next_producer_id = 0
    talk.init()
    return talk


def test_the_repeated_requests_of_producer_0_are_recognised_too() -> None:
    talk = with_producer_0()
    assert [given_ids(talk.init(0, 0)) for _ in range(2)] == [[(0, 1)]] * 2
    talk.add(PAYMENTS, epoch=1, producer_id=0)
    assert [given_ids(talk.end(epoch=1, producer_id=0)) for _ in range(2)] == [[(0, 2)]] * 2


def test_an_old_epoch_of_producer_0_is_fenced_too() -> None:
    talk = with_producer_0()
    talk.init()
    assert errors(talk.init(0, 0)) == [Error.PRODUCER_FENCED]


def test_an_end_without_a_producer_id_repeats_nothing() -> None:
    talk = Coordinator().begun()
    talk.init(source="c2")
    assert errors(talk.end(committed=False, epoch=-1, producer_id=-1)) == [Error.INVALID_PRODUCER_ID_MAPPING]


def test_only_a_request_for_an_id_may_lack_the_transactional_id() -> None:
    request = EndTxnRequest("c1.1", 1, "", 1_000, 0, True)
    assert errors(Coordinator().ask(request)) == [Error.INVALID_PRODUCER_ID_MAPPING]


def test_offsets_cannot_join_a_transaction_before_their_topic_exists() -> None:
    talk = Coordinator().begun()
    talk.decide(RemoveTopicRecord(OFFSETS_TOPIC))
    assert errors(talk.add_offsets()) == [Error.COORDINATOR_NOT_AVAILABLE]


def test_a_producer_without_an_open_transaction_never_times_out() -> None:
    talk = Coordinator()
    talk.init()
    talk.at(2 * TIMEOUT).fire("transaction check")
    assert talk.status == (1_000, 0, "Empty")


def test_a_transaction_whose_commit_is_being_written_does_not_time_out() -> None:
    talk = Coordinator(isr=("n1", "n2"))
    for step in (talk.init, talk.begun):
        step()
        talk.replicate()
    talk.end()
    talk.at(2 * TIMEOUT).fire("transaction check")
    talk.replicate()
    assert talk.status == (1_000, 1, "PrepareCommit")


def test_a_producer_whose_epochs_are_used_up_waits_for_a_block_of_ids() -> None:
    talk = Coordinator()
    talk.init()
    talk.transaction.now = replace(talk.transaction.now, producer_epoch=LAST_EPOCH)
    talk.state.transactions.end_of_block = 0
    assert errors(talk.init()) == []
    assert given_ids(talk.allocate(5_000)) == [(5_000, 0)]
