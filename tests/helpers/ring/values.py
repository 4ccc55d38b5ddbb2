"""Dots, versions and states of keys, made by hand or drawn by Hypothesis."""

from __future__ import annotations

from hypothesis import strategies as st

from algorithms.machine import Cell, Saved
from algorithms.ring.versions import Dot, Value, VectorClock, Version, Versions, add, delta

ACTORS = ("a", "b", "c")
MOST = 4
"""The most dots of one actor in drawn histories."""
EVERY_DOT = tuple(Dot(actor, counter) for actor in ACTORS for counter in range(1, MOST + 1))
DOTS = st.sampled_from(EVERY_DOT)
SEEN, KNOWN = (st.lists(DOTS, unique=True, max_size=most) for most in (8, 5))
IS_LIVE = st.booleans()


def clock(*dots: tuple[str, int]) -> VectorClock:
    """The clock with exactly these dots."""
    found = VectorClock()
    for actor, counter in dots:
        found = add(found, Dot(actor, counter))
    return found


def version(dot: Dot) -> Version:
    """The version with this dot, always the same. Some are tombstones, and some have equal times."""
    deleted = dot.counter == MOST
    return Version(dot, None if deleted else f"{dot.actor}{dot.counter}", dot.counter % 3, deleted)


@st.composite
def replica_states(draw: st.DrawFn) -> Versions:
    """Possible states of a key: some dots were seen, and some of these are not replaced."""
    seen = draw(SEEN)
    live = [dot for dot in seen if draw(IS_LIVE)]
    held = tuple(version(dot) for dot in sorted(live, key=lambda dot: (dot.actor, dot.counter)))
    return Versions(clock(*((dot.actor, dot.counter) for dot in seen)), held)


@st.composite
def deltas(draw: st.DrawFn) -> Versions:
    """The delta of one write. Its context cannot contain its own dot."""
    dot = draw(DOTS)
    known = [each for each in draw(KNOWN) if each != dot]
    return delta(clock(*((each.actor, each.counter) for each in known)), version(dot))


def written(value: Value, actor: str = "c1.1", counter: int = 1, at: int = 0) -> Versions:
    """A write with an empty context."""
    return delta(VectorClock(), Version(Dot(actor, counter), value, at))


def deleted(after: Versions, actor: str = "c1.1", counter: int = 2, at: int = 0) -> Versions:
    """A delete by a client that has seen `after`."""
    return delta(after.clock, Version(Dot(actor, counter), None, at, True))


def disk(held: dict[str, Versions]) -> Saved:
    """A disk with these keys."""
    return Saved(tuple(Cell(f"key/{key}", versions) for key, versions in held.items()))
