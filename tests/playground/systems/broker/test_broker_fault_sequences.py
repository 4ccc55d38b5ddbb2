"""Fault sequences reach the rare states of replication."""

from __future__ import annotations

from collections.abc import Callable

import pytest
from helpers.broker.checked_brokers import CheckedBrokers
from msgspec.structs import replace

from algorithms.broker import rules
from algorithms.units import SECOND
from playground.model.steps import StepAction
from playground.model.values import Named, OnNodes
from playground.nemesis.drawing import draw
from playground.nemesis.picker import Picker
from playground.scripts.files.scenario import load
from playground.system_api.planted_bugs.mutation import Mutation, planted
from playground.systems.broker.faults.kinds import BrokerFaults
from playground.systems.broker.faults.sequences import (
    SEQUENCE_KINDS,
    SEQUENCES,
    FaultSequence,
    FaultsWithSequences,
    together,
)
from playground.systems.broker.workload import BrokerWorkload

pytestmark = pytest.mark.slow


@pytest.mark.parametrize("write", dict.fromkeys(SEQUENCES))
def test_correct_brokers_pass_every_fault_sequence(write: Callable[[FaultSequence], None]) -> None:
    cluster = CheckedBrokers()
    cluster.sequence(write)
    assert cluster.failed() == {}


def test_a_lost_first_batch_shows_a_leader_that_accepts_any_first_sequence() -> None:
    target = "algorithms.broker.log.producers:_first_verdict"
    with planted(Mutation("any", "", "", "", rules.REFUSE_BATCH, target, "batch.base_sequence == 0", "True", ())):
        cluster = CheckedBrokers()
        cluster.sequence(FaultSequence.lose_a_batch)
    assert "lost-write" in cluster.failed()


def test_a_move_to_a_laggard_shows_a_controller_that_waits_only_for_added_replicas() -> None:
    target, old = "algorithms.broker.controller.partitions:finished", "for replica in target):"
    with planted(Mutation("added", "", "", "", rules.REASSIGN, target, old, "for replica in record.adding):", ())):
        cluster = CheckedBrokers()
        cluster.sequence(FaultSequence.move_to_a_laggard)
    assert "before all the new replicas are in sync" in cluster.failed()["lemmas"]


def draws_sequences(without: str = "", fixed: tuple[str, ...] = (), stated: tuple[str, ...] = ()) -> bool:
    scenario = load("broker-random-chaos")
    assert scenario.chaos is not None
    kinds = tuple(each for each in scenario.chaos.kinds if each != without)
    chaos = replace(scenario.chaos, profile="rounds", kinds=kinds, fixed=fixed, stated=stated)
    return any("drills=" in each for seed in range(4) for each in draw(chaos, scenario.spec, "", seed)[0].settings)


def test_fault_sequences_are_drawn_only_if_the_scenario_permits_their_faults() -> None:
    assert draws_sequences()
    assert draws_sequences(without="skew")
    assert not any(draws_sequences(without=each) for each in SEQUENCE_KINDS)
    assert not draws_sequences(fixed=("victims",))
    assert not draws_sequences(stated=("longest",))


def test_a_fault_sequence_ends_within_the_time_for_faults() -> None:
    session, scenario = CheckedBrokers().session, load("broker-random-chaos")
    assert scenario.chaos is not None
    session.spec = replace(session.spec, workload=BrokerWorkload(drills=100))
    chaos = replace(scenario.chaos, profile="rounds", start=session.world.now)
    drawn, times = replace(draw(chaos, scenario.spec, "", 1)[0], duration=SECOND), []
    for seed in range(20):
        swarm = Picker(chaos, drawn, seed, session.spec, ())
        faults = FaultsWithSequences(BrokerFaults("broker", partitions=2))
        swarm.session = session
        faults.begin(swarm)
        times.append(sum(each.delay for each in faults.actions("elect", 0, swarm)))
    assert 0 < max(times) <= SECOND


def test_two_sequences_together_keep_their_own_times() -> None:
    a, b, c, d = (OnNodes("restart", (Named(each),)) for each in "abcd")
    merged = together((StepAction(a), StepAction(b, 30)), (StepAction(c, 10), StepAction(d, 25)))
    assert merged == (StepAction(a), StepAction(c, 10), StepAction(b, 20), StepAction(d, 5))
