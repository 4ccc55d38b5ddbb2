"""The real systems' timings, and the checks that a served run may let fail."""

from __future__ import annotations

import pytest
from helpers.broker.kafka_talk import Brokers, joining
from helpers.dialing import Dial, cluster_of, warmed_up
from helpers.zookeeper_frames import Caller, hello

from algorithms.units import SECOND
from playground.checks.verdict import CheckResult
from playground.config.timings import timings_in_words
from playground.io.errors import BadInput
from playground.runner.evidence import run_scenario as run
from playground.scripts.files.scenario import read_scenario
from playground.serve.chaos import chaos_for
from playground.serve.cluster import allowing, served_scenario
from playground.serve.remedies import ways_out
from playground.usercode.testing.programs.setup import Setup, scenario_of

KAFKA = """
title = "A leader crashes"
steps = '''
wait 10s
topic create orders --partitions 1 --replicas 2
wait 1s
reassign orders/0 n4 n5
wait until partition-leader(orders/0) == n4 and count(isr(orders/0)) == 2 within 8s
kill n4
expect partition-leader(orders/0) == n4 for 6900ms
wait until partition-leader(orders/0) == n5 within 3200ms
'''
[cluster]
services = ["broker"]
real_timings = true
"""
ZOOKEEPER = """
title = "A leader is cut off"
steps = '''
wait until leader(keeper) within 10s
wait 1s
isolate leader(keeper)
expect leader(keeper) == it for 7s
wait until leader(keeper) and leader(keeper) != it within 8s
'''
[cluster]
services = ["keeper"]
nodes = 3
real_timings = true
"""


def served(*what: str, settings=(), real_timings=False):
    return served_scenario(what, None, settings, print, real_timings)


@pytest.mark.slow
@pytest.mark.parametrize("text", [KAFKA, ZOOKEEPER], ids=["kafka", "zookeeper"])
def test_a_failover_takes_as_long_as_in_the_real_system(text: str) -> None:
    result = run(read_scenario(text, "real", "the test"), 1)
    assert [each.detail for each in result.checks if each.verdict != "pass"] == []


def seconds_until(service: str, steps: str, more: str = "") -> float:
    """How long the last step waits."""
    text = f'title = "t"\nsteps = """\n{steps.replace("; ", chr(10))}\nheal\n"""\n'
    text += f'[cluster]\nservices = ["{service}"]\nreal_timings = true\n{more}'
    result = run(read_scenario(text, "real", "the test"), 1)
    assert [each.detail for each in result.checks if each.verdict != "pass"] == []
    return (result.faults[-1].at - result.faults[-2].at) / SECOND


@pytest.mark.slow
@pytest.mark.parametrize(
    ("fault", "least", "most"),
    [("kill old", 0.2, 1), ("power-loss old", 9, 11), ("pause old", 9, 11), ("isolate old; kill old", 9, 11)],
)
def test_only_a_silent_leader_of_zookeeper_costs_the_sync_limit(fault: str, least: float, most: float) -> None:
    """Follower.followLeader ends when readPacket fails: at once on a closed connection, and otherwise after the
    tickTime * syncLimit of Learner.syncWithLeader. FastLeaderElection.finalizeWait adds 200 ms."""
    steps = (
        f"wait 2s; let old = leader(keeper); {fault}; wait until leader(keeper) and leader(keeper) != old within 20s"
    )
    assert least < seconds_until("keeper", steps, "nodes = 3") < most


@pytest.mark.slow
@pytest.mark.parametrize("fault", ["kill", "pause"])
def test_kafka_waits_for_the_session_of_a_killed_broker_as_for_a_silent_one(fault: str) -> None:
    """BrokerHeartbeatManager fences a broker by broker.session.timeout.ms after its last heartbeat alone."""
    steps = "wait 10s; topic create t --partitions 1 --replicas 2; wait 1s; reassign t/0 n4 n5; wait 3s; "
    assert 7 <= seconds_until("broker", f"{steps}{fault} n4; wait until partition-leader(t/0) == n5 within 20s") < 9.5


