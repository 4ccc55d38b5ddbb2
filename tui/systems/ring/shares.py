"""The figures of the ring's picture: the copies on each node, and what a change has moved."""

from __future__ import annotations

from algorithms.machine import counted
from tui.drawing.canvas import Canvas
from tui.frame.scene import Scene
from tui.systems.ring.spread import Spread
from tui.tiles.member import Member

COLUMN = 17
"""The least columns for one node's share with its bar."""

MOST_ROWS = 6


def rows_of_shares(scene: Scene, width: int) -> int:
    """The height of `draw_shares`."""
    return min(MOST_ROWS, -(-len(scene.moment.servers) // _columns(width)))


def _columns(width: int) -> int:
    return 2 if width > 2 * COLUMN else 1


def draw_shares(canvas: Canvas, scene: Scene, spread: Spread) -> None:
    """The copies that each node holds. After a change: those that it had, and those that it has in the end."""
    names, columns = scene.moment.servers, _columns(canvas.width)
    rows, width = min(canvas.height, -(-len(names) // columns)), (canvas.width + 2) // columns
    shares = spread.movement.shares if spread.movement is not None else ()
    most = max(1, *spread.held.values(), *(each.before for each in shares))
    for place, name in enumerate(names[: rows * columns]):
        cell = canvas.part(place // rows * width, place % rows, width - 2, 1)
        if place == rows * columns - 1 < len(names) - 1:
            cell.text(0, 0, f"and {len(names) - place} more")
            break
        x = cell.name(0, 0, name) + 1
        words, color = _figure(canvas, scene, spread, name)
        room = cell.width - x - 9
        if room >= 3:
            hue = canvas.color_of(name) if canvas.is_up(name) else canvas.colors.faint
            full = round(room * spread.held[name] / most)
            cell.text(cell.text(x, 0, "▆" * full, hue), 0, "▁" * (room - full), canvas.colors.line)
            cell.explain("▆", hue, "the copies of keys that a node holds")
            x += room + 1
        cell.fitted(x, 0, words if len(words) <= cell.width - x else _short(words), color)


def _short(words: str) -> str:
    return f"+{words.split()[0]}" if "hint" in words else words.removesuffix(" keys")


def _figure(canvas: Canvas, scene: Scene, spread: Spread, name: str) -> tuple[str, str]:
    """The most important fact about a node, and its colour."""
    colors = canvas.colors
    if not canvas.is_up(name):
        return "down", colors.vermilion
    if scene.topology.is_cut_off(name):
        return "cut off", colors.vermilion
    if spread.hints[name]:
        canvas.explain(
            f"+{spread.hints[name]}", colors.gold, "hints: writes that a node keeps for a replica that it cannot reach"
        )
        return counted(spread.hints[name], "hint"), colors.gold
    shares = spread.movement.shares if spread.movement is not None and not spread.is_sample else ()
    if share := next((each for each in shares if each.node == name), None):
        change = f"{share.before:>3}→{share.after}"
        meaning = "a node's copies before and after the latest join or leave, without keys written since"
        canvas.explain(change.strip(), colors.text, meaning)
        return change, colors.text
    return f"{spread.held[name]:>3,} key{'' if spread.held[name] == 1 else 's'}", colors.dim


def draw_moved(canvas: Canvas, spread: Spread) -> None:
    """The copies that the latest change moves, beside those that hash mod n would move."""
    movement, colors, has_rival = spread.movement, canvas.colors, spread.has_rival
    if movement is None or not movement.copies or not canvas.height:
        return
    whole, moved = movement.copies, movement.moved
    if canvas.height < 2 or not has_rival:
        verb = "move" if spread.is_moving else "moved"
        other = f" (hash mod n: {movement.by_modulo})" if has_rival else ""
        shortest = f"{moved} {verb}{other.replace('hash ', '')}"
        options = (f"{moved} of {whole} copies {verb}{other}", f"{moved} copies {verb}{other}", shortest)
        text = next((each for each in options if len(each) <= canvas.width), options[-1])
        canvas.fitted(0, canvas.height - 1, text, colors.text)
        canvas.explain("mod n", colors.text, "the copies that would move if keys were placed by hash mod n")
        return
    rows = (("this ring", moved, colors.mint), ("hash mod n", movement.by_modulo, colors.gold))
    for y, (label, count, color) in enumerate(rows, canvas.height - 2):
        figure = f" {count:>{len(str(whole))}} of {whole} {'copies move' if canvas.width > 35 else 'move'}"
        canvas.text(0, y, label, colors.text)
        canvas.text(canvas.bar(11, y, max(0, canvas.width - 11 - len(figure)), count / whole, color), y, figure)


def members_of(canvas: Canvas, scene: Scene, spread: Spread) -> list[Member]:
    """The servers for the graph, each with its copies, and with its hints or its part in a move."""
    old, new = ([each.name for each in members] for members in (spread.ring.members, spread.after))

    def member(name: str) -> Member:
        if not canvas.is_up(name):
            return Member(name, "down")
        caption = counted(spread.held[name], "key") if name in old or name in new else "no member"
        if spread.hints[name]:
            return Member(name, caption, remark=counted(spread.hints[name], "hint"), tone="waiting")
        if (name in old) != (name in new):
            return Member(name, caption, remark="joins" if name in new else "leaves", tone="waiting")
        return Member(name, caption)

    return [member(name) for name in scene.moment.servers]
