"""The module `tui.tiles.calm_consensus` of release 1.1.0, which draws the leader, countdowns and log lengths."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from functools import partial
from typing import NamedTuple

from algorithms.machine import counted
from tui.drawing.canvas import Canvas
from tui.drawing.theme import mix
from tui.drawing.wrapping import first_fit
from tui.frame.moment import timer_of
from tui.frame.scene import Scene
from tui.tiles.graph import Graph, draw_graph, fits
from tui.tiles.log_grid import IN_TRANSIT
from tui.tiles.logs import Logs
from tui.tiles.member import Member
from tui.tiles.replicas import draw_list

OVERDUE = 2
"""After so many heartbeat intervals of silence, a server misses its leader although the link is not cut."""

LOW_GRAPH, FULL_GRAPH = 7, 12
"""The rows that a graph keeps before the logs get any, and before they get more than `FEW_LOGS`."""

FEW_LOGS, MOST_LOGS = 2, 4
"""Rows for the logs, with their heading. They depend on the size alone, so that the graph stays in place."""

CAPTIONED = 7
"""With more servers, the word "follower" would fill the graph."""

WIDEST = 48
"""Columns for the logs."""

SHORTEST_BAR = 3


class Length(NamedTuple):
    """A log's length. Its `words` go from long to short, and are news if they have a `color`."""

    entries: int
    missing: int
    open: int
    words: tuple[str, ...]
    color: str = ""


def draw_calmly(canvas: Canvas, scene: Scene, graph: Graph, logs: Callable[[], Logs]) -> None:
    """The graph above the lengths of the logs, or else a row for each server."""
    graph = graph._replace(members=[_calm(scene, graph, member) for member in graph.members])
    wanted = min(MOST_LOGS, max(FEW_LOGS, canvas.height - FULL_GRAPH))
    heights = range(min(canvas.height, max(LOW_GRAPH, canvas.height - wanted)), canvas.height + 1)
    above = next((rows for rows in heights if fits(scene, canvas.width, rows)), None)
    if above is None:
        draw_list(canvas, scene, graph, "log", lambda row, name: _draw_words(row, _length(row, logs(), name)))
        return
    has_gap = above > FULL_GRAPH and fits(scene, canvas.width, above - 1)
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
    leaders = (spoke.target for spoke in graph.spokes if spoke.source == member.name and not spoke.strong)
    is_led = any(not (world.node(name).paused or world.network.blocked(name, member.name)) for name in leaders)
    if is_led and timer.whole - timer.left <= OVERDUE * scene.timeline.spec.settings.heartbeat_interval:
        return follower
    return member._replace(timer=timer.fraction, countdown=max(0, timer.left))


def _length(canvas: Canvas, logs: Logs, name: str) -> Length:
    colors = canvas.colors
    log = logs.copies.get(name)
    if log is None:
        return Length(entries=0, missing=0, open=0, words=("no log",))
    # A log is not behind for lacking entries that may still be lost, such as those of a leader that is cut off.
    final = max(replica.last - replica.open_tail for replica in logs.copies.values())
    lag = max(0, final - log.last)
    tail = log.open_tail
    is_in_conflict = name in logs.conflicts(log.last)
    if tail > IN_TRANSIT or (tail and is_in_conflict):
        return Length(log.last, lag, tail, (f"{tail:,} {logs.terms.open}", f"{tail:,} pending"), colors.gold)
    if lag > IN_TRANSIT:
        return Length(log.last, lag, 0, (f"{lag:,} behind", f"lag {lag:,}", f"-{lag:,}"), colors.gold)
    if is_in_conflict:
        return Length(log.last, lag, 0, ("differs",), colors.vermilion)
    return Length(log.last, 0, 0, (counted(log.last, "entry", "entries"), f"log: {log.last:,}", f"{log.last:,}"))


def _draw_logs(canvas: Canvas, logs: Logs) -> None:
    """A row for the logs without news, and one for each kind of news. If room is short, the worst news stays."""
    rows = _alike({name: _length(canvas, logs, name) for name in logs.copies})
    has_heading = canvas.height > len(rows) > 0
    if len(rows) > canvas.height:
        rows.sort(key=lambda row: (bool(row[1].color), row[1].missing + row[1].open), reverse=True)
        if canvas.height > 1 and rows[canvas.height][1].color:
            others = sum(len(names) for names, length in rows[canvas.height - 1 :] if length.color)
            canvas.text(0, canvas.height - 1, f"{others} more logs differ", canvas.colors.gold)
            del rows[canvas.height - 1 :]
    if has_heading:
        canvas.text(0, 0, "copies of the log")
    is_wide = canvas.width > 30
    left = len("n1 n2 n3 n4 " if is_wide else "5 logs ")
    right = max(len("123 entries"), *(len(length.words[0]) for _, length in rows)) if rows else 0
    right = min(right, canvas.width - left - SHORTEST_BAR - 1)
    for y, (names, length) in enumerate(rows, has_heading):
        if len(" ".join(names)) < left:
            canvas.names(0, y, names)
        elif is_wide and len(names) == len(logs.copies) < 10:  # Not "all nodes": a new node has no log yet.
            canvas.text(0, y, f"all {len(names)} logs")
        else:
            canvas.text(0, y, f"{len(names)} logs")
        _draw_bar(canvas.part(left, y, canvas.width - left - right - 1, 1), length, logs.last)
        _draw_words(canvas.part(canvas.width - right, y, right, 1), length)


def _alike(lengths: Mapping[str, Length]) -> list[tuple[list[str], Length]]:
    """The servers that have the same news, or none. Entries on their way are no news, so the shortest log counts."""
    groups: dict[tuple[str, ...], list[str]] = {}
    for name in sorted(lengths, key=lambda name: bool(lengths[name].color)):
        length = lengths[name]
        groups.setdefault(length.words if length.color else (), []).append(name)
    return [(names, min(lengths[name] for name in names)) for names in groups.values()]


def _draw_bar(bar: Canvas, length: Length, longest: int) -> None:
    """A cell for each entry while the `longest` log fits. After that, a gap or an open tail has at least one."""
    glyphs = bar.look.glyphs
    color = bar.colors.sky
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
    room.text(0, 0, first_fit(length.words, room.width), length.color)
