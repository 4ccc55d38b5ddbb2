"""What can be said of an `Unknown` outcome to a person, beyond the answer that the client has to give.

A client reports the last error that it has met, which need not be the reason for its doubt. It also cannot rule out
that the network has duplicated a request which every server has refused. The world knows whether it has. A machine
must not act on that knowledge, so the better account travels beside the answer, and only to a caller outside.
"""

from __future__ import annotations

from algorithms.machine import Failed, Unknown

MOST_KEPT = 64
"""Nobody takes the accounts of a gateway's requests."""


class TurnedAway(Failed, frozen=True):
    """Every try was refused, if only for the moment, and the network has duplicated none."""


class Declined(Unknown, frozen=True):
    """A server has refused a change of members. Only a duplicate, or a try without an answer, could still make it."""


class Hindsight:
    """The accounts of a client's latest requests. The world looks for them in a machine's attribute `hindsight`."""

    def __init__(self) -> None:
        self._accounts: dict[int, TurnedAway | Unknown] = {}

    def keep(self, request_id: int, account: TurnedAway | Unknown) -> None:
        """Call this in the turn that answers the request."""
        if request_id < 0:  # The operations of a workload have no caller.
            return
        self._accounts[request_id] = account
        if len(self._accounts) > MOST_KEPT:
            del self._accounts[next(iter(self._accounts))]

    def outcome(self, request_id: int, answer: Unknown, has_duplicates: bool) -> TurnedAway | Unknown:
        """The best account of a request that the client has ended with this `answer`."""
        account = self._accounts.pop(request_id, answer)
        if isinstance(account, TurnedAway) and has_duplicates:
            return Unknown(f"{account.reason}, but the network has duplicated requests of this client")
        return account
