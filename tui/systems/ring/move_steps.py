"""A rebalance in sentences beside the ring: the share that moves, its three steps, and why the other keys stay."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from playground.systems.ring import MembershipChange
from tui.drawing.canvas import Canvas
from tui.drawing.flow import Flow
from tui.drawing.wrapping import first_fit, wrap
from tui.systems.ring.move import DONE, LANDING, Move
from tui.systems.ring.spread import Spread


class _Line(NamedTuple):
    text: str
    color: str
    sign: str = ""


def draw_headline(row: Canvas, spread: Spread) -> None:
    """The share of the copies that the latest change moves, in one row."""
    if spread.beats is not None and spread.moves:
        wordings = spread.beats.headlines(not spread.is_moving, spread.has_rival)
        text = first_fit(wordings, row.width) or wordings[-1]
        row.fitted(0, 0, text, row.colors.bright, bold=spread.is_moving)


def draw_change(canvas: Canvas, spread: Spread, move: Move, with_headline: bool) -> int:
    """Draw the longest version that fits, and return its rows."""
    if spread.beats is None or (move.beat == DONE and not spread.moves):
        return 0
    for lines in _versions(canvas, spread, spread.beats, move, with_headline):
        rows = _rows_of(lines, canvas.width)
        if rows <= canvas.height:
            break
    flow = Flow(canvas)
    for text, color, sign in lines:
        flow.line(2 * len(sign)).say(f"{sign} {text}", color, bold=color == canvas.colors.bright)
    return rows


def _rows_of(lines: Sequence[_Line], width: int) -> int:
    return sum(len(wrap(line.text, width - 2 * len(line.sign))) for line in lines)


def _versions(
    canvas: Canvas, spread: Spread, beats: MembershipChange, move: Move, with_headline: bool
) -> Iterator[list[_Line]]:
    """The longest first."""
    colors = canvas.colors
    is_done = move.beat == DONE
    present = colors.bright if spread.has_few_keys else colors.text
    are_thick = spread.has_few_keys and not spread.is_striped
    texts = (beats.tokens(), beats.arcs(are_thick), beats.travel(is_done, len(spread.keys)))
    head = []
    if with_headline and spread.moves:
        head = [_Line(beats.headlines(is_done, spread.has_rival)[0], colors.bright)]
    rest = [_Line(beats.rest(is_done), colors.text)]
    brief_rest = [_Line(beats.rest(is_done, is_brief=True), colors.text)]
    now = every = [_Line(texts[-1], present)]
    if not is_done and spread.settings.placement == "ring":
        now = [_Line(texts[move.beat - 1], present)]
        every = [_Line(text, colors.dim, "✓") for text in texts[: move.beat - 1]]
        every.append(_Line(texts[move.beat - 1], present, canvas.look.glyphs.ellipsis))
        every += [_Line(text, colors.faint, "·") for text in texts[move.beat :]]
        if move.beat == LANDING:
            rest = brief_rest = []
    yield head + every + rest
    if spread.has_few_keys:  # Of a few keys, the names say more than a percentage.
        yield from (every + rest, now + rest, now + brief_rest, now)
    else:
        yield from (head + every, head + now, head or now)
