"""How the screen shows Raft."""

from __future__ import annotations

from algorithms.machine import Record
from algorithms.raft import rules
from algorithms.raft.machine import RaftMachine
from algorithms.raft.messages import AppendEntries
from nodes.world import World
from tui.systems.display import Display, LogAccess, LogReading
from tui.systems.log_lecture import log_lecture
from tui.systems.raft.messages import MESSAGES
from tui.systems.raft.tile import draw_tile
from tui.systems.raft.what_if import questions
from tui.systems.replicated import carries, change_voters, former_voters, heir, write_label


def transfer(world: World, service: str, node: str, clients: tuple[str, ...]) -> str:
    """Ask the leader to hand over to this node."""
    return f"transfer {heir(world, service, node, clients)}"


def alias(message: Record) -> str:
    """See `Display.alias`."""
    return "Heartbeat" if isinstance(message, AppendEntries) and not message.entries else ""


def find_write(machine: object, request: Record, after: int) -> LogReading | None:
    """See `LogAccess.read`."""
    if not isinstance(machine, RaftMachine):
        return None
    log = machine.state.log
    entries = {index: log.entry(index) for index in range(max(after, log.base_index) + 1, log.last_index + 1)}
    terms = {index: entry.term for index, entry in entries.items() if carries(entry.payload, request)}
    return LogReading(terms, machine.state.commit_index, log.base_index)


LOG = LogAccess(write_label, find_write, place=lambda index: f" at index {index}")

DISPLAY = Display(
    name="raft",
    help="The leader replicates its log to the followers. Each card shows a node's term and a bar for its election "
    "timer. Heartbeats reset the timer; when it expires, the node requests votes for the next term. Zoom in to "
    "see the log entries: each column is an index, and each cell shows the entry's term. ┃ marks the node's "
    "commit index, and ≠ marks a conflicting entry.",
    picture=draw_tile,
    messages=MESSAGES,
    alias=alias,
    actions={"elect": transfer, "voter": change_voters},
    former_members=former_voters,
    details={rules.PRE_VOTE.id: "pre-votes", rules.ANSWER_PRE_VOTE.id: "pre-votes"},
    questions=questions,
    log=LOG,
    lecture=log_lecture(LOG),
    main_fields=("role", "current_term", "leader", "voted_for", "last_index", "commit_index", "peers", "store"),
)
