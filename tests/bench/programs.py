"""Unmodified asyncio programs in virtual time, beside simloop and simloom, and beside `playground serve`.

The echo cluster has three servers and three clients, each of which talks to every server. The Kafka test has a producer
of ten orders a second and two consumers, and the leader of a partition is killed for a quarter of the time. Processor
time is that of all processes together. Virtual runs are measured once their warm parent has started. The two
rows of `echo_floor` show what a process for each node costs at the least.

Run alone: python tests/bench/programs.py [--rounds 1000] [--seconds 30] [--rows echo kafka serve]
"""

from __future__ import annotations

import argparse
import asyncio
import os
import runpy
import subprocess
import sys
import time
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from importlib.util import find_spec
from pathlib import Path

import psutil
from echo_floor import CLIENTS, SERVERS, echo_on_the_floor
from figures import Figure

from algorithms.machine import Note
from nodes.observation import Observation, Turn, Watch
from playground import serve_cluster
from playground.runner.run import Run
from playground.scripts.files.scenario import read_scenario

SCRIPTS = Path(__file__).parent / "scripts"
TOPIC = "topic create orders --partitions 3 --replicas 3 --min-isr 2"
REPEATS = 3


def processor_time() -> float:
    """Of this process and all its descendants, dead or alive."""
    total, own = 0.0, psutil.Process()
    for each in (own, *own.children(recursive=True)):
        with suppress(psutil.NoSuchProcess):
            total += sum(each.cpu_times()[:4])
    return total


def cost(function: Callable[[], object]) -> float:
    began = processor_time()
    function()
    return processor_time() - began


def simulate(steps: str, cluster: str) -> list[str]:
    """Run a scenario with all its checks. Returns what the programs have printed."""
    lines: list[str] = []

    def listen(seen: Observation) -> None:
        if type(seen) is Turn:
            lines.extend([each.text for each in seen.effects if type(each) is Note])

    text = f"title = 'Benchmark'\nsteps = '''{steps}'''\n[cluster]\nnodes = 3\n{cluster}"
    run = Run(read_scenario(text, "programs", str(SCRIPTS / "programs.toml")), 1, observers=(Watch(listen, "program"),))
    list(run.go_on())
    failed = [each.detail for each in run.result().checks if each.verdict != "pass"]
    assert not failed, failed
    return lines


# ---------------------------------------------------------------- the echo cluster


def echo_here(rounds: int) -> None:
    cluster = f"""clients = 3\nservices = ["program"]
    program.program = "echo.py"\nprogram.client.program = "echo.py {{nodes}} {rounds}" """
    assert simulate(f"wait {rounds * 6 + 200}ms", cluster).count("the program has ended") == len(CLIENTS)


def echo_on_simloop(rounds: int) -> None:
    from simloop import SimLoop

    echo, loop = runpy.run_path(str(SCRIPTS / "echo.py")), SimLoop(1)
    loop.net.set_defaults(latency=(0.001, 0.003))

    async def main() -> None:
        servers = [loop.net.host(each).create_task(echo["serve"]()) for each in SERVERS]
        await asyncio.gather(*(loop.net.host(each).create_task(echo["ask"](SERVERS, rounds)) for each in CLIENTS))
        await asyncio.sleep(1)
        for each in servers:
            each.cancel()
        await asyncio.wait(servers)

    loop.run_until_complete(main())


def echo_on_simloom(rounds: int) -> None:
    import simloom

    echo = runpy.run_path(str(SCRIPTS / "echo.py"))

    async def serve(name: str) -> None:
        await (await asyncio.start_server(echo["echo"], name, echo["PORT"])).serve_forever()

    async def main(world: simloom.World) -> None:
        world.net.set_latency(0.001, 0.003)
        for each in SERVERS:
            world.host(each).spawn(partial(serve, each))
        await asyncio.gather(*(world.host(each).spawn(echo["ask"](SERVERS, rounds)) for each in CLIENTS))
        await asyncio.sleep(1)

    simloom.run(main, seed=1, gc_interval=0)


