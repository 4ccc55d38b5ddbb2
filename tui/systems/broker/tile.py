"""The broker's tile: each partition with its leader, replicas and lag, wired to the consumer that reads it."""

from __future__ import annotations

from collections.abc import Sequence

from algorithms.broker.settings import BrokerSettings
from tui.drawing.canvas import Canvas
from tui.drawing.glyphs import Role
from tui.drawing.theme import ink
from tui.drawing.words import counted
from tui.frame.scene import Scene
from tui.systems.broker.builder import take_broker
from tui.systems.broker.frame import BrokerFrame, PartitionFace, ReplicaFace, Standing
from tui.systems.broker.replica_logs import draw_logs
from tui.systems.broker.wiring import Group, draw_reader, draw_wires, group_of, width_of_wires

LAG_SCALE = 40
"""Unread records that fill the bar, until a partition has more."""

WIRED = 35
"""A narrower tile names each partition's consumer instead of drawing wires."""

KEY = {
    "♛": "leader", "✕": "down", "~": "out of sync", "+": "copying", "-": "leaving", "╌?": "no reader", "▮": "unread",
    "□": "not replicated",
}  # fmt: skip
"""The signs that the tile explains in its last row, if they are in it."""


def draw_tile(canvas: Canvas, scene: Scene) -> None:
    """Draw one broker cluster. Internal topics are left out unless the user asks for everything."""
    broker = scene.recent(take_broker)
    topics = [each for each in broker.topics if scene.everything or not each.internal]
    partitions = [each for topic in topics for each in topic.partitions]
    if not partitions:
        canvas.centred(
            canvas.width // 2, canvas.height // 2, "No topic exists yet." if broker.known else "No broker is running."
        )
        return
    group = group_of(broker, scene)
    notes = min(3, max(0, canvas.height - len(partitions) - 1))
    rows = canvas.height - 1 - notes
    pitch = max(1, min(4, (rows + 1) // len(partitions)))
    shown = partitions if len(partitions) <= rows else partitions[: max(0, rows - 1)]
    labels = [f"p{each.number}" if len(topics) == 1 else f"{each.topic[:6]}/{each.number}" for each in shown]
    title = topics[0].topic if len(topics) == 1 else "topics"
    tallest = 2 + max(len(each.replicas) for each in partitions)
    has_logs = len(partitions) * tallest < rows
    pitch = tallest if has_logs else pitch
    _table(canvas.part(0, 0, canvas.width, rows + 1), scene, shown, labels, title, group, pitch)
    for place, partition in enumerate(shown if has_logs else ()):
        width = canvas.width - (width_of_wires(group, canvas.width > 50) + 1 if group.readers else 0)
        draw_logs(canvas.part(0, 3 + place * pitch, width, tallest - 2), partition)
    if len(shown) < len(partitions):
        canvas.text(0, rows, f"and {len(partitions) - len(shown)} more partitions")
    _notes(canvas.part(0, canvas.height - notes, canvas.width, notes), scene, broker, group)


def _table(
    canvas: Canvas, scene: Scene, partitions: Sequence[PartitionFace], labels: Sequence[str], title: str, group: Group,
    pitch: int,
) -> None:  # fmt: skip
    wired = pitch > 1 and canvas.width >= WIRED and len(group.readers) <= len(partitions)
    roomy = canvas.width > 50
    left = max(map(len, labels), default=0) + 1 + roomy
    gap = canvas.width >= WIRED
    longest = max((sum(len(each.node) + 1 + gap for each in p.replicas) for p in partitions), default=0)
    names = max((len(each.name) for each in group.readers), default=2)
    end = canvas.width - (width_of_wires(group, roomy) if wired else names + 1)
    lag_at = left + longest + 1 + roomy
    most = max(LAG_SCALE, *group.lags.values(), 0)
    heading = canvas.part(0, 0, lag_at - 1, 1)
    x = heading.fitted(0, 0, title, canvas.colors.text, bold=True)
    heading.text(x + 1, 0, "replicas" if x + 9 <= heading.width else "")
    if group.name or group.readers:
        x = canvas.right(0, group.name[:10] or "readers", canvas.colors.text, bold=True)
        canvas.part(0, 0, x - 1, 1).text(max(lag_at, min(end - 4, x - 5)), 0, "lag")
    ys = {each.name: 1 + (pitch > 2) + place * pitch for place, each in enumerate(partitions)}
    for partition, label in zip(partitions, labels, strict=True):
        y, is_led = ys[partition.name], _is_led(partition)
        canvas.text(0, y, label, canvas.colors.text if is_led else canvas.colors.vermilion, bold=not is_led)
        x = left
        for replica in sorted(partition.replicas, key=lambda each: each.standing is not Standing.LEADER):
            x = _replica(canvas, x, y, replica) + gap
        room = canvas.part(lag_at, y, end - lag_at - 1, 1)
        if trouble := _trouble(partition, scene):
            words = next((each for each in trouble if len(each) <= room.width), trouble[-1])
            room.text(0, 0, words, canvas.colors.vermilion, bold=True)
        elif partition.name in group.lags:
            _lag(room, group.lags[partition.name], most)
        elif not group.readers:
            room.fitted(0, 0, counted(max(0, partition.high_watermark), "record"))
        if not wired and (group.name or group.readers):
            draw_reader(canvas, end, y, group, partition.name)
    if wired:
        draw_wires(canvas, end, group, ys, roomy)


def _is_led(partition: PartitionFace) -> bool:
    return not partition.offline and not partition.stranded


def _trouble(partition: PartitionFace, scene: Scene) -> tuple[str, ...]:
    """Why the partition takes no writes, in ever fewer words; empty if it does."""
    settings = scene.spec.settings
    assert isinstance(settings, BrokerSettings), f"{scene.spec.name} is a broker with the settings of another kind."
    if not _is_led(partition):
        return "no leader", "stuck"
    if scene.topology.is_cut_off(partition.leader):
        return "leader cut off", "cut off", "stuck"
    is_short = partition.in_sync < min(settings.min_insync_replicas, len(partition.replicas))
    return ("too few replicas in sync", "unwritable", "too few", "stuck") if is_short else ()


def _replica(canvas: Canvas, x: int, y: int, replica: ReplicaFace) -> int:
    """One sign and the broker's name. The leader stands on its colour."""
    colors, name = canvas.colors, replica.node
    if replica.standing is Standing.LEADER:
        crown = canvas.look.glyphs.roles[Role.LEADER]
        canvas.explain(crown, colors.text, "a leader")
        return canvas.chip(x, y, name, crown, "")
    if not canvas.is_up(name):
        return canvas.name(canvas.sign(x, y, "✕", colors.vermilion, "a machine that is down"), y, name)
    if replica.adding:
        x = canvas.sign(x, y, "+", colors.bright, "a new replica that is copying the partition")
    elif replica.removing:
        x = canvas.sign(x, y, "-", colors.bright, "a replica that will go once the new one has caught up")
    elif replica.standing is not Standing.IN_SYNC:
        x = canvas.sign(x, y, "~", colors.vermilion, "a replica that is out of sync")
        return canvas.put(x, y, name, ink(colors.grey, canvas.ground, italic=True))
    else:
        x += 1
    return canvas.name(x, y, name)


def _lag(room: Canvas, lag: int, most: int) -> None:
    colors, figure = room.colors, f"{lag:>3}" if lag < 1_000 else f"{lag // 1_000}k".rjust(3)
    color = colors.mint if lag < LAG_SCALE // 4 else colors.gold if lag < LAG_SCALE else colors.vermilion
    width = min(40, room.width - 3)
    if width > 0:
        full = min(width, -(-width * lag // most))
        room.text(room.text(0, 0, "▮" * full, color), 0, "·" * (width - full), colors.faint)
        room.explain("▮", color, "lag: records that the group has not read yet")
    room.text(max(0, width), 0, figure, color if lag >= LAG_SCALE // 4 else colors.dim)


def _notes(canvas: Canvas, scene: Scene, broker: BrokerFrame, group: Group) -> None:
    """From the last row up: the group, the signs, and on request the controller."""
    colors, y = canvas.colors, canvas.height - 1
    if group.name:
        state = "rebalancing" if group.is_rebalancing else counted(len(group.readers), "consumer")
        lag = f", lag {sum(group.lags.values()):,}"
        prefix = f"group {group.name}: " if canvas.width >= WIRED else f"{group.name}: "
        x = canvas.text(0, y, prefix)
        x = canvas.text(x, y, state, colors.gold if group.is_rebalancing else colors.text, group.is_rebalancing)
        canvas.text(x, y, lag if x + len(lag) <= canvas.width else "")
        y -= 1
    elif acknowledged := sum(each.produced for each in broker.clients):
        stored = sum(max(0, each.end) for topic in broker.topics if not topic.internal for each in topic.partitions)
        canvas.fitted(0, y, f"{acknowledged:,} acknowledged, {stored:,} in the log", colors.text)
        y -= 1
    drawn, x = {sign for sign, _ in canvas.marks.legend.values()}, 0
    for sign, word in KEY.items():
        if sign in drawn and x + len(sign) + len(word) + 1 <= canvas.width:
            x = canvas.text(x, y, f"{sign} {word}  ", colors.dim)
    if scene.everything:
        controller = f"controller {broker.controller}, epoch {broker.controller_epoch}"
        canvas.fitted(0, y - 1, controller if broker.controller else "no controller")
