"""What the keeper's servers and their leader send each other, through Zab's channels.

These messages are therefore in order with proposals and commits. `attempt` numbers the questions that a server asks on
behalf of connections without a session, so that the answer finds its connection.
"""

from __future__ import annotations

from algorithms.keeper.commands import Sync, Write
from algorithms.keeper.tree.acl import Credentials
from algorithms.machine import Record

# ---------------------------------------------------------------- to the leader


class Credential(Record, frozen=True):
    """One identity that a session has proved."""

    scheme: str
    id: str


class ForwardedRequest(Record, frozen=True):
    """A client's write or sync."""

    session_id: int
    xid: int
    operation: Write | Sync
    credentials: tuple[Credential, ...] = ()

    @property
    def known_as(self) -> Credentials:
        """The credentials, as ACLs are compared with them."""
        return tuple((credential.scheme, credential.id) for credential in self.credentials)


class OpenSession(Record, frozen=True):
    """Open a session for `client`. `timeout` (us) is within the server's bounds."""

    attempt: int
    client: str
    timeout: int


class Revalidate(Record, frozen=True):
    """A client has come with a session that it had at another server: is it still valid?"""

    attempt: int
    session_id: int
    password: str


class CloseSessionRequest(Record, frozen=True):
    """A client ends its session."""

    session_id: int
    xid: int


class Touched(Record, frozen=True):
    """The sessions that this server has heard since its last report."""

    session_ids: tuple[int, ...]


ToLeader = ForwardedRequest | OpenSession | Revalidate | CloseSessionRequest | Touched

# ---------------------------------------------------------------- from the leader


class Revalidated(Record, frozen=True):
    """The answer to `Revalidate`. `timeout` 0: the session has ended, or is not this client's."""

    attempt: int
    session_id: int
    timeout: int


class MovedAway(Record, frozen=True):
    """The session's client is connected to another server now."""

    session_id: int


class Synced(Record, frozen=True):
    """Everything that was proposed when the sync arrived has been committed."""

    session_id: int
    xid: int


FromLeader = Revalidated | MovedAway | Synced
