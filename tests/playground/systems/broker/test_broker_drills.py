"""Drills reach the rare states of replication."""

from __future__ import annotations

from collections.abc import Callable

import pytest
from helpers.broker.drilled import Drilled

from algorithms.broker import rules
from playground.session.language.steps import StepAction
from playground.session.language.values import Named, OnNodes
from playground.session.planted_bugs.mutation import Mutation, planted
from playground.systems.broker.drills import DRILLS, Drill, together


@pytest.mark.parametrize("write", dict.fromkeys(DRILLS))
def test_correct_brokers_pass_every_drill(write: Callable[[Drill], None]) -> None:
    cluster = Drilled()
    cluster.drill(write)
    assert cluster.failed() == {}


def test_a_lost_first_batch_shows_a_leader_that_accepts_any_first_sequence() -> None:
    target = "algorithms.broker.log.producers:_first_verdict"
    with planted(Mutation("any", "", "", "", rules.REFUSE_BATCH, target, "batch.base_sequence == 0", "True", ())):
        cluster = Drilled()
        cluster.drill(Drill.lose_a_batch)
    assert "lost-write" in cluster.failed()


def test_two_sequences_together_keep_their_own_times() -> None:
    a, b, c, d = (OnNodes("restart", (Named(each),)) for each in "abcd")
    merged = together((StepAction(a), StepAction(b, 30)), (StepAction(c, 10), StepAction(d, 25)))
    assert merged == (StepAction(a), StepAction(c, 10), StepAction(b, 20), StepAction(d, 5))
