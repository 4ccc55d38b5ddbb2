"""The work of meters and checkers grows no faster than the cluster or the run. A turn costs only what it changes."""

from functools import cache

import pytest
from helpers.call_order import calls
from helpers.cheap_runs import lean, to_last_step, unmeasured
from helpers.counted_work import work, work_by_file
from helpers.measured import SECOND, scenario_of

from algorithms.broker.messages import AlterPartitionRequest, FetchRequest
from algorithms.broker.messages.administration import PartitionAlteration
from algorithms.machine import Answer, Ok, Received, Send, SetTimer, TimerFired
from nodes.observation import Turn
from playground.health.bottlenecks import Bottleneck
from playground.health.causes import Reason
from playground.health.request_paths import RequestPaths
from playground.runner.run import Run
from playground.systems.broker.checks import BrokerChecker
from playground.systems.broker.checks.coordination import ServiceInvariants
from playground.systems.broker.lookup import brokers
from playground.systems.replicated.checks.agreement import Agreement

pytestmark = pytest.mark.slow

FEW = 20
FACTOR = 8
MANY = FACTOR * FEW
LINEAR = 1.25 * FACTOR
"""The most that linear work may grow by. The margin allows for the different course of the larger run."""


def broker_script(partitions, steps):
    return f'set services=["broker"]\nset topic.orders.partitions={partitions}\nset consumers=2\n{steps}'


def after_steps(script):
    """Return the run at its last step, before the final healing."""
    run = Run(scenario_of(script), 1)
    for _ in run.go_on():
        if run.script.next_at() is None:
            return run
    raise AssertionError("The script has no last step.")


@cache
def cluster(partitions):
    return after_steps(broker_script(partitions, "wait 2s"))


def work_of_run(partitions, steps):
    return work_by_file(Run(unmeasured(scenario_of(broker_script(partitions, steps))), 1).play)


# ---------------------------------------------------------------- meters


def paths_past_a_slow_disk(run):
    return RequestPaths(run.session.timelines["broker"].state(), [Bottleneck(Reason.SLOW_DISK, ("n2",), SECOND)])


def test_finding_the_obstacles_of_all_partitions_is_linear_in_the_partitions():
    def cost(partitions):
        run = cluster(partitions)
        return work(lambda: paths_past_a_slow_disk(run).obstacles("c1", ()))

    assert cost(MANY) <= LINEAR * cost(FEW)


def test_a_further_client_with_the_same_obstacles_costs_the_same_for_any_number_of_partitions():
    def cost(partitions):
        paths = paths_past_a_slow_disk(cluster(partitions))
        assert paths.obstacles("c1", ())
        return work(lambda: paths.obstacles("c2", ()))

    assert cost(MANY) == cost(FEW)


@pytest.mark.parametrize("steps", ["wait 2s", "wait 1s\npause c1 c2\nwait 2s"], ids=["caught up", "lagging"])
def test_a_sample_of_lag_skips_the_partitions_that_have_not_changed(steps):
    def cost(partitions):
        run = to_last_step(Run(lean(scenario_of(broker_script(partitions, steps))), 1))
        backlog = run.services["broker"].meter.backlog
        producer = next(name for name in run.session.spec.clients if name not in ("c1", "c2"))
        answer = Turn(run.session.world.now, producer, "broker", TimerFired("nothing"), (Answer(0, Ok(None)),))
        backlog.observe(answer)
        backlog.observe(answer)  # This follows the readers whose positions the first sample has moved.
        return work(lambda: backlog.observe(answer))

    assert cost(MANY) < 1.5 * cost(FEW)


def test_finding_the_eligible_voters_asks_each_voter_a_fixed_number_of_questions():
    def cost(nodes):
        run = after_steps(f'set services=["raft"]\nset nodes={nodes}\nwait 1s')
        state = run.session.timelines["raft"].state()
        return work_by_file(lambda: state.eligible)["playground/health/elections.py"]

    assert cost(FACTOR * 3) <= LINEAR * cost(3)


# ---------------------------------------------------------------- checkers


