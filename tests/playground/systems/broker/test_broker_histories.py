"""How requests to brokers appear in a history, and which requests a workload makes."""

from __future__ import annotations

import pytest

from algorithms.broker.commands import (
    CommitOffsets,
    Consume,
    Consumed,
    CreateTopic,
    OffsetsCommitted,
    PartitionOffset,
    Poll,
    PollAlone,
    Polled,
    Produced,
    ProducedEach,
    ProduceRecord,
    ProduceRecords,
    ReadPartition,
    Transact,
    Transacted,
)
from algorithms.broker.topics import TopicPartition
from algorithms.machine import Failed, Ok, Record, Unknown
from playground.checks.histories.history import Compound
from playground.cluster.session import Session
from playground.scripts.files.scenario import read_scenario
from playground.systems.broker.checks.translator import BrokerTranslator
from playground.systems.broker.system import SYSTEM
from playground.systems.broker.workload import BrokerOperations, BrokerWorkload

SECOND = 1_000_000
FIRST = TopicPartition("orders", 0)
SENDS = (ProduceRecord("orders", "k", "v"), ProduceRecord("orders", "k.1", "w"))

ALL = ProduceRecords(SENDS)
HERE = Produced(FIRST, 3)


@pytest.mark.parametrize(
    ("command", "call"),
    [
        (SENDS[0], ("produce", "orders", "v")),
        (ProduceRecords(SENDS), ("produce", "orders", Compound('["v","w"]'))),
        (Transact(SENDS), ("transact", "orders", Compound('["v","w"]'))),
        (ReadPartition(FIRST), ("read", "orders-0", None)),
        (Poll("g"), ("poll", "g", None)),
        (CommitOffsets("g"), ("commit", "g", None)),
        (Consume(("orders",), "g"), None),
        (CreateTopic("orders"), None),
    ],
)
def test_how_a_call_appears_in_a_history(command: Record, call: object) -> None:
    assert BrokerTranslator().call(command) == call


@pytest.mark.parametrize(
    ("command", "result", "outcome"),
    [
        (SENDS[0], Produced(FIRST, 3), ("ok", "orders-0@3")),
        (ALL, ProducedEach((HERE, HERE)), ("ok", Compound('["orders-0@3","orders-0@3"]'))),
        (ALL, ProducedEach((HERE, Failed("TOO_LARGE"))), ("ok", Compound('["orders-0@3","TOO_LARGE"]'))),
        (ALL, ProducedEach((HERE, Unknown("TIMED_OUT"))), ("info", Compound('["orders-0@3","TIMED_OUT"]'))),
        (ALL, ProducedEach((Failed("A"), Failed("B"))), ("fail", Compound('["A","B"]'))),
        (Transact(SENDS), Transacted((Produced(FIRST, 3),)), ("ok", Compound('["orders-0@3"]'))),
        (Poll("g"), Polled((Consumed(FIRST, 3, "k", "v"),)), ("ok", Compound('["orders-0@3 v"]'))),
        (CommitOffsets("g"), OffsetsCommitted(1, (PartitionOffset(FIRST, 4),)), ("ok", Compound('["orders-0@4"]'))),
        (CommitOffsets("g"), Ok(), ("ok", None)),
        (SENDS[0], Failed("NOT_ENOUGH_REPLICAS"), ("fail", None)),
        (SENDS[0], Unknown("REQUEST_TIMED_OUT"), ("info", None)),
    ],
)
def test_how_an_outcome_appears_in_a_history(command: Record, result: Record, outcome: object) -> None:
    assert BrokerTranslator().outcome(command, result) == outcome


def test_a_workload_produces_to_its_topic_with_its_acks() -> None:
    operations = BrokerOperations(BrokerWorkload(topic="a", acks="1"))
    assert operations.operation("produce", "k", "v") == ProduceRecord("a", "k", "v", None, "1")


def test_every_record_of_a_transaction_has_its_own_value() -> None:
    made = BrokerOperations(BrokerWorkload(records=3, poll=True)).operation("transact", "k", "v")
    assert isinstance(made, Transact)
    assert [each.value for each in made.records] == ["v/1", "v/2", "v/3"]
    assert (made.poll, made.abort) == (True, False)


def test_a_workload_that_ends_lets_its_consumer_poll_alone() -> None:
    assert BrokerOperations(BrokerWorkload(poll=True)).last() == PollAlone()
    assert BrokerOperations(BrokerWorkload()).last() is None


def test_a_workload_may_produce_several_records_at_once() -> None:
    made = BrokerOperations(BrokerWorkload(batch=2, acks="1")).operation("produce", "k", "v")
    assert made == ProduceRecords(
        (ProduceRecord("orders", "k", "v/1", None, "1"), ProduceRecord("orders", "k.1", "v/2", None, "1"))
    )


def test_aborted_is_the_percentage_of_transactions_that_abort() -> None:
    operations = BrokerOperations(BrokerWorkload(aborted=30))
    made = [operations.operation("transact", "k", "v") for _ in range(100)]
    assert sum(isinstance(each, Transact) and each.abort for each in made) == 30


def test_the_usual_workload_only_produces() -> None:
    assert (SYSTEM.workloads.default.produce, SYSTEM.workloads.default.transact) == (1, 0)


@pytest.mark.slow
def test_transactors_only_run_transactions() -> None:
    scenario = read_scenario(
        'title = "a"\nstory = "b"\nsteps = "wait 1ms"\n[cluster]\nservices = ["broker"]\nclients = 2\n'
        '[cluster.broker.client.c2]\ntransactional_id = "app"\n[workload]\nrate = 20\ntransactors = ["c2"]\n',
        "s",
        "s.toml",
    )
    session = Session(scenario.spec, 1)
    session.run_until(SECOND)
    session.do("topic create orders on c1")
    session.run_until(6 * SECOND)
    acknowledged = session.ledgers["broker"].acknowledged  # type: ignore[attr-defined]
    names = {(each.client, "/" in each.value) for each in acknowledged}
    assert names == {("c1", False), ("c2", True)}
