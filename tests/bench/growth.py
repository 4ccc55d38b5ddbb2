"""How the time and memory of each interface grow if one dimension of its input is ten times the usual size.

The usual input is six simulated seconds of three systems on three nodes, with two faults. Each measurement runs in a
process that is forked after a warm-up, so the start of Python and the imports do not hide the growth. It needs Linux.

For the usual input, it also compares `why`, `trace`, `export` and `learn --html` with a plain `run`. Pass
`--dimensions` without names to measure only that.

Run alone: python tests/bench/growth.py [--interfaces run why] [--dimensions nodes faults] [--factor 10] [--rounds 5]
"""

import argparse
import asyncio
import json
import os
import sys
import threading
from collections.abc import Callable
from contextlib import chdir
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import NamedTuple

from figures import Figure
from memory import resident
from screen import Painting

from playground import open_cluster, run_simulated
from playground.cli.main import main as playground
from playground.scripts.files.scenario import script_scenario
from tui.app import STEADY
from tui.live.pace import Pace
from tui.live.runs import scenario_run_for_viewer
from tui.screens.main import MainScreen

SCRIPT = "input.chaos"
CLUSTER = "cluster.chaos"
"""The script without its steps."""
SLACK = 1.25
"""CPU times of one job stray by this factor."""
LEAST_MEMORY = 16
"""MiB. Below this, the allocator's blocks decide the growth."""


class Size(NamedTuple):
    """The dimensions of an input. `traffic` is the requests per second to each system."""

    duration: int = 6
    nodes: int = 3
    partitions: int = 6
    topics: int = 2
    consumers: int = 2
    traffic: int = 20
    faults: int = 2
    captions: int = 4

    def settings(self) -> list[str]:
        found = [f"nodes={self.nodes}", f"consumers={self.consumers}"]
        found += [f"workload.{service}.rate={self.traffic}" for service in ("ring", "raft")]
        for topic in ("orders", *(f"topic{number}" for number in range(1, self.topics))):
            found.append(f"topic.{topic}.partitions={self.partitions}")
            found.append(f"topic.{topic}.traffic={self.traffic // self.topics}")
            found.append(f"topic.{topic}.group=billing")
        return [f"set {setting}" for setting in found]

    def steps(self) -> list[str]:
        """Spread the faults and the captions evenly over the duration."""
        count = self.faults * self.captions
        pause = 1_000_000 * self.duration // count
        kinds = ("kill", "isolate", "pause")
        lines = []
        waited = 0
        for place in range(count):
            has_caption = place % self.faults == 0
            has_fault = place % self.captions == self.captions // 2
            if waited and (has_caption or has_fault):
                lines.append(f"wait {waited}us")
                waited = 0
            if has_caption:
                lines += ["", f"# This is part {place // self.faults + 1}."]
            if has_fault:
                number = place // self.captions
                lines.append(f"{kinds[number % 3]} n{number % 3 + 1} for {pause * self.captions // 3}us")
            waited += pause
        return [*lines, f"wait {waited}us"]

    def write(self) -> None:
        Path(CLUSTER).write_text("\n".join(self.settings()), encoding="utf-8")
        Path(SCRIPT).write_text("\n".join((*self.settings(), *self.steps())), encoding="utf-8")


WARM_UP = Size(duration=2, topics=1, traffic=2)


class Cost(NamedTuple):
    """CPU seconds, and the MiB by which the peak memory exceeds that of the warm process."""

    seconds: float
    memory: float


# ---------------------------------------------------------------- the interfaces


def command(line: str, size: Size) -> None:
    sys.argv = ["playground", *line.split()]
    try:
        playground()
    except SystemExit as stop:
        if stop.code not in (0, 1):
            raise


async def trio_test(size: Size) -> None:
    async with open_cluster(SCRIPT, seed=1, checks=True) as cluster:
        for line in size.steps():
            if line.startswith("wait"):
                await cluster.sleep(int(line.removeprefix("wait ").removesuffix("us")) / 1e6)
            elif line and not line.startswith("#"):
                await cluster.do(line)
    cluster.report()


async def dashboard(size: Size) -> None:
    """Watch the script at one simulated second per second, and continue wherever it pauses."""
    scenario = script_scenario(Path(SCRIPT).read_text(encoding="utf-8"), SCRIPT, SCRIPT)
    run = scenario_run_for_viewer(scenario, 1, Pace(1.0, hurry=1.0))
    app = Painting(MainScreen(run, STEADY))
    async with app.run_test(size=(120, 36)):
        while not run.is_at_the_end:
            if run.paused:
                app.simulate_key("space")
            await asyncio.sleep(0.1)


INTERFACES: dict[str, Callable[[Size], object]] = {
    "run": partial(command, f"run {SCRIPT}"),
    "files": partial(command, f"run {SCRIPT} --force --json r.json --junit r.xml --markdown r.md --html r.html"),
    "compare": partial(command, f"run {SCRIPT} --compare broker.client.acks=1,all --seeds 1 --jobs 1"),
    "each-fault": partial(command, f"run {CLUSTER} --each-fault --jobs 1"),
    "blame": partial(command, f"blame {SCRIPT} --jobs 1"),
    "why": partial(command, f"why {SCRIPT} role(n1,raft)"),
    "trace": partial(command, f"trace {SCRIPT}"),
    "export": partial(command, f"export {SCRIPT} --force --html e.html"),
    "learn": partial(command, f"learn {SCRIPT} --force --html l.html"),
    "Trio": partial(run_simulated, trio_test),
    "dashboard": lambda size: asyncio.run(dashboard(size)),
}
IGNORED = {"each-fault": ("duration", "faults", "captions"), "Trio": ("captions",)}
"""The dimensions that an interface does not have."""
RERUN_FOR_EACH = {"each-fault": "nodes", "blame": "faults"}
"""The dimension that multiplies an interface's runs, besides the size of each run."""
MOST_PLAIN_RUNS = {"why": 1.6, "trace": 1.2, "export": 2, "learn": 2}
"""The most time that an interface may take for the usual input, as a multiple of the time of `run`."""


