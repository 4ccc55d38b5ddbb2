"""A topic without its brokers, for a lesson: the producer, a row of records for each partition, and who reads it."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from rich.cells import cell_len
from rich.style import Style

from algorithms.broker.groups.group import REBALANCING
from algorithms.broker.records import RecordBatch
from playground.io import visible
from playground.systems.broker import BrokerState
from tui.drawing.canvas import Canvas
from tui.drawing.glyphs import Role
from tui.drawing.paper import clip
from tui.drawing.theme import ink, mix
from tui.drawing.wrapping import first_fit
from tui.frame.scene import Scene
from tui.systems.broker.hand_overs import former_reader
from tui.systems.broker.partitions import Partition
from tui.systems.broker.readers import EMPTY_GROUP, Group, clients_of, groups_of
from tui.systems.broker.replica_logs import Copy
from tui.tiles.member import draw_dim_chip
from tui.tiles.traffic import carried, draw_carrier

WIDEST = 100
LABEL = 11
"""The column of a partition's name. The producer and its wires stand before it."""
RECORDS = LABEL + 4
NARROWEST = 40
ROOMY = 60
AFTER_RECORDS = (9, 19)
"""Columns of the wire and of the readers, in a picture that is `ROOMY`."""
AFTER_FEW_RECORDS = (3, 9)
"""Columns of the wire and of the readers, in a narrower picture."""
AFTER_WORDS = (4, 12)
LONGEST_RECORD = 16
BELOW = 3
"""Rows below the partitions, for the consumers without one and for the coordinator."""
STANDINGS = {"": "open", "ABORT": "aborted", "COMMIT": ""}
"""What is said of a transaction's records, by its marker."""


class _Entry(NamedTuple):
    """A record in words, or the marker that ends a transaction."""

    offset: int
    words: str
    standing: str
    """`marker`, `open` or `aborted`; empty for a record that every consumer may read."""


def topic_fits(canvas: Canvas, partitions: Sequence[Partition], *, with_records: bool = True) -> bool:
    """Whether there is room for each partition. Several topics can be drawn only without their records."""
    topics = {partition.key.topic for partition in partitions}
    if not topics or (len(topics) > 1 and with_records):
        return False
    return canvas.width >= NARROWEST and canvas.height > len(partitions) + BELOW


