"""The tick and the name of each token on the ring."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from itertools import product
from math import remainder
from typing import NamedTuple

from rich.style import Style

from playground.health import CUT_OFF
from tui.drawing.canvas import Canvas
from tui.drawing.dots import Point
from tui.drawing.paper import clip
from tui.drawing.theme import ink
from tui.systems.ring.bars import color_of, sign_of
from tui.tiles.band import Oval
from tui.tiles.labels import LONGEST, Labels, middle_of

TOKEN = 3.0
"""A ring names all of its tokens if it has so many columns for each."""

DETOURS = sorted(product(range(-8, 9), (0, 2, -2, 4)), key=lambda way: abs(way[0] + 0.1) + 1.8 * abs(way[1] - 0.1))
"""Where a name on the band may go, the nearest first: half columns along the ring, and columns inside it."""

CHIP_DETOURS = sorted(product((0, -1, 1, -2, 2, -3, 3), range(1, 8)), key=lambda way: abs(way[0]) + way[1] / 2)
"""Where a chip may go, the nearest first: columns along the ring, and columns from the band's inner edge."""

MEANINGS = {
    "": "a token: a node's position on the ring. The node owns the arc that ends there.",
    "+": "a new token: its node takes over the arc that ends there",
    "-": "a token being removed: the next one clockwise takes over its arc",
}


class Token(NamedTuple):
    place: float
    node: str
    sign: str
    """`+` for one that comes, `-` for one that goes, and otherwise empty."""
    trouble: str
    """Of its node."""


def are_crowded(oval: Oval, tokens: int) -> bool:
    """Whether so many tokens cannot all be named."""
    return tokens * TOKEN > oval.length


def draw_tokens(labels: Labels, oval: Oval, tokens: Sequence[Token], servers: Sequence[str], on_band: bool) -> None:
    """Name each token at a tick outside the ring, or else inside. A name lies on the band if neither has room.

    With `on_band`, all do, because the space around the band is needed for something else.
    """
    drawn = dict[float, Point]()
    for token in _by_priority(oval, tokens, servers):
        point = None
        if not on_band:
            point = _at_a_tick(labels, oval, token, drawn)
        if point is None:
            point = _on_the_band(labels, oval, token, drawn)
        if point is not None:
            drawn[token.place] = point


def draw_node_chips(labels: Labels, oval: Oval, tokens: Sequence[Token], servers: Sequence[str]) -> None:
    """Draw each token as a chip of its node just inside the band, so that named keys have the outside to themselves."""
    canvas = labels.canvas
    drawn = dict[float, Point]()
    for token in _by_priority(oval, tokens, servers):
        name, meaning = _text_of(canvas, token)
        text = f"{name} ".rjust(len(token.node) + 2)
        style = _chip_style(canvas, token)
        for step, distance in CHIP_DETOURS:
            point = middle_of(text, oval.inside(token.place + step / oval.length, distance))
            is_possible = labels.is_clear(text, point) and _is_in_order(oval, token.place, point, drawn)
            if is_possible and labels.put(text, style, [point], ("node", token.node)):
                canvas.explain(text, style, meaning)
                drawn[token.place] = point
                break
        else:
            if fallback := _on_the_band(labels, oval, token, drawn):
                drawn[token.place] = fallback


def _chip_style(canvas: Canvas, token: Token) -> Style:
    color = canvas.colors.ink
    if token.trouble:
        color = canvas.colors.bright if token.trouble == CUT_OFF else canvas.colors.vermilion
    return ink(color, color_of(canvas, token.node, token.trouble), bold=True)


def _tick_at(place: float) -> str:
    """The line that points most nearly at the centre."""
    return "│╱─╲"[round(place * 8) % 4]


def _by_priority(oval: Oval, tokens: Sequence[Token], servers: Sequence[str]) -> list[Token]:
    """The older nodes come first, so that their names stay in place when one joins.

    Of too many tokens, only that of each node's widest arc is named.
    """
    widths = {}
    for previous, token in zip([tokens[-1], *tokens], tokens, strict=False):
        widths[token] = (token.place - previous.place) % 1.0
    ranks = {name: rank for rank, name in enumerate(servers)}
    in_order = sorted(tokens, key=lambda token: (ranks.get(token.node, len(ranks)), -widths[token]))
    if not are_crowded(oval, len(tokens)):
        return in_order
    widest: dict[str, Token] = {}
    for token in in_order:
        widest.setdefault(token.node, token)
    return list(widest.values())


