"""A single partition for a lesson: its brokers and clients, above each replica's records in words."""

from __future__ import annotations

from collections.abc import Iterable
from functools import partial

from rich.cells import cell_len

from algorithms.broker.commands import ProduceRecord
from algorithms.broker.records import RecordBatch
from algorithms.machine import Record
from playground.systems.broker import BrokerState
from tui.drawing.canvas import Canvas
from tui.drawing.glyphs import Role
from tui.drawing.theme import ink
from tui.frame.scene import Scene
from tui.systems.broker.lesson_topic import in_words, record_words
from tui.systems.broker.partitions import Partition
from tui.tiles.graph import Graph, Spoke
from tui.tiles.member import Member
from tui.tiles.replicas import draw_with_graph


def draw_partition(canvas: Canvas, scene: Scene, state: BrokerState, partition: Partition) -> bool:
    """Draw the picture if it fits, and say whether it does."""
    record = partition.record
    followers = filter(canvas.is_up, record.in_sync_replicas) if partition.is_led else ()
    graph = Graph(
        members=[_member(canvas, state, partition, name) for name in scene.moment.servers],
        spokes=[Spoke(name, record.leader) for name in followers],
        clients=(),
        written=_written,
    )
    rows = len(record.replicas)
    draw_logs = partial(_draw_logs, scene=scene, state=state, partition=partition)
    return draw_with_graph(canvas, scene, graph, draw_logs, rows, is_long=True)


def _member(canvas: Canvas, state: BrokerState, partition: Partition, name: str) -> Member:
    record = partition.record
    crown = canvas.look.glyphs.roles[Role.LEADER]
    if name not in state.states:
        return Member(name, "stopped" if canvas.is_up(name) else "down")
    if name not in record.replicas:
        return Member(name, "no replica" if state.states[name].is_broker else "controller")
    if name == state.zombies.get(partition.key):
        return Member(name, "old leader", crown, "a leader", ill=True)
    if name == record.leader and partition.is_led:
        return Member(name, "leader", crown, "a leader", loud=True)
    return Member(name, "in sync") if name in record.in_sync_replicas else Member(name, "out of sync", ill=True)


def _written(request: Record) -> str:
    return record_words(request.key, request.value) if isinstance(request, ProduceRecord) else ""


def _log_in_words(batches: Iterable[RecordBatch], with_epochs: bool) -> dict[int, str]:
    """The records of a log, by their offsets."""
    return {
        offset: f"{words}, epoch {batch.partition_leader_epoch}" if with_epochs else words
        for batch in batches
        if not batch.control
        for offset, words in in_words(batch)
    }


def _own_watermark(state: BrokerState, partition: Partition, name: str) -> int | None:
    """The high watermark as this broker knows it; None if it has no running replica."""
    replica = state.states[name].replicas.get(partition.key) if name in state.states else None
    return replica.high_watermark if replica is not None else None


def _draw_logs(canvas: Canvas, scene: Scene, state: BrokerState, partition: Partition) -> None:
    """A row for each replica, and a column for each of the newest offsets.

    A selected partition also shows its leader epochs and high watermarks, unless they are hidden.
    """
    is_selected = scene.chosen == partition.name
    colors = canvas.colors
    logs = {}
    for name in sorted(partition.record.replicas):
        batches = state.batches(partition.key, name)[-canvas.width :]
        logs[name] = _log_in_words(batches, with_epochs=is_selected and scene.shows("terms"))
    offsets = sorted({offset for log in logs.values() for offset in log})
    widths = {offset: max(cell_len(log.get(offset, "")) for log in logs.values()) + 3 for offset in offsets}
    label = f"p{partition.key.partition} on "
    left = len(label) + max(map(len, logs)) + 2
    while widths and left + sum(widths.values()) > canvas.width:
        del widths[min(widths)]
    for y, (name, log) in enumerate(logs.items()):
        canvas.name(canvas.text(0, y, label), y, name)
        if not log:
            canvas.text(left, y, "empty")
        elif min(log) not in widths:
            canvas.text(left - 1, y, canvas.look.glyphs.ellipsis)
        style = ink(colors.ink, canvas.color_of(name) if canvas.is_up(name) else colors.grey)
        watermark = _own_watermark(state, partition, name) if is_selected and scene.shows("commit") else None
        x = left
        for offset, width in widths.items():
            if offset in log:
                canvas.put(x, y, f" {log[offset]} ", style)
            x += width
            if offset + 1 == watermark:
                canvas.sign(x - 1, y, "┃", colors.bright, "this replica's high watermark")
