"""The pane of a Multi-Paxos log: its leader, its slots with their acceptors, and what is still missing.

If there are few rows, the sentence about what is missing has priority over the legend and the clients.
"""

from __future__ import annotations

from collections.abc import Iterator

from textual.geometry import Size

from nodes.world import World
from tui.drawing.glyphs import Glyphs, Role
from tui.drawing.paper import Paper
from tui.drawing.signs import Sign
from tui.drawing.style import Look
from tui.frame.frame import Frame
from tui.systems.pane import Pane
from tui.systems.paxos.details import inspect
from tui.systems.paxos.frame import LogClientFace, PaxosFrame, paxos_faces, paxos_in_words, paxos_squares, take_paxos
from tui.systems.paxos.messages import LEGEND, MESSAGES
from tui.systems.paxos.signs import NOTATION, pane_signs
from tui.systems.paxos.slots import server_lines, slot_legend, slot_lines
from tui.systems.paxos.tile import draw_tile
from tui.systems.paxos.words import missing_sentence, role_sentence
from tui.systems.replicated import heir
from tui.widgets.lines import Line, Piece, Spot, draw_lines, wrapped
from tui.widgets.service_pane import ServicePane, tabbed_panel

MIN_SLOTS = 4
"""Lines for slots, including the heading, before other parts are left out."""

MAX_SLOTS = 24


def draw_paxos(frame: Frame, size: Size, look: Look) -> tuple[Paper, list[Spot]]:
    """Draw the pane. Returns the page, and the spots that can be clicked."""
    paxos = frame.pane(PaxosFrame)
    color = look.palette.vermilion if paxos is not None and not paxos.leader else ""
    page = tabbed_panel(frame, size, look, "paxos", _right(paxos, size.width), color)
    if paxos is None or size.width < 20 or size.height < 3:
        return page, []
    width, rows = size.width - 4, size.height - 2
    return page, draw_lines(page, 2, 1, width, rows, _lines(frame, paxos, width, rows, look), look)


def paint_paxos(frame: Frame, size: Size, look: Look) -> Paper:
    """The page alone."""
    return draw_paxos(frame, size, look)[0]


def _right(paxos: PaxosFrame | None, width: int) -> str:
    """The most important fact, for the right end of the title."""
    if paxos is None or not paxos.acceptors:
        return ""
    if paxos.proposers > 1:
        return f"{paxos.proposers} proposers duel"
    quorums = f" · quorums {paxos.quorums.phase_1}+{paxos.quorums.phase_2} of {len(paxos.acceptors)}"
    return f"ballot {paxos.ballot}" + (quorums if width > 60 else "")


def _lines(frame: Frame, paxos: PaxosFrame, width: int, rows: int, look: Look) -> list[Line]:
    """The parts in order of importance. The slots get the remaining rows."""
    colors = look.palette
    color = colors.gold if paxos.leader else colors.pink if paxos.preparing else colors.vermilion
    who = wrapped(role_sentence(paxos), width, look.on_panel(color, bold=True))
    lacking = paxos.open_slot is not None
    missing = wrapped(missing_sentence(paxos), width, look.on_panel(colors.vermilion if lacking else colors.mint))
    servers = server_lines(frame, paxos, width, look)
    clients = client_lines(paxos.clients, width, look)
    left = rows - len(who) - len(missing) - len(servers)
    wanted = min(len(paxos.slots) + 1, MAX_SLOTS)
    slots = slot_lines(paxos, width, min(wanted, max(left, MIN_SLOTS)), look)
    left -= len(slots)
    shown_clients = clients if left >= len(clients) else clients[: max(0, left)]
    left -= len(shown_clients)
    gaps = [Line(())] if left > 1 else []
    legend = [slot_legend(width, look)] if left - 2 * len(gaps) > 0 and slots else []
    if left < 0:
        servers = servers[: max(0, len(servers) + left)]
    return [*who, *servers, *gaps, *slots, *legend, *gaps, *missing, *shown_clients]


def client_lines(clients: tuple[LogClientFace, ...], width: int, look: Look) -> list[Line]:
    """The clients with their requests: successful, open, failed, unknown. As many per line as fit."""
    colors, glyphs = look.palette, look.glyphs
    lines: list[list[Piece]] = []
    used = width
    for client in clients:
        pieces = [Piece(f"{glyphs.roles[Role.CLIENT]} ", look.on_panel(colors.gold)),
                  Piece(f"{client.node} ", look.on_panel(colors.text, bold=True), node=client.node)]  # fmt: skip
        if not client.up:
            pieces.append(Piece("down", look.on_panel(colors.grey)))
        else:
            waiting = f" {glyphs.ellipsis}{client.waiting}" if client.waiting else ""
            pieces.append(Piece(f"{glyphs.good}{client.done:,}{waiting}", look.on_panel(colors.dim)))
            if client.failed:
                pieces.append(Piece(f" {glyphs.refused(client.failed)}", look.on_panel(colors.dim)))
            if client.unknown:
                pieces.append(Piece(f" {glyphs.unknown(client.unknown)}", look.on_panel(colors.vermilion)))
        pieces.append(Piece("   ", look.on_panel(colors.dim)))
        length = sum(len(each.text) for each in pieces)
        if used + length > width + 3:
            lines.append([])
            used = 0
        lines[-1] += pieces
        used += length
    return [Line(tuple(pieces)) for pieces in lines]


class PaxosPane(ServicePane):
    """A click on a server selects it."""

    def own_signs(self, glyphs: Glyphs) -> Iterator[Sign]:
        return pane_signs(glyphs)

    def made(self, frame: Frame) -> PaxosFrame | None:
        """The content of the pane."""
        return frame.pane(PaxosFrame)

    def draw(self, frame: Frame, size: Size, look: Look) -> tuple[Paper, list[Spot]]:
        return draw_paxos(frame, size, look)


def transfer(world: World, service: str, node: str, clients: tuple[str, ...]) -> str:
    """Ask the leader to hand over to this node."""
    return f"{service}: transfer {heir(world, service, node, clients)}"


PANE = Pane(
    name="paxos",
    help="The log of Multi-Paxos. Above, each server with the ballot that it has promised, its own ballot, and the "
    "last slot up to which it knows all to be chosen. Below, each slot with its newest accepted ballot, the "
    "servers that have accepted it, and the value; a dot is a hole. The sentence at the end says what the first "
    "open slot needs.",
    proper_name="Paxos",
    notation=NOTATION,
    figures="ballot, slot",
    on_cards="cards: ballot",
    widget=PaxosPane,
    tile=draw_tile,
    frame=take_paxos,
    summary=paxos_in_words,
    led=True,
    faces=paxos_faces,
    squares=paxos_squares,
    inspect=inspect,
    messages=MESSAGES,
    legend=LEGEND,
    deeds={"elect": transfer},
)
