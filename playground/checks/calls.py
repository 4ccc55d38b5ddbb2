"""For checks and look-ups of machines. A client machine may run by itself or inside a workload."""

from operator import itemgetter

from algorithms.machine import Asked, Invoke
from nodes.agenda import Question
from nodes.observation import Turn
from nodes.world import World


def client_of(world: World, node: str, service: str) -> object:
    """The node's machine, without the workload that may be around it."""
    machine = world.nodes[node].machines.get(service)
    return getattr(machine, "client", machine)


def call_in(turn: Turn) -> Asked | Invoke | None:
    """The request that begins in this turn, whether a step or the workload makes it."""
    if type(turn.event) is Asked:
        return turn.event
    first = turn.effects[0] if turn.effects else None
    return first if type(first) is Invoke else None


def services_with(world: World, kind: type) -> tuple[str, ...]:
    """The services that have a running machine of this class, in the order of the world's nodes."""
    machines = (entry for node in world.nodes.values() for entry in node.machines.items())
    return tuple(dict.fromkeys(service for service, machine in machines if isinstance(machine, kind)))


def queued_commands(world: World, service: str) -> list[Question]:
    """The commands for the service's machines that wait for their turn, as they do while a node is busy or paused."""
    due = (item for _, _, item in sorted(world.agenda.heap, key=itemgetter(0, 1)))
    queued = (*(item for node in world.nodes.values() for item in node.inbox), *due)
    return [item for item in queued if type(item) is Question and item.service == service]
