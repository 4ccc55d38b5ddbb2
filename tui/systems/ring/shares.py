"""A row for each node: its share of the hash values, a bar of the copies that it holds, and its hints."""

from __future__ import annotations

from algorithms.machine import counted
from playground.systems.ring.movement import shares_of
from tui.drawing.canvas import Canvas
from tui.drawing.glyphs import Kind
from tui.frame.scene import Scene
from tui.systems.ring.change import LANDING, Move
from tui.systems.ring.spread import Spread
from tui.tiles.member import Member, wall_column, wall_row

COLUMN = 17
"""The least columns for one node with its bar."""

WITH_SHARE = 19
"""From so many columns on, a row has the node's share as well."""
ROOMY = 24
"""From so many columns on, a row also has the share that the node had before."""

MOST_ROWS = 6

SHARE = "the share of all hash values for which a node is the first replica"


def rows_of_shares(scene: Scene, width: int) -> int:
    """The least height of `draw_shares`, with its heading, in which a wide canvas has two columns."""
    return 1 + min(MOST_ROWS, max(map(len, _columns(scene, 2 if width > 2 * COLUMN else 1, MOST_ROWS))))


def _columns(scene: Scene, count: int, height: int) -> list[list[str]]:
    """The servers of each column. Two sides of a partition get one each. Otherwise an empty name stands for a wall."""
    sides = [list(side.servers) for side in scene.topology.sides]
    if len(sides) == count:
        return sides
    names = [name for side in sides for name in ("", *side)][1:]
    names = names if len(names) <= count * height else list(filter(None, names))
    rows = min(height, -(-len(names) // count))
    return [names[:rows], names[rows:]] if count == 2 else [names]


def draw_shares(canvas: Canvas, scene: Scene, spread: Spread, move: Move) -> None:
    """A heading says what the figures count. The shares change when the arcs do."""
    names = scene.moment.servers
    height = canvas.height - 1
    columns = 2 if canvas.width > 2 * COLUMN and height < len(names) + len(scene.topology.sides) - 1 else 1
    width = min(40, (canvas.width + 2) // columns - 2)
    owned = _owned(spread, move, names, width)
    left = max(map(len, names)) + 1
    has_shares = not COLUMN <= width < WITH_SHARE
    has_bars = width >= COLUMN
    bars = left + (len(owned[names[0]]) + 1 + (width >= ROOMY) if has_shares else 0)
    for x in range(0, columns * (width + 2), width + 2) if has_shares else ():
        canvas.text(x + left + len(owned[names[0]]) - 4, 0, "owns")
        canvas.text(x + bars, 0, "copies held" if has_bars else "")
    if not has_shares:
        canvas.fitted(0, 0, "copies held")
    for place, column in enumerate(_columns(scene, columns, height)):
        x = place * (width + 2)
        shown = column if len(column) <= height else column[: max(0, height - 1)]
        if place and len(scene.topology.sides) == 2:
            wall_column(canvas, x - 2, 1, height)
        if len(shown) < len(column):
            canvas.text(x, len(shown) + 1, f"+{sum(map(bool, column[len(shown) :]))} more")
        for y, name in enumerate(shown, 1):
            row = canvas.part(x, y, width, 1)
            if not name:
                wall_row(row, 0)
                continue
            row.name(0, 0, name)
            if has_shares:
                row.text(left, 0, owned[name], row.colors.text)
                row.explain("%", row.colors.text, SHARE)
            _held(row.part(bars - (width <= 8), 0, width, 1), spread, name)


def draw_shares_in_a_row(row: Canvas, scene: Scene, spread: Spread, move: Move) -> None:
    """Each node's share of the hash values, without its copies."""
    x = row.text(0, 0, "owns")
    for name, share in _owned(spread, move, scene.moment.servers, WITH_SHARE).items():
        x = row.text(row.name(x + 1, 0, name) + 1, 0, share.strip(), row.colors.text)
    row.explain("%", row.colors.text, SHARE)


def _owned(spread: Spread, move: Move, names: tuple[str, ...], width: int) -> dict[str, str]:
    """Each node's share, after the one that it had before the latest change. All are equally wide."""
    old = shares_of(spread.old)
    new = shares_of(spread.old if move.beat == LANDING else spread.new)
    words = {}
    for name in names:
        before, after = (f"{each.get(name, 0):.0%}" for each in (old, new))
        words[name] = f"{before[:-1]}→{after}" if before != after and width >= ROOMY else after
    least_width = 4 if width >= ROOMY else 0
    return {name: text.rjust(max(least_width, *map(len, words.values()))) for name, text in words.items()}


def _held(row: Canvas, spread: Spread, name: str) -> None:
    """The bar with its number, then the hints. The bar's room and scale stay the same when hints or nodes come."""
    colors = row.colors
    mark = row.look.glyphs.kinds[Kind.HINT]
    if word := spread.idle.get(name):
        row.text(0, 0, word if len(word) <= row.width else "✕", colors.vermilion)
        return
    counts = [len(each) for each in spread.stored.values()]
    count = len(spread.stored[name])
    x = 0
    # A full bar is a copy of every key, unless the nodes are so many that all bars would be short.
    full = max(1, *counts, min(len(spread.keys), 4 * sum(counts) // len(counts)))
    digits = len(f"{full:,}")
    tail = " {} {:,} hint{}" if row.width >= 24 else " {}{:,}" if row.width >= 18 else " {}"
    room = row.width - digits - 1 - len(tail.format(mark, 100, "s"))
    if room >= 2:
        x = row.bar(0, 0, room, count / full, row.color_of(name)) + 1
        row.explain(row.look.glyphs.bar_full, row.color_of(name), "the keys of which a node holds a copy")
        x = row.text(x, 0, f"{count:>{digits},}") + 1
    if own := spread.hints[name]:
        plural = "" if own == 1 else "s"
        row.text(x, 0, tail.format(mark, own, plural).lstrip(), colors.gold)
        row.explain(mark, colors.gold, "hints: writes that a node keeps for a replica that did not answer")


def members_of(scene: Scene, spread: Spread) -> list[Member]:
    """The servers for the graph, each with its copies, and with its hints or its part in a move."""

    def member(name: str) -> Member:
        if name in spread.idle:
            return Member(name, spread.idle[name], ill=True)
        caption = counted(len(spread.stored[name]), "key") if name in spread.ring.everyone else "no member"
        if name in spread.ring.everyone and not scene.shows("statistics"):
            caption = ""
        if spread.hints[name]:
            return Member(name, caption, remark=counted(spread.hints[name], "hint"), tone="waiting")
        node, verb = spread.beats.subject if spread.beats and spread.is_moving else ("", "")
        return Member(name, caption, remark=verb if name == node else "", tone="waiting")

    return [member(name) for name in scene.moment.servers]
