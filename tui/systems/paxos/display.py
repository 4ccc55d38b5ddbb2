"""How the screen shows Multi-Paxos."""

from __future__ import annotations

from algorithms.machine import Record
from algorithms.paxos import rules
from algorithms.paxos.machine import PaxosMachine
from nodes.world import World
from tui.drawing.canvas import Canvas
from tui.frame.scene import Scene
from tui.systems.display import Display, LogAccess, LogReading
from tui.systems.log_lecture import log_lecture
from tui.systems.paxos.messages import MESSAGES
from tui.systems.replicated import carries, change_voters, former_voters, heir, write_label


def transfer(world: World, service: str, node: str, clients: tuple[str, ...]) -> str:
    """Ask the leader to hand over to this node."""
    return f"{service}: transfer {heir(world, service, node, clients)}"


def _draw_tile(canvas: Canvas, scene: Scene) -> None:
    from tui.systems.paxos.tile import draw_tile  # The first screen hides this tile.

    draw_tile(canvas, scene)


def find_write(machine: object, request: Record, after: int) -> LogReading | None:
    """See `LogAccess.read`."""
    if not isinstance(machine, PaxosMachine):
        return None
    acceptor = machine.state.acceptor
    slots = range(max(after, acceptor.base_slot) + 1, acceptor.last_slot + 1)
    proposals = (acceptor.accepted[slot] for slot in slots if slot in acceptor.accepted)
    rounds = {proposal.slot: proposal.ballot.round for proposal in proposals if carries(proposal.value, request)}
    return LogReading(rounds, machine.state.commit_index, acceptor.base_slot)


LOG = LogAccess(write_label, find_write, place=lambda slot: f" in slot {slot}", final="chosen")

DISPLAY = Display(
    name="paxos",
    help="The leader proposes a value for each log slot, and the other nodes accept it. Each card shows a node's "
    "promised ballot and a bar for its election timer. When the timer expires, the node requests promises for a "
    "higher ballot. Zoom in to see the slots: each column is a slot, and each cell shows the ballot in which its "
    "value was accepted. A dot marks a gap.",
    picture=_draw_tile,
    messages=MESSAGES,
    actions={"elect": transfer, "voter": change_voters},
    former_members=former_voters,
    details={rules.PRE_PREPARE.id: "pre-votes", rules.ANSWER_PRE_PREPARE.id: "pre-votes"},
    log=LOG,
    lecture=log_lecture(LOG),
    main_fields=("role", "leader", "promised", "ballot", "last_slot", "commit_index", "store"),
)
