"""A rectangle of a page to draw on, with its own origin.

While a picture is drawn, the canvas collects what can be clicked and what each sign means. So the legend in help lists
exactly the signs that are on the screen.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping
from typing import NamedTuple

from msgspec import Struct, field
from rich.cells import cell_len
from rich.style import Style

from tui.drawing.glyphs import Role
from tui.drawing.paper import Paper, clip
from tui.drawing.style import Look
from tui.drawing.theme import ink, mix

_WORD = re.compile(r"[a-z]{2}")
"""Distinguishes words from signs, and from names such as `p2`."""


class Machine(NamedTuple):
    """A server or client as every picture shows it. `hue` is the number of a server's colour, and None for a client."""

    name: str
    hue: int | None
    up: bool = True
    paused: bool = False


class Target(NamedTuple):
    """Cells of one row that a click selects: a `node`, an `item` of a tile, a `line` of the story or an `instant`."""

    x: int
    y: int
    width: int
    kind: str
    value: str


class Marks(Struct):
    """What was drawn on a page besides its cells."""

    targets: list[Target] = field(default_factory=list)
    legend: dict[str, tuple[str, Style]] = field(default_factory=dict)
    """By meaning: the sign and its style."""
    items: list[str] = field(default_factory=list)
    """The keys, partitions or znodes that the user can select in turn, whether they are in sight or not."""
    service: str = ""
    """The service whose tile this is. By the time of a click, another may have taken its place."""

    def at(self, x: int, y: int) -> Target | None:
        """The target in this cell that was drawn last."""
        here = (target for target in reversed(self.targets) if target.y == y and 0 <= x - target.x < target.width)
        return next(here, None)


