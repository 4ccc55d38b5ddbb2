"""The links of a graph that are cut, slow or lossy, and the one that the user has selected."""

from __future__ import annotations

from collections.abc import Mapping

from tui.drawing.canvas import Canvas
from tui.drawing.dots import Point, between, dotted
from tui.drawing.paper import clip
from tui.drawing.theme import mix
from tui.frame.link_words import disorder
from tui.frame.scene import Scene
from tui.tiles.traffic import arrow_of

MOST_LABELS = 4
"""If more links are disturbed, each has only its sign."""

LONGEST_LABEL = 14


def draw_faults(canvas: Canvas, scene: Scene, points: Mapping[str, Point], has_words: bool) -> set[tuple[int, int]]:
    """A cross on each cut link. On a link that is cut one way, an arrow shows which way messages still pass.

    Returns the cells of the words, which a message must not overwrite in part.
    """
    colors, selected = canvas.colors, scene.moment.aim.selected_link
    cuts = {
        (source, target): cut.one_way
        for cut in scene.topology.cuts for source in cut.sources for target in cut.targets
        if source in points and target in points
    }  # fmt: skip
    disturbed = _disturbed(scene, points)
    lines = dict.fromkeys(disturbed, mix(canvas.ground, colors.gold, 0.45))
    lines |= dict.fromkeys(cuts, mix(canvas.ground, colors.vermilion, 0.6))
    if selected is not None and all(name in points for name in selected):
        lines[selected] = colors.bright
    dotted(tuple((points[source], points[target], color, 1.4) for (source, target), color in lines.items())).draw(
        canvas
    )
    written: set[tuple[int, int]] = set()
    for source, target in (*disturbed, *cuts):
        x, y = map(int, between(points[source], points[target], 0.5))
        if (source, target) not in cuts:
            canvas.sign(x, y, canvas.look.glyphs.disturbed, colors.gold, "a link that is slow, or loses messages")
            if has_words and len(disturbed) <= MOST_LABELS:
                end = canvas.text(x + 1, y, f" {clip(disturbed[source, target], LONGEST_LABEL)} ", colors.gold)
                written.update((column, y) for column in range(x - 1, end))
        elif cuts[source, target]:
            arrow = arrow_of(points[target], points[source])
            canvas.sign(x, y, arrow, colors.vermilion, "a link that passes messages in this direction only")
        else:
            canvas.sign(x, y, "╳", colors.vermilion, "no message crosses here")
        canvas.target(x, y, 1, "link", f"{source} {target}")
    return written


def _disturbed(scene: Scene, points: Mapping[str, Point]) -> dict[tuple[str, str], str]:
    """What is wrong with each link besides a cut. Of two disturbed directions, one is named."""
    found: dict[tuple[str, str], str] = {}
    for link in scene.world.network.links():
        source, target = link.source, link.target
        if (link.plain and link.latency == link.usual) or link.blocked or (target, source) in found:
            continue
        if source in points and target in points and disorder(link):
            found[source, target] = disorder(link)
    return found
