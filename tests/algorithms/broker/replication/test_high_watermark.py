"""Producing and the high watermark on the leader's side: when requests are answered, and how."""

from __future__ import annotations

import pytest
from helpers.broker.group_talk import OFFSETS, GroupTalk
from helpers.broker.talk import NODES, ORDERS, SECOND, Talk, batch, fetched, leading, produced, sent, timers, values

from algorithms.broker.errors import Error
from algorithms.broker.messages import (
    AdministrationResponse,
    AlterPartitionRequest,
    AlterPartitionResponse,
    DeleteRecordsRequest,
    FetchRequest,
    ListOffsetsRequest,
    ListOffsetsResponse,
    ProduceRequest,
    ProduceResponse,
)
from algorithms.broker.messages.administration import PartitionAlteration, PartitionAltered
from algorithms.broker.messages.data import LATEST, FetchPartition, OffsetAsked, OffsetListed, PartitionBatch
from algorithms.broker.metadata import BrokerRegistrationChangeRecord, PartitionRecord, RemoveTopicRecord
from algorithms.broker.records import KeyValue, RecordBatch, size_of
from algorithms.broker.settings import BrokerSettings
from algorithms.broker.topics import TopicConfig, TopicPartition
from algorithms.machine import Append


def leader(config: TopicConfig | None = None, settings: BrokerSettings | None = None) -> Talk:
    """n1 leads `orders-0` in epoch 0, all three are in sync."""
    talk = Talk(settings)
    talk.topic(config)
    talk.partition()
    return talk


def test_with_acks_1_the_leaders_own_log_is_enough() -> None:
    assert [(each.error, each.base_offset) for each in produced(leader().produce("a", acks=1))] == [(Error.NONE, 0)]


def test_with_acks_0_there_is_no_response() -> None:
    talk = leader()
    assert sent(talk.produce("a", acks=0), "c1") == []
    assert talk.replica.log.end_offset == 1


def test_with_acks_all_the_response_waits_for_every_in_sync_replica() -> None:
    talk = leader()
    assert produced(talk.produce("a")) == []
    assert produced(talk.follower_fetches("n2", 1)) == []
    assert [(each.error, each.base_offset) for each in produced(talk.follower_fetches("n3", 1))] == [(Error.NONE, 0)]


def test_the_high_watermark_is_the_smallest_end_among_the_in_sync_replicas() -> None:
    talk = leader()
    talk.produce("a", "b", "c")
    talk.follower_fetches("n2", 3)
    talk.follower_fetches("n3", 2)
    assert talk.replica.high_watermark == 2


def test_a_replica_that_is_not_in_sync_delays_nothing() -> None:
    talk = leader()
    talk.partition(isr=("n1", "n2"), partition_epoch=1)
    talk.produce("a")
    assert len(produced(talk.follower_fetches("n2", 1))) == 1


def test_the_high_watermark_never_goes_back_in_an_epoch() -> None:
    talk = leader()
    talk.produce("a", "b")
    talk.follower_fetches("n2", 2)
    talk.follower_fetches("n3", 2)
    talk.follower_fetches("n3", 1)
    assert talk.replica.high_watermark == 2


def test_the_latest_offset_is_the_high_watermark() -> None:
    talk = leader()
    talk.produce("a")
    talk.produce("b", number=2)
    talk.follower_fetches("n2", 2)
    talk.follower_fetches("n3", 1)
    effects = talk.hear("c1", ListOffsetsRequest("c1.1", 3, False, (OffsetAsked(ORDERS, LATEST),)))
    listed = OffsetListed(ORDERS, Error.NONE, 1, LATEST, 0)
    assert sent(effects, "c1") == [ListOffsetsResponse("c1.1", 3, partitions=(listed,))]


def test_a_fetch_of_the_very_first_leader_epoch_is_fenced_like_any_other() -> None:
    talk = leader()
    talk.partition(epoch=1)
    assert [each.error for each in fetched(talk.follower_fetches("n2", 0, epoch=0), "n2")] == [
        Error.FENCED_LEADER_EPOCH
    ]


