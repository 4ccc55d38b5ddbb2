"""Experiments whose figures follow from theory, and from nothing that the meters define.

Each runs one service under two clients. The fault comes at 1 s.
"""

import pytest
from helpers.cheap_runs import lean
from helpers.measured import MS, SECOND, figures_after, scenario_of, script, toml_scenario

from playground.record.words.sentences import sentences_of

pytestmark = pytest.mark.slow

BROKER = """
[cluster]
services = ["broker"]
clients = ["c1", "c2", "reader"]
[cluster.broker]
initial_topics = ["orders"]
controllers = 5
broker_heartbeat_interval = "100ms"
broker_session_timeout = "700ms"
replica_lag_time_max = "1s"
offsets_topic_num_partitions = 1
group_initial_rebalance_delay = "20ms"
num_partitions = {partitions}
{settings}
[cluster.broker.client]
request_timeout = "400ms"
delivery_timeout = "3s"
reader = {{ group_id = "g", subscribe = ["orders"] }}
{client}
[workload.broker]
clients = ["c1", "c2"]
start = "500ms"
round_robin = {partitions}
{workload}
"""
RING = """
[cluster]
services = ["ring"]
clients = 2
[cluster.ring]
virtual_nodes = 1
initial_tokens = ["n1=0", "n2=20", "n3=40", "n4=60", "n5=80"]
{settings}
[workload.ring]
keys = 200
rate = 20
delete = 0
"""
"""The range that ends at a node's token belongs to that node and to the next two."""
RAFT = '[cluster]\nservices = ["raft"]\nclients = 2\n[workload.raft]\nstart = "500ms"\n'


def experiment(steps, rest):
    (figures,) = figures_after(lean(toml_scenario(f"wait 1s\n{steps}\n", rest))).values()
    return figures


def told(figures):
    return " ".join(sentences_of("it", figures))


def broker(steps, settings="min_insync_replicas = 2", client="", workload="", partitions=5):
    """Partition i has its replicas on the nodes i + 1, i + 2 and i + 3."""
    rest = BROKER.format(settings=settings, client=client, workload=workload, partitions=partitions)
    return experiment(steps, rest)


def ring(steps, settings=""):
    return experiment(steps, RING.format(settings=settings))


def raft(steps, more=""):
    return experiment(steps, RAFT + more)


def about(seconds, within=0.5):
    return pytest.approx(seconds * SECOND, abs=within * SECOND)


# ---------------------------------------------------------------- the broker


def test_the_partitions_that_lose_two_of_three_replicas_are_down_for_the_whole_fault_and_no_others():
    figures = broker("kill n1 n2\nwait 5s")
    assert (figures.outage.shards, figures.outage.shard_count) == (("orders/0", "orders/4"), 5)
    assert (figures.longest_outage, "longest_outage" in figures.at_least) == (about(5), True)
    assert figures.longest_full_outage < SECOND
    assert "NOT_ENOUGH_REPLICAS" in figures.outage.cause


def test_with_all_replicas_needed_one_dead_broker_stops_each_partition_that_it_has():
    figures = broker("kill n3\nwait 4s", "min_insync_replicas = 3")
    assert (figures.outage.shards, figures.longest_outage) == (("orders/0", "orders/1", "orders/2"), about(4))


def test_without_replication_a_dead_broker_takes_only_its_own_partition():
    figures = broker("kill n3\nwait 4s", "default_replication_factor = 1")
    assert (figures.outage.shards, figures.longest_outage) == (("orders/2",), about(4))


def test_one_dead_broker_costs_its_session_timeout_and_a_retry():
    figures = broker("kill n3\nwait 4s")
    assert 400 * MS <= figures.longest_outage <= (700 + 2 * 400 + 300) * MS
    assert (figures.availability, figures.at_least) == (100, ())


def test_a_producer_that_waits_for_each_answer_is_stuck_as_long_as_its_partition():
    figures = broker("kill n1 n2\nwait 2500ms", workload='kind = "closed"')
    assert figures.longest_outage == about(2.5)
    assert len(figures.outage.shards) == 2


def test_records_lie_unread_for_as_long_as_the_only_consumer_is_dead():
    figures = broker("kill reader\nwait 3s")
    assert (figures.availability, figures.longest_outage) == (100, 0)
    assert (figures.unread_for, "unread_for" in figures.at_least) == (about(3, 0.2), True)
    assert figures.peak_lag == pytest.approx(2 * 10 * 3, abs=8)
    assert "reader is down" in told(figures)


def test_a_slow_consumer_falls_behind_by_the_difference_of_the_rates():
    figures = broker("wait 4500ms", client='process_time = "100ms"\nmax_poll_records = 1')
    assert figures.peak_lag == pytest.approx((20 - 10) * 5, abs=8)


def test_a_consumer_that_keeps_up_has_no_backlog_of_transaction_markers():
    figures = broker("wait 3s", client='c1 = { transactional_id = "t" }', workload='transactors = ["c1"]\naborted = 30')
    assert figures.unread_for < SECOND
    assert figures.longest_outage < SECOND


# ---------------------------------------------------------------- the ring


def test_a_strict_quorum_loses_the_ranges_that_have_both_dead_nodes():
    figures = ring("kill n2 n3\nwait 4s", "sloppy_quorum = false")
    assert (set(figures.outage.shards), figures.longest_outage) == ({"0%", "20%"}, about(4))


def test_a_strict_quorum_survives_two_dead_nodes_only_if_they_share_no_range():
    figures = ring("kill n1 n3\nwait 4s", "sloppy_quorum = false\nn = 2\nr = 1\nw = 1")
    assert figures.longest_outage < SECOND


