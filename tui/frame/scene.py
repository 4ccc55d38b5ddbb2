"""What a system's tile is drawn from."""

from __future__ import annotations

from collections.abc import Callable, Hashable
from dataclasses import dataclass, field
from typing import Any, NamedTuple, TypeVar

from nodes.world import World
from playground.session.events.service_log import ServiceLog
from playground.session.spec import ServiceSpec
from tui.drawing.glyphs import Kind
from tui.frame.moment import Moment
from tui.frame.screen_time import Glide, ScreenTime
from tui.frame.topology import Topology

T = TypeVar("T")

FRESH = 0.12
"""Seconds of screen time for which a costly value is used again."""


class Flight(NamedTuple):
    """A message under way, with the share of the way that it has covered."""

    source: str
    target: str
    kind: Kind
    progress: float
    lost: bool = False


@dataclass(slots=True)
class Memory:
    """What one tile keeps from picture to picture. Nothing in it changes what is true, only how soon it is shown."""

    glide: Glide = field(default_factory=Glide)
    values: dict[str, tuple[Hashable, Any]] = field(default_factory=dict)
    taken: dict[object, tuple[Hashable, int, float, Any]] = field(default_factory=dict)


@dataclass(frozen=True, slots=True)
class Scene:
    """One service at one moment."""

    moment: Moment
    spec: ServiceSpec
    topology: Topology
    time: ScreenTime
    memory: Memory
    flights: Callable[[], list[Flight]]
    """Returns the service's messages that are under way, and those that were just lost."""

    @property
    def world(self) -> World:
        """The simulated world."""
        return self.moment.world

    @property
    def log(self) -> ServiceLog:
        """What the event log remembers of the service."""
        return self.moment.logs[self.spec.name]

    @property
    def chosen(self) -> str:
        """The item that the user has selected in this service, such as a key; empty for none."""
        return self.moment.aim.chosen.get(self.spec.name, "")

    @property
    def everything(self) -> bool:
        """Whether the user has asked for what is usually hidden."""
        return self.moment.aim.everything

    def recent(self, take: Callable[[Moment, ServiceSpec], T]) -> T:
        """The result of `take`. While time runs it may be a tenth of a second old, but it knows the present nodes."""
        # A picture may be painted again after a node was added, so its servers can differ from the world's.
        nodes = (self.chosen, self.moment.servers, tuple(node.up for node in self.world.nodes.values()))
        known, turns, when, value = self.memory.taken.get(take, (None, 0, 0.0, None))
        is_old = turns != self.world.turns and max(self.time.seconds - when, self.time.step) >= FRESH
        if known != nodes or is_old:
            value = take(self.moment, self.spec)
            self.memory.taken[take] = (nodes, self.world.turns, self.time.seconds, value)
        result: T = value
        return result

    def cached(self, name: str, key: Hashable, make: Callable[[], T]) -> T:
        """The result of `make`, which is called again only when `key` has changed."""
        if name not in self.memory.values or self.memory.values[name][0] != key:
            self.memory.values[name] = (key, make())
        result: T = self.memory.values[name][1]
        return result
