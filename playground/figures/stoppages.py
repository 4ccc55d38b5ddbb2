"""Follows what the servers cannot do. Times are microseconds of true time.

Outages need requests. So they miss a topic that the workload does not use, and a group's commits, which nobody waits
for. These are read from the servers' state, a few times a second from the first fault or command on.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Hashable

from msgspec.structs import replace

from playground.status.phases import SHORTEST
from playground.status.state import WHOLE
from playground.status.stoppage import Stoppage
from playground.status.timeline import Timeline

LOOK = 250_000
MOST_KEPT = 50


class Stoppages:
    """The stoppages of one service. Call `disturb` for each fault and command, and `look` as time passes."""

    def __init__(self, timeline: Timeline) -> None:
        self._timeline = timeline
        self._next_look: int | None = None
        self._disturbed_at: int | None = None
        """The latest fault or command since the last look."""
        self._down_since: dict[Hashable, int] = {}
        """For each of the `_parts` that are down, for whatever reasons."""
        self._lacking: dict[Hashable, Stoppage] = {}
        """By their parts: the stoppages that no timeout ends. Their `until` is when they were first seen."""
        self.ended: deque[Stoppage] = deque(maxlen=MOST_KEPT)
        """The latest of those that are over, unless they were passing states."""

    def disturb(self, now: int) -> None:
        """A fault is about to strike, or a client has got a command."""
        if now != self._disturbed_at:
            self.look(now)  # Without a workload, no turn of a client has led to a look since the last fault.
        self._disturbed_at = now
        if self._next_look is None:
            self._next_look = now

    def look(self, now: int) -> None:
        """Read the servers' state, if that is due."""
        if self._next_look is None or now < self._next_look:
            return
        seen = self._timeline.state().stoppages()
        self._down_since = {part: self._since(part, now) for each in seen for part in _parts(each)}
        lacking = {tuple(_parts(each)): each for each in seen if each.lack}
        for key, first in self._lacking.items():
            if key in lacking:
                # While a server shuts down or starts again, the cause names no fault. The fullest one does.
                if len(lacking[key].cause) > len(first.cause):
                    self._lacking[key] = replace(self._dated(lacking[key], now), until=first.until)
            elif now - first.until >= SHORTEST:
                self.ended.append(replace(first, until=now))
        self._lacking = {key: self._lacking.get(key) or self._dated(each, now) for key, each in lacking.items()}
        self._next_look = now + LOOK
        self._disturbed_at = None

    def present(self, now: int) -> tuple[tuple[Stoppage, ...], int]:
        """What is down now, the oldest first, and how long any part of that has been."""
        if self._next_look is None:  # A cluster that is only starting has not stopped.
            return (), 0
        seen = self._timeline.state().stoppages()
        dated = sorted((self._dated(each, now) for each in seen), key=lambda each: each.since)
        since = min((self._since(part, now) for each in seen for part in _parts(each)), default=now)
        return tuple(dated), now - since

    def _since(self, part: Hashable, now: int) -> int:
        return self._down_since.get(part, now if self._disturbed_at is None else self._disturbed_at)

    def _dated(self, stoppage: Stoppage, now: int) -> Stoppage:
        since = max(self._since(part, now) for part in _parts(stoppage))
        shards = stoppage.shards if len(stoppage.shards) < stoppage.shard_count else ()
        return replace(stoppage, shards=shards, since=since, until=now)


def _parts(stoppage: Stoppage) -> list[Hashable]:
    return [(stoppage.work, stoppage.group, shard) for shard in stoppage.shards or (WHOLE,)]
