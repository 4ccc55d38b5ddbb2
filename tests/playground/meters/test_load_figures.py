"""The figures on load have the values that the prices of the work give, and an overload is told as one."""

import pickle

import pytest
from helpers.cheap_runs import failed_checks, replayed_digest, unhealed_result
from helpers.drawn_overloads import SYSTEMS, drawn_overload
from helpers.measured import SECOND, report, scenario_of, script
from helpers.tiers import cases

from playground.cluster.digest import Digest
from playground.cluster.session import Session
from playground.health.gauges import Gauge
from playground.meters.load import OverloadWatch
from playground.record.measured.load import TICK
from playground.report.headline import headline
from playground.report.plots import LatencyPlot
from playground.runner.run import played

SEEDS = pytest.mark.parametrize("seed", cases(slow=[1], long=[2, 3]))
WRITES = 3 / 4
"""The share of writes among the requests to Raft and Paxos."""


def text_of(service, steps, *settings):
    header = [f"set {setting}" for setting in (f'services=["{service}"]', "capacity=100", *settings)]
    return "\n".join((*header, steps))


def result_of(service, steps, *settings, seed=1):
    _, result = script(text_of(service, steps, *settings), seed=seed)
    assert result.outcome == "pass"
    return result


def at_last_step(service, steps, *settings, seed=1):
    """The result for a test that reads figures, and no report."""
    result = unhealed_result(scenario_of(text_of(service, steps, *settings)), seed)
    assert not failed_checks(result)
    return result


def figures_of(service, steps, *settings, seed=1):
    return at_last_step(service, steps, *settings, seed=seed).figures[service]


def window_of(result, since, until):
    (experience,) = result.overview.experiences.values()
    return experience.load.window(since * SECOND, until * SECOND)


def told(result):
    return " ".join(report(result).split())


# ---------------------------------------------------------------- when a server is overloaded


