"""Random faults on a keeper disturb the sessions of its clients."""

from __future__ import annotations

import pytest
from helpers.fault_schedules import cluster, drawn, must_be_one_fault_kind, must_be_sentences

from playground.language import write_step
from playground.nemesis.subject import kinds_for
from playground.systems.keeper.faults.kinds import KeeperFaults

KEEPER = cluster("keeper")


@pytest.mark.parametrize("kind", KeeperFaults.kinds)
def test_a_fault_schedule_may_consist_of_one_kind_of_fault(kind: str) -> None:
    must_be_one_fault_kind(drawn(KEEPER, 1, kind))


def test_only_a_keeper_has_sessions_to_disturb() -> None:
    assert not set(kinds_for(cluster("raft", "ring", "broker"))) & set(KeeperFaults.kinds)
    actions = [write_step(line.step) for line in drawn(KEEPER, 3)]
    for word in ("pause c", "kill c", "keeper: reconnect on c", "keeper: close session on c"):
        assert any(word in each for each in actions), word


def test_the_voters_of_a_keeper_are_fixed() -> None:
    assert "transfer" not in kinds_for(KEEPER)
    assert "members" not in kinds_for(KEEPER)


def test_every_line_of_a_fault_schedule_can_be_parsed() -> None:
    must_be_sentences(drawn(KEEPER, 1))
