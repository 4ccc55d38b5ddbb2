"""A row for each node: its share of the hash values, a bar of the keys that it holds, and its hints."""

from __future__ import annotations

from algorithms.machine import counted
from playground.systems.ring.movement import shares_of
from tui.drawing.canvas import Canvas
from tui.drawing.glyphs import Kind
from tui.frame.scene import Scene
from tui.systems.ring.change import LANDING, Move
from tui.systems.ring.spread import Spread
from tui.tiles.member import Member

COLUMN = 17
"""The least columns for one node with its bar."""

WITH_SHARE, ROOMY = 19, 24
"""From so many columns on, a row has the node's share as well; and the one that it had before."""

MOST_ROWS = 6


def rows_of_shares(scene: Scene, width: int) -> int:
    """The least height of `draw_shares`, in which a wide canvas has two columns."""
    return min(MOST_ROWS, -(-len(scene.moment.servers) // (2 if width > 2 * COLUMN else 1)))


def draw_shares(canvas: Canvas, scene: Scene, spread: Spread, move: Move) -> None:
    """With a row to spare, the columns have headings. The shares change when the arcs do."""
    names = scene.moment.servers
    columns = 2 if canvas.width > 2 * COLUMN and canvas.height < len(names) else 1
    width, rows = min(40, (canvas.width + 2) // columns - 2), min(canvas.height, -(-len(names) // columns))
    owned, left = _owned(spread, move, names, width), max(map(len, names)) + 1
    is_headed = columns == 1 and canvas.height > rows and width >= WITH_SHARE
    if is_headed:
        canvas.text(left + len(owned[names[0]]) - 4, 0, "owns  holds" if width >= ROOMY else "owns holds")
    for place, name in enumerate(names[: rows * columns]):
        row = canvas.part(place // rows * (width + 2), place % rows + is_headed, width, 1)
        if place == rows * columns - 1 < len(names) - 1:
            row.text(0, 0, f"+{len(names) - place} more")
            break
        row.name(0, 0, name)
        x = left
        if width >= WITH_SHARE or width < COLUMN:
            x = row.text(x, 0, owned[name], row.colors.text) + (2 if width >= ROOMY else width > 8)
            row.explain("%", row.colors.text, "the share of all hash values for which a node is the first replica")
        _held(row.part(x, 0, width, 1), spread, name)


def _owned(spread: Spread, move: Move, names: tuple[str, ...], width: int) -> dict[str, str]:
    """Each node's share, after the one that it had before the latest change. All are equally wide."""
    old, new = shares_of(spread.old), shares_of(spread.old if move.beat == LANDING else spread.new)
    words = {}
    for name in names:
        before, after = (f"{each.get(name, 0):.0%}" for each in (old, new))
        words[name] = f"{before[:-1]}→{after}" if before != after and width >= ROOMY else after
    return {name: text.rjust(max(4 * (width >= ROOMY), *map(len, words.values()))) for name, text in words.items()}


def _held(row: Canvas, spread: Spread, name: str) -> None:
    """The bar with its number, then the hints. All rows leave the same room for each, so that the bars compare."""
    colors, mark = row.colors, row.look.glyphs.kinds[Kind.HINT]
    if not row.is_up(name):
        row.text(0, 0, "down" if row.width >= 4 else "", colors.vermilion)
        return
    count, most, hints = len(spread.stored[name]), max(1, *map(len, spread.stored.values())), max(spread.hints.values())
    digits, x = len(f"{most:,}"), 0
    room = row.width - digits - len(" keys") - 1
    tails = (" {} {:,} hint{}", " {}{:,}", " {}") if hints else ("",)
    tail = next((each for each in tails if room - len(each.format(mark, hints, "s")) >= 4), tails[-1])
    room -= len(tail.format(mark, hints, "s"))
    if room >= 2:
        x = row.bar(0, 0, room, count / most, row.color_of(name)) + 1
        row.explain(row.look.glyphs.bar_full, row.color_of(name), "the keys of which a node holds a copy")
    if room >= -1:
        x = row.text(x, 0, f"{count:>{digits},} key{' ' if count == 1 else 's'}") + 1
    if own := spread.hints[name]:
        row.text(x, 0, tail.format(mark, own, "s" * (own != 1)).lstrip(), colors.gold)
        row.explain(mark, colors.gold, "hints: writes that a node keeps for a replica that it cannot reach")


def hint_words(canvas: Canvas, spread: Spread) -> str:
    """The hints in one row, for a table that has room for their marks only."""
    mark = canvas.look.glyphs.kinds[Kind.HINT]
    each = f"{mark} hints: " + ", ".join(f"{name} {count:,}" for name, count in spread.hints.items() if count)
    return each if len(each) <= canvas.width else f"{mark} {counted(sum(spread.hints.values()), 'hint')}"


def members_of(canvas: Canvas, scene: Scene, spread: Spread) -> list[Member]:
    """The servers for the graph, each with its copies, and with its hints or its part in a move."""

    def member(name: str) -> Member:
        if not canvas.is_up(name):
            return Member(name, "down")
        caption = counted(len(spread.stored[name]), "key") if name in spread.ring.everyone else "no member"
        if spread.hints[name]:
            return Member(name, caption, remark=counted(spread.hints[name], "hint"), tone="waiting")
        node, verb = spread.beats.subject if spread.beats and spread.is_moving else ("", "")
        return Member(name, caption, remark=verb if name == node else "", tone="waiting")

    return [member(name) for name in scene.moment.servers]
