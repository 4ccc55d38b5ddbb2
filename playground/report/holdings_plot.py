"""Plots who holds what over time: for each holding that has moved, a band for each node, as thick as its share."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence

from playground.health.holdings import Held
from playground.io.amounts import time_ticks
from playground.report.holdings_table import HoldingHistory
from playground.report.latency_plot import HEIGHT, LEFT, RIGHT, TITLE, WIDTH
from playground.text.svg import Svg, element, picture

TALL = HEIGHT * 3 // 2
LINE = 13
"""These are pixels: a holding's plot, and the thinnest band that gets a label."""
HUE_STEP = 137
"""Degrees. The golden angle keeps any number of neighbours apart."""

Sample = tuple[int, Mapping[str, int]]


def holdings_plot(found: Sequence[HoldingHistory], end: int) -> Svg:
    """It has the axis of the latency plot, up to the instant `end` (us). A node has one colour throughout."""
    samples = [list(_samples(development, end)) for development in found]
    names = dict.fromkeys(name for own in samples for _, counts in own for name in counts)
    colours = {name: f"hsl({(200 + place * HUE_STEP) % 360} 60% 55% / .45)" for place, name in enumerate(names)}
    parts: list[Svg] = []
    top = 0
    for development, own in zip(found, samples, strict=True):
        parts.append(element("text", development.label, x=LEFT, y=top + TITLE - 7, font_weight=700))
        parts += _bands(own, colours, top + TITLE, end)
        top += TITLE + TALL
    for at, label in time_ticks(0, end, 12):
        parts.append(element("text", label, x=_x(at, end), y=top + 24, text_anchor="middle"))
    return picture("Distribution over time", (LEFT + WIDTH + RIGHT, top + 30), *parts, class_="plot")


def _samples(history: HoldingHistory, end: int) -> Iterator[Sample]:
    """The counts at the beginning and the end of each move. Moves of one plan share their beginning."""
    if history.after.kind is not Held.COPIES:  # Keys come and go without a move, so they were not counted then.
        yield 0, history.moves[0].before.counts
    latest = 0
    for move in history.moves:
        yield max(latest, move.since), move.before.counts
        latest = max(latest, move.until)
        yield latest, move.after.counts
    yield end, history.after.counts


def _bands(samples: Sequence[Sample], colours: Mapping[str, str], top: int, end: int) -> Iterator[Svg]:
    scale = TALL / max(sum(counts.values()) for _, counts in samples)
    xs = [_x(at, end) for at, _ in samples]
    upper = [float(top)] * len(samples)
    for name, colour in colours.items():
        held = [counts.get(name, 0) for _, counts in samples]
        if not any(held):
            continue
        lower = [y + count * scale for y, count in zip(upper, held, strict=True)]
        corners = (*zip(xs, upper, strict=True), *zip(xs[::-1], lower[::-1], strict=True))
        points = " ".join(f"{x:.0f},{y:.1f}" for x, y in corners)
        yield element("polygon", element("title", f"{name}: {held[0]:,} to {held[-1]:,}"), points=points, fill=colour)
        for place, x, anchor in ((0, xs[0] + 4, "start"), (-1, LEFT + WIDTH - 4, "end")):
            if lower[place] - upper[place] >= LINE:
                middle = (upper[place] + lower[place]) / 2
                yield element("text", f"{name}: {held[place]:,}", x=x, y=middle + 4, text_anchor=anchor)
        upper = lower


def _x(at: int, end: int) -> float:
    return LEFT + WIDTH * at / max(1, end)
