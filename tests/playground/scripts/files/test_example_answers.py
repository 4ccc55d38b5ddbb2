"""Each example gives the answer that its comment states, which is the textbook's."""

import pytest
from helpers.cheap_runs import lean
from helpers.measured import figures_between
from helpers.tiers import cases
from msgspec.structs import replace

from algorithms.units import SECOND
from playground.health.group_history import LaneState
from playground.health.holdings import Held
from playground.report.headline import headline
from playground.report.results import results_of
from playground.runner.run import played
from playground.scripts.files.compared_designs import designs_of
from playground.scripts.files.scenario import load
from playground.scripts.files.what_if import edited
from playground.text.phrases import lasting

pytestmark = pytest.mark.parametrize("seed", cases(slow=[1], long=range(2, 6)))


def passing(scenario, seed):
    result = played(replace(scenario, seed=seed)).result()
    assert result.verdict == "pass"
    return result


def result_of(name, seed):
    return passing(load(name), seed)


def designs(name, seed):
    """The result of each design that the example compares. The runs are lean, like those of a comparison."""
    example = load(name)
    return [passing(lean(edited(example, design)), seed) for design in designs_of(example.source.alternatives, name)]


def compared(name, service, seed):
    return [result.figures[service] for result in designs(name, seed)]


def stays_down(figures):
    return any(period.lasts for period in figures.periods)


def test_one_crash_stops_kafka_longer_than_raft_and_the_ring_not_at_all(seed):
    result = result_of("one-crash", seed)
    figures = result.figures
    assert f"Raft was unavailable for {lasting(figures['raft'].longest_outage)}" in headline(result)
    assert "The ring had no outage" in headline(result)
    assert 0 == figures["ring"].longest_outage < figures["raft"].longest_outage < figures["broker"].longest_outage


def test_only_the_ring_serves_the_small_side(seed):
    result = result_of("network-partition", seed)
    assert "Raft was unavailable to app1" in headline(result)
    assert "The ring had no outage" in headline(result)
    figures = result.figures
    assert figures["ring"].client_outages["app1"] is None
    assert figures["ring"].stale_reads > 0
    for name in ("raft", "broker"):
        assert figures[name].client_outages["app1"].length > 1.8 * SECOND


def test_random_crashes_lose_no_write(seed):
    result = result_of("random-faults", seed)
    assert len(result.overview.faults) == 3
    assert {each.lost_writes for each in result.figures.values()} == {0}


def test_only_strict_quorums_that_overlap_read_nothing_stale(seed):
    assert [each.stale_reads > 0 for each in compared("stale-reads", "ring", seed)] == [True, True, True, False]


def test_sixteen_allocated_tokens_are_more_even_than_256_random_ones(seed):
    figures = compared("allocated-tokens", "ring", seed)
    few_random, few_allocated, many_random, _ = (each.spread.range_imbalance for each in figures)
    assert few_allocated < many_random < few_random


def test_a_file_survives_a_node_with_two_copies_and_not_with_one(seed):
    assert not result_of("store-a-file", seed).failed_steps
    single = edited(load("store-a-file"), ["ring.n=1", "ring.r=1", "ring.w=1"])
    assert played(replace(single, seed=seed)).result().failed_steps


def test_a_dead_member_is_replaced_without_an_outage_only_after_its_removal(seed):
    result = result_of("replace-member", seed)
    assert ["unhealthy cluster" in each.reason for each in result.not_done] == [True]
    # The member that dies may be the leader, which costs an election before anything is replaced.
    first_change = result.overview.faults[1].since
    assert not figures_between(result.overview.experiences["raft"], first_change, result.overview.until).longest_outage


def test_only_five_voters_survive_two_crashes(seed):
    assert [*map(stays_down, compared("three-or-five", "raft", seed))] == [True, True, False]


