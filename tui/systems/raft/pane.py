"""The pane of Raft: the logs of all servers below each other, a digit for each entry, which is its term."""

from __future__ import annotations

from collections.abc import Iterator

from textual.geometry import Size

from algorithms.machine import Record
from algorithms.raft.view import RaftView
from algorithms.replicated.client_view import LogClientView
from nodes.world import World
from tui.drawing.glyphs import Glyphs, Role
from tui.drawing.paper import Paper
from tui.drawing.signs import Sign
from tui.drawing.style import Look
from tui.drawing.theme import ink, mix
from tui.frame.frame import Frame
from tui.systems.pane import NOTHING, Inspection, Pane
from tui.systems.raft.frame import LogRow, RaftFrame, inspect_server, raft_faces, raft_frame, raft_squares, raft_summary
from tui.systems.raft.messages import LEGEND, MESSAGES
from tui.systems.raft.signs import NOTATION, pane_signs
from tui.systems.raft.tile import draw_tile
from tui.systems.replicated import heir, inspect_client
from tui.widgets.lines import Spot
from tui.widgets.service_pane import ServicePane, tabbed_panel

HEAD = 21
"""Columns before the first entry: name, role, term and commit index."""

BELIEFS = 20
"""Columns for what the leader believes about each follower, if there is room."""

ROOM_FOR_BELIEFS = 74

FIRST_ROW = 2


def paint_logs(frame: Frame, size: Size, look: Look) -> Paper:
    """The page alone."""
    return draw_logs(frame, size, look)[0]


def draw_logs(frame: Frame, size: Size, look: Look) -> tuple[Paper, list[Spot]]:
    """Draw the pane. Returns the page, and the spots that can be clicked."""
    raft = frame.pane(RaftFrame) or RaftFrame()
    term = max((row.term for row in raft.logs), default=0)
    known = 1 + sum(bool(row.peer) for row in raft.logs)  # The leader and its followers.
    servers = known if known > 1 else len(raft.logs)
    voters = f" · quorum {raft.quorum} of {servers}" if raft.quorum and size.width > 56 else ""
    page = tabbed_panel(frame, size, look, "raft logs", f"term {term}{voters}")
    beliefs = size.width >= ROOM_FOR_BELIEFS
    columns = size.width - HEAD - 2 - (BELIEFS if beliefs else 0)
    last = max((row.last_index for row in raft.logs), default=0)
    first = max(1, last - columns + 1)
    _ruler(page, first, min(last, first + columns - 1), look)
    rows = size.height - FIRST_ROW - 1
    shown = shown_rows(raft.logs, frame.selected, rows)
    for y, row in enumerate(shown, FIRST_ROW):
        _row(page, y, row, row.name == frame.selected, first, last, columns, look)
        if beliefs:
            ground = row_ground(row, row.name == frame.selected, look)
            page.text(size.width - BELIEFS, y, row.peer, ink(look.palette.dim, ground), size.width - 1)
    if rows > len(raft.logs):
        _legend(page, size.height - 2, look)
    elif len(raft.logs) > rows > 0:
        page.text(2, size.height - 2, f"and {len(raft.logs) - rows + 1} more", look.on_panel(look.palette.dim))
    return page, [Spot(0, y, size.width, node=row.name) for y, row in enumerate(shown, FIRST_ROW)]


def shown_rows(logs: tuple[LogRow, ...], selected: str, rows: int) -> tuple[LogRow, ...]:
    """As many servers as fit, including the selected one. The last line counts the rest."""
    if len(logs) <= rows:
        return logs
    names = [row.name for row in logs]
    place = names.index(selected) if selected in names else 0
    first = max(0, place - rows + 2)
    return logs[first : first + max(0, rows - 1)]


