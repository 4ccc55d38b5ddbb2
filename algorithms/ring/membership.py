"""SWIM's membership list: what one node believes about the others. The protocol is in `swim`."""

from __future__ import annotations

from bisect import insort

from algorithms.ring.messages import Status

ALIVE = "alive"
SUSPECTED = "suspected"
DEAD = "dead"


class News:
    """The statuses that other nodes still have to hear. Those that were sent least often go first, then by name (4.1).

    They are kept in that order, so that a message costs the same however many nodes there is news about.
    """

    __slots__ = ("_by_count", "about")

    def __init__(self) -> None:
        self.about: dict[str, Status] = {}
        """By node."""
        self._by_count: dict[int, list[str]] = {}
        """The sorted names of the nodes, by how often their news was sent. No list is empty."""

    def publish(self, status: Status) -> None:
        """Add a piece of news. It replaces any other about the same node."""
        self.withdraw(status.node)
        self.about[status.node] = status
        insort(self._by_count.setdefault(0, []), status.node)

    def withdraw(self, node: str) -> None:
        """Drop the news about this node, if there is any."""
        if self.about.pop(node, None) is not None:
            count = next(count for count, nodes in self._by_count.items() if node in nodes)
            self._by_count[count].remove(node)
            if not self._by_count[count]:
                del self._by_count[count]

    def take(self, limit: int, enough: int) -> list[Status]:
        """Up to `limit` pieces for one message. A piece is dropped when it has been sent `enough` times."""
        by_count = self._by_count
        chosen: list[tuple[int, list[str]]] = []
        while limit > 0 and by_count:
            count = min(by_count)
            nodes = by_count[count][:limit]
            del by_count[count][:limit]
            if not by_count[count]:
                del by_count[count]
            chosen.append((count + 1, nodes))
            limit -= len(nodes)
        found: list[Status] = []
        for count, nodes in chosen:
            if count >= enough:
                found += map(self.about.pop, nodes)
                continue
            waiting = by_count.setdefault(count, [])
            for node in nodes:
                found.append(self.about[node])
                insort(waiting, node)
        return found


class Membership:
    """Which nodes seem to be alive, the news to pass on, and the probes under way."""

    __slots__ = (
        "asked_for", "dead", "flaps", "incarnation", "news", "order", "probes", "round", "sequence", "standing",
        "unreachable",
    )  # fmt: skip

    def __init__(self) -> None:
        self.incarnation = 0
        """The node's own number. Only the node itself raises it, to refute a suspicion (4.2)."""
        self.standing: dict[str, Status] = {}
        """The latest status of each node of which there was news. The others count as alive."""
        self.dead: dict[str, None] = {}
        """The nodes that count as dead."""
        self.news = News()
        self.order: list[str] = []
        """The nodes to probe in this round, the next one last (4.3)."""
        self.round = 0
        self.sequence = 0
        self.probes: dict[int, str] = {}
        """By sequence: the node that was probed and has not answered."""
        self.unreachable: dict[str, None] = {}
        """The nodes that have not answered a direct probe since they missed one. They may be alive through others."""
        self.asked_for: dict[int, tuple[str, str, int]] = {}
        """Probes on behalf of others, by sequence: the node that was probed, and who asked under which sequence."""
        self.flaps: dict[str, int] = {}
        """By node: how often it turned out to be alive after it was suspected. Only onlookers need it."""

    def believe(self, status: Status) -> None:
        """Take this as the latest status of its node."""
        if status.status == ALIVE and not self.is_alive(status.node):
            self.flaps[status.node] = self.flaps.get(status.node, 0) + 1
        self.standing[status.node] = status
        if status.status == DEAD:
            self.dead[status.node] = None
        else:
            self.dead.pop(status.node, None)

    def is_alive(self, node: str) -> bool:
        """Whether the node is neither suspected nor dead."""
        return self.status(node) == ALIVE

    def status(self, node: str) -> str:
        """`alive`, `suspected` or `dead`."""
        known = self.standing.get(node)
        return known.status if known else ALIVE
