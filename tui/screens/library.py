"""The library: a searchable list of the built-in lessons and scenarios, beside a description of the selected one."""

from __future__ import annotations

from collections.abc import Callable
from textwrap import wrap

from textual import events
from textual.geometry import Size

from algorithms.machine import counted
from tui.control.controls import Controls
from tui.drawing.paper import Paper, clip
from tui.drawing.style import Look
from tui.drawing.theme import ink, mix
from tui.screens.sheet import Sheet
from tui.screens.shelves import Item, search, shelves
from tui.systems.registry import Heading
from tui.widgets.cells import panel

BESIDE = 110
"""From this many columns on, the description stands beside the list and not below it."""
NAMED = 100
"""A list of this many columns also has the name of each item."""
LONGEST_SEARCH = 60
TAG = len("lesson 45  ")
WHEEL = 3

Row = Heading | Item | None
"""None is the gap between two shelves."""


class Library(Sheet):
    """Letters search. `then` is called with the item that the user opens."""

    def __init__(self, controls: Controls, then: Callable[[Item], None]) -> None:
        super().__init__(controls)
        self._then = then
        self._list = Size(0, 1)
        """The columns of the list's panel and the rows of its items, as last drawn."""
        self._search("")

    def _search(self, words: str) -> None:
        self.words = words[:LONGEST_SEARCH]
        found = search(self.words)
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
        return {"enter": "Open", "↑ ↓": "Select", "← →": "System", "pgup pgdn": "Page", "esc": "Close"}

    def press(self, key: str) -> None:
        page, far = self._list.height - 1, len(self._rows)
        steps = {"up": -1, "down": 1, "pageup": -page, "pagedown": page, "home": -far, "end": far}
        if key in steps:
            self._move(steps[key])
        elif key in ("left", "right"):
            self._to_shelf(1 if key == "right" else -1)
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
        """A click selects an item, and a second one opens it."""
        y = event.screen_y - 3
        if 0 <= y < self._list.height and event.screen_x < self._list.width and self._top + y in self._places:
            before, self._at = self._at, self._places.index(self._top + y)
            self.canvas.repaint()
            if event.chain > 1 and before == self._at:
                self._open()

    def on_mouse_scroll_down(self) -> None:
        self._move(WHEEL)
        self.canvas.repaint()

    def on_mouse_scroll_up(self) -> None:
        self._move(-WHEEL)
        self.canvas.repaint()

    # ------------------------------------------------------------ drawing

    def draw(self, page: Paper, size: Size, look: Look) -> None:
        if size.width >= BESIDE:
            listed = Size(size.width - min(70, size.width * 2 // 5), size.height)
            page.paste(self._description(Size(size.width - listed.width, size.height), look), listed.width, 0)
        else:
            listed = Size(size.width, size.height - max(5, size.height // 4 + 1))
            page.paste(self._description(Size(size.width, size.height - listed.height), look), 0, listed.height)
        page.paste(self._listing(listed, look), 0, 0)

    def _listing(self, size: Size, look: Look) -> Paper:
        colors, items = look.palette, [row for row in self._rows if isinstance(row, Item)]
        lessons = sum(item.number > 0 for item in items)
        counts = f"{counted(lessons, 'lesson')}, {counted(len(items) - lessons, 'scenario')}"
        page = panel(size, look.focus(True), "library", counts)
        x = page.text(2, 1, "Search: ", look.on_panel(colors.dim))
        x = page.text(x, 1, self.words, look.on_panel(colors.bright, bold=True), size.width - 3)
        x = page.text(x, 1, "_", look.on_panel(colors.gold, bold=True))
        if not self.words:
            page.text(x, 1, " type a word, such as election, Kafka or lock", look.on_panel(colors.dim), size.width - 2)
        self._list = Size(size.width, size.height - 4)
        if not items:
            page.text(2, 3, "Nothing has all of these words.", look.on_panel(colors.text), size.width - 2)
            return page
        place, rows = self._places[self._at], self._list.height
        self._top = max(0, place + 1 - rows, min(self._top, place - 1, len(self._rows) - rows))
        for y, row in enumerate(self._rows[self._top : self._top + rows], 3):
            if isinstance(row, Item):
                _draw_item(page, y, row, row is self.selected, look)
            elif row is not None:
                x = page.text(2, y, row.title, look.on_panel(colors.gold, bold=True), size.width - 2)
                page.text(x + 2, y, clip(row.known_as, size.width - x - 4), look.on_panel(colors.dim))
        where = f" {self._at + 1} of {len(items)} "
        page.text(size.width - len(where) - 2, size.height - 1, where, look.on_panel(colors.dim))
        return page

    def _description(self, size: Size, look: Look) -> Paper:
        item, colors, width, room = self.selected, look.palette, size.width - 4, size.height - 2
        if item is None:
            return panel(size, look, "nothing found")
        shelf = next(heading for heading, items in shelves().items() if item in items)
        kind = f"lesson {item.number}, {item.minutes} minutes" if item.number else "scenario"
        page = panel(size, look, kind, shelf.title)
        lines = [(line, look.on_panel(colors.text)) for line in wrap(item.about, width)]
        if room > 12:
            command = f"playground {'learn' if item.number else 'play'} {item.name}"
            gap = [("", look.on_panel(colors.dim))]
            title = [(line, look.on_panel(colors.bright, bold=True)) for line in wrap(item.title, width)]
            shell = [(line, look.on_panel(colors.dim)) for line in wrap(command, width, break_on_hyphens=False)]
            lines = [*gap, *title, *gap, *lines, *gap, *shell]
        for y, (line, style) in enumerate(lines[:room], 1):
            rest = f" {lines[room][0]} ..." if y == room < len(lines) else ""
            page.text(2, y, clip(line + rest, width), style)
        return page


def _draw_item(page: Paper, y: int, item: Item, is_selected: bool, look: Look) -> None:
    colors, end = look.palette, page.width - 2
    ground = mix(colors.panel, colors.sky, 0.25) if is_selected else colors.panel
    page.fill(1, y, page.width - 2, ink(colors.text, ground))
    page.text(2, y, ">" if is_selected else " ", ink(colors.gold, ground, bold=True))
    tag = f"lesson {item.number}" if item.number else "scenario"
    page.text(4, y, tag, ink(colors.mint if item.number else colors.dim, ground))
    title = clip(item.title, end - 4 - TAG)
    x = page.text(4 + TAG, y, title, ink(colors.bright if is_selected else colors.text, ground, bold=is_selected))
    if page.width >= NAMED and x + 2 + len(item.name) <= end:
        page.text(end - len(item.name), y, item.name, ink(colors.dim, ground))
