"""Token allocation: a new node's tokens are chosen so that all nodes hold about equally much, replicas included.

Random tokens even out only in large numbers: the error shrinks with the square root of their count. Cassandra's answer
(CASSANDRA-7032) is to look at the ring. Here, as there, each new token splits the range that does most for an even
load, and no existing token moves. The search is simpler than Cassandra's: the tokens differ, the balance is alike.

All arithmetic is in whole numbers, so every platform gets the same tokens.
"""

from __future__ import annotations

from bisect import bisect_left
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from heapq import nlargest
from typing import NamedTuple

from algorithms.placement.fixed_buckets import TOP
from algorithms.placement.hashing import hash_named
from algorithms.placement.members import Member

DONORS = 5
"""A new token goes just before a token of one of the fullest nodes. This many of them are tried."""
TRIES = 256
"""About how many tokens of each donor are tried for one new node. It bounds the time if nodes have many tokens."""
MARGIN = 3
"""A split leaves each part at least one in so many of the range. Slivers would be of no use to later nodes."""
SCATTER = 2**32
"""Tokens are shifted by less than this, so that two nodes that split the same range get different ones."""


def allocate(
    newcomer: Member, count: int, others: Sequence[Member], replicas: int, hash: str = "blake2b"
) -> tuple[int, ...]:
    """Return `count` tokens for the newcomer, beginning with those that it has. The `others` have all theirs.

    Zones count as Cassandra's racks do (`TokenAllocation.createStrategy`). With as many zones as replicas, each zone
    holds every key once, so its nodes share only with each other. With more zones, no zone holds a key twice.
    What is left to chance comes from the `hash` of the newcomer's name.
    """
    members = [*others, newcomer]
    zones = {member.zone for member in members}
    if len(zones) == replicas:
        members = [member for member in members if member.zone == newcomer.zone]
        replicas = 1
    if len(zones) > replicas > 1:
        groups = {member.name: member.zone for member in members}
    else:
        groups = {member.name: member.name for member in members}

    ring = _GrowingRing(members, groups, replicas, newcomer.name, count)
    tokens = list(newcomer.tokens[:count])
    for noise in hash_named(hash).tokens(newcomer.name, count)[len(tokens) :]:
        tokens.append(ring.add_token(count - len(tokens), noise))
    return tuple(tokens)


class _Split(NamedTuple):
    """A possible token of the newcomer."""

    position: int
    taken: Counter[str]
    """By node: how many positions of the ring it would hand over."""
    parts: tuple[int, int] = (0, 0)
    """The sizes of the two ranges that it makes of one."""


