"""The broker's calm picture: a lane for each partition, from the producers past its leader and followers to its reader.

Where there is room, the row below a lane says what is unusual about it. A narrow lane has no followers, and a low
picture has its lanes side by side.
"""

from __future__ import annotations

from collections.abc import Sequence
from math import ceil
from typing import NamedTuple

from algorithms.machine import counted
from playground.io.escaping import visible
from tui.drawing.canvas import Canvas
from tui.drawing.flow import Flow
from tui.drawing.paper import clip
from tui.drawing.theme import ink, mix
from tui.drawing.wrapping import first_fit
from tui.frame.scene import Scene
from tui.systems.broker.hand_overs import HandOver, HandOvers
from tui.systems.broker.partitions import Partition, draw_plainly
from tui.systems.broker.readers import Group
from tui.systems.broker.table import MUCH_LAG, UNREAD, label_of
from tui.systems.broker.wires import LONGEST_PRODUCER, draw_record, records_of
from tui.tiles.member import draw_dim_chip

NARROWEST = len("partition leader")
WIDEST = 48
"""Columns. A longer lane would only carry the eye away from its name."""

LABEL = 2
"""The column of a partition's name. The producers' wire runs before it."""

SOME_LAG = MUCH_LAG // 8
"""Fewer unread records come and go in a healthy group."""


class Columns(NamedTuple):
    """Where the parts of a lane begin. One that is left out begins at the lane's end."""

    leader: int
    followers: int
    outlet: int
    """The wire to the reader."""
    reader: int


