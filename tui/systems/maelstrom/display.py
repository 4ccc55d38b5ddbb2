"""How the screen shows a user's own nodes."""

from __future__ import annotations

from algorithms.machine import Record
from algorithms.maelstrom.protocol import Message, Numbered
from playground.checks import Compound
from playground.io import brief
from playground.usercode.hosts.maelstrom import ServerView
from tui.systems.display import Display, Inspection
from tui.systems.maelstrom.messages import LABEL
from tui.systems.maelstrom.tile import draw_tile
from tui.systems.usual import Facts, facts


def _facts(view: Record | None) -> Facts:
    return tuple(view.facts.items()) if isinstance(view, ServerView) else facts(view) if view is not None else ()


def outcome(request: str, result: Record) -> tuple[str, bool] | None:
    """A reply that is a list or an object."""
    return (f"{request}: {brief(result.text, 200)}", True) if isinstance(result, Compound) else None


DISPLAY = Display(
    name="maelstrom",
    help="Shows your servers with their roles, terms and timers. A list named log appears as a grid, where each cell "
    "shows an entry's term and a bar marks the commit index. The table lists the other attributes, with recent "
    "changes underlined.",
    picture=draw_tile,
    inspect=lambda view: Inspection(rows=_facts(view)),
    messages=dict.fromkeys((Message, Numbered), LABEL),
    outcome=outcome,
)
