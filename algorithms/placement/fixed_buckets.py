"""Hash mod n over fixed buckets, in the shape of a ring, so that a store can run on either.

The positions are cut into equal buckets, and bucket i belongs to node i mod n. The keys of a bucket stay together, so
data can move range by range as on a ring. But when n changes, nearly every bucket gets another owner.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from functools import lru_cache

from algorithms.placement.ring import MAX_RINGS, HashRing, Member, clockwise

TOP = 2**64
"""One more than the highest position."""


class FixedBuckets(HashRing):
    """`virtual_nodes` is the number of buckets in all. A member of weight 2 has two numbers among the n."""

    __slots__ = ("_numbered",)
    _numbered: tuple[str, ...]
    """The node of each remainder."""

    def __post_init__(self) -> None:
        super().__post_init__()
        numbered = tuple(member.name for member in self.members for _ in range(max(1, round(member.weight))))
        buckets = range(self.virtual_nodes)
        self._keep("_numbered", numbered)
        self._keep("bounds", tuple((bucket + 1) * TOP // len(buckets) - 1 for bucket in buckets))
        self._keep("_owners", tuple(numbered[bucket % len(numbered)] for bucket in (*buckets, 0)))

    def __reduce__(self) -> tuple[Callable[..., HashRing], tuple[object, ...]]:
        return buckets_of, (self.members, self.virtual_nodes, self.hash)

    def tokens_of(self, member: Member) -> int:
        """Buckets do not depend on tokens; one for each member satisfies the ring's constructor."""
        return 1

    def clockwise(self, number: int) -> Iterator[str]:
        """The bucket's owner, and then the nodes with the next numbers."""
        return clockwise(self._numbered, number % len(self._numbered), len(self._numbered), len(self.nodes))

    def _of(self, members: tuple[Member, ...]) -> HashRing:
        return buckets_of(members, self.virtual_nodes, self.hash)


@lru_cache(MAX_RINGS)
def buckets_of(members: tuple[Member, ...], buckets: int, hash: str) -> FixedBuckets:
    """The buckets of these members. All callers share one value."""
    return FixedBuckets(members, buckets, hash)
