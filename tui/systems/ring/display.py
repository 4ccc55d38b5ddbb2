"""How the screen shows the ring."""

from __future__ import annotations

from algorithms.machine import Record, counted
from algorithms.ring.commands import FileFound
from algorithms.ring.view import RingView
from nodes.world import World
from playground.session.language.names import next_name
from playground.systems.ring.lookup import table
from tui.input.key_commands import CannotNow
from tui.systems.display import NOTHING, Display, Inspection
from tui.systems.ring.messages import MESSAGES
from tui.systems.ring.tile import draw_tile
from tui.systems.ring.words import result_words


def add_node(world: World, _: str, __: str, clients: tuple[str, ...]) -> str:
    """Add a node with the next free name."""
    servers = [name for name in world.names if name not in clients]
    return f"add node {next_name(servers[-1], world.names)}"


def remove_node(world: World, service: str, node: str, _: tuple[str, ...]) -> str:
    """Remove the node from the ring. Its process keeps running."""
    if (ring := table(world, service)) is not None and all(member.name != node for member in ring.goal):
        raise CannotNow(f"{node} is not in the ring; type add node {node} to add it")
    return f"remove node {node}"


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
    return Inspection((("stored", f"{counted(view.keys, 'key')}, deleted ones included"),))


DISPLAY = Display(
    name="ring",
    help="The ring of all hash values, to scale. Each arc belongs to the token at its clockwise end. Choose a key with "
    "up and down, a click, or a get or put in the console: the walk to its replicas is drawn, with their values and "
    "hints. N removes the selected node.",
    picture=draw_tile,
    messages=MESSAGES,
    inspect=inspect,
    outcome=outcome,
    actions={"grow": add_node, "shrink": remove_node},
)
