"""The seed of a cluster decides the order of concurrent tasks, however a program opens it."""

import pytest
import trio

from nodes.host import SteppingClock
from nodes.host.batches import SCHEDULER
from playground import Cluster, Spec, open_cluster, run_simulated
from playground.cluster.session import Session


async def race():
    """The order of two tasks in each of 64 rounds. Two unseeded runs agree once in 2**64 times."""
    order = []

    async def racer(name):
        for _ in range(64):
            order.append(name)
            await trio.lowlevel.checkpoint()

    async with trio.open_nursery() as nursery:
        nursery.start_soon(racer, "a")
        nursery.start_soon(racer, "b")
    return order


async def in_open_cluster(seed):
    async with open_cluster(seed=seed, nodes=3):
        return await race()


async def in_opened(seed):
    async with Cluster(Session(Spec(), seed)).opened():
        return await race()


def run_with_the_clock(main, seed):
    return trio.run(main, seed, clock=SteppingClock())


@pytest.mark.parametrize("run", [run_simulated, run_with_the_clock])
@pytest.mark.parametrize("main", [in_open_cluster, in_opened])
def test_a_seed_has_one_order_of_tasks_and_trio_gets_its_own_back(run, main):
    trios_own = SCHEDULER["_r"]
    assert run(main, 7) == run(main, 7) != run(main, "another")
    assert SCHEDULER["_r"] is trios_own


def test_tasks_that_race_before_a_cluster_is_open_have_one_order_too():
    assert run_simulated(race) == run_simulated(race)
