"""How the screen shows Multi-Paxos."""

from __future__ import annotations

from algorithms.paxos import rules
from nodes.world import World
from tui.systems.display import Display
from tui.systems.paxos.messages import MESSAGES
from tui.systems.paxos.tile import draw_tile
from tui.systems.replicated import change_voters, heir


def transfer(world: World, service: str, node: str, clients: tuple[str, ...]) -> str:
    """Ask the leader to hand over to this node."""
    return f"{service}: transfer {heir(world, service, node, clients)}"


DISPLAY = Display(
    name="paxos",
    help="One node leads, and has the others accept a value for each slot of the log. Each card has the ballot "
    "that a node has promised, and its election timer as a bar. When that runs out, the node asks for promises of a "
    "higher ballot. A zoom adds the slots: each is a column, and a cell holds the ballot in which its value was "
    "accepted. A dot is a hole.",
    picture=draw_tile,
    messages=MESSAGES,
    actions={"elect": transfer, "voter": change_voters},
    details={rules.PRE_PREPARE.id: "pre-votes", rules.ANSWER_PRE_PREPARE.id: "pre-votes"},
    main_fields=("role", "leader", "promised", "ballot", "last_slot", "commit_index", "store"),
)
