"""The cluster map: nodes on an ellipse, the links between them, and the messages under way."""

from __future__ import annotations

import re
from collections.abc import Iterator

from textual import events
from textual.geometry import Size

from tui.drawing.glyphs import Glyphs, Kind
from tui.drawing.paper import Paper
from tui.drawing.signs import Sign, glyph, of_kinds, of_requests, of_roles
from tui.drawing.style import Look
from tui.drawing.theme import ink
from tui.frame.frame import Frame
from tui.widgets.cells import CellWidget, LinkPicked, NodePicked, frame_style
from tui.widgets.map_geometry import Geometry, lay_out
from tui.widgets.map_links import links_layer
from tui.widgets.map_nodes import draw_node
from tui.widgets.map_packets import draw_packets

MIN_SIZE = (20, 6)


def geometry_of(frame: Frame, size: Size) -> Geometry:
    """The positions of everything on a map of this size."""
    servers = tuple(node.name for node in frame.nodes if not node.client)
    clients = tuple(node.name for node in frame.nodes if node.client)
    return lay_out(servers, clients, size.width, size.height)


def paint_map(frame: Frame, size: Size, look: Look) -> Paper:
    """Paint the map."""
    if size.width < MIN_SIZE[0] or size.height < MIN_SIZE[1]:
        return too_small(frame, size, look)
    geometry = geometry_of(frame, size)
    down = frozenset(node.name for node in frame.nodes if not node.up)
    leader = frame.leader
    led = leader.name if leader else ""
    layer = links_layer(geometry, frame.links, down, led, frame.selected_link, look.focus(False))
    page = layer.page.copy()
    _titles(page, frame, look)
    _legend(page, frame, look)
    draw_packets(page, geometry, layer, frame.packets, look)
    for node in frame.nodes:
        if node.name in geometry.places:
            draw_node(page, geometry.places[node.name], node, node.name == frame.selected, look)
    return page


def too_small(frame: Frame, size: Size, look: Look) -> Paper:
    """Only names and roles, if there is no room for a map."""
    page = Paper(size.width, size.height, ink(look.palette.dim, look.palette.ground))
    x = y = 0
    for node in frame.nodes:
        text = f"{node.name}{look.glyphs.roles[node.role]} "
        x, y = (0, y + 1) if x + len(text) > size.width else (x, y)
        x = page.text(x, y, text, ink(look.node(node), look.palette.ground, bold=node.name == frame.selected))
    return page


def _titles(page: Paper, frame: Frame, look: Look) -> None:
    """The parts of the border that change: the title, and the colour, which is vermilion if an invariant is broken."""
    colors = look.palette
    loud = colors.vermilion if frame.verdict.violation else ""
    if look.focused or loud:
        style = frame_style(look.focus(True), colors.ground, loud)
        for y in (0, page.height - 1):
            edges = (look.glyphs.panel.top, look.glyphs.panel.bottom)
            page.styles[y] = [
                style if char in edges else old for char, old in zip(page.chars[y], page.styles[y], strict=True)
            ]
        for y in range(1, page.height - 1):
            page.styles[y][0] = page.styles[y][-1] = style
        for x, y in ((0, 0), (-1, 0), (0, -1), (-1, -1)):
            page.styles[y][x] = style
    title = f"cluster map · {frame.service}" if page.width >= 60 else "cluster map"
    end = page.text(2, 0, f" {title} ", ink(colors.text, colors.ground, bold=True))
    others = f"({frame.of_others} hidden) " if len(frame.services) > 1 and not frame.everything else ""
    right = f" {frame.under_way - frame.of_others} in flight "
    begin = page.width - 2 - len(right + others)
    if begin > end:
        x = page.text(begin, 0, right, ink(colors.dim, colors.ground))
        page.text(x, 0, others, ink(colors.faint, colors.ground))
    cards = next((each.on_cards for each in frame.services if each.name == frame.service), "")
    if cards and end + len(cards) + 2 < begin:
        page.text(end, 0, f"({cards}) ", ink(colors.dim, colors.ground))


def _legend(page: Paper, frame: Frame, look: Look) -> None:
    """The signs that move now and, as far as there is room, those that moved a moment ago."""
    ground, x, y = look.palette.ground, 2, page.height - 1
    shown: list[Kind] = []
    room = page.width - 4
    for kind in dict.fromkeys((*(each.sign for each in reversed(frame.packets)), *frame.signs)):
        room -= len(kind.value) + 4
        shown += [kind] if room >= 0 else []
    order = [kind for each in frame.services if each.name == frame.service for kind in each.kinds]
    for kind in sorted(shown, key=lambda kind: (order.index(kind) if kind in order else len(order), kind.value)):
        x = page.text(x, y, f" {look.glyphs.kinds[kind]}", ink(look.kind(kind), ground, bold=True))
        x = page.text(x, y, f" {kind.value} ", ink(look.palette.dim, ground))
    counts = f" {look.glyphs.good} answered {look.glyphs.ellipsis} running "
    if room > len(counts) and any(node.client for node in frame.nodes):
        page.text(page.width - 2 - len(counts), y, counts, ink(look.palette.dim, ground))


class MapPane(CellWidget):
    """A click selects a node or link, a second one opens it. A drag from node to node selects the link between them."""

    _pressed: str | None = None

    def signs(self, frame: Frame, glyphs: Glyphs) -> Iterator[Sign]:
        yield from of_roles((node.role for node in frame.nodes), glyphs)
        yield from of_requests(glyphs)
        yield from of_kinds((*(each.sign for each in frame.packets), *frame.signs), glyphs)
        yield glyph(glyphs.selected.upper_left, "the thick border is that of the selected node")
        yield Sign(f"{glyphs.slash} {glyphs.slash}", "a link that is cut in both directions")
        yield Sign(rf"\w+{glyphs.slash}{glyphs.arrow}\w+", "a link that is cut in this direction only")
        yield Sign(
            f"{glyphs.bar_full}+{glyphs.bar_half}?{re.escape(glyphs.bar_rest)}+", "the time left on a timer, or a share"
        )
        yield Sign(f"{glyphs.block}{{2,}}", "log entries that are committed")
        yield glyph(glyphs.open_block, "a log entry that is not committed yet")
        yield from frame.notation(frame.service)

    def paint(self, frame: Frame, size: Size, look: Look) -> Paper:
        return paint_map(frame, size, look)

    def _node_at(self, event: events.MouseEvent) -> str | None:
        return geometry_of(self._frame, self.size).node_at(event.x, event.y) if self._frame else None

    def on_mouse_down(self, event: events.MouseDown) -> None:
        """A drag may start here."""
        self._pressed = self._node_at(event)

    def on_mouse_up(self, event: events.MouseUp) -> None:
        """End a drag from one node to another."""
        pressed, self._pressed = self._pressed, None
        node = self._node_at(event)
        if pressed is not None and node is not None and node != pressed:
            self.post_message(LinkPicked(pressed, node, opened=True))

    def on_click(self, event: events.Click) -> None:
        """Select a node or a link."""
        if self._frame is None:
            return
        node = self._node_at(event)
        if node is not None:
            self.post_message(NodePicked(node, opened=event.chain == 2))
            return
        links = tuple((link.a, link.b) for link in self._frame.links)
        found = geometry_of(self._frame, self.size).link_at(event.x, event.y, links)
        if found is not None:
            self.post_message(LinkPicked(*found, opened=event.chain == 2))
