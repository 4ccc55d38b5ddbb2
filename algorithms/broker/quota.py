"""Measures a broker's replication traffic as Kafka's `ReplicationQuotaManager` does, with a `SimpleRate`.

The rate is an average over several seconds. So a broker that has been below its quota may exceed it for a moment.
"""

from __future__ import annotations

from collections import deque
from dataclasses import dataclass

from algorithms.units import SECOND

WINDOW = SECOND
"""replication.quota.window.size.seconds."""
WINDOWS = 11
"""replication.quota.window.num."""


@dataclass
class Sample:
    """The traffic of one window."""

    began_at: int
    amount: int = 0


class Quota:
    """The recent throttled traffic of one broker in one direction. Times are local microseconds."""

    def __init__(self) -> None:
        self._samples: deque[Sample] = deque(maxlen=WINDOWS)

    def record(self, amount: int, now: int) -> None:
        """Count traffic, even if the quota is exceeded already."""
        if not self._samples or now - self._samples[-1].began_at >= WINDOW:
            self._samples.append(Sample(now))
        self._samples[-1].amount += amount

    def is_exceeded(self, rate: int, now: int) -> bool:
        """Return whether the recent traffic per second is above `rate`."""
        recent = [sample for sample in self._samples if now - sample.began_at < WINDOWS * WINDOW]
        if not recent:
            return False
        elapsed = max(WINDOW, now - recent[0].began_at)
        total = sum(sample.amount for sample in recent)
        return total * SECOND > rate * elapsed
