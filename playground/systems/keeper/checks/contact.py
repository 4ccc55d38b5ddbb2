"""Finds out for how long a client was in contact with its server, and so could know what is committed.

That a client believes it is connected proves nothing. It notices a dead server or a cut link only after two thirds of
its session timeout, and until then no recipe can proceed, however correct it is.
"""

from typing import NamedTuple

from algorithms.keeper.machine import KeeperMachine
from nodes.world import World
from playground.systems.keeper.checks.sequence import Sequence
from playground.systems.keeper.lookup import client_of


class ConnectionProgress(NamedTuple):
    """How far the messages of a connection have come in each direction, and the transactions of its server."""

    to_server: int
    to_client: int
    zxid: int


class Mark(NamedTuple):
    """A connection at one moment: what had been `begun`, and what of it was `done`."""

    connection: tuple[str, int]
    begun: ConnectionProgress
    done: ConnectionProgress


class Contacts:
    """A client was in contact between two looks if all that was under way at the first has arrived by the second."""

    def __init__(self, world: World, service: str, clients: tuple[str, ...], sequence: Sequence) -> None:
        self._world = world
        self._service = service
        self._clients = clients
        self._sequence = sequence
        self._marks: dict[str, Mark] = {}

    def look(self) -> list[str]:
        """The clients that were in contact since the last look."""
        before = self._marks
        self._marks = {name: mark for name in self._clients if (mark := self._mark(name)) is not None}
        return [name for name, mark in self._marks.items() if name in before and _has_arrived(before[name], mark)]

    def _mark(self, name: str) -> Mark | None:
        """None unless both sides have the connection and room on it, and the server has a leader."""
        ours = client_of(self._world, name, self._service)
        if ours is None or not ours.state.is_up:
            return None
        client = ours.state
        theirs = self._world.machine(client.server, self._service)
        if not isinstance(theirs, KeeperMachine) or not theirs.state.zab.serves:
            return None
        server = theirs.state
        here = (client.server, client.connection)
        there = (name, -client.connection)
        at_client = client.channels.counts(*here)
        at_server = server.channels.counts(*there)
        if at_client is None or at_server is None or client.channels.is_busy(*here) or server.channels.is_busy(*there):
            return None
        begun = ConnectionProgress(
            at_client[0], at_server[0], max(self._sequence.last, server.zab.state.last_logged.number)
        )
        return Mark(here, begun, ConnectionProgress(at_server[1], at_client[1], server.tree.last_zxid.number))


def _has_arrived(before: Mark, now: Mark) -> bool:
    pairs = zip(before.begun, now.done, strict=True)
    return before.connection == now.connection and all(begun <= done for begun, done in pairs)
