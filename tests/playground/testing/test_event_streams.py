"""`cluster.events` tells what has happened, at that instant, and changes nothing."""

import weakref
from random import Random

import pytest
import trio
from helpers.tiers import cases

from playground import BadInput, Stuck, open_cluster, run_simulated
from playground.testing import events as module


async def test_the_next_election_is_not_the_last_one(cluster):
    old = await cluster.raft.leader()
    elections = cluster.events("raft", "elected")
    await cluster.sleep(1)
    await cluster.kill(old)
    event = await elections.receive()
    assert (event.service, event.kind, event.time) == ("raft", "elected", cluster.now)
    assert event.node == cluster.leader("raft") != old
    assert event.node in event.text


async def test_each_node_of_a_command_gets_its_own_event(cluster):
    stream = cluster.events(kind=["fault", "repair"])
    of_raft = cluster.events("raft")
    named = cluster.events("raft", "repair")
    await cluster.kill("n1", "n2")
    await cluster.restart("n1")
    assert [(each.kind, each.node) for each in stream.drain()] == [("fault", "n1"), ("fault", "n2"), ("repair", "n1")]
    assert all(each.service == "raft" for each in of_raft.drain())
    assert [each.node for each in named.drain()] == ["n1"]


@pytest.mark.parametrize(
    ("service", "before", "command", "kind", "node"),
    [
        ("ring", "put x 1", "kill n2", "declared-dead", "n2"),
        ("ring", "put x 1", "isolate n2", "declared-dead", "n2"),
        ("ring", "put x 1", "add node", "rebalanced", "n5"),
        ("ring", "put x 1", "remove node n2", "rebalanced", "n2"),
        ("keeper", "lock /a", "kill c1", "session-expired", "c1"),
        ("broker", "topic create t --partitions 1", "kill n4", "declared-dead", "n4"),
    ],
)
def test_an_event_names_the_node_to_which_it_has_happened(service, before, command, kind, node):
    async def main():
        async with open_cluster(services=[service], nodes=4) as cluster:
            await cluster.sleep(1)
            await cluster.do(before)
            stream = cluster.events(service, kind)
            await cluster.do(command)
            return await stream.receive()

    assert run_simulated(main).nodes == (node,)


@pytest.mark.cluster(services=["broker"], nodes=3)
async def test_a_stream_that_is_opened_after_the_fault_has_the_election_of_a_controller(cluster):
    await cluster.sleep(1)
    old = cluster.ask("controller(broker)")
    await cluster.kill(old)
    assert (await cluster.events("broker", "elected").receive()).node == cluster.ask("controller(broker)") != old


@pytest.mark.cluster(services=["broker"], nodes=3)
@pytest.mark.parametrize("fault", ["kill", "pause"])
async def test_a_new_coordinator_is_no_rebalance_for_a_late_stream(cluster, fault):
    await cluster.broker.create_topic("t")
    async with cluster.broker.consumer("t", group="g"):
        old = cluster.ask("coordinator(g)")
        await cluster.do(f"{fault} {old}")
        stream = cluster.events(kind="rebalanced")
        await cluster.sleep(2)
        assert cluster.ask("coordinator(g)") not in (old, None)
        assert stream.drain() == []


@pytest.mark.cluster(services=["ring"], nodes=3)
async def test_a_stream_that_is_opened_during_a_move_has_its_end(cluster):
    for number in range(20):
        await cluster.ring.put(f"k{number}", number)
    await cluster.do("add node")
    assert not cluster.moves("ring")[-1].has_ended
    await cluster.events("ring", "rebalanced").receive()
    assert cluster.moves("ring")[-1].has_ended


def test_a_lost_write_is_an_event_only_for_who_has_listened_from_the_start():
    async def main(delay):
        async with open_cluster(services=["broker"], nodes=3) as cluster:
            await trio.sleep(delay)
            losses = cluster.events(kind="data-lost")
            await cluster.broker.create_topic("t")
            await cluster.broker.produce("t", "kept")
            async with cluster.isolated(await cluster.broker.leader("t")):
                await cluster.broker.produce("t", "lost", acks=1)
                await cluster.sleep(3)
            return await losses.receive()

    assert "1 acknowledged write is lost" in run_simulated(main, 0).text
    with pytest.raises(BadInput, match="before any time has passed"):
        run_simulated(main, 1)


