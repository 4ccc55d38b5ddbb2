"""A fault schedule is determined by its seed, contains every kind of fault, and stays within the fault model of
consensus."""

from __future__ import annotations

from itertools import islice, pairwise, permutations

import pytest
from helpers.fault_schedules import (
    SERVERS,
    cluster,
    commands,
    concerned,
    drawn,
    must_be_one_fault_kind,
    must_be_sentences,
)
from hypothesis import given, settings
from hypothesis import strategies as st

from playground.io.ranges import CENTURY
from playground.model.steps import At
from playground.model.values import Named, OnNodes
from playground.nemesis.fault_kinds import LISTED, OF_ALL
from playground.nemesis.profiles import Chaos
from playground.nemesis.schedule import uniform_faults
from playground.nemesis.subject import kinds_for

RAFT = cluster("raft")


def test_the_same_seed_draws_the_same_fault_schedule() -> None:
    assert drawn(RAFT, 7) == drawn(RAFT, 7)
    assert drawn(RAFT, 7) != drawn(RAFT, 8)


@pytest.mark.slow
@settings(max_examples=7, deadline=None)
@given(st.integers(0, 10**6), st.integers(1, 7))
def test_every_line_of_a_fault_schedule_is_a_sentence(seed: int, size: int) -> None:
    must_be_sentences(drawn(cluster("raft", servers=(*SERVERS, "n6", "n7")[:size]), seed))


@pytest.mark.slow
@given(st.integers(0, 10**6))
def test_a_server_whose_disk_lies_never_loses_power(seed: int) -> None:
    lines = drawn(RAFT, seed)
    liars, powerless = concerned(lines, "disk lie"), concerned(lines, "power-loss")
    assert not liars & powerless
    assert len(liars) <= 2


@pytest.mark.slow
@given(st.integers(0, 10**6))
def test_no_disk_is_ever_wiped(seed: int) -> None:
    assert not concerned(drawn(RAFT, seed), "disk wipe")


@pytest.mark.slow
def test_a_power_loss_names_its_node() -> None:
    """A selector could choose a node with a lying disk."""
    lines = [each for seed in range(30) for each in commands(drawn(RAFT, seed))]
    lost = [each for each in lines if isinstance(each, OnNodes) and each.fault == "power-loss"]
    assert lost
    assert all(isinstance(who, Named) for each in lost for who in each.nodes)


@given(st.integers(0, 10**6))
def test_a_fault_schedule_begins_and_ends_in_its_time(seed: int) -> None:
    chaos = Chaos(start=2_000_000, duration=10_000_000, kinds=kinds_for(RAFT))
    for line in uniform_faults(chaos, seed, RAFT):
        assert isinstance(line.step, At)
        assert chaos.start <= line.step.at < chaos.start + chaos.duration
        assert line.step.at + sum(action.delay for action in line.step.actions) <= chaos.start + chaos.duration


@pytest.mark.parametrize("kind", kinds_for(RAFT))
def test_every_kind_of_fault_can_be_had_alone(kind: str) -> None:
    must_be_one_fault_kind(drawn(RAFT, 1, kind))


def test_a_minute_has_faults_that_overlap() -> None:
    times = [line.step for line in drawn(RAFT, 1) if isinstance(line.step, At)]
    spans = [(step.at, step.at + sum(each.delay for each in step.actions)) for step in times]
    assert 100 < len(spans) < 220
    assert any(later[0] < earlier[1] for earlier, later in pairwise(spans))


def test_a_fault_schedule_of_a_century_begins_at_once() -> None:
    """Fault schedules are generated lazily."""
    endless_schedule = uniform_faults(Chaos(duration=int(CENTURY), kinds=kinds_for(RAFT)), 1, RAFT)
    assert tuple(islice(endless_schedule, 10)) == drawn(RAFT, 1)[:10]


# ---------------------------------------------------------------- which cluster suffers what


def test_a_system_that_adds_no_faults_has_those_of_nodes_and_links() -> None:
    assert kinds_for(cluster("synod")) == OF_ALL
    must_be_sentences(drawn(cluster("synod"), 1))


def test_a_primary_is_no_leader_that_a_fault_schedule_could_name() -> None:
    assert kinds_for(cluster("primary_backup")) == OF_ALL


def test_a_system_with_leaders_has_those_of_leaders_too() -> None:
    assert kinds_for(RAFT) == (*LISTED, "transfer", "members")
    assert kinds_for(cluster("paxos")) == kinds_for(RAFT)


def test_a_cluster_suffers_what_its_services_suffer_each_fault_once() -> None:
    kinds = kinds_for(cluster("raft", "ring", "paxos", "broker", "keeper"))
    assert len(set(kinds)) == len(kinds)
    assert {"transfer", "weight", "reassign", "reconnect"} <= set(kinds)


def test_the_order_of_the_services_changes_no_fault_schedule() -> None:
    """There is only one service with a leader here, because the first such service is the target."""
    schedules = [drawn(cluster(*systems), 3) for systems in permutations(("raft", "ring", "broker"))]
    assert schedules == schedules[:1] * 6
