"""The circumstances of the requests that commands have sent: whom each client could reach, and when it got a response.

The session has the requests and their outcomes. This adds what can only be seen as it happens. It is part of the
screen's log, so it goes back in time with the run.
"""

from __future__ import annotations

from typing import NamedTuple

from algorithms.machine import Answer, Asked
from nodes.observation import Turn
from nodes.world import World
from playground.cluster import topology_of


class Reach(NamedTuple):
    """The running servers with which a client could exchange messages at one instant."""

    servers: tuple[str, ...]
    is_partitioned: bool
    """Whether the client was on one side of a network partition, or cut off from all servers."""


def reach_of(world: World, client: str, clients: tuple[str, ...]) -> Reach:
    """Return what `client` can reach now. `clients` are all client nodes of the cluster."""
    servers = tuple(name for name in world.names if name not in clients)
    topology = topology_of(world, servers, (client,))
    is_on_one_side = topology.is_split and client not in topology.shared

    blocked = world.network.blocked
    running = (name for name in servers if world.node(name).up and not world.node(name).paused)
    reachable = tuple(name for name in running if not blocked(client, name) and not blocked(name, client))
    return Reach(reachable, is_partitioned=is_on_one_side or client in topology.stranded)


class SentRequests:
    """Observes the requests that commands send. The workloads' own requests are ignored."""

    def __init__(self, clients: tuple[str, ...]) -> None:
        self._clients = clients
        self.reach: dict[int, Reach] = {}
        """By request id: what the client could reach when it started the request."""
        self.started_at: dict[int, int] = {}
        """By request id: when the client started the request (us)."""
        self.ended_at: dict[int, int] = {}
        """By request id: when the client received the response (us)."""
        self.pending: dict[tuple[str, str], set[int]] = {}
        """The ids of the requests that have no response yet, by client and service."""

    def observe(self, turn: Turn, world: World | None) -> None:
        """Record a turn that starts a request, or any turn while a request is `pending`."""
        machine = turn.node, turn.service
        if type(turn.event) is Asked and turn.node in self._clients:
            self.pending.setdefault(machine, set()).add(turn.event.request_id)
            self.started_at[turn.event.request_id] = turn.at
            if world is not None:
                self.reach[turn.event.request_id] = reach_of(world, turn.node, self._clients)

        request_ids = self.pending.get(machine)
        if request_ids is None:
            return
        for effect in turn.effects:
            if type(effect) is Answer and effect.request_id in request_ids:
                request_ids.remove(effect.request_id)
                self.ended_at[effect.request_id] = turn.at
        if not request_ids:
            del self.pending[machine]