def test_served_followers_notice_a_kill_by_its_connection_reset() -> None:
    running = warmed_up(cluster_of("keeper"))
    running.session.do("kill leader(keeper)")
    running.play_to(running.session.world.now + SECOND // 5)
    assert len(running.session.timelines["keeper"].elected) == 2


@pytest.mark.slow
def test_the_keeper_takes_more_connections_from_one_address_than_zookeeper() -> None:
    """A known difference: NIOServerCnxnFactory.doAccept closes the 61st, by maxClientCnxns."""
    session = warmed_up(cluster_of("keeper")).session
    assert all(Caller(session).granted for _ in range(61))


def test_a_stated_setting_wins_even_if_it_is_the_short_default() -> None:
    stated = '[cluster.broker]\nreplica_lag_time_max = "3s"\n[cluster.broker.client.c1]\nacks = "1"'
    (service,) = read_scenario(KAFKA + stated, "real", "the test").spec.services
    assert (service.settings.replica_lag_time_max, service.settings.broker_session_timeout) == (3 * SECOND, 9 * SECOND)
    assert service.client_settings("c1").session_timeout == 45 * SECOND


def test_a_recovery_may_outlast_the_timeouts_of_the_simulated_clients() -> None:
    scenario = read_scenario(KAFKA, "real", "the test")
    client = scenario.spec.services[0].client
    assert scenario.expect.settle > client.delivery_timeout + client.transaction_timeout


def test_a_run_says_which_timings_it_has() -> None:
    assert list(timings_in_words(served("broker", "raft").spec)) == [
        "Timings are shorter than Kafka's: an unresponsive server is detected after 900ms instead of 9s. "
        "For realistic timings, use --real-timings."
    ]
    assert list(timings_in_words(served("keeper", settings=["keeper.init_limit=5"], real_timings=True).spec)) == [
        "Timings match ZooKeeper's defaults (--real-timings) except for init_limit: "
        "an unresponsive server is detected after 10s."
    ]
    with pytest.raises(BadInput, match="this cluster has neither"):
        served("raft", real_timings=True)


def test_served_faults_can_outlast_a_delivery_timeout_only_with_real_timings() -> None:
    short, real = (chaos_for(served("broker", real_timings=each).spec, "leaders").longest for each in (False, True))
    assert short < 5 * SECOND < 120 * SECOND < real


def test_programs_start_when_servers_with_real_timings_are_ready(tmp_path) -> None:
    (program := tmp_path / "app.py").write_text("import aiokafka")
    setup = Setup(programs=(program.as_posix(),), topics=("t",), real_timings=True)
    scenario = scenario_of(setup, with_faults=False)
    assert (scenario.spec.services[0].settings.broker_session_timeout, setup.start) == (9 * SECOND, 10 * SECOND)


@pytest.mark.parametrize(("timeout", "warnings"), [(5_999, 1), (6_000, 0)])
def test_a_session_that_kafka_would_refuse_gets_a_warning(timeout: int, warnings: int) -> None:
    brokers = Brokers()
    assert brokers.coordinator().ask("JoinGroup", **joining(session_timeout=timeout)).error_code.name == "none"
    found = brokers.run.result().warnings
    assert [each.partition(", but Kafka rejects")[0] for each in found] == [
        "test has a session timeout of 5.999s"
    ] * warnings


def test_a_session_that_zookeeper_would_prolong_gets_a_warning() -> None:
    running = warmed_up(cluster_of("keeper", max_session_timeout=2 * SECOND))
    dial = Dial(running.session, "keeper")
    dial.send(hello())
    dial.read()
    (warning,) = running.result().warnings
    assert "a session timeout of 2s, and ZooKeeper would raise it to 4s" in warning


def test_a_served_run_can_allow_a_check_and_names_both_ways_out() -> None:
    scenario = served("broker")
    assert allowing(scenario, ["duplicate"]).expect.may_fail == ("duplicate",)
    with pytest.raises(BadInput, match=r'unknown check "duplicates"; did you mean "duplicate"'):
        allowing(scenario, ["duplicates"])
    failed = CheckResult("duplicate", "fail", "", service="broker")
    (line,) = ways_out((failed,), scenario.spec, lambda name: f"--allow {name}")
    assert "enable.idempotence=true" in line
    assert line.endswith("add --allow duplicate.")
