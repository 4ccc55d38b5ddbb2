"""The row above an enlarged part: the services with their health, and the machines on their sides of a partition."""

from __future__ import annotations

from tui.dashboard.picture import Picture, outcome_badge
from tui.drawing.canvas import Canvas
from tui.drawing.theme import ink
from tui.tiles.member import WALL

Names = tuple[str, ...]


def draw_tabs(canvas: Canvas, picture: Picture) -> None:
    """The machines come first. Of the services, as many as fit around the selected one are named."""
    topology = picture.topology
    sides = [(*side.servers, *side.clients) for side in topology.sides]
    elsewhere = (*topology.shared, *topology.stranded)
    is_one_row = canvas.height == 1
    if _width(picture, [*sides, elsewhere]) > (canvas.width * 3 // 5 if is_one_row else canvas.width):
        sides = [tuple(name for name in side if _is_needed(picture, name)) for side in sides]
        elsewhere = tuple(name for name in elsewhere if _is_needed(picture, name))
    left = max(canvas.width // 5, canvas.width - _width(picture, [*sides, elsewhere]))
    _services(canvas.part(0, 0, left - 1 if is_one_row else canvas.width, 1), picture)
    x, canvas = left if is_one_row else 0, canvas.part(0, canvas.height - 1, canvas.width, 1)
    for place, side in enumerate(sides):
        if place:
            x = canvas.sign(x + 1, 0, "╳", canvas.colors.vermilion, WALL) + 1
        x = _machines(canvas, x, picture, side)
    if elsewhere:
        _machines(canvas, canvas.text(x + 1, 0, canvas.look.glyphs.separator) + 1, picture, elsewhere)


def _is_needed(picture: Picture, name: str) -> bool:
    return picture.machines[name].hue is not None or name == picture.view.node


def _width(picture: Picture, groups: list[Names]) -> int:
    padded = sum(len(name) + (1 if picture.machines[name].hue is None else 3) for group in groups for name in group)
    return padded + 3 * (sum(map(bool, groups)) - 1) + 2


def _machines(canvas: Canvas, x: int, picture: Picture, names: Names) -> int:
    for name in names:
        is_selected, start = name == picture.view.node, x + 1
        if is_selected:
            canvas.sign(x, 0, canvas.look.glyphs.pointer, canvas.colors.bright, "the node that keys act on")
        elif picture.machines[name].hue is None:
            canvas.ailment(x, 0, name)
        x = canvas.name(start, 0, name) if picture.machines[name].hue is None else canvas.chip(start, 0, name)
    return x


def _services(canvas: Canvas, picture: Picture) -> None:
    monitor, selected, colors = picture.run.monitor, picture.view.service, canvas.colors
    names = list(picture.shown)
    while len(names) > 1 and sum(len(picture.called(name)) + 4 for name in names) >= canvas.width:
        names.pop(0 if names[-1] == selected else -1)
    x = 1
    for name in names:
        (sign, color), start = outcome_badge(canvas, picture, name), x
        ground = canvas.look.tint(canvas.ground, colors.sky, 0.22) if name == selected else canvas.ground
        x = canvas.put(x, 0, " " if "status" in picture.view.hidden else f" {sign} ", ink(color, ground, bold=True))
        style = ink(colors.bright, ground, bold=True, underline=True) if name == selected else ink(colors.dim, ground)
        x = canvas.put(canvas.put(x, 0, picture.called(name), style), 0, " ", ink(colors.dim, ground))
        canvas.target(start, 0, x - start, "service", name)
    every = list(monitor.services)
    others = [name for name in (*every[every.index(selected) :], *every) if name not in names]
    more = f" +{len(set(others))} more"
    if others and x + len(more) <= canvas.width:
        canvas.target(x, 0, canvas.text(x, 0, more) - x, "service", others[0])