# ---------------------------------------------------------------- measuring


def forked(work: Callable[[], object]) -> object:
    """Return the JSON value of some work that a child process does, without its output."""
    sys.stdout.flush()
    reader, writer = os.pipe()
    if not (child := os.fork()):
        try:
            os.dup2(os.open(os.devnull, os.O_WRONLY), 1)
            os.write(writer, json.dumps(work()).encode())
        except BaseException:
            sys.excepthook(*sys.exc_info())
        os._exit(0)
    os.close(writer)
    with os.fdopen(reader) as pipe:
        text = pipe.read()
    os.waitpid(child, 0)
    return json.loads(text)


def cost_of(interface: str, size: Size) -> Cost:
    size.write()
    memory = resident()
    began = sum(os.times()[:4])
    INTERFACES[interface](size)
    for thread in threading.enumerate():  # The dashboard checks a finished run in the background.
        if thread is not threading.current_thread():
            thread.join()
    return Cost(sum(os.times()[:4]) - began, resident() - memory)


def costs_of(interface: str, sizes: list[Size]) -> list[object]:
    cost_of(interface, WARM_UP)
    return [forked(partial(cost_of, interface, size)) for size in sizes]


def least_seconds(interfaces: list[str], rounds: int) -> dict[str, float]:
    """Return each interface's least time for the usual input. They take turns, so that a slow period affects all."""
    for interface in interfaces:
        cost_of(interface, WARM_UP)
    times: dict[str, list[float]] = {interface: [] for interface in interfaces}
    for _ in range(rounds):
        for interface in interfaces:
            times[interface].append(Cost(*forked(partial(cost_of, interface, Size()))).seconds)
    return {interface: min(seconds) for interface, seconds in times.items()}


def report_plain_runs(chosen: list[str], rounds: int) -> bool:
    """Compare the chosen interfaces with `run`. Return whether each is within its target."""
    interfaces = [interface for interface in chosen if interface in MOST_PLAIN_RUNS]
    if not interfaces or not rounds:
        return True
    seconds = forked(partial(least_seconds, ["run", *interfaces], rounds))
    is_met = True
    for interface in interfaces:
        ratio = seconds[interface] / seconds["run"]
        is_met &= Figure(f"{interface}, in plain runs", ratio, at_most=MOST_PLAIN_RUNS[interface]).report()
    return is_met


def events_of(size: Size) -> int:
    """Return how many turns the machines take, which is the work that no interface can avoid."""
    size.write()
    command(f"run {SCRIPT} --force --json r.json", size)
    return json.loads(Path("r.json").read_bytes())["turns"]


def column(interface: str, large: dict[str, Size], events: dict[str, float], factor: int) -> tuple[list[str], bool]:
    """Measure an interface. Return its cells, and whether each is within its target."""
    sizes = {name: size for name, size in large.items() if name not in IGNORED.get(interface, ())}
    usual, *others = (Cost(*cost) for cost in forked(partial(costs_of, interface, [Size(), *sizes.values()])))
    Figure(f"{interface}, the usual input", usual.seconds, "s").report()
    cells = dict.fromkeys(large, "")
    is_met = True
    for name, cost in zip(sizes, others, strict=True):
        needed = factor * events[name] if RERUN_FOR_EACH.get(interface) == name else max(factor, events[name])
        time = Figure(f"{interface}, {name}: time", cost.seconds / usual.seconds, at_most=round(SLACK * needed))
        growth = max(cost.memory, LEAST_MEMORY) / max(usual.memory, LEAST_MEMORY)
        memory = Figure(f"{interface}, {name}: memory", growth, at_most=round(SLACK * needed))
        is_met &= time.report() & memory.report()
        cells[name] = f"{time.value:.1f} / {memory.value:.1f}"
    return [interface, f"{usual.seconds:.1f} s / {usual.memory:.0f} MiB", *cells.values()], is_met


def main() -> int:
    options = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    options.add_argument("--interfaces", nargs="+", choices=INTERFACES, default=list(INTERFACES))
    options.add_argument("--dimensions", nargs="*", choices=Size._fields, default=Size._fields)
    options.add_argument("--factor", type=int, default=10)
    options.add_argument("--rounds", type=int, default=3, help="of the comparison with a plain run; 0 omits it")
    chosen = options.parse_args()
    large = {name: Size()._replace(**{name: chosen.factor * getattr(Size(), name)}) for name in chosen.dimensions}

    with TemporaryDirectory() as folder, chdir(folder):
        is_fast_enough = report_plain_runs(chosen.interfaces, chosen.rounds)
        if not large:
            return int(not is_fast_enough)
        usual = forked(partial(events_of, Size()))
        events = {name: forked(partial(events_of, size)) / usual for name, size in large.items()}
        measured = [column(interface, large, events, chosen.factor) for interface in chosen.interfaces]
    rows = [
        ["time / memory", "usual", *large],
        ["---"] * (len(large) + 2),
        ["simulated events", f"{usual:,}", *(f"{ratio:.1f}" for ratio in events.values())],
        *(cells for cells, _ in measured),
    ]
    for row in rows:
        print(f"| {' | '.join(row)} |")
    return int(not (is_fast_enough and all(is_met for _, is_met in measured)))


if __name__ == "__main__":
    raise SystemExit(main())
