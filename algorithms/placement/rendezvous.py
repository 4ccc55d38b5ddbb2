"""Rendezvous hashing: the highest random weight wins (Thaler and Ravishankar 1998).

Each node bids for each key, independently of the other nodes. So a new node takes only the keys that it wins, and the
keys of a node that leaves go to the next highest bids. A lookup computes the bids of all N nodes.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from math import log
from typing import Final

from algorithms.placement.hashing import MASK, Hash, hash_named
from algorithms.placement.members import Member, check_removable, checked_length, checked_members

A: Final = 6364136223846793005
B: Final = 1442695040888963407
"""Knuth's 64-bit linear congruential generator (MMIX), instead of the paper's with 31 bits."""

UNIT: Final = 1 << 52


@dataclass(frozen=True, slots=True)
class Rendezvous:
    """The members may come in any order."""

    members: tuple[Member, ...]
    hash: str = "blake2b"
    nodes: tuple[str, ...] = field(init=False, compare=False, repr=False)
    _kind: Hash = field(init=False, compare=False, repr=False)
    _seeds: tuple[int, ...] = field(init=False, compare=False, repr=False)
    """A * S + B for each node, in the order of `nodes`."""
    _equal: bool = field(init=False, compare=False, repr=False)

    def __post_init__(self) -> None:
        kind = hash_named(self.hash)
        members = sorted(checked_members(self.members), key=lambda member: member.name)
        derived = {
            "members": tuple(members),
            "nodes": tuple(member.name for member in members),
            "_kind": kind,
            "_seeds": tuple(A * kind.of(member.name) + B & MASK for member in members),
            "_equal": len({member.weight for member in members}) == 1,
        }
        for name, value in derived.items():
            object.__setattr__(self, name, value)

    def __reduce__(self) -> tuple[type[Rendezvous], tuple[tuple[Member, ...], str]]:
        return Rendezvous, (self.members, self.hash)

    def owner(self, key: str) -> str:
        """The node with the highest bid. Among equal bids the first name wins."""
        if not self._equal:
            return min(self._scores(key))[2]
        bids = self._bids(key)
        return self.nodes[bids.index(max(bids))]

    def preference_list(self, key: str, n: int) -> tuple[str, ...]:
        """The nodes with the `n` highest bids. Each would own the key if the ones before it were gone."""
        return tuple(name for _, _, name in sorted(self._scores(key))[: checked_length(n, self.nodes)])

    def _bids(self, key: str) -> list[int]:
        """The paper's W_rand of each node: A * ((A * S + B) xor D(K)) + B."""
        digest = self._kind.of(key)
        return [(seed ^ digest) * A + B & MASK for seed in self._seeds]

    def _scores(self, key: str) -> list[tuple[float, int, str]]:
        """The bids with weights; the lowest score wins.

        With a bid as a number u between 0 and 1, the score is weight / ln u. This makes shares proportional to weights
        (Schindelhauer and Schomaker 2005, the logarithmic method), and with equal weights the order of the bids stays.
        """
        pairs = zip(self.members, self._bids(key), strict=True)
        return [(member.weight / log(((bid >> 12) + 0.5) / UNIT), -bid, member.name) for member, bid in pairs]

    def with_node(self, node: str, weight: float = 1.0) -> Rendezvous:
        """The placement with one more node. Keys move only to it."""
        return Rendezvous((*self.members, Member(node, weight)), self.hash)

    def without_node(self, node: str) -> Rendezvous:
        """The placement without this node. Only its keys move, and to all others."""
        check_removable(node, self.nodes)
        return Rendezvous(tuple(member for member in self.members if member.name != node), self.hash)