def test_a_sloppy_quorum_has_no_outage_while_two_nodes_run():
    figures = ring("kill n2 n3\nwait 4s")
    assert (figures.longest_outage < SECOND, figures.outage and figures.outage.is_open) in ((True, None), (True, False))


def test_with_w_equal_to_n_one_dead_node_stops_the_writes_of_its_ranges_and_no_read():
    figures = ring("kill n3\nwait 4s", "sloppy_quorum = false\nr = 1\nw = 3")
    assert (set(figures.outage.shards), figures.outage.only) == ({"0%", "20%", "40%"}, "writes")
    assert figures.longest_outage == about(4)


# ---------------------------------------------------------------- Raft


def test_raft_is_down_for_as_long_as_its_majority_and_one_election():
    figures = raft("kill n1 n2 n3\nwait 2s\nrestart n1 n2 n3\nwait 2s")
    assert 1900 * MS <= figures.longest_outage == figures.longest_full_outage <= 2800 * MS
    assert (figures.outage.shards, "longest_outage" in figures.at_least) == ((), False)


def test_raft_does_not_notice_a_dead_minority_of_followers():
    figures = raft("kill any 2 of follower(raft)\nwait 2s")
    assert (figures.longest_outage, figures.availability) == (0, 100)


def test_requests_that_wait_until_the_end_have_waited_that_long():
    figures = raft("kill all\nwait 1500ms")
    assert (figures.latency_p99, figures.failed) == (about(1.5, 0.15), 0)
    assert figures.waiting == pytest.approx(2 * 10 * 1.4, abs=5)
    assert {"latency_p99", "longest_outage"} <= {*figures.at_least}


def test_slow_links_make_a_service_slow_and_not_down():
    figures = raft("slow c1 c2 -- * 150ms\nwait 3s", '[cluster.raft.client]\ntry_timeout = "1s"')
    assert (figures.longest_outage, figures.latency_p50) == (0, about(0.31, 0.02))
    assert "no outage, but" in told(figures)


def test_in_a_partition_raft_leaves_the_minoritys_client_without_answers_and_the_ring_serves_both():
    steps = "wait 1s\npartition n1 n2 app1 | n3 n4 n5 app2\nwait 3s\n"
    conditions = (
        "outage(raft, app1) > 2.8s and outage(raft, app2) < 1s and outage(raft) < 1s and outage(ring, app1) < 1s"
    )
    result = script(f"{steps}expect {conditions}", 'services=["raft", "ring"]')[1]
    assert (result.outcome, list(result.figures["raft"].cut_off), result.figures["ring"].cut_off) == (
        "pass",
        ["app1"],
        {},
    )
    assert result.figures["ring"].availability == 100


def test_a_client_that_is_cut_off_is_no_outage_of_any_service():
    for figures in figures_after(scenario_of("wait 1s\nisolate app1\nwait 2s")).values():
        assert (figures.longest_outage, figures.cut_off["app1"].length) == (0, about(2, 0.2))


# ---------------------------------------------------------------- properties


@pytest.mark.parametrize("seed", [0, *(pytest.param(seed, marks=pytest.mark.long) for seed in range(1, 4))])
def test_a_fault_that_lasts_five_times_as_long_never_shortens_the_outage(seed):
    faults = ("kill minority", "kill majority", "partition minority | majority", "pause any 2 of all")
    steps = (f"wait 600ms\n{faults[seed]}\nwait {time}ms\ncalm\nwait 1500ms" for time in (400, 2000))
    short, long = (figures_after(lean(scenario_of(each, "ring.sloppy_quorum=false")), seed) for each in steps)
    for service, figures in long.items():
        assert figures.longest_outage >= short[service].longest_outage, service
    assert max(figures.longest_outage for figures in long.values()) >= 1700 * MS


@pytest.mark.parametrize(("partitions", "rate"), [(5, 2), (40, 10), (5, 60)])
def test_more_healthy_partitions_never_hide_a_dead_one(partitions, rate):
    settings, workload = "default_replication_factor = 1", f"rate = {rate}"
    seconds = 5 if rate < 20 else 2  # Each dead partition must get a request.
    outage = broker(f"kill n3\nwait {seconds}s", settings, workload=workload, partitions=partitions).outage
    assert len(outage.shards) == partitions // 5
    assert outage.length >= (0.5 if rate < 5 else 0.8) * seconds * SECOND


@pytest.mark.parametrize("clients", [2, 6])
def test_more_healthy_clients_never_hide_one_that_is_cut_off(clients):
    figures = experiment("isolate c1\nwait 2s", RAFT.replace("clients = 2", f"clients = {clients}"))
    assert (figures.longest_outage, figures.cut_off["c1"].length) == (0, about(2, 0.2))


@pytest.mark.parametrize(("wait", "give_up"), [("lock /l", "unlock /l"), ("elect /boss", "resign /boss")])
def test_a_request_that_needs_no_server_does_not_end_an_outage(wait, give_up):
    keeper = '[cluster]\nservices = ["keeper"]\nclients = 2\n[workload.keeper]\nclients = ["c1"]\n'
    steps = f"kill n1 n2 n3\nwait 900ms\n{wait} on c2\nwait 100ms\n{give_up} on c2\nwait 1s"
    assert experiment(steps, keeper).longest_outage == about(2, 0.2)


def test_a_request_that_needs_no_server_is_served_in_time():
    steps = "kill n1 n2 n3\nwait 900ms\nlock /l\nwait 100ms\nunlock /l\nwait 100ms"
    figures = experiment(steps, '[cluster]\nservices = ["keeper"]\n')
    assert (figures.served, figures.failed, figures.served_in_time) == (1, 1, 50)
