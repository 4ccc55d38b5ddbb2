"""The strip of machines. In a partition its sides move apart behind a wall, each with its clients."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from functools import partial
from itertools import groupby
from typing import NamedTuple

from algorithms.machine import counted
from algorithms.zoning import Zoning, zone_in
from playground.runs.commands.topology import Side, SideLabel, side_label, voting
from playground.session.load import load_of
from playground.session.zones import zoning_of
from tui.dashboard.captions import degradation_of, fault_of, role_of
from tui.dashboard.link_lines import ABOVE, BELOW, NAMES, Room, draw_links
from tui.dashboard.picture import Picture, draw_box
from tui.drawing.canvas import Canvas
from tui.drawing.theme import ink
from tui.frame.link_words import broken_links
from tui.tiles.member import WALL

WIDEST = 19
"""The most columns for one server."""
COMFORTABLE = 7
"""The fewest columns for one server with which there is room for the names of all clients."""

PADDED = 3
"""Columns that a server needs besides its name: one on each side within its colour, and a gap."""

WORDY = 100
"""From so many columns on, the strip has room for a longer note."""

GAP = 2
"""Columns between the words below two servers. With a single one, they read as one phrase."""

TITLE = " nodes "


class Group(NamedTuple):
    """Machines that stand together. `label` is written above them, and `note` below the clients."""

    side: Side
    label: SideLabel | None = None
    note: str = ""
    named: tuple[str, ...] = ()
    """The clients that have their name written. The others are counted."""
    ailing: tuple[str, ...] = ()
    """The named clients that are down or paused. Each has a chip, since a cross between two names reads as a cut."""
    is_cut_off: bool = False

    @property
    def unnamed(self) -> str:
        """What stands for the clients without a name: `4 clients`, or after the names of others `+3`."""
        others = len(self.side.clients) - len(self.named)
        if not others:
            return ""
        if self.named:
            return f"+{others}"
        if self.note and self.label:  # The note below says "clients".
            return str(others)
        return counted(others, "client")

    @property
    def width_of_clients(self) -> int:
        """With the gaps around them."""
        if not self.side.clients:
            return 0
        names = " ".join((*self.named, self.unnamed)).strip()
        return max(len(self.note), len(names) + len(self.ailing) * len("✕ ")) + 3


class Spacing(NamedTuple):
    """A server takes `slot` columns, or those of its name and `padding` more. A wall takes `wall`."""

    slot: int
    padding: int
    wall: int
    spare: int
    """Columns that are left over; negative if the machines do not fit."""


def draw_machines(canvas: Canvas, picture: Picture) -> None:
    """Two rows in a border: the machines, and below them their faults and their broken links.

    What matters more is drawn first, and the rest takes the room that is left.
    """
    topology = picture.topology
    links = broken_links(picture.run.session.world.network, topology)
    groups = _groups(picture, canvas.width, {name for link in links for name in (link.source, link.target)})
    for group in reversed([group for group in groups if not group.side.servers]):
        canvas = _set_apart(canvas, group, picture)
    draw_box(canvas, "", canvas.colors.vermilion if topology.is_split else "")
    room = Room(canvas)
    groups = [group for group in groups if group.side.servers]
    spacing = _spacing(picture, groups, canvas.width)
    columns = _sides(canvas.part(0, 0, canvas.width - 1, canvas.height), groups, spacing, picture)
    servers = {name: columns[name] for group in groups for name in group.side.servers}
    _faults(canvas, picture, servers, spacing.slot, room)
    draw_links(canvas, links, columns, room)
    for name in (name for group in groups for name in group.ailing):
        _caption(canvas, columns[name], fault_of(picture, name), COMFORTABLE, canvas.colors.vermilion, room)
    for name, place in servers.items():
        most = max(spacing.slot, COMFORTABLE) - 1
        _caption(canvas, place, role_of(picture, name), most, canvas.colors.dim, room, gap=GAP)
    if not topology.is_split and room.has(1, len(TITLE), ABOVE):
        canvas.text(1, ABOVE, TITLE, canvas.colors.bright, bold=True)


# ------------------------------------------------------------ who stands where


def _groups(picture: Picture, width: int, troubled: Collection[str]) -> list[Group]:
    """Clients are named where it matters which is which, as far as there is room. `troubled` have a broken link."""
    topology = picture.topology
    view = picture.view
    session = picture.run.session
    groups = [Group(side) for side in topology.sides]
    if topology.is_split:
        state = voting(session, sorted(view.tiles, key=lambda name: name != view.service))
        groups = [Group(side, side_label(state, side.servers)) for side in topology.sides]
    elif (load := load_of(session.world, session.spec)) != 1:
        groups = [Group(topology.sides[0], note=f"load {load:g}x")]
    shared = "reach both sides" if width >= WORDY else "reach both"
    if len(topology.sides) > 2:
        shared = "span sides"
    if topology.shared:
        groups.append(Group(Side((), topology.shared), note=shared))
    if topology.stranded:
        groups.append(Group(Side((), topology.stranded), note="cut off", is_cut_off=True))

    clients = tuple(name for group in groups for name in group.side.clients)
    ailing = [name for name in clients if not picture.machines[name].up or picture.machines[name].paused]
    notable = [name for name in clients if name == view.node or name in ailing or name in troubled]
    are_divided = sum(bool(group.side.clients) for group in groups) > 1
    if notable or are_divided or view.is_lesson or len(clients) == 1:
        for names, least in ((clients, COMFORTABLE), (notable, 0)):
            named = [_naming(group, names, ailing) for group in groups]
            spacing = _spacing(picture, named, width)
            if spacing.slot >= least and spacing.spare >= 0:
                return named
    return [_naming(group, [view.node], ailing) for group in groups]


def _naming(group: Group, names: Collection[str], ailing: Collection[str]) -> Group:
    """A name alone does not say that it is a client's. In a partition, the count takes two rows to be narrow."""
    named = tuple(name for name in group.side.clients if name in names)
    group = group._replace(named=named, ailing=tuple(name for name in named if name in ailing))
    if group.note or not (named or group.label):
        return group
    return group._replace(note="client" if len(group.side.clients) == 1 else "clients")


