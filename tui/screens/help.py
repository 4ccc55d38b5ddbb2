"""Help: the keys that the footer lacks, its own, and what the screen shows. A search finds what the palette finds."""

from __future__ import annotations

from functools import partial
from textwrap import wrap
from typing import Any

from rich.cells import cell_len
from rich.style import Style
from rich.text import Text
from textual.content import Content
from textual.screen import Screen

from tui.control.controls import Controls
from tui.dialogs.finder import Entry, has_all
from tui.drawing.glyphs import in_ascii
from tui.input.keys import FOOTER, Key
from tui.screens.palette import Palette

Explained = tuple[str, Style, str]
"""A sign as it is on the screen, its style there, and its meaning."""

FIRST = ("step", "step_back", "console", "node_menu", "save")
"""The most wanted actions among those that the footer never shows."""


class Help(Palette):
    """Enter or a click carries out a line."""

    def __init__(self, controls: Controls) -> None:
        super().__init__(controls)
        names = controls.key_names
        self._title = "help"
        self._about = f"Esc leaves a window, a zoom or the tour. {names['leave']} quits."
        self._controls, self._part = controls, controls.view.about()
        self._in_footer = tuple(key for action in FOOTER for key in controls.keys if key.action == action and key.keys)
        self._first = tuple(key for action in FIRST for key in controls.keys if key.action == action and key.is_listed)
        conclusion = controls.view.still().conclusion
        has_failed = conclusion is not None and conclusion.harm and any(each.tone == "bad" for each in conclusion.notes)
        if controls.run.verdict.violation or has_failed:
            self._first = (Key("violation", "", "", "Why?", "Explain the check that has failed."), *self._first)
        self._legend = legend_of(controls.screen)
        if controls.config.glyphs == "ascii":
            self._legend = [("".join(map(in_ascii, sign)), style, meaning) for sign, style, meaning in self._legend]

    def entries(self, words: str) -> list[Entry]:
        """A search leaves out the headings, and lists the signs last."""
        width = self.line_width
        signs = [Entry(_sign_line(*each, width)) for each in self._legend if has_all(words, f"{each[0]} {each[2]}")]
        if words:
            return [*super().entries(words), *signs]
        rest = Key("palette", "", "", "All else", "Type its name, or choose this line.")
        keys = [*map(self._entry, (*self._first, rest)), _heading("Main keys"), *map(self._entry, self._in_footer)]
        about = [_heading(f"On the screen: {self._part.title}"), Entry(Content(self._part.text))]
        return [*keys, *about, _heading("Signs on the screen"), *signs]

    def _entry(self, key: Key) -> Entry:
        return Entry(_key_line(key, self.line_width), partial(self._controls.perform, key.action))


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


def _key_line(key: Key, width: int) -> Content:
    head = Content.assemble((f"{key.shown:>6}  ", "bold $accent"), (f"{key.label:<14} ", "bold"))
    return _hanging(head, key.help, width)


def _hanging(head: Content, text: str, width: int) -> Content:
    """The text beside `head`, or below it in a narrow window. What does not fit goes on below its beginning."""
    indent = head.cell_length if width - head.cell_length >= 30 else 8
    lines = wrap(text, max(10, width - indent))
    return head + f"\n{' ' * indent}".join(lines if indent >= head.cell_length else ["", *lines])
