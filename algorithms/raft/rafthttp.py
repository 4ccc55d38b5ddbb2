"""The connections between etcd's members, after its package `rafthttp`.

The receiver opens them: it asks each peer for two streams, one for entries and one for all else. If a stream is silent
for 5 s, the receiver opens another, and what was still in the old one is lost. So a shorter cut only delays messages.

A member to which a peer has no stream posts its messages through a pipeline. Here it asks that peer to open one.
"""

from __future__ import annotations

from algorithms.connections import Channel, Disconnected, close
from algorithms.machine import Record, Send, SetTimer
from algorithms.raft.log import members
from algorithms.raft.messages import AppendEntries
from algorithms.raft.state import State
from algorithms.replicated.messages import ClientResponse
from algorithms.replicated.round_robin import grpc_channel
from algorithms.units import MS, SECOND

READ_TIMEOUT = 5 * SECOND
"""`ConnReadTimeout`."""
LINK_HEARTBEAT_INTERVAL = READ_TIMEOUT // 3
DIAL_INTERVAL = 100 * MS
"""The least time between two attempts to open a stream (`DialRetryFrequency`)."""

ENTRIES = Channel("msgappv2", is_reply=True)
MESSAGES = Channel("message", is_reply=True)
STREAMS = {channel.name: channel for channel in (ENTRIES, MESSAGES)}

Stream = tuple[str, str]
"""A peer, and the name of a channel."""


class OpenStream(Record, frozen=True):
    """Asks a peer to send its messages through this connection. With `needs_one`, the peer is to do the same."""

    channel: str
    dial_timeout: int
    needs_one: bool


class LinkHeartbeat(Record, frozen=True):
    """Shows that a stream works. It is also the answer to `OpenStream`."""

    channel: str


def channel_of(message: Record, is_between_servers: bool) -> Channel:
    """The connection that a message takes (`peer.pick`)."""
    if not is_between_servers:
        return grpc_channel(message)
    if type(message) is AppendEntries:
        return ENTRIES if message.entries else MESSAGES
    if type(message) is ClientResponse:
        return ENTRIES  # It stands for the empty MsgApp that tells a follower of the commit.
    if type(message) is LinkHeartbeat:
        return STREAMS[message.channel]
    if type(message) is OpenStream:
        return Channel(message.channel, connect_timeout=message.dial_timeout)
    return MESSAGES


class Streams:
    """One member's ends of all its streams."""

    def __init__(self, state: State) -> None:
        self._state = state
        self._writing: dict[Stream, None] = {}
        """The streams that peers have opened."""
        self._heard_at: dict[Stream, int] = {}
        """The streams that this member has opened: when it did, or when it last read from them."""
        self._dialled_at: dict[Stream, int] = {}
        self._failed: dict[Stream, None] = {}
        """The streams that wait to be opened again."""
        self.active: dict[Stream, int] = {}
        """The streams that it has opened, with the time of their first answer, the oldest first."""

    def start(self) -> None:
        """Set the timers. Real members have started at different times, so the first heartbeat comes at any time."""
        self._state.effects.append(SetTimer("link_heartbeat", 0, LINK_HEARTBEAT_INTERVAL))
        self.check_read_timeouts()

    # ------------------------------------------------------------ writing

    def attach(self, peer: str, request: OpenStream) -> None:
        """A peer has opened a stream. It may be a member that this one has not heard of yet."""
        stream = peer, request.channel
        self._writing[stream] = None
        self._state.effects.append(Send(peer, LinkHeartbeat(request.channel), at_once=True))
        if stream not in self._heard_at or (request.needs_one and not self._wait_to_dial(stream)):
            self._dial(stream)

    def can_send_to(self, peer: str) -> bool:
        """Return whether the peer has opened the stream for messages other than entries."""
        return (peer, MESSAGES.name) in self._writing

    def send_heartbeats(self) -> None:
        """Keep idle streams from timing out."""
        effects = self._state.effects
        effects += [Send(peer, LinkHeartbeat(channel), at_once=True) for peer, channel in self._writing]
        effects.append(SetTimer("link_heartbeat", LINK_HEARTBEAT_INTERVAL, LINK_HEARTBEAT_INTERVAL))

    # ------------------------------------------------------------ reading

    def dial_members(self) -> None:
        """Open the streams from the members that have none."""
        for peer in members(self._state.configuration):
            for channel in STREAMS:
                if peer != self._state.name and (peer, channel) not in self._heard_at:
                    self._dial((peer, channel))

    def hear(self, source: str, message: Record) -> None:
        """Put off the read timeout of the message's stream."""
        if type(message) is OpenStream or type(message) is Disconnected:
            return
        stream = source, channel_of(message, True).name
        if stream in self._heard_at:
            self._heard_at[stream] = self._state.now

    def check_read_timeouts(self) -> None:
        """Replace the streams that have been silent for too long."""
        now = self._state.now
        for stream, heard_at in tuple(self._heard_at.items()):
            if now - heard_at >= READ_TIMEOUT:
                self._dial(stream)
        left = min(self._heard_at.values(), default=now) + READ_TIMEOUT - now
        self._state.effects.append(SetTimer("read_timeout", left, left))

    def lose(self, peer: str, ending: Disconnected) -> None:
        """A stream has ended, or could not be opened."""
        stream = peer, ending.channel
        if ending.opener == peer:
            self._writing.pop(stream, None)
            return
        self._heard_at.pop(stream, None)
        self.active.pop(stream, None)
        wait = self._wait_to_dial(stream)
        if not wait:
            self._dial(stream)
            return
        if not self._failed:
            self._state.effects.append(SetTimer("dial", wait, wait))
        self._failed[stream] = None

    def dial_again(self) -> None:
        """The pause after a failure is over."""
        for stream in tuple(self._failed):
            self._dial(stream)

    def _wait_to_dial(self, stream: Stream) -> int:
        return max(0, self._dialled_at[stream] + DIAL_INTERVAL - self._state.now)

    def _dial(self, stream: Stream) -> None:
        """Close the stream if it is open, and open another unless its peer has left the cluster."""
        state = self._state
        peer, channel = stream
        self._failed.pop(stream, None)
        self.active.pop(stream, None)
        if self._heard_at.pop(stream, None) is not None:
            state.effects.append(close(peer, channel, state.name, at_once=True))
        if stream not in self._writing and peer not in members(state.configuration):
            return
        self._heard_at[stream] = self._dialled_at[stream] = state.now
        timeout = SECOND + state.settings.election_timeout_shortest  # `PeerDialTimeout`
        request = OpenStream(channel, timeout, needs_one=stream not in self._writing)
        state.effects.append(Send(peer, request, at_once=True))
