"""Help: one page of the main keys. Its search is the palette, which finds every action and every sign by name.

The search is made from the tables that the bindings and the console use, so it is complete.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Iterable, Iterator
from functools import partial
from itertools import zip_longest
from textwrap import wrap
from typing import Any, NamedTuple

from rich.cells import cell_len
from rich.style import Style
from rich.text import Text
from textual import events
from textual.content import Content
from textual.screen import Screen
from textual.style import Style as TextualStyle

from tui.control.controls import Controls
from tui.dashboard.picture import machines_of
from tui.dialogs.finder import CLOSE, Entry, Finder, has_all
from tui.dialogs.modal import Lines
from tui.drawing.glyphs import in_ascii
from tui.input.completion import TIME_TRAVEL, console_forms
from tui.input.keys import FIRST_PAGE, KEYS, Key
from tui.live.pace import LADDER, Pace
from tui.systems.registry import HEADINGS, with_real_names

Explained = tuple[str, Style, str]
"""A sign as it is on the screen, its style there, and its meaning."""

# The searches that list what the first page leaves out.
SYMBOLS = "symbols"
SIGNS = "signs"  # A synonym that users may type.
ALL_KEYS = "keys"

COLUMN = 35
"""Columns for a key and its words on the first page."""
HEAD = 24
"""Columns for a key and its label."""
ROOMY = 26
"""Rows of a terminal from which two columns of the first page leave room for a gap between their groups."""
ROOMY_COLUMN = 48
"""The same for one column."""


class Named(NamedTuple):
    """Something that can be done, with its `key` if it has one."""

    title: str
    help: str
    action: Callable[[], Awaitable[object] | object]
    key: str = ""


class Help(Finder):
    """Enter or a click carries out a line."""

    def __init__(self, controls: Controls) -> None:
        about = f"Esc exits a dialog, a zoomed view or the tour. {controls.key_names['leave']} quits."
        super().__init__(controls.screen, "help", about)
        self._controls = controls
        self._part = controls.view.about()
        self._first: tuple[Key, ...] = ()
        """What stands above the first page."""
        conclusion = controls.view.still().conclusion
        has_failed = conclusion is not None and conclusion.has_violation
        if controls.run.verdict.violation or has_failed:
            self._first = (Key("violation", "", "", "Why?", "Explain the failed check."),)
        self._legend = legend_of(controls.screen)
        if controls.config.glyphs == "ascii":
            self._legend = [("".join(map(in_ascii, sign)), style, meaning) for sign, style, meaning in self._legend]

    def entries(self, words: str) -> list[Entry]:
        """A search lists a key of that name first, then matches in a title, in a description, and among the signs."""
        if not words:
            return [*self._of_keys(self._first), *map(Entry, self._first_page())]
        if words == ALL_KEYS:
            return self._of_keys(key for key in self._controls.keys if key.is_listed)
        if words in (SYMBOLS, SIGNS):
            about = _heading(f"On the screen: {self._part.title}"), Content(self._part.text)
            return [*map(Entry, (*about, _heading("\nSymbols on the screen"))), *self._signs("")]
        found = [entry for entry in self._everything() if has_all(words, f"{entry.key} {entry.title} {entry.help}")]
        found.sort(key=lambda entry: (entry.key != words, not has_all(words, entry.title)))
        return [*map(self._entry, found), *self._signs(words)]

    def nothing_found(self, words: str) -> list[Entry]:
        """Say so, and name the places that cover more topics."""
        library = self._controls.key_names["library"]
        text = f'No action or symbol matches "{words}". To search the lessons, press Esc and then {library}.'
        return [Entry(Content(text))]

    def _signs(self, words: str) -> list[Entry]:
        found = (sign for sign in self._legend if has_all(words, f"{sign[0]} {sign[2]}"))
        return [Entry(_sign_line(*sign, self.line_width)) for sign in found]

    def _first_page(self) -> Iterator[Content]:
        """Its rows, with two groups side by side if they fit. It leaves out keys that mean something else here."""
        usual = {(key.action, key.help) for key in KEYS}
        keys = {key.action: key for key in self._controls.keys if key.is_listed and (key.action, key.help) in usual}
        groups = [
            [_heading(title), *(_button(keys[action], words) for action, words in group.items() if action in keys)]
            for title, group in FIRST_PAGE.items()
        ]
        across = 2 if self.line_width >= 2 * COLUMN else 1
        has_gaps = self.app.size.height >= (ROOMY if across > 1 else ROOMY_COLUMN)
        for first in range(0, len(groups), across):
            if first and has_gaps:
                yield Content(" ")
            for row in zip_longest(*groups[first : first + across], fillvalue=Content()):
                yield Content().join(cell.truncate(self.line_width // across, pad=True) for cell in row)

    def hints(self) -> str:
        if self.words or self.query_one(Lines).max_scroll_y:
            return super().hints()
        return f"[@click=screen.move(1)]Down: all keys[/]  [@click=screen.page(1)]PgDn: symbols[/]  {CLOSE}"

    def action_move(self, by: int) -> None:
        """The mark cannot choose between two columns, so it goes on in the list of all keys."""
        if self.words or by < 0 or self.query_one(Lines).max_scroll_y:
            super().action_move(by)
        else:
            self.search(ALL_KEYS)

    def action_page(self, pages: int) -> None:
        """The signs follow the first page."""
        lines = self.query_one(Lines)
        if not self.words and pages > 0 and lines.scroll_y >= lines.max_scroll_y:
            self.search(SYMBOLS)
        elif self.words in (SYMBOLS, SIGNS) and pages < 0 and not lines.scroll_y:
            self.search("")
        else:
            super().action_page(pages)

    def on_click(self, event: events.Click) -> None:
        """A click on a key of the first page presses it."""
        if action := event.style.meta.get("action"):
            self.leave_for(partial(self._controls.perform, action))

    def _of_keys(self, keys: Iterable[Key]) -> list[Entry]:
        return [self._entry(self._named(key)) for key in keys]

    def _named(self, key: Key) -> Named:
        return Named(key.label, key.help, partial(self._controls.perform, key.action), key.shown)

    def _entry(self, named: Named) -> Entry:
        key = f"{named.key:>6}  "
        head = Content.assemble((key, "bold $accent"), (f"{named.title} ".ljust(HEAD - len(key)), "bold"))
        return Entry(_hanging(head, named.help, self.line_width), named.action)

    def _everything(self) -> Iterator[Named]:
        controls = self._controls
        app = self._controls.screen.app
        yield from self._systems()
        yield from (self._named(key) for key in controls.keys if key.is_listed)
        yield from self._lessons()
        for name in machines_of(controls.run.session):
            yield Named(
                f"Select {name}", f"Make {name} the target of node actions.", partial(controls.selection.select, name)
            )
        for pace in map(Pace, LADDER):
            yield Named(pace.words(), f"Set the speed: {pace.short()}.", partial(controls.playback.set_pace, pace))
        for theme in app.available_themes:
            yield Named("Theme", f"Switch to the {theme} theme.", partial(setattr, app, "theme", theme))
        for form in console_forms():
            if controls.run.can_go_back or form.verb not in TIME_TRAVEL:
                type_in = partial(controls.console.action_console, form.example)
                yield Named(form.verb, f"Command {form.form}: {form.help}.", type_in, controls.key_names["console"])

    def _systems(self) -> Iterator[Named]:
        """Yield each service of the cluster, with the names of the real systems that it is modelled on."""
        controls = self._controls
        for service in controls.run.session.spec.services:
            text = f"Show the tile of {with_real_names(service.name, service.kind)}."
            yield Named(f"Look at {service.name}", text, partial(controls.selection.pick_service, service.name))

    def _lessons(self) -> Iterator[Named]:
        """Yield the lessons, and then those on each system, whether or not this cluster runs it."""
        perform = self._controls.perform
        key = self._controls.key_names["library"]
        yield Named("Lessons", "List the course's lessons (tutorials).", partial(perform, "library('lessons')"), key)
        for kind in HEADINGS:
            text = f"List the lessons and scenarios on {with_real_names(kind, kind)}."
            yield Named("Learn", text, partial(perform, f"library({kind.replace('_', ' ')!r})"), key)


def legend_of(screen: Screen[Any]) -> list[Explained]:
    """What the widgets in sight say of their signs, from top to bottom. Each meaning comes once."""
    visible = screen._compositor.visible_widgets
    found: dict[str, Explained] = {}
    for widget in sorted(visible, key=lambda widget: visible[widget][0].offset.transpose):
        for sign, style, meaning in getattr(widget, "legend", tuple)():
            found.setdefault(meaning, (sign, style, meaning))
    return list(found.values())


def _heading(title: str) -> Content:
    return Content.styled(title, "bold $text-primary")


def _button(key: Key, words: str) -> Content:
    line = Content.assemble((f"{key.shown:>6}  ", "bold $accent"), words)
    return line.stylize(TextualStyle.from_meta({"action": key.action}))


def _sign_line(sign: str, style: Style, meaning: str, width: int) -> Content:
    drawn = Content.from_rich_text(Text(sign, style))
    return _hanging(Content.assemble(" " * (6 - cell_len(sign)), drawn, "  "), meaning, width)


def _hanging(head: Content, text: str, width: int) -> Content:
    """The text beside `head`, or below it in a narrow window. What does not fit goes on below its beginning."""
    indent = head.cell_length if width - head.cell_length >= 30 else 8
    lines = wrap(text, max(10, width - indent))
    return head + f"\n{' ' * indent}".join(lines if indent >= head.cell_length else ["", *lines])
