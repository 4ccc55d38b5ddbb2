"""The keys in transfer between this node and a peer: comparisons that it started, and versions that it sent.

Nothing here is on disk: after a restart the node compares and sends again.
"""

from __future__ import annotations

from collections import deque
from typing import Protocol

from algorithms.ring.merkle import Tree
from algorithms.ring.table import Ring, Span
from algorithms.ring.versions import Versions

"""The class of the server's state. It holds the exchanges, so this module cannot import it."""
SOON = 2_000_000
"""A parcel that is due within this time is not hurried when its node is reachable again (us)."""


class Purpose[S](Protocol):
    """Why a node compares keys with a peer, and what it does about the result."""

    @property
    def pull(self) -> bool:
        """Whether the node only takes what it lacks, and offers nothing."""

    @property
    def rate(self) -> int:
        """The limit on incoming values in bytes a second; 0 is no limit."""

    def took(self, state: S, keys: int, size: int) -> None:
        """Count the keys that were new or newer here, and the bytes of their values."""

    def done(self, state: S, exchange: Exchange[S]) -> None:
        """Continue after a complete exchange. What is sent from here waits until all that came is on disk."""

    def failed(self, state: S, exchange: Exchange[S], reason: str) -> None:
        """Continue after the peer has not answered, or the ring has changed. Some keys may have come."""


class Exchange[S]:
    """One comparison that this node started."""

    __slots__ = (
        "asked_at",
        "number",
        "offered",
        "peer",
        "probes_left",
        "purpose",
        "span",
        "step",
        "tree",
        "unheard",
        "waiting",
        "wanted",
    )

    def __init__(self, number: int, peer: str, span: Span | None, purpose: Purpose[S], tree: Tree) -> None:
        self.number = number
        self.peer = peer
        self.span = span
        self.purpose = purpose
        self.tree = tree
        self.wanted: deque[str] = deque()
        """Keys of which the peer holds another state."""
        self.offered: deque[str] = deque()
        """Keys of which this node holds another state."""
        self.step = 0
        """The number of the last question."""
        self.waiting = False
        """Whether that question is still open."""
        self.asked_at = 0
        """When the last request for keys was sent."""
        self.probes_left = 0
        """How many more timeouts of that question lead to a `TransferProbe` instead of a failure."""
        self.unheard: dict[str, None] = {}
        """Former owners of part of the span from which the peer itself still lacks writes."""

    def ask(self) -> int:
        """Open a question; returns its step."""
        self.step += 1
        self.waiting = True
        self.probes_left = 0
        return self.step

    def take(self, source: str, step: int) -> bool:
        """Whether an answer belongs to the open question, which it then closes."""
        fits = self.waiting and source == self.peer and step == self.step
        if fits:
            self.waiting = False
        return fits


class Parcel:
    """Versions that were sent to one node and that it has not confirmed, by key.

    They are sent again under the same number, each time after twice the wait: a node that is merely slow must not
    drown in copies. The wait ends when a node that could not be reached answers again.
    """

    __slots__ = ("again_at", "first_wait", "number", "sent", "wait")

    def __init__(self, number: int, sent: dict[str, Versions], wait: int, now: int) -> None:
        self.number = number
        self.sent = sent
        self.wait = wait
        self.first_wait = wait
        self.again_at = now + wait

    def sent_again(self, now: int, longest: int) -> None:
        """Wait twice as long before the next time, but not over `longest` (us)."""
        self.wait = min(2 * self.wait, longest)
        self.again_at = now + self.wait

    def start_over(self, now: int) -> None:
        """The node is reachable again, so the silence that made the wait grow says nothing about its speed."""
        if self.wait > self.first_wait and self.again_at - now > SOON:
            self.wait = self.first_wait
            self.again_at = now


class Handover:
    """The strays that a node is handing to their homes under one table."""

    __slots__ = ("confirmed", "parcels", "queues", "ring", "step")

    def __init__(self, ring: Ring | None = None, step: int = 0) -> None:
        self.ring = ring
        self.step = step
        """The number of the last parcel."""
        self.parcels: dict[str, Parcel] = {}
        """By home: the one parcel that it has not confirmed."""
        self.queues: dict[str, deque[str]] = {}
        """By home: the other keys that it lacked at the last look."""
        self.confirmed: dict[str, dict[str, Versions]] = {}
        """By key: the homes that have it on disk, and in which state."""
