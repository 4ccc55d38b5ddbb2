"""Draws servers and clients as a graph, with their links and the messages in flight between them.

A system's tile describes its machines in a `Graph`, and calls `draw_graph` if the graph `fits`, or else `draw_strip`.
Each machine is drawn as a *card*: its *chip* (the coloured name) above a few rows of status.

A `Member` describes a card's content, including its *badge*, a label such as `term 2` beside the chip.
`tui.tiles.arrangement` computes the positions (`Places`). A network partition is drawn as a vertical *wall*.

The `Scene` holds the service's state in this frame, and `scene.moment.aim` what the user or a lesson has chosen to see.
A *calm* scene omits details, and a *staged* one belongs to a lesson. The user may *follow* a request step by step, or
follow the service's reaction to a fault, which is called a *walk*.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from itertools import combinations, product
from typing import NamedTuple

from rich.cells import cell_len

from algorithms.machine import Record, counted
from playground.model import ServiceSpec
from playground.system_api import Followed
from tui.drawing.canvas import Canvas, Machine
from tui.drawing.dots import Dots, Point, dotted
from tui.drawing.theme import mix
from tui.frame.moment import Moment
from tui.frame.scene import Scene
from tui.tiles.arrangement import CALM_WITH_CLIENTS, Places, arrange, arrange_partitioned, slot_middle
from tui.tiles.broken_links import BrokenLinks
from tui.tiles.holdings import Written, with_answer
from tui.tiles.member import (
    Member,
    abbreviate,
    as_shown,
    countdown_words,
    draw_chip,
    draw_countdown,
    draw_tally,
    draw_timer,
    wall_column,
)
from tui.tiles.remarks import REMARK_ROWS, draw_remarks
from tui.tiles.traffic import Cell, Traffic, Wording, carried, draw_lane, usual_words

TALLEST = 29
"""The maximum height of a graph. A taller one would only have longer lines."""
_MIN_HEIGHT = 7

MESH = 7
"""The most servers that are all connected by lines. With more, the lines would fill the graph."""
FEW_CLIENTS = 4
"""The most clients that a lesson shows even while they are idle."""

WITH_CLIENTS = (40, 11)
"""The minimum size, in columns and rows, at which a graph shows the clients and labels the messages."""

_MESH_DOT_SPACING = 1.6
_SPOKE_DOT_SPACING = 1.4
_VOTE_DOT_SPACING = 0.6
_SPOKE_INTENSITY = 0.4
"""The fraction of the target machine's colour that a spoke has, mixed with the background."""
_VOTE_INTENSITY = 0.95

_TALL_TIMER_WIDTH = 10
_SHORT_TIMER_WIDTH = 8


class Spoke(NamedTuple):
    """A line for a lasting relation between two machines, such as from a follower to its leader."""

    source: str
    target: str
    strong: bool = False
    """Whether the line is emphasized, which marks a vote."""


class Graph(NamedTuple):
    """A system's description of its machines, independent of their positions."""

    members: Sequence[Member]
    """All servers."""
    spokes: Sequence[Spoke] = ()
    wording: Wording = usual_words
    """Returns the label for a message in flight."""
    clients: Sequence[Member] | None = None
    """The clients to show; None for those that have made requests."""
    has_mesh: bool = False
    """Whether faint lines show which servers can reach each other, for a system without spokes."""
    note_rows: int = 0
    """Extra rows below the lowest servers, for their notes."""
    written: Written | None = None
    """If this is set, a lesson that hides the messages shows each client's response below the client."""


class Painter(NamedTuple):
    """A way to draw a `Graph`. `fits` returns whether the scene's servers fit into a given width and height."""

    fits: Callable[[Scene, int, int], bool]
    draw: Callable[[Canvas, Scene, Graph], None]


def fits(scene: Scene, width: int, height: int) -> bool:
    """Return whether a graph of the scene's servers is readable at this size."""
    return height >= _MIN_HEIGHT and arrange(width, min(height, TALLEST), scene.topology) is not None


