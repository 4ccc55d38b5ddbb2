"""Draws the strip that shows every machine of the cluster, with its faults, its role and its broken links.

The strip has two rows inside a border. The upper row names the servers and clients, and the lower one has their
captions. A server's name is drawn as a *chip*, on a background of the server's colour.

During a network partition, each *side* (a set of servers that is isolated from the others) is drawn with its clients,
and a *wall* of crosses separates the sides. Clients that reach several sides, or none, get a box at the right.

`draw_machines` divides the machines into `Group`s, chooses a `Spacing` that fits, and draws them. `Room` tracks which
cells are still free, so that captions and links never overlap.

`ABOVE`, `NAMES` and `BELOW` are row numbers: the top border, the row of names and the row of captions. A caption comes
as several *wordings*, from the longest to the shortest, of which the first that fits is drawn.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from functools import partial
from itertools import groupby
from typing import NamedTuple

from algorithms.machine import counted
from algorithms.zoning import Zoning, zone_in
from playground.cluster import Side, SideLabel, Topology, side_label, voting
from playground.config import zoning_of
from playground.model import load_of
from tui.dashboard.captions import degradation_of, departure_of, fault_of, role_of
from tui.dashboard.link_lines import ABOVE, BELOW, NAMES, Room, draw_links
from tui.dashboard.picture import Picture, draw_box
from tui.drawing.canvas import Canvas
from tui.drawing.theme import ink
from tui.frame.link_words import broken_links
from tui.tiles.member import WALL

BOXED_ROWS = 4
"""The rows of the strip, including its border."""

WIDEST = 19
"""The most columns for one server."""
COMFORTABLE = 7
"""The fewest columns that each server must keep for all clients to be shown by name."""

PADDED = 3
"""Columns that a server needs besides its name: one on each side within its colour, and a gap."""

MIN_WIDTH_FOR_LONG_NOTE = 100
"""The narrowest strip, in columns, that has room for the longer note on clients that reach both sides."""

GAP = 2
"""The columns between the captions of two servers. With only one, the captions would read as one phrase."""

TITLE = " nodes "
"""The title in the top border. It is drawn last, and only if its cells are still free."""

_WIDE_WALL = 25
"""The columns of a wall that has room for its text."""
_NARROW_WALL = 5
"""The columns of a wall without text."""
_WALL_TEXT_WIDTH = 19
"""The columns that are cleared for the text inside a wide wall."""

_CLIENTS_INDENT = 2
"""The columns before a group's clients. One more follows them."""
_FRAME_WIDTH = 3
"""The columns of the strip that no machine can use: the two borders, and a gap."""
_PADDINGS = (PADDED, 2, 1)
"""The paddings to try for a server: a space on both sides of its name, only before it, or on neither side."""


class Group(NamedTuple):
    """Machines that are drawn together: one side of the network, or clients that belong to no side."""

    side: Side
    label: SideLabel | None = None
    """The label above a side during a partition, which shows whether the side has a quorum."""
    note: str = ""
    """The text below the clients."""
    named: tuple[str, ...] = ()
    """The clients that are shown by name. The others are only counted."""
    ailing: tuple[str, ...] = ()
    """The named clients that are down or paused. They get chips, as a cross between two names looks like a cut link."""
    is_cut_off: bool = False
    """Whether these are clients that can reach no server."""

    @property
    def unnamed(self) -> str:
        """The text that counts the clients not shown by name, such as `4 clients`, or `+3` after other names."""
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
        """The columns that the clients need, including the gaps around them."""
        if not self.side.clients:
            return 0
        names = " ".join((*self.named, self.unnamed)).strip()
        names_width = len(names) + len(self.ailing) * len("✕ ")
        return max(len(self.note), names_width) + _CLIENTS_INDENT + 1


class Spacing(NamedTuple):
    """How the width of the strip is divided, in columns."""

    slot: int
    """The width for each server, unless its name and `padding` need more."""
    padding: int
    """The width that a server needs in addition to its name."""
    wall: int
    """The width of each wall."""
    spare: int
    """The width that is left over; negative if the machines do not fit."""


