"""The input of a picture: one moment of a world, and what the user looks at."""

from __future__ import annotations

from collections.abc import Callable, Mapping

from msgspec import Struct, field

from algorithms.machine import Record
from nodes.node import Node
from nodes.world import World
from playground.health import Detail
from playground.model import ServiceSpec, Spec
from playground.system_api import ServiceNotes


class Bar(Struct, frozen=True):
    """A pending timer and how much of it is left. `name` is the machine's name for it."""

    name: str
    left: int
    whole: int

    @property
    def fraction(self) -> float:
        """1 if it was just set, 0 when it fires."""
        return min(1.0, max(0.0, self.left / self.whole)) if self.whole > 0 else 0.0


class Aim(Struct, frozen=True):
    """What the user looks at."""

    service: str
    """The selected service, whose roles are shown."""
    selected: str
    clients: tuple[str, ...] = ()
    services: tuple[ServiceSpec, ...] = field(default_factory=lambda: Spec().services)
    nodes: tuple[str, ...] = field(default_factory=lambda: Spec().nodes)
    """The servers at time 0."""
    chosen: Mapping[str, str] = field(default_factory=dict)
    """The chosen item (a key, a partition, a znode) of each service, by the service's name."""
    selected_link: tuple[str, str] | None = None
    everything: bool = True
    """Whether what is usually hidden is wanted too, such as internal topics."""
    hidden: frozenset[Detail] = frozenset()
    """What a lesson's page leaves out."""
    is_lecture: bool = False
    """Whether the tile fills the lecture screen."""
    is_staged: bool = False
    """Whether the picture is that of a lesson's scene, and must keep its shape from one to the next."""
    own_key: str = ""
    """The key that the user has placed with the client panel, and that the pictures mark; empty for none."""


View = Callable[[World, str, str], Record | None]
"""Gets the view of a machine, from the world, a node and a service."""


class Moment:
    """The world as it is now. Views are taken on demand and only once, since some are expensive."""

    __slots__ = ("_taken", "_views", "aim", "logs", "servers", "world")

    def __init__(self, world: World, aim: Aim, logs: Mapping[str, ServiceNotes], views: Mapping[str, View]) -> None:
        self.world = world
        self.aim = aim
        self.logs = logs
        self.servers = tuple(name for name in world.names if name not in aim.clients)
        self._views = views
        self._taken: dict[tuple[str, str], Record | None] = {}

    def view(self, node: str, service: str) -> Record | None:
        """The machine's view of itself; None if the node is down or has no such machine."""
        key = (node, service)
        if key not in self._taken:
            self._taken[key] = self._views[service](self.world, node, service)
        return self._taken[key]

    def views(self, service: str) -> dict[str, Record | None]:
        """The views of all nodes, in the world's order."""
        return {name: self.view(name, service) for name in self.world.names}


def timer_of(now: int, node: Node, service: str, *first: str) -> Bar | None:
    """The service's timer with one of the names in `first`; if none is set, the one that fires first."""
    timers = [(timer.due, name, timer) for (owner, name), timer in node.timers.items() if owner == service]
    if not timers:
        return None
    due, name, timer = min(timers, key=lambda entry: (entry[1] not in first, entry[0]))
    return Bar(name, due - now, due - timer.set_at)
