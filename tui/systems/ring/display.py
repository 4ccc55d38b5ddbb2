"""How the screen shows the ring."""

from __future__ import annotations

from collections.abc import Collection

from algorithms.machine import Record, counted
from algorithms.ring.commands import FileFound
from algorithms.ring.view import RingView
from nodes.world import World
from playground.cluster import Session, removed_nodes
from playground.language import next_name
from playground.systems.ring import table
from tui.input.key_commands import CannotNow
from tui.systems.display import NOTHING, Display, Inspection, initial_members
from tui.systems.ring.lecture import LECTURE
from tui.systems.ring.messages import MESSAGES
from tui.systems.ring.tile import draw_tile
from tui.systems.ring.what_if import questions
from tui.systems.ring.words import result_words


def add_node(world: World, _: str, __: str, clients: tuple[str, ...]) -> str:
    """Add a node with the next free name."""
    servers = [name for name in world.names if name not in clients]
    return f"add node {next_name(servers[-1], world.names)}"


def remove_node(world: World, service: str, node: str, clients: tuple[str, ...]) -> str:
    """Remove the node from the ring. Its process keeps running. A node outside the ring is added again."""
    ring = table(world, service)
    if ring is None or any(member.name == node for member in ring.goal):
        return f"remove node {node}"
    if node in clients:
        raise CannotNow(f"{node} is a client, and only servers are in the ring")
    if not world.node(node).up:
        raise CannotNow(f"{node} is down and not in the ring; press x to restart it first")
    return f"add node {node}"


def former_members(session: Session, service: str) -> list[str]:
    """Return the initial members and the removed nodes that are not in the ring once its current move is over."""
    ring = table(session.world, service)
    if ring is None or not ring.goal:
        return []
    members = {member.name for member in ring.goal}
    return [name for name in (*initial_members(session, service), *removed_nodes(session)) if name not in members]


def data_holders(session: Session, service: str) -> Collection[str]:
    """Return the members of the ring, including those that are joining or leaving."""
    ring = table(session.world, service)
    return () if ring is None else ring.everyone


def outcome(request: str, outcome: Record) -> tuple[str, bool] | None:
    """The result of a read, or of reading back a file."""
    if isinstance(outcome, FileFound):
        return request, outcome.whole
    words = result_words(outcome)
    return (f"{request}: {words}", True) if words else None


def inspect(view: Record) -> Inspection:
    """The picture counts no tombstones, so the view's `keys` may be more."""
    if not isinstance(view, RingView):
        return NOTHING
    return Inspection((("stored", f"{counted(view.keys, 'key')}, including deleted keys"),))


DISPLAY = Display(
    name="ring",
    help="The ring shows the hash space to scale. Each arc (token range) belongs to the token at its clockwise end. "
    "Each bar counts the replicas on a node. During a rebalance, arcs change colour, + marks incoming "
    "replicas, and hollow blocks mark outgoing ones. To see a key's replicas, click it, press Up or Down, or run "
    "get or put in the console. Press N to remove the selected node or add it back.",
    picture=draw_tile,
    messages=MESSAGES,
    inspect=inspect,
    outcome=outcome,
    actions={"grow": add_node, "shrink": remove_node},
    former_members=former_members,
    data_holders=data_holders,
    questions=questions,
    main_fields=("neighbours", "hints", "moving", "reads", "writes", "ring"),
    lecture=LECTURE,
)
