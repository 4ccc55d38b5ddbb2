"""Throttles follow Kafka's replication quotas: they apply to each broker, and only to reassigned, lagging replicas."""

import pytest
from helpers.measured import MS, SECOND, lean_script

from algorithms.broker.quota import Quota
from algorithms.broker.topics import TopicPartition
from playground.systems.broker import lookup

PRODUCTION = 'use production\nset services=["kafka"]'
DEMO = 'set services=["broker"]'
RATE = 2_000


def run_of(*lines):
    run, result = lean_script("\n".join(lines))
    assert result.outcome == "pass"
    return run, result


def figures_of(*lines):
    (figures,) = run_of(*lines)[1].figures.values()
    return figures


def requests_of(*lines):
    (experience,) = run_of(*lines)[1].overview.experiences.values()
    return experience.requests


def test_a_quota_is_an_average_over_at_least_one_second_and_forgets_after_eleven():
    quota = Quota()
    quota.record(100, 0)
    assert not quota.is_exceeded(100, 0)
    quota.record(200, 0)
    assert quota.is_exceeded(100, 3 * SECOND - 1)
    assert not quota.is_exceeded(100, 3 * SECOND)
    assert quota.is_exceeded(1, 11 * SECOND - 1)
    assert not quota.is_exceeded(1, 11 * SECOND)


def moves_take(sources, targets, rates, expected, cluster=PRODUCTION):
    """Move equal partitions, and return the time that this takes as a multiple of one partition's size over `RATE`."""
    numbers = range(len(sources))
    lines = [cluster, "set nodes=4", "set workload.rate=1", "set consumers=0"]
    lines.append(f"topic create big --partitions {len(sources)} --replicas 1 --min-isr 1")
    lines += [f"reassign big/{number} {sources[number]}" for number in numbers]
    lines.append("wait 2s")
    lines += [f"produce big k {'x' * 200} --partition {number}" for number in numbers for _ in range(40)]
    lines.append("wait 2s")
    lines += [f"reassign big/{number} {targets[number]} --throttle {rates[number]}B/s" for number in numbers]
    run, result = run_of(*lines, f"wait {5 * expected + 3}s")  # One partition takes about 5 s.

    size = lookup.leading_replica(run.session.world, "broker", TopicPartition("big", 0)).log.size
    (figures,) = result.figures.values()
    last_move = [move for move in figures.moves if move.kind.is_data][-1]
    assert not last_move.is_open
    return (last_move.until - last_move.since) / SECOND / (size / RATE)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("sources", "targets", "rates", "expected"),
    [
        pytest.param("n1", "n4", [RATE], 1, id="one partition"),
        pytest.param("n1 n1 n1", "n2 n3 n4", [RATE] * 3, 3, id="one leader"),
        pytest.param("n1 n2 n3", "n4 n4 n4", [RATE] * 3, 3, id="one follower"),
        pytest.param("n1 n2", "n3 n4", [RATE] * 2, 1, id="separate brokers"),
        pytest.param("n1 n2", "n3 n4", [RATE // 10, RATE], 1, id="the latest rate applies to all"),
    ],
)
def test_the_partitions_that_a_broker_sends_or_receives_share_its_quota(sources, targets, rates, expected):
    assert moves_take(sources.split(), targets.split(), rates, expected) == pytest.approx(expected, abs=0.35)


@pytest.mark.slow
def test_the_default_cluster_has_the_same_quotas():
    assert moves_take(["n1"] * 2, ["n4"] * 2, [RATE] * 2, 2, DEMO) == pytest.approx(2, abs=0.35)


@pytest.mark.slow
def test_a_replica_that_has_caught_up_is_not_throttled_though_producers_exceed_the_rate():
    figures = figures_of(DEMO, "wait 1s", "reassign orders/0 n1 n2 n4 --throttle 300B/s", "load 5", "wait 1s")
    (move,) = [move for move in figures.moves if move.kind.is_data]
    assert not move.is_open


@pytest.mark.slow
def test_a_new_replica_that_is_in_sync_delays_no_producer():
    """The reassignment stays open while n4 is down, but n2 has long joined the ISR."""
    steps = ("at 5s kill n4 for 30s", "at 8s reassign orders/3 n4 n2 n1 --throttle 4kB/s", "wait 5s")
    requests = requests_of(PRODUCTION, "set nodes=5", "set workload.rate=4", "set consumers=0", *steps)
    later = [request.took for request in requests if 16 * SECOND < request.began < 34 * SECOND]
    assert max(later) < 100 * MS


@pytest.mark.slow
@pytest.mark.parametrize("cluster", [PRODUCTION, DEMO])
def test_transfer_throttle_does_not_change_the_restart_of_a_broker(cluster):
    load = (cluster, "set nodes=3", "set capacity=100", "set traffic=25", "set consumers=0")
    steps = ("wait 1s", "shut down n2 for 4s", "wait 10s" if cluster == PRODUCTION else "wait 4s")
    throttled = requests_of(*load, "set transfer_throttle=20", *steps)
    unthrottled = requests_of(*load, *steps)
    assert {shortage.is_open for shortage in figures_of(*load, *steps).shortages} == {False}, "n2 has caught up."
    assert [request.took for request in throttled] == [request.took for request in unthrottled]


@pytest.mark.slow
@pytest.mark.parametrize("change", ["add node", "remove node n4"])
@pytest.mark.parametrize("cluster", [PRODUCTION, DEMO])
def test_a_membership_change_sets_no_throttle(cluster, change):
    run, _ = run_of(cluster, "set nodes=4", "wait 1s", change, "wait 2s")
    reassignments = [command.text for command in run.recording.interventions if "reassign" in command.text]
    assert reassignments
    assert not [text for text in reassignments if "--throttle" in text]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("settings", "flag"),
    [("set traffic=25", "--throttle 20B/s"), ("set capacity=100\nset traffic=25\nset transfer_throttle=1", "")],
)
def test_a_quota_that_in_sync_replicas_use_up_stalls_the_move_until_the_final_checks(settings, flag):
    steps = ("wait 3s", f"reassign orders/0 n1 n2 n3 n4 {flag}", "wait 10s")
    figures = figures_of(PRODUCTION, "set nodes=4", settings, *steps)
    assert figures.is_lower_bound("rebalance_time")
    assert (figures.failed, figures.longest_outage) == (0, 0)
