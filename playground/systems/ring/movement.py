"""How many copies of keys a change of members moves, beside what hash mod n would move."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from functools import lru_cache
from typing import NamedTuple

from algorithms.machine import Record
from algorithms.placement.buckets import Modulo
from algorithms.placement.fixed_buckets import TOP
from algorithms.placement.ring import HashRing, Member
from algorithms.ring.settings import RingSettings
from algorithms.ring.table import placement


class Share(Record, frozen=True):
    """The copies that one node holds before and after the change."""

    node: str
    before: int
    after: int


class Movement(Record, frozen=True):
    """A copy moves when a node becomes a replica of a key that it did not hold."""

    copies: int
    """All copies after the change."""
    moved: int
    by_modulo: int
    """The copies that would move if key k lived on node hash(k) mod n and its successors."""
    shares: tuple[Share, ...]
    moves: tuple[tuple[str, str], ...] = ()
    """The copies that move: the key, and the node that receives it."""

    def words(self) -> str:
        """`161 of 720 copies`. With fewer nodes than N, the total changes too, and is left out."""
        is_same = sum(each.before for each in self.shares) == self.copies > 1
        return f"{self.moved:,} of {self.copies:,} copies" if is_same else copies_of(self.moved)


class Change(NamedTuple):
    """A change of members, with what it moves of the keys that existed when it began."""

    before: tuple[Member, ...]
    after: tuple[Member, ...]
    movement: Movement


def movement(
    keys: Iterable[str], before: tuple[Member, ...], after: tuple[Member, ...], settings: RingSettings
) -> Movement:
    """What moves between two sets of members, such as `Ring.members` and `Ring.coming`. It takes a few microseconds for
    each key, so keep the result while the table stays the same."""
    rings = placement(before, settings), placement(after, settings)
    old_names = tuple(each.name for each in before)
    new_names = numbered(old_names, [each.name for each in after])
    rivals = Modulo(old_names, settings.hash), Modulo(new_names, settings.hash)
    held_before, held_after, moves, by_modulo = Counter[str](), Counter[str](), list[tuple[str, str]](), 0
    for key in keys:
        old, new = (ring.homes(key, settings.n) for ring in rings)
        held_before.update(old)
        held_after.update(new)
        moves += ((key, name) for name in new if name not in old)
        old, new = (rival.preference_list(key, min(settings.n, len(rival.nodes))) for rival in rivals)
        by_modulo += sum(name not in old for name in new)
    shares = (Share(name, held_before[name], held_after[name]) for name in dict.fromkeys((*old_names, *new_names)))
    return Movement(held_after.total(), len(moves), by_modulo, tuple(shares), tuple(moves))


@lru_cache(maxsize=16)
def shares_of(ring: HashRing) -> Mapping[str, float]:
    """The part of all hash values for which each node is the first replica."""
    shares = dict.fromkeys(ring.nodes, 0.0)
    for number, end in enumerate(ring.bounds):
        shares[ring.owner_of_range(number)] += ((end - ring.bounds[number - 1]) % TOP or TOP) / TOP
    return shares


def divisor(members: Iterable[Member]) -> int:
    """The n of hash mod n. A member of weight 2 has two of the remainders."""
    return sum(max(1, round(each.weight)) for each in members)


def copies_of(count: int) -> str:
    """`1 copy`, `720 copies`."""
    return "1 copy" if count == 1 else f"{count:,} copies"


def numbered(before: Sequence[str], now: Sequence[str]) -> tuple[str, ...]:
    """The members with new ones at the end, as servers are usually numbered."""
    return (*(each for each in before if each in now), *(each for each in now if each not in before))
