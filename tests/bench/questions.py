"""What the keys `d`, `w` and `V` cost after the dashboard has run for a while.

The last seconds are played frame by frame at the usual pace, which decides where the keyframes are. Each round asks
about a calm cluster, kills Raft's leader, and asks again. A figure is the median of the rounds, without the drawing.

Run alone: python tests/bench/questions.py [--seconds 60 600] [--rounds 3] [--before ../another-worktree]
"""

from __future__ import annotations

import argparse
import json
import os
import subprocess
import sys
from collections import defaultdict
from collections.abc import Callable
from pathlib import Path
from statistics import median
from time import process_time
from unittest.mock import MagicMock

from figures import Figure

import tui.screens.answers  # noqa: F401  The first question would pay for the import.
from algorithms.units import SECOND
from playground.config.default_cluster import showcase
from playground.io.garbage import freeze_loaded_code, with_short_collections
from playground.model.log_line import LogLine, Sort
from tui.dashboard.board import Board
from tui.dashboard.picture import Viewpoint
from tui.live.live import LiveRun
from tui.live.pace import CALM, Pace
from tui.live.runs import ready_cluster_run, run_at_moment
from tui.screens.inquiry import Inquiry

TREE = Path(__file__).resolve().parents[2]
FRAMES = 30
"""In a second."""
STRIDE = 40 * SECOND
"""Most of the run is played without the host, with a keyframe so often. In ten minutes they fill their budget."""
WATCHED = 6
"""Simulated seconds before the first question that are played frame by frame."""


def watch(run: LiveRun, seconds: float) -> None:
    """The frames are played without the waits between them."""
    until = run.now + seconds * SECOND
    run.paused = False
    while run.now < until:
        run.advance(1 / FRAMES)
        while not run.work(1.0):
            pass


def cost(run: LiveRun, key: str, node: str = "n1", service: str = "raft", line: LogLine | None = None) -> float:
    """The processor time of the key's action, with a stand-in for the screen."""
    took = []

    def ask(doing: str, work: Callable[[], object], then: object) -> None:
        began = process_time()
        work()
        took.append(process_time() - began)

    controls = MagicMock(run=run)
    controls.selection.configure_mock(node=node, service=service)
    controls.view.picked_event.return_value = line
    view = Viewpoint(("ring", "raft", "broker"), node, service)
    view.is_tile_chosen = True
    controls.view.viewpoint = view
    controls.view.still.return_value = Board().take(run, view)
    controls.voice.attempt = lambda action: action()
    inquiry = Inquiry(controls)
    inquiry.background.ask = ask
    getattr(inquiry, f"action_{key}")()
    return took[0]


def one_round(run: LiveRun) -> dict[str, float]:
    old_leader = run.session.leader("raft")
    run.do(f"kill {old_leader}")
    watch(run, 1)
    lines = list(reversed(run.log.lines))
    election = next(each for each in lines if each.service == "raft" and each.sort is Sort.LEADER)
    found = {
        "d, Raft after a kill": cost(run, "diagram"),
        "d, the broker after a kill": cost(run, "diagram", service="broker"),
        "w, the new leader's role": cost(run, "why", election.node),
        "w, the election": cost(run, "why", line=election),
    }
    for service in ("raft", "ring", "broker"):
        line = next(each for each in lines if each.service == service)
        found[f"w, the last event of {service}"] = cost(run, "why", line=line)
    run.do(f"restart {old_leader}")
    watch(run, 1)
    return found


def costs(seconds: float, rounds: int) -> dict[str, float]:
    run = ready_cluster_run(showcase(), 1, Pace(CALM, hurry=1.0))
    for at in reversed(range(round((seconds - WATCHED) * SECOND), run.now, -STRIDE)):
        run.session.run_until(at)
        run.catch_up()
        run.save_keyframe()
    watch(run, seconds - run.now / SECOND)
    found = defaultdict(list)
    found["w, a role from the start"].append(cost(run, "why", run.session.leader("raft")))
    for _ in range(rounds):
        found["d, without an action"].append(cost(run, "diagram"))
        watch(run, 0.25)
    for _ in range(rounds):
        for name, took in one_round(run).items():
            found[name].append(took)
    run = run_at_moment(run, run.now - SECOND // 2)
    run.do("kill n1")
    watch(run, 0.5)
    found["V"].append(cost(run, "compare"))
    run.close()
    return {name: median(times) for name, times in found.items()}


def costs_in(tree: Path, *arguments: object) -> dict[str, float]:
    """The `costs` of the code in this tree."""
    command = [sys.executable, __file__, "--measure", json.dumps(arguments)]
    return json.loads(subprocess.check_output(command, env={**os.environ, "PYTHONPATH": str(tree)}))


def main() -> int:
    options = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    options.add_argument("--seconds", type=float, nargs="+", default=[60, 600], help="simulated before the questions")
    options.add_argument("--rounds", type=int, default=3)
    options.add_argument("--before", type=Path, help="a worktree to compare with, after the first of the --seconds")
    options.add_argument("--measure", type=json.loads, help=argparse.SUPPRESS)
    chosen = options.parse_args()
    if chosen.measure:
        freeze_loaded_code()
        with with_short_collections():
            print(json.dumps(costs(*chosen.measure)))
        return 0
    first = chosen.seconds[0]
    before = costs_in(chosen.before, first, chosen.rounds) if chosen.before else {}
    for seconds in chosen.seconds:
        for name, took in costs_in(TREE, seconds, chosen.rounds).items():
            Figure(f"{name}, after {seconds:g} s", took * 1000, "ms").report()
            if before:
                Figure(f"{name}, after {seconds:g} s / before", took / before[name]).report()
    return 0


if __name__ == "__main__":
    sys.exit(main())
