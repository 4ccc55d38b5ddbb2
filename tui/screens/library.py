"""The library: a short list of lessons and scenarios, or all that a search finds, and a description of one."""

from __future__ import annotations

import textwrap
from collections.abc import Callable

from textual import events
from textual.geometry import Size

from playground.io import hint
from playground.teaching.lessons import ENGLISH, Course
from tui.control.controls import Controls
from tui.dashboard.picture import draw_box, draw_hint
from tui.drawing.canvas import Canvas
from tui.drawing.paper import clip
from tui.drawing.theme import mix
from tui.drawing.wrapping import wrap
from tui.screens.sheet import Sheet
from tui.screens.shelves import Item, in_language, is_covered, search, shelves, short_list
from tui.systems.registry import Heading

BESIDE = 110
"""From this many columns on, the description stands beside the list and not below it."""
LONGEST_SEARCH = 60
NOT_COVERED = "The course has no lesson on this topic."
TAG = len("scenario  ")
WHEEL = 3

Row = Heading | Item | None
"""None is the gap between two shelves."""


class Library(Sheet):
    """Letters search. `then` is called with the item that the user opens, and `words` is the first search."""

    def __init__(
        self, controls: Controls, then: Callable[[Item], None], language: str = ENGLISH, words: str = ""
    ) -> None:
        super().__init__(controls)
        self._course = Course(language=language)
        self._then = then
        self._list = Size(0, 1)
        """The columns of the list's panel and the rows of its items, as last drawn."""
        self._shows_all = False
        self._search(words)

    def _search(self, words: str) -> None:
        self.words = words[:LONGEST_SEARCH]
        found = search(self.words, self._course.language) if self.words or self._shows_all else short_list()
        self._is_covered = is_covered(self.words, self._course.language)
        found = in_language(found, self._course)
        self._rows: list[Row] = [row for heading, items in found.items() for row in (None, heading, *items)][1:]
        self._places = [place for place, row in enumerate(self._rows) if isinstance(row, Item)]
        self._at = self._top = 0

    @property
    def selected(self) -> Item | None:
        """The item that Enter opens; None if nothing was found."""
        row = self._rows[self._places[self._at]] if self._places else None
        return row if isinstance(row, Item) else None

    # ------------------------------------------------------------ keys and the mouse

    def keys(self) -> dict[str, str]:
        which = "Short list" if self.words or self._shows_all else "All"
        return {"enter": "Open", "tab": which, "esc": "Close", "↑ ↓": "Select", "← →": "Section", "pgup pgdn": "Page"}

    def press(self, key: str) -> None:
        page = self._list.height - 1
        far = len(self._rows)
        steps = {"up": -1, "down": 1, "pageup": -page, "pagedown": page, "home": -far, "end": far}
        if key in steps:
            self._move(steps[key])
        elif key in ("left", "right"):
            self._to_shelf(1 if key == "right" else -1)
        elif key in ("tab", "shift+tab"):
            self._shows_all = not (self.words or self._shows_all)
            self._search("")
        elif key == "escape":
            self.dismiss()
        elif key == "enter":
            self._open()
        else:
            self._search(self.words[:-1] if key == "backspace" else self.words + key)

    def _move(self, by: int) -> None:
        self._at = max(0, min(len(self._places) - 1, self._at + by))

    def _to_shelf(self, by: int) -> None:
        firsts = [at for at, place in enumerate(self._places) if isinstance(self._rows[place - 1], Heading)]
        if firsts:
            self._at = firsts[(sum(at <= self._at for at in firsts) - 1 + by) % len(firsts)]
            self._top = self._places[self._at] - 1

    def _open(self) -> None:
        if (item := self.selected) is not None and self.on_top:
            self.dismiss()
            self._then(item)

    def on_paste(self, event: events.Paste) -> None:
        self._search(self.words + "".join(filter(str.isprintable, event.text[:LONGEST_SEARCH])))
        self.canvas.repaint()

    def on_click(self, event: events.Click) -> None:
        """A click selects an item, and one on the selected item opens it. A finger has no double click."""
        y = event.screen_y - self.top - 3
        if 0 <= y < self._list.height and event.screen_x < self._list.width and self._top + y in self._places:
            before = self._at
            self._at = self._places.index(self._top + y)
            self.canvas.repaint()
            if before == self._at:
                self._open()

    def on_mouse_scroll_down(self) -> None:
        self._move(WHEEL)
        self.canvas.repaint()

    def on_mouse_scroll_up(self) -> None:
        self._move(-WHEEL)
        self.canvas.repaint()

    # ------------------------------------------------------------ drawing

    def draw(self, canvas: Canvas) -> None:
        width, height = canvas.width, canvas.height
        if width >= BESIDE:
            width -= min(70, width * 2 // 5)
            self._description(canvas.part(width, 0, canvas.width, height))
        else:
            height -= max(5, height // 4 + 1)
            self._description(canvas.part(0, height, width, canvas.height))
        self._listing(canvas.part(0, 0, width, height))

    def _listing(self, canvas: Canvas) -> None:
        colors = canvas.colors
        items = [row for row in self._rows if isinstance(row, Item)]
        draw_box(canvas, "library", is_selected=True)
        draw_hint(canvas, 0, f"{len(items)} of {sum(map(len, shelves().values()))} lessons and scenarios")
        inner = canvas.part(0, 0, canvas.width - 2, canvas.height)
        x = inner.text(inner.text(2, 1, "Search: "), 1, self.words, colors.bright, bold=True)
        x = inner.text(x, 1, "_", colors.gold, bold=True)
        if not self.words:
            inner.text(x, 1, " type a word, such as election, Kafka or lock")
        self._list = Size(canvas.width, canvas.height - 4)
        if not self._is_covered:
            inner.fitted(2, 2, f"{NOT_COVERED} The closest matches are:" if items else NOT_COVERED, colors.gold)
        if not items:
            inner.text(2, 3, "Nothing matches all of these words.", colors.text)
            return
        place = self._places[self._at]
        rows = self._list.height
        self._top = max(0, place + 1 - rows, min(self._top, place - 1, len(self._rows) - rows))
        for y, row in enumerate(self._rows[self._top : self._top + rows], 3):
            if isinstance(row, Item):
                _draw_item(canvas.part(1, y, canvas.width - 2, 1), row, row is self.selected)
            elif row is not None:
                inner.fitted(inner.text(2, y, row.title, colors.gold, bold=True) + 2, y, row.known_as)
        draw_hint(canvas, canvas.height - 1, "click twice to open")

    def _description(self, canvas: Canvas) -> None:
        item = self.selected
        colors = canvas.colors
        width = canvas.width - 4
        room = canvas.height - 2
        if item is None:
            draw_box(canvas, "nothing found")
            return
        draw_box(canvas, f"lesson, {item.minutes} minutes" if item.number else item.sort)
        lines = [(line, colors.text) for line in wrap(item.about, width)]
        if room > 12:
            command = hint(item.command, "")
            gap = [("", "")]
            title = [(line, colors.bright) for line in wrap(item.title, width)]
            shell = [(line, colors.dim) for line in textwrap.wrap(command, width, break_on_hyphens=False)]
            lines = [*gap, *title, *gap, *lines, *gap, *shell]
        for y, (line, color) in enumerate(lines[:room], 1):
            rest = f" {lines[room][0]} ..." if y == room < len(lines) else ""
            canvas.text(2, y, clip(line + rest, width), color, bold=color == colors.bright)


def _draw_item(row: Canvas, item: Item, is_selected: bool) -> None:
    colors = row.colors
    if is_selected:
        row.ground = mix(row.ground, colors.sky, 0.25)
        row.text(0, 0, " >".ljust(row.width), colors.gold, bold=True)
    row.text(3, 0, item.sort, {"lesson": colors.mint, "practice": colors.pink}.get(item.sort, ""))
    text = clip(item.line or item.title, row.width - 4 - TAG)
    row.text(3 + TAG, 0, text, colors.bright if is_selected else colors.text, is_selected)
