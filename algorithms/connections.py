"""What a machine knows of TCP, in a cluster that has it (`nodes/tcp`).

A service says on which `Channel` each of its messages travels. The first `Send` opens the connection. From then on its
messages arrive once and in order, however late, or else the connection ends. A machine learns of that end by receiving
`Disconnected`, and brings it about with `close`. When to connect again, and what to repeat, is up to the machine.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Literal, final

from algorithms.machine import Record, Send


@final
class Channel(Record, frozen=True):
    """One of the connections that a node can open to another. A lost packet holds up only its own connection."""

    name: str
    is_reply: bool = False
    """Whether the message uses the connection that its target has opened. Without one, it is lost."""
    connect_timeout: int = 0
    """When an attempt to connect is given up (us). With 0, that is left to Linux."""
    user_timeout: int = 0
    """How long the opener's data may stay unacknowledged (us), as with TCP_USER_TIMEOUT. With 0, about 15 minutes."""
    mutes: bool = False
    """Whether the receiver of this message reads no further one from the connection until it has replied."""


ChannelOf = Callable[[Record, bool], Channel]
"""Gives the channel of a message. The flag says whether it goes from a server to a server. It must be picklable."""

Cause = Literal["closed", "reset", "refused", "timed out"]


@final
class Disconnected(Record, frozen=True):
    """The connection that `opener` has opened on `channel` has ended, or could not be made.

    It seems to come from the other node. Messages that were sent before may or may not have arrived, unless the
    connection was refused.
    """

    channel: str
    opener: str
    cause: Cause = "closed"


def close(peer: str, channel: str, opener: str, at_once: bool = False) -> Send:
    """The effect that closes a connection, if it is open. Nothing more is received from it, not even `Disconnected`.

    The operating system still tries to deliver what was sent, so that may arrive after the next connection's messages.
    """
    return Send(peer, Disconnected(channel, opener), at_once)
