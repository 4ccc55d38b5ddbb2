"""A lesson's caption. Earlier ones stay dimly above it as far as there is room, and one that is too long scrolls."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from typing import NamedTuple

from rich.segment import Segment
from rich.style import Style
from textual import events
from textual.color import Color
from textual.message import Message
from textual.strip import Strip
from textual.widget import Widget

from playground.teaching.lessons import Passage
from tui.drawing.passages import Inks, caption_lines
from tui.widgets.keybar import press

WHEEL = 3
"""Rows."""
MARGIN = 2
LONGEST_LINE = 96
"""Columns. The eye loses its way in longer lines."""

BLANK = Strip([])
WORD = re.compile(r"((?<![\w.])\w+)", re.ASCII)

Passages = tuple[Passage, ...]


class Captions(NamedTuple):
    """The `present` caption, the `earlier` ones in their order, and the colours of the names that the picture has."""

    present: Passages = ()
    earlier: tuple[Passages, ...] = ()
    colors: Mapping[str, str] = {}


def line_width(width: int) -> int:
    """The columns of text in a pane of this width."""
    return max(2, min(LONGEST_LINE, width - 2 * MARGIN))


class Tutor(Widget):
    """`show` gives it its captions."""

    ALLOW_SELECT = False

    class Moved(Message):
        """Other lines are in sight."""

    def __init__(self, is_ascii: bool, id: str | None = None) -> None:
        super().__init__(id=id)
        self._is_ascii = is_ascii
        self._captions = Captions()
        self._lines: list[Strip] = []
        self._top = 0
        self._follows_end = False

    @property
    def plain(self) -> str:
        """What is in sight, as text."""
        return "\n".join(self.render_line(y).text.rstrip() for y in range(self.size.height))

    @property
    def has_more(self) -> bool:
        """Whether there are lines below those in sight."""
        return self._top < self._last_top

    @property
    def is_scrolled(self) -> bool:
        """Whether there are lines above those in sight."""
        return self._top > 0

    @property
    def _last_top(self) -> int:
        return max(0, len(self._lines) - self.size.height)

    def show(self, captions: Captions, is_new: bool) -> None:
        """Show these captions, from the top if the present one `is_new`."""
        if is_new:
            self._top = 0
            self._follows_end = False
        if is_new or captions != self._captions:
            self._captions = captions
            self._set()

    def turn(self, pages: int) -> None:
        """Scroll by this many times the visible height. The next page begins with the first unseen line."""
        self._move(pages * max(1, self.size.height - 1))

    def skip_to_end(self) -> None:
        """Scroll to the last line, and follow what is added there."""
        self._move(len(self._lines))
        self._follows_end = True

    def _move(self, rows: int) -> None:
        self._top = max(0, min(self._last_top, self._top + rows))
        self._follows_end = False
        self.refresh()
        self.post_message(self.Moved())

    def _set(self) -> None:
        """Break the captions into lines."""
        if not self.size.area:
            return
        width = line_width(self.size.width)
        height = self.size.height
        inks = self._inks
        lines = caption_lines(self._captions.present, width, inks, is_airy=True)
        latest = sum(len(caption_lines(caption, width, inks)) + 1 for caption in self._captions.earlier[-1:])
        if latest + len(lines) >= height:
            lines = caption_lines(self._captions.present, width, inks)
        lines = [Strip(self._colored(line)) for line in lines]
        dim = Style(color=self._faded(0.5), bold=False)
        for caption in reversed(self._captions.earlier):
            above = [Strip([Segment(line.text, dim)]) for line in caption_lines(caption, width, inks)]
            spare = height - len(above) - len(lines)
            if spare < (0 if caption is self._captions.earlier[-1] else 2):
                break
            lines = [*above, BLANK, *lines] if spare > 1 else [*above, *lines]
        self._lines = [BLANK, *lines] if len(lines) < height else lines
        self._top = self._last_top if self._follows_end else min(self._top, self._last_top)
        self.refresh()

    def _colored(self, line: Strip) -> Iterator[Segment]:
        for text, style, _ in line:
            for part in filter(None, WORD.split(text)):
                color = self._captions.colors.get(part)
                yield Segment(part, (style or Style()) + Style(color=color, bold=True) if color else style)

    def _faded(self, share: float) -> str:
        _, _, background, text = self.colors
        return text.blend(background, share).rich_color.name

    @property
    def _inks(self) -> Inks:
        variables = self.app.theme_variables
        colours = [Color.parse(variables[f"text-{role}"]) for role in ("accent", "primary", "success", "error")]
        accent, code, good, bad = (colour.rich_color.name for colour in colours)
        return Inks(accent, code, good, bad, self._faded(0.3), self._is_ascii)

    def render_line(self, y: int) -> Strip:
        width = self.size.width
        at = self._top + y
        line = self._lines[at] if at < len(self._lines) else BLANK
        if self.has_more and y == self.size.height - 1 > 0:
            line = Strip([Segment("...")])
        margin = Segment(" " * ((width - line_width(width)) // 2))
        return Strip([margin, *line]).adjust_cell_length(width).apply_style(self.rich_style)

    async def on_click(self, event: events.Click) -> None:
        await press(self, event)

    def on_mount(self) -> None:
        """The colours change with the theme."""
        self.app.theme_changed_signal.subscribe(self, lambda _: self.call_after_refresh(self._set))

    def on_resize(self) -> None:
        """Break the lines anew."""
        self._set()
        self.post_message(self.Moved())

    def on_mouse_scroll_down(self, event: events.MouseScrollDown) -> None:
        self._move(WHEEL)

    def on_mouse_scroll_up(self, event: events.MouseScrollUp) -> None:
        self._move(-WHEEL)