def draw_graph(canvas: Canvas, scene: Scene, graph: Graph) -> None:
    """Draw the graph, vertically centred in the canvas. The caller must have checked that it `fits`.

    Later layers overwrite earlier ones. This also advances the animation of machines that are moving.
    """
    canvas = canvas.part(0, (canvas.height - TALLEST) // 2, canvas.width, TALLEST)
    is_roomy = _is_at_least(canvas, WITH_CLIENTS)
    has_free_corners = scene.is_calm and _is_at_least(canvas, CALM_WITH_CLIENTS)
    clients = clients_shown(scene, graph, is_roomy or has_free_corners)

    places = _place_machines(scene, canvas.width, canvas.height - graph.note_rows, clients)
    # Machines glide to new positions over several frames.
    points = scene.memory.glide.towards(dict(places.points), scene.time.step, (canvas.width, canvas.height))
    members = [as_shown(scene, member) for member in (*graph.members, *clients) if member.name in points]
    members = _expand_badges(members, places)

    # The background: lines and walls.
    occupied: set[Cell] = set()  # Shared with `traffic`. The cards add their cells, which labels then avoid.
    traffic = Traffic(scene, points, places.walls, occupied)
    dots = spokes_of(canvas, scene, graph, points)
    traffic.add_trails(canvas, dots)
    dots.draw(canvas)
    _draw_walls(canvas, scene, places.walls, points)
    links = BrokenLinks(scene, points)
    links.draw_lines(canvas)

    # The machines.
    omitted_clients = [client for client in clients if client.name not in points]
    if 0 < len(omitted_clients) < len(clients):
        canvas.text(0, canvas.height - 1, f"+{counted(len(omitted_clients), 'client')}")
    for member in members:
        _draw_card(canvas, member, points[member.name], places, occupied)

    # The foreground: messages and labels.
    traffic.draw_quotes(canvas)
    links.draw_signs(canvas, occupied, has_words=is_roomy or scene.is_calm)
    traffic.draw(canvas, graph.wording if is_roomy and not scene.is_calm else None)

    if scene.followed is not None and scene.followed.carriers:
        return  # The labels of the followed messages may need the corners, so omit the legend.
    has_room_for_timer_legend = not (places.walls or is_roomy or clients)
    if has_room_for_timer_legend and any(member.has_bare_timer for member in members):
        canvas.text(0, 0, f"{canvas.look.glyphs.bar_full} timer", canvas.colors.dim)
    if places.rows <= 2:
        _explain_short_badges(canvas, members, occupied)


GRAPH = Painter(fits, draw_graph)
"""The painter for this module's kind of graph."""


def _is_at_least(canvas: Canvas, size: tuple[int, int]) -> bool:
    min_width, min_height = size
    return canvas.width >= min_width and canvas.height >= min_height


def _draw_walls(canvas: Canvas, scene: Scene, columns: Sequence[int], points: Mapping[str, Point]) -> None:
    """Draw a wall in each of `columns`. It starts below the clients if one of them reaches both sides."""
    for x in columns:
        has_shared_client = any(name in points for name in scene.topology.shared)
        top = 2 if has_shared_client else 0
        wall_column(canvas, x, top, canvas.height - top)


def _place_machines(scene: Scene, width: int, height: int, clients: Sequence[Member]) -> Places:
    """Return the machines' positions. In a partition, prefer those that move the fewest machines."""
    client_names = tuple(client.name for client in clients)
    places = arrange_partitioned(width, height, scene.topology, client_names, may_swap=scene.moment.aim.is_staged)
    if places is None:
        places = arrange(width, height, scene.topology, client_names)
    assert places is not None, "The caller has asked whether the graph fits."
    return places


def _expand_badges(members: list[Member], places: Places) -> list[Member]:
    """Replace short badges (`t2`) by full ones (`term 2`), if every member has room for that and a leader's crown."""
    for member in members:
        if member.short_badge and len(f" ♛{member.name}  {member.badge}") > places.widths[member.name]:
            return members

    def expand(member: Member) -> Member:
        return member._replace(short_badge=member.badge, badge_noun="") if member.short_badge else member

    return [expand(member) for member in members]


def _explain_short_badges(canvas: Canvas, members: Sequence[Member], occupied: set[Cell]) -> None:
    """Write a legend such as `t: term` into the first free corner, if the members have abbreviated badges."""
    noun = next((member.badge_noun for member in members if member.short_badge), "")
    if not noun:
        return

    legend = f"{noun[0]}: {noun}"
    corners = product((0, canvas.height - 1), (canvas.width - len(legend), 0))
    for y, x in corners:
        if occupied.isdisjoint((column, y) for column in range(x, x + len(legend))):
            canvas.text(x, y, legend)
            return


def rows_of_strip(scene: Scene) -> int:
    """Return the number of rows that `draw_strip` needs."""
    return REMARK_ROWS if scene.is_walk else 2


def draw_strip(canvas: Canvas, scene: Scene, graph: Graph) -> None:
    """Draw the machines in one row, above a lane for their messages. This is for a picture with no room for a graph."""
    if scene.is_walk:  # The messages of a walk would cover each other in a single lane.
        draw_remarks(canvas, scene)
        return

    # If the row is too narrow, drop the clients, then the chips' padding, and finally the last servers.
    members = [*clients_shown(scene, graph, is_roomy=True), *graph.members]
    if _width_of_chips(members) > canvas.width:
        members = list(graph.members)
    has_chips = _width_of_chips(members) <= canvas.width
    longest_name = max(len(member.name) for member in members)
    members = members[: canvas.width // (longest_name + 1)]
    columns = {member.name: slot_middle(index, len(members), canvas.width) for index, member in enumerate(members)}

    lane = canvas.part(0, 1, canvas.width, canvas.height - 1)
    lane_start = min(columns.values())
    lane_end = max(columns.values())
    lane.text(lane_start, 0, canvas.look.glyphs.thin * (lane_end - lane_start + 1), canvas.colors.line)
    draw_lane(lane, scene, columns, is_upright=False)

    caption_width = canvas.width // len(members)
    emphasized = [member for member in members if member.loud]
    if len(emphasized) == 1:
        caption_width *= 2  # The only caption may extend below its neighbours.
    for member in members:
        middle = columns[member.name]
        if not has_chips:
            canvas.name(canvas.start_of(middle, len(member.name)), 0, member.name)
            continue
        draw_chip(canvas, middle, 0, member, badge="")
        if member.loud and scene.followed is None and len(member.caption) < caption_width:
            lane.centred(middle, 0, member.caption, member.color(canvas))


def _width_of_chips(members: Sequence[Member]) -> int:
    """Return the columns that the members' chips need side by side, with their padding and gaps."""
    return sum(len(member.name) + 3 for member in members)


def clients_shown(scene: Scene, graph: Graph, is_roomy: bool) -> Sequence[Member]:
    """Return the clients to draw. Usually those are the active ones, and only in a picture that `is_roomy`.

    While the user follows something, exactly the clients involved are drawn, at any size. A lesson with few clients
    shows all of them, so that the servers do not move when a client becomes active.
    """
    aim = scene.moment.aim
    if not scene.shows("clients"):
        return ()
    if aim.is_staged and is_roomy and len(aim.clients) <= FEW_CLIENTS:
        return _lesson_clients(scene, graph)
    if scene.followed is None:
        return _default_clients(scene, graph) if is_roomy or scene.is_lecture else ()
    if scene.is_walk:
        return _walk_clients(scene, scene.followed, graph)

    involved = [scene.followed.client]
    involved += [remark.node for remark in scene.followed.remarks]
    return [Member(name) for name in dict.fromkeys(involved) if name in aim.clients]


def _default_clients(scene: Scene, graph: Graph) -> Sequence[Member]:
    """Return the clients that the graph lists, or else those that have made requests."""
    return clients_of(scene) if graph.clients is None else graph.clients


def _lesson_clients(scene: Scene, graph: Graph) -> list[Member]:
    """Return all clients, including idle ones. Each shows its response if the lesson hides the messages."""
    by_name = {client.name: client for client in _default_clients(scene, graph)}
    clients = [by_name.get(name, Member(name, "client")) for name in scene.moment.aim.clients]
    if graph.written is None or scene.shows("messages"):
        return clients
    return [with_answer(scene, client, graph.written) for client in clients]


def _walk_clients(scene: Scene, walk: Followed, graph: Graph) -> list[Member]:
    """Return the clients that appear in a walk's steps, remarks or messages."""
    involved = {remark.node for remark in walk.remarks}
    for step in walk.steps:
        involved.update(step.nodes)
    for flight in scene.flights():
        if carried(scene, flight):
            involved.update((flight.source, flight.target))

    by_name = {client.name: client for client in graph.clients or ()}
    return [by_name.get(name, Member(name)) for name in scene.moment.aim.clients if name in involved]


def spokes_of(canvas: Canvas, scene: Scene, graph: Graph, points: Mapping[str, Point]) -> Dots:
    """Return the dotted lines of the graph's mesh and spokes, omitting those whose link is blocked."""
    is_blocked = scene.world.network.blocked
    lines = []
    if graph.has_mesh and len(graph.members) <= MESH:
        live_servers = [member.name for member in graph.members if canvas.is_up(member.name)]
        for source, target in combinations(live_servers, 2):
            if not is_blocked(source, target):
                lines.append((points[source], points[target], canvas.colors.line, _MESH_DOT_SPACING))

    for source, target, is_strong in graph.spokes:
        if is_strong and not scene.shows("votes"):
            continue
        if source not in points or target not in points or source == target or is_blocked(source, target):
            continue
        if scene.followed is None:
            color = mix(canvas.ground, canvas.color_of(target), _VOTE_INTENSITY if is_strong else _SPOKE_INTENSITY)
        else:
            color = canvas.colors.line
        dot_spacing = _VOTE_DOT_SPACING if is_strong else _SPOKE_DOT_SPACING
        lines.append((points[source], points[target], color, dot_spacing))
    return dotted(tuple(lines)).copy()  # `dotted` caches its result, and callers add to the dots.


def _draw_card(canvas: Canvas, member: Member, point: Point, places: Places, occupied: set[Cell]) -> None:
    """Draw one machine at `point`, and add the cells that it covers to `occupied`.

    Below the chip, a tall card has the timer or caption, any notes, and the remark or tally. A short card has only one
    row there, in which a remark usually replaces the timer or caption.
    """
    middle = int(point[0])
    y = int(point[1])
    width = places.widths[member.name]
    machine = canvas.machines.get(member.name, Machine(member.name, hue=None))  # A spare client is not listed.
    is_server = machine.hue is not None  # Only servers have a colour of their own.
    is_tall = places.rows > 2 and is_server
    if machine.paused and not is_server:
        member = Member(member.name, "paused", ill=True)  # A client's usual caption would claim that it is working.

    # The start and end column of each row drawn so far.
    spans = [draw_chip(canvas, middle, y, member, member.badge if is_tall else member.short_badge)]

    def add_row(text: str, color: str, is_bold: bool) -> None:
        text = abbreviate(text, width)
        if text == "…":
            text = ""
        row = y + len(spans)
        x = canvas.start_of(middle, cell_len(text))
        has_margins = cell_len(text) + 2 < width
        canvas.text(x - 1, row, f" {text} " if has_margins else "")  # Clears the lines on both sides of the text.
        spans.append((x, canvas.text(x, row, text, color, is_bold)))

    has_status_row = is_tall or not member.remark or (member.tally and member.caption)
    if has_status_row:
        if member.countdown is not None:
            countdown = countdown_words(member.countdown, width)
            x = canvas.start_of(middle, len(countdown))
            spans.append((x, draw_countdown(canvas, x, y + 1, countdown, member)))
        elif member.timer is not None:
            bar_width = _TALL_TIMER_WIDTH if is_tall else _SHORT_TIMER_WIDTH
            x = canvas.start_of(middle, bar_width)
            spans.append((x, draw_timer(canvas, x, y + 1, bar_width, member)))
        elif member.caption:
            add_row(member.caption, member.color(canvas), is_bold=member.loud)

    for note in member.notes if is_tall else ():
        add_row(note, canvas.colors.text, is_bold=False)
    if member.remark and (is_tall or len(spans) == 1):
        add_row(member.remark, member.remark_color(canvas), is_bold=member.tone != "plain")
    elif member.tally and is_tall:
        spans.append(draw_tally(canvas, middle, y + len(spans), member.tally))

    occupied.update(_cells_around(spans, y))


def _cells_around(spans: Sequence[tuple[int, int]], top: int) -> Iterator[Cell]:
    """Yield the cells of `spans`, which are on consecutive rows from `top`, with a margin of one column."""
    for row, (start, end) in enumerate(spans, top):
        for x in range(start - 1, end + 1):
            yield x, row


def clients_of(scene: Scene) -> list[Member]:
    """Return a member for each client that has made requests. The result is cached for a few frames."""
    return scene.recent(_active_clients)


def _active_clients(moment: Moment, spec: ServiceSpec) -> list[Member]:
    """Compute the result of `clients_of`."""
    members = []
    for name in moment.aim.clients:
        if name not in moment.world.nodes:
            continue
        member = _client_member(name, moment.view(name, spec.name))
        if member is not None:
            members.append(member)
    return members


def _client_member(name: str, view: Record | None) -> Member | None:
    """Return a client's appearance from its `view` (its reported state); None if it has made no requests.

    Each system has its own type of view, so all fields are optional. A view without counters is assumed to be active.
    """
    if view is None:
        return None
    if not hasattr(view, "done"):
        return Member(name)

    pending = getattr(view, "outstanding", None) or getattr(view, "waiting", ())
    if isinstance(pending, tuple) and any(getattr(request, "tries", 1) > 1 for request in pending):
        return Member(name, remark="retrying", tone="waiting")
    if any(getattr(view, outcome, 0) for outcome in ("done", "failed", "unknown")):
        return Member(name, "client")
    return Member(name, "waiting") if pending else None
