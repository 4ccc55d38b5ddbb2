"""A repeatable order for Trio's batches.

Tasks that can run at the same moment are a batch, and Trio orders each batch at random on purpose. It has no public way
to seed that. It does keep two private names for Hypothesis and pytest-trio, and this is the only place that sets them.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from random import Random

import trio

SCHEDULER = getattr(trio.lowlevel.start_guest_run, "__globals__", {})
CAN_SEED_BATCHES = {"_r", "_ALLOW_DETERMINISTIC_SCHEDULING"} <= SCHEDULER.keys()
"""Whether this version of Trio has the two names."""


@contextmanager
def seeded_batches(rng: Random) -> Iterator[None]:
    """Inside the block, `rng` decides the order of all batches. Under a Trio without these names nothing changes."""
    wanted = {"_r": rng, "_ALLOW_DETERMINISTIC_SCHEDULING": True}
    before = {name: SCHEDULER.get(name) for name in wanted}
    SCHEDULER.update(wanted)
    try:
        yield
    finally:
        SCHEDULER.update(before)
