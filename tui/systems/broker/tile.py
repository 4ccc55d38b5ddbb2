"""The broker's picture: the table of partitions, to which a large tile adds the brokers' graph, notes and logs."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from algorithms.machine import counted
from playground.io.escaping import visible
from playground.systems.broker.state.service import BrokerState
from tui.drawing.canvas import Canvas
from tui.drawing.flow import Flow
from tui.frame.scene import Scene
from tui.systems.broker.graph import graph_of
from tui.systems.broker.key import draw_key
from tui.systems.broker.lesson_partition import draw_partition
from tui.systems.broker.lesson_topic import TopicPicture, topic_fits
from tui.systems.broker.notes import draw_notes, rows_of_members, waiting_of
from tui.systems.broker.partitions import Partition, partitions_of
from tui.systems.broker.readers import NOBODY, Group, groups_of
from tui.systems.broker.replica_logs import draw_logs, rows_of_logs
from tui.systems.broker.table import Table
from tui.tiles.graph import Graph, draw_graph, draw_strip, fits, rows_of_strip
from tui.tiles.replicas import DETAILED

PANEL = 66
"""The least columns for the partitions, if the graph stands beside them."""

FEW = 2
"""With at most so many partitions, what happens is seen in their logs, so even a small tile shows those."""

USUAL_PARTITIONS = 6
"""The table keeps a row for so many partitions, even if the notes then lack room."""
BELOW_TABLE = 3
"""Rows for the usual notes and the key."""
SHORT_TABLE = 4
"""The least rows to which the table shrinks for the sake of a partition's logs."""
LOGS = 7
"""Rows for a partition's logs with three replicas, and for the notes."""