def overloads_under(*utilizations):
    """Each utilization lasts a second, at a server that drops nothing and takes 10 ms for a request."""
    watch = OverloadWatch("n1", 0)
    now = asked = wait = 0
    for utilization in utilizations:
        for _ in range(SECOND // TICK):
            now += TICK
            asked += utilization * TICK
            wait = max(0, wait + (utilization - 1) * TICK)
            watch.add(Gauge(copies=asked, wait=wait, copy_time=10_000, runs=True), now)
    return [(overload.since / SECOND, overload.until / SECOND, overload.is_open) for overload in watch.overloads(now)]


def test_an_overload_lasts_until_its_queue_is_worked_off():
    assert overloads_under(0.5, 2, 0.5, 0.5, 0.5) == [(1, 4, False)]
    assert overloads_under(0.5, 2, 0.5) == [(1, 3, True)]


def test_a_small_burst_is_no_overload_unless_its_queue_stays():
    assert not overloads_under(0.8, 1.2, 0.8, 0.8, 0.8)
    assert overloads_under(0.8, 1.2, 1, 1, 1)


# ---------------------------------------------------------------- the figures


@SEEDS
@pytest.mark.parametrize(
    ("service", "settings", "work"),
    [
        ("ring", "nodes=3", 1),
        ("raft", "nodes=3", 1 + WRITES * 2 * 0.2),
        ("raft", "nodes=9", 1 + WRITES * 8 * 0.2),
        ("paxos", "nodes=5", 1 + WRITES * 4 * 0.2),
        ("raft", "nodes=3 use=production", WRITES * (1 + 2 * 0.2) + (1 - WRITES) * (1 + 2 * 0.2) / 3),
        ("broker", "nodes=3", 1 + 3 * 0.2 / 3),  # It leads a third, for two followers and a consumer.
        ("broker", "nodes=3 use=production", 1 + 3 * 0.2 / 3),
        ("balancer", "nodes=3 shed_after=200ms retries=0", 1 / 2),
    ],
)
def test_the_ceiling_follows_from_the_work_of_a_request_and_a_full_service_serves_it(service, settings, work, seed):
    ceiling = 100 / work
    calm = figures_of(service, "wait 3s", f"traffic={ceiling // 2:.0f}", *settings.split(), seed=seed)
    assert calm.ceiling == pytest.approx(ceiling, rel=0.1)
    assert calm.latest_load.peak == pytest.approx(calm.throughput * work, rel=0.1)  # The utilization law.
    assert calm.overloaded_for == 0

    full = figures_of(service, "wait 3s", f"traffic={1.5 * ceiling:.0f}", *settings.split(), seed=seed)
    assert full.ceiling == pytest.approx(ceiling, rel=0.15)
    assert full.throughput == pytest.approx(ceiling, rel=0.3)
    assert full.utilization > 100
    assert full.is_lower_bound("overloaded_for")
    assert full.longest_outage == 0


@SEEDS
def test_a_closed_loop_obeys_littles_law(seed):
    loop = ("workload.kind=closed", "workload.concurrency=4", "workload.think=0ms")
    window = figures_of("raft", "wait 4s", *loop, seed=seed).latest_load
    assert window.served * window.latency / SECOND == pytest.approx(2 * 4, rel=0.05)  # Two clients.


@SEEDS
def test_one_server_with_exponential_times_is_an_m_m_1_queue(seed):
    alone = ("nodes=1", "network.latency=0ms", "disk.sync=0ms", "work_times=exponential")
    window = figures_of("raft", "wait 60s", "traffic=50", *alone, seed=seed).latest_load
    assert window.latency == pytest.approx(SECOND / (100 - window.asked), rel=0.15)


@SEEDS
def test_latency_rises_with_the_load_and_chance_at_80_percent_is_no_overload(seed):
    half, high, brink = (figures_of("raft", "wait 15s", "nodes=3", f"traffic={n}", seed=seed) for n in (38, 61, 73))
    assert half.latency_p50 < high.latency_p50 < brink.latency_p50
    assert high.overloaded_for == 0


# ---------------------------------------------------------------- how an overload comes and goes


@SEEDS
def test_more_voters_make_an_overload_worse(seed):
    steps = "wait 4s\nadd 2 nodes\nraft: members n1 n2 n3 n4 n5\nwait 7s"
    result = at_last_step("raft", steps, "nodes=3", "traffic=100", seed=seed)
    assert window_of(result, 1, 4).served == pytest.approx(100 / (1 + WRITES * 2 * 0.2), rel=0.1)
    assert window_of(result, 7, 11).served < 1.05 * 100 / (1 + WRITES * 4 * 0.2)


@SEEDS
def test_more_brokers_serve_all_that_three_could_not(seed):
    result = at_last_step("broker", "wait 3s\nadd 2 nodes\nwait 6s", "nodes=3", "traffic=100", seed=seed)
    assert window_of(result, 1, 3).served < 90
    assert window_of(result, 6, 9).served > 0.95 * window_of(result, 6, 9).asked


@SEEDS
def test_a_ring_at_half_its_capacity_can_lose_a_node(seed):
    figures = figures_of("ring", "wait 1s\nkill n2\nwait 6s", "nodes=4", "traffic=65", seed=seed)
    assert (figures.failed, figures.overloaded_for) == (0, 0)


@SEEDS
@pytest.mark.parametrize("retries", [0, 3])
def test_retries_keep_requests_failing_long_after_a_burst(retries, seed):
    result = result_of("raft", "wait 1s\nload 4 for 2s\nwait 14s", "traffic=36", f"retries={retries}", seed=seed)
    late = [each for each in result.overview.experiences["raft"].requests if 11 * SECOND < each.began < 15 * SECOND]
    failed = sum(not request.is_served for request in late)
    assert failed > len(late) / 4 if retries else failed == 0
    assert ("Retries add" in told(result)) == bool(retries)


@SEEDS
def test_the_ring_tells_a_busy_replica_from_one_behind_a_lossy_link(seed):
    hot = figures_of("ring", "wait 2s", "nodes=9", "traffic=150", "workload.keys=1", seed=seed)
    window = hot.latest_load
    serving = [name for name, share in window.utilization.items() if share > window.transfers.get(name, 0)]
    assert len(serving) == 3  # Nobody stands in. The others only replay hints.
    assert hot.error.startswith("OverloadedException")
    assert not figures_of("ring", "lose n1 -- * 30%\nwait 3s", "traffic=40", seed=seed).failed


@SEEDS
def test_a_budget_limits_the_retries_at_a_full_ring(seed):
    full = ("ring", "wait 3s", "nodes=3", "traffic=150", "retries=2")
    unlimited = figures_of(*full, seed=seed).latest_load
    limited = figures_of(*full, "retry_budget=10", seed=seed).latest_load
    reserve = 2 * 10 * SECOND / (limited.until - limited.since)
    assert 0 < limited.retried <= 0.1 * limited.asked + reserve < unlimited.retried


@SEEDS
@pytest.mark.parametrize("service", ["raft", "paxos"])
@pytest.mark.parametrize(("slow", "is_felt"), [("n2", False), ("n2 n3", True), ("n1", True)])
def test_a_log_waits_for_a_slow_leader_or_majority_but_not_for_one_follower(service, slow, is_felt, seed):
    steps = f"wait 1s\n{service}: transfer n1\nwait 200ms\ncapacity {slow} 15\nwait 5s"
    figures = figures_of(service, steps, "nodes=3", "traffic=40", seed=seed)
    assert bool(figures.failed) == is_felt
    if is_felt:
        assert sorted(figures.overloads[-1].servers) == slow.split()


@SEEDS
def test_a_slow_replica_delays_kafka_and_not_the_ring(seed):
    steps = "wait 1s\ncapacity n2 15\nwait 5s"
    ring, broker = (at_last_step(service, steps, "traffic=40", seed=seed) for service in ("ring", "broker"))
    assert window_of(ring, 3, 6).latency < 2 * window_of(ring, 0, 1).latency
    assert window_of(broker, 3, 6).latency > 4 * window_of(broker, 0, 1).latency


# ---------------------------------------------------------------- the report


@pytest.mark.slow
def test_an_overload_is_told_as_one_and_not_as_outages_of_shards():
    result = result_of("ring", "wait 3s", "traffic=150", "nodes=3")
    window = window_of(result, result.figures["ring"].overloads[0].since / SECOND, 3)
    text = told(result)
    assert headline(result).startswith("The ring was overloaded from")
    assert "All 3 servers are saturated" in text
    assert f"{window.asked:.0f} req/s offered, {window.served:.0f} served" in text
    assert "███" in text
    assert "down" not in text
    assert "No system had an outage" not in text
    assert "rate-served" in LatencyPlot(result.overview).svg()


@pytest.mark.slow
def test_an_outage_during_an_overload_is_still_told():
    result = result_of("raft", "wait 1s\nkill leader\nwait 2s", "traffic=120")
    assert result.figures["raft"].longest_outage > 0
    assert "no new leader has been elected yet" in told(result)


@pytest.mark.slow
def test_a_server_that_drops_nothing_ends_up_serving_nobody():
    result = result_of("raft", "wait 6s", "traffic=150", "shed_after=0ms")
    assert result.figures["raft"].outage.is_open
    assert result.figures["raft"].outage.cause.endswith("is overloaded")
    assert "requests that do not succeed" in told(result)


@pytest.mark.slow
def test_the_headline_does_not_deny_an_excess_that_a_step_reports():
    result = result_of("raft", "wait 1s\nload 3 for 1s\nwait 2s", "nodes=3", "capacity=40", "traffic=15")
    assert window_of(result, 1, 2).peak > 100
    assert not result.figures["raft"].overloads
    assert "No server was overloaded" not in told(result)
    assert "is overloaded" not in told(result)


@pytest.mark.slow
def test_a_slow_cpu_needs_no_capacity_for_the_same_words():
    _, result = script("wait 1s\nslow-node all 5ms\nwait 5s", 'services=["raft"]', "traffic=60")
    assert result.figures["raft"].overloads
    assert headline(result).startswith("Raft was overloaded")


@pytest.mark.slow
def test_the_balancer_needs_no_capacity_for_the_same_words():
    _, result = script("wait 2s", 'services=["balancer"]', "traffic=300")
    assert headline(result).startswith("The balancer was overloaded from")
    assert "All 4 servers are saturated" in told(result)


@pytest.mark.parametrize("seed", cases(slow=range(len(SYSTEMS)), long=range(len(SYSTEMS), 42)))
def test_overload_and_faults_raise_no_false_alarm_and_their_run_replays(seed):
    run = played(scenario_of(drawn_overload(seed)))
    result = run.with_overview(run.result())
    assert result.outcome == "pass"
    assert "highest utilization" in report(result)
    assert replayed_digest(run.recording) == run.digest


@pytest.mark.slow
def test_a_keyframe_has_the_work_that_waits():
    session = Session(scenario_of("set capacity=50\nset traffic=100\nwait 1s").spec, 1)
    session.run_until(SECOND)
    assert any(node.queued_packets() for node in session.world.nodes.values())
    digests = []
    for world in (pickle.loads(pickle.dumps(session.world)), session.world):
        digest = Digest()
        world.add_observer(digest.observe)
        world.run_until(3 * SECOND // 2)
        digests.append(digest.hexdigest())
    assert digests[0] == digests[1]