def draw_machines(canvas: Canvas, picture: Picture) -> None:
    """Draw the strip on the whole canvas.

    Items are drawn in order of importance, and each takes only the cells that are still free.
    """
    topology = picture.topology
    colors = canvas.colors
    links = broken_links(picture.run.session.world.network, topology)
    link_ends: set[str] = set()
    for link in links:
        link_ends.update((link.source, link.target))
    groups = _group_machines(picture, canvas.width)
    groups = _choose_named_clients(picture, groups, canvas.width, link_ends)

    # Each box of clients is cut from the right end of the canvas, so the last one is drawn first.
    for group in reversed(groups):
        if not group.side.servers:
            canvas = _draw_client_box(canvas, group, picture)
    draw_box(canvas, "", colors.vermilion if topology.is_split else "")
    room = Room(canvas)  # This treats all that is drawn so far as free, so that links and text can cover the border.

    sides = [group for group in groups if group.side.servers]
    spacing = _fit_spacing(picture, sides, canvas.width)
    columns = _draw_sides(canvas.part(0, 0, canvas.width - 1, canvas.height), sides, spacing, picture)
    server_columns = {}
    for group in sides:
        for name in group.side.servers:
            server_columns[name] = columns[name]

    _draw_faults(canvas, picture, server_columns, spacing.slot, room)
    draw_links(canvas, links, columns, room)
    for group in sides:
        for name in group.ailing:
            draw_caption(canvas, columns[name], fault_of(picture, name), COMFORTABLE, colors.vermilion, room)

    role_width = max(spacing.slot, COMFORTABLE) - 1
    for name, span in server_columns.items():
        draw_caption(canvas, span, role_of(picture, name), role_width, colors.dim, room, gap=GAP)
    if not topology.is_split and room.has(1, len(TITLE), ABOVE):
        canvas.text(1, ABOVE, TITLE, colors.bright, bold=True)


# ------------------------------------------------------------ layout


def _group_machines(picture: Picture, width: int) -> list[Group]:
    """Divide the machines into groups, from left to right, for a strip of `width` columns. No client is named yet."""
    topology = picture.topology
    session = picture.run.session

    if topology.is_split:
        groups = [Group(side, label) for side, label in zip(topology.sides, side_labels(picture), strict=True)]
    else:
        groups = [Group(side) for side in topology.sides]
        load_factor = load_of(session.world, session.spec)
        if load_factor != 1:
            groups = [Group(topology.sides[0], note=f"load {load_factor:g}x")]

    if topology.shared:  # These clients reach several sides.
        note = "reach both sides" if width >= MIN_WIDTH_FOR_LONG_NOTE else "reach both"
        if len(topology.sides) > 2:
            note = "reach several sides" if width >= MIN_WIDTH_FOR_LONG_NOTE else "reach several"
        groups.append(Group(Side(servers=(), clients=topology.shared), note=note))
    if topology.stranded:  # These clients reach no server.
        groups.append(Group(Side(servers=(), clients=topology.stranded), note="cut off", is_cut_off=True))
    return groups


def side_labels(picture: Picture) -> list[SideLabel]:
    """Label each side by the voters of one service: the selected one if it has voters, or else the first that has."""
    view = picture.view
    selected_service_first = sorted(view.tiles, key=lambda name: name != view.service)
    state = voting(picture.run.session, selected_service_first)
    return [side_label(state, side.servers) for side in picture.topology.sides]


def _choose_named_clients(picture: Picture, groups: list[Group], width: int, link_ends: Collection[str]) -> list[Group]:
    """Return copies of the groups in which some of the clients are shown by name.

    Clients are named where it matters which is which, as far as `width` allows. `link_ends` are the machines that have
    a broken link.
    """
    view = picture.view
    clients: list[str] = []
    for group in groups:
        clients += group.side.clients
    ailing = [name for name in clients if not picture.machines[name].up or picture.machines[name].paused]
    notable = [name for name in clients if name == view.node or name in ailing or name in link_ends]
    are_clients_divided = sum(1 for group in groups if group.side.clients) > 1

    # Try to name all clients, then only the notable ones. Failing that, name only the selected one.
    if notable or are_clients_divided or view.is_lesson or len(clients) == 1:
        for names, min_slot in ((clients, COMFORTABLE), (notable, 0)):
            named_groups = [_with_named_clients(group, names, ailing) for group in groups]
            spacing = _fit_spacing(picture, named_groups, width)
            if spacing.slot >= min_slot and spacing.spare >= 0:
                return named_groups
    return [_with_named_clients(group, [view.node], ailing) for group in groups]


def _with_named_clients(group: Group, names: Collection[str], ailing: Collection[str]) -> Group:
    """Return a copy of the group in which the clients in `names` are shown by name."""
    named = tuple(name for name in group.side.clients if name in names)
    named_ailing = tuple(name for name in named if name in ailing)
    group = group._replace(named=named, ailing=named_ailing)

    # A name alone does not show that it is a client's. In a partition, the noun goes below the count to save width.
    needs_noun = named or group.label
    if needs_noun and not group.note:
        noun = "client" if len(group.side.clients) == 1 else "clients"
        return group._replace(note=noun)
    return group