def test_records_are_deleted_once_every_in_sync_follower_begins_after_them() -> None:
    talk, request = leader(), DeleteRecordsRequest("c1.1", 2, ORDERS, 1)
    talk.produce("a")
    for name in ("n2", "n3"):
        talk.follower_fetches(name, 1)
    for name in ("n2", "n3"):
        assert sent(talk.hear("c1", request), "c1") == [AdministrationResponse("c1.1", 2, Error.REQUEST_TIMED_OUT)]
        epoch, asked = talk.state.image.brokers[name].broker_epoch, FetchPartition(ORDERS, 1, 0, log_start_offset=1)
        talk.hear(name, FetchRequest(f"{name}.1", 2, name, epoch, 500, 1, 1 << 20, False, "", (asked,)))
    assert sent(talk.hear("c1", request), "c1") == [AdministrationResponse("c1.1", 2)]


def test_by_default_writes_are_not_synced() -> None:
    appends = [each for each in leader().produce("a", acks=1) if isinstance(each, Append)]
    assert [each.sync for each in appends] == [False]


def test_flush_messages_1_syncs_each_write_before_the_response() -> None:
    effects = leader(TopicConfig(flush_messages=1)).produce("a", acks=1)
    kinds = [type(each).__name__ for each in effects]
    assert [each.sync for each in effects if isinstance(each, Append)] == [True]
    assert kinds.index("Append") < kinds.index("Send")


def test_with_too_few_in_sync_replicas_acks_all_fails_and_nothing_is_written() -> None:
    talk = leader(TopicConfig(min_insync_replicas=2))
    talk.partition(isr=("n1",), partition_epoch=1)
    assert [each.error for each in produced(talk.produce("a"))] == [Error.NOT_ENOUGH_REPLICAS]
    assert talk.replica.log.end_offset == 0


def test_acks_1_needs_no_in_sync_replicas() -> None:
    talk = leader(TopicConfig(min_insync_replicas=2))
    talk.partition(isr=("n1",), partition_epoch=1)
    assert [each.error for each in produced(talk.produce("a", acks=1))] == [Error.NONE]


def test_a_write_during_which_the_isr_shrinks_below_the_minimum_times_out() -> None:
    talk = leader(TopicConfig(min_insync_replicas=2))
    talk.produce("a")
    assert produced(talk.partition(isr=("n1",), partition_epoch=1)) == []
    assert [each.error for each in produced(talk.at(SECOND).fire("expire"))] == [Error.REQUEST_TIMED_OUT]


def test_without_a_strict_minimum_such_a_write_is_committed_and_gets_an_error() -> None:
    talk = leader(TopicConfig(min_insync_replicas=2), BrokerSettings(strict_min_isr=False))
    talk.produce("a")
    effects = talk.partition(isr=("n1",), partition_epoch=1)
    assert [each.error for each in produced(effects)] == [Error.NOT_ENOUGH_REPLICAS_AFTER_APPEND]


def test_replicas_that_do_not_answer_in_time_are_a_timeout() -> None:
    talk = leader()
    talk.produce("a")
    assert [each.error for each in produced(talk.at(SECOND).fire("expire"))] == [Error.REQUEST_TIMED_OUT]


def test_a_deposed_leader_returns_the_offsets_because_the_records_may_survive() -> None:
    talk = leader()
    talk.produce("a")
    answers = produced(talk.partition(leader="n2", epoch=1))
    assert [(each.error, each.base_offset) for each in answers] == [(Error.NOT_LEADER_OR_FOLLOWER, 0)]


def test_a_request_for_a_partition_led_by_another_broker_names_the_leader() -> None:
    talk = leader()
    talk.partition(leader="n2", epoch=1)
    answers = produced(talk.produce("a"))
    assert [(each.error, each.base_offset, each.leader) for each in answers] == [
        (Error.NOT_LEADER_OR_FOLLOWER, -1, "n2")
    ]


def test_an_unknown_partition_and_a_large_record_have_kafkas_errors() -> None:
    talk = leader(TopicConfig(max_message_bytes=10))
    nowhere = (PartitionBatch(TopicPartition("orders", 9), batch("a")),)
    effects = talk.hear("c1", ProduceRequest("c1.1", 1, -1, SECOND, "", nowhere))
    assert [each.error for each in produced(effects)] == [Error.UNKNOWN_TOPIC_OR_PARTITION]
    assert [each.error for each in produced(talk.produce("far too large"))] == [Error.MESSAGE_TOO_LARGE]


