"""The faults of a test as methods: a verb begins a fault, and its participle is a block that also ends it.

Each method only writes a line of a script, so recordings, reports and shrinking see no difference.
"""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Awaitable, Iterable
from contextlib import AbstractAsyncContextManager
from typing import Any

from playground.io import BadInput, write_duration, write_share
from playground.typed_clients.service_client import microseconds

Nodes = str | Iterable[str]
"""One name or several. A selector such as `leader(raft)` also counts, and so does `*` at one end of a link."""

Block = AbstractAsyncContextManager[None]


class TypedFaults(ABC):
    """The part of a `Cluster` that injects faults."""

    @abstractmethod
    async def do(self, line: str) -> Any:
        """Carry out a line of a script."""

    @abstractmethod
    def fault(self, line: str) -> Block:
        """Keep the fault of this line in force during a block."""

    # ------------------------------------------------------------ nodes

    async def kill(self, *nodes: str) -> None:
        """Kill the processes of these nodes."""
        await self.do(f"kill {_listed(nodes)}")

    def killed(self, *nodes: str) -> Block:
        """Kill these nodes, and restart them at the end of the block. A node stays dead if it was dead before, if
        another block still has it killed, or if you `kill` it inside the block."""
        return self.fault(f"kill {_listed(nodes)}")

    async def restart(self, *nodes: str) -> None:
        """Boot these nodes."""
        await self.do(f"restart {_listed(nodes)}")

    async def pause(self, *nodes: str) -> None:
        """Suspend the processes of these nodes. Incoming messages are queued."""
        await self.do(f"pause {_listed(nodes)}")

    def paused(self, *nodes: str) -> Block:
        """Pause these nodes, and resume them at the end of the block."""
        return self.fault(f"pause {_listed(nodes)}")

    async def resume(self, *nodes: str) -> None:
        """Let paused nodes continue."""
        await self.do(f"resume {_listed(nodes)}")

    # ------------------------------------------------------------ groups of nodes

    async def partition(self, *groups: Nodes) -> None:
        """Partition the network into these groups, replacing any earlier partition. A node in two groups is a bridge,
        and an unlisted node keeps its links.
        """
        await self.do(_partition(groups))

    def partitioned(self, *groups: Nodes) -> Block:
        """Partition the network into these groups until the end of the block. The partition of an enclosing block is
        then restored.
        """
        return self.fault(_partition(groups))

    async def isolate(self, *nodes: str) -> None:
        """Isolate these nodes from the other servers. Clients can still reach them."""
        await self.do(f"isolate {_listed(nodes)}")

    def isolated(self, *nodes: str) -> Block:
        """Isolate these nodes until the end of the block."""
        return self.fault(f"isolate {_listed(nodes)}")

    # ------------------------------------------------------------ links

    async def cut(self, source: str, target: str) -> None:
        """Drop all packets from `source` to `target`; the other direction is not affected."""
        await self.do(f"cut {_listed([source])} -> {_listed([target])}")

    async def disconnect(self, a: Nodes, b: Nodes, *, one_way: bool = False) -> None:
        """Drop all packets between `a` and `b`, or only those from `a` to `b`. Each is a name, a list of names, or
        `"*"` for all other nodes, including clients."""
        await self.do(f"cut {_links(a, b, one_way)}")

    def disconnected(self, a: Nodes, b: Nodes, *, one_way: bool = False) -> Block:
        """Disconnect `a` and `b` until the end of the block."""
        return self.fault(f"cut {_links(a, b, one_way)}")

    async def slow(self, a: Nodes, b: Nodes, seconds: float, *, one_way: bool = False) -> None:
        """Add `seconds` to the latency between `a` and `b`, in each direction or only from `a` to `b`."""
        await self.do(_slow(_links(a, b, one_way), seconds))

    def slowed(self, a: Nodes, b: Nodes, seconds: float, *, one_way: bool = False) -> Block:
        """Add latency between `a` and `b`, as `slow` does, until the end of the block."""
        return self.fault(_slow(_links(a, b, one_way), seconds))

    async def lose(self, a: Nodes, b: Nodes, share: float, *, one_way: bool = False) -> None:
        """Drop a fraction (`share`, from 0 to 1) of the packets between `a` and `b`, or only of those from
        `a` to `b`.
        """
        await self.do(_lose(_links(a, b, one_way), share))

    def lossy(self, a: Nodes, b: Nodes, share: float, *, one_way: bool = False) -> Block:
        """Drop a fraction of the packets between `a` and `b`, as `lose` does, until the end of the block."""
        return self.fault(_lose(_links(a, b, one_way), share))

    async def heal(self) -> None:
        """Restore every link to its initial state."""
        await self.do("heal")


def _partition(groups: Iterable[Nodes]) -> str:
    return "partition " + " | ".join(_listed(group) for group in groups)


def _links(a: Nodes, b: Nodes, one_way: bool) -> str:
    return f"{_listed(a)} {'->' if one_way else '--'} {_listed(b)}"


def _slow(links: str, seconds: float) -> str:
    return f"slow {links} {write_duration(microseconds(seconds, 'the added latency'))}"


def _lose(links: str, share: float) -> str:
    if not isinstance(share, int | float) or not 0 <= share <= 1:
        raise BadInput(f"the share of lost packets is a number from 0 to 1, such as 0.3, not {share!r}")
    return f"lose {links} {write_share(float(share))}"


def _listed(nodes: Nodes) -> str:
    """The names as a command has them. Raises BadInput for the None of a service without a leader."""
    names = list(nodes) if isinstance(nodes, Iterable) and not isinstance(nodes, str) else [nodes]
    for name in names:
        if not isinstance(name, str):
            raise BadInput(f'a node has a name such as "n1", not {name!r}{_remedy(name)}')
    return " ".join(names)


def _remedy(name: object) -> str:
    if name is None:
        return '; if there is no leader yet, use leader = await cluster.until("leader(raft)")'
    if isinstance(name, Iterable):
        return "; unpack several with a star, as in kill(*nodes)"
    if isinstance(name, Awaitable):
        return "; an await is missing"
    return ""
