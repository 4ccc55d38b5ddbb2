"""The state of one key on a replica: the versions that no write has replaced, and the clock of all writes that it has
seen.

Two clients may write a key on both sides of a partition, and wall clocks cannot say whether one of them knew of the
other's write. So every write carries a unique name, its dot, and the set of dots that its client had seen of the key.
It replaces exactly these. Versions that did not know of each other remain as siblings until a client has read them all
and writes again (Dynamo 4.4).

`join` is commutative, associative and idempotent. Replicas that have received the same writes have the same state,
regardless of order and repetition; all repair in this package depends on that.

Dynamo's vector clocks keep one counter for each node and so cover dots that were never seen. The clocks here are exact
sets of dots, stored as intervals (Almeida and others, "Delta State Replicated Data Types", 2018, causal contexts). Dots
come from Preguiça and others, "Dotted Version Vectors" (2010). There servers name the writes, so a clock has one entry
for each replica. Here clients do, so it grows with the number of clients.
"""

from __future__ import annotations

from operator import attrgetter

from algorithms import kv
from algorithms.machine import Record

# ---------------------------------------------------------------- clocks


class Dot(Record, frozen=True, order=True):
    """The name of one write: number `counter` (from 1) of this key by `actor`, which is one life of one client.

    In Dynamo (4.4) the coordinator names a write, so a retry through another coordinator is a second write. Here the
    client names it: every try has the same dot. A client that restarts is another actor, so no dot is used twice.
    """

    actor: str
    counter: int


class Interval(Record, frozen=True, order=True):
    """The dots `first` to `last` of `actor`, both included."""

    actor: str
    first: int
    last: int


class VectorClock(Record, frozen=True):
    """A set of dots. The intervals are sorted by actor and number; none is empty, and none touches the next."""

    intervals: tuple[Interval, ...] = ()


def covers(clock: VectorClock, dot: Dot) -> bool:
    for interval in clock.intervals:
        if interval.actor == dot.actor and dot.counter <= interval.last:
            return interval.first <= dot.counter
    return False


def add(clock: VectorClock, dot: Dot) -> VectorClock:
    return union(clock, VectorClock((Interval(dot.actor, dot.counter, dot.counter),)))


def union(one: VectorClock, other: VectorClock) -> VectorClock:
    """The dots of both clocks."""
    if one == other or not other.intervals:
        return one
    if not one.intervals:
        return other
    last, *others = sorted(one.intervals + other.intervals)
    merged = [last]
    for interval in others:
        if interval.actor != last.actor or interval.first > last.last + 1:
            last = interval
            merged.append(interval)
        elif interval.last > last.last:
            merged[-1] = last = Interval(last.actor, last.first, interval.last)
    return VectorClock(tuple(merged))


# ---------------------------------------------------------------- values


class Chunk(Record, frozen=True):
    """A piece of a file: its SHA-256 in hex and its size in bytes. The bytes themselves stay outside the cluster."""

    sha256: str
    size: int


class Manifest(Record, frozen=True):
    """A whole file: its size in bytes, its SHA-256 in hex, and its chunks in order."""

    size: int
    sha256: str
    chunks: tuple[Chunk, ...]


Value = kv.Value | Chunk | Manifest


def size_of(value: Value) -> int:
    """The size of a value in bytes: text as UTF-8, a chunk by the bytes that it stands for."""
    if isinstance(value, str):
        return len(value) if value.isascii() else len(value.encode())
    if isinstance(value, Chunk):
        return value.size
    return 80 * len(value.chunks) + 80 if isinstance(value, Manifest) else 8


# ---------------------------------------------------------------- versions


class Version(Record, frozen=True):
    """One written value. `written_at` is the client's clock (us), which may be wrong."""

    dot: Dot
    value: Value
    written_at: int
    deleted: bool = False
    """A tombstone: the write deleted the key, and `value` is None."""


class Versions(Record, frozen=True):
    """The state of one key: its siblings, sorted by dot, and the clock of all writes seen, replaced ones included."""

    clock: VectorClock = VectorClock()
    siblings: tuple[Version, ...] = ()


NOTHING = Versions()
"""The state of a key that was never written."""


def join(one: Versions, other: Versions, last_write_wins: bool = False) -> Versions:
    """What two replicas hold together.

    A version that only one side has is dropped if the other side's clock covers it: there it was replaced. With
    `last_write_wins` only the version with the latest `written_at` stays (ties are broken by dot), and concurrent
    writes are lost.
    """
    if one == other or not other.clock.intervals:
        return one
    if not one.clock.intervals:
        return other
    clock = union(one.clock, other.clock)
    if last_write_wins:
        every = (*one.siblings, *other.siblings)
        return Versions(clock, (max(every, key=_by_time),) if every else ())
    ours = [version for version in one.siblings if version in other.siblings or not covers(other.clock, version.dot)]
    theirs = [
        version for version in other.siblings if version not in one.siblings and not covers(one.clock, version.dot)
    ]
    return Versions(clock, tuple(sorted(ours + theirs, key=_by_dot) if ours and theirs else ours or theirs))


def delta(context: VectorClock, version: Version) -> Versions:
    """The state to join for a write that replaces everything in `context`, what its client has seen (Dynamo 4.4)."""
    return Versions(add(context, version.dot), (version,))


def live_values(versions: Versions) -> tuple[Value, ...]:
    """The distinct values of the siblings that are not tombstones, in the order of their dots."""
    values: list[Value] = []
    for version in versions.siblings:
        if not version.deleted and not any(kv.same(version.value, value) for value in values):
            values.append(version.value)
    return tuple(values)


def is_deleted(versions: Versions) -> bool:
    """Whether the key was deleted: all siblings are tombstones."""
    for version in versions.siblings:
        if not version.deleted:
            return False
    return bool(versions.siblings)


def weight(versions: Versions) -> int:
    """The size of all siblings' values in bytes."""
    size = 0
    for version in versions.siblings:
        size += size_of(version.value)
    return size


_by_dot = attrgetter("dot")


def _by_time(version: Version) -> tuple[int, str, int]:
    return version.written_at, version.dot.actor, version.dot.counter
