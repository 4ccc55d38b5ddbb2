"""A strip of what the clients of one service got over time.

In a tile it spans the whole run, and a click on it goes to that moment. After going back, it still shows all that has
been seen of the branch.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from itertools import groupby
from typing import NamedTuple

from playground.figures.measure.history import Quality, RequestHistory
from playground.figures.words.labels import SIGNS, legend_of, legend_width
from tui.dashboard.picture import Picture
from tui.drawing.canvas import Canvas
from tui.drawing.theme import ink, mix
from tui.drawing.wrapping import first_fit

SHORTEST = 4_000_000
"""The time that a tile's strip spans at first (us). It grows by half whenever the run reaches its end."""

CALM = 0.45
"""Requests that were served have this share of their colour, so that trouble stands out."""

TO_COME = 0.5
"""After going back, the future has this share of its colour."""

ACTION = "↓"

DOWN_GROUND = 0.6
"""The sign of an outage is only a line, so its whole cell gets this share of its colour."""

_REPORT_SIGNS = {quality: sign for quality, (sign, _) in SIGNS.items()}
_BORDER_SIGNS = _REPORT_SIGNS | {Quality.SERVED: "■", Quality.SLOW: "□", Quality.PARTLY_DOWN: "◧", Quality.OUTAGE: "⊠"}
"""The signs in a tile's border. A report's signs reach the bottom of their cells, and would touch the row below."""

_KEYS = {
    Quality.OUTAGE: "down",
    Quality.PARTLY_DOWN: "partial",
    Quality.FAILED: "failed",
    Quality.UNREAD: "lag",
    Quality.SLOW: "slow",
    Quality.SERVED: "ok",
}
"""The meanings in a tile's legend, the most important first."""

_LABEL_WIDTH = len(" 9 pending ")
_LEGEND_WIDTH = len(" ◧ partial ")
"""The columns that are kept for the legend."""
_MIN_WIDTH_FOR_LEGEND = 36
"""In a narrower border, the legend takes the place of the label."""


class _Key(NamedTuple):
    """An entry of a tile's legend."""

    sign: str
    color: str
    meaning: str

    @property
    def width(self) -> int:
        """The columns that it takes, with the space before it."""
        return len(f" {self.sign} {self.meaning}")


def draw_strip(
    row: Canvas,
    history: RequestHistory,
    since: int,
    until: int,
    now: int | None = None,
    signs: Mapping[Quality, str] = _REPORT_SIGNS,
) -> set[Quality]:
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
        sign = signs[quality]
        _, meaning = SIGNS[quality]
        color = color_of(row, quality)
        if not is_past:
            color = mix(row.ground, color, TO_COME)
            meaning = f"{meaning}, after the moment shown"
        row.explain(sign, color, f"request timeline: {meaning}")
        x = _draw_signs(row, x, sign * len(list(same)), color)
    return set(slices)


def draw_legend(
    row: Canvas, left: int, seen: set[Quality], histories: Iterable[RequestHistory] = (RequestHistory(),)
) -> None:
    """Draw the meanings of the signs that were `seen`, from the column `left` on if they have room there."""
    meanings = legend_of(seen, histories, row.width)
    x = max(0, min(left, row.width - legend_width(meanings)))
    for quality, meaning in meanings.items():
        x = _draw_signs(row, x, _REPORT_SIGNS[quality], color_of(row, quality))
        x = row.text(x + 1, 0, meaning) + 2


def _draw_signs(row: Canvas, x: int, signs: str, color: str) -> int:
    """Draw a run of equal signs. Returns the column after them."""
    is_line = signs[0] == _REPORT_SIGNS[Quality.OUTAGE]
    ground = row.look.tint(row.ground, color, DOWN_GROUND) if is_line else row.ground
    return row.put(x, 0, signs, ink(color, ground))


def color_of(row: Canvas, quality: Quality) -> str:
    """The colour of its sign."""
    colors = row.colors
    if quality is Quality.SERVED:
        return mix(row.ground, colors.mint, CALM)
    if quality is Quality.NOT_ASKED:
        return colors.faint
    return colors.gold if quality in (Quality.SLOW, Quality.UNREAD) else colors.vermilion


