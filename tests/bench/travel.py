"""How long it takes to go to any moment of a session.

One session is 100,000 turns of five systems under load, made at full speed. The other is the default cluster, watched
for ten minutes at the screen's usual pace, with a fault or a repair every half minute.

Run alone: python tests/bench/travel.py [--turns 100000] [--minutes 10] [--moments 30]
"""

from __future__ import annotations

import argparse
from itertools import cycle
from random import Random
from statistics import median
from time import process_time

from figures import Figure
from five_systems import cluster

from playground.config.default_cluster import showcase
from tui.live.live import LiveRun
from tui.live.pace import CALM, Pace
from tui.live.runs import new_cluster_run, run_at_moment

SPEC = cluster(("raft", "ring", "paxos", "broker", "keeper"), 5, 20)
FAULTS = ("kill n3", "restart n3", "partition n1 n2 | rest", "heal")
FRAMES = 30
"""In a second."""


def played(turns: int) -> tuple[LiveRun, float]:
    """A run of this length, and the time spent on keyframes as a share of the rest."""
    run, spent = new_cluster_run(SPEC, 1, Pace(1.0)), []
    keep = run.keyframe_saver.take_step

    def timed() -> None:
        began = process_time()
        keep()
        spent.append(process_time() - began)

    run.keyframe_saver.take_step = timed  # type: ignore[method-assign]
    began = process_time()
    while run.session.world.turns < turns:
        run.run_to(run.now + 100_000)
    return run, sum(spent) / (process_time() - began - sum(spent))


def watched(minutes: float) -> LiveRun:
    """The frames are played without the waits between them."""
    run, commands = new_cluster_run(showcase(), 1, Pace(CALM, hurry=1.0)), cycle(FAULTS)
    for frame in range(1, round(minutes * 60 * FRAMES) + 1):
        run.advance(1 / FRAMES)
        while not run.work(1.0):
            pass
        if frame % (30 * FRAMES) == 0:
            run.do(next(commands))
    return run


def go(run: LiveRun, at: int, times: list[float]) -> LiveRun:
    began = process_time()
    run = run_at_moment(run, at)
    run.run_to(at)
    times.append(process_time() - began)
    return run


def step_back(run: LiveRun, times: list[float]) -> LiveRun:
    """As the key `,` does while Raft is selected."""
    return go(run, run.log.changes.previous["raft"], times)


def main() -> int:
    options = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    options.add_argument("--turns", type=int, default=100_000)
    options.add_argument("--minutes", type=float, default=10)
    options.add_argument("--moments", type=int, default=30)
    chosen = options.parse_args()
    run, share = played(chosen.turns)
    rng, jumps, firsts, steps = Random(1), [], [], []
    for _ in range(chosen.moments):
        run = go(run, rng.randrange(run.end), jumps)
        run = step_back(run, firsts)  # It leaves the keyframe for those that follow.
        run = step_back(run, steps)
    run.close()
    keyframes = run.branches.keyframes
    print(f"Going back in {chosen.turns:,} turns: {len(keyframes.kept)} keyframes, {keyframes.size / 1e6:.1f} MB")
    rows = {
        "any moment, median (s)": (median(jumps), 0.3),
        "any moment, worst (s)": (max(jumps), 1.0),
        "the first change back, median (s)": (median(firsts), 0.3),
        "a further change back, median (s)": (median(steps), 0.05),
        "keyframes against the rest": (share, 0.15),
    }
    run, jumps = watched(chosen.minutes), []
    for _ in range(chosen.moments):
        run = go(run, rng.randrange(run.end), jumps)
    run.close()
    keyframes = run.branches.keyframes
    print(
        f"After {chosen.minutes:g} minutes of watching: {len(keyframes.kept)} keyframes, {keyframes.size / 1e6:.1f} MB"
    )
    rows |= {"watched session, median (s)": (median(jumps), 0.2), "watched session, worst (s)": (max(jumps), 0.2)}
    met = [Figure(name, found, at_most=wanted).report() for name, (found, wanted) in rows.items()]
    return int(not all(met))


if __name__ == "__main__":
    raise SystemExit(main())