def test_the_middle_election_timeout_serves_best(seed):
    short, long, middle = (each.served_in_time for each in compared("election-timeout", "raft", seed))
    assert short < middle > long


def test_a_paused_leader_harms_more_requests_than_a_dead_one(seed):
    example = load("paused-leader")
    result = passing(example, seed)
    both = result.figures["raft"]
    dead = passing(replace(example, lines=example.lines[:-2]), seed).figures["raft"]
    assert (dead.outage_count, both.outage_count) == (1, 2)
    assert both.failed + both.slow > 2 * (dead.failed + dead.slow)
    failed = {phase.label.split()[0]: phase.row("raft").requests.failed for phase in results_of(result.overview).phases}
    assert failed["kill"] == dead.failed
    assert failed["pause"] > failed["kill"]


def test_etcd_survives_the_loss_of_the_leaders_region_after_one_outage(seed):
    example = load("region-outage")
    assert len(set(example.spec.zones)) == len(example.spec.nodes)  # So a member is all that its region has.
    figures = passing(example, seed).figures["raft"]
    assert (figures.outage_count, stays_down(figures), figures.lost_writes) == (1, False, 0)


def test_only_the_topic_with_two_replicas_stays_down_without_one_broker(seed):
    topics = result_of("two-topics", seed).figures["broker"].topics
    assert topics["clicks"].longest_outage > 2 * topics["payments"].longest_outage > 0
    assert topics["payments"].failed == 0


def test_raft_and_paxos_each_stop_for_one_election(seed):
    for figures in result_of("raft-or-paxos", seed).figures.values():
        assert figures.outage_count == 1
        assert figures.longest_outage < 0.6 * SECOND  # Twice the longest election timeout.


def test_acks_1_loses_records_and_acks_all_waits(seed):
    one, every = compared("acks", "broker", seed)
    assert one.lost_writes > every.lost_writes == 0
    assert every.longest_outage > one.longest_outage


def test_only_replicas_in_several_zones_survive_one(seed):
    assert [*map(stays_down, compared("zone-outage", "broker", seed))] == [False, True]


def test_a_lock_survives_only_a_short_pause(seed):
    assert [each.answers for each in result_of("paused-lock-holder", seed).shown] == [
        ["app1"],
        ["app2"],
        ["app1, app2"],
    ]


def test_policies_that_look_at_queues_avoid_a_slow_worker(seed):
    round_robin, *others = compared("slow-worker", "balancer", seed)
    assert all(2 * each.latency_p99 < round_robin.latency_p99 for each in others)


def test_a_sixth_node_takes_a_sixth_of_the_data_and_no_vote(seed):
    figures = result_of("add-node", seed).figures
    for name in ("ring", "broker"):
        assert figures[name].moved_share == pytest.approx(100 / 6, abs=5)
    assert figures["raft"].moves == ()


def test_more_nodes_spread_the_work_of_all_but_raft(seed):
    three, nine = (result.figures for result in designs("more-nodes", seed))
    for name in ("ring", "broker"):
        assert nine[name].busiest_share < 0.75 * three[name].busiest_share
    assert three["raft"].busiest_share == nine["raft"].busiest_share == 100


def test_a_ring_moves_a_sixth_and_mod_n_the_other_five(seed):
    moved = [each.moved_share for each in compared("hash-mod-n", "ring", seed)]
    assert moved == pytest.approx([100 / 6, 500 / 6], abs=5)


def test_more_tokens_spread_the_keys_more_evenly(seed):
    one, some, many = (each.imbalance for each in compared("virtual-nodes", "ring", seed))
    assert one > some > many


def test_a_replica_of_a_hot_key_works_on_every_request(seed):
    hot, spread = (each.busiest_share for each in compared("hot-key", "ring", seed))
    assert hot == 100
    assert spread < 2 * 100 * 3 / 9  # Twice the mean, with three replicas on nine nodes.


