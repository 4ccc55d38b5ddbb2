"""A checked run of Raft against an unchecked one in happysimulator (`happysim` on PyPI), as a ratio of CPU times.

Both elect a leader among the same number of servers, on links of 2 ms on average, and then commit a write every 10 ms.
The peer's leader sends entries only with its heartbeats, so its heartbeat interval is 10 ms too. Its writes are direct
calls on the leader, and it has no disks. Our side adds a client with its messages, disks, all checks, the digest and
the run's record. It runs once with meters, as `playground run` does, and once without, as a sweep does. Imports are not
timed. The sides run in processes that take turns, as in turns.py.

Run alone: python tests/bench/beside_happysim.py [--seconds 60] [--nodes 5] [--python ANOTHER/bin/python]

The peer needs pandas and Matplotlib, so it is in no extra. Install `happysim==0.2.5` in an environment of its own with
the same version of Python, and pass that as `--python`.
"""

from __future__ import annotations

import argparse
import os
import random
import subprocess
import sys
from collections.abc import Callable, Iterator
from functools import partial
from itertools import combinations
from statistics import median
from subprocess import PIPE, Popen
from time import process_time

from figures import Figure

INTERVAL = 0.01
"""Seconds between two writes."""
LEAST_COMMITTED = 0.9
"""The fraction of the planned writes that each side must commit for the comparison to count."""
SCENARIO = """
title = "A write every 10 ms"
steps = "wait {seconds}s"
[cluster]
nodes = {nodes}
clients = 1
[workload]
rate = 100
keys = 20
put = 1
get = 0
cas = 0
append = 0
"""


def ours(nodes: int, seconds: int, is_measured: bool = True) -> Iterator[int]:
    """Yield the writes committed so far: after the imports, and after each simulated second."""
    from msgspec.structs import replace

    from playground.runner.run import Run
    from playground.scripts.files.scenario import read_scenario

    def run_of(length: int) -> Run:
        scenario = read_scenario(SCENARIO.format(nodes=nodes, seconds=length), "writes", "writes.toml")
        return Run(replace(scenario, is_measured=is_measured), seed=1)

    run_of(1).play().result()  # This loads the modules that are imported on first use.
    yield 0
    run = run_of(seconds)
    for second in range(1, seconds):
        run.play_to(second * 1_000_000)
        yield 0
    failed = [check.name for check in run.play().result().checks if check.verdict != "pass"]
    assert not failed, f"These checks have not passed: {failed}"
    yield sum(operation.outcome == "ok" for operation in run.operations)


def theirs(nodes: int, seconds: int) -> Iterator[int]:
    """Yield like `ours`."""
    from happysimulator import ConstantLatency, Entity, Event, Instant, Network, NetworkLink, RaftNode, Simulation

    yield 0
    random.seed(1)
    network = Network("network")
    timing = {"election_timeout_min": 0.15, "election_timeout_max": 0.3, "heartbeat_interval": INTERVAL}
    servers = [RaftNode(f"n{number}", network, **timing) for number in range(nodes)]
    for server in servers:
        server.set_peers(servers)
    for one, other in combinations(servers, 2):
        network.add_bidirectional_link(one, other, NetworkLink(f"{one.name}-{other.name}", ConstantLatency(0.002)))

    class Writer(Entity):  # type: ignore[misc]  # The peer has no type information.
        def handle_event(self, event: Event) -> Event:
            for server in servers:
                if server.is_leader:
                    server.submit({"op": "set", "key": f"k{random.randrange(20)}", "value": server.log.last_index})
            return Event(time=self.now + INTERVAL, event_type="write", target=self)

    writer = Writer("writer")
    simulation = Simulation(duration=seconds, entities=[network, writer, *servers])
    simulation.schedule(Event(time=Instant.Epoch, event_type="write", target=writer))
    for server in servers:
        simulation.schedule(server.start())
    for second in range(1, seconds + 1):
        simulation._run_window(Instant.from_seconds(second))  # Its fastest loop, which `run` uses too.
        yield max(server.stats.commands_committed for server in servers)


SIDES: dict[str, Callable[[int, int], Iterator[int]]] = {
    "measured": ours,
    "checked": partial(ours, is_measured=False),
    "theirs": theirs,
}


def serve(side: str, nodes: int, seconds: int) -> None:
    """Take one step for each line of input, and print its CPU time and the writes so far."""
    if hasattr(os, "sched_setaffinity"):  # All sides use the same core, as cores differ in speed.
        os.sched_setaffinity(0, {min(os.sched_getaffinity(0))})
    steps = SIDES[side](nodes, seconds)
    for _ in sys.stdin:
        began = process_time()
        writes = next(steps)
        print(process_time() - began, writes, flush=True)


def measure(pythons: dict[str, str], nodes: int, seconds: int) -> dict[str, float]:
    """Return each side's CPU time per committed write, in microseconds."""
    options = ("--nodes", str(nodes), "--seconds", str(seconds))
    processes = {
        side: Popen([python, __file__, "--serve", side, *options], stdin=PIPE, stdout=PIPE, text=True)
        for side, python in pythons.items()
    }
    times = dict.fromkeys(processes, 0.0)
    writes = dict.fromkeys(processes, 0)
    for second in range(seconds + 1):
        for side, process in processes.items():
            assert process.stdout is not None
            print(file=process.stdin, flush=True)
            took, committed = process.stdout.readline().split()
            writes[side] = int(committed)
            if second:
                times[side] += float(took)
    for side, process in processes.items():
        process.communicate()
        assert writes[side] >= LEAST_COMMITTED * seconds / INTERVAL, f"{side}: only {writes[side]} writes"
    return {side: 1e6 * times[side] / writes[side] for side in processes}


def main() -> int:
    options = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    options.add_argument("--seconds", type=int, default=60, help="of simulated time")
    options.add_argument("--nodes", type=int, default=5)
    options.add_argument("--rounds", type=int, default=3)
    options.add_argument("--python", default=sys.executable, help="an interpreter that has happysim")
    options.add_argument("--serve", choices=SIDES, help=argparse.SUPPRESS)
    chosen = options.parse_args()
    if chosen.serve:
        serve(chosen.serve, chosen.nodes, chosen.seconds)
        return 0

    print(f"Raft on {chosen.nodes} servers beside happysimulator", flush=True)
    if subprocess.run([chosen.python, "-c", "import happysimulator"], capture_output=True, check=False).returncode:
        print("  happysim is not installed here: left out")
        return 0
    pythons = {"measured": sys.executable, "checked": sys.executable, "theirs": chosen.python}
    rounds = [measure(pythons, chosen.nodes, chosen.seconds) for _ in range(chosen.rounds)]
    Figure("a write in happysimulator, unchecked", median(times["theirs"] for times in rounds), "us").report()
    good = True
    for side, name in (("checked", "with all checks"), ("measured", "with all checks and meters")):
        ratio = median(times[side] / times["theirs"] for times in rounds)
        good &= Figure(f"{name} / happysimulator", ratio, at_most=1).report()
    return 0 if good else 1


if __name__ == "__main__":
    raise SystemExit(main())
