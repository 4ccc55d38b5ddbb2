"""A fault of a node reaches the Trio tasks that a test has started on it."""

from collections.abc import Awaitable, Callable

import pytest
import trio

from playground import Cluster

pytestmark = pytest.mark.cluster(services=["trio_program"], nodes=2)

Wait = Callable[[float], Awaitable[None]]


async def time_out(seconds: float) -> None:
    with pytest.raises(trio.TooSlowError), trio.fail_after(seconds):
        await trio.Event().wait()


async def sleep_in_a_child(seconds: float) -> None:
    async with trio.open_nursery() as nursery:
        nursery.start_soon(trio.sleep, seconds)


async def poll_the_clock(seconds: float) -> None:
    deadline = trio.current_time() + seconds
    while trio.current_time() < deadline:
        await trio.sleep_until(deadline)


WAITS = [trio.sleep, time_out, sleep_in_a_child, poll_the_clock]


async def ends_of(cluster: Cluster, wait: Wait, seconds: float) -> dict[str, float]:
    """Start a wait on every server, and return the dictionary that gets the true time of each one's end."""
    ended = {}

    async def hold() -> None:
        await wait(seconds)
        ended[cluster.here] = cluster.now

    for node in cluster.nodes:
        await cluster.spawn(node, hold)
    return ended


@pytest.mark.parametrize("wait", WAITS)
@pytest.mark.parametrize(
    ("script", "end"),
    [
        ("drift n2 +250000ppm", 8),
        ("drift n2 -200000ppm", 12.5),
        ("at 5s drift n2 +250000ppm", 9),
        ("drift n2 -500000ppm for 4s", 12),
        ("at 1s skew n2 +3s --monotonic", 7),
        ("at 1s skew n2 -3s --monotonic", 13),
        ("at 1s skew n2 +1min --monotonic", 1),
        ("at 1s pause n2 for 2s", 10),
        ("at 9s pause n2 for 4s", 13),
    ],
)
async def test_a_wait_of_ten_seconds_ends_by_the_nodes_clock(cluster: Cluster, wait: Wait, script: str, end: float):
    ended = await ends_of(cluster, wait, 10)
    await cluster.sleep(0)  # The waits begin.
    await cluster.do(script)
    await trio.sleep(15)
    assert ended == pytest.approx({"n1": 10, "n2": end}, abs=1e-5)


async def test_the_test_and_tasks_that_a_node_starts_elsewhere_keep_their_own_time(cluster: Cluster):
    readings = {}

    async def read() -> None:
        await trio.sleep(1)
        readings[cluster.here] = trio.current_time()

    async def delegate() -> None:
        await cluster.spawn("n1", read)
        await read()

    await cluster.do("skew n2 +1min --monotonic")
    await cluster.spawn("n2", delegate)
    await read()
    await cluster.sleep(1)
    assert readings == {"c1": 1, "n1": 1, "n2": 61}


async def test_nothing_wakes_a_task_of_a_paused_node(cluster: Cluster):
    event = trio.Event()
    woken = []

    async def note(wait: Callable[[], Awaitable[None]]) -> None:
        await wait()
        woken.append(cluster.now)

    await cluster.spawn("n1", note, event.wait)
    await cluster.spawn("n1", note, lambda: cluster.sleep(2))
    await cluster.sleep(1)
    async with cluster.paused("n1"):
        event.set()
        await cluster.spawn("n1", note, trio.lowlevel.checkpoint)
        await cluster.sleep(4)
    await cluster.sleep(1)
    assert woken == [5, 5, 5]


@pytest.mark.parametrize("end", ["kill n1", "restart n1", None])
async def test_a_task_that_dies_in_a_pause_does_not_act_on_what_woke_it(cluster: Cluster, end: str | None):
    """Without a command, the end of the test cancels the task."""
    event = trio.Event()

    async def act() -> None:
        await event.wait()
        raise AssertionError("the task has acted")

    async def act_in_a_child() -> None:
        async with trio.open_nursery() as nursery:
            nursery.start_soon(act)

    await cluster.spawn("n1", act_in_a_child)
    await cluster.sleep(1)
    await cluster.pause("n1")
    event.set()
    await cluster.spawn("n1", act)
    await cluster.sleep(1)
    if end:
        await cluster.do(end)
        await cluster.sleep(1)
        assert not cluster.host.has_tasks("n1")


async def test_a_slow_node_wakes_its_tasks_once_per_service_time(cluster: Cluster):
    ticks = []

    async def tick() -> None:
        for _ in range(5):
            ticks.append(cluster.now)
            await trio.sleep(0.25)

    async with cluster.fault("slow-node n1 1s"):
        await cluster.spawn("n1", tick)
        await cluster.sleep(2.5)
    await cluster.sleep(1)
    assert ticks == [0, 1, 2, 2.5, 2.75]


@pytest.mark.chaos(seeds=1, only=["pause"], duration="5s")
async def test_random_pauses_stop_a_nodes_tasks(cluster: Cluster):
    paused_at_a_tick = []

    async def tick() -> None:
        while True:
            await trio.sleep(0.01)
            paused_at_a_tick.append(cluster.world.node(cluster.here).paused)

    for node in cluster.nodes:
        await cluster.install(node, tick)
    await cluster.until(lambda: any(cluster.world.node(node).paused for node in cluster.nodes))
    await cluster.outlast_chaos()
    assert set(paused_at_a_tick) == {False}
