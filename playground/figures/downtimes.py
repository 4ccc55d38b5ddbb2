"""From when to when the servers' state has shown each shard to be down. Times are microseconds of true time.

Requests only sample a shard. With many shards each is asked rarely, and its outage would seem to begin with the first
request and to end with the last. So once a request has met a dead shard, these times give the duration.
"""

from __future__ import annotations

from playground.figures.diagnosis import Diagnosis
from playground.status.state import WHOLE

Part = tuple[str, bool]
"""A shard, and whether its reads or its writes are meant."""


class Downtimes:
    """The parts that are down now, each with the first of the looks in a row that have found it so."""

    def __init__(self) -> None:
        self._since: dict[Part, int] = {}

    def __bool__(self) -> bool:
        return bool(self._since)

    def look(self, diagnosis: Diagnosis, now: int) -> None:
        parts = [(shard, is_read) for is_read in (False, True) for shard in diagnosis.down_for(is_read)]
        self._since = {part: self.since(part, now) for part in parts}

    def serve(self, part: Part) -> None:
        """A request was served, so the part was up, whatever the state said."""
        if self._since:
            self._since.pop(part, None)
            self._since.pop((WHOLE, part[1]), None)

    def since(self, part: Part, now: int) -> int:
        """When the part, or the whole service, went down; `now` if it is up."""
        return min(self._since.get(part, now), self._since.get((WHOLE, part[1]), now))
