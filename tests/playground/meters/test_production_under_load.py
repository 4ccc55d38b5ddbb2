"""Under load, the systems of `production` do the work that theory and their real counterparts' rules predict."""

from itertools import product

import pytest
from helpers.cheap_runs import failed_checks, replayed_digest, unhealed_result
from helpers.drawn_overloads import drawn_production_load
from helpers.measured import SECOND, report, scenario_of
from helpers.tiers import cases

from nodes.work import PASSING_ON
from playground.record.run_record import STEPS
from playground.report.headline import broken_checks, headline
from playground.runner.run import played

SEEDS = pytest.mark.parametrize("seed", cases(slow=[1], long=[2, 3]))


def result_of(system, steps, *settings, seed=1):
    header = [f"set {setting}" for setting in (f'services=["{system}"]', *settings)]
    result = unhealed_result(scenario_of("\n".join(("use production", *header, steps))), seed)
    assert not failed_checks(result)
    return result


def figures_in(result):
    (figures,) = result.figures.values()
    return figures


def figures_of(system, steps, *settings, seed=1):
    return figures_in(result_of(system, steps, *settings, seed=seed))


def window_of(result, since, until):
    (experience,) = result.overview.experiences.values()
    return experience.load.window(round(since * SECOND), round(until * SECOND))


# ---------------------------------------------------------------- saturation points


@pytest.mark.parametrize(("requests", "seed"), cases(slow=[(400, 1)], long=[(1_500, seed) for seed in (1, 2, 3)]))
@pytest.mark.parametrize(
    ("system", "settings", "work"),
    [
        ("cassandra", "nodes=5 workload.put=0 consistency=ONE", 1 / 5),
        ("cassandra", "nodes=5 workload.put=0 consistency=QUORUM", 2 / 5),
        ("cassandra", "nodes=5 workload.put=0 consistency=ALL", 3 / 5),
        ("cassandra", "nodes=5 workload.get=0", 3 / 5),
        ("kafka", "nodes=3", 1 + 3 * PASSING_ON / 3),  # It leads a third, for two followers and a consumer.
        ("etcd", "nodes=3 workload.get=0", 1 + 2 * PASSING_ON),
        ("etcd", "nodes=3 workload.put=0", (1 + 2 * PASSING_ON) / 3),  # It confirms the others' read indexes.
    ],
)
def test_the_saturation_point_matches_theory_at_any_capacity(system, settings, work, requests, seed):
    ceilings = []
    for capacity in (50, 500):
        traffic = round(0.6 * capacity / work)
        steps = f"wait {1_000 * requests // traffic}ms"
        figures = figures_of(system, steps, f"capacity={capacity}", f"traffic={traffic}", *settings.split(), seed=seed)
        ceilings.append(figures.ceiling / capacity)
    assert ceilings == pytest.approx([1 / work] * 2, rel=0.15)
    assert ceilings[0] == pytest.approx(ceilings[1], rel=0.15)


@pytest.mark.slow
def test_a_fixed_speculative_retry_stays_fixed_at_the_time_that_stands_for_the_percentile():
    reads = ("capacity=50", "traffic=40", "workload.put=0", "consistency=ONE")
    measured = figures_of("cassandra", "wait 10s", *reads, "speculative_retry=99p")
    fixed = figures_of("cassandra", "wait 10s", *reads, "speculative_retry=10ms")
    assert fixed.ceiling == pytest.approx(measured.ceiling / 2, rel=0.15)  # Nearly every read takes a second replica.


@SEEDS
def test_the_saturation_point_agrees_with_the_utilization_when_requests_fail(seed):
    figures = figures_of("etcd", "pause follower\nwait 20s", "nodes=3", "capacity=60", "traffic=40", seed=seed)
    window = figures.latest_load
    assert window.served < 0.8 * window.asked
    assert figures.ceiling == pytest.approx(100 * window.asked / window.peak)


# ---------------------------------------------------------------- one slow server


