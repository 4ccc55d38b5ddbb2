"""What one server of the keeper knows, and the few ways in which it acts on the world.

The tree results from what Zab delivers. Apart from Zab's records, only the number of lives and the resources that locks
protect are on disk. When a server loses its leader, all its connections end, and the clients connect again.
"""

from __future__ import annotations

from collections import deque
from typing import NamedTuple

from algorithms.channels.channels import Channels
from algorithms.keeper.forwarding import Credential
from algorithms.keeper.messages import ClientRequest, Gone
from algorithms.keeper.request_processor import RequestProcessor
from algorithms.keeper.resource import Resources
from algorithms.keeper.settings import KeeperSettings
from algorithms.keeper.tree.acl import Credentials, address_of
from algorithms.keeper.tree.data_tree import DataTree
from algorithms.keeper.txns import Body, Txn
from algorithms.keeper.watches import Watches
from algorithms.keeper.zab.application import Application
from algorithms.keeper.zab.machine import Zab
from algorithms.keeper.zxid import Zxid
from algorithms.machine import Effect, Explaining, Record, SetTimer

# ---------------------------------------------------------------- clients


class Waiting(NamedTuple):
    """A request without a reply. `forwarded` requests are the leader's; the others wait for one before them."""

    request: ClientRequest
    forwarded: bool


class Connection:
    """A client's connection.

    `session_id` is 0 until the client has a session, and negative for one that only this read-only server knows.
    Replies leave in the order of the requests, so a read waits for the writes before it (Hunt, Konar, Junqueira, Reed
    2010, 2.3: FIFO client order).
    """

    __slots__ = (
        "attempt", "client", "credentials", "handle", "peer", "read_only", "session_id", "timeout", "waiting",
    )  # fmt: skip

    def __init__(self, peer: str, handle: int, client: str) -> None:
        self.peer = peer
        self.handle = handle
        self.client = client
        self.session_id = 0
        self.timeout = 0
        self.read_only = False
        self.attempt = 0
        """The number of the question to the leader on which the connection depends; 0 if there is none."""
        self.credentials: dict[Credential, None] = {Credential("ip", address_of(peer)): None}
        self.waiting: deque[Waiting] = deque()

    @property
    def known_as(self) -> Credentials:
        """The session's credentials, as ACLs are compared with them."""
        return tuple((credential.scheme, credential.id) for credential in self.credentials)


class Late(NamedTuple):
    """A request that arrived while `max_in_flight` requests were under way."""

    connection: Connection
    request: ClientRequest


# ---------------------------------------------------------------- the leader


class SessionTracker:
    """When each session expires, and at which server its client is. Times in us, by the leader's clock.

    Only the leader lets a session expire. A new leader cannot know what the last one had heard, so it gives every
    session its whole timeout again; without a quorum there is no leader, and nobody expires.
    """

    def __init__(self, epoch: int) -> None:
        self._epoch = epoch
        self._count = 0
        self._timeouts: dict[int, int] = {}
        self.expires_at: dict[int, int] = {}
        self.owner: dict[int, str] = {}
        """The server to which the session's client is connected."""

    def new_id(self) -> int:
        """A session id that no leader has used before."""
        self._count += 1
        return (self._epoch << 32) | self._count

    def begin(self, session_id: int, timeout: int, now: int, owner: str = "") -> None:
        """Start tracking the session's timeout."""
        self._timeouts[session_id] = timeout
        self.expires_at[session_id] = now + timeout
        if owner:
            self.owner[session_id] = owner

    def touch(self, session_id: int, now: int) -> None:
        """The client was heard: its timeout starts again."""
        timeout = self._timeouts.get(session_id)
        if timeout is not None:
            self.expires_at[session_id] = now + timeout

    def end(self, session_id: int) -> None:
        """Stop tracking the session."""
        for table in (self._timeouts, self.expires_at, self.owner):
            table.pop(session_id, None)

    def due(self, now: int) -> tuple[int, ...]:
        """The expired sessions, in the order of their ids.

        No session gets more than its timeout, even if the clock was set back.
        """
        for session_id, timeout in self._timeouts.items():
            if self.expires_at[session_id] - now > timeout:
                self.expires_at[session_id] = now + timeout
        return tuple(sorted(session_id for session_id, at in self.expires_at.items() if at <= now))

    def next_expiry(self) -> int | None:
        """When the next session expires; None without sessions."""
        return min(self.expires_at.values(), default=None)


