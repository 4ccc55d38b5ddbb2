"""The strip of machines. In a partition its sides move apart behind a wall, each with its clients."""

from __future__ import annotations

from functools import partial
from itertools import groupby
from typing import NamedTuple

from algorithms.machine import counted
from algorithms.zoning import Zoning, zone_in
from nodes.node import KILLED, SHUT_DOWN
from playground.runs.commands.topology import Cut, Side, SideLabel, side_label, voting
from playground.session.load import load_of
from playground.session.zones import zoning_of
from playground.status.servers import hindrance
from playground.status.words import listed
from tui.dashboard.picture import Picture, draw_box, draw_hint
from tui.drawing.canvas import Canvas
from tui.drawing.theme import ink
from tui.frame.link_words import disorder
from tui.tiles.member import WALL

WIDEST = 15
"""Columns for one server."""


class Group(NamedTuple):
    """Machines that stand together. `label` is written above them, and `note` below the clients."""

    side: Side
    label: SideLabel | None = None
    note: str = "clients"


def draw_machines(canvas: Canvas, picture: Picture) -> None:
    """Two rows in a border: the machines, and a word about each."""
    topology, colors = picture.topology, canvas.colors
    groups = _groups(picture)
    for group in reversed([group for group in groups if not group.side.servers]):
        canvas = _set_apart(canvas, group, picture)
    groups = [group for group in groups if group.side.servers]
    is_troubled = not topology.is_whole
    draw_box(
        canvas,
        "" if topology.is_split or zoning_of(picture.run.session.spec) else "nodes",
        colors.vermilion if is_troubled else "",
    )
    walls = len(topology.sides) - 1
    clients = sum(_width_of_clients(group) for group in groups)
    servers, room = sum(len(group.side.servers) for group in groups), canvas.width - 3 - clients
    wall = 25 if (room - 25 * walls) // servers >= 11 else 5
    slot = max(0, min(WIDEST, (room - wall * walls) // servers))
    x = 1 + max(0, room - wall * walls - slot * servers) // (2 if topology.is_split else 4)
    inner = canvas.part(0, 0, canvas.width - 1, canvas.height)
    is_open = not (topology.stranded or any(side.clients for side in topology.sides))
    effect = "nothing crosses" if not topology.shared else "clients can cross" if is_open else "some clients pass"
    for place, group in enumerate(groups):
        if place:
            x = _wall(inner, x, wall, effect)
        x = _group(inner, x, slot, group, picture)
    end = _remarks(canvas, picture)
    has_zones_below = topology.is_split and zoning_of(picture.run.session.spec)
    if (key := picture.view.keys.get("node_menu")) and not has_zones_below:
        draw_hint(canvas, canvas.height - 1, f"right click or {key}: actions for {picture.view.node}", after=end)


def _set_apart(canvas: Canvas, group: Group, picture: Picture) -> Canvas:
    """Draw clients that are on no side in a box of their own, at the right. Returns the room that is left."""
    width = min(_width_of_clients(group) + 1, canvas.width // 2)
    box = canvas.part(canvas.width - width, 0, width, canvas.height)
    draw_box(box, "clients")
    _group(box.part(0, 0, width - 1, box.height), 0, 0, group, picture)
    return canvas.part(0, 0, canvas.width - width, canvas.height)


def _groups(picture: Picture) -> list[Group]:
    topology = picture.topology
    view = picture.view
    state = voting(picture.run.session, sorted(view.tiles, key=lambda name: name != view.service))
    labels = [side_label(state, side.servers) if topology.is_split else None for side in topology.sides]
    load = load_of(picture.run.session.world, picture.run.session.spec)
    note = "clients" if load == 1 or topology.is_split else f"clients, load {load:g}x"
    groups = [Group(side, label, note) for side, label in zip(topology.sides, labels, strict=True)]
    groups.append(Group(Side((), topology.shared), note="on no side"))
    groups.append(Group(Side((), topology.stranded), note="cut off"))
    return [group for group in groups if group.side.servers or group.side.clients]


def _width_of_clients(group: Group) -> int:
    clients = group.side.clients
    return max(len(group.note), sum(len(name) + 1 for name in clients) - 1) + 3 if clients else 0


def _wall(canvas: Canvas, x: int, width: int, effect: str) -> int:
    color = canvas.colors.vermilion
    canvas.explain("╳", color, WALL)
    for y, words in enumerate(("network partition", effect), 1):
        canvas.text(x + 1, y, "╳" * (width - 2), color, bold=True)
        if width > len(words) + 3:
            canvas.centred(x + width // 2, y, words.center(19), color, bold=y == 1)
    return x + width


def _group(canvas: Canvas, left: int, slot: int, group: Group, picture: Picture) -> int:
    """Draw the servers, then the clients. Returns the column after them."""
    x, colors, pointed, starts = left, canvas.colors, None, dict[str, int]()
    edges = [left]
    for name in group.side.servers:
        tight = slot < len(name) + 4
        start = x + max(1, (slot - len(name) - 2) // 2)
        end = canvas.chip(start, 1, name, end="" if tight else " ")
        words, color = _caption(canvas, picture, name, slot - 1)
        canvas.centred((start + end) // 2, 2, words, color, bold=color == colors.vermilion)
        pointed = (start, end) if name == picture.view.node else pointed
        x = max(x + slot, end)
        edges.append(x)
    _zones(canvas, group, edges, zoning_of(picture.run.session.spec))
    if group.side.clients:
        canvas.text(x + 2, 2, group.note, colors.vermilion if group.note == "cut off" else colors.dim)
        start = x + 2
        for name in group.side.clients:
            end, starts[name] = canvas.name(start, 1, name), start
            if name == picture.view.node:
                is_up = canvas.is_up(name)
                style = ink(colors.ink, canvas.color_of(name) if is_up else colors.vermilion, True, strike=not is_up)
                pointed = start, canvas.put(start, 1, name, style)
            start = end + 1
        x += _width_of_clients(group)
    if pointed is not None:  # After the names, since a neighbour may stand in its cells.
        _pointer(canvas, *pointed)
    for name, start in starts.items():  # Last: the selected client has its colour, but a dead one only this sign.
        canvas.ailment(start - 1, 1, name)
    if label := group.label:
        words = str(label) if len(str(label)) + 2 <= x - left + 4 else label.word
        canvas.centred((left + x) // 2, 0, f" {words} ", colors.bright if label.has_quorum else colors.vermilion, True)
    return x


def _zones(canvas: Canvas, group: Group, edges: list[int], zoning: Zoning) -> None:
    """Bracket each zone in the upper border, or below if a side's label is there. `edges` lie between the servers."""
    first = 0
    for zone, servers in groupby(group.side.servers, partial(zone_in, zoning)):
        after = first + len(list(servers))
        left, right, first = edges[first], edges[after], after
        if zone:
            words = next((each for each in (f" zone {zone} ", f" {zone} ") if len(each) <= right - left - 2), zone)
            y, ends = (canvas.height - 1, "└┘") if group.label else (0, "┌┐")
            bracket = f"{ends[0]}{words[: right - left - 2].center(right - left - 2, '─')}{ends[1]}"
            canvas.text(left, y, bracket if right - left > 2 else zone[:1], canvas.colors.text)


def _pointer(canvas: Canvas, start: int, end: int) -> None:
    canvas.sign(start - 1, 1, canvas.look.glyphs.pointer, canvas.colors.bright, "the node that keys act on")
    canvas.text(end, 1, "◂", canvas.colors.bright, bold=True)


def _caption(canvas: Canvas, picture: Picture, name: str, room: int) -> tuple[str, str]:
    """The most important thing about a server, in as many words as fit, and its colour."""
    run, machine, colors = picture.run, picture.machines[name], canvas.colors
    options, color = [""], colors.dim
    led = [each for each in picture.view.tiles if _leads(picture, name, each)]
    if not machine.up:
        reason = run.session.world.node(name).down_reason
        options, color = [reason if reason in (KILLED, SHUT_DOWN) else "down", "down"], colors.vermilion
    elif machine.paused:
        options, color = ["paused"], colors.vermilion
    elif cuts := _cut_from(picture, name):
        options, color = [f"♛ {cuts}", "♛ ╳", "╳"] if led else [cuts, "╳"], colors.vermilion
    elif trouble := _trouble(picture, name):
        options, color = [f"♛ {each}" for each in trouble[:1] if led] + trouble, colors.gold
    elif led:
        called = picture.called(led[0])
        options = [
            f"leads {listed([picture.called(each) for each in led])}",
            f"leads {called}",
            f"♛ {called}",
            "leader",
            "♛",
        ]
    elif name not in run.session.spec.nodes:
        options, color = ["new node", "new"], canvas.color_of(name)
    return next((each for each in options if len(each) <= room), ""), color


def _cut_from(picture: Picture, name: str) -> str:
    """`╳ n1 n3 →╳ n4`: all machines that it cannot talk to, then those that only its own messages miss."""
    ends: dict[str, list[str]] = {"╳": [], "→╳": []}
    for cut in picture.topology.cuts:
        if name in cut.sources:
            ends["→╳" if cut.one_way else "╳"] += cut.targets
        elif name in cut.targets and not cut.one_way:
            ends["╳"] += cut.sources
    return " ".join(" ".join((sign, *names)) for sign, names in ends.items() if names)


def _trouble(picture: Picture, name: str) -> list[str]:
    """What hinders a machine that runs, in ever fewer words."""
    node = picture.run.session.world.node(name)
    if stopped := [picture.called(each) for each in node.factories if each not in node.machines]:
        return [f"{listed(stopped)} stopped", *(("partly stopped", "part off") if node.machines else ("stopped",))]
    words = hindrance(node) or ("disk lies" if node.disk.lying else "")
    return [words, words.replace("disk", "").strip()] if words else []


def _leads(picture: Picture, name: str, service: str) -> bool:
    """A broker cluster's controller is of little interest to its clients, and has no role."""
    timeline = picture.run.session.timelines[service]
    has_roles = bool(picture.run.session.system(service).inspection.roles)
    return timeline.leader == name and has_roles and timeline.state().leader == name


def _remarks(canvas: Canvas, picture: Picture) -> int:
    """Spell out cuts that separate no sides, and other trouble of links, in the lower border. Returns their end."""
    remarks = [_cut(each) for each in picture.topology.cuts]
    links = (it for it in picture.run.session.world.network.links() if not it.blocked and it.is_disturbed)
    disturbed = [it for it in links if it.source in picture.machines and it.target in picture.machines]
    if disturbed:
        pairs, kinds = {frozenset((it.source, it.target)) for it in disturbed}, set(map(disorder, disturbed))
        # A tile counts only the links between its servers, so another count is avoided where a name will do.
        ends = sorted(frozenset.intersection(*pairs))
        which = f"link {' '.join(ends)}" if ends[1:] else f"links of {ends[0]}" if ends else f"{len(pairs)} links"
        remarks.append(f"{which} disturbed{f': {kinds.pop()}' if len(kinds) == 1 else ''}")
    if len(remarks) == 1 and len(picture.topology.sides) == 1 and not (disturbed or picture.topology.stranded):
        remarks[0] += ", other links work"
    if remarks:
        row = canvas.part(2, canvas.height - 1, canvas.width - 4, 1)
        if len("; ".join(remarks)) + 2 > row.width and (cuts := len(picture.topology.cuts)):
            remarks[:cuts] = [counted(cuts, "partial cut")]  # The machines' captions have the rest.
        return 2 + row.fitted(0, 0, f" {'; '.join(remarks)} ", canvas.colors.vermilion, bold=True)
    return 0


def _cut(cut: Cut) -> str:
    sources, targets = " ".join(cut.sources), " ".join(cut.targets)
    if cut.one_way:
        return f"one-way cut: {sources} ─→╳ {targets}"
    return f"partial cut: {sources} ─╳─ {targets}"
