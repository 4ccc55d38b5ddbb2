"""Measures for how long data lacks a running copy that has caught up. Times are microseconds of true time."""

from __future__ import annotations

from collections import deque
from collections.abc import Sequence

from msgspec.structs import replace

from playground.health.holdings import Holders, UnderReplication

MAX_PERIODS = 100


class UnderReplicationTracker:
    """Tracks the periods in which a service is under-replicated.

    A count reads all data, so a routine `look` examines a few items, and counts only when a period starts or ends.
    """

    def __init__(self, source: Holders) -> None:
        self._source = source
        self._ended: deque[UnderReplication] = deque(maxlen=MAX_PERIODS)
        self.longest_ended = 0
        self._open: UnderReplication | None = None
        self._items: list[str] = []
        self._missed_since: dict[str, int] = {}
        """By node whose copies lacked at the last count."""

    def look(self, now: int) -> None:
        if (suspects := self._source.suspects(self._items)) is None:
            return
        found = next(self._source.lacking(suspects), None)
        if (found is None) != (self._open is None):
            self.count(now)
        elif found is not None:
            del self._items[: self._items.index(found[0])]

    def count(self, now: int) -> None:
        lacking = list(self._source.lacking())
        self._items = list(dict.fromkeys(item for item, _ in lacking))
        self._missed_since = {node: self._missed_since.get(node, now) for _, node in lacking}
        if lacking and (self._open is None or len(self._items) > self._open.count):
            self._open = self._period(lacking, now)
        elif self._open is not None and not lacking:
            self._ended.append(replace(self._open, until=now, is_open=False))
            self.longest_ended = max(self.longest_ended, now - self._open.since)
            self._open = None

    def all(self, now: int) -> tuple[UnderReplication, ...]:
        """In order, with the one that goes on."""
        if self._open is None:
            return tuple(self._ended)
        lacking = list(self._source.lacking())
        last = self._period(lacking, now) if lacking else replace(self._open, until=now, is_open=False)
        return *self._ended, last

    def _period(self, lacking: Sequence[tuple[str, str]], now: int) -> UnderReplication:
        since = self._open.since if self._open else now
        return UnderReplication(
            kind=self._source.data,
            since=since,
            until=now,
            count=len({item for item, _ in lacking}),
            nodes=tuple(sorted({node for _, node in lacking if node}, key=lambda name: (len(name), name))),
            widened_at=max(self._missed_since.get(node, since) for _, node in lacking),
            is_open=True,
            replaced_after=self._source.replaced_after,
            copies=self._source.too_few_copies(),
            shrunk_at=self._missed_since.get("", 0),
        )
