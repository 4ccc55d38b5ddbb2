"""A connection as its opener sees it: the handshake, and the waits between attempts (ClusterConnectionStates)."""

from __future__ import annotations

from enum import IntEnum

from algorithms.broker.client.backoff import backoff_timer
from algorithms.broker.messages import ApiVersionsRequest
from algorithms.broker.tcp.channels import SETUP_TIMEOUT
from algorithms.connections import close
from algorithms.machine import CancelTimer, Effect, Send
from algorithms.units import SECOND

LONGEST_SETUP_TIMEOUT = 30 * SECOND
"""socket.connection.setup.timeout.max.ms"""


class Status(IntEnum):
    """In the order in which a client prefers brokers (NetworkClient.leastLoadedNode)."""

    READY = 0
    CONNECTING = 1
    CLOSED = 2
    BACKING_OFF = 3


class Connection:
    """Its timer `connection CHANNEL PEER` ends an attempt to connect, or the back-off after a failure."""

    def __init__(self, opener: str, peer: str, channel: str, backoff: tuple[int, int]) -> None:
        self.opener = opener
        self.peer = peer
        self.channel = channel
        self.status = Status.CLOSED
        self.failures = 0
        """How often it has ended since it was last ready."""
        self._backoff = backoff
        """The first wait and the longest (us)."""
        self._timer = f"connection {channel} {peer}"
        self._attempts = 0
        """The handshakes of this life, which are numbered from 1."""
        self._failed_attempts = 0

    def ready(self, effects: list[Effect]) -> bool:
        """Whether a request can leave now. If not, connect as soon as that is allowed (NetworkClient.ready)."""
        if self.status is Status.CLOSED:
            self.status = Status.CONNECTING
            self._attempts += 1
            effects.append(Send(self.peer, ApiVersionsRequest(self.opener, self._attempts, self.channel)))
            effects.append(backoff_timer(self._timer, SETUP_TIMEOUT, LONGEST_SETUP_TIMEOUT, self._failed_attempts))
        return self.status is Status.READY

    def connected(self, effects: list[Effect]) -> None:
        """The peer has answered the handshake."""
        if self.status is Status.CONNECTING:
            self.status = Status.READY
            self.failures = self._failed_attempts = 0
            effects.append(CancelTimer(self._timer))

    def close(self, effects: list[Effect]) -> None:
        """End it, if the peer has not done so, and back off."""
        if self.status is Status.CONNECTING:
            self._failed_attempts += 1
        if self.peer != self.opener:
            effects.append(close(self.peer, self.channel, self.opener))
        effects.append(backoff_timer(self._timer, *self._backoff, self.failures))
        self.status = Status.BACKING_OFF
        self.failures += 1

    def end_backoff(self) -> bool:
        """Allow the next attempt. Returns False if it was not backing off, so that its timer means a timeout."""
        if self.status is not Status.BACKING_OFF:
            return False
        self.status = Status.CLOSED
        return True