def draw_tile(canvas: Canvas, scene: Scene) -> None:
    """Draw one broker cluster. Internal topics are left out unless the user asks for everything."""
    if _draw_for_lesson(canvas, scene):
        return
    wants_details = scene.followed is not None or scene.chosen or scene.everything
    if scene.is_calm and not wants_details and len(scene.timeline.shards) > FEW:
        scene.steady(canvas, "panel", lambda own: _panel(own, scene, is_detailed=False))
        return
    width, height = canvas.width, canvas.height
    count, graph = scene.lately(canvas, lambda: _take(canvas, scene))
    left = min(64, width - PANEL - 3, width * 2 // 5 - 3)
    above = min(height - count - LOGS - 2, height * 2 // 5 + 2)
    if scene.moment.aim.is_staged and not count and fits(scene, width, height):
        draw_graph(canvas, scene, graph)
        return
    if scene.moment.aim.is_staged and left < 36 and width >= 72:  # As in a walk, so that it keeps its shape.
        left = max(40, width * 2 // 5)
    elif scene.followed is not None and left < 36:  # The way of the request matters more than the table.
        left = width // 2 + 2 if width >= 72 else 0
        above = min(height - LOGS, 13)
        if not scene.followed.topic:  # The table shows who reads what, so it must be whole.
            above = min(above, height - min(count, LOGS) - 5)
    if left >= 36 and fits(scene, left, height):
        draw_graph(canvas.part(0, 0, left, height), scene, graph)
        panel = canvas.part(left + 3, 0, width, height)
    elif above >= 9 and fits(scene, width, above):
        draw_graph(canvas.part(0, 0, width, above - (above > 11)), scene, graph)
        panel = canvas.part(0, above, width, height)
    elif scene.is_walk or (height >= 12 and (width >= DETAILED or scene.followed is not None)):
        draw_strip(canvas.part(0, 0, width, rows_of_strip(scene)), scene, graph)
        panel = canvas.part(0, rows_of_strip(scene), width, height)
    else:
        panel = canvas
    scene.steady(panel, "panel", lambda own: _panel(own, scene, is_detailed=width >= DETAILED))


def _draw_for_lesson(canvas: Canvas, scene: Scene) -> bool:
    """Draw a simpler picture if a lesson hides the brokers or the table and it fits. Says whether it has."""
    if scene.shows("brokers") and scene.shows("table"):
        return False
    state = _state(scene)
    partitions = partitions_of(state, with_internal=False, down=scene.down)
    if scene.shows("brokers"):
        return len(partitions) == 1 and scene.followed is None and draw_partition(canvas, scene, state, partitions[0])
    if not topic_fits(canvas, partitions, with_records=scene.shows("logs")):
        return False
    TopicPicture(canvas, scene, state, partitions).draw()
    return True


def _state(scene: Scene) -> BrokerState:
    state = scene.state
    assert isinstance(state, BrokerState), f"{scene.spec.name} is a broker cluster with the state of another kind."
    return state


def _take(canvas: Canvas, scene: Scene) -> tuple[int, Graph]:
    """The number of partitions, and the graph."""
    state = _state(scene)
    count = len(state.image.partitions if scene.everything else state.partitions)
    return count, graph_of(canvas, scene, state)


def _panel(canvas: Canvas, scene: Scene, is_detailed: bool) -> None:
    """From the top: the table, the notes, one partition's logs, and the key to the signs."""
    state = _state(scene)
    width = canvas.width
    height = canvas.height
    partitions = partitions_of(state, scene.everything, scene.down)
    if not partitions:
        Flow(canvas.part(0, height // 2, width, height)).say("No topic is known.")
        return
    canvas.marks.items += [partition.name for partition in partitions]
    groups = groups_of(scene, state)
    shown = _in_full(scene, partitions, is_detailed or len(partitions) <= FEW)
    room = _share_out(canvas, scene, len(partitions), groups, shown, is_detailed)
    y = 0
    if room.table:
        listed = partitions
        if not scene.shows("status"):
            listed = [partition._replace(trouble=(), is_down=False, away=()) for partition in partitions]
        chosen = shown.name if shown and room.logs else scene.chosen
        table = Table(scene, state, listed, groups[0] if groups else NOBODY)
        y = table.draw(canvas.part(0, 0, width, room.table), chosen)
        y += draw_notes(canvas.part(0, y, width, height - y - room.logs), scene, state, partitions, groups)
    if shown is not None and room.logs:
        if y and height - y > room.logs + 1:
            y += 1
        below = canvas.part(0, y, width, max(room.logs, height - y - 1))
        y += _logs(below, scene, state, partitions, shown, groups)
    draw_key(canvas.part(0, y, width, height), scene)


class _Room(NamedTuple):
    """The most rows that the table may take, and those that are kept for the logs. With 0, a part is left out."""

    table: int
    logs: int


def _share_out(
    canvas: Canvas, scene: Scene, count: int, groups: Sequence[Group], shown: Partition | None, is_detailed: bool
) -> _Room:
    """Share the rows among the table of `count` partitions, the notes, and the logs of the partition `shown`."""
    height = canvas.height
    logs = rows_of_logs(shown) if shown is not None else 0
    if scene.followed is not None and scene.followed.topic and 0 < logs <= height:
        return _Room(table=0, logs=logs)
    group = groups[0] if groups else NOBODY
    table = min(count, USUAL_PARTITIONS) + 1
    members = rows_of_members(scene, group, canvas.width)
    notes = len(waiting_of(group, lists_members=members > 0))
    if members:  # Each group gets a row too, as far as the table leaves room.
        notes += members
        notes += max(0, min(len(groups), height - table - notes))
    if logs and scene.chosen:
        notes = 0
    if logs and (scene.chosen or (is_detailed and not members)):
        table = min(table, SHORT_TABLE)  # A small tile has the whole table already, and only a zoom has the logs.
    if table + notes + logs > height:
        logs = 0
    # More rows are kept free than the notes and logs usually need, so that the table's spacing outlasts their changes.
    spacious = height - max(notes + logs + 1, BELOW_TABLE + (LOGS + 1 if logs else 0))
    whole = min(count + 1, height - logs - max(notes, 0 if scene.is_calm else 1))
    least = min(height - logs, max(3, min(table, height - logs - notes)))
    return _Room(table=max(spacious, whole, least), logs=logs)


def _logs(
    canvas: Canvas, scene: Scene, state: BrokerState, partitions: Sequence[Partition], shown: Partition,
    groups: Sequence[Group],
) -> int:  # fmt: skip
    """The logs of the `shown` partition, and of its neighbours if there is room. Returns the rows used."""
    least = rows_of_logs(shown)
    y = 0
    spare = canvas.height - least
    partitions = [
        partition for partition in partitions if partition.key.topic == shown.key.topic
    ]  # The heading names one topic.
    if canvas.width >= DETAILED and spare > 1 and scene.shows("commit") and scene.shows("notes"):
        _about(canvas, shown, partitions)
        y = 2 if spare > 4 else 1
    rows = least + (spare > y)
    count = max(1, (canvas.height - y) // (rows + 1)) if scene.followed is None else 1
    first = partitions.index(shown) // count * count
    for partition in partitions[first : first + count]:
        draw_logs(canvas.part(0, y, canvas.width, rows), scene, state, partition, groups)
        y += rows + (spare - y > 2 or count > 1)
    return y


def _in_full(scene: Scene, partitions: Sequence[Partition], needs_one: bool) -> Partition | None:
    """The followed partition or the selected one. If the picture `needs_one` anyway, it prefers one in trouble."""
    if not scene.shows("logs"):
        return None
    named = {partition.name: partition for partition in partitions}
    followed = scene.followed if scene.followed is not None and scene.followed.topic else None
    wanted = scene.chosen if followed is None else f"{followed.topic}/{followed.partition}"
    if wanted in named or not (needs_one or followed):
        return named.get(wanted)
    ailing = [
        name
        for name, partition in named.items()
        if len(partition.record.in_sync_replicas) < len(partition.record.replicas)
    ]
    troubled = [name for name, partition in named.items() if partition.trouble]
    candidates = [name for name in troubled if not named[name].is_led] or troubled or ailing or [*named]
    if scene.memory.item not in candidates:
        scene.memory.item = candidates[0]
    return named[scene.memory.item]


def _about(canvas: Canvas, partition: Partition, of_topic: Sequence[Partition]) -> None:
    """A partition that moves has its old and its new replicas, so the topic may have no single number."""
    fewest, *_, most = sorted(len(sibling.record.replicas) for sibling in (partition, *of_topic))
    replicas = f"{f'{fewest} to ' if fewest < most else ''}{counted(most, 'replica')}"
    flow = Flow(canvas.part(0, 0, canvas.width, 1)).say(visible(partition.key.topic), canvas.colors.text, bold=True)
    which = "" if all(sibling.needs == partition.needs for sibling in of_topic) else f" in p{partition.key.partition}"
    rule = f"acks=all{which} needs {partition.needs} in sync"
    options = (f"has {replicas} per partition; {rule}", f"has {replicas}; {rule}", f"has {replicas}")
    flow.say(next((option for option in options if flow.x + len(option) <= canvas.width), ""))
