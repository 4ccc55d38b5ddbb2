"""A row for each member of a group that uses the consumer protocol: its epoch, its partitions and its target."""

from __future__ import annotations

from collections.abc import Sequence

from algorithms.broker.messages.consumer_group import AWAY, ConsumerMember, partitions_of
from algorithms.broker.topics import TopicPartition
from algorithms.machine import counted
from playground.io.escaping import visible
from tui.drawing.flow import Flow
from tui.systems.broker.readers import Group, Reader

MOST_NAMED = 6
"""Longer lists of partitions are only counted."""
MOST_ROWS, NARROWEST = 6, 30
"""A narrower picture has no room for the targets, and leaves its rows to the partitions."""


def rows_of_members(group: Group, width: int) -> int:
    """The rows that `draw_members` would like in so many columns."""
    return min(MOST_ROWS, len(_plans(group))) if width >= NARROWEST else 0


def _plans(group: Group) -> list[tuple[Reader, ConsumerMember]]:
    return [(each, each.plan) for each in (*group.readers, *group.former) if each.plan is not None]


def draw_members(flow: Flow, group: Group, rows: int) -> None:
    """Draw up to `rows` rows. If not all members fit, those that have not reached their target come first."""
    colors, epoch = flow.canvas.colors, group.state.group.generation if group.state is not None else 0
    plans = _plans(group)
    has_one_topic = len({each.partition.topic for _, plan in plans for each in (*plan.target, *plan.held)}) <= 1
    if len(plans) > rows:
        plans = sorted(plans, key=lambda each: each[1].has_reached(epoch))[: max(0, rows)]
    table = [_cells(reader, plan, epoch, has_one_topic) for reader, plan in plans]
    widths = [max(map(len, column)) + 2 for column in zip(*table, strict=True)]
    if sum(widths[:-1]) - 2 > flow.canvas.width:  # The epoch matters least.
        table, widths = [(cells[0], *cells[2:]) for cells in table], [widths[0], *widths[2:]]
    for cells in table:
        flow.line()
        x, color = 0, colors.gold if cells[-1] else ""
        for cell, width in zip(cells, widths, strict=True):
            if x + len(cell) <= flow.canvas.width:
                flow.canvas.text(x, flow.y, cell, color if x else colors.text)
                flow.x = x + len(cell)
            x += width


def _cells(reader: Reader, plan: ConsumerMember, epoch: int, has_one_topic: bool) -> tuple[str, ...]:
    target = partitions_of(plan.target)
    missing = [each for each in target if each not in reader.partitions]
    surplus = [each for each in reader.partitions if each not in target]
    if surplus:
        step = f"{'gives up' if plan.revoking else 'will lose'} {_named(surplus, has_one_topic)}"
    elif missing:
        step = f"waits for {_named(missing, has_one_topic)}"
    else:
        step = "" if plan.epoch in (epoch, AWAY) else "has not heard yet"
    return (
        reader.name,
        "away" if plan.epoch == AWAY else f"epoch {plan.epoch}{', classic' if plan.protocols else ''}",
        f"has {_named(sorted(reader.partitions), has_one_topic)}",
        f"target {_named(target, has_one_topic)}",
        step,
    )


def _named(partitions: Sequence[TopicPartition], has_one_topic: bool) -> str:
    if len(partitions) > (MOST_NAMED if has_one_topic else 2):
        return counted(len(partitions), "partition")
    names = (f"p{it.partition}" if has_one_topic else f"{visible(it.topic)}/{it.partition}" for it in partitions)
    return " ".join(names) or "none"
