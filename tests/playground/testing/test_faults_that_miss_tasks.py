"""A fault that cannot reach a node's Trio tasks is rejected, and the error names a way that works."""

import pytest
import trio

from playground import BadInput, Cluster

pytestmark = pytest.mark.cluster(services=["trio_program"], nodes=2)

MISSING = [("skew n1 +5s", "skew n1 \\+5s --monotonic"), ("disk n1 full", "as a program")]


@pytest.mark.parametrize(("fault", "remedy"), MISSING)
async def test_the_fault_is_rejected_however_it_is_given(cluster: Cluster, fault: str, remedy: str):
    await cluster.spawn("n1", trio.sleep_forever)
    for line in (fault, f"when n1 receives Reset {fault}"):
        with pytest.raises(BadInput, match=remedy):
            await cluster.do(line)
    with pytest.raises(BadInput, match=remedy):
        async with cluster.fault(fault):
            pass
    with pytest.raises(AssertionError, match=remedy):
        await cluster.do(f"{fault} for 1s")
    assert not cluster.session.interventions
    await cluster.do(fault.replace("n1", "n2"))


@pytest.mark.parametrize(("fault", "remedy"), MISSING)
async def test_a_task_is_rejected_until_the_fault_has_ended(cluster: Cluster, fault: str, remedy: str):
    async with cluster.fault(fault):
        for start in (cluster.spawn, cluster.install):
            with pytest.raises(BadInput, match=remedy):
                await start("n1", trio.sleep_forever)
    await cluster.spawn("n1", trio.sleep_forever)


@pytest.mark.cluster(services=["raft"], nodes=3)
async def test_a_disk_fault_is_accepted_for_the_server_beside_a_task(cluster: Cluster):
    await cluster.spawn("n1", trio.sleep_forever)
    await cluster.do("disk n1 full")
    assert cluster.world.node("n1").disk.full


@pytest.mark.chaos(seeds=1, only=["skew", "slow-disk"], duration="1s")
async def test_random_faults_that_all_miss_the_tasks_are_rejected(cluster: Cluster):
    with pytest.raises(BadInput, match="drift"):
        await cluster.spawn("n1", trio.sleep_forever)


async def test_the_clusters_sleep_follows_the_clock_of_its_task(cluster: Cluster):
    ended = []

    async def hold() -> None:
        await cluster.sleep(10)
        ended.append(cluster.now)

    await cluster.spawn("n1", hold)
    await cluster.do("at 5s drift n1 +250000ppm")
    await cluster.sleep(6)
    assert ended == [9]


async def test_a_trio_without_the_private_names_is_rejected_with_a_version_that_works(cluster: Cluster, monkeypatch):
    monkeypatch.setattr("nodes.host.deadlines.SCHEDULER", {})
    with pytest.raises(BadInput, match="trio=="):
        await cluster.spawn("n1", trio.sleep_forever)
