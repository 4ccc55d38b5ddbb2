"""Replication on the follower's side: appending, truncating, and the three ways to find the truncation offset."""

from __future__ import annotations

import pytest
from helpers.broker.talk import NODES, ORDERS, SECOND, Talk, batch, sent, timers
from helpers.raft.server_talk import cites

from algorithms.broker import rules
from algorithms.broker.errors import Error
from algorithms.broker.log.epochs import EpochStart
from algorithms.broker.messages import (
    FetchRequest,
    FetchResponse,
    OffsetForLeaderEpochRequest,
    OffsetForLeaderEpochResponse,
    TransferDone,
)
from algorithms.broker.messages.data import EpochAsked, EpochEnd, EpochEndOffset, FetchedPartition, FetchPartition
from algorithms.broker.metadata import PartitionRecord, RemoveTopicRecord
from algorithms.broker.records import batch_size
from algorithms.broker.settings import BrokerSettings
from algorithms.broker.topics import TopicPartition
from algorithms.machine import Append, Effect, Note, Save, Send

BACKOFF = BrokerSettings().replica_fetch_backoff


def follower(settings: BrokerSettings | None = None) -> Talk:
    """n1 follows n2 in epoch 0 and has a, b and c of that epoch. The leader's high watermark is 2."""
    talk = Talk(settings)
    talk.topic()
    talk.partition(leader="n2")
    if settings is not None and settings.truncation == "kip_101":
        talk.state.fetchers["n2"].asking.clear()
    batches = tuple(batch(each, base=number, epoch=0) for number, each in enumerate("abc"))
    talk.leader_answers("n2", FetchedPartition(ORDERS, Error.NONE, 2, 2, 0, batches))
    return talk


def asked(effects: list[Effect], target: str = "n2") -> list[FetchPartition]:
    """The partitions that are fetched from `target`."""
    return [part for each in sent(effects, target) if isinstance(each, FetchRequest) for part in each.partitions]


def test_a_new_follower_fetches_from_its_own_end() -> None:
    talk = Talk()
    talk.topic()
    assert asked(talk.partition(leader="n2")) == [FetchPartition(ORDERS, 0, 0, -1, 0)]


def test_fetched_batches_are_appended_and_the_next_fetch_has_the_last_epoch() -> None:
    talk = Talk()
    talk.topic()
    talk.partition(leader="n2", epoch=3)
    found = FetchedPartition(ORDERS, Error.NONE, 1, 1, 0, (batch("a", base=0, epoch=3),))
    assert asked(talk.leader_answers("n2", found)) == [FetchPartition(ORDERS, 1, 3, 3, 0)]
    assert talk.replica.log.end_offset == 1


def test_the_high_watermark_of_a_follower_is_the_leaders_as_far_as_it_has_the_records() -> None:
    talk = follower()
    assert talk.replica.high_watermark == 2
    talk.leader_answers("n2", FetchedPartition(ORDERS, Error.NONE, 9, 9, 0))
    assert talk.replica.high_watermark == 3


def test_a_batch_that_arrives_twice_is_appended_once() -> None:
    talk = follower()
    again = FetchedPartition(ORDERS, Error.NONE, 3, 3, 0, (batch("c", base=2, epoch=0),))
    talk.leader_answers("n2", again)
    assert talk.replica.log.end_offset == 3


def test_a_diverging_epoch_truncates_records_that_the_leader_lacks() -> None:
    """KIP-595: the leader reports where the logs diverge."""
    talk = follower()
    talk.partition(leader="n3", epoch=1)
    effects = talk.leader_answers("n3", FetchedPartition(ORDERS, diverging=EpochEnd(0, 2)))
    assert talk.replica.log.end_offset == 2
    assert asked(effects, "n3") == [FetchPartition(ORDERS, 2, 1, 0, 0)]


