"""The messages about one key, and the faults of the links that they need."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import replace
from itertools import product
from typing import NamedTuple

from rich.cells import cell_len

from playground.debugger import KeyState
from tui.drawing.canvas import Canvas
from tui.drawing.dots import Point, dotted
from tui.drawing.paper import clip
from tui.frame.scene import Scene
from tui.tiles.broken_links import BrokenLinks, disturbed
from tui.tiles.traffic import Cell, Traffic


class Arc(NamedTuple):
    """A line over the row of servers. A straight one would pass through the servers between its ends."""

    source: str
    target: str
    words: str
    color: str
    has_head: bool = True


def draw_client_links(
    canvas: Canvas, scene: Scene, state: KeyState, clients: Mapping[str, Point], servers: Mapping[str, Point]
) -> None:
    """A line from each client to the server that it has asked last, and the messages on it."""
    taken: set[Cell] = set()
    asked = {request.client: state.observer.contacts.get(request.client) for request in state.requests}
    for client, server in product(clients, servers):
        if asked.get(client) == server and not scene.world.network.blocked(client, server):
            dotted(((clients[client], servers[server], canvas.colors.dim, 1.0),)).draw(canvas)
        broken = BrokenLinks(scene, {client: clients[client], server: servers[server]})
        broken.draw_lines(canvas)
        broken.draw_signs(canvas, taken, has_words=True)
    for client in (node for node in scene.topology.stranded if node in clients):
        x, y = clients[client]
        canvas.centred(int(x), int(y), "╳ cut off", canvas.colors.vermilion)
    flights = [flight for flight in scene.flights() if flight.source in clients or flight.target in clients]
    traffic = Traffic(replace(scene, flights=lambda: flights, is_calm=True), {**clients, **servers}, (), taken)
    traffic.draw_quotes(canvas)
    traffic.draw(canvas, None)


def draw_server_links(lane: Canvas, scene: Scene, state: KeyState, columns: Mapping[str, int]) -> None:
    """Each arc takes the lowest row of the lane that has room for it. Faults come first, then short messages."""
    taken: set[Cell] = set()
    left_out = 0
    for arcs in (_faults(lane, scene, columns), _messages(lane, scene, state)):
        among_servers = (it for it in arcs if it.source != it.target and it.source in columns and it.target in columns)
        for arc in sorted(dict.fromkeys(among_servers), key=lambda it: abs(columns[it.source] - columns[it.target])):
            left, right = sorted((columns[arc.source], columns[arc.target]))
            span = range(left + 1, right)
            free = [y for y in range(lane.height) if taken.isdisjoint(product(span, [y]))]
            if not free:
                left_out += 1
                continue
            _draw_arc(lane, arc, span, free[-1], goes_right=columns[arc.target] == right)
            taken.update(product(span, free[-1:]))
            for x, y in product((span[0], span[-1]), range(free[-1] + 1, lane.height)):
                lane.text(x, y, "│" if (x, y) not in taken else "", arc.color)
    if left_out:
        lane.right(0, f"+{left_out}")


def _faults(canvas: Canvas, scene: Scene, columns: Mapping[str, int]) -> Iterator[Arc]:
    for cut in scene.topology.cuts:
        for source, target in product(cut.sources, cut.targets):
            yield Arc(source, target, "╳ cut", canvas.colors.vermilion, cut.one_way)
    for (source, target), words in disturbed(scene, columns).items():
        yield Arc(source, target, words, canvas.colors.gold, has_head=False)


def _messages(canvas: Canvas, scene: Scene, state: KeyState) -> Iterator[Arc]:
    """The messages about the key, and those that the caption names."""
    world = scene.world
    speech = scene.session.system(scene.spec.name).speech
    quotes = {flight.number: flight.quote for flight in scene.flights() if flight.quote}
    for arrival in (*(packet for _, packet in world.in_flight()), *world.held):
        if arrival.service != scene.spec.name or world.network.blocked(arrival.source, arrival.target):
            continue
        if arrival.number in quotes or state.observer.concerns(arrival.message):
            words = quotes.get(arrival.number) or speech.phrase(arrival.message)
            yield Arc(arrival.source, arrival.target, words, canvas.color_of(arrival.source))


def _draw_arc(lane: Canvas, arc: Arc, span: range, y: int, goes_right: bool) -> None:
    lane.text(span[0], y, f"╭{'─' * (len(span) - 2)}╮", arc.color)
    words = arc.words if cell_len(arc.words) + 6 <= len(span) else arc.words.partition(":")[0]
    lane.centred(span[len(span) // 2], y, f" {clip(words, max(1, len(span) - 6))} ", lane.colors.bright)
    if arc.has_head:
        lane.text(span[-2] if goes_right else span[1], y, "►" if goes_right else "◄", arc.color, bold=True)
