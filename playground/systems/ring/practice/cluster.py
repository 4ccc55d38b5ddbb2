"""Ring servers on a bench, and the requests that a client sends them."""

from collections.abc import Sequence

from algorithms.ring.commands import Quorum
from algorithms.ring.machine import RingMachine
from algorithms.ring.messages import WriteRequest
from algorithms.ring.settings import RingSettings
from algorithms.ring.versions import Dot, VectorClock, Version
from playground.teaching.practice import Draws, MachineHarness

Cluster = MachineHarness[RingMachine]


def node_names(count: int) -> tuple[str, ...]:
    return tuple(f"n{number}" for number in range(1, count + 1))


def started(members: Sequence[str], settings: RingSettings, draws: Draws, waiting: Sequence[str] = ()) -> Cluster:
    """The nodes in `waiting` run too, but are not on the ring."""
    return MachineHarness({name: RingMachine(name, tuple(members), settings) for name in (*members, *waiting)}, draws)


def write_of(key: str) -> WriteRequest:
    """The first write of a key."""
    return WriteRequest(f"writer of {key}", 1, key, Version(Dot("c1", 1), "new", 0), VectorClock(), Quorum())


def holders(cluster: Cluster, key: str) -> tuple[str, ...]:
    """The nodes that have the key in their storage. A hint does not count."""
    return tuple(name for name, machine in sorted(cluster.machines.items()) if key in machine.state.storage.keys)
