"""Where Kafka is unsafe or strict, real clients get its rule, and the checks report what that costs them."""

from __future__ import annotations

import pytest
from helpers.broker.kafka_talk import NOON, Brokers, Talk, Transactional, batch, producing, records_in
from helpers.dialing import replayed_digest, settled

from playground.io.errors import BadInput
from playground.model.sockets import SocketClock

pytestmark = pytest.mark.slow

HOUR = 3_600_000
OUT_OF_ORDER = "out_of_order_sequence_number"


class Idempotent:
    def __init__(self, brokers: Brokers) -> None:
        self.talk = brokers.dial()
        found = self.talk.ask("InitProducerId", transactional_id=None, producer_id=-1, producer_epoch=-1)
        self.ids = found.producer_id, found.producer_epoch

    def send(self, sequence: int) -> str:
        return self.talk.produce(batch(b"%d" % sequence, producer=self.ids, sequence=sequence))[0]


# ---------------------------------------------------------------- the first batch


def test_a_first_batch_that_is_overtaken_and_never_sent_again_is_a_lost_write() -> None:
    brokers = Brokers()
    producer = Idempotent(brokers)
    brokers.do("broker: fail-next Produce NOT_LEADER_OR_FOLLOWER")
    assert [producer.send(each) for each in range(3)] == ["not_leader_or_follower", "none", "none"]
    ((check, detail),) = settled(brokers.run).items()
    assert check == "lost-write"
    assert "t/0 lacks the first 1 record of test" in detail
    assert replayed_digest(brokers.run) == brokers.run.digest


def test_a_producer_that_sends_the_overtaken_batch_again_learns_of_the_gap() -> None:
    brokers = Brokers()
    producer = Idempotent(brokers)
    brokers.do("broker: fail-next Produce NOT_LEADER_OR_FOLLOWER")
    assert [producer.send(each) for each in (0, 1, 0)] == ["not_leader_or_follower", "none", OUT_OF_ORDER]
    assert settled(brokers.run) == {}


def test_a_first_batch_that_has_failed_for_good_is_no_lost_write() -> None:
    brokers = Brokers()
    producer = Idempotent(brokers)
    brokers.do("broker: fail-next Produce MESSAGE_TOO_LARGE")
    assert [producer.send(each) for each in (0, 1)] == ["message_too_large", "none"]
    assert settled(brokers.run) == {}


@pytest.mark.parametrize(("strict", "answer"), [("simulated", "none"), ("all", OUT_OF_ORDER)])
def test_a_producer_goes_on_in_a_recreated_topic_unless_the_brokers_are_strict(strict: str, answer: str) -> None:
    brokers = Brokers(strict_sequences=strict)
    producer = Idempotent(brokers)
    assert producer.send(0) == "none"
    brokers.do("topic delete t", 0.3)
    brokers.do("topic create t", 0.3)
    producer.talk = brokers.dial()
    assert producer.send(1) == answer
    assert settled(brokers.run) == {}


def test_sequence_numbers_begin_again_after_the_largest() -> None:
    talk, producer = Brokers().dial(), (7, 0)
    answers = [talk.produce(batch(b"v", producer=producer, sequence=each))[0] for each in (2**31 - 1, 0, 1, 5)]
    assert answers == ["none", "none", "none", OUT_OF_ORDER]


def test_no_batch_overtakes_the_first_of_a_transaction_that_the_leader_has_seen() -> None:
    brokers = Brokers()
    producer = Transactional(brokers)
    producer.begin()
    brokers.do("topic alter t --max-bytes 100", 0.3)
    assert producer.produce(bytes(200)) == "message_too_large"
    producer.sequence = 1
    assert producer.produce(b"second") == OUT_OF_ORDER


# ---------------------------------------------------------------- timestamps