def test_several_partitions_are_answered_in_the_order_of_the_request() -> None:
    talk = leader()
    data = (PartitionBatch(TopicPartition("orders", 9), batch("a")), PartitionBatch(ORDERS, batch("b")))
    effects = talk.hear("c1", ProduceRequest("c1.1", 7, 1, SECOND, "", data))
    (response,) = sent(effects, "c1")
    assert isinstance(response, ProduceResponse)
    assert [each.partition.partition for each in response.partitions] == [9, 0]
    assert (response.client_id, response.correlation_id) == ("c1.1", 7)


# ---------------------------------------------------------------- idempotence


def named(sequence: int, epoch: int = 0) -> dict[str, object]:
    """A batch of producer 7."""
    return {"producer_id": 7, "producer_epoch": epoch, "base_sequence": sequence}


def test_a_duplicate_batch_is_answered_but_not_appended() -> None:
    talk = leader()
    talk.produce("a", acks=1, **named(0))
    talk.produce("b", acks=1, **named(1))
    assert [(each.error, each.base_offset) for each in produced(talk.produce("a", acks=1, **named(0)))] == [
        (Error.NONE, 0)
    ]
    assert talk.replica.log.end_offset == 2


def test_the_response_to_a_duplicate_waits_until_the_original_is_committed() -> None:
    talk = leader()
    talk.produce("a", **named(0))
    assert produced(talk.produce("a", number=2, **named(0))) == []
    talk.follower_fetches("n2", 1)
    assert len(produced(talk.follower_fetches("n3", 1))) == 2


def test_too_few_in_sync_replicas_do_not_deny_the_original_of_a_duplicate() -> None:
    talk = leader(TopicConfig(min_insync_replicas=2))
    talk.produce("a", **named(0))
    talk.partition(isr=("n1",), partition_epoch=1)
    assert [each.error for each in produced(talk.produce("a", **named(0)))] == [Error.NOT_ENOUGH_REPLICAS_AFTER_APPEND]


def test_a_batch_whose_predecessor_is_missing_is_out_of_order() -> None:
    talk = leader()
    talk.produce("a", acks=1, **named(0))
    answers = produced(talk.produce("c", acks=1, **named(2)))
    assert [each.error for each in answers] == [Error.OUT_OF_ORDER_SEQUENCE_NUMBER]


def test_a_new_leader_does_not_accept_the_second_batch_before_the_first() -> None:
    """Otherwise the first one would later count as a duplicate, though it was never written."""
    answers = produced(leader().produce("b", acks=1, **named(1)))
    assert [each.error for each in answers] == [Error.OUT_OF_ORDER_SEQUENCE_NUMBER]


def test_an_older_epoch_of_a_producer_is_fenced() -> None:
    talk = leader()
    talk.produce("a", acks=1, **named(0, epoch=1))
    assert [each.error for each in produced(talk.produce("b", acks=1, **named(0)))] == [Error.INVALID_PRODUCER_EPOCH]


# ---------------------------------------------------------------- readers


def test_a_consumer_sees_nothing_above_the_high_watermark() -> None:
    talk = leader()
    talk.produce("a")
    talk.produce("b")
    for follower in ("n2", "n3"):
        talk.follower_fetches(follower, 1)
    (found,) = fetched(talk.consumer_fetches(0))
    assert (values(found), found.high_watermark) == (["a"], 1)


def test_a_follower_gets_everything() -> None:
    talk = leader()
    talk.produce("a")
    (found,) = fetched(talk.follower_fetches("n2", 0), "n2")
    assert values(found) == ["a"]


def test_a_fetch_that_finds_nothing_waits_for_the_next_record() -> None:
    talk = leader()
    assert fetched(talk.follower_fetches("n2", 0), "n2") == []
    (found,) = fetched(talk.produce("a"), "n2")
    assert values(found) == ["a"]


def test_a_fetch_does_not_wait_for_ever() -> None:
    talk = leader()
    talk.follower_fetches("n2", 0, number=5)
    assert [each.batches for each in fetched(talk.fire("fetch n2.1 5"), "n2")] == [()]


def test_an_offset_that_the_log_does_not_have_is_out_of_range() -> None:
    assert [each.error for each in fetched(leader().consumer_fetches(5))] == [Error.OFFSET_OUT_OF_RANGE]


