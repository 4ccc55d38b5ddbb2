"""The rows below the table of partitions: the groups, their members, and the open transactions."""

from __future__ import annotations

from collections.abc import Sequence

from algorithms.broker.messages.consumer_group import AWAY, ConsumerMember, partitions_of
from algorithms.broker.topics import TopicPartition
from algorithms.broker.transactions.transaction import TransactionState
from algorithms.machine import counted
from playground.io.escaping import visible
from playground.systems.broker.state.service import BrokerState
from tui.drawing.canvas import Canvas
from tui.drawing.flow import Flow
from tui.frame.scene import Scene
from tui.systems.broker.partitions import Partition
from tui.systems.broker.readers import NOBODY, Group, Reader, clients_of

OPEN = {"Ongoing": "open", "PrepareCommit": "commits", "PrepareAbort": "aborts"}
"""The states in which a transaction holds consumers back."""
MOST_NAMED = 6
"""Longer lists of partitions are only counted."""
MOST_ROWS = 6
"""The most rows for a group's members."""
NARROWEST = 30
"""A narrower picture has no room for the targets, and leaves its rows to the partitions."""


def waiting_of(group: Group, lists_members: bool) -> list[tuple[Sequence[str], str]]:
    """The consumers that stand in no partition's row, with the reason. A list of members says that by itself."""
    idle = [
        consumer.name for consumer in group.readers if not consumer.partitions and not (lists_members and consumer.plan)
    ]
    why = "joining: no partition yet" if group.is_rebalancing else "idle: no partition left"
    return [(names, words) for names, words in ((idle, why), (group.outsiders, "outside the group")) if names]


def draw_notes(
    canvas: Canvas, scene: Scene, state: BrokerState, partitions: Sequence[Partition], groups: Sequence[Group]
) -> int:
    """Fill the rows from the top, with the most important first. Returns the rows used."""
    flow = Flow(canvas)
    group = groups[0] if groups else NOBODY
    for waiting, why in waiting_of(group, lists_members=rows_of_members(scene, group, canvas.width) > 0):
        names = " ".join(f"{it} (down)" if it in state.world.nodes and not canvas.is_up(it) else it for it in waiting)
        words = why if len(names + why) < canvas.width else why.partition(":")[0]
        flow.line().say(f"{names} {words}", canvas.colors.gold)
    if not scene.is_calm:
        _details(flow, scene, state, partitions, groups)
    return min(canvas.height, canvas.height - flow.rows_left)


def _details(
    flow: Flow, scene: Scene, state: BrokerState, partitions: Sequence[Partition], groups: Sequence[Group]
) -> None:
    canvas = flow.canvas
    colors = canvas.colors
    named = [group for group in groups if group.name]
    for group in named[:1]:
        if scene.shows("statistics"):
            _group(flow.line(), group, is_starved=state.is_starved, has_gaps=state.has_stuck_shards)
        draw_members(flow, group, min(rows_of_members(scene, group, canvas.width), flow.rows_left))
    transactions = _transactions(state)  # Their markers take offsets, so the log's length would not count records.
    acknowledged = sum(client.produced_records for client in clients_of(scene).values())
    nodes = (node for name, node in state.world.nodes.items() if name in state.servers.clients)
    is_whole = all(node.up and node.life == 1 for node in nodes)  # A client's count dies with it.
    has_counts = acknowledged and is_whole and scene.shows("statistics")
    if has_counts and not named and not transactions and all(partition.is_led for partition in partitions):
        stored = sum(state.records_of(record.partition, record.leader) for record in state.partitions)
        removed = sum(state.end_of(record.partition, record.leader) for record in state.partitions) - stored
        rest = f", {removed:,} removed" if removed else ""
        verb = "sent" if state.timeline.spec.client.acks == "0" else "acknowledged"
        flow.line().say(f"{acknowledged:,} {verb}, {stored:,} in the log{rest}", colors.text)
    for transaction in [candidate for candidate in transactions if candidate.state in OPEN][:2]:
        words = f"{OPEN[transaction.state]} in {counted(len(transaction.partitions), 'partition')}"
        flow.line().facts([(f"transaction {visible(transaction.transactional_id)}:", words)])
    for group in named[1:] if scene.shows("statistics") else ():
        _group(flow.line(), group, sum(group.reader_of(partition) is None for partition in group.positions))


