"""Where the time of a seed goes: a profile of each random-chaos scenario, by part of the program and by module.

A timer interrupts the run and notes the stack. Unlike cProfile, that makes no call look more expensive than it is.

Run alone: python tests/bench/shares.py [--seeds 3] [--systems raft broker]
"""

from __future__ import annotations

import argparse
import signal
from collections import Counter
from traceback import walk_stack
from types import FrameType

from figures import Figure
from seeds import Seeds
from turns import SYSTEMS

INTERVAL = 0.001
"""Seconds between two samples."""
PARTS = {
    "Digest.observe": "digest",
    "Run.result": "final checks",
    "Run.look": "checkers",
    "observe": "checkers",
    "Environment._report": "checkers",
    "Workload.handle": "clients",
    "BrokerClient.handle": "clients",
    "LogMachine.handle": "servers",
    "KeeperMachine.handle": "servers",
    "RingMachine.handle": "servers",
    "BrokerMachine.handle": "servers",
    "World.run_until": "world",
    "FaultInjector.inject": "world",
}
"""The innermost of these functions on the stack names the part. `checkers` includes histories, ledgers and
statistics."""
OTHER = "script"


def profile(seeds: Seeds) -> tuple[Counter[str], Counter[str]]:
    """The samples by part, and by the module that was running."""
    parts, modules = Counter[str](), Counter[str]()

    def sample(_: int, frame: FrameType) -> None:
        names = (each.f_code.co_qualname for each, _ in walk_stack(frame))
        known = (PARTS.get(name) or PARTS.get(name.rpartition(".")[2]) for name in names)
        parts[next(filter(None, known), OTHER)] += 1
        modules[frame.f_globals.get("__name__", "eval")] += 1

    signal.signal(signal.SIGPROF, sample)
    signal.setitimer(signal.ITIMER_PROF, INTERVAL, INTERVAL)
    try:
        for _ in seeds.play():
            pass
    finally:
        signal.setitimer(signal.ITIMER_PROF, 0)
    return parts, modules


def main() -> None:
    options = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    options.add_argument("--seeds", type=int, default=3, help="of each scenario")
    options.add_argument("--systems", nargs="+", default=SYSTEMS)
    chosen = options.parse_args()
    print("Shares of a seed's time")
    if not hasattr(signal, "setitimer"):
        print("  this system has no timer for profiles: left out")
        return
    for system in chosen.systems:
        parts, modules = profile(Seeds(f"{system}-random-chaos", chosen.seeds))
        for part, samples in parts.most_common():
            Figure(f"{system}: {part}", 100 * samples / parts.total(), "%").report()
        print("   ", ", ".join(f"{name} {samples / parts.total():.0%}" for name, samples in modules.most_common(8)))


if __name__ == "__main__":
    main()