def test_records_of_an_epoch_that_the_leader_lacks_are_truncated() -> None:
    talk = follower()
    talk.partition(leader="n1", epoch=1)
    talk.produce("x", acks=1)
    talk.partition(leader="n2", epoch=2)
    talk.leader_answers("n2", FetchedPartition(ORDERS, diverging=EpochEnd(0, 4)))
    assert [each.partition_leader_epoch for each in talk.replica.log.batches] == [0, 0, 0]


def test_an_epoch_without_records_is_dropped() -> None:
    talk = follower()
    talk.partition(leader="n1", epoch=1)
    talk.partition(leader="n2", epoch=2)
    talk.leader_answers("n2", FetchedPartition(ORDERS, diverging=EpochEnd(0, 3)))
    assert talk.replica.log.epochs.entries == [EpochStart(0, 0)]


def test_before_kip_101_a_follower_truncated_to_its_own_high_watermark() -> None:
    """c may be committed, but is truncated."""
    talk = follower(BrokerSettings(truncation="high_watermark"))
    talk.partition(leader="n3", epoch=1)
    assert talk.replica.log.end_offset == 2


def test_with_epochs_no_record_that_the_leader_has_is_truncated() -> None:
    talk = follower()
    effects = talk.partition(leader="n3", epoch=1)
    assert asked(effects, "n3") == [FetchPartition(ORDERS, 3, 1, 0, 0)]
    assert talk.replica.log.end_offset == 3


def test_with_kip_101_a_follower_asks_where_its_epoch_ends_before_it_fetches() -> None:
    talk = follower(BrokerSettings(truncation="kip_101"))
    effects = talk.partition(leader="n3", epoch=1)
    (question,) = [each for each in sent(effects, "n3") if isinstance(each, OffsetForLeaderEpochRequest)]
    assert question.partitions == (EpochAsked(ORDERS, 1, 0),)
    number = talk.state.fetchers["n3"].outstanding
    ends = (EpochEndOffset(ORDERS, Error.NONE, 0, 2),)
    effects = talk.hear("n3", OffsetForLeaderEpochResponse(talk.state.client_id, number, partitions=ends))
    assert talk.replica.log.end_offset == 2
    assert asked(effects, "n3") == [FetchPartition(ORDERS, 2, 1, -1, 0)]


def test_with_kip_101_the_answer_of_a_former_leader_truncates_nothing() -> None:
    talk = follower(BrokerSettings(truncation="kip_101"))
    talk.partition(leader="n3", epoch=1)
    number = talk.state.fetchers["n3"].outstanding
    talk.partition(leader="n2", epoch=2)
    ends = (EpochEndOffset(ORDERS, Error.NONE, 0, 2),)
    talk.hear("n3", OffsetForLeaderEpochResponse(talk.state.client_id, number, partitions=ends))
    assert talk.replica.log.end_offset == 3


def test_a_follower_behind_the_leaders_log_start_starts_over() -> None:
    talk = follower()
    talk.leader_answers("n2", FetchedPartition(ORDERS, Error.OFFSET_OUT_OF_RANGE, log_start_offset=10))
    assert (talk.replica.log.start_offset, talk.replica.log.end_offset) == (10, 10)


# ---------------------------------------------------------------- slow links

D = FetchedPartition(ORDERS, Error.NONE, 4, 4, 0, (batch("d", base=3, epoch=0),))


def late(talk: Talk) -> int:
    """The open fetch exceeds its timeout and is sent again. Returns its number."""
    number = talk.state.fetchers["n2"].outstanding
    talk.at(talk.now + talk.state.fetchers["n2"].timeout).fire("fetcher n2")
    assert talk.state.fetchers["n2"].outstanding > number
    return number


def answer(talk: Talk, number: int, found: FetchedPartition = D) -> list[Effect]:
    """n2 answers the fetch of this number."""
    return talk.hear("n2", FetchResponse(talk.state.client_id, number, partitions=(found,)))


