"""How long a user waits for a fast-forward. `screen.py --only fast` runs each probe in a new process.

The clock of that process counts only its own work and waits (`AS_IF_IDLE`), so a busy machine changes little.
"""

from __future__ import annotations

import asyncio
from random import Random
from time import perf_counter

from screen import next_node, opened, p95

from tui.live.pacer import FASTEST

POLL = 0.02
"""Seconds between two samples of the run's state."""
KEY_PRESSES = 40


async def go(seconds: int) -> tuple[float, ...]:
    """Return the real seconds that `go` takes from the first screen to this virtual time, and then saving on exit."""
    async with opened(None) as app:
        began = perf_counter()
        app.main.console.answer(f"go {seconds}s")
        while not app.main.run.paused:
            await asyncio.sleep(POLL)
        arrived = perf_counter()
        app.main.console.answer("kill n1")
        app.main.tools.saving.on_quitting()
        return arrived - began, perf_counter() - arrived


async def keys() -> tuple[float, ...]:
    """Return the milliseconds from a key to its picture during `go`, as the p95."""
    rng = Random(1)
    async with opened(None) as app:
        app.main.console.answer("go 600s")
        return (p95([await next_node(app, rng) for _ in range(KEY_PRESSES)]),)


async def skip() -> tuple[float, ...]:
    """Return the real seconds from `x` until the ring's keys move, and per virtual second of skipping ahead."""
    async with opened(None, "t") as app:  # The tour would stop on the new leader.
        run = app.main.run
        began = perf_counter()
        app.simulate_key("x")
        real_seconds = 0.0
        virtual_seconds = 0.0
        while run.monitor.services["ring"].latest.progress is None:
            is_skipping = run.pacing.pacer.tempo.speed == FASTEST
            real_before = perf_counter()
            virtual_before = run.now
            await asyncio.sleep(POLL)
            if is_skipping:
                real_seconds += perf_counter() - real_before
                virtual_seconds += (run.now - virtual_before) / 1e6
        return perf_counter() - began, real_seconds / virtual_seconds
