"""The calm picture of a replicated log: who leads, who is about to call a vote, and how long each server's log is."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import partial
from typing import NamedTuple

from algorithms.machine import counted
from tui.drawing.canvas import Canvas
from tui.drawing.theme import mix
from tui.frame.moment import timer_of
from tui.frame.scene import Scene
from tui.tiles.graph import Graph, draw_graph, fits
from tui.tiles.log_grid import IN_TRANSIT
from tui.tiles.logs import Logs
from tui.tiles.member import Member
from tui.tiles.replicas import draw_list

OVERDUE = 2
"""After so many heartbeat intervals of silence, a server misses its leader although the link is not cut."""

LOW_GRAPH, FULL_GRAPH = 8, 13
"""The rows that a graph keeps before the logs get any, and before they get a heading."""

CAPTIONED = 7
"""With more servers, the word "follower" would fill the graph."""

WIDEST = 48
"""Columns for the logs."""

WORDS = len("12 uncommitted")


class Length(NamedTuple):
    """A log's length. Its `words` go from long to short, and are news if they have a `color`."""

    entries: int
    missing: int
    open: int
    words: tuple[str, ...]
    color: str = ""


def draw_calmly(canvas: Canvas, scene: Scene, graph: Graph, logs: Callable[[], Logs]) -> None:
    """The graph above a bar for each log, or else a row for each server."""
    graph = graph._replace(members=[_calm(scene, graph, each) for each in graph.members])
    wanted = len(graph.members) + (canvas.height > FULL_GRAPH + len(graph.members))
    heights = range(min(canvas.height, max(LOW_GRAPH, canvas.height - wanted)), canvas.height + 1)
    above = next((rows for rows in heights if fits(scene, canvas.width, rows)), None)
    if above is None:
        draw_list(canvas, scene, graph, "log", lambda row, name: _draw_words(row, _length(row, logs(), name)))
        return
    has_gap = above >= FULL_GRAPH and fits(scene, canvas.width, above - 1)
    draw_graph(canvas.part(0, 0, canvas.width, above - has_gap), scene, graph)
    below = canvas.part((canvas.width - WIDEST) // 2, above, WIDEST, canvas.height)
    scene.steady(below, "panel", lambda own: _draw_logs(own, logs()))


def _calm(scene: Scene, graph: Graph, member: Member) -> Member:
    """The member without its term, and with a countdown in place of its timer while it misses a leader."""
    member = member._replace(badge="", short_badge="", badge_noun="")
    if member.tally is not None and member.tally.is_pre_vote:
        return member._replace(caption="wants to lead", sign="", tally=None)
    if member.has_answered and member.tone == "bad":  # A refusal is no fault, and red would hide the cut behind it.
        member = member._replace(tone="plain")
    if member.timer is None:
        return member
    follower = member._replace(timer=None, caption="follower" if len(graph.members) <= CAPTIONED else "")
    world = scene.world
    timer = timer_of(world.now, world.node(member.name), scene.spec.name, "election")
    if timer is None or world.node(member.name).paused:
        return follower
    leaders = (each.target for each in graph.spokes if each.source == member.name and not each.strong)
    is_led = any(not (world.node(name).paused or world.network.blocked(name, member.name)) for name in leaders)
    if is_led and timer.whole - timer.left <= OVERDUE * scene.spec.settings.heartbeat_interval:
        return follower
    return member._replace(timer=timer.fraction, countdown=max(0, timer.left))


def _length(canvas: Canvas, logs: Logs, name: str) -> Length:
    colors = canvas.colors
    log = logs.copies.get(name)
    if log is None:
        return Length(0, 0, 0, ("no log",))
    lag = logs.lag(name)
    tail = log.open_tail
    if tail > IN_TRANSIT:
        return Length(log.last, lag, tail, (f"{tail:,} {logs.terms.open}", f"{tail:,} unsure"), colors.gold)
    if lag > IN_TRANSIT:
        return Length(log.last, lag, 0, (f"{lag:,} behind", f"-{lag:,}"), colors.gold)
    if name in logs.conflicts(log.last):
        return Length(log.last, lag, 0, ("differs",), colors.vermilion)
    return Length(log.last, 0, 0, (counted(log.last, "entry", "entries"), f"{log.last:,}"))


def _draw_logs(canvas: Canvas, logs: Logs) -> None:
    """If the rows are too few, the logs without news share the first."""
    lengths = {name: _length(canvas, logs, name) for name in logs.copies}
    if not (lengths and canvas.height):
        return
    canvas.target(0, 0, canvas.width, "thing", "logs")
    rows = [[name] for name in lengths]
    if len(rows) > canvas.height:
        rows = _grouped(lengths, canvas.height)
    has_heading = canvas.height > len(rows)
    if has_heading:
        canvas.text(0, 0, "each node's copy of the log" if canvas.width > 26 else "copies of the log")
    labels = [names[0] if len(names) == 1 else f"{len(names)} logs" for names in rows]
    left = max(map(len, labels)) + 1
    words = WORDS if canvas.width > 30 else len("123 entries")
    for y, (label, names) in enumerate(zip(labels, rows, strict=True), has_heading):
        length = lengths[names[0]]
        (canvas.name if len(names) == 1 else canvas.text)(0, y, label)
        color = canvas.color_of(label) if canvas.is_up(label) else canvas.colors.grey
        _draw_bar(canvas.part(left, y, canvas.width - left - words - 1, 1), length, logs.last, color)
        _draw_words(canvas.part(canvas.width - words, y, words, 1), length)


def _grouped(lengths: dict[str, Length], most: int) -> list[list[str]]:
    """The servers whose logs are alike share a row. A single row is for those that have no news."""
    groups: dict[Sequence[str], list[str]] = {}
    for name in sorted(lengths, key=lambda name: bool(lengths[name].color)):
        length = lengths[name]
        groups.setdefault(length.words if length.color else (), []).append(name)
    return list(groups.values())[:most]


def _draw_bar(bar: Canvas, length: Length, longest: int, color: str) -> None:
    """A cell for each entry while the `longest` log fits. After that, a gap or an open tail has at least one."""
    glyphs = bar.look.glyphs
    cells = partial(_cells, scale=min(1.0, bar.width / max(1, longest)))
    whole = cells(longest)
    held = cells(length.entries)
    if length.color and length.entries < longest:
        held = min(held, whole - 1)
    unsure = min(held, cells(length.open))
    x = bar.text(0, 0, glyphs.block * (held - unsure), mix(bar.ground, color, 0.6))
    x = bar.text(x, 0, glyphs.open_block * unsure, bar.colors.gold)
    bar.text(x, 0, glyphs.missing * min(whole - held, cells(length.missing)), bar.colors.faint)
    bar.explain(glyphs.block, color, "a node's copy of the log, by its length")
    if unsure:
        bar.explain(glyphs.open_block, bar.colors.gold, "log entries that may still be lost")


def _cells(entries: int, scale: float) -> int:
    return max(1, round(entries * scale)) if entries else 0


def _draw_words(room: Canvas, length: Length) -> None:
    room.text(0, 0, next((each for each in length.words if len(each) <= room.width), ""), length.color)
