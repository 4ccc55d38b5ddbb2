"""When each machine was down, paused or in which role. Diagrams draw that as bands along a node's line."""

from collections.abc import Iterable, Iterator

from nodes.world import World
from playground.model import Spec
from playground.system_api import system_of

DOWN = "down"
PAUSED = "paused"


class Roles:
    """It knows only what it has seen at each `look`."""

    def __init__(self, spec: Spec) -> None:
        self._clients = spec.clients
        self._inspections = {service.name: system_of(service.kind).inspection for service in spec.services}
        self.changes: dict[tuple[str, str], list[tuple[int, str]]] = {}
        """By node and service: each change of its role, `DOWN` and `PAUSED` included, with its time."""

    def look(self, world: World, node: str, service: str) -> None:
        """Note the present state of one machine."""
        if world.machine(node, service) is None:
            state = DOWN
        elif world.node(node).paused:
            state = PAUSED
        elif node in self._clients:
            state = ""
        else:
            state = self._inspections[service].current_role(world, service, node) or ""
        changes = self.changes.setdefault((node, service), [])
        if not changes or changes[-1][1] != state:
            changes.append((world.now, state))

    def look_at_all(self, world: World, services: Iterable[str]) -> None:
        """Note the present state of these services' machines on every node."""
        for service in services:
            for node in world.names:
                self.look(world, node, service)

    def is_stopped(self, node: str, service: str, at: int) -> bool:
        """Whether the machine was down or paused at this instant (us)."""
        states = [state for since, state in self.changes.get((node, service), []) if since <= at]
        return bool(states) and states[-1] in (DOWN, PAUSED)

    def bands(self, node: str, service: str, end: int) -> Iterator[tuple[int, int, str]]:
        """From when until when the machine was in which state, in a run that ends at this instant (us)."""
        changes = self.changes.get((node, service), [])
        ends = [*(at for at, _ in changes[1:]), end]
        return ((at, until, state) for (at, state), until in zip(changes, ends, strict=False))