class Leadership:
    """What a server knows only while it leads."""

    __slots__ = ("cleaning", "processor", "syncs", "tracker")

    def __init__(self, tree: DataTree, epoch: int) -> None:
        self.processor = RequestProcessor(tree)
        self.tracker = SessionTracker(epoch)
        self.syncs: list[tuple[Zxid, str, int, int]] = []
        """Pending syncs: the zxid to wait for, then the server, the session and the xid to answer."""
        self.cleaning = False
        """Whether the timer for containers and TTL znodes is set."""


# ---------------------------------------------------------------- the whole


class State(Explaining):
    """One server."""

    expiry_phase: int | None = None
    """If sessions expire only once a tick, as in ZooKeeper's `ExpiryQueue`: one such instant (us)."""

    def __init__(
        self, name: str, ensemble: tuple[str, ...], settings: KeeperSettings, application: Application
    ) -> None:
        self.name = name
        self.ensemble = ensemble
        self.settings = settings
        self.tree = DataTree(settings.system_znodes)
        self.zab = Zab(name, ensemble, settings, application)
        self.channels = Channels(name, label="client")
        self.connections: dict[tuple[str, int], Connection] = {}
        self.by_session: dict[int, Connection] = {}
        self.attempts = 0
        """The number of the last question to the leader. Numbers are unique across lives."""
        self.looking_since = 0
        """When this server last lost its leader, or booted (its own clock)."""
        self.watches = Watches()
        self.late: list[Late] = []
        self.in_flight = 0
        """Requests that the leader has not answered yet."""
        self.touched: dict[int, None] = {}
        """Sessions heard here since the last report to the leader."""
        self.leadership: Leadership | None = None
        self.local_sessions = 0
        self.resources = Resources(settings.fencing)
        self.has_stopped = False
        """Whether the server has shut down. It ignores all events until its process ends."""
        # The turn under way.
        self.now = 0
        self.clock = 0
        """The wall clock (us), for the times of znodes. Sessions are timed by `now`, the monotonic one."""
        self.effects: list[Effect] = []

    @property
    def serves_reads(self) -> bool:
        """Whether this is a read-only server: without a leader for a tick, so not during a usual election."""
        alone = self.now - self.looking_since >= self.settings.tick_time
        return self.settings.read_only_mode and self.zab.state.role == "looking" and alone

    def expiry_after(self, at: int) -> int:
        """When the leader ends a session whose timeout runs out `at` this time."""
        return at if self.expiry_phase is None else at + (self.expiry_phase - at) % self.settings.tick_time

    # ------------------------------------------------------------ acting

    def set_timer(self, name: str, wait: int) -> None:
        """Set the timer `keeper NAME`, in us."""
        self.effects.append(SetTimer(f"keeper {name}", wait, wait))

    def send(self, connection: Connection, message: Record) -> None:
        """Send to a client, without waiting for our disk: what a client hears is committed, or changes nothing."""
        self.channels.send(connection.peer, connection.handle, message, at_once=True)

    def broadcast(self, session_id: int, xid: int, server: str, body: Body) -> None:
        """As the leader, propose a transaction. Its leadership may end with that (see `Zab.broadcast`)."""
        assert self.leadership is not None, f"{self.name} broadcasts without leading"
        zxid = self.zab.broadcast(Txn(session_id, xid, self.clock, server, body))
        if zxid is not None and self.leadership is not None:
            self.leadership.processor.proposed(zxid)

    # ------------------------------------------------------------ connections

    def asking(self, attempt: int) -> Connection | None:
        """The connection for which the leader was asked question number `attempt`."""
        return next(
            (connection for connection in self.connections.values() if attempt and connection.attempt == attempt), None
        )

    def forget(self, connection: Connection) -> None:
        """Drop everything that belongs to a connection that has ended."""
        self.connections.pop((connection.peer, connection.handle), None)
        self.in_flight -= sum(request.forwarded for request in connection.waiting)
        connection.waiting.clear()
        self.late = [entry for entry in self.late if entry.connection is not connection]
        if self.by_session.get(connection.session_id) is connection:
            del self.by_session[connection.session_id]
            self.watches.forget(connection.session_id)

    def dismiss(self, connection: Connection, why: str) -> None:
        """Close a client's connection. Does nothing if it has ended: a single request can end a leadership, and with it
        every connection."""
        if (connection.peer, connection.handle) in self.connections:
            self.send(connection, Gone(why))
            self.forget(connection)
