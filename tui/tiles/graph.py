"""Servers and clients as a graph, with their links and the messages between them.

The servers stand on an ellipse, below the clients. In a partition as few as possible move behind a wall. Where that
leaves no room, each side gets an ellipse of its own.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Mapping, Sequence
from functools import lru_cache
from itertools import combinations, pairwise, product
from typing import NamedTuple

from rich.cells import cell_len

from algorithms.machine import Record, counted
from playground.runs.commands.topology import Side, Topology
from playground.session.spec import ServiceSpec
from tui.drawing.canvas import Canvas, Machine
from tui.drawing.dots import Dots, Point, dotted
from tui.drawing.theme import mix
from tui.frame.moment import Moment
from tui.frame.scene import Scene
from tui.tiles.broken_links import BrokenLinks
from tui.tiles.holdings import Written, with_answer
from tui.tiles.member import (
    Member,
    as_shown,
    countdown_words,
    draw_chip,
    draw_countdown,
    draw_tally,
    draw_timer,
    fitting,
    wall_column,
)
from tui.tiles.parting import CLIENT_ROWS, Floor
from tui.tiles.remarks import REMARK_ROWS, draw_remarks
from tui.tiles.traffic import Cell, Traffic, Wording, carried, draw_lane, usual_words

TALLEST = 29
"""Rows of a graph. A larger one only has longer lines."""

MESH = 7
"""With more servers, lines between all of them would fill the graph."""

WITH_CLIENTS = (40, 11)
"""From this size on, a graph has the clients, and messages have words."""
CALM_WITH_CLIENTS = (32, 12)
"""A calm graph has no legend in its corners, so the clients fit sooner."""

CARD = 11
"""The least columns for a machine with its caption."""

ROOMY_CARD = 15

MOST = 13
"""With more servers the graph is unreadable."""

CLIENT = 9
"""The least columns for a client."""

FEW_CLIENTS = 4

Names = tuple[str, ...]


class Spoke(NamedTuple):
    """A lasting tie between two machines, such as a follower's to its leader. A `strong` one is a vote."""

    source: str
    target: str
    strong: bool = False


class Graph(NamedTuple):
    """What a system says of its machines. `members` are all servers."""

    members: Sequence[Member]
    spokes: Sequence[Spoke] = ()
    wording: Wording = usual_words
    clients: Sequence[Member] | None = None
    """None for those that have made requests."""
    has_mesh: bool = False
    """Whether faint lines show which servers can talk, in a system without lasting ties."""
    note_rows: int = 0
    """Further rows below the lowest servers, for their notes."""
    written: Written | None = None
    """If it is given, a lesson that hides the messages says below each client what it was told."""


class Painter(NamedTuple):
    """A way to draw a `Graph`. `fits` says whether the scene's servers have room in so many columns and rows."""

    fits: Callable[[Scene, int, int], bool]
    draw: Callable[[Canvas, Scene, Graph], None]


def fits(scene: Scene, width: int, height: int) -> bool:
    """Whether a graph of the scene's servers can be read at this size."""
    return height >= 7 and arrange(width, min(height, TALLEST), scene.topology) is not None


