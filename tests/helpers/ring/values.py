"""Dots, versions and states of keys, made by hand or at random."""

from __future__ import annotations

from collections.abc import Callable
from functools import reduce
from random import Random

from hypothesis import strategies as st

from algorithms.machine import Cell, Saved
from algorithms.ring.versions import NOTHING, Dot, Value, VectorClock, Version, Versions, add, delta

ACTORS = ("a", "b", "c")
MOST = 4
"""The most dots of one actor in drawn histories."""
EVERY_DOT = tuple(Dot(actor, counter) for actor in ACTORS for counter in range(1, MOST + 1))


def at_random[Made](make: Callable[[Random], Made]) -> st.SearchStrategy[Made]:
    """What `make` builds from a drawn seed. That costs a fraction of drawing each part, but it does not shrink."""
    return st.integers(0, 2**32).map(lambda seed: make(Random(seed)))


def some_dots(rng: Random, most: int = 8) -> list[Dot]:
    return rng.sample(EVERY_DOT, rng.randint(0, most))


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


def replica_state(rng: Random) -> Versions:
    """A possible state of a key: some dots were seen, and some of these are not replaced."""
    seen = sorted(some_dots(rng))
    held = tuple(version(dot) for dot in seen if rng.random() < 0.5)
    return Versions(reduce(add, seen, VectorClock()), held)


def some_keys(rng: Random, most: int) -> dict[str, Versions]:
    """The states of up to so many of the keys k0 to k11."""
    states = {f"k{rng.randrange(12)}": replica_state(rng) for _ in range(most)}
    return {key: state for key, state in states.items() if state != NOTHING}


def some_writes(rng: Random) -> list[Versions]:
    """The deltas of up to six writes. A context cannot contain its own write's dot."""
    writes = []
    for dot in rng.choices(EVERY_DOT, k=rng.randint(0, 6)):
        known = [each for each in some_dots(rng, 5) if each != dot]
        writes.append(delta(reduce(add, known, VectorClock()), version(dot)))
    return writes


def written(value: Value, actor: str = "c1.1", counter: int = 1, at: int = 0) -> Versions:
    """A write with an empty context."""
    return delta(VectorClock(), Version(Dot(actor, counter), value, at))


def deleted(after: Versions, actor: str = "c1.1", counter: int = 2, at: int = 0) -> Versions:
    """A delete by a client that has seen `after`."""
    return delta(after.clock, Version(Dot(actor, counter), None, at, True))


def disk(held: dict[str, Versions]) -> Saved:
    """A disk with these keys."""
    return Saved(tuple(Cell(f"key/{key}", versions) for key, versions in held.items()))
