"""The cards in a circle, with the clients, the walls of a partition, broken links and the messages in flight."""

from __future__ import annotations

from collections.abc import Sequence
from functools import lru_cache
from itertools import product

from algorithms.machine import counted
from tui.drawing.canvas import Canvas
from tui.frame.scene import Scene
from tui.tiles.broken_links import BrokenLinks
from tui.tiles.cards.card import badges_of, cards_of, draw_card
from tui.tiles.cards.layout import Layout, lay_out
from tui.tiles.cards.seats import Box
from tui.tiles.graph import TALLEST, WITH_CLIENTS, Graph, Painter, clients_shown, spokes_of
from tui.tiles.member import Member, abbreviate, as_shown, draw_chip, mark_acting, wall_column
from tui.tiles.parting import CLIENT_ROWS
from tui.tiles.traffic import Cell, Traffic


def card_rows(scene: Scene, width: int, height: int) -> int:
    """The rows that each card gets at this size; 0 if the cards do not fit."""
    layout = lay_out(width, min(height, TALLEST), scene.topology, founders=_founders(scene))
    return 0 if layout is None else max(box.height for box in layout.boxes.values())


def fits(scene: Scene, width: int, height: int) -> bool:
    """Whether the cards of the scene's servers have room at this size."""
    return card_rows(scene, width, height) > 0


def draw_circle(canvas: Canvas, scene: Scene, graph: Graph) -> None:
    """Fill the canvas with the cards, which must fit."""
    canvas = canvas.part(0, (canvas.height - TALLEST) // 2, canvas.width, TALLEST)
    is_roomy = canvas.width >= WITH_CLIENTS[0] and canvas.height >= WITH_CLIENTS[1]
    clients = [as_shown(scene, client) for client in clients_shown(scene, graph, is_roomy)]
    layout = _layout(canvas, scene, clients)
    if scene.is_lecture and scene.writes:
        writer = max(scene.writes, key=lambda write: write.changed_at).client
        if writer not in layout.boxes:  # The caption names it, and only the first clients have room.
            clients.sort(key=lambda client: client.name != writer)
            layout = _layout(canvas, scene, clients)
    servers = cards_of(scene, [member for member in graph.members if member.name in layout.boxes])
    taken = {(x, y) for x in layout.walls for y in range(canvas.height)}
    traffic = Traffic(scene, layout.ports, layout.walls, taken)
    links = BrokenLinks(scene, layout.ports)

    # Lines come first, because they pass behind all else.
    dots = spokes_of(canvas, scene, graph, layout.ports)
    traffic.add_trails(canvas, dots)
    dots.draw(canvas)
    links.draw_lines(canvas)
    top = CLIENT_ROWS if any(name in layout.boxes for name in scene.topology.shared) else 0  # These reach both sides.
    for x in layout.walls:
        wall_column(canvas, x, top, canvas.height - top)

    badges, key = badges_of(servers, layout.boxes[servers[0].name].width)
    for member in servers:
        box = layout.boxes[member.name]
        rows = draw_card(canvas.part(*box), scene, member, badges.get(member.name, ""))
        taken.update(_cells(box._replace(height=rows)))
        if member.acts:
            _point_at(canvas, box, member.name, taken)
    _draw_clients(canvas, clients, layout, taken)
    if scene.followed is None or not scene.followed.carriers:  # The labels of those may need the corners.
        _draw_keys(canvas, scene, layout, servers, key, taken)

    traffic.draw_quotes(canvas)
    links.draw_signs(canvas, taken, has_words=True)
    traffic.draw(canvas, graph.wording if is_roomy and not scene.is_calm else None)


CARDS = Painter(fits, draw_circle)


def _founders(scene: Scene) -> tuple[str, ...]:
    """Return the servers that have seats. A lesson's scene has none, since it is arranged for its own moment."""
    aim = scene.moment.aim
    return () if aim.is_staged else aim.nodes


def _layout(canvas: Canvas, scene: Scene, clients: Sequence[Member]) -> Layout:
    names = tuple(client.name for client in clients)
    layout = lay_out(canvas.width, canvas.height, scene.topology, names, scene.moment.aim.is_staged, _founders(scene))
    assert layout is not None, "The caller has asked whether the cards fit."
    return layout


@lru_cache(maxsize=256)
def _cells(box: Box) -> frozenset[Cell]:
    return frozenset(product(range(box.x, box.x + box.width), range(box.y, box.y + box.height)))


def _point_at(canvas: Canvas, box: Box, name: str, taken: set[Cell]) -> None:
    """Mark the server that a step or a caption is about: before its name, or behind it if no cell is free there."""
    cell = (box.x - 1, box.y)
    if box.x == 0 or cell in taken:
        cell = (box.x + len(name) + 2, box.y)
    mark_acting(canvas, *cell)
    taken.add(cell)


def _draw_clients(canvas: Canvas, clients: Sequence[Member], layout: Layout, taken: set[Cell]) -> None:
    """Each client's name, above what it is doing or was told."""
    shown = [client for client in clients if client.name in layout.boxes]
    for client in shown:
        box = layout.boxes[client.name]
        own = canvas.part(*box)
        if canvas.is_paused(client.name):
            client = Member(client.name, "paused", ill=True)
        begin, end = draw_chip(own, box.width // 2, 0, client, "")
        taken.update(_cells(Box(box.x + begin - 1, box.y, end - begin + 2, 1)))
        words = abbreviate(client.remark or client.caption, box.width)
        color = client.remark_color(canvas) if client.remark else client.color(canvas)
        begin = own.start_of(box.width // 2, len(words))
        end = own.text(begin, 1, words, color, bold=client.tone != "plain")
        taken.update(_cells(Box(box.x + begin - 1, box.y + 1, end - begin + 2, 1)))
    if 0 < len(shown) < len(clients):
        words = f"+{counted(len(clients) - len(shown), 'client')}"
        if corner := _free_corner(canvas, layout, len(words), 1, taken):
            canvas.text(corner.x, corner.y, words)


def _draw_keys(
    canvas: Canvas, scene: Scene, layout: Layout, servers: Sequence[Member], key: str, taken: set[Cell]
) -> None:
    """Say in free corners what the bars are, and what a short badge means. A lesson or a lecture has its own key."""
    if not (scene.moment.aim.is_staged or scene.is_lecture) and any(server.timer is not None for server in servers):
        bar = canvas.look.glyphs.bar_full
        wordings = ((f"{bar * 2} election timer",), ("election", f"timer {bar * 2}"), (bar * 5, "timer"))
        for lines in wordings:
            if corner := _free_corner(canvas, layout, len(lines[0]), len(lines), taken):
                for y, line in enumerate(lines, corner.y):
                    canvas.text(corner.x, y, line)
                break
    if key and (corner := _free_corner(canvas, layout, len(key), 1, taken)):
        canvas.text(corner.x, corner.y, key)


def _free_corner(canvas: Canvas, layout: Layout, width: int, height: int, taken: set[Cell]) -> Box | None:
    """A place that no card can grow into, so that what stands there stays. Its cells are added to `taken`."""
    right = canvas.width - width
    bottom = canvas.height - height
    corners = [(0, 0), (right, 0), (0, bottom), (right, bottom)]
    if canvas.width >= WITH_CLIENTS[0]:
        corners.append((0, CLIENT_ROWS + 1))  # Below a client that has taken the corner.
    for x, y in corners:
        corner = Box(x, y, width, height)
        cells = _cells(corner)
        if x >= 0 and taken.isdisjoint(cells) and not any(map(corner.touches, layout.boxes.values())):
            taken.update(cells)
            return corner
    return None
