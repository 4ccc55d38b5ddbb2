"""Channels in a cluster that has TCP: each is one TCP connection, which does the acknowledging and repeating.

A payload that leaves at once may overtake one that waits for the disk, as when two threads write into one socket.
Peers with a port are gateways of real clients. They have no simulated TCP, and keep the usual channels.
"""

from __future__ import annotations

from algorithms.channels.channels import Arrived, Broken, Channels, Happened
from algorithms.channels.segment import Segment
from algorithms.connections import Channel, Disconnected, close
from algorithms.machine import Record


class TcpChannels(Channels):
    """The owner passes each `Disconnected` to `ended`."""

    purpose = "client"
    """Begins the names of the TCP connections, so that a machine can have several kinds of channels."""

    @classmethod
    def tcp_name(cls, number: int) -> str:
        return f"{cls.purpose} {number}"

    @classmethod
    def channel_of(cls, segment: Segment, connect_timeout: int = 0) -> Channel:
        """The TCP connection that carries the segment."""
        return Channel(cls.tcp_name(segment.connection), not segment.by_opener, connect_timeout)

    def connect(self, peer: str) -> int:
        if (older := self.current(peer)) > 0:
            self.close(peer, older)
        return super().connect(peer)

    def send(self, peer: str, connection: int, payload: Record, at_once: bool = False) -> None:
        if _has_port(peer):
            super().send(peer, connection, payload, at_once)
        elif found := self._live.get((peer, connection)):
            found.sent += 1
            is_first = found.opened and found.sent == 1
            self._post(peer, Segment(found.number, found.opened, found.sent, 0, payload, fresh=is_first), at_once)

    def receive(self, source: str, segment: Segment) -> list[Happened]:
        if segment.port:
            return super().receive(source, segment)
        happened: list[Happened] = []
        handle = -segment.connection if segment.by_opener else segment.connection
        found = self._live.get((source, handle)) or self._unknown(source, segment, happened)
        if found is not None and segment.carried is not None:
            found.heard = True
            found.expected = max(found.expected, segment.sequence + 1)
            happened.append(Arrived(source, handle, segment.carried))
        return happened

    def ended(self, peer: str, ending: Disconnected) -> list[Happened]:
        """Take the end of a TCP connection, which need not be one of these channels."""
        for (name, handle), found in self._live.items():
            is_same_side = found.opened == (ending.opener == self.name)
            if name == peer and is_same_side and self.tcp_name(found.number) == ending.channel:
                del self._live[peer, handle]
                return [Broken(peer, handle, f"connection {ending.cause}")]
        return []

    def _reset(self, peer: str, number: int, opened: bool) -> None:
        if _has_port(peer):
            super()._reset(peer, number, opened)
        else:
            self.effects.append(close(peer, self.tcp_name(number), self.name if opened else peer, at_once=True))


def _has_port(peer: str) -> bool:
    return ":" in peer
