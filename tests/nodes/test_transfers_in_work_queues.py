"""Data transfers share a server's capacity with its requests, and a throttle limits their rate."""

from statistics import mean

import pytest
from helpers.tiers import cases

from algorithms.machine import Received, Record
from algorithms.units import SECOND
from nodes.faults import Constant, Kill, Restart, SetCapacity
from nodes.random_streams import RandomStream
from nodes.work import AFTER_ALL_WORK, NO_LIMIT, ONE_COPY, PASSING_ON, Cost, Prices, WorkQueue
from nodes.world import World

CAPACITY = 100


class Priced(Record, frozen=True):
    name: str
    sent: int
    cost: Cost


class Receiver:
    def __init__(self):
        self.handled = []

    def handle(self, event, now):
        if type(event) is Received:
            self.handled.append((event.message, now))
        return []


def own_cost(message, context):
    return message.cost


def world_with(seed=1, throttle=0):
    world = World(seed, Constant(0))
    queue = WorkQueue(CAPACITY, Prices({Priced: own_cost}, {}), RandomStream(seed), throttle=throttle)
    world.add_node("n1", {"s": Receiver}).work["s"] = queue
    world.start()
    return world


def send(world, name, cost):
    world.tell("n1", "s", Priced(name, world.now, cost))
    world.run_until(world.now)


def chunk_of(replicas):
    return Cost(bulk=PASSING_ON * replicas, waits_for_bulk=True)


def handled(world, name):
    return [(message.sent, at) for message, at in world.machine("n1", "s").handled if message.name == name]


def stream_beside_requests(utilization, throttle=0, seed=1):
    """Return the time for 5,000 replicas, and the mean latency of the requests until then."""
    world = world_with(seed, throttle)
    arrivals = RandomStream(seed, "arrivals")
    send(world, "chunk", chunk_of(5_000))
    while not handled(world, "chunk"):
        send(world, "request", ONE_COPY)
        world.run_until(world.now + round(arrivals.exponential() * SECOND / (utilization * CAPACITY)))
    ((_, done_at),) = handled(world, "chunk")
    return done_at / SECOND, mean(at - sent for sent, at in handled(world, "request"))


@pytest.mark.parametrize("seed", cases(quick=[1], long=range(2, 6)))
@pytest.mark.parametrize(("utilization", "share"), [(0.05, 0.95), (0.3, 0.7), (0.8, 0.5)])
def test_a_transfer_gets_the_idle_time_and_at_least_half_of_the_server(utilization, share, seed):
    time, _ = stream_beside_requests(utilization, seed=seed)
    assert time == pytest.approx(5_000 * PASSING_ON / (share * CAPACITY), rel=0.06)


@pytest.mark.slow
def test_a_lower_throttle_takes_proportionally_longer_and_delays_requests_less():
    _, unlimited_latency = stream_beside_requests(0.6)
    fast_time, fast_latency = stream_beside_requests(0.6, throttle=150)
    slow_time, slow_latency = stream_beside_requests(0.6, throttle=50)
    assert (fast_time, slow_time) == pytest.approx((5_000 / 150, 5_000 / 50), rel=0.05)
    assert slow_latency < fast_latency < unlimited_latency


@pytest.mark.parametrize("seed", cases(quick=[1, 2], long=range(3, 20)))
def test_a_server_never_does_more_work_than_its_capacity(seed):
    world = world_with(seed)
    rng = RandomStream(seed, "mix")
    for number in range(600):
        send(world, f"job {number}", ONE_COPY if rng.random() < 0.7 else chunk_of(1 + rng.below(30)))
        world.run_until(world.now + rng.below(10_000))

    done = [message.cost for message, _ in world.machine("n1", "s").handled]
    work = sum(cost.copies + cost.bulk for cost in done)
    assert work == pytest.approx(CAPACITY * world.now / SECOND, rel=0.06)  # Job times vary around their mean.


def test_an_acknowledgement_waits_for_earlier_transfers_and_keeps_its_order():
    world = world_with()
    send(world, "unconfirmed", Cost(bulk=50))
    send(world, "first", AFTER_ALL_WORK)
    send(world, "second", AFTER_ALL_WORK)
    world.run_until(SECOND)
    names = [message.name for message, _ in world.machine("n1", "s").handled]
    assert names == ["unconfirmed", "first", "second"]
    assert handled(world, "first")[0][1] == pytest.approx(50 * SECOND / CAPACITY, rel=0.15)


def test_a_repetition_of_queued_data_costs_nothing():
    world = world_with()
    for _ in range(2):
        send(world, "chunk", chunk_of(500))
    world.run_until(3 * SECOND)
    (_, first_at), (_, second_at) = handled(world, "chunk")
    assert second_at - first_at < SECOND / CAPACITY


def test_lifting_the_capacity_also_lifts_the_throttle():
    world = world_with(throttle=1)
    send(world, "chunk", chunk_of(500))
    world.run_until(SECOND)
    assert not handled(world, "chunk")
    world.inject(SetCapacity("n1", NO_LIMIT))
    world.run_until(world.now + SECOND // 10)
    assert handled(world, "chunk")


def test_a_restart_discards_unfinished_transfers():
    world = world_with()
    send(world, "chunk", chunk_of(500))
    world.inject(Kill("n1"))
    world.inject(Restart("n1"))
    send(world, "acknowledgement", AFTER_ALL_WORK)
    world.run_until(3 * SECOND)
    assert not handled(world, "chunk")
    assert handled(world, "acknowledgement")[0][1] < SECOND / CAPACITY