class TopicPicture:
    """Records count as read if the first group has read them. The readers of other groups are only named."""

    def __init__(self, canvas: Canvas, scene: Scene, state: BrokerState, partitions: Sequence[Partition]) -> None:
        self._scene = scene
        self._state = state
        self._partitions = partitions
        self._group, *self._others = sorted(groups_of(scene, state), key=lambda group: not group.name) or [EMPTY_GROUP]
        below = BELOW if scene.shows("sessions") else 1
        pitch = min(4, (canvas.height - 1 - below) // len(partitions))
        first = 2 if canvas.height > 1 + pitch * len(partitions) + below else 1
        self._rows = range(first, first + pitch * len(partitions), pitch)
        height = self._rows.stop + below
        self._canvas = canvas.part((canvas.width - WIDEST) // 2, (canvas.height - height) // 2, WIDEST, height)
        self._has_words = not scene.shows("table") and pitch >= 3 and first == 2
        """Whether each record is written out, which takes a row above it and one below."""
        self._wire, readers = AFTER_RECORDS if canvas.width >= ROOMY else AFTER_FEW_RECORDS
        if self._has_words:
            self._wire, readers = AFTER_WORDS
        self._readers = self._canvas.width - readers
        """The column of the readers."""

    def draw(self) -> None:
        canvas = self._canvas
        if self._scene.shows("logs"):
            canvas.fitted(LABEL, 0, f'topic "{visible(self._partitions[0].key.topic)}"')
            self._draw_producer()
        if self._group.name and self._scene.shows("statistics"):
            name = self._group.name
            canvas.text(self._readers, 0, first_fit((f'group "{name}"', name), canvas.width - self._readers))
        for y, partition in zip(self._rows, self._partitions, strict=True):
            lane = canvas.part(0, y, canvas.width, self._rows.step)
            lane.text(
                LABEL,
                0,
                f"p{partition.key.partition}",
                partition.color(lane) if self._scene.shows("status") else lane.colors.text,
                bold=True,
            )
            room = lane.part(RECORDS, 0, self._readers - self._wire - RECORDS, lane.height)
            if not self._scene.shows("logs"):
                lane.text(0, 0, clip(visible(partition.key.topic), LABEL - 1).rjust(LABEL - 1))
                used = self._draw_target(room, partition)
            elif not self._has_words:
                used = self._draw_records(room, partition)
            else:
                used = self._draw_contents(room, partition)
                self._draw_brokers(canvas.part(RECORDS + 1, y - 1, canvas.width, 1), partition)
            self._draw_readers(lane, partition, RECORDS + used + 1)
        self._draw_unassigned()
        if self._scene.shows("sessions"):
            self._draw_coordinator(canvas.part(0, canvas.height - 1, canvas.width, 1))

    def _draw_producer(self) -> None:
        canvas = self._canvas
        rows = self._rows
        views = clients_of(self._scene)
        producers = sorted(name for name, view in views.items() if view.produced_records or view.transaction)
        if not producers:
            return
        x = LABEL - 4
        middle = (rows[0] + rows[-1]) // 2
        for y in range(rows[0], rows[-1] + 1):
            if y in rows:
                corner = "─" if len(rows) == 1 else {rows[0]: "╭", rows[-1]: "╰"}.get(y, "├")
                canvas.text(x, y, f"{corner}─{canvas.look.glyphs.arrow}", canvas.colors.faint)
            else:
                canvas.text(x, y, "┤" if y == middle else "│", canvas.colors.faint)
        canvas.text(0, middle, "─" * x, canvas.colors.faint)
        for y, name in enumerate(producers, middle):
            draw_dim_chip(canvas, 0, y, clip(name, x - 2))

    def _draw_target(self, room: Canvas, partition: Partition) -> int:
        """Name the member that is meant to get the partition and does not read it yet. Returns the columns used."""
        heir = self._group.heir_of(partition.key)
        if heir is None or heir.name == _reader(self._group, partition):
            return 0
        return room.text(1, 0, f"meant for {heir.name}", room.colors.gold)

    def _draw_records(self, room: Canvas, partition: Partition) -> int:
        """The newest records by their offsets, and below them how many are unread. Returns the columns used."""
        colors = room.colors
        group = self._group
        start, end = self._state.ends.get(partition.key, (0, 0))
        position = max(start, group.positions.get(partition.key, start))
        digits = max(2, len(str(end)))
        offsets = range(max(start, end - room.width // (digits + 1)), end)
        for place, offset in enumerate(offsets):
            room.put(1 + place * (digits + 1), 0, f"{offset:>{digits}}", _look(room, offset < position))
        used = 1 + len(offsets) * (digits + 1) if offsets else _draw_no_records(room, partition)
        x = 1
        committed = group.committed.get(partition.key)
        if committed is not None and self._scene.shows("commit"):
            if offsets.start <= committed <= end:
                room.sign((committed - offsets.start) * (digits + 1), 0, "┃", colors.mint, "the committed offset")
            x = room.text(x, 1, f"committed {committed}", colors.mint) + 2
        if position < end:
            words = first_fit((f"{end - position:,} unread",), room.width - x)
            room.text(max(x, used - 1 - len(words)), 1, words, colors.gold)
        return used

    def _draw_contents(self, room: Canvas, partition: Partition) -> int:
        """The newest records in words above their offsets. Returns the columns used."""
        position = self._group.positions.get(partition.key, 0)
        batches = self._state.batches(partition.key, partition.replicas[0])
        records = list(_entries(batches[-room.width :]))
        while sum(cell_len(entry.words) + 1 for entry in records) > room.width:
            del records[0]
            room.text(0, 0, room.look.glyphs.ellipsis)
        x = 1 if records else _draw_no_records(room, partition)
        styles = {
            "marker": ink(room.colors.bright, room.ground, bold=True),
            "aborted": ink(room.colors.ink, room.colors.vermilion),
        }
        for offset, words, standing in records:
            if standing != "marker":
                room.text(x, 1, first_fit((standing or f"offset {offset}", str(offset)), cell_len(words)))
            x = room.put(x, 0, words, styles.get(standing, _look(room, offset < position))) + 1
        return x

    def _draw_brokers(self, row: Canvas, partition: Partition) -> None:
        x = row.text(0, 0, "kept on  ")
        for name in partition.record.replicas:
            leads = len(partition.replicas) > 1 and partition.is_led and name == partition.record.leader
            x = row.chip(x, 0, name, f" {row.look.glyphs.roles[Role.LEADER]}" if leads else " ") + 1

    def _draw_readers(self, lane: Canvas, partition: Partition, start: int) -> None:
        """Their wire begins in the column `start`."""
        colors = lane.colors
        x = self._readers
        readers = [name for group in (self._group, *self._others) if (name := _reader(group, partition))]
        if not readers:
            lane.text(x, 0, "nobody" if self._group.name else "")
            return
        wire = "─" * (x - start - 2) + lane.look.glyphs.arrow
        if not lane.is_up(readers[0]) or lane.is_paused(readers[0]):
            wire = "╌" * len(wire)
            color = colors.vermilion
            remark = "paused" if lane.is_up(readers[0]) else "down"
        elif former := former_reader(self._scene, self._group, partition.key, readers[0]):
            remark = f"was {former}'s"
            color = colors.gold
        else:
            remark = ""
            color = colors.faint
        lane.text(start, 0, wire, color)
        for name in readers:
            x = draw_dim_chip(lane, x, 0, name) + 1
        lane.text(x, 0, first_fit((remark,), lane.width - x), color)

    def _draw_unassigned(self) -> None:
        """The consumers that no lane leads to."""
        canvas = self._canvas
        group = self._group
        members = [consumer.name for consumer in group.readers]
        busy = [_reader(group, partition) for partition in self._partitions]
        views = clients_of(self._scene)
        consumers = [name for name, view in views.items() if view.consumer_state and view.group == group.name]
        idle = [name for name in consumers if name in members and name not in busy]
        outside = [name for name in consumers if name not in members]
        y = self._rows[-1] + min(2, self._rows.step)
        for names, words in ((idle, "waiting" if group.is_rebalancing else "idle"), (outside, "not a member")):
            if names:
                x = min(self._readers, canvas.width - len(words) - sum(len(name) + 3 for name in names))
                for name in names:
                    x = draw_dim_chip(canvas, x, y, name) + 1
                canvas.text(x, y, words)
                y += 1

    def _draw_coordinator(self, row: Canvas) -> None:
        """With the message between it and a consumer that is spoken of."""
        scene = self._scene
        known = self._group.state
        if known is None:
            return
        left = row.text(row.chip(0, 0, known.coordinator) + 1, 0, "coordinator") + 1
        for flight in scene.flights():
            label = carried(scene, flight)
            if label is not None and known.coordinator in (flight.source, flight.target):
                is_answer = flight.source == known.coordinator
                if len(label) + 4 > self._readers - left:  # The message matters more than the word.
                    left = len(known.coordinator) + 3
                wire = row.part(left, 0, self._readers - 1 - left, 1)
                wire.text(0, 0, "─" * wire.width, row.colors.gold)
                label = clip(label, wire.width - 3)
                draw_carrier(wire, (wire.width - len(label) - 3) // 2, 0, label, "→" if is_answer else "←", flight)
                draw_dim_chip(row, self._readers, 0, flight.target if is_answer else flight.source)
                return


def _draw_no_records(room: Canvas, partition: Partition) -> int:
    """Explain why a row has no records, and return the columns used. Only a leader knows that a partition is empty."""
    if partition.is_led:
        return room.text(1, 0, "empty", room.colors.faint)
    return room.text(1, 0, "unavailable", room.colors.vermilion)


def _look(canvas: Canvas, is_read: bool) -> Style:
    colors = canvas.colors
    if is_read:
        return ink(colors.dim, mix(canvas.ground, colors.text, 0.14))
    return ink(colors.ink, colors.gold, bold=True, underline=canvas.look.monochrome)


def _entries(batches: Sequence[RecordBatch]) -> Iterator[_Entry]:
    """The records and markers at the end of a log."""
    if not batches:
        return
    log = Copy(batches, batches[0].base_offset, batches[-1].next_offset)
    for batch in batches:
        if batch.control:
            yield _Entry(batch.base_offset, batch.control, "marker")
            continue
        standing = STANDINGS[log.verdict(batch)] if batch.is_transactional else ""
        for offset, words in in_words(batch):
            yield _Entry(offset, words, standing)


def in_words(batch: RecordBatch) -> Iterator[tuple[int, str]]:
    """The offset of each record, with its key and its value."""
    for delta, record in zip(batch.offset_deltas or range(len(batch.records)), batch.records, strict=True):
        yield batch.base_offset + delta, record_words(record.key, record.value)


def record_words(key: object, value: object) -> str:
    """`Sue buys`."""
    return clip(visible(" ".join(str(field) for field in (key, value) if field is not None)), LONGEST_RECORD)


def _reader(group: Group, partition: Partition) -> str:
    """Who reads the partition, or has just been given it. A lesson often stops before the news has arrived."""
    if reader := group.reader_of(partition.key):
        return reader.name
    if group.state is None or group.state.group.state in REBALANCING:
        return ""
    return next(
        (member.client for member in group.state.group.members.values() if partition.key in member.assignment), ""
    )
