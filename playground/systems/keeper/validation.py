"""Refuses requests to a keeper that make no sense, before anything is sent.

A request that only a server can validate is sent, and answered with ZooKeeper's own error.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from algorithms.keeper import commands
from algorithms.keeper.tree.paths import why_not
from algorithms.machine import Record
from nodes.random_streams import RandomStream
from nodes.world import World
from playground.io import BadInput
from playground.language import no_such
from playground.model import Ask, PlaceSelector, Reach, verb_of
from playground.systems.keeper import lookup
from playground.systems.keeper.language.verbs import REQUESTS
from playground.systems.servers import ShutDown, terminate

if TYPE_CHECKING:
    from playground.model import ServiceSpec
    from playground.system_api import Running

PLACES = ("lock-holder", "znode-owner", "server-of")


def refusal(ask: Ask, service: str) -> str:
    """Why `service` cannot do this at all; empty if it can."""
    if type(ask.request) not in (*REQUESTS, ShutDown):
        verb = verb_of(ask.request)
        if f"{verb} PATH" in [request.verb for request in REQUESTS.values()]:
            return f"{service} stores znodes, whose paths begin with / and are not quoted: {verb} /a"
        known = dict.fromkeys(request.verb for request in REQUESTS.values())
        return f'{service} has no command "{verb}"; valid commands: {", ".join(known)}, shut down'
    if ask.reach != Reach():
        return f"{service} has no --n, --r and --w: a quorum stores each write, and one server serves each read"
    return ""


def resolve(ask: Ask, service: ServiceSpec, world: World) -> Ask:
    """The request unchanged. Raises BadInput for an unknown server."""
    match ask.request:
        case commands.Reconnect(server) if server and server not in _servers(world, service.name):
            known = _servers(world, service.name)
            raise BadInput(no_such("server", server, known, known))
        case _:
            return ask


def _servers(world: World, service: str) -> tuple[str, ...]:
    """The servers of the ensemble, up or down, and those that have joined since."""
    states = lookup.servers(world, service)
    state = next(iter(states.values()), None)
    return tuple(dict.fromkeys((*state.ensemble, *states))) if state is not None else world.names


def request(ask: Ask, session: Running) -> Record:
    """The command for the client's machine, or for a server."""
    if isinstance(ask.request, ShutDown):
        return terminate(ask.request)
    assert type(ask.request) in REQUESTS, f"{ask} has not been resolved for a keeper."
    return ask.request


# ---------------------------------------------------------------- places


def place(placed: PlaceSelector, service: str, world: World, rng: RandomStream, taken: Sequence[str]) -> str:
    """The node that the selector names now. Raises BadInput if there is none."""
    if placed.place == "server-of":
        return _server_of(world, service, placed.key)
    if why_not(placed.key):
        raise BadInput(why_not(placed.key))
    state = lookup.furthest(world, service)
    found = placed_client(world, service, placed.place, placed.key) if state is not None else ""
    if not found:
        what = "holds the lock at" if placed.place == "lock-holder" else "owns an ephemeral znode at"
        raise BadInput(f"no client {what} {placed.key} at the moment")
    return found


def placed_client(world: World, service: str, place: str, path: str) -> str:
    """The client whose session owns the znode, or the first one in the lock; empty if there is none."""
    state = lookup.furthest(world, service)
    if state is None:
        return ""
    znode = lookup.first_in(state, path) if place == "lock-holder" else state.tree.get(path)
    return lookup.client_of_session(state, znode.ephemeral_owner) if znode is not None else ""


def _server_of(world: World, service: str, client: str) -> str:
    view = lookup.clients(world, service).get(client)
    if view is None:
        known = tuple(lookup.clients(world, service))
        raise BadInput(f'"{client}" is not a running client; running clients: {", ".join(known) or "none"}')
    if not view.server:
        raise BadInput(f"{client} is not connected to a server at the moment")
    return view.server
