"""What ZooKeeper's timeouts and its Java client make of faults. n3 leads at first, and app1 is connected to n1."""

from __future__ import annotations

import pytest

from algorithms.units import MS, SECOND
from playground.cluster.session import Session
from playground.config.default_cluster import named_cluster
from playground.config.production import longest_reaction
from playground.config.timings import cluster_line
from playground.config.variation import varied
from playground.health.causes import Reason
from playground.health.holdings import Belongings
from playground.record.measured.moves import expired_sessions
from playground.report.headline import headline
from playground.runner.run import Run
from playground.scripts.files.scenario import read_scenario, script_scenario
from playground.systems.keeper.checks.watcher import KeeperWatcher

ZOOKEEPER = """use production
set services=["zookeeper"]
set nodes=3
set clients=["app1", "c1"]
set keeper.client.app1.server=n1
set workload.rate=4
"""


def result_of(steps):
    """The script's own `expect` and `wait until` lines must hold."""
    result = Run(script_scenario(ZOOKEEPER + steps, "test.chaos", "test.chaos")).play().result()
    assert result.outcome == "pass", result.failed_steps
    return result


def figures_of(steps):
    return result_of(steps).figures["keeper"]


def cluster_with(*settings, name="production"):
    return varied(named_cluster(name, "test"), ['services=["keeper"]', *settings])


@pytest.mark.parametrize(
    ("fault", "noticed_after"), [("kill", 0), ("shut down", 300 * MS), ("pause", 4 * SECOND), ("isolate", 4 * SECOND)]
)
def test_a_leader_is_replaced_when_its_connections_close_or_after_the_sync_limit(fault, noticed_after):
    result = result_of(f"set syncLimit=2\nset workload.get=0\nat 3s {fault} n3\nwait 6s")
    took = result.overview.experiences["keeper"].elected[-1].since - 3 * SECOND
    last_write = 375 * MS if noticed_after > SECOND else 0
    assert noticed_after - last_write + 300 * MS <= took < noticed_after + 600 * MS


def test_a_client_leaves_a_paused_server_after_two_thirds_of_its_timeout_and_fails_even_its_reads():
    figures = figures_of("set sessionTimeout=9000\nset workload.set=0\nat 3s pause n1\nwait 9s")
    assert 5.6 * SECOND < figures.longest_outage < 7.2 * SECOND
    assert figures.failed == pytest.approx(4 * 6, abs=4)
    assert figures.error.startswith("CONNECTIONLOSS")
    assert figures.periods[0].phases[0].cause.reason is Reason.OWN_SERVER_LOST
    assert not expired_sessions(figures.moves)


def test_an_attempt_to_connect_gets_the_session_timeout_divided_by_the_servers():
    steps = "pause n2\nat 2s reconnect n2 on c1\nwait 2.9s\nexpect session(c1) == suspended\nwait 2.4s"
    assert result_of(
        f"set sessionTimeout=9000\nset keeper.client.c1.server=n1\n{steps}\nexpect session(c1) == connected"
    )


@pytest.mark.parametrize("fault", ["lose n3 -- * 10% for 3s", "cut n1 -> n3 for 2s", "pause n3 for 3s"])
def test_loss_short_cuts_and_short_pauses_make_requests_late_and_fail_none(fault):
    figures = figures_of(f"{fault}\nwait 3s")
    assert figures.failed == 0
    assert figures.longest_wait > 50 * MS


def test_an_expired_session_takes_its_locks_and_ephemerals_with_it_within_a_tick():
    holding = "lock /b on c1\nlock /a on app1\ncreate /e --ephemeral on app1\nat 2s lock /b on app1"
    result = result_of(f"set sessionTimeout=4000\n{holding}\nat 3s kill app1\nwait 8s")
    (move,) = (each for each in result.figures["keeper"].moves if expired_sessions([each]))
    assert move.hand_overs[0].belongings == Belongings(locks=("/a",), queues=("/b",), ephemerals=("/e",))
    assert 3.6 * SECOND < move.until - 3 * SECOND < (4 + 1 + 2.1) * SECOND  # The leader asks every half tick.
    assert "1 session expired, which released 1 lock." in headline(result)