def draw_tile_strip(row: Canvas, picture: Picture, service: str) -> None:
    """Draw the strip of the whole run into a tile's lower border, between its label and its legend."""
    run = picture.run
    has_focus = picture.view.focus == "time"
    has_legend = row.width >= _MIN_WIDTH_FOR_LEGEND
    strip_end = row.width - (_LEGEND_WIDTH if has_legend else 1)
    strip = row.part(_LABEL_WIDTH, 0, strip_end - _LABEL_WIDTH, 1)
    span = SHORTEST
    while span < run.end * 1.02:
        span = span * 3 // 2
    seen = run.branches.current.seen
    watched = run.monitor.services[service]
    if seen.until > run.now:
        history = seen.requests[service]
        losses = seen.losses[service]
    else:
        history = run.readings.of(service).history
        losses = watched.losses.marks

    signs = _BORDER_SIGNS if row.look.glyphs.braille else _REPORT_SIGNS  # Only the Unicode glyphs have Braille dots.
    shown = draw_strip(strip, history, 0, span, run.now, signs)
    legend = [_Key(signs[quality], color_of(row, quality), text) for quality, text in _KEYS.items() if quality in shown]
    pending = watched.requests.count_overdue(run.now)
    has_trouble = bool(shown - {Quality.SERVED, Quality.NOT_ASKED})
    label = row.part(0, 0, _LABEL_WIDTH, 1)
    if has_trouble and not (has_legend or pending or has_focus):
        _draw_keys(label, [legend.pop(0)])
    else:
        _draw_label(label, pending, has_focus)
    if strip.width < 2:
        return

    for at in run.monitor.episode.actions:
        _mark_action(strip, at * strip.width // span)
    if run.monitor.episode.actions:
        legend.append(_Key(ACTION, row.colors.bright, "action"))
    marks = [(at, "!", "data was lost or stale", row.colors.vermilion) for at in losses]
    if (parting := run.branches.diverges_at) is not None:
        marks.append((parting, "≠", "the run diverges from the saved run here", row.colors.gold))
    if has_focus or seen.until > run.now:
        marks.append((run.now, row.look.glyphs.head, "the moment shown", row.colors.bright))
    for at, sign, meaning, color in marks:
        strip.sign(at * strip.width // span, 0, sign, color, f"request timeline: {meaning}")

    # The legend also uses the part of the strip that the run has not reached.
    last_instant = max(run.end, parting or 0)
    used_width = _LABEL_WIDTH + last_instant * strip.width // span + 1
    _draw_keys(row.part(used_width, 0, row.width, 1), legend)
    strip.target(0, 0, strip.width, "instant", str(span))


def _draw_label(label: Canvas, pending: int, has_focus: bool) -> None:
    """Draw the number of `pending` requests, which the table does not count as failed yet, or else the strip's name."""
    colors = label.colors
    if pending:
        count = f"{pending}" if pending < 100 else "99+"
        label.text(
            0,
            0,
            first_fit((f" {count} pending ", f"{count} pending ", f"{count} pending"), label.width),
            colors.gold,
            bold=True,
        )
        label.explain("pending", colors.gold, "requests in flight that are already slow, and may still fail")
    else:
        label.text(0, 0, " requests ".ljust(label.width), colors.bright if has_focus else "", bold=has_focus)


def _draw_keys(room: Canvas, keys: Sequence[_Key]) -> None:
    """Draw as many of the legend's entries as fit, in order, at the right end of `room`."""
    visible = list(keys)
    while visible and sum(key.width for key in visible) >= room.width:
        visible.pop()
    x = room.width - sum(key.width for key in visible) - 1
    for key in visible:
        x = room.text(x, 0, f" {key.sign}", key.color)
        room.text(x, 0, f" {key.meaning} ")
        x += len(key.meaning) + 1


def _mark_action(strip: Canvas, x: int) -> None:
    """Put the mark into the cell before the action, so that it does not hide a short outage that follows."""
    cell = strip.part(max(0, x - 1), 0, 1, 1)
    if not cell.width:
        return
    colors = cell.colors
    covered = cell.page.styles[cell.top][cell.left].color
    color = colors.bright
    if covered is not None and covered.name in (colors.gold, colors.vermilion):
        color = covered.name  # The trouble that the mark covers stays visible.
    cell.sign(0, 0, ACTION, color, "request timeline: an action listed in the table")
