"""The screen for the film of a found run. It has no cluster behind it, so it is an application of its own."""

from __future__ import annotations

import os
from typing import ClassVar

from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.geometry import Size

from playground.cluster import Recording
from playground.experiments import FailureDescription
from tui.config import Config, load
from tui.drawing.canvas import Canvas
from tui.drawing.glyphs import SETS
from tui.drawing.style import Look
from tui.drawing.theme import OWN
from tui.filming.found import Film
from tui.terminal.app import TerminalApp
from tui.widgets.part import Part, PartClicked, PartScrolled
from tui.widgets.themes import themes

FOOTER = {"space": "Next step", "<": "Back", "home": "Start", "end": "The failure", "D": "Dashboard", "q": "Quit"}
FAR = 1 << 30


class FilmApp(TerminalApp[bool]):
    """It returns whether the user wants to see the run on the dashboard next."""

    TITLE = "cluster playground"
    ENABLE_COMMAND_PALETTE = False
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("space,greater_than_sign,full_stop,right,down,enter,j", "move(1)"),
        Binding("less_than_sign,comma,left,up,backspace,k", "move(-1)"),
        Binding("pagedown", "move(10)"),
        Binding("pageup", "move(-10)"),
        Binding("home", f"move({-FAR})"),
        Binding("end", f"move({FAR})"),
        Binding("D", "leave(True)"),
        Binding("q,escape,ctrl+c", "leave(False)"),
    ]

    def __init__(self, film: Film, config: Config) -> None:
        super().__init__()
        self._film = film
        self.place = 0
        self._part = Part("film", self._paint, SETS[config.glyphs])
        for theme in themes():
            self.register_theme(theme)
        self.theme = config.theme if config.theme in self.available_themes else next(iter(OWN))

    def compose(self) -> ComposeResult:
        yield self._part

    def action_move(self, steps: int) -> None:
        self.place = max(0, min(self._film.end, self.place + steps))
        self._part.repaint()

    def action_leave(self, to_dashboard: bool) -> None:
        self.exit(to_dashboard)

    def on_part_clicked(self, click: PartClicked) -> None:
        if click.target is not None and click.target.kind == "line":
            self.action_move(int(click.target.value) - self.place)

    def on_part_scrolled(self, turn: PartScrolled) -> None:
        self.action_move(1 if turn.rows > 0 else -1)

    def _paint(self, _: str, size: Size, look: Look) -> Canvas:
        canvas = Canvas.blank(size.width, size.height, look, self._film.machines)
        colors = look.palette
        header = canvas.part(0, 0, size.width, 1)
        header.ground = colors.bar
        header.text(0, 0, " " * size.width)
        end = header.right(0, f"{self._film.where(self.place)} ", colors.gold, bold=True)
        header.part(0, 0, end - 1, 1).fitted(1, 0, f"✗ {self._film.title}", colors.vermilion, bold=True)
        self._film.draw(canvas.part(0, 1, size.width, size.height - 2), self.place)
        x = 1
        for key, label in FOOTER.items():
            x = canvas.text(x, size.height - 1, key, colors.gold, bold=True)
            x = canvas.text(x, size.height - 1, f" {label}  ", colors.text)
        return canvas


def show_film(told: FailureDescription, recording: Recording) -> bool:
    """Show it until the user leaves. Returns whether they have asked for the dashboard. Raises BadInput."""
    return bool(FilmApp(Film(told, recording), load(os.environ)).run())
