"""However it is issued, a change of Cassandra's members waits for the previous one, unless it repeats a recording."""

import pytest
import trio

from algorithms.machine import Ok
from algorithms.units import SECOND
from playground import open_cluster, run_simulated
from playground.cluster.session import Session
from playground.debugger.sharing.sharing import as_scenario
from playground.runner.run import Run
from playground.scripts.files.scenario import read_scenario, script_scenario
from playground.serve.background import serving
from playground.systems.ring.lookup import table

HEAD = 'use production; set services=["ring"]; set nodes=3; set workload.rate=4; set ring.preloaded_keys=60'
RECORDED = "at 1s ring: add node n4 on c1; at 1s ring: add node n5 on c1; wait 1s"
FIVE = ["n1", "n2", "n3", "n4", "n5"]


def scenario_of(steps):
    return script_scenario(f"{HEAD}; {steps}".replace("; ", "\n"), "a.chaos", "a.chaos")


async def in_sequence(cluster):
    return [await cluster.do("add node"), await cluster.do("add node")]


async def on_a_named_client(cluster):
    return [await cluster.do("add node on c1"), await cluster.do("ring: add node n5 on c1")]


async def concurrently(cluster):
    outcomes = []

    async def add():
        outcomes.append(await cluster.do("add node"))

    async with trio.open_nursery() as nursery:
        nursery.start_soon(add)
        nursery.start_soon(add)
    return outcomes


@pytest.mark.parametrize("add_two", [in_sequence, on_a_named_client, concurrently])
def test_a_program_that_adds_two_nodes_gets_both(add_two):
    async def main():
        async with open_cluster("production", services=["ring"], nodes=3) as cluster:
            await cluster.sleep(1)
            assert await add_two(cluster) == [Ok(), Ok()]
            await cluster.until("member(n5)")
            assert sorted(table(cluster.world, "ring").names) == FIVE

    run_simulated(main)


@pytest.mark.slow
@pytest.mark.parametrize(
    "steps",
    [
        "add node on c1; add node on c1; wait 1s",
        "add 2 nodes on c1; wait 1s",
        "# Written by playground 2.0.0; at 1s add node on c1; at 1s add node on c1; wait 1s",
        RECORDED,
    ],
)
def test_a_written_script_waits_even_if_it_names_the_client(steps):
    run = Run(scenario_of(steps)).play()
    assert run.result().verdict == "pass"
    assert sorted(table(run.session.world, "ring").names) == FIVE


def saved_as_toml():
    session = Session(scenario_of("wait 1s").spec, 1)
    session.run_until(SECOND)
    session.do("add node")
    session.do("add node")
    return read_scenario(as_scenario(session.recording(), "title"), "a", "a.toml")


@pytest.mark.parametrize("saved", [lambda: scenario_of(f"# Written by playground 2.0.0; {RECORDED}"), saved_as_toml])
def test_a_saved_file_repeats_each_change_at_its_recorded_instant(saved):
    run = Run(saved())
    run.play_to(SECOND)
    assert [command.at for command in run.session.interventions] == [SECOND, SECOND]


@pytest.mark.slow
@pytest.mark.parametrize("lines", [("add node", "add node"), ("add 2 nodes",)])
def test_a_served_cluster_waits_too(lines):
    with serving(scenario_of("wait 1ms").spec) as served:
        for line in lines:
            served.do(line)
        served.until("member(n4) and member(n5)", within=30)
        assert not any(command.reason for command in served.look(Session.recording).interventions)
