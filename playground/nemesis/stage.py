"""The building blocks of a race: sides of the cluster, steps to wait for, and reads that show the damage.

None needs knowledge of a protocol: a server *speaks up* when a timer makes it send to other servers, and it *promises*
when it writes and sends in one turn.
"""

from collections.abc import Callable
from typing import NamedTuple

from algorithms.machine import Append, Received, Save, TimerFired
from algorithms.units import MS, SECOND
from nodes.observation import Turn
from playground.nemesis.injector import Injector, Lines
from playground.nemesis.picker import Names, minority_of
from playground.nemesis.read_back import read_with_two_clients
from playground.nemesis.steps import Awaited, Steps

Race = Callable[[], Lines]
"""It begins in a cluster without faults that has just served a client. The caller ends its faults."""

STEP_TIMEOUT = SECOND
"""How long a race waits for a step that it hopes for. Then it goes on without that step."""
MOMENT = MS // 10
"""Shorter than the way of any packet. Faults can come between two steps only if these have different times."""
GLANCE = 10 * MS
"""The time between two looks at the clients."""
ROUND_TRIP = 45 * MS
"""Longer than a request, a sync and the answer usually take."""


class Sides(NamedTuple):
    """Two minorities, each of which is a majority together with the `middle`."""

    one: Names
    middle: Names
    other: Names


class Stage:
    """What a race is written with. One serves all races of a run."""

    def __init__(self, injector: Injector, steps: Steps) -> None:
        self.injector = injector
        self.picker = injector.picker
        self.steps = steps

    def sides(self) -> Sides:
        """The leader is the first of `one`."""
        servers = self.picker.leader_first()
        size = minority_of(servers)
        return Sides(servers[:size], servers[size:-size] or servers[:1], servers[-size:])

    def split(self, one: Names, other: Names) -> Lines:
        """The first client stays with `one`. It is also the client that sends the requests of a system's own faults."""
        clients = self.picker.cut_clients
        return self.injector.partition((*one, *clients[:1]), (*other, *clients[1:]))

    def let_speak_first(self, chosen: Names) -> Awaited:
        """Silence all servers until the chosen ones have spoken up. Their words arrive when the faults end."""
        injector = self.injector
        servers = self.picker.present()
        silent = {*chosen}
        for server in servers:
            others = tuple(other for other in servers if other != server)
            yield from (injector.hold if server in chosen else injector.cut)(server, (server,), others)

        def is_the_last(turn: Turn) -> bool:
            if turn.node in silent and self.speaks_up(turn):
                silent.remove(turn.node)
            return not silent

        return (yield from self.steps.wait_for(injector, is_the_last, STEP_TIMEOUT))

    def favour(self, server: str, leader: str) -> Awaited:
        """Give this server a head start in an election. The leader stays silent."""
        turn = yield from self.let_speak_first((server,))
        yield from self.injector.end(node for node in self.picker.present() if node != leader or node == server)
        return turn

    def wait_for_writes(self, count: int) -> Lines:
        injector = self.injector
        yield from injector.wait(2 * GLANCE)  # Responses in flight do not count.
        for _ in range(count):
            before = injector.activity.acknowledged
            yield from injector.wait_for_a_write(STEP_TIMEOUT, GLANCE // 2)
            if injector.activity.acknowledged == before:
                return

    def let_clients_see(self, times: int = 1) -> Lines:
        for _ in range(times):
            yield from read_with_two_clients(self.injector)
            yield from self.wait_for_writes(1)
        yield from read_with_two_clients(self.injector)
        yield from self.injector.wait(ROUND_TRIP)

    def speaks_up(self, turn: Turn) -> bool:
        return type(turn.event) is TimerFired and bool(self.steps.sent(turn))

    def promises(self, turn: Turn) -> bool:
        return any(type(effect) is Save or type(effect) is Append for effect in turn.effects) and bool(
            self.steps.sent(turn)
        )

    def asks_all(self, turn: Turn) -> bool:
        return self.promises(turn) and len(self.steps.sent(turn)) > 1

    def answers(self, turn: Turn, asker: str) -> bool:
        return type(turn.event) is Received and turn.event.source == asker and bool(self.steps.sent(turn, asker))
