"""What each real client has gone through, as far as its requests show it. None of this is part of a run's history."""

from __future__ import annotations

from collections.abc import Hashable, Sequence

MOST_CLIENTS = 200
"""Of one gateway. Further ones are counted together."""
OTHERS, UNNAMED = "other clients", "unnamed clients"
MOST_SUBJECTS = 10_000
"""How many things one client can be known to wait for."""
BUSY = 1_000_000
"""A client that has had a reply this recently is taken to be held up when its connection breaks (us)."""


class Experience:
    """The requests of one client. Each is about some subjects: its kind, or its kind on certain partitions.

    A request is a retry if the last one about one of its subjects has failed. A stall lasts from a request until the
    first success for its subject.
    """

    def __init__(self) -> None:
        self.requests = self.failures = self.retries = self.broken_connections = self.longest_stall = 0
        self._failed: dict[Hashable, None] = {}
        self._stalled_since: dict[Hashable, int] = {}

    def begin(self, subjects: Sequence[Hashable]) -> None:
        """A request has arrived."""
        self.requests += 1
        if self._failed and (again := [each for each in subjects if each in self._failed]):
            self.retries += 1
            for each in again:
                self._failed.pop(each, None)

    def fail(self, subjects: Sequence[Hashable], began: int) -> None:
        """A request has ended with an error that is the cluster's fault, or without a reply."""
        self.failures += 1
        if len(self._failed) < MOST_SUBJECTS:
            self._failed.update(dict.fromkeys(subjects))
        self.hold_up(subjects, began)

    def hold_up(self, subjects: Sequence[Hashable], since: int) -> None:
        """The client cannot go on with these subjects."""
        for each in subjects if len(self._stalled_since) < MOST_SUBJECTS else ():
            self._stalled_since.setdefault(each, since)

    def succeed(self, subjects: Sequence[Hashable], began: int, now: int, usual_wait: int | None) -> None:
        """A request has its reply. `usual_wait` is no part of a stall; if it is None, nothing is."""
        for each in subjects if self._stalled_since else ():
            began = min(began, self._stalled_since.pop(each, began))
        if usual_wait is not None and now - began - usual_wait > self.longest_stall:
            self.longest_stall = now - began - usual_wait


class Experiences(dict[str, Experience]):
    """By the name of the client."""

    def __missing__(self, name: str) -> Experience:
        return self.setdefault(name if len(self) < MOST_CLIENTS else OTHERS, Experience())
