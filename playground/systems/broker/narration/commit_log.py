"""Records when the members of a consumer group could not commit their offsets. Times are microseconds of true time."""

from collections import deque
from dataclasses import dataclass, field

from playground.health import MOST_ENTRIES, CommitStall

SHORTEST_STALL = 1_000_000
"""Commits must be pending or keep failing for this long. One that a rebalance rejects is not a stall."""


@dataclass
class _Attempts:
    """A member's commits since its last successful one."""

    since: int
    blocked_until: int
    """When the latest of them failed."""
    pending: dict[int, int] = field(default_factory=dict)
    """By request id: when each unanswered one was sent."""

    def is_stalled(self, now: int) -> bool:
        is_overdue = any(now - sent_at >= SHORTEST_STALL for sent_at in self.pending.values())
        return is_overdue or self.blocked_until - self.since >= SHORTEST_STALL


class CommitLog:
    """The stalled commits of one group, as its members saw them."""

    def __init__(self) -> None:
        self._attempts: dict[str, _Attempts] = {}
        self._ended: deque[CommitStall] = deque(maxlen=MOST_ENTRIES)

    def begin(self, member: str, request_id: int, now: int) -> None:
        """Record that a member sends a commit."""
        attempts = self._attempts.setdefault(member, _Attempts(now, now))
        attempts.pending[request_id] = now

    def take_result(self, member: str, request_id: int, now: int, *, is_success: bool) -> None:
        """Record the result of one of a member's requests, which is ignored unless it is a commit."""
        attempts = self._attempts.get(member)
        if attempts is None or request_id not in attempts.pending:
            return
        if is_success:
            self.end(member, now)
        else:
            del attempts.pending[request_id]
            attempts.blocked_until = now

    def end(self, member: str, now: int) -> None:
        """Record that a member has committed, or no longer has the same partitions to commit for."""
        attempts = self._attempts.pop(member, None)
        if attempts is not None and attempts.is_stalled(now):
            self._ended.append(CommitStall(member, attempts.since, now, is_open=False))

    def stalls(self, now: int) -> list[CommitStall]:
        """Return the stalls so far, including those that have not ended."""
        stalls = list(self._ended)
        for member, attempts in self._attempts.items():
            if attempts.is_stalled(now):
                stalls.append(CommitStall(member, attempts.since, now, is_open=True))
        return stalls
