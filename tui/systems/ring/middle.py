"""The words in the middle of the ring: its keys and their copies, or what is going on."""

from __future__ import annotations

from collections import Counter
from itertools import product

from rich.cells import cell_len

from algorithms.machine import counted
from playground.systems.ring.movement import copies_of
from tui.drawing.canvas import Canvas
from tui.drawing.paper import clip
from tui.frame.scene import Scene
from tui.systems.ring.change import Move, countdown_of
from tui.systems.ring.frame import KeyFace
from tui.systems.ring.spread import Spread, circle_of
from tui.tiles.band import Oval
from tui.tiles.labels import LONGEST, Labels

Wordings = tuple[tuple[str, ...], ...]
"""Several ways to say it, each as its lines. The longest is first."""


def draw_middle(canvas: Canvas, oval: Oval, labels: Labels, wordings: Wordings, color: str = "") -> bool:
    """Draw the first wording for which the labels leave room, with a gap on both sides. Returns whether one fits."""
    for lines in wordings:
        if max(map(cell_len, lines)) > 2 * oval.across - 6 or len(lines) > max(2, oval.down - 7):
            continue
        for gap, drop, shift in product((1, 0), (0, -1, 1, -2, 2), (0, 1, -1, 2, -2)):
            middle = canvas.width // 2 + shift
            top = (canvas.height - len(lines) + 1) // 2 + drop
            rows = [(canvas.start_of(middle, cell_len(each)), y, each) for y, each in enumerate(lines, top)]
            is_inside = not drop or abs(drop) + len(lines) <= oval.down - 8
            if is_inside and all(labels.is_free(x - gap, y, cell_len(text) + 2 * gap) for x, y, text in rows):
                for x, y, text in rows:
                    canvas.text(x - 1, y, f" {text} ", color or (canvas.colors.text if y == top else ""))
                return True
    return False


def wordings_of(scene: Scene, spread: Spread, move: Move, key: KeyFace | None, is_crowded: bool) -> Wordings:
    """A calm ring leaves a countdown to its tile, and a rebalance to its lines and bars."""
    followed = scene.followed
    if followed is not None and followed.key and key is not None:
        return (followed.label, f"hash at {key.place:.0%}"), (clip(followed.label, 7),)
    if not scene.is_calm and (countdown := countdown_of(scene, spread)) and scene.shows("captions"):
        node = clip(countdown.node, LONGEST)
        left = f"in {countdown.seconds} s"
        return (f"removing {node} {left}",), (f"removing {node}", left), ("removing", f"{node} {left}")
    if spread.is_moving and scene.is_calm and move.transfer.receivers:
        return ()
    if spread.is_moving:
        what = " ".join(spread.beats.subject if spread.beats else ()).strip() or "rebalance"
        count = f"{move.arrived:,} of {move.total:,}"
        counts = (what, count, "copies arrived"), (what, f"{count} copies"), (what, count)
        return (*counts, (what,)) if move.total else ((what,),)
    if not scene.shows("statistics"):
        return ()
    return scene.cached("counts", (spread, is_crowded), lambda: _counts(scene, spread, is_crowded))


def _counts(scene: Scene, spread: Spread, is_crowded: bool) -> Wordings:
    """The keys and their copies. A copy on a node that is no replica of its key is counted apart."""
    count = f"{len(spread.keys):,}{'+' if spread.is_sample else ''}"
    noun = "key" if count == "1" else "keys"
    keys = f"{count} {noun}"
    shortest = (keys,), (count, noun)
    held, extra = spread.copies()
    each = min(spread.settings.n, len(spread.new.nodes))
    is_whole = held == each * len(spread.keys) > each
    copies = copies_of(held)
    if any(name in spread.idle for name in spread.new.nodes):
        return (keys, f"{held:,} of {copies_of(each * len(spread.keys))}", "on running nodes"), *shortest
    if extra:
        return (keys, copies, f"{extra:,} more to delete"), (copies, f"{extra:,} to delete"), *shortest
    if is_whole:
        copies = f"{copies_of(each)} each"
    if scene.is_calm:
        return (keys, copies), *shortest
    if is_crowded:  # Not all tokens are named, so they cannot be counted on the ring.
        tokens = counted(len(spread.new.bounds), "token")
        return (keys, copies, tokens), (keys, tokens), *shortest
    per_node, *others = {*Counter(circle_of(spread.new).owners).values()} or {0}
    if is_whole and per_node > 1 and not others:  # Why each node is on the ring several times.
        return (keys, copies, f"{per_node} tokens per node"), (keys, copies), *shortest
    return (keys, copies), *shortest
