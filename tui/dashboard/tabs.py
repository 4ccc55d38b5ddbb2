"""The row above an enlarged part: the services with their health, and the machines on their sides of a partition."""

from __future__ import annotations

from collections.abc import Sequence

from playground.narration import Outcome, Sign
from tui.dashboard.picture import Picture, outcome_badge
from tui.drawing.canvas import Canvas
from tui.drawing.theme import ink
from tui.tiles.member import WALL

Names = tuple[str, ...]

HINT = len("  v: 2 more ")


def draw_tabs(canvas: Canvas, picture: Picture) -> None:
    """If room is short, the clients give way first, then the services that are well, and the servers last."""
    topology = picture.topology
    sides = [(*side.servers, *side.clients) for side in topology.sides]
    elsewhere = (*topology.shared, *topology.stranded)
    is_one_row = canvas.height == 1
    for_tabs = max(canvas.width * 2 // 5, _width_of_tabs(picture, picture.view.tiles) + HINT) if is_one_row else 0
    if _width(picture, [*sides, elsewhere]) > canvas.width - for_tabs:
        sides = [tuple(name for name in side if _is_needed(picture, name)) for side in sides]
        elsewhere = tuple(name for name in elsewhere if _is_needed(picture, name))
    least = canvas.width // 5 if is_one_row else 0
    room = canvas.width - least
    is_tight = _width(picture, [*sides, elsewhere]) > room
    left_out = 0
    while _width(picture, [*sides, elsewhere], is_tight) + len(_more(left_out)) > room and _shorten(picture, sides):
        left_out += 1
    left = max(least, canvas.width - _width(picture, [*sides, elsewhere], is_tight) - len(_more(left_out)))
    if picture.view.is_lesson or not picture.view.shows_several:  # Tiles side by side have their own titles.
        _services(canvas.part(0, 0, left - 1 if is_one_row else canvas.width, 1), picture)
    x = left if is_one_row else 0
    canvas = canvas.part(0, canvas.height - 1, canvas.width, 1)
    for place, side in enumerate(sides):
        if place:
            x = canvas.sign(x + 1, 0, "╳", canvas.colors.vermilion, WALL) + 1
        x = _machines(canvas, x, picture, side, is_tight)
    if elsewhere:
        x = canvas.text(x + 1, 0, canvas.look.glyphs.separator) + 1
        x = _machines(canvas, x, picture, elsewhere, is_tight)
    canvas.text(x, 0, _more(left_out))


def _width_of_tabs(picture: Picture, services: Sequence[str]) -> int:
    return sum(len(picture.display_name(name)) + 4 for name in services)


def _more(count: int) -> str:
    return f" +{count} more" if count else ""


def _shorten(picture: Picture, sides: list[Names]) -> bool:
    """Leave out the last machine of the largest side, but never the selected one. Returns whether there was one."""
    largest = max(sides, key=len, default=())
    if len(largest) <= 1:
        return False
    last = next(name for name in reversed(largest) if name != picture.view.node)
    sides[sides.index(largest)] = tuple(name for name in largest if name != last)
    return True


def _is_needed(picture: Picture, name: str) -> bool:
    return picture.machines[name].hue is not None or name == picture.view.node


def _padding(picture: Picture, name: str, is_tight: bool) -> tuple[str, str]:
    """What stands before and after a name. A machine that is down or paused always has the room for its sign."""
    machine = picture.machines[name]
    if not machine.up or machine.paused:
        return " ", "" if is_tight else " "
    return ("", "") if is_tight or machine.hue is None else (" ", " ")


def _width(picture: Picture, groups: list[Names], is_tight: bool = False) -> int:
    padded = sum(1 + len(name.join(_padding(picture, name, is_tight))) for group in groups for name in group)
    return padded + 3 * (sum(map(bool, groups)) - 1) + 2


def _machines(canvas: Canvas, x: int, picture: Picture, names: Names, is_tight: bool) -> int:
    for name in names:
        if name == picture.view.node:
            canvas.sign(x, 0, canvas.look.glyphs.pointer, canvas.colors.bright, "the selected node")
        before, after = _padding(picture, name, is_tight)
        if picture.machines[name].hue is None and not before:
            x = canvas.name(x + 1, 0, name)
        else:
            x = canvas.chip(x + 1, 0, name, before, after)
    return x


def _urgency(outcome: Outcome) -> int:
    """Rank a service for keeping its tab. One that is degraded but available ranks below one that is still reacting."""
    if outcome.sign is Sign.TROUBLE and not outcome.is_unwell:
        return 1
    return {Sign.WELL: 0, Sign.AT_WORK: 2, Sign.TROUBLE: 3, Sign.FAILURE: 4}[outcome.sign]


def _services(canvas: Canvas, picture: Picture) -> None:
    monitor = picture.run.monitor
    selected = picture.view.service
    colors = canvas.colors
    names_key = len(monitor.services) > 1 and not picture.view.is_upright  # On a phone, the tabs are tapped.
    key = picture.view.keys.get("service") if names_key else None
    hint = f"  {key}: next" if key else ""
    names = list(picture.shown)
    while len(names) > 1 and _width_of_tabs(picture, names) + len(hint) + 1 >= canvas.width:
        spare = (name for name in reversed(names) if name != selected)
        names.remove(min(spare, key=lambda name: _urgency(picture.outcome(name))))
    x = 1
    for name in names:
        (sign, color) = outcome_badge(canvas, picture, name)
        start = x
        ground = canvas.look.tint(canvas.ground, colors.sky, 0.22) if name == selected else canvas.ground
        x = canvas.put(x, 0, " " if "status" in picture.view.hidden else f" {sign} ", ink(color, ground, bold=True))
        style = ink(colors.bright, ground, bold=True, underline=True) if name == selected else ink(colors.dim, ground)
        x = canvas.put(canvas.put(x, 0, picture.display_name(name), style), 0, " ", ink(colors.dim, ground))
        canvas.target(start, 0, x - start, "service", name)
    every = list(monitor.services)
    others = [name for name in (*every[every.index(selected) :], *every) if name not in names]
    more = f" +{len(set(others))} more"
    if others and x + len(more + hint) <= canvas.width:
        canvas.target(x, 0, len(more), "service", others[0])
        x = canvas.text(x, 0, more)
    elif others:
        hint = f" {key}: {len(set(others))} more"
    if key and x + len(hint) <= canvas.width:
        canvas.target(x, 0, canvas.text(x, 0, hint) - x, "key", key)
        canvas.text(x + hint.index(key), 0, key, colors.gold, bold=True)
