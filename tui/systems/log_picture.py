"""The picture that Raft and Multi-Paxos share: a card for each server, the logs, and notes on them."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from typing import NamedTuple

from algorithms import kv
from algorithms.machine import Append
from algorithms.replicated.client_view import words
from algorithms.replicated.messages import Carried, ClientCommand, ClientRequest, ClientResponse, NoOp, Publish
from algorithms.replicated.server import Server
from nodes.node import Node
from playground.io import visible
from tui.drawing.canvas import Canvas
from tui.drawing.flow import Flow
from tui.drawing.glyphs import Kind
from tui.drawing.paper import clip
from tui.drawing.theme import ink
from tui.frame.scene import Flight, Scene
from tui.tiles.cards.circle import CARDS, card_rows
from tui.tiles.cards.rows import CardRows
from tui.tiles.election import Campaign, Refusal, tell_election
from tui.tiles.graph import Graph
from tui.tiles.holdings import pair_written, requested_first, with_store
from tui.tiles.log_grid import LogGrid
from tui.tiles.log_lengths import draw_length, draw_lengths
from tui.tiles.log_marks import lecture_clients
from tui.tiles.log_table import Column, LogTable
from tui.tiles.logs import Logs
from tui.tiles.member import Member
from tui.tiles.replicas import DETAILED, ROOMY_GRAPH, draw_with_graph

NOTES = 5
"""Rows that are left for the notes, before the logs get empty rows between them."""

KEY_ROWS = 2
"""The same on the lecture screen, whose only notes are the key."""

MOST_PAIRS = 30

USUAL_CARD = 3
"""The rows in which a card has a term, a timer and a vote."""
LOW_CARD = 2
"""In so many, a vote takes the timer's place."""

SHARED_ROWS = 3
"""The most rows for logs that share their bars."""
NARROWEST_GRID = 7
"""In fewer columns, a log's last entries say less than its length."""

WIDEST_LENGTHS = 48
"""Columns for the logs as bars."""


class Consensus(NamedTuple):
    """What differs between the two algorithms. The functions are called only when the panel is painted."""

    states: Mapping[str, Server]
    graph: Graph
    campaigns: Sequence[Campaign]
    refusals: Mapping[str, Refusal]
    logs: Callable[[], Logs]
    columns: Callable[[], Sequence[Column]]
    about: Callable[[str], str]
    """Describes a server that is up, in a sentence or two."""


def draw_consensus(canvas: Canvas, scene: Scene, consensus: Consensus) -> None:
    """The servers' cards, and as much of their logs as fits."""
    graph = consensus.graph._replace(written=pair_written)
    if not scene.shows("table"):
        graph = graph._replace(members=[_with_store(scene, consensus, member) for member in graph.members])
    if scene.is_lecture:
        graph = graph._replace(clients=lecture_clients(scene))
    if not scene.shows("logs"):
        _draw_without_logs(canvas, scene, graph)
    elif scene.is_calm and scene.followed is None:
        _draw_with_lengths(canvas, scene, graph, consensus)
    else:
        _draw_with_table(canvas, scene, graph, consensus)


def _draw_without_logs(canvas: Canvas, scene: Scene, graph: Graph) -> None:
    if CARDS.fits(scene, canvas.width, canvas.height):
        CARDS.draw(canvas, scene, graph)
    else:
        CardRows(canvas, scene, graph).draw(lambda heading: None, lambda row, name: None)


