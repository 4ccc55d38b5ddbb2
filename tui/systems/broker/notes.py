"""Draws the notes below the broker's table of partitions: consumer groups, their members, and open transactions.

`tui.systems.broker.tile` reserves rows with the help of `unassigned_consumers` and `rows_of_members`, and then calls
`draw_notes`. Only the first group appears in the table, so only its members are listed here.

A `Reader` is a consumer. Under the consumer group protocol it has a *plan*, the coordinator's record of its epoch and
its *target* assignment. A *calm* scene omits details, and shows only the consumers that are missing from the table.

Text is written through a `Flow`, a cursor on the canvas: `line` moves it to a new row, and `say` writes at it.
"""

from __future__ import annotations

from collections.abc import Sequence

from algorithms.broker.messages.consumer_group import AWAY, ConsumerMember, partitions_of
from algorithms.broker.topics import TopicPartition
from algorithms.broker.transactions.transaction import TransactionState
from algorithms.machine import counted
from playground.io import visible
from playground.systems.broker import BrokerState
from tui.drawing.canvas import Canvas
from tui.drawing.flow import Flow
from tui.frame.scene import Scene
from tui.systems.broker.group_news import GroupNews, draw_group_lines
from tui.systems.broker.partitions import Partition
from tui.systems.broker.readers import EMPTY_GROUP, Group, Reader, clients_of

OPEN = {"Ongoing": "open", "PrepareCommit": "commits", "PrepareAbort": "aborts"}
"""The label for each state in which a transaction blocks consumers."""
MOST_NAMED = 6
"""The most partitions of a single topic that are listed by name. A longer list is replaced by a count."""
MOST_ROWS = 6
"""The most rows for a group's members."""
NARROWEST = 30
"""The minimum width for listing members. A narrower picture has no room for their targets."""

_MOST_NAMED_WITH_TOPIC = 2
"""Like `MOST_NAMED`, for partitions whose names must include the topic."""
_MOST_TRANSACTIONS = 2
"""The most open transactions that are listed."""
_COLUMN_GAP = 2
_NARROW_GROUP_ROW = 34
"""The width up to which a group's row omits the word "group"."""
_NARROW_STARVED_GROUP_ROW = 37
"""Like `_NARROW_GROUP_ROW`, for a row that may have to report "no input"."""


def unassigned_consumers(group: Group, lists_members: bool) -> list[tuple[Sequence[str], str]]:
    """Return the consumers that appear in no partition's row, as pairs of their names and the reason.

    Each pair takes one row. In a reason, the part from the colon on may be dropped for lack of space.
    With `lists_members`, consumers that have a plan are omitted, because the list of members covers them.
    """
    unassigned = [consumer for consumer in group.readers if not consumer.partitions]
    if lists_members:
        unassigned = [consumer for consumer in unassigned if not consumer.plan]

    waiting: list[tuple[Sequence[str], str]] = []
    if unassigned:
        reason = "joining: no partition yet" if group.is_rebalancing else "idle: no partition left"
        waiting.append(([consumer.name for consumer in unassigned], reason))
    if group.outsiders:
        waiting.append((group.outsiders, "outside the group"))
    return waiting


def draw_notes(
    canvas: Canvas,
    scene: Scene,
    state: BrokerState,
    partitions: Sequence[Partition],
    groups: Sequence[Group],
    news: Sequence[GroupNews] = (),
) -> int:
    """Draw the notes from the top of the canvas, most important first. Return the number of rows used."""

    def label(consumer: str) -> str:
        is_down = consumer in state.world.nodes and not canvas.is_up(consumer)
        return f"{consumer} (down)" if is_down else consumer

    flow = Flow(canvas)
    group = groups[0] if groups else EMPTY_GROUP
    lists_members = rows_of_members(scene, group, canvas.width) > 0
    for consumers, reason in unassigned_consumers(group, lists_members):
        names = " ".join(map(label, consumers))
        if len(names) + len(reason) >= canvas.width:
            reason = reason.partition(":")[0]
        flow.line().say(f"{names} {reason}", canvas.colors.gold)

    draw_group_lines(flow, news, is_only_group=len(news) == 1)
    if not scene.is_calm:
        _draw_details(flow, scene, state, partitions, groups)
    return min(canvas.height, canvas.height - flow.rows_left)


