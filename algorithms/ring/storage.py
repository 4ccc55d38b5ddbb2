"""The keys that a node holds, how far they are synced, and the keys that it remembers as deleted.

Everything here has been written to disk, and `commit_log` decides when it is synced. `State.join` and `State.drop` are
the only writers. Positions are sorted and digests computed on demand, because most keys of a large store need neither.
"""

from __future__ import annotations

import sys
from bisect import bisect_left, insort
from collections.abc import Iterable
from hashlib import blake2b

import msgspec

from algorithms.machine import Saved
from algorithms.ring.settings import RingSettings
from algorithms.ring.table import Span, position_of
from algorithms.ring.versions import NOTHING, VectorClock, Versions, covers, is_deleted, weight

PREFIX = "key/"
"""What the names of the cells begin with."""


class Storage:
    """One node's keys, by name and by position on the ring."""

    __slots__ = ("_digests", "_order", "bytes", "keys", "position")

    def __init__(self, settings: RingSettings) -> None:
        self.keys: dict[str, Versions] = {}
        self.bytes = 0
        """The size of all values."""
        self.position = position_of(settings)
        """The function from keys to positions."""
        self._order: list[tuple[int, str]] | None = None
        """All keys with their positions, sorted; None until it is needed."""
        self._digests: dict[str, int] = {}

    def __len__(self) -> int:
        return len(self.keys)

    def load(self, saved: Saved) -> None:
        """Read the keys from the disk."""
        for cell in saved.cells:
            if cell.name.startswith(PREFIX) and isinstance(cell.value, Versions):
                self.keys[sys.intern(cell.name.removeprefix(PREFIX))] = cell.value
        self.bytes = sum(map(weight, self.keys.values()))
        self._order = None

    def get(self, key: str) -> Versions:
        """The versions of the key, `NOTHING` if it is not here."""
        return self.keys.get(key, NOTHING)

    def put(self, key: str, versions: Versions) -> None:
        if self._order is not None and key not in self.keys:
            insort(self._order, (self.position(key), key))
        self.bytes += weight(versions) - weight(self.get(key))
        self.keys[key] = versions
        self._digests.pop(key, None)

    def remove(self, key: str) -> None:
        """Remove the key, which must be here."""
        self.bytes -= weight(self.keys.pop(key))
        self._digests.pop(key, None)
        if self._order is not None:
            del self._order[bisect_left(self._order, (self.position(key), key))]

    def keys_in(self, span: Span) -> list[str]:
        """The keys in the span, sorted by position and name from where it starts."""
        if self._order is None:
            self._order = sorted((self.position(key), key) for key in self.keys)
        order = self._order
        low = bisect_left(order, (span.first + 1, ""))
        high = bisect_left(order, (span.last + 1, ""))
        found = order[low:high] if span.first < span.last else (*order[low:], *order[:high])
        return [key for _, key in found]

    def digest(self, key: str) -> int:
        """The digest of the key's present state."""
        found = self._digests.get(key)
        if found is None:
            found = self._digests[key] = digest_of(key, self.keys[key])
        return found

    def cached(self) -> tuple[dict[str, int], list[tuple[int, str]] | None]:
        """For checks: the digests and the sorted positions, as far as they have been computed."""
        return self._digests, self._order


_encoder = msgspec.msgpack.Encoder()


def digest_of(key: str, versions: Versions) -> int:
    """BLAKE2b over the key and its state, as a number in [0, 2**63)."""
    content = _encoder.encode((key, versions))
    return int.from_bytes(blake2b(content, digest_size=8).digest(), "big") >> 1


class CommitLog:
    """The progress of one node's periodic syncs. Times count from the boot (us)."""

    __slots__ = ("has_unsynced", "is_syncing", "synced_at")

    def __init__(self) -> None:
        self.has_unsynced = False
        self.is_syncing = False
        """Whether the periodic sync is in progress, and is the only write for which messages wait."""
        self.synced_at = 0
        """When the last completed sync started."""


class Tombstones:
    """The deleted keys of a node, and what other nodes say about them. Times count from the boot (us)."""

    __slots__ = ("_forgotten", "asked", "drained", "kept", "round", "since")

    def __init__(self) -> None:
        self.since: dict[str, int] = {}
        """By deleted key: when its state changed last, or 0 if that was in an earlier life."""
        self._forgotten: dict[str, tuple[VectorClock, int]] = {}
        """By key that was forgotten: its last clock, and until when older versions of it are refused."""
        self.round = 0
        """The number of the last question to the other nodes."""
        self.asked: dict[str, int] = {}
        """The keys of that question, with their `since` at the time."""
        self.kept: dict[str, tuple[str, ...]] = {}
        """By node that has answered it: the keys of which the node still keeps something older."""
        self.drained: dict[str, None] = {}
        """Former members that hold nothing any more."""

    def changed(self, key: str, versions: Versions, now: int) -> None:
        """Note the new state of a key."""
        if is_deleted(versions):
            self.since[key] = now
        else:
            self.since.pop(key, None)

    def ring_changed(self) -> None:
        """Drop the answers: in another ring other nodes may keep older copies."""
        self.asked = {}
        self.drained = {}

    def has_forgotten(self, key: str, versions: Versions) -> bool:
        """Whether the node forgot the key recently, when everything in `versions` was already deleted."""
        clock = self.purged_clock(key)
        return clock is not None and all(covers(clock, version.dot) for version in versions.siblings)

    def purged_clock(self, key: str) -> VectorClock | None:
        """Return the last clock of a key that the node forgot recently, or None."""
        clock, _ = self._forgotten.get(key, (None, 0))
        return clock

    def forgotten(self) -> dict[str, VectorClock]:
        """The keys that the node forgot recently, each with its last clock."""
        return {key: clock for key, (clock, _) in self._forgotten.items()}

    def forget(self, key: str, versions: Versions, until: int) -> None:
        """Refuse what `versions` has replaced until this time."""
        self._forgotten[key] = versions.clock, until

    def expire(self, now: int) -> None:
        """Accept the keys again whose time is over."""
        for key in [key for key, (_, until) in self._forgotten.items() if until <= now]:
            del self._forgotten[key]

    def put_last(self, keys: Iterable[str]) -> None:
        """Move these keys to the end, so that the next question is about the others."""
        for key in keys:
            if key in self.since:
                self.since[key] = self.since.pop(key)
