"""The table of partitions: each with its leader, its replicas and its lag, wired to the consumer that reads it."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from itertools import pairwise

from algorithms.broker.topics import TopicPartition
from algorithms.machine import counted
from playground.io.escaping import visible
from playground.status.words import they
from tui.drawing.canvas import Canvas
from tui.drawing.paper import clip
from tui.drawing.theme import ink, mix
from tui.systems.broker.partitions import Partition, draw_replica
from tui.systems.broker.readers import Group, Reader

LAG_SCALE = 40
"""Unread records that fill the bar, until a partition has more."""

WIRED = 35
"""A narrower table names each partition's consumer instead of drawing wires."""

ROOMY = 56
"""A table of so many columns shows each log's length too."""

LONGEST_GROUP = 10
"""Characters of a group's name in the heading."""
REVOKED = "a partition that no consumer reads"


def draw_table(canvas: Canvas, partitions: Sequence[Partition], group: Group, chosen: str) -> int:
    """Draw a heading and as many partitions as fit, the chosen one among them. Returns the rows used."""
    colors, is_roomy, rows = canvas.colors, canvas.width >= ROOMY, canvas.height - 1
    shown = _window(partitions, chosen, rows)
    if not shown:
        return 0
    pitch = 2 if 2 * len(shown) - 1 <= rows else 1
    topics = dict.fromkeys(each.key.topic for each in partitions)
    labels = [_label(each, len(topics) > 1, is_roomy) for each in shown]
    if len(group.readers) > len(shown):  # The notes name the others.
        group = group._replace(readers=tuple(each for each in group.readers if each.partitions))
    keys = {each.key for each in shown}
    unseen = [each for each in group.readers if each.partitions and keys.isdisjoint(each.partitions)]
    group = group._replace(readers=tuple(each for each in group.readers if each not in unseen))
    has_readers = bool(group.name or group.readers)
    is_wired = canvas.width >= WIRED and len(group.readers) <= len(shown) and (pitch > 1 or is_tidy(group))
    left, gap = max(map(len, labels)) + 1 + is_roomy, int(canvas.width >= WIRED)
    lag_at = left + max(sum(len(name) + 1 + gap for name in each.replicas) for each in shown) + 1
    lag_at += not gap and any(each.record.adding or each.record.removing for each in shown)  # A leader has two signs.
    names = max((len(each.name) for each in group.readers), default=2)
    if is_roomy:  # The group's name stands above its consumers, and must leave room for the heading of the lag.
        names = max(names, min(len(group.name), LONGEST_GROUP) - 1)
    end = canvas.width - (width_of_wires(group, is_roomy) if is_wired else names + 1) if has_readers else canvas.width
    _heading(canvas, visible(next(iter(topics))) if len(topics) == 1 else "topics", group, lag_at, end)
    ys = {each.key: 1 + place * pitch for place, each in enumerate(shown)}
    longest = max((each.log.log.end_offset for each in shown if each.log is not None), default=0)
    for partition, label in zip(shown, labels, strict=True):
        y, x = ys[partition.key], left
        ground = mix(canvas.ground, colors.bright, 0.22) if partition.name == chosen else canvas.ground
        canvas.put(0, y, label, ink(colors.vermilion if partition.trouble else colors.text, ground))
        canvas.target(0, y, canvas.width, "item", partition.name)
        for name in partition.replicas:
            x = draw_replica(canvas, x, y, partition, name) + gap
        _progress(canvas.part(lag_at, y, end - lag_at - 1, 1), partition, group, longest if is_roomy else 0)
        if has_readers and not is_wired and partition.key in group.positions:
            draw_reader(canvas, end, y, group, partition.key)
    if has_readers and is_wired:
        read = {key: y for key, y in ys.items() if key in group.positions or group.reader_of(key)}
        draw_wires(canvas, end, group, read or ys, is_roomy)
    below = pitch * (len(shown) - 1) + 2
    if len(shown) < len(partitions):
        theirs = sum(len(each.partitions) for each in unseen)
        rest = f"; {they([each.name for each in unseen], 'has', 'have')} {theirs}" if unseen else ""
        canvas.fitted(0, below, f"and {counted(len(partitions) - len(shown), 'more partition')}{rest}")
    return below + (len(shown) < len(partitions))


def _window(partitions: Sequence[Partition], chosen: str, rows: int) -> Sequence[Partition]:
    if len(partitions) <= rows:
        return partitions
    place = next((at for at, each in enumerate(partitions) if each.name == chosen), 0)
    first = max(0, place - rows + 2)
    return partitions[first : first + max(0, rows - 1)]


