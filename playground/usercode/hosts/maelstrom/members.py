"""`add node` and `remove node` for a class that handles changes of members."""

from nodes.world import World
from playground.io import BadInput
from playground.usercode.hosts.maelstrom.report import lives
from playground.usercode.hosts.maelstrom.shared import MembersChanged

ADD = "add node"
REMOVE = "remove node"


def validate_membership_change(world: World, service: str, verb: str, node: str) -> None:
    """Raises BadInput."""
    shared = lives(world, service)[0].shared
    if not shared.referee.declared.handles_members:
        raise BadInput(f'"{verb}" needs a class with the method on_members_changed(self, members, epoch)')
    if (node in shared.members) == (verb == ADD):
        state = "already a member" if verb == ADD else "not a member"
        raise BadInput(f"{node} is {state}; the members are {', '.join(shared.members)}")
    if shared.members == (node,):
        raise BadInput(f"{node} is the last member, and cannot leave")


def toggle_membership(world: World, service: str, node: str) -> None:
    """Let the node join, or leave if it is a member. A new one has booted just now, and knows nobody's news yet."""
    servers = lives(world, service)
    shared = servers[0].shared
    shared.toggle(node)
    for server in servers:
        server.shared = shared
        server.meet(other.name for other in servers)
        if world.node(server.name).up:  # Otherwise it hears of it when it boots.
            world.tell(server.name, service, MembersChanged())
