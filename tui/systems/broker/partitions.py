"""The partitions of a broker cluster as its picture shows them: the newest metadata, with the offsets of the logs."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from algorithms.broker.metadata import PartitionRecord
from algorithms.broker.replica import Replica
from algorithms.broker.topics import INTERNAL, TopicPartition
from playground.status.state import WHOLE
from playground.systems.broker.state.service import BrokerState
from tui.drawing.canvas import Canvas
from tui.drawing.glyphs import Role
from tui.drawing.theme import ink
from tui.systems.broker.words import place
from tui.tiles.member import WALL

LEADS = "a name on its colour: the replica that leads its partition"


class Partition(NamedTuple):
    """`log` is the leader's replica, or the longest one that runs; None if none does."""

    record: PartitionRecord
    log: Replica | None
    needs: int
    """The in-sync replicas without which it refuses writes with acks=all."""
    trouble: tuple[str, ...]
    """Why writers cannot rely on it, in ever fewer words; empty if they can."""
    is_led: bool
    """Whether the broker that the metadata name acts as the leader. Only then does it wear the crown."""
    is_down: bool
    """Whether the service's state counts it among those that take no writes."""
    out_of_reach: tuple[str, ...]
    """The followers that run, and that its running leader cannot talk to."""

    @property
    def key(self) -> TopicPartition:
        """The topic and the number."""
        return self.record.partition

    @property
    def name(self) -> str:
        """`orders/0`."""
        return place(self.record.partition)

    @property
    def replicas(self) -> list[str]:
        """The leader comes first."""
        return sorted(self.record.replicas, key=lambda name: name != self.record.leader)

    def color(self, canvas: Canvas) -> str:
        """The colour of its name and of its `trouble`."""
        if self.is_down:
            return canvas.colors.vermilion
        return canvas.colors.gold if self.trouble else canvas.colors.text


def partitions_of(state: BrokerState, with_internal: bool) -> list[Partition]:
    """In the order of their creation, those of internal topics last."""
    records = [each for key, each in state.image.partitions.items() if with_internal or key.topic not in INTERNAL]
    records.sort(key=lambda each: each.partition.topic in INTERNAL)
    down = state.down_shards(is_read=False)
    return [_partition(state, each, is_down=WHOLE in down or place(each.partition) in down) for each in records]


def _partition(state: BrokerState, record: PartitionRecord, is_down: bool) -> Partition:
    key = record.partition
    leader = record.leader
    copies = {name: each.replicas[key] for name, each in state.states.items() if key in each.replicas}
    log = copies.get(leader) or max(copies.values(), key=lambda each: each.log.end_offset, default=None)
    needs = state.needed(record)
    trouble: tuple[str, ...] = ()
    is_led = state.acts_as_leader(record)
    if zombie := state.zombies.get(key):
        trouble = (f"{zombie} leads on, but is fenced", f"{zombie} leads on", "fenced")
    elif not is_led:  # A new leader hears of it a moment after the controller's decision.
        is_new = state.servers.runs(leader) and leader not in (*state.restarting, *state.gone)
        trouble = (f"{leader} takes over", "new leader", "new") if is_new else ("no leader", "stuck")
    elif not state.servers.runs(leader):
        why = "disk full" if state.servers.is_out_of_space(leader) else "paused"
        trouble = (f"leader {state.servers.trouble(leader)}", why, "stuck")
    elif awaited := " ".join(state.awaited(record)):
        trouble = (f"new records wait for {awaited}", f"waits for {awaited}", f"needs {awaited}", "stuck")
    elif (count := len(record.in_sync_replicas)) < needs:
        trouble = ("too few replicas in sync", f"only {count} in sync", f"{count} in sync", f"{count} synced", "stuck")
    running = filter(state.servers.runs, record.replicas) if state.servers.runs(leader) else ()
    return Partition(
        record=record,
        log=log,
        needs=needs,
        trouble=trouble,
        is_led=is_led,
        is_down=is_down,
        out_of_reach=tuple(name for name in running if not state.servers.talk(leader, name)),
    )


def draw_replica(canvas: Canvas, x: int, y: int, partition: Partition, name: str) -> int:
    """A sign and the broker's name. The leader stands on its colour."""
    colors = canvas.colors
    record = partition.record
    move = "+" if name in record.adding else "-" if name in record.removing else ""
    if move:
        canvas.explain(move, colors.bright, f"a replica that a reassignment {'adds' if move == '+' else 'takes away'}")
    if name == record.leader and partition.is_led:
        crown = canvas.look.glyphs.roles[Role.LEADER]
        canvas.explain(crown, colors.text, "the leader of a partition")
        return canvas.chip(x, y, name, crown + move, "")
    if (name in record.in_sync_replicas or not canvas.is_up(name)) and canvas.ailment(x, y, name):
        return canvas.name(x + 1, y, name)
    if move:
        x = canvas.text(x, y, move, colors.bright)
    elif name not in record.in_sync_replicas:
        x = canvas.sign(x, y, "~", colors.vermilion, "a replica that does not count as in sync")
        return canvas.put(x, y, canvas.whole(x, name), ink(colors.grey, canvas.ground, italic=True))
    else:
        x += 1
    return canvas.name(x, y, name)


def draw_plainly(canvas: Canvas, x: int, y: int, partition: Partition, name: str) -> int:
    """The broker's name alone: on its colour if it leads, and grey unless it is in sync."""
    if name == partition.record.leader and partition.is_led:
        style = ink(canvas.colors.ink, canvas.color_of(name), bold=True, underline=canvas.look.monochrome)
        canvas.explain(name, style, LEADS)
    elif name in partition.record.in_sync_replicas or not canvas.is_up(name):
        return canvas.name(x, y, name)
    else:
        style = ink(canvas.colors.grey, canvas.ground, italic=True)
        canvas.explain(name, style, "a replica that does not count as in sync")
    canvas.target(x, y, len(name), "node", name)
    return canvas.put(x, y, canvas.whole(x, name), style)


def draw_leader(canvas: Canvas, x: int, y: int, partition: Partition, sides: Sequence[Sequence[str]]) -> None:
    """The leader alone, before a wall if the replicas are on several `sides`."""
    x = draw_plainly(canvas, x, y, partition, partition.record.leader) if partition.is_led else x
    if sum(any(name in side for name in partition.replicas) for side in sides) > 1:
        canvas.sign(x, y, "╳", canvas.colors.vermilion, WALL)


def draw_copies(canvas: Canvas, partitions: Sequence[Partition], sides: Sequence[Sequence[str]]) -> None:
    """Each partition's replicas in every second row, on their `sides` of a wall that is straight if there is room."""
    table = [[[name for name in each.record.replicas if name in side] for side in sides] for each in partitions]
    widths = [max(len(" ".join(names)) for names in column) for column in zip(*table, strict=True)]
    is_straight = sum(widths) + 3 * (len(sides) - 1) <= canvas.width
    for y, partition, row in zip(range(0, canvas.height, 2), partitions, table, strict=False):
        x = 0
        for number, (names, width) in enumerate(zip(row, widths, strict=True)):
            start = x = canvas.sign(x, y, "╳", canvas.colors.vermilion, WALL) + is_straight if number else x
            for name in names:
                x = draw_plainly(canvas, x, y, partition, name) + 1
            x = start + width + 1 if is_straight else max(start, x - 1)
