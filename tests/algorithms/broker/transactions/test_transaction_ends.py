"""How a transaction ends: the decision, the markers, and the next epoch (KIP-98, KIP-890)."""

from __future__ import annotations

import msgspec
from helpers.broker.talk import ORDERS, SECOND
from helpers.broker.transaction_talk import (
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
    AddPartitionsToTxnRequest,
    EndTxnRequest,
    InitProducerIdRequest,
    WriteTxnMarkersResponse,
)
from algorithms.broker.messages.group import PartitionError
from algorithms.machine import Send, SetTimer

# ---------------------------------------------------------------- the end


def test_markers_are_sent_only_once_the_decision_is_committed() -> None:
    talk = Coordinator(isr=("n1", "n2"))
    talk.init()
    talk.replicate()
    talk.add(PAYMENTS)
    talk.replicate()
    effects = talk.end()
    assert (answers(effects), markers(effects)) == ([], [])
    assert talk.status[2] == "Ongoing"
    effects = talk.replicate()
    assert errors(effects) == [Error.NONE]
    assert [each.partitions for each in markers(effects)] == [(PAYMENTS,)]
    assert talk.status[2] == "PrepareCommit"


def test_state_counts_only_once_it_is_committed() -> None:
    talk = Coordinator(isr=("n1", "n2"))
    assert answers(talk.init()) == []
    assert errors(talk.init()) == [Error.CONCURRENT_TRANSACTIONS]
    assert given_ids(talk.replicate()) == [(1_000, 0)]


def test_the_transaction_is_complete_when_every_partition_has_its_marker() -> None:
    talk = Coordinator()
    talk.set_leader(ORDERS, "n3", 1)
    asked = markers(talk.begun(PAYMENTS, ORDERS).end())
    assert [each.partitions for each in asked] == [(PAYMENTS,), (ORDERS,)]
    talk.mark(asked[0])
    assert talk.status[2] == "PrepareCommit"
    talk.mark(asked[1], source="n3")
    assert talk.status[2] == "CompleteCommit"
    assert talk.transaction.now.partitions == ()


def test_a_rejected_marker_is_sent_again_to_the_present_leader() -> None:
    talk = Coordinator().begun()
    [asked] = markers(talk.end())
    talk.mark(asked, Error.NOT_LEADER_OR_FOLLOWER)
    talk.set_leader(PAYMENTS, "n3", 1)
    effects = talk.at(SECOND).fire("transaction markers")
    assert [each.target for each in effects if isinstance(each, Send) and each.message in markers(effects)] == ["n3"]


def test_an_unanswered_marker_is_sent_again_even_if_others_keep_coming() -> None:
    """All markers share a timer, which a new transaction must not postpone."""
    talk = Coordinator()
    first = talk.begun().end()
    assert [each for each in first if isinstance(each, SetTimer) and each.name == "transaction markers"]
    other = InitProducerIdRequest("c2.1", 1, "other", TIMEOUT)
    talk.at(90_000).ask(other, "c2")
    talk.ask(AddPartitionsToTxnRequest("c2.1", 2, "other", 1_001, 0, (PAYMENTS,)), "c2")
    second = talk.ask(EndTxnRequest("c2.1", 3, "other", 1_001, 0, True), "c2")
    assert len(markers(second)) == 1
    assert not [each for each in second if isinstance(each, SetTimer) and each.name == "transaction markers"]
    assert [each.producer_id for each in markers(talk.at(100_000).fire("transaction markers"))] == [1_000]


def test_a_response_to_the_last_transactions_markers_is_ignored() -> None:
    talk = Coordinator(version=1).begun()
    [asked] = markers(talk.end())
    [again] = markers(talk.at(SECOND).fire("transaction markers"))
    talk.mark(asked)
    assert talk.state.transactions.markers_out == {}
    talk.begun()
    talk.end()
    talk.mark(again)
    assert talk.status[2] == "PrepareCommit"


def test_a_response_from_an_earlier_leadership_is_ignored() -> None:
    talk = Coordinator(version=1).begun()
    [asked] = markers(talk.end())
    talk.set_leader(STATE, "n2", 1)
    [again] = markers(talk.set_leader(STATE, "n1", 2, isr=("n1",)))
    talk.mark(asked)
    assert talk.status[2] == "PrepareCommit"
    talk.mark(again)
    assert talk.status[2] == "CompleteCommit"
    assert talk.state.transactions.markers_out == {}


