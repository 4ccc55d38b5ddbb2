"""What a server does so that a change of members is attempted once, and its client learns the outcome for certain.

A command for the store has a session for that (dissertation 6.3). A change has none, because it may end without an
entry in the log. So the server remembers the changes that it has ended, as long as it lives.
"""

from __future__ import annotations

from collections.abc import Iterable

from algorithms.replicated.server import Caller, Server

CLIENT_TIMEOUT = 950_000
"""A client with the default `change_try_timeout` tries another server a little later than this (us)."""


class PendingChange:
    """The request for a change that a leader is working on."""

    __slots__ = ("_first_round", "_reassure_at", "caller", "tries")

    def __init__(self, server: Server, caller: Caller) -> None:
        assert server.leading is not None, f"{server.name} does not lead"
        self.caller = caller
        self.tries = 1
        """How many tries of the request have arrived."""
        self._first_round = server.leading.round
        self._reassure_at = server.now + CLIENT_TIMEOUT

    def reassure(self, server: Server, rounds: Iterable[int]) -> None:
        """Ask the client to wait on while a new server is silent. `rounds` are the last that each new one has answered.

        The client would send tries to other servers, and could never rule out that an unanswered one is carried out.
        """
        is_last_heartbeat = server.now + server.settings.heartbeat_interval > self._reassure_at
        if is_last_heartbeat and any(peer_round <= self._first_round for peer_round in rounds):
            self._reassure_at = server.now + CLIENT_TIMEOUT // 2  # Then one may be lost.
            server.reply(self.caller, "in_progress")


def answer_done(server: Server, caller: Caller) -> None:
    """Answer that the change is made."""
    server.changes_done[caller.client_id] = max(caller.sequence, server.changes_done.get(caller.client_id, 0))
    server.reply(caller, "ok")


def answer_given_up(server: Server, change: PendingChange, reason: str) -> None:
    """Refuse each try that has waited for the change. Its client is certain only when none is unanswered."""
    server.changes_given_up[change.caller.client_id, change.caller.sequence] = reason
    for _ in range(change.tries):
        server.refuse(change.caller, reason)


def answer_if_late(server: Server, caller: Caller) -> bool:
    """Answer a try of a change that has ended, or that a later one has replaced. Returns whether it was one."""
    done = server.changes_done.get(caller.client_id, -1)
    reason = server.changes_given_up.get((caller.client_id, caller.sequence))
    if caller.sequence > done and reason is None:
        return False
    if caller.sequence == done:
        server.reply(caller, "ok")
    else:
        server.refuse(caller, reason or "a later change of this client is done")
    return True
