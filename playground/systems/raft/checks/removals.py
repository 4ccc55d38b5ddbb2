"""Tells a server that is being replaced from a voter that has lost its disk.

An operator removes a member, and wipes it when that is done. A script's next step does not wait for the answer, so the
wiped server may boot a few milliseconds before its removal is committed.
"""

from algorithms.replicated.client import LogClient
from algorithms.replicated.messages import ChangeConfiguration
from nodes.world import World
from playground.checks import client_of


def is_being_removed(world: World, service: str, server: str) -> bool:
    """Whether a client waits for the answer to a change of members that leaves the server out."""
    machines = (client_of(world, node, service) for node in world.names)
    views = (machine.view() for machine in machines if isinstance(machine, LogClient))
    commands = (request.command for view in views for request in view.outstanding)
    changes = (command for command in commands if isinstance(command, ChangeConfiguration))
    return any(server not in change.voters_after((server,)) for change in changes)
