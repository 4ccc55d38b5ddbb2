"""The broker as people draw it: producers on the left, a topic's partitions in the middle, consumers on the right."""

from __future__ import annotations

from collections.abc import Sequence

from algorithms.broker.topics import TopicPartition
from algorithms.machine import counted
from playground.io.escaping import visible
from playground.status.words import they
from tui.drawing.canvas import Canvas
from tui.drawing.paper import clip
from tui.drawing.theme import ink, mix
from tui.frame.scene import Scene
from tui.systems.broker.partitions import Partition, draw_copies, draw_leader, draw_replica
from tui.systems.broker.readers import Group
from tui.systems.broker.wires import (
    draw_producers,
    draw_reader,
    draw_wires,
    is_tidy,
    records_of,
    width_of_producers,
    width_of_wires,
)

MUCH_LAG = 40
"""From so many unread records on a partition's bar is red, and from a quarter of that amber."""

WIRED = 35
"""A narrower table names each partition's consumer instead of drawing wires."""

ROOMY = 56
"""A table of so many columns shows each log's length too, and marks each replica with a sign."""

UNREAD = "lag: records that the group has yet to read, or to read again"

LEAST_MIDDLE = 14
"""The producers are left out if the partitions would have fewer columns."""


def draw_table(canvas: Canvas, scene: Scene, partitions: Sequence[Partition], group: Group, chosen: str) -> int:
    """Draw a heading and as many partitions as fit, the chosen one among them. Returns the rows used."""
    is_roomy = canvas.width >= ROOMY
    records = records_of(scene, partitions)
    shown = _window(partitions, chosen, canvas.height - 1)
    if not shown:
        return 0
    pitch = 2 if 2 * len(shown) - is_roomy < canvas.height else 1
    ys = {partition.key: 1 + place * pitch for place, partition in enumerate(shown)}
    if len(group.readers) > len(shown):  # The notes name the others.
        group = group._replace(readers=tuple(reader for reader in group.readers if reader.partitions))
    unseen = [reader for reader in group.readers if reader.partitions and ys.keys().isdisjoint(reader.partitions)]
    group = group._replace(readers=tuple(reader for reader in group.readers if reader not in unseen))

    is_wired = canvas.width >= WIRED and len(group.readers) <= len(shown) and (pitch > 1 or is_tidy(group))
    names = max((len(reader.name) for reader in group.readers), default=2)
    right = (width_of_wires(group, is_roomy) if is_wired else names + 1) if group.name or group.readers else 0
    left = width_of_producers(records, canvas.width >= WIRED)
    left = left if canvas.width - left - right >= LEAST_MIDDLE else 0
    if left:
        draw_producers(canvas.part(0, 0, left, canvas.height), records, ys, canvas.width >= WIRED)
    middle = canvas.part(left, 0, canvas.width - left - right - 1, canvas.height)
    topics = dict.fromkeys(visible(partition.key.topic) for partition in partitions)
    _partitions(middle, scene, shown, group, chosen, pitch, is_roomy, has_topics=len(topics) > 1)
    _heading(canvas, left, next(iter(topics)) if len(topics) == 1 else "", has_consumers=bool(right))
    if right and is_wired:
        read = {key: y for key, y in ys.items() if key in group.positions or group.reader_of(key)}
        draw_wires(canvas.part(canvas.width - right, 0, right, canvas.height), group, read or ys, is_roomy, records)
    for key, y in ys.items() if right and not is_wired else ():
        if key in group.positions:
            draw_reader(canvas, canvas.width - right, y, group, key, records)

    below = pitch * len(shown) + 1 - (is_roomy and pitch > 1)
    if len(shown) < len(partitions):
        theirs = sum(len(reader.partitions) for reader in unseen)
        rest = f"; {they([reader.name for reader in unseen], 'has', 'have')} {theirs}" if unseen else ""
        canvas.fitted(0, below, f"and {counted(len(partitions) - len(shown), 'more partition')}{rest}")
    return below + (len(shown) < len(partitions))