def test_no_request_is_accepted_while_a_decision_is_being_written() -> None:
    talk = Coordinator(isr=("n1", "n2"))
    talk.init()
    talk.replicate()
    talk.add(PAYMENTS)
    talk.replicate()
    talk.end(committed=True)
    assert [errors(each) for each in (talk.end(committed=False), talk.add(ORDERS))] == [
        [Error.CONCURRENT_TRANSACTIONS],
        [Error.CONCURRENT_TRANSACTIONS],
    ]
    assert [each.committed for each in markers(talk.replicate())] == [True]


def test_a_partition_of_a_deleted_topic_needs_no_marker() -> None:
    talk = Coordinator().begun()
    talk.end()
    del talk.state.image.partitions[PAYMENTS]
    talk.at(SECOND).fire("transaction markers")
    assert talk.status[2] == "CompleteCommit"


def test_no_transaction_starts_while_markers_are_missing() -> None:
    talk = Coordinator().begun()
    talk.end()
    assert errors(talk.add(PAYMENTS, epoch=1)) == [Error.CONCURRENT_TRANSACTIONS]


def test_a_transaction_that_never_began_cannot_end() -> None:
    talk = Coordinator()
    talk.init()
    assert errors(talk.end()) == [Error.INVALID_TXN_STATE]


def test_without_enough_replicas_nothing_is_written_and_the_client_may_try_again() -> None:
    talk = Coordinator(min_isr=2)
    assert errors(talk.init()) == [Error.COORDINATOR_NOT_AVAILABLE]
    assert talk.state.replicas[STATE].log.end_offset == 0


# ---------------------------------------------------------------- transaction version 2 and 1


def test_every_end_returns_the_next_epoch_which_the_markers_have() -> None:
    talk = Coordinator().begun()
    effects = talk.end()
    assert given_ids(effects) == [(1_000, 1)]
    assert [each.producer_epoch for each in markers(effects)] == [1]
    talk.mark(markers(effects)[0])
    assert errors(talk.add(PAYMENTS, epoch=0)) == [Error.PRODUCER_FENCED]
    assert errors(talk.add(PAYMENTS, epoch=1)) == [Error.NONE]


def test_a_repeated_end_gets_the_same_response() -> None:
    talk = Coordinator().begun()
    [asked] = markers(talk.end())
    assert given_ids(talk.end()) == [(1_000, 1)]
    talk.mark(asked)
    assert given_ids(talk.end()) == [(1_000, 1)]
    assert talk.status == (1_000, 1, "CompleteCommit")


def test_a_committed_transaction_cannot_be_aborted_nor_the_reverse() -> None:
    talk = Coordinator().begun()
    talk.end(committed=True)
    assert errors(talk.end(committed=False)) == [Error.INVALID_TXN_STATE]


def test_a_late_duplicate_of_an_end_does_not_end_the_next_transaction() -> None:
    talk = Coordinator().begun()
    talk.mark(markers(talk.end())[0])
    talk.begun(epoch=1)
    assert errors(talk.end(epoch=0)) == [Error.PRODUCER_FENCED]
    assert talk.status == (1_000, 1, "Ongoing")


def test_the_end_of_the_last_transaction_does_not_count_for_one_that_never_began() -> None:
    talk = Coordinator().begun()
    talk.mark(markers(talk.end())[0])
    assert errors(talk.end(epoch=1)) == [Error.INVALID_TXN_STATE]


def test_with_version_1_the_epoch_stays() -> None:
    talk = Coordinator(version=1).begun()
    effects = talk.end()
    assert given_ids(effects) == [(1_000, 0)]
    assert [each.producer_epoch for each in markers(effects)] == [0]


def test_with_version_1_a_late_duplicate_of_an_end_ends_the_next_transaction() -> None:
    """KIP-890 fixes this."""
    talk = Coordinator(version=1).begun()
    talk.mark(markers(talk.end())[0])
    talk.begun()
    assert errors(talk.end()) == [Error.NONE]
    assert talk.status[2] == "PrepareCommit"


# ---------------------------------------------------------------- the last epoch


def near_the_last_epoch() -> Coordinator:
    """The producer has the last epoch that producers can get."""
    talk = Coordinator()
    talk.init()
    talk.transaction.now = msgspec.structs.replace(talk.transaction.now, producer_epoch=32_766)
    return talk


def test_after_the_last_epoch_a_producer_gets_a_new_id() -> None:
    assert given_ids(near_the_last_epoch().init()) == [(1_001, 0)]


