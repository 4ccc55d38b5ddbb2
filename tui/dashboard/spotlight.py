"""Leads the eye to what the tour or a lesson speaks of: other tiles are dimmed, and an arrow points at the thing."""

from __future__ import annotations

import re
from functools import lru_cache, partial
from itertools import takewhile

from rich.style import Style

from tui.dashboard.picture import Viewpoint
from tui.drawing.canvas import Canvas
from tui.drawing.theme import ink, mix
from tui.tiles.member import mark_acting

DIMMED = 0.65
"""The share of its colour that a dimmed cell keeps."""

STATUS_ROWS = 2
"""The status line and the timeline. The tour does not dim them, so that an outage elsewhere stays visible."""

DOUBLE = str.maketrans("╭╮╯╰─│┏┓┛┗━┃", "╔╗╝╚═║" * 2)
HASHES = str.maketrans("+-|@", "####")

MOST_LIT = 3
"""A key that stands in more places, as in every entry of a log, is not lit: that would point nowhere."""

REACH = 2
"""The most columns between an arrow and what it points at."""
LENGTH = 3
"""The greatest length of an arrow."""


def draw_spotlight(canvas: Canvas, view: Viewpoint, service: str) -> None:
    """Change the finished tile of this service, which fills the canvas's page."""
    spoken, thing = view.spotlight
    for name in view.staging.names if view.staging is not None else ():
        if (spoken, thing) != (service, ("node", name)):  # That one gets the arrow.
            _light(canvas, name)
    if spoken not in view.tiles:
        return
    has_shades = canvas.colors.tint > 0 and not canvas.look.monochrome
    if has_shades and view.is_aside(service):
        # By identity: to hash the style of every cell would take a tenth of a frame's time.
        rows = canvas.page.styles[:-STATUS_ROWS] if view.staging is None else canvas.page.styles
        styles = {id(style): style for row in rows for style in row}
        dimmed = {key: _dimmed(style, canvas.ground) for key, style in styles.items()}
        canvas.page.styles[: len(rows)] = [[dimmed[id(style)] for style in row] for row in rows]
    elif view.shows_several and not has_shades and service == spoken:
        _frame(canvas)
    if service == spoken and thing is not None:
        _point(canvas, thing)


def places_of(canvas: Canvas, name: str) -> list[tuple[int, int]]:
    """Return the cells at which a finished view shows this name as a whole word.

    This searches the drawn text, as an editor's highlight does, because tiles do not mark where they draw a key, and a
    plug-in's tile need not mark anything. Nodes are found by their marks instead.
    """
    pattern = re.compile(rf"(?<![\w./]){re.escape(name)}(?![\w'])")
    rows = ("".join(char[:1] or " " for char in row) for row in canvas.page.chars)
    return [(found.start(), y) for y, row in enumerate(rows) for found in pattern.finditer(row)]


def _light(canvas: Canvas, name: str) -> None:
    """A machine gets the mark of a walk. It also turns gold, like a key, unless its colour says something."""
    lit = ink(canvas.colors.ink, canvas.colors.gold, bold=True, underline=canvas.look.monochrome)
    places = [target for target in canvas.marks.targets if (target.kind, target.value) == ("node", name)]
    if not places:
        cells = places_of(canvas, name)
        for x, y in cells if len(cells) <= MOST_LIT else ():
            canvas.put(x, y, name, lit)
        return
    machine = canvas.machines.get(name)
    widest = max(target.width for target in places)
    for x, y, width, *_ in (target for target in places if target.width == widest):
        if machine is None or (machine.hue is None and machine.up and not machine.paused):
            canvas.page.styles[y][x : x + width] = [lit] * width
        elif _is_empty(canvas, x - 1, y):
            mark_acting(canvas, x - 1, y)


@lru_cache(maxsize=1_024)
def _dimmed(style: Style, ground: str) -> Style:
    color, behind = (mix(ground, own.name if own else ground, DIMMED) for own in (style.color, style.bgcolor))
    return ink(color, behind, False, bool(style.italic), bool(style.underline), bool(style.strike))


def _frame(canvas: Canvas) -> None:
    """Double the tile's border, and leave the words in it."""
    lines = DOUBLE if canvas.look.glyphs.braille else HASHES
    last = canvas.height - 1
    for y, row in enumerate(canvas.page.chars):
        for x in range(canvas.width) if y in (0, last) else (0, -1):
            row[x] = row[x].translate(lines)


def _point(canvas: Canvas, thing: tuple[str, str]) -> None:
    """The arrow covers no word: it takes the most empty cells beside the widest place where the thing is drawn."""
    places = (target for target in canvas.marks.targets if (target.kind, target.value) == thing)
    for target in sorted(places, key=lambda target: -target.width):
        ends = ((target.x - 1, -1), (target.x + target.width, 1))
        ways = (range(x + way * gap, x + way * (gap + LENGTH), way) for gap in range(REACH) for x, way in ends)
        if cells := max((list(takewhile(partial(_is_empty, canvas, y=target.y), way)) for way in ways), key=len):
            for x in cells[1:]:
                canvas.text(x, target.y, "═", canvas.colors.gold, bold=True)
            head = "►" if cells[0] < target.x else "◄"
            canvas.sign(cells[0], target.y, head, canvas.colors.gold, "the current focus of the tour or lesson")
            return


def _is_empty(canvas: Canvas, x: int, y: int) -> bool:
    """The dots of a line may be covered, but not the margin of a machine's name."""
    if not 0 < x < canvas.width - 1:
        return False
    char = canvas.page.chars[y][x]
    behind = canvas.page.styles[y][x].bgcolor
    return (char in " ·." or "⠀" <= char <= "⣿") and behind is not None and behind.name == canvas.ground