def draw_lanes(
    canvas: Canvas, scene: Scene, partitions: Sequence[Partition], group: Group, hand_overs: HandOvers
) -> None:
    """Fill the canvas. The lanes come first, then the producers, the rows below the lanes, and the topic's name."""
    lanes = Lanes(scene, partitions, group, hand_overs)
    spare = canvas.height - 1 - len(partitions)
    if spare < 0:
        lanes.draw_side_by_side(canvas)
        return
    canvas = canvas.part((canvas.width - WIDEST) // 2, 0, WIDEST, canvas.height)
    pitch = 2 if spare > len(partitions) else 1
    spare -= (pitch - 1) * len(partitions)
    top = 0
    if spare >= 3 and pitch > 1:
        canvas.text(0, 0, _title(partitions, canvas.width))
        top = min(2, spare - 2)
    first = top + 1 + (spare >= 6)
    rows = range(first, first + pitch * len(partitions), pitch)
    columns = lanes.columns(canvas.width)
    _draw_heading(canvas.part(0, top, canvas.width, 1), columns)
    for y, partition in zip(rows, partitions, strict=True):
        lanes.draw(canvas.part(0, y, canvas.width, pitch), columns, partition)
    lanes.draw_producers(canvas, rows)
    _draw_waiting(Flow(canvas.part(0, rows.stop + 1, canvas.width, canvas.height)), group)


class Lanes:
    """The partitions with what has changed, and with the records that are on their way."""

    def __init__(self, scene: Scene, partitions: Sequence[Partition], group: Group, hand_overs: HandOvers) -> None:
        self._partitions = partitions
        self._group = group
        self._records = records_of(scene, partitions)
        self._hand_overs = hand_overs
        has_topics = len({each.key.topic for each in partitions}) > 1
        self._labels = {each.key: label_of(each, has_topics, is_roomy=False) for each in partitions}
        self._inlet = LABEL + max(map(len, self._labels.values())) + 1
        """The column in which the wire to the leader begins."""

    def columns(self, width: int) -> Columns:
        """They leave room for a hand-over before the leader and the reader, so that nothing moves when one comes."""
        replicas = [each.record.replicas for each in self._partitions]
        broker = max(len(name) for names in replicas for name in names)
        consumer = max((len(each.name) for each in self._group.readers), default=2)
        followers = max(len("followers") - 1, (max(map(len, replicas)) - 1) * (broker + 2))
        reader = 2 * (consumer + 2) if self._group.name or self._group.readers else 0
        leader = self._inlet + broker + len(" >")
        behind = leader + broker + 2
        if behind + followers + reader > width:
            followers = 0
        if behind + reader > width:
            reader = 0
        spare = max(0, width - behind - followers - reader)
        leader = min(leader + ceil(spare / 2), width - broker - 2)
        behind = leader + broker + 2
        return Columns(
            leader=leader,
            followers=behind + (spare > 0) if followers else width,
            outlet=behind + followers + 1 if reader else width,
            reader=width - consumer - 2 if reader else width,
        )

    def draw_side_by_side(self, canvas: Canvas) -> None:
        """If the lanes do not fit even so, those with news are kept."""
        rows = max(1, canvas.height - 1)
        blocks = min(ceil(len(self._partitions) / rows), max(1, (canvas.width + 2) // (NARROWEST + 2)))
        width = min(WIDEST, (canvas.width + 2) // blocks - 2)
        shown = self._partitions
        if len(shown) > blocks * rows:
            kept = [each.key for each in sorted(shown, key=self._is_quiet)[: blocks * rows - 1]]
            shown = [each for each in shown if each.key in kept]
            canvas.text((blocks - 1) * (width + 2) + LABEL, rows, f"and {len(self._partitions) - len(shown)} more")
        else:
            rows = ceil(len(shown) / blocks)
        columns = self.columns(width)
        for place, partition in enumerate(shown):
            block, row = divmod(place, rows)
            if row == 0:
                _draw_heading(canvas.part(block * (width + 2), 0, width, 1), columns)
            self.draw(canvas.part(block * (width + 2), 1 + row, width, 1), columns, partition)

    def _is_quiet(self, partition: Partition) -> bool:
        has_changed = partition.key in self._hand_overs.leaders or partition.key in self._hand_overs.readers
        return not (has_changed or partition.is_down)

    def draw_producers(self, canvas: Canvas, rows: range) -> None:
        """Below the lanes, with one wire that leads up to all of them."""
        y = rows.stop
        if not self._records.producers or y >= canvas.height:
            return
        color = canvas.colors.faint
        for row in range(rows.start, y):
            canvas.text(0, row, "╭" if row == rows.start else "├" if row in rows else "│", color)
        x = canvas.text(0, y, "╰─", color)
        for name in self._records.producers[: (canvas.width - x - len("write")) // (LONGEST_PRODUCER + 1)]:
            x = draw_dim_chip(canvas, x, y, clip(name, LONGEST_PRODUCER)) + 1
        verb = "write" if len(self._records.producers) > 1 else "writes"
        canvas.text(x, y, first_fit((f"{verb} records ▮", verb), canvas.width - x))
        lanes = {each.key: row for each, row in zip(self._partitions, rows, strict=True)}
        for (_, key), share in self._records.inbound.items():
            if share < 0.5:
                draw_record(canvas, (0, y), 0, (0, lanes[key]), 2 * share)

    def draw(self, lane: Canvas, columns: Columns, partition: Partition) -> None:
        """One lane. If the canvas has a second row, the remarks stand there."""
        lane.target(0, 0, lane.width, "item", partition.name)
        self._draw_label(lane, partition)
        self._draw_leader(lane, columns, partition)
        _draw_followers(lane.part(columns.followers, 0, lane.width, lane.height), partition)
        if columns.reader < lane.width:
            self._draw_reader(lane, columns, partition)
        if partition.trouble:
            remarks = lane.part(LABEL, 1, lane.width, 1)
            remarks.text(0, 0, " " * remarks.width)
            remarks.text(0, 0, first_fit(partition.trouble, remarks.width), partition.color(lane))

    def _draw_label(self, lane: Canvas, partition: Partition) -> None:
        lane.text(LABEL, 0, self._labels[partition.key], partition.color(lane), bold=partition.is_down)
        if partition.is_down:
            lane.sign(LABEL - 1, 0, "✕", lane.colors.vermilion, "a partition that takes no writes")

    def _draw_leader(self, lane: Canvas, columns: Columns, partition: Partition) -> None:
        wire = lane.part(self._inlet, 0, columns.leader - self._inlet, 1)
        hand_over = self._hand_overs.leaders.get(partition.key)
        if hand_over is not None:
            wire = _draw_former(wire, hand_over)
            lane.text(columns.leader - len("new l"), 1, "new leader", lane.colors.sky)
        if partition.is_down and lane.height == 1:
            wire.text(0, 0, first_fit(partition.trouble, wire.width), lane.colors.vermilion)
        else:
            arriving = (2 * share - 1 for (_, key), share in self._records.inbound.items() if key == partition.key)
            _draw_wire(wire, [share for share in arriving if share >= 0], partition.is_down)
        if partition.record.leader:
            lane.chip(columns.leader, 0, partition.record.leader)
        else:
            lane.text(columns.leader, 0, "none", lane.colors.vermilion)

    def _draw_reader(self, lane: Canvas, columns: Columns, partition: Partition) -> None:
        colors = lane.colors
        wire = lane.part(columns.outlet, 0, columns.reader - columns.outlet, 1)
        reader = self._group.reader_of(partition.key)
        if reader is None and partition.key not in self._group.positions:
            return  # The group has not subscribed to this topic.
        hand_over = self._hand_overs.readers.get(partition.key)
        if hand_over is not None:
            wire = _draw_former(wire, hand_over)
        if reader is None:
            lane.right(0, "none", colors.gold)
        else:
            leaving = self._records.outbound.get((reader.name, partition.key))
            is_stopped = partition.is_down or not lane.is_up(reader.name)
            _draw_wire(wire, [] if leaving is None or is_stopped else [leaving], is_stopped)
            if hand_over is None:
                draw_dim_chip(lane, columns.reader, 0, reader.name)
            else:
                lane.chip(columns.reader, 0, reader.name)
        lag = self._group.lags.get(partition.key, 0)
        if lag >= SOME_LAG or (lag and reader is None):
            pile = "▮" * min(lag, wire.width - 1)
            wire.text(0, 0, pile, colors.gold)
            wire.explain("▮", colors.gold, UNREAD)
            _remark_at_the_end(lane, columns, f"{lag:,} unread", colors.dim)
        elif hand_over is not None:
            _remark_at_the_end(lane, columns, "new reader", colors.sky)


def _title(partitions: Sequence[Partition], width: int) -> str:
    """It tells these partitions from that of a network."""
    topics = list(dict.fromkeys(visible(each.key.topic) for each in partitions))
    parts = counted(len(partitions), "partition")
    if len(topics) > 1:
        return first_fit((f"{len(topics)} topics, in {parts}",), width)
    return first_fit((f'topic "{topics[0]}", in {parts}', f"one topic, in {parts}"), width)


def _draw_heading(row: Canvas, columns: Columns) -> None:
    end = row.text(0, 0, "partition")
    end = row.text(max(end + 1, columns.leader - 1), 0, "leader")
    if columns.followers < row.width:
        row.text(max(end + 1, columns.followers + 1), 0, "followers")
    if columns.reader < row.width:
        row.right(0, "reader")


def _draw_wire(wire: Canvas, shares: Sequence[float], is_stopped: bool) -> None:
    """With a record at each of these shares of its length."""
    length = wire.width - 1
    if is_stopped:
        wire.text(0, 0, "╌" * length, mix(wire.ground, wire.colors.vermilion, 0.6))
    else:
        wire.text(0, 0, "─" * length, wire.colors.faint)
    for share in shares if length > 0 else ():
        draw_record(wire, (0, 0), 0, (length - 1, 0), share)


def _draw_former(wire: Canvas, hand_over: HandOver) -> Canvas:
    """Write `n3 ▸` at the wire's end, where it points at the successor. Returns what is left of the wire."""
    pointer = wire.look.glyphs.pointer
    former = hand_over.former
    wordings = (f"{former} {pointer} ", f"{former} {pointer}")
    words = first_fit(wordings, wire.width) or f"{former}{pointer}"
    start = max(0, wire.width - len(words))
    wire.put(start, 0, words, ink(wire.colors.bright, wire.look.tint(wire.ground, wire.colors.sky, 0.3), bold=True))
    wire.explain(pointer, wire.colors.bright, "a partition has changed hands since your faults began")
    return wire.part(0, 0, start, 1)


def _draw_followers(room: Canvas, partition: Partition) -> None:
    followers = [name for name in partition.record.replicas if name != partition.record.leader]
    x = 0
    for name in followers:
        room.ailment(x, 0, name)
        x = draw_plainly(room, x + 1, 0, partition, name) + 1
    if late := [name for name in followers if room.is_up(name) and name not in partition.record.in_sync_replicas]:
        why = "out of reach" if all(name in partition.out_of_reach for name in late) else "out of sync"
        room.text(1, 1, first_fit((f"{' '.join(late)} {why}", why), room.width - 1))


def _remark_at_the_end(lane: Canvas, columns: Columns, words: str, color: str) -> None:
    """It replaces the remark on the followers, which would run into it."""
    lane.text(columns.followers, 1, " " * lane.width)
    lane.right(1, words, color)


def _draw_waiting(flow: Flow, group: Group) -> None:
    """The consumers that have no lane."""
    idle = [each.name for each in group.readers if not each.partitions]
    why = "waiting for partitions" if group.is_rebalancing else "idle: no partition left"
    for names, words in ((idle, why), (group.outsiders, "outside the group")):
        if names:
            flow.line(2).say(f"{' '.join(names)} {words}", flow.canvas.colors.gold)
