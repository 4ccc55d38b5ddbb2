"""The pane of a keeper: its leader, its servers, sessions, locks, and the tree."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Any

from textual.geometry import Size

from tui.drawing.glyphs import Glyphs
from tui.drawing.paper import Paper
from tui.drawing.signs import Sign
from tui.drawing.style import Look
from tui.drawing.words import counted
from tui.frame.frame import Frame
from tui.systems.keeper.builder import (
    asking,
    keeper_faces,
    keeper_in_words,
    keeper_squares,
    light_view,
    take_keeper,
)
from tui.systems.keeper.details import inspect
from tui.systems.keeper.frame import KeeperFrame
from tui.systems.keeper.messages import LEGEND
from tui.systems.keeper.sentences import role_sentence
from tui.systems.keeper.servers import client_lines, proposal_lines, queue_lines, server_lines, session_lines
from tui.systems.keeper.signs import NOTATION, pane_signs
from tui.systems.keeper.tile import draw_tile
from tui.systems.keeper.tree import stat_lines, tree_legend, tree_lines
from tui.systems.keeper.words import MESSAGES, zxid_words
from tui.systems.pane import Pane
from tui.widgets.lines import Line, Piece, Spot, draw_lines, wrapped
from tui.widgets.service_pane import CHOOSING, ServicePane, tabbed_panel

BESIDE = 104
"""From this width on, the tree is beside the rest."""

MIN_TREE = 4
SHARES = (("proposals", 2), ("queues", 2), ("sessions", 3))
"""Lines that each part gets before the tree has its minimum."""


def draw_keeper(frame: Frame, size: Size, look: Look) -> tuple[Paper, list[Spot]]:
    """Draw the pane. Returns the page, and the spots that can be clicked."""
    keeper = frame.pane(KeeperFrame)
    loud = look.palette.vermilion if keeper is not None and not keeper.leader else ""
    page = tabbed_panel(frame, size, look, "keeper", _right(keeper, size.width), loud)
    if keeper is None or size.width < 20 or size.height < 3:
        return page, []
    width, rows = size.width - 4, size.height - 2
    if size.width < BESIDE:
        return page, draw_lines(page, 2, 1, width, rows, _below_each_other(frame, keeper, width, rows, look), look)
    left = width // 2 - 2
    right = width - left - 3
    for y in range(1, rows + 1):
        page.text(2 + left + 1, y, look.glyphs.separator, look.on_panel(look.palette.line))
    spots = draw_lines(page, 2, 1, left, rows, _tree(keeper, left, rows, look), look)
    return page, [
        *spots,
        *draw_lines(page, 2 + left + 3, 1, right, rows, _rest(frame, keeper, right, rows, look), look),
    ]


def paint_keeper(frame: Frame, size: Size, look: Look) -> Paper:
    """The page alone."""
    return draw_keeper(frame, size, look)[0]


def _right(keeper: KeeperFrame | None, width: int) -> str:
    """The most important fact, for the right end of the title."""
    if keeper is None or not keeper.rows:
        return ""
    if not keeper.leader:
        return f"{keeper.looking} looking" if keeper.looking else "no leader"
    zxid = f"zxid {zxid_words(keeper.newest)}"
    return f"{zxid} · leader {keeper.leader} · {counted(keeper.count, 'znode')}" if width > 60 else zxid


# ---------------------------------------------------------------- which lines


def _head(frame: Frame, keeper: KeeperFrame, width: int, look: Look) -> list[Line]:
    color = look.palette.gold if keeper.leader else look.palette.vermilion
    who = wrapped(role_sentence(keeper), width, look.on_panel(color, bold=True))
    return [*who, *server_lines(frame, keeper, width, look)]


def _parts(keeper: KeeperFrame, width: int, look: Look) -> dict[str, list[Line]]:
    return {
        "proposals": proposal_lines(keeper, width, look),
        "queues": queue_lines(keeper.queues, width, look),
        "sessions": session_lines(keeper, width, look),
    }


def _below_each_other(frame: Frame, keeper: KeeperFrame, width: int, rows: int, look: Look) -> list[Line]:
    """All parts below each other. The tree gets the rows that the others do not need."""
    head, stat = _head(frame, keeper, width, look), stat_lines(keeper, width, look)
    parts, totals = _parts(keeper, width, look), _totals(keeper)
    left = rows - len(head)
    tree = min(keeper.count + 1, max(MIN_TREE, left - sum(min(len(parts[name]), maximum) for name, maximum in SHARES)))
    room = max(0, left - tree)
    shown: list[Line] = []
    for name, maximum in SHARES:
        others = sum(min(len(parts[each]), limit) for each, limit in SHARES if each != name and parts[each])
        part = cut(parts.pop(name), min(room, max(maximum, room - others)), name[:-1], look, totals[name])
        parts[name] = []
        shown += part
        room -= len(part)
    clients = client_lines(keeper.clients, width, look)
    extra = clients if len(clients) <= room else []
    room -= len(extra)
    if stat and len(stat) <= room + max(0, tree - MIN_TREE):
        tree = min(tree, left - len(shown) - len(extra) - len(stat))
    else:
        stat = []
    gap = [Line(())] if left - len(shown) - len(extra) - len(stat) - tree > 0 else []
    return [*head, *shown, *gap, *tree_lines(keeper, width, tree, look), *stat, *extra]


def _tree(keeper: KeeperFrame, width: int, rows: int, look: Look) -> list[Line]:
    """The tree with the chosen znode below it."""
    stat = stat_lines(keeper, width, look)
    below = [Line(()), *stat] if stat else []
    lines = [*tree_lines(keeper, width, rows - len(below) - 2, look), *below]
    return [*lines, Line(()), tree_legend(width, look)] if rows - len(lines) > 1 else lines


def _rest(frame: Frame, keeper: KeeperFrame, width: int, rows: int, look: Look) -> list[Line]:
    head, clients = _head(frame, keeper, width, look), client_lines(keeper.clients, width, look)
    parts, totals = _parts(keeper, width, look), _totals(keeper)
    lines = list(head)
    for name in ("proposals", "sessions", "queues"):
        if parts[name]:
            maximum = max(1, (rows - len(head)) // 3)
            lines += [Line(()), *cut(parts[name], maximum, name[:-1], look, totals[name])]
    return [*lines, Line(()), *clients]


def _totals(keeper: KeeperFrame) -> dict[str, int]:
    return {
        "proposals": len(keeper.proposals),
        "queues": len(keeper.queues),
        "sessions": len(keeper.sessions),
    }


def cut(lines: list[Line], rows: int, noun: str, look: Look, total: int) -> list[Line]:
    """As many lines as fit. The last one counts the rest of the `total`; a line can hold several items."""
    if len(lines) <= rows:
        return lines
    if rows < 1:
        return []
    shown = (rows - 1) * -(-total // len(lines))
    words = f"  and {counted(total - shown, noun)} more"
    return [*lines[: rows - 1], Line((Piece(words, look.on_panel(look.palette.faint)),))]


# ---------------------------------------------------------------- the widget


class KeeperPane(ServicePane):
    """Up, down and clicks choose a znode. A second click cancels the choice."""

    SCOPED_CSS = False
    DEFAULT_CSS = """
    KeeperPane { height: 18; }
    .wide KeeperPane { height: 23; }
    """
    BINDINGS = CHOOSING

    def own_signs(self, glyphs: Glyphs) -> Iterator[Sign]:
        return pane_signs(glyphs)

    def made(self, frame: Frame) -> KeeperFrame | None:
        """The content of the pane."""
        return frame.pane(KeeperFrame)

    def draw(self, frame: Frame, size: Size, look: Look) -> tuple[Paper, list[Spot]]:
        return draw_keeper(frame, size, look)

    def items(self, made: Any) -> tuple[Sequence[str], str]:
        """The paths of the znodes, and the chosen one."""
        return [each.path for each in made.znodes], made.chosen


PANE = Pane(
    name="keeper",
    help="The leader, and the state of each server's log and tree (a zxid is an epoch and a counter). Then open "
    "proposals with their acknowledgements, locks with their holders and queues, sessions with the time until "
    "they expire, and the tree of the selected server. E is an ephemeral znode, S a sequential one, C a "
    "container, T one with a time to live. Up and down, or a click, choose a znode to be shown in full.",
    proper_name="the keeper",
    notation=NOTATION,
    figures="zxid",
    on_cards="cards: zxid",
    widget=KeeperPane,
    tile=draw_tile,
    frame=take_keeper,
    view=light_view,
    summary=keeper_in_words,
    led=True,
    faces=keeper_faces,
    squares=keeper_squares,
    asking=asking,
    inspect=inspect,
    messages=MESSAGES,
    legend=LEGEND,
)