def test_a_late_response_counts() -> None:
    talk = follower()
    answer(talk, late(talk))
    assert talk.replica.log.end_offset == 4


def test_records_that_were_fetched_twice_are_appended_once() -> None:
    talk = follower()
    answer(talk, late(talk))
    answer(talk, talk.state.fetchers["n2"].outstanding)
    assert talk.replica.log.end_offset == 4


def test_a_response_that_was_overtaken_is_ignored() -> None:
    talk = follower()
    number = late(talk)
    answer(talk, talk.state.fetchers["n2"].outstanding, FetchedPartition(ORDERS, Error.NONE, 3, 3, 0))
    answer(talk, number, FetchedPartition(ORDERS, Error.NONE, 2, 2, 0))
    assert talk.replica.high_watermark == 3


def test_silence_makes_the_next_fetch_smaller() -> None:
    talk = follower()
    before = talk.state.fetchers["n2"].window.max_bytes
    late(talk)
    assert talk.state.fetchers["n2"].window.max_bytes < before


# ---------------------------------------------------------------- metadata


def test_an_older_image_does_not_undo_a_newer_leader_epoch() -> None:
    talk = follower()
    talk.partition(leader="n3", epoch=4)
    talk.partition(leader="n2", epoch=3)
    assert (talk.replica.leader, talk.replica.leader_epoch) == ("n3", 4)


def test_a_replica_that_was_reassigned_is_deleted() -> None:
    talk = follower()
    talk.partition(leader="n2", epoch=1, replicas=("n2", "n3"), isr=("n2", "n3"))
    assert ORDERS not in talk.state.replicas


def test_after_an_error_a_partition_is_fetched_again_only_after_a_backoff() -> None:
    talk = follower()
    effects = talk.leader_answers("n2", FetchedPartition(ORDERS, Error.UNKNOWN_LEADER_EPOCH))
    assert (asked(effects), timers(effects)) == ([], {"fetcher n2": BACKOFF})
    assert len(asked(talk.at(BACKOFF).fire("fetcher n2"))) == 1


def test_a_late_response_starts_no_second_fetch_beside_the_open_one() -> None:
    talk = follower()
    number = late(talk)
    assert asked(talk.hear("n2", FetchResponse(talk.state.client_id, number))) == []


def test_nothing_is_fetched_or_taken_from_a_former_leader() -> None:
    talk = follower()
    talk.partition(leader="n3", epoch=1)
    assert talk.fire("fetcher n2") == []


def test_a_partition_without_a_leader_is_neither_fetched_nor_truncated() -> None:
    talk = follower(BrokerSettings(truncation="high_watermark"))
    assert not any(isinstance(each, Send) for each in talk.partition(leader="", epoch=1))
    assert talk.replica.log.end_offset == 3


def test_a_follower_deletes_what_its_leader_has_deleted_as_far_as_it_knows_that_to_be_committed() -> None:
    talk = follower()
    talk.leader_answers("n2", FetchedPartition(ORDERS, Error.NONE, 2, 2, log_start_offset=3))
    assert talk.replica.log.start_offset == 2


def test_an_empty_follower_takes_a_batch_whose_first_records_were_deleted() -> None:
    talk = Talk()
    talk.topic()
    talk.partition(leader="n2")
    talk.leader_answers("n2", FetchedPartition(ORDERS, Error.OFFSET_OUT_OF_RANGE, 3, 3, log_start_offset=1))
    talk.leader_answers("n2", FetchedPartition(ORDERS, Error.NONE, 3, 3, 1, (batch("a", "b", "c", epoch=0),)))
    assert (talk.replica.log.start_offset, talk.replica.log.end_offset) == (1, 3)


