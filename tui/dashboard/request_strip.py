"""A strip of what the clients of one service got over time.

In a tile it spans the whole run, and a click on it goes to that moment. After going back, it still shows all that has
been seen of the branch.
"""

from __future__ import annotations

from collections.abc import Iterable
from itertools import groupby

from playground.figures.measure.history import Quality, RequestHistory
from playground.figures.words.labels import SIGNS, legend_of, legend_width
from tui.dashboard.picture import Picture
from tui.drawing.canvas import Canvas
from tui.drawing.theme import ink, mix

SHORTEST = 4_000_000
"""The time that a tile's strip spans at first (us). It doubles whenever the run reaches its end."""

CALM = 0.45
"""Requests that were served have this share of their colour, so that trouble stands out."""

TO_COME = 0.5
"""After going back, the future has this share of its colour."""

ACTION = "▸"

DOWN_GROUND = 0.6
"""The sign of an outage is only a line, so its whole cell gets this share of its colour."""


def draw_strip(row: Canvas, history: RequestHistory, since: int, until: int, now: int | None = None) -> set[Quality]:
    """Draw the time from `since` to `until` on the whole row, as far as the history goes. What follows `now` is dim.

    Returns the qualities that it shows.
    """
    if row.width < 2 or until <= since:
        return set()
    known = (history.until - since) * row.width // (until - since) + 1
    past = known if now is None else (now - since) * row.width // (until - since) + 1
    slices = history.slices(row.width, since, until)[: max(0, known)]
    x = 0
    for (quality, is_past), same in groupby(
        (slice_quality, place < past) for place, slice_quality in enumerate(slices)
    ):
        sign, meaning = SIGNS[quality]
        color = color_of(row, quality)
        if not is_past:
            color = mix(row.ground, color, TO_COME)
            meaning = f"{meaning}, after the moment shown"
        row.explain(sign, color, f"request timeline: {meaning}")
        x = _draw_signs(row, x, quality, len(list(same)), color)
    return set(slices)


def draw_legend(
    row: Canvas, left: int, seen: set[Quality], histories: Iterable[RequestHistory] = (RequestHistory(),)
) -> None:
    """Draw the meanings of the signs that were `seen`, from the column `left` on if they have room there."""
    meanings = legend_of(seen, histories, row.width)
    x = max(0, min(left, row.width - legend_width(meanings)))
    for quality, meaning in meanings.items():
        x = row.text(_draw_signs(row, x, quality) + 1, 0, meaning) + 2


def _draw_signs(row: Canvas, x: int, quality: Quality, count: int = 1, color: str = "") -> int:
    """Draw so many signs of this quality. Returns the column after them."""
    color = color or color_of(row, quality)
    ground = row.look.tint(row.ground, color, DOWN_GROUND) if quality is Quality.OUTAGE else row.ground
    return row.put(x, 0, SIGNS[quality][0] * count, ink(color, ground))


def color_of(row: Canvas, quality: Quality) -> str:
    """The colour of its sign."""
    colors = row.colors
    if quality is Quality.SERVED:
        return mix(row.ground, colors.mint, CALM)
    if quality is Quality.NOT_ASKED:
        return colors.faint
    return colors.gold if quality in (Quality.SLOW, Quality.UNREAD) else colors.vermilion


def draw_tile_strip(row: Canvas, picture: Picture, service: str) -> None:
    """Draw the strip of the whole run into a tile's lower border, after its name."""
    run = picture.run
    has_focus = picture.view.focus == "time"
    x = row.text(0, 0, " requests ", row.colors.bright if has_focus else "", bold=has_focus)
    strip = row.part(x, 0, row.width - x - 1, 1)
    if strip.width < 2:
        return
    span = SHORTEST
    while span < run.end * 1.02:
        span *= 2
    seen = run.branches.current.seen
    watched = run.monitor.services[service]
    if seen.until > run.now:
        history = seen.requests[service]
        losses = seen.losses[service]
    else:
        history = run.readings.of(service).history
        losses = watched.losses.marks
    draw_strip(strip, history, 0, span, run.now)
    for at in run.monitor.episode.actions:
        _mark_action(strip, at * strip.width // span)
    marks = [(at, "!", "data was lost or stale", row.colors.vermilion) for at in losses]
    if (parting := run.branches.diverges_at) is not None:
        marks.append((parting, "≠", "the run diverges from the saved run here", row.colors.gold))
    if has_focus or seen.until > run.now:
        marks.append((run.now, row.look.glyphs.head, "the moment shown", row.colors.bright))
    for at, sign, meaning, color in marks:
        strip.sign(at * strip.width // span, 0, sign, color, f"request timeline: {meaning}")
    strip.target(0, 0, strip.width, "instant", str(span))


def _mark_action(strip: Canvas, x: int) -> None:
    """Put the mark into the cell before the action, so that it does not hide a short outage that follows."""
    cell = strip.part(max(0, x - 1), 0, 1, 1)
    if not cell.width:
        return
    covered = cell.page.styles[cell.top][cell.left].color
    if covered is not None:  # The mark keeps the colour of what it covers.
        cell.ground = cell.look.tint(cell.ground, covered.name, DOWN_GROUND)
    cell.sign(0, 0, ACTION, cell.colors.bright, "request timeline: an action listed in the table")
