"""From when to when the servers could not serve each shard, whether or not a client asked. Times are microseconds.

Requests only sample a shard. With many shards each is asked rarely, so its outage would seem to begin with the first
request and to end with the last, and some shards would seem to have none.
"""

from collections import deque
from collections.abc import Iterator

from playground.health import WHOLE
from playground.record import Diagnosis, Interval, Part

MOST_INTERVALS = 5_000


class DownShards:
    """Give `follow` each new diagnosis. A time of less than `slow_threshold` does not count."""

    def __init__(self, slow_threshold: int) -> None:
        self._slow_threshold = slow_threshold
        self.since: dict[Part, int] = {}
        """The parts that are down now."""
        self.noticed: dict[Part, int] = {}
        """For those parts: the first turn of a client since they went down."""
        self.clients_seen_at = 0
        """An outage needs clients, so it begins no sooner than it is `noticed`, and ends no later than this."""
        self._shard_count = 0
        self._ended: deque[Interval] = deque(maxlen=MOST_INTERVALS)

    def follow(self, diagnosis: Diagnosis, now: int) -> None:
        down: dict[Part, int] = {}
        for is_read in (False, True):
            causes = diagnosis.down(is_read)
            for shard in (diagnosis.shards or (WHOLE,)) if WHOLE in causes else causes:
                down[shard, is_read] = self.since.get((shard, is_read), now)
        self._ended += (interval for interval in self._so_far(now, is_open=False) if interval.part not in down)
        self.since = down
        self.noticed = {part: at for part, at in self.noticed.items() if part in down}
        self._shard_count = len(diagnosis.shards)

    def see_client(self, now: int) -> None:
        """A client has a turn."""
        self.clients_seen_at = now
        if len(self.noticed) < len(self.since):
            self.noticed = dict.fromkeys(self.since, now) | self.noticed

    def serve(self, part: Part, began: int, now: int) -> None:
        """A request that `began` then was served, so the part was up, whatever the diagnosis said."""
        if part not in self.since:
            return
        self.noticed.pop(part, None)
        if began <= self.since[part]:  # Its answer was on its way.
            self.since[part] = now
        else:  # As with local reads. Only requests can tell when that ends.
            del self.since[part]

    def intervals(self, now: int, since: int) -> list[Interval]:
        """The intervals that reach beyond the instant `since`."""
        return [*(interval for interval in self._ended if interval.until > since), *self._so_far(now, is_open=True)]

    def _so_far(self, now: int, is_open: bool) -> Iterator[Interval]:
        for (shard, is_read), since in self.since.items():
            if now - since >= self._slow_threshold:
                yield Interval(shard, is_read, since, now, is_open, self._shard_count)
