"""The wires from the producers to the partitions and on to the consumers, and the records that travel along them."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from itertools import pairwise
from math import inf
from typing import NamedTuple

from algorithms.broker.topics import TopicPartition
from playground.systems.broker.narration.event_log import BrokerLog
from tui.drawing.canvas import Canvas
from tui.drawing.paper import clip
from tui.frame.scene import Scene
from tui.systems.broker.partitions import Partition
from tui.systems.broker.readers import Group, Reader

NO_READER = "-"

FLIGHT = 0.7
"""Seconds for which a record is shown on a wire. In truth it crosses too fast to be seen."""

UNSEEN_FLIGHT = 175_000
"""The virtual time that this takes at the usual pace (us), for what a jump has passed."""

LONGEST_PRODUCER = 6
"""Characters of a producer's name."""

Shares = Mapping[tuple[str, TopicPartition], float]
"""By client and partition: how much of its way a record has covered."""


class Records(NamedTuple):
    """Who writes, and the records that have just been written and read."""

    producers: Sequence[str]
    inbound: Shares
    outbound: Shares


def records_of(scene: Scene, partitions: Sequence[Partition]) -> Records:
    """A record is read a moment after it is written. It is shown on its way out once it has been shown arriving.

    The picture is later than the records, so those of a partition that has gone down since are left out.
    """
    log = scene.log
    assert isinstance(log, BrokerLog), f"{scene.spec.name} is a broker cluster with the log of another kind."
    flowing = {each.key for each in partitions if not each.is_down}

    def share(at: int) -> float:
        age = scene.time.age(at)
        return age / FLIGHT if age < inf else (scene.world.now - at) / UNSEEN_FLIGHT

    inbound = {way: done for way, at in log.written.items() if way[1] in flowing and (done := share(at)) < 1}
    outbound = {way: done for way, at in log.read.items() if way[1] in flowing and 0 <= (done := share(at) - 1) < 1}
    return Records(sorted(log.producers), inbound, outbound)


def draw_record(canvas: Canvas, start: tuple[int, int], bus: int, end: tuple[int, int], share: float) -> None:
    """Its way leads to the right, along the column `bus`, and to the right again."""
    (left, first) = start
    (right, last) = end
    way = [(x, first) for x in range(left, bus)]
    way += [(bus, y) for y in range(first, last, 1 if last > first else -1)]
    way += [(x, last) for x in range(bus, right + 1)]
    canvas.sign(*way[int(share * len(way))], "▮", canvas.colors.bright, "records that were just written or read")


def width_of_producers(records: Records, has_chips: bool) -> int:
    """The columns that `draw_producers` needs."""
    names = max((min(LONGEST_PRODUCER, len(name)) for name in records.producers), default=0)
    return names and names + (6 if has_chips else 2)


