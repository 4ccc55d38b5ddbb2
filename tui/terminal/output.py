"""Keeps what the terminal shows beside what it should show, and writes only the difference.

Textual sends whole stretches of each changed line, each with all its colours, and every frame must arrive. Here any
number of frames can be left out, because the next difference covers them.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from functools import lru_cache
from itertools import compress, count, repeat
from operator import ne

from rich.cells import cell_len
from rich.console import Console
from rich.segment import Segment
from textual._compositor import ChopsUpdate, CompositorUpdate, LayoutUpdate

from tui.terminal.abilities import Depth
from tui.terminal.colours import Pen, change, pen_of

Cell = tuple[str, Pen]
"""A wide character is followed by a cell with an empty text."""

UNKNOWN: Cell = ("", Pen(("unknown",)))


class Output(CompositorUpdate):
    """Textual displays it like one of its own updates."""

    def __init__(self, depth: Depth) -> None:
        self.ground = 0
        """The brightness of the theme's background, from 0 to 255."""
        self._depth = depth
        self._wanted: dict[int, list[Cell]] = {}
        self._shown: dict[int, list[Cell]] = {}
        self._touched: set[int] = set()

    @property
    def has_news(self) -> bool:
        """Whether a line may differ from what the terminal shows."""
        return bool(self._touched)

    def forget(self) -> None:
        """Write everything again, because the terminal has been resized or used by another program."""
        self._shown.clear()
        self._touched.update(self._wanted)

    def take(self, update: LayoutUpdate | ChopsUpdate) -> None:
        """Note a frame. A `LayoutUpdate` is the whole screen."""
        if isinstance(update, LayoutUpdate):
            self._wanted.clear()
            for y, strips in enumerate(update.strips, update.region.y):
                self._put(update.region.x, y, (segment for strip in strips for segment in strip))
            return
        for y in {span[0] for span in update.spans}:
            for x, strip in update.chops[y].items():
                if strip is not None:
                    self._put(x, y, strip)

    def _put(self, x: int, y: int, segments: Iterable[Segment]) -> None:
        cells: list[Cell] = []
        for text, style, _ in segments:
            pen = pen_of(style, self._depth, self.ground)
            cells += zip(text if text.isascii() else _cells_of(text), repeat(pen))
        line = self._wanted.setdefault(y, [])
        line += [UNKNOWN] * (x - len(line))
        line[x : x + len(cells)] = cells
        self._touched.add(y)

    def render_segments(self, console: Console | None = None) -> str:
        """The escape sequences that bring the terminal up to date. It counts as up to date from now on."""
        parts: list[str] = []
        pen: Pen | None = None
        for y in sorted(self._touched.intersection(self._wanted)):
            line = self._wanted[y]
            cursor = -1
            for x in self._changed(y):
                text, wanted = line[x]
                if not text:
                    cursor = x + 1 if cursor == x else cursor
                    continue
                if x != cursor:
                    parts.append(f"\x1b[{y + 1};{x + 1}H" if cursor < 0 else f"\x1b[{x + 1}G")
                if wanted is not pen and not (text == " " and pen is not None and _same_blank(pen, wanted)):
                    parts.append(change(pen, wanted))
                    pen = wanted
                parts.append(text)
                cursor = x + 1
        self._touched.clear()
        return "".join(parts) + "\x1b[m" if parts else ""

    def _changed(self, y: int) -> Iterator[int]:
        line = self._wanted[y]
        shown = self._shown.get(y, [])
        self._shown[y] = line.copy()
        return (
            compress(count(), map(ne, line, shown, strict=False)) if len(shown) == len(line) else iter(range(len(line)))
        )


def _same_blank(one: Pen, other: Pen) -> bool:
    """Whether a space looks alike with both."""
    return one.background == other.background and not one.attributes and not other.attributes


@lru_cache(maxsize=4_096)
def _cells_of(text: str) -> tuple[str, ...]:
    cells: list[str] = []
    for character in text:
        if width := cell_len(character):
            cells += [character, *[""] * (width - 1)]
        elif cells:
            cells[-1 if cells[-1] else -2] += character  # An accent belongs to the character before it.
    # Rich measures a sequence of emoji as a whole, and the layout follows that.
    return tuple([*cells, *" " * len(text)][: cell_len(text)])
