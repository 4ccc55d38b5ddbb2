"""The palette: every key, node, service, speed, theme and command, by name. It is made from the tables that bindings
and help use, so it is complete.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Iterator
from functools import partial
from typing import NamedTuple

from textual.content import Content

from tui.control.controls import Controls
from tui.dashboard.picture import machines_of
from tui.dialogs.finder import Entry, Finder, has_all
from tui.input.completion import TIME_TRAVEL, console_forms
from tui.live.pace import LADDER, Pace


class Named(NamedTuple):
    title: str
    help: str
    action: Callable[[], Awaitable[object] | object]


class Palette(Finder):
    def __init__(self, controls: Controls) -> None:
        super().__init__(controls.screen, "command palette", "Everything that can be done, by name.")
        self._all = tuple(_everything(controls))

    def entries(self, words: str) -> list[Entry]:
        """Matches in the title come before matches in the help text."""
        found = [each for each in self._all if has_all(words, f"{each.title} {each.help}")]
        found.sort(key=lambda each: not has_all(words, each.title))
        return [Entry(_line(each), each.action) for each in found]


def _line(named: Named) -> Content:
    return Content.assemble((f" {named.title}  ", "bold"), (named.help, "$text-muted"))


def _everything(controls: Controls) -> Iterator[Named]:
    for key in controls.keys:
        if key.is_listed:
            yield Named(f"{key.label}  ({key.shown})", key.help, partial(controls.perform, key.action))
    for service in controls.run.session.spec.services:
        help = f"Select the tile of {service.name}."
        yield Named(f"Look at {service.name}", help, partial(controls.selection.pick_service, service.name))
    for name in machines_of(controls.run.session):
        yield Named(f"Select {name}", f"Let keys act on {name}.", partial(controls.selection.select, name))
    for speed in LADDER:
        pace = Pace(speed)
        yield Named(pace.words(), f"Set the speed: {pace.short()}.", partial(controls.playback.set_pace, pace))
    for theme in controls.screen.app.available_themes:
        yield Named(f"Theme {theme}", "Change the colours.", partial(setattr, controls.screen.app, "theme", theme))
    for form in console_forms():
        if controls.run.can_go_back or form.verb not in TIME_TRAVEL:
            yield Named(f"Command {form.form}", f"{form.help}.", partial(controls.console.action_console, form.example))
