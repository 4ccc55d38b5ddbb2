"""Simulated Raft with `real_timings` beside real etcd, each with three members, after a crash.

It measures the time without a leader, and the outage that a client sees: after the leader is killed, and when a
majority dies and returns. etcd counts its timeouts in whole heartbeats, from the last one before the reset, so they are
half a heartbeat shorter on average. It runs on loopback, where installed.

Run alone: python tests/bench/etcd_failover.py [--kills 30] [--simulated 100]
"""

from __future__ import annotations

import argparse
import json
import shutil
import socket
import subprocess
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing
from http import HTTPStatus
from http.client import HTTPConnection, HTTPException
from itertools import cycle
from random import Random
from tempfile import TemporaryDirectory

from figures import Figure

from playground.figures.latencies import percentile
from playground.runs.playing.run import Run
from playground.runs.scenarios.scenario import script_scenario

CLUSTER = """
set nodes=3
set services=["raft"]
set real_timings=true
set network.latency=100us..300us
set workload.raft.clients=["app1"]
set workload.raft.rate=100
set workload.raft.get=0
"""
MEMBERS = range(3)
PATIENCE = 30.0
DOWN = 3
"""Seconds for which a majority is dead."""
TRY_TIMEOUT, PAUSE = 0.1, 0.01
"""Seconds: how long the real client waits for one member, as the simulated one does, and its pause between writes."""
FIGURES = ("time without a leader", "outage, leader killed", "outage, majority returns")


def simulated(seed: int) -> tuple[int, ...]:
    """The `FIGURES` in milliseconds."""
    start = f"{CLUSTER}wait {10_000 + Random(seed).randrange(100)}ms\n"
    one, majority = (
        Run(script_scenario(f"{start}{steps}", "bench", "bench"), seed).play().result()
        for steps in ("kill leader\nwait 5s", f"kill leader follower for {DOWN}s\nwait 5s")
    )
    killed = one.faults[0].at
    leaderless = next(leader.at for leader in one.leaders if leader.at > killed) - killed
    return tuple(
        time // 1_000 for time in (leaderless, *(run.figures["raft"].longest_outage for run in (one, majority)))
    )


def status(port: int) -> dict:
    """What a member says of itself; empty if it does not answer."""
    try:
        with closing(HTTPConnection("127.0.0.1", port, timeout=0.5)) as connection:
            connection.request("POST", "/v3/maintenance/status", "{}")
            return json.load(connection.getresponse())
    except (OSError, HTTPException, ValueError):
        return {}


def leads(port: int) -> bool:
    found = status(port)
    return "leader" in found and found["leader"] == found["header"]["member_id"]


def wait_until(condition: Callable[[], bool]) -> None:
    end = time.monotonic() + PATIENCE
    while not condition():
        if time.monotonic() > end:
            raise SystemExit("etcd does not answer")
        time.sleep(PAUSE)


def is_written(port: int) -> bool:
    try:
        with closing(HTTPConnection("127.0.0.1", port, timeout=TRY_TIMEOUT)) as connection:
            connection.request("POST", "/v3/kv/put", '{"key": "eA==", "value": "MQ=="}')
            return connection.getresponse().status == HTTPStatus.OK
    except (OSError, HTTPException):
        return False


def milliseconds_until(condition: Callable[[], bool], since: float) -> int:
    wait_until(condition)
    return round((time.monotonic() - since) * 1_000)


def real(kills: int) -> Iterator[tuple[int, ...]]:
    """The `FIGURES` in milliseconds, for each round of kills."""
    with ExitStack() as stack:
        ports = [stack.enter_context(socket.create_server(("127.0.0.1", 0))).getsockname()[1] for _ in range(6)]
    urls, rng = [f"http://127.0.0.1:{port}" for port in ports], Random(1)
    cluster = ",".join(f"n{each}={urls[3 + each]}" for each in MEMBERS)
    with TemporaryDirectory() as folder, ExitStack() as stack:

        def start(member: int) -> subprocess.Popen[bytes]:
            options = (
                f"--name n{member} --initial-cluster {cluster} --pre-vote "
                f"--listen-client-urls {urls[member]} --advertise-client-urls {urls[member]} "
                f"--listen-peer-urls {urls[3 + member]} --initial-advertise-peer-urls {urls[3 + member]}"
            )
            quiet = {"stdout": subprocess.DEVNULL, "stderr": subprocess.DEVNULL}
            process = stack.enter_context(subprocess.Popen(["etcd", *options.split()], cwd=folder, **quiet))
            stack.callback(process.kill)
            return process

        running = [start(each) for each in MEMBERS]
        in_turn = cycle(ports[:3])

        def kill(followers: int) -> tuple[list[int], float]:
            """Kill the leader and so many followers, once all members are back. Returns them, and the time."""
            wait_until(lambda: all("leader" in status(ports[each]) for each in MEMBERS))
            time.sleep(1 + rng.random() / 10)
            victims = sorted(MEMBERS, key=lambda each: not leads(ports[each]))[: 1 + followers]
            for member in victims:
                running[member].kill()
            began = time.monotonic()
            for member in victims:
                running[member].wait()
            return victims, began

        client = stack.enter_context(ThreadPoolExecutor(1))
        for _ in range(kills):
            (old,), began = kill(followers=0)
            outage = client.submit(milliseconds_until, lambda: is_written(next(in_turn)), began)
            leaderless = milliseconds_until(lambda: any(leads(ports[each]) for each in MEMBERS), began)
            after_one = outage.result()
            running[old] = start(old)
            victims, began = kill(followers=1)
            time.sleep(DOWN)
            for member in victims:
                running[member] = start(member)
            yield leaderless, after_one, milliseconds_until(lambda: is_written(next(in_turn)), began)


def main() -> int:
    options = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    options.add_argument("--kills", type=int, default=30, help="of real etcd")
    options.add_argument("--simulated", type=int, default=100)
    chosen = options.parse_args()
    ours = list(map(simulated, range(chosen.simulated)))
    theirs = list(real(chosen.kills)) if chosen.kills and shutil.which("etcd") else []
    good = True
    for place, name in enumerate(FIGURES):
        print(name + ("" if theirs else " (real etcd was not run)"))
        for share in (50, 90):
            own = percentile(sorted(run[place] for run in ours), share)
            line = f"  p{share}: simulated {own:,} ms"
            if theirs:
                other = percentile(sorted(run[place] for run in theirs), share)
                line += f", etcd {other:,} ms, ratio {own / other:.2f}   wanted 0.85 to 1.15"
                good &= Figure(f"{name}, p{share}: simulated / etcd", own / other, at_least=0.85, at_most=1.15).record()
            print(line)
    return int(not good)


if __name__ == "__main__":
    raise SystemExit(main())