def _group(flow: Flow, group: Group, unread: int = 0, is_starved: bool = False, has_gaps: bool = False) -> None:
    """One row. It counts the consumers that the coordinator counts, and `unread` partitions that no table shows.

    A group `is_starved` if no partition takes writes, and its input `has_gaps` if some take none. Its lag of 0 is then
    no good news.
    """
    row = flow.canvas.part(0, flow.y, flow.canvas.width, 1)
    colors = flow.canvas.colors
    is_calm = group.state is not None and not group.is_rebalancing
    words = "no coordinator" if group.state is None else "rebalancing"
    narrow_width = 37 if is_starved else 34
    x = row.fitted(0, 0, f"group {group.name}: " if row.width > narrow_width else f"{group.name}: ")
    x = row.fitted(
        x, 0, counted(len(group.readers), "consumer") if is_calm else words, colors.text if is_calm else colors.gold
    )
    if unread:
        x = row.fitted(x, 0, f", {counted(unread, 'partition')} unassigned", colors.gold)
    if group.state is not None:
        known = group.state
        count = f"{'generation' if known.group.consumer is None else 'epoch'} {known.group.generation}"
        lag = "no input" if is_starved and not known.lag else f"lag {known.lag:,}"
        lag = lag if known.positions or group.committed else "no offsets"
        facts = (lag, count, f"coordinator {known.coordinator}")
        for fact in facts[1:] if has_gaps and not (is_starved or known.lag) else facts:
            if x + len(fact) + 2 > row.width:
                break
            x = row.text(x, 0, f", {fact}")
    flow.x = x


def _transactions(state: BrokerState) -> list[TransactionState]:
    led = ((key, state.states.get(record.leader)) for key, record in state.image.partitions.items())
    parts = (broker.transactions.coordinated.get(key) for key, broker in led if broker is not None)
    return [transaction.now for part in parts if part is not None for transaction in part.transactions.values()]


def rows_of_members(scene: Scene, group: Group, width: int) -> int:
    """The rows that `draw_members` would like in so many columns."""
    return min(MOST_ROWS, len(_plans(group))) if width >= NARROWEST and not scene.is_calm else 0


def _plans(group: Group) -> list[tuple[Reader, ConsumerMember]]:
    return [
        (consumer, consumer.plan)
        for consumer in (*group.readers, *group.former)
        if consumer.plan is not None and group.state
    ]


def draw_members(flow: Flow, group: Group, rows: int) -> None:
    """Draw up to `rows` rows. If not all members fit, those that have not reached their target come first."""
    colors = flow.canvas.colors
    epoch = group.state.group.generation if group.state is not None else 0
    plans = _plans(group)
    has_one_topic = (
        len({assignment.partition.topic for _, plan in plans for assignment in (*plan.target, *plan.held)}) <= 1
    )
    if len(plans) > rows:
        plans = sorted(plans, key=lambda entry: entry[1].has_reached(epoch))[: max(0, rows)]
    table = [_cells(reader, plan, epoch, has_one_topic) for reader, plan in plans]
    widths = [max(map(len, column)) + 2 for column in zip(*table, strict=True)]
    if sum(widths[:-1]) - 2 > flow.canvas.width:  # The epoch matters least.
        table = [(cells[0], *cells[2:]) for cells in table]
        widths = [widths[0], *widths[2:]]
    for cells in table:
        flow.line()
        x = 0
        color = colors.gold if cells[-1] else ""
        for cell, width in zip(cells, widths, strict=True):
            if x + len(cell) <= flow.canvas.width:
                flow.canvas.text(x, flow.y, cell, color if x else colors.text)
                flow.x = x + len(cell)
            x += width


def _cells(reader: Reader, plan: ConsumerMember, epoch: int, has_one_topic: bool) -> tuple[str, ...]:
    target = partitions_of(plan.target)
    missing = [partition for partition in target if partition not in reader.partitions]
    surplus = [partition for partition in reader.partitions if partition not in target]
    if surplus:
        step = f"{'revoking' if plan.revoking else 'must revoke'} {_named(surplus, has_one_topic)}"
    elif missing:
        step = f"waits for {_named(missing, has_one_topic)}"
    else:
        step = "" if plan.epoch in (epoch, AWAY) else "not yet notified"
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
