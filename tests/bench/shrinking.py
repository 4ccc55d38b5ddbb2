"""How many of the museum's failures shrink to ten faults and operations or fewer, in a given processor time.

The failure of a bug is the first that the default sweep finds, as in `hunting.py`. Shrinking stops as soon as it is
small enough, so the time is that until then.

Run alone: python tests/bench/shrinking.py [--every 5] [--only NAME...] [--seconds 60] [--hunt-seconds 20] [--from 1]
"""

from __future__ import annotations

import argparse
import sys
from time import process_time

from figures import Figure
from hunting import bugs_of, catches, failed
from msgspec.structs import replace

from playground.cli.handlers.shrink import FEW, LAST, LATE, shrinker_of
from playground.io.errors import BadInput
from playground.scripts.files.scenario import Scenario


def first_failure(name: str, first: int, seconds: float) -> Scenario | None:
    for took, scenario, result in catches(*bugs_of("")[name], first):
        if took > seconds:
            break
        if failed(result):
            return replace(scenario, seed=result.seed)
    return None


def shrunk(name: str, failure: Scenario, seconds: float) -> tuple[bool, str]:
    """Whether it became small enough, and what is left."""
    began = process_time()
    try:
        shrinker = shrinker_of(failure, plant=name)
    except BadInput as error:
        return False, str(error)
    for _ in shrinker.attempts(lambda: process_time() - began > LATE * seconds):
        # `size` costs two attempts, which confirm the latest gains.
        if process_time() - began > LAST * seconds or (shrinker._size <= FEW and shrinker.size <= FEW):
            break
    return shrinker.size <= FEW, f"{process_time() - began:5.1f} s  {shrinker.violation.name}: {shrinker.summary}"


def main() -> int:
    options = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    options.add_argument("--every", type=int, default=5, help="take every Nth bug")
    options.add_argument("--only", nargs="+", help="the names of the bugs to take")
    options.add_argument("--seconds", type=float, default=60, help="of processor time for shrinking each failure")
    options.add_argument("--hunt-seconds", type=float, default=20, help="of processor time for finding it")
    options.add_argument("--from", dest="first", type=int, default=1, help="the first seed")
    chosen, small = options.parse_args(), []
    for name in chosen.only or [*bugs_of("")][:: chosen.every]:
        if (failure := first_failure(name, chosen.first, chosen.hunt_seconds)) is None:
            print(f"  {name:36} was not caught", flush=True)
            continue
        is_small, left = shrunk(name, failure, chosen.seconds)
        small.append(is_small)
        print(f"  {name:36} {'yes' if is_small else 'no ':3} {left}", flush=True)
    share = sum(small) / max(1, len(small))
    return int(not Figure(f"{sum(small)} of {len(small)} failures end at {FEW} or fewer", share, at_least=0.9).report())


if __name__ == "__main__":
    sys.exit(main())