def test_an_end_in_the_last_epoch_returns_a_new_producer_id_and_its_markers_fence_the_old_one() -> None:
    talk = near_the_last_epoch().begun(epoch=32_766)
    effects = talk.end(epoch=32_766)
    assert given_ids(effects) == [(1_001, 0)]
    [asked] = markers(effects)
    assert (asked.producer_id, asked.producer_epoch) == (1_000, 32_767)
    assert errors(talk.add(PAYMENTS, producer_id=1_001)) == [Error.CONCURRENT_TRANSACTIONS]
    talk.mark(asked)
    assert talk.status == (1_001, 0, "CompleteCommit")
    assert given_ids(talk.end(epoch=32_766)) == [(1_001, 0)]
    assert errors(talk.add(PAYMENTS, producer_id=1_001)) == [Error.NONE]


def test_such_an_end_waits_for_a_block_of_ids_if_there_is_none() -> None:
    talk = near_the_last_epoch().begun(epoch=32_766)
    talk.state.transactions.next_producer_id = 2_000
    assert answers(talk.end(epoch=32_766)) == []
    assert given_ids(talk.allocate(5_000)) == [(5_000, 0)]


def test_a_transaction_that_is_aborted_in_the_last_epoch_leaves_its_successor_a_new_id() -> None:
    talk = near_the_last_epoch().begun(epoch=32_766)
    [asked] = markers(talk.init())
    assert asked.producer_epoch == 32_767
    talk.mark(asked)
    assert given_ids(talk.init()) == [(1_001, 0)]


def test_a_producer_that_keeps_its_epoch_has_numbered_markers() -> None:
    talk = Coordinator()
    for sequence in (0, 1):
        talk.begun()
        effects = talk.ask(EndTxnRequest("c1.1", 90, "app", 1_000, 0, True, keeps_epoch=True))
        (asked,) = markers(effects)
        assert (given_ids(effects), asked.producer_epoch, asked.sequence) == ([(1_000, 0)], 0, sequence)
        talk.mark(asked)


def test_with_version_1_the_last_epoch_needs_no_new_producer_id() -> None:
    talk = Coordinator(version=1).begun()
    talk.transaction.now = replace(talk.transaction.now, producer_epoch=32_766)
    assert given_ids(talk.end(epoch=32_766)) == [(1_000, 32_766)]


def test_no_marker_is_requested_for_a_transaction_that_is_open() -> None:
    talk = Coordinator().begun()
    assert talk.at(SECOND).fire("transaction markers") == []


def test_a_transaction_is_completed_once_even_if_its_markers_are_confirmed_or_due_again_meanwhile() -> None:
    talk = Coordinator(isr=("n1", "n2"))
    for step in (talk.init, talk.begun, talk.end):
        step()
        effects = talk.replicate()
    talk.mark(markers(effects)[0])
    assert talk.at(SECOND).fire("transaction markers") == []


def test_a_coordinator_that_learns_of_a_newer_one_takes_nothing_else_from_that_answer() -> None:
    talk = Coordinator().begun(PAYMENTS, ORDERS)
    talk.set_leader(ORDERS, "n2", epoch=1)
    (asked,) = markers(talk.end())
    results = PartitionError(PAYMENTS, Error.TRANSACTION_COORDINATOR_FENCED), PartitionError(ORDERS, Error.NONE)
    talk.hear("n2", WriteTxnMarkersResponse(asked.client_id, asked.correlation_id, partitions=results))
    assert list(talk.transaction.markers_due) == [PAYMENTS, ORDERS]


def test_a_transaction_is_open_in_its_own_partitions_until_it_is_complete() -> None:
    talk = Coordinator().begun()
    talk.end()
    decided = talk.transaction.now
    assert (decided.is_open_in(PAYMENTS), decided.is_open_in(ORDERS)) == (True, False)
    assert not replace(decided, state="CompleteCommit").is_open_in(PAYMENTS)


def test_with_version_1_a_repeated_end_gets_the_same_response() -> None:
    talk = Coordinator(version=1).begun()
    assert [errors(talk.end()) for _ in range(2)] == [[Error.NONE]] * 2


def test_a_second_confirmation_of_the_markers_does_not_complete_a_transaction_again() -> None:
    talk = Coordinator().begun()
    (asked,) = markers(talk.end())
    talk.mark(asked)
    assert talk.mark(asked) == []