def test_an_eager_rebalance_revokes_all_six_partitions_and_a_cooperative_one_a_third(seed):
    def stopped(figures):
        return {each.item for move in figures.moves if move.kind is Held.PARTITIONS for each in move.hand_overs}

    assert [len(stopped(each)) for each in compared("add-consumer", "broker", seed)] == [6, 2]


def test_an_eager_deployment_pauses_every_partition_at_each_restart_and_more_often_than_kip_848(seed):
    """KIP-848 is not always quicker, because a member learns of a new partition only with its next heartbeat."""
    eager, _, kip_848 = (result.overview.incidents["broker"].groups[0] for result in designs("rolling-deploy", seed))
    assert len([pause for pause in eager.pauses if pause.length]) >= 3 * 6
    unowned = [[pause for pause in own.pauses if pause.state is LaneState.UNOWNED] for own in (kip_848, eager)]
    assert len(unowned[0]) < len(unowned[1])


def test_a_rolling_restart_loses_nothing_and_leaves_the_last_broker_without_leaders(seed):
    figures = result_of("rolling-restart", seed).figures["broker"]
    assert figures.lost_writes == figures.failed == 0
    assert [each.idle for each in figures.holdings if each.kind is Held.LEADERS] == [["n3"]]


def test_more_nodes_take_more_load_except_in_raft(seed):
    results = designs("scale-out", seed)
    ring, raft, broker = ([each.figures[name].ceiling for each in results] for name in ("ring", "raft", "broker"))
    assert ring == sorted(ring)
    assert broker == sorted(broker)
    assert raft == sorted(raft, reverse=True)


def test_a_ring_without_headroom_is_overloaded_once_it_loses_a_node(seed):
    result = result_of("lose-a-node", seed)
    figures = result.figures["ring"]
    assert figures.overloads[-1].is_open
    assert figures.overloads[0].until > result.overview.faults[0].since
    assert figures.failed


def test_new_nodes_cure_an_overloaded_ring(seed):
    result = result_of("cure-overload", seed)
    (overload,) = result.figures["ring"].overloads
    assert overload.since < result.overview.faults[0].since < overload.until
    assert not overload.is_open


def test_more_nodes_help_only_if_no_key_is_hot(seed):
    hot_three, hot_nine, three, nine = compared("hot-spot", "ring", seed)
    assert hot_nine.ceiling == pytest.approx(hot_three.ceiling, rel=0.12)
    assert hot_three.overloads
    assert hot_nine.overloads
    assert nine.ceiling > 2 * three.ceiling
    assert not nine.overloads


def test_a_hot_key_can_take_the_capacity_of_one_server_less_its_read_repairs(seed):
    def ceiling(read_repair):
        design = ["workload.keys=1", "nodes=9", f"ring.read_repair={read_repair}"]
        return passing(lean(edited(load("hot-spot"), design)), seed).figures["ring"].ceiling

    without_repairs = ceiling("false")
    assert without_repairs == pytest.approx(100, rel=0.03)
    assert ceiling("true") < without_repairs


def test_a_budget_or_shedding_ends_a_retry_storm_and_backoff_only_weakens_it(seed):
    results = compared("stop-retry-storm", "raft", seed)
    without_backoff = results[:4]
    with_backoff = results[4:]
    for group in (without_backoff, with_backoff):
        assert [figures.overloads[-1].is_open for figures in group] == [True, False, False, False]
    assert with_backoff[0].shed_requests < without_backoff[0].shed_requests


def test_a_lower_throttle_makes_a_join_longer_and_requests_faster(seed):
    results = designs("throttle-a-join", seed)
    times = [result.figures["ring"].rebalance_time for result in results]
    assert times[0] < times[1] < times[2]

    def latency_during_join(result):
        (move,) = result.figures["ring"].moves
        return result.overview.experiences["ring"].load.window(move.since, move.until).latency

    assert latency_during_join(results[2]) < latency_during_join(results[0])