def _fit_spacing(picture: Picture, groups: list[Group], width: int) -> Spacing:
    """Return the most generous spacing that fits into `width` columns, or the tightest one if none does."""
    servers: list[str] = []
    available = width - _FRAME_WIDTH
    for group in groups:
        servers += group.side.servers
        available -= group.width_of_clients
        if not group.side.servers:
            available -= 1  # The group has a box of its own, whose border takes one more column.

    wall_count = len(picture.topology.sides) - 1
    slot_with_wide_walls = (available - _WIDE_WALL * wall_count) // len(servers)
    wall = _WIDE_WALL if slot_with_wide_walls > COMFORTABLE else _NARROW_WALL
    available -= wall * wall_count

    widest_slot = max(0, min(WIDEST, available // len(servers)))
    for padding in _PADDINGS:
        for slot in range(widest_slot, -1, -1):
            spare = available - sum(max(slot, len(name) + padding) for name in servers)
            if spare >= 0:
                return Spacing(slot, padding, wall, spare)
    return Spacing(slot=0, padding=1, wall=wall, spare=spare)


# ------------------------------------------------------------ the machines


def _draw_client_box(canvas: Canvas, group: Group, picture: Picture) -> Canvas:
    """Draw clients that belong to no side in a box at the right, and return the rest of the canvas."""
    width = min(group.width_of_clients + 1, canvas.width // 2)
    box = canvas.part(canvas.width - width, 0, width, canvas.height)
    draw_box(box, "clients" if group.named else "")
    _draw_clients(box.part(0, 0, width - 1, box.height), 0, group, picture)
    return canvas.part(0, 0, canvas.width - width, canvas.height)


def _draw_sides(canvas: Canvas, groups: list[Group], spacing: Spacing, picture: Picture) -> dict[str, range]:
    """Draw the sides and the walls between them, and return the columns of each machine that is shown by name."""
    topology = picture.topology
    wall_text = _describe_wall(topology)

    # A partitioned cluster is centred. Otherwise a quarter of the spare columns go to the left.
    spare = max(0, spacing.spare)
    indent = spare // 2 if topology.is_split else spare // 4
    x = 1 + indent

    columns: dict[str, range] = {}
    for index, group in enumerate(groups):
        if index > 0:
            x = _draw_wall(canvas, x, spacing.wall, wall_text)

        side_start = x
        edges = [x]
        for name in group.side.servers:
            columns[name] = _draw_server(canvas, x, name, spacing)
            x = max(x + spacing.slot, columns[name].stop)
            edges.append(x)
        _draw_zones(canvas, group, edges, zoning_of(picture.run.session.spec))
        columns |= _draw_clients(canvas, x, group, picture)
        x += group.width_of_clients

        if group.label:
            _draw_side_label(canvas, group.label, side_start, x)

    # The pointer comes last, because a neighbour's chip may share its cells.
    if picture.view.node in picture.servers:
        _draw_pointer(canvas, columns[picture.view.node])
    return columns


def _draw_side_label(canvas: Canvas, label: SideLabel, start: int, stop: int) -> None:
    """Draw a side's label in the top border, centred between the columns `start` and `stop`."""
    text = str(label)
    if len(text) > stop - start + 2:  # A label may overhang its side by one column at each end.
        text = label.word
    color = canvas.colors.bright if label.has_quorum else canvas.colors.vermilion
    canvas.centred((start + stop) // 2, ABOVE, f" {text} ", color, bold=True)


def _describe_wall(topology: Topology) -> str:
    """Return the text that explains what can cross the walls."""
    if not topology.shared:
        return "nothing crosses"
    if topology.stranded or any(side.clients for side in topology.sides):
        return "some clients pass"
    return "clients can cross"


def _draw_wall(canvas: Canvas, x: int, width: int, effect: str) -> int:
    """Draw the wall between two sides, and return the column after it. `effect` describes what can cross it."""
    color = canvas.colors.vermilion
    canvas.explain("╳", color, WALL)
    for y, text in ((NAMES, "network partition"), (BELOW, effect)):
        canvas.text(x + 1, y, "╳" * (width - 2), color, bold=True)
        if width > len(text) + 3:  # Only a wide wall has room for the text.
            canvas.centred(x + width // 2, y, text.center(_WALL_TEXT_WIDTH), color, bold=y == NAMES)
    return x + width


def _draw_server(canvas: Canvas, x: int, name: str, spacing: Spacing) -> range:
    """Draw a server's chip, centred in the slot that starts at `x`, and return the chip's columns."""
    prefix = " " if spacing.padding > 1 else ""
    suffix = " " if spacing.padding == PADDED else ""
    chip_width = len(prefix + name + suffix)
    start = x + max(1, (spacing.slot - chip_width + 1) // 2)
    stop = canvas.chip(start, NAMES, name, prefix, suffix)
    return range(start, stop)


def _draw_clients(canvas: Canvas, left: int, group: Group, picture: Picture) -> dict[str, range]:
    """Draw a group's clients from the column `left`, and return the columns of those that are shown by name."""
    colors = canvas.colors
    x = left + _CLIENTS_INDENT
    if group.side.clients:
        note_color = colors.vermilion if group.is_cut_off else colors.dim
        canvas.text(x, BELOW, group.note, note_color)

    columns: dict[str, range] = {}
    for name in group.named:
        draw_name = canvas.chip if name in group.ailing else canvas.name
        stop = draw_name(x, NAMES, name)
        columns[name] = range(x, stop)
        x = stop + 1

    if group.unnamed:
        # A click on the count selects one of these clients, which reveals the names.
        first_unnamed = next(name for name in group.side.clients if name not in group.named)
        stop = canvas.text(x, NAMES, group.unnamed)
        canvas.target(x, NAMES, stop - x, kind="clients", value=first_unnamed)

    selected = picture.view.node
    if selected in columns:
        if selected not in group.ailing:
            highlight = ink(colors.ink, canvas.color_of(selected), True)
            canvas.put(columns[selected].start, NAMES, selected, highlight)
        _draw_pointer(canvas, columns[selected])
    return columns


def _draw_zones(canvas: Canvas, group: Group, edges: list[int], zoning: Zoning) -> None:
    """Draw a bracket for each zone in the top border, or in the bottom border if the side has a label.

    The group's server number `i` lies between the columns `edges[i]` and `edges[i + 1]`.
    """
    y = canvas.height - 1 if group.label else ABOVE
    left_corner, right_corner = ("└", "┘") if group.label else ("┌", "┐")

    servers_passed = 0
    for zone, servers in groupby(group.side.servers, partial(zone_in, zoning)):
        left = edges[servers_passed]
        servers_passed += len(list(servers))
        right = edges[servers_passed]
        if not zone:
            continue

        inner_width = right - left - 2
        if inner_width <= 0:  # There is no room between the corners, so draw only the zone's initial.
            canvas.text(left, y, zone[:1], canvas.colors.text)
            continue
        labels = (f" zone {zone} ", f" {zone} ")
        label = next((label for label in labels if len(label) <= inner_width), zone[:inner_width])
        bracket = left_corner + label.center(inner_width, "─") + right_corner
        canvas.text(left, y, bracket, canvas.colors.text)


def _draw_pointer(canvas: Canvas, span: range) -> None:
    """Mark the selected machine with an arrow on each side of the columns `span`."""
    canvas.sign(span.start - 1, NAMES, canvas.look.glyphs.pointer, canvas.colors.bright, "the selected node")
    canvas.text(span.stop, NAMES, "◂", canvas.colors.bright, bold=True)


# ------------------------------------------------------------ captions


def _draw_faults(canvas: Canvas, picture: Picture, servers: Mapping[str, range], slot: int, room: Room) -> None:
    """Draw a caption below each server that is stopped or degraded. `servers` maps each name to its columns.

    The caption of a stopped server may extend below its neighbours, because the sign on its chip shows whose it is.
    """
    faults = {name: fault_of(picture, name) for name in servers}
    degradations = {name: degradation_of(picture, name) or departure_of(picture, name) for name in servers}
    captioned = [name for name in servers if faults[name] or degradations[name]]
    with_roles = [name for name in servers if role_of(picture, name) and name not in captioned]

    def width_clear_of(others: list[str], name: str) -> int:
        """Return the widest caption for `name` that keeps its distance from the nearest of `others`."""
        distances = (abs(servers[other].start - servers[name].start) for other in others if other != name)
        return min(distances, default=canvas.width) - GAP

    for name in captioned:
        wordings = faults[name]
        if not wordings:
            draw_caption(canvas, servers[name], degradations[name], slot - 1, canvas.colors.gold, room)
            continue

        # Drop only the longest wording to make room for a neighbour's role, so that the fault's age can still be shown.
        if len(wordings[0]) > width_clear_of(with_roles, name):
            wordings = wordings[1:]
        draw_caption(canvas, servers[name], wordings, width_clear_of(captioned, name), canvas.colors.vermilion, room)


def draw_caption(
    canvas: Canvas,
    span: range,
    wordings: Sequence[str],
    max_width: int,
    color: str,
    room: Room,
    gap: int = 1,
    y: int = BELOW,
) -> bool:
    """Draw the first of `wordings` that fits, centred below the columns `span`. Return False if none fits.

    A wording fits if it has at most `max_width` characters, and `gap` free columns on each side.
    """
    for text in wordings:
        # The text occupies `start` to `stop`, and with its gaps `left` to `right`. Both stay inside the border.
        start = max(2, (span.start + span.stop - len(text) + 1) // 2)
        stop = start + len(text)
        left = max(1, start - gap)
        right = min(canvas.width - 1, stop + gap)
        if len(text) <= max_width and stop < right and room.has(left, right - left, y):
            canvas.text(start, y, text, color, bold=color == canvas.colors.vermilion)
            return True
    return False
