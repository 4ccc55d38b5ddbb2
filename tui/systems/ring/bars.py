"""A bar for each node: the copies that it keeps, gains, gives up and still awaits, with their number."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from itertools import accumulate, pairwise, product
from math import ceil
from typing import NamedTuple

from algorithms.machine import counted
from playground.health import CUT_OFF
from playground.systems.ring import shares_of
from tui.drawing.canvas import Canvas
from tui.drawing.glyphs import Kind
from tui.drawing.theme import ink, mix
from tui.frame.scene import Scene
from tui.systems.ring.move import LANDING, Holding, Move, holdings_of
from tui.systems.ring.spread import Spread
from tui.tiles.labels import Labels

SHORTEST_BAR = 4
USEFUL_BAR = 10
"""Columns that a bar keeps before the words beside it get any."""
WIDEST = 62
"""Columns of a row."""

KEPT, GAINED, LEAVING, MISSING = range(4)
"""The parts of a bar, from the left."""

HEADING = "replicas"
SHARE = "the fraction of the hash space for which a node is the first replica"
HINTS = "hints: writes stored for an unresponsive replica (hinted handoff)"


class Bars(NamedTuple):
    """All that the bars show. `hints` and `shares` have an entry for each holding."""

    holdings: tuple[Holding, ...]
    hints: tuple[int, ...]
    shares: tuple[str, ...]
    """Of the hash values, such as `20→15%`."""
    is_moving: bool

    @property
    def least_width(self) -> int:
        """For rows with a name, a short bar and a number."""
        return self.name_width + SHORTEST_BAR + 1 + self.digits

    @property
    def width_with_arrows(self) -> int:
        """For rows that also have the number before a rebalance."""
        return self.least_width + self.digits + len("→")

    @property
    def name_width(self) -> int:
        return max(len(holding.node) for holding in self.holdings) + 1

    @property
    def digits(self) -> int:
        return len(f"{self.longest:,}")

    @property
    def longest(self) -> int:
        """The copies that a full bar stands for."""
        return max(1, *(max(holding.held, sum(_parts(holding))) for holding in self.holdings))


class _Columns(NamedTuple):
    """The width of each part of a row; 0 for one that is left out."""

    share: int
    bar: int
    arrow: str
    """What stands between the former number and the present one; empty if only the latter is shown."""
    remark: int


def bars_of(scene: Scene, spread: Spread, move: Move) -> Bars:
    holdings = holdings_of(scene, spread, move)
    hints = tuple(0 if scene.is_calm else spread.hints[holding.node] for holding in holdings)
    new = shares_of(spread.old if move.beat == LANDING else spread.new)
    old = shares_of(spread.old) if move.is_shown else new
    return Bars(holdings, hints, tuple(_share(holding.node, old, new) for holding in holdings), spread.is_moving)


def _share(node: str, old: Mapping[str, float], new: Mapping[str, float]) -> str:
    before = f"{old.get(node, 0):.0%}"
    after = f"{new.get(node, 0):.0%}"
    return after if before == after else f"{before[:-1]}→{after}"


def draw_bars(canvas: Canvas, bars: Bars, is_detailed: bool = False) -> None:
    """One row for each node, in several columns if the canvas is too low.

    With `is_detailed`, rows that have the room add the node's share of the hash values, below a heading.
    """
    count = len(bars.holdings)
    has_heading = is_detailed and canvas.height > count
    rows = canvas.height - 1 if has_heading else canvas.height
    if rows < 1:
        return
    across = max(1, min(ceil(count / rows), (canvas.width + 1) // (bars.least_width + 1)))
    rows = min(rows, ceil(count / across))
    gap = 2 if canvas.width >= across * (bars.least_width + 2) else 1
    width = min(WIDEST, (canvas.width + gap) // across - gap)
    columns = _columns(bars, width, has_heading)
    if has_heading:
        _draw_heading(canvas, bars, columns)
        canvas = canvas.part(0, 1, canvas.width, rows)
    shown = count if count <= across * rows else across * rows - 1
    for index in range(min(count, shown + 1)):
        column, y = divmod(index, rows)
        row = canvas.part(column * (width + gap), y, width, 1)
        if index < shown:
            _draw_row(row, bars, index, columns)
        else:
            row.text(0, 0, f"+{count - shown} more")


def _columns(bars: Bars, width: int, has_heading: bool) -> _Columns:
    """The former numbers get their room first, then the remarks, and then the shares."""
    spare = width - bars.least_width
    arrow = ""
    if any(holding.before is not None for holding in bars.holdings) and spare > bars.digits:
        arrow = " → " if spare >= bars.digits + len(" → ") + USEFUL_BAR else "→"
        spare -= bars.digits + len(arrow)
    remark = 0
    has_news = any(bars.hints) or any(holding.trouble for holding in bars.holdings)
    if has_heading and spare >= USEFUL_BAR + len(" ◪ 100 hints") + len(" 20→15%"):
        remark = len(" ◪ 100 hints")
    elif has_news and spare >= len(" cut off") + 2:
        remark = len(" cut off")
    elif not has_heading and spare >= len(" cut off") + USEFUL_BAR - SHORTEST_BAR:
        remark = len(" cut off")  # For the unit. The bars then keep their length when a node fails.
    spare -= remark
    share = max(len("owns"), *map(len, bars.shares)) + 2
    if not has_heading or spare < share + len(HEADING) - SHORTEST_BAR - 1 - bars.digits:
        share = 0
    return _Columns(share, SHORTEST_BAR + spare - share, arrow, remark)


def _draw_heading(canvas: Canvas, bars: Bars, columns: _Columns) -> None:
    x = bars.name_width
    if columns.share:
        canvas.text(x, 0, "owns".rjust(columns.share - 2))
    canvas.fitted(x + columns.share, 0, HEADING)


def _draw_row(row: Canvas, bars: Bars, index: int, columns: _Columns) -> None:
    colors = row.colors
    holding = bars.holdings[index]
    row.name(0, 0, holding.node)
    x = bars.name_width
    if holding.trouble and not columns.remark:
        row.sign(x - 1, 0, sign_of(row, holding.trouble), colors.vermilion, f"a node that is {holding.trouble}")
    if columns.share:
        row.text(x, 0, bars.shares[index].rjust(columns.share - 2), colors.text)
        row.explain("%", colors.text, SHARE)
        x += columns.share
    if columns.bar > 0:
        draw_bar(row.part(x, 0, columns.bar, 1), holding, bars.longest)
    x += columns.bar + 1
    has_changed = holding.before not in (None, holding.held)
    if columns.arrow:
        if has_changed:
            row.text(x, 0, f"{holding.before:>{bars.digits},}{columns.arrow}")
        x += bars.digits + len(columns.arrow)
    color = colors.bright if has_changed else colors.text
    x = row.text(x, 0, f"{holding.held:>{bars.digits},}", color, bold=has_changed)
    if columns.remark:
        remark = row.part(x + 1, 0, columns.remark, 1)
        _draw_remark(remark, holding, bars.hints[index], has_unit=not columns.share, is_moving=bars.is_moving)


def _draw_remark(row: Canvas, holding: Holding, hints: int, has_unit: bool, is_moving: bool) -> None:
    """The node's trouble, or else its hints, or that it gives up all its copies, or else what its number counts."""
    if holding.trouble:
        row.text(0, 0, holding.trouble, row.colors.vermilion)
    elif hints:
        mark = row.look.glyphs.kinds[Kind.HINT]
        words = counted(hints, "hint")
        row.text(0, 0, f"{mark} {words if len(words) + 2 <= row.width else hints}", row.colors.gold)
        row.explain(mark, row.colors.gold, HINTS)
    elif holding.held and holding.leaving and not (holding.kept or holding.gained or holding.missing):
        row.text(0, 0, "leaving" if is_moving else "old")
    elif has_unit:
        row.text(0, 0, "key" if holding.held == 1 else "keys")