@SEEDS
def test_the_clients_of_a_slow_etcd_member_wait_for_it(seed):
    figures = figures_of("etcd", "capacity follower 15\nwait 8s", "nodes=3", "capacity=100", "traffic=45", seed=seed)
    delayed = figures.slow + figures.failed + figures.waiting
    assert delayed / figures.requests == pytest.approx(1 / 3, abs=0.06)  # The client uses each member in turn.


@SEEDS
def test_cassandra_steers_reads_away_from_a_slow_replica(seed):
    reads = ("capacity=100", "traffic=100", "workload.put=0")
    result = result_of("cassandra", "wait 3s\ncapacity n2 15\nwait 12s", *reads, seed=seed)
    share_of_even = window_of(result, 9, 15).utilization["n2"] / (100 * 2 * 100 / 5 / 15)
    assert share_of_even < 0.5


# ---------------------------------------------------------------- data transfers


@SEEDS
@pytest.mark.parametrize("throttle", [0, 60])
@pytest.mark.parametrize(
    ("system", "steps", "settings"),
    [
        ("cassandra", "add node", "ring.preloaded_keys=1000"),
        ("cassandra", "remove node n2", "ring.preloaded_keys=1000"),
        ("kafka", "wait 30s\nadd node", "nodes=3"),
    ],
)
def test_data_moves_no_faster_than_the_capacity_and_the_throttle_allow(system, steps, settings, throttle, seed):
    load = ("capacity=50", "traffic=20", f"transfer_throttle={throttle}")
    result = result_of(system, f"{steps}\nwait {18 if throttle else 8}s", *load, settings, seed=seed)
    figures = figures_in(result)
    if system == "cassandra":
        replicas = sum(move.moved for move in figures.moves)  # All arrive at one node, or leave one.
    else:
        moved_partitions = sum(move.moved for move in figures.moves if move.kind.is_data)
        replicas = 20 * 30 * moved_partitions / 6
    fastest = replicas / (throttle or 50 / PASSING_ON)

    assert not figures.is_lower_bound("rebalance_time")
    assert 0.8 * fastest < figures.rebalance_time / SECOND < 2 * fastest + 3
    assert (figures.failed, figures.longest_outage) == (0, 0)


@pytest.mark.parametrize(
    ("system", "absence", "seed"),
    cases(
        slow=[("cassandra", 10, 1), ("kafka", 10, 1), ("etcd", 30, 1)],  # etcd does some extra work at any length.
        long=[*product(["cassandra", "kafka"], [30], [1, 2, 3]), *product(["etcd"], [30], [2, 3])],
    ),
)
def test_a_restarted_server_pays_for_the_writes_that_it_missed(system, absence, seed):
    load = ["nodes=3", "capacity=60", "traffic=20"]
    if system != "kafka":
        load += ["workload.get=0", "workload.keys=10000"]  # Hints for the same key would be merged.
    back_at, watched = 1 + absence, absence + 10
    result = result_of(system, f"at 1s shut down n2\nat {back_at}s restart n2\nwait {watched}s", *load, seed=seed)
    window = window_of(result, back_at, back_at + watched)
    work = window.transfers["n2"] / 100 * 60 * watched
    assert work == pytest.approx(20 * absence * PASSING_ON, rel=0.2)


@pytest.mark.slow
def test_a_slow_receiver_does_not_make_a_stream_time_out():
    steps = "add node n6\ncapacity n6 5\nwait 40s"
    figures = figures_of("cassandra", steps, "capacity=100", "traffic=2", "ring.preloaded_keys=1000")
    (move,) = figures.moves
    assert not move.is_open
    assert move.transfer_time / SECOND < 1.5 * move.moved * PASSING_ON / 5  # No chunk was fetched twice.


# ---------------------------------------------------------------- backlogs and shedding


@SEEDS
def test_brokers_are_idle_during_an_outage_and_then_saturated_by_its_backlog(seed):
    steps = "wait 2s\nkill n1 for 12s\nwait 8s"
    result = result_of("kafka", steps, "nodes=3", "capacity=50", "traffic=25", seed=seed)
    assert window_of(result, 4, 10).peak < 10
    overload = figures_in(result).overloads[0]
    assert overload.is_backlog
    assert overload.since > 10 * SECOND
    assert "backlog" in headline(result)


