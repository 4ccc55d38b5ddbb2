"""The application of `playground practice`. It needs no cluster, so it shows the page of practice alone."""

from __future__ import annotations

import asyncio
import os
from typing import ClassVar

from textual.binding import Binding, BindingType

from playground.teaching.practice import Quiz
from tui.config import Config, load, over
from tui.drawing.glyphs import SETS
from tui.live.signals import Ending
from tui.screens.practice import Practice
from tui.terminal.abilities import has_light_background
from tui.terminal.app import TerminalApp
from tui.widgets.themes import first_theme, themes


class PracticeApp(TerminalApp[None]):
    """It ends when its page is closed."""

    TITLE = "cluster playground"
    ENABLE_COMMAND_PALETTE = False
    BINDINGS: ClassVar[list[BindingType]] = [Binding("ctrl+c,ctrl+q", "quit", priority=True)]

    def __init__(self, quiz: Quiz, config: Config, ending: Ending) -> None:
        super().__init__()
        self._page = Practice(quiz, SETS[config.glyphs])
        self._ending = ending
        for theme in themes():
            self.register_theme(theme)
        usual = first_theme(self.available_themes, has_light_background(os.environ))
        self.theme = config.theme if config.theme in self.available_themes else usual

    def on_mount(self) -> None:
        loop = asyncio.get_running_loop()
        self._ending.leave = lambda: loop.call_soon_threadsafe(self.exit)
        self.push_screen(self._page, lambda _: self.exit())


def show_practice(quiz: Quiz, glyphs: str | None) -> int:
    """Ask until the learner leaves, or a signal ends it. Returns the exit code. Raises BadInput."""
    config = load(os.environ)
    if glyphs is not None:
        config = over(config, {"glyphs": (glyphs, "--glyphs")})
    ending = Ending()
    app = PracticeApp(quiz, config, ending)
    with ending.watched():
        app.run()
        ending.screen_closed()
    return ending.code if ending.number else app.return_code or 0
