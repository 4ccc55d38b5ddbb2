"""Tracks the unavailabilities of a service: the work that its servers cannot do. Times are microseconds of true time.

Outages are measured from requests, so they miss a topic that the workload does not use, and a group's offset commits,
for which no request waits. Unavailabilities are read from the servers' state instead.
"""

from collections import Counter, deque
from collections.abc import Hashable, Sequence

from msgspec.structs import replace

from playground.health import SHORTEST, WHOLE, Timeline, Unavailability, Work

MOST_KEPT = 50
_Part = tuple[Work, str, str]
"""A kind of work, its group and its shard."""


class UnavailabilityTracker:
    """Tracks the unavailabilities of one service. Call `follow` with the unavailabilities of each new diagnosis."""

    def __init__(self, timeline: Timeline) -> None:
        self._timeline = timeline
        self._followed_at: int | None = None
        self._down_since: dict[Hashable, int] = {}
        """The time at which each of the `_parts` that are down became unavailable, for any cause."""
        self._lacking: dict[Hashable, Unavailability] = {}
        """The current unavailabilities that a timeout or an election cannot end, by their parts."""
        self._lengths: dict[Hashable, Counter[Unavailability]] = {}
        """For each entry of `_lacking`: how long each of its causes has lasted."""
        self._first_seen: dict[Hashable, int] = {}
        """The time at which each current cause, and each cause in `_lengths`, was first observed."""
        self._last_seen: dict[Unavailability, int] = {}
        self.ended: deque[Unavailability] = deque(maxlen=MOST_KEPT)
        """The most recent unavailabilities from `_lacking` that have ended, excluding those shorter than `SHORTEST`."""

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
        """Return the current unavailabilities, oldest first, and the longest time that any part has been down."""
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
        with_lack = self._lengths.get(tuple(_parts(unavailability)), ())
        lack_since = min((self._first_seen[_cause(earlier)] for earlier in with_lack), default=0)
        return replace(
            unavailability, shards=shards, since=since, until=now, cause_since=cause_since, lack_since=lack_since
        )


def _cause(unavailability: Unavailability) -> Hashable:
    """Return the structured cause of an unavailability, or its text if a plug-in provides only that."""
    return unavailability.why or unavailability.cause


def _parts(unavailability: Unavailability) -> list[_Part]:
    return [(unavailability.work, unavailability.group, shard) for shard in unavailability.shards or (WHOLE,)]
