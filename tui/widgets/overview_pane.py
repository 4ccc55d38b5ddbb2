"""The overview: all services on all nodes, to compare how they react to a fault.

A click on a service or a node selects it.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import ClassVar

from textual import events
from textual.binding import BindingType
from textual.geometry import Size

from tui.drawing.glyphs import Glyphs
from tui.drawing.paper import Paper
from tui.drawing.signs import Sign, of_requests, of_roles, of_selection
from tui.drawing.style import Look
from tui.drawing.words import counted
from tui.frame.frame import Frame, OverviewFrame, ServerLine
from tui.widgets.cells import CellWidget, NodePicked, panel
from tui.widgets.lines import Line, Piece, Spot, draw_lines
from tui.widgets.overview_charts import chart_lines, outcome_lines
from tui.widgets.overview_grid import (
    client_line,
    clients_heading,
    columns_of,
    heading_lines,
    server_line,
)
from tui.widgets.service_pane import ServicePicked

AGO = 50_000
"""The ages of events are updated this often (microseconds)."""


def draw_overview(frame: Frame, size: Size, look: Look, at_end: bool = False) -> tuple[Paper, list[Spot]]:
    """Draw the pane; if it is too low, its beginning or its end. Returns the page, and the spots to click."""
    ails = any(service.ails for service in frame.services)
    right = _right(frame) if size.width > 40 else ""
    page = panel(size, look, "overview", right, look.palette.vermilion if ails else "")
    overview = frame.overview
    if overview is None or size.width < 20 or size.height < 3:
        return page, []
    width, rows = size.width - 4, size.height - 2
    lines = _lines(frame, overview, width, rows, look)
    if len(lines) > rows:
        more = " pageup: servers " if at_end else " pagedown: operations "
        page.text(2, size.height - 1, more, look.on_panel(look.palette.gold), size.width - 1)
    return page, draw_lines(page, 2, 1, width, rows, lines[-rows:] if at_end else lines, look)


def paint_overview(frame: Frame, size: Size, look: Look) -> Paper:
    """The page alone."""
    return draw_overview(frame, size, look)[0]


def _right(frame: Frame) -> str:
    """What is wrong, or has not started yet."""
    down = sum(not node.up and not node.client for node in frame.nodes)
    ail = sum(service.ails for service in frame.services)
    start, all_of = sum(service.starting for service in frame.services), len(frame.services)
    found = [
        *([f"{down} down"] if down else []),
        *([f"{ail} of {all_of} services in trouble"] if ail else []),
        *([f"starting: {start} of {all_of} choose a leader"] if start else []),
    ]
    return " · ".join(found) or f"{counted(all_of, 'service')}, all well"


def _lines(frame: Frame, overview: OverviewFrame, width: int, rows: int, look: Look) -> list[Line]:
    """The servers, the clients for which there is room, the sparklines and the operations."""
    columns = columns_of(frame, overview, width)
    servers = [server_line(frame, line, columns, look) for line in _window(frame, overview, rows - 1)]
    hidden = len(overview.servers) - len(servers)
    more = [_more(hidden, "server", look)] if hidden else []
    grid = [*heading_lines(frame, columns, rows >= len(overview.servers) + 3, look), *servers, *more]
    below = [
        Line(()),
        *chart_lines(frame, overview, width, look),
        Line(()),
        *outcome_lines(frame, overview, width, look),
    ]
    clients = _cut([client_line(line, columns, look) for line in overview.clients], rows - len(grid + below) - 1, look)
    return [*grid, *([clients_heading(columns, look), *clients] if clients else []), *below]


def _cut(clients: list[Line], rows: int, look: Look) -> list[Line]:
    """As many lines as fit. The last one counts the rest."""
    if len(clients) <= rows:
        return clients
    return [*clients[: rows - 1], _more(len(clients) - rows + 1, "client", look)] if rows > 0 else []


def _window(frame: Frame, overview: OverviewFrame, rows: int) -> tuple[ServerLine, ...]:
    """As many servers as fit, including the selected one. One line is for the number of the rest."""
    if len(overview.servers) <= rows:
        return overview.servers
    room = max(1, rows - 1)
    names = [line.node for line in overview.servers]
    place = names.index(frame.selected) if frame.selected in names else 0
    first = max(0, min(place - room // 2, len(names) - room))
    return overview.servers[first : first + room]


def _more(count: int, noun: str, look: Look) -> Line:
    return Line((Piece(f"  and {counted(count, noun)} more", look.on_panel(look.palette.faint)),))


class OverviewPane(CellWidget):
    """A click selects a service or a node. A second click opens the node."""

    BINDINGS: ClassVar[list[BindingType]] = [("pageup", "turn(False)", "Servers"), ("pagedown", "turn(True)", "More")]

    _at_end = False

    def signs(self, frame: Frame, glyphs: Glyphs) -> Iterator[Sign]:
        lines = frame.overview.servers if frame.overview else ()
        yield from of_roles((square.role for line in lines for square in line.squares), glyphs)
        yield of_selection(glyphs)
        yield from of_requests(glyphs)
        yield Sign(r"\bp50\b", "the median time that a request takes")
        yield Sign(r"\bp99\b", "the time within which 99 of 100 requests are answered")
        yield from frame.notation()

    def paint(self, frame: Frame, size: Size, look: Look) -> Paper:
        return draw_overview(frame, size, look, self._at_end)[0]

    def action_turn(self, to_end: bool) -> None:
        """Show the end of the page, or its beginning."""
        self._at_end = to_end
        self.repaint()

    def concerns(self, old: Frame, new: Frame) -> bool:
        """The pane shows the overview, the services and the selection. The ages of events change from time to time."""
        seen = (old.overview, old.services, old.selected, old.service, old.now // AGO)
        return seen != (new.overview, new.services, new.selected, new.service, new.now // AGO)

    def on_click(self, event: events.Click) -> None:
        """Select a service or a node."""
        if self.frame is None:
            return
        spots = draw_overview(self.frame, self.size, self.look, self._at_end)[1]
        found = next((s for s in spots if s.y == event.y and s.x <= event.x < s.x + s.width), None)
        if found is not None and found.key:
            self.post_message(ServicePicked(found.key))
        elif found is not None and found.node:
            self.post_message(NodePicked(found.node, opened=event.chain == 2))
