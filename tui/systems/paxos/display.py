"""How the screen shows Multi-Paxos."""

from __future__ import annotations

from algorithms.paxos import rules
from nodes.world import World
from tui.drawing.canvas import Canvas
from tui.frame.scene import Scene
from tui.systems.display import Display
from tui.systems.paxos.messages import MESSAGES
from tui.systems.replicated import change_voters, former_voters, heir


def transfer(world: World, service: str, node: str, clients: tuple[str, ...]) -> str:
    """Ask the leader to hand over to this node."""
    return f"{service}: transfer {heir(world, service, node, clients)}"


def _draw_tile(canvas: Canvas, scene: Scene) -> None:
    from tui.systems.paxos.tile import draw_tile  # The first screen hides this tile.

    draw_tile(canvas, scene)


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
    main_fields=("role", "leader", "promised", "ballot", "last_slot", "commit_index", "store"),
)
