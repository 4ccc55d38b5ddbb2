"""Where a watch event that never came should have been sent."""

from collections import defaultdict, deque
from functools import partial

from algorithms.keeper.zxid import zxid_of
from nodes.world import World
from playground.checks import Lead

KEPT = 2_000
"""How many deliveries of each server are remembered."""


class EventOrigins:
    """Remembers when each server delivered its transactions, and when each client connected."""

    def __init__(self, world: World) -> None:
        self._world = world
        self.server = ""
        """The sender of the message that a client is taking right now."""
        self._deliveries: defaultdict[str, deque[tuple[int, int]]] = defaultdict(partial(deque, maxlen=KEPT))
        """By server: the zxid up to which it had delivered, with the time, oldest first."""
        self._connected: dict[str, int] = {}

    def delivered(self, server: str, zxid: int) -> None:
        """The server has just delivered everything up to this zxid."""
        self._deliveries[server].append((zxid, self._world.now))

    def connected(self, client: str) -> None:
        """A server has just accepted the client's connection."""
        self._connected[client] = self._world.now

    def leads(self, client: str, zxid: int) -> tuple[Lead, ...]:
        """For a client that has just had a reply, and lacks the event of the change at `zxid`."""
        server = self.server
        change = zxid_of(zxid)
        applied = next((at for number, at in self._deliveries.get(server, ()) if number >= zxid), None)
        connected = self._connected.get(client)
        if applied is None or connected is None:
            return ()
        connection = f"{client} connected to {server} here, and had to tell it of the watches that it had set before"
        if applied > connected:
            due = f"{server} applied the change {change} here, and should have sent the event to {client}"
            return Lead(applied, server, due), Lead(connected, client.partition(":")[0], connection)
        due = f"{connection}; {server} should then have sent the event"
        return Lead(connected, client.partition(":")[0], due), Lead(applied, server, f"{server} applied {change} here")
