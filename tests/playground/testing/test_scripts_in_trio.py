"""An async test gets the scripts' cluster with one marker, and uses their lines, conditions and figures."""

from pathlib import Path

import pytest
import trio

from algorithms.ring.commands import Found
from nodes.host import Stuck
from playground import BadInput, Get, Put, open_cluster, run_simulated
from playground.scripts.files.scenario import load
from playground.testing.markers import read_markers

OUTAGE = Path(__file__).parents[3] / "examples" / "outage.chaos"


@pytest.mark.slow
@pytest.mark.parametrize("marker", [{"scenario": "side-by-side"}, {"use": "side-by-side"}, {"scenario": OUTAGE}])
def test_the_marker_gives_the_cluster_of_scripts(marker):
    assert read_markers(Path(__file__), "a", marker, None, None)[0].spec == load(str(OUTAGE)).spec


@pytest.mark.slow
@pytest.mark.cluster("side-by-side")
async def test_the_figures_are_those_of_the_conditions_in_seconds(cluster):
    await cluster.do(OUTAGE.read_text(encoding="utf-8"))
    raft, ring = cluster.figures("raft"), cluster.figures("ring")
    assert cluster.now == 5
    assert 1.8 < raft.longest_outage == pytest.approx(cluster.ask("outage(raft)") / 1_000)
    assert (raft.lost_writes, raft.recovery["elections"]) == (0, 1)
    assert ring.stale_reads == cluster.ask("stale-reads(ring)") > 0


@pytest.mark.cluster(nodes=3)
async def test_figures_are_plain_numbers_which_any_library_can_store(cluster):
    await cluster.do("wait 1s\nput x 1\nwait 100ms")
    figures = cluster.figures("raft")
    assert (type(figures.availability), type(figures.served)) == (float, int)
    assert type(cluster.ask("availability(raft)")) is float
    with pytest.raises(BadInput, match="write 99%"):
        cluster.ask("availability(raft) > 0.99")


@pytest.mark.cluster(nodes=1)
async def test_the_served_share_is_a_fraction_of_one(cluster):
    assert cluster.figures("raft").served_share is None
    for line in ("wait 1s", "put x 1", "kill n1", "put x 2", "wait 1s"):
        await cluster.do(line)
    figures = cluster.figures("raft")
    assert (figures.served_share, figures.availability) == (0.5, 50)


@pytest.mark.slow
@pytest.mark.cluster("side-by-side")
async def test_commands_do_what_they_do_in_a_script(cluster):
    await cluster.do("kill raft leader")
    assert cluster.ask("up(it)") is False
    await cluster.do("restart it\nwait 1s")
    await cluster.do("add node")
    assert "reassign" in cluster.session.interventions[-1].text
    for service in ("ring", "raft"):
        assert (await cluster.call(service, Get("x"))).value is None
        await cluster.call(service, Put("x", 1))
        assert (await cluster.call(service, Get("x"))).value == 1


async def test_names_last_from_one_call_to_the_next(cluster):
    first = await cluster.until("leader(raft)")
    await cluster.do("let old = leader(raft)")
    await cluster.do("kill old then restart it after 1s")
    assert await cluster.until("leader(raft) != old", within=1) is True
    assert first in cluster.ask("follower(raft)")


async def test_what_does_not_come_true_says_what_is(cluster):
    with pytest.raises(AssertionError, match=r"line 2: expect not up\(n1\) \(up\(n1\) is true\)"):
        await cluster.do("wait 1ms\nexpect not up(n1)")
    with pytest.raises(TimeoutError, match=r"leader\(raft\) is nobody"):
        await cluster.until("leader(raft)", within=0.01)


async def test_a_wrong_guess_gets_a_sentence(cluster):
    with pytest.raises(BadInput, match="if there is no leader yet"):
        await cluster.kill(cluster.leader("raft"))
    with pytest.raises(BadInput, match="by itself is always true"):
        await cluster.until("leader")
    with pytest.raises(BadInput, match='unknown service "ring"'):
        cluster.figures("ring")


def test_another_clock_gets_a_sentence():
    async def main():
        async with open_cluster():
            pytest.fail("it has opened")

    with pytest.raises(BadInput, match="without autojump_clock"):
        trio.run(main)


def test_siblings_have_no_single_value():
    with pytest.raises(ValueError, match=r"siblings \(1, 2\)"):
        _ = Found((1, 2)).value


def test_open_cluster_takes_the_arguments_of_the_marker():
    async def opened(*arguments, **settings):
        async with open_cluster(*arguments, **settings) as cluster:
            await cluster.sleep(0.002)
            return {each.name for each in cluster.session.spec.services}, len(cluster.nodes), cluster.session.seed

    async def main():
        assert await opened("side-by-side", nodes=6, seed=3) == ({"ring", "raft", "broker"}, 6, 3)
        with pytest.raises(BadInput, match=r'the arguments of open_cluster: .*"nodes"'):
            await opened(nodez=3)
        with pytest.raises(Stuck, match="limit"):
            await opened(limit="1ms")

    run_simulated(main)


@pytest.mark.slow
@pytest.mark.cluster("production", nodes=3, services=["raft"])
async def test_do_waits_for_a_membership_change_to_be_rejected(cluster):
    await cluster.do("kill follower\nwait 1s")
    await cluster.do("raft: add node n4 refused")


@pytest.mark.cluster(nodes=3, services=["keeper"])
async def test_do_waits_for_the_outcome_of_a_request_marked_refused(cluster):
    await cluster.sleep(0.5)
    with pytest.raises(AssertionError, match=r"was not re(fus|ject)ed"):
        await cluster.do("create /a refused")
    await cluster.do("create /a refused")


@pytest.mark.cluster(nodes=1)
async def test_do_does_not_wait_forever_for_a_rejection(cluster):
    async with cluster.paused("c1"):
        with pytest.raises(AssertionError, match="put x 1"):
            await cluster.do("put x 1 refused")


@pytest.mark.cluster(nodes=3, services=["ring"])
async def test_current_nodes_follows_additions_and_removals(cluster):
    await cluster.do("add node")
    assert cluster.current_nodes == ("n1", "n2", "n3", "n4")
    await cluster.sleep(1)
    await cluster.do("remove node n2")
    await cluster.kill("n1")
    assert cluster.current_nodes == ("n1", "n3", "n4")
    assert cluster.nodes == ("n1", "n2", "n3")