@SEEDS
def test_records_that_a_slow_link_holds_back_do_not_overload_the_brokers(seed):
    steps = "wait 2s\nslow n2 -- n1 n3 200ms\nwait 15s"
    result = result_of("kafka", steps, "nodes=3", "capacity=100", "traffic=40", seed=seed)
    assert figures_in(result).waiting
    assert not figures_in(result).overloads
    assert "records_in_flight" in report(result)


@SEEDS
def test_an_overloaded_server_sheds_what_it_cannot_serve(seed):
    figures = figures_of("etcd", "wait 10s", "nodes=1", "capacity=50", "traffic=100", "shed_after=500ms", seed=seed)
    assert figures.shed_requests == pytest.approx((100 - 50) * 10, rel=0.2)


# ---------------------------------------------------------------- the application's retries


@SEEDS
@pytest.mark.parametrize(("system", "fault"), [("etcd", "kill leader"), ("cassandra", "pause n2")])
def test_retries_hide_a_failover_and_count_as_one_request(system, fault, seed):
    steps = f"wait 1s\n{fault}\nwait 6s\nload 0.001\nwait 30s"
    settings = ("traffic=30", "consistency=ONE") if system == "cassandra" else ("traffic=30",)
    once = figures_of(system, steps, *settings, seed=seed)
    retried = figures_of(system, steps, *settings, "retries=5", seed=seed)
    assert once.failed
    assert not retried.failed
    assert retried.requests == once.requests


def retries_without_quorum(*settings):
    """Every attempt fails immediately, because two of three replicas have announced their shutdown."""
    steps = "shut down n2\nshut down n3\nwait 12s"
    result = result_of("cassandra", steps, "nodes=3", "capacity=100", "traffic=30", "retries=3", *settings)
    (experience,) = result.overview.experiences.values()
    failed = [request.took for request in experience.requests if 5 * SECOND < request.began < 8 * SECOND]
    return window_of(result, 8, 12), sum(failed) / len(failed)


@pytest.mark.slow
def test_backoff_doubles_with_full_jitter_and_a_budget_limits_the_retries():
    window, immediate = retries_without_quorum()
    assert window.retried == pytest.approx(3 * window.asked, rel=0.05)
    _, with_backoff = retries_without_quorum("retry_backoff=200ms")
    assert (with_backoff - immediate) / SECOND == pytest.approx((0.2 + 0.4 + 0.8) / 2, rel=0.12)
    window, _ = retries_without_quorum("retry_budget=10")
    assert window.retried == pytest.approx(0.1 * window.asked, rel=0.2)


# ---------------------------------------------------------------- the report


@pytest.mark.slow
@pytest.mark.parametrize(
    ("system", "setting", "omission"),
    [
        ("kafka", "linger.ms=200", "batching"),
        ("etcd", "workload.value_size=1000", "message sizes"),
        ("cassandra", "stream_throughput_outbound=1MiB/s", "transfer_throttle"),
        ("etcd", "traffic=200", "heartbeats"),
    ],
)
def test_a_result_that_depends_on_an_omission_of_the_model_says_so(system, setting, omission):
    def is_stated(*settings):
        return omission in " ".join(report(result_of(system, "wait 2s", "capacity=60", *settings)).split())

    assert is_stated(setting)
    assert not is_stated()


@pytest.mark.parametrize("seed", cases(slow=[0, 2, 4], long=[1, 3, *range(5, 40)]))
def test_load_faults_and_membership_changes_raise_no_false_alarm_and_replay(seed):
    run = played(scenario_of(drawn_production_load(seed)))
    result = run.with_overview(run.result())
    assert not broken_checks(result), report(result)
    if result.outcome != "pass":  # As in Cassandra, a decommission fails if one of its receivers goes down.
        (failed,) = (check for check in result.checks if check.name == STEPS)
        assert "decommission of n4 has failed" in failed.detail
    assert "highest utilization" in report(result)
    assert replayed_digest(run.recording) == run.digest
