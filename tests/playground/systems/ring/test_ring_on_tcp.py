"""How faults end on the ring of `production`. The times are those of Cassandra's source."""

from __future__ import annotations

import pytest

from algorithms.units import SECOND
from playground.cluster.session import Session
from playground.runner.run import Run
from playground.scripts.files.scenario import script_scenario

RING = 'use production\nset services=["ring"]\nset nodes=3\nset workload.ring.rate=2\nset ring.preloaded_keys=0\n'


def scenario_of(lines):
    return script_scenario(f"{RING}{lines}\nwait 1s", "test.chaos", "test.chaos")


def play(*steps, settings=""):
    """The states of the running servers after these commands and waits (s)."""
    session = Session(scenario_of(settings).spec, 1)
    for step in steps:
        if isinstance(step, str):
            session.do(step)
        else:
            session.run_until(session.world.now + int(step * SECOND))
    machines = {name: session.world.machine(name, "ring") for name in session.spec.nodes}
    return {name: machine.state for name, machine in machines.items() if machine}


@pytest.mark.parametrize("fault", ["isolate app1 for 300ms", "lose * -- * 5% for 2s"])
def test_lost_packets_fail_no_request(fault):
    result = Run(scenario_of(f"set workload.ring.rate=30\nwait 1s\n{fault}")).play().result()
    assert result.figures["ring"].failed == 0


@pytest.mark.parametrize("steps", ["shut down n2", "skew n2 +5s\nwait 3s", "rolling restart"])
def test_the_ring_serves_and_settles(steps):
    result = Run(scenario_of(steps)).play().result()
    assert result.outcome == "pass"
    assert result.figures["ring"].failed == 0


@pytest.mark.parametrize("seconds", [0.2, 1.9])
def test_a_node_that_shuts_down_counts_as_dead_while_it_still_runs(seconds):
    states = play("shut down n2 --whole", seconds)
    assert [name for name, state in states.items() if state.is_alive("n2")] == ["n2"]


def test_a_restarted_node_accepts_clients_only_when_gossip_has_settled():
    assert not play("restart n2", 7.9)["n2"].clients
    assert "app1" in play("restart n2", 10.1)["n2"].clients


def test_a_restarted_node_takes_only_those_for_alive_that_answer():
    assert [*play("kill n3", "restart n2", 8.1)["n2"].membership.dead] == ["n3"]


def test_dead_peers_connect_anew_and_do_not_wait_for_a_retransmission():
    states = play("isolate n2", 28, "heal", 2.1)
    assert not any(state.membership.dead for state in states.values())


@pytest.mark.parametrize(("fault", "end"), [("pause n3", "resume n3"), ("kill n3", "restart n3")])
def test_a_write_waits_for_a_replica_until_it_expires(fault, end):
    steps = fault, 0.1, "put old 1", 2.1, "put new 1", 0.1, end, 1.1
    states = play(*steps, settings="set ring.client.coordinator=n1")
    assert {"old", "new"} & {*states["n3"].storage.keys} == {"new"}


def test_after_the_hint_window_old_hints_stay_and_no_new_ones_are_written():
    steps = "kill n3", 1, "put early 1", 20, "put late 1", 3, "restart n3", 30
    states = play(*steps, settings="set ring.hint_lifetime=5s")
    assert {"early", "late"} & {*states["n3"].storage.keys} == {"early"}


def test_no_node_joins_while_one_of_its_sources_is_down():
    assert "n4" in play("add node n4", 1)["n1"].everyone
    assert "n4" not in play("kill n3", 0.1, "add node n4", 1)["n1"].everyone


def test_a_failure_is_not_taken_for_that_of_a_write_before_the_clients_restart():
    steps = "set workload.ring.get=0\nkill n1 n2\nwait 2s\nkill app1 n3\nrestart app1\nwait 3s"
    assert Run(scenario_of(steps)).play().result().outcome == "pass"
