"""Details of the selected node for the inspector.

Facts come in order of importance, since small panes cut off the end.
"""

from __future__ import annotations

from collections.abc import Iterator

from nodes.node import Node
from nodes.world import World
from playground.io.amounts import duration
from playground.session.events.faults import signed
from tui.capture.link_words import trouble
from tui.frame.frame import Details, NodeFace, Parcel
from tui.frame.moment import Moment
from tui.systems.pane import NOTHING, Pane

MAX_PARCELS = 8


def details_of(moment: Moment, pane: Pane, face: NodeFace) -> Details:
    """Everything the inspector may show of a node, for the selected service."""
    world, service = moment.world, moment.aim.service
    node, view = world.node(face.name), moment.view(face.name, service)
    about = pane.inspect(view) if view is not None else NOTHING
    inbox, outbox = _parcels(world, service, pane, face.name)
    return Details(
        node=face,
        facts=(*about.facts, *_life(world, node)),
        inbox=inbox,
        outbox=outbox,
        peers=about.peers,
        neighbours=about.neighbours,
        troubles=tuple(_troubles(world, node)),
        store=about.store,
        rows=about.rows,
    )


def _life(world: World, node: Node) -> tuple[tuple[str, str], ...]:
    if not node.up:
        return (("why", node.down_reason), ("incarnation", str(node.life)))
    unsynced = node.disk.waiting
    return (
        ("up", f"{duration(world.now - node.booted_at)}"),
        ("incarnation", str(node.life)),
        ("disk", f"{unsynced} unsynced" if unsynced else "synced"),
    )


def _troubles(world: World, node: Node) -> Iterator[str]:
    """What is wrong with the node, in words."""
    if node.inbox:
        yield f"{len(node.inbox)} waiting in the inbox"
    if node.clock.ppm or node.clock.offset(world.now):
        yield f"clock {signed(node.clock.offset(world.now))}"
    if node.service_time != node.usual_service_time:
        yield f"slow: {duration(node.service_time)} a turn"
    disk = node.disk
    if disk.latency != disk.usual_latency:
        yield f"disk slow: {duration(disk.latency)}"
    if disk.lying or disk.fails_next:
        yield "disk lies" if disk.lying else "next write fails"
    if disk.full or disk.unreadable:
        yield "disk full" if disk.full else "disk unreadable"
    links = world.network.link
    yield from filter(None, (trouble(links(node.name, o), links(o, node.name)) for o in world.names if o != node.name))


def _parcels(world: World, service: str, pane: Pane, name: str) -> tuple[tuple[Parcel, ...], tuple[Parcel, ...]]:
    inbox: list[Parcel] = []
    outbox: list[Parcel] = []
    arriving = [(due - world.now, packet) for due, packet in world.in_flight()]
    for left, packet in (*arriving, *((None, packet) for packet in world.held)):
        if packet.service != service or packet.source == packet.target or name not in (packet.source, packet.target):
            continue
        other, box = (packet.source, inbox) if packet.target == name else (packet.target, outbox)
        if len(box) < MAX_PARCELS:
            box.append(Parcel(pane.kind(packet.message), other, pane.words(packet.message), left, packet.number))
    return tuple(inbox), tuple(outbox)
