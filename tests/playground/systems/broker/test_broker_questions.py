"""Questions about brokers are answered from the newest metadata, the leaders and the coordinators."""

from __future__ import annotations

import pytest

from algorithms.broker.client_settings import BrokerClientSettings
from algorithms.broker.machine import BrokerMachine
from algorithms.broker.settings import BrokerSettings
from algorithms.broker.topics import TopicPartition
from playground.cluster.session import Session
from playground.io.errors import BadInput
from playground.language import parse_condition
from playground.model.spec import ServiceSpec, Spec
from playground.scripts.conditions.evaluation import evaluate, explain
from playground.systems.broker.narration.ledger import BrokerLedger

pytestmark = pytest.mark.slow

SECOND = 1_000_000


def holds(session: Session, text: str) -> bool:
    return evaluate(parse_condition(text), session)


def first_leader(session: Session) -> str:
    """The leader of orders/0 in the newest metadata, which the question names too."""
    leader = session.state("broker").image.partitions[TopicPartition("orders", 0)].leader
    assert explain(parse_condition("partition-leader(orders/0) == n1"), session).endswith(f" {leader}")
    return leader


def done(session: Session, *lines: str, seconds: float = 1) -> None:
    for line in lines:
        session.do(line)
        session.run_until(session.world.now + int(seconds * SECOND))


def test_questions_about_a_partition(brokers: Session) -> None:
    done(brokers, "produce orders a 1 --partition 0", "produce orders b 2 --partition 0")
    assert holds(brokers, "topics(broker) == 1 and count(isr(orders/0)) == 3 and count(assigned(orders/0)) == 3")
    assert holds(brokers, "log-end(orders/0) == 2 and high-watermark(orders/0) == 2 and log-start(orders/0) == 0")
    assert holds(brokers, "records(orders) == 2 and produced(c1) == 2 and lost(orders) == 0 and doubled(orders) == 0")
    leader = first_leader(brokers)
    assert holds(brokers, f"log-end(orders/0, {leader}) == 2 and not fenced({leader}) and leader-epoch(orders/0) == 0")
    done(brokers, f"kill {leader}", seconds=3)
    assert holds(
        brokers, f"partition-leader(orders/0) != {leader} and leader-epoch(orders/0) == 1 and fenced({leader})"
    )
    assert holds(brokers, f"count(isr(orders/0)) == 2 and not log-end(orders/0, {leader}) >= 0")


def test_questions_about_a_group(brokers: Session) -> None:
    assert not holds(brokers, "lag(g) >= 0 or generation(g) >= 0 or stopped(g) >= 0")
    done(brokers, "produce orders a 1 --partition 0", "group g add c2 orders", "group g add c3", seconds=3)
    assert holds(brokers, "group-size(g) == 2 and group-state(g) == Stable and generation(g) == 2")
    assert holds(brokers, "owned(g, c2) == 1 and owned(g, c3) == 1 and not owned(g, c1) >= 0")
    assert holds(brokers, "consumed(c2) == 1 and committed(g, orders/0) == 1 and lag(g) == 0")
    assert not holds(brokers, "committed(g, orders/7) >= 0")


def test_questions_about_a_member_and_its_partitions(brokers: Session) -> None:
    done(brokers, "group g add c2 orders", seconds=3)
    assert holds(brokers, "partition-owner(g, orders/0) == c2 and member-state(g, c2) == stable")
    assert not holds(brokers, "member-state(g, c1) or partition-owner(g, orders/7)")
    assert not holds(brokers, f"coordinator(g) == {brokers.spec.clients[0]}")


def test_an_open_transaction_holds_back_the_last_stable_offset() -> None:
    service = ServiceSpec("broker", "broker", BrokerSettings(), BrokerClientSettings(transactional_id="app"))
    brokers = Session(Spec(services=(service,)), 1)
    brokers.run_until(SECOND)
    done(brokers, "topic create orders --partitions 1", "transaction begin", "produce orders a 1", seconds=2)
    assert holds(brokers, "open-transactions(orders/0) == 1 and producer-epoch(c1) >= 0")
    assert holds(brokers, "last-stable-offset(orders/0) == 0 and high-watermark(orders/0) == 1")
    done(brokers, "transaction commit")
    assert holds(brokers, "open-transactions(orders/0) == 0 and last-stable-offset(orders/0) == 2")


def test_lost_records_are_unknown_while_a_partition_has_no_leader(brokers: Session) -> None:
    done(brokers, "produce orders a 1", "group g add c2 orders", "kill all")
    assert not holds(brokers, "lost(orders) >= 0 or records(orders) >= 0 or lag(g) >= 0 or doubled(orders) >= 0")
    done(brokers, "restart all", seconds=5)
    assert holds(brokers, "lost(orders) == 0 and records(orders) == 1")
    assert not holds(brokers, "lost(nothing) >= 0")


def test_what_only_a_dead_leader_had_is_lost(brokers: Session) -> None:
    session = brokers
    leader = first_leader(session)
    done(session, f"isolate {leader}", seconds=0.01)
    done(session, f"heal {leader} -- c1", "produce orders k gone --partition 0 --acks 1", seconds=0.3)
    assert holds(session, "lost(orders) == 0")
    done(session, f"kill {leader}", "heal", seconds=3)
    assert holds(session, "lost(orders) == 1")
    ledger = session.ledgers["broker"]
    assert isinstance(ledger, BrokerLedger)
    assert [each.value for each in ledger.lost("orders") or ()] == ["gone"]


def test_a_value_that_was_sent_twice_is_not_doubled(brokers: Session) -> None:
    done(brokers, "produce orders k same", "produce orders k same")
    assert holds(brokers, "doubled(orders) == 0 and lost(orders) == 0 and records(orders) == 2")


def test_a_compacted_topic_must_keep_only_the_last_record_of_a_key(brokers: Session) -> None:
    done(brokers, "topic create table --cleanup compact", "produce table k old", "produce table k new")
    ledger = brokers.ledgers["broker"]
    assert isinstance(ledger, BrokerLedger)
    for name in brokers.spec.nodes:
        machine = brokers.world.machine(name, "broker")
        assert isinstance(machine, BrokerMachine)
        for partition, replica in machine.state.replicas.items():
            if partition.topic == "table":
                del replica.log.batches[0]
    assert ledger.lost("table") == ()


@pytest.mark.parametrize("text", ["isr(orders) == 1", "log-end(orders/x) == 1", "produced(c9) == 1", "topics(x) == 1"])
def test_a_question_about_nothing_is_bad_input(brokers: Session, text: str) -> None:
    with pytest.raises(BadInput):
        holds(brokers, text)


def test_a_fork_of_a_session_has_its_own_ledger(brokers: Session) -> None:
    done(brokers, "produce orders k v")
    other = brokers.fork()
    done(other, "produce orders k w")
    mine, its = brokers.ledgers["broker"], other.ledgers["broker"]
    assert isinstance(mine, BrokerLedger)
    assert isinstance(its, BrokerLedger)
    assert (len(mine.acknowledged), len(its.acknowledged)) == (1, 2)