async def test_a_slow_listener_is_told_how_many_events_it_has_missed(cluster, monkeypatch):
    monkeypatch.setattr(module, "MOST_UNREAD", 2)
    stream = cluster.events(kind="fault")
    await cluster.pause(*cluster.nodes)
    gap, *kept = stream.drain()
    assert (gap.kind, gap.missed) == ("missed", 3)
    assert [each.node for each in kept] == ["n4", "n5"]
    assert stream.drain() == []


async def test_a_cancelled_reader_loses_nothing_and_its_stream_is_freed(cluster):
    stream = cluster.events(kind="fault")
    await cluster.kill("n1")
    with trio.CancelScope() as scope:
        scope.cancel()
        await stream.receive()
    assert (await stream.receive()).node == "n1"
    left = weakref.ref(stream)
    del stream
    assert left() is None


def test_a_listener_wakes_only_at_the_end_of_an_instant():
    """Otherwise a task whose `trio.sleep` ends in that instant would find less of it done."""

    async def main():
        async with open_cluster() as cluster, trio.open_nursery() as nursery:

            async def kill_and_read():
                await trio.sleep(1)
                await cluster.kill("n1")
                await cluster.raft.get("x")

            nursery.start_soon(kill_and_read)
            await cluster.events(kind="fault").receive()
            return cluster.now, cluster.world.next_at()

    now, next_at = run_simulated(main)
    assert now == 1 < next_at / 1e6


def test_a_loop_ends_with_the_cluster():
    seen = []

    async def listen(stream):
        seen.extend([each.node async for each in stream])

    async def main():
        async with trio.open_nursery() as nursery, open_cluster() as cluster:
            nursery.start_soon(listen, cluster.events(kind="fault"))
            await cluster.sleep(0.1)
            await cluster.kill("n1")

    run_simulated(main)
    assert seen == ["n1"]


def test_waiting_for_what_never_happens_ends():
    async def main():
        async with open_cluster(nodes=1) as cluster:
            with pytest.raises(TimeoutError, match="raft had no event of the kind rebalanced within 2 s"):
                await cluster.events("raft", "rebalanced").receive(within=2)
            await cluster.kill("n1")
            await anext(cluster.events(kind="repair"))

    with pytest.raises(Stuck):
        run_simulated(main)


async def test_a_wrong_name_gets_the_right_one(cluster):
    with pytest.raises(BadInput, match="elected"):
        cluster.events(kind="election")
    with pytest.raises(BadInput, match="raft"):
        cluster.events("paxos")


@pytest.mark.parametrize("seed", cases(slow=[2], long=[1, *range(3, 25)]))
def test_listening_changes_neither_the_digest_nor_the_report(seed):
    heard = []

    async def listen(stream, delay):
        async for event in stream:
            heard.append(event)
            await trio.sleep(delay)

    async def main(delays):
        draw = Random(seed)
        name = draw.choice(["side-by-side", "side-by-side", "production"])
        async with open_cluster(name, seed, shuffle_ties=seed % 2 == 0) as cluster, trio.open_nursery() as nursery:
            for delay in delays:
                nursery.start_soon(listen, cluster.events(), delay)
            for node in draw.sample(cluster.nodes, 3):
                await draw.choice([trio.sleep, cluster.sleep])(draw.choice([0.5, 1]))
                await cluster.do(draw.choice([f"kill {node}", f"isolate {node}", f"pause {node}", "kill c1", "heal"]))
            await trio.sleep(1)
            nursery.cancel_scope.cancel()
        return cluster.report()

    assert run_simulated(main, []) == run_simulated(main, [0, 0.37, 1000])
    assert heard