def with_date(brokers: Brokers, date: int, **settings: str) -> Talk:
    """A connection at this date (Unix ms), to `t` with these settings."""
    talk = brokers.dial()
    configs = [{"name": f"message.timestamp.{name.replace('_', '.')}", "value": it} for name, it in settings.items()]
    talk.ask("IncrementalAlterConfigs", resources=[{"resource_type": 2, "resource_name": "t", "configs": configs}])
    brokers.session.feed("app", "broker", SocketClock(date - brokers.world.now // 1_000))
    return talk


@pytest.mark.parametrize(
    ("date", "settings", "answer"),
    [
        (NOON - HOUR + 1_000, {}, "none"),
        (NOON - HOUR - 1_000, {}, "invalid_timestamp"),
        (NOON - 2 * HOUR, {"after_max_ms": str(3 * HOUR)}, "none"),
        (NOON + 1_000 * HOUR, {}, "none"),
        (NOON + 2_000, {"before_max_ms": "1000"}, "invalid_timestamp"),
    ],
)
def test_a_timestamp_must_be_as_near_to_the_date_as_the_topic_says(date: int, settings: dict, answer: str) -> None:
    assert with_date(Brokers(), date, **settings).produce(batch(b"v"))[0] == answer


@pytest.mark.parametrize("acks", [1, -1])
def test_a_topic_can_stamp_records_with_the_time_of_the_append(acks: int) -> None:
    brokers, date = Brokers(), NOON - 9 * HOUR
    talk = with_date(brokers, date, type="LogAppendTime")
    (answer,) = talk.ask("Produce", **producing(batch(b"a", b"b", codec=1), acks)).responses[0].partition_responses
    brokers.wait(0.1)
    stamps = [(each.timestamp, each.timestamp_type) for each in records_in(talk.fetch().records)]
    assert stamps == [(date, 1), (date, 1)]
    assert round(answer.log_append_time.timestamp()) == round(date / 1_000)
    assert settled(brokers.run) == {}


# ---------------------------------------------------------------- faults for one client or topic, and their errors


def test_a_fault_at_the_wire_spares_other_clients_and_topics() -> None:
    brokers = Brokers()
    talk = brokers.dial()
    brokers.do("broker: fail-next Produce KAFKA_STORAGE_ERROR client other")
    brokers.do("broker: fail-next any NOT_ENOUGH_REPLICAS 2 topic u")
    brokers.do("broker: fail-next Produce REQUEST_TIMED_OUT topic t client test")
    answers = [talk.produce(batch(b"v"), topic=each)[0] for each in "ttuuu"]
    assert answers[:4] == ["request_timed_out", "none", "not_enough_replicas", "not_enough_replicas"]
    assert answers[4] == "unknown_topic_or_partition"
    assert replayed_digest(brokers.run) == brokers.run.digest


def test_a_fault_finds_a_topic_that_a_fetch_names_by_its_id() -> None:
    brokers = Brokers()
    talk = brokers.dial()
    topics = [{"topic_id": talk.ask("Metadata", topics=[{"name": "t"}]).topics[0].topic_id, "partitions": [{}]}]
    brokers.do("broker: fail-next Fetch KAFKA_STORAGE_ERROR topic t")
    assert talk.ask("Fetch", 16, topics=topics).responses[0].partitions[0].error_code.name == "kafka_storage_error"


def test_a_request_without_topics_cannot_be_picked_by_one() -> None:
    with pytest.raises(BadInput, match="Heartbeat has no topic field; requests with topics: Produce, Fetch"):
        Brokers().do("broker: cut-next Heartbeat topic t")


def test_the_report_names_the_error_that_a_stuck_producer_kept_getting() -> None:
    brokers = Brokers("--min-isr 3")
    talk = brokers.dial()
    brokers.do("kill n3", 2)
    assert [talk.produce(batch(b"v"))[0] for _ in range(4)] == ["not_enough_replicas"] * 4
    stuck = "test kept getting NOT_ENOUGH_REPLICAS: its last 4 Produce requests had this error."
    assert brokers.run.result().warnings == (stuck,)
    brokers.do("restart n3", 2)
    assert talk.produce(batch(b"v"))[0] == "none"
    assert brokers.run.result().warnings == ()
