"""Looks up a keeper's machines: roles, trees and the connections of clients.

Everything here is read-only and covers running nodes only. Servers may have applied different numbers of transactions;
the most advanced one counts.
"""

from algorithms.channels.segment import Segment
from algorithms.keeper.client.machine import KeeperClient
from algorithms.keeper.machine import KeeperMachine
from algorithms.keeper.recipes.lock import ElectionRecipe, LockRecipe, contenders
from algorithms.keeper.state import State
from algorithms.keeper.tree.paths import child_of
from algorithms.keeper.tree.znode import Znode
from algorithms.keeper.view import KeeperClientView
from algorithms.keeper.zab import messages as zab
from algorithms.keeper.zxid import Zxid
from algorithms.machine import Record
from nodes.world import World
from playground import checks

ROLES = {"leader": "leading", "follower": "following"}
"""The role names that all systems share, with those of Zab."""


def servers(world: World, service: str) -> dict[str, State]:
    """The state of each server that is up, in the order of the world's nodes."""
    machines = ((name, world.machine(name, service)) for name in world.names)
    return {name: machine.state for name, machine in machines if isinstance(machine, KeeperMachine)}


def client_of(world: World, name: str, service: str) -> KeeperClient | None:
    """The running client on this node, with or without a workload; None if there is none."""
    machine = checks.client_of(world, name, service)
    return machine if isinstance(machine, KeeperClient) else None


def clients(world: World, service: str) -> dict[str, KeeperClientView]:
    """The view of each running client."""
    found = ((name, client_of(world, name, service)) for name in world.names)
    return {name: client.view() for name, client in found if client is not None}


def keeper_services(world: World) -> tuple[str, ...]:
    """The services that have at least one running server."""
    return checks.services_with(world, KeeperMachine)


def role_of(state: State) -> str:
    """The server's role, as in its view."""
    return "read_only" if state.serves_reads else state.zab.state.role


def furthest(world: World, service: str, among: tuple[str, ...] = ()) -> State | None:
    """The most advanced server, and the first of several; None if none is up."""
    states = servers(world, service)
    asked = [states[name] for name in among or states if name in states]
    return max(asked, key=lambda state: state.tree.last_zxid, default=None)


def first_in(state: State, path: str) -> Znode | None:
    """The znode that holds the lock or the leadership at `path`: the contender with the lowest number."""
    directory = state.tree.get(path)
    if directory is None:
        return None
    there = contenders(directory.children, *LockRecipe.rivals) + contenders(directory.children, *ElectionRecipe.rivals)
    found = (state.tree.get(child_of(path, contender.name)) for contender in there)
    return next((znode for znode in found if znode is not None and znode.ephemeral_owner), None)


def client_of_session(state: State, session_id: int) -> str:
    """The client that owns the session; empty if there is no such session."""
    session = state.tree.sessions.get(session_id)
    return session.client if session is not None else ""


def carried(message: Record) -> Record | None:
    """The content of a message, without the segments around it; None for an acknowledgement."""
    inner: Record | None = message
    while True:
        if type(inner) is Segment:
            inner = inner.carried
        elif type(inner) is zab.PeerSegment:
            inner = inner.segment
        elif type(inner) is zab.Forwarded:
            inner = inner.message
        else:
            return inner


def zxid_words(zxid: Zxid) -> str:
    """`5_2a`: epoch and counter in hexadecimal, without leading zeros."""
    return f"{zxid.epoch:x}_{zxid.counter:x}"
