"""The broker's picture: calm lanes, or else the table of partitions, one partition's logs and the graph of brokers."""

from __future__ import annotations

from collections.abc import Sequence

from algorithms.machine import counted
from playground.io.escaping import visible
from playground.systems.broker.state.service import BrokerState
from tui.drawing.canvas import Canvas
from tui.drawing.flow import Flow
from tui.frame.scene import Flight, Scene
from tui.systems.broker.copies import draw_partition
from tui.systems.broker.hand_overs import hand_overs_of
from tui.systems.broker.lanes import draw_lanes
from tui.systems.broker.notes import draw_notes, rows_of_members, waiting_of
from tui.systems.broker.partitions import Partition, partitions_of
from tui.systems.broker.readers import NOBODY, Group, clients_of, groups_of, is_joining
from tui.systems.broker.replica_logs import draw_logs, rows_of_logs
from tui.systems.broker.table import draw_table
from tui.systems.broker.topic import TopicPicture, topic_fits
from tui.systems.broker.words import brief_words
from tui.tiles.graph import Graph, draw_graph, draw_strip, fits, rows_of_strip
from tui.tiles.member import Member
from tui.tiles.replicas import DETAILED

PANEL = 66
"""The least columns for the partitions, if the graph stands beside them."""

FEW = 2
"""With at most so many partitions, what happens is seen in their logs, so even a small tile shows those."""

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
        scene.steady(canvas, "lanes", lambda own: _lanes(own, scene))
        return
    width, height = canvas.width, canvas.height
    count, graph = scene.lately(canvas, lambda: _take(canvas, scene))
    left = min(64, width - PANEL - 3, width * 2 // 5 - 3)
    above = min(height - count - LOGS - 2, height // 2 + 2)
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
    scene.steady(panel, "panel", lambda own: _panel(own, scene, width >= DETAILED, is_alone=panel is canvas))


def _draw_for_lesson(canvas: Canvas, scene: Scene) -> bool:
    """Draw a simpler picture if a lesson hides the brokers or the table and it fits. Says whether it has."""
    if scene.shows("brokers") and scene.shows("table"):
        return False
    state = _state(scene)
    partitions = partitions_of(state, with_internal=False)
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
    clients = []
    for name, view in clients_of(scene).items():
        if view.consumer_state:
            clients.append(Member(name, "consumer" if view.consumed else "joins" if is_joining(view) else "idle"))
        elif view.produced_records or view.in_flight or view.buffered:
            clients.append(Member(name, "producer"))
    members = [_member(canvas, state, name) for name in scene.moment.servers]
    count = len(state.image.partitions if scene.everything else state.partitions)
    return count, Graph(members, wording=_words, clients=clients, has_mesh=True)


def _words(flight: Flight) -> str:
    """Another service's flight has no message, and the name of its service for words."""
    return visible(flight.words if flight.message is None else brief_words(flight.message))


def _member(canvas: Canvas, state: BrokerState, name: str) -> Member:
    if name not in state.states:
        return Member(name, "stopped" if canvas.is_up(name) else "down")
    broker = state.states[name]
    known = state.image.brokers.get(name)
    led = [each.partition for each in state.partitions if each.leader == name and state.acts_as_leader(each)]
    is_brief = len(led) <= 2 and len({key.topic for key in state.shard_leaders}) == 1
    which = " ".join(f"p{key.partition}" for key in led) if is_brief else f"{len(led)} of {len(state.partitions)}"
    member = Member(name, f"leads {which}" if led else "")
    if broker.is_shut_down:
        member = Member(name, "shut down")
    elif not broker.is_broker:
        member = Member(name, "standby")
    elif known is None or known.is_fenced:
        member = Member(name, "fenced" if known else "starting", ill=known is not None)
    elif known.is_shutting_down:
        member = Member(name, "hands over", loud=True)
    if any(each.node == name for each in state.leaders):
        caption = "old controller" if state.leader and name != state.leader else "controller"
        if name != state.leader and state.servers.runs(name):
            caption = "no quorum"
        sign = canvas.look.glyphs.landed
        meaning = "the controller, which chooses the partitions' leaders"
        return Member(name, caption, sign, meaning, loud=True, ill=name != state.leader)
    return member._replace(remark="campaigns", tone="waiting") if broker.raft.role == "candidate" else member


def _lanes(canvas: Canvas, scene: Scene) -> None:
    state = _state(scene)
    partitions = partitions_of(state, with_internal=False)
    canvas.marks.items += [each.name for each in partitions]
    group = next(iter(groups_of(scene, state)), NOBODY)
    if partitions:
        draw_lanes(canvas, scene, partitions, group, hand_overs_of(state, scene.before, group))


def _panel(canvas: Canvas, scene: Scene, is_detailed: bool, is_alone: bool) -> None:
    """From the top: one partition's logs, the table, and the notes."""
    state = _state(scene)
    width = canvas.width
    height = canvas.height
    partitions = partitions_of(state, scene.everything)
    if not partitions:
        Flow(canvas.part(0, height // 2, width, height)).say("No topic is known.")
        return
    canvas.marks.items += [each.name for each in partitions]
    groups = groups_of(scene, state)
    shown = _in_full(scene, partitions, is_detailed or len(partitions) <= FEW)
    group = groups[0] if groups else NOBODY
    hand_overs = hand_overs_of(state, scene.before, group)
    members = rows_of_members(group, width)
    table = min(len(partitions), 6) + 1
    notes = 1 + len(waiting_of(group, len(partitions))) + members
    if members:  # Further groups get a row each, as far as the whole table leaves room.
        notes += max(0, min(len(groups) - 1, height - table - notes))
    shows_members = members and not scene.chosen  # They matter more than logs that nobody has asked for.
    needed = notes if shows_members or not is_detailed else int(len(group.readers) > len(partitions))
    y = 0
    if scene.followed is not None and scene.followed.topic and shown is not None:
        table = 0
        notes = 0
        needed = 0
    elif is_detailed and shown is not None and not shows_members:
        # The tile has the whole table already, and only a zoom has the logs.
        table = max(min(table, SHORT_TABLE), min(table, height - needed - rows_of_logs(shown)))
    if shown is not None and height - table - needed >= rows_of_logs(shown):
        room = canvas.part(0, 0, width, max(rows_of_logs(shown), height - table - notes))
        y = _logs(room, scene, state, partitions, shown, groups)
    rest = height - y
    if not (is_detailed or members or waiting_of(group, len(partitions))) and group.state is not None:
        needed = 0  # The group's row says least: the table shows its consumers and their lag.
    rows = max(min(rest - needed, table), min(rest, 3), rest - notes - (1 if is_detailed else 2))
    chosen = shown.name if shown and y else scene.chosen
    listed = partitions if scene.shows("status") else [each._replace(trouble=(), is_down=False) for each in partitions]
    y += draw_table(canvas.part(0, y, width, rows), scene, listed, group, chosen)
    has_gap = height - y > notes + 1 + is_alone + sum(map(bool, hand_overs))
    draw_notes(canvas.part(0, y + has_gap, width, height), scene, state, partitions, groups, hand_overs)


def _logs(
    canvas: Canvas, scene: Scene, state: BrokerState, partitions: Sequence[Partition], shown: Partition,
    groups: Sequence[Group],
) -> int:  # fmt: skip
    """The logs of the `shown` partition, and of its neighbours if there is room. Returns the rows used."""
    least = rows_of_logs(shown)
    y = 0
    spare = canvas.height - least
    partitions = [each for each in partitions if each.key.topic == shown.key.topic]  # The heading names one topic.
    if canvas.width >= DETAILED and spare > 3 and scene.shows("commit") and scene.shows("notes"):
        _about(canvas, shown, partitions)
        y = 2 if spare > 5 else 1
    rows = least + (spare - y > 1)
    count = max(1, (canvas.height - y - min(6, len(partitions))) // (rows + 1)) if scene.followed is None else 1
    first = partitions.index(shown) // count * count
    for partition in partitions[first : first + count]:
        draw_logs(canvas.part(0, y, canvas.width, rows), scene, state, partition, groups)
        y += rows + (spare - y > 2 or count > 1)
    return y


def _in_full(scene: Scene, partitions: Sequence[Partition], needs_one: bool) -> Partition | None:
    """The followed partition or the selected one. If the picture `needs_one` anyway, it prefers one in trouble."""
    if not scene.shows("logs"):
        return None
    named = {each.name: each for each in partitions}
    followed = scene.followed if scene.followed is not None and scene.followed.topic else None
    wanted = scene.chosen if followed is None else f"{followed.topic}/{followed.partition}"
    if wanted in named or not (needs_one or followed):
        return named.get(wanted)
    ailing = [name for name, each in named.items() if len(each.record.in_sync_replicas) < len(each.record.replicas)]
    troubled = [name for name, each in named.items() if each.trouble]
    candidates = [name for name in troubled if not named[name].is_led] or troubled or ailing or [*named]
    if scene.memory.item not in candidates:
        scene.memory.item = candidates[0]
    return named[scene.memory.item]


def _about(canvas: Canvas, partition: Partition, of_topic: Sequence[Partition]) -> None:
    """A partition that moves has its old and its new replicas, so the topic may have no single number."""
    fewest, *_, most = sorted(len(each.record.replicas) for each in (partition, *of_topic))
    replicas = f"{f'{fewest} to ' if fewest < most else ''}{counted(most, 'replica')}"
    flow = Flow(canvas.part(0, 0, canvas.width, 1)).say(visible(partition.key.topic), canvas.colors.text, bold=True)
    which = "" if all(each.needs == partition.needs for each in of_topic) else f" in p{partition.key.partition}"
    rule = f"acks=all{which} needs {partition.needs} in sync"
    options = (f"has {replicas} per partition; {rule}", f"has {replicas}; {rule}", f"has {replicas}")
    flow.say(next((each for each in options if flow.x + len(each) <= canvas.width), ""))