def _text_of(canvas: Canvas, token: Token) -> tuple[str, str]:
    """A token's name with its sign, and their meaning."""
    name = clip(token.node, LONGEST)
    if token.trouble:
        return sign_of(canvas, token.trouble) + name, f"a token of a node that is {token.trouble}"
    return token.sign + name, MEANINGS[token.sign]


def _at_a_tick(labels: Labels, oval: Oval, token: Token, drawn: Mapping[float, Point]) -> Point | None:
    """Returns where the tick is drawn, or None if there is no room."""
    canvas = labels.canvas
    text, meaning = _text_of(canvas, token)
    if token.trouble == CUT_OFF:  # Its sign would look like more ticks.
        text = text[1:]
    color = canvas.colors.vermilion if token.trouble else canvas.color_of(token.node)
    tick = _tick_at(token.place)
    for x, y, points_right in _ticks(labels, oval, token.place):
        point = x + 0.5, y + 0.5
        left = x + 1 if points_right else x - len(text)
        columns = range(left, left + len(text))
        is_free = labels.is_free(left, y, len(text)) and all(labels.is_blank(column, y) for column in columns)
        if is_free and _is_in_order(oval, token.place, point, drawn):
            style = ink(color, canvas.ground, bold=True)
            labels.put(text, style, [(left, y)], ("node", token.node), at=0)
            labels.taken.add((x, y))
            canvas.text(x, y, tick, color)
            canvas.explain(f"─{text}", style, meaning)
            return point
    return None


def _ticks(labels: Labels, oval: Oval, place: float) -> Iterator[tuple[int, int, bool]]:
    """The free cells that touch the band at a place, the best first, each with whether a name goes to its right."""
    is_upright = _tick_at(place) == "│"
    for side, step in product((oval.outside, oval.inside), (0, -1, 1)):
        points_right = (place < 0.5) == (side == oval.outside)
        if is_upright:  # The name stands on the side of the arc.
            points_right = 0.25 < place < 0.75
        # The tick belongs to the arc before the token, also where that ends exactly between two cells.
        near = place + (step - 0.1) / oval.length
        for distance in (0.5, 1.0, 1.5, 2.0, 2.5):
            across, down = side(near, distance)
            if min(across, down) >= 0 and labels.is_blank(int(across), int(down)):
                yield int(across), int(down), points_right
                if is_upright:
                    yield int(across), int(down), not points_right
                break


def _on_the_band(labels: Labels, oval: Oval, token: Token, drawn: Mapping[float, Point]) -> Point | None:
    """Returns where the name is drawn, or None if there is no room."""
    canvas = labels.canvas
    text, meaning = _text_of(canvas, token)
    if oval.length > 80:
        text = f"{text} ".rjust(len(token.node) + 2)
    style = _chip_style(canvas, token)
    for step, inset in DETOURS:
        if inset > oval.down / 3:  # Further in, it would belong to no arc.
            continue
        x, y = middle_of(text, oval.point(token.place + step / 2 / oval.length, inset))
        point = min(max(x, len(text) / 2), oval.width - len(text) / 2), y
        if _is_in_order(oval, token.place, point, drawn) and labels.put(text, style, [point], ("node", token.node)):
            canvas.explain(text, style, meaning)
            return point
    return None


def _is_in_order(oval: Oval, place: float, point: Point, drawn: Mapping[float, Point]) -> bool:
    """Whether a name at this point passes none that is `drawn`. Otherwise a key would seem to have another owner."""
    for other, there in drawn.items():
        true_gap = remainder(place - other, 1)
        drawn_gap = remainder(oval.angle(point) - oval.angle(there), 1)
        if abs(true_gap) < 0.2 and true_gap * drawn_gap <= 0:
            return False
    return True
