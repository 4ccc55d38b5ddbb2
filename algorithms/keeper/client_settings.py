"""The settings of a keeper's client. Times are microseconds."""

from __future__ import annotations

from algorithms.machine import Microseconds, Record


class KeeperClientSettings(Record, frozen=True):
    """The defaults survive one leader election without losing the session."""

    session_timeout: Microseconds = 1_200_000
    """The session timeout that the client requests. It pings when it has sent nothing for a third of the timeout, and
    looks for another server when it has received nothing for two thirds."""
    connect_timeout: Microseconds = 200_000
    """How long a server may take to accept the connection before the client tries the next one. With 0, it is the
    session timeout divided by the number of servers."""
    request_timeout: Microseconds = 4_000_000
    """How long an operation may wait for a connection and a response."""
    backoff_shortest: Microseconds = 20_000
    """The minimum backoff before the client tries the next server."""
    backoff_longest: Microseconds = 60_000
    """The maximum backoff before the client tries the next server. The range keeps clients from reconnecting all at
    once."""
    server: str = ""
    """The server at which the client opens its first session, however long that takes. It moves to another one when it
    loses the connection. By default each client starts with a different server, and does not wait for it."""
    can_be_read_only: bool = False
    """Accept a server without a quorum, for reads (canBeReadOnly)."""
    lock_wait: Microseconds = 30_000_000
    """How long a recipe may wait for its turn."""
    checks_before_guarded_write: bool = True
    """A client that knows its session to be lost does not write under its lock. A paused client cannot know, which is
    why there are fencing tokens."""
    resource_node: str = ""
    """The node that has the resources which locks protect; by default the first."""
    connect_on_demand: bool = False
    """Open the session with the first request and not at the start, so that an idle client has none."""
