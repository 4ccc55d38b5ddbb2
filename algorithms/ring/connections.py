"""Cassandra's TCP connections: which message takes which, and how a server opens one again (`OutboundConnection`).

A connection between servers carries messages one way only, so an answer needs the other server's connection.
"""

from __future__ import annotations

from algorithms.connections import Channel, close
from algorithms.machine import Effect, Record, Send
from algorithms.ring.messages import (
    Ack,
    ClientAck,
    Fetch,
    Fetched,
    GossipShutdown,
    NodeUp,
    Ping,
    PingRequest,
    Reconnect,
    Reconnected,
    RingResponse,
    Store,
    Stored,
)
from algorithms.ring.state import State
from algorithms.units import SECOND

CONNECT_TIMEOUT = 2 * SECOND
"""internode_tcp_connect_timeout"""
USER_TIMEOUT = 30 * SECOND
"""internode_tcp_user_timeout"""
RETRY_PAUSE = SECOND
"""Between two attempts to connect (`retryRateMillis`)."""
REQUEST_TIMEOUT = 10 * SECOND
"""request_timeout, after which an echo expires."""
TIMER = "reconnect"

NATIVE = Channel("native")
"""From a client to a server."""
NATIVE_REPLY = Channel("native", is_reply=True)
URGENT = Channel("urgent", connect_timeout=CONNECT_TIMEOUT, user_timeout=USER_TIMEOUT)
SMALL = Channel("small", connect_timeout=CONNECT_TIMEOUT, user_timeout=USER_TIMEOUT)
RANGES = Channel("ranges", connect_timeout=CONNECT_TIMEOUT, user_timeout=USER_TIMEOUT)
"""For repairs and changes of members, in place of Cassandra's streams. Their rules repeat lost messages themselves."""

QUEUED: dict[type[Record], Channel] = {
    **dict.fromkeys((Ping, PingRequest, Ack, GossipShutdown, NodeUp), URGENT),
    **dict.fromkeys((Store, Stored, Fetch, Fetched), SMALL),
}
"""The messages between servers that wait for a broken connection."""
BY_NAME = {URGENT.name: URGENT, SMALL.name: SMALL}
TO_CLIENTS: dict[type[Record], Channel] = dict.fromkeys((RingResponse, ClientAck, NodeUp), NATIVE_REPLY)


def channel_of(message: Record, is_between_servers: bool) -> Channel:
    """See `ChannelOf`."""
    if not is_between_servers:
        return TO_CLIENTS.get(type(message), NATIVE)
    if type(message) is Reconnect:
        return BY_NAME[message.channel]
    if type(message) is Reconnected:
        return Channel(message.channel, is_reply=True)
    return QUEUED.get(type(message), RANGES)


class Outbound:
    """The connections that one server opens. It tries to mend a broken one for as long as messages wait for it."""

    def __init__(self, state: State) -> None:
        self._state = state
        self.broken: dict[tuple[str, str], list[tuple[int, Send]]] = {}
        """By peer and channel: the waiting messages, each after the time at which it expires."""

    def hold_back(self, effects: list[Effect]) -> list[Effect]:
        """The effects of a turn without the messages that have to wait. The first of those starts an attempt."""
        passed: list[Effect] = []
        for effect in effects:
            if type(effect) is Send and (channel := QUEUED.get(type(effect.message))):
                waiting = self.broken.get((effect.target, channel.name))
                if waiting is not None:
                    if not waiting:
                        passed.append(Send(effect.target, Reconnect(channel.name), at_once=True))
                    waiting.append((self._state.now + self._lifetime(effect.message), effect))
                    self._drop_expired(waiting)
                    continue
            passed.append(effect)
        return passed

    def _lifetime(self, message: Record) -> int:
        settings = self._state.settings
        if isinstance(message, Fetch | Fetched):
            return settings.read_timeout or settings.operation_timeout
        return settings.operation_timeout if isinstance(message, Store | Stored) else REQUEST_TIMEOUT

    def _drop_expired(self, waiting: list[tuple[int, Send]]) -> None:
        """Keep the queue short. An expired message behind one that lives longer stays until `connected`."""
        while waiting and waiting[0][0] < self._state.now:
            del waiting[0]

    def ended(self, peer: str, channel: str) -> None:
        """A connection has ended, or an attempt has failed."""
        if channel not in BY_NAME:
            return
        waiting = self.broken.setdefault((peer, channel), [])
        self._drop_expired(waiting)
        if waiting:
            self._state.set_timer(f"{TIMER} {peer} {channel}", RETRY_PAUSE)

    def retry(self, peer: str, channel: str) -> None:
        """The pause after a failed attempt is over."""
        self._state.send_at_once(peer, Reconnect(channel))

    def connected(self, peer: str, channel: str) -> None:
        """Send the messages that have not expired."""
        waiting = self.broken.pop((peer, channel), [])
        self._state.effects += [send for expires_at, send in waiting if expires_at >= self._state.now]

    def interrupt(self, peer: str) -> None:
        """Close the connections to a dead peer (`interruptOutbound`). New ones are free of TCP's long back-off."""
        for channel in (URGENT, SMALL, RANGES):
            if (peer, channel.name) not in self.broken:
                self._state.effects.append(close(peer, channel.name, self._state.name, at_once=True))
                self.ended(peer, channel.name)
