"""One end of a connection: what it has yet to send, and what has arrived too early."""

from __future__ import annotations

from algorithms.connections import Cause, Channel, Disconnected
from algorithms.units import LONG_AGO
from nodes.agenda import Acknowledgement, Arrival
from nodes.network import Link
from nodes.tcp.recovery import Recovery

Address = tuple[str, str, str, str, str]
"""Service, node, peer, the channel's name, and the node that has opened the connection."""


class Socket:
    """It belongs to the operating system, so it works during a pause, and for a while after its process has ended."""

    __slots__ = (
        "acknowledges_at", "attempts", "channel", "deadline", "due", "early", "echo", "expected", "has_ended",
        "is_closed", "is_connected", "is_in_dialogue", "is_muted", "link", "missing", "muting", "number", "opener",
        "other", "read", "received_at", "recovery", "sent", "service", "unread", "unsent",
    )  # fmt: skip

    other: Socket

    def __init__(self, number: int, service: str, link: Link, channel: Channel, opener: str) -> None:
        self.number = number
        self.service = service
        self.link = link
        """From this end to the other."""
        self.channel = channel
        self.opener = opener
        self.is_connected = False
        self.is_closed = False
        """Whether its process has let go of it."""
        self.has_ended = False
        """Whether `Disconnected` waits for its process."""
        self.attempts = 0
        """How many of its requests to connect got no answer."""
        self.deadline: int | None = None
        """When one of the channel's timeouts ends it."""
        self.due: int | None = None
        """When its timer runs out. Agenda items for other times are outdated."""
        self.sent = 0
        """How many messages it was given."""
        self.unsent: list[Arrival] = []
        self.missing: dict[int, Arrival] = {}
        """By sequence: the messages whose last copy was lost. This is for observers; the sender does not know it."""
        self.recovery: Recovery | None = None
        self.expected = 0
        """The sequence of the next message for its process."""
        self.early: dict[int, Arrival] = {}
        """By sequence: the messages that have arrived behind a gap."""
        self.echo: int | None = None
        """The timestamp that its acknowledgements echo (`ts_recent`)."""
        self.read = 0
        """How many messages its process has read."""
        self.muting: dict[int, bool] = {}
        """The sequences of the messages to which its process replies before it reads on."""
        self.is_muted = False
        self.unread: dict[int, Arrival] = {}
        """By sequence: the messages that wait for such a reply."""
        self.received_at = LONG_AGO
        self.acknowledges_at: int | None = None
        self.is_in_dialogue = False
        """Whether it has lately replied so soon that an acknowledgement can wait for the reply (Linux's `pingpong`)."""

    @property
    def address(self) -> Address:
        return self.service, self.link.source, self.link.target, self.channel.name, self.opener

    @property
    def round_trip(self) -> int:
        return self.link.one_way + self.other.link.one_way

    @property
    def has_timed_out(self) -> bool:
        """Whether its oldest packet, or its request to connect, is unanswered beyond a timeout."""
        if not self.is_connected:
            return self.attempts > 0
        return self.recovery is not None and self.recovery.timeouts > 0

    def expect_losses(self) -> Recovery:
        """Keep account of what is sent from now on."""
        if self.recovery is None:
            self.recovery = Recovery(self.round_trip)
        return self.recovery

    def ending(self, cause: Cause) -> Disconnected:
        return Disconnected(self.channel.name, self.opener, cause)

    def has(self, packet: Arrival) -> bool:
        """Whether a copy of the packet has arrived here."""
        return packet.sequence < self.expected or packet.sequence in self.early

    def note_timestamp(self, packet: Arrival, now: int) -> None:
        """Remember when a packet left, unless it is behind a gap or an old duplicate (`tcp_replace_ts_recent`)."""
        if self.expected - 1 <= packet.sequence <= self.expected:
            self.echo = now - self.other.link.one_way

    def put_in_order(self, packet: Arrival) -> list[Arrival]:
        """Take a packet. Returns the messages that the process can read now."""
        if not self.has(packet):
            self.early[packet.sequence] = packet
            self.other.missing.pop(packet.sequence, None)
        readable = []
        while self.expected in self.early:
            readable.append(self.early.pop(self.expected))
            self.expected += 1
        return readable

    def acknowledgement(self) -> Acknowledgement:
        """What has arrived here, for the other end."""
        early = tuple(self.early)
        return Acknowledgement(self.link.target, self.service, self.other.number, self.expected, early, self.echo)

    def held_up(self) -> list[Arrival]:
        """The messages that wait at this end, to be sent, to be repeated, or for an earlier one."""
        return [*self.missing.values(), *self.unsent, *self.early.values(), *self.unread.values()]
