"""Keeps Maelstrom's order of setting up, on which programs rely.

Maelstrom starts all nodes, and waits until each has answered `init` (its `db.clj`). Only then do its clients send
`topology`, and they make requests only when every node has answered that too (`workload/broadcast.clj`). The network
works all along, so a node may hear from a peer before it is set up itself, but never about a client's request.

A class answers both in its first turn, so nobody has to wait for it.
"""

from collections.abc import Mapping

from algorithms.machine import SetTimer
from algorithms.units import MS
from nodes.node import Node
from playground.usercode.hosts.maelstrom.settings import MaelstromSettings

LOOK = 5 * MS
"""Servers and clients look so often whether all are ready. A message cannot tell them, since faults may hit it."""


def next_look(timer: str, now: int) -> SetTimer:
    """All look at the same instants, so that all servers get their `topology` together."""
    return SetTimer(timer, LOOK - now % LOOK, LOOK - now % LOOK)


class SettingUp:
    """How far the first servers of a cluster have got. Nobody waits for one that is dead, down or paused."""

    def __init__(self, settings: MaelstromSettings, servers: tuple[str, ...]) -> None:
        self.is_ordered = settings.mode != "class"
        self.nodes: Mapping[str, Node] = {}
        """The servers' nodes in the simulator. The schedule search has none, and injects no fault before the end."""
        self._without_init = dict.fromkeys(servers if self.is_ordered else ())
        self._unfinished = dict(self._without_init)

    def note_init(self, server: str) -> None:
        """The server has answered `init`."""
        self._without_init.pop(server, None)

    def note_end(self, server: str) -> None:
        """The server has answered everything, or has died."""
        self.note_init(server)
        self._unfinished.pop(server, None)

    def may_send_topology(self) -> bool:
        return not any(map(self._is_running, self._without_init))

    def is_over(self) -> bool:
        """Whether clients may make requests. That stays so when a server comes back."""
        if any(map(self._is_running, self._unfinished)):
            return False
        self._without_init.clear()
        self._unfinished.clear()
        return True

    def _is_running(self, server: str) -> bool:
        node = self.nodes.get(server)
        return node is None or (node.up and not node.paused)
