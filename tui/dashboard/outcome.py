"""The rows below a tile's picture: what the system did about the latest action, what its clients got, and a remedy."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import product
from typing import NamedTuple

from playground.runs.narration.story.outcome import Got
from tui.dashboard.about import wrapped
from tui.dashboard.picture import Picture, outcome_badge
from tui.drawing.canvas import Canvas
from tui.drawing.wrapping import wrap
from tui.input.remedies import remedy_for

WIDE = 72
"""In so many columns, each sentence fits into one row."""
GAP = 2
"""The least room between a sentence and the remedy in its row."""


class Part(NamedTuple):
    """One statement, in wordings from long to short. A click on it presses the `key`."""

    wordings: Sequence[str]
    color: str
    is_bold: bool = False
    key: str = ""


def rows_of_outcome(width: int, height: int, is_lesson: bool) -> int:
    """The rows for the outcome inside a tile. They depend on its size alone, so that the picture never jumps."""
    if height < 6:
        return 1
    if width >= WIDE or height < 10:
        return 2
    if is_lesson and height < 24:  # Its picture has details that need the rows.
        return 3 if width < 34 or height >= 20 else 2
    return 4 if height >= 13 else 3


def draw_outcome(canvas: Canvas, picture: Picture, service: str) -> None:
    """Draw the longest wordings that fit together. If rows are short, the remedy and then the clients are left out."""
    parts = [part for part in _parts(canvas, picture, service) if part.wordings]
    remedy = parts.pop() if parts and parts[-1].key and canvas.width >= WIDE else None
    last_width = canvas.width
    if remedy is not None:
        x = canvas.right(canvas.height - 1, remedy.wordings[0], remedy.color)
        canvas.target(x, canvas.height - 1, canvas.width - x, "key", remedy.key)
        last_width = x - GAP
    y = 0
    for part, lines in zip(parts, _fitted(parts, canvas.width, canvas.height, last_width), strict=False):
        for line in lines:
            end = canvas.text(0, y, line, part.color, part.is_bold)
            if part.key:
                canvas.target(0, y, end, "key", part.key)
            y += 1


def _fitted(parts: Sequence[Part], width: int, rows: int, last_width: int) -> list[Sequence[str]]:
    """The rows of each part that has room. The last row may be shorter than the others."""
    for count in range(len(parts), 0, -1):
        for wordings in product(*(part.wordings for part in parts[:count])):
            lines = [_rows(each, width) for each in wordings]
            used = sum(map(len, lines))
            if used < rows or (used == rows and len(lines[-1][-1]) <= last_width):
                return [*lines]
    return [wrapped(part.wordings[-1], last_width, rows) for part in parts[:1]]


def _rows(text: str, width: int) -> Sequence[str]:
    """A second sentence begins a row of its own, unless that takes more rows."""
    flowing = wrap(text, width)
    apart = [row for sentence in text.replace(". ", ".\n").splitlines() for row in wrap(sentence, width)]
    return apart if len(apart) <= len(flowing) else flowing


def _parts(canvas: Canvas, picture: Picture, service: str) -> list[Part]:
    parts = [_response(canvas, picture, service)]
    if "status" not in picture.view.hidden:
        parts += [_clients(canvas, picture, service), _remedy(canvas, picture, service)]
    return parts


def _response(canvas: Canvas, picture: Picture, service: str) -> Part:
    colors = canvas.colors
    followed = picture.followed
    step = followed.latest if followed is not None and followed.service == service else None
    if step is not None and not step.is_outcome:
        return Part([step.text], colors.vermilion if step.tone == "bad" else colors.bright, is_bold=True)
    response = picture.outcome(service).response
    wordings = response.wordings
    if picture.view.is_lesson:  # It teaches the terms and the timers that the status speaks of.
        wordings = (picture.status(service).sentence, *wordings)
    elif offered := picture.offered(service, response.offer):
        wordings = (offered, *wordings)
    if "status" in picture.view.hidden:
        return Part(wordings, colors.bright, is_bold=True)
    sign, color = outcome_badge(canvas, picture, service)
    return Part([f"{sign} {each}" for each in wordings], color, is_bold=True)


def _clients(canvas: Canvas, picture: Picture, service: str) -> Part:
    colors = canvas.colors
    clients = picture.outcome(service).clients
    if harm := picture.harm(service):
        return Part(clients.with_harm(harm), colors.vermilion)
    color = {Got.SERVED: colors.dim, Got.RECOVERED: colors.text, Got.SUFFERING: colors.gold}[clients.got]
    return Part(clients.wordings, color)


def _remedy(canvas: Canvas, picture: Picture, service: str) -> Part:
    """The key that ends the faults on the service's machines. An exported page has no keys."""
    nothing = Part((), "")
    if not picture.outcome(service).needs_help:
        return nothing
    world = picture.run.session.world
    nodes = [name for name in picture.machines if service in world.node(name).factories]
    remedy = remedy_for(world, nodes, picture.view.node)
    if remedy is None or remedy.action not in picture.view.keys:
        return nothing
    key = picture.view.keys[remedy.action]
    wordings = [f"Press {key} to {words}." for words in remedy.wordings]
    return Part([*wordings, f"{key}: {remedy.wordings[-1]}"], canvas.colors.bright, key=key)