def test_the_error_for_another_leader_epoch_says_which_side_is_behind() -> None:
    talk = leader()
    talk.partition(leader="n1", epoch=2)
    old, new = talk.follower_fetches("n2", 0, epoch=1), talk.follower_fetches("n2", 0, epoch=3)
    assert [each.error for each in fetched(old, "n2")] == [Error.FENCED_LEADER_EPOCH]
    assert [each.error for each in fetched(new, "n2")] == [Error.UNKNOWN_LEADER_EPOCH]


def test_a_reader_of_committed_records_stops_at_the_first_open_transaction() -> None:
    talk = leader()
    talk.partition(isr=("n1",), partition_epoch=1)
    talk.produce("a", acks=1)
    talk.produce("t", acks=1, is_transactional=True, **named(0))
    talk.produce("b", acks=1)
    assert values(fetched(talk.consumer_fetches(0))[0]) == ["a", "t", "b"]
    (found,) = fetched(talk.consumer_fetches(0, read_committed=True, number=2))
    assert (values(found), found.last_stable_offset) == (["a"], 1)


# ---------------------------------------------------------------- in sync or not


def proposals(talk: Talk, effects: list[object]) -> list[PartitionAlteration]:
    """The ISRs that the leader requests from the controller."""
    asked = [each.message for each in effects if hasattr(each, "message")]
    return [part for each in asked if isinstance(each, AlterPartitionRequest) for part in each.partitions]


def test_a_follower_that_lags_for_too_long_is_removed_from_the_isr() -> None:
    talk = leader()
    talk.produce("a")
    talk.follower_fetches("n2", 1)
    effects = talk.at(4 * SECOND).fire("isr")
    assert [each.in_sync_replicas for each in proposals(talk, list(effects))] == [("n1", "n2")]


def test_a_follower_that_has_everything_never_lags() -> None:
    talk = leader()
    talk.follower_fetches("n2", 0)
    talk.follower_fetches("n3", 0)
    assert proposals(talk, list(talk.at(100 * SECOND).fire("isr"))) == []


def test_a_lagging_follower_counts_until_the_controller_has_decided() -> None:
    talk = leader()
    talk.produce("a")
    talk.follower_fetches("n2", 1)
    talk.at(4 * SECOND).fire("isr")
    assert talk.replica.high_watermark == 0
    assert len(produced(talk.partition(isr=("n1", "n2"), partition_epoch=1))) == 1


def test_a_follower_that_has_caught_up_is_added_to_the_isr() -> None:
    talk = leader()
    talk.partition(isr=("n1", "n2"), partition_epoch=1)
    talk.produce("a")
    talk.follower_fetches("n2", 1)
    effects = talk.follower_fetches("n3", 1)
    assert [(each.in_sync_replicas, each.partition_epoch) for each in proposals(talk, list(effects))] == [(NODES, 1)]


def below_min_isr() -> Talk:
    """n1 is alone in the ISR with 4 records and a high watermark of 1. n3 was slower than the producers."""
    settings = BrokerSettings(eligible_leader_replicas_enable=True)
    talk = leader(TopicConfig(min_insync_replicas=2), settings)
    talk.produce("a", acks=1)
    for follower in ("n2", "n3"):
        talk.follower_fetches(follower, 1)
    talk.partition(isr=("n1",), partition_epoch=1)
    for value in "bcd":
        talk.produce(value, acks=1)
    talk.at(4 * SECOND)
    assert talk.replica.high_watermark == 1
    return talk


def test_a_follower_that_lags_stays_out_though_the_high_watermark_waits_for_it() -> None:
    """KAFKA-19996: otherwise it would have to leave again at once."""
    talk = below_min_isr()
    assert proposals(talk, list(talk.follower_fetches("n3", 2))) == []
    talk.produce("e", acks=1)
    assert proposals(talk, list(talk.follower_fetches("n3", 3))) == []


def test_it_joins_when_it_has_everything_up_to_the_leaders_end_at_its_last_fetch() -> None:
    talk = below_min_isr()
    talk.follower_fetches("n3", 2)
    talk.produce("e", acks=1)
    assert [each.in_sync_replicas for each in proposals(talk, list(talk.follower_fetches("n3", 4)))] == [("n1", "n3")]


