"""What a leader has really heard since its election, kept apart from the leader's own count.

A read that bypasses the log needs proof that its server still leads (dissertation 6.4). A wrong proof does harm only if
a successor has been elected just then, so the proof is checked for every read.
"""

from collections import deque

from algorithms.replicated.server import Server

Electorates = list[tuple[tuple[str, ...], int]]
"""Groups of servers, each with the number of them that a decision needs."""

REMEMBERED = 1_024
"""Heartbeat rounds. A lease ends long before that many have begun."""


class Tenure:
    """One leadership of one server."""

    def __init__(self, state: Server) -> None:
        self.leading = state.leading
        self.acknowledged: dict[str, int] = {}
        """By follower: the highest index that it has acknowledged."""
        self.has_handed_over = False
        """Whether another server was told to campaign. It then disregards the lease."""
        self._round = 0
        self._began: deque[tuple[int, int]] = deque(maxlen=REMEMBERED)
        """Heartbeat rounds, each with the local time at which it began."""
        self._answered: dict[str, int] = {}
        self.reads: dict[tuple[str, int], tuple[int, int]] = {}
        """By client and sequence: the last round before the read arrived, and how many copies of it are unanswered."""
        self.electorates: Electorates = []
        """As they were before this turn, which may answer a read and then change the members."""

    def follow(self, state: Server) -> None:
        """Note the heartbeat rounds that a turn has begun."""
        if self.leading is not None and self.leading.round > self._round:
            self._began.append((self._round + 1, state.now))
            self._round = self.leading.round

    def hear(self, follower: str, round: int) -> None:
        """A follower has answered this heartbeat round."""
        if round > self._answered.get(follower, 0):
            self._answered[follower] = round

    def take_read(self, identity: tuple[str, int]) -> None:
        before, copies = self.reads.get(identity, (self._round, 0))
        self.reads[identity] = before, copies + 1

    def lacks_proof(self, identity: tuple[str, int], state: Server, electorates: Electorates) -> bool:
        """Forget a read that is being answered. Returns whether nothing shows that the server led after it arrived."""
        before, copies = self.reads.pop(identity)
        if copies > 1:
            self.reads[identity] = before, copies - 1
        confirmed = self._confirmed(state.name, electorates)
        if self.electorates != electorates:
            confirmed = max(confirmed, self._confirmed(state.name, self.electorates))
        return confirmed <= before and not self._has_lease(state, confirmed)

    def _confirmed(self, leader: str, electorates: Electorates) -> int:
        rounds = {**self._answered, leader: self._round}
        confirmed = []
        for group, needed in electorates:
            reached = sorted([rounds.get(name, 0) for name in group])
            confirmed.append(reached[-needed] if needed <= len(reached) else 0)
        return min(confirmed, default=0)

    def _has_lease(self, state: Server, confirmed: int) -> bool:
        settings = state.settings
        if settings.reads != "lease" or self.has_handed_over:
            return False
        lasts = settings.election_timeout_shortest - settings.lease_drift_bound
        is_valid = (round <= confirmed and state.now - began < lasts for round, began in reversed(self._began))
        return settings.lease_clock == "wall" or any(is_valid)
