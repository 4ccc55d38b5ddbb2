"""The defaults of a `Pane`: a table of the machines' views, and plain cards."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from msgspec import Struct
from textual.geometry import Size

from algorithms.machine import Record
from cluster_playground.compat.panes.frame import Asking, CardFace, Frame, NodeFace, ServiceFace, Square
from cluster_playground.compat.panes.lines import Line, Piece, Spot, draw_lines
from cluster_playground.compat.panes.widget import ServicePane, tabbed_panel
from playground.session.spec import ServiceSpec
from tui.drawing.glyphs import Role
from tui.drawing.paper import Paper
from tui.drawing.style import Look
from tui.drawing.theme import ink
from tui.frame.moment import Moment, timer_of
from tui.systems.usual import Facts, facts

ROLES = {role.value: role for role in Role}
"""A view whose `role` is one of these words gets that role's glyph."""


# ---------------------------------------------------------------- the pane


class Row(Struct, frozen=True):
    """A server or client."""

    node: str
    role: Role
    facts: Facts


class TableFrame(Struct, frozen=True):
    """All machines of a service."""

    kind: str
    servers: tuple[Row, ...] = ()
    clients: tuple[Row, ...] = ()


def table_frame(moment: Moment, spec: ServiceSpec) -> TableFrame:
    """Take the views of all machines."""
    rows = {name: _row(name, view) for name, view in moment.views(spec.name).items()}
    clients = [rows.pop(name) for name in moment.aim.clients if name in rows]
    return TableFrame(spec.kind, tuple(rows.values()), tuple(clients))


def _row(name: str, view: Record | None) -> Row:
    if view is None:
        return Row(name, Role.DOWN, ())
    return Row(name, ROLES.get(str(getattr(view, "role", "")).replace("_", " "), Role.OTHER), facts(view))


class TablePane(ServicePane):
    """A few lines for each machine. A click selects its node."""

    def made(self, frame: Frame) -> TableFrame | None:
        """The table of this pane's system, since several systems may have no pane of their own."""
        tables = {name: pane for name, pane in frame.panes.items() if isinstance(pane, TableFrame)}
        own = [name for name, table in tables.items() if table.kind == self.id]
        return tables[frame.service if frame.service in own else own[0]] if own else None

    def draw(self, frame: Frame, size: Size, look: Look) -> tuple[Paper, list[Spot]]:
        return draw_table(frame, self.made(frame), size, look)


def draw_table(frame: Frame, table: TableFrame | None, size: Size, look: Look) -> tuple[Paper, list[Spot]]:
    """Draw the pane. Returns the page, and the spots that can be clicked."""
    page = tabbed_panel(frame, size, look, table.kind if table is not None else "")
    if table is None or size.width < 20 or size.height < 3:
        return page, []
    width = size.width - 4
    rows = size.height - 2
    machines = (*table.servers, *table.clients)
    names = max((len(row.node) for row in machines), default=0)
    lines = [line for row in machines for line in _lines(frame, row, names, width, look)]
    return page, draw_lines(page, 2, 1, width, rows, lines, look)


def _lines(frame: Frame, row: Row, names: int, width: int, look: Look) -> list[Line]:
    """The node and its facts, as many per line as fit."""
    colors = look.palette
    selected = row.node == frame.selected
    ground = look.tint(colors.panel, look.role(row.role), 0.16) if selected else colors.panel
    head = (
        Piece(f"{look.glyphs.roles[row.role]} ", ink(look.role(row.role), ground, bold=True), node=row.node),
        Piece(f"{row.node:<{names}}  ", ink(colors.text, ground, bold=True), node=row.node),
    )
    lines = [list(head)]
    used = names + 4
    for name, value in row.facts or (("", row.role.value),):
        length = len(name) + len(value) + 3
        if used + length > width and used > names + 4:
            lines.append([Piece(" " * (names + 4), ink(colors.dim, ground))])
            used = names + 4
        lines[-1] += [
            Piece(f"{name} " if name else "", ink(colors.dim, ground)),
            Piece(f"{value}  ", ink(colors.text, ground)),
        ]
        used += length
    return [Line(tuple(pieces), ground if selected else "") for pieces in lines]


# ---------------------------------------------------------------- at the top, on the map, in the overview


def summary(name: str, table: TableFrame) -> ServiceFace:
    """The leader, if a server has that role, else the number of servers that are up."""
    leader = next((row.node for row in table.servers if row.role is Role.LEADER), "")
    up = sum(row.role is not Role.DOWN for row in table.servers)
    return ServiceFace(name, table.kind, f"{leader} leads" if leader else f"{up} up", up > 0)


def faces(moment: Moment, table: TableFrame) -> Mapping[str, NodeFace]:
    """The servers' cards, with the first fact of each."""
    return {row.node: _face(moment, row) for row in table.servers if moment.world.node(row.node).up}


def _face(moment: Moment, row: Row) -> NodeFace:
    node = moment.world.node(row.node)
    words = " ".join(next((fact for fact in row.facts if fact[0] != "role"), ()))
    role = row.role if row.role is not Role.DOWN else Role.OTHER
    return NodeFace(
        node.name, role, frozen=node.paused, waiting=len(node.inbox), card=CardFace("", words, words, squares=False),
        timer=timer_of(moment.world.now, node, moment.aim.service), called=dict(row.facts).get("role", ""),
    )  # fmt: skip


def squares(table: TableFrame) -> Mapping[str, Square]:
    """The role and the first two facts."""
    return {row.node: Square(row.role, tuple(" ".join(fact) for fact in row.facts[:2])) for row in table.servers}


def asking(view: Record) -> Asking | None:
    """How a client's requests ended, if its view counts what is `done`, `outstanding`, `failed` and `unknown`."""
    if not hasattr(view, "done"):
        return None
    found: list[Any] = [getattr(view, name, 0) for name in ("outstanding", "failed", "unknown")]
    outstanding, failed, unknown = found
    return Asking(view.done, outstanding if isinstance(outstanding, int) else len(outstanding), failed, unknown)