def draw_producers(canvas: Canvas, records: Records, rows: Mapping[TopicPartition, int], has_chips: bool) -> None:
    """Fill the canvas's width with the producers, and one bus that leads from them to the row of each partition."""
    ys = sorted(rows.values())
    bus = canvas.width - (3 if has_chips else 2)
    names = records.producers[: len(ys)]
    color = canvas.colors.dim
    places = {name: ys[(2 * place + 1) * len(ys) // (2 * len(names))] for place, name in enumerate(names)}
    for y in range(ys[0], ys[-1] + 1):
        junction = JUNCTIONS.get((y > ys[0], y < ys[-1], y in places.values(), y in ys), "│")
        if y in ys and has_chips:
            junction += "─"
        canvas.text(bus, y, junction, color)
    for name, y in places.items():
        canvas.text(0, y, "─" * bus, color)
        x = (canvas.chip if has_chips else canvas.name)(0, y, clip(name, LONGEST_PRODUCER))
        for partition, goal in rows.items():
            if (share := records.inbound.get((name, partition))) is not None:
                draw_record(canvas, (x, y), bus, (bus + has_chips, goal), share)


def width_of_wires(group: Group, roomy: bool) -> int:
    """The columns that `draw_wires` needs."""
    names = max((len(each.name) for each in group.readers), default=2)
    return names + 2 + (4 if not roomy else 8) + (0 if is_tidy(group) else max(0, len(group.readers) - 2))


def is_tidy(group: Group) -> bool:
    """Whether each consumer reads neighbouring partitions, so that one column serves for all wires."""
    order = sorted((partition, each.name) for each in group.readers for partition in each.partitions)
    changes = sum(one[1] != other[1] for one, other in pairwise(order))
    return changes < max(1, sum(bool(each.partitions) for each in group.readers))


def draw_reader(canvas: Canvas, x: int, y: int, group: Group, partition: TopicPartition, records: Records) -> None:
    """Name the consumer of one partition."""
    reader = group.reader_of(partition)
    if reader is None:
        canvas.text(x, y, NO_READER)
    else:
        canvas.text(x, y, "─" if canvas.is_up(reader.name) else "✕", _color(canvas, reader))
        canvas.name(x + 1, y, reader.name)
        if (reader.name, partition) in records.outbound and canvas.is_up(reader.name):
            draw_record(canvas, (x, y), x, (x, y), 0)


def draw_wires(canvas: Canvas, group: Group, rows: Mapping[TopicPartition, int], roomy: bool, records: Records) -> None:
    """Draw the consumers at the right edge, and a wire from the left edge in the row of each partition."""
    chips = canvas.width - max((len(each.name) for each in group.readers), default=2) - 2
    places = _rows_of_readers(group, rows)
    tidy = is_tidy(group)
    buses = {each.name: (3 if roomy else 1) + (0 if tidy else place) for place, each in enumerate(group.readers)}
    for partition, y in rows.items():
        if group.reader_of(partition) is None:
            canvas.text(0, y, NO_READER)
    wired: set[int] = set()  # A word in such a row would cut a wire, which would then seem to lead to its consumer.
    for reader in group.readers:
        ys = [rows[each] for each in reader.partitions if each in rows]
        color = _color(canvas, reader)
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
        for partition in reader.partitions if canvas.is_up(reader.name) else ():
            if partition in rows and (share := records.outbound.get((reader.name, partition))) is not None:
                draw_record(canvas, (0, rows[partition]), buses[reader.name], (chips - 1, y), share)


JUNCTIONS = {
    (False, True, True, False): "╮", (True, False, True, False): "╯", (True, True, True, False): "┤",
    (True, True, False, True): "├", (True, True, True, True): "┼", (False, True, True, True): "┬",
    (True, False, True, True): "┴", (False, True, False, True): "╭", (True, False, False, True): "╰",
    (False, False, True, True): "─",
}  # fmt: skip
"""By the directions in which wires leave a cell: up, down, left, right."""


def _bus(canvas: Canvas, x: int, ys: list[int], own: int, reader: Reader) -> None:
    if ys:
        top = min(own, *ys)
        bottom = max(own, *ys)
        for y in range(top, bottom + 1):
            canvas.text(x, y, JUNCTIONS.get((y > top, y < bottom, y in ys, y == own), "│"), _color(canvas, reader))
        canvas.explain("─", canvas.colors.dim, "the wire from a partition to the consumer that reads it")


def _color(canvas: Canvas, reader: Reader) -> str:
    if not canvas.is_up(reader.name):
        return canvas.colors.vermilion
    return canvas.colors.mint if reader.is_new else canvas.colors.dim


def _rows_of_readers(group: Group, rows: Mapping[TopicPartition, int]) -> dict[str, int]:
    """Wires that share a column must not meet, so their consumers stand beside their partitions. Others are spread."""
    ys = sorted(rows.values())
    count = len(group.readers)
    own = {each.name: [rows[name] for name in each.partitions if name in rows] for each in group.readers}
    if is_tidy(group) and (places := {name: (min(it) + max(it)) // 2 for name, it in own.items() if it}):
        free = [y for y in range(1, max(count, *ys) + 1) if y not in places.values()]
        free.sort(key=lambda y: not any(it and min(it) <= y <= max(it) for it in own.values()))  # A wire hides "joins".
        return places | {name: free.pop() for name in reversed(own) if name not in places}
    return {
        each.name: ys[(2 * place + 1) * len(ys) // (2 * count)] - (count < len(ys) and ys[1] - ys[0] > 1)
        for place, each in enumerate(group.readers)
    }
