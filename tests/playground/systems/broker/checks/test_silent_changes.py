"""The checks visit only changed replicas, and still notice a change that no message or effect of its turn names."""

import copy
import pickle
from functools import partial

import pytest
from helpers.measured import SECOND, scenario_of

from algorithms.broker.replica import Delayed, ProduceWritten
from algorithms.machine import CancelTimer, TimerFired
from nodes.observation import Turn
from playground.checks import never
from playground.runner.run import Run
from playground.systems.broker.changed_replicas import ChangedReplicas
from playground.systems.broker.checks import BrokerChecker
from playground.systems.broker.checks.coordination import ServiceInvariants
from playground.systems.broker.lookup import brokers

pytestmark = pytest.mark.slow


class Cluster:
    """A stopped simulation, with a broker's `state` and a `replica` that it leads and has committed records in."""

    def __init__(self):
        run = Run(scenario_of('set services=["broker"]\nset topic.orders.partitions=9\nwait 9s'), 1)
        run.play_to(2 * SECOND)
        self.spec = run.session.spec
        self.world = run.session.world
        self.state, self.replica = next(
            (state, replica)
            for state in brokers(self.world, "broker").values()
            for replica in state.replicas.values()
            if replica.leading is not None and replica.high_watermark
        )

    def unrelated_turn(self, checker):
        checker.observe(Turn(self.world.now, self.state.name, "broker", TimerFired("nothing"), ()))

    def failed(self, checker):
        return [result.name for result in checker.results(self.world, never) if result.verdict == "fail"]


@pytest.fixture
def cluster():
    return Cluster()


def test_a_high_watermark_that_is_too_low_for_one_turn_is_caught(cluster):
    checker = BrokerChecker(cluster.world, "broker", cluster.spec.services[0].settings, cluster.spec.clients)
    cluster.unrelated_turn(checker)
    assert "high-watermark" not in cluster.failed(checker)
    for step in (-1, 1):
        cluster.replica.high_watermark += step
        cluster.unrelated_turn(checker)
    assert "high-watermark" in cluster.failed(checker)


@pytest.mark.parametrize("in_place", [False, True])
def test_a_request_that_waits_without_a_timer_is_caught(cluster, in_place):
    for replica in cluster.state.replicas.values():
        if replica.leading is not None:
            replica.leading.delayed = []
    cluster.world.node(cluster.state.name).timers.pop(("broker", "expire"), None)
    checker = ServiceInvariants(cluster.world, "broker")
    cluster.unrelated_turn(checker)
    assert not cluster.failed(checker)

    waiting = Delayed(offset=10**6, deadline=SECOND, then=ProduceWritten(0, cluster.replica.partition, 0))
    if in_place:
        cluster.replica.leading.delayed.append(waiting)
        checker.look(cluster.world)
    else:
        cluster.replica.leading.delayed = [waiting]
    cluster.unrelated_turn(checker)
    assert cluster.failed(checker) == ["lemmas"]


@pytest.mark.parametrize("ending", ["fires", "is cancelled", "was never set"])
def test_a_long_poll_whose_timer_is_not_running_is_caught(cluster, ending):
    checker = ServiceInvariants(cluster.world, "broker")
    cluster.unrelated_turn(checker)
    assert not cluster.failed(checker)

    (client, number), parked = next(iter(cluster.state.parked.items()))
    timer = f"fetch {client} {number}"
    turn = partial(Turn, cluster.world.now, cluster.state.name, "broker")
    if ending == "fires":
        del cluster.world.node(cluster.state.name).timers["broker", timer]
        checker.observe(turn(TimerFired(timer), ()))
    elif ending == "is cancelled":
        checker.observe(turn(TimerFired("nothing"), (CancelTimer(timer),)))
    else:
        cluster.state.parked[client, -1] = parked
        cluster.unrelated_turn(checker)
    assert cluster.failed(checker) == ["lemmas"]


def test_each_observer_gets_each_changed_replica_once_in_the_order_of_the_broker(cluster):
    replicas = list(cluster.state.replicas.values())
    observers = ChangedReplicas(), ChangedReplicas()
    for observer in observers:
        assert observer.take(cluster.state) == replicas

    for replica in (replicas[2], replicas[0], replicas[2]):
        replica.leader_epoch += 1
    for observer in observers:
        assert observer.take(cluster.state) == [replicas[0], replicas[2]]
        assert not observer.take(cluster.state)


def test_copying_a_replica_changes_neither_the_original_nor_the_copy(cluster):
    count = cluster.state.changes.count
    copy.copy(cluster.replica)
    restored = pickle.loads(pickle.dumps(cluster.state))
    assert cluster.state.changes.count == restored.changes.count == count

    restored.replicas[cluster.replica.partition].leading.proposed = ()
    assert restored.changes.since(count) == [cluster.replica.partition]
    assert not cluster.state.changes.since(count)