def echo_figures(rounds: int) -> list[Figure]:
    rivals = {"simloop": echo_on_simloop, "simloom": echo_on_simloom}
    drivers = {"programs": echo_here} | {name: each for name, each in rivals.items() if find_spec(name)}
    if len(drivers) == 1:
        print("  simloop and simloom are not installed, and left out (they need Python 3.12)")
    drivers["the floor without processes"] = partial(echo_on_the_floor, has_processes=False)
    if hasattr(os, "fork"):
        drivers["the floor"] = partial(echo_on_the_floor, has_processes=True)
    for each in drivers.values():
        each(1)
    tries = [{name: cost(partial(each, rounds)) for name, each in drivers.items()} for _ in range(REPEATS)]
    best = {name: max(0.01, min(each[name] for each in tries)) for name in drivers}
    trips = rounds * len(SERVERS) * len(CLIENTS)
    rates = [Figure(f"echo, {name}", trips / seconds, "round trips a second") for name, seconds in best.items()]
    beside = [name for name in rivals if name in best]
    return rates + [
        Figure(f"echo, programs beside {name}", best[name] / best["programs"], at_least=1) for name in beside
    ]


# ---------------------------------------------------------------- Kafka


def orders(seconds: int) -> int:
    """As many as leave time for the fail-over."""
    return seconds * 20 // 3


def processed(lines: list[str]) -> int:
    return len({each for each in lines if each.startswith("processed")})


def kafka_here(seconds: int) -> None:
    steps = f"""at 1s {TOPIC}\nwait {seconds * 1000 // 3}ms\nlet old = partition-leader(orders/0)\nkill old
    wait {seconds * 250}ms\nrestart old\nwait {seconds * 400}ms"""
    cluster = f"""clients = 4\nservices = ["broker", "program"]\n[cluster.program]\nstart = "2s"
    client.c2.program = "orders.py produce {orders(seconds)}"
    client.c3.program = "orders.py consume"\nclient.c4.program = "orders.py consume" """
    lines = simulate(steps, cluster)
    assert seconds < 30 or processed(lines) == orders(seconds), processed(lines)


def kafka_served(seconds: int) -> None:
    with serve_cluster("broker") as served:
        time.sleep(1)
        served.do(TOPIC)
        time.sleep(1)
        command, variables = [sys.executable, str(SCRIPTS / "orders.py")], os.environ | served.environment()
        start = partial(subprocess.Popen, env=variables, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        roles = ["produce", str(orders(seconds))], ["consume"], ["consume"]
        clients = [start([*command, *each]) for each in roles]
        try:
            time.sleep(max(0, seconds / 3 - 1))
            served.do(f"kill {(old := served.ask('partition-leader(orders/0)'))}")
            time.sleep(seconds / 4)
            served.do(f"restart {old}")
            time.sleep(seconds * 0.4)
        finally:
            for each in clients:
                each.kill()
                each.wait()


def kafka_figures(seconds: int) -> list[Figure]:
    kafka_here(3)
    best = min(cost(partial(kafka_here, seconds)) for _ in range(REPEATS))
    return [Figure("Kafka in virtual time", seconds / best, "virtual seconds a second", at_least=37.5)]


def serve_figures(seconds: int) -> list[Figure]:
    began = time.monotonic()
    used = cost(partial(kafka_served, seconds))
    return [
        Figure("Kafka under serve, time waited", time.monotonic() - began, "s"),
        Figure("Kafka under serve, processor time", used, "s"),
    ]


def main() -> int:
    os.environ["PLAYGROUND_RUN_PROGRAMS"] = "1"  # The only programs are those in `SCRIPTS`.
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--rounds", type=int, default=1_000, help="round trips of each connection of the echo cluster")
    parser.add_argument("--seconds", type=int, default=30, help="the length of the Kafka test")
    parser.add_argument("--rows", nargs="+", choices=("echo", "kafka", "serve"), default=("echo", "kafka", "serve"))
    options = parser.parse_args()
    rows = {
        "echo": partial(echo_figures, options.rounds),
        "kafka": partial(kafka_figures, options.seconds),
        "serve": partial(serve_figures, options.seconds),
    }
    met = [figure.report() for row in options.rows for figure in rows[row]()]
    return int(not all(met))


if __name__ == "__main__":
    sys.exit(main())