def _draw_details(
    flow: Flow, scene: Scene, state: BrokerState, partitions: Sequence[Partition], groups: Sequence[Group]
) -> None:
    """Draw the first group and its members (or else the record counts), open transactions, and the other groups."""
    shows_statistics = scene.shows("statistics")
    named_groups = [group for group in groups if group.name]
    transactions = _all_transactions(state)

    if named_groups:
        first_group = named_groups[0]
        if shows_statistics:
            _draw_group(flow.line(), first_group, is_starved=state.is_starved, has_gaps=state.has_stuck_shards)
        wanted_rows = rows_of_members(scene, first_group, flow.canvas.width)
        draw_members(flow, first_group, min(wanted_rows, flow.rows_left))
    elif shows_statistics and not transactions:
        # Transaction markers take up offsets, so with transactions a log's length is not a count of records.
        _draw_record_counts(flow, scene, state, partitions)

    open_transactions = [transaction for transaction in transactions if transaction.state in OPEN]
    for transaction in open_transactions[:_MOST_TRANSACTIONS]:
        label = f"transaction {visible(transaction.transactional_id)}:"
        extent = counted(len(transaction.partitions), "partition")
        flow.line().facts([(label, f"{OPEN[transaction.state]} in {extent}")])

    if shows_statistics:
        for group in named_groups[1:]:
            unassigned = [partition for partition in group.positions if group.reader_of(partition) is None]
            _draw_group(flow.line(), group, unassigned_count=len(unassigned))


def _draw_record_counts(flow: Flow, scene: Scene, state: BrokerState, partitions: Sequence[Partition]) -> None:
    """Draw a row that compares the records produced with those in the logs, provided that both counts are reliable."""
    produced = sum(client.produced_records for client in clients_of(scene).values())
    client_nodes = (node for name, node in state.world.nodes.items() if name in state.servers.clients)
    # A client's count is lost when the client crashes, so each must be in its first incarnation (`life`).
    is_count_complete = all(node.up and node.life == 1 for node in client_nodes)
    if not (produced and is_count_complete and all(partition.is_led for partition in partitions)):
        return

    stored = sum(state.records_of(record.partition, record.leader) for record in state.partitions)
    appended = sum(state.end_of(record.partition, record.leader) for record in state.partitions)
    removed = appended - stored
    topics = {record.partition.topic for record in state.partitions}
    has_unconfirmed = any(client.acks == "0" for topic in topics for client in state.topic_settings.producers(topic))
    verb = "sent" if has_unconfirmed else "acknowledged"
    text = f"{produced:,} {verb}, {stored:,} in the log"
    if removed:
        text += f", {removed:,} removed"
    flow.line().say(text, flow.canvas.colors.text)


def _draw_group(
    flow: Flow, group: Group, unassigned_count: int = 0, is_starved: bool = False, has_gaps: bool = False
) -> None:
    """Draw one row with a group's name, its size according to the coordinator, and as many further facts as fit.

    `unassigned_count` is the number of partitions without a consumer, for a group that the table does not show.
    `is_starved` means that no new record becomes readable, and `has_gaps` that some partitions cannot take writes.
    """
    row = flow.canvas.part(0, flow.y, flow.canvas.width, 1)
    colors = flow.canvas.colors

    narrow_width = _NARROW_STARVED_GROUP_ROW if is_starved else _NARROW_GROUP_ROW
    x = row.fitted(0, 0, f"group {group.name}: " if row.width > narrow_width else f"{group.name}: ")
    if group.state is None:
        x = row.fitted(x, 0, "no coordinator", colors.gold)
    elif group.is_rebalancing:
        x = row.fitted(x, 0, "rebalancing", colors.gold)
    else:
        x = row.fitted(x, 0, counted(len(group.readers), "consumer"), colors.text)
    if unassigned_count:
        x = row.fitted(x, 0, f", {counted(unassigned_count, 'partition')} unassigned", colors.gold)

    for fact in _group_facts(group, is_starved, has_gaps):
        text = f", {fact}"
        if x + len(text) > row.width:
            break
        x = row.text(x, 0, text)
    flow.x = x  # The row was drawn past the flow, whose next `line` must know that it is not empty.


def _group_facts(group: Group, is_starved: bool, has_gaps: bool) -> list[str]:
    """Return a group's lag, generation and coordinator as text; nothing if the group has no coordinator.

    A lag of 0 would look healthy while partitions reject writes, so in that case it is replaced or omitted.
    """
    state = group.state
    if state is None:
        return []

    if not state.positions and not group.committed:
        lag = "no offsets"
    elif is_starved and not state.lag:
        lag = "no input"
    else:
        lag = f"lag {state.lag:,}"

    # The classic protocol counts generations, and the consumer group protocol counts epochs.
    counter_name = "generation" if state.group.consumer is None else "epoch"
    facts = [f"{counter_name} {state.group.generation}", f"coordinator {state.coordinator}"]
    is_lag_misleading = has_gaps and not is_starved and not state.lag
    return facts if is_lag_misleading else [lag, *facts]