def test_a_replica_that_is_about_to_join_already_counts_for_the_high_watermark() -> None:
    """The maximal ISR of KIP-497."""
    talk = leader()
    talk.partition(isr=("n1", "n2"), partition_epoch=1)
    talk.follower_fetches("n3", 0)
    talk.produce("a")
    talk.follower_fetches("n2", 1)
    assert talk.replica.high_watermark == 0


def n3_is_joining() -> tuple[Talk, int]:
    """n1 has requested n3 for the ISR, under the correlation id returned. Only n3 lacks a record written since."""
    talk = leader()
    talk.partition(isr=("n1", "n2"), partition_epoch=1)
    talk.follower_fetches("n3", 0)
    talk.produce("a")
    talk.follower_fetches("n2", 1)
    return talk, max(talk.state.asked)


def refuse(talk: Talk, number: int, error: Error = Error.INVALID_UPDATE_VERSION) -> None:
    """The controller refuses a copy of the request with this correlation id."""
    talk.hear("n2", AlterPartitionResponse(talk.state.client_id, number, partitions=(PartitionAltered(ORDERS, error),)))


@pytest.mark.parametrize("error", [Error.INVALID_UPDATE_VERSION, Error.FENCED_LEADER_EPOCH, Error.INELIGIBLE_REPLICA])
def test_a_joining_replica_counts_after_a_refusal_because_another_copy_may_be_accepted(error: Error) -> None:
    talk, number = n3_is_joining()
    refuse(talk, number, error)
    assert talk.replica.high_watermark == 0
    assert len(produced(talk.partition(isr=("n1", "n2"), partition_epoch=2))) == 1


def test_a_refused_change_is_requested_again_until_the_partition_epoch_changes() -> None:
    talk, number = n3_is_joining()
    refuse(talk, number)
    assert [each.in_sync_replicas for each in proposals(talk, list(talk.fire(f"controller {number}")))] == [NODES]
    talk.partition(isr=("n1", "n2"), partition_epoch=2)
    refuse(talk, number)
    assert proposals(talk, list(talk.fire(f"controller {number}"))) == []


def test_the_refusal_of_an_earlier_request_does_not_end_the_next_one() -> None:
    talk, number = n3_is_joining()
    talk.partition(isr=("n1", "n2"), partition_epoch=2)
    talk.follower_fetches("n3", 1)
    talk.produce("b", number=2)
    talk.follower_fetches("n2", 2)
    refuse(talk, number)
    assert talk.replica.high_watermark == 1


def test_a_joining_replica_still_counts_when_the_settings_of_the_topic_change() -> None:
    talk, _ = n3_is_joining()
    talk.topic(TopicConfig(flush_messages=1))
    assert talk.replica.high_watermark == 0


def test_a_leader_names_the_life_in_which_a_follower_has_caught_up() -> None:
    talk = leader()
    talk.partition(isr=("n1", "n2"), partition_epoch=1)
    (asked,) = proposals(talk, list(talk.follower_fetches("n3", 0)))
    assert asked.joining_epoch == talk.state.image.brokers["n3"].broker_epoch


def test_with_kip_966_nothing_is_committed_below_the_minimum() -> None:
    talk = leader(TopicConfig(min_insync_replicas=2), BrokerSettings(eligible_leader_replicas_enable=True))
    talk.produce("a", acks=1)
    talk.partition(isr=("n1",), partition_epoch=1)
    assert talk.replica.high_watermark == 0


def test_a_copy_of_a_request_that_was_out_of_order_is_refused_after_the_gap_has_closed() -> None:
    talk, producer = leader(), {"producer_id": 7, "producer_epoch": 0}
    (refusal,) = produced(talk.produce("b", number=2, base_sequence=1, **producer))
    assert refusal.error is Error.OUT_OF_ORDER_SEQUENCE_NUMBER
    talk.produce("a", number=1, base_sequence=0, **producer)
    assert produced(talk.produce("b", number=2, base_sequence=1, **producer)) == [refusal]
    assert talk.replica.log.end_offset == 1
    talk.produce("b", number=3, base_sequence=1, **producer)
    assert talk.replica.log.end_offset == 2


def test_a_copy_of_a_request_that_found_too_few_replicas_is_refused_after_they_are_back() -> None:
    talk = leader(TopicConfig(min_insync_replicas=2))
    talk.partition(isr=("n1",), partition_epoch=1)
    (refusal,) = produced(talk.produce("a"))
    talk.partition(partition_epoch=2)
    assert (produced(talk.produce("a")), talk.replica.log.end_offset) == ([refusal], 0)
    talk.produce("a", number=2)
    assert talk.replica.log.end_offset == 1


