"""Real Redis clients on the stores."""

from __future__ import annotations

import asyncio
import shutil
import subprocess
import time

import pytest
import redis
import redis.asyncio
from helpers.dialing import cluster_of, complaints, replayed_digest

from playground.serve.background import serving

pytestmark = pytest.mark.slow

PATIENT = {"socket_timeout": 120, "socket_connect_timeout": 120, "retry": None}


def tool(name: str, port: int, *arguments: str) -> str:
    if shutil.which(name) is None:
        pytest.skip(f"{name} is not installed")
    ran = subprocess.run([name, "-p", str(port), *arguments], capture_output=True, text=True, timeout=300)
    assert (ran.returncode, ran.stderr) == (0, "")
    return ran.stdout


@pytest.mark.parametrize(("kind", "protocol"), [("raft", 3), ("paxos", 2), ("ring", 3), ("primary_backup", 2)])
def test_redis_py_uses_every_store_and_the_run_replays_without_it(kind: str, protocol: int) -> None:
    with serving(cluster_of(kind)) as served:
        with redis.Redis(*served.addresses(kind)["n2"], protocol=protocol, **PATIENT) as store:
            assert store.mset({"a": 1, b"\xff": bytes(range(256)), "gone": "x"})
            assert store.delete("gone", "never") == 1
            assert store.mget("a", b"\xff", "gone") == [b"1", bytes(range(256)), None]
            assert sorted(store.scan_iter(count=1)) == [b"a", b"\xff"]
            assert store.pipeline(transaction=False).set("a", 2).get("a").execute() == [True, b"2"]
            with pytest.raises(redis.ResponseError, match="no transactions"):
                store.pipeline().set("a", 3).execute()
            assert store.get("a") == b"2"
        result = served.finish()
    assert complaints(result) == {}
    assert replayed_digest(served.run) == result.digest


def test_asynchronous_clients_count_on_while_the_leader_dies() -> None:
    async def count(address: tuple[str, int]) -> list[int]:
        async with redis.asyncio.Redis(host=address[0], port=address[1], **PATIENT) as store:
            counted = [await store.incr("n") for _ in range(3)]
            if 1 in counted:
                served.do(f"kill {leader}")
            return counted + [await store.incr("n") for _ in range(3)]

    async def all_count() -> list[list[int]]:
        return await asyncio.gather(*map(count, [*addresses.values()] * 3))

    with serving(cluster_of("raft")) as served:
        leader, addresses = served.until(lambda session: session.leader("raft")), served.addresses("raft")
        del addresses[leader]
        assert sorted(each for counted in asyncio.run(all_count()) for each in counted) == list(range(1, 37))
        assert served.until(lambda session: session.leader("raft")) != leader
        assert complaints(served.finish()) == {}


def test_a_lease_of_redis_py_outlives_the_leader_and_ends_with_its_deadline() -> None:
    with serving(cluster_of("raft")) as served:
        leader, addresses = served.until(lambda session: session.leader("raft")), served.addresses("raft")
        del addresses[leader]
        one, other = (redis.Redis(*each, **PATIENT) for each in addresses.values())
        with one, other:
            assert one.set("lease", "one", nx=True, ex=3_600)
            deadline = one.pexpiretime("lease")
            assert deadline / 1_000 == pytest.approx(time.time() + 3_600, abs=600)
            served.do(f"kill {leader}")
            served.until(lambda session: session.leader("raft") not in (None, leader))
            assert (other.set("lease", "other", nx=True), other.pexpiretime("lease")) == (None, deadline)
            assert one.pexpire("lease", 50)
            assert other.lock("lease", timeout=3_600).acquire(blocking_timeout=120)
            assert other.info()["role"] == "master"
        result = served.finish()
    assert complaints(result) == {}
    assert replayed_digest(served.run) == result.digest


def test_redis_cli_and_redis_benchmark_work() -> None:
    with serving(cluster_of("raft")) as served:
        _, port = served.addresses("raft")["n1"]
        table = tool("redis-benchmark", port, "-n", "40", "-c", "4", "--csv", "-t", "ping,set,get,incr")
        assert [line.split('"')[1] for line in table.splitlines()[1:]] == [
            "PING_INLINE", "PING_MBULK", "SET", "GET", "INCR",
        ]  # fmt: skip
        assert tool("redis-cli", port, "-3", "get", "counter:__rand_int__") == "40\n"
        assert tool("redis-cli", port, "--scan", "--pattern", "key*") == "key:__rand_int__\n"
        assert complaints(served.finish()) == {}