class _GrowingRing:
    """A ring in which one node gets more tokens. Range i ends at token i. A *group* holds one replica at most."""

    def __init__(
        self, members: Sequence[Member], groups: Mapping[str, str], replicas: int, newcomer: str, count: int
    ) -> None:
        self._groups = groups
        self._replicas = replicas
        self._newcomer = newcomer
        self._tries = max(4, TRIES // count)
        self._tokens = {member.name: member.tokens for member in members if member.name != newcomer}
        points = sorted((token, member.name) for member in members for token in member.tokens)
        self._bounds = [token for token, _ in points]
        self._owners = [name for _, name in points]
        self._has_choice = len({groups[name] for name in self._tokens}) >= replicas
        """False while there are so few nodes that each holds everything."""

        # A node's fair load is in proportion to its number of tokens.
        self._counts = {name: len(tokens) for name, tokens in self._tokens.items()} | {newcomer: count}
        token_count = sum(self._counts.values())
        self._excess = {name: -replicas * TOP * own // token_count for name, own in self._counts.items()}
        """By node: how many positions it holds beyond its fair load."""
        for number in range(len(self._bounds)):
            for at in self._replica_tokens(number):
                self._excess[self._owner(at)] += self._size(number)

    def add_token(self, missing: int, noise: int) -> int:
        """Add the first of the `missing` tokens of the newcomer, and return it. `noise` is a random position."""
        split = self._best_split(missing) if self._has_choice else self._split_of_largest(noise)
        for name, size in split.taken.items():
            self._excess[name] -= size
            self._excess[self._newcomer] += size

        token = (split.position + noise // SCATTER) % TOP
        at = bisect_left(self._bounds, token)
        self._bounds.insert(at, token)
        self._owners.insert(at, self._newcomer)
        return token

    def _split_of_largest(self, noise: int) -> _Split:
        """Split the largest range near its middle. Equal halves would give later nodes no sizes to choose from."""
        if not self._bounds:
            return _Split(noise, Counter())
        number = max(range(len(self._bounds)), key=self._size)
        percent = 35 + noise % 31
        return _Split(self._bounds[number - 1] + self._size(number) * percent // 100, Counter())

    def _best_split(self, missing: int) -> _Split:
        """Choose the split that best takes the next part of the newcomer's load from the nodes that have too much."""
        wanted = max(0, -self._excess[self._newcomer] // missing)
        splits = [self._split(number, wanted) for number in self._candidates(missing)]
        return min(splits, key=lambda split: self._cost(split, wanted, missing))

    def _candidates(self, missing: int) -> Iterator[int]:
        """The numbers of the ranges to try. Each new token looks at other tokens of the donors."""
        donors = nlargest(DONORS, self._tokens, key=lambda name: self._excess[name] // self._counts[name])
        for donor in donors:
            tokens = self._tokens[donor]
            for step in range(min(self._tries, len(tokens))):
                yield bisect_left(self._bounds, tokens[(missing * self._tries + step) % len(tokens)])

    def _split(self, number: int, wanted: int) -> _Split:
        """Place a token in this range so that the newcomer gains as nearly `wanted` as the range allows."""
        # The token also makes the newcomer a replica of the ranges before, as far back as their replicas reach it.
        taken: Counter[str] = Counter()
        for earlier in range(number - 1, number - len(self._bounds), -1):
            at = self._displaced(earlier)
            if at < number:
                break
            taken[self._owner(at)] += self._size(earlier)
        del taken[self._newcomer]

        size = self._size(number)
        part = min(max(wanted - taken.total(), size // MARGIN), size - size // MARGIN)
        taken[self._owner(self._displaced(number))] += part
        del taken[self._newcomer]
        return _Split(self._bounds[number - 1] + part, taken, (part, size - part))

    def _cost(self, split: _Split, wanted: int, missing: int) -> int:
        """How much the split adds to the squared errors of the loads and the ranges; below 0 if it evens them out."""
        # The newcomer's further tokens can make up for the error of this one.
        cost = (split.taken.total() - wanted) ** 2 // missing
        for name, size in split.taken.items():
            excess = self._excess[name]
            cost += (excess - size) ** 2 - excess**2
        # If only loads counted, large ranges would be left over, and later nodes could not be balanced.
        first, second = split.parts
        return cost + first**2 + second**2 - (first + second) ** 2

    def _displaced(self, number: int) -> int:
        """The token whose node gives up this range to a new token before it: that of the same group, or the last."""
        own_group = self._groups[self._newcomer]
        for at in self._replica_tokens(number):
            if self._groups[self._owner(at)] == own_group:
                break
        return at

    def _replica_tokens(self, number: int) -> Iterator[int]:
        """The tokens that make their nodes the replicas of this range. Their numbers count on past the top."""
        seen: list[str] = []
        for at in range(number, number + len(self._bounds)):
            group = self._groups[self._owner(at)]
            if group not in seen:
                seen.append(group)
                yield at
                if len(seen) == self._replicas:
                    return

    def _owner(self, at: int) -> str:
        return self._owners[at % len(self._owners)]

    def _size(self, number: int) -> int:
        """The number of positions in a range. A single token has the whole ring."""
        number %= len(self._bounds)
        return (self._bounds[number] - self._bounds[number - 1]) % TOP or TOP