def test_a_later_batch_is_not_taken_for_a_copy_because_its_request_has_the_same_ids() -> None:
    talk = leader(TopicConfig(min_insync_replicas=2))
    talk.partition(isr=("n1",), partition_epoch=1)
    talk.produce("a")
    talk.partition(partition_epoch=2)
    later = PartitionBatch(ORDERS, RecordBatch((KeyValue("k", "a", timestamp=SECOND),)))
    talk.hear("c1", ProduceRequest("c1.1", 1, -1, SECOND, "", (later,)))
    assert talk.replica.log.end_offset == 1


def test_a_follower_lags_only_after_more_than_the_allowed_time() -> None:
    talk = leading(isr=("n1", "n2"))
    talk.produce("a", acks=1)
    limit = talk.state.settings.replica_lag_time_max
    talk.at(limit).fire("isr")
    assert talk.replica.leading.proposed is None
    talk.at(limit + 1).fire("isr")
    assert talk.replica.leading.proposed == ("n1",)
    talk.fire("isr")
    assert len([each for each in talk.state.asked.values() if isinstance(each, AlterPartitionRequest)]) == 1


def test_a_follower_of_a_new_leader_needs_all_records_of_the_earlier_epochs_to_join() -> None:
    """KAFKA-7128: the new leader's high watermark may be behind what its predecessor has committed."""
    talk = leading(isr=("n1", "n3"))
    talk.produce("a", "b", acks=1)
    talk.partition(epoch=1, isr=("n1", "n3"))
    talk.replica.leading.followers["n2"].last_fetch = 0  # So it does not lag.
    talk.follower_fetches("n2", 1, epoch=1)
    assert talk.replica.leading.proposed is None
    talk.follower_fetches("n2", 2, epoch=1)
    assert talk.replica.leading.proposed is not None


def test_a_follower_that_lacks_a_committed_record_does_not_join_though_it_keeps_up() -> None:
    talk = leading()
    talk.produce("a")
    talk.follower_fetches("n2", 0)
    talk.produce("b")
    talk.follower_fetches("n2", 1)
    assert talk.replica.leading.proposed is None


def test_a_fenced_follower_does_not_join() -> None:
    talk = leading()
    talk.decide(BrokerRegistrationChangeRecord("n2", 3, is_fenced=True, is_shutting_down=False))
    talk.follower_fetches("n2", 0)
    assert talk.replica.leading.proposed is None


def test_followers_join_one_at_a_time() -> None:
    talk = leading()
    for name in ("n2", "n3"):
        talk.follower_fetches(name, 0)
    assert talk.replica.leading.proposed == ("n1", "n2")


def test_all_replicas_are_enough_whatever_the_minimum() -> None:
    talk = leading(min_insync_replicas=5)
    talk.partition(isr=("n1",), replicas=("n1",), partition_epoch=1)
    assert [each.error for each in produced(talk.produce("a"))] == [Error.NONE]


def test_each_write_is_answered_when_its_own_records_are_committed() -> None:
    talk = leading(isr=("n1", "n2"))
    talk.produce("a", "b")
    talk.produce("c", number=2)
    answered = [[each.base_offset for each in produced(talk.follower_fetches("n2", end))] for end in (1, 2, 3)]
    assert answered == [[], [0], [2]]


def test_each_write_times_out_at_its_own_deadline() -> None:
    talk = leading(isr=("n1", "n2"))
    assert timers(talk.produce("a")) == {"expire": SECOND}
    assert timers(talk.at(300).produce("b", number=2)) == {}
    effects = talk.at(SECOND).fire("expire")
    assert ([each.base_offset for each in produced(effects)], timers(effects)) == ([0], {"expire": 300})
    effects = talk.at(SECOND + 300).fire("expire")
    assert ([each.base_offset for each in produced(effects)], timers(effects)) == ([1], {})


def test_a_record_may_be_as_large_as_the_limit() -> None:
    talk = leading(max_message_bytes=size_of(KeyValue("abc", "abc")))
    assert [each.error for each in produced(talk.produce("abc"))] == [Error.NONE]