def _label(partition: Partition, with_topic: bool, is_roomy: bool) -> str:
    topic, number = visible(partition.key.topic), partition.key.partition
    return f"{clip(topic, 12 if is_roomy else 7)}/{number}" if with_topic else f"p{number}"


def _heading(canvas: Canvas, title: str, group: Group, lag_at: int, end: int) -> None:
    heading, colors = canvas.part(0, 0, lag_at - 1, 1), canvas.colors
    x = heading.fitted(0, 0, title, colors.text, bold=True)
    heading.text(x + 1, 0, "replicas" if x + 9 <= heading.width else "")
    if canvas.width >= ROOMY and end - lag_at > 16:
        canvas.text(lag_at, 0, "log")
        canvas.text(end - 10, 0, "end")
    if group.name or group.readers:
        x = canvas.right(0, clip(group.name, LONGEST_GROUP) or "readers", colors.text, bold=True)
        canvas.part(0, 0, x - 1, 1).text(max(lag_at, min(end - 4, x - 5)), 0, "lag")


def _progress(room: Canvas, partition: Partition, group: Group, longest: int) -> None:
    """Why the partition is stuck, or where it is going; otherwise its log, if the `longest` is given, or a bar."""
    lag, log = group.lags.get(partition.key), partition.log
    if choices := partition.trouble or _hand_over(room, group, partition.key):
        figure = f" {_figure(lag, 3).strip()}" if lag else ""  # The rows must add up to the group's lag.
        words = next((each for each in choices if len(each + figure) <= room.width), "" if lag else choices[-1])
        room.right(0, figure)
        room.text(0, 0, words, room.colors.vermilion if partition.trouble else room.colors.gold, bold=True)
    elif log is not None and longest and room.width > 15:
        _log(room, log.log.end_offset, lag, longest)
    elif lag is not None:
        _lag(room, lag, max(LAG_SCALE, *group.lags.values()))
    elif log is not None and not group.readers:
        room.fitted(0, 0, f"ends at {log.log.end_offset:,}")


def _hand_over(room: Canvas, group: Group, partition: TopicPartition) -> tuple[str, ...]:
    if (heir := group.heir_of(partition)) is None:
        return ()
    room.explain("→", room.colors.gold, "the partition changes hands: its owner must give it up first")
    owner = found.name if (found := group.owner_of(partition)) else ""
    return f"{owner or 'free'} → {heir.name}", f"{owner}→{heir.name}", f"→{heir.name}"


def _lag_color(canvas: Canvas, lag: int) -> str:
    colors = canvas.colors
    return colors.mint if lag < LAG_SCALE // 4 else colors.gold if lag < LAG_SCALE else colors.vermilion


def _figure(number: int, width: int) -> str:
    return (str(number) if number < 10**width else f"{number // 1_000}k").rjust(width)


