"""Controllers that are no brokers hold no replicas, and the brokers need them only to change the metadata."""

import pytest
from helpers.measured import SECOND, scenario_of, script

from playground.io.errors import BadInput
from playground.runner.run import Run
from playground.systems.broker import lookup


def design(controllers, brokers=3):
    nodes = f"nodes={controllers + brokers}"
    return 'services=["broker"]', nodes, f"broker.controllers={controllers}", "broker.separate_controllers=true"


def passed(steps, *settings):
    run, result = script(steps.replace("; ", "\n"), *settings)
    assert result.verdict == "pass"
    return run.session, result.figures["broker"]


def test_only_the_other_nodes_and_added_ones_are_brokers():
    session, _ = passed("add node; wait 1s", *design(2))
    assert sorted(lookup.newest_image(session.world, "broker").brokers) == ["n3", "n4", "n5", "n6"]
    assert session.state("broker").voters == ("n1", "n2")


@pytest.mark.parametrize("fault", ["kill", "shut down", "isolate"])
def test_writes_go_on_without_the_only_controller(fault):
    _, figures = passed(f"{fault} n1; wait 1500ms; expect health() == degraded", *design(1))
    assert not figures.longest_outage
    assert not figures.failed


@pytest.mark.slow
def test_a_dead_broker_is_replaced_only_once_the_controllers_have_a_majority():
    frozen = "kill n1 n2 n4; wait 2s; expect health() == down; expect not fenced(n4)"
    passed(f"{frozen}; restart n1; wait until fenced(n4) within 2s; wait 1ms", *design(3))


def test_a_controller_that_is_shut_down_hands_over_before_any_election_timeout():
    steps = "let old = controller; shut down old; wait 50ms; expect controller(broker) != old"
    passed(f"{steps}; expect health() == degraded; wait 1ms", *design(3))


def test_an_isolated_controller_fences_all_brokers_but_no_partition_is_shown_as_down():
    session = Run(scenario_of("wait 1s", *design(1))).session
    session.run_until(SECOND)
    session.do("isolate n1")
    session.run_until(3 * SECOND)
    state = session.state("broker")
    assert not state.states["n1"].image.active_brokers()
    assert all(state.shard_leaders.values())
    assert state.status.headline == "no controller"


def test_too_few_nodes_for_controllers_and_replicas_are_refused():
    with pytest.raises(BadInput, match="1 separate controller and 3 replicas need nodes=4, not 3"):
        scenario_of("wait 1s", *design(1, brokers=2))
