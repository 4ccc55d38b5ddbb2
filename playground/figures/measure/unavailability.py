"""Follows what the servers cannot do. Times are microseconds of true time.

Outages need requests. So they miss a topic that the workload does not use, and a group's commits, which nobody waits
for. These are read from the servers' state.
"""

from __future__ import annotations

from collections import Counter, deque
from collections.abc import Hashable, Sequence

from msgspec.structs import replace

from playground.status.phases import SHORTEST
from playground.status.state import WHOLE
from playground.status.timeline import Timeline
from playground.status.unavailability import Unavailability, Work

MOST_KEPT = 50
_Part = tuple[Work, str, str]
"""A kind of work, its group and its shard."""


class UnavailabilityTracker:
    """Tracks the unavailabilities of one service. Give `follow` those of each new diagnosis."""

    def __init__(self, timeline: Timeline) -> None:
        self._timeline = timeline
        self._followed_at: int | None = None
        self._down_since: dict[Hashable, int] = {}
        """For each of the `_parts` that are down, for whatever reasons."""
        self._lacking: dict[Hashable, Unavailability] = {}
        """By their parts: the unavailabilities that no timeout ends."""
        self._lengths: dict[Hashable, Counter[Unavailability]] = {}
        """For each of those: how long it has had each of its causes."""
        self._first_seen: dict[Hashable, int] = {}
        """For each of these causes, and for all the present ones."""
        self._last_seen: dict[Unavailability, int] = {}
        self.ended: deque[Unavailability] = deque(maxlen=MOST_KEPT)
        """The latest of those that are over, unless they were passing states."""

    def follow(self, seen: Sequence[Unavailability], now: int) -> None:
        lacking: dict[Hashable, Unavailability] = {
            tuple(_parts(unavailability)): unavailability for unavailability in seen if unavailability.lack
        }
        for key, unavailability in self._lacking.items():
            lengths = self._lengths[key]
            lengths[unavailability] += now - (self._followed_at or 0)
            self._last_seen[unavailability] = now
            if key not in lacking and lengths.total() >= SHORTEST:
                main = max(lengths, key=lengths.__getitem__)
                self.ended.append(replace(self._dated(main, now), cause_until=self._last_seen[main]))
        self._down_since = {part: self._since(part, now) for unavailability in seen for part in _parts(unavailability)}
        for unavailability in seen:
            # Once no server runs, shards have no names.
            if unavailability.shards and len(unavailability.shards) >= unavailability.shard_count:
                self._down_since[unavailability.work, unavailability.group, WHOLE] = max(
                    self._down_since[part] for part in _parts(unavailability)
                )
        self._lacking = lacking
        self._lengths = {key: self._lengths.get(key, Counter()) for key in lacking}
        earlier = [unavailability for lengths in self._lengths.values() for unavailability in lengths]
        self._last_seen = {unavailability: self._last_seen[unavailability] for unavailability in earlier}
        self._first_seen = {cause: self._first_seen.get(cause, now) for cause in map(_cause, (*earlier, *seen))}
        self._followed_at = now

    def present(self, now: int) -> tuple[tuple[Unavailability, ...], int]:
        """What is down now, the oldest first, and how long any part of that has been."""
        if self._followed_at is None:  # A cluster that is only starting has not stopped.
            return (), 0
        seen = self._timeline.state().unavailabilities()
        dated = sorted(
            (self._dated(unavailability, now) for unavailability in seen),
            key=lambda unavailability: unavailability.since,
        )
        since = min((self._since(part, now) for unavailability in seen for part in _parts(unavailability)), default=now)
        return tuple(dated), now - since

    def _since(self, part: _Part, now: int) -> int:
        work, group, _ = part
        return self._down_since.get(part, self._down_since.get((work, group, WHOLE), now))

    def _dated(self, unavailability: Unavailability, now: int) -> Unavailability:
        since = max(self._since(part, now) for part in _parts(unavailability))
        shards = unavailability.shards if len(unavailability.shards) < unavailability.shard_count else ()
        cause_since = max(since, self._first_seen.get(_cause(unavailability), now))
        return replace(unavailability, shards=shards, since=since, until=now, cause_since=cause_since)


def _cause(unavailability: Unavailability) -> Hashable:
    """A plug-in may give only the clause."""
    return unavailability.why or unavailability.cause


def _parts(unavailability: Unavailability) -> list[_Part]:
    return [(unavailability.work, unavailability.group, shard) for shard in unavailability.shards or (WHOLE,)]
