"""The network of a run of the search: what was sent, and in which orders it may arrive.

A message that no step delivers is lost, and one that two steps deliver is a duplicate. As in Maelstrom, neither happens
between a server and a service or itself, but those messages can be late and overtake each other like all others.
"""

from collections.abc import Iterator

from playground.usercode.hosts.maelstrom.search.plan import Tolerance
from playground.usercode.hosts.maelstrom.search.steps import Packet

Link = tuple[str, str]
"""A source and a target."""


class Links(dict[Link, list[Packet]]):
    """By link: everything that was ever sent, in that order."""

    def __init__(self) -> None:
        super().__init__()
        self.overtaken = 0
        """How many packets have arrived after a later one of their link."""
        self._passed: dict[Link, int] = {}

    def packets(self) -> Iterator[Packet]:
        """All of them, link by link."""
        return (packet for link in self.values() for packet in link)

    def bound_to_arrive(self, allows: Tolerance) -> list[Packet]:
        """What is under way, and may not be lost."""
        kept = (link for link in self.values() if not allows.loses or link[0].is_reliable)
        return [packet for link in kept for packet in link if not packet.deliveries]

    def has_reordered(self, allows: Tolerance) -> bool:
        """Whether a packet has arrived before an earlier one of its link, which has come later or still must."""
        return self.overtaken > 0 or any(packet.place < self._newest(packet) for packet in self.bound_to_arrive(allows))

    def may_be_next(self, packet: Packet, allows: Tolerance) -> bool:
        """Whether the loss, duplicate or reordering is allowed that it takes to deliver this packet next."""
        passed = self._newest(packet)
        if packet.place == passed + 1:
            return True
        if packet.is_reliable:
            return allows.reorders and not packet.deliveries
        if packet.deliveries and (packet.deliveries > 1 or not allows.copies):
            return False
        # On a link that keeps its order, the packets that this one skips are lost, and only the newest can come again.
        return allows.reorders or (allows.loses if packet.place > passed else packet.place == passed)

    def note_arrival(self, packet: Packet) -> None:
        passed = self._newest(packet)
        self._passed[packet.source, packet.target] = max(packet.place, passed)
        self.overtaken += packet.place < passed and not packet.deliveries
        packet.deliveries += 1

    def _newest(self, packet: Packet) -> int:
        """The place of the newest packet that has arrived on this one's link; -1 if none has."""
        return self._passed.get((packet.source, packet.target), -1)