def _draw_with_lengths(canvas: Canvas, scene: Scene, graph: Graph, consensus: Consensus) -> None:
    """For a small tile among others: the logs only by their lengths."""
    servers = scene.moment.servers
    rows = _rows_for_lengths(canvas, scene)
    if rows:
        above = canvas.height - rows
        CARDS.draw(canvas.part(0, 0, canvas.width, above), scene, graph)
        below = canvas.part((canvas.width - WIDEST_LENGTHS) // 2, above, WIDEST_LENGTHS, rows)
        scene.steady(below, "panel", lambda own: draw_lengths(own, consensus.logs(), servers))
        return
    _draw_rows_with_lengths(CardRows(canvas, scene, graph), consensus)


def _draw_rows_with_lengths(cards: CardRows, consensus: Consensus) -> None:
    cards.draw(lambda heading: heading.fitted(0, 0, "log"), lambda row, name: draw_length(row, consensus.logs(), name))


def _rows_for_lengths(canvas: Canvas, scene: Scene) -> int:
    """A row for each log, or else a few for those that differ, if that leaves the cards room. 0 if nothing does."""
    own_rows = len(scene.moment.servers)
    shared_rows = range(max(1, min(SHARED_ROWS, canvas.height // 6)), 0, -1)
    choices: list[tuple[int, int]] = [(rows, USUAL_CARD) for rows in (own_rows, *shared_rows)]
    choices += [(rows, LOW_CARD) for rows in shared_rows]
    for rows, least in choices:
        if card_rows(scene, canvas.width, canvas.height - rows) >= least:
            return rows
    return 0


def _draw_with_table(canvas: Canvas, scene: Scene, graph: Graph, consensus: Consensus) -> None:
    """The logs entry by entry, and in a wide picture notes on the election and on the selected server."""
    servers = len(scene.moment.servers)
    is_detailed = canvas.width >= DETAILED

    def draw_panel(panel: Canvas) -> None:
        has_columns = is_detailed and scene.shows("table")
        columns = [*_followed_key(scene, consensus), *consensus.columns()] if has_columns else []
        above_key = panel.part(0, 0, panel.width, max(servers + 1, panel.height - 1))
        if scene.is_lecture:  # `note_rows` reserves the rows of its key.
            above_key = panel
        table = LogTable(above_key, scene, consensus.logs(), columns, is_detailed)
        note_rows = KEY_ROWS if scene.is_lecture else NOTES
        used = table.draw(note_rows)
        used += panel.height - used > note_rows
        flow = Flow(panel.part(0, used, panel.width, panel.height))
        if is_detailed:
            _notes(flow, scene, consensus, table)
        else:
            table.grid.draw_key(flow)
        if scene.is_lecture and scene.shows("timers"):
            _draw_graph_key(flow)

    rows = servers + 1
    wanted = rows + NOTES if is_detailed else rows
    if is_detailed and canvas.height >= wanted + servers + 2 + ROOMY_GRAPH:
        wanted += servers + 2  # For an empty row above each log.
    least = (rows + scene.shows("table"), rows)  # With the key, or else without it.
    for minimum in least:
        if draw_with_graph(canvas, scene, graph, draw_panel, minimum, wanted, is_long=True, painter=CARDS):
            return
    cards = CardRows(canvas, scene, graph)
    if cards.room < NARROWEST_GRID:
        _draw_rows_with_lengths(cards, consensus)
        return
    grid = LogGrid(scene, consensus.logs(), cards.room)
    used = cards.draw(grid.draw_header, grid.draw_row)
    grid.draw_key(Flow(canvas.part(0, max(used, canvas.height - 1), canvas.width, 1)))


def _draw_graph_key(flow: Flow) -> None:
    """Explain the signs of a calm graph, if a row is left."""
    canvas = flow.canvas
    glyphs = canvas.look.glyphs
    style = ink(canvas.colors.text, canvas.ground)
    flow.line()
    flow.key(glyphs.kinds[Kind.BEAT], style, "heartbeat")
    flow.key(glyphs.bar_full * 2, style, "time until an election")


def _with_store(scene: Scene, consensus: Consensus, member: Member) -> Member:
    state = consensus.states.get(member.name)
    return member if state is None else with_store(scene, member, state.state_machine.store.snapshot().pairs)


def _followed_key(scene: Scene, consensus: Consensus) -> list[Column]:
    """The value that each server's store has for the followed key."""
    if scene.followed is None or not scene.followed.key:
        return []
    key = scene.followed.key
    values = {name: state.state_machine.store.apply(kv.Get(key)) for name, state in consensus.states.items()}
    texts = {name: "-" if value is None else _tail(visible(str(value)), 6) for name, value in values.items()}
    return [Column(f"{clip(visible(key), 5)} is", texts)]


def _notes(flow: Flow, scene: Scene, consensus: Consensus, table: LogTable) -> None:
    """An election comes first. Then the signs, and the selected server."""
    has_notes = scene.shows("notes") and scene.shows("terms") and scene.shows("votes")  # They speak of both.
    if has_notes:
        tell_election(flow, consensus.campaigns, consensus.refusals)
    if consensus.logs().last:
        table.grid.draw_key(flow.gap(3))
    name = scene.selected
    if name not in consensus.states or not scene.shows("notes"):
        return
    about = consensus.about(name)
    if flow.gap(2).rows_left > len(about) // max(1, flow.canvas.width - 8) and has_notes and scene.shows("commit"):
        flow.line(2).say(f"{name} {about}")
    pairs = consensus.states[name].state_machine.store.snapshot().pairs
    if pairs and flow.rows_left > 0:
        first_pairs = requested_first(scene, pairs)[: MOST_PAIRS + 1]  # One more, which becomes the ellipsis.
        values = [clip(visible(f"{pair.key}={pair.value}"), 24) for pair in first_pairs]
        flow.line(2).say(f"In {name}'s store:").listed(values, MOST_PAIRS)


def unsynced(node: Node, service: str) -> list[Append]:
    """The writes to the server's log that its disk has not reported as done."""
    file = node.disk.files.get(service)
    if file is None:
        return []
    writes = [*file.unsynced[max(0, len(file.unsynced) - (file.written - file.synced)) :], *file.blocked]
    return [write for write in writes if isinstance(write, Append)]


def payload_words(payload: object, room: int) -> str:
    """An entry of the log in at most `room` cells: `x=5`. Generated values differ in their ends, which are kept."""
    match payload:
        case ClientCommand(command=kv.Put(key, value)):
            return _assigned(key, "=", value, room)
        case ClientCommand(command=kv.Append(key, value)):
            return _assigned(key, "+=", value, room)
        case ClientCommand(command=kv.CompareAndSet(key, _, new)):  # It may change nothing.
            return clip(f"try {_assigned(key, '=', new, room - len('try '))}", room)
        case ClientCommand(command=command):
            return clip(visible(words(command)), room)
        case NoOp():
            return clip("no-op", room)
        case Publish():
            return clip("publish", room)
        case Carried():
            return clip("record", room)
        case _:
            return clip("config", room)


def _assigned(key: str, sign: str, value: kv.Value, room: int) -> str:
    start = clip(visible(key), max(1, room - 1 - len(sign))) + sign
    return start + _tail(visible(str(value)), max(1, room - len(start)))


def _tail(text: str, room: int) -> str:
    if len(text) <= room:
        return text
    number = text.rpartition(".")[2]
    return f"…{number}" if number.isdigit() and len(number) < room else clip(text, room)


def client_words(flight: Flight) -> str:
    """A request as it was typed, and an answer by its status."""
    match flight.message:
        case ClientRequest(request):
            return visible(words(request.command))
        case ClientResponse(status=status):
            return status.replace("_", " ")
        case _:
            return flight.words
