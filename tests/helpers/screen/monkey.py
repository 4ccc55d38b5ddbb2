"""Generates random input from keyboard and mouse, and resizes the window.

`python tests/helpers/screen/monkey.py SEED EVENTS` runs it with readable output.
"""

from __future__ import annotations

import asyncio
import sys
import time
from contextlib import suppress
from random import Random

from textual import events
from textual.drivers.headless_driver import HeadlessDriver
from textual.geometry import Size
from textual.pilot import Pilot, WaitForScreenTimeout

from playground.config.default_cluster import showcase
from playground.model.spec import Spec
from playground.scripts.files.built_in import built_in_scenarios
from playground.scripts.files.scenario import load as load_scenario
from playground.teaching.lessons import names as lesson_names
from playground.teaching.lessons.library import Course
from playground.teaching.lessons.progress import LessonSession
from tui.app import PlaygroundApp, lesson_screen
from tui.config import Config
from tui.dialogs.waiting import Waiting
from tui.input.completion import FORMS
from tui.input.keys import KEYS
from tui.live.pace import AUTOMATIC, LADDER, Pace
from tui.live.runs import new_cluster_run, scenario_run
from tui.screens.main import MainScreen

LEAVING = ("q", "ctrl+q", "ctrl+c", "ctrl+z")
"""Keys that would end the program."""

OTHERS = (*"bdfhmrwyABXZ0123456789!\"#$%&'()*,;<>@\\^_`{|}~ä漢", "backspace", "delete", "home", "end", "pageup",
          "pagedown", "ctrl+a", "ctrl+w", "ctrl+e", "ctrl+v", "ctrl+d", "insert", "f2")  # fmt: skip

LINES = (
    *(each.example for each in FORMS if each.verb not in ("save", "export", "quit", "exit")),
    "go -1s",
    "go before",
    "load raft-leader-crash",
)
"""Without `save` and `export`, which would leave files in the working directory, and those that end the program."""

DAMAGE = ("", "n1", "-1", "[b]", "\x1b[2J", "'", "9" * 40)
"""Replacements for a letter of a command."""

SIZES = ((1, 1), (2, 60), (200, 2), (20, 8), (40, 12), (80, 24), (99, 30), (120, 36), (170, 45), (200, 60), (500, 200))

PATIENCE = 10.0
"""Seconds of processor time after which the screen counts as frozen. Other load on the machine has no influence."""

LONGEST = 300.0
"""Real seconds after which the screen counts as frozen in any case."""


def screen(seed: int) -> MainScreen:
    """The screen under test, from which everything else in the program can be opened."""
    rng, pace = Random(f"{seed}:screen"), Pace(LADDER[seed % len(LADDER)])
    config = Config(glyphs=rng.choice(("unicode", "ascii")), paused=rng.random() < 0.2)
    match seed % 4:
        case 0:
            main = MainScreen(
                new_cluster_run(showcase(), seed, AUTOMATIC if seed % 8 == 0 else pace, config.paused), config
            )
            if seed % 8 == 0:
                main.start_when_ready(coached=True)
            return main
        case 1:
            scenario = load_scenario(rng.choice(built_in_scenarios()))
            return MainScreen(scenario_run(scenario, seed, pace, config.paused), config, scenario.title)
        case 2:
            return lesson_screen(LessonSession(Course(), rng.choice(lesson_names())), config)
        case _:
            return MainScreen(new_cluster_run(Spec(), seed, pace, config.paused), config)


