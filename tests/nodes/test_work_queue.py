"""A server with a capacity obeys queueing theory, and faults reach its queue."""

from math import log
from statistics import mean

import pytest
from helpers.tiers import cases

from algorithms.machine import Received, Record, Send
from algorithms.units import MS, SECOND
from nodes.faults import Calm, Constant, Kill, Pause, Restart, Resume, SetCapacity, StopService
from nodes.losses import SERVICE_STOPPED, SHED, WENT_DOWN
from nodes.observation import Lost
from nodes.random_streams import RandomStream
from nodes.work import AFTER_ALL_WORK, NO_LIMIT, ONE_COPY, Cost, Prices, WorkQueue
from nodes.world import World

CAPACITY = 100
JOB = SECOND // CAPACITY


class Task(Record, frozen=True):
    sent: int
    cost: Cost = ONE_COPY


class Pulse(Record, frozen=True):
    sent: int


class TaskDone(Record, frozen=True):
    sent: int


class Server:
    """Notes how long each message took, and acknowledges a task that did not wait."""

    def __init__(self):
        self.took = []

    def handle(self, event, now):
        if type(event) is not Received:
            return []
        message = event.message
        self.took.append(now - message.sent)
        return [Send("c1", TaskDone(message.sent))] if type(message) is Task and not message.cost.waits else []


def own_cost(task, context):
    return task.cost


def after_work(message, context):
    return AFTER_ALL_WORK


def world_with(seed=1, **options):
    world = World(seed, Constant(0))
    prices = Prices({Task: own_cost}, {TaskDone: after_work})
    world.add_node("n1", {"s": Server}).work["s"] = WorkQueue(CAPACITY, prices, RandomStream(seed), **options)
    world.add_node("c1", {"s": Server})
    world.start()
    return world


def burst(world, count, cost=ONE_COPY):
    for _ in range(count):
        world.tell("n1", "s", Task(world.now, cost))
    world.run_until(world.now)


def took(world, node="n1"):
    return world.machine(node, "s").took


def losses(world):
    reasons = []
    world.add_observer(lambda seen: type(seen) is Lost and reasons.append(seen.reason))
    return reasons


@pytest.mark.parametrize("seed", cases(quick=[1], long=range(2, 6)))
@pytest.mark.parametrize(("is_exponential", "variance"), [(True, 1), (False, 1 / 12)], ids=["M/M/1", "M/G/1"])
@pytest.mark.parametrize("utilization", [0.3, 0.7])
def test_one_server_agrees_with_queueing_theory(utilization, is_exponential, variance, seed):
    world = world_with(seed, is_exponential=is_exponential)
    arrivals = RandomStream(seed, "arrivals")
    lengths = []  # Poisson arrivals see the averages over time.
    for _ in range(20_000):
        world.run_until(world.now + round(-log(1 - arrivals.random()) * JOB / utilization))
        lengths.append(len(world.node("n1").work["s"].jobs))
        burst(world, 1)

    rate = len(took(world)) / world.now
    latency = mean(took(world))
    assert mean(map(bool, lengths)) == pytest.approx(rate * JOB, rel=0.04)  # The utilization law.
    assert mean(lengths) == pytest.approx(rate * latency, rel=0.04)  # Little's law.
    # Pollaczek and Khinchine. With exponential times, that is the 1 / (1 - utilization) of M/M/1.
    assert latency == pytest.approx(JOB * (1 + utilization * (1 + variance) / (2 * (1 - utilization))), rel=0.1)


def test_a_free_message_overtakes_the_queue():
    world = world_with()
    burst(world, 10)
    world.tell("n1", "s", Pulse(0))
    world.run_until(0)
    assert took(world) == [0]


def test_an_acknowledgement_waits_for_the_work_that_it_confirms():
    world = world_with()
    burst(world, 1, Cost(copies=10))
    world.run_until(SECOND)
    assert took(world) == [0]
    assert 5 * JOB <= took(world, "c1")[0] <= 15 * JOB


def test_a_request_that_would_wait_too_long_is_dropped_and_still_counts_as_asked():
    world = world_with(shed_after=5 * JOB)
    reasons = losses(world)
    burst(world, 20)
    world.run_until(SECOND)
    assert len(took(world)) == 6  # They had 0 to 5 jobs before them.
    assert reasons == [SHED] * 14
    assert world.node("n1").work["s"].time_for_copies == 20 * JOB


@pytest.mark.parametrize(("fault", "reason"), [(Kill("n1"), WENT_DOWN), (StopService("n1", "s"), SERVICE_STOPPED)])
def test_queued_work_ends_with_its_process(fault, reason):
    world = world_with()
    reasons = losses(world)
    burst(world, 5)
    world.inject(fault)
    world.inject(Restart("n1"))
    burst(world, 1)
    world.run_until(SECOND)
    assert reasons == [reason] * 5
    assert len(took(world)) == 1


def test_a_paused_server_does_no_work():
    world = world_with()
    burst(world, 50)
    world.inject(Pause("n1"))
    world.run_until(SECOND)
    assert len(world.node("n1").queued_packets()) == 50
    world.inject(Resume("n1"))
    world.run_until(2 * SECOND)
    assert took(world)[-1] - SECOND == pytest.approx(49 * JOB, rel=0.15)


@pytest.mark.parametrize(("repair", "longest"), [(Calm(), 15 * JOB), (SetCapacity("n1", NO_LIMIT), 0)])
def test_a_new_capacity_applies_to_the_work_that_waits(repair, longest):
    world = world_with()
    world.inject(SetCapacity("n1", 1))
    burst(world, 10)
    world.run_until(100 * MS)
    assert not took(world)
    world.inject(repair)
    world.run_until(world.now + longest)
    assert len(took(world)) == 10
