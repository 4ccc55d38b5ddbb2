"""What users' programs have done in each life of their nodes, as the layers below `systems` may know it."""

from collections import Counter
from collections.abc import Sequence
from typing import Protocol

from nodes.observation import Observation, Turn
from nodes.world import World
from playground.checks import Remark


class Address(Protocol):
    """One that a program has bound, or else tried to reach."""

    host: str
    port: int
    is_tcp: bool
    is_bound: bool


class Wait(Protocol):
    """A timeout or a sleep (us). It `is_own` unless an installed library has chosen it."""

    duration: int
    is_own: bool


class Death(Protocol):
    """The end of a thread or a task by an exception. It `is_own` if that has passed through the program's own code."""

    failure: str
    is_own: bool
    is_network: bool


class Life(Protocol):
    """`usercode.hosts.program.activity.Activity` explains the fields."""

    has_saved: bool
    heard: Counter[str]
    replies: int
    imported: list[str]
    crashes: list[str]
    created: dict[str, None]
    redirected: dict[str, int]
    switches: dict[str, None]
    pitfalls: list[Remark]
    stand_ins: list[str]
    has_prompt: bool
    writes: int
    write_failure: str

    @property
    def addresses(self) -> Sequence[Address]: ...

    @property
    def timeouts(self) -> Sequence[Wait]: ...

    @property
    def raised(self) -> Sequence[Death]: ...

    @property
    def has_tried(self) -> bool: ...

    @property
    def claiming_lines(self) -> list[str]: ...


def machine_on(world: World, node: str, service: str) -> object:
    """The machine of the node's program; None while it is down."""
    machine = world.machine(node, service)
    return getattr(machine, "client", machine)  # A workload wraps its client.


class Lives[L: Life]:
    """Attach `observe` to the turns of the service."""

    def __init__(self, world: World, service: str) -> None:
        self._world = world
        self._service = service
        self.all: list[tuple[str, L]] = []
        """Each with its node, in the order of their first turns."""
        self._latest: dict[str, L] = {}

    def observe(self, seen: Observation) -> None:
        if type(seen) is Turn:
            self.follow(seen.node)

    def follow(self, node: str) -> L | None:
        """The node's current life; None while it is down, and in the shared runtime of `trio_program`."""
        life: L | None = getattr(machine_on(self._world, node, self._service), "activity", None)
        if life is not None and self._latest.get(node) is not life:
            self._latest[node] = life
            self.all.append((node, life))
        return life

    def look(self) -> list[tuple[str, L]]:
        """`all`, for a caller that does not observe, and so may miss short lives."""
        for node in self._world.names:
            self.follow(node)
        return self.all

    def crashes(self) -> Counter[tuple[str, str]]:
        """By node and exception."""
        return Counter((node, failure) for node, life in self.all for failure in life.crashes)

    def heard(self) -> Counter[str]:
        """By node: how often its program was heard by another, or answered by a simulated system."""
        found = Counter[str]()
        for node, life in self.all:
            found.update(life.heard)
            found[node] += life.replies
        return +found