class Monkey:
    """Generates the actions determined by its seed; `done` lists them."""

    def __init__(self, app: PlaygroundApp, seed: str) -> None:
        self.app = app
        self.rng = Random(seed)
        self.done: list[str] = []

    def act(self) -> None:
        """Perform one action without waiting for its consequences."""
        kind = self.rng.choices((self.press, self.say, self.click, self.drag, self.scroll, self.resize),
                                 (60, 10, 15, 5, 5, 5))[0]  # fmt: skip
        kind()

    def press(self) -> None:
        """Press a key; most have a meaning. It often leaves what is open, or it would seldom be on the main screen."""
        if self.rng.random() < 0.1:
            self._key("escape")
        known = [key for each in KEYS for key in each.keys.split(",") if key not in LEAVING]
        self._key(self.rng.choice(known if self.rng.random() < 0.8 else OTHERS))

    def say(self) -> None:
        """Paste a command, whole or damaged, into the console or wherever the keyboard focus is."""
        line = self.rng.choice(LINES)
        if self.rng.random() < 0.3:
            place = self.rng.randrange(len(line) + 1)
            line = line[:place] + self.rng.choice(DAMAGE) + line[place + 1 :]
        if self.rng.random() < 0.8:
            self._key("colon")
        self.done.append(f"paste {line!r}")
        self.app.post_message(events.Paste(line))
        self._key("enter")

    def click(self) -> None:
        """Click once or twice."""
        x, y = self._place()
        for _ in range(self.rng.choice((1, 1, 2))):
            self._mouse(events.MouseDown, x, y)
            self._mouse(events.MouseUp, x, y)

    def drag(self) -> None:
        """Drag between two random positions."""
        self._mouse(events.MouseDown, *self._place())
        self._mouse(events.MouseMove, *self._place())
        self._mouse(events.MouseUp, *self._place())

    def scroll(self) -> None:
        """Turn the wheel."""
        self._mouse(self.rng.choice((events.MouseScrollDown, events.MouseScrollUp)), *self._place())

    def resize(self) -> None:
        """Resize to a size that is usual for terminals, or not."""
        size = Size(*self.rng.choice((*SIZES, (self.rng.randint(1, 250), self.rng.randint(1, 80)))))
        self.done.append(f"resize {size.width}x{size.height}")
        assert isinstance(self.app._driver, HeadlessDriver)
        self.app._driver._size = size
        self.app.post_message(events.Resize(size, size))

    def _place(self) -> tuple[int, int]:
        return self.rng.randrange(max(1, self.app.size.width)), self.rng.randrange(max(1, self.app.size.height))

    def _key(self, key: str) -> None:
        self.done.append(key)
        names = {"colon": ":", "slash": "/", "question_mark": "?", "space": " "}
        self.app.post_message(events.Key(key, names.get(key, key if len(key) == 1 else None)))

    def _mouse(self, kind: type[events.MouseEvent], x: int, y: int) -> None:
        self.done.append(f"{kind.__name__} {x},{y}")
        self.app.post_message(kind(None, x, y, 0, 0, 1, False, False, False, screen_x=x, screen_y=y))


async def play(seed: int, count: int) -> None:
    """Perform `count` actions. Raises the program's exception, or AssertionError if it froze, with the last actions."""
    while count > 0:
        app = PlaygroundApp(screen(seed))
        monkey = Monkey(app, f"{seed}:{count}")
        try:
            async with app.run_test(size=(120, 36)) as pilot:
                while count > 0 and app.is_running:  # The mouse may find "Quit".
                    burst = min(count, monkey.rng.choice((1, 3, 10, 30)))
                    for _ in range(burst):
                        monkey.act()
                    count -= burst
                    await settle(app, pilot)
                    if monkey.rng.random() < 0.7:
                        await await_answer(app)
        except BaseException as error:
            error.add_note(f"seed {seed}, at last: {', '.join(monkey.done[-30:])}")
            raise
        assert app.return_code in (0, None)


async def settle(app: PlaygroundApp, pilot: Pilot[int]) -> None:
    """Wait until all actions have had their consequences and the content fills the window exactly."""
    began, spent = time.monotonic(), time.process_time()
    while app.is_running:
        trouble = "has messages left"
        with suppress(WaitForScreenTimeout):
            await pilot.pause(0.0)
            trouble = misfit(app) if app.is_running else ""
        assert time.process_time() - spent < PATIENCE, f"{app.screen} {trouble or 'was frozen'}"
        if not trouble:
            return
        assert time.monotonic() - began < LONGEST, f"{app.screen} {trouble} for ever"
        await asyncio.sleep(0.01)  # A new size reaches the screen by a timer.


async def await_answer(app: PlaygroundApp) -> None:
    """Give a replay some processor time. Otherwise the next keys would cancel nearly every one."""
    spent = time.process_time()
    while app.is_running and time.process_time() - spent < 2:
        if not (isinstance(app.screen, Waiting) or (app.screen is app.main and app.main.inquiry.background.job)):
            return
        await asyncio.sleep(0.05)


def misfit(app: PlaygroundApp) -> str:
    """How the content differs from the size of the window; empty if it does not."""
    if app.main not in app.screen_stack:
        return "is being replaced"
    compositor = app.screen._compositor
    rows = compositor.render_strips()
    wrong = {y: row.text for y, row in enumerate(rows) if row.cell_length != app.size.width}
    if len(rows) == app.size.height and not wrong:
        return ""
    return f"has {len(rows)} rows in {app.size}, and these of another width: {wrong}, of {compositor.visible_widgets}"


if __name__ == "__main__":
    asyncio.run(play(int(sys.argv[1]), int(sys.argv[2])))