def test_a_truncation_takes_back_the_high_watermark_and_what_producers_have_written() -> None:
    talk = follower()
    numbered = batch("d", base=3, epoch=0, producer_id=7, producer_epoch=0, base_sequence=0)
    talk.leader_answers("n2", FetchedPartition(ORDERS, Error.NONE, 4, 4, 0, (numbered,)))
    effects = talk.leader_answers("n2", FetchedPartition(ORDERS, diverging=EpochEnd(0, 3)))
    assert (talk.replica.high_watermark, talk.replica.producers.count) == (3, 0)
    assert Append("log orders-0", 4, (), sync=False) in effects
    assert cites(effects, rules.TRUNCATE_COMMITTED)


def test_a_truncation_at_the_high_watermark_loses_nothing_that_is_committed() -> None:
    effects = follower().leader_answers("n2", FetchedPartition(ORDERS, diverging=EpochEnd(0, 2)))
    assert cites(effects, rules.TRUNCATE)


def test_a_truncation_without_a_common_epoch_says_so() -> None:
    effects = follower().leader_answers("n2", FetchedPartition(ORDERS, diverging=EpochEnd(-1, 0)))
    [reason] = [each.words.values["reason"] for each in effects if isinstance(each, Note)]
    assert reason.rule == rules.NO_COMMON_EPOCH


def test_a_truncation_below_the_start_of_the_log_is_written_to_the_checkpoint() -> None:
    talk = follower()
    talk.leader_answers("n2", FetchedPartition(ORDERS, Error.NONE, 2, 2, log_start_offset=2))
    effects = talk.leader_answers("n2", FetchedPartition(ORDERS, diverging=EpochEnd(0, 1)))
    assert [each.value.log_start_offset for each in effects if isinstance(each, Save)] == [1]


def test_with_kip_101_an_empty_log_needs_no_question_and_a_refused_one_is_asked_again() -> None:
    talk = Talk(BrokerSettings(truncation="kip_101"))
    talk.topic()
    assert len(asked(talk.partition(leader="n2"))) == 1

    talk = follower(BrokerSettings(truncation="kip_101"))
    (question,) = sent(talk.partition(leader="n3", epoch=1), "n3")
    refusal = (EpochEndOffset(ORDERS, Error.UNKNOWN_LEADER_EPOCH),)
    talk.hear("n3", OffsetForLeaderEpochResponse(question.client_id, question.correlation_id, partitions=refusal))
    assert talk.replica.log.end_offset == 3
    assert [each.partitions for each in sent(talk.at(BACKOFF).fire("fetcher n3"), "n3")] == [question.partitions]


@pytest.mark.parametrize(
    ("adding", "throttle", "high_watermark", "is_held"),
    [("n1", 10, 9, True), ("n3", 10, 9, False), ("n1", 0, 9, False), ("n1", 1_000, 9, False), ("n1", 10, 4, False)],
)
def test_a_new_replica_stops_fetching_while_it_is_behind_and_over_its_quota(adding, throttle, high_watermark, is_held):
    talk = follower()
    talk.decide(PartitionRecord(ORDERS, NODES, ("n2",), "n2", 0, 1, adding=(adding,), throttle=throttle))
    record = batch("d", base=3, epoch=0)
    effects = talk.leader_answers("n2", FetchedPartition(ORDERS, Error.NONE, high_watermark, 3, 0, (record,)))
    assert (asked(effects) == []) == is_held
    if is_held:
        within_quota_at = batch_size(record) * SECOND // throttle
        assert asked(talk.at(within_quota_at - 1).fire("fetcher n2")) == []
        assert len(asked(talk.at(within_quota_at).fire("fetcher n2"))) == 1


def test_a_follower_stores_its_last_old_records_before_the_fetch_that_lets_it_join_the_isr() -> None:
    talk = Talk(BrokerSettings(catch_up_records=10))
    talk.topic()
    talk.partition(leader="n2", isr=("n2",))
    whole_log = FetchedPartition(ORDERS, Error.NONE, 1, 1, 0, (batch("a", base=0, epoch=0),))
    assert asked(talk.leader_answers("n2", whole_log)) == []
    assert [part.fetch_offset for part in asked(talk.hear("n1", TransferDone()))] == [1]


