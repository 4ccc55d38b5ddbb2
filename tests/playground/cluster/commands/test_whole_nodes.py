"""In a script, a node is one machine: all its services shut down, and all let go of it."""

import pytest
from helpers.cheap_runs import unhealed_result
from helpers.measured import flowing, scenario_of, script, toml
from helpers.tiers import cases

from nodes.faults import GRACE
from playground.cluster.session import Session, replay
from playground.model.spec import Spec, service_of
from playground.systems.broker import lookup

SECOND = 1_000_000

BROKERS = 'set services=["broker"]\n'


def replicas(run):
    image = lookup.newest_image(run.session.world, "broker")
    return {partition: record.replicas for partition, record in image.partitions.items()}


@pytest.mark.parametrize("kind", ["raft", "paxos", "keeper", "broker", "ring"])
def test_a_node_that_shuts_down_ends_long_before_its_time_is_up(kind):
    session = Session(Spec(services=(service_of(kind),)), 1)
    session.run_until(2 * SECOND)
    node = session.world.node(session.leader(kind) or "n1")
    session.do(f"shut down {node.name} --whole")
    session.run_until(3 * SECOND)
    assert (node.up, node.down_reason) == (False, "shut down")


def test_a_node_that_cannot_hand_over_is_killed_after_its_grace():
    session = Session(Spec(), 1)
    session.run_until(SECOND)
    session.do("pause n1")
    session.do("shut down n1 --whole")
    session.run_until(SECOND + GRACE - 1)
    assert session.world.node("n1").up
    session.run_until(SECOND + GRACE)
    assert not session.world.node("n1").up


@pytest.mark.slow
@pytest.mark.parametrize("who", ["controller", "partition-leader(orders/0)"])
def test_a_shutdown_spares_the_broker_the_session_timeout_that_a_kill_costs(who):
    results = [unhealed_result(scenario_of(f"{BROKERS}{verb} {who}\n")) for verb in ("shut down", "kill")]
    outages = [result.figures["broker"].longest_outage for result in results]
    assert outages[0] < 700_000 <= outages[1]


@pytest.mark.slow
def test_the_next_step_finds_the_node_down_and_a_recording_repeats_that():
    run, result = script("shut down n2\nexpect not up(n2)\nrestart n2\n")
    assert result.verdict == "pass"
    assert replay(run.recording).world.turns == run.session.world.turns


@pytest.mark.slow
def test_with_a_service_in_front_or_in_toml_only_that_service_is_asked():
    run, _ = script("raft: shut down n2\nring: remove node n3\nexpect up(n2)\n")
    assert [each.text.partition(":")[0] for each in run.session.interventions[:3]] == ["raft", "ring", "calm"]
    assert toml("wait 1s\nshut down n2\nwait 1s\nexpect up(n2)\n", "").verdict == "pass"


@pytest.mark.parametrize("pause", cases(slow=["wait 1s\n"], long=["wait 3s\n"]))
def test_nodes_that_are_removed_keep_no_replica(pause):
    run, result = script(f"add node\nadd node\n{pause}remove node n6\nremove node n7\nremove node n1\nwait 5s\n")
    assert result.verdict == "pass"
    for held in replicas(run).values():
        assert len({*held} & {"n2", "n3", "n4", "n5"}) == len(held) == 3


@pytest.mark.slow
def test_a_removed_node_that_still_votes_is_named_with_the_command_that_ends_that():
    _, result = script("remove node n2\n")
    vote, as_controller = result.shortfalls
    assert vote.remedy in flowing(result)
    assert [each.text for each in script(f"remove node n2\n{vote.remedy}\n")[1].shortfalls] == [as_controller.text]


@pytest.mark.slow
def test_a_rolling_restart_takes_each_server_once_and_loses_nothing():
    run, result = script("rolling restart\nexpect lost-writes() == 0 and availability(raft) == 100%\n")
    assert result.verdict == "pass"
    steps = [each.text.removesuffix(" --whole") for each in run.session.interventions][:10]
    assert steps == [f"{verb} n{number}" for number in range(1, 6) for verb in ("shut down", "restart")]
    assert result.figures["broker"].failed == 0


@pytest.mark.slow
def test_a_rolling_restart_goes_no_further_while_the_cluster_is_not_healthy():
    run, result = script('set services=["raft"]\nkill n5\nrolling restart n1 n2\n')
    assert "n5 is down" in flowing(result).partition("not healthy within 30s before n1")[2]
    assert run.session.world.node("n1").life == 1
