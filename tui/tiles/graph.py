"""Servers as a graph, with the messages between them. In a partition, the sides move apart behind a wall."""

from __future__ import annotations

import math
from collections.abc import Mapping, Sequence
from typing import NamedTuple

from tui.drawing.canvas import Canvas
from tui.drawing.dots import Dots, Point, between
from tui.drawing.glyphs import Kind
from tui.drawing.theme import mix
from tui.frame.scene import Flight, Scene
from tui.frame.topology import Topology
from tui.tiles.member import Member, draw_timer, wall_column

ROOM = 11
"""Columns that a server needs for its caption."""

MOST = 9
"""With more servers the graph is unreadable, and a tile shows rows only."""

MOST_FLIGHTS = 40

MEANINGS = {
    Kind.BEAT: "a heartbeat", Kind.APPEND: "new log entries", Kind.ACK: "an acknowledgement", Kind.REFUSAL: "a refusal",
    Kind.VOTE_REQUEST: "a request for a vote", Kind.VOTE: "a vote", Kind.NO_VOTE: "a refused vote",
    Kind.PREPARE: "a request for a promise", Kind.PROMISE: "a promise", Kind.ACCEPT: "a proposed value",
    Kind.ACCEPTED: "an acceptance", Kind.NOTIFICATION: "a vote", Kind.SNAPSHOT: "a snapshot",
}  # fmt: skip

ELECTION_SIGNS = {Kind.VOTE_REQUEST: "?", Kind.PREPARE: "?", Kind.VOTE: "✓", Kind.PROMISE: "✓"}
"""A tile has room for plainer signs than the map, which must tell fifty kinds of message apart."""


class Spoke(NamedTuple):
    """A lasting tie between two servers, such as a follower's to its leader. A `strong` one is a vote."""

    source: str
    target: str
    strong: bool = False


