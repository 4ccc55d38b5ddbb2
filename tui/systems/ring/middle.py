"""The words in the middle of the ring: its keys and their copies, or what is going on."""

from __future__ import annotations

from collections import Counter
from functools import lru_cache
from itertools import product

from rich.cells import cell_len

from algorithms.machine import counted
from playground.systems.ring import MembershipChange, copies_of
from tui.drawing.canvas import Canvas
from tui.drawing.paper import clip
from tui.frame.scene import Scene
from tui.systems.ring.move import Move, countdown_of
from tui.systems.ring.spread import Spread, circle_of
from tui.systems.ring.values import KeyFace
from tui.tiles.band import Oval
from tui.tiles.labels import LONGEST, Labels

Wordings = tuple[tuple[str, ...], ...]
"""Several ways to say it, each as its lines. The longest is first."""

NUDGES = tuple(product((1, 0), (0, -1, 1, -2, 2), (0, 1, -1, 2, -2)))
"""How the words make way for labels, the best first: free columns beside them, rows down, and columns right."""


def draw_middle(canvas: Canvas, oval: Oval, labels: Labels, wordings: Wordings, color: str = "") -> bool:
    """Draw the first wording for which the band and the labels leave room. Returns whether one fits."""
    rows = _placed(oval, labels, wordings)
    for number, (x, y, text) in enumerate(rows):
        canvas.text(x, y, text, color or (canvas.colors.dim if number else canvas.colors.text))
    return bool(rows)


@lru_cache(maxsize=8)
def _placed(oval: Oval, labels: Labels, wordings: Wordings) -> list[tuple[int, int, str]]:
    """The column, row and text of each line. `labels` counts by identity, and is made anew when the ring changes."""
    canvas = labels.canvas
    for lines, (gap, drop, shift) in product(wordings, NUDGES):
        if max(map(cell_len, lines)) > _room(oval, len(lines) + 2 * abs(drop)):
            continue
        middle = canvas.width // 2 + shift
        top = (canvas.height - len(lines) + 1) // 2 + drop
        rows = [(canvas.start_of(middle, cell_len(text)), y, text) for y, text in enumerate(lines, top)]
        if all(labels.is_free(x - gap, y, cell_len(text) + 2 * gap) for x, y, text in rows):
            return rows
    return []


def _room(oval: Oval, rows: int) -> int:
    """The columns for so many rows of words. A larger ring keeps them further from its band."""
    columns = oval.room(rows)
    return columns - max(2, columns // 5)


def wordings_of(scene: Scene, spread: Spread, move: Move, key: KeyFace | None, is_crowded: bool) -> Wordings:
    """The first that applies: a followed request, a countdown, a rebalance, or the number of keys."""
    followed = scene.followed
    if followed is not None and followed.key and key is not None:
        return (followed.label, f"hash at {key.place:.0%}"), (clip(followed.label, 7),)
    if (countdown := countdown_of(scene, spread)) and scene.shows("captions"):
        node = clip(countdown.node, LONGEST)
        left = f"in {countdown.seconds} s"
        return (f"removing {node} {left}",), (f"removing {node}", left), ("removing", f"{node} {left}")
    if spread.is_moving:
        return _progress(spread, move, scene.is_calm)
    if not scene.shows("statistics"):
        return ()
    if move.is_shown and spread.beats is not None and spread.moves and not spread.has_few_keys:
        return _result(spread.beats, spread.has_rival and not scene.is_calm)
    return scene.cached("counts", (spread, is_crowded), lambda: _counts(scene, spread, is_crowded))


def _progress(spread: Spread, move: Move, is_calm: bool) -> Wordings:
    node, verb = spread.beats.subject if spread.beats else ("", "")
    what = f"{node} {verb}" if node else "rebalance"
    if not move.total:
        return ((what,),)
    count = f"{move.arrived:,} of {move.total:,}"
    brief = (what, count, "moved"), (count, "moved"), (what,)
    # The band is thick during a move, and would touch the noun in a small ring. The tile's line has the noun too.
    return brief if is_calm else ((what, count, "replicas moved"), *brief)


def _result(beats: MembershipChange, has_rival: bool) -> Wordings:
    """The share of the copies that a rebalance has moved, and the share that hash mod n would have moved."""
    node, verb = beats.subject
    what = {"joins": f"{node} joined", "leaves": f"{node} removed"}.get(verb, "rebalanced")
    own, rival = beats.percentages()
    moved = f"{own} moved"
    alone = (what, f"{own} of replicas moved"), (what, f"{own} of data", "moved"), (what, moved), (moved,)
    if not has_rival:
        return alone
    return (
        (what, f"{own} of replicas moved", f"hash mod n: {rival}"),
        (what, moved, f"hash mod n: {rival}"),
        (what, moved, f"mod n: {rival}"),
        *alone,
    )


def _counts(scene: Scene, spread: Spread, is_crowded: bool) -> Wordings:
    """The keys and their copies. A copy on a node that is no replica of its key is counted apart."""
    count = f"{len(spread.keys):,}{'+' if spread.is_sample else ''}"
    noun = "key" if count == "1" else "keys"
    keys = f"{count} {noun}"
    shortest: Wordings = (keys,), (count, noun)
    held, extra = spread.copies()
    replication_factor = min(spread.settings.n, len(spread.new.nodes))
    is_whole = held == replication_factor * len(spread.keys) > replication_factor
    copies = copies_of(held)
    if any(name in spread.idle for name in spread.new.nodes):
        wanted = replication_factor * len(spread.keys)
        running = keys, f"{held:,} of {copies_of(wanted)}", "on running nodes"
        return running, (keys, f"{held:,}/{copies_of(wanted)}", "on running nodes"), *shortest
    if scene.is_calm and not scene.topology.is_whole:  # The line counts the copies that are together.
        return shortest
    if extra:
        return (keys, copies, f"{extra:,} more to delete"), (copies, f"{extra:,} to delete"), *shortest
    if is_whole:
        copies = f"{copies_of(replication_factor)} each"
        shortest = (keys, copies_of(replication_factor), "each"), *shortest
    if scene.is_calm:
        return (keys, copies), *shortest
    if is_crowded:  # Not all tokens are named, so they cannot be counted on the ring.
        tokens = counted(len(spread.new.bounds), "token")
        return (keys, copies, tokens), (keys, tokens), *shortest
    per_node, *others = {*Counter(circle_of(spread.new).owners).values()} or {0}
    if is_whole and per_node > 1 and not others:  # Why each node is on the ring several times.
        return (keys, copies, f"{per_node} tokens per node"), (keys, copies), *shortest
    return (keys, copies), *shortest
