"""Random faults on brokers move partitions, shut brokers down, and make members join and leave a group."""

from __future__ import annotations

import pytest
from helpers.fault_schedules import cluster, commands, drawn, must_be_one_fault_kind, must_be_sentences
from hypothesis import given, settings
from hypothesis import strategies as st

from algorithms.broker.commands import Consume, CreateTopic
from playground.language import write_command
from playground.model.line import Line
from playground.model.steps import At
from playground.model.values import Ask, OnNodes
from playground.systems.broker.faults.kinds import BrokerFaults
from playground.systems.broker.language.verbs import Reassign
from playground.systems.servers.language.verbs import ShutDown

BROKERS = cluster("broker")
CONSUMES = Ask(Consume(("orders",), "g"), "c1")


def alone(kind: str, *requests: Ask) -> tuple[Line, ...]:
    return drawn(BROKERS, 1, kind, requests=requests or (CONSUMES,))


def moves(lines: tuple[Line, ...]) -> list[Reassign]:
    return [each.request for each in commands(lines) if isinstance(each, Ask) and isinstance(each.request, Reassign)]


@pytest.mark.parametrize("kind", BrokerFaults("broker").kinds)
def test_a_fault_schedule_may_consist_of_one_kind_of_fault(kind: str) -> None:
    must_be_one_fault_kind(alone(kind))


@pytest.mark.slow
@settings(max_examples=5)
@given(st.integers(0, 10**6))
def test_every_line_of_a_fault_schedule_can_be_parsed(seed: int) -> None:
    must_be_sentences(drawn(BROKERS, seed, requests=(CONSUMES,)))


def test_a_broker_that_shuts_down_is_restarted() -> None:
    for line in alone("shut-down"):
        assert isinstance(line.step, At)
        stop, start = (action.command for action in line.step.actions)
        assert isinstance(stop, Ask)
        assert isinstance(stop.request, ShutDown)
        assert start == OnNodes("restart", (stop.request.server,))


def test_only_members_of_the_group_leave_it_and_they_come_back() -> None:
    for line in alone("leave-group"):
        assert isinstance(line.step, At)
        texts = [write_command(action.command) for action in line.step.actions]
        assert texts == ["broker: consume stop on c1", "broker: consume orders --group g on c1"]


def test_partitions_move_to_as_many_brokers_as_they_have_replicas() -> None:
    found = moves(alone("reassign"))
    assert {len(set(each.replicas)) for each in found} == {3}
    assert {each.partition.partition for each in found} == set(range(6))


def test_no_partition_moves_to_a_separate_controller() -> None:
    spec = cluster("broker", controllers=1, separate_controllers=True)
    found = moves(drawn(spec, 1, "reassign"))
    assert {who.name for each in found for who in each.replicas} == {*spec.nodes[1:]}


def test_the_topic_is_the_one_that_the_steps_create() -> None:
    found = moves(alone("reassign", Ask(CreateTopic("payments", 2, 4))))
    assert {len(set(each.replicas)) for each in found} == {4}
    assert {(each.partition.topic, each.partition.partition) for each in found} == {("payments", 0), ("payments", 1)}
