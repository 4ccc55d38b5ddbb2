"""Help: the keys, and what the screen shows. Its search is the palette, which finds all that can be done by name.

It is made from the tables that the bindings and the console use, so it is complete.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Iterable, Iterator
from functools import partial
from textwrap import wrap
from typing import Any, NamedTuple

from rich.cells import cell_len
from rich.style import Style
from rich.text import Text
from textual.content import Content
from textual.screen import Screen

from tui.control.controls import Controls
from tui.dashboard.picture import machines_of
from tui.dialogs.finder import Entry, Finder, has_all
from tui.drawing.glyphs import in_ascii
from tui.input.completion import TIME_TRAVEL, console_forms
from tui.input.keys import FOOTER, Key
from tui.live.pace import LADDER, Pace

Explained = tuple[str, Style, str]
"""A sign as it is on the screen, its style there, and its meaning."""

FIRST = ("step", "step_back", "freeze", "console", "node_menu", "save")
"""The most wanted actions among those that the footer never shows."""
HEAD = 24
"""Columns for a key and its label."""


class Named(NamedTuple):
    """Something that can be done, with its `key` if it has one."""

    title: str
    help: str
    action: Callable[[], Awaitable[object] | object]
    key: str = ""


class Help(Finder):
    """Enter or a click carries out a line."""

    def __init__(self, controls: Controls) -> None:
        about = f"Esc leaves a window, a zoom or the tour. {controls.key_names['leave']} quits."
        super().__init__(controls.screen, "help", about)
        self._controls, self._part = controls, controls.view.about()
        self._in_footer = tuple(key for action in FOOTER for key in controls.keys if key.action == action and key.keys)
        self._first = tuple(key for action in FIRST for key in controls.keys if key.action == action and key.is_listed)
        conclusion = controls.view.still().conclusion
        has_failed = conclusion is not None and conclusion.has_violation
        if controls.run.verdict.violation or has_failed:
            self._first = (Key("violation", "", "", "Why?", "Explain the check that has failed."), *self._first)
        self._legend = legend_of(controls.screen)
        if controls.config.glyphs == "ascii":
            self._legend = [("".join(map(in_ascii, sign)), style, meaning) for sign, style, meaning in self._legend]

    def entries(self, words: str) -> list[Entry]:
        """A search lists a key of that name first, then matches in a title, in a description, and among the signs."""
        width = self.line_width
        signs = [Entry(_sign_line(*each, width)) for each in self._legend if has_all(words, f"{each[0]} {each[2]}")]
        if words:
            found = [each for each in self._everything() if has_all(words, f"{each.key} {each.title} {each.help}")]
            found.sort(key=lambda each: (each.key != words, not has_all(words, each.title)))
            return [*map(self._entry, found), *signs]
        others = [key for key in self._controls.keys if key.is_listed and key not in (*self._first, *self._in_footer)]
        return [
            *self._of_keys(self._first),
            _heading("Main keys"),
            *self._of_keys(self._in_footer),
            _heading(f"On the screen: {self._part.title}"),
            Entry(Content(self._part.text)),
            _heading("Signs on the screen"),
            *signs,
            _heading("Other keys"),
            *self._of_keys(others),
        ]

    def _of_keys(self, keys: Iterable[Key]) -> list[Entry]:
        return [self._entry(self._named(key)) for key in keys]

    def _named(self, key: Key) -> Named:
        return Named(key.label, key.help, partial(self._controls.perform, key.action), key.shown)

    def _entry(self, named: Named) -> Entry:
        key = f"{named.key:>6}  "
        head = Content.assemble((key, "bold $accent"), (f"{named.title} ".ljust(HEAD - len(key)), "bold"))
        return Entry(_hanging(head, named.help, self.line_width), named.action)

    def _everything(self) -> Iterator[Named]:
        controls, app = self._controls, self._controls.screen.app
        yield from (self._named(key) for key in controls.keys if key.is_listed)
        for name in controls.run.monitor.services:
            yield Named(
                f"Look at {name}", f"Select the tile of {name}.", partial(controls.selection.pick_service, name)
            )
        for name in machines_of(controls.run.session):
            yield Named(f"Select {name}", f"Let keys act on {name}.", partial(controls.selection.select, name))
        for pace in map(Pace, LADDER):
            yield Named(pace.words(), f"Set the speed: {pace.short()}.", partial(controls.playback.set_pace, pace))
        for theme in app.available_themes:
            yield Named("Theme", f"Change the colours to {theme}.", partial(setattr, app, "theme", theme))
        for form in console_forms():
            if controls.run.can_go_back or form.verb not in TIME_TRAVEL:
                type_in = partial(controls.console.action_console, form.example)
                yield Named(form.verb, f"Command {form.form}: {form.help}.", type_in, controls.key_names["console"])


def legend_of(screen: Screen[Any]) -> list[Explained]:
    """What the widgets in sight say of their signs, from top to bottom. Each meaning comes once."""
    visible = screen._compositor.visible_widgets
    found: dict[str, Explained] = {}
    for widget in sorted(visible, key=lambda each: visible[each][0].offset.transpose):
        for sign, style, meaning in getattr(widget, "legend", tuple)():
            found.setdefault(meaning, (sign, style, meaning))
    return list(found.values())


def _heading(title: str) -> Entry:
    return Entry(Content.styled(f"\n{title}", "bold $text-primary"))


def _sign_line(sign: str, style: Style, meaning: str, width: int) -> Content:
    drawn = Content.from_rich_text(Text(sign, style))
    return _hanging(Content.assemble(" " * (6 - cell_len(sign)), drawn, "  "), meaning, width)


def _hanging(head: Content, text: str, width: int) -> Content:
    """The text beside `head`, or below it in a narrow window. What does not fit goes on below its beginning."""
    indent = head.cell_length if width - head.cell_length >= 30 else 8
    lines = wrap(text, max(10, width - indent))
    return head + f"\n{' ' * indent}".join(lines if indent >= head.cell_length else ["", *lines])
