"""A reader of a lesson on the screen."""

from __future__ import annotations

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path

from textual.pilot import Pilot

from helpers.lesson_texts import source
from playground.teaching.lessons.library import Course
from playground.teaching.lessons.progress import LessonSession, ProgressStore
from tui.app import PlaygroundApp, lesson_screen
from tui.config import Config
from tui.screens.lesson import LessonScreen

SIZES = ((80, 24), (120, 36), (200, 60))


class Reader:
    """Presses keys, and lets each run come to its end at once, without the stops of a walk."""

    def __init__(self, pilot: Pilot[int]) -> None:
        self.pilot = pilot

    @property
    def screen(self) -> LessonScreen:
        return self.pilot.app.main

    @property
    def sees(self) -> str:
        return " ".join(self.screen.lesson.view.tutor.plain.split())

    @property
    def footer(self) -> str:
        return " ".join(self.screen.query_one("#keys").render_line(0).text.split())

    @property
    def picture(self) -> str:
        return self.screen.view.parts["tile-0"].plain

    async def press(self, *keys: str) -> None:
        for key in keys:
            await self.pilot.press(key)
            await self.settle()

    async def type(self, line: str) -> None:
        self.screen.console.enter(line)
        await self.settle()

    async def settle(self) -> None:
        await self.pilot.pause()
        assert self.pilot.app.return_code in (None, 0), "The screen has crashed."
        screen = self.screen
        while screen.run.is_playing:
            screen.run.run_to(screen.run.now + 1_000_000)
        if screen.run.walk is not None:
            screen.run.stop_following()
        screen.run.paused = True
        screen.playback.update_frame_timer()
        await self.pilot.pause()
        self.screen._refresh_layout()  # Textual's own waits for a timer.
        await self.pilot.pause()


def written(body: str, front: str = "", name: str = "mine") -> LessonSession:
    Path(f"{name}.md").write_text(source(body, front), encoding="utf-8")
    return LessonSession(Course("."), name, ProgressStore())


@asynccontextmanager
async def reading(sitting: LessonSession, size: tuple[int, int] = (120, 36)) -> AsyncIterator[Reader]:
    async with PlaygroundApp(lesson_screen(sitting, Config())).run_test(size=size) as pilot:
        reader = Reader(pilot)
        await reader.settle()
        yield reader