def draw_graph(canvas: Canvas, scene: Scene, graph: Graph) -> None:
    """Fill the canvas with the graph, which must fit."""
    canvas = canvas.part(0, (canvas.height - TALLEST) // 2, canvas.width, TALLEST)
    is_roomy = canvas.width >= WITH_CLIENTS[0] and canvas.height >= WITH_CLIENTS[1]
    has_corners = scene.is_calm and canvas.width >= CALM_WITH_CLIENTS[0] and canvas.height >= CALM_WITH_CLIENTS[1]
    clients = clients_shown(scene, graph, is_roomy or has_corners)
    room = canvas.width, canvas.height - graph.note_rows, scene.topology, tuple(it.name for it in clients)
    places = parted(*room, may_swap=scene.moment.aim.is_staged) or arrange(*room)
    assert places is not None, "The caller has asked whether the graph fits."
    points = scene.memory.glide.towards(dict(places.points), scene.time.step, (canvas.width, canvas.height))
    members = [as_shown(scene, member) for member in (*graph.members, *clients) if member.name in points]
    members = _spelled_out(members, places)
    taken: set[Cell] = set()
    traffic = Traffic(scene, points, places.walls, taken)
    dots = spokes_of(canvas, scene, graph, points)
    traffic.add_trails(canvas, dots)
    dots.draw(canvas)
    for x in places.walls:
        top = 2 if any(name in points for name in scene.topology.shared) else 0
        wall_column(canvas, x, top, canvas.height - top)
    links = BrokenLinks(scene, points)
    links.draw_lines(canvas)
    if 0 < (hidden := sum(client.name not in points for client in clients)) < len(clients):
        canvas.text(0, canvas.height - 1, f"+{counted(hidden, 'client')}")
    for member in members:
        _card(canvas, member, points[member.name], places, taken)
    traffic.draw_quotes(canvas)
    links.draw_signs(canvas, taken, has_words=is_roomy or scene.is_calm)
    traffic.draw(canvas, graph.wording if is_roomy and not scene.is_calm else None)
    has_labels = scene.followed is not None and bool(scene.followed.carriers)  # They may need the corners.
    if has_labels:
        return
    if not (places.walls or is_roomy or clients) and any(member.has_bare_timer for member in members):
        canvas.text(0, 0, f"{canvas.look.glyphs.bar_full} timer", canvas.colors.dim)
    if places.rows <= 2 and (noun := next((member.badge_noun for member in members if member.short_badge), "")):
        _in_a_corner(canvas, f"{noun[0]}: {noun}", taken)


GRAPH = Painter(fits, draw_graph)


def _spelled_out(members: list[Member], places: Places) -> list[Member]:
    """With `term 2` in place of `t2`, if all have room for that and for a leader's sign."""
    if any(
        len(f" ♛{member.name}  {member.badge}") > places.widths[member.name] for member in members if member.short_badge
    ):
        return members
    return [
        member._replace(short_badge=member.badge, badge_noun="") if member.short_badge else member for member in members
    ]


def _in_a_corner(canvas: Canvas, text: str, taken: set[Cell]) -> None:
    for y, x in product((0, canvas.height - 1), (canvas.width - len(text), 0)):
        if taken.isdisjoint((column, y) for column in range(x, x + len(text))):
            canvas.text(x, y, text)
            return


def rows_of_strip(scene: Scene) -> int:
    """The height of `draw_strip`."""
    return REMARK_ROWS if scene.is_walk else 2


def draw_strip(canvas: Canvas, scene: Scene, graph: Graph) -> None:
    """For a picture without room for a graph: the machines in one row, above a lane for their messages."""
    if scene.is_walk:  # Its messages would cover each other in one lane.
        draw_remarks(canvas, scene)
        return
    members = [*clients_shown(scene, graph, is_roomy=True), *graph.members]
    if sum(len(member.name) + 3 for member in members) > canvas.width:
        members = list(graph.members)
    has_chips = sum(len(member.name) + 3 for member in members) <= canvas.width
    members = members[: canvas.width // (1 + max(len(member.name) for member in members))]
    columns = {
        member.name: (2 * place + 1) * canvas.width // (2 * len(members)) for place, member in enumerate(members)
    }
    lane = canvas.part(0, 1, canvas.width, canvas.height - 1)
    first = min(columns.values())
    last = max(columns.values())
    lane.text(first, 0, canvas.look.glyphs.thin * (last - first + 1), canvas.colors.line)
    draw_lane(lane, scene, columns, is_upright=False)
    room = canvas.width // len(members) * (2 if sum(member.loud for member in members) == 1 else 1)
    for member in members:
        if not has_chips:
            canvas.name(canvas.start_of(columns[member.name], len(member.name)), 0, member.name)
            continue
        draw_chip(canvas, columns[member.name], 0, member, "")
        if member.loud and scene.followed is None and len(member.caption) < room:
            lane.centred(columns[member.name], 0, member.caption, member.color(canvas))


def clients_shown(scene: Scene, graph: Graph, is_roomy: bool) -> Sequence[Member]:
    """While something is followed, the clients that have a part in it are drawn at any size, and no others.

    A lesson's few clients are always there, so that the servers do not move when one of them begins.
    """
    aim = scene.moment.aim
    if not scene.shows("clients"):
        return ()
    if aim.is_staged and is_roomy and len(aim.clients) <= FEW_CLIENTS:
        known = {client.name: client for client in (clients_of(scene) if graph.clients is None else graph.clients)}
        clients = [known.get(name, Member(name, "client")) for name in aim.clients]
        if graph.written is None or scene.shows("messages"):
            return clients
        return [with_answer(scene, client, graph.written) for client in clients]
    if scene.followed is not None and scene.is_walk:
        acting = {name for step in scene.followed.steps for name in step.nodes}
        acting |= {remark.node for remark in scene.followed.remarks}
        acting |= {
            name for flight in scene.flights() if carried(scene, flight) for name in (flight.source, flight.target)
        }
        known = {client.name: client for client in graph.clients or ()}
        return [known.get(name, Member(name)) for name in scene.moment.aim.clients if name in acting]
    if scene.followed is not None:
        involved = (scene.followed.client, *(remark.node for remark in scene.followed.remarks))
        return [Member(name) for name in dict.fromkeys(involved) if name in scene.moment.aim.clients]
    if not is_roomy:
        return ()
    return clients_of(scene) if graph.clients is None else graph.clients


def spokes_of(canvas: Canvas, scene: Scene, graph: Graph, points: Mapping[str, Point]) -> Dots:
    """The lines of the graph's ties, or of its mesh, between the machines that can talk."""
    blocked = scene.world.network.blocked
    lines = []
    if graph.has_mesh and len(graph.members) <= MESH:
        pairs = combinations((member.name for member in graph.members if canvas.is_up(member.name)), 2)
        lines += [(points[a], points[b], canvas.colors.line, 1.6) for a, b in pairs if not blocked(a, b)]
    for source, target, is_strong in graph.spokes:
        if is_strong and not scene.shows("votes"):
            continue
        if source in points and target in points and source != target and not blocked(source, target):
            color = mix(canvas.ground, canvas.color_of(target), 0.95 if is_strong else 0.4)
            color = color if scene.followed is None else canvas.colors.line
            lines.append((points[source], points[target], color, 0.6 if is_strong else 1.4))
    return dotted(tuple(lines)).copy()


def _card(canvas: Canvas, member: Member, point: Point, places: Places, taken: set[Cell]) -> None:
    """The chip, and below it the timer or the caption, then the tally or the remark. A low card has one of those."""
    middle = int(point[0])
    y = int(point[1])
    width = places.widths[member.name]
    machine = canvas.machines.get(member.name, Machine(member.name, None))  # A spare client is not listed.
    is_tall = places.rows > 2 and machine.hue is not None
    if machine.paused and machine.hue is None:
        member = Member(member.name, "paused", ill=True)  # A client's caption says what it is doing.
    spans = [draw_chip(canvas, middle, y, member, member.badge if is_tall else member.short_badge)]

    def write(text: str, color: str, is_bold: bool) -> None:
        text = fitting(text, width)
        text = "" if text == "…" else text
        x = canvas.start_of(middle, cell_len(text))
        canvas.text(x - 1, y + len(spans), f" {text} " if cell_len(text) + 2 < width else "")
        spans.append((x, canvas.text(x, y + len(spans), text, color, is_bold)))

    if is_tall or not member.remark or (member.tally and member.caption):
        if member.countdown is not None:
            words = countdown_words(member.countdown, width)
            x = canvas.start_of(middle, len(words))
            spans.append((x, draw_countdown(canvas, x, y + 1, words, member)))
        elif member.timer is not None:
            x = canvas.start_of(middle, 10 if is_tall else 8)
            spans.append((x, draw_timer(canvas, x, y + 1, 10 if is_tall else 8, member)))
        elif member.caption:
            write(member.caption, member.color(canvas), member.loud)
    for note in member.notes if is_tall else ():
        write(note, canvas.colors.text, False)
    if member.remark and (is_tall or len(spans) == 1):
        write(member.remark, member.remark_color(canvas), member.tone != "plain")
    elif member.tally and is_tall:
        spans.append(draw_tally(canvas, middle, y + len(spans), member.tally))
    taken.update((x, row) for row, (begin, end) in enumerate(spans, y) for x in range(begin - 1, end + 1))


def clients_of(scene: Scene) -> list[Member]:
    """The clients that have made requests. A view that has none of the usual counts is taken for a client at work."""
    return scene.recent(_take)


def _take(moment: Moment, spec: ServiceSpec) -> list[Member]:
    clients = (name for name in moment.aim.clients if name in moment.world.nodes)
    return [member for name in clients if (member := _client(name, moment.view(name, spec.name))) is not None]


def _client(name: str, view: Record | None) -> Member | None:
    if view is None:
        return None
    if not hasattr(view, "done"):
        return Member(name)
    waiting = getattr(view, "outstanding", None) or getattr(view, "waiting", ())
    if isinstance(waiting, tuple) and any(getattr(request, "tries", 1) > 1 for request in waiting):
        return Member(name, remark="retrying", tone="waiting")
    if any(getattr(view, outcome, 0) for outcome in ("done", "failed", "unknown")):
        return Member(name, "client")
    return Member(name, "waiting") if waiting else None


class Places(NamedTuple):
    """The middle of each machine's chip, the columns of the walls, and the rows and columns that each machine has."""

    points: Mapping[str, Point]
    walls: tuple[int, ...]
    rows: int
    widths: Mapping[str, int]


@lru_cache(maxsize=64)
def arrange(width: int, height: int, topology: Topology, clients: Names = ()) -> Places | None:
    """The roomiest arrangement; None if the servers do not fit. Clients are left out before servers lose a row."""
    if sum(len(side.servers) for side in topology.sides) > MOST or width < (CARD + 1) * max(2, len(topology.sides)):
        return None
    tries = ((clients, 3), (clients, 2), ((), 3), ((), 2))
    return next(filter(None, (_arranged(width, height, topology, shown, rows) for shown, rows in tries)), None)


@lru_cache(maxsize=64)
def parted(width: int, height: int, topology: Topology, clients: Names, may_swap: bool) -> Places | None:
    """The arrangement of two sides that is closest to the one without a partition; None if there is none.

    The first side is on the left, as in the strip of machines. A picture without that strip `may_swap` them.
    """
    sides = topology.sides
    whole = arrange(width, height, Topology((Side(topology.servers),)), clients) if len(sides) == 2 else None
    if whole is None:
        return None
    floor = Floor(whole.points, clients, width, ROOMY_CARD if whole.rows > 2 else CARD, whole.rows)
    found = floor.parted([sides, sides[::-1]] if may_swap else [sides])
    if found is None:
        return None
    points, wall = found
    return Places(points, (wall,), whole.rows, _widths(points, clients, [wall], whole.rows, width))


def _arranged(width: int, height: int, topology: Topology, clients: Names, rows: int) -> Places | None:
    card = ROOMY_CARD if rows > 2 else CARD
    rooms = _rooms(width, topology.sides, card)
    if min(rooms) < card or (rows > 2 and width < 40):
        return None
    # The top of an ellipse leaves its corners free for two clients.
    in_corners = len(clients) <= 2 and len(rooms) == 1 and len(topology.sides[0].servers) > 2
    in_corners = in_corners and width >= CALM_WITH_CLIENTS[0]
    top = 0 if not clients else 1 if in_corners else 2 + (height > 15)
    points: dict[str, Point] = {}
    walls = []
    left = 0
    for side, room in zip(topology.sides, rooms, strict=True):
        found = _on_ellipse(side.servers, room, height - top, card, rows)
        if found is None:
            return None
        points |= {name: (left + x + 0.5, top + y + 0.5) for name, (x, y) in found.items()}
        own = [name for name in clients if _side_of(name, topology) is side][: room // CLIENT]
        points |= {name: (left + x + 0.5, 0.5) for name, x in zip(own, _in_a_row(len(own), room), strict=True)}
        walls.append(left + room)
        left += room + 1
    return Places(points, tuple(walls[:-1]), rows, _widths(points, clients, walls[:-1], rows, width))


def _rooms(width: int, sides: tuple[Side, ...], card: int) -> list[int]:
    """The columns of each side. Where they are scarce, the largest side gets enough for an ellipse."""
    spare = width - (card + 1) * len(sides) + 1
    weights = [len(side.servers) if spare > 2 * card else (len(side.servers) - 1) ** 2 + 0.1 for side in sides]
    return [card + math.floor(spare * weight / sum(weights) + 1e-9) for weight in weights]


def _side_of(client: str, topology: Topology) -> Side:
    return next((side for side in topology.sides if client in side.clients), topology.sides[0])


def _in_a_row(count: int, width: int) -> list[int]:
    if count <= 2:
        inset = min(CLIENT - 2, width // (2 * max(1, count)))
        return [inset, width - 1 - inset][:count]
    return [(2 * place + 1) * width // (2 * count) for place in range(count)]


def _on_ellipse(names: Names, width: int, height: int, card: int, rows: int) -> dict[str, tuple[int, int]] | None:
    """Clockwise from the top, stretched to fill the rectangle. A narrow one has the servers below each other."""
    count = len(names)
    if width > 2 * card:
        turns = [2 * math.pi * place / count for place in range(count)]
        across, down = [round(math.sin(angle), 6) for angle in turns], [round(-math.cos(angle), 6) for angle in turns]
    else:
        across, down = [float(place % 2) if count > 2 else 0.0 for place in range(count)], [*map(float, range(count))]
    levels = sorted(set(down))
    if len(levels) * rows > height:
        return None
    inset = (height - 2 * rows) // 4 if count == 2 else 0
    ys = _spread(levels, inset, height - rows - inset)
    if any(lower - upper < rows + 1 for upper, lower in pairwise(ys)):
        ys = _spread([*map(float, range(len(levels)))], inset, height - rows - inset)
    margin = max(card // 2, (width - 4 * height) // 2)  # A flat ellipse hides its lines behind the captions.
    xs = _spread(across, margin, width - 1 - margin)
    if width > 2 * card:
        middle = (width - 1) // 2
        least = (card + 2) // 2
        xs = [_apart(x, side, middle, least) for x, side in zip(xs, across, strict=True)]
    return {name: (x, ys[levels.index(level)]) for name, x, level in zip(names, xs, down, strict=True)}


def _apart(x: int, side: float, middle: int, least: int) -> int:
    """Two servers in one row keep their distance from the middle."""
    return max(x, middle + least) if side > 0 else min(x, middle - least) if side < 0 else x


def _spread(values: list[float], low: int, high: int) -> list[int]:
    least = min(values)
    span = max(values) - min(values)
    return [round(low + (high - low) * ((value - least) / span if span else 0.5)) for value in values]


def _beside(x: int, wall: int, width: int) -> int:
    """The columns of a caption around `x` that leaves the wall whole, even if the graph's edge pushes it inwards."""
    return min(2 * abs(x - wall) - 1, wall if x < wall else width - wall - 1)


def _widths(points: Mapping[str, Point], clients: Names, walls: list[int], rows: int, width: int) -> dict[str, int]:
    """A caption reaches at most half way to a neighbour, and never over a wall. Clients stand above all captions."""
    found = {}
    for name, (x, y) in points.items():
        others = (
            there for other, there in points.items() if other != name and (name in clients or other not in clients)
        )
        height = min(rows, CLIENT_ROWS) if name in clients else rows
        gaps = [abs(x - there[0]) - 1 for there in others if abs(y - there[1]) < height]
        found[name] = int(min((width, *gaps, *(_beside(int(x), wall, width) for wall in walls))))
    return found
