"""The pane of a broker cluster: the grid of partitions, and its readers and writers."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Any

from textual.geometry import Size

from algorithms.machine import Record
from tui.drawing.glyphs import Glyphs, Role
from tui.drawing.paper import Paper
from tui.drawing.signs import Sign
from tui.drawing.style import Look
from tui.drawing.words import counted, size_words
from tui.frame.frame import Frame
from tui.systems.broker.builder import asking, broker_faces, broker_in_words, broker_squares, take_broker
from tui.systems.broker.details import inspect
from tui.systems.broker.frame import BrokerFrame, PartitionFace, ReplicaFace
from tui.systems.broker.grid import grid_lines, shape_of, words_of
from tui.systems.broker.groups import reader_lines
from tui.systems.broker.messages import LEGEND
from tui.systems.broker.signs import NOTATION, pane_signs
from tui.systems.broker.tile import draw_tile
from tui.systems.broker.words import MESSAGES, offset_words, outcome_words
from tui.systems.pane import Pane
from tui.widgets.lines import Line, Piece, Spot, draw_lines
from tui.widgets.service_pane import CHOOSING, ServicePane, tabbed_panel

BESIDE = 128
"""From this width on, the readers are beside the grid."""

MIN_READERS, READERS = 54, 0.4
"""The width of the readers beside the grid: a minimum in columns, and a share of the pane."""


def draw_broker(frame: Frame, size: Size, look: Look) -> tuple[Paper, list[Spot]]:
    """Draw the pane. Returns the page, and the spots that can be clicked."""
    broker = frame.pane(BrokerFrame)
    page = tabbed_panel(frame, size, look, "broker", _right(broker, size.width), _loud(broker, look))
    if broker is None or size.width < 20 or size.height < 3:
        return page, []
    width, rows = size.width - 4, size.height - 2
    if size.width >= BESIDE:
        beside = max(MIN_READERS, int(width * READERS))
        left = width - beside - 3
        for y in range(1, rows + 1):
            page.text(2 + left + 1, y, look.glyphs.separator, look.on_panel(look.palette.line))
        spots = draw_lines(page, 2, 1, left, rows, _left(frame, broker, left, rows, look), look)
        readers = cut(reader_lines(broker, beside, look), rows, look)
        return page, [*spots, *draw_lines(page, 2 + left + 3, 1, beside, rows, readers, look)]
    return page, draw_lines(page, 2, 1, width, rows, _below_each_other(frame, broker, width, rows, look), look)


def paint_broker(frame: Frame, size: Size, look: Look) -> Paper:
    """The page alone."""
    return draw_broker(frame, size, look)[0]


def _loud(broker: BrokerFrame | None, look: Look) -> str:
    """The colour of the border: vermilion in trouble."""
    return look.palette.vermilion if broker is not None and broker.ails else ""


def _right(broker: BrokerFrame | None, width: int) -> str:
    """The most important fact, for the right end of the title."""
    if broker is None or not broker.known:
        return ""
    if broker.offline or not broker.controller:
        return f"{broker.offline} offline" if broker.offline else "no controller"
    if broker.lacking or broker.moving:
        found = [f"{broker.lacking} under-replicated"] * bool(broker.lacking)
        return " · ".join(found + [f"{broker.moving} moving"] * bool(broker.moving))
    controls = f"{broker.controller} controls"
    count = counted(sum(len(topic.partitions) for topic in broker.topics if not topic.internal), "partition")
    return f"{controls} · epoch {broker.controller_epoch} · {count}" if width > 60 else controls


# ---------------------------------------------------------------- which lines


def _below_each_other(frame: Frame, broker: BrokerFrame, width: int, rows: int, look: Look) -> list[Line]:
    """The grid above the readers. Each gets the rows that the other does not need."""
    if not broker.topics:
        return [*_empty(broker, look), *cut(reader_lines(broker, width, look), rows - 2, look)]
    readers = reader_lines(broker, width, look)
    scarce = 1 + len(broker.partitions) > rows - len(readers)
    grid = grid_lines(frame, broker, width, max(rows - len(readers), rows * 3 // 5), look, fold=scarce)
    more = chosen_lines(broker, width, look)
    left = rows - len(grid) - len(readers)
    detail = [Line(()), *more] if more and left > len(more) + 1 else more[:1] if left > 0 else []
    left -= len(detail)
    gap = [Line(())] if left > 0 else []
    legend = [Line(()), _legend(look, width)] if left > 2 else []
    return [*grid, *detail, *gap, *cut(readers, rows - len(grid) - len(detail) - len(gap), look), *legend]


def _left(frame: Frame, broker: BrokerFrame, width: int, rows: int, look: Look) -> list[Line]:
    """The grid with the chosen partition below it."""
    if not broker.topics:
        return _empty(broker, look)
    more = chosen_lines(broker, width, look)
    grid = grid_lines(frame, broker, width, max(rows // 2, rows - len(more) - 3), look)
    lines = [*grid, *([Line(()), *more] if more else ())]
    return [*lines, Line(()), _legend(look, width)] if rows - len(lines) > 1 else lines


def cut(lines: list[Line], rows: int, look: Look) -> list[Line]:
    """As many lines as fit. The last one counts the rest."""
    if len(lines) <= rows:
        return lines
    words = f"  and {counted(len(lines) - max(0, rows - 1), 'line')} more"
    return [*lines[: max(0, rows - 1)], Line((Piece(words, look.on_panel(look.palette.faint)),))]


def _empty(broker: BrokerFrame, look: Look) -> list[Line]:
    words = "no topics yet: topic create orders" if broker.known else "no broker with metadata is up"
    return [Line((Piece(words, look.on_panel(look.palette.dim)),)), Line(())]


# ---------------------------------------------------------------- the chosen partition


def chosen_lines(broker: BrokerFrame, width: int, look: Look) -> list[Line]:
    """The chosen partition with a line for each replica; nothing if none is chosen."""
    face = broker.partition(broker.chosen)
    if face is None:
        return []
    colors = look.palette
    words, color = words_of(face, look)
    leader = f"{face.leader} leads" if face.leader else "no leader"
    about = f"  {leader} in epoch {face.leader_epoch}"
    logs = f"log {offset_words(face.start)} to {offset_words(face.end)}, {size_words(face.size)}"
    pieces = [
        Piece(f"{look.glyphs.chosen} {face.name}", look.on_panel(colors.bright, bold=True), key=face.name),
        Piece(about, look.on_panel(colors.vermilion if face.offline else colors.text)),
    ]
    for text, hue in ((words, color), (logs, colors.dim), (f"stable to {offset_words(face.stable)}", colors.dim)):
        if text and sum(len(each.text) for each in pieces) + len(text) + 2 <= width:
            pieces.append(Piece(f"  {text}", look.on_panel(hue)))
    return [Line(tuple(pieces)), *(_replica(face, each, look) for each in face.replicas)]


def _replica(face: PartitionFace, replica: ReplicaFace, look: Look) -> Line:
    colors = look.palette
    shape, color = shape_of(replica, look)
    missing = face.end - replica.end
    state = "down" if not replica.up else f"{missing:,} behind" if replica.end >= 0 and missing > 0 else ""
    ways = "  comes" * replica.adding + "  goes" * replica.removing
    return Line(
        (
            Piece(f"  {shape} ", look.on_panel(color, bold=True), node=replica.node),
            Piece(f"{replica.node:<5}", look.on_panel(colors.text), node=replica.node),
            Piece(f"{replica.standing.value:<13}", look.on_panel(color)),
            Piece(f"end {offset_words(replica.end):>7}  {state}{ways}", look.on_panel(colors.dim)),
        )
    )


def _legend(look: Look, width: int) -> Line:
    """The meaning of the glyphs, as far as there is room."""
    roles = look.glyphs.roles
    found = (
        (roles[Role.LEADER], "leader", look.palette.gold),
        (roles[Role.FOLLOWER], "in sync", look.palette.mint),
        (roles[Role.OUTSIDE], "out of sync", look.palette.vermilion),
        (roles[Role.PRE_CANDIDATE], "eligible", look.palette.pink),
        (roles[Role.JOINING], "comes", look.palette.pink),
        (roles[Role.LEAVING], "goes", look.palette.pink),
        (look.glyphs.landed, "new leader", look.palette.gold),
    )
    pieces: list[Piece] = []
    for shape, words, color in found:
        if sum(len(each.text) for each in pieces) + len(words) + 4 > width:
            break
        pieces += [Piece(f"{shape} ", look.on_panel(color)), Piece(f"{words}  ", look.on_panel(look.palette.faint))]
    return Line(tuple(pieces))


# ---------------------------------------------------------------- the widget


class BrokerPane(ServicePane):
    """Up, down and clicks choose a partition. A second click cancels the choice."""

    BINDINGS = CHOOSING

    def own_signs(self, glyphs: Glyphs) -> Iterator[Sign]:
        return pane_signs(glyphs)

    def made(self, frame: Frame) -> BrokerFrame | None:
        """The content of the pane."""
        return frame.pane(BrokerFrame)

    def draw(self, frame: Frame, size: Size, look: Look) -> tuple[Paper, list[Spot]]:
        return draw_broker(frame, size, look)

    def items(self, made: Any) -> tuple[Sequence[str], str]:
        """The names of the partitions, and the chosen one."""
        return [each.name for each in made.partitions], made.chosen


def outcome(request: str, outcome: Record) -> tuple[str, bool] | None:
    """Records that were written or read."""
    words = outcome_words(outcome)
    return (f"{request}: {words}", True) if words else None


PANE = Pane(
    name="broker",
    help="Each partition with its replicas, one column per broker: the leader, those in sync and those that are not. "
    "Then its leader epoch, high watermark and log end. Recent changes of leaders are marked, and partitions "
    "without a leader are highlighted. Below are groups with their lag, transactions and clients. Up and down, or "
    "a click, choose a partition to be shown in full.",
    notation=NOTATION,
    figures="partitions",
    on_cards="partitions led",
    widget=BrokerPane,
    tile=draw_tile,
    frame=take_broker,
    summary=broker_in_words,
    led=True,
    faces=broker_faces,
    squares=broker_squares,
    asking=asking,
    inspect=inspect,
    messages=MESSAGES,
    legend=LEGEND,
    outcome=outcome,
)
