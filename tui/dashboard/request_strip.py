"""A strip of what the clients of one service got over time.

In a tile it spans the whole run, and a click on it goes to that moment. After going back, it still shows all that has
been seen of the branch.
"""

from __future__ import annotations

from collections.abc import Iterable
from itertools import groupby

from algorithms.units import SECOND
from playground.record import SIGNS, Quality, RequestHistory, legend_of, legend_width
from playground.text import lasting
from tui.dashboard.picture import Picture
from tui.drawing.canvas import Canvas
from tui.drawing.theme import ink, mix
from tui.drawing.wrapping import first_fit

SHORTEST = 4 * SECOND
"""The time that a tile's strip spans at first. After that, it grows with the run by whole seconds."""

CALM = 0.45
"""Requests that were served have this share of their colour, so that trouble stands out."""

TO_COME = 0.5
"""After going back, the future has this share of its colour."""

ACTION = "↓"

DOWN_GROUND = 0.6
"""The sign of an outage is only a line, so its whole cell gets this share of its colour."""

_REPORT_SIGNS = {quality: sign for quality, (sign, _) in SIGNS.items()}

_BARS = {
    Quality.SERVED: ("▆", "requests were served"),
    Quality.SLOW: ("▄", "requests were slow or stale, or consumers were lagging"),
    Quality.OUTAGE: ("▂", "requests failed, or the system was partly or wholly unavailable"),
}
"""The three heights of a tile's strip, with their meanings. Trouble is a dip, so the strip needs no legend."""
_BAR_OF = {Quality.UNREAD: Quality.SLOW, Quality.FAILED: Quality.OUTAGE, Quality.PARTLY_DOWN: Quality.OUTAGE}

_NAME = " served "
_NARROW = 34
"""A border with fewer columns omits the chart's name, and has room for either the time span or a count."""
_LABEL_WIDTHS = (
    (56, len(" whole run, 0–99 s: 999 failed ")),
    (_NARROW, len(" 0–99 s: 999 failed ")),
    (0, len(" 99 pending ")),
)
"""The columns that are kept for the label, each after the least width of a border that can spare them.

They do not depend on the label, so the charts of neighbouring tiles have the same scale.
"""


