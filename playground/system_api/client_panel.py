"""A system's column in the dashboard's client panel, where the user writes one key and reads it back.

A column supplies the commands, recognizes them again in a run's history, and reads the servers' replicas. It does not
decide whether a read is stale or a write is lost: those verdicts come from the system's watcher (see `Harm`).
"""

from __future__ import annotations

from importlib import import_module
from typing import Literal, NamedTuple

from algorithms import kv
from algorithms.machine import Ok, Record
from nodes.world import World
from playground.checks import TRACED_KEY
from playground.language import write_key
from playground.model import Ask, ServiceSpec
from playground.system_api.registry import system_of

KEY = TRACED_KEY
"""The key that the panel writes and reads, until the user or a lesson chooses another."""

Acks = Literal["all", "1"]
"""The producer settings between which the user can switch."""


class Operation(NamedTuple):
    """A read or a write of the column's key."""

    written: str | None = None
    """The value that it writes; None for a read."""
    setting: str = ""
    """The setting that decides how safe it is, such as `acks=1`, if the user can choose one."""


class Replica(NamedTuple):
    """One value of the column's key on a running server."""

    server: str
    value: str
    state: str = ""
    """Why the value is provisional, such as `hint` or `uncommitted`; empty for the server's regular value."""


class Placement(NamedTuple):
    """Where a service puts a key, whether or not the key has been written."""

    replicas: tuple[str, ...]
    """The servers that are responsible for the key, including those that are down."""
    incoming: tuple[str, ...] = ()
    """The servers that become replicas when the move in progress ends."""
    outgoing: tuple[str, ...] = ()
    """The replicas that are then removed."""
    partition: str = ""
    """The key's partition as commands name it, such as `orders/2`; empty if the service has no partitions."""
    label: str = ""
    """The same partition as the tile names it, such as `p2`."""
    leader: str = ""
    """The partition's leader according to the newest metadata; empty if it has none."""


class PanelColumn:
    """The column of one service. The defaults suit a store with the commands `put` and `get`.

    A system overrides them in a subclass, which the module named in `System.client_panel` exports as `COLUMN`. No
    method may change the world.
    """

    key = KEY
    """The key that the column shows. It can be any text, so commands must quote it."""
    needs_majority = False
    """Whether a request can only succeed if its client reaches a majority of the voters."""
    has_acks = False
    """Whether `write_command` uses its argument `acks`."""

    def __init__(self, world: World, spec: ServiceSpec) -> None:
        self.world = world
        self.spec = spec

    def write_command(self, value: str, acks: Acks) -> str:
        """Return the command that writes `value`, without service and client; "" if there is none at the moment."""
        return f"put {write_key(self.key)} {write_key(value)}"

    def read_command(self) -> str:
        """Return the command that reads the latest value, in the same form."""
        return f"get {write_key(self.key)}"

    def read_command_for(self, client: str) -> str:
        """Return the command with which this client reads the latest value that it can see."""
        return self.read_command()

    def operation(self, ask: Ask) -> Operation | None:
        """Classify a request that was sent to the service. Return None unless it reads or writes the key."""
        match ask.request:
            case kv.Put(key, value) if key == self.key:
                return Operation(kv.text_of(value))
            case kv.Get(key) if key == self.key:
                return Operation()
            case _:
                return None

    def values_read(self, outcome: Record) -> tuple[str, ...] | None:
        """Return the values that a read returned, which are none if the key is absent. Return None if it failed."""
        if not isinstance(outcome, Ok):
            return None
        return () if outcome.value is None else (kv.text_of(outcome.value),)

    def replicas(self) -> list[Replica]:
        """Return the values that the running servers have."""
        inspection = system_of(self.spec.kind).inspection
        running = (name for name in self.world.names if self.world.machine(name, self.spec.name) is not None)
        values = {name: inspection.value(self.world, self.spec.name, self.key, name) for name in running}
        return [Replica(name, kv.text_of(value)) for name, value in values.items() if value is not None]

    def placement(self) -> Placement | None:
        """Return where the key belongs now; None if that is unknown, or if every key belongs on the same servers."""
        return None

    def timeout(self, client: str) -> int | None:
        """Return the time after which the client abandons a write (us), or None if there is no such limit."""
        return getattr(self.spec.client_settings(client), "request_timeout", None)

    # The remaining methods return a clause that follows a colon, or "" if the system has nothing to add.

    def why_unusable(self) -> str:
        """State why the service cannot store this key; "" if it can."""
        return ""

    def why_acknowledged(self, operation: Operation) -> str:
        """State what an acknowledgement of this write guarantees."""
        return ""

    def why_stale(self) -> str:
        """State why this service can return a stale read."""
        return ""

    def why_empty(self) -> str:
        """State how a read can return nothing, and yet not be stale, after a write was acknowledged."""
        return ""

    def why_behind(self) -> str:
        """State how a read can return an earlier value, and yet not be stale; "" if that cannot happen."""
        return ""


def column_of(world: World, spec: ServiceSpec, key: str = KEY) -> PanelColumn | None:
    """Create the service's column, or return None if its system supplies none and has no `put` and `get` either."""
    system = system_of(spec.kind)
    if system.client_panel:
        column: PanelColumn = import_module(system.client_panel).COLUMN(world, spec)
    elif {"put", "get"} <= set(system.requests.verbs):
        column = PanelColumn(world, spec)
    else:
        return None
    column.key = key
    return column
