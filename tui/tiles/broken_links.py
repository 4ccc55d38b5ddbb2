"""The cut and disturbed links of a graph: a line between the two ends of each, with a sign on it."""

from __future__ import annotations

from collections.abc import Container, Mapping

from tui.drawing.canvas import Canvas
from tui.drawing.dots import Point, between, dotted
from tui.drawing.theme import mix
from tui.drawing.wrapping import first_fit
from tui.frame.link_words import disorder
from tui.frame.scene import Scene
from tui.tiles.traffic import Cell, arrow_of, nearest_free

FEW = 4
"""If more links are broken, their lines are thin, and each has only its sign."""

LONGEST_LABEL = 18

SHARES = (0.5, 0.6, 0.4, 0.7, 0.3)
"""The places on a line that its sign tries, until no caption is in the way."""


class BrokenLinks:
    """The broken links between the machines that stand at `points`."""

    def __init__(self, scene: Scene, points: Mapping[str, Point]) -> None:
        self._points = points
        self._selected = scene.moment.aim.selected_link
        self._cuts = {
            (source, target): cut.one_way
            for cut in scene.topology.cuts for source in cut.sources for target in cut.targets
            if source in points and target in points
        }  # fmt: skip
        self._disturbed = disturbed(scene, points)

    def draw_lines(self, canvas: Canvas) -> None:
        """They pass behind the machines, so draw them first. The selected link gets a line too."""
        colors = canvas.colors
        points = self._points
        lines = dict.fromkeys(self._disturbed, mix(canvas.ground, colors.gold, 0.6))
        lines |= dict.fromkeys(self._cuts, mix(canvas.ground, colors.vermilion, 0.75))
        if self._selected is not None and all(name in points for name in self._selected):
            lines[self._selected] = colors.bright
        gap = 0.7 if len(lines) <= FEW else 1.4
        dots = dotted(tuple((points[source], points[target], color, gap) for (source, target), color in lines.items()))
        dots.draw(canvas)

    def draw_signs(self, canvas: Canvas, taken: set[Cell], has_words: bool) -> None:
        """A cross on a cut link, or an arrow in the way that messages still pass. Their cells are added to `taken`."""
        links = dict.fromkeys((*self._disturbed, *self._cuts))
        for source, target in links:
            start = self._points[source]
            end = self._points[target]
            color = canvas.colors.vermilion
            if (source, target) not in self._cuts:
                color = canvas.colors.gold
                sign = canvas.look.glyphs.disturbed
                meaning = "a link with a fault, such as delay or loss"
                words = first_fit((self._disturbed[source, target], "faulty"), LONGEST_LABEL)
            elif self._cuts[source, target]:
                sign = arrow_of(start, end)
                meaning = "a link that is cut in this direction only"
                words = "cut"
            else:
                sign = "╳"
                meaning = "no messages cross here"
                words = "cut"
            label = f" {words} " if has_words and len(links) <= FEW else ""
            cell = _free_cell(start, end, 1 + len(label), taken, canvas.width)
            if cell is None:
                label = ""
                cell = _free_cell(start, end, 1, taken, canvas.width)
                cell = cell or nearest_free(canvas, between(start, end, 0.5), taken)
            if cell is not None:
                x, y = cell
                behind = canvas.text(canvas.sign(x, y, sign, color, meaning), y, label, color)
                canvas.target(x, y, behind - x, "link", f"{source} {target}")
                taken.update((column, y) for column in range(x, behind))


def _free_cell(start: Point, end: Point, width: int, taken: set[Cell], edge: int) -> Cell | None:
    for share in SHARES:
        x, y = map(int, between(start, end, share))
        if x + width <= edge and taken.isdisjoint((column, y) for column in range(x, x + width)):
            return x, y
    return None


def disturbed(scene: Scene, machines: Container[str]) -> dict[tuple[str, str], str]:
    """What is wrong with each link besides a cut. Of two disturbed directions, one is named."""
    found: dict[tuple[str, str], str] = {}
    for link in scene.world.network.links():
        source = link.source
        target = link.target
        if (link.plain and link.latency == link.usual) or link.blocked or (target, source) in found:
            continue
        if source in machines and target in machines and disorder(link):
            found[source, target] = disorder(link)
    return found
