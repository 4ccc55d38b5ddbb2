"""The share of keys that moves when the number of nodes changes: a question in lessons that needs no cluster.

It is always computed for the same ten thousand keys.
"""

from functools import lru_cache

from algorithms.placement import Placement
from algorithms.placement.buckets import Jump, Modulo
from algorithms.placement.members import Member
from algorithms.placement.rendezvous import Rendezvous
from algorithms.placement.ring import HashRing
from playground.io import BadInput, brief, nearest, whole_in

KEYS = 10_000
MOST_NODES = 100
PLACEMENTS = ("modulo", "ring", "rendezvous", "jump")


def moved(placement: str, before: str, after: str) -> float:
    """The percentage of keys whose owner changes between `before` and `after` nodes. Raises BadInput."""
    if placement not in PLACEMENTS:
        raise BadInput(
            f'unknown placement "{placement}"{nearest(placement, PLACEMENTS)}; valid placements: modulo, ring, '
            "rendezvous and jump"
        )
    return _moved(placement, _count(before), _count(after))


def _count(text: str) -> int:
    number = whole_in(text)
    if number is None or not 1 <= number <= MOST_NODES:
        raise BadInput(f"{brief(text)} is not a number of nodes from 1 to {MOST_NODES}")
    return number


@lru_cache(maxsize=64)
def _moved(placement: str, before: int, after: int) -> float:
    old = _of(placement, before)
    new = _of(placement, after)
    keys = [f"k{number}" for number in range(KEYS)]
    return round(100 * sum(old.owner(key) != new.owner(key) for key in keys) / KEYS, 1)


def _of(placement: str, count: int) -> Placement:
    names = tuple(f"n{number}" for number in range(1, count + 1))
    match placement:
        case "modulo":
            return Modulo(names)
        case "jump":
            return Jump(names)
        case "rendezvous":
            return Rendezvous(tuple(Member(name) for name in names))
        case _:
            return HashRing(tuple(Member(name) for name in names))
