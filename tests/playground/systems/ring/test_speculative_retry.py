"""Cassandra's reads query one replica more than their consistency level needs, whichever policy decides when."""

from collections import defaultdict

import pytest
from helpers.measured import MS, SECOND, lean_scenario, scenario_of, unhealed

from algorithms.machine import Send
from algorithms.ring.messages import Fetch
from nodes.observation import Turn
from playground.io.errors import BadInput
from playground.runner.run import Run

HEADER = 'use production\nset services=["cassandra"]\nset workload.put=0'
DECIDED_AFTER_HEALING = {"replicas-placed", "replicas-converge", "liveness"}


def result_of(steps, *settings):
    _, result = unhealed("\n".join((HEADER, *(f"set {setting}" for setting in settings), steps)))
    assert {check.name for check in result.checks if check.verdict != "pass"} <= DECIDED_AFTER_HEALING
    return result


def requests_between(result, since, until):
    (experience,) = result.overview.experiences.values()
    return [request for request in experience.requests if since * SECOND < request.began < until * SECOND]


def policy_of(*settings):
    (service,) = scenario_of(f"{HEADER}\nwait 1s", *settings).spec.services
    own = service.settings
    return own.speculative_percentile, own.speculative_retry_min, own.speculative_retry_max


@pytest.mark.parametrize("key", ["speculative_retry", "ring.speculative_retry", "cassandra.speculative_retry"])
@pytest.mark.parametrize(
    ("text", "policy"),
    [
        ("95p", (95, 0, 0)),
        ("99.9PERCENTILE", (99.9, 0, 0)),
        (".5P", (0.5, 0, 0)),
        ("MIN(90p,50ms)", (90, 0, 50 * MS)),
        ("max(2.5MS, 99percentile)", (99, 2_500, 0)),
    ],
)
def test_every_policy_of_cassandra_is_accepted(key, text, policy):
    assert policy_of(f"{key}={text}") == policy


@pytest.mark.parametrize("text", ["0p", "100p", "MIN(99p,95p)", "MAX(5ms,6ms)", "MIN(ALWAYS,5ms)", "1.2.3p", "often"])
def test_a_policy_that_cassandra_rejects_is_rejected(text):
    with pytest.raises(BadInput, match="speculative_retry"):
        policy_of(f"speculative_retry={text}")


@pytest.mark.slow
@pytest.mark.parametrize("capacity", [[], ["capacity=1000"]])
def test_a_read_fails_if_it_queries_both_dead_replicas_until_the_snitch_avoids_them(capacity):
    settings = ("nodes=5", "replication_factor=5", "traffic=30", *capacity)
    result = result_of("wait 6s\nkill n4 n5 for 14s", *settings)
    early = requests_between(result, 6, 10)
    # The coordinator omits one of the four other replicas. Half of them are alive, and a quorum needs both.
    assert sum(request.took > SECOND for request in early) / len(early) == pytest.approx(1 / 2, abs=0.2)
    assert max(request.took for request in requests_between(result, 16, 19)) < 100 * MS


@pytest.mark.slow
def test_an_outage_of_such_reads_has_the_dead_replicas_as_its_cause():
    result = result_of("wait 1s\nkill n4 n5 for 8s", "nodes=5", "replication_factor=5", "traffic=20")
    (figures,) = result.figures.values()
    assert all(word in figures.outage.cause for word in ("n4", "n5", "speculative_retry"))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("policy", "consistency", "replicas"),
    [
        ("ALWAYS", "ONE", 2),
        ("ALWAYS", "QUORUM", 4),
        ("0ms", "ONE", 2),
        ("50p", "ONE", 1.5),
        ("MAX(50p,1000ms)", "ONE", 1),
    ],
)
def test_a_policy_costs_the_replicas_that_it_queries(policy, consistency, replicas):
    settings = ("nodes=5", "replication_factor=5", "capacity=200", "traffic=100")
    result = result_of("wait 5s", *settings, f"speculative_retry={policy}", f"consistency={consistency}")
    (experience,) = result.overview.experiences.values()
    window = experience.load.window(2 * SECOND, 5 * SECOND)
    work = sum(window.utilization.values()) / 100 * 200
    assert work / window.asked == pytest.approx(replicas, rel=0.12)


@pytest.mark.slow
@pytest.mark.parametrize(("policy", "wait"), [("MIN(99p,2ms)", 2 * MS), ("MAX(99p,300ms)", 300 * MS)])
def test_min_and_max_bound_the_wait_for_a_dead_replica(policy, wait):
    result = result_of("wait 1s\nkill n3\nwait 3s", "nodes=3", "traffic=20", f"speculative_retry={policy}")
    slowest = max(request.took for request in requests_between(result, 1.5, 3.5))
    assert wait < slowest < wait + 20 * MS


@pytest.mark.slow
def test_a_coordinator_keeps_its_order_of_replicas_while_their_latencies_are_similar():
    """A quorum of three is the coordinator and one other replica. The snitch reorders only beyond its threshold."""
    settings = ("nodes=3", "capacity=2000", "traffic=40", "workload.keys=1", "speculative_retry=NONE")
    queried = defaultdict(set)

    def observe(seen):
        # At first, a replica without a score is tried too.
        for effect in seen.effects if type(seen) is Turn and seen.at > 3 * SECOND else ():
            if type(effect) is Send and type(effect.message) is Fetch and effect.target != seen.node:
                queried[seen.node].add(effect.target)

    Run.of(lean_scenario(f"{HEADER}\nwait 6s", *settings), observers=[observe]).play_to(5 * SECOND)
    assert [len(replicas) for replicas in queried.values()] == [1, 1, 1]