def test_no_client_writes_to_an_internal_topic() -> None:
    talk = GroupTalk()
    request = ProduceRequest("c1.1", 1, 1, SECOND, "", (PartitionBatch(OFFSETS, batch("a")),))
    assert [each.error for each in produced(talk.hear("c1", request))] == [Error.INVALID_TOPIC_EXCEPTION]


@pytest.mark.parametrize(
    ("policy", "leader", "offset", "error"),
    [
        ("delete", "n1", 1, Error.NONE),
        ("delete", "n1", 2, Error.OFFSET_OUT_OF_RANGE),
        ("compact", "n1", 1, Error.POLICY_VIOLATION),
        ("delete", "n2", 1, Error.NOT_LEADER_OR_FOLLOWER),
    ],
)
def test_only_a_leader_deletes_records_and_only_committed_ones_of_a_topic_that_allows_it(policy, leader, offset, error):
    talk = leading(cleanup_policy=policy)
    talk.produce("a")
    talk.partition(leader, epoch=1, isr=(leader,))
    (answer,) = sent(talk.hear("c1", DeleteRecordsRequest("c1.1", 2, ORDERS, offset)), "c1")
    assert (answer.error, talk.replica.log.start_offset) == (error, int(error is Error.NONE))


def test_the_high_watermark_waits_for_the_slowest_follower_whichever_it_is() -> None:
    for slow, fast in (("n2", "n3"), ("n3", "n2")):
        talk = leading(isr=("n1", "n2", "n3"))
        talk.produce("a", "b", acks=1)
        talk.follower_fetches(slow, 1)
        talk.follower_fetches(fast, 2)
        assert talk.replica.high_watermark == 1


def test_producer_0_is_a_producer_like_any_other() -> None:
    talk = leading(isr=("n1", "n2"), min_insync_replicas=2)
    first = {"producer_id": 0, "producer_epoch": 0, "base_sequence": 0}
    for number in (1, 2):
        talk.produce("a", number=number, **first)
    assert talk.replica.log.end_offset == 1
    talk.partition(isr=("n1",), partition_epoch=1)
    assert [each.error for each in produced(talk.produce("a", number=3, **first))] == [
        Error.NOT_ENOUGH_REPLICAS_AFTER_APPEND
    ]


def test_a_follower_that_was_caught_up_just_within_the_allowed_time_joins() -> None:
    talk = leading()
    talk.produce("a")
    talk.follower_fetches("n2", 0)
    talk.partition(isr=("n1", "n3"), partition_epoch=1)
    talk.produce("b", acks=1)
    talk.at(talk.state.settings.replica_lag_time_max).follower_fetches("n2", 1)
    assert talk.replica.leading.proposed == ("n1", "n3", "n2")


def test_a_broker_that_leads_nothing_any_more_has_nothing_to_time_out() -> None:
    talk = leading(isr=("n1", "n2"))
    talk.produce("a")
    talk.partition(leader="n2", epoch=1)
    assert talk.at(SECOND).fire("expire") == []


def test_a_follower_that_is_always_one_fetch_behind_does_not_lag() -> None:
    """KIP-16: under constant load it is never exactly at the end."""
    talk = leading(isr=("n1", "n2"))
    for second in range(6):
        talk.at(second * SECOND).produce("a", acks=1)
        talk.follower_fetches("n2", second)
    talk.produce("a", acks=1)
    talk.follower_fetches("n2", 5)
    talk.fire("isr")
    assert talk.replica.leading.proposed is None


def test_nothing_is_committed_below_the_minimum() -> None:
    talk = leading(min_insync_replicas=2)
    talk.produce("a", acks=1)
    assert talk.replica.high_watermark == 0


@pytest.mark.parametrize("change", [PartitionRecord(ORDERS, NODES, NODES, "n1", 1, 1), RemoveTopicRecord("orders")])
def test_a_write_that_waits_is_answered_when_its_leader_epoch_ends(change):
    talk = leading(isr=NODES)
    talk.produce("a")
    assert [each.error for each in produced(talk.decide(change))] == [Error.NOT_LEADER_OR_FOLLOWER]


def test_a_write_after_a_timeout_gets_its_own_timer() -> None:
    talk = leading(isr=NODES)
    talk.produce("a")
    talk.at(SECOND).fire("expire")
    assert timers(talk.produce("b", number=2)) == {"expire": SECOND}