def _spacing(picture: Picture, groups: list[Group], width: int) -> Spacing:
    """The most generous one that fits. A group without servers has a box, whose border takes a column more."""
    servers = [name for group in groups for name in group.side.servers]
    walls = len(picture.topology.sides) - 1
    room = width - 3 - sum(group.width_of_clients + (not group.side.servers) for group in groups)
    wall = 25 if (room - 25 * walls) // len(servers) > COMFORTABLE else 5
    room -= wall * walls
    for padding in (PADDED, 2, 1):
        for slot in range(max(0, min(WIDEST, room // len(servers))), -1, -1):
            spare = room - sum(max(slot, len(name) + padding) for name in servers)
            if spare >= 0:
                return Spacing(slot, padding, wall, spare)
    return Spacing(slot=0, padding=1, wall=wall, spare=spare)


# ------------------------------------------------------------ the machines


def _set_apart(canvas: Canvas, group: Group, picture: Picture) -> Canvas:
    """Draw clients that are on no side in a box of their own, at the right. Returns the room that is left."""
    width = min(group.width_of_clients + 1, canvas.width // 2)
    box = canvas.part(canvas.width - width, 0, width, canvas.height)
    draw_box(box, "clients" if group.named else "")
    _clients(box.part(0, 0, width - 1, box.height), 0, group, picture)
    return canvas.part(0, 0, canvas.width - width, canvas.height)


def _sides(canvas: Canvas, groups: list[Group], spacing: Spacing, picture: Picture) -> dict[str, range]:
    """Draw the sides and the walls between them. Returns the columns of each machine that is named."""
    topology = picture.topology
    colors = canvas.colors
    is_open = not (topology.stranded or any(side.clients for side in topology.sides))
    effect = "nothing crosses" if not topology.shared else "clients can cross" if is_open else "some clients pass"
    columns: dict[str, range] = {}
    x = 1 + max(0, spacing.spare) // (2 if topology.is_split else 4)
    for place, group in enumerate(groups):
        if place:
            x = _wall(canvas, x, spacing.wall, effect)
        edges = [x]
        for name in group.side.servers:
            columns[name] = _server(canvas, x, name, spacing)
            x = max(x + spacing.slot, columns[name].stop)
            edges.append(x)
        _zones(canvas, group, edges, zoning_of(picture.run.session.spec))
        columns |= _clients(canvas, x, group, picture)
        x += group.width_of_clients
        if label := group.label:
            words = str(label) if len(str(label)) + 2 <= x - edges[0] + 4 else label.word
            color = colors.bright if label.has_quorum else colors.vermilion
            canvas.centred((edges[0] + x) // 2, ABOVE, f" {words} ", color, bold=True)
    if picture.view.node in picture.servers:  # After the names, since a neighbour may stand in its cells.
        _pointer(canvas, columns[picture.view.node])
    return columns


def _wall(canvas: Canvas, x: int, width: int, effect: str) -> int:
    color = canvas.colors.vermilion
    canvas.explain("╳", color, WALL)
    for y, words in enumerate(("network partition", effect), 1):
        canvas.text(x + 1, y, "╳" * (width - 2), color, bold=True)
        if width > len(words) + 3:
            canvas.centred(x + width // 2, y, words.center(19), color, bold=y == 1)
    return x + width


def _server(canvas: Canvas, x: int, name: str, spacing: Spacing) -> range:
    before = " " if spacing.padding > 1 else ""
    after = " " if spacing.padding == PADDED else ""
    start = x + max(1, (spacing.slot - len(before + name + after) + 1) // 2)
    return range(start, canvas.chip(start, NAMES, name, before, after))


def _clients(canvas: Canvas, left: int, group: Group, picture: Picture) -> dict[str, range]:
    """A click on their count selects one of them, which brings out the names."""
    colors = canvas.colors
    columns: dict[str, range] = {}
    x = left + 2
    if group.side.clients:
        canvas.text(x, BELOW, group.note, colors.vermilion if group.is_cut_off else colors.dim)
    for name in group.named:
        draw = canvas.chip if name in group.ailing else canvas.name
        columns[name] = range(x, draw(x, NAMES, name))
        x = columns[name].stop + 1
    if group.unnamed:
        first = next(name for name in group.side.clients if name not in group.named)
        canvas.target(x, NAMES, canvas.text(x, NAMES, group.unnamed) - x, "clients", first)
    if (selected := picture.view.node) in columns:
        if selected not in group.ailing:
            canvas.put(columns[selected].start, NAMES, selected, ink(colors.ink, canvas.color_of(selected), True))
        _pointer(canvas, columns[selected])
    return columns


def _zones(canvas: Canvas, group: Group, edges: list[int], zoning: Zoning) -> None:
    """Bracket each zone in the upper border, or below if a side's label is there. `edges` lie between the servers."""
    first = 0
    for zone, servers in groupby(group.side.servers, partial(zone_in, zoning)):
        after = first + len(list(servers))
        left = edges[first]
        right = edges[after]
        first = after
        if zone:
            words = next((label for label in (f" zone {zone} ", f" {zone} ") if len(label) <= right - left - 2), zone)
            y, ends = (canvas.height - 1, "└┘") if group.label else (0, "┌┐")
            bracket = f"{ends[0]}{words[: right - left - 2].center(right - left - 2, '─')}{ends[1]}"
            canvas.text(left, y, bracket if right - left > 2 else zone[:1], canvas.colors.text)


def _pointer(canvas: Canvas, place: range) -> None:
    canvas.sign(place.start - 1, NAMES, canvas.look.glyphs.pointer, canvas.colors.bright, "the selected node")
    canvas.text(place.stop, NAMES, "◂", canvas.colors.bright, bold=True)


# ------------------------------------------------------------ below the servers


def _faults(canvas: Canvas, picture: Picture, servers: Mapping[str, range], slot: int, room: Room) -> None:
    """The words for a server that has stopped may reach below its neighbours, since its sign shows whose they are."""
    faults = {name: fault_of(picture, name) for name in servers}
    degradations = {name: degradation_of(picture, name) for name in servers if not faults[name]}
    captioned = [name for name in servers if faults[name] or degradations[name]]
    with_roles = [name for name in servers if role_of(picture, name) and name not in captioned]

    def room_beside(name: str, others: list[str]) -> int:
        distances = (abs(servers[other].start - servers[name].start) for other in others if other != name)
        return min(distances, default=canvas.width) - GAP

    for name in captioned:
        if not faults[name]:
            _caption(canvas, servers[name], degradations[name], slot - 1, canvas.colors.gold, room)
            continue
        # For a neighbour's role, a fault gives up its longest wording, but not its age.
        longest, *shorter = faults[name]
        is_role_near = len(longest) > room_beside(name, with_roles)
        wordings = tuple(shorter) if is_role_near else faults[name]
        _caption(canvas, servers[name], wordings, room_beside(name, captioned), canvas.colors.vermilion, room)


def _caption(
    canvas: Canvas, place: range, wordings: tuple[str, ...], most: int, color: str, room: Room, gap: int = 1
) -> None:
    """Write the first of the wordings that has at most so many letters, and `gap` free columns on each side."""
    for words in wordings:
        start = max(2, (place.start + place.stop - len(words) + 1) // 2)
        left = max(1, start - gap)
        right = min(canvas.width - 1, start + len(words) + gap)
        is_inside = start + len(words) < right
        if len(words) <= most and is_inside and room.has(left, right - left, BELOW):
            canvas.text(start, BELOW, words, color, bold=color == canvas.colors.vermilion)
            return
