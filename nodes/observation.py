"""The observations that a world reports. They are values, and observing changes nothing."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Collection
from typing import NamedTuple

from algorithms.machine import Effect, Event, Record, Send
from nodes.agenda import Arrival
from nodes.faults import Fault
from nodes.losses import CAUSES, LossCause


class Turn(Record, frozen=True):
    """The machine of `service` on `node` took `event` and returned `effects`, at true time `at`."""

    at: int
    node: str
    service: str
    event: Event
    effects: tuple[Effect, ...]


class Lost(Record, frozen=True):
    """A packet was lost at `at`, or found no machine. `reason` is one of the phrases in `losses.py`."""

    at: int
    sent: int
    source: str
    target: str
    service: str
    message: Record
    reason: str

    @property
    def cause(self) -> LossCause:
        """The group in which it is counted, whether or not TCP sends its message again."""
        return CAUSES[self.reason]


class Injected(Record, frozen=True):
    """A fault was carried out."""

    at: int
    fault: Fault


class Crashed(Record, frozen=True):
    """A node ended its own life, or did not begin it, because its disk failed."""

    at: int
    node: str
    reason: str


class Booted(Record, frozen=True):
    """A node started its life number `life`, counted from 1."""

    at: int
    node: str
    life: int


Observation = Turn | Lost | Injected | Crashed | Booted

Observer = Callable[[Observation], None]


Tap = Callable[[Arrival, Send | str], None]
"""Gets each packet as it leaves, with the effect that asked for it, and again with the reason if it is lost. That is
no observation, so it is not part of a digest."""

NO_SERVICE = ""


class Watch(NamedTuple):
    """An observer that wants the turns of one service only, and no lost packets, or only the turns on some `nodes`.

    It still gets every fault, crash and boot; with `NO_SERVICE`, nothing else. Most turns concern one observer in
    three, and calls that end at once would take a good part of a run's time.
    """

    observer: Observer
    service: str | None = None
    nodes: Collection[str] | None = None
    tap: Tap | None = None
    """A world has one at most."""
    after_faults: Callable[[], None] | None = None
    """Called when all faults of a command have been carried out. `Injected` comes before the fault has any effect."""

    def wants(self, node: str, service: str) -> bool:
        """Whether the observer wants the turns of this machine."""
        return self.service in (None, service) and (self.nodes is None or node in self.nodes)


class ObserverSet:
    """The observers of one world, in the order in which they were added. A pickled copy has none."""

    __slots__ = ("of_losses", "of_turns", "tap", "watches")

    def __init__(self, watches: tuple[Watch, ...] = ()) -> None:
        self.watches = watches
        self.tap: Tap | None = next((watch.tap for watch in watches if watch.tap), None)
        self.of_losses = [watch.observer for watch in watches if watch.service is None]
        self.of_turns: defaultdict[str, dict[str, list[Observer]]] = defaultdict(dict)
        """By service and node: what `choose` has found."""

    def __reduce__(self) -> tuple[object, ...]:
        return ObserverSet, ()

    def choose(self, node: str, service: str) -> list[Observer]:
        """The observers that want the turns of this machine."""
        found = self.of_turns[service][node] = [watch.observer for watch in self.watches if watch.wants(node, service)]
        return found