def _ruler(page: Paper, first: int, last: int, look: Look) -> None:
    style = look.on_panel(look.palette.faint)
    page.text(8, 1, "term commit", look.on_panel(look.palette.dim))
    free = HEAD
    marks = [first, *range((first // 10 + 1) * 10, last + 1, 10)]
    for index in marks if last >= first else []:
        x = HEAD + index - first
        if x >= free and x + len(str(index)) < page.width - 1:
            free = page.text(x, 1, f"{index} index" if index == first else str(index), style, page.width - 1) + 1


def _row(page: Paper, y: int, row: LogRow, selected: bool, first: int, last: int, columns: int, look: Look) -> None:
    colors = look.palette
    color = look.role(row.role)
    ground = row_ground(row, selected, look)
    if selected:
        page.fill(1, y, page.width - 2, ink(colors.dim, ground))
        page.text(1, y, look.glyphs.pointer, ink(colors.gold, ground, bold=True))
    up = row.role is not Role.DOWN
    page.text(2, y, row.name[:4], ink(colors.text if up else colors.grey, ground, bold=selected), 6)
    page.text(6, y, look.glyphs.roles[row.role], ink(color, ground, bold=True))
    page.text(8, y, f"T{row.term}", ink(colors.dim, ground), 12)
    page.text(12, y, f"{row.commit_index if up else '-':>7}", ink(color if up else colors.dim, ground), HEAD - 2)
    page.text(HEAD - 2, y, look.glyphs.separator, ink(colors.line, ground))
    for index in range(first, min(last, first + columns - 1) + 1):
        _entry(page, HEAD + index - first, y, row, index, ground, look)


def row_ground(row: LogRow, selected: bool, look: Look) -> str:
    """The background of a row, tinted for the selected node."""
    panel_color = look.palette.panel
    return look.tint(panel_color, look.role(row.role), 0.16) if selected else panel_color


def _entry(page: Paper, x: int, y: int, row: LogRow, index: int, ground: str, look: Look) -> None:
    """One entry: on a solid background if it is committed, else underlined; or a sign that it is missing."""
    colors = look.palette
    place = index - row.first
    if place < 0 and index <= row.snapshot_index:
        page.text(x, y, look.glyphs.compacted, ink(mix(ground, colors.dim, 0.6), ground))
    elif not 0 <= place < len(row.terms):
        page.text(x, y, look.glyphs.missing, ink(colors.faint, ground))
    else:
        term = row.terms[place]
        hue = colors.grey if row.role is Role.DOWN else look.hue(term)
        if row.role is Role.DOWN or index <= row.commit_index:
            solid = mix(ground, hue, 0.88 if index % 2 else 0.8)
            page.text(x, y, str(term % 10), ink(colors.ink, solid))
        else:
            page.text(x, y, str(term % 10), ink(hue, look.tint(ground, hue, 0.18), italic=True, underline=True))


def _legend(page: Paper, y: int, look: Look) -> None:
    colors = look.palette
    x = page.text(2, y, "digit: term, ", look.on_panel(colors.faint))
    x = page.text(x, y, "committed", ink(colors.ink, mix(colors.panel, colors.sky, 0.85)))
    x = page.text(x + 1, y, "or not", ink(colors.sky, colors.panel, italic=True, underline=True))
    x = page.text(x, y, f"  {look.glyphs.missing} missing  ", look.on_panel(colors.faint), page.width - 1)
    if x + 12 < page.width:
        page.text(x, y, f"{look.glyphs.compacted} snapshot", look.on_panel(colors.faint))


class LogsPane(ServicePane):
    """A click on a row selects its node."""

    SCOPED_CSS = False
    DEFAULT_CSS = """
    LogsPane { height: 11; max-height: 100%; }
    .wide LogsPane { height: 14; }
    .wide.both LogsPane { height: 9; }
    .wide.both.crowded LogsPane { height: 14; }
    """

    def own_signs(self, glyphs: Glyphs) -> Iterator[Sign]:
        return pane_signs(glyphs)

    def made(self, frame: Frame) -> RaftFrame | None:
        """The content of the pane."""
        return frame.pane(RaftFrame)

    def draw(self, frame: Frame, size: Size, look: Look) -> tuple[Paper, list[Spot]]:
        return draw_logs(frame, size, look)


def inspect(view: Record) -> Inspection:
    """The facts about a server or a client."""
    match view:
        case RaftView():
            return inspect_server(view)
        case LogClientView():
            return inspect_client(view)
        case _:
            return NOTHING


def transfer(world: World, service: str, node: str, clients: tuple[str, ...]) -> str:
    """Ask the leader to hand over to this node."""
    return f"transfer {heir(world, service, node, clients)}"


PANE = Pane(
    name="raft",
    title="raft logs",
    help="The log of each node, one digit per entry: the term in which it was created. Entries that are not committed "
    "yet are underlined.",
    proper_name="Raft",
    notation=NOTATION,
    figures="term, index",
    on_cards="T: term, bar: timer",
    widget=LogsPane,
    compact=True,
    tile=draw_tile,
    frame=raft_frame,
    summary=raft_summary,
    led=True,
    faces=raft_faces,
    squares=raft_squares,
    inspect=inspect,
    messages=MESSAGES,
    legend=LEGEND,
    deeds={"elect": transfer},
)