def fits(canvas: Canvas, scene: Scene, rows: int) -> bool:
    """Whether a graph of the scene's servers can be read in so many rows of the canvas."""
    sides = scene.topology.sides
    if len(scene.moment.servers) > MOST or canvas.width < ROOM * max(3, len(sides)) or rows < 8:
        return False
    return len(scene.moment.servers) <= (rows // 2 - 1) * 2


def draw_graph(canvas: Canvas, scene: Scene, members: Sequence[Member], spokes: Sequence[Spoke] = ()) -> None:
    """Fill the canvas with the graph. `members` are all servers."""
    goals, walls = _places(canvas.width, canvas.height, scene.topology)
    places = scene.memory.glide.towards(goals, scene.time.step, (canvas.width, canvas.height))
    blocked, dots = scene.world.network.blocked, Dots()
    for spoke in spokes:
        if spoke.source in places and spoke.target in places and not blocked(spoke.source, spoke.target):
            color = mix(canvas.ground, canvas.color_of(spoke.target), 0.95 if spoke.strong else 0.4)
            dots.line(places[spoke.source], places[spoke.target], color, 0.6 if spoke.strong else 1.4)
    flights = [each for each in scene.flights() if each.source in places and each.target in places][:MOST_FLIGHTS]
    heads = [(each, _head(each, places, walls)) for each in flights]
    for flight, head in heads:
        if flight.kind in ELECTION_SIGNS:
            dots.line(places[flight.source], head, mix(canvas.ground, canvas.color_of(flight.source), 0.75))
    dots.draw(canvas)
    for x in walls:
        wall_column(canvas, x, 0, canvas.height)
    _cuts(canvas, scene.topology, places)
    for flight, (across, down) in heads:
        _message(canvas, int(across), int(down), flight)
    if not walls and any(each.timer is not None for each in members):
        canvas.text(0, 0, f"{canvas.look.glyphs.bar_full} timer", canvas.colors.dim)
    for member in members:
        if member.name in places:
            _server(canvas, int(places[member.name][0]), int(places[member.name][1]), member)


def _places(width: int, height: int, topology: Topology) -> tuple[dict[str, Point], list[int]]:
    """The middle of each server's chip, and the columns of the walls."""
    sides = topology.sides
    if len(sides) == 1:
        room = min(width, 6 * height)
        return _on_ellipse(sides[0].servers, (width - room) // 2, room, height), []
    weights = [1 if len(side.servers) < 3 else 2 if len(side.servers) < 5 else 3 for side in sides]
    spare = max(0, width - (ROOM + 1) * len(sides) + 1)
    places: dict[str, Point] = {}
    walls, left = [], 0
    for side, weight in zip(sides, weights, strict=True):
        room = ROOM + spare * (2 * weight - 1) // (2 * sum(weights) - len(sides))
        places |= _on_ellipse(side.servers, left, room, height)
        walls.append(left + room)
        left += room + 1
    return places, walls[:-1]


def _on_ellipse(names: tuple[str, ...], left: int, width: int, height: int) -> dict[str, Point]:
    """Clockwise from the top, stretched to fill the rectangle. Each server has a row for its caption below it."""
    turns = [2 * math.pi * place / len(names) for place in range(len(names))]
    if len(names) == 3 and width < 2 * ROOM + 2:
        turns = [0.0, math.pi / 2, math.pi]  # Two captions do not fit side by side.
    across, down = [round(math.sin(each), 6) for each in turns], [round(-math.cos(each), 6) for each in turns]
    inset = height // 5 if len(names) == 2 else 0
    xs = _spread(across, left + ROOM // 2, left + width - 1 - ROOM // 2)
    ys = _spread(down, inset, height - 2 - inset)
    return {name: (x + 0.5, y + 0.5) for name, x, y in zip(names, xs, ys, strict=True)}


def _spread(values: list[float], low: int, high: int) -> list[int]:
    least, span = min(values), max(values) - min(values)
    return [round(low + (high - low) * ((each - least) / span if span else 0.5)) for each in values]


def _head(flight: Flight, places: Mapping[str, Point], walls: list[int]) -> Point:
    """Where the message is. One that a wall stops gets no further than the wall."""
    start, end = places[flight.source], places[flight.target]
    crossed = [(x + 0.5 - start[0]) / (end[0] - start[0]) for x in walls if (start[0] < x + 0.5) != (end[0] < x + 0.5)]
    reach = min(crossed) if crossed else 0.5 if flight.lost else 1.0
    return between(start, end, reach * flight.progress)


def _message(canvas: Canvas, x: int, y: int, flight: Flight) -> None:
    glyphs = canvas.look.glyphs
    if flight.lost and flight.progress >= 1:
        canvas.sign(x, y, glyphs.lost, canvas.colors.vermilion, "a message that was lost")
        return
    sign = ELECTION_SIGNS.get(flight.kind) or glyphs.kinds[flight.kind]
    meaning = MEANINGS.get(flight.kind, f'a message of the kind "{flight.kind.value}"')
    canvas.sign(x, y, sign, canvas.color_of(flight.source), f"{meaning} on its way, in the sender's colour")


def _cuts(canvas: Canvas, topology: Topology, places: Mapping[str, Point]) -> None:
    """A cross on each cut link. On a link that is cut one way, an arrow shows which way messages still pass."""
    pairs = [
        (places[source], places[target], cut.one_way)
        for cut in topology.cuts for source in cut.sources for target in cut.targets
        if source in places and target in places
    ]  # fmt: skip
    dots, color = Dots(), canvas.colors.vermilion
    for start, end, _ in pairs:
        dots.line(start, end, mix(canvas.ground, color, 0.6), 1.4)
    dots.draw(canvas)
    for start, end, one_way in pairs:
        x, y = map(int, between(start, end, 0.5))
        if one_way:
            eighth = round(math.atan2(2 * (start[1] - end[1]), start[0] - end[0]) / (math.pi / 2)) % 4
            canvas.sign(x, y, "→↓←↑"[eighth], color, "a link that passes messages in this direction only")
        else:
            canvas.sign(x, y, "╳", color, "no message crosses here")


def _server(canvas: Canvas, middle: int, y: int, member: Member) -> None:
    width = len(member.name) + 2 + bool(member.sign)
    x = canvas.start_of(middle, width)
    canvas.chip(x, y, member.name, f" {member.sign}" if member.sign and canvas.is_up(member.name) else " ")
    if member.sign:
        canvas.explain(member.sign, canvas.colors.text, member.meaning)
    if member.timer is not None:
        draw_timer(canvas, canvas.start_of(middle, 8), y + 1, 8, member)
    elif member.caption:
        canvas.centred(middle, y + 1, member.caption[: ROOM + 2], member.color(canvas), member.loud)
