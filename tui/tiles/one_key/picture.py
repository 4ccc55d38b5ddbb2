"""The clients of a key above its servers, each with what it has asked or holds."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from itertools import accumulate, pairwise

from rich.cells import cell_len

from playground.cluster import Side
from playground.debugger import LATEST, KeyState
from playground.system_api import Fact
from tui.drawing.canvas import Canvas
from tui.drawing.paper import clip
from tui.drawing.theme import ink, mix
from tui.drawing.wrapping import wrap
from tui.frame.scene import Scene
from tui.tiles.member import Member, draw_chip, leaders, wall_column
from tui.tiles.one_key.links import draw_client_links, draw_server_links
from tui.tiles.one_key.requests import color_of, draw_quorums, draw_timeline

LARGEST = 108, 19
"""Columns and rows. A larger picture only has longer lines."""
USUAL_ROWS = 15
"""Only a taller picture has a taller lane, so that no machine moves when a question takes a row or two."""
LOWEST = 9
NARROWEST = 7
"""The least columns for a machine."""
LANE = 3
"""The usual rows between the clients and the servers."""
SERVER_ROWS = 3


def has_room(canvas: Canvas, scene: Scene) -> bool:
    """Whether all machines can stand side by side."""
    most = max(len(scene.moment.servers), len(scene.moment.aim.clients))
    return canvas.height >= LOWEST and min(canvas.width, LARGEST[0]) >= NARROWEST * most


def draw_key(canvas: Canvas, scene: Scene, state: KeyState) -> None:
    """Fill the canvas, which must have room."""
    canvas = canvas.part((canvas.width - LARGEST[0]) // 2, (canvas.height - LARGEST[1]) // 2, *LARGEST)
    extras = state.observer.extras
    sides = sorted(scene.topology.sides, key=lambda side: min(map(scene.moment.servers.index, side.servers)))
    servers = _spread([name for side in sides for name in side.servers], 0, canvas.width)
    edges = [count * canvas.width // len(servers) for count in accumulate((0, *(len(it.servers) for it in sides)))]
    clients = _client_columns(scene.moment.aim.clients, sides, edges, servers)
    held = {name: state.of_server(name) for name in servers}
    asked = {name: state.of_client(name) for name in clients}

    client_rows = 1 + ("clocks" in extras) + (0 if "timeline" in extras else LATEST)
    server_rows = max(SERVER_ROWS, 1 + max(map(len, held.values())))
    bracket_rows = 2 if "quorums" in extras else 0
    below = bracket_rows + (len(clients) + 1 if "timeline" in extras else 0)
    spare = canvas.height - client_rows - server_rows - below
    gap = int(spare > LANE)  # Without it, a server's name and its value run together.
    server_rows += gap
    lane = max(1, min(spare - gap, LANE + max(0, canvas.height - USUAL_ROWS) // 2))
    row = client_rows + lane
    end = max(row + SERVER_ROWS, min(row + server_rows + 1, canvas.height - below))

    for x in edges[1:-1]:
        top = row - 1 if scene.topology.shared else 0  # Those clients reach over the wall.
        wall_column(canvas, x, top, min(end, row + server_rows) - top)
    starts = {name: (x + 0.5, len(asked[name]) + 1.0) for name, x in clients.items()}
    draw_client_links(canvas, scene, state, starts, {name: (x + 0.5, row - 0.1) for name, x in servers.items()})
    draw_server_links(canvas.part(0, client_rows, canvas.width, lane), scene, state, servers)
    walls = [] if scene.topology.shared else edges[1:-1]
    for name, x in clients.items():
        halves = [(x + other) // 2 for other in clients.values() if other != x]
        draw_chip(canvas, x, 0, Member(name), "")
        _draw_facts(canvas.part(0, 1, canvas.width, row - 1), name, asked[name], x, [*walls, *halves])
    crowned = leaders(canvas, scene.state) if len(servers) > 1 else {}
    borders = [place * canvas.width // len(servers) for place in range(1, len(servers))]
    cards = canvas.part(0, row + 1 + gap, canvas.width, end - row - 1 - gap)
    for name, x in servers.items():
        draw_chip(canvas, x, row, crowned.get(name, Member(name)), "")
        _draw_facts(cards, name, _wrapped(held[name], canvas.width // len(servers) - 1, cards.height), x, borders)
    draw_quorums(canvas.part(0, end, canvas.width, bracket_rows), state, servers)
    if "timeline" in extras:
        draw_timeline(canvas.part(0, end + bracket_rows, canvas.width, canvas.height), state, scene.moment.aim.clients)


def _spread(names: Sequence[str], left: int, right: int) -> dict[str, int]:
    return {name: left + (2 * place + 1) * (right - left) // (2 * len(names)) for place, name in enumerate(names)}


def _client_columns(
    clients: Sequence[str], sides: Sequence[Side], edges: Sequence[int], servers: Mapping[str, int]
) -> dict[str, int]:
    """Two clients stand above the outer servers. They move only if a wall would part one from its side."""
    homes = _spread(clients, 0, edges[-1])
    if len(clients) == 2 and len(servers) > 1:
        homes = {clients[0]: min(servers.values()), clients[1]: max(servers.values())}
    bound = {name for side in sides for name in side.clients}
    columns: dict[str, int] = {}
    for side, (left, right) in zip(sides, pairwise(edges), strict=True):
        here = [name for name in clients if left <= homes[name] < right]
        own = [name for name in clients if name in side.clients or (name in here and name not in bound)]
        is_in_place = all(left < homes[name] < right for name in own)
        columns |= {name: homes[name] for name in own} if is_in_place else _spread(own, left, right)
    return columns


def _wrapped(facts: Sequence[Fact], width: int, height: int) -> Sequence[Fact]:
    """Break long remarks into several rows, if there is room for all of them. A value stays in one piece."""
    rows: list[Fact] = []
    for fact in facts:
        rows += [fact] if fact.is_value else [fact._replace(text=line) for line in wrap(fact.text, width)]
    return rows if len(rows) <= height else facts


def _draw_facts(canvas: Canvas, name: str, facts: Sequence[Fact], middle: int, borders: Sequence[int]) -> None:
    """A machine's rows, between the nearest of the `borders`. If they are too many, only values are drawn."""
    left = max((x + 1 for x in borders if x < middle), default=0)
    right = min((x for x in borders if x > middle), default=canvas.width)
    card = canvas.part(left, 0, right - left, canvas.height)
    colors = canvas.colors
    if len(facts) > card.height:
        facts = [fact for fact in facts if fact.is_value]
    if len(facts) > card.height:
        facts = [*facts[: card.height - 1], Fact(f"+{len(facts) - card.height + 1} more")]
    for y, fact in enumerate(facts):
        text = _shortened(fact.text, card.width)
        style = ink(color_of(canvas, fact), canvas.ground)
        if fact.is_value:
            text = f" {text} " if cell_len(text) + 2 <= card.width else text
            style = ink(colors.ink, color_of(canvas, fact), bold=True)
            if fact.tone == "plain" or not canvas.is_up(name):
                style = ink(colors.text, mix(canvas.ground, colors.grey, 0.35))
        card.put(card.start_of(middle - left, cell_len(text)), y, text, style)


def _shortened(text: str, width: int) -> str:
    """A row loses its middle, because its end has the value or the result."""
    if cell_len(text) <= width or width < NARROWEST - 1:
        return clip(text, width)
    _, colon, result = text.rpartition(": ")
    # The mere end of a result can say its opposite, as that of "no ok" does.
    ending = clip(result, width - 1) if colon else text[-(width // 3) :]
    return clip(text, width - cell_len(ending)) + ending
