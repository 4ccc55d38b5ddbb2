"""What `--each-fault` says stays down, held against the arithmetic of quorums and against what the runs have served.

A seed draws a design and some of its faults. Only the places of the replicas are read from the cluster.
"""

from random import Random

import pytest
from helpers.tiers import cases

from algorithms.ring.table import placement
from algorithms.units import SECOND
from playground.experiments.each_fault.effects import Effect
from playground.runner.run import Run
from playground.scripts.files.scenario import script_scenario
from playground.scripts.files.single_fault import SingleFault, fault_duration, single_faults
from playground.systems.broker.lookup import brokers, newest_image
from playground.systems.ring.lookup import table

FAULTS = 2
"""Of each design."""
PRODUCTION_EVERY = 8
"""Seeds. Real timeouts make a run ten times as long."""


class Trial:
    """One fault of a design. It begins as a calm cluster, whose replicas have their places."""

    def __init__(self, script, fault, seed, zones):
        scenario = script_scenario(script, "t.chaos", "t.chaos", [fault.setting])
        self.told = f"{script}\n{fault}"
        self.fault = fault
        self.nodes = scenario.spec.nodes
        self.service = scenario.spec.services[0].name
        self.hit = {*self.nodes["abc".index(fault.target) :: zones]} if fault.is_zone else {fault.target}
        self.rest = {*self.nodes} - self.hit
        self.sides = [self.rest, self.hit] if fault.kind == "isolate" else [self.rest]
        self.duration = fault_duration(scenario.spec)
        self.run = Run.of(scenario, seed)
        self.world = self.run.session.world
        self.run.play_to(SECOND - 1)
        self.late = range(SECOND + self.duration * 3 // 4, SECOND + self.duration - 1)

    def effect(self):
        effect = Effect(self.fault, self.service, self.run.play().result(), self.duration)
        assert not effect.is_undecided, self.told
        return effect


def trials(seed, random, service, nodes, settings):
    zones = random.choice([0, 2, 3])
    lines = ["use production"] if seed % PRODUCTION_EVERY == 0 else []
    settings = {"services": f'["{service}"]', "nodes": nodes, "zones": zones, **settings}
    script = "\n".join([*lines, *(f"set {key}={value}" for key, value in settings.items())])
    faults = single_faults(script_scenario(script, "t.chaos", "t.chaos", ["fault=none"]).spec)
    return (Trial(script, fault, seed, zones) for fault in random.sample(faults, FAULTS))


# ---------------------------------------------------------------- Kafka


def can_be_down(trial, replicas, minimum, controllers, broker_nodes):
    """Whether a partition stays down, as the set of the answers that are right."""
    needed = min(minimum, len(replicas))
    for side in trial.sides:
        if 2 * len(side & controllers) > len(controllers) and side & broker_nodes:
            return {len(side & replicas) < needed}
    # No broker learns of another leader or other in-sync replicas, so a write needs all replicas.
    is_torn = not any(replicas <= side for side in trial.sides)
    if trial.fault.kind != "shut down":
        return {is_torn}
    # A broker hands over before its own controller stops. In a zone, another controller may stop sooner.
    is_too_small = len(trial.rest & replicas) < needed
    return {is_too_small} if len(trial.hit) == 1 else {is_too_small, is_torn}


def high_watermarks(trial, at):
    trial.run.play_to(at)
    states = brokers(trial.world, "broker").items()
    return {(key, name): each.high_watermark for name, state in states for key, each in state.replicas.items()}


@pytest.mark.parametrize("seed", cases(slow=[1], long=range(2, 100)))
def test_kafka_stays_down_where_replicas_or_controllers_are_too_few(seed):
    random = Random(seed)
    nodes = random.randint(1, 7)
    controllers = random.randint(1, min(nodes, 5))
    is_separate = controllers < nodes and random.random() < 0.3
    most = min(4, nodes - controllers if is_separate else nodes)
    minimum = random.randint(1, min(3, most))
    settings = {
        "broker.controllers": controllers,
        "broker.separate_controllers": str(is_separate).lower(),
        "num.partitions": random.randint(1, 4),
        "default.replication.factor": random.randint(1, most),
        "offsets.topic.replication.factor": random.randint(1, most),
        "min.insync.replicas": minimum,
    }
    for trial in trials(seed, random, "broker", nodes, settings):
        voters = {*trial.nodes[:controllers]}
        broker_nodes = {*trial.nodes[controllers if is_separate else 0 :]}
        placed = {key: {*each.replicas} for key, each in newest_image(trial.world, "broker").partitions.items()}
        before = high_watermarks(trial, trial.late.start)
        after = high_watermarks(trial, trial.late.stop)
        grown = {key for (key, node), offset in after.items() if offset > before.get((key, node), 0)}
        effect = trial.effect()
        assert effect.lost == 0, trial.told
        for key, replicas in placed.items():
            if key.topic == "orders":
                name = f"orders/{key.partition}"
                is_down = any(
                    each.work == "writes" and name in (each.shards or [name]) for each in effect.unavailabilities
                )
            elif broker_nodes.isdisjoint(set().union(*trial.sides)):  # Without any broker, only the writes are named.
                continue
            else:
                is_down = "commits" in effect.stopped
            assert is_down in can_be_down(trial, replicas, minimum, voters, broker_nodes), (trial.told, key)
            # Clients may stay with an isolated leader: in vain, or with success if it has all replicas on its side.
            if is_down:
                assert key not in grown or any(replicas <= side for side in trial.sides), (trial.told, key)
            elif trial.fault.kind != "isolate":
                has_nothing_to_commit = key.topic != "orders" and not grown
                assert key in grown or has_nothing_to_commit, (trial.told, key)


@pytest.mark.slow
def test_brokers_go_on_while_their_only_controller_is_isolated_and_fences_them_all():
    script = 'set services=["broker"]\nset nodes=4\nset controllers=1\nset separate_controllers=true'
    effect = Trial(script, SingleFault("isolate", "n1"), seed=1, zones=0).effect()
    assert (effect.figures.availability, effect.unavailabilities) == (100, [])


# ---------------------------------------------------------------- etcd and Cassandra


def etcd(seed, random, nodes):
    """Each trial, with the sets of servers that keep some data, and how many of them a write and a read need."""
    for trial in trials(seed, random, "raft", nodes, {}):
        yield trial, [{*trial.nodes}], nodes // 2 + 1, nodes // 2 + 1


def cassandra(seed, random, nodes):
    n = random.randint(1, min(nodes, 5))
    levels = {"ONE": 1, "QUORUM": n // 2 + 1, "ALL": n}
    write, read = random.choices(list(levels), k=2)
    settings = {"ring.n": n, "ring.w": write, "ring.r": read, "workload.ring.get": 1}
    settings |= {"ring.sloppy_quorum": "false", "ring.remove_dead_after": "0s"}
    for trial in trials(seed, random, "ring", nodes, settings):
        ring = placement(table(trial.world, "ring").members, trial.run.scenario.spec.services[0].settings)
        yield trial, [{*ring.preference_list_at(at, n)} for at in range(len(ring.bounds))], levels[write], levels[read]


@pytest.mark.parametrize("system", [etcd, cassandra])
@pytest.mark.parametrize("seed", cases(slow=[1], long=range(2, 50)))
def test_etcd_and_cassandra_stay_down_where_no_side_has_a_quorum(seed, system):
    random = Random(seed)
    for trial, groups, write, read in system(seed, random, random.randint(1, 7)):
        left = [max(len(side & group) for side in trial.sides) for group in groups]
        effect = trial.effect()
        said = {each.work: len(each.shards) or len(groups) for each in effect.unavailabilities}
        assert said.get("writes", 0) == sum(count < write for count in left), trial.told
        assert said.get("reads", 0) == sum(write <= count < read for count in left), trial.told
        requests = trial.run.experiences()[trial.service].requests
        served = [each.is_served for each in requests if each.began in trial.late]
        if max(left) < min(write, read):
            assert not any(served), trial.told
        elif max(left) < max(write, read):
            assert not all(served), trial.told
        elif not said:  # Clients go on asking a silent server now and then, and none that refuses them.
            assert any(served), trial.told
            assert all(served) or trial.fault.kind in ("pause", "isolate"), trial.told
