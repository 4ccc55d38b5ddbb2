"""Strategies that number the nodes: modulo, and jump consistent hash (Lamping and Veach 2014).

A key is hashed to a bucket, and bucket i is `nodes[i]`. Neither strategy stores anything else.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Final

from algorithms.placement.hashing import hash_named
from algorithms.placement.members import check_removable, checked_length, checked_names

MULTIPLIER: Final = 2862933555777941757
MASK: Final = (1 << 64) - 1


def _from(nodes: tuple[str, ...], bucket: int, n: int) -> tuple[str, ...]:
    """`n` nodes from this bucket on. The first bucket follows the last."""
    return (*nodes[bucket : bucket + n], *nodes[: max(0, bucket + n - len(nodes))])


@dataclass(frozen=True, slots=True)
class Modulo:
    """hash(key) mod N, as in most tutorials. It spreads keys evenly, but cannot grow.

    When N nodes become N + 1, a key stays with probability 1/(N + 1); nearly all keys move.
    """

    nodes: tuple[str, ...]
    hash: str = "blake2b"
    _of: Callable[[str], int] = field(init=False, compare=False, repr=False)

    def __post_init__(self) -> None:
        object.__setattr__(self, "nodes", checked_names(self.nodes))
        object.__setattr__(self, "_of", hash_named(self.hash).of)

    def owner(self, key: str) -> str:
        """The node whose number is the remainder."""
        return self.nodes[self._of(key) % len(self.nodes)]

    def preference_list(self, key: str, n: int) -> tuple[str, ...]:
        """The owner and the nodes after it."""
        return _from(self.nodes, self._of(key) % len(self.nodes), checked_length(n, self.nodes))

    def with_node(self, node: str) -> Modulo:
        """One more node at the end."""
        return Modulo((*self.nodes, node), self.hash)

    def without_node(self, node: str) -> Modulo:
        """One node fewer. The nodes after it get lower numbers."""
        check_removable(node, self.nodes)
        return Modulo(tuple(other for other in self.nodes if other != node), self.hash)


def jump(key: int, buckets: int) -> int:
    """The bucket of a 64-bit key (the paper's Figure 1).

    Imagine that buckets are added one by one. Each time, a key jumps to the new bucket with just the probability that
    keeps the loads even, and otherwise stays. The loop computes the next jump directly, so it takes about ln N steps.
    """
    if buckets < 1:
        raise ValueError(f"there must be at least 1 bucket, not {buckets}")
    bucket = -1
    next_jump = 0
    while next_jump < buckets:
        bucket = next_jump
        key = key * MULTIPLIER + 1 & MASK
        next_jump = int((bucket + 1) * (float(1 << 31) / float((key >> 33) + 1)))
    return bucket


@dataclass(frozen=True, slots=True)
class Jump:
    """Jump consistent hash: even loads without a table. Only the last bucket can go without moving other keys."""

    nodes: tuple[str, ...]
    hash: str = "blake2b"
    _of: Callable[[str], int] = field(init=False, compare=False, repr=False)

    def __post_init__(self) -> None:
        object.__setattr__(self, "nodes", checked_names(self.nodes))
        object.__setattr__(self, "_of", hash_named(self.hash).of)

    def owner(self, key: str) -> str:
        """The node of the key's bucket."""
        return self.nodes[jump(self._of(key), len(self.nodes))]

    def preference_list(self, key: str, n: int) -> tuple[str, ...]:
        """The owner and the nodes after it. The paper has no replicas; this is the simplest way to distinct nodes.

        When a node is added, the lists of keys near the end change as well, not only those that it takes over.
        """
        return _from(self.nodes, jump(self._of(key), len(self.nodes)), checked_length(n, self.nodes))

    def with_node(self, node: str) -> Jump:
        """One more bucket at the end. Keys move only to it."""
        return Jump((*self.nodes, node), self.hash)

    def without_node(self, node: str) -> Jump:
        """Remove the last bucket; if that is not the node's, the last node takes over the node's bucket.

        If the last node goes, only its own keys move. If another one goes, its keys all move to the last node, whose
        keys move to everybody: twice as many as necessary, as the paper's section 1 warns.
        """
        check_removable(node, self.nodes)
        *rest, last = self.nodes
        return Jump(tuple(last if other == node else other for other in rest), self.hash)
