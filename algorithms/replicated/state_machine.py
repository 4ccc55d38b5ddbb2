"""The replicated state machine: a store, and the table of client sessions.

It is deterministic: its state depends on nothing but the entries applied so far (Raft, section 2; dissertation 6.3).
"""

from __future__ import annotations

from typing import Literal

from algorithms import kv
from algorithms.machine import Record
from algorithms.replicated.messages import ClientCommand, Session
from algorithms.replicated.sessions import Sessions


class Applied(Record, frozen=True):
    """The outcome of a command. `over` is a late copy whose client has its answer, or has given up."""

    status: Literal["ok", "session_expired", "over"]
    value: kv.Value = None


class Contents(Record, frozen=True):
    """The whole state machine as a value, for snapshots."""

    store: kv.Pairs = kv.Pairs()
    sessions: tuple[Session, ...] = ()
    expired_sessions: tuple[str, ...] = ()
    """Clients whose session has expired. A late copy of their first command must not open a new one."""
    carried: str = ""
    """The state of the machine that carries the consensus, as text in its own format."""


class StateMachine:
    """Applies each command once, however many times it is in the log.

    A machine that carries a consensus for records of its own overrides `carry`, `contents` and `restore`.
    """

    def __init__(self, max_sessions: int) -> None:
        self.store = kv.Store()
        self.sessions = Sessions(max_sessions)

    def apply(self, command: ClientCommand, index: int) -> Applied:
        sessions = self.sessions
        client_id = command.client_id
        sequence = command.sequence
        if sessions.has_expired(client_id):
            return Applied("session_expired")
        sessions.use(client_id, command.first_unanswered, index)
        if sessions.is_over(client_id, sequence):
            return Applied("over")
        if not sessions.was_applied(client_id, sequence):
            sessions.remember(client_id, sequence, self.store.apply(command.command))
        return Applied("ok", sessions.result(client_id, sequence))

    def carry(self, record: Record, index: int) -> None:
        """Apply the record of the carrying machine at `index`."""
        raise AssertionError(f"no machine carries this log, but it has {record} at {index}")

    def contents(self) -> Contents:
        """The whole state."""
        return Contents(self.store.snapshot(), self.sessions.snapshot(), self.sessions.expired())

    def restore(self, contents: Contents) -> None:
        """Take over what `contents()` returned."""
        self.store.restore(contents.store)
        self.sessions.restore(contents.sessions, contents.expired_sessions)