def test_a_change_of_the_isr_alone_does_not_replace_the_open_fetch() -> None:
    assert asked(follower().partition(leader="n2", isr=("n2",), partition_epoch=1)) == []


def test_an_empty_follower_of_an_empty_or_compacted_log_keeps_its_start() -> None:
    talk = Talk()
    talk.topic()
    talk.partition(leader="n2")
    talk.leader_answers("n2", FetchedPartition(ORDERS, Error.NONE, 0, 0, 0))
    talk.leader_answers("n2", FetchedPartition(ORDERS, Error.NONE, 6, 6, 0, (batch("f", base=5, epoch=0),)))
    assert (talk.replica.log.start_offset, talk.replica.log.end_offset) == (0, 6)


def test_a_truncation_does_not_raise_the_high_watermark() -> None:
    talk = follower()
    talk.leader_answers("n2", FetchedPartition(ORDERS, Error.NONE, 1, 1, 0))
    talk.leader_answers("n2", FetchedPartition(ORDERS, diverging=EpochEnd(0, 2)))
    assert talk.replica.high_watermark == 1


def test_a_follower_that_shares_no_epoch_with_its_leader_drops_its_whole_log() -> None:
    talk = follower()
    talk.leader_answers("n2", FetchedPartition(ORDERS, diverging=EpochEnd(-1, 2)))
    assert talk.replica.log.end_offset == 0


def test_a_follower_that_starts_over_forgets_its_producers_and_saves_its_new_start() -> None:
    talk = follower()
    numbered = batch("d", base=3, epoch=0, producer_id=7, producer_epoch=0, base_sequence=0)
    talk.leader_answers("n2", FetchedPartition(ORDERS, Error.NONE, 2, 2, 0, (numbered,)))
    effects = talk.leader_answers("n2", FetchedPartition(ORDERS, Error.OFFSET_OUT_OF_RANGE, 20, 20, 9))
    (saved,) = [each.value for each in effects if isinstance(each, Save)]
    assert (saved.high_watermark, saved.log_start_offset, talk.replica.producers.count) == (9, 9, 0)


@pytest.mark.parametrize(
    "change",
    [
        PartitionRecord(ORDERS, NODES, NODES, "n1", 1, 1),
        PartitionRecord(ORDERS, NODES, NODES, "", 1, 1),
        RemoveTopicRecord("orders"),
    ],
    ids=["leads", "offline", "deleted"],
)
def test_a_broker_that_follows_no_more_takes_no_answer_and_fetches_nothing(change):
    talk = follower()
    talk.decide(change)
    assert talk.leader_answers("n2", FetchedPartition(ORDERS, diverging=EpochEnd(0, 0))) == []


def test_a_follower_waits_longer_and_asks_for_more_as_the_answers_suggest() -> None:
    talk = follower()
    timeout, size = talk.state.settings.replica_fetch_timeout, talk.state.fetchers["n2"].window.max_bytes
    full = FetchedPartition(ORDERS, Error.NONE, 3, 3, 0, (batch("d" * size, base=3, epoch=0),))
    effects = talk.leader_answers("n2", full)
    assert (sent(effects, "n2")[0].max_bytes, timers(effects)) == (2 * size, {"fetcher n2": timeout})
    assert timers(talk.at(timeout).leader_answers("n2", FetchedPartition(ORDERS))) == {"fetcher n2": 2 * timeout}


def test_a_partition_that_has_returned_records_is_asked_for_last() -> None:
    talk = follower()
    other = TopicPartition("orders", 1)
    talk.decide(PartitionRecord(other, NODES, NODES, "n2"))
    effects = talk.leader_answers("n2", FetchedPartition(ORDERS, Error.NONE, 3, 3, 0, (batch("d", base=3, epoch=0),)))
    assert [each.partition for each in asked(effects)] == [other, ORDERS]
