"""Zab's properties in worlds full of faults, by seed; and the recovery afterwards."""

from __future__ import annotations

from random import Random

import pytest
from helpers.keeper.zab_schedule import Schedule
from helpers.keeper.zab_world import Chaos
from helpers.tiers import cases

from nodes.faults import Calm, Fault, LyingDisk, PowerLoss, WipeDisk

SIZES = ((1, 0), (2, 0), (3, 0), (3, 1), (5, 0), (5, 2), (7, 0), (4, 0))
"""Voters and observers."""


@pytest.mark.parametrize("seed", cases(quick=[0, 3], slow=[1, 4], long=[2, 5, 6, 7]))
def test_whatever_happens_every_server_delivers_a_prefix_of_one_sequence(seed: int) -> None:
    """Clocks, links and disks fail; afterwards there is one leader, and all servers have all transactions."""
    chaos = Chaos(seed, *SIZES[seed % len(SIZES)])
    chaos.run(12)
    chaos.calm_down()
    assert chaos.laws.order


@pytest.mark.parametrize("seed", cases(quick=range(5), long=range(5, 10)))
def test_no_order_of_events_breaks_a_law(seed: int) -> None:
    """Packets arrive and timers run out in any order."""
    Schedule(*((3, 0), (2, 0), (5, 0), (3, 1), (4, 0))[seed % 5]).run(Random(seed).randbytes(6_000))


def test_schedules_also_let_transactions_commit() -> None:
    schedule = Schedule(3)
    for seed in range(6):
        schedule.run(Random(seed).randbytes(4_000))
    assert len(schedule.laws.order) > 20
    assert len(schedule.laws.established) > 3


class Lies(Chaos):
    """Disks that lose synced writes, and some that lose everything."""

    lawful = False

    def a_fault(self) -> Fault:
        node = self.rng.choice(self.names)
        what = self.rng.random()
        if what < 0.15:
            return LyingDisk(node)
        if what < 0.25:
            return PowerLoss(node)
        return WipeDisk(node) if what < 0.3 and not self.world.node(node).up else super().a_fault()


@pytest.mark.parametrize("seed", cases(quick=[2], slow=[3], long=[0, 1, 4, 5, 6, 7]))
def test_disks_that_lie_lose_data_and_crash_no_server(seed: int) -> None:
    """Committed transactions may be lost. But all servers keep running, and agree on the rest."""
    lies = Lies(seed, *SIZES[seed % len(SIZES)])
    lies.run(12)
    lies.world.inject(Calm())
    lies.run(6, faults=False)
    lies.world.run_until(lies.world.now + 1_000_000)
    assert all(lies.running(name).zab.serves for name in lies.names)
    assert len({lies.running(name).zab.state.last_committed for name in lies.names}) == 1


def test_a_server_that_does_not_take_part_is_not_missed() -> None:
    chaos = Chaos(7, 3)
    chaos.world.run_until(1_000_000)
    chaos.run(1, faults=False)
    delivered = len(chaos.laws.order)
    leader = next(name for name in chaos.names if chaos.running(name).zab.leads)
    other = next(name for name in chaos.names if name != leader)
    chaos.world.end(chaos.world.node(other), "killed")
    chaos.run(1, faults=False)
    assert len(chaos.laws.order) > delivered