def _all_transactions(state: BrokerState) -> list[TransactionState]:
    """Return the current state of every transaction, from the brokers that coordinate them."""
    transactions: list[TransactionState] = []
    for partition, record in state.image.partitions.items():
        leader = state.states.get(record.leader)
        if leader is None:
            continue
        coordinator = leader.transactions.coordinated.get(partition)
        if coordinator is not None:
            transactions += [transaction.now for transaction in coordinator.transactions.values()]
    return transactions


def rows_of_members(scene: Scene, group: Group, width: int) -> int:
    """Return the number of rows that `draw_members` needs in a picture of this width; 0 if members are not listed."""
    if width < NARROWEST or scene.is_calm:
        return 0
    return min(MOST_ROWS, len(_members_with_plans(group)))


def _members_with_plans(group: Group) -> list[tuple[Reader, ConsumerMember]]:
    """Return each consumer that has a plan, with that plan. Earlier incarnations that are still members count too."""
    if not group.state:
        return []
    return [(consumer, consumer.plan) for consumer in (*group.readers, *group.former) if consumer.plan is not None]


def draw_members(flow: Flow, group: Group, rows: int) -> None:
    """Draw a table of the group's members in up to `rows` rows.

    If not all members fit, those that have not yet reached their target assignment have priority.
    """
    group_epoch = group.state.group.generation if group.state is not None else 0
    members = _members_with_plans(group)
    topics: set[str] = set()
    for _, plan in members:
        topics.update(assignment.partition.topic for assignment in (*plan.target, *plan.held))
    has_one_topic = len(topics) <= 1

    if len(members) > rows:

        def has_reached_target(member: tuple[Reader, ConsumerMember]) -> bool:
            _, plan = member
            return plan.has_reached(group_epoch)

        members.sort(key=has_reached_target)
        members = members[: max(0, rows)]
    _draw_member_table(flow, [_member_cells(reader, plan, group_epoch, has_one_topic) for reader, plan in members])


def _draw_member_table(flow: Flow, table: list[tuple[str, ...]]) -> None:
    """Draw rows of `_member_cells` in aligned columns, and highlight the members that have a pending step."""
    canvas = flow.canvas
    widths = [max(map(len, column)) + _COLUMN_GAP for column in zip(*table, strict=True)]
    width_without_pending_step = sum(widths[:-1]) - _COLUMN_GAP
    if width_without_pending_step > canvas.width:  # Drop the epoch, which matters least.
        table = [(name, *other_cells) for name, _epoch, *other_cells in table]
        del widths[1]  # The epoch's column.

    for cells in table:
        flow.line()
        pending_step = cells[-1]
        detail_color = canvas.colors.gold if pending_step else ""
        x = 0
        for cell, width in zip(cells, widths, strict=True):
            if x + len(cell) <= canvas.width:
                canvas.text(x, flow.y, cell, canvas.colors.text if x == 0 else detail_color)
                flow.x = x + len(cell)
            x += width


def _member_cells(reader: Reader, plan: ConsumerMember, group_epoch: int, has_one_topic: bool) -> tuple[str, ...]:
    """Return a member's name, epoch, current partitions, target partitions and pending step (empty if none).

    The special epoch `AWAY` marks a static member that has left, and whose partitions are kept for its return.
    """
    target = partitions_of(plan.target)
    missing = [partition for partition in target if partition not in reader.partitions]
    surplus = [partition for partition in reader.partitions if partition not in target]
    if surplus:
        verb = "revoking" if plan.revoking else "must revoke"
        pending_step = f"{verb} {_format_partitions(surplus, has_one_topic)}"
    elif missing:
        pending_step = f"waits for {_format_partitions(missing, has_one_topic)}"
    elif plan.epoch not in (group_epoch, AWAY):
        pending_step = "not yet notified"
    else:
        pending_step = ""

    if plan.epoch == AWAY:
        epoch = "away"
    elif plan.protocols:  # The member speaks the classic protocol.
        epoch = f"epoch {plan.epoch}, classic"
    else:
        epoch = f"epoch {plan.epoch}"

    return (
        reader.name,
        epoch,
        f"has {_format_partitions(sorted(reader.partitions), has_one_topic)}",
        f"target {_format_partitions(target, has_one_topic)}",
        pending_step,
    )


def _format_partitions(partitions: Sequence[TopicPartition], has_one_topic: bool) -> str:
    """Format partitions as `p0 p1`, as `orders/0` if there are several topics, or as a count if there are many."""
    if not partitions:
        return "none"
    limit = MOST_NAMED if has_one_topic else _MOST_NAMED_WITH_TOPIC
    if len(partitions) > limit:
        return counted(len(partitions), "partition")
    if has_one_topic:
        return " ".join(f"p{key.partition}" for key in partitions)
    return " ".join(f"{visible(key.topic)}/{key.partition}" for key in partitions)
