"""A block ends its own fault and no other, and gives the commands of a script."""

import pytest
import trio

from playground import BadInput, Spec, open_cluster, run_simulated
from playground.meters.recorder.full import full_recorder_of
from playground.runner.run import Run

pytestmark = pytest.mark.cluster(nodes=3)

BLOCKS = {
    "kill n1 n2": lambda cluster: cluster.killed("n1", "n2"),
    "pause n1": lambda cluster: cluster.paused("n1"),
    "isolate n1": lambda cluster: cluster.isolated("n1"),
    "partition n1 | n2 n3": lambda cluster: cluster.partitioned(["n1"], ("n2", "n3")),
    "cut n1 -> n2": lambda cluster: cluster.disconnected("n1", "n2", one_way=True),
    "slow n1 -- * 50ms": lambda cluster: cluster.slowed("n1", "*", 0.05),
    "lose n1 -- n2 n3 30%": lambda cluster: cluster.lossy("n1", ["n2", "n3"], 0.3),
    "disk n1 full": lambda cluster: cluster.fault("disk n1 full"),
}


def commands(cluster):
    return [(each.at, each.text) for each in cluster.session.interventions]


def is_up(cluster, node):
    return cluster.world.node(node).up


def is_blocked(cluster, a, b):
    return cluster.world.network.blocked(a, b)


@pytest.mark.parametrize("line", BLOCKS)
def test_a_block_gives_the_commands_of_a_fault_with_a_duration(line):
    async def recorded(as_block):
        async with open_cluster(Spec(nodes=("n1", "n2", "n3"))) as cluster:
            if as_block:
                async with BLOCKS[line](cluster):
                    await cluster.sleep(0.01)
            else:
                await cluster.do(f"{line} for 10ms")
            return commands(cluster)

    assert run_simulated(recorded, True) == run_simulated(recorded, False) != []


async def test_the_calls_give_the_lines_of_a_script(cluster):
    await cluster.pause("n1")
    await cluster.resume("n1")
    await cluster.isolate("n1")
    await cluster.disconnect("n1", "c1")
    await cluster.slow("n1", "n2", 0.25, one_way=True)
    await cluster.lose("n1", "n2", 1)
    assert [text for _, text in commands(cluster)] == [
        "pause n1",
        "resume n1",
        "cut n1 -- n2 n3",
        "cut n1 -- c1",
        "slow n1 -> n2 250ms",
        "lose n1 -- n2 100%",
    ]


async def test_a_block_ends_with_an_exception_or_a_cancellation(cluster):
    with pytest.raises(ZeroDivisionError):
        async with cluster.killed("n1"):
            _ = 1 / 0
    assert is_up(cluster, "n1")
    for delay in (0, 0.01):
        with trio.move_on_after(delay):
            async with cluster.killed("n1"):
                await trio.sleep_forever()
        assert is_up(cluster, "n1")


@pytest.mark.parametrize("death", ["kill n1", "power-loss n1", "disk n1 fail\nwait until not up(n1) within 2s"])
async def test_a_node_that_was_dead_never_boots(cluster, death):
    await cluster.do(death)
    life = cluster.world.node("n1").life
    async with cluster.killed("n1", "n2"):
        await cluster.sleep(0.01)
    assert (is_up(cluster, "n1"), is_up(cluster, "n2"), cluster.world.node("n1").life) == (False, True, life)


async def test_a_command_inside_a_block_has_the_last_word(cluster):
    async with cluster.killed("n1", "n2"):
        await cluster.restart("n1")
        await cluster.kill("n2")
    assert [text for _, text in commands(cluster)] == ["kill n1 n2", "restart n1", "kill n2"]


@pytest.mark.parametrize(("block", "end"), [("killed", "restart n1"), ("paused", "resume n1")])
async def test_of_overlapping_blocks_the_last_ends_the_fault(cluster, block, end):
    async def hold(since, until):
        await cluster.sleep(since)
        async with getattr(cluster, block)("n1"):
            await cluster.sleep(until - since)

    async with trio.open_nursery() as nursery:
        for span in ((0, 0.03), (0.01, 0.05), (0.02, 0.04)):
            nursery.start_soon(hold, *span)
    assert [at for at, text in commands(cluster) if text == end] == [50_000]


async def test_nested_blocks_of_links_restore_the_outer_faults(cluster):
    link = cluster.world.network.link("n1", "n2")
    await cluster.disconnect("n3", "c1")
    async with cluster.slowed("n1", "n2", 0.1), cluster.partitioned(["n1"], ["n2", "n3"]):
        async with cluster.slowed("n1", "n2", 0.2), cluster.partitioned(["n1", "n2"], ["n3"]), cluster.isolated("n1"):
            assert link.extra == 200_000
        assert (link.extra, link.parted, link.cut, is_blocked(cluster, "n2", "n3")) == (100_000, True, False, False)
    assert link.plain
    assert is_blocked(cluster, "n3", "c1")


async def test_a_timed_fault_of_a_script_inside_a_block_leaves_it_its_fault(cluster):
    async with cluster.partitioned(["n1"], ["n2", "n3"]):
        await cluster.do("cut n1 n2 for 10ms")
        assert is_blocked(cluster, "n1", "n2")
    assert not is_blocked(cluster, "n1", "n2")


async def test_a_mistake_injects_nothing(cluster):
    mistakes = {
        "not a lasting fault": lambda: cluster.fault("restart n1"),
        "n9": lambda: cluster.killed("n1", "n9"),
        "with a star": lambda: cluster.killed(["n1"]),
        "from 0 to 1": lambda: cluster.lossy("n1", "n2", 30),
        "number of seconds": lambda: cluster.slowed("n1", "n2", "50ms"),
    }
    for sentence, block in mistakes.items():
        with pytest.raises(BadInput, match=sentence):
            async with block():
                pass
    assert commands(cluster) == []


@pytest.mark.parametrize(
    "named",
    [
        pytest.param("side-by-side", marks=[pytest.mark.cluster("side-by-side", nodes=5), pytest.mark.slow]),
        pytest.param("production", marks=[pytest.mark.cluster("production", nodes=5), pytest.mark.long]),
    ],
)
async def test_a_recording_of_blocks_and_clients_replays_with_its_digest(cluster, named):
    await cluster.raft.put("a#b", "007")
    await cluster.ring.put("", None)
    async with cluster.broker.consumer("orders", group="g") as consumer:
        async with cluster.killed("follower"), cluster.partitioned(["n1"], ["n2"]), cluster.slowed("n3", "*", 0.01):
            await cluster.sleep(0.1)
        await consumer.poll(max_records=1)
    await cluster.sleep(0.1)
    cluster.session.run_until(cluster.world.now)
    assert Run.of(cluster.session.recording()).play().digest == full_recorder_of(cluster.session).digest
