"""How the screen shows Raft."""

from __future__ import annotations

from algorithms.machine import Record
from algorithms.raft import rules
from algorithms.raft.messages import AppendEntries
from nodes.world import World
from tui.systems.display import Display
from tui.systems.raft.messages import MESSAGES
from tui.systems.raft.questions import questions
from tui.systems.raft.tile import draw_tile
from tui.systems.replicated import change_voters, heir


def transfer(world: World, service: str, node: str, clients: tuple[str, ...]) -> str:
    """Ask the leader to hand over to this node."""
    return f"transfer {heir(world, service, node, clients)}"


def alias(message: Record) -> str:
    """See `Display.alias`."""
    return "Heartbeat" if isinstance(message, AppendEntries) and not message.entries else ""


DISPLAY = Display(
    name="raft",
    help="One node leads, and copies its log to the followers. Each card has a node's term, and its election timer as "
    "a bar. Heartbeats refill the bar; when it runs out, the node asks for votes to lead the next term. A zoom adds "
    "each log's entries: a column is an index, and a cell holds its entry's term. ┃ marks the node's commit index, "
    "and ≠ an entry that conflicts.",
    picture=draw_tile,
    messages=MESSAGES,
    alias=alias,
    actions={"elect": transfer, "voter": change_voters},
    details={rules.PRE_VOTE.id: "pre-votes", rules.ANSWER_PRE_VOTE.id: "pre-votes"},
    questions=questions,
    main_fields=("role", "current_term", "leader", "voted_for", "last_index", "commit_index", "peers", "store"),
)
