"""The ring of a case in practice: the tile's band, with the position of every token and key written out."""

from __future__ import annotations

from playground.teaching.practice import POSITIONS, CirclePicture, Point
from tui.drawing.canvas import Canvas
from tui.drawing.theme import ink
from tui.tiles.band import Arc, Oval, draw_band, draw_clockwise
from tui.tiles.labels import Labels

MARGIN = 7
"""Columns on each side of the ring, for the keys."""

KEY_LANES = (-2.4, -3.5, -5.0, 3.5, 5.5)
TOKEN_LANES = (0.0, 2.0, 4.0)
"""Where a label may go, the best first, in columns inside the ring."""


def draw_circle(canvas: Canvas, picture: CirclePicture) -> bool:
    """Returns whether every token and key has found room."""
    oval = Oval.within(canvas.width, canvas.height, MARGIN, rows=1, stretch=1.3)
    arcs = [Arc(token.position / POSITIONS, canvas.color_of(token.name)) for token in picture.tokens]
    draw_band(canvas, oval, [*arcs, Arc(1.0, arcs[0].color)])
    labels = Labels(canvas)
    placed = [_token(labels, oval, token, "") for token in picture.tokens]
    placed += [_token(labels, oval, token, "+") for token in picture.joining]
    placed += [_key(labels, oval, key) for key in picture.keys]
    draw_clockwise(labels, oval, "0 →")
    return all(placed)


def circle_key(picture: CirclePicture) -> str:
    """What the labels mean."""
    token = picture.tokens[0]
    new = ", and + a new token" if picture.joining else ""
    return f"{token.name}@{token.position} is a token at {token.position}. • marks a key{new}."


def _token(labels: Labels, oval: Oval, token: Point, sign: str) -> bool:
    canvas = labels.canvas
    style = ink(canvas.colors.ink, canvas.color_of(token.name), bold=True)
    points = (oval.point(token.position / POSITIONS, lane) for lane in TOKEN_LANES)
    return bool(labels.put(f"{sign}{token.name}@{token.position}", style, points, ("node", token.name)))


def _key(labels: Labels, oval: Oval, key: Point) -> bool:
    """The label points away from the ring, with its dot at the key's place."""
    canvas = labels.canvas
    place = key.position / POSITIONS
    style = ink(canvas.colors.bright, canvas.ground, bold=True)
    word = f"{key.name}@{key.position}"
    for lane in KEY_LANES:
        points_right = (place < 0.5) == (lane < 0)
        text = f"•{word}" if points_right else f"{word}•"
        if labels.put(text, style, [oval.point(place, lane)], ("item", key.name), at=0 if points_right else 1):
            return True
    return False
