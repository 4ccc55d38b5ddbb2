"""The checkers' own operations on dots, clocks and versions.

They share no code with the store, because a checker that used the store's join could not find errors in it.
"""

from collections.abc import Iterable

from algorithms.ring.versions import Dot, Interval, VectorClock, Version, Versions, size_of


def knows(clock: VectorClock, dot: Dot) -> bool:
    actor = dot.actor
    counter = dot.counter
    for interval in clock.intervals:  # noqa: SIM110 (a generator would take three times as long)
        if interval.actor == actor and interval.first <= counter <= interval.last:
            return True
    return False


def within(small: VectorClock, large: VectorClock) -> bool:
    """Whether every dot of `small` is in `large`."""
    for a in small.intervals if small != large else ():
        for b in large.intervals:
            if b.actor == a.actor and b.first <= a.first and a.last <= b.last:
                break
        else:
            return False
    return True


def is_union(whole: VectorClock, one: VectorClock, other: VectorClock) -> bool:
    """Whether `whole` has the dots of both clocks and no others."""
    merged: list[tuple[str, int, int]] = []
    for actor, first, last in sorted(
        (interval.actor, interval.first, interval.last) for interval in one.intervals + other.intervals
    ):
        if merged and merged[-1][0] == actor and first <= merged[-1][2] + 1:
            merged[-1] = actor, merged[-1][1], max(last, merged[-1][2])
        else:
            merged.append((actor, first, last))
    return merged == [(interval.actor, interval.first, interval.last) for interval in whole.intervals]


def plus(clock: VectorClock, dot: Dot) -> VectorClock:
    """The clock with one more dot. Its intervals may be adjacent, which is sufficient for lookups."""
    return VectorClock((*clock.intervals, Interval(dot.actor, dot.counter, dot.counter)))


def together(copies: Iterable[Versions], last_write_wins: bool) -> tuple[Version, ...]:
    """The siblings in the union of these copies: versions that no copy knows to be replaced."""
    held = tuple(copies)
    found = {version.dot: version for replica in held for version in replica.siblings}
    alive = [version for version in found.values() if not any(_replaced(version, replica) for replica in held)]
    if last_write_wins and found:
        alive = [max(found.values(), key=lambda version: (version.written_at, version.dot.actor, version.dot.counter))]
    return tuple(sorted(alive, key=lambda version: (version.dot.actor, version.dot.counter)))


def _replaced(version: Version, by: Versions) -> bool:
    return knows(by.clock, version.dot) and all(sibling.dot != version.dot for sibling in by.siblings)


def value_bytes(siblings: Iterable[Version]) -> int:
    """The total size of these values in bytes."""
    return sum(size_of(version.value) for version in siblings)
