"""Requests to brokers: how they are resolved, and which are refused before anything is sent."""

from __future__ import annotations

import pytest

from algorithms.broker.client_settings import BrokerClientSettings
from algorithms.broker.commands import Polled, Produced
from algorithms.broker.settings import BrokerSettings
from algorithms.broker.topics import TopicPartition
from algorithms.machine import Failed, Ok, Record
from playground.cluster.session import Session, replay
from playground.io.errors import BadInput
from playground.model.spec import ServiceSpec, Spec
from playground.systems.broker.narration.ledger import BrokerLedger

SECOND = 1_000_000


def refusal(session: Session, text: str) -> str:
    before = len(session.interventions)
    with pytest.raises(BadInput) as caught:
        session.do(text)
    assert len(session.interventions) == before, "A refused command is not recorded."
    return str(caught.value)


def outcome(session: Session, text: str, seconds: float = 1) -> Record | None:
    done = session.do(text)
    session.run_until(session.world.now + int(seconds * SECOND))
    assert done.request_id is not None
    return session.outcome(done.request_id)


def test_a_produced_record_can_be_read(brokers: Session) -> None:
    produced = Produced(TopicPartition("orders", 0), 0, topic_id=1)
    assert outcome(brokers, "produce orders k v --partition 0 on c2") == produced
    polled = outcome(brokers, "consume orders/0 --offset 0 on c1")
    assert isinstance(polled, Polled)
    assert [(each.key, each.value) for each in polled.records] == [("k", "v")]


def test_a_broker_fails_requests_with_kafkas_error_names(brokers: Session) -> None:
    failed = outcome(brokers, "topic create more --replicas 9")
    assert isinstance(failed, Failed)
    assert failed.reason.startswith("INVALID_REPLICATION_FACTOR")


def test_a_member_that_names_no_topics_reads_those_of_its_group(brokers: Session) -> None:
    assert outcome(brokers, "topic create other") == Ok()
    assert "reads no topics yet" in refusal(brokers, "group g add c2")
    assert isinstance(outcome(brokers, "group g add c1 orders"), Ok)
    assert brokers.do("group g add c2").text == "broker: consume orders --group g on c2"


def test_only_a_member_can_leave_a_group(brokers: Session) -> None:
    assert isinstance(outcome(brokers, "group g add c1 orders"), Ok)
    assert refusal(brokers, "group h remove c1") == "c1 is not a member of group h; it is in g"
    assert refusal(brokers, "group g remove c2") == "c2 is not a member of group g"
    assert brokers.do("group g remove c1").text == "broker: consume stop on c1"


def test_a_partition_moves_only_to_brokers(brokers: Session) -> None:
    assert refusal(brokers, "reassign orders/0 n1 c1").startswith('"c1" is not a broker; valid brokers: n')
    assert outcome(brokers, "reassign orders/0 n5 n1 n2", 3) == Ok()
    assert outcome(brokers, "elect orders/0") == Ok()
    assert brokers.do("pause partition-leader(orders/0)").text == "pause n5"


def test_the_order_of_replicas_is_kept(brokers: Session) -> None:
    assert brokers.do("reassign orders/0 n3 n1 n2").text == "broker: reassign orders/0 n3 n1 n2 on c1"
    assert brokers.do("reassign orders/0 cancel").text == "broker: reassign orders/0 cancel on c1"


@pytest.mark.parametrize(
    ("text", "sentence"),
    [
        ("put x 1", 'broker has no command "put"; valid commands: topic create'),
        ("kill coordinator(nobody)", 'the group "nobody" has no coordinator at the moment'),
        ("kill partition-leader(orders/7)", "orders/7 has no leader at the moment"),
        ("kill partition-follower(orders/7)", "orders/7 has no other follower at the moment"),
        ("kill partition-leader(orders)", '"orders" is not a partition; write its topic and number, like orders/0'),
        ("kill owner(x)", "owner() requires a ring service, but this cluster has none"),
        ("produce orders k v on c9", 'unknown client "c9"'),
    ],
)
def test_what_makes_no_sense_is_refused(brokers: Session, text: str, sentence: str) -> None:
    assert sentence in refusal(brokers, text)


def test_selectors_are_recorded_as_node_names(brokers: Session) -> None:
    outcome(brokers, "group g add c1 orders")
    for place in ("partition-leader(orders/0)", "coordinator(g)", "controller(broker)", "partition-follower(orders/1)"):
        verb, name = brokers.do(f"pause {place}").text.split()
        assert (verb, name in brokers.spec.nodes) == ("pause", True)
        brokers.do(f"resume {name}")


def test_a_recording_of_brokers_is_replayed_to_the_same_ledger(brokers: Session) -> None:
    for text in ("produce orders k v", "group g add c2 orders", "elect orders/0"):
        outcome(brokers, text)
    again = replay(brokers.recording()).ledgers["broker"]
    before = brokers.ledgers["broker"]
    assert isinstance(again, BrokerLedger)
    assert isinstance(before, BrokerLedger)
    assert list(again.acknowledged) == list(before.acknowledged) != []


def test_a_transaction_in_progress_is_left_to_its_coordinator() -> None:
    service = ServiceSpec("broker", "broker", BrokerSettings(), BrokerClientSettings(transactional_id="app"))
    session = Session(Spec(clients=("c1", "c2"), services=(service,)), 1)
    session.run_until(SECOND)
    session.do("topic create orders --partitions 1")
    assert outcome(session, "transaction abort orders/0 on c2") == Failed(
        "INVALID_TXN_STATE: orders-0 has no open transaction"
    )
    assert outcome(session, "transaction begin on c1", 3) == Ok()
    outcome(session, "produce orders k v on c1")
    assert "its coordinator or its timeout will end it" in refusal(session, "transaction abort orders/0 on c2")