def draw_history(row: Canvas, history: RequestHistory, since: int, until: int) -> set[Quality]:
    """Draw the time from `since` to `until` on the whole row, as far as the history goes.

    Returns the qualities that it shows.
    """
    if row.width < 2 or until <= since:
        return set()
    known = (history.until - since) * row.width // (until - since) + 1
    slices = history.slices(row.width, since, until)[: max(0, known)]
    x = 0
    for quality, same in groupby(slices):
        sign, meaning = SIGNS[quality]
        color = color_of(row, quality)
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
    """Draw a chart of the whole run into a tile's lower border, followed by its time span and the failed requests."""
    run = picture.run
    colors = row.colors
    has_focus = picture.view.focus == "time"
    parting = run.branches.diverges_at
    seconds = -(-max(SHORTEST, run.end + 1, parting or 0) // SECOND)
    span = seconds * SECOND

    kept_for_label = next(kept for least_width, kept in _LABEL_WIDTHS if row.width >= least_width)
    left = row.text(0, 0, _NAME if row.width >= _NARROW else " ", colors.bright if has_focus else "", bold=has_focus)
    wordings, color = _label(row, picture, service, f"0–{seconds} s")
    label = first_fit(wordings, kept_for_label) or wordings[-1]
    strip = row.part(left, 0, row.width - left - max(kept_for_label, len(label)), 1)
    row.text(left + strip.width, 0, label, color)
    if strip.width < 2:
        return

    _draw_bars(strip, _qualities(picture, service, strip.width, span), run.now * strip.width // span)
    if run.monitor.episode.actions:
        _mark_action(row, left + run.monitor.episode.actions[-1] * strip.width // span)
    if parting is not None:
        meaning = "request timeline: the run diverges from the saved run here"
        strip.sign(parting * strip.width // span, 0, "≠", colors.gold, meaning)
    if has_focus or run.branches.current.seen.until > run.now:
        meaning = "request timeline: the moment shown"
        strip.sign(run.now * strip.width // span, 0, row.look.glyphs.head, colors.bright, meaning)
    strip.target(0, 0, strip.width, "instant", str(span))


def _label(row: Canvas, picture: Picture, service: str, span: str) -> tuple[list[str], str]:
    """Return the wordings and the colour of the text after the chart.

    While clients are affected, it does not say that no request has failed: the pending ones may still do so. Nor
    does it after an outage, whose red bars would seem to contradict it.
    """
    colors = row.colors
    run = picture.run
    totals = picture.totals(service)
    failed = totals.failed if totals is not None else 0
    pending = run.monitor.services[service].requests.count_overdue(run.now)
    total = f"{span}: {failed:,} failed"
    if pending:
        row.explain("pending", colors.gold, "requests in flight that are already slow, and may still fail")
        both = [f" {total}; {pending:,} pending "] if failed else []
        counts = (f" {span}; {pending:,} pending", f" {pending:,} pending")
        return [*both, *(padded for count in counts for padded in (f"{count} ", count))], colors.gold
    if failed:
        return [f" whole run, {total} ", f" {total} ", f" {failed:,} failed "], colors.gold
    if totals is None or picture.outcome(service).is_unwell or row.width < _NARROW:
        return [f" {span} "], colors.dim
    if downtime := _downtime(run.readings.recent_history(service)):
        labels: list[str] = []
        for wording in downtime:
            labels += f" {span}: {wording} ", f" {span}: {wording}"
        return [*labels, f" {span} "], colors.gold
    return [f" whole run, {total} ", f" {total} ", f" {span} "], colors.dim


def _downtime(history: RequestHistory) -> tuple[str, ...]:
    """Word the outages of the whole run, from long to short; empty if there were none."""
    length = sum(until - since for since, until in (*history.outages, *history.partly_down))
    if not length:
        return ()
    time = lasting(length)
    extent = "partly unavailable" if history.partly_down else "unavailable"
    return (
        f"was {extent} for {time}",
        f"{time} outage",
        f"{length / SECOND:.1f} s outage",
        f"down {length / SECOND:.1f} s",
    )


def _qualities(picture: Picture, service: str, count: int, span: int) -> list[Quality]:
    """Return the quality of each of `count` slices of the `span`, as far as the run has been seen."""
    run = picture.run
    seen = run.branches.current.seen
    if seen.until > run.now:
        history = seen.requests[service]
        harmed_at = list(seen.losses[service])
    else:
        history = run.readings.recent_history(service)
        harmed_at = list(run.monitor.services[service].losses.marks)
    if picture.outcome(service).is_suffering:  # The history has a wait or a stall only once it is long.
        harmed_at.append(run.now)

    qualities = history.slices(count, 0, span)[: history.until * count // span + 1]
    for place in (at * count // span for at in harmed_at):
        if place < len(qualities):
            qualities[place] = max(qualities[place], Quality.SLOW)
    return [_BAR_OF.get(quality, quality) for quality in qualities]


def _draw_bars(strip: Canvas, qualities: Iterable[Quality], present: int) -> None:
    """Draw a bar for each slice that had requests. Those after the column `present` are dim."""
    for x, quality in enumerate(qualities):
        if quality not in _BARS:
            continue
        bar, meaning = _BARS[quality]
        color = color_of(strip, quality)
        strip.explain(bar, color, f"request timeline: {meaning}")
        strip.text(x, 0, bar, color if x <= present else mix(strip.ground, color, TO_COME))


def _mark_action(row: Canvas, x: int) -> None:
    """Put the mark into the cell before the action, so that it does not hide a short outage that follows."""
    cell = row.part(x - 1, 0, 1, 1)
    if not cell.width:
        return
    colors = cell.colors
    covered = cell.page.styles[cell.top][cell.left].color
    color = colors.bright
    if covered is not None and covered.name in (colors.gold, colors.vermilion):
        color = covered.name  # The trouble that the mark covers stays visible.
    cell.sign(0, 0, ACTION, color, "request timeline: the last action")