class Canvas:
    """A rectangle to draw on. Whatever is drawn outside its `width` and `height` is cut off. Colours are `#rrggbb`."""

    __slots__ = ("colors", "ground", "height", "left", "look", "machines", "marks", "page", "top", "width")

    def __init__(self, page: Paper, look: Look, machines: Mapping[str, Machine], ground: str = "") -> None:
        self.page = page
        self.look = look
        self.machines = machines
        self.colors = look.palette
        self.ground = ground or look.palette.panel
        self.marks = Marks()
        self.left = 0
        self.top = 0
        self.width = page.width
        self.height = page.height

    @classmethod
    def blank(cls, width: int, height: int, look: Look, machines: Mapping[str, Machine], ground: str = "") -> Canvas:
        """A canvas that covers a new, empty page."""
        page = Paper(width, height, ink(look.palette.dim, ground or look.palette.panel))
        return cls(page, look, machines, ground)

    def part(self, x: int, y: int, width: int, height: int) -> Canvas:
        """A canvas for a rectangle inside this one."""
        other = Canvas(self.page, self.look, self.machines, self.ground)
        x, y = max(0, x), max(0, y)
        other.marks = self.marks
        other.left = self.left + x
        other.top = self.top + y
        other.width, other.height = max(0, min(width, self.width - x)), max(0, min(height, self.height - y))
        return other

    def with_look(self, look: Look) -> Canvas:
        """Return a canvas for the same cells that draws with another look of the same palette."""
        other = self.part(0, 0, self.width, self.height)
        other.look = look
        return other

    def paste(self, other: Canvas) -> None:
        """Cover this canvas with one of the same size that has a page of its own, and take over its marks."""
        if self.width and self.height:
            self.page.paste(other.page, self.left, self.top)
        left = self.left
        top = self.top
        marks = self.marks
        marks.targets += [Target(x + left, y + top, width, *what) for x, y, width, *what in other.marks.targets]
        marks.legend |= other.marks.legend
        marks.items += other.marks.items

    def copy(self, other: Canvas, x: int = 0, y: int = 0) -> None:
        """Fill this canvas from a whole other one, beginning at its cell `x`, `y`. Targets and signs come along."""
        width = max(0, min(self.width, other.width - x))
        here = slice(self.left, self.left + width)
        there = slice(x, x + width)
        for row in range(min(self.height, other.height - y)):
            self.page.chars[self.top + row][here] = other.page.chars[y + row][there]
            self.page.styles[self.top + row][here] = other.page.styles[y + row][there]
        for target in other.marks.targets:
            self.target(target.x - x, target.y - y, target.width, target.kind, target.value)
        self.marks.legend.update(other.marks.legend)

    # ------------------------------------------------------------ text

    def put(self, x: int, y: int, text: str, style: Style) -> int:
        """Write styled text, and return the column after it."""
        if not 0 <= y < self.height:
            return x + cell_len(text)
        if x < 0:
            return self.put(0, y, text[-x:], style) if len(text) > -x else x + len(text)
        return self.page.text(self.left + x, self.top + y, text, style, self.left + self.width) - self.left

    def text(self, x: int, y: int, text: str, color: str = "", bold: bool = False) -> int:
        """Write text, dim unless it has a colour, and return the column after it."""
        colors = self.colors
        if self.look.is_quiet and color in (colors.gold, colors.vermilion) and _WORD.search(text):
            return self.put(x, y, text, ink(colors.text, self.ground))
        return self.put(x, y, text, ink(color or colors.dim, self.ground, bold))

    def fitted(self, x: int, y: int, text: str, color: str = "", bold: bool = False) -> int:
        """Write text that ends with an ellipsis if the row is too short for it."""
        return self.text(x, y, clip(text, self.width - x), color, bold)

    def centred(self, middle: int, y: int, text: str, color: str = "", bold: bool = False) -> int:
        """Write text around the column `middle`, shifted if it would cross an edge."""
        return self.text(self.start_of(middle, cell_len(text)), y, text, color, bold)

    def right(self, y: int, text: str, color: str = "", bold: bool = False) -> int:
        """Write text that ends at the right edge, and return the column where it begins."""
        x = max(0, self.width - cell_len(text))
        self.text(x, y, text, color, bold)
        return x

    def start_of(self, middle: int, width: int) -> int:
        """The first column of something `width` wide that is centred on `middle` and stays inside."""
        return max(0, min(middle - width // 2, self.width - width))

    def sign(self, x: int, y: int, sign: str, color: str, meaning: str) -> int:
        """Write a sign, and enter its meaning in the legend."""
        self.explain(sign, color, meaning)
        return self.text(x, y, sign, color, bold=True)

    def explain(self, sign: str, color: str | Style, meaning: str) -> None:
        """Enter a sign in the legend. Help lists it as long as it is in sight, exactly as it is given here."""
        if meaning not in self.marks.legend:
            self.marks.legend[meaning] = (sign, color if isinstance(color, Style) else ink(color, self.ground))

    def target(self, x: int, y: int, width: int, kind: str, value: str) -> None:
        """Make these cells select something when they are clicked."""
        if 0 <= y < self.height:
            self.marks.targets.append(Target(self.left + x, self.top + y, min(width, self.width - x), kind, value))

    # ------------------------------------------------------------ machines

    def color_of(self, name: str) -> str:
        """A server's own colour, and a neutral one for a client. A machine that is down keeps its colour."""
        machine = self.machines.get(name)
        return self.colors.text if machine is None or machine.hue is None else self.look.node_hue(machine.hue)

    def is_up(self, name: str) -> bool:
        """Whether the machine's process exists. An unknown one, such as a real client, counts as up."""
        return name not in self.machines or self.machines[name].up

    def is_paused(self, name: str) -> bool:
        return name in self.machines and self.machines[name].paused

    def name(self, x: int, y: int, name: str) -> int:
        """Write a machine's name in its colour, struck out if it is down."""
        up = self.is_up(name)
        style = ink(self.color_of(name) if up else self.colors.grey, self.ground, up, strike=not up)
        end = self.put(x, y, self.whole(x, name), style)
        self.target(x, y, end - x, "node", name)
        return end

    def ailment(self, x: int, y: int, name: str) -> bool:
        """Draw the sign of a machine that is down or paused. Returns whether it is."""
        if not self.is_up(name):
            self.sign(x, y, "✕", self.colors.vermilion, "a node that is down")
        elif self.is_paused(name):
            self.sign(x, y, self.look.glyphs.frozen, self.colors.vermilion, "a node whose process is paused")
        else:
            return False
        return True

    def chip(self, x: int, y: int, name: str, sign: str = " ", end: str = " ") -> int:
        """Write a machine's name on its colour, between `sign` and `end`. If it is down, a cross replaces `sign`."""
        colors = self.colors
        glyphs = self.look.glyphs
        machine = self.machines.get(name)
        style = ink(colors.ink, self.color_of(name), bold=True)
        if not self.is_up(name):
            sign = glyphs.roles[Role.DOWN]
            style = ink(colors.vermilion, mix(self.ground, colors.grey, 0.22), True)
            self.explain(sign, colors.vermilion, "a node that is down")
        elif machine is not None and machine.paused:
            sign = glyphs.frozen
            style = ink(self.color_of(name), mix(self.ground, colors.grey, 0.22), True)
            self.explain(sign, colors.text, "a node whose process is paused")
        behind = self.put(x, y, f"{sign}{self.whole(x + len(sign), name)}{end}", style)
        self.target(x, y, behind - x, "node", name)
        return behind

    def whole(self, x: int, name: str) -> str:
        """A name as it fits from the column `x` on. Cut without an ellipsis, n11 would read as n1."""
        return clip(name, self.width - x) if x < self.width else name

    def names(self, x: int, y: int, names: Iterable[str]) -> int:
        """Write the names of several machines, each followed by a space."""
        for name in names:
            x = self.name(x, y, name) + 1
        return x

    # ------------------------------------------------------------ bars

    def bar(self, x: int, y: int, width: int, share: float, color: str) -> int:
        """Draw a thin bar of which `share` is full."""
        glyphs = self.look.glyphs
        exact = max(0.0, min(1.0, share)) * width
        full = glyphs.bar_full * int(exact) + (glyphs.bar_half if exact % 1 > 0.4 else "")
        x = self.text(x, y, full, color)
        return self.text(x, y, glyphs.bar_rest * (width - len(full)), mix(self.ground, color, 0.25))
