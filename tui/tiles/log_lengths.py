"""The servers' logs as bars, for a small tile: how long each is, and which is behind or has entries that may be lost.

`log_table` shows the same logs entry by entry.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from functools import partial
from typing import NamedTuple

from algorithms.machine import counted
from tui.drawing.canvas import Canvas
from tui.drawing.theme import mix
from tui.drawing.wrapping import first_fit
from tui.tiles.log_grid import IN_TRANSIT
from tui.tiles.logs import Logs

SHORTEST_BAR = 3

WIDE = 30
"""With more columns than this, the rows have a title, and room for several names."""


class Length(NamedTuple):
    """A log's length. Its `words` go from long to short, and are news if they have a `color`."""

    entries: int
    missing: int
    open: int
    words: tuple[str, ...]
    color: str = ""


class Row(NamedTuple):
    """The servers that share a bar."""

    names: list[str]
    length: Length


def draw_lengths(canvas: Canvas, logs: Logs, servers: Sequence[str]) -> None:
    """A row for each server. If they are too many, those with the same news share one, and the worst news stays."""
    has_own_rows = len(servers) <= canvas.height
    if has_own_rows:
        rows = [Row([name], _length(canvas, logs, name)) for name in servers]
    else:
        rows = _worst(canvas, _alike({name: _length(canvas, logs, name) for name in logs.copies}))
    if not rows:
        return
    is_wide = canvas.width > WIDE
    start = canvas.text(0, 0, "logs ") if has_own_rows and is_wide else 0
    names = max(map(len, servers)) + 1 if has_own_rows else len("n1 n2 n3 n4 " if is_wide else "5 logs ")
    left = start + names
    right = max(len("123 entries"), *(len(row.length.words[0]) for row in rows))
    right = min(right, canvas.width - left - SHORTEST_BAR - 1)
    for y, row in enumerate(rows):
        if len(" ".join(row.names)) < names:
            canvas.names(start, y, row.names)
        else:
            canvas.text(start, y, f"{len(row.names)} logs")
        _draw_bar(canvas.part(left, y, canvas.width - left - right - 1, 1), row.length, logs.last)
        _draw_words(canvas.part(canvas.width - right, y, right, 1), row.length)


def draw_length(row: Canvas, logs: Logs, name: str) -> None:
    """One server's log in words alone."""
    _draw_words(row, _length(row, logs, name))


def _length(canvas: Canvas, logs: Logs, name: str) -> Length:
    colors = canvas.colors
    log = logs.copies.get(name)
    if log is None:
        return Length(entries=0, missing=0, open=0, words=("no log",))
    # A log is not behind for lacking entries that may still be lost, such as those of a leader that is cut off.
    final = max(replica.last - replica.open_tail for replica in logs.copies.values())
    lag = max(0, final - log.last)
    tail = log.open_tail
    bare = f"{log.last:,}", f"{log.last // 1_000}k"  # Without room for a word, a difference would pass for a length.
    is_in_conflict = name in logs.conflicts(log.last)
    if tail > IN_TRANSIT or (tail and is_in_conflict):
        words = (f"{tail:,} {logs.terms.open}", f"{tail:,} pending", *bare)
        return Length(log.last, lag, tail, words, colors.gold)
    if lag > IN_TRANSIT:
        return Length(log.last, lag, 0, (f"{lag:,} behind", f"lag {lag:,}", *bare), colors.gold)
    if is_in_conflict:
        return Length(log.last, lag, 0, ("differs", "≠"), colors.vermilion)
    return Length(log.last, 0, 0, (counted(log.last, "entry", "entries"), *bare))


def _alike(lengths: Mapping[str, Length]) -> list[Row]:
    """The servers that have the same news, or none. Entries on their way are no news, so the shortest log counts."""
    groups: dict[tuple[str, ...], list[str]] = {}
    for name in sorted(lengths, key=lambda name: bool(lengths[name].color)):
        length = lengths[name]
        groups.setdefault(length.words if length.color else (), []).append(name)
    return [Row(names, min(lengths[name] for name in names)) for names in groups.values()]


def _worst(canvas: Canvas, rows: list[Row]) -> list[Row]:
    """As many rows as fit. If that leaves news out, the last row counts the logs that have it."""
    if len(rows) <= canvas.height:
        return rows
    rows = sorted(rows, key=lambda row: (bool(row.length.color), row.length.missing + row.length.open), reverse=True)
    if canvas.height <= 1 or not rows[canvas.height].length.color:
        return rows[: canvas.height]
    last = canvas.height - 1
    others = sum(len(row.names) for row in rows[last:] if row.length.color)
    canvas.text(0, last, f"{others} more logs differ", canvas.colors.gold)
    return rows[:last]


def _draw_bar(bar: Canvas, length: Length, longest: int) -> None:
    """A cell for each entry while the `longest` log fits. After that, a gap or an open tail has at least one."""
    glyphs = bar.look.glyphs
    color = mix(bar.ground, bar.colors.dim, 0.45)  # Quiet, or the logs would outshine the timers.
    cells = partial(_cells, scale=min(1.0, bar.width / max(1, longest)))
    whole = cells(longest)
    held = cells(length.entries)
    if length.color and length.entries < longest:
        held = min(held, whole - 1)
    elif length.entries + IN_TRANSIT >= longest > bar.width:  # Or each write would make the bars twitch.
        held = whole
    unsure = min(held, cells(length.open))
    x = bar.text(0, 0, glyphs.block * (held - unsure), color)
    x = bar.text(x, 0, glyphs.open_block * unsure, bar.colors.gold)
    bar.text(x, 0, glyphs.missing * min(whole - held, cells(length.missing)), bar.colors.faint)
    bar.explain(glyphs.block, color, "the length of a node's log")
    if unsure:
        bar.explain(glyphs.open_block, bar.colors.gold, "log entries that may still be lost")


def _cells(entries: int, scale: float) -> int:
    return max(1, round(entries * scale)) if entries else 0


def _draw_words(room: Canvas, length: Length) -> None:
    room.text(0, 0, first_fit(length.words, room.width), length.color)