@pytest.mark.parametrize(
    ("fault", "expired"), [("pause n3 for 8s", 2), ("kill n2 n3 for 12s", 0), ("kill n1 n2 n3 for 12s", 2)]
)
def test_sessions_outlive_a_lost_quorum_but_not_a_paused_leader_or_the_loss_of_all_servers(fault, expired):
    figures = figures_of(f"set sessionTimeout=5000\nset workload.rate=1\n{fault}\nwait 9s")
    assert len(expired_sessions(figures.moves)) == expired


def test_a_follower_whose_disk_stalls_is_dropped_although_it_answers_pings():
    assert result_of("set syncLimit=1\ndisk n1 slow 5s\nwait 1.9s\nwait until session(app1) == suspended within 2s")


def test_a_rolling_restart_waits_until_each_server_serves_again():
    result = result_of("restart n1\nexpect health() == degraded\nrolling restart\nwait 3s")
    assert result.figures["keeper"].recovery["elections"] == 1


SHORT_TIMEOUTS = 'set services=["keeper"]\nset workload.keeper.rate=10\nwait 1s\n'


def pass_with_short_timeouts(steps):
    result = Run(script_scenario(SHORT_TIMEOUTS + steps, "test.chaos", "test.chaos")).play().result()
    assert result.outcome == "pass", result.failed_steps


@pytest.mark.slow
def test_with_short_timeouts_too_a_server_is_unhealthy_until_it_is_synchronized():
    pass_with_short_timeouts("restart n1\nexpect health() == degraded\nrolling restart\nwait 1s")


@pytest.mark.slow
def test_only_a_power_loss_makes_the_followers_wait_for_sync_limit():
    pass_with_short_timeouts("kill leader\nwait until zab-epoch(keeper) == 2 within 150ms")
    pass_with_short_timeouts("power-loss leader\nexpect zab-epoch(keeper) == 1 for 150ms")


def test_a_script_waits_for_the_longest_session_that_the_servers_grant():
    assert longest_reaction(cluster_with("sessionTimeout=90000")) < 90 * SECOND
    assert longest_reaction(cluster_with("sessionTimeout=90000", "maxSessionTimeout=90000")) > 90 * SECOND


def test_the_checks_of_the_screen_accept_what_was_committed_in_the_head_start():
    world = Session(cluster_with("snapCount=5"), 1).world
    watcher = KeeperWatcher(world, "keeper")
    world.add_observer(watcher.observe)
    world.run_until(SECOND)
    assert watcher.violations == ()


def test_zookeeper_runs_only_when_it_is_named():
    assert "keeper" not in [each.kind for each in named_cluster("production", "test").services]
    file = 'title = "t"\nuse = "production"\n[cluster]\nservices = ["zookeeper"]\ntickTime = 500'
    assert read_scenario(file, "t", "t").spec.services == cluster_with("tickTime=500").services


@pytest.mark.parametrize(
    ("setting", "bounds"),
    [("tickTime=500", (1, 10)), ("ZOO_TICK_TIME=3000", (6, 60)), ("maxSessionTimeout=2000", (2, 2))],
)
def test_the_bounds_of_session_timeouts_follow_the_tick_and_each_other(setting, bounds):
    settings = cluster_with(setting).services[0].settings
    assert (settings.min_session_timeout / SECOND, settings.max_session_timeout / SECOND) == bounds


def test_workload_settings_that_were_written_for_the_usual_workload_still_give_work():
    assert "c1" in cluster_with('workload.keeper.lockers=["c1"]').work("keeper").clients
    assert cluster_with("workload.keeper.get=0", "workload.keeper.set=0").work("keeper").create


def test_production_is_advised_only_for_systems_that_have_real_defaults():
    paxos = 'services=["paxos"]'
    assert "paxos has no real defaults" in cluster_line(cluster_with(paxos), "production")
    assert "production" not in cluster_line(cluster_with(paxos, name="side-by-side"), "side-by-side")
    assert "use production" in cluster_line(cluster_with(name="side-by-side"), "side-by-side")
