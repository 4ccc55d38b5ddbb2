"""The moments at which a fault does most harm.

A moment is critical when a kind of message or of write appears after a pause. That is how an election, a snapshot, a
hand-off or a rebalance looks from outside, so finding them needs no knowledge of any system.
"""

from collections import Counter
from collections.abc import Iterator
from operator import attrgetter
from typing import NamedTuple

from algorithms.machine import Save
from algorithms.units import MS
from nodes.agenda import Wake
from nodes.world import World
from playground.cluster import Session

LOOK = 2 * MS
"""The least time between two looks."""
PAUSE = 120 * MS
"""After this long, a kind of message or of write counts as new. It is more than two heartbeats."""
ROUTINE = 12
"""What has been new more often than this is struck less and less: it is probably periodic."""


class Moment(NamedTuple):
    """The server at which something new happens; for a message also its kind, and the server at its other end."""

    node: str = ""
    message: str = ""
    target: str = ""
    rarity: float = 1.0


def next_event(world: World, default: int) -> int:
    """The time until the next item on the agenda (us). Whether a task outside waits must not matter."""
    heap = world.agenda.heap
    timers = world.agenda.timers
    if heap and timers and type(heap[0][2]) is not Wake:
        return min(heap[0][0], timers[0][0]) - world.now
    return min([at - world.now for at, _, item in (*heap, *timers[:1]) if type(item) is not Wake], default=default)


class Moments:
    """Finds them by looking at the packets under way and at the writes that are not synced."""

    def __init__(self, clients: tuple[str, ...]) -> None:
        self.messages: dict[str, None] = {}
        """The kinds that were seen so far."""
        self._between_servers = Counter[str]()
        self.latest = ""
        """The kind of the latest message between two servers. Most such messages are replication traffic."""
        self._clients = clients
        self._seen_at: dict[str, int] = {}
        self._times = Counter[str]()
        self._written: dict[tuple[str, str], int] = {}
        """By node and service: the number of writes that were looked at."""
        self._turns = self._sent = 0

    def next_look(self, world: World, now: int) -> int:
        """When something can have changed, on the clock of the fault schedule, which shows `now`."""
        due = now + next_event(world, 0)
        return (max(now, min(due - 1, now + PAUSE)) // LOOK + 1) * LOOK

    def new(self, session: Session) -> list[Moment]:
        """The moments since the last look."""
        world = session.world
        found = []
        if (world.turns, world.messages) != (self._turns, self._sent):
            for name, node, message, target in self._activity(session):
                if world.now - self._seen_at.get(name, -PAUSE) >= PAUSE:
                    self._times[name] += 1
                    found.append(Moment(node, message, target, min(1.0, ROUTINE / self._times[name])))
                self._seen_at[name] = world.now
            self._turns = world.turns
            self._sent = world.messages
        return found

    def occasional(self) -> list[str]:
        """The kinds of messages between servers that are not their everyday traffic."""
        most = max(self._between_servers.values(), default=0)
        return [name for name, times in self._between_servers.items() if times * 5 < most]

    def _activity(self, session: Session) -> Iterator[tuple[str, str, str, str]]:
        world = session.world
        clients = self._clients
        sent = self._sent
        for packet in sorted(
            [arrival for arrival in world.agenda.packets() if arrival.number > sent], key=attrgetter("number")
        ):
            name = session.system(packet.service).message_name(packet.message)
            self.messages[name] = None
            if packet.source not in clients and packet.target not in clients:
                self.latest = name
                self._between_servers[name] += 1
                yield name, packet.source, name, packet.target
        for node in world.nodes.values():
            for service, file in node.disk.files.items():
                if file.unsynced and (new := file.written - self._written.get((node.name, service), 0)) > 0:
                    self._written[node.name, service] = file.written
                    for write in () if node.name in clients else file.unsynced[-new:]:
                        yield type(write.value if type(write) is Save else write).__name__, node.name, "", ""
