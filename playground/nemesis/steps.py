"""Watches the turns of a run for the faults that wait for a certain step, or for enough unusual ones."""

from collections import Counter
from collections.abc import Callable, Generator

from algorithms.machine import Send
from nodes.observation import Observation, Turn
from playground.model import Line, Spec
from playground.nemesis.injector import Injector
from playground.nemesis.shapes import Shape, shape_of
from playground.system_api import system_of

Awaited = Generator[Line, None, Turn | None]
"""Lines that wait for a turn, and return it if it comes."""

# A step is called so if it was missing from this share of the earlier rounds.
RARE = 0.9
UNUSUAL = 0.7


class Steps:
    """Counts the unusual steps of the servers in a round. Attach `observe` to the world.

    A step is the first turn of its shape in the round. It weighs less the more of the earlier rounds have had it.
    Steps of clients weigh nothing, because a client's trouble is no reason to end a round.
    """

    def __init__(self, spec: Spec) -> None:
        self._names = {service.name: system_of(service.kind).message_name for service in spec.services}
        self._clients = frozenset(spec.clients)
        self._rounds = 1
        self._rounds_with = Counter[Shape]()
        self._seen: set[Shape] = set()
        self._is_awaited: Callable[[Turn], bool] | None = None
        self._found: Turn | None = None
        self.weight = 0.0
        self.latest: Turn | None = None
        self.asking = ""
        """A client that has just sent something in an unusual step. Whoever acts on that clears it."""

    def observe(self, seen: Observation) -> None:
        if type(seen) is not Turn or not seen.effects:
            return
        if self._is_awaited is not None and self._is_awaited(seen):
            self._is_awaited = None
            self._found = seen
        if (shape := self.shape(seen)) in self._seen:
            return
        self._seen.add(shape)
        rarity = 1 - self._rounds_with[shape] / self._rounds
        if seen.node not in self._clients:
            is_rare = rarity > RARE and self._rounds > 10
            self.weight = self.weight + rarity * rarity * (4 if is_rare else 1)
            self.latest = seen
        elif rarity > UNUSUAL and any(type(effect) is Send for effect in seen.effects):
            self.asking = seen.node

    def begin_round(self) -> None:
        self._rounds += 1
        self._rounds_with.update(self._seen)
        self._seen = set()
        self.weight = 0.0
        self.latest = None

    def shape(self, turn: Turn) -> Shape:
        return shape_of(turn, self._names[turn.service])

    def is_new(self, turn: Turn) -> bool:
        """Whether a turn that is just being observed is the first of its shape in this round."""
        return self.shape(turn) not in self._seen

    def sent(self, turn: Turn | None, target: str = "") -> list[str]:
        """The kinds of the messages that a turn has sent to other servers, or to this one."""
        if turn is None:
            return []
        sends = (effect for effect in turn.effects if type(effect) is Send and target in ("", effect.target))
        others = (send for send in sends if send.target != turn.node and send.target not in self._clients)
        return [self._names[turn.service](send.message) for send in others]

    def wait_for(self, injector: Injector, is_awaited: Callable[[Turn], bool], within: int) -> Awaited:
        """Wait until the instant of such a turn, and return it. Its messages have not arrived yet."""
        limit = min(injector.until, injector.now + within)
        self._is_awaited = is_awaited
        self._found = None
        while self._found is None and injector.now < limit:
            yield from injector.wait_for_the_next_event(limit)
        self._is_awaited = None
        return self._found
