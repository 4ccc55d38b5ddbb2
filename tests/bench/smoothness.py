"""What makes the screen stutter. `screen.py --only smooth` runs each probe in a new process, with either tree's code.

The clock of that process counts only its own work and waits (`AS_IF_IDLE`), so a busy machine changes little.
"""

from __future__ import annotations

import asyncio
from itertools import pairwise
from time import perf_counter, process_time

from screen import SIZE, opened

from tui.app import PlaygroundApp, lesson_screen
from tui.config import Config

READING = 2.0
"""Seconds before a newcomer presses a key."""
CALM_SECONDS = 20
LONG_GAP = 0.2
"""Seconds. The calm picture is painted ten times a second."""


async def cost_of(app: PlaygroundApp, action: str) -> float:
    """Milliseconds of processor time for a key's action, after some time to read."""
    await asyncio.sleep(READING)
    began = process_time()
    await app.main.action_perform(action)
    return (process_time() - began) * 1_000


async def kill() -> tuple[float, ...]:
    """Milliseconds for the first `x`, and the percentage of a core from then until the tour stops on the new leader."""
    async with opened(None) as app:
        app.main.playback.action_pause()
        app.main.run.run_to(1_000_000)  # So that both trees show the same election.
        key = await cost_of(app, "kill")
        app.main.playback.action_pause()
        began, spent = perf_counter(), process_time()
        while not app.main.run.paused:
            await asyncio.sleep(0.1)
        return key, 100 * (process_time() - spent) / (perf_counter() - began)


async def lesson() -> tuple[float, ...]:
    """Milliseconds for the first key in a lesson that is recorded as a move."""
    from playground.teaching.lessons.library import Course
    from playground.teaching.lessons.progress import LessonSession

    main = lesson_screen(LessonSession(Course(), "one-copy"), Config())
    app = PlaygroundApp(main)
    async with app.run_test(size=SIZE):
        while True:
            key = await cost_of(app, "grow")
            if main.lesson.player.attempt.moves:
                return (key,)


async def calm() -> tuple[float, ...]:
    """How often the calm picture stands for longer than `LONG_GAP`, and its percentage of a core."""
    async with opened(None) as app:
        await asyncio.sleep(READING)
        painted = [perf_counter()]
        spent = process_time()
        while painted[-1] < painted[0] + CALM_SECONDS:
            app.painted.clear()
            await app.painted.wait()
            painted.append(perf_counter())
        share = 100 * (process_time() - spent) / (painted[-1] - painted[0])
        return sum(later - earlier > LONG_GAP for earlier, later in pairwise(painted)), share