def _partitions(
    canvas: Canvas, scene: Scene, shown: Sequence[Partition], group: Group, chosen: str, pitch: int, is_roomy: bool,
    has_topics: bool,
) -> None:  # fmt: skip
    """Each has its name and its unread records. Its replicas stand between those, or below, or only its leader."""
    colors = canvas.colors
    sides = [side.servers for side in scene.topology.sides]
    labels = [label_of(partition, has_topics, is_roomy) for partition in shown]
    left = bar = max(map(len, labels)) + 1
    if is_roomy:
        bar += 1 + max(sum(len(name) + 2 for name in partition.replicas) for partition in shown)
    elif pitch == 1:
        bar += 1 + max(len(name) for partition in shown for name in partition.replicas)
    longest = max((each.log.log.end_offset for each in shown if each.log is not None and is_roomy), default=0)
    if longest and canvas.width - bar > 15:
        canvas.right(0, "end   lag" if group.name or group.readers else "end      ")
    for place, (partition, label) in enumerate(zip(shown, labels, strict=True)):
        x, y = left, 1 + place * pitch
        ground = mix(canvas.ground, colors.bright, 0.22) if partition.name == chosen else canvas.ground
        canvas.target(0, y, canvas.width, "item", partition.name)
        canvas.put(0, y, label, ink(partition.color(canvas), ground))
        for name in partition.replicas if is_roomy else ():
            x = draw_replica(canvas, x, y, partition, name) + 1
        if not is_roomy and pitch == 1:
            draw_leader(canvas, x, y, partition, sides)
        _progress(canvas.part(bar, y, canvas.width, 1), partition, group, longest)
    if not is_roomy and pitch > 1:
        draw_copies(canvas.part(left if len(sides) == 1 else 0, 2, canvas.width, canvas.height), shown, sides)


def _window(partitions: Sequence[Partition], chosen: str, rows: int) -> Sequence[Partition]:
    if len(partitions) <= rows:
        return partitions
    place = next((at for at, each in enumerate(partitions) if each.name == chosen), 0)
    first = max(0, place - rows + 2)
    return partitions[first : first + max(0, rows - 1)]


def label_of(partition: Partition, with_topic: bool, is_roomy: bool) -> str:
    """`p0`, or `orders/0` among several topics."""
    topic = visible(partition.key.topic)
    number = partition.key.partition
    return f"{clip(topic, 12 if is_roomy else 7)}/{number}" if with_topic else f"p{number}"


def _heading(canvas: Canvas, left: int, topic: str, has_consumers: bool) -> None:
    """The topic's name stands above its partitions, which begin in the column `left`. Several topics have none."""
    colors = canvas.colors
    plural = "s" if canvas.width >= len("producers topic consumers") else ""
    start = canvas.text(0, 0, f"producer{plural} " if left else "")
    end = canvas.right(0, f"consumer{plural}" if has_consumers else "")
    room = canvas.part(start, 0, end - start - 1, 1)
    wordings = (f'topic "{topic}"', "topic" if left else topic) if topic else ("topics",)
    words = next((words for words in wordings if len(words) <= room.width), "")
    room.text(min(max(int(left > 0), left - start), room.width - len(words)), 0, words, colors.text, bold=True)


def _progress(room: Canvas, partition: Partition, group: Group, longest: int) -> None:
    """Why the partition is stuck, or where it is going; otherwise its log, if the `longest` is given, or a bar."""
    lag = group.lags.get(partition.key)
    log = partition.log
    if choices := partition.trouble or _hand_over(room, group, partition.key):
        figure = f" {_figure(lag, 3).strip()}" if lag else ""  # The rows must add up to the group's lag.
        words = next((each for each in choices if len(each + figure) <= room.width), "" if lag else choices[-1])
        room.right(0, figure)
        room.text(0, 0, words, room.colors.vermilion if partition.is_down else room.colors.gold, bold=True)
    elif log is not None and longest and room.width > 15:
        _log(room, log.log.end_offset, lag, longest)
    elif lag is not None:
        _lag(room, lag, max(group.lags.values()), group.reader_of(partition.key) is None)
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
    return colors.mint if lag < MUCH_LAG // 4 else colors.gold if lag < MUCH_LAG else colors.vermilion


def _figure(number: int, width: int) -> str:
    return (str(number) if number < 10**width else f"{number // 1_000}k").rjust(width)


def _lag(room: Canvas, lag: int, most: int, is_unread: bool) -> None:
    """A cell for each record, as long as the partition with the `most` has room for that."""
    least_lag = MUCH_LAG // 4 if is_unread else 0
    color = _lag_color(room, max(lag, least_lag))
    width = room.width - 3
    if width > 0:
        full = -(-width * lag // max(width, most))
        room.text(room.text(0, 0, "▮" * full, color), 0, "·" * (width - full), room.colors.faint)
        room.explain("▮", color, UNREAD)
    room.text(max(0, width), 0, _figure(lag, 3), color if lag >= MUCH_LAG // 4 else "")


def _log(room: Canvas, end: int, lag: int | None, longest: int) -> None:
    """A bar as long as the log, with the unread part in colour. All logs have the same scale."""
    width = room.width - 12
    color = _lag_color(room, lag or 0)
    whole, unread = (-(-width * each // max(longest, width)) for each in (end, lag or 0))
    x = room.text(0, 0, "▆" * (whole - unread), mix(room.ground, room.colors.grey, 0.4))
    room.text(x, 0, "▆" * min(whole, unread), color)
    room.explain("▆", color, UNREAD)
    room.text(width + 1, 0, _figure(end, 5))
    if lag is not None:
        room.text(width + 7, 0, _figure(lag, 5), color if lag >= MUCH_LAG // 4 else "")
