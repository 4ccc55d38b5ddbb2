"""The views of the running servers of a replicated log."""

from algorithms import kv
from algorithms.replicated.server import Server
from algorithms.replicated.view import LogView
from nodes.world import World
from playground.health import ServiceState


def log_views(world: World, service: str) -> dict[str, LogView]:
    """The view of each running server of `service`, by node, in the order of the spec."""
    views = ((name, world.view(name, service)) for name in world.names)
    return {name: view for name, view in views if isinstance(view, LogView)}


def log_states(world: World, service: str) -> dict[str, Server]:
    """The state of each running server. This is cheaper than a whole view."""
    states = {name: getattr(node.machines.get(service), "state", None) for name, node in world.nodes.items()}
    return {name: state for name, state in states.items() if state is not None and isinstance(state, Server)}


def log_state(world: World, service: str, node: str) -> Server | None:
    """The state of one server, for reading only. None while it is down, or if there is no such server."""
    state = getattr(world.machine(node, service), "state", None) if node in world.nodes else None
    return state if isinstance(state, Server) else None


def in_role(world: World, service: str, role: str) -> tuple[str, ...]:
    """The nodes with this role, newest leader first, by the views of any replicated log."""
    return ServiceState.with_role(ServiceState.members_in(world, service), role)


def survivor(world: World, service: str, voters: tuple[str, ...]) -> str | None:
    """Where to force a recovery: the one of `voters` with the newest log. None while a quorum is left anywhere.

    No server can tell a lost quorum from a slow one, so this is the operator's decision, who sees the whole cluster.
    """
    views = log_views(world, service)
    blocked = world.network.blocked
    for name, view in views.items():
        reached = [other for other in views if not blocked(name, other) and not blocked(other, name)]
        if name in view.voters and all(sum(map(reached.count, group)) >= needed for group, needed in view.electorates):
            return None
    found = [(view.last_term, view.last_index, name) for name, view in views.items() if name in voters]
    return max(found)[-1] if 2 * len(found) > len(voters) else None


def value(world: World, service: str, key: str, node: str | None) -> kv.Value:
    """The value on the server that has applied the most entries."""
    asked = [view for name, view in log_views(world, service).items() if node in (None, name)]
    furthest = max(asked, key=lambda view: view.last_applied, default=None)
    return next((pair.value for pair in furthest.store.pairs if pair.key == key), None) if furthest else None
