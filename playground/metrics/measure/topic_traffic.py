"""Tracks which topics have traffic.

Outages are measured from requests. A topic without traffic has no requests that could show its downtime, so that is
taken from the state of the servers instead.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable
from dataclasses import dataclass, field

STEADY_REQUESTS = 50
"""The number of requests from steps or programs from which a topic counts as having traffic, as under a workload."""


@dataclass
class TopicTraffic:
    """The topics of one service, and the requests that clients have sent to them."""

    topics: dict[str, str] = field(default_factory=dict)
    """The topic of each shard. A system without topics maps its shards to the empty string."""
    _of_workload: dict[str, None] = field(default_factory=dict)
    _submitted: Counter[str] = field(default_factory=Counter)

    def add(self, shards: Iterable[str], *, is_from_workload: bool) -> None:
        """Record a request that needs these shards."""
        for shard in shards:
            topic = self.topics.get(shard, "")
            if is_from_workload:
                self._of_workload[topic] = None
            else:
                self._submitted[topic] += 1

    def is_idle(self, shard: str) -> bool:
        """Return whether the shard belongs to a topic without traffic."""
        topic = self.topics.get(shard, "")
        return bool(topic) and topic not in self._of_workload and self._submitted[topic] < STEADY_REQUESTS
