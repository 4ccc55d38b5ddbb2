"""Why requests were slow, and why they failed. Times are microseconds of true time.

A request may time out long after the fault that it met has ended, and under another. So each one is put down to what
the servers' state showed when it first was in trouble.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Reversible

from playground.figures.diagnosis import Diagnosis
from playground.figures.requests import End, OpenRequest
from playground.status.state import WHOLE


class Setbacks:
    """Counts the troubled requests of one service by cause. That of an outage is left to the outage."""

    def __init__(self, patience: int) -> None:
        self._patience = patience
        self._overdue: dict[tuple[str, int], str] = {}
        """The causes of the open requests, by client and number."""
        self._slow: Counter[str] = Counter()
        self._failed: Counter[str] = Counter()
        self.unexplained: list[OpenRequest] = []
        """The requests that have failed before any look found them overdue."""

    def look(self, diagnosis: Diagnosis, under_way: Reversible[OpenRequest], now: int) -> None:
        """Explain the requests that have got into trouble since the last look. `under_way` has the oldest first."""
        self._failed.update(_cause_of(request, diagnosis) for request in self.unexplained)
        self.unexplained.clear()
        for request in reversed(under_way):
            if (request.client, request.number) in self._overdue:
                break
            if now - request.began >= self._patience:
                self._overdue[request.client, request.number] = _cause_of(request, diagnosis)

    def end(self, request: OpenRequest, end: End) -> None:
        has_failed = end is End.FAILED or end is End.UNKNOWN
        cause = self._overdue.pop((request.client, request.number), None)
        if cause is not None:
            counts = self._failed if has_failed else self._slow
            counts[cause] += 1
        elif has_failed:
            self.unexplained.append(request)

    @property
    def why_slow(self) -> str:
        """The cause for most of the requests that were served late, or still wait; empty if they have none."""
        counts = self._slow + Counter(self._overdue.values())
        return max(counts, key=counts.__getitem__, default="")

    @property
    def why_failed(self) -> str:
        """The same for the requests that have failed."""
        return max(self._failed, key=self._failed.__getitem__, default="")


def _cause_of(request: OpenRequest, diagnosis: Diagnosis) -> str:
    symptom = diagnosis.of_shard(next(iter(request.shards), WHOLE), request.is_read, [request.client])
    return "" if symptom.is_down else symptom.cause
