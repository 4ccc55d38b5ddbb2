"""kazoo on the keeper. `make kazoo` runs kazoo's own tests as well."""

from __future__ import annotations

import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack

import pytest
from helpers.dialing import cluster_of, complaints, replayed_digest
from kazoo.client import KazooClient

from playground.serve.background import serving

pytestmark = pytest.mark.slow

PATIENCE = 300
"""Seconds."""
RETRY = {"max_tries": -1, "max_delay": 0.2, "deadline": PATIENCE}


def connected(hosts: str, stack: ExitStack) -> KazooClient:
    client = KazooClient(hosts, timeout=PATIENCE, connection_retry=RETRY, command_retry=RETRY)
    stack.callback(client.close)
    stack.callback(client.stop)
    client.start(PATIENCE)
    return client


def test_a_lock_survives_the_death_of_the_leader_and_the_run_replays_without_kazoo() -> None:
    with serving(cluster_of("keeper", max_session_timeout=PATIENCE * 1_000_000, system_znodes=True)) as served:
        with ThreadPoolExecutor() as threads, ExitStack() as stack:
            one, other = (connected(served.hosts("keeper"), stack) for _ in range(2))
            held, wanted, session = one.Lock("/lock", "one"), other.Lock("/lock", "other"), one.client_id
            assert held.acquire(timeout=PATIENCE)
            waiting = threads.submit(wanted.acquire, timeout=PATIENCE)
            served.until(lambda now: any(now.world.view(each, "keeper").watches for each in now.spec.nodes))
            served.do("kill leader(keeper)")
            served.until(lambda now: now.leader("keeper"))
            assert one.retry(held.contenders) == ["one", "other"]
            assert (one.client_id, waiting.done()) == (session, False)
            held.release()
            assert waiting.result(PATIENCE)
            assert one.retry(one.get_children, "/") == ["lock", "zookeeper"]
            assert one.retry(one.exists, "/lock").created == pytest.approx(time.time(), abs=3_600)
            assert one.server_version() == (3, 8, 0)
        result = served.finish()
    assert complaints(result) == {}
    assert "granted 2 times" in next(each.detail for each in result.checks if each.name == "mutual-exclusion")
    assert replayed_digest(served.run) == result.digest