def repeated_turn_cost(run, checker, event):
    """Return the work of a checker for a turn of n1 that changes nothing."""
    turn = Turn(run.session.world.now, "n1", "broker", event, ())
    checker.observe(turn)
    return work(lambda: checker.observe(turn))


def empty_fetch(world):
    epoch = brokers(world, "broker")["n2"].broker_epoch
    limits = {"max_wait": 0, "min_bytes": 1, "max_bytes": 1}
    request = FetchRequest(
        "n2", 0, replica="n2", broker_epoch=epoch, read_committed=False, rack="", partitions=(), **limits
    )
    return Received("n2", request)


def test_checking_watermarks_skips_the_replicas_that_have_not_changed():
    def cost(partitions):
        run = cluster(partitions)
        spec = run.session.spec
        checker = BrokerChecker(run.session.world, "broker", spec.services[0].settings, spec.clients)
        return repeated_turn_cost(run, checker, TimerFired("nothing"))

    assert cost(MANY) < 1.5 * cost(FEW)


@pytest.mark.parametrize("kind", ["timer", "fetch"])
def test_the_invariants_of_a_turn_skip_the_replicas_that_have_not_changed(kind):
    def cost(partitions):
        run = cluster(partitions)
        world = run.session.world
        event = empty_fetch(world) if kind == "fetch" else TimerFired("nothing")
        return repeated_turn_cost(run, ServiceInvariants(world, "broker"), event)

    assert cost(MANY) < 1.5 * cost(FEW)


def test_pending_proposals_of_an_isr_cost_nothing_in_a_turn_that_changes_none():
    def cost(partitions):
        run = after_steps(broker_script(partitions, "wait 1s"))
        world = run.session.world
        state = brokers(world, "broker")["n1"]
        proposals = []
        for replica in filter(None, map(state.leading, state.replicas)):
            isr = replica.leading.proposed = replica.leading.in_sync_replicas
            epochs = replica.leader_epoch, replica.leading.partition_epoch
            proposals.append(PartitionAlteration(replica.partition, *epochs, isr, replica.topic_id))
        request = Send("n2", AlterPartitionRequest("n1", 0, "n1", state.broker_epoch, tuple(proposals)))
        checker = ServiceInvariants(world, "broker")
        checker.observe(Turn(world.now, "n1", "broker", empty_fetch(world), (request,)))
        return repeated_turn_cost(run, checker, Received("n2", Ok(None)))

    assert cost(MANY) < 1.5 * cost(FEW)


def test_the_timer_of_a_pending_request_is_looked_up_only_once():
    def cost(requests):
        run = after_steps(broker_script(3, "wait 1s"))
        world = run.session.world
        numbers = range(10**6, 10**6 + requests)
        brokers(world, "broker")["n1"].asked.update(dict.fromkeys(numbers))
        timers = tuple(SetTimer(f"controller {number}", SECOND, SECOND) for number in numbers)
        checker = ServiceInvariants(world, "broker")
        checker.observe(Turn(world.now, "n1", "broker", TimerFired("nothing"), timers))
        return repeated_turn_cost(run, checker, TimerFired("nothing"))

    assert cost(MANY) == cost(FEW)


def test_checking_commits_is_linear_in_the_partitions():
    def cost(partitions):
        return work_of_run(partitions, "wait 1s")["playground/systems/broker/checks/group_invariants.py"]

    assert 0 < cost(MANY) <= LINEAR * cost(FEW)


def test_checking_commits_is_linear_in_the_length_of_the_run():
    def cost(seconds):
        return work_of_run(3, f"wait {seconds}s")["playground/systems/broker/checks/coordinator_logs.py"]

    assert 0 < cost(FACTOR * 2) <= LINEAR * cost(2)


@pytest.mark.parametrize("keys", [5, 500])
def test_stores_that_agree_are_compared_without_sorting_their_keys_into_a_snapshot(keys):
    run = after_steps(f'set services=["raft"]\nset workload.raft.keys={keys}\nwait 1s')
    with calls() as called:
        Agreement("raft").look(run.session.world)
    assert "Store.equals" in called
    assert "Store.snapshot" not in called