def _lag(room: Canvas, lag: int, most: int) -> None:
    color, width = _lag_color(room, lag), room.width - 3
    if width > 0:
        full = min(width, -(-width * lag // most))
        room.text(room.text(0, 0, "▮" * full, color), 0, "·" * (width - full), room.colors.faint)
        room.explain("▮", color, "lag: records that the group has yet to read, or to read again")
    room.text(max(0, width), 0, _figure(lag, 3), color if lag >= LAG_SCALE // 4 else "")


def _log(room: Canvas, end: int, lag: int | None, longest: int) -> None:
    """A bar as long as the log, with the unread part in colour. All logs have the same scale."""
    width, color = room.width - 12, _lag_color(room, lag or 0)
    whole, unread = (-(-width * each // max(longest, width)) for each in (end, lag or 0))
    x = room.text(0, 0, "▆" * (whole - unread), mix(room.ground, room.colors.grey, 0.4))
    room.text(x, 0, "▆" * min(whole, unread), color)
    room.explain("▆", color, "lag: records that the group has yet to read, or to read again")
    room.text(width + 1, 0, _figure(end, 5))
    if lag is not None:
        room.text(width + 7, 0, _figure(lag, 5), color if lag >= LAG_SCALE // 4 else "")


def width_of_wires(group: Group, roomy: bool) -> int:
    """The columns that `draw_wires` needs."""
    names = max((len(each.name) for each in group.readers), default=2)
    return names + 2 + (4 if not roomy else 8) + (0 if is_tidy(group) else max(0, len(group.readers) - 2))


def is_tidy(group: Group) -> bool:
    """Whether each consumer reads neighbouring partitions, so that one column serves for all wires."""
    order = sorted((partition, each.name) for each in group.readers for partition in each.partitions)
    changes = sum(one[1] != other[1] for one, other in pairwise(order))
    return changes < max(1, sum(bool(each.partitions) for each in group.readers))


def draw_reader(canvas: Canvas, x: int, y: int, group: Group, partition: TopicPartition) -> None:
    """Name the consumer of one partition."""
    reader = group.reader_of(partition)
    if reader is None:
        canvas.sign(x, y, "╌?", canvas.colors.gold, REVOKED)
    else:
        x = canvas.text(x, y, "─" if canvas.is_up(reader.name) else "✕", _color(canvas, reader))
        canvas.name(x, y, reader.name)


def draw_wires(table: Canvas, left: int, group: Group, rows: Mapping[TopicPartition, int], roomy: bool) -> None:
    """Draw the consumers at the right edge, and a wire from the column `left` in the row of each partition."""
    canvas = table.part(left, 0, table.width, table.height)
    chips = canvas.width - max((len(each.name) for each in group.readers), default=2) - 2
    places, tidy = _rows_of_readers(group, rows), is_tidy(group)
    buses = {each.name: (3 if roomy else 1) + (0 if tidy else place) for place, each in enumerate(group.readers)}
    for partition, y in rows.items():
        if group.reader_of(partition) is None:
            canvas.sign(0, y, "╌?", canvas.colors.gold, REVOKED)
    wired: set[int] = set()  # A word in such a row would cut a wire, which would then seem to lead to its consumer.
    for reader in group.readers:
        ys, color = [rows[each] for each in reader.partitions if each in rows], _color(canvas, reader)
        for y in ys:
            canvas.text(0, y, "─" * buses[reader.name], color)
        if ys:
            wired.update(range(min(places[reader.name], *ys), max(places[reader.name], *ys) + 1))
            canvas.text(buses[reader.name], places[reader.name], "─" * (chips - buses[reader.name]), color)
    for reader in group.readers:  # Upright wires come second, so that they pass over the others.
        y = places[reader.name]
        _bus(canvas, buses[reader.name], [rows[each] for each in reader.partitions if each in rows], y, reader)
        canvas.chip(chips, y, reader.name)
        if canvas.is_up(reader.name) and not reader.partitions and y not in wired:
            word = "joins " if group.is_rebalancing else "idle "
            word = word if len(word) <= chips else word[:4]  # It must not cover the lag.
            canvas.text(chips - len(word), y, word, canvas.colors.gold)


JUNCTIONS = {
    (False, True, True, False): "╮", (True, False, True, False): "╯", (True, True, True, False): "┤",
    (True, True, False, True): "├", (True, True, True, True): "┼", (False, True, True, True): "┬",
    (True, False, True, True): "┴", (False, True, False, True): "╭", (True, False, False, True): "╰",
    (False, False, True, True): "─",
}  # fmt: skip
"""By the directions in which wires leave a cell: up, down, left, right."""


def _bus(canvas: Canvas, x: int, ys: list[int], own: int, reader: Reader) -> None:
    if ys:
        top, bottom = min(own, *ys), max(own, *ys)
        for y in range(top, bottom + 1):
            canvas.text(x, y, JUNCTIONS.get((y > top, y < bottom, y in ys, y == own), "│"), _color(canvas, reader))
        canvas.explain("─", canvas.colors.dim, "the wire from a partition to the consumer that reads it")


def _color(canvas: Canvas, reader: Reader) -> str:
    if not canvas.is_up(reader.name):
        return canvas.colors.vermilion
    return canvas.colors.mint if reader.is_new else canvas.colors.dim


def _rows_of_readers(group: Group, rows: Mapping[TopicPartition, int]) -> dict[str, int]:
    """Wires that share a column must not meet, so their consumers stand beside their partitions. Others are spread."""
    ys, count = sorted(rows.values()), len(group.readers)
    own = {each.name: [rows[name] for name in each.partitions if name in rows] for each in group.readers}
    if is_tidy(group) and (places := {name: (min(it) + max(it)) // 2 for name, it in own.items() if it}):
        free = [y for y in range(1, max(count, *ys) + 1) if y not in places.values()]
        free.sort(key=lambda y: not any(it and min(it) <= y <= max(it) for it in own.values()))  # A wire hides "joins".
        return places | {name: free.pop() for name in reversed(own) if name not in places}
    return {
        each.name: ys[(2 * place + 1) * len(ys) // (2 * count)] - (count < len(ys) and ys[1] - ys[0] > 1)
        for place, each in enumerate(group.readers)
    }
