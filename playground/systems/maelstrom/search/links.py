"""The network of a run of the search: what was sent, and in which orders it may arrive.

A message that no step delivers is lost, and one that two steps deliver is a duplicate. The messages of services may be
late, but keep their order.
"""

from __future__ import annotations

from collections.abc import Iterator

from playground.systems.maelstrom.search.plan import Tolerance
from playground.systems.maelstrom.search.steps import Packet

Link = tuple[str, str]
"""A source and a target."""


class Links(dict[Link, list[Packet]]):
    """By link: everything that was ever sent, in that order."""

    def __init__(self) -> None:
        super().__init__()
        self.overtaken = 0
        """How many packets have arrived after a later one of their link."""
        self._passed: dict[Link, int] = {}
        """The place of the newest packet that has arrived."""

    def packets(self) -> Iterator[Packet]:
        """All of them, link by link."""
        return (packet for link in self.values() for packet in link)

    def bound_to_arrive(self, allows: Tolerance) -> list[Packet]:
        """What is under way, and may not be lost."""
        kept = (link for link in self.values() if not allows.loses or link[0].is_reliable)
        return [packet for link in kept for packet in link if not packet.deliveries]

    def may_be_next(self, packet: Packet, allows: Tolerance) -> bool:
        """Whether the loss, duplicate or reordering is allowed that it takes to deliver this packet next."""
        passed = self._passed.get((packet.source, packet.target), -1)
        if packet.place == passed + 1:
            return True
        if packet.is_reliable:
            return False
        if packet.deliveries and (packet.deliveries > 1 or not allows.copies):
            return False
        # On a link that keeps its order, the packets that this one skips are lost, and only the newest can come again.
        return allows.reorders or (allows.loses if packet.place > passed else packet.place == passed)

    def note_arrival(self, packet: Packet) -> None:
        link = packet.source, packet.target
        passed = self._passed.get(link, -1)
        self._passed[link] = max(packet.place, passed)
        self.overtaken += packet.place < passed and not packet.deliveries
        packet.deliveries += 1