def draw_bar_key(canvas: Canvas, bars: Bars) -> None:
    """Explain the hollow part of the bars in a free corner of the finished tile, if a bar has one."""
    if not any(holding.leaving for holding in bars.holdings):
        return
    sign = canvas.look.glyphs.open_block
    labels = Labels(canvas)
    for meaning, y in product(("old replicas ", "old ", "old"), (canvas.height - 1, 0)):
        text = f"{sign} {meaning}"
        if all(labels.is_blank(x, y) for x in range(len(text))):
            canvas.text(0, y, text)
            return


def sign_of(canvas: Canvas, trouble: str) -> str:
    """One character for a node's trouble."""
    return {CUT_OFF: "╳", "paused": canvas.look.glyphs.frozen}.get(trouble, "✕")


def color_of(canvas: Canvas, node: str, trouble: str) -> str:
    """The colour of a node's arcs and bar: its own, dim if it is cut off, and grey if it does not run."""
    if trouble == CUT_OFF:
        return mix(canvas.ground, canvas.color_of(node), 0.35)
    if trouble:
        return mix(canvas.ground, canvas.colors.grey, 0.45)
    return canvas.color_of(node)


def draw_bar(row: Canvas, holding: Holding, longest: int) -> None:
    """Draw one bar, for which the whole row stands for `longest` copies."""
    glyphs = row.look.glyphs
    color = color_of(row, holding.node, holding.trouble)
    plain = ink(color, row.ground)
    looks = (
        (glyphs.block, plain, "replicas of keys stored on a node"),
        ("+", ink(row.colors.ink, color, bold=True), "replicas that a node gained in a rebalance"),
        (glyphs.open_block, plain, "replicas moving off a node, which deletes them after the rebalance"),
        (glyphs.missing, plain, "replicas assigned to a node that have not arrived yet"),
    )
    x = 0
    for (sign, style, meaning), length in zip(looks, _lengths(_parts(holding), row.width / longest), strict=True):
        if length:
            x = row.put(x, 0, sign * length, style)
            row.explain(sign, style, meaning)


def _parts(holding: Holding) -> tuple[int, ...]:
    return holding.kept, holding.gained, holding.leaving, holding.missing


def _lengths(parts: Sequence[int], scale: float) -> list[int]:
    """The columns of each part. What is gained or given up gets one even if it is small, since it is the news."""
    ends = [round(total * scale) for total in accumulate(parts, initial=0)]
    lengths = [end - start for start, end in pairwise(ends)]
    for index in (GAINED, LEAVING):
        longest = lengths.index(max(lengths))
        giver = longest if lengths[longest] > 1 else MISSING
        if parts[index] and not lengths[index] and lengths[giver]:
            lengths[giver] -= 1
            lengths[index] = 1
    return lengths
