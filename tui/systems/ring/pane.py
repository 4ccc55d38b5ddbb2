"""The pane of a ring store: the circle, the load of each node, moves, and the chosen key."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Any

from msgspec import Struct
from textual.geometry import Size

from algorithms.machine import Record
from algorithms.ring.commands import FileFound
from algorithms.ring.view import RingView
from nodes.world import World
from playground.session.language.names import next_name
from tui.drawing.glyphs import Glyphs
from tui.drawing.paper import Paper
from tui.drawing.signs import Sign
from tui.drawing.style import Look
from tui.drawing.words import counted
from tui.frame.frame import Frame
from tui.input.key_commands import CannotNow
from tui.systems.pane import Pane
from tui.systems.ring.builder import ring_faces, ring_in_words, ring_squares, take_ring
from tui.systems.ring.circle import RIBBON_ROWS, draw_ribbon, draw_round, owner_at
from tui.systems.ring.details import inspect
from tui.systems.ring.frame import RingFrame
from tui.systems.ring.geometry import round_of
from tui.systems.ring.lines import lines_of
from tui.systems.ring.messages import LEGEND, MESSAGES
from tui.systems.ring.signs import NOTATION, pane_signs
from tui.systems.ring.tile import draw_tile
from tui.systems.ring.words import result_words
from tui.widgets.lines import Spot, draw_lines
from tui.widgets.service_pane import CHOOSING, ServicePane, tabbed_panel

MIN_CIRCLE = 12
"""The least number of rows for a legible circle."""

MIN_TEXT = 34
"""The least number of columns beside a circle."""


class Plan(Struct, frozen=True):
    """The layout: the box of the circle (without columns, a ribbon above the text), and that of the text."""

    circle_columns: int
    circle_rows: int
    x: int
    y: int
    width: int
    rows: int


def plan_of(size: Size) -> Plan:
    """The circle on the left if there is room for text beside it, or above the text in a high pane; else a ribbon."""
    width, rows = size.width - 4, size.height - 2
    if rows >= MIN_CIRCLE and width - 2 * rows - 1 >= MIN_TEXT:
        return Plan(2 * rows, rows, 2 * rows + 3, 1, width - 2 * rows - 1, rows)
    above = min(width // 2, rows - 12)
    if above >= MIN_CIRCLE:
        return Plan(2 * above, above, 2, 1 + above, width, rows - above)
    return Plan(0, 0, 2, 1 + RIBBON_ROWS, width, rows - RIBBON_ROWS)


def draw_ring(frame: Frame, size: Size, look: Look) -> tuple[Paper, list[Spot]]:
    """Draw the pane. Returns the page, and the spots that can be clicked."""
    ring = frame.pane(RingFrame)
    page = tabbed_panel(frame, size, look, "ring", _right(ring, size.width))
    if ring is None or size.width < 12 or size.height < 4:
        return page, []
    plan = plan_of(size)
    if plan.circle_columns:
        left = 2 if plan.x > 2 else max(2, (size.width - plan.circle_columns) // 2)
        draw_round(page, left, 1, plan.circle_columns, plan.circle_rows, frame, ring, look)
    else:
        draw_ribbon(page, 2, 1, max(1, plan.width), frame, ring, look)
    lines = lines_of(frame, ring, plan.width, plan.rows, look)
    return page, draw_lines(page, plan.x, plan.y, plan.width, plan.rows, lines, look)


def _right(ring: RingFrame | None, width: int) -> str:
    """The most important fact, for the right end of the title."""
    if ring is None or ring.circle is None:
        return ""
    if ring.moves:
        done, whole = sum(move.ranges_done for move in ring.moves), sum(move.ranges for move in ring.moves)
        return f"{done}/{whole} ranges moved"
    balance = f"max/mean {ring.imbalance:.2f}" if ring.imbalance else counted(len(ring.members), "node")
    n, r, w = ring.quorum
    return f"epoch {ring.epoch} · n{n} r{r} w{w} · {balance}" if width > 60 else balance


def paint_ring(frame: Frame, size: Size, look: Look) -> Paper:
    """The page alone."""
    return draw_ring(frame, size, look)[0]


class RingPane(ServicePane):
    """Up, down and clicks choose a key. A click on the circle selects the owner."""

    SCOPED_CSS = False
    DEFAULT_CSS = """
    RingPane { height: 13; max-height: 100%; }
    .wide RingPane { height: 17; }
    """
    BINDINGS = CHOOSING
    lets_go = False

    def own_signs(self, glyphs: Glyphs) -> Iterator[Sign]:
        return pane_signs(glyphs)

    def made(self, frame: Frame) -> RingFrame | None:
        """The content of the pane."""
        return frame.pane(RingFrame)

    def draw(self, frame: Frame, size: Size, look: Look) -> tuple[Paper, list[Spot]]:
        return draw_ring(frame, size, look)

    def items(self, made: Any) -> tuple[Sequence[str], str]:
        """The keys, and the chosen one."""
        return made.keys, made.key.key if made.key else ""

    def node_at(self, made: Any, x: int, y: int) -> str:
        """The owner of the piece of circle or ribbon at this cell."""
        plan = plan_of(self.size)
        if not plan.circle_columns:
            return owner_at(made.circle, (x - 1.5) / plan.width) if y == 2 and 2 <= x < 2 + plan.width else ""
        left = 2 if plan.x > 2 else max(2, (self.size.width - plan.circle_columns) // 2)
        cell = round_of(plan.circle_columns, plan.circle_rows).nearest(x - left, y - 1)
        return owner_at(made.circle, cell.place) if cell else ""


# ---------------------------------------------------------------- keys and answers


def add_node(world: World, _: str, __: str, clients: tuple[str, ...]) -> str:
    """Add a node with the next free name."""
    servers = [name for name in world.names if name not in clients]
    return f"add node {next_name(servers[-1], world.names)}"


def remove_node(world: World, service: str, node: str, _: tuple[str, ...]) -> str:
    """Remove the node from the ring. Its process keeps running."""
    views = [view for name in world.names if isinstance(view := world.view(name, service), RingView)]
    newest = max((view.ring for view in views), key=lambda ring: ring.epoch, default=None)
    if newest is not None and all(member.name != node for member in newest.goal):
        raise CannotNow(f"{node} is not in the ring: n adds a node")
    return f"remove node {node}"


def outcome(request: str, outcome: Record) -> tuple[str, bool] | None:
    """The result of a read, or of reading back a file."""
    if isinstance(outcome, FileFound):
        return request, outcome.whole
    words = result_words(outcome)
    return (f"{request}: {words}", True) if words else None


PANE = Pane(
    name="ring",
    help="The ring, with the owner of each piece shown by a character and a colour. Moving ranges are striped, and a "
    "key that was just written is shown beside the ring. The bars show how many keys each node holds. Choose a "
    "key with up and down, with a click, or with a get or put in the console: its replicas are listed below. n "
    "adds a node, N removes the selected one.",
    proper_name="the ring",
    notation=NOTATION,
    figures="keys held",
    on_cards="cards: keys held",
    widget=RingPane,
    compact=True,
    tile=draw_tile,
    frame=take_ring,
    summary=ring_in_words,
    faces=ring_faces,
    squares=ring_squares,
    inspect=inspect,
    messages=MESSAGES,
    legend=LEGEND,
    outcome=outcome,
    deeds={"grow": add_node, "shrink": remove_node},
)
