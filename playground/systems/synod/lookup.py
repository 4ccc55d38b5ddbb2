"""The state of the servers of single-decree Paxos, for selectors, conditions and reports."""

from algorithms.synod.view import SynodView
from nodes.world import World


def views(world: World, service: str) -> dict[str, SynodView]:
    """The view of each running server of `service`, by node, in the order of the spec."""
    found = ((name, world.view(name, service)) for name in world.names)
    return {name: view for name, view in found if isinstance(view, SynodView)}


def services(world: World) -> tuple[str, ...]:
    """Every service of this kind with a running server."""
    names = dict.fromkeys(service for name in world.names for service in world.node(name).factories)
    return tuple(service for service in names if views(world, service))


def words(view: SynodView) -> str:
    """The state of one server in one line."""
    parts = [f"promised {view.promised}"]
    if view.accepted_value is not None:
        parts.append(f"accepted {view.accepted_value} in {view.accepted}")
    if view.phase != "idle":
        parts.append(f"proposer: {view.phase} {view.ballot}")
    parts.append(f"learned {view.chosen}" if view.chosen is not None else "has learned nothing")
    return ", ".join(parts)
