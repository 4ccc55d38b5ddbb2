"""How many copies of keys a change of members is going to move, beside what hash mod n would move."""

from collections.abc import Collection, Iterable, Mapping, Sequence
from functools import lru_cache
from typing import NamedTuple

from algorithms.machine import Record
from algorithms.placement.buckets import Modulo
from algorithms.placement.fixed_buckets import TOP
from algorithms.placement.ring import HashRing, Member
from algorithms.ring.settings import RingSettings
from algorithms.ring.table import placement
from playground.health import Placed, counts_of, gains

NAMED = 16
"""The keys of so small a store are shown by their names. That is a lecture's dozen, and a few of the user's."""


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
        """`161 of 720 replicas`. With fewer nodes than N, the total changes too, and is left out."""
        is_same = sum(share.before for share in self.shares) == self.copies > 1
        return f"{self.moved:,} of {self.copies:,} replicas" if is_same else copies_of(self.moved)


class Relocation(NamedTuple):
    """The nodes that hold one key before and after a change of members."""

    key: str
    before: tuple[str, ...]
    after: tuple[str, ...]

    @property
    def lost(self) -> tuple[str, ...]:
        """The nodes that give the key up."""
        return tuple(node for node in self.before if node not in self.after)

    @property
    def gained(self) -> tuple[str, ...]:
        """The nodes that receive the key."""
        return tuple(node for node in self.after if node not in self.before)


class Change(NamedTuple):
    """A change of members, with what it moves of the keys that existed when it began."""

    before: tuple[Member, ...]
    after: tuple[Member, ...]
    movement: Movement
    named: tuple[str, ...] = ()
    """The keys that existed when it began, if there were at most `NAMED`."""

    def on_ring(self, settings: RingSettings) -> list[Relocation]:
        """Return where the store places each of the `named` keys."""
        old = homes_of(self.named, self.before, settings)
        new = homes_of(self.named, self.after, settings)
        return _relocations(old, new)

    def by_modulo(self, settings: RingSettings) -> list[Relocation]:
        """Return where hash mod n would place each of the `named` keys."""
        return _relocations(*_homes_by_modulo(self.named, self.before, self.after, settings))


def _relocations(old: Placed, new: Placed) -> list[Relocation]:
    return [Relocation(key, tuple(old[key]), tuple(new[key])) for key in old]


def movement(
    keys: Iterable[str], before: tuple[Member, ...], after: tuple[Member, ...], settings: RingSettings
) -> Movement:
    """What moves between two sets of members, such as `Ring.members` and `Ring.coming`. It takes a few microseconds for
    each key, so keep the result while the table stays the same."""
    old = homes_of(keys, before, settings)
    new = homes_of(old, after, settings)
    moves = gains(old, new)
    names = dict.fromkeys(member.name for member in (*before, *after))
    held_before = counts_of(names, old)
    held_after = counts_of(names, new)
    return Movement(
        copies=sum(held_after.values()),
        moved=len(moves),
        by_modulo=len(gains_by_modulo(old, before, after, settings)),
        shares=tuple(Share(name, held_before[name], held_after[name]) for name in names),
        moves=tuple(moves),
    )


def homes_of(keys: Iterable[str], members: tuple[Member, ...], settings: RingSettings) -> Placed:
    """Where each key belongs among these members."""
    ring = placement(members, settings)
    return {key: ring.homes(key, settings.n) for key in keys}


def gains_by_modulo(
    keys: Collection[str], before: tuple[Member, ...], after: tuple[Member, ...], settings: RingSettings
) -> list[tuple[str, str]]:
    """The copies that would move if key k lived on node hash(k) mod n and its successors."""
    return gains(*_homes_by_modulo(keys, before, after, settings))


def _homes_by_modulo(
    keys: Collection[str], before: tuple[Member, ...], after: tuple[Member, ...], settings: RingSettings
) -> tuple[Placed, Placed]:
    old_names = tuple(member.name for member in before)
    new_names = numbered(old_names, [member.name for member in after])
    rivals = (Modulo(names, settings.hash) for names in (old_names, new_names))
    old, new = (
        {key: placement.preference_list(key, min(settings.n, len(placement.nodes))) for key in keys}
        for placement in rivals
    )
    return old, new


@lru_cache(maxsize=16)
def shares_of(ring: HashRing, replicas: int = 1) -> Mapping[str, float]:
    """The part of all hash values for which each node is among the first `replicas`."""
    shares = dict.fromkeys(ring.nodes, 0.0)
    for number, end in enumerate(ring.bounds):
        for name in ring.preference_list_at(number, replicas):
            shares[name] += ((end - ring.bounds[number - 1]) % TOP or TOP) / TOP
    return shares


def divisor(members: Iterable[Member]) -> int:
    """The n of hash mod n. A member of weight 2 has two of the remainders."""
    return sum(max(1, round(member.weight)) for member in members)


def copies_of(count: int) -> str:
    """`1 replica`, `720 replicas`."""
    return "1 replica" if count == 1 else f"{count:,} replicas"


def numbered(before: Sequence[str], now: Sequence[str]) -> tuple[str, ...]:
    """The members with new ones at the end, as servers are usually numbered."""
    return (*(node for node in before if node in now), *(node for node in now if node not in before))
